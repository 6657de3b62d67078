//! What a node says about a block device or a file that may hold a filesystem.

use crate::resource::shared::facts::node_tools::ToolState;
use crate::resource::shared::{FactRequest, Fields, non_empty};

#[derive(Fields)]
pub struct DeviceFact {
    /// Whether the node can make a filesystem of the wanted type.
    pub tool: ToolState,
    /// For swap: the largest size in bytes that a file at this path can have; empty if its folder is missing.
    pub room: String,
    #[field(flatten)]
    pub device: Device,
}

#[derive(Fields)]
pub enum Device {
    #[field(device = "missing")]
    Missing,
    #[field(device = "block")]
    Block(DeviceContent),
    #[field(device = "file")]
    File(DeviceContent),
}

#[derive(Clone, Default, Fields)]
pub struct DeviceContent {
    /// What the device holds, in words such as "a filesystem of type ext4"; empty for an empty device.
    pub holds: String,
    #[field(name = "type")]
    pub kind: String,
    pub label: String,
    pub uuid: String,
    /// The size of a file in bytes; empty for a block device.
    pub size: String,
    /// The size of a block device in bytes.
    pub capacity: u64,
    /// `DEVICE LABEL` of each other device that /etc/fstab finds by its label.
    pub other_labels: Vec<String>,
}

/// `kind` is the wanted type of filesystem; empty if none is wanted.
pub fn request_device(device: &str, kind: &str) -> FactRequest {
    FactRequest::typed::<DeviceFact>("filesystem", [device, kind])
}

impl DeviceFact {
    /// `None` if the device is missing.
    pub fn content(&self) -> Option<&DeviceContent> {
        match &self.device {
            Device::Missing => None,
            Device::Block(content) | Device::File(content) => Some(content),
        }
    }

    pub fn has_type(&self, kind: &str) -> bool {
        self.content().is_some_and(|content| content.kind == kind)
    }

    /// `None` unless it is a file.
    pub fn file_size(&self) -> Option<u64> {
        self.content()?.size.parse().ok()
    }

    /// What the device holds, in words; `None` if it is empty or missing.
    pub fn holds(&self) -> Option<&str> {
        non_empty(&self.content()?.holds)
    }

    /// Predicts the answer after the device is formatted: it exists and has a UUID, and `change` sets the other values.
    pub fn simulate_filesystem(&mut self, change: impl FnOnce(&mut DeviceContent)) {
        let mut content = self.content().cloned().unwrap_or_default();
        if content.uuid.is_empty() {
            content.uuid = "new".to_owned();
        }
        change(&mut content);
        self.device = Device::Block(content);
    }
}

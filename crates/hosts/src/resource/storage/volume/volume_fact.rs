//! What a node says about a volume and its group.

use crate::resource::shared::Fields;

pub const VOLUME_FACT: &str = "volume";

#[derive(Fields)]
pub enum VolumeFact {
    #[field(tool = "yes", group = "no")]
    NoGroup,
    #[field(tool = "no", group = "no")]
    NoLvm,
    #[field(tool = "yes", group = "yes")]
    Group(VolumeState),
}

/// All sizes are in bytes.
#[derive(Clone, Default, Fields)]
pub struct VolumeState {
    #[field(flatten)]
    pub space: GroupSpace,
    /// The UUIDs of the group's devices, separated by spaces.
    pub members: String,
    /// The devices of which the group uses only a part; may be empty.
    pub grown: Option<String>,
    /// Empty if the volume does not exist.
    pub size: String,
    /// The size of the filesystem on the volume; empty if suil cannot grow that filesystem.
    pub filesystem: String,
}

#[derive(Clone, Copy, Default, Fields)]
pub struct GroupSpace {
    /// 0 for a group that the plan creates.
    pub total: u64,
    pub free: u64,
    /// The unit in which LVM allocates space.
    pub extent: u64,
}

impl VolumeFact {
    /// `None` if the group does not exist.
    pub fn to_state(&self) -> Option<VolumeState> {
        if let VolumeFact::Group(state) = self { Some(state.clone()) } else { None }
    }
}

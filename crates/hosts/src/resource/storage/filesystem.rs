//! `filesystem`: the filesystem on a device. A device that holds anything else is never formatted.

use super::device_fact::{DeviceFact, request_device};
use super::mount_source::USE_STABLE_NAME;
use crate::impl_declared;
use crate::resource::shared::facts::node_tools::ToolState;
use crate::resource::shared::*;

pub const KIND: ResourceKind = ResourceKind {
    name: "filesystem",
    purpose: "Formats an empty device.",
    naming: ResourceNaming { placeholder: "DEVICE", meaning: "the device's absolute path" },
    attributes: FilesystemAttributes::TABLE,
    build,
    join: None,
    footprint: Footprint::of_tool,
    tools: &[],
    failure: FailedChange::Partial,
    undo: UndoRule::ByChange("suil never erases a filesystem"),
    // Programs keep data in it.
    removal: None,
    mount_order: MountOrder::Device,
};

#[derive(Debug, Attributes, Wanted)]
struct FilesystemAttributes {
    /// The filesystem to create.
    #[attribute(name = "type", required, read = read_type)]
    kind: FilesystemType,
    /// The filesystem's label.
    #[attribute(read = GivenAttribute::line)]
    label: Option<String>,
    /// Further arguments for mkfs.
    options: Vec<String>,
}

#[derive(Clone, Copy, Debug, Choice)]
enum FilesystemType {
    Ext4,
    Ext3,
    Ext2,
    Xfs,
    Btrfs,
    Vfat,
}

impl FilesystemType {
    /// Returns the longest label in bytes, and the package that has the `mkfs` for this type.
    fn label_limit_and_package(self) -> (usize, &'static str) {
        match self {
            FilesystemType::Ext4 | FilesystemType::Ext3 | FilesystemType::Ext2 => (16, "e2fsprogs"),
            FilesystemType::Xfs => (12, "xfsprogs"),
            FilesystemType::Btrfs => (255, "btrfs-progs"),
            FilesystemType::Vfat => (11, "dosfstools"),
        }
    }
}

/// Reads `type`. Unlike other choices, it has no "did you mean", since a similar word is a different filesystem.
fn read_type(given: &GivenAttribute<'_>) -> Result<FilesystemType, Problem> {
    let word = given.text()?;
    FilesystemType::from_word(&word).ok_or_else(|| {
        given.problem(&format!("is `{word}`")).expected(format!("expected one of {}", FilesystemType::WORDS.join(", ")))
    })
}

#[derive(Debug)]
struct FilesystemResource {
    common: CommonAttributes,
    attributes: FilesystemAttributes,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let name = from.absolute_path("device", from.name)?;
    let attributes = FilesystemAttributes::read(from)?;

    let (longest, _) = attributes.kind.label_limit_and_package();
    if attributes.label.as_ref().is_some_and(|label| label.len() > longest || label.starts_with('-')) {
        let expected =
            format!("expected at most {longest} bytes for {}, and no dash at the start", attributes.kind.word());
        return Err(from.attribute_problem("label", "does not fit").expected(expected));
    }
    Ok(Arc::new(FilesystemResource { common: from.common(name)?, attributes }))
}

/// A refusal to destroy what is on a device.
pub fn full_device_problem(resource: &dyn Resource, device: &str, holds: &str) -> Problem {
    resource
        .problem(&format!("{device} holds {holds}"))
        .expected("expected an empty device: suil never destroys data")
        .help(format!("if nobody needs it, empty the device yourself: wipefs -a {device} && dd if=/dev/zero of={device} bs=1M count=1"))
}

/// The node lacks the device that a resource is named after.
pub fn missing_device_problem(resource: &dyn Resource) -> Problem {
    resource.problem("the node does not have this device").help("`lsblk` on the node lists its devices")
}

impl_declared!(FilesystemResource, KIND.name);

impl Resource for FilesystemResource {
    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request()]
    }

    fn wanted(&self) -> PlainValue {
        self.attributes.to_wanted()
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let (device, FilesystemAttributes { kind, label, options }) = (self.name(), &self.attributes);
        let fact: DeviceFact = facts.require(self, &self.request())?;
        let is_made_earlier = effects.has(&Effect::Path(device.to_owned()));

        if let Some(content) = fact.content() {
            self.check_label_is_free(&content.other_labels)?;
            if content.kind == kind.word() {
                return Ok(Vec::from_iter(self.change_label(&content.label)));
            }
        } else if !is_made_earlier {
            return Err(missing_device_problem(self));
        }

        if let Some(holds) = fact.holds() {
            return Err(full_device_problem(self, device, holds));
        }
        if fact.tool == ToolState::Missing && !effects.any_package() {
            let (_, package) = kind.label_limit_and_package();
            let problem = self.problem(&format!("the node does not have mkfs.{}", kind.word()));
            return Err(problem.help(format!("declare package(\"{package}\") before it")));
        }

        // An empty label means none.
        let mut arguments = vec![device, kind.word(), label.as_deref().unwrap_or_default()];
        arguments.extend(options.iter().map(String::as_str));
        Ok(vec![ResourceChange {
            verb: OperationVerb::Create,
            title: format!("format {device} with {}", kind.word()),
            diff: ResourceDiff::of("type", Some("empty"), Some(kind.word())),
            action: OperationAction::call("filesystem_make", arguments),
            remarks: Vec::from_iter((!options.is_empty()).then(|| ("with", options.join(" ")))),
            judged_then: is_made_earlier
                .then(|| ChangeNote::Precondition("known only after the device exists".to_owned())),
            ..ResourceChange::default()
        }])
    }

    fn simulate(&self, facts: &mut Facts) {
        facts.simulate(&self.request(), |fact: &mut DeviceFact| {
            fact.simulate_filesystem(|content| {
                content.kind = self.attributes.kind.word().to_owned();
                content.holds = format!("a filesystem of type {}", content.kind);
                content.label = self.attributes.label.as_ref().unwrap_or(&content.label).clone();
            });
        });
    }
}

impl FilesystemResource {
    fn request(&self) -> FactRequest {
        request_device(self.name(), self.attributes.kind.word())
    }

    /// Fails if /etc/fstab finds another device by the wanted label, since this device would take its place.
    fn check_label_is_free(&self, other_labels: &[String]) -> Result<(), Problem> {
        let mut others = other_labels.iter().filter_map(|line| line.split_once(' '));
        let Some((device, label)) = others.find(|(_, label)| Some(*label) == self.attributes.label.as_deref()) else {
            return Ok(());
        };
        let problem = self.problem(&format!("/etc/fstab mounts {device} by the label `{label}`"));
        Err(problem.help(format!("{USE_STABLE_NAME}, or choose another label")))
    }

    fn change_label(&self, old_label: &str) -> Option<ResourceChange> {
        let wanted = self.attributes.label.as_deref().filter(|label| *label != old_label)?;
        let set_label =
            |label| OperationAction::call("filesystem_label", [self.name(), self.attributes.kind.word(), label]);
        Some(ResourceChange {
            title: format!("label {}", self.name()),
            diff: ResourceDiff::of("label", Some(old_label), Some(wanted)),
            action: set_label(wanted),
            undo: Undo::runs(set_label(old_label).to_script()),
            ..ResourceChange::default()
        })
    }
}

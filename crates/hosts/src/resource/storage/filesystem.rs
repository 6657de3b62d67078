//! `filesystem`: the filesystem on a device. A device that holds anything else is never formatted.

use super::mount_source::USE_STABLE_NAME;
use crate::common_methods;
use crate::resource::AttributeType::{Text, Texts};
use crate::resource::fact_simulation::simulate_answer;
use crate::resource::files::path;
use crate::resource::*;

pub const KIND: ResourceKind = ResourceKind {
    name: "filesystem",
    purpose: "Formats an empty device.",
    naming: ResourceNaming { placeholder: "DEVICE", meaning: "the device's absolute path" },
    attributes: ATTRIBUTES,
    build,
    join: None,
    facts: &[(
        "filesystem",
        &["device=missing tool room", "device type label uuid holds size tool other_labels capacity room"],
    )],
    footprint: Footprint::of_tool,
    tools: &[],
    failure: FailedChange::Partial,
    undo: UndoRule::ByChange("suil never erases a filesystem"),
    // Programs keep data in it.
    removal: None,
    mount_order: MountOrder::Device,
};

const ATTRIBUTES: &[Attribute] = &[
    Text.named("type", "the filesystem to create").one_of(&list_type_names()).required(),
    Text.named("label", "the filesystem's label"),
    Texts.named("options", "further arguments for mkfs"),
];

/// The types, each with the longest label and the package of its tools.
const TYPES: &[(&str, usize, &str)] = &[
    ("ext4", 16, "e2fsprogs"),
    ("ext3", 16, "e2fsprogs"),
    ("ext2", 16, "e2fsprogs"),
    ("xfs", 12, "xfsprogs"),
    ("btrfs", 255, "btrfs-progs"),
    ("vfat", 11, "dosfstools"),
];

const fn list_type_names() -> [&'static str; TYPES.len()] {
    let mut names = [""; TYPES.len()];
    let mut i = 0;
    while i < TYPES.len() {
        names[i] = TYPES[i].0;
        i += 1;
    }
    names
}

#[derive(Debug)]
struct FilesystemResource {
    common: CommonAttributes,
    kind: String,
    package: &'static str,
    label: Option<String>,
    /// Further arguments of mkfs.
    options: Vec<String>,
}

fn build(from: &ResourceAttributes<'_>) -> Result<Arc<dyn Resource>, Problem> {
    let name = from.absolute_path("device", from.name)?;
    let kind = from.required("type")?;
    let Some((_, longest, package)) = TYPES.iter().find(|(known, ..)| *known == kind) else {
        let known = list_type_names();
        return Err(from
            .attribute_problem("type", &format!("is `{kind}`"))
            .expected(format!("expected one of {}", known.join(", "))));
    };
    let label = from.line("label")?;
    if label.as_ref().is_some_and(|label| label.len() > *longest || label.starts_with('-')) {
        return Err(from
            .attribute_problem("label", "does not fit")
            .expected(format!("expected at most {longest} bytes for {kind}, and no dash at the start")));
    }
    let options = from.list("options")?.unwrap_or_default();
    Ok(Arc::new(FilesystemResource { common: from.common(name)?, kind, package, label, options }))
}

pub use super::device_fact::request_device;

/// Returns what a device holds, in words; `None` if it is empty.
///
/// # Errors
/// The node could not read the device.
pub fn read_device_content(facts: &Facts, request: &FactRequest) -> Result<Option<String>, String> {
    let fields = facts.known_fields(request)?;
    Ok(fields.text("holds").filter(|holds| !holds.is_empty()))
}

/// A refusal to destroy what is on a device.
pub fn full_device_problem(resource: &dyn Resource, device: &str, holds: &str) -> Problem {
    let what = format!("{} `{}`: {device} holds {holds}", resource.kind(), resource.name());
    path::add_place(resource, Problem::new(what))
        .expected("expected an empty device: suil never destroys data")
        .help(format!("if nobody needs it, empty the device yourself: wipefs -a {device} && dd if=/dev/zero of={device} bs=1M count=1"))
}

/// The node lacks the device that a resource is named after.
pub fn missing_device_problem(resource: &dyn Resource) -> Problem {
    let what = format!("{} `{}`: the node does not have this device", resource.kind(), resource.name());
    path::add_place(resource, Problem::new(what)).help("`lsblk` on the node lists its devices")
}

impl Resource for FilesystemResource {
    common_methods!("filesystem");

    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request()]
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = PlainValue::from_iter([("type", PlainValue::from(&self.kind))]);
        if let Some(label) = &self.label {
            wanted.set("label", label);
        }
        if !self.options.is_empty() {
            wanted.set("options", PlainValue::List(self.options.iter().map(PlainValue::from).collect()));
        }
        wanted
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let request = self.request();
        let fields = facts.known_fields(&request).map_err(|words| path::unknown_state_problem(self, &words))?;
        let text = |name: &str| fields.text(name).unwrap_or_default();
        let is_planned = effects.has(&Effect::Path(self.name().to_owned()));
        if ["missing", ""].contains(&text("device").as_str()) && !is_planned {
            return Err(missing_device_problem(self));
        }
        self.check_label_is_free(&text("other_labels"))?;
        if text("type") == self.kind {
            return Ok(self.compare_label(&text("label")));
        }
        let found = read_device_content(facts, &request).map_err(|words| path::unknown_state_problem(self, &words))?;
        if let Some(holds) = found {
            return Err(full_device_problem(self, self.name(), &holds));
        }
        if text("tool") == "no" && !effects.any_package() {
            let what = format!("filesystem `{}`: the node does not have mkfs.{}", self.name(), self.kind);
            let help = format!("declare package(\"{}\") before it", self.package);
            return Err(path::add_place(self, Problem::new(what)).help(help));
        }
        let words = [self.name(), &self.kind, self.label.as_deref().unwrap_or_default()];
        let words = words.into_iter().chain(self.options.iter().map(String::as_str));
        Ok(vec![ResourceChange {
            verb: OperationVerb::Create,
            title: format!("format {} with {}", self.name(), self.kind),
            diff: ResourceDiff::default().attribute("type", Some("empty".to_owned()), Some(self.kind.clone())),
            action: OperationAction::call("filesystem_make", words),
            remarks: (!self.options.is_empty()).then(|| ("with", self.options.join(" "))).into_iter().collect(),
            judged_then: is_planned
                .then(|| "known only after the device exists".to_owned())
                .map(ChangeNote::Precondition),
            ..ResourceChange::default()
        }])
    }

    fn simulate(&self, facts: &mut Facts) {
        simulate_answer(facts, &self.request(), &[], |fields| {
            if fields.text("uuid").is_none_or(|uuid| uuid.is_empty()) {
                fields.set("uuid", "new");
            }
            fields.set("device", "block");
            fields.set("type", self.kind.as_str());
            fields.set("holds", format!("a filesystem of type {}", self.kind));
            if let Some(label) = &self.label {
                fields.set("label", label.as_str());
            }
        });
    }
}

impl FilesystemResource {
    fn request(&self) -> FactRequest {
        request_device(self.name(), &self.kind)
    }

    /// # Errors
    /// /etc/fstab finds another device by the label. This device would take its place.
    fn check_label_is_free(&self, other_labels: &str) -> Result<(), Problem> {
        let mut others = other_labels.lines().filter_map(|line| line.split_once(' '));
        let Some((device, label)) = others.find(|(_, label)| Some(*label) == self.label.as_deref()) else {
            return Ok(());
        };
        let what = format!("filesystem `{}`: /etc/fstab mounts {device} by the label `{label}`", self.name());
        Err(path::add_place(self, Problem::new(what)).help(format!("{USE_STABLE_NAME}, or choose another label")))
    }

    fn compare_label(&self, found: &str) -> Vec<ResourceChange> {
        let Some(label) = self.label.as_ref().filter(|label| *label != found) else { return Vec::new() };
        let words = [self.name(), &self.kind, label.as_str()];
        vec![ResourceChange {
            title: format!("label {}", self.name()),
            diff: ResourceDiff::default().attribute("label", Some(found.to_owned()), Some(label.clone())),
            action: OperationAction::call("filesystem_label", words),
            undo: Undo::runs(OperationAction::call("filesystem_label", [self.name(), &self.kind, found]).to_script()),
            ..ResourceChange::default()
        }]
    }
}

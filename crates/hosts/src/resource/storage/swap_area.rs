//! `swap`: a swap file of a given size, or a device, which the kernel uses now and after each boot.

use super::device_fact::{Device, DeviceContent, DeviceFact, request_device};
use super::filesystem::{full_device_problem, missing_device_problem};
use super::mount_source::{USE_STABLE_NAME, is_unstable_name};
use super::swap::SwapFact;
use super::volume::{format_size, parse_size};
use crate::impl_declared;
use crate::resource::shared::declarations::build_resource;
use crate::resource::shared::*;
use suil_base::core::shell;

pub const KIND: ResourceKind = ResourceKind {
    name: "swap",
    purpose: "Creates and activates swap space.",
    naming: ResourceNaming { placeholder: "PATH", meaning: "the absolute path of a swap file or of an empty device" },
    attributes: SwapAttributes::TABLE,
    build,
    join: None,
    footprint: Footprint::of_tool,
    tools: &["awk", "mkswap"],
    failure: FailedChange::Partial,
    undo: UndoRule::ByChange("the earlier content of a swap area is not kept"),
    removal: Some(RemovalRule {
        creation: Creation::Stated,
        ..RemovalRule::by_ensure(RemovalTurn::Swap, RemovalGuard::Never)
    }),
    mount_order: MountOrder::ByPath,
};

#[derive(Attributes)]
struct SwapAttributes {
    /// `absent` turns the swap off and removes it.
    ensure: Ensure,
    /// The size of the swap file, such as `2G`; leave it out for a device.
    #[attribute(required_when = "for a file")]
    size: Option<String>,
    /// The options in `/etc/fstab`; a change applies at the next boot.
    #[attribute(default = "sw")]
    options: Option<String>,
}

#[derive(Debug)]
struct SwapAreaResource {
    common: CommonAttributes,
    ensure: Ensure,
    /// `None` for a device.
    size: Option<u64>,
    /// The `mount` that writes the line of /etc/fstab and turns the swap on.
    mount: Arc<dyn Resource>,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let name = from.absolute_path("path", from.name)?;
    let SwapAttributes { ensure, size, options } = Attributes::read(from)?;
    let size = size.map(|text| parse_file_size(from, &text)).transpose()?;

    let is_device = name.starts_with("/dev/");
    if ensure.is_present() && is_device && size.is_some() {
        return Err(from.problem("a device has a size of its own").expected("expected no `size`"));
    }
    if ensure.is_present() && !is_device && size.is_none() {
        let expected = "expected the size of the file, such as `size = \"2G\"`";
        return Err(from.attribute_problem("size", "is missing").expected(expected));
    }

    let mount_ensure = if ensure.is_present() { "mounted" } else { "absent" };
    let mut values = PlainValue::from_texts([("type", "swap"), ("source", &name), ("ensure", mount_ensure)]);
    values.set("options", options);
    let mount = build_resource::build_resource("mount", "none", &values, None, from.place)?;
    Ok(Arc::new(SwapAreaResource { common: from.common(name)?, ensure, size, mount }))
}

fn parse_file_size(from: &ResourceAttributes<'_>, text: &str) -> Result<u64, Problem> {
    parse_size(text).filter(|size| size.is_multiple_of(1 << 20)).ok_or_else(|| {
        from.attribute_problem("size", &format!("is `{}`", text.escape_debug()))
            .expected("expected whole MiB or GiB, such as `2G`")
    })
}

impl_declared!(SwapAreaResource, KIND.name);

impl Resource for SwapAreaResource {
    fn requests(&self) -> Vec<FactRequest> {
        std::iter::once(self.request()).chain(self.mount.requests()).collect()
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = PlainValue::from_texts([("ensure", self.ensure.word())]);
        wanted.set("size", self.size.map(format_size));
        wanted
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let fact: DeviceFact = facts.require(self, &self.request())?;
        let (is_swap, found_size) = (fact.has_type("swap"), fact.file_size());

        if self.ensure.is_absent() {
            let force = false;
            let mut changes = self.mount.compare(facts, effects, force)?;
            let is_swap_file = is_swap && !self.name().starts_with("/dev/");
            changes.extend(is_swap_file.then(|| self.remove_file(found_size)));
            return Ok(changes);
        }
        let is_device = self.size.is_none();
        let is_area_ready = is_swap && (is_device || self.size == found_size);
        if is_area_ready {
            let mut changes = self.mount.compare(facts, effects, force)?;
            for change in &mut changes {
                // `--prune` removes only what suil has created. For a device, a new line in /etc/fstab is enough,
                // because nothing is deleted with it. An existing file must stay.
                change.creates = is_device && change.verb == OperationVerb::Create;
            }
            return Ok(changes);
        }
        if !is_swap && let Some(holds) = fact.holds() {
            return Err(full_device_problem(self, self.name(), holds));
        }

        let change = self.make_area(&fact, facts, effects)?;

        // A new area is not in use yet.
        let mut facts = facts.clone();
        for request in self.mount.requests() {
            facts.simulate(&request, |swap: &mut SwapFact| swap.now = false);
        }
        Ok([change].into_iter().chain(self.mount.compare(&facts, effects, force)?).collect())
    }

    fn simulate(&self, facts: &mut Facts) {
        self.mount.simulate(facts);
        facts.simulate(&self.request(), |fact: &mut DeviceFact| {
            let found = fact.content().cloned().unwrap_or_default();
            let content =
                DeviceContent { kind: "swap".into(), holds: "swap".into(), size: self.format_bytes(), ..found };
            fact.device = if self.ensure.is_present() { Device::File(content) } else { Device::Missing };
        });
    }
}

impl SwapAreaResource {
    fn request(&self) -> FactRequest {
        request_device(self.name(), "swap")
    }

    /// The size in bytes as text; empty for a device.
    fn format_bytes(&self) -> String {
        self.size.map(|size| size.to_string()).unwrap_or_default()
    }

    fn make_area(&self, fact: &DeviceFact, facts: &Facts, effects: &PlannedEffects) -> Result<ResourceChange, Problem> {
        let (path, is_file, is_missing) = (self.name(), self.size.is_some(), fact.content().is_none());
        let is_made_earlier = effects.has(&Effect::Path(path.to_owned()));
        if !is_file && is_missing && !is_made_earlier {
            return Err(missing_device_problem(self));
        }
        self.check_same_disk(facts)?;

        // An earlier operation may make room, or mount another filesystem there.
        let shortage = self.describe_shortage(fact);
        if effects.changed.is_empty()
            && let Some(shortage) = &shortage
        {
            return Err(self.problem(shortage).help("choose a smaller `size`, or free space on the node"));
        }

        let (is_new, found_size) = (!fact.has_type("swap"), fact.file_size());
        let [before, after] = [found_size, self.size].map(|size| size.map(format_size));
        let new_file = (is_missing && is_file).then(|| NodeState::Entry(path.to_owned()));
        Ok(ResourceChange {
            verb: if is_new { OperationVerb::Create } else { OperationVerb::Change },
            creates: is_new,
            title: format!("{} {path}", if is_file { "create the swap file" } else { "format the swap device" }),
            diff: ResourceDiff::of("size", before.as_deref(), after.as_deref()),
            action: OperationAction::call("swap_make", [path, &self.format_bytes()]),
            undo: if is_new { Undo::saves(new_file) } else { self.build_remake(found_size) },
            remarks: Vec::from_iter(shortage.map(|shortage| ("space", format!("{shortage} before this run")))),
            ..ResourceChange::default()
        })
    }

    fn remove_file(&self, size: Option<u64>) -> ResourceChange {
        ResourceChange {
            verb: OperationVerb::Remove,
            title: format!("remove the swap file {}", self.name()),
            diff: ResourceDiff::of("size", size.map(format_size).as_deref(), None),
            action: OperationAction::call("swap_remove", [self.name()]),
            undo: self.build_remake(size),
            ..ResourceChange::default()
        }
    }

    /// The undo for a swap file of this size that is removed or replaced. Its content is not needed.
    fn build_remake(&self, size: Option<u64>) -> Undo {
        let Some(size) = size else { return Undo::default() };
        let code = format!("swap_remake {} {size}", shell::quote(self.name()));
        Undo { states: vec![NodeState::Value("swap", self.name().to_owned())], ..Undo::runs(code) }
    }

    /// Says how much room the swap file lacks; `None` if the file fits, or if the free space is unknown.
    fn describe_shortage(&self, fact: &DeviceFact) -> Option<String> {
        let (size, room) = (self.size?, fact.room.parse::<u64>().ok()?);
        (size > room)
            .then(|| format!("it needs {}, and its filesystem has room for {}", format_size(size), format_size(room)))
    }

    /// Fails if /etc/fstab lists the empty device as swap, because a name such as `/dev/sdb` may have passed to another disk.
    fn check_same_disk(&self, facts: &Facts) -> Result<(), Problem> {
        let swap = self.mount.requests().iter().find_map(|request| facts.read::<SwapFact>(request).ok());
        let is_in_fstab = swap.is_some_and(|swap| !swap.saved.is_empty());
        let may_be_other_disk = is_in_fstab && is_unstable_name(self.name());
        if !may_be_other_disk {
            return Ok(());
        }
        Err(self.problem("/etc/fstab has it as swap, but the device of this name is empty").help(USE_STABLE_NAME))
    }
}

//! `mount`: keeps one line of /etc/fstab, and mounts or unmounts the filesystem to match it.

mod mount_risks;

use super::device_fact::DeviceFact;
use super::mount_attributes::{MountAttributes, MountEnsure};
use super::mount_source::{FstabEntry, MountFact, escape_fstab, normalize_fstab, unescape_fstab};
use super::{mount_source, swap};
use crate::impl_declared;
use crate::resource::shared::*;
use suil_base::core::shell;

pub const KIND: ResourceKind = ResourceKind {
    name: "mount",
    purpose: "Mounts a filesystem, and adds it to /etc/fstab.",
    naming: ResourceNaming { placeholder: "PATH", meaning: "the absolute path of the mount point, or `none` for swap" },
    attributes: MountAttributes::TABLE,
    build,
    join: None,
    footprint: Footprint::of_tool,
    tools: &["awk", "mount"],
    failure: FailedChange::Restored,
    undo: UndoRule::BY_CHANGE,
    removal: Some(RemovalRule {
        build: build_removal,
        ..RemovalRule::by_ensure(RemovalTurn::Mounts, RemovalGuard::VolatileEntries(is_mounted_in_memory))
    }),
    mount_order: MountOrder::ByPath,
};

/// A remount ignores, for example, the `mode` of a tmpfs and the quotas of XFS.
const REMOUNT_NOTE: &str = "options that a remount ignores take effect at the next mount";

#[derive(Debug)]
struct MountResource {
    common: CommonAttributes,
    ensure: MountEnsure,
    /// The wanted line of /etc/fstab; empty if the mount is absent.
    line: String,
    /// With `by_uuid`: the request for the device, whose UUID replaces the source in `line`.
    uuid_request: Option<FactRequest>,
    /// The old source in /etc/fstab that this mount is allowed to replace.
    replaces: Option<String>,
    /// True if the mount is allowed to hide existing files in its folder.
    hide_files: bool,
}

/// What an operation does with the mount point. Each step also updates /etc/fstab.
#[derive(Clone, Copy, PartialEq, Eq)]
enum MountStep {
    Mount,
    Remount,
    ReplaceSource,
    OnlySaveLine,
    Unmount,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let attributes = MountAttributes::read(from)?;
    if attributes.kind.as_deref() == Some("swap") {
        return swap::build(from, &attributes);
    }

    let name = from.absolute_path("path", from.name)?;
    let uuid_request = attributes.request_uuid(from)?;
    let line = attributes.format_line(from, &name)?;
    let hide_files = attributes.hide_files.unwrap_or(FstabEntry::parse(&line).is_overlay_of(&name));

    let MountAttributes { ensure, replaces, .. } = attributes;
    Ok(Arc::new(MountResource { common: from.common(name)?, ensure, line, uuid_request, replaces, hide_files }))
}

/// Returns the wanted line and `ensure` of a `mount`, which may be a mount for swap.
pub fn find_fstab_entry(resource: &dyn Resource) -> Option<(FstabEntry<'_>, MountEnsure)> {
    if let Some(swap) = resource.downcast::<swap::SwapResource>() {
        return Some((FstabEntry::parse(&swap.line), swap.ensure));
    }
    resource.downcast::<MountResource>().map(|mount| (mount.entry(), mount.ensure))
}

fn build_removal(id: &ResourceId) -> BuiltResource {
    match id.name().strip_prefix(swap::NAME_START) {
        Some(source) => build_absent(KIND.name, "none", [("type", "swap"), ("source", source)]),
        None => build_absent(KIND.name, id.name(), []),
    }
}

impl_declared!(MountResource, KIND.name);

impl Resource for MountResource {
    fn find_public_secret(&self, _facts: &Facts) -> Option<PublicSecret> {
        (self.is_wanted() && self.declaration().secrets.has("options")).then(|| PublicSecret {
            whereabouts: "in `options`, which all users can read in /etc/fstab".to_owned(),
            remedy: "write it with a `file`, and name that file in `options`, such as `credentials=/etc/nas-login`"
                .to_owned(),
        })
    }

    fn uses_path(&self, folder: &str) -> bool {
        path::is_below(self.name(), folder) || mount_source::names_path(&self.line, folder)
    }

    fn requests(&self) -> Vec<FactRequest> {
        std::iter::once(self.request()).chain(self.uuid_request.clone()).collect()
    }

    fn wanted(&self) -> PlainValue {
        PlainValue::from_texts([("path", self.name()), ("ensure", self.ensure.word()), ("fstab", &self.line)])
    }

    fn compare(&self, facts: &Facts, _effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let fact: MountFact = facts.require(self, &self.request())?;
        let step = self.choose_step(&fact);
        let (saved_line, wanted_line) = (normalize_fstab(&fact.saved), self.resolve_line(facts)?);
        let changes_line = saved_line != wanted_line;

        let mut diff = ResourceDiff::default();
        self.check_lasting_sources()?;
        if changes_line {
            self.check_same_disk(&fact, facts)?;
            diff.add("/etc/fstab", non_empty(&saved_line), non_empty(&wanted_line));
        } else if step != MountStep::ReplaceSource {
            self.check_saved_line(&fact)?;
        }

        let missing_options = self.entry().missing_options(&fact).join(",");
        match step {
            MountStep::Mount => diff.add("mounted", Some("no"), Some("yes")),
            MountStep::Unmount if fact.is_mounted() => diff.add("mounted", Some("yes"), Some("no")),
            MountStep::ReplaceSource => diff.add("mounted", Some(&fact.describe_source()), Some(&self.source())),
            MountStep::Remount if !changes_line && !missing_options.is_empty() => {
                diff.add("options of the mount", None, Some(&missing_options));
            }
            _ => {}
        }
        if diff.attributes.is_empty() && (step == MountStep::Unmount || !force) {
            return Ok(Vec::new());
        }

        let mut change = ResourceChange { diff, ..self.build_change(step, &fact) };
        if let Some(names) = self.find_hidden_files(&fact)? {
            change.diff.add("hides", None, Some(names));
            change.guards_access |= step != MountStep::OnlySaveLine;
        }
        if changes_line {
            self.check_untested_login(&fact)?;
            change.judged_then = self.describe_boot_risks(&fact).map(ChangeNote::Advice);
            change.remarks.extend((step == MountStep::Remount).then(|| ("options", REMOUNT_NOTE.to_owned())));
        }
        Ok(vec![change])
    }

    fn simulate(&self, facts: &mut Facts) {
        if let Some(request) = &self.uuid_request
            && self.ensure != MountEnsure::Absent
        {
            facts.simulate(request, |device: &mut DeviceFact| device.simulate_filesystem(|_| {}));
        }
        if facts.read(&self.request()).is_ok_and(|fact: MountFact| self.choose_step(&fact) == MountStep::Mount) {
            self.simulate_hidden_mounts(facts);
        }

        let saved = self.resolve_line(facts).unwrap_or_else(|_| self.line.clone());
        facts.simulate(&self.request(), |fact: &mut MountFact| {
            if self.ensure == MountEnsure::Mounted {
                *fact = MountFact { now: self.line.clone(), same: Some(true), login: fact.login, ..Default::default() };
            } else if self.ensure == MountEnsure::Absent {
                fact.now.clear();
            }
            fact.saved = saved;
            fact.refused.clear();
        });
    }
}

/// True if the node has a whole tmpfs or ramfs on the folder of this `mount`. Its files are lost when it is unmounted.
fn is_mounted_in_memory(resource: &dyn Resource, facts: &Facts) -> bool {
    let fact = resource.downcast::<MountResource>().and_then(|mount| facts.read::<MountFact>(&mount.request()).ok());
    fact.is_some_and(|fact| fact.root == "/" && ["tmpfs", "ramfs"].contains(&FstabEntry::parse(&fact.now).kind))
}

/// True if `resource` is a mount on a folder other than `/`.
pub fn is_mount(resource: &dyn Resource) -> bool {
    resource.downcast::<MountResource>().is_some_and(|mount| mount.name().starts_with('/') && mount.name() != "/")
}

impl MountResource {
    fn entry(&self) -> FstabEntry<'_> {
        FstabEntry::parse(&self.line)
    }

    fn source(&self) -> String {
        unescape_fstab(self.entry().source)
    }

    fn request(&self) -> FactRequest {
        let (kind, source) = self.entry().locate_source();
        FactRequest::typed::<MountFact>("mount", [&*escape_fstab(self.name()), kind.word(), &source, self.name()])
    }

    fn choose_step(&self, fact: &MountFact) -> MountStep {
        match self.ensure {
            MountEnsure::Absent => MountStep::Unmount,
            MountEnsure::Present => MountStep::OnlySaveLine,
            _ if !fact.is_mounted() => MountStep::Mount,
            _ if self.name() != "/" && self.entry().differs_from_mounted(fact) => MountStep::ReplaceSource,
            _ => MountStep::Remount,
        }
    }

    /// Builds the change for `step`, without its diff and its notes.
    fn build_change(&self, step: MountStep, fact: &MountFact) -> ResourceChange {
        let (title, script) = match step {
            MountStep::Unmount => ("unmount", format!("mount_remove {}\n", self.quote_point())),
            MountStep::OnlySaveLine => ("enter the mount", self.call_with_line("mount_save", "")),
            MountStep::ReplaceSource => ("unmount the old source and mount", self.call_with_line("mount_anew", "")),
            _ => ("mount", self.call_with_line("mount_set", if self.hide_files { " hide" } else { "" })),
        };
        let mount_point = self.name().to_owned();
        let brings = match step {
            MountStep::Unmount => Vec::new(),
            MountStep::Mount | MountStep::ReplaceSource => {
                vec![Effect::Path(mount_point.clone()), Effect::Mounted(mount_point)]
            }
            MountStep::Remount | MountStep::OnlySaveLine => vec![Effect::Path(mount_point)],
        };

        ResourceChange {
            verb: match step {
                MountStep::Unmount => OperationVerb::Remove,
                _ if fact.saved.trim().is_empty() => OperationVerb::Create,
                _ => OperationVerb::Change,
            },
            title: format!("{title} {}", self.name()),
            action: OperationAction::script(script),
            brings,
            replaces: vec![ReplacedFile::unseen("/etc/fstab")],
            guards_access: step != MountStep::OnlySaveLine && self.affects_login(fact),
            undo: self.build_undo(step, fact),
            ..ResourceChange::default()
        }
    }

    /// Returns the script that calls a function of `storage/mount.sh` with the mount point and the wanted line.
    fn call_with_line(&self, function: &str, flag: &str) -> String {
        let point = self.quote_point();
        if self.uuid_request.is_none() {
            return format!("{function} {point} {}{flag}\n", shell::quote(&self.line));
        }

        // The node looks up the UUID, because an earlier operation may only just have made the filesystem.
        let (source, other_fields) = self.line.split_once(' ').unwrap_or_default();
        let arguments = shell::join([unescape_fstab(source).as_str(), other_fields]);
        format!("mount_line=$(mount_by_uuid {arguments})\n{function} {point} \"$mount_line\"{flag}\n")
    }

    fn build_undo(&self, step: MountStep, fact: &MountFact) -> Undo {
        let path = self.name();
        let memory_files = NodeState::Value(NodeState::MEMORY_FILES, path.to_owned());
        let states = match step {
            MountStep::Remount => vec![NodeState::Value(NodeState::MOUNT_OPTIONS, path.to_owned())],
            MountStep::Unmount | MountStep::OnlySaveLine if fact.is_mounted() => Vec::new(),
            MountStep::Unmount | MountStep::ReplaceSource => vec![memory_files],
            MountStep::Mount | MountStep::OnlySaveLine => vec![NodeState::Access(path.to_owned()), memory_files],
        };

        let before = shell::join([fact.saved.as_str(), &fact.now, &fact.root]);
        let code = format!("mount_restore {} {before} keep-size\n", self.quote_point());
        let verb = if fact.is_mounted() { "remount" } else { "unmount" };
        let title = (self.ensure == MountEnsure::Mounted).then(|| format!("{verb} {path}"));
        Undo { states, script: Some(UndoScript { code, turn: ScriptTurn::Early, title }), ..Undo::default() }
    }

    /// The mount point as two shell words: its path, and the same path as /etc/fstab spells it.
    fn quote_point(&self) -> String {
        shell::join([self.name(), &escape_fstab(self.name())])
    }

    /// A new mount hides the mounts below its folder, and the content of their folders.
    fn simulate_hidden_mounts(&self, facts: &mut Facts) {
        let is_below = |request: &FactRequest| {
            request.kind == "mount" && request.args.last().is_some_and(|folder| path::is_below(folder, self.name()))
        };
        facts.simulate_each(is_below, |_, fact: &mut MountFact| {
            fact.hides.clear();
            // A mount without a `root` is only planned. It will be made after this mount, so it stays visible.
            if !fact.root.is_empty() {
                fact.now.clear();
            }
        });
    }

    /// Returns the line as /etc/fstab should have it: with `by_uuid`, its source is the UUID of the filesystem.
    fn resolve_line(&self, facts: &Facts) -> Result<String, Problem> {
        let (Some(request), Some((_, other_fields))) = (&self.uuid_request, self.line.split_once(' ')) else {
            return Ok(self.line.clone());
        };
        let device: DeviceFact = facts.require(self, request)?;
        let Some(uuid) = device.content().and_then(|content| non_empty(&content.uuid)) else {
            let device = request.args.first().map_or("", String::as_str);
            let problem = self.problem(&format!("{device} has no filesystem on the node"));
            return Err(problem.help("declare filesystem() for the device before the mount"));
        };
        Ok(format!("UUID={uuid} {other_fields}"))
    }
}

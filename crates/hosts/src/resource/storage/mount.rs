//! `mount`: a line of /etc/fstab, and the current mount.

mod mount_risks;

use super::device_fact::{DeviceFact, request_device};
use super::mount_attributes::{MountAttributes, MountEnsure};
use super::mount_source::{MountFact, MountWords, escape_fstab, unescape_fstab};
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
        ..RemovalRule::by_ensure(RemovalTurn::Mounts, RemovalGuard::Never)
    }),
    mount_order: MountOrder::ByPath,
};

/// For example `mode` of a tmpfs, and quotas of XFS.
const REMOUNT_NOTE: &str = "options that a remount ignores take effect at the next mount";

#[derive(Debug)]
struct MountResource {
    common: CommonAttributes,
    ensure: MountEnsure,
    /// The line of /etc/fstab; empty if it is absent.
    line: String,
    /// The request for the filesystem of the source, if /etc/fstab should contain its UUID.
    filesystem: Option<FactRequest>,
    /// The source in /etc/fstab whose place the device may take.
    replaces: Option<String>,
    /// True if the folder may have content before it is mounted.
    hide_files: bool,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let attributes = MountAttributes::read(from)?;
    if attributes.kind.as_deref() == Some("swap") {
        return swap::build(from, &attributes);
    }

    let name = from.absolute_path("path", from.name)?;
    let filesystem = match (&attributes.source, &attributes.kind) {
        _ if !attributes.by_uuid => None,
        (Some(source), Some(kind)) if source.starts_with('/') => Some(request_device(source, kind)),
        _ => {
            return Err(from
                .attribute_problem("by_uuid", "needs the path of a device as `source`")
                .about_attribute("source")
                .expected("expected `/dev/…`"));
        }
    };
    let line = attributes.format_line(from, &name)?;

    // An overlay shows the files of its lower folder.
    let words = MountWords::parse(&line);
    let shows_files = words.kind == "overlay" && words.options.split([',', '=', ':']).any(|word| word == name);
    let hide_files = attributes.hide_files.unwrap_or(shows_files);

    let MountAttributes { ensure, replaces, .. } = attributes;
    Ok(Arc::new(MountResource { common: from.common(name)?, ensure, line, filesystem, replaces, hide_files }))
}

/// The line of /etc/fstab and `ensure` of a `mount`, also of one for swap.
pub fn find_fstab_entry(resource: &dyn Resource) -> Option<(MountWords<'_>, MountEnsure)> {
    if let Some(swap) = resource.downcast::<swap::SwapResource>() {
        return Some((MountWords::parse(&swap.line), swap.ensure));
    }
    resource.downcast::<MountResource>().map(|mount| (mount.words(), mount.ensure))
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
        std::iter::once(self.request()).chain(self.filesystem.clone()).collect()
    }

    fn wanted(&self) -> PlainValue {
        PlainValue::from_texts([("path", self.name()), ("ensure", self.ensure.word()), ("fstab", &self.line)])
    }

    fn compare(&self, facts: &Facts, _effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let fact: MountFact = facts.require(self, &self.request())?;
        let (saved, line) = (normalize_fstab(&fact.saved), self.format_line(facts)?);
        let (shall_mount, shall_remove) = (self.ensure == MountEnsure::Mounted, self.ensure == MountEnsure::Absent);
        let has_other_source = shall_mount && self.name() != "/" && self.words().differs_from_mounted(&fact);
        let changes_line = saved != line;

        let mut diff = ResourceDiff::default();
        if changes_line {
            diff.add("/etc/fstab", non_empty(&saved), non_empty(&line));
        }
        diff.attributes.extend(self.diff_mounted(&fact, has_other_source, changes_line));

        self.check_lasting_sources()?;
        if changes_line {
            self.check_same_disk(&fact, facts)?;
        } else if !has_other_source {
            self.check_saved_line(&fact)?;
        }
        if diff.attributes.is_empty() && (shall_remove || !force) {
            return Ok(Vec::new());
        }

        let hidden = self.find_hidden_files(&fact)?;
        if changes_line {
            self.check_untested_login(&fact)?;
        }
        if hidden.is_some() {
            diff.add("hides", None, hidden);
        }

        let is_remounted = shall_mount && fact.is_mounted() && !has_other_source && changes_line;
        let (verb, title, script) = self.build_script(has_other_source);
        Ok(vec![ResourceChange {
            verb: if saved.is_empty() && !shall_remove { OperationVerb::Create } else { verb },
            title: format!("{title} {}", self.name()),
            diff,
            action: OperationAction::script(script),
            brings: if shall_remove { Vec::new() } else { vec![Effect::Path(self.name().to_owned())] },
            judged_then: self.describe_boot_risks(&fact).filter(|_| changes_line).map(ChangeNote::Advice),
            remarks: Vec::from_iter(is_remounted.then(|| ("options", REMOUNT_NOTE.to_owned()))),
            replaces: vec![ReplacedFile::unseen("/etc/fstab")],
            guards_access: self.ensure != MountEnsure::Present && (hidden.is_some() || self.affects_login(&fact)),
            undo: self.build_undo(&fact, has_other_source),
            ..ResourceChange::default()
        }])
    }

    fn simulate(&self, facts: &mut Facts) {
        if let Some(request) = &self.filesystem
            && self.ensure != MountEnsure::Absent
        {
            facts.simulate(request, |device: &mut DeviceFact| device.simulate_filesystem(|_| {}));
        }
        self.simulate_hidden_mounts(facts);

        let saved = self.format_line(facts).unwrap_or_else(|_| self.line.clone());
        facts.simulate(&self.request(), |fact: &mut MountFact| {
            *fact = match self.ensure {
                MountEnsure::Mounted => {
                    MountFact { now: self.line.clone(), same: Some(true), login: fact.login, ..MountFact::default() }
                }
                MountEnsure::Absent => MountFact { now: String::new(), ..fact.clone() },
                MountEnsure::Present => fact.clone(),
            };
            (fact.saved, fact.refused) = (saved, String::new());
        });
    }
}

/// True if `resource` mounts something on the folder of its name.
pub fn is_mount(resource: &dyn Resource) -> bool {
    resource.downcast::<MountResource>().is_some_and(|mount| mount.name().starts_with('/') && mount.name() != "/")
}

impl MountResource {
    fn words(&self) -> MountWords<'_> {
        MountWords::parse(&self.line)
    }

    /// The difference from what is mounted now.
    fn diff_mounted(&self, fact: &MountFact, has_other_source: bool, changes_line: bool) -> Option<AttributeDiff> {
        let (name, before, after) = match (self.ensure, fact.is_mounted()) {
            (MountEnsure::Mounted, false) => ("mounted", Some("no".to_owned()), "yes".to_owned()),
            (MountEnsure::Absent, true) => ("mounted", Some("yes".to_owned()), "no".to_owned()),
            _ if has_other_source => ("mounted", Some(fact.describe_source()), unescape_fstab(self.words().source)),
            (MountEnsure::Mounted, true) if !changes_line => {
                ("options of the mount", None, self.words().missing_options(fact).join(","))
            }
            _ => return None,
        };
        (!after.is_empty()).then(|| AttributeDiff::new(name, before.as_deref(), Some(&after)))
    }

    /// Returns the verb, the start of the title and the script. `is_other`: another source is mounted.
    fn build_script(&self, is_other: bool) -> (OperationVerb, &'static str, String) {
        let point = self.quote_point();
        let (title, function, more) = match self.ensure {
            MountEnsure::Absent => return (OperationVerb::Remove, "unmount", format!("mount_remove {point}\n")),
            MountEnsure::Present => ("enter the mount", "mount_save", ""),
            MountEnsure::Mounted if is_other => ("unmount the old source and mount", "mount_anew", ""),
            MountEnsure::Mounted => ("mount", "mount_set", if self.hide_files { " hide" } else { "" }),
        };
        // The UUID is known for certain only after an earlier operation has made the filesystem.
        let (read, line) = match self.line.split_once(' ').filter(|_| self.filesystem.is_some()) {
            None => (String::new(), shell::quote(&self.line)),
            Some((source, rest)) => {
                let words = shell::join([unescape_fstab(source).as_str(), rest]);
                (format!("mount_line=$(mount_by_uuid {words})\n"), "\"$mount_line\"".to_owned())
            }
        };
        (OperationVerb::Change, title, format!("{read}{function} {point} {line}{more}\n"))
    }

    fn build_undo(&self, fact: &MountFact, has_other_source: bool) -> Undo {
        let path = self.name();
        let is_mounted = fact.is_mounted();
        let shall_be_mounted = self.ensure == MountEnsure::Mounted;

        let mut states = Vec::new();
        if !is_mounted && self.ensure != MountEnsure::Absent {
            states.push(NodeState::Access(path.to_owned()));
        }
        if shall_be_mounted && is_mounted && !has_other_source {
            states.push(NodeState::Value(NodeState::MOUNT_OPTIONS, path.to_owned()));
        } else if shall_be_mounted || !is_mounted {
            states.push(NodeState::Value(NodeState::MEMORY_FILES, path.to_owned()));
        }

        let before = shell::join([fact.saved.as_str(), &fact.now, &fact.root]);
        let code = format!("mount_restore {} {before} keep-size\n", self.quote_point());
        let title = shall_be_mounted.then(|| format!("{} {path}", if is_mounted { "remount" } else { "unmount" }));
        Undo { states, script: Some(UndoScript { code, turn: ScriptTurn::Early, title }), ..Undo::default() }
    }

    /// The arguments `PATH WORD` of the functions in `storage/mount.sh`.
    fn quote_point(&self) -> String {
        [self.name(), &escape_fstab(self.name())].map(shell::quote).join(" ")
    }

    /// A new mount hides the mounts below its folder, and the content of their folders.
    fn simulate_hidden_mounts(&self, facts: &mut Facts) {
        let is_new = facts.read(&self.request()).is_ok_and(|fact: MountFact| !fact.is_mounted());
        if self.ensure != MountEnsure::Mounted || !is_new {
            return;
        }

        let is_below = |request: &FactRequest| {
            request.kind == "mount" && request.args.last().is_some_and(|folder| path::is_below(folder, self.name()))
        };
        facts.simulate_each(is_below, |_, fact: &mut MountFact| {
            fact.hides.clear();
            // A planned mount has no `root`. It is made after this one.
            if !fact.root.is_empty() {
                fact.now.clear();
            }
        });
    }

    /// The line of /etc/fstab, with the UUID of the filesystem if it should have that.
    fn format_line(&self, facts: &Facts) -> Result<String, Problem> {
        let Some(request) = self.filesystem.as_ref().filter(|_| !self.line.is_empty()) else {
            return Ok(self.line.clone());
        };
        let device: DeviceFact = facts.require(self, request)?;
        let Some(uuid) = device.content().and_then(|content| non_empty(&content.uuid)) else {
            let device = request.args.first().map_or("", String::as_str);
            return Err(self
                .problem(&format!("{device} has no filesystem on the node"))
                .help("declare filesystem() for the device before the mount"));
        };
        let rest = self.line.split_once(' ').map_or("", |(_, rest)| rest);
        Ok(format!("UUID={uuid} {rest}"))
    }

    fn request(&self) -> FactRequest {
        let (how, source) = self.words().comparison();
        FactRequest::typed::<MountFact>("mount", [escape_fstab(self.name()).as_str(), how, &source, self.name()])
    }
}

/// The line with one space between its words, and with both numbers, which /etc/fstab may omit.
fn normalize_fstab(line: &str) -> String {
    let mut words: Vec<&str> = line.split_whitespace().collect();
    while (4..6).contains(&words.len()) {
        words.push("0");
    }
    words.join(" ")
}

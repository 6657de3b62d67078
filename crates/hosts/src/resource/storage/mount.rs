//! `mount`: a line of /etc/fstab, and the current mount.

mod mount_risks;

use super::filesystem::request_device;
use super::mount_source::{MountWords, describe_mounted, escape_fstab, unescape_fstab};
use super::{mount_source, swap};
use crate::common_methods;
use crate::resource::AttributeType::{Flag, Number, Text};
use crate::resource::fact_simulation::simulate_answer;
use crate::resource::files::path;
use crate::resource::*;
use suil_base::core::shell;

pub const KIND: ResourceKind = ResourceKind {
    name: "mount",
    purpose: "Mounts a filesystem, and adds it to /etc/fstab.",
    naming: ResourceNaming { placeholder: "PATH", meaning: "the absolute path of the mount point, or `none` for swap" },
    attributes: ATTRIBUTES,
    build,
    join: None,
    facts: &[("mount", &["now root same saved hides login refused"]), ("swap", &["now saved"])],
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

const ATTRIBUTES: &[Attribute] = &[
    Text.named(
        "ensure",
        "`present` only writes the line in `/etc/fstab`; `absent` unmounts the filesystem and removes the line",
    )
    .one_of(&["mounted", "present", "absent"]),
    Text.named("source", "what to mount, such as a device, `UUID=…` or `server:/export`").required(),
    Text.named("type", "the filesystem's type, such as `ext4` or `nfs`").required(),
    Text.named("options", "the mount options, separated by commas").defaults_to("defaults"),
    Number.named("dump", "the fifth field of `/etc/fstab`, for the program `dump`").defaults_to("0"),
    Number.named("pass", "the order in which fsck checks the filesystem at boot; `0` skips the check").defaults_to("0"),
    Flag.named("by_uuid", "`yes` writes the filesystem's UUID into `/etc/fstab`, instead of the device's name")
        .defaults_to("no"),
    Text.named("replaces", "the old source in `/etc/fstab`, when you move the mount point to another disk"),
    Flag.named("hide_files", "`yes` allows mounting over a folder that is not empty").defaults_to("no"),
];

/// For example `mode` of a tmpfs, and quotas of XFS.
const REMOUNT_NOTE: &str = "options that a remount ignores take effect at the next mount";

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum MountEnsure {
    Mounted,
    /// In /etc/fstab, mounted or not.
    Present,
    Absent,
}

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

fn build(from: &ResourceAttributes<'_>) -> Result<Arc<dyn Resource>, Problem> {
    if swap::is_swap(from)? {
        return swap::build(from);
    }
    let name = from.absolute_path("path", from.name)?;
    let ensure = match from.choice("ensure")? {
        "mounted" => MountEnsure::Mounted,
        "present" => MountEnsure::Present,
        _ => MountEnsure::Absent,
    };
    let word = |key: &str| match from.line(key)? {
        Some(text) if text.is_empty() => Err(from.attribute_problem(key, "is empty").expected("expected a word")),
        text => Ok(text.map(|text| escape_fstab(&text))),
    };
    let missing = |key: &str| from.attribute_problem(key, "is missing").expected(format!("expected `{key} = \"…\"`"));
    let filesystem = match (from.boolean("by_uuid")?, from.text("source")?, from.text("type")?) {
        (Some(true), Some(source), Some(kind)) if source.starts_with('/') => Some(request_device(&source, &kind)),
        (Some(true), ..) => {
            return Err(from
                .attribute_problem("by_uuid", "needs the path of a device as `source`")
                .about_attribute("source")
                .expected("expected `/dev/…`"));
        }
        _ => None,
    };
    let line = if ensure == MountEnsure::Absent {
        String::new()
    } else {
        let source = word("source")?.ok_or_else(|| missing("source"))?;
        let kind = word("type")?.ok_or_else(|| missing("type"))?;
        let options = word("options")?.unwrap_or_else(|| "defaults".to_owned());
        let (dump, pass) = (from.number("dump")?.unwrap_or(0), from.number("pass")?.unwrap_or(0));
        // It would begin a comment.
        let source = source.strip_prefix('#').map_or(source.clone(), |rest| format!("\\043{rest}"));
        format!("{source} {} {kind} {options} {dump} {pass}", escape_fstab(&name))
    };
    // An overlay shows the files of its lower folder.
    let words = MountWords::parse(&line);
    let shows_files = words.kind == "overlay" && words.options.split([',', '=', ':']).any(|word| word == name);
    let hide_files = from.boolean("hide_files")?.unwrap_or(shows_files);
    let replaces = from.line("replaces")?;
    Ok(Arc::new(MountResource { common: from.common(name)?, ensure, line, filesystem, replaces, hide_files }))
}

fn build_removal(id: &ResourceId) -> BuiltResource {
    match id.name().strip_prefix(swap::NAME_START) {
        Some(source) => build_absent(KIND.name, "none", [("type", "swap"), ("source", source)]),
        None => build_absent(KIND.name, id.name(), []),
    }
}

impl Resource for MountResource {
    common_methods!("mount");

    fn find_public_secret(&self, _facts: &Facts) -> Option<PublicSecret> {
        (self.is_wanted() && self.declaration().secrets.has("options")).then(|| PublicSecret {
            whereabouts: "in `options`, which all users can read in /etc/fstab".to_owned(),
            remedy: "write it with a `file`, and name that file in `options`, such as `credentials=/etc/nas-login`"
                .to_owned(),
        })
    }

    fn is_mount(&self) -> bool {
        self.name().starts_with('/') && self.name() != "/"
    }

    fn uses_path(&self, folder: &str) -> bool {
        path::is_below(self.name(), folder) || mount_source::names_path(&self.line, folder)
    }

    fn requests(&self) -> Vec<FactRequest> {
        std::iter::once(self.request()).chain(self.filesystem.clone()).collect()
    }

    fn wanted(&self) -> PlainValue {
        let ensure = match self.ensure {
            MountEnsure::Mounted => "mounted",
            MountEnsure::Present => "present",
            MountEnsure::Absent => "absent",
        };
        PlainValue::from_iter([
            ("path", PlainValue::from(self.name())),
            ("ensure", PlainValue::from(ensure)),
            ("fstab", PlainValue::from(&self.line)),
        ])
    }

    fn compare(&self, facts: &Facts, _effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let fields = facts.known_fields(&self.request()).map_err(|words| path::unknown_state_problem(self, &words))?;
        let saved = fields.text("saved").map(|line| normalize_fstab(&line)).filter(|line| !line.is_empty());
        let mounted = fields.text("now").is_some_and(|line| !line.is_empty());
        let wanted = Some(self.format_line(facts)?).filter(|line| !line.is_empty());
        let mut diff = ResourceDiff::default();
        if saved != wanted {
            diff = diff.attribute("/etc/fstab", saved.clone(), wanted.clone());
        }
        let yes_no = |yes: bool| Some(if yes { "yes" } else { "no" }.to_owned());
        let (shall, shall_not) = (self.ensure == MountEnsure::Mounted, self.ensure == MountEnsure::Absent);
        let words = MountWords::parse(&self.line);
        let is_other = shall && self.name() != "/" && words.differs_from_mounted(fields, saved.as_deref());
        let missing = if shall && !is_other { words.missing_options(fields) } else { Vec::new() };
        if (shall && !mounted) || (shall_not && mounted) {
            diff = diff.attribute("mounted", yes_no(mounted), yes_no(shall));
        } else if is_other {
            diff = diff.attribute("mounted", Some(describe_mounted(fields)), Some(unescape_fstab(words.source)));
        } else if !missing.is_empty() && saved == wanted {
            diff = diff.attribute("options of the mount", None, Some(missing.join(",")));
        }
        self.check_lasting_sources()?;
        if saved == wanted && !is_other {
            self.check_saved_line(fields)?;
        } else if saved != wanted {
            self.check_same_disk(fields, facts)?;
        }
        if diff.attributes.is_empty() && (shall_not || !force) {
            return Ok(Vec::new());
        }
        let hidden = self.find_hidden_files(fields)?;
        if saved != wanted {
            self.check_untested_login(fields, saved.as_deref())?;
        }
        let guards_access = self.ensure != MountEnsure::Present && (hidden.is_some() || self.affects_login(fields));
        if hidden.is_some() {
            diff = diff.attribute("hides", None, hidden);
        }
        let is_remounted = shall && mounted && !is_other && saved != wanted;
        let (verb, title, script) = self.build_script(is_other);
        Ok(vec![ResourceChange {
            verb: if saved.is_none() && !shall_not { OperationVerb::Create } else { verb },
            title: format!("{title} {}", self.name()),
            diff,
            action: OperationAction::script(script),
            brings: if shall_not { Vec::new() } else { vec![Effect::Path(self.name().to_owned())] },
            judged_then: self.describe_boot_risks(fields).filter(|_| saved != wanted).map(ChangeNote::Advice),
            remarks: is_remounted.then(|| ("options", REMOUNT_NOTE.to_owned())).into_iter().collect(),
            replaces: vec![ReplacedFile::unseen("/etc/fstab")],
            guards_access,
            undo: self.build_undo(fields, is_other),
            ..ResourceChange::default()
        }])
    }

    fn simulate(&self, facts: &mut Facts) {
        if let Some(request) = &self.filesystem {
            simulate_answer(facts, request, &[], |fields| {
                if fields.text("uuid").is_none_or(|uuid| uuid.is_empty()) {
                    fields.set("uuid", "new");
                }
            });
        }
        self.simulate_hidden_mounts(facts);
        let line = self.format_line(facts).unwrap_or_else(|_| self.line.clone());
        simulate_answer(facts, &self.request(), &[], |fields| {
            fields.set("saved", line.as_str());
            fields.set("refused", "");
            match self.ensure {
                MountEnsure::Mounted => {
                    fields.set("now", self.line.as_str());
                    fields.set("same", "yes");
                    fields.set("root", "");
                    fields.set("hides", "");
                }
                MountEnsure::Absent => fields.set("now", ""),
                MountEnsure::Present => {}
            }
        });
    }
}

impl MountResource {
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

    fn build_undo(&self, fields: &FactFields, has_other_source: bool) -> Undo {
        let path = self.name();
        let is_mounted = fields.text("now").is_some_and(|now| !now.is_empty());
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

        let before = ["saved", "now", "root"].map(|name| shell::quote(&fields.text(name).unwrap_or_default()));
        let code = format!("mount_restore {} {} keep-size\n", self.quote_point(), before.join(" "));
        let title = shall_be_mounted.then(|| format!("{} {path}", if is_mounted { "remount" } else { "unmount" }));
        Undo { states, script: Some(UndoScript { code, turn: ScriptTurn::Early, title }), ..Undo::default() }
    }

    /// The arguments `PATH WORD` of the functions in `storage/mount.sh`.
    fn quote_point(&self) -> String {
        [self.name(), &escape_fstab(self.name())].map(shell::quote).join(" ")
    }

    /// A new mount hides the mounts below its folder, and the content of their folders.
    fn simulate_hidden_mounts(&self, facts: &mut Facts) {
        let now = facts.known_fields(&self.request()).ok().and_then(|fields| fields.text("now"));
        if self.ensure != MountEnsure::Mounted || now.is_none_or(|now| !now.is_empty()) {
            return;
        }
        for (request, answer) in facts.answers.iter_mut().filter(|(request, _)| request.kind == "mount") {
            if let FactAnswer::Known(fields) = answer
                && request.args.last().is_some_and(|folder| path::is_below(folder, self.name()))
            {
                fields.set("hides", "");
                // A planned mount has no `root`. It is made after this one.
                if fields.text("root").is_some_and(|root| !root.is_empty()) {
                    fields.set("now", "");
                }
            }
        }
    }

    /// The line of /etc/fstab, with the UUID of the filesystem if it should have that.
    fn format_line(&self, facts: &Facts) -> Result<String, Problem> {
        let Some(request) = self.filesystem.as_ref().filter(|_| !self.line.is_empty()) else {
            return Ok(self.line.clone());
        };
        let fields = facts.known_fields(request).map_err(|words| path::unknown_state_problem(self, &words))?;
        let uuid = fields.text("uuid").filter(|uuid| !uuid.is_empty());
        let Some(uuid) = uuid else {
            let device = request.args.first().map(String::as_str).unwrap_or_default();
            let problem = Problem::new(format!("mount `{}`: {device} has no filesystem on the node", self.name()));
            return Err(path::add_place(self, problem).help("declare filesystem() for the device before the mount"));
        };
        let rest = self.line.split_once(' ').map_or("", |(_, rest)| rest);
        Ok(format!("UUID={uuid} {rest}"))
    }

    fn request(&self) -> FactRequest {
        let (how, source) = MountWords::parse(&self.line).comparison();
        FactRequest::new("mount", [escape_fstab(self.name()).as_str(), how, &source, self.name()])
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

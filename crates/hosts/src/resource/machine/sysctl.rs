//! `sysctl`: a value in the running kernel, and its line in a file of /etc/sysctl.d.

use super::sysctl_value::{
    LaterLine, find_interface, find_later_line, find_saved_value, has_value, is_same_value, is_word_for_number,
    normalize_value, read_key, swap_separators,
};
use crate::impl_declared;
use crate::resource::shared::*;
use suil_base::core::shell;

pub const KIND: ResourceKind = ResourceKind {
    name: "sysctl",
    purpose: "Sets a kernel parameter, immediately and at every boot.",
    naming: ResourceNaming { placeholder: "KEY", meaning: "the parameter, such as `vm.swappiness`" },
    attributes: SysctlAttributes::TABLE,
    build,
    join: None,
    footprint: |_| Footprint::NODE,
    tools: &["awk"],
    failure: FailedChange::Restored,
    undo: UndoRule::BY_CHANGE,
    removal: Some(RemovalRule {
        creation: Creation::Stated,
        build: build_removal,
        ..RemovalRule::by_ensure(RemovalTurn::Kernel, RemovalGuard::Never)
    }),
    mount_order: MountOrder::ByPath,
};

#[derive(Debug, Attributes)]
struct SysctlAttributes {
    /// The parameter's value.
    #[attribute(required, read = read_value)]
    value: Option<String>,
    /// `absent` removes the saved value.
    ensure: Ensure,
    /// The file in which the value is saved.
    #[attribute(default = FILE, read = GivenAttribute::path)]
    file: String,
    /// `no` only saves the value for the next boot.
    #[attribute(default = "yes")]
    now: bool,
}

#[derive(Fields)]
struct SysctlFact {
    #[field(flatten)]
    kernel: KernelValue,
    /// The lines of the key in its own file.
    lines: String,
    /// The lines of the key in all files of a boot, each after its path and number.
    later: String,
    /// The same for the file of ufw.
    ufw: String,
    /// The path by which a boot reads its file. It is empty if the boot does not, so that all other files are later.
    read_as: Option<String>,
    /// The kernel module that provides the key.
    module: String,
    module_saved: ModuleAtBoot,
    /// A bridge of Docker or Podman.
    bridge: String,
}

#[derive(Fields)]
enum KernelValue {
    #[field(state = "absent")]
    Absent,
    #[field(state = "present")]
    Present { value: String },
}

/// Whether a boot loads the module.
#[derive(Clone, Copy, PartialEq, Eq, Choice)]
enum ModuleAtBoot {
    Yes,
    No,
    /// Through the file of this key.
    Own,
}

/// The default file for keys.
pub const FILE: &str = "/etc/sysctl.d/90-suil.conf";

/// Read after the files of others, for keys that one of those sets as well.
const LAST_FILE: &str = "/etc/sysctl.d/zz-suil.conf";

#[derive(Debug)]
struct SysctlResource {
    common: CommonAttributes,
    /// Without a `value`, the line is removed, and the running kernel keeps its value.
    attributes: SysctlAttributes,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "._-/:@".contains(c);
    if !from.name.chars().all(is_allowed) || from.name.split(['.', '/']).any(str::is_empty) {
        return Err(from
            .problem("this is not a valid sysctl key")
            .expected("expected a key such as `net.ipv4.ip_forward`"));
    }

    let mut attributes = SysctlAttributes::read(from)?;
    if attributes.ensure.is_absent() {
        attributes.value = None;
    } else if attributes.value.is_none() {
        return Err(from.attribute_problem("value", "is missing").expected("expected `value = …`"));
    }
    Ok(Arc::new(SysctlResource { common: from.common(from.name)?, attributes }))
}

fn read_value(given: &GivenAttribute<'_>) -> Result<String, Problem> {
    let value = given.text_or_number()?;
    if value.trim().is_empty() || value.contains(['\n', '\r']) {
        return Err(given.problem("is empty or contains a line break").expected("expected one line"));
    }
    Ok(normalize_value(&value))
}

/// Separates a key from its file in an entry of the node's list, if the file is not the usual one.
const IN_FILE: &str = " in ";

fn build_removal(id: &ResourceId) -> BuiltResource {
    let (key, file) = id.name().split_once(IN_FILE).unwrap_or((id.name(), FILE));
    build_absent(KIND.name, key, [("file", file)])
}

impl_declared!(SysctlResource, KIND.name);

impl Resource for SysctlResource {
    fn normal_name(&self) -> String {
        self.key()
    }

    fn list_entry(&self) -> ResourceId {
        match self.attributes.file == FILE {
            true => self.id(),
            false => ResourceId::new(KIND.name, &format!("{}{IN_FILE}{}", self.name(), self.attributes.file)),
        }
    }

    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request()]
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = PlainValue::from_iter([
            ("key", PlainValue::from(self.key())),
            ("file", PlainValue::from(&self.attributes.file)),
        ]);
        match &self.attributes.value {
            Some(value) => wanted.set("value", value),
            None => wanted.set("ensure", "absent"),
        }
        wanted
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let fact: SysctlFact = facts.require(self, &self.request())?;
        let (key, saved) = (self.key(), find_saved_value(&fact.lines, &self.key()));
        let Some(value) = &self.attributes.value else { return Ok(Vec::from_iter(self.remove(saved, &fact))) };

        let running = fact.find_running_value();
        self.check_value(value, &fact)?;
        let is_set = running.as_ref().is_some_and(|running| has_value(running, value));
        let sets_now = self.attributes.now && (!is_set || force);
        // A value that is only saved does not load a module: it may be meant for the case that another program does.
        let module = fact.find_module(effects).filter(|_| running.is_some() || self.attributes.now);

        let mut change = ResourceChange {
            title: format!("set {key} to {value}"),
            creates: saved.is_none(),
            guards_access: access_paths::is_access_sysctl(&key),
            brings: vec![Effect::Path(self.attributes.file.clone())],
            undo: Undo::saves(sets_now.then(|| NodeState::Value("sysctl", self.proc_path()))),
            ..ResourceChange::default()
        };
        let mut script = String::new();

        // The kernel comes first, so that a value that it refuses is not saved for the next boot.
        if sets_now && running.is_none() {
            change.judged_then = Some(self.explain_missing_key(module, effects)?);
            script.extend(module.map(|module| format!("modprobe {}\n", shell::quote(module))));
        }
        if sets_now {
            script += &format!("sysctl_now {}\n", shell::join([self.proc_path().as_str(), value]));
        }

        if force || saved.as_ref().is_none_or(|saved| !is_same_value(saved, value)) {
            change.diff.add("saved", saved.as_deref(), Some(value));
            change.replaces.push(to_replaced_file(&self.attributes.file));
            script += &format!("sysctl_save {}\n", shell::join([self.attributes.file.as_str(), &key, value]));
        }
        if sets_now {
            change.diff.add("now", running.as_deref(), Some(value));
        } else if is_set && !script.is_empty() {
            change.judged_then = Some(ChangeNote::Advice("the running kernel has this value already".to_owned()));
        }

        let last_file = last_file(facts);
        if let Some(before) = self.describe_other_boot_value(&fact, value, last_file)? {
            change.diff.add("after a boot", Some(&before), Some(value));
            change.replaces.push(to_replaced_file(last_file));
            script += &format!("sysctl_save {}\n", shell::join([last_file, &key, value]));
        }
        if let Some(module) = module
            && fact.module_saved == ModuleAtBoot::No
        {
            change.diff.add("module at boot", None, Some(module));
            change.replaces.push(ReplacedFile::new(&self.module_file(), FoundFile::Missing));
            script += &format!("sysctl_save_module {}\n", shell::join([&self.module_file(), module]));
        }

        if script.is_empty() {
            return Ok(Vec::new());
        }
        Ok(vec![ResourceChange { action: OperationAction::script(script), ..change }])
    }

    fn request_verification(&self) -> Option<FactRequest> {
        self.attributes.value.is_some().then(|| self.request())
    }

    /// ufw starts after systemd-sysctl, and loads a file of its own.
    fn verify(&self, facts: &Facts) -> Option<LastingDifference> {
        let fact: SysctlFact = facts.read(&self.request()).ok()?;
        let value = self.attributes.value.as_ref()?;
        let line = find_later_line(&fact.ufw, &self.key(), "").filter(|line| !is_same_value(&line.value, value))?;

        let problem = self
            .problem(&format!("ufw sets it to {} at boot", line.value))
            .note(format!("{}:{} is read after suil's files", line.path, line.number))
            .help("remove that line");
        Some(LastingDifference { problem, subjects: vec![self.name().to_owned()], ..LastingDifference::default() })
    }

    fn simulate(&self, facts: &mut Facts) {
        facts.simulate(&self.request(), |fact: &mut SysctlFact| {
            let key = self.key();
            fact.lines = keep_lines(&fact.lines, |line| find_saved_value(line, &key).is_none());
            let Some(value) = &self.attributes.value else {
                fact.later = keep_lines(&fact.later, |line| !line.starts_with(LAST_FILE));
                fact.module_saved = ModuleAtBoot::No;
                return;
            };

            fact.lines += &format!("{key} = {value}\n");
            fact.module_saved = ModuleAtBoot::Own;
            if self.attributes.now {
                fact.kernel = KernelValue::Present { value: value.clone() };
            }

            let last_file = match self.find_later_line(fact) {
                None if !self.find_boot_name(fact).is_empty() => return,
                Some(line) if is_same_value(&line.value, value) => return,
                Some(line) if line.path == "/etc/sysctl.conf" => "/etc/sysctl.conf",
                _ => LAST_FILE,
            };
            fact.later += &format!("\n{last_file}:999999:{key} = {value}\n");
        });
    }
}

fn keep_lines(text: &str, stays: impl Fn(&&str) -> bool) -> String {
    text.lines().filter(stays).map(|line| format!("{line}\n")).collect()
}

fn to_replaced_file(path: &str) -> ReplacedFile {
    ReplacedFile::new(path, if [FILE, LAST_FILE].contains(&path) { FoundFile::Missing } else { FoundFile::Unknown })
}

/// The file that is read last at boot. Without systemd, that is /etc/sysctl.conf.
fn last_file(facts: &Facts) -> &'static str {
    if facts.family == "alpine" { "/etc/sysctl.conf" } else { LAST_FILE }
}

impl SysctlFact {
    fn find_running_value(&self) -> Option<String> {
        match &self.kernel {
            KernelValue::Absent => None,
            KernelValue::Present { value } => Some(normalize_value(value)),
        }
    }

    /// The kernel module that provides the key, unless an earlier operation loads it.
    fn find_module(&self, effects: &PlannedEffects) -> Option<&str> {
        let is_planned = effects.changed.contains(&ResourceId::new(super::kernel_module::KIND.name, &self.module));
        (!self.module.is_empty() && !is_planned).then_some(&self.module)
    }
}

impl SysctlResource {
    fn key(&self) -> String {
        read_key(&self.common.name)
    }

    fn proc_path(&self) -> String {
        format!("/proc/sys/{}", swap_separators(&self.key()))
    }

    fn request(&self) -> FactRequest {
        FactRequest::typed::<SysctlFact>("sysctl", [self.key().as_str(), &self.proc_path(), &self.attributes.file])
    }

    fn find_later_line(&self, fact: &SysctlFact) -> Option<LaterLine> {
        find_later_line(&fact.later, &self.key(), self.find_boot_name(fact))
    }

    fn find_boot_name<'a>(&'a self, fact: &'a SysctlFact) -> &'a str {
        fact.read_as.as_ref().unwrap_or(&self.attributes.file)
    }

    /// Each key has a file of its own, so that the module is loaded until its last key is removed.
    fn module_file(&self) -> String {
        format!("/etc/modules-load.d/suil-{}.conf", self.key().replace('/', "."))
    }

    /// Describes what the next boot makes of the key, if that is not `value`.
    ///
    /// # Errors
    /// The line that decides is read after `last_file`.
    fn describe_other_boot_value(
        &self,
        fact: &SysctlFact,
        value: &str,
        last_file: &str,
    ) -> Result<Option<String>, Problem> {
        let key = self.key();
        match self.find_later_line(fact) {
            None if self.find_boot_name(fact).is_empty() => {
                Ok(Some(format!("not set, because {} is not read", self.attributes.file)))
            }
            None => Ok(None),
            Some(line) if is_same_value(&line.value, value) => Ok(None),
            Some(line) if find_later_line(&format!("{}:1:{key}={value}", line.path), &key, last_file).is_some() => {
                Err(self.later_line_problem(&line))
            }
            Some(line) => Ok(Some(format!("{} by {}:{}", line.value, line.path, line.number))),
        }
    }

    /// Removes the lines of the key from suil's files; `None` if no file has one. The kernel's earlier value is not
    /// known, so it keeps the current one.
    fn remove(&self, saved: Option<String>, fact: &SysctlFact) -> Option<ResourceChange> {
        let last = self.find_later_line(fact).filter(|line| line.path == LAST_FILE);
        let own_file = saved.is_some().then_some(self.attributes.file.as_str());
        let files = Vec::from_iter(own_file.into_iter().chain(last.is_some().then_some(LAST_FILE)));

        let key = self.key();
        let mut script: String =
            files.iter().map(|file| format!("sysctl_save {}\n", shell::join([*file, &key]))).collect();
        let mut replaces = Vec::from_iter(files.iter().map(|file| to_replaced_file(file)));
        if fact.module_saved == ModuleAtBoot::Own {
            script += &format!("rm -f -- {}\n", shell::quote(&self.module_file()));
            replaces.push(ReplacedFile::new(&self.module_file(), FoundFile::Missing));
        }

        let note = fact.find_running_value().map(|now| format!("the running kernel keeps {now} until the next boot"));
        Some(ResourceChange {
            verb: OperationVerb::Remove,
            title: format!("remove {key} from {}", files.first()?),
            diff: ResourceDiff::of("saved", saved.or(last.map(|line| line.value)).as_deref(), None),
            action: OperationAction::script(script),
            replaces,
            judged_then: note.map(ChangeNote::Advice),
            ..ResourceChange::default()
        })
    }

    /// Refuses a word in place of a number, and a value that would cut off containers, whose program would set it again at its next start.
    fn check_value(&self, value: &str, fact: &SysctlFact) -> Result<(), Problem> {
        let running = fact.find_running_value();
        if let Some(running) = running.as_ref().filter(|running| is_word_for_number(running, value)) {
            return Err(self
                .problem(&format!("`{value}` is not a number"))
                .expected(format!("expected a number: the current value is {running}"))
                .help("write 1 for on and 0 for off"));
        }

        let is_forwarding = ["net.ipv4.ip_forward", "net.ipv4.conf.all.forwarding"].contains(&self.key().as_str());
        let changes_now = self.attributes.now && running.is_none_or(|running| !has_value(&running, value));
        if is_forwarding && changes_now && is_same_value(value, "0") && !fact.bridge.is_empty() {
            return Err(self
                .problem(&format!("0 would cut off the containers behind {}", fact.bridge))
                .note("Docker and Podman set it to 1 again when they start")
                .help("remove the key from the data of this node. With `hardening`, skip the rule `forwarding`"));
        }
        Ok(())
    }

    fn later_line_problem(&self, line: &LaterLine) -> Problem {
        self.problem(&format!("the next boot resets it to {}", line.value))
            .note(format!("{}:{} is read after suil's files", line.path, line.number))
            .help(format!("remove that line, or use a later file, such as `file = \"{}\"`", line.path))
    }

    /// Says what will bring a key that the kernel lacks, or refuses if nothing will.
    fn explain_missing_key(&self, module: Option<&str>, effects: &PlannedEffects) -> Result<ChangeNote, Problem> {
        if let Some(module) = module {
            return Ok(ChangeNote::Advice(format!("it loads the kernel module {module}")));
        }
        if !effects.changed.is_empty() {
            return Ok(ChangeNote::Precondition(format!("{} must come with what this plan loads", self.proc_path())));
        }

        Err(self.problem("the kernel of the node does not have this key").help(match find_interface(&self.key()) {
            Some(interface) => format!(
                "make sure that the node has the interface `{interface}`, or set `now = False` to save the value until the interface exists"
            ),
            None => {
                "load the kernel module that provides it first, or set `now = False` to only save the value for the next boot"
                    .to_owned()
            }
        }))
    }
}

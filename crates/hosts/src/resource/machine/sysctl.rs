//! `sysctl`: sets a kernel parameter in the running kernel, and saves it as a line of a file in /etc/sysctl.d.
//!
//! At boot, the last line for a key wins. If another file would override the value, suil saves it again in a file that is read last.

use super::sysctl_value::{
    BootLine, SYSCTL_CONF, find_interface, find_later_line, find_saved_value, has_value, is_read_after, is_same_value,
    is_word_for_number, normalize_value, read_key, swap_separators,
};
use crate::impl_declared;
use crate::resource::shared::*;
use lazy_regex::regex_is_match;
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
    /// The lines for the key in the file that the attribute `file` names.
    lines: String,
    /// The lines for the key in all files that are read at boot, as `PATH:NUMBER:TEXT`.
    later: String,
    /// The lines for the key in the firewall ufw's own sysctl file, in the same form.
    ufw: String,
    /// The path under which `file` is read at boot, for example a symlink. Empty if the file is not read, and `None` if the
    /// answer does not say.
    read_as: Option<String>,
    /// The kernel module that provides the key.
    module: String,
    module_saved: ModuleAtBoot,
    /// The name of a network bridge of Docker or Podman; empty if the node has none.
    bridge: String,
}

#[derive(Fields)]
enum KernelValue {
    #[field(state = "absent")]
    Absent,
    #[field(state = "present")]
    Present { value: String },
}

/// Whether the kernel module that provides the key is loaded at boot.
#[derive(Clone, Copy, PartialEq, Eq, Choice)]
enum ModuleAtBoot {
    Yes,
    No,
    /// It is loaded by the file that suil wrote for this key.
    Own,
}

/// The default file for keys.
pub const FILE: &str = "/etc/sysctl.d/90-suil.conf";

/// The file for keys that another file in /etc/sysctl.d would override. Its name sorts last.
const LAST_FILE: &str = "/etc/sysctl.d/zz-suil.conf";

/// Why the value in `file` would not be in effect after a boot.
enum BootOverride {
    FileIsNotRead,
    Line(BootLine),
}

#[derive(Debug)]
struct SysctlResource {
    common: CommonAttributes,
    /// The name in its dotted form.
    key: String,
    /// Without a `value`, the line is removed, and the running kernel keeps its value.
    attributes: SysctlAttributes,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    if !regex_is_match!("^[A-Za-z0-9_:@-]+([./][A-Za-z0-9_:@-]+)*$", from.name) {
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
    Ok(Arc::new(SysctlResource { common: from.common(from.name)?, key: read_key(from.name), attributes }))
}

fn read_value(given: &GivenAttribute<'_>) -> Result<String, Problem> {
    let value = given.text_or_number()?;
    if value.trim().is_empty() || value.contains(['\n', '\r']) {
        return Err(given.problem("is empty or contains a line break").expected("expected one line"));
    }
    Ok(normalize_value(&value))
}

/// A node lists the resources that suil manages on it. A key outside the default file is listed as `KEY in FILE`.
const IN_FILE: &str = " in ";

fn build_removal(id: &ResourceId) -> BuiltResource {
    let (key, file) = id.name().split_once(IN_FILE).unwrap_or((id.name(), FILE));
    build_absent(KIND.name, key, [("file", file)])
}

impl_declared!(SysctlResource, KIND.name);

impl Resource for SysctlResource {
    fn normal_name(&self) -> String {
        self.key.clone()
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
        let SysctlAttributes { value, file, .. } = &self.attributes;
        let state = value.as_deref().map_or(("ensure", "absent"), |value| ("value", value));
        PlainValue::from_texts([("key", self.key.as_str()), ("file", file), state])
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let fact: SysctlFact = facts.require(self, &self.request())?;
        let SysctlAttributes { value, file, now, .. } = &self.attributes;
        let Some(value) = value else { return Ok(Vec::from_iter(self.remove(&fact))) };
        self.check_value(value, &fact)?;

        let (running, saved) = (fact.find_running_value(), find_saved_value(&fact.lines, &self.key));
        let sets_now = *now && (force || !fact.runs_with(value));
        // With `now = False`, a key that the kernel lacks gets no module. The value may be meant for when another
        // program loads it.
        let module = if *now || running.is_some() { fact.find_module(effects) } else { None };
        let mut change = ResourceChange {
            title: format!("set {} to {value}", self.key),
            creates: saved.is_none(),
            guards_access: access_paths::is_access_sysctl(&self.key),
            brings: vec![Effect::Path(file.clone())],
            undo: Undo::saves(sets_now.then(|| NodeState::Value("sysctl", self.proc_path()))),
            ..ResourceChange::default()
        };

        // The kernel comes first, so that a value that it refuses is not saved for the next boot.
        if sets_now && running.is_none() {
            change.judged_then = Some(self.explain_missing_key(module, effects)?);
            if let Some(module) = module {
                add_command(&mut change, ["modprobe", module]);
            }
        }
        if sets_now {
            add_command(&mut change, ["sysctl_now", &self.proc_path(), value]);
        }

        if force || saved.as_ref().is_none_or(|saved| !is_same_value(saved, value)) {
            change.diff.add("saved", saved.as_deref(), Some(value));
            self.save_in(file, &mut change);
        }
        if sets_now {
            change.diff.add("now", running.as_deref(), Some(value));
        } else if fact.runs_with(value) && change.diff.has("saved") {
            change.judged_then = Some(ChangeNote::Advice("the running kernel has this value already".to_owned()));
        }

        if let Some(boot_override) = self.find_boot_override(&fact, value) {
            // Alpine has no systemd, and reads /etc/sysctl.conf after all other files.
            let last_file = if facts.family == "alpine" { SYSCTL_CONF } else { LAST_FILE };
            change.diff.add("after a boot", Some(&self.describe_override(boot_override, last_file)?), Some(value));
            self.save_in(last_file, &mut change);
        }

        // The key exists at boot only if its module is loaded by then.
        if let Some(module) = module
            && fact.module_saved == ModuleAtBoot::No
        {
            change.diff.add("module at boot", None, Some(module));
            change.replaces.push(ReplacedFile::new(&self.module_file(), FoundFile::Missing));
            add_command(&mut change, ["sysctl_save_module", &self.module_file(), module]);
        }

        Ok(if change.diff.attributes.is_empty() { Vec::new() } else { vec![change] })
    }

    fn request_verification(&self) -> Option<FactRequest> {
        self.attributes.value.is_some().then(|| self.request())
    }

    /// Reports a different value in ufw's own sysctl file, which is loaded after all others at boot.
    fn verify(&self, facts: &Facts) -> Option<LastingDifference> {
        let fact: SysctlFact = facts.read(&self.request()).ok()?;
        let value = self.attributes.value.as_ref()?;
        // Every file is read after one with an empty name, so this finds the last line for the key.
        let last_line = find_later_line(&fact.ufw, &self.key, "");
        let line = last_line.filter(|line| !is_same_value(&line.value, value))?;

        let problem = self
            .problem(&format!("ufw sets it to {} at boot", line.value))
            .note(format!("{}:{} is read after suil's files", line.path, line.number))
            .help("remove that line");
        Some(LastingDifference { problem, subjects: vec![self.name().to_owned()], ..LastingDifference::default() })
    }

    fn simulate(&self, facts: &mut Facts) {
        facts.simulate(&self.request(), |fact: &mut SysctlFact| {
            let key = &self.key;
            fact.lines = keep_lines(&fact.lines, |line| find_saved_value(line, key).is_none());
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

            let last_file = match self.find_boot_override(fact, value) {
                None => return,
                Some(BootOverride::Line(line)) if line.path == SYSCTL_CONF => SYSCTL_CONF,
                Some(_) => LAST_FILE,
            };
            // The large line number makes it the last line of that file.
            fact.later += &format!("\n{last_file}:999999:{key} = {value}\n");
        });
    }
}

fn keep_lines(text: &str, stays: impl Fn(&&str) -> bool) -> String {
    text.lines().filter(stays).map(|line| format!("{line}\n")).collect()
}

/// Appends a command to the script of `change`.
fn add_command<'a>(change: &mut ResourceChange, words: impl IntoIterator<Item = &'a str>) {
    change.action.surround("", &(shell::join(words) + "\n"));
}

impl SysctlFact {
    fn find_running_value(&self) -> Option<String> {
        match &self.kernel {
            KernelValue::Absent => None,
            KernelValue::Present { value } => Some(normalize_value(value)),
        }
    }

    fn runs_with(&self, value: &str) -> bool {
        self.find_running_value().is_some_and(|running| has_value(&running, value))
    }

    /// The kernel module that provides the key, unless an earlier operation loads it.
    fn find_module(&self, effects: &PlannedEffects) -> Option<&str> {
        let is_planned = effects.changed.contains(&ResourceId::new(super::kernel_module::KIND.name, &self.module));
        (!self.module.is_empty() && !is_planned).then_some(&self.module)
    }
}

impl SysctlResource {
    fn proc_path(&self) -> String {
        format!("/proc/sys/{}", swap_separators(&self.key))
    }

    fn request(&self) -> FactRequest {
        FactRequest::typed::<SysctlFact>("sysctl", [self.key.as_str(), &self.proc_path(), &self.attributes.file])
    }

    /// Each key has its own file in /etc/modules-load.d, so that a module is loaded until its last key is removed.
    fn module_file(&self) -> String {
        format!("/etc/modules-load.d/suil-{}.conf", self.key.replace('/', "."))
    }

    /// The last line for the key in the files that are read after `file` at boot.
    fn find_line_after_own_file(&self, fact: &SysctlFact) -> Option<BootLine> {
        find_later_line(&fact.later, &self.key, fact.read_as.as_ref().unwrap_or(&self.attributes.file))
    }

    fn find_boot_override(&self, fact: &SysctlFact, value: &str) -> Option<BootOverride> {
        match self.find_line_after_own_file(fact) {
            Some(line) => (!is_same_value(&line.value, value)).then_some(BootOverride::Line(line)),
            None => (fact.read_as.as_deref() == Some("")).then_some(BootOverride::FileIsNotRead),
        }
    }

    /// Describes the value that a boot would set. Fails if even a line in `last_file` cannot correct it.
    fn describe_override(&self, boot_override: BootOverride, last_file: &str) -> Result<String, Problem> {
        match boot_override {
            BootOverride::FileIsNotRead => Ok(format!("not set, because {} is not read", self.attributes.file)),
            BootOverride::Line(line) if is_read_after(&line.path, last_file) => Err(self
                .problem(&format!("the next boot resets it to {}", line.value))
                .note(format!("{}:{} is read after suil's files", line.path, line.number))
                .help(format!("remove that line, or use a later file, such as `file = \"{}\"`", line.path))),
            BootOverride::Line(line) => Ok(format!("{} by {}:{}", line.value, line.path, line.number)),
        }
    }

    /// Makes `change` write the key's line to `file`, or remove the line if the key should be absent.
    fn save_in(&self, file: &str, change: &mut ResourceChange) {
        // Only suil writes to its two default files, so the node need not keep a copy of their earlier content.
        let original = if [FILE, LAST_FILE].contains(&file) { FoundFile::Missing } else { FoundFile::Unknown };
        change.replaces.push(ReplacedFile::new(file, original));
        add_command(change, ["sysctl_save", file, &self.key].into_iter().chain(self.attributes.value.as_deref()));
    }

    /// Removes the key from suil's files; `None` if neither has it. The running kernel keeps its value, because the earlier
    /// one is not known.
    fn remove(&self, fact: &SysctlFact) -> Option<ResourceChange> {
        let in_file = find_saved_value(&fact.lines, &self.key).map(|value| (self.attributes.file.as_str(), value));
        let in_last_file = self.find_line_after_own_file(fact).filter(|line| line.path == LAST_FILE);
        let saved_values = Vec::from_iter(in_file.into_iter().chain(in_last_file.map(|line| (LAST_FILE, line.value))));
        let (first_file, first_value) = saved_values.first()?;

        let note = fact.find_running_value().map(|now| format!("the running kernel keeps {now} until the next boot"));
        let mut change = ResourceChange {
            verb: OperationVerb::Remove,
            title: format!("remove {} from {first_file}", self.key),
            diff: ResourceDiff::of("saved", Some(first_value), None),
            judged_then: note.map(ChangeNote::Advice),
            ..ResourceChange::default()
        };

        for (file, _) in &saved_values {
            self.save_in(file, &mut change);
        }
        if fact.module_saved == ModuleAtBoot::Own {
            change.replaces.push(ReplacedFile::new(&self.module_file(), FoundFile::Missing));
            add_command(&mut change, ["rm", "-f", "--", &self.module_file()]);
        }
        Some(change)
    }

    /// Refuses a word such as `yes` in place of a number, and refuses to turn off forwarding while containers need it.
    fn check_value(&self, value: &str, fact: &SysctlFact) -> Result<(), Problem> {
        if let Some(running) = fact.find_running_value().filter(|running| is_word_for_number(running, value)) {
            return Err(self
                .problem(&format!("`{value}` is not a number"))
                .expected(format!("expected a number: the current value is {running}"))
                .help("write 1 for on and 0 for off"));
        }

        let is_forwarding = ["net.ipv4.ip_forward", "net.ipv4.conf.all.forwarding"].contains(&self.key.as_str());
        let turns_off_now = self.attributes.now && is_same_value(value, "0") && !fact.runs_with(value);
        if is_forwarding && turns_off_now && !fact.bridge.is_empty() {
            return Err(self
                .problem(&format!("0 would cut off the containers behind {}", fact.bridge))
                .note("Docker and Podman set it to 1 again when they start")
                .help("remove the key from the data of this node. With `hardening`, skip the rule `forwarding`"));
        }
        Ok(())
    }

    /// Says what will provide a key that the kernel lacks: its module, or an earlier operation. Fails if there is neither.
    fn explain_missing_key(&self, module: Option<&str>, effects: &PlannedEffects) -> Result<ChangeNote, Problem> {
        if let Some(module) = module {
            return Ok(ChangeNote::Advice(format!("it loads the kernel module {module}")));
        }
        if !effects.changed.is_empty() {
            return Ok(ChangeNote::Precondition(format!("{} must come with what this plan loads", self.proc_path())));
        }

        let problem = self.problem("the kernel of the node does not have this key");
        Err(match find_interface(&self.key) {
            Some(interface) => problem.help(format!(
                "make sure that the node has the interface `{interface}`, or set `now = False` to save the value until the interface exists"
            )),
            None => problem.help("load the kernel module that provides it first, or set `now = False` to only save the value for the next boot"),
        })
    }
}

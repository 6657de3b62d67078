//! `unit`: a systemd unit file in /etc/systemd/system, or a quadlet in /etc/containers/systemd, from which Podman
//! generates a unit. systemd reloads its units after a change.

use super::service::{self, UnitState};
use crate::resource::files::file;
use crate::resource::shared::*;
use crate::{file_content_methods, impl_declared};
use suil_base::core::shell;

pub const KIND: ResourceKind = ResourceKind {
    name: "unit",
    purpose: "Writes a systemd unit or drop-in, and runs daemon-reload.",
    naming: ResourceNaming {
        placeholder: "NAME",
        meaning: "a unit such as `app.service`, or a drop-in such as `app.service.d/limits.conf`",
    },
    attributes: UnitAttributes::TABLE,
    build,
    join: None,
    footprint: |name| Footprint::of_path(&find_unit_path(name)),
    tools: &[],
    failure: FailedChange::Restored,
    undo: UndoRule::BY_CHANGE,
    removal: Some(RemovalRule::by_ensure(
        RemovalTurn::Units,
        RemovalGuard::Login(|name, _| service::is_access_unit(name)),
    )),
    mount_order: MountOrder::ByPath,
};

#[derive(Attributes)]
struct UnitAttributes {
    /// The text of the unit file.
    #[attribute(required_when = "without `source` or `template`")]
    content: Option<String>,
    #[attribute(flatten)]
    _source: ContentSource,
    /// `absent` removes the unit file.
    ensure: Ensure,
    #[attribute(flatten)]
    _mode: ModeOfFile,
}

/// Declares the attribute `mode` without reading it. The `file` resource inside the unit reads it, and reports a wrong one.
struct ModeOfFile;

impl Attributes for ModeOfFile {
    const TABLE: &'static [Attribute] = FilePermissions::TABLE;

    fn read(_from: &ResourceAttributes<'_>) -> Result<ModeOfFile, Problem> {
        Ok(ModeOfFile)
    }
}

pub const FOLDER: &str = "/etc/systemd/system";
const QUADLET_FOLDER: &str = "/etc/containers/systemd";

/// The name of the unit, and for a drop-in the name of its file.
fn split_drop_in(name: &str) -> (&str, Option<&str>) {
    name.split_once(".d/").map_or((name, None), |(unit, file)| (unit, Some(file)))
}

/// The path of a unit file, a drop-in or a quadlet.
pub fn find_unit_path(name: &str) -> String {
    let (unit, _) = split_drop_in(name);
    let folder = if find_quadlet_service(unit).is_some() { QUADLET_FOLDER } else { FOLDER };
    format!("{folder}/{name}")
}

/// The unit or template whose file or drop-in has this path.
pub fn find_unit_of_path(path: &str) -> Option<String> {
    let name = [FOLDER, QUADLET_FOLDER].iter().find_map(|folder| path.strip_prefix(folder)?.strip_prefix('/'))?;
    let (unit, _) = split_drop_in(name);

    let is_unit = !unit.contains('/') && service::add_suffix(unit) == unit;
    find_quadlet_service(unit).or_else(|| is_unit.then(|| unit.to_owned()))
}

/// The service that Podman generates from the quadlet of this name.
fn find_quadlet_service(unit: &str) -> Option<String> {
    let (name, suffix) = unit.rsplit_once('.')?;
    match suffix {
        "container" | "kube" => Some(format!("{name}.service")),
        "pod" | "volume" | "network" | "image" | "build" => Some(format!("{name}-{suffix}.service")),
        _ => None,
    }
}

#[derive(Debug)]
struct UnitResource {
    common: CommonAttributes,
    /// The unit of the file: its own name, for a drop-in the name before `.d/`, or the service of a quadlet.
    unit: String,
    is_quadlet: bool,
    /// The folder of a drop-in or quadlet. The operation creates it, because no other resource does.
    folder: Option<String>,
    present: bool,
    file: Arc<dyn Resource>,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let (unit, drop_in) = split_drop_in(from.name);
    let quadlet = find_quadlet_service(unit);
    let systemd_name = quadlet.as_deref().unwrap_or(unit);
    let named = ResourceAttributes::new("unit", systemd_name, from.values, from.place);
    // `read_unit_name` checks the characters, and adds `.service` to a name without a suffix.
    if service::read_unit_name(&named)? != systemd_name {
        return Err(from.problem("this unit has no suffix").expected("expected a name such as `app.service`"));
    }
    if drop_in.is_some_and(|file| !file.ends_with(".conf") || file.contains('/') || file.starts_with('.')) {
        return Err(from
            .problem("this is not a valid name of a drop-in")
            .expected("expected a name such as `app.service.d/limits.conf`"));
    }

    let attributes = UnitAttributes::read(from)?;
    let present = attributes.ensure.is_present();
    if present && from.content.is_none() && attributes.content.is_none() {
        return Err(from.problem("it has no content").expected("expected one of `content`, `source` and `template`"));
    }

    let path = find_unit_path(from.name);
    let is_quadlet = quadlet.is_some();
    let file = build_root_file(from, &path, from.content.clone(), from.values)?;
    Ok(Arc::new(UnitResource {
        file: if from.secrets.is_written() { keep_existing_mode(&file) } else { file },
        unit: systemd_name.to_owned(),
        is_quadlet,
        folder: (is_quadlet || drop_in.is_some()).then(|| path::parent_folder(&path).to_owned()),
        present,
        common: from.common(from.name)?,
    }))
}

/// Makes a new file with a secret private. An existing file keeps its mode, because `systemctl show` tells all users its
/// content anyway.
fn keep_existing_mode(file: &Arc<dyn Resource>) -> Arc<dyn Resource> {
    let private = add_secret_parts(file, &SecretParts::for_content());
    private.spare_existing_access().unwrap_or(private)
}

/// Builds the `file` that another kind of resource consists of, owned by root. It takes `content`, `ensure`, `mode` and the other
/// attributes of a unit from `values`.
pub fn build_root_file(
    from: &ResourceAttributes<'_>,
    path: &str,
    content: Option<FileContent>,
    values: &PlainValue,
) -> BuiltResource {
    let mut inner = Ownership { owner: Some("root".to_owned()), group: Some("root".to_owned()) }.to_wanted();
    // Each attribute of a unit is also an attribute of a file.
    for key in KIND.attribute_names() {
        if let Some(value) = values.get(key) {
            inner.set(key, value.clone());
        }
    }
    build_resource("file", path, &inner, content, from.place)
}

/// Builds the `unit` that a timer or a container consists of. Without a text, it is absent.
pub(super) fn build_unit(from: &ResourceAttributes<'_>, name: &str, text: Option<&str>) -> BuiltResource {
    let attribute = text.map_or(("ensure", "absent"), |text| ("content", text));
    build_resource(KIND.name, name, &PlainValue::from_texts([attribute]), None, from.place)
}

/// Lets the later parts of a timer or a container be compared with the result of the changes of `part`.
pub(super) fn assume_changes(
    part: &dyn Resource,
    changes: &[ResourceChange],
    facts: &mut Facts,
    effects: &mut PlannedEffects,
) {
    if !changes.is_empty() {
        effects.brought.extend(changes.iter().flat_map(|change| change.brings.iter().cloned()));
        part.simulate(facts);
    }
}

/// An upload is normally put beside its target before the action runs. This makes the action copy it there itself, after
/// creating the folder.
pub fn stage_on_node(action: &mut OperationAction) {
    if let [upload] = action.uploads.as_mut_slice()
        && let Some(target) = upload.beside.take()
    {
        let staged = shell::quote(&format!("{target}.suil-new"));
        let folder = shell::quote(path::parent_folder(&target));
        action.surround(&format!("mkdir -p -- {folder}\ncp -- \"$1\" {staged}\nset -- {staged}\n"), "");
    }
}

pub fn build_reload(unit: &str) -> ResourceChange {
    ResourceChange {
        verb: OperationVerb::Run,
        title: format!("reload systemd's unit files for {unit}"),
        action: OperationAction::script("systemctl daemon-reload\n"),
        undo: Undo::needless(),
        ..ResourceChange::default()
    }
}

/// The error for a resource that only systemd has, on a node with OpenRC.
pub fn build_openrc_problem(resource: &dyn Resource, instead: &str) -> Problem {
    let problem = resource.problem("the node uses OpenRC, which has no units");
    problem.help(format!("use {instead}, or leave it out on this system"))
}

impl_declared!(UnitResource, KIND.name);

impl Resource for UnitResource {
    file_content_methods!();

    fn requests(&self) -> Vec<FactRequest> {
        let mut requests = self.file.requests();
        requests.extend((!service::is_template(&self.unit)).then(|| service::request_unit(&self.unit)));
        requests
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let is_template = service::is_template(&self.unit);
        let found =
            if is_template { UnitState::default() } else { facts.require(self, &service::request_unit(&self.unit))? };
        // The node is not asked about a template, so only its family can tell.
        if found.is_openrc() || (is_template && facts.family == "alpine") {
            let problem = build_openrc_problem(self, "a script in `/etc/init.d`");
            return if self.present { Err(problem) } else { Ok(Vec::new()) };
        }

        let mut effects = effects.clone();
        effects.brought.extend(self.folder.clone().map(Effect::Path));
        let mut changes = self.file.compare(facts, &effects, force)?;
        for change in &mut changes {
            self.complete_change(change, &found, &effects);
        }

        // The file is right, but systemd has not read it yet.
        if changes.is_empty() && found.need_reload {
            changes.push(build_reload(&self.unit));
        }
        Ok(changes)
    }

    fn claim(&self) -> Option<(&str, PathClaim)> {
        self.file.claim()
    }

    fn simulate(&self, facts: &mut Facts) {
        self.file.simulate(facts);
        if service::is_template(&self.unit) {
            return;
        }

        facts.simulate(&service::request_unit(&self.unit), |state: &mut UnitState| {
            state.need_reload = false;
            // A drop-in does not decide whether its unit exists.
            if self.is_drop_in() {
                return;
            }

            if !self.present {
                *state = UnitState::missing();
            } else if state.is_missing() || state.load.is_empty() {
                state.load = "loaded".to_owned();
                if self.is_quadlet {
                    state.enabled = "generated".to_owned();
                }
            }
        });
    }
}

impl UnitResource {
    fn is_drop_in(&self) -> bool {
        self.name().contains(".d/")
    }

    /// Adds the work of systemd to a change of the file.
    fn complete_change(&self, change: &mut ResourceChange, found: &UnitState, effects: &PlannedEffects) {
        if self.folder.is_some() {
            stage_on_node(&mut change.action);
        }

        // The change must not announce its path, or a later operation would reload systemd a second time.
        change.brings.clear();
        if self.present {
            change.brings.push(Effect::Unit(self.unit.clone()));
            change.brings.extend(self.folder.clone().map(Effect::Path));
        } else if !self.is_drop_in() {
            self.stop_before_removal(change, found);
        } else if let Some(folder) = &self.folder
            && !effects.declared_paths.contains(folder)
        {
            change.action.surround("", &format!("rmdir -- {} 2>/dev/null || :\n", shell::quote(folder)));
            change.undo.states.push(NodeState::Entry(folder.clone()));
        }

        // systemd loads a unit that it has never seen by itself, which is much faster than a reload.
        let is_new_unit = change.verb == OperationVerb::Create && self.folder.is_none() && found.is_missing();
        let load = shell::join(["load_new_unit", &self.unit, &find_unit_path(self.name())]) + "\n";
        change.action.surround("", if is_new_unit { &load } else { "reload_units\n" });

        // A container needs the service that the reload generates.
        let work = if self.present || self.is_drop_in() { UnitWork::ChangesFiles } else { UnitWork::TurnsOff };
        change.traits.unit_work = (!self.is_quadlet).then_some(work);
    }

    fn stop_before_removal(&self, change: &mut ResourceChange, found: &UnitState) {
        let unit = shell::quote(&self.unit);
        if service::is_template(&self.unit) {
            let instances = shell::quote(&self.unit.replacen("@.", "@*.", 1));
            let stop = format!(
                "systemctl disable --no-reload -- {unit} 2>/dev/null || :\nsystemctl stop -- {instances} 2>/dev/null || :\n"
            );
            change.action.surround(&stop, "");
            change.removed_template = Some(self.unit.clone());
            return;
        }

        if found.is_up() {
            change.title = format!("stop {} and {}", self.unit, change.title);
            change.diff.add("running", Some("yes"), Some("no"));
        }
        let verb = if self.is_quadlet {
            // systemd refuses to disable a generated unit, and does not stop it then.
            "stop"
        } else if found.is_up() && self.unit.ends_with(".service") {
            // Until the reload, a socket could start the service again by its alias.
            "disable --now"
        } else {
            "disable --no-reload --now"
        };
        change.action.surround(&format!("systemctl {verb} -- {unit} 2>/dev/null || :\n"), "");
        change.undo.states.push(NodeState::Unit(self.unit.clone()));
    }
}

/// The resources that could write the file of `unit`, or the template of an instance.
pub fn list_unit_files(unit: &str) -> Vec<ResourceId> {
    let template = unit.split_once('@').map(|(name, _)| format!("{name}@.service"));
    let list_ids =
        |name: String| [ResourceId::new(file::KIND.name, &find_unit_path(&name)), ResourceId::new(KIND.name, &name)];
    template.into_iter().chain([unit.to_owned()]).flat_map(list_ids).collect()
}

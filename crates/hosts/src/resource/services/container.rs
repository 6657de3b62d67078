//! `container`: a container of Podman or Docker that runs as a service of systemd.
//!
//! It consists of a file with its secrets, the service, and either a unit file or a *quadlet*, from which Podman generates the unit.
//! A label on the container has the digest of its declaration, so suil notices if someone has replaced the container.

use super::container_attributes::{ContainerAttributes, ContainerEngine, PullPolicy};
use super::container_spec::{ContainerSpec, UnitForm, find_companion_path};
use super::container_state::ContainerState;
use super::private_file::PrivateFile;
use super::service::{ServiceStates, UnitState, add_missing};
use super::unit::{self, build_unit};
use crate::impl_declared;
use crate::resource::shared::path::{self, PathState};
use crate::resource::shared::*;
use lazy_regex::regex_is_match;
use suil_base::core::{digest, shell};

pub const KIND: ResourceKind = ResourceKind {
    name: "container",
    purpose: "Runs a Podman or Docker container as a service.",
    naming: ResourceNaming { placeholder: "NAME", meaning: "the name of the container and of its service" },
    attributes: ContainerAttributes::TABLE,
    build,
    join: None,
    footprint: find_footprint,
    tools: &[],
    failure: FailedChange::Restored,
    undo: UndoRule::BY_CHANGE,
    removal: Some(RemovalRule::by_ensure(RemovalTurn::Containers, RemovalGuard::Never)),
    mount_order: MountOrder::ByPath,
};

#[derive(Debug)]
struct ContainerResource {
    common: CommonAttributes,
    /// The declared container; `None` if it should be absent.
    spec: Option<ContainerSpec>,
    /// The container as suil 0.2.0 wrote it. A container that still runs in that form is not restarted only because suil
    /// was upgraded.
    earlier_spec: Option<ContainerSpec>,
    /// `None` if an absent container is declared without `engine`. The node then finds the engine in the unit file.
    engine: Option<ContainerEngine>,
    /// The file with the secret environment variables.
    secrets: Arc<dyn Resource>,
    secret_labels: PrivateFile,
    /// The node writes this file itself, with names for the volumes of the image. suil only removes it with the container.
    volume_options: PrivateFile,
    /// Both forms are built, because only the node can tell whether its engine reads quadlets.
    unit: ContainerUnit,
    quadlet: ContainerUnit,
}

/// The file that makes systemd start the container, and its service.
#[derive(Debug)]
struct ContainerUnit {
    file: Arc<dyn Resource>,
    /// `None`: the container is absent.
    service: Option<Arc<dyn Resource>>,
    /// Removes the file if the node uses the other form now.
    removal: Arc<dyn Resource>,
}

fn find_footprint(name: &str) -> Footprint {
    let units = Vec::from([UnitForm::Service, UnitForm::Quadlet].map(|form| form.file_name(name)));
    let companions = ["env", "labels", "volumes"].map(|ending| find_companion_path(name, ending));
    let paths = companions.into_iter().chain(units.iter().map(|unit| unit::find_unit_path(unit))).collect();
    Footprint { paths, units, reach: Reach::Node }
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    if !regex_is_match!("^[A-Za-z0-9][A-Za-z0-9_.-]*$", from.name) {
        return Err(from
            .problem("this is not a valid name of a container")
            .expected("expected letters, digits and `_.-`, such as `web`"));
    }

    let ContainerAttributes { options, engine } = ContainerAttributes::read(from)?;
    let earlier_spec =
        options.map(|options| ContainerSpec::new(from.name, engine.unwrap_or(ContainerEngine::Podman), options));
    let spec = earlier_spec.as_ref().map(|spec| spec.to_safe_form(&from.secrets));

    // Without a text, a private file is absent.
    let labels = spec.as_ref().and_then(|spec| spec.secret_labels.format_file());
    let secret_labels = PrivateFile::build(from, &find_companion_path(from.name, "labels"), "root", labels)?;
    let volume_options = PrivateFile::build(from, &find_companion_path(from.name, "volumes"), "root", None)?;

    let values = match spec.as_ref().and_then(|spec| spec.options.secrets.format_file()) {
        Some(text) => vec![("content", text.into()), ("mode", "0600".into()), ("diff", PlainValue::Bool(false))],
        None => vec![("ensure", "absent".into())],
    };
    let secrets_path = find_companion_path(from.name, "env");
    let secrets = build_resource("file", &secrets_path, &PlainValue::from_iter(values), None, from.place)?;

    Ok(Arc::new(ContainerResource {
        unit: ContainerUnit::build(from, UnitForm::Service, spec.as_ref(), &secrets, &secret_labels)?,
        quadlet: ContainerUnit::build(from, UnitForm::Quadlet, spec.as_ref(), &secrets, &secret_labels)?,
        secrets,
        secret_labels,
        volume_options,
        earlier_spec,
        engine: spec.as_ref().map(|spec| spec.engine).or(engine),
        spec,
        common: from.common(from.name)?,
    }))
}

impl ContainerUnit {
    fn build(
        from: &ResourceAttributes<'_>,
        form: UnitForm,
        spec: Option<&ContainerSpec>,
        secrets: &Arc<dyn Resource>,
        secret_labels: &PrivateFile,
    ) -> Result<ContainerUnit, Problem> {
        let file_name = form.file_name(from.name);
        let removal = build_unit(from, &file_name, None)?;
        let Some(spec) = spec else { return Ok(ContainerUnit { file: removal.clone(), service: None, removal }) };
        let file = build_unit(from, &file_name, Some(&spec.format_unit(form)))?;

        // The generator of Podman enables the services of quadlets itself.
        let enabled = (form == UnitForm::Service).then_some(true);
        let mut attributes = ServiceStates { running: Some(true), enabled, masked: None }.to_wanted();
        let files = [secrets, &file].into_iter().chain(secret_labels.find_wanted());
        attributes.set("restart_on", Vec::from_iter(files.map(|file| PlainValue::from(file.id().as_str()))));

        let service = build_resource("service", &format!("{}.service", from.name), &attributes, None, from.place)?;
        Ok(ContainerUnit { file, service: Some(service), removal })
    }
}

/// The service that runs a `container`; `None` for an absent container and for any other kind.
pub(super) fn find_container_service(resource: &dyn Resource) -> Option<&Arc<dyn Resource>> {
    resource.downcast::<ContainerResource>()?.unit.service.as_ref()
}

impl_declared!(ContainerResource, KIND.name);

impl Resource for ContainerResource {
    fn uses_path(&self, folder: &str) -> bool {
        self.spec.iter().flat_map(ContainerSpec::list_folders).any(|mounted| path::is_below(mounted, folder))
    }

    fn requests(&self) -> Vec<FactRequest> {
        let mut requests = vec![self.request()];
        requests.extend(self.secret_labels.requests());
        if self.spec.is_none() {
            requests.extend(self.volume_options.requests());
        }

        let (unit, quadlet) = (&self.unit, &self.quadlet);
        let files = [&self.secrets, &unit.file, &quadlet.file].into_iter();
        let parts = files.chain(&unit.service).chain(&quadlet.service).chain([&unit.removal, &quadlet.removal]);
        add_missing(&mut requests, parts.flat_map(|part| part.requests()));
        requests
    }

    fn wanted(&self) -> PlainValue {
        let Some(spec) = &self.spec else { return PlainValue::from_texts([("ensure", "absent")]) };
        let mut wanted = spec.options.to_named_wanted("engine", spec.engine.word());
        wanted.set("ensure", "present");

        if let Some(text) = spec.options.secrets.format_file() {
            wanted.set("secrets", Vec::from_iter(spec.options.secrets.names().map(PlainValue::from)));
            wanted.set("secrets_sha256", digest::sha256(text.as_bytes()));
        }
        if let Some(text) = spec.secret_labels.format_file() {
            wanted.set("labels_sha256", digest::sha256(text.as_bytes()));
        }
        wanted
    }

    fn hashed_contents(&self) -> Vec<&[u8]> {
        let files = [&self.secrets].into_iter().chain(self.secret_labels.find_wanted());
        files.flat_map(|file| file.hashed_contents()).collect()
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let found: ContainerState = facts.require(self, &self.request())?;
        let Some(spec) = &self.spec else { return self.remove(&found, facts, effects) };
        if !found.has_engine() && !effects.any_package() {
            let help = match spec.engine {
                ContainerEngine::Docker => {
                    "add the module `docker` to the node, or declare a package of Docker before the container"
                }
                ContainerEngine::Podman => "declare package(\"podman\") before the container",
            };
            return Err(self.problem(&format!("{} is not installed on the node", spec.engine.word())).help(help));
        }
        found.check_takeover(self, spec)?;

        let Some(service) = &self.unit_of(found.form()).service else { return Ok(Vec::new()) };
        if !force && self.runs_in_earlier_form(&found, facts) {
            // Its files stay as they are.
            return service.compare(facts, effects, force);
        }

        let unit_state = UnitState::read(facts, &UnitForm::Service.file_name(self.name()));
        let is_new = unit_state.is_ok_and(|state| state.is_missing());

        // The service is compared with the facts as they will be once its files are written.
        let (mut facts, mut effects) = (facts.clone(), effects.clone());
        let mut all_changes = found.keep_unnamed_volumes(self.name(), Some(spec));
        all_changes.extend(self.compare_files(&found, &mut facts, &mut effects, force)?);

        let mut service_changes = service.compare(&facts, &effects, force)?;
        let needs_new_container = !all_changes.is_empty() || !found.runs_as(spec);
        if needs_new_container {
            // There is no restart if the service is started anyway.
            let restart =
                service.as_triggered().and_then(|unit| unit.fire(TriggerAction::Restart, &facts, &service_changes));
            service_changes.extend(restart);
        }
        if !found.runs_as(spec)
            && let Some(change) = service_changes.last_mut()
        {
            change.diff.add("container", Some(&found.describe(spec)), Some("as declared"));
        }
        for change in &mut service_changes {
            self.complete_start(change, spec, &found, is_new);
        }
        // A container of this name that suil did not start is stopped and renamed right before the new one starts.
        all_changes.extend(found.set_aside(self.name()).into_iter().chain(service_changes));

        // The image is fetched first, so that the old container runs until it is on the node.
        if !all_changes.is_empty() && (!found.has_image() || spec.options.pull == PullPolicy::Always) {
            all_changes.insert(0, build_fetch(spec));
        }
        Ok(all_changes)
    }

    fn find_public_secret(&self, facts: &Facts) -> Option<PublicSecret> {
        let secrets = &self.declaration().secrets;
        if let Some(attribute) = self.spec.as_ref()?.find_secret_in_unit(secrets) {
            return Some(PublicSecret {
                whereabouts: format!("of several lines in `{attribute}`, which `systemctl show` tells all users"),
                remedy: "write it with a `file`, and mount that file with `volumes`".to_owned(),
            });
        }

        let attribute = self.earlier_spec.as_ref()?.find_secret_in_unit(secrets)?;
        let found: ContainerState = facts.read(&self.request()).ok()?;
        self.runs_in_earlier_form(&found, facts).then(|| PublicSecret {
            whereabouts: format!("in `{attribute}`, which `systemctl show` tells all users"),
            remedy: "it moves to a private file with the next change of the container, or with `--force`".to_owned(),
        })
    }

    fn simulate(&self, facts: &mut Facts) {
        let form = facts.read(&self.request()).map_or(UnitForm::Service, |found: ContainerState| found.form());
        self.unit_of(form.other()).removal.simulate(facts);
        self.secrets.simulate(facts);
        self.secret_labels.simulate(facts);
        if self.spec.is_none() {
            self.volume_options.simulate(facts);
        }

        let ContainerUnit { file, service, .. } = self.unit_of(form);
        file.simulate(facts);
        service.iter().for_each(|service| service.simulate(facts));
        facts.simulate(&self.request(), |state: &mut ContainerState| match &self.spec {
            Some(spec) => state.simulate_start(spec),
            None => state.simulate_removal(),
        });
    }

    fn as_triggered(&self) -> Option<&dyn TriggerRules> {
        Some(self)
    }
}

impl TriggerRules for ContainerResource {
    fn triggers(&self) -> Vec<ResourceTrigger> {
        self.unit.service.as_ref().map(|service| service.triggers()).unwrap_or_default()
    }

    fn fire(&self, what: TriggerAction, facts: &Facts, own_changes: &[ResourceChange]) -> Option<ResourceChange> {
        self.find_service(facts)?.as_triggered()?.fire(what, facts, own_changes)
    }

    fn pending_trigger(&self, facts: &Facts) -> Option<(TriggerAction, String)> {
        self.find_service(facts)?.as_triggered()?.pending_trigger(facts)
    }
}

impl ContainerResource {
    fn request(&self) -> FactRequest {
        let (digest, image) = self.spec.as_ref().map_or(("", ""), |spec| (&spec.digest, &spec.options.image));
        // With `-`, the node finds the engine in the unit file.
        let engine = self.engine.map_or("-", Choice::word);
        FactRequest::typed::<ContainerState>(KIND.name, [self.name(), engine, digest, image])
    }

    /// Returns the changes of its files, and adds their results to `facts` and `effects`.
    fn compare_files(
        &self,
        found: &ContainerState,
        facts: &mut Facts,
        effects: &mut PlannedEffects,
        force: bool,
    ) -> Result<Vec<ResourceChange>, Problem> {
        let label_changes = self.secret_labels.compare(facts, effects, force)?;
        // `stage_on_node` below makes the operation create the folder of the secrets.
        effects.brought.insert(Effect::Path(path::parent_folder(self.secrets.name()).to_owned()));

        let form = found.form();
        let old_unit = found.list_files().contains(&form.other()).then_some(&self.unit_of(form.other()).removal);
        let mut all_changes = Vec::new();
        for part in old_unit.into_iter().chain([&self.secrets, &self.unit_of(form).file]) {
            let mut changes = part.compare(facts, effects, force)?;
            if part.id() == self.secrets.id() && part.is_wanted() {
                changes.iter_mut().for_each(|change| unit::stage_on_node(&mut change.action));
            }
            unit::assume_changes(&**part, &changes, facts, effects);
            all_changes.extend(changes);
        }

        // Podman is not installed yet, so its support for quadlets was guessed from the release of the system. The node
        // checks the guess.
        let is_guessed = form == UnitForm::Quadlet && !found.has_engine();
        let mut all_changes = self.secret_labels.order_changes(label_changes, all_changes);
        if is_guessed && let Some(change) = all_changes.last_mut() {
            change.action.surround("", "container_reads_quadlets\n");
        }
        Ok(all_changes)
    }

    /// Completes a change of the service if it starts the container.
    fn complete_start(&self, change: &mut ResourceChange, spec: &ContainerSpec, found: &ContainerState, is_new: bool) {
        let Some(service) = &mut change.service else { return };
        // If the service fails, the changes of the container's own files are undone.
        service.reacts_to.push(self.id());
        service.is_new |= is_new;

        // The node names each volume of the image that `volumes` does not cover, so that its data survives a restart.
        let call = ["container_name_volumes", spec.engine.word(), self.name(), &spec.options.image].into_iter();
        change.preparation += &(shell::join(call.chain(spec.list_volumes().map(|(_, path)| path))) + "\n");
        change.remarks.extend(found.describe_left_volumes(spec));
        if spec.engine == ContainerEngine::Docker {
            // For systemd, the service runs as soon as Docker's client does, which is before the container runs.
            change.action.surround("", &format!("container_wait {}\n", self.name()));
        }
    }

    /// True if the container runs as `earlier_spec` and can stay so. With an anonymous volume it cannot, because its next
    /// restart would delete the data.
    fn runs_in_earlier_form(&self, found: &ContainerState, facts: &Facts) -> bool {
        let Some(earlier) = &self.earlier_spec else { return false };
        let has_text = |file: &Arc<dyn Resource>, text: Option<String>| {
            let state = file.requests().first().and_then(|request| facts.read::<PathState>(request).ok());
            state.and_then(|state| state.sha256) == text.map(|text| digest::sha256(text.as_bytes()))
        };

        found.runs_as(earlier)
            && found.list_unnamed_volumes().next().is_none()
            && has_text(&self.unit_of(found.form()).file, Some(earlier.format_unit(found.form())))
            && has_text(&self.secrets, earlier.options.secrets.format_file())
    }

    fn unit_of(&self, form: UnitForm) -> &ContainerUnit {
        match form {
            UnitForm::Service => &self.unit,
            UnitForm::Quadlet => &self.quadlet,
        }
    }

    fn find_service(&self, facts: &Facts) -> Option<&Arc<dyn Resource>> {
        let found: ContainerState = facts.read(&self.request()).ok()?;
        self.unit_of(found.form()).service.as_ref()
    }

    /// Removes the container and its files, but keeps images and volumes.
    fn remove(
        &self,
        found: &ContainerState,
        facts: &Facts,
        effects: &PlannedEffects,
    ) -> Result<Vec<ResourceChange>, Problem> {
        let force = false;
        let mut all_changes = found.keep_unnamed_volumes(self.name(), None);
        let files = found.list_files();
        for form in &files {
            all_changes.extend(self.unit_of(*form).removal.compare(facts, effects, force)?);
        }
        all_changes.extend(self.secrets.compare(facts, effects, force)?);
        all_changes.extend(self.secret_labels.compare(facts, effects, force)?);
        all_changes.extend(self.volume_options.compare(facts, effects, force)?);
        if found.exists() {
            all_changes.push(ResourceChange {
                verb: OperationVerb::Remove,
                title: format!("remove the container {}", self.name()),
                diff: ResourceDiff::of("container", Some(found.state()), None),
                action: OperationAction::call("container_remove", [found.engine.word(), self.name()]),
                // An undo restores the unit, which starts a new container.
                undo: if files.is_empty() { Undo::never("the container is deleted") } else { Undo::needless() },
                ..ResourceChange::default()
            });
        }
        Ok(all_changes)
    }
}

fn build_fetch(spec: &ContainerSpec) -> ResourceChange {
    let (pull, image) = (spec.options.pull, &spec.options.image);
    ResourceChange {
        verb: OperationVerb::Run,
        title: format!("{} the image {image}", if pull == PullPolicy::Never { "look for" } else { "fetch" }),
        action: OperationAction::call("container_fetch", [spec.engine.word(), pull.word(), image]),
        undo: Undo::needless(),
        ..ResourceChange::default()
    }
}

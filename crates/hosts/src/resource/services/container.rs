//! `container`: a container of Podman or Docker that runs as a service of systemd.
//!
//! It consists of a file with its secrets, a unit file or a quadlet, and the service. A label of the container has the
//! digest of what was asked for, so a container that another person replaced is found.

use super::container_spec::{ContainerSpec, UnitForm, find_companion_path, read_spec};
use super::container_state::ContainerState;
use super::private_file::PrivateFile;
use super::service::UnitState;
use super::unit;
use crate::common_methods;
use crate::resource::AttributeType::{Code, Pairs, Text, Texts};
use crate::resource::fact_simulation::simulate_answer;
use crate::resource::files::path;
use crate::resource::*;
use suil_base::core::{digest, shell};

pub const KIND: ResourceKind = ResourceKind {
    name: "container",
    purpose: "Runs a Podman or Docker container as a service.",
    naming: ResourceNaming { placeholder: "NAME", meaning: "the name of the container and of its service" },
    attributes: ATTRIBUTES,
    build,
    join: None,
    facts: &[("container", &["tool=no engine form files state", "tool=yes engine form files state digest image"])],
    footprint: find_footprint,
    tools: &[],
    failure: FailedChange::Restored,
    undo: UndoRule::BY_CHANGE,
    removal: Some(RemovalRule::by_ensure(RemovalTurn::Containers, RemovalGuard::Never)),
    mount_order: MountOrder::ByPath,
};

const ATTRIBUTES: &[Attribute] = &[
    Attribute::ensure("`absent` removes the container, but keeps images and volumes"),
    Text.named("image", "the image with its registry, such as `docker.io/library/nginx:1.28`").required(),
    Texts.named("ports", "the ports to publish, with the node's port first, such as `\"8080:80\"`"),
    Texts.named("volumes", "the folders or named volumes to mount, such as `/srv/data:/data`"),
    Pairs.named("environment", "environment variables; secrets among them are kept in a private file"),
    Pairs.named("secrets", "environment variables that are kept in a file which only root can read"),
    Texts.named("networks", "the networks to join"),
    Code.named("command", "the command to run, as one line or a list of arguments").if_omitted("set by the image"),
    Text.named("user", "the user inside the container, as a name or number").if_omitted("set by the image"),
    Text.named("memory", "a memory limit, such as `128m`").if_omitted("no limit"),
    Pairs.named("labels", "the container's labels"),
    Text.named("restart", "when the container starts again after it has exited").one_of(&[
        "always",
        "on-failure",
        "no",
    ]),
    Text.named("pull", "when to pull the image; `always` pulls whenever the container is replaced")
        .one_of(&["missing", "always", "never"]),
    Text.named("engine", "the program that runs the container").one_of(&["podman", "docker"]),
];

/// The request for the facts of a container. Its answer also says in which form systemd starts containers there.
const CONTAINER_FACT: &str = "container";

#[derive(Debug)]
struct ContainerResource {
    common: CommonAttributes,
    /// `None`: the container is absent.
    spec: Option<ContainerSpec>,
    /// The same as 0.2.0 has written it. A container that runs in that form is not restarted for an upgrade alone.
    earlier_spec: Option<ContainerSpec>,
    /// Empty if it is absent and the data does not say which program runs it. Then the node's unit file says it.
    engine: String,
    secrets: Arc<dyn Resource>,
    secret_labels: PrivateFile,
    /// Removes the file that the node writes for the volumes of the image.
    volume_options: PrivateFile,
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

fn build(from: &ResourceAttributes<'_>) -> Result<Arc<dyn Resource>, Problem> {
    let mut chars = from.name.chars();
    let starts_well = chars.next().is_some_and(|c| c.is_ascii_alphanumeric());
    if !starts_well || !chars.all(|c| c.is_ascii_alphanumeric() || "_.-".contains(c)) {
        return Err(from
            .problem("this is not a valid name of a container")
            .expected("expected letters, digits and `_.-`, such as `web`"));
    }
    let engine = from.choice("engine")?;
    let named_engine = if from.value("engine").is_some() { engine } else { "" };
    let earlier_spec = if from.present()? { Some(read_spec(from, engine)?) } else { None };
    let spec = earlier_spec.as_ref().map(|spec| spec.to_safe_form(&from.secrets));

    let labels = spec.as_ref().and_then(ContainerSpec::format_secret_labels);
    let secret_labels = PrivateFile::build(from, &find_companion_path(from.name, "labels"), "root", labels)?;
    let volume_options = PrivateFile::build(from, &find_companion_path(from.name, "volumes"), "root", None)?;

    let secrets_path = find_companion_path(from.name, "env");
    let make = |kind: &str, name: &str, values: PlainValue| {
        build_resource::build_resource(kind, name, &values, None, from.place)
    };
    let absent = || PlainValue::from_iter([("ensure", PlainValue::from("absent"))]);
    let secrets = match spec.as_ref().and_then(ContainerSpec::format_secrets) {
        Some(text) => {
            let mode = PlainValue::from("0600");
            let values = [("content", text.into()), ("mode", mode), ("diff", PlainValue::Bool(false))];
            make("file", &secrets_path, PlainValue::from_iter(values))?
        }
        None => make("file", &secrets_path, absent())?,
    };
    let make_unit = |form: UnitForm| -> Result<ContainerUnit, Problem> {
        let file_name = form.file_name(from.name);
        let removal = make("unit", &file_name, absent())?;
        let Some(spec) = &spec else { return Ok(ContainerUnit { file: removal.clone(), service: None, removal }) };
        let content = PlainValue::from(spec.format_unit(form));
        let file = make("unit", &file_name, PlainValue::from_iter([("content", content)]))?;
        let files = [&secrets, &file].into_iter().chain(secret_labels.find_wanted());
        let triggers = Vec::from_iter(files.map(|file| PlainValue::from(file.id().as_str())));
        let mut state =
            PlainValue::from_iter([("running", PlainValue::Bool(true)), ("restart_on", PlainValue::from(triggers))]);
        if form == UnitForm::Service {
            // The generator of Podman enables the services of quadlets itself.
            state.set("enabled", true);
        }
        let service = make("service", &format!("{}.service", from.name), state)?;
        Ok(ContainerUnit { file, service: Some(service), removal })
    };
    Ok(Arc::new(ContainerResource {
        unit: make_unit(UnitForm::Service)?,
        quadlet: make_unit(UnitForm::Quadlet)?,
        secrets,
        secret_labels,
        volume_options,
        earlier_spec,
        engine: if spec.is_some() { engine } else { named_engine }.to_owned(),
        spec,
        common: from.common(from.name)?,
    }))
}

impl Resource for ContainerResource {
    common_methods!("container");

    fn uses_path(&self, folder: &str) -> bool {
        self.spec.iter().flat_map(ContainerSpec::list_folders).any(|own| path::is_below(own, folder))
    }

    fn requests(&self) -> Vec<FactRequest> {
        let parts = [&self.secrets, &self.unit.file, &self.quadlet.file].into_iter();
        let services = [&self.unit, &self.quadlet].into_iter().filter_map(|unit| unit.service.as_ref());
        let removals = [&self.unit.removal, &self.quadlet.removal];
        let mut requests = vec![self.request()];
        requests.extend(self.secret_labels.requests());
        requests.extend(self.spec.is_none().then(|| self.volume_options.requests()).into_iter().flatten());
        for request in parts.chain(services).chain(removals).flat_map(|part| part.requests()) {
            if !requests.contains(&request) {
                requests.push(request);
            }
        }
        requests
    }

    fn wanted(&self) -> PlainValue {
        let Some(spec) = &self.spec else {
            return PlainValue::from_iter([("ensure", PlainValue::from("absent"))]);
        };
        let mut wanted = spec.to_plain_value();
        wanted.set("ensure", "present");
        if !spec.secrets.is_empty() {
            wanted.set("secrets_sha256", self.secrets.wanted().get("sha256").cloned().unwrap_or_default());
        }
        if let Some(labels) = self.secret_labels.find_wanted() {
            wanted.set("labels_sha256", labels.wanted().get("sha256").cloned().unwrap_or_default());
        }
        wanted
    }

    fn hashed_contents(&self) -> Vec<&[u8]> {
        [&self.secrets]
            .into_iter()
            .chain(self.secret_labels.find_wanted())
            .flat_map(|file| file.hashed_contents())
            .collect()
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let found =
            ContainerState::read(facts, &self.request()).map_err(|words| path::unknown_state_problem(self, &words))?;
        let Some(spec) = &self.spec else { return self.remove(&found, facts, effects) };
        if !found.has_engine && !effects.any_package() {
            let what = format!("container `{}`: {} is not installed on the node", self.name(), self.engine);
            let help = match self.engine.as_str() {
                "docker" => "add the module `docker` to the node, or declare a package of Docker before the container",
                _ => "declare package(\"podman\") before the container",
            };
            return Err(path::add_place(self, Problem::new(what)).help(help));
        }
        if let Some(problem) = found.find_refusal(spec) {
            return Err(path::add_place(self, problem));
        }
        if !force && self.runs_in_earlier_form(&found, facts) {
            return self.find_service(facts).map_or(Ok(Vec::new()), |service| service.compare(facts, effects, false));
        }

        let label_changes = self.secret_labels.compare(facts, effects, force)?;
        // The service itself is compared with facts that have its file already.
        let unit_state = UnitState::read(facts, &UnitForm::Service.file_name(self.name()));
        let is_new = unit_state.is_ok_and(|state| state.load == "not-found");
        let (mut facts, mut effects) = (facts.clone(), effects.clone());
        // The operation creates the folder.
        effects.brought.insert(Effect::Path(path::parent_folder(self.secrets.name()).to_owned()));
        let own = self.unit_of(found.form);
        let other = self.unit_of(found.form.other());
        let is_moved = found.files.contains(&found.form.other());
        let mut all: Vec<ResourceChange> = Vec::new();
        let old = is_moved.then_some(&other.removal);
        for part in old.into_iter().chain([&self.secrets, &own.file]) {
            let mut changes = part.compare(&facts, &effects, force)?;
            if part.kind() == "file" && part.wanted().get("ensure").and_then(PlainValue::as_str) == Some("present") {
                for change in &mut changes {
                    change.action = unit::stage_on_node(std::mem::take(&mut change.action));
                }
            }
            if !changes.is_empty() {
                effects.brought.extend(changes.iter().flat_map(|change| change.brings.iter().cloned()));
                part.simulate(&mut facts);
            }
            all.extend(changes);
        }
        all = self.secret_labels.order_changes(label_changes, all);
        if found.form == UnitForm::Quadlet && !found.has_engine {
            // Which form the package reads was known from the release of the system only.
            if let Some(change) = all.last_mut() {
                change.action.surround("", "container_reads_quadlets\n");
            }
        }
        all.splice(..0, found.keep_unnamed_volumes(self.name(), Some(spec)));

        let is_other = found.state != "running" || found.digest != spec.digest;
        if let Some(service) = &own.service {
            let mut changes = service.compare(&facts, &effects, force)?;
            if !all.is_empty() || is_other {
                changes.extend(service.fire(TriggerAction::Restart, &facts, &changes));
            }
            if is_other && let Some(change) = changes.last_mut() {
                let diff = std::mem::take(&mut change.diff);
                change.diff = diff.attribute("container", Some(found.describe(spec)), Some("as declared".to_owned()));
            }
            for change in changes.iter_mut().filter(|change| change.service.is_some()) {
                let words = ["container_name_volumes", &self.engine, self.name(), &spec.image].into_iter();
                change.preparation += &(shell::join(words.chain(spec.list_volumes().map(|(_, path)| path))) + "\n");
                change.remarks.extend(found.describe_left_volumes(spec));
            }
            if self.engine == "docker" {
                let starts = changes.iter_mut().filter(|change| change.service.is_some());
                starts.for_each(|change| change.action.surround("", &format!("container_wait {}\n", self.name())));
            }
            // The service depends on the files that its own operations write.
            for guard in changes.iter_mut().filter_map(|change| change.service.as_mut()) {
                guard.reacts_to.push(self.id());
                guard.is_new |= is_new;
            }
            all.extend(found.set_aside(self.name()).into_iter().chain(changes));
        }
        // The old container runs until the new image is on the node.
        if !all.is_empty() && (!found.has_image || spec.pull == "always") {
            all.insert(0, self.fetch(spec));
        }
        Ok(all)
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
        let found = ContainerState::read(facts, &self.request()).ok()?;
        self.runs_in_earlier_form(&found, facts).then(|| PublicSecret {
            whereabouts: format!("in `{attribute}`, which `systemctl show` tells all users"),
            remedy: "it moves to a private file with the next change of the container, or with `--force`".to_owned(),
        })
    }

    fn triggers(&self) -> Vec<ResourceTrigger> {
        self.unit.service.as_ref().map(|service| service.triggers()).unwrap_or_default()
    }

    fn pending_trigger(&self, facts: &Facts) -> Option<(TriggerAction, String)> {
        self.find_service(facts)?.pending_trigger(facts)
    }

    fn fire(&self, what: TriggerAction, facts: &Facts, own_changes: &[ResourceChange]) -> Option<ResourceChange> {
        self.find_service(facts)?.fire(what, facts, own_changes)
    }

    fn simulate(&self, facts: &mut Facts) {
        let form = ContainerState::read(facts, &self.request()).map_or(UnitForm::Service, |found| found.form);
        let (own, other) = (self.unit_of(form), self.unit_of(form.other()));
        other.removal.simulate(facts);
        self.secrets.simulate(facts);
        self.secret_labels.simulate(facts);
        if self.spec.is_none() {
            self.volume_options.simulate(facts);
        }
        own.file.simulate(facts);
        if let Some(service) = &own.service {
            service.simulate(facts);
        }
        simulate_answer(facts, &self.request(), &[], |fields| match &self.spec {
            Some(spec) => {
                fields.set("tool", "yes");
                fields.set("engine", self.engine.as_str());
                fields.set("files", form.word());
                fields.set("state", "running");
                fields.set("digest", spec.digest.as_str());
                fields.set("image", "yes");
                fields.set("volumes", "");
            }
            None => {
                fields.set("files", "");
                fields.set("state", "missing");
            }
        });
    }
}

impl ContainerResource {
    fn request(&self) -> FactRequest {
        let (digest, image) = self.spec.as_ref().map_or(("", ""), |spec| (&spec.digest, &spec.image));
        let engine = if self.engine.is_empty() { "-" } else { &self.engine };
        FactRequest::new(CONTAINER_FACT, [self.name(), engine, digest, image])
    }

    /// False for a container with an anonymous volume, because its next restart would delete the data.
    fn runs_in_earlier_form(&self, found: &ContainerState, facts: &Facts) -> bool {
        let Some(earlier) = &self.earlier_spec else { return false };
        let has_text = |file: &Arc<dyn Resource>, text: Option<String>| {
            let fields = file.requests().first().and_then(|request| facts.known_fields(request).ok());
            fields.and_then(|fields| fields.text("sha256")) == text.map(|text| digest::sha256(text.as_bytes()))
        };

        found.state == "running"
            && found.digest == earlier.digest
            && found.list_unnamed_volumes().next().is_none()
            && has_text(&self.unit_of(found.form).file, Some(earlier.format_unit(found.form)))
            && has_text(&self.secrets, earlier.format_secrets())
    }

    fn unit_of(&self, form: UnitForm) -> &ContainerUnit {
        match form {
            UnitForm::Service => &self.unit,
            UnitForm::Quadlet => &self.quadlet,
        }
    }

    fn find_service(&self, facts: &Facts) -> Option<&Arc<dyn Resource>> {
        let found = ContainerState::read(facts, &self.request()).ok()?;
        self.unit_of(found.form).service.as_ref()
    }

    fn fetch(&self, spec: &ContainerSpec) -> ResourceChange {
        let title = match spec.pull {
            "never" => format!("look for the image {}", spec.image),
            _ => format!("fetch the image {}", spec.image),
        };
        ResourceChange {
            verb: OperationVerb::Run,
            title,
            action: OperationAction::call("container_fetch", [self.engine.as_str(), spec.pull, &spec.image]),
            undo: Undo::needless(),
            ..ResourceChange::default()
        }
    }

    /// Images and volumes stay.
    fn remove(
        &self,
        found: &ContainerState,
        facts: &Facts,
        effects: &PlannedEffects,
    ) -> Result<Vec<ResourceChange>, Problem> {
        let mut all = found.keep_unnamed_volumes(self.name(), None);
        for form in &found.files {
            all.extend(self.unit_of(*form).removal.compare(facts, effects, false)?);
        }
        all.extend(self.secrets.compare(facts, effects, false)?);
        all.extend(self.secret_labels.compare(facts, effects, false)?);
        all.extend(self.volume_options.compare(facts, effects, false)?);
        if found.exists() {
            all.push(ResourceChange {
                verb: OperationVerb::Remove,
                title: format!("remove the container {}", self.name()),
                diff: ResourceDiff::default().attribute("container", Some(found.state.clone()), None),
                action: OperationAction::call("container_remove", [found.engine.as_str(), self.name()]),
                // Its unit starts a new one.
                undo: if found.files.is_empty() { Undo::never("the container is deleted") } else { Undo::needless() },
                ..ResourceChange::default()
            });
        }
        Ok(all)
    }
}

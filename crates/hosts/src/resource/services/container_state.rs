//! The state of a container on a node, and what a new container of the same name would replace there.

use super::container_attributes::ContainerEngine;
use super::container_spec::{ContainerSpec, UnitForm};
use crate::resource::shared::*;
use suil_base::core::shell;

/// What a node reports about a container.
#[derive(Fields)]
pub(super) struct ContainerState {
    #[field(flatten)]
    tool: EngineAnswer,
    pub engine: ContainerEngine,
    /// How systemd starts the containers of Podman there: by a unit file, or by a *quadlet*, from which Podman
    /// generates the unit.
    form: UnitForm,
    /// The forms in which suil has written a unit for this container, separated by spaces.
    files: String,
    state: String,
    /// The unit file of a package's service that has the container's name, and runs or is enabled. Otherwise empty.
    packaged_service: Option<String>,
}

#[derive(Fields)]
enum EngineAnswer {
    /// `digest` is the label by which suil recognises the declaration of its container, and `image` is true if the node has the
    /// wanted image. `volumes` has the name of each volume, and then its path in the container.
    #[field(tool = "yes")]
    Installed { digest: String, image: bool, volumes: Option<Vec<String>> },
    #[field(tool = "no")]
    Missing,
}

impl ContainerState {
    pub fn has_engine(&self) -> bool {
        matches!(self.tool, EngineAnswer::Installed { .. })
    }

    pub fn has_image(&self) -> bool {
        matches!(self.tool, EngineAnswer::Installed { image: true, .. })
    }

    /// Only Podman reads quadlets.
    pub fn form(&self) -> UnitForm {
        if self.engine == ContainerEngine::Docker { UnitForm::Service } else { self.form }
    }

    pub fn list_files(&self) -> Vec<UnitForm> {
        self.files.split_whitespace().filter_map(UnitForm::from_word).collect()
    }

    /// The state as Podman or Docker names it. It is `missing` without a container, and `unreachable` if the daemon does
    /// not run.
    pub fn state(&self) -> &str {
        if ["", "absent"].contains(&self.state.as_str()) { "missing" } else { &self.state }
    }

    /// The digest of the declaration from which it was started.
    fn digest(&self) -> &str {
        if let EngineAnswer::Installed { digest, .. } = &self.tool { digest } else { "" }
    }

    /// The name of each volume, with its path in the container.
    fn list_volumes(&self) -> impl Iterator<Item = (&str, &str)> {
        let lines = if let EngineAnswer::Installed { volumes, .. } = &self.tool { volumes.as_ref() } else { None };
        lines.into_iter().flatten().filter_map(|line| line.split_once(' '))
    }

    pub fn exists(&self) -> bool {
        self.has_engine() && !["missing", "unreachable"].contains(&self.state())
    }

    pub fn runs_as(&self, spec: &ContainerSpec) -> bool {
        self.state == "running" && self.digest() == spec.digest
    }

    pub fn simulate_start(&mut self, spec: &ContainerSpec) {
        self.files = self.form().word().to_owned();
        self.tool = EngineAnswer::Installed { digest: spec.digest.clone(), image: true, volumes: None };
        self.engine = spec.engine;
        self.state = "running".to_owned();
    }

    pub fn simulate_removal(&mut self) {
        self.files.clear();
        self.state = "missing".to_owned();
    }

    /// True if suil did not create the container. Only the label shows that, because an interrupted run may have left a
    /// unit file.
    fn is_foreign(&self) -> bool {
        self.exists() && self.digest().is_empty()
    }

    /// Describes the difference from the declaration.
    pub fn describe(&self, spec: &ContainerSpec) -> String {
        match self.state() {
            "running" if self.digest().is_empty() => "not started by suil".to_owned(),
            "running" if self.digest() != spec.digest => "started from an older declaration".to_owned(),
            "unreachable" => format!("unknown, because {} does not run", self.engine.word()),
            state => state.to_owned(),
        }
    }

    /// Refuses a container that suil must not begin to manage.
    pub fn check_takeover(&self, container: &dyn Resource, spec: &ContainerSpec) -> Result<(), Problem> {
        let has_no_unit_yet = self.files.is_empty();
        if has_no_unit_yet && let Some(service) = self.packaged_service.as_deref().and_then(non_empty) {
            let problem = container.problem(&format!("its service would take the place of {service}"));
            return Err(problem.help("give the container another name, or stop and disable that service first"));
        }

        if !self.is_foreign() {
            return Ok(());
        }
        let lost = self.list_unnamed_volumes().find(|(_, path)| spec.find_volume_at(path).is_none());
        let Some((volume, path)) = lost else { return Ok(()) };

        // The help does not suggest mounting the old volume, because Podman would remove it with the last container that uses it.
        let engine = self.engine.word();
        Err(container
            .problem(&format!("it would start without the data that the present one has in {path}"))
            .note(format!("that is the volume {volume}, which has no name of its own"))
            .help(format!("copy the data with `{engine} cp`, and add its new folder for {path} to `volumes`")))
    }

    /// The anonymous volumes, whose names are 64 hexadecimal digits. A new container gets empty ones, and Podman removes
    /// the old ones.
    pub fn list_unnamed_volumes(&self) -> impl Iterator<Item = (&str, &str)> {
        self.list_volumes().filter(|(name, _)| name.len() == 64 && name.chars().all(|c| c.is_ascii_hexdigit()))
    }

    /// The changes that move the data of suil's own container into named volumes, before the container stops.
    pub fn keep_unnamed_volumes(&self, container: &str, spec: Option<&ContainerSpec>) -> Vec<ResourceChange> {
        let mut changes = Vec::new();
        for (volume, path) in self.list_unnamed_volumes().filter(|_| !self.is_foreign()) {
            // A source with a slash is a folder, not a volume.
            let declared_volume =
                spec.and_then(|spec| spec.find_volume_at(path)).filter(|source| !source.starts_with('/'));
            let name = declared_volume.map_or_else(|| name_image_volume(container, path), str::to_owned);

            changes.push(ResourceChange {
                title: format!("move the data in {path} of the container {container} into the volume {name}"),
                action: OperationAction::call("container_move_volume", [self.engine.word(), volume, &name]),
                undo: Undo::needless(),
                ..ResourceChange::default()
            });
        }
        changes
    }

    /// Returns a remark for each of the image's volumes that becomes unused, because `volumes` now mounts something else at
    /// its path.
    pub fn describe_left_volumes(&self, spec: &ContainerSpec) -> Vec<(&'static str, String)> {
        let is_left = |(name, path): &(&str, &str)| {
            *name == name_image_volume(&spec.name, path)
                && spec.find_volume_at(path).is_some_and(|source| source != *name)
        };
        let left = self.list_volumes().filter(is_left);
        left.map(|(name, path)| ("keeps", format!("the present data of {path} in the volume {name}, unused"))).collect()
    }

    /// The change that stops and renames a container which suil did not create.
    pub fn set_aside(&self, name: &str) -> Option<ResourceChange> {
        let words = [self.engine.word(), name, &format!("{name}-before-suil")];
        let bring_back = UndoScript::new(format!("container_bring_back {}", shell::join(words)), ScriptTurn::Late);
        self.is_foreign().then(|| ResourceChange {
            title: format!("stop the container {name} that suil did not start, and keep it as {name}-before-suil"),
            action: OperationAction::call("container_set_aside", words),
            undo: Undo { script: Some(bring_back), ..Undo::default() },
            ..ResourceChange::default()
        })
    }
}

/// The name that suil gives to a volume which the image declares. The shell function `container_name_volumes` builds
/// the same name.
fn name_image_volume(container: &str, path: &str) -> String {
    format!("suil-{container}{}", path.trim_end_matches('/').replace('/', "_"))
}

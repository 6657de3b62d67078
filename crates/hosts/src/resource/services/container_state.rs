//! The state of a container on a node, and what a new container of the same name would replace there.

use super::container_spec::{ContainerSpec, UnitForm};
use crate::resource::*;
use suil_base::core::shell;

/// The answer of a node.
pub(super) struct ContainerState {
    pub engine: String,
    pub has_engine: bool,
    pub form: UnitForm,
    /// The forms of which the node has a file that suil wrote for this container.
    pub files: Vec<UnitForm>,
    /// The state in the words of the program; `missing`, or `unreachable` if its daemon does not run.
    pub state: String,
    pub digest: String,
    pub has_image: bool,
    /// The name of each volume, with its path in the container.
    volumes: Vec<(String, String)>,
    /// The unit file of a package's service that has the container's name, and runs or is enabled. Otherwise empty.
    packaged_service: String,
}

impl ContainerState {
    pub fn read(facts: &Facts, request: &FactRequest) -> Result<ContainerState, String> {
        let fields = facts.known_fields(request)?;
        let text = |name: &str| fields.text(name).unwrap_or_default();
        let parse = |word: &str| match word {
            "quadlet" => UnitForm::Quadlet,
            _ => UnitForm::Service,
        };
        // Only Podman reads quadlets.
        let form = if text("engine") == "docker" { UnitForm::Service } else { parse(&text("form")) };
        let state = Some(text("state")).filter(|state| !state.is_empty() && state != "absent");
        let volumes = text("volumes");
        let volumes = volumes.lines().filter_map(|line| line.split_once(' '));
        Ok(ContainerState {
            engine: text("engine"),
            has_engine: text("tool") != "no",
            form,
            files: text("files").split_whitespace().map(parse).collect(),
            state: state.unwrap_or_else(|| "missing".to_owned()),
            digest: text("digest"),
            has_image: text("image") == "yes",
            volumes: volumes.map(|(name, path)| (name.to_owned(), path.to_owned())).collect(),
            packaged_service: text("packaged_service"),
        })
    }

    pub fn exists(&self) -> bool {
        self.has_engine && !["missing", "unreachable"].contains(&self.state.as_str())
    }

    /// True if another person has made the container. A unit file of suil says nothing: a killed run may have left it.
    fn is_foreign(&self) -> bool {
        self.exists() && self.digest.is_empty()
    }

    /// Describes the difference from the declaration.
    pub fn describe(&self, spec: &ContainerSpec) -> String {
        match self.state.as_str() {
            "running" if self.digest.is_empty() => "not started by suil".to_owned(),
            "running" if self.digest != spec.digest => "started from an older declaration".to_owned(),
            "unreachable" => format!("unknown, because {} does not run", self.engine),
            state => state.to_owned(),
        }
    }

    /// The reason for which suil must not begin to manage the container.
    pub fn find_refusal(&self, spec: &ContainerSpec) -> Option<Problem> {
        let refuse = |what: String| Problem::new(format!("container `{}`: {what}", spec.name));
        if self.files.is_empty() && !self.packaged_service.is_empty() {
            let what = format!("its service would take the place of {}", self.packaged_service);
            return Some(refuse(what).help("give the container another name, or stop and disable that service first"));
        }
        let (volume, path) = self.list_unnamed_volumes().find(|(_, path)| spec.find_volume_at(path).is_none())?;
        // Podman removes such a volume with the last container, also with one that names it. So the help is to copy it.
        self.is_foreign().then(|| {
            refuse(format!("it would start without the data that the present one has in {path}"))
                .note(format!("that is the volume {volume}, which has no name of its own"))
                .help(format!(
                    "copy the data with `{} cp`, and add its new folder for {path} to `volumes`",
                    self.engine
                ))
        })
    }

    /// Such a volume is new and empty for each new container, and Podman removes the old one.
    pub fn list_unnamed_volumes(&self) -> impl Iterator<Item = &(String, String)> {
        self.volumes.iter().filter(|(name, _)| name.len() == 64 && name.chars().all(|c| c.is_ascii_hexdigit()))
    }

    /// The changes that move the data of suil's own container into named volumes, before the container stops.
    pub fn keep_unnamed_volumes(&self, container: &str, spec: Option<&ContainerSpec>) -> Vec<ResourceChange> {
        let mut changes = Vec::new();
        for (volume, path) in self.list_unnamed_volumes().filter(|_| !self.is_foreign()) {
            let declared = spec.and_then(|spec| spec.find_volume_at(path)).filter(|source| !source.starts_with('/'));
            let name = declared.map_or_else(|| name_image_volume(container, path), str::to_owned);

            changes.push(ResourceChange {
                title: format!("move the data in {path} of the container {container} into the volume {name}"),
                action: OperationAction::call("container_move_volume", [self.engine.as_str(), volume, &name]),
                undo: Undo::needless(),
                ..ResourceChange::default()
            });
        }
        changes
    }

    /// Names the volumes of the image whose place an entry of `volumes` takes.
    pub fn describe_left_volumes(&self, spec: &ContainerSpec) -> Vec<(&'static str, String)> {
        let is_left = |(name, path): &&(String, String)| {
            *name == name_image_volume(&spec.name, path)
                && spec.find_volume_at(path).is_some_and(|source| source != name)
        };
        let left = self.volumes.iter().filter(is_left);
        left.map(|(name, path)| ("keeps", format!("the present data of {path} in the volume {name}, unused"))).collect()
    }

    /// The change that keeps a container of another person under another name.
    pub fn set_aside(&self, name: &str) -> Option<ResourceChange> {
        let words = [self.engine.as_str(), name, &format!("{name}-before-suil")];
        let bring_back = UndoScript::new(format!("container_bring_back {}", shell::join(words)), ScriptTurn::Late);
        self.is_foreign().then(|| ResourceChange {
            title: format!("stop the container {name} that suil did not start, and keep it as {name}-before-suil"),
            action: OperationAction::call("container_set_aside", words),
            undo: Undo { script: Some(bring_back), ..Undo::default() },
            ..ResourceChange::default()
        })
    }
}

/// `container_name_volumes` builds the same name on the node.
fn name_image_volume(container: &str, path: &str) -> String {
    format!("suil-{container}{}", path.trim_end_matches('/').replace('/', "_"))
}

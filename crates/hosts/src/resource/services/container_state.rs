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
    /// The anonymous volumes, each with its path in the container.
    unnamed_volumes: Vec<(String, String)>,
    /// The paths for which the image asks for a volume.
    image_volumes: Vec<String>,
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
        let is_unnamed = |name: &str| name.len() == 64 && name.chars().all(|c| c.is_ascii_hexdigit());
        let volumes = text("volumes");
        let volumes = volumes.lines().filter_map(|line| line.split_once(' ')).filter(|(name, _)| is_unnamed(name));
        Ok(ContainerState {
            engine: text("engine"),
            has_engine: text("tool") != "no",
            form,
            files: text("files").split_whitespace().map(parse).collect(),
            state: state.unwrap_or_else(|| "missing".to_owned()),
            digest: text("digest"),
            has_image: text("image") == "yes",
            unnamed_volumes: volumes.map(|(name, path)| (name.to_owned(), path.to_owned())).collect(),
            image_volumes: text("image_volumes").lines().filter(|path| !path.is_empty()).map(str::to_owned).collect(),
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
        let (volume, path) = self.unnamed_volumes.iter().find(|(_, path)| !spec.has_volume_at(path))?;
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
    pub fn warn_of_unnamed_volumes(&self, spec: &ContainerSpec) -> Option<Problem> {
        let present = self.unnamed_volumes.iter().map(|(_, path)| path);
        let path = self.image_volumes.iter().chain(present).find(|path| !spec.has_volume_at(path))?;
        let problem = Problem::warning(format!("container `{}` loses its data in {path} at each restart", spec.name));
        Some(
            problem
                .note("the image asks for a volume there")
                .help(format!("add `{}-data:{path}` to `volumes`. It starts empty, so save the data first", spec.name)),
        )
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

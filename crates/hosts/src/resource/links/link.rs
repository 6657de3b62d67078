//! `link`: a symlink and its target.

use crate::impl_declared;
use crate::resource::fetch::release;
use crate::resource::shared::changes::originals;
use crate::resource::shared::path::{self, ContentDetail, PathState, PathType};
use crate::resource::shared::*;
use suil_base::core::shell;

pub const KIND: ResourceKind = ResourceKind {
    name: "link",
    purpose: "Manages a symlink.",
    naming: ResourceNaming { placeholder: "PATH", meaning: "the absolute path of the symlink itself" },
    attributes: LinkAttributes::TABLE,
    build,
    join: None,
    footprint: Footprint::of_path,
    tools: &[],
    failure: FailedChange::Unchanged,
    undo: UndoRule::Saves(|path| vec![NodeState::Entry(path.to_owned())]),
    removal: Some(RemovalRule::by_ensure(RemovalTurn::Links, RemovalGuard::Never)),
    mount_order: MountOrder::ByPath,
};

#[derive(Attributes)]
struct LinkAttributes {
    /// The path that the link points to.
    #[attribute(required_when = "without `release`")]
    target: Option<String>,
    /// The name of a `release`; the link points to the build of its current version.
    release: Option<String>,
    /// `absent` removes the link.
    ensure: Ensure,
}

#[derive(Debug)]
struct LinkResource {
    common: CommonAttributes,
    /// `None` if the link should be absent.
    target: Option<LinkTarget>,
}

#[derive(Debug)]
enum LinkTarget {
    Path(String),
    /// The name of a `release` resource. The folder of its current version is known only from the facts.
    Release(String),
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let path = from.absolute_path("path", from.name)?;
    let attributes = LinkAttributes::read(from)?;
    let target = match (attributes.target, attributes.release) {
        _ if attributes.ensure.is_absent() => None,
        (Some(target), None) => Some(LinkTarget::Path(target)),
        (None, Some(folder)) => Some(LinkTarget::Release(from.absolute_path("`release`", &folder)?)),
        (None, None) => return Err(from.missing_problem("target")),
        _ => return Err(from.problem("it has `target` and `release`").expected("expected one of the two")),
    };
    if matches!(&target, Some(LinkTarget::Path(target)) if target.is_empty()) || path == "/" {
        return Err(from
            .problem("the path or `target` is empty")
            .about_attribute("target")
            .expected("expected a path"));
    }

    let mut common = from.common(path)?;
    if let Some(LinkTarget::Release(folder)) = &target {
        common.needs.push(ResourceId::new(release::KIND.name, folder));
    }
    Ok(Arc::new(LinkResource { target, common }))
}

/// The `target` of a link as it is declared; `None` for any other resource.
pub fn find_link_target(resource: &dyn Resource) -> Option<String> {
    match resource.downcast::<LinkResource>()?.target.as_ref()? {
        LinkTarget::Path(path) => Some(path.clone()),
        LinkTarget::Release(_) => None,
    }
}

impl_declared!(LinkResource, KIND.name);

impl Resource for LinkResource {
    fn requests(&self) -> Vec<FactRequest> {
        // The target decides whether files may be created through the link. The target of a `release` depends on the
        // facts, which are not read yet, so it is not requested.
        let target =
            self.absolute_target(&Facts::default()).map(|real| path::request_path(&real, ContentDetail::Nothing));
        [self.request(), path::request_parent(self.name())].into_iter().chain(target).collect()
    }

    fn wanted(&self) -> PlainValue {
        let (key, target) = match &self.target {
            Some(LinkTarget::Path(path)) => ("target", path),
            Some(LinkTarget::Release(name)) => ("release", name),
            None => return PlainValue::from_texts([("path", self.name()), ("ensure", "absent")]),
        };
        PlainValue::from_texts([("path", self.name()), ("ensure", "present"), (key, target)])
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let found: PathState = facts.require(self, &self.request())?;
        if self.target.is_none() {
            return self.remove(&found, effects);
        }

        // A file is replaced only if it is small enough for the node to keep a copy.
        let replaces_file = found.kind == PathType::File && found.size <= originals::LARGEST;
        let replaces_folder = found.kind == PathType::Directory;
        let may_become_link =
            matches!(found.kind, PathType::Missing | PathType::Link) || replaces_file || replaces_folder;
        if !may_become_link {
            return Err(path::wrong_type_problem(self, &found.kind, &found.kind));
        }

        let Some(target) = &self.find_target(facts) else {
            return Err(path::unknown_state_problem(self, "its `release` is not declared, or cannot be read"));
        };
        if found.target.as_ref() == Some(target) && !force {
            return Ok(Vec::new());
        }
        // With a new target, the facts about paths below the link are outdated.
        let replaced = (found.target.as_ref() != Some(target)).then(|| Effect::Replaced(self.name().to_owned()));

        let quoted = shell::quote(self.name());
        // An earlier operation, such as a package or a new home, may put a file at the path first.
        let may_get_file = effects.may_bring_skeleton(self.name()) || effects.may_bring_file(self.name());
        let expects_file = found.kind == PathType::Missing && may_get_file;
        // These lines run before `put_link`, which replaces a file only if `put_replaced_file` names it.
        // `keep_original` saves a copy of the file.
        let preparation = match found.kind {
            PathType::File => format!("put_replaced_file={quoted}\n"),
            PathType::Directory => path::RemovalCommand::EmptyFolder.to_script(self.name()),
            _ if expects_file => format!("[ -L {quoted} ] || keep_original {quoted}\nput_replaced_file={quoted}\n"),
            _ => String::new(),
        };

        // Before the run, the node checks that the folder is empty.
        let help = "a link replaces only an empty folder: move the folder away on the node, or use another path";
        let obstacle = || Obstacle::new(["print_folder_content", self.name()], "the path is a directory", help);

        let before = if replaces_file || replaces_folder { Some(found.kind.noun()) } else { found.target.clone() };
        Ok(vec![ResourceChange {
            preparation,
            obstacles: Vec::from_iter(replaces_folder.then(obstacle)),
            made_parts: if expects_file { self.list_record_of_original() } else { Vec::new() },
            replaces: Vec::from_iter(replaces_file.then(|| ReplacedFile::with_state(self.name(), &found))),
            verb: if found.kind == PathType::Missing { OperationVerb::Create } else { OperationVerb::Change },
            title: format!("link {} to {target}", self.name()),
            diff: ResourceDiff::of("target", before.as_deref(), Some(target)),
            action: OperationAction::call("put_link", [target.as_str(), self.name()]),
            judged_then: path::check_parent(self, self.name(), facts, effects)?,
            brings: [Effect::Path(self.name().to_owned())].into_iter().chain(replaced).collect(),
            guards_access: access_paths::is_access_path(self.name()),
            ..ResourceChange::default()
        }])
    }

    fn claim(&self) -> Option<(&str, PathClaim)> {
        Some((self.name(), PathClaim::Whole))
    }

    fn simulate(&self, facts: &mut Facts) {
        // A link that should be absent has no target.
        let Some(target) = self.find_target(facts) else {
            return path::simulate_state(facts, &self.request(), PathState::simulate_removal);
        };

        let real = self.absolute_target(facts).unwrap_or_default();
        let target_state = facts.find(path::PATH_FACT, &real).and_then(|(request, _)| facts.read(request).ok());
        let PathState { kind, access, size, .. } = target_state.unwrap_or_default();
        path::simulate_state(facts, &self.request(), |state| {
            // Forget what was at the path. `to` is then the type and access of the target.
            state.simulate_removal();
            state.kind = PathType::Link;
            state.target = Some(target.clone());
            state.real = Some(real.clone());
            state.to = Some((kind.clone(), access.clone()));
            state.size = size;
        });
    }
}

impl LinkResource {
    fn remove(&self, found: &PathState, effects: &PlannedEffects) -> Result<Vec<ResourceChange>, Problem> {
        match found.kind {
            PathType::Missing => Ok(path::build_expected_removal(self.name(), effects, path::RemovalCommand::File)),
            PathType::Link => {
                let removal = path::build_removal(self.name(), found, path::RemovalCommand::File);
                Ok(vec![ResourceChange { removed_parts: self.list_record_of_original(), ..removal }])
            }
            _ => Err(path::wrong_type_problem(self, &found.kind, &found.kind)),
        }
    }

    /// The id under which the node records that it keeps a copy of the file that the link has replaced.
    fn list_record_of_original(&self) -> Vec<ResourceId> {
        Vec::from_iter(ReplacedFile::unseen(self.name()).list_entry())
    }

    /// Returns the target as the link stores it. The path of a release is relative, if it is below the folder of the link.
    fn find_target(&self, facts: &Facts) -> Option<String> {
        match self.target.as_ref()? {
            LinkTarget::Path(target) => Some(target.clone()),
            LinkTarget::Release(folder) => {
                let release = release::find_release_path(facts, folder)?;
                let parent = format!("{}/", path::parent_folder(self.name()));
                Some(release.strip_prefix(&parent).unwrap_or(&release).to_owned())
            }
        }
    }

    fn absolute_target(&self, facts: &Facts) -> Option<String> {
        let target = self.find_target(facts)?;
        let folder = path::parent_folder(self.name()).trim_end_matches('/');
        Some(if target.starts_with('/') { target } else { format!("{folder}/{target}") })
    }

    fn request(&self) -> FactRequest {
        path::request_path(&self.common.name, ContentDetail::Nothing)
    }
}

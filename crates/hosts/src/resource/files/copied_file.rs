//! A `file` whose `source` is another file of the node.

use super::file::FileResource;
use super::shared_content::request_digest;
use crate::impl_declared;
use crate::resource::shared::path::{self, PathState, PathType};
use crate::resource::shared::*;
use std::path::PathBuf;
use suil_base::core::shell;

#[derive(Debug)]
struct CopiedFile {
    /// The file without its content, which is known only from the facts.
    file: FileResource,
    source: String,
}

/// Builds the resource from `file`, which has everything except the content.
pub fn build(from: &ResourceAttributes<'_>, source: &str, file: FileResource) -> BuiltResource {
    let source = from.absolute_path("`source`", source)?;
    if source == file.path {
        let problem = from.attribute_problem("source", "is the path itself");
        return Err(problem.expected("expected another file of the node"));
    }
    if file.is_json {
        let problem = from.attribute_problem("compare", "is `json`, but `source` is a file of the node");
        return Err(problem.expected("expected a file of the module"));
    }
    Ok(Arc::new(CopiedFile { file, source }))
}

impl_declared!(CopiedFile, "file", file.common);

impl Resource for CopiedFile {
    fn requests(&self) -> Vec<FactRequest> {
        vec![request_digest(&self.file.path), path::request_parent(&self.file.path), request_digest(&self.source)]
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = self.file.wanted();
        wanted.set("source", &self.source);
        wanted
    }

    fn wanted_path(&self) -> WantedPath {
        self.file.wanted_path()
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let state: PathState = facts.require(self, &request_digest(&self.file.path))?;
        let source: PathState = facts.require(self, &request_digest(&self.source))?;
        if self.file.keep && !state.is_missing() {
            return Ok(Vec::new());
        }

        // `None`: the content of the source is not known yet.
        let sha256 = match source.follow_links().0 {
            _ if self.is_source_written_earlier(&source, effects) => None,
            PathType::File if source.sha256.is_some() => source.sha256.as_deref(),
            PathType::File => return Err(path::unknown_state_problem(self, &format!("cannot read {}", self.source))),
            other => return Err(self.source_problem(other)),
        };

        // The file plans its content as an upload, which is then turned into a copy on the node.
        let mut changes = self.with_content(source.size, sha256).compare_found(&state, facts, effects, force)?;
        for change in changes.iter_mut().filter(|change| !change.action.uploads.is_empty()) {
            self.copy_on_node(change, sha256);
        }
        Ok(changes)
    }

    fn spare_existing_access(&self) -> Option<Arc<dyn Resource>> {
        Some(Arc::new(CopiedFile { file: self.file.limit_access()?, source: self.source.clone() }))
    }

    fn claim(&self) -> Option<(&str, PathClaim)> {
        Some((&self.file.path, if self.file.keep { PathClaim::Access } else { PathClaim::Whole }))
    }

    fn simulate(&self, facts: &mut Facts) {
        let source: PathState = facts.read(&request_digest(&self.source)).unwrap_or_default();
        self.with_content(source.size, source.sha256.as_deref()).simulate(facts);
    }
}

/// True if the desired state is read from the node, where an operation of any module may change it.
pub fn has_source_on_node(resource: &dyn Resource) -> bool {
    resource.downcast::<CopiedFile>().is_some_and(|copy| !copy.file.keep)
}

impl CopiedFile {
    /// True if an earlier operation writes the source, so that its content is not known yet.
    fn is_source_written_earlier(&self, source: &PathState, effects: &PlannedEffects) -> bool {
        let brings = |effect: &Effect| matches!(effect, Effect::Path(made) if path::is_below(&self.source, made));
        effects.brought.iter().any(brings) || (source.is_missing() && effects.any_package())
    }

    /// The file with the content of the source. It is never uploaded: the node copies it.
    fn with_content(&self, size: u64, sha256: Option<&str>) -> FileResource {
        let sha256 = sha256.unwrap_or_default().to_owned();
        let content = FileContent::File { path: PathBuf::from(&self.source), size, sha256: sha256.clone() };
        let write_verb = format!("copy {} to", self.source);
        FileResource { content: Some(content), sha256: Some(sha256), write_verb, ..self.file.clone() }
    }

    /// Replaces the upload of a change by a copy of the source. Without a digest, any content is copied.
    fn copy_on_node(&self, change: &mut ResourceChange, sha256: Option<&str>) {
        if sha256.is_none() {
            change.judged_then =
                Some(ChangeNote::Precondition(format!("the content of {} is known only then", self.source)));
            if let Some(content) = change.diff.attributes.iter_mut().find(|attribute| attribute.name == "content") {
                content.after = Some(format!("that of {}", self.source));
            }
        }
        let real_path = change.action.uploads.pop().and_then(|upload| upload.beside).unwrap_or_default();
        // `stage_copy` copies the source beside the file. `set --` then gives that copy to the script in place of the
        // upload.
        let arguments = shell::join([self.source.as_str(), sha256.unwrap_or("-"), &real_path]);
        change.action.surround(&format!("stage_copy {arguments}\nset -- \"$staged\"\n"), "");
    }

    fn source_problem(&self, kind: &PathType) -> Problem {
        let problem = |what| self.problem(&format!("its source `{}` {what}", self.source)).expected("expected a file");
        let wrong_type = problem(format!("is {}", kind.noun()));
        match kind {
            PathType::Missing => problem("does not exist on the node".to_owned())
                .help("declare the resource that makes it before this one"),
            PathType::Directory => wrong_type.help("to copy a folder, use a `command` with `cp -a` and `creates`"),
            _ => wrong_type,
        }
    }
}

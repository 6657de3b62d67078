//! A `file` whose `source` is another file of the node.

use super::file::FileResource;
use crate::impl_declared;
use crate::resource::shared::path::{self, ContentDetail, PathState, PathType};
use crate::resource::shared::*;
use std::path::PathBuf;
use suil_base::core::shell;

#[derive(Debug)]
struct CopiedFile {
    /// The file without its content, which is known only from the facts.
    file: FileResource,
    source: String,
}

/// Builds the resource. `file` has everything except the content.
///
/// # Errors
/// The source is not a valid path.
pub fn build(from: &ResourceAttributes<'_>, source: &str, file: FileResource) -> BuiltResource {
    let source = from.absolute_path("`source`", source)?;
    if source == file.path {
        return Err(from
            .attribute_problem("source", "is the path itself")
            .expected("expected another file of the node"));
    }
    if file.is_json {
        return Err(from
            .attribute_problem("compare", "is `json`, but `source` is a file of the node")
            .expected("expected a file of the module"));
    }
    Ok(Arc::new(CopiedFile { file, source }))
}

impl_declared!(CopiedFile, "file", file.common);

impl Resource for CopiedFile {
    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request(), path::request_parent(&self.file.path), self.source_request()]
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = self.file.wanted();
        wanted.set("source", &self.source);
        wanted
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let found: PathState = facts.require(self, &self.request())?;
        let source: PathState = facts.require(self, &self.source_request())?;
        if self.file.keep && !found.is_missing() {
            return Ok(Vec::new());
        }

        let comes = self.comes_earlier(&source, effects);
        match source.follow_links().0 {
            _ if comes => {}
            PathType::File if source.sha256.is_some() => {}
            PathType::File => return Err(path::unknown_state_problem(self, &format!("cannot read {}", self.source))),
            other => return Err(self.source_problem(other)),
        }

        let sha256 = source.sha256.filter(|_| !comes);
        let mut changes =
            self.with_content(source.size, sha256.clone()).compare_found(&found, facts, effects, force)?;
        for change in changes.iter_mut().filter(|change| !change.action.uploads.is_empty()) {
            self.copy_on_node(change, sha256.as_deref());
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
        let source: PathState = facts.read(&self.source_request()).unwrap_or_default();
        self.with_content(source.size, source.sha256).simulate(facts);
    }
}

/// True if the desired state is read from the node, where an operation of any module may change it.
pub fn has_source_on_node(resource: &dyn Resource) -> bool {
    resource.downcast::<CopiedFile>().is_some_and(|copy| !copy.file.keep)
}

impl CopiedFile {
    fn request(&self) -> FactRequest {
        path::request_path(&self.file.path, ContentDetail::Digest(""))
    }

    fn source_request(&self) -> FactRequest {
        path::request_path(&self.source, ContentDetail::Digest(""))
    }

    /// True if an earlier operation writes the source, so that its content is not known yet.
    fn comes_earlier(&self, source: &PathState, effects: &PlannedEffects) -> bool {
        let brings = |effect: &Effect| matches!(effect, Effect::Path(made) if path::is_below(&self.source, made));
        effects.brought.iter().any(brings) || (source.is_missing() && effects.any_package())
    }

    /// The file with the content of the source. It is never uploaded: the node copies it.
    fn with_content(&self, size: u64, sha256: Option<String>) -> FileResource {
        let sha256 = sha256.unwrap_or_default();
        let content = FileContent::File { path: PathBuf::from(&self.source), size, sha256: sha256.clone() };
        let write_words = format!("copy {} to", self.source);
        FileResource { content: Some(content), sha256: Some(sha256), write_words, ..self.file.clone() }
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
        let real = change.action.uploads.pop().and_then(|upload| upload.beside).unwrap_or_default();
        let arguments = shell::join([self.source.as_str(), sha256.unwrap_or("-"), &real]);
        change.action.surround(&format!("stage_copy {arguments}\nset -- \"$staged\"\n"), "");
    }

    fn source_problem(&self, found: &PathType) -> Problem {
        let what = match found {
            PathType::Missing => "does not exist on the node".to_owned(),
            other => format!("is {}", other.noun()),
        };
        let problem = self.problem(&format!("its source `{}` {what}", self.source)).expected("expected a file");
        match found {
            PathType::Missing => problem.help("declare the resource that makes it before this one"),
            PathType::Directory => problem.help("to copy a folder, use a `command` with `cp -a` and `creates`"),
            _ => problem,
        }
    }
}

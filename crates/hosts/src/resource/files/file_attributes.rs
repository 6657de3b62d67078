//! The attributes of `file`, and how a resource is built from them.

use super::edit_attributes::FileValidation;
use super::file::{FileResource, KIND};
use super::file_access::DesiredAccess;
use super::kept_lines::KeptLines;
use super::{copied_file, directory};
use crate::resource::shared::*;

#[derive(Attributes)]
pub struct FileAttributes {
    /// The file's text.
    content: Option<String>,
    /// A file to copy: its name in `files/`, or an absolute path on the node.
    source: Option<String>,
    #[attribute(flatten)]
    template: ContentTemplate,
    #[attribute(flatten)]
    ownership: Ownership,
    #[attribute(flatten)]
    permissions: FilePermissions,
    /// `absent` removes the file.
    ensure: Ensure,
    #[attribute(flatten)]
    validation: FileValidation,
    /// A command that succeeds if the new file changes no effective setting, which the plan then notes.
    #[attribute(shown_as = Code, for_stock_modules)]
    unchanged_if: Option<String>,
    /// `no` hides the content in plans.
    #[attribute(default = "yes")]
    diff: bool,
    /// `json` ignores the layout and the order of keys when suil compares the content.
    compare: ContentComparison,
    /// `yes` writes the content only if the file is missing.
    keep: bool,
    /// A regular expression for lines to carry over from a hand-written file.
    #[attribute(for_stock_modules)]
    keep_lines: Option<String>,
    /// `yes` keeps a dated copy at each change; `no` does not even keep the original.
    #[attribute(if_omitted = "only the original is kept")]
    backup: Option<bool>,
    /// `yes` replaces a symlink at this path, instead of writing to its target.
    replace_link: bool,
    /// `yes` also accepts a folder at this path, which `ensure: absent` deletes with its contents.
    #[attribute(for_stock_modules)]
    or_directory: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Choice)]
enum ContentComparison {
    Bytes,
    Json,
}

pub fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let path = from.absolute_path("path", from.name)?;
    if path == "/" {
        return Err(from.problem("`/` cannot be a file").expected("expected the path of a file"));
    }

    let attributes = FileAttributes::read(from)?;
    // `from.content` is set if `source` or `template` names a file of the module. Otherwise, an absolute `source` is a
    // file of the node.
    let node_source = attributes.source.as_deref().filter(|source| from.content.is_none() && source.starts_with('/'));
    let content = if node_source.is_some() { None } else { attributes.find_content(from)? };
    let has_content = content.is_some() || node_source.is_some();
    attributes.check(from, has_content)?;
    if attributes.replace_link && content.is_none() {
        return Err(from
            .attribute_problem("replace_link", "needs a content")
            .expected("expected `content`, `template`, or a `source` in the module"));
    }

    // A file with a secret gets 0600, or 0640 if it has a group.
    let default_mode = from.secrets.choose_file_mode(attributes.ownership.group.is_some());
    // If suil owns the content, the default owner, group and mode also apply to an existing file.
    let enforces_defaults = has_content;
    let access = DesiredAccess::new(attributes.ownership, attributes.permissions.mode, default_mode, enforces_defaults);
    let kept_lines = attributes.keep_lines.map(|pattern| KeptLines::new(from, &pattern, content.as_ref()));
    let mut file = FileResource {
        sha256: content.as_ref().map(FileContent::sha256),
        kept_lines: kept_lines.transpose()?,
        content,
        present: attributes.ensure.is_present(),
        validate: attributes.validation.command,
        unchanged_if: attributes.unchanged_if,
        shown: attributes.diff,
        keep: attributes.keep,
        backup: attributes.backup,
        replaces_link: attributes.replace_link,
        is_json: attributes.compare == ContentComparison::Json,
        ..FileResource::new(KIND.name, from.common(path.clone())?, path, access)
    };
    if attributes.or_directory {
        file.directory = directory::build_instead_of_file(&file);
    }

    match node_source {
        Some(source) => copied_file::build(from, source, file),
        None => Ok(Arc::new(file)),
    }
}

impl FileAttributes {
    /// `from.content` already has the text of `source` or `template`, if the module has such a file.
    fn find_content(&self, from: &ResourceAttributes<'_>) -> Result<Option<FileContent>, Problem> {
        match (&from.content, &self.content) {
            (Some(content), _) => Ok(Some(content.clone())),
            (None, Some(text)) => Ok(Some(FileContent::Bytes(text.as_bytes().into()))),
            _ if self.source.is_some() => Err(from.attribute_problem("source", "was not found")),
            _ if self.template.name.is_some() => Err(from.attribute_problem("template", "was not found")),
            _ => Ok(None),
        }
    }

    /// Refuses attributes that exclude each other.
    fn check(&self, from: &ResourceAttributes<'_>, has_content: bool) -> Result<(), Problem> {
        let problem = if self.ensure.is_absent() && has_content {
            from.problem("it is absent, but has a content")
        } else if self.ensure.is_absent() && self.keep {
            from.problem("it is absent, but `keep` is set")
        } else if self.or_directory && has_content {
            from.attribute_problem("or_directory", "is set, but a folder has no content")
        } else {
            return Ok(());
        };
        Err(problem.expected("expected one of the two"))
    }
}

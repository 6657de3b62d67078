//! `file`: content, owner, group and mode of a regular file.

use super::file_access::DesiredAccess;
use super::file_attributes::{FileAttributes, build};
use super::kept_lines::KeptLines;
use crate::resource::shared::path::{self, ContentDetail, PathState, PathType};
use crate::resource::shared::*;
use suil_base::core::Advice;

pub const KIND: ResourceKind = ResourceKind {
    name: "file",
    purpose: "Manages a file's content, owner and mode.",
    naming: ResourceNaming { placeholder: "PATH", meaning: "the file's absolute path" },
    attributes: FileAttributes::TABLE,
    build,
    join: None,
    footprint: Footprint::of_path,
    tools: &[],
    failure: FailedChange::Unchanged,
    undo: UndoRule::BY_CHANGE,
    // A file that has left the data can be pruned, unless its content is no longer what suil wrote.
    removal: Some(RemovalRule::by_ensure(RemovalTurn::Files, RemovalGuard::ForeignContent)),
    mount_order: MountOrder::ByPath,
};

/// Longer texts are not shown as a diff. `files/facts/path.sh` has the same limit.
pub(super) const LONGEST_SHOWN_TEXT: u64 = 64 * 1024;

/// A file that suil owns as a whole. `cron` and `sudoer` are such files with a fixed path and format.
#[derive(Clone, Debug)]
pub struct FileResource {
    pub kind: &'static str,
    pub common: CommonAttributes,
    pub path: String,
    /// `None`: any content is accepted, as long as the file exists.
    pub content: Option<FileContent>,
    pub sha256: Option<String>,
    /// The owner, group and mode.
    pub access: DesiredAccess,
    pub present: bool,
    pub validate: Option<String>,
    /// A command that succeeds if the content changes no setting that is in force. Then the plan says so.
    pub unchanged_if: Option<String>,
    /// False if plans must not show the content.
    pub shown: bool,
    /// True if the file is written only when it does not exist.
    pub keep: bool,
    /// For `keep_lines`: the lines of the old file that are carried over into the new content.
    pub kept_lines: Option<KeptLines>,
    /// `Some(true)` keeps a copy at each change, `None` only the original file, and `Some(false)` nothing.
    pub backup: Option<bool>,
    /// True if the file takes the place of a symlink at its path. Otherwise the target of the symlink is written.
    pub replaces_link: bool,
    /// For `or_directory`: the resource that takes its place if the path is a folder.
    pub directory: Option<Arc<dyn Resource>>,
    /// True if two JSON texts with the same values are equal, whatever their order and layout.
    pub is_json: bool,
    /// The start of the title of a change of the content, such as `write` or `download`.
    pub write_verb: String,
}

impl Declared for FileResource {
    fn kind(&self) -> &'static str {
        self.kind
    }

    fn common(&self) -> &CommonAttributes {
        &self.common
    }
}

impl Resource for FileResource {
    fn requests(&self) -> Vec<FactRequest> {
        let folder = path::request_parent(&self.path);
        let of_directory = self.directory.iter().flat_map(|directory| directory.requests());
        [self.request(), folder].into_iter().chain(self.request_unchanged_test()).chain(of_directory).collect()
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = PlainValue::from_texts([("path", self.path.as_str())]);
        wanted.set("ensure", if self.present { "present" } else { "absent" });
        if self.present {
            wanted.set("sha256", self.sha256.clone());
            self.access.wanted(&mut wanted);
        }
        self.keep.add_to(&mut wanted, "keep");
        self.replaces_link.add_to(&mut wanted, "replace_link");
        self.directory.is_some().add_to(&mut wanted, "or_directory");
        wanted
    }

    fn wanted_path(&self) -> WantedPath {
        if !self.present {
            return WantedPath::default();
        }
        WantedPath { accepts_any_content: self.sha256.is_none(), ..self.access.to_wanted_path() }
    }

    fn texts(&self) -> Vec<(String, String)> {
        let text = match &self.content {
            Some(FileContent::Bytes(bytes)) if self.shown && bytes.len() as u64 <= LONGEST_SHOWN_TEXT => {
                decode_text(bytes)
            }
            _ => None,
        };
        text.map(|text| (self.path.clone(), text)).into_iter().collect()
    }

    fn hashed_contents(&self) -> Vec<&[u8]> {
        match &self.content {
            Some(FileContent::Bytes(bytes)) => vec![bytes],
            _ => Vec::new(),
        }
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        if let Some(directory) = self.choose_directory(facts) {
            return directory.compare(facts, effects, force);
        }

        let state: PathState = facts.require(self, &self.request())?;
        match self.insert_kept_lines(state.content.as_deref()) {
            // The node does not send the content of a large file.
            Some(_) if state.content.is_none() && state.size > 0 => {
                Err(path::unknown_state_problem(self, "the file is too large for `keep_lines`"))
            }
            Some(content) => {
                let with_kept_lines =
                    FileResource { sha256: Some(content.sha256()), content: Some(content), ..self.clone() };
                with_kept_lines.compare_found(&state, facts, effects, force)
            }
            None => self.compare_found(&state, facts, effects, force),
        }
    }

    fn spare_existing_access(&self) -> Option<Arc<dyn Resource>> {
        Some(Arc::new(self.limit_access()?))
    }

    fn explain_drift(&self, remaining: &ResourceChange, node: &str, is_done: bool) -> Option<DriftAdvice> {
        // If the run has written the file and its content still differs, something has changed it afterwards.
        let must_write_again = is_done && !remaining.action.uploads.is_empty();
        let path = must_write_again.then_some(&self.path)?;
        let help = Advice::for_node(node)
            .repeat_after(format!("find the module command or the program on `{node}` that writes {path}, then "));
        Some(DriftAdvice { note: Some(format!("{path} was changed after this run wrote it")), help })
    }

    fn claim(&self) -> Option<(&str, PathClaim)> {
        let owns_content = !self.present || (self.content.is_some() && !self.keep);
        Some((&self.path, if owns_content { PathClaim::Whole } else { PathClaim::Access }))
    }

    fn simulate(&self, facts: &mut Facts) {
        if let Some(directory) = self.choose_directory(facts) {
            return directory.simulate(facts);
        }

        path::simulate_state(facts, &self.request(), |state| {
            if !self.present || (self.replaces_link && state.kind == PathType::Link) {
                state.simulate_removal();
            }
            if !self.present || (self.keep && !state.is_missing()) {
                return;
            }

            self.access.simulate(state, PathType::File);
            if let Some(content) = self.insert_kept_lines(state.content.as_deref()).as_ref().or(self.content.as_ref()) {
                state.simulate_content(content);
            } else if state.sha256.is_none() {
                state.simulate_content(&FileContent::Bytes([].into()));
            }
        });
    }
}

impl FileResource {
    /// Returns `directory` if it applies on this node. For a present file, the path must be a folder or a symlink to
    /// one. For an absent file, it must be a folder or be missing, since an earlier operation may create a folder.
    fn choose_directory(&self, facts: &Facts) -> Option<&Arc<dyn Resource>> {
        let directory = self.directory.as_ref()?;
        let state: PathState = facts.read(&self.request()).ok()?;
        let is_chosen = if self.present {
            matches!(state.follow_links().0, PathType::Directory)
        } else {
            matches!(state.kind, PathType::Directory | PathType::Missing)
        };
        is_chosen.then_some(directory)
    }

    /// A file without a content and without options, for kinds of resources that are files.
    pub fn new(kind: &'static str, common: CommonAttributes, path: String, access: DesiredAccess) -> FileResource {
        FileResource {
            kind,
            common,
            path,
            content: None,
            sha256: None,
            access,
            present: true,
            validate: None,
            unchanged_if: None,
            shown: true,
            keep: false,
            kept_lines: None,
            backup: None,
            replaces_link: false,
            directory: None,
            is_json: false,
            write_verb: "write".to_owned(),
        }
    }

    /// The same file, but an existing one keeps the owner, group and mode that the data does not set. `None` if that
    /// makes no difference.
    pub fn limit_access(&self) -> Option<FileResource> {
        let has_secret = self.common.declaration.secrets.has_secret_of_data();
        self.access.limit_to_given(has_secret).map(|access| FileResource { access, ..self.clone() })
    }

    pub fn request(&self) -> FactRequest {
        let detail = match &self.sha256 {
            _ if self.keep => ContentDetail::Nothing,
            _ if self.kept_lines.is_some() => ContentDetail::Content,
            None => ContentDetail::Nothing,
            Some(sha256) if self.shown => ContentDetail::Differing(sha256),
            Some(sha256) => ContentDetail::Digest(sha256),
        };
        path::request_path(&self.path, detail)
    }

    fn insert_kept_lines(&self, old_content: Option<&[u8]>) -> Option<FileContent> {
        Some(self.kept_lines.as_ref()?.insert_from(old_content.unwrap_or_default()))
    }

    /// Asks the node to run `unchanged_if`.
    pub(super) fn request_unchanged_test(&self) -> Option<FactRequest> {
        self.unchanged_if.as_deref().map(TestFact::request)
    }
}

/// True for a `file`. The code of a module can look up the digest of such a resource in `facts.files`.
pub fn is_reported_file(resource: &dyn Resource) -> bool {
    resource.kind() == KIND.name
}

/// The content as text, if it is text.
pub fn decode_text(bytes: &[u8]) -> Option<String> {
    String::from_utf8(bytes.to_vec()).ok().filter(|text| !text.contains('\0'))
}

/// The names of the attributes that differ, such as `owner, mode`; all three if none does.
pub fn format_attribute_names(attributes: &[AttributeDiff]) -> String {
    if attributes.is_empty() {
        return "owner, group, mode".to_owned();
    }
    attributes.iter().map(|attribute| attribute.name.as_str()).collect::<Vec<_>>().join(", ")
}

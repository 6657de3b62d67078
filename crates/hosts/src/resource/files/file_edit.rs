//! The resource behind `line`, `block`, `setting` and `replace`. An edit changes a part of a file that others write
//! too, and keeps the file's owner, mode and other content. Each kind supplies only a [`ContentRewrite`].

use super::ChangeResult;
use super::edit_attributes::EditOptions;
use super::file::decode_text;
use super::file_access::{self, DesiredAccess, USUAL_FILE_MODE};
use super::line_search::LineRange;
use crate::resource::shared::changes::put_script::{build_staging_script, build_validation_script};
use crate::resource::shared::path::{self, ContentDetail, PathState, PathType};
use crate::resource::shared::*;
use suil_base::core::{CollectMap, shell};

/// Declares a kind of edit. All kinds of edits have the same rules.
pub(super) const fn declare_edit_kind(
    name: &'static str,
    purpose: &'static str,
    attributes: &'static [Attribute],
    build: fn(&ResourceAttributes<'_>) -> BuiltResource,
) -> ResourceKind {
    ResourceKind {
        name,
        purpose,
        naming: ResourceNaming::EDITED_FILE,
        attributes,
        build,
        join: None,
        footprint: Footprint::of_part,
        tools: &[],
        failure: FailedChange::Unchanged,
        undo: UndoRule::BY_CHANGE,
        // Others write the rest of the file.
        removal: None,
        mount_order: MountOrder::ByPath,
    }
}

#[derive(Clone, Debug)]
pub struct FileEdit {
    pub(super) common: CommonAttributes,
    pub path: String,
    options: EditOptions,
    new_file_mode: u32,
    pub(super) rewrite: Arc<dyn ContentRewrite>,
}

/// How one kind of edit changes the content of a file.
pub trait ContentRewrite: Send + Sync + std::fmt::Debug {
    /// Returns the new content, which is `before` if nothing has to change.
    fn rewrite(&self, before: &[u8]) -> Result<Vec<u8>, String>;

    /// The same edit as a shell command, for a file whose content the plan does not know. The command reads the file
    /// that the shell word `path` names, and prints the new content.
    fn to_shell_command(&self, path: &str) -> String;

    /// The title of the operation, such as `set a line in /etc/hosts`.
    fn title(&self, path: &str) -> String;

    /// True if the edit adds something, false if it removes something.
    fn present(&self) -> bool;

    /// Adds the attributes of the edit to its [`Resource::wanted`].
    fn add_wanted(&self, wanted: &mut PlainValue);

    /// The text that the edit searches for, as labelled lines for a plan that cannot show a diff.
    fn describe_search(&self) -> Vec<(&'static str, String)>;

    /// The content that the wanted state has only as a digest, such as the lines of a block.
    fn hashed_content(&self) -> Option<&[u8]> {
        None
    }

    /// The attributes that a user would declare to take the edit back. `earlier` is the line that the edit replaced.
    fn describe_reversal(&self, _earlier: Option<&str>) -> Option<Vec<(&'static str, String)>> {
        None
    }

    /// A line whose exact form depends on a file that does not exist yet, and the text that a plan shows in its place.
    fn describe_undecided_line(&self) -> Option<(String, String)> {
        None
    }

    /// For a `line` without `match`: the first word of its line, which is usually the name of a setting. With this
    /// method and the next, suil recognises a later version of the same edit.
    fn find_first_word(&self) -> Option<&str> {
        None
    }

    /// For a `replace`: its new text, as it was written.
    fn find_replacement(&self) -> Option<&str> {
        None
    }

    /// True if the edit may add the header of a section above its line.
    fn adds_header(&self) -> bool {
        false
    }

    /// The lines of the content that the edit is about, such as its section; `None` if they are not in one piece.
    fn find_part(&self, content: &[u8]) -> Option<LineRange> {
        Some(0..content.len())
    }
}

pub(super) fn build_edit(
    common: CommonAttributes,
    path: String,
    options: EditOptions,
    rewrite: impl ContentRewrite + 'static,
) -> BuiltResource {
    // A new file gets a stricter mode if the edit has a secret.
    let has_group = false;
    let new_file_mode = common.declaration.secrets.choose_file_mode(has_group);
    Ok(Arc::new(FileEdit { common, path, options, new_file_mode, rewrite: Arc::new(rewrite) }))
}

/// If `resource` is an edit of any kind, returns the edit and how it changes the content.
pub fn find_edit(resource: &dyn Resource) -> Option<(&FileEdit, &dyn ContentRewrite)> {
    let edit = resource.downcast::<FileEdit>()?;
    Some((edit, edit.rewrite.as_ref()))
}

pub fn is_edit(resource: &dyn Resource) -> bool {
    find_edit(resource).is_some()
}

impl Declared for FileEdit {
    fn kind(&self) -> &'static str {
        self.common.declaration.kind
    }

    fn common(&self) -> &CommonAttributes {
        &self.common
    }
}

impl Resource for FileEdit {
    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request(), path::request_parent(&self.path)]
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = PlainValue::from_texts([("path", self.path.as_str())]);
        self.rewrite.add_wanted(&mut wanted);
        wanted
    }

    fn texts(&self) -> Vec<(String, String)> {
        match self.rewrite.hashed_content().and_then(decode_text) {
            Some(text) if self.rewrite.present() => vec![(self.name().to_owned(), text)],
            _ => Vec::new(),
        }
    }

    fn hashed_contents(&self) -> Vec<&[u8]> {
        Vec::from_iter(self.rewrite.hashed_content())
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> ChangeResult {
        let state: PathState = facts.require(self, &self.request())?;
        let is_new = state.is_missing();
        path::reject_stray_link(self, &state)?;
        if self.is_content_unknown(&state, effects) {
            return Ok(vec![self.plan_edit_on_node(effects)]);
        }
        // A missing file has nothing to remove.
        if is_new && !self.rewrite.present() {
            return Ok(Vec::new());
        }

        let before = self.require_content(&state)?;
        let after = self.rewrite.rewrite(before).map_err(|what| self.problem(&what))?;
        if after == before && !is_new && !force {
            return Ok(Vec::new());
        }

        let real = path::resolve_links(self, &self.path, &state)?;
        let parent_note = if is_new { path::check_parent(self, &self.path, facts, effects)? } else { None };
        let mut change = self.plan_upload(&state, real, after);
        change.judged_then = parent_note.or(self.validation().map(ChangeNote::validated_by));

        let has_secret = self.new_file_mode != USUAL_FILE_MODE;
        if is_new && has_secret {
            change.diff.add("mode", None, Some(&path::format_mode(self.new_file_mode)));
            if !self.declaration().secrets.has_declared_access {
                file_access::give_to_folder_owner(&mut change, real, &state, facts);
            }
        }
        // The node repeats the edit if an earlier operation has changed the file, as `hostname` does with /etc/hosts.
        if effects.may_have_side_effects {
            let command = self.rewrite.to_shell_command(OPENED_FILE);
            change.preparation = format!("edit_again_path={}\nedit_again() {{\n{command}\n}}\n", shell::quote(real));
        }
        Ok(vec![change])
    }

    fn claim(&self) -> Option<(&str, PathClaim)> {
        Some((&self.path, PathClaim::Part))
    }

    fn simulate(&self, facts: &mut Facts) {
        path::simulate_state(facts, &self.request(), |state| {
            if state.is_missing() && !self.rewrite.present() {
                return;
            }

            let Ok(after) = self.rewrite.rewrite(state.content.as_deref().unwrap_or_default()) else { return };
            DesiredAccess::of_new_path(self.new_file_mode).simulate(state, PathType::File);
            state.simulate_content(&FileContent::Bytes(after.into()));
        });
    }
}

/// The shell word for the file that `open_entry` has opened on the node.
const OPENED_FILE: &str = "\"$entry_at\"";

impl FileEdit {
    pub(super) fn request(&self) -> FactRequest {
        path::request_path(&self.path, ContentDetail::Content)
    }

    pub(super) fn validation(&self) -> Option<&str> {
        self.options.validation.command.as_deref()
    }

    /// The content that the edit will find; `None` unless the plan knows it, and the file exists and may be edited.
    pub(super) fn read_known_content(&self, facts: &Facts, effects: &PlannedEffects) -> Option<Vec<u8>> {
        let state: PathState = facts.read(&self.request()).ok()?;
        let is_usable = *state.follow_links().0 == PathType::File
            && state.stray.is_none()
            && !effects.is_replaced(&self.path)
            && !self.is_content_unknown(&state, effects);
        find_content(&state).filter(|_| is_usable).map(<[u8]>::to_vec)
    }

    /// True if an earlier operation may give the file a content that the plan does not know.
    fn is_content_unknown(&self, state: &PathState, effects: &PlannedEffects) -> bool {
        let adds_text = self.rewrite.present();
        match state.follow_links().0 {
            // An earlier operation writes a content that is not known yet, such as another edit on the node.
            _ if effects.has(&Effect::Unread(self.path.clone())) => true,
            // An earlier operation, such as an archive, fills a folder above the file.
            PathType::Missing if effects.is_filled(&self.path) => true,
            PathType::Missing if self.options.create && adds_text => false,
            // A new home gets files from /etc/skel.
            PathType::Missing => effects.may_bring_skeleton(&self.path) || (adds_text && effects.any_package()),
            // An earlier operation writes a content that is too large to be read here.
            PathType::File => find_content(state).is_none() && effects.has(&Effect::Path(self.path.clone())),
            _ => false,
        }
    }

    /// The content to edit, which is empty for a file that the edit creates.
    fn require_content<'a>(&self, state: &'a PathState) -> Result<&'a [u8], Problem> {
        match state.follow_links().0 {
            PathType::File => find_content(state).ok_or_else(|| {
                self.problem("the file is too large to edit")
                    .expected(format!("expected at most 10 MiB, found {} bytes", state.size))
                    .help("declare the whole `file`, or change it with a `command`")
            }),
            PathType::Missing if self.options.create => Ok(&[]),
            PathType::Missing => {
                Err(self.problem(&format!("`{}` does not exist", self.path)).help(match self.kind() {
                    "replace" => "declare the file before it",
                    _ => "declare the file before it, or set `create = True`",
                }))
            }
            other => Err(path::wrong_type_problem(self, &state.kind, other)),
        }
    }

    /// The lines of shell code that run `validate`; empty without that attribute.
    fn format_validation(&self, path: &str) -> String {
        self.validation().map(|command| build_validation_script(path, command)).unwrap_or_default()
    }

    /// The change that uploads the edited content to `real`, the path without symlinks.
    fn plan_upload(&self, state: &PathState, real: &str, after: Vec<u8>) -> ResourceChange {
        let (is_new, target) = (state.is_missing(), shell::quote(real));
        let planned_sha256 = if is_new { "missing" } else { state.sha256.as_deref().unwrap_or("missing") };
        let (staging, validation) = (build_staging_script(), self.format_validation(real));
        let mode = if is_new { file_access::format_new_mode(self.new_file_mode) } else { String::new() };
        // `unchanged` fails if the file has changed since the plan. `put_file` replaces the file by the upload, `$1`,
        // and `- - -` keeps the owner, group and mode.
        let script =
            format!("{staging}unchanged {target} {planned_sha256}\n{validation}{mode}put_file \"$1\" {target} - - -\n");

        let texts = decode_text(state.content.as_deref().unwrap_or_default()).zip(decode_text(&after));
        let text = texts.map(|(before, after)| TextDiff { before, after, shared: true, ..TextDiff::default() });
        ResourceChange {
            verb: if is_new { OperationVerb::Create } else { OperationVerb::Change },
            title: self.rewrite.title(&self.path) + &state.format_through(&self.path),
            diff: ResourceDiff { attributes: Vec::new(), text },
            remarks: state.describe_hard_links(),
            replaces: vec![ReplacedFile::with_state(&self.path, state)],
            action: OperationAction::script(script).with_upload(FileContent::Bytes(after.into()), Some(real)),
            brings: vec![Effect::Path(self.path.clone())],
            guards_access: state.is_access_path(&self.path),
            ..ResourceChange::default()
        }
    }

    /// The change that lets the node edit a file which an earlier operation brings.
    fn plan_edit_on_node(&self, effects: &PlannedEffects) -> ResourceChange {
        let (edit, path) = (&self.rewrite, shell::quote(&self.path));
        // `bringer` is a phrase such as "a package".
        let (bringer, _) = path::name_bringer(&self.path, effects);

        // The script opens the file, writes the edited content to a new file beside it (descriptor 9), validates that,
        // and moves it into place.
        let mut script = format!(
            "[ -f {path} ] || fail {failure}\ntarget=$(end_of_links {path}) || exit 1\nset -- \"$target.suil-$$\"\n\
             {staging}go_beside \"$target\"\nopen_entry\nstage_file \"$entry.suil-$$\"\n\
             {command} >&9\ncd /\n{validation}put_file \"$1\" \"$target\" - - -\n",
            failure = shell::quote(&format!("{} did not come with {bringer}", self.path)),
            staging = build_staging_script(),
            command = edit.to_shell_command(OPENED_FILE),
            validation = self.format_validation(&self.path),
        );
        // The filled folder may lack the file. `rewrite PATH :` then creates an empty one.
        if self.options.create && edit.present() && effects.is_filled(&self.path) {
            let mode = file_access::format_new_mode(self.new_file_mode);
            script.insert_str(0, &format!("{mode}[ -e {path} ] || rewrite {path} :\n"));
        }

        // An edit that adds text also runs if the file is missing, so that the script creates the file or reports it.
        let file_test = if edit.present() { format!("[ ! -f {path} ] ||") } else { format!("[ -f {path} ] &&") };
        let is_needed = format!("{file_test} edit_differs {path} {}", edit.to_shell_command(&path));

        // The plan shows what the edit would add to an empty file. `covers` has lines to show in another form.
        let added = edit.rewrite(&[]).ok().filter(|added| !added.is_empty()).and_then(|added| decode_text(&added));
        let covers = edit.describe_undecided_line().collect_map();
        let text = added.map(|after| TextDiff { after, covers, shared: true, is_excerpt: true, ..TextDiff::default() });
        ResourceChange {
            verb: OperationVerb::Change,
            title: edit.title(&self.path),
            diff: ResourceDiff { text, ..ResourceDiff::of("content", None, Some(&edit.title(&self.path))) },
            remarks: edit.describe_search(),
            action: OperationAction::script(script),
            judged_then: Some(ChangeNote::Precondition(format!("{} must come with an earlier operation", self.path))),
            guard: Some(CommandGuard::only_if(&is_needed, "the file needs no change")),
            brings: vec![Effect::Path(self.path.clone()), Effect::Unread(self.path.clone())],
            replaces: vec![ReplacedFile::new(&self.path, FoundFile::Missing)],
            guards_access: access_paths::is_access_path(&self.path),
            ..ResourceChange::default()
        }
    }
}

/// `None` if the file is too large to be read.
fn find_content(state: &PathState) -> Option<&[u8]> {
    state.sha256.as_ref().and(state.content.as_deref())
}

/// The lines of a file, each with its line end.
pub fn split_lines(content: &[u8]) -> Vec<&[u8]> {
    content.split_inclusive(|byte| *byte == b'\n').collect()
}

/// Returns a line without its line end. A CR at the end of the file is removed too, because an edit may add an LF after
/// it, and the next edit must still read the same line.
pub fn trim_line_end(line: &[u8]) -> &[u8] {
    let line = line.strip_suffix(b"\n").unwrap_or(line);
    line.strip_suffix(b"\r").unwrap_or(line)
}

/// Joins the lines. A last line without an end gets one if another line follows.
pub fn join_lines<'a>(lines: impl IntoIterator<Item = &'a [u8]>, end: &[u8]) -> Vec<u8> {
    let lines = Vec::from_iter(lines);
    let mut content = Vec::with_capacity(lines.iter().map(|line| line.len() + end.len()).sum());
    for line in lines {
        if !content.is_empty() && !content.ends_with(b"\n") {
            content.extend_from_slice(end);
        }
        content.extend_from_slice(line);
    }
    content
}

/// The lines that a file, a unit or an edit writes. For a whole file, they keep their order.
///
/// The lines of an edit are found by applying it to an empty file.
pub fn list_written_lines(resource: &dyn Resource, facts: &Facts) -> Vec<String> {
    match resource.hashed_contents().first() {
        Some(content) if !is_edit(resource) => String::from_utf8_lossy(content).lines().map(str::to_owned).collect(),
        _ => Vec::from_iter(list_wanted_lines(resource, facts)),
    }
}

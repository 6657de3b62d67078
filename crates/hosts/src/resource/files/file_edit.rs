//! Edits in a file that others edit as well. Its owner, its mode and the rest of its content do not change.

use super::block::BlockResource;
use super::edit_attributes::EditOptions;
use super::file::decode_text;
use super::file_access::{self, DesiredAccess};
use super::line::LineResource;
use super::replace::ReplaceResource;
use super::setting::SettingResource;
use crate::resource::shared::changes::put_script::{build_staging_script, build_validation_script};
use crate::resource::shared::path::{self, ContentDetail, PathState, PathType};
use crate::resource::shared::*;
use std::borrow::Cow;
use suil_base::core::{CollectMap, shell};

/// A kind with the rules that hold for all edits.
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

/// Implements the methods of [`Resource`] that are the same for all edits, from the field `edit`.
macro_rules! edit_methods {
    () => {
        fn requests(&self) -> Vec<FactRequest> {
            self.edit.requests()
        }

        fn compare(&self, facts: &Facts, plan: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
            self.edit.compare(self, facts, plan, force)
        }

        fn claim(&self) -> Option<(&str, PathClaim)> {
            Some((&self.edit.path, PathClaim::Part))
        }

        fn simulate(&self, facts: &mut Facts) {
            self.edit.simulate(self, facts);
        }
    };
}
pub(super) use edit_methods;

/// For an edit of a file: the file, and the change of its text.
pub fn find_edit(resource: &dyn Resource) -> Option<(&FileEdit, &dyn ContentRewrite)> {
    if let Some(line) = resource.downcast::<LineResource>() {
        Some((&line.edit, line))
    } else if let Some(block) = resource.downcast::<BlockResource>() {
        Some((&block.edit, block))
    } else if let Some(setting) = resource.downcast::<SettingResource>() {
        Some((&setting.edit, setting))
    } else {
        let replace = resource.downcast::<ReplaceResource>()?;
        Some((&replace.edit, replace))
    }
}

/// True for a `line`, a `block`, a `setting` or a `replace`.
pub fn is_edit(resource: &dyn Resource) -> bool {
    find_edit(resource).is_some()
}

/// The common part of `line`, `block`, `setting` and `replace`.
#[derive(Clone, Debug)]
pub struct FileEdit {
    pub path: String,
    pub validate: Option<String>,
    /// Create the file if it does not exist.
    pub create: bool,
    pub new_file_mode: u32,
}

/// Changes the content of a file to the desired one.
pub trait ContentRewrite {
    /// The new content; unchanged if nothing differs.
    fn rewrite(&self, before: &[u8]) -> Result<Vec<u8>, String>;

    /// One line that starts with a verb.
    fn title(&self) -> String;

    /// True if the edit adds something, false if it removes something.
    fn present(&self) -> bool;

    /// The same edit as a call of a function in `common/base.sh`, for a file that does not exist yet. The function gets the
    /// path of the file, and prints the new content.
    fn deferred(&self) -> String;

    /// The text that the edit searches for, as labelled lines of a plan, since no diff can show it.
    fn describe_search(&self) -> Vec<(&'static str, String)>;

    /// The attributes with which the same resource takes the edit back. `earlier` is the line that it has replaced.
    fn describe_reversal(&self, _earlier: Option<&str>) -> Option<Vec<(&'static str, String)>> {
        None
    }

    /// For a file that does not exist yet: a line whose form depends on the file, and how a plan shows it.
    fn describe_open_line(&self) -> Option<(String, String)> {
        None
    }

    /// True if it may add the header of a section above its own line.
    fn adds_header(&self) -> bool {
        false
    }
}

impl FileEdit {
    pub(super) fn new(from: &ResourceAttributes<'_>, options: &EditOptions) -> Result<FileEdit, Problem> {
        Ok(FileEdit {
            path: from.absolute_path("path", from.name)?,
            validate: options.validation.command.clone(),
            create: options.create,
            new_file_mode: from.secrets.choose_file_mode(false),
        })
    }

    pub fn requests(&self) -> Vec<FactRequest> {
        vec![self.request(), path::request_parent(&self.path)]
    }

    pub(super) fn request(&self) -> FactRequest {
        path::request_path(&self.path, ContentDetail::Content)
    }

    pub fn compare(
        &self,
        resource: &(impl Resource + ContentRewrite),
        facts: &Facts,
        effects: &PlannedEffects,
        force: bool,
    ) -> Result<Vec<ResourceChange>, Problem> {
        let found: PathState = facts.require(resource, &self.request())?;
        path::reject_stray_link(resource, &found)?;
        if self.is_content_unknown(resource, &found, effects) {
            return Ok(vec![self.deferred(resource, effects)]);
        }
        if found.is_missing() && !resource.present() {
            return Ok(Vec::new());
        }

        let before = self.require_content(resource, &found)?;
        let after = resource.rewrite(before).map_err(|what| resource.problem(&what))?;
        let is_new = found.is_missing();
        if after == before && !is_new && !force {
            return Ok(Vec::new());
        }

        let real = path::resolve_links(resource, &self.path, &found)?;
        let parent_note = if is_new { path::check_parent(resource, &self.path, facts, effects)? } else { None };
        let mut change = self.change(resource, &found, real, after);
        change.judged_then = parent_note.or(self.validate.as_deref().map(ChangeNote::validated_by));

        if is_new && self.new_file_mode != 0o644 && !resource.declaration().secrets.has_declared_access {
            file_access::give_to_folder_owner(&mut change, real, &found, facts);
        }
        if effects.may_have_side_effects {
            change.preparation = prepare_second_edit(resource, real);
        }
        Ok(vec![change])
    }

    /// True if an earlier operation may give the file a content that the plan does not know.
    fn is_content_unknown(&self, resource: &impl ContentRewrite, found: &PathState, effects: &PlannedEffects) -> bool {
        match found.follow_links().0 {
            _ if effects.has(&Effect::Unread(self.path.clone())) => true,
            PathType::Missing if effects.is_filled(&self.path) => true,
            PathType::Missing if self.create && resource.present() => false,
            PathType::Missing => effects.may_bring_skeleton(&self.path) || resource.present() && effects.any_package(),
            // An earlier operation writes a content that is too large to be read here.
            PathType::File => find_content(found).is_none() && effects.has(&Effect::Path(self.path.clone())),
            _ => false,
        }
    }

    /// The content to edit, which is empty for a file that the edit creates.
    fn require_content<'a>(&self, resource: &dyn Resource, found: &'a PathState) -> Result<&'a [u8], Problem> {
        match found.follow_links().0 {
            PathType::File => find_content(found).ok_or_else(|| {
                resource
                    .problem("the file is too large to edit")
                    .expected(format!("expected at most 10 MiB, found {} bytes", found.size))
                    .help("declare the whole `file`, or change it with a `command`")
            }),
            PathType::Missing if self.create => Ok(&[]),
            PathType::Missing => {
                Err(resource.problem(&format!("`{}` does not exist", self.path)).help(match resource.kind() {
                    "replace" => "declare the file before it",
                    _ => "declare the file before it, or set `create = True`",
                }))
            }
            other => Err(path::wrong_type_problem(resource, &found.kind, other)),
        }
    }

    fn change(&self, resource: &impl ContentRewrite, found: &PathState, real: &str, after: Vec<u8>) -> ResourceChange {
        let is_new = found.is_missing();
        let target = shell::quote(real);
        let seen = if is_new { "missing" } else { found.sha256.as_deref().unwrap_or("missing") };
        let mut script = build_staging_script();
        script.push_str(&format!("unchanged {target} {seen}\n"));
        if let Some(command) = &self.validate {
            script.push_str(&build_validation_script(real, command));
        }

        let mut attributes = Vec::new();
        if is_new && self.new_file_mode != 0o644 {
            script.push_str(&file_access::format_new_mode(self.new_file_mode));
            attributes.push(AttributeDiff::new("mode", None, Some(&path::format_mode(self.new_file_mode))));
        }
        script.push_str(&format!("put_file \"$1\" {target} - - -\n"));

        let before = found.content.as_deref().unwrap_or_default();
        let text = decode_text(before).zip(decode_text(&after)).map(|(before, after)| TextDiff {
            before,
            after,
            shared: true,
            ..TextDiff::default()
        });
        ResourceChange {
            verb: if is_new { OperationVerb::Create } else { OperationVerb::Change },
            title: format!("{}{}", resource.title(), found.format_through(&self.path)),
            diff: ResourceDiff { attributes, text },
            remarks: found.describe_hard_links(),
            replaces: vec![ReplacedFile::with_state(&self.path, found)],
            action: OperationAction::script(script).with_upload(FileContent::Bytes(after.into()), Some(real)),
            brings: vec![Effect::Path(self.path.clone())],
            guards_access: found.is_access_path(&self.path),
            ..ResourceChange::default()
        }
    }

    /// The edit of a file that an earlier operation creates.
    fn deferred(&self, resource: &impl ContentRewrite, effects: &PlannedEffects) -> ResourceChange {
        let path = shell::quote(&self.path);
        let (bringer, _) = path::name_bringer(&self.path, effects);
        let mut script = format!(
            "[ -f {path} ] || fail {}\ntarget=$(end_of_links {path}) || exit 1\nset -- \"$target.suil-$$\"\n{}\
             go_beside \"$target\"\nopen_entry\nstage_file \"$entry.suil-$$\"\n",
            shell::quote(&format!("{} did not come with {bringer}", self.path)),
            build_staging_script()
        );
        script.push_str(&format!("{} >&9\ncd /\n", resource.deferred().replacen("{path}", "\"$entry_at\"", 1)));
        if let Some(command) = &self.validate {
            script.push_str(&build_validation_script(&self.path, command));
        }
        script.push_str("put_file \"$1\" \"$target\" - - -\n");
        if self.create && resource.present() && effects.is_filled(&self.path) {
            let mode = file_access::format_new_mode(self.new_file_mode);
            script.insert_str(0, &format!("{mode}[ -e {path} ] || rewrite {path} :\n"));
        }

        let differs = format!("edit_differs {path} {}", resource.deferred().replacen("{path}", &path, 1));
        let is_needed = if resource.present() {
            format!("[ ! -f {path} ] || {differs}")
        } else {
            format!("[ -f {path} ] && {differs}")
        };

        let added = resource.rewrite(&[]).ok().filter(|added| !added.is_empty()).and_then(|added| decode_text(&added));
        let covers = resource.describe_open_line().collect_map();
        let text = added.map(|after| TextDiff { after, covers, shared: true, is_excerpt: true, ..TextDiff::default() });
        ResourceChange {
            verb: OperationVerb::Change,
            title: resource.title(),
            diff: ResourceDiff { text, ..ResourceDiff::of("content", None, Some(&resource.title())) },
            remarks: resource.describe_search(),
            action: OperationAction::script(script),
            judged_then: Some(ChangeNote::Precondition(format!("{} must come with an earlier operation", self.path))),
            guard: Some(CommandGuard::only_if(&is_needed, "the file needs no change")),
            brings: vec![Effect::Path(self.path.clone()), Effect::Unread(self.path.clone())],
            replaces: vec![ReplacedFile::new(&self.path, FoundFile::Missing)],
            guards_access: access_paths::is_access_path(&self.path),
            ..ResourceChange::default()
        }
    }

    pub fn simulate(&self, resource: &impl ContentRewrite, facts: &mut Facts) {
        path::simulate_state(facts, &self.request(), |state| {
            if state.is_missing() && !resource.present() {
                return;
            }

            let Ok(after) = resource.rewrite(state.content.as_deref().unwrap_or_default()) else { return };
            DesiredAccess::of_new_path(self.new_file_mode).simulate(state, PathType::File);
            state.simulate_content(&FileContent::Bytes(after.into()));
        });
    }
}

/// `None` if the file is too large to be read.
fn find_content(found: &PathState) -> Option<&[u8]> {
    found.content.as_deref().filter(|_| found.sha256.is_some())
}

/// Lets the node repeat the edit if an earlier operation has changed or brought the file, as `hostname` does with /etc/hosts.
fn prepare_second_edit(resource: &impl ContentRewrite, path: &str) -> String {
    let edit = resource.deferred().replacen("{path}", "\"$entry_at\"", 1);
    format!("edit_again_path={}\nedit_again() {{\n{edit}\n}}\n", shell::quote(path))
}

/// The lines of a file with their ends, unchanged, and the line end for new lines.
pub fn split_lines(content: &[u8]) -> (Vec<Cow<'_, [u8]>>, &'static [u8]) {
    let lines: Vec<Cow<'_, [u8]>> = content.split_inclusive(|byte| *byte == b'\n').map(Cow::Borrowed).collect();
    let end: &[u8] = if lines.first().is_some_and(|line| line.ends_with(b"\r\n")) { b"\r\n" } else { b"\n" };
    (lines, end)
}

/// A line without its end. The CR of a last line without LF counts as its end: an edit after that line adds the LF, and
/// the next edit must read the same line.
pub fn trim_line_end(line: &[u8]) -> &[u8] {
    let line = line.strip_suffix(b"\n").unwrap_or(line);
    line.strip_suffix(b"\r").unwrap_or(line)
}

/// A new line.
pub fn build_line<'a>(text: &[u8], end: &[u8]) -> Cow<'a, [u8]> {
    Cow::Owned([text, end].concat())
}

/// Joins the lines. A last line without an end gets one if another line follows.
pub fn join_lines<'a>(lines: impl IntoIterator<Item = &'a Cow<'a, [u8]>>, end: &[u8]) -> Vec<u8> {
    let mut out = Vec::new();
    for line in lines {
        if !out.is_empty() && !out.ends_with(b"\n") {
            out.extend_from_slice(end);
        }
        out.extend_from_slice(line);
    }
    out
}

/// The lines that a file, a unit or an edit writes. For a whole file, they keep their order.
pub fn list_written_lines(resource: &dyn Resource, facts: &Facts) -> Vec<String> {
    match resource.hashed_contents().first().filter(|_| !is_edit(resource)) {
        Some(content) => String::from_utf8_lossy(content).lines().map(str::to_owned).collect(),
        None => Vec::from_iter(list_wanted_lines(resource, facts)),
    }
}

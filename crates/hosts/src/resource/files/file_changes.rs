//! Compares a file with the state of its path, and builds the changes that write it, set its access or remove it.
//!
//! The "access" is the owner, group and mode. A file is "brought" if an earlier operation of the plan may create it,
//! such as the installation of a package. `real` is the path without symlinks, which the scripts use.

use super::ChangeResult;
use super::file::{FileResource, LONGEST_SHOWN_TEXT, decode_text};
use super::file_access::{USUAL_FILE_MODE, format_new_mode, give_to_folder_owner};
use crate::resource::shared::changes::originals::LARGEST;
use crate::resource::shared::changes::put_script::build_put_script;
use crate::resource::shared::path::{self, PathState, PathType};
use crate::resource::shared::*;
use suil_base::core::shell;

impl FileResource {
    /// Compares the file with the state of its path. Fails if the path cannot become this file.
    pub fn compare_found(
        &self,
        state: &PathState,
        facts: &Facts,
        effects: &PlannedEffects,
        force: bool,
    ) -> ChangeResult {
        if !self.present {
            return self.remove(state, effects);
        }
        if self.replaces_link && state.kind == PathType::Link {
            return self.replace_link(state, facts, effects);
        }

        path::reject_stray_link(self, state)?;
        let (kind, _) = state.follow_links();
        if !matches!(kind, PathType::File | PathType::Missing) {
            return Err(path::wrong_type_problem(self, &state.kind, kind));
        }
        if self.keep && !state.is_missing() {
            return Ok(Vec::new());
        }
        // A file with a secret that gets a new group also needs a mode that lets this group read it.
        if let Some(access) = self.access.admit_new_group(state) {
            return FileResource { access, ..self.clone() }.compare_found(state, facts, effects, force);
        }

        let is_written = state.is_missing() || self.content_differs(state) || (force && self.content.is_some());
        if !is_written && !force && self.access.differs(state).is_empty() {
            return Ok(Vec::new());
        }

        let real = path::resolve_links(self, &self.path, state)?;
        let parent_note = path::check_parent(self, &self.path, facts, effects)?;
        let mut change = if state.is_missing() {
            self.create(state, real, facts, effects)
        } else if is_written {
            self.write(state, real, self.access.differs(state))
        } else {
            self.access.build_change(&self.path, real, state)
        };

        // `judged_then` is a line in the plan about a check that is only possible when the operation runs.
        change.judged_then = if is_written { parent_note.or(self.describe_content_check(facts)) } else { parent_note };
        change.guards_access = state.is_access_path(&self.path);
        change.brings = vec![Effect::Path(self.path.clone())];
        if self.path.contains("/systemd/system/") {
            change.brings.extend(self.path.rsplit('/').next().map(|unit| Effect::Unit(unit.to_owned())));
        }
        if is_written && self.replaces_link && self.content.is_some() {
            change.preparation = allow_replacing_link(real);
        }
        Ok(vec![change])
    }

    /// Writes a file that is missing now. An earlier operation may bring one before that.
    fn create(&self, state: &PathState, real: &str, facts: &Facts, effects: &PlannedEffects) -> ResourceChange {
        let is_brought = effects.may_bring_file(&self.path);
        let replaces_brought_file = is_brought && self.content.is_some() && !self.keep;

        let keeps_undeclared_access = !self.access.whole;
        let mut change = if replaces_brought_file && keeps_undeclared_access {
            self.inherit_access(self.write(state, real, self.access.given()), real)
        } else {
            self.write(state, real, self.access.new_attributes(state))
        };
        if replaces_brought_file {
            // If the package brings a symlink, the link itself is replaced, because the plan has not named its target.
            change.preparation = allow_replacing_link(real);
            if self.is_named_after_new_package(effects) {
                change.remarks.push(("note", "may replace the package's file".to_owned()));
            }
        }
        if self.access.lacks_reader() {
            give_to_folder_owner(&mut change, real, state, facts);
        }

        // A new home gets files from /etc/skel.
        let may_exist = is_brought || effects.may_bring_skeleton(&self.path);
        if may_exist { self.spare_brought_file(change, real) } else { change }
    }

    /// Lets the node choose the access, since only the node finds out whether there is a file whose access stays.
    fn inherit_access(&self, mut change: ResourceChange, real: &str) -> ResourceChange {
        let new_mode = self.access.default_mode;
        let (mode_line, path, given) = (format_new_mode(new_mode), shell::quote(real), self.access.format_given());
        let choice = format!("{mode_line}choose_access {path} {given}\n");
        // The shell function `choose_access` sets these variables.
        let access = r#""$given_owner" "$given_group" "$given_mode""#;
        change.action.code =
            ActionCode::Script(build_put_script(real, access, self.validate.as_deref(), Some(&choice)));

        if self.access.mode.is_none() && new_mode != USUAL_FILE_MODE {
            change.remarks.push(("mode", format!("{}, unless the file exists by then", Mode(new_mode))));
        }
        change
    }

    /// The line of the plan for a new content: it changes no setting, or a command will check it.
    fn describe_content_check(&self, facts: &Facts) -> Option<ChangeNote> {
        let test = self.request_unchanged_test().and_then(|request| facts.read::<TestFact>(&request).ok());
        if test.is_some_and(|test| test.has_passed()) {
            return Some(ChangeNote::Advice("no setting changes: all have these values already".to_owned()));
        }
        self.validate.as_deref().map(ChangeNote::validated_by)
    }

    /// True if the plan installs a package NAME, and a user declares a path such as /etc/NAME.conf or
    /// /etc/NAME/NAME.conf.
    fn is_named_after_new_package(&self, effects: &PlannedEffects) -> bool {
        let Some(in_etc) = self.path.strip_prefix("/etc/") else { return false };
        let is_drop_in = [".d/", "-available/", "-enabled/"].iter().any(|folder| in_etc.contains(folder));
        let name = in_etc.trim_start_matches("default/").split(['/', '.']).next().unwrap_or(in_etc);

        let has_name = |effect: &Effect| match effect {
            Effect::NewPackage(package) => package == name || package.split('-').next() == Some(name),
            _ => false,
        };
        let is_from_stock_module = self.place().is_some_and(is_stock_place);
        !is_drop_in && !is_from_stock_module && effects.brought.iter().any(has_name)
    }

    /// Plans the file as if its path were missing, and then turns that into the replacement of the symlink.
    fn replace_link(&self, link: &PathState, facts: &Facts, effects: &PlannedEffects) -> ChangeResult {
        let nothing = PathState { other_links: link.other_links, me: link.me.clone(), ..PathState::default() };
        let file = FileResource { keep: false, write_verb: "replace the symlink".to_owned(), ..self.clone() };

        let force = false;
        let mut changes = file.compare_found(&nothing, facts, effects, force)?;
        for change in &mut changes {
            change.verb = OperationVerb::Change;
            change.diff.attributes.insert(0, AttributeDiff::new("target", link.target.as_deref(), None));
            change.guards_access |= link.is_access_path(&self.path);
            // No content is replaced, so an undo needs only the symlink.
            change.replaces.clear();
            change.undo = Undo::saves([NodeState::Entry(self.path.clone())]);
        }
        Ok(changes)
    }

    fn content_differs(&self, state: &PathState) -> bool {
        match &self.sha256 {
            None => state.is_missing(),
            Some(wanted) => state.sha256.as_ref() != Some(wanted) && !self.has_same_json_values(state),
        }
    }

    fn has_same_json_values(&self, state: &PathState) -> bool {
        let (Some(FileContent::Bytes(wanted)), Some(old)) = (&self.content, &state.content) else { return false };
        let parse = |bytes: &[u8]| std::str::from_utf8(bytes).ok().and_then(|text| PlainValue::from_json(text).ok());
        self.is_json && parse(wanted).is_some_and(|wanted| parse(old) == Some(wanted))
    }

    /// The change that uploads the content. `attributes` are the differences of the access, for the plan.
    fn write(&self, state: &PathState, real: &str, mut attributes: Vec<AttributeDiff>) -> ResourceChange {
        let is_new = state.is_missing();
        let differs = self.content_differs(state);
        let empty = FileContent::Bytes([].into());
        let content = self.content.as_ref().unwrap_or(&empty);
        let text = if self.shown && differs { diff_text(state, content) } else { None };
        if text.is_none() && differs {
            let before = state.sha256.as_ref().map(|sha256| format_digest(state.size, sha256));
            let after = format_digest(content.size(), &content.sha256());
            attributes.insert(0, AttributeDiff::new("content", before.as_deref(), Some(&after)));
        }

        let mut change = ResourceChange {
            verb: if is_new { OperationVerb::Create } else { OperationVerb::Change },
            title: format!("{} {}{}", self.write_verb, self.path, state.format_through(&self.path)),
            diff: ResourceDiff { attributes, text },
            remarks: state.describe_hard_links(),
            // Without a digest, nothing shows that the content stays the same.
            replaces: Vec::from_iter((differs || self.sha256.is_none()).then(|| self.to_replaced_file(state))),
            ..ResourceChange::default()
        };
        let backup = if differs && !is_new { self.plan_backup(&mut change, real, state) } else { None };
        // If the content of a large file stays the same, an undo needs no copy of it.
        if !differs && state.size > LONGEST_SHOWN_TEXT {
            change.undo.states.push(NodeState::Access(self.path.clone()));
        } else {
            change.undo.states.extend(NodeState::from_file(&self.to_replaced_file(state)));
        }

        let access = self.access.script_arguments(state, (!is_new).then_some(state.follow_links().1));
        let code = match (self.validate.as_deref(), backup.as_deref()) {
            (None, None) => ActionCode::WriteFile { path: real.to_owned(), access },
            (validate, backup) => ActionCode::Script(build_put_script(real, &access, validate, backup)),
        };
        ResourceChange { action: OperationAction::from(code).with_upload(content.clone(), Some(real)), ..change }
    }

    fn to_replaced_file(&self, state: &PathState) -> ReplacedFile {
        match self.backup {
            // With `backup: no`, the node does not keep the original.
            Some(false) => ReplacedFile::new(&self.path, FoundFile::Unwanted),
            _ => ReplacedFile::with_state(&self.path, state),
        }
    }

    /// Leaves the content of a file that an earlier operation brings, unless suil owns the content.
    fn spare_brought_file(&self, mut change: ResourceChange, real: &str) -> ResourceChange {
        let path = shell::quote(real);
        if self.keep {
            change.guard = Some(CommandGuard::only_if(&format!("[ ! -e {path} ]"), "the file exists"));
        } else if self.content.is_none() {
            let set = format!("set_given_access {path} {}", self.access.format_given());
            change.action.surround(&format!("if [ -e {path} ]; then\n{set}\nexit\nfi\n"), "");
        } else {
            return change;
        }
        ResourceChange { replaces: Vec::new(), undo: Undo::saves([NodeState::Access(self.path.clone())]), ..change }
    }

    fn remove(&self, state: &PathState, effects: &PlannedEffects) -> ChangeResult {
        match state.kind {
            PathType::Missing => {
                return Ok(path::build_expected_removal(&self.path, effects, path::RemovalCommand::File));
            }
            PathType::File | PathType::Link => {}
            ref other => return Err(path::wrong_type_problem(self, &state.kind, other)),
        }

        let mut change = path::build_removal(&self.path, state, path::RemovalCommand::File);
        let real = state.real.as_deref().unwrap_or(&self.path);
        if state.kind == PathType::File
            && let Some(script) = self.plan_backup(&mut change, real, state)
        {
            change.action.surround(&script, "");
        }
        change.replaces.iter_mut().for_each(|file| *file = self.to_replaced_file(state));
        Ok(vec![change])
    }

    /// With `backup: yes`, adds the dated copy to the diff and the undo, and returns the script that makes the copy.
    fn plan_backup(&self, change: &mut ResourceChange, real: &str, state: &PathState) -> Option<String> {
        if self.backup != Some(true) {
            return None;
        }

        // The `~` at the end keeps other programs from reading the copy.
        let time = state.changed_at.and_then(|time| chrono::DateTime::from_timestamp(time, 0));
        let copy =
            format!("{real}{}~", time.map(|time| time.format(".%Y%m%dT%H%M%SZ").to_string()).unwrap_or_default());
        change.diff.add("backup", None, Some(&copy));
        // An undo removes the copy, unless the file is too large for the journal.
        change.undo.states.extend((state.size <= LARGEST).then(|| NodeState::Entry(copy.clone())));

        // If the group or others lose the right to read the file, they must not read its copy either.
        let narrowed_mode =
            self.access.mode.zip(state.follow_links().1.mode).filter(|(new, old)| old & !new & 0o044 != 0);
        let mode = narrowed_mode.map(|(new, old)| format!(" {:o}", old & (new | 0o700))).unwrap_or_default();
        Some(format!("(back_up_file {}{mode})\n", shell::join([real, &copy])))
    }
}

/// The line of shell code that lets `put_file` replace a symlink at `path`, which it otherwise refuses.
fn allow_replacing_link(path: &str) -> String {
    format!("put_replaced_link={}\n", shell::quote(path))
}

/// The diff of two texts, if both can be shown.
fn diff_text(state: &PathState, content: &FileContent) -> Option<TextDiff> {
    let FileContent::Bytes(after) = content else { return None };
    let before = if state.is_missing() { &[] } else { state.content.as_deref()? };
    if after.len() as u64 > LONGEST_SHOWN_TEXT {
        return None;
    }
    Some(TextDiff { before: decode_text(before)?, after: decode_text(after)?, ..TextDiff::default() })
}

fn format_digest(size: u64, sha256: &str) -> String {
    format!("{size} bytes, sha256 {sha256:.12}")
}

//! Compares a file with the state of its path, and builds the changes that write it, set its access or remove it.

use super::ChangeResult;
use super::file::{FileResource, SHOWN, decode_text};
use super::file_access::{format_new_mode, give_to_folder_owner};
use crate::resource::shared::changes::originals::LARGEST;
use crate::resource::shared::changes::put_script::build_put_script;
use crate::resource::shared::path::{self, PathState, PathType};
use crate::resource::shared::*;
use suil_base::core::shell;

impl FileResource {
    /// Compares the file with the state of its path.
    ///
    /// # Errors
    /// The path cannot become this file.
    pub fn compare_found(
        &self,
        found: &PathState,
        facts: &Facts,
        effects: &PlannedEffects,
        force: bool,
    ) -> ChangeResult {
        if !self.present {
            return self.remove(found, effects);
        }
        if self.replaces_link && found.kind == PathType::Link {
            return self.replace_link(found, facts, effects);
        }

        path::reject_stray_link(self, found)?;
        let (kind, _) = found.follow_links();
        if !matches!(kind, PathType::File | PathType::Missing) {
            return Err(path::wrong_type_problem(self, &found.kind, kind));
        }
        if self.keep && !found.is_missing() {
            return Ok(Vec::new());
        }
        if let Some(access) = self.access.admit_new_group(found) {
            return FileResource { access, ..self.clone() }.compare_found(found, facts, effects, force);
        }

        let is_written = found.is_missing() || self.content_differs(found) || force && self.content.is_some();
        if !is_written && !force && self.access.differs(found).is_empty() {
            return Ok(Vec::new());
        }

        let real = path::resolve_links(self, &self.path, found)?;
        let parent_note = path::check_parent(self, &self.path, facts, effects)?;
        let mut change = if found.is_missing() {
            self.create(found, real, facts, effects)
        } else if is_written {
            self.write(found, real, self.access.differs(found))
        } else {
            self.access.build_change(&self.path, real, found)
        };

        change.judged_then = parent_note.or(self.describe_content_check(facts).filter(|_| is_written));
        change.guards_access = found.is_access_path(&self.path);
        change.brings = self.effects();
        if is_written && self.replaces_link && self.content.is_some() {
            change.preparation = allow_replacing_link(real);
        }
        Ok(vec![change])
    }

    /// Writes a file that is missing now. An earlier operation may bring one before that.
    fn create(&self, found: &PathState, real: &str, facts: &Facts, effects: &PlannedEffects) -> ResourceChange {
        let is_brought = effects.may_bring_file(&self.path);
        let replaces_brought_file = is_brought && self.content.is_some() && !self.keep;

        let mut change = if replaces_brought_file && !self.access.whole {
            self.inherit_access(self.write(found, real, self.access.given()), real)
        } else {
            self.write(found, real, self.access.new_attributes(found))
        };
        if replaces_brought_file {
            // The plan has promised a new file, and has not named the target of a link that a package brings.
            change.preparation = allow_replacing_link(real);
            if self.is_named_after_new_package(effects) {
                change.remarks.push(("note", "may replace the package's file".to_owned()));
            }
        }
        if self.access.lacks_reader() {
            give_to_folder_owner(&mut change, real, found, facts);
        }

        let may_exist = is_brought || effects.may_bring_skeleton(&self.path);
        if may_exist { self.spare_brought_file(change, real) } else { change }
    }

    /// Lets the node choose the access, since only the node finds out whether there is a file whose access stays.
    fn inherit_access(&self, mut change: ResourceChange, real: &str) -> ResourceChange {
        let new_mode = self.access.default_mode;
        let choice = format!(
            "{}choose_access {} {}\n",
            format_new_mode(new_mode),
            shell::quote(real),
            self.access.format_given()
        );
        let access = r#""$given_owner" "$given_group" "$given_mode""#;
        change.action.code =
            ActionCode::Script(build_put_script(real, access, self.validate.as_deref(), Some(&choice)));

        if self.access.mode.is_none() && new_mode != 0o644 {
            change.remarks.push(("mode", format!("{}, unless the file exists by then", Mode(new_mode))));
        }
        change
    }

    /// The note of a new content: it changes no setting, or a command will check it.
    fn describe_content_check(&self, facts: &Facts) -> Option<ChangeNote> {
        let test = self.request_unchanged_test().and_then(|request| facts.read::<TestFact>(&request).ok());
        if test.is_some_and(|test| test.has_passed()) {
            return Some(ChangeNote::Advice("no setting changes: all have these values already".to_owned()));
        }
        self.validate.as_deref().map(ChangeNote::validated_by)
    }

    /// True for a path such as /etc/NAME.conf or /etc/NAME/NAME.conf. Folders such as `conf.d` are for the user's own files.
    fn is_named_after_new_package(&self, effects: &PlannedEffects) -> bool {
        let Some(rest) = self.path.strip_prefix("/etc/").filter(|_| !self.place().is_some_and(is_stock_place)) else {
            return false;
        };
        let name = rest.trim_start_matches("default/").split(['/', '.']).next().unwrap_or(rest);

        let is_of_name = |effect: &Effect| matches!(effect, Effect::NewPackage(package) if package.split('-').next() == Some(name) || package == name);
        !rest.contains(".d/")
            && !rest.contains("-available/")
            && !rest.contains("-enabled/")
            && effects.brought.iter().any(is_of_name)
    }

    fn replace_link(&self, link: &PathState, facts: &Facts, effects: &PlannedEffects) -> ChangeResult {
        let nothing = PathState { other_links: link.other_links, me: link.me.clone(), ..PathState::default() };
        let file = FileResource { keep: false, write_words: "replace the symlink".to_owned(), ..self.clone() };

        let mut changes = file.compare_found(&nothing, facts, effects, false)?;
        for change in &mut changes {
            change.verb = OperationVerb::Change;
            change.diff.attributes.insert(0, AttributeDiff::new("target", link.target.as_deref(), None));
            change.guards_access |= link.is_access_path(&self.path);
            change.replaces.clear();
            change.undo = Undo::saves([NodeState::Entry(self.path.clone())]);
        }
        Ok(changes)
    }

    fn content_differs(&self, found: &PathState) -> bool {
        match &self.sha256 {
            None => found.is_missing(),
            Some(wanted) => found.sha256.as_ref() != Some(wanted) && !self.has_same_values(found),
        }
    }

    fn has_same_values(&self, found: &PathState) -> bool {
        let (true, Some(FileContent::Bytes(wanted)), Some(found)) = (self.is_json, &self.content, &found.content)
        else {
            return false;
        };
        let parse = |bytes: &[u8]| std::str::from_utf8(bytes).ok().and_then(|text| PlainValue::from_json(text).ok());
        parse(wanted).is_some_and(|wanted| parse(found).as_ref() == Some(&wanted))
    }

    fn write(&self, found: &PathState, real: &str, mut attributes: Vec<AttributeDiff>) -> ResourceChange {
        let is_new = found.is_missing();
        let differs = self.content_differs(found);
        let empty = FileContent::Bytes([].into());
        let content = self.content.as_ref().unwrap_or(&empty);
        let text = if self.shown && differs { diff_text(found, content) } else { None };
        if text.is_none() && differs {
            let before = found.sha256.as_ref().map(|sha256| format_digest(found.size, sha256));
            let after = format_digest(content.size(), &content.sha256());
            attributes.insert(0, AttributeDiff::new("content", before.as_deref(), Some(&after)));
        }

        let backup = self.build_backup(real, found).filter(|_| differs && !is_new);
        attributes.extend(backup.iter().map(|(_, attribute)| attribute.clone()));
        let backup_state = backup.as_ref().and_then(|(_, attribute)| build_backup_state(attribute, found));
        let state = if !differs && found.size > SHOWN {
            Some(NodeState::Access(self.path.clone()))
        } else {
            NodeState::from_file(&self.to_replaced_file(found))
        };

        let access = self.access.script_arguments(found, (!is_new).then_some(found.follow_links().1));
        let code = match (self.validate.as_deref(), backup.map(|(script, _)| script)) {
            (None, None) => ActionCode::WriteFile { path: real.to_owned(), access },
            (validate, backup) => ActionCode::Script(build_put_script(real, &access, validate, backup.as_deref())),
        };
        ResourceChange {
            verb: if is_new { OperationVerb::Create } else { OperationVerb::Change },
            title: format!("{} {}{}", self.write_words, self.path, found.format_through(&self.path)),
            diff: ResourceDiff { attributes, text },
            action: OperationAction::from(code).with_upload(content.clone(), Some(real)),
            remarks: found.describe_hard_links(),
            undo: Undo::saves(backup_state.into_iter().chain(state)),
            // Without a digest, nothing shows that the content stays the same.
            replaces: Vec::from_iter((differs || self.sha256.is_none()).then(|| self.to_replaced_file(found))),
            ..ResourceChange::default()
        }
    }

    fn to_replaced_file(&self, found: &PathState) -> ReplacedFile {
        match self.backup {
            Some(false) => ReplacedFile::new(&self.path, FoundFile::Unwanted),
            _ => ReplacedFile::with_state(&self.path, found),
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

    fn remove(&self, found: &PathState, effects: &PlannedEffects) -> ChangeResult {
        match found.kind {
            PathType::Missing => {
                return Ok(path::build_expected_removal(&self.path, effects, path::RemovalCommand::File));
            }
            PathType::File | PathType::Link => {}
            ref other => return Err(path::wrong_type_problem(self, &found.kind, other)),
        }

        let mut change = path::build_removal(&self.path, found, path::RemovalCommand::File);
        let real = found.real.as_deref().unwrap_or(&self.path);
        if let Some((script, attribute)) = self.build_backup(real, found).filter(|_| found.kind == PathType::File) {
            change.action.surround(&script, "");
            change.undo.states.extend(build_backup_state(&attribute, found));
            change.diff.attributes.push(attribute);
        }
        change.replaces.iter_mut().for_each(|file| *file = self.to_replaced_file(found));
        Ok(vec![change])
    }

    /// The script that copies the present file, and the path of the copy for the plan. The `~` at its end keeps other
    /// programs from reading it.
    fn build_backup(&self, real: &str, found: &PathState) -> Option<(String, AttributeDiff)> {
        let time = found.changed_at.and_then(|time| chrono::DateTime::from_timestamp(time, 0));
        let time = time.map(|time| time.format(".%Y%m%dT%H%M%SZ").to_string()).unwrap_or_default();
        let copy = format!("{real}{time}~");
        // The copy may hold the secret for which the file is closed to others now.
        let closed = self.access.mode.zip(found.follow_links().1.mode).filter(|(new, old)| old & !new & 0o044 != 0);
        let mode = closed.map(|(new, old)| format!(" {:o}", old & (new | 0o700))).unwrap_or_default();
        let script = format!("(back_up_file {} {}{mode})\n", shell::quote(real), shell::quote(&copy));
        let attribute = AttributeDiff::new("backup", None, Some(&copy));
        (self.backup == Some(true)).then_some((script, attribute))
    }

    fn effects(&self) -> Vec<Effect> {
        let path = self.path.as_str();
        let mut brings = vec![Effect::Path(path.to_owned())];
        if path.contains("/systemd/system/")
            && let Some(unit) = path.rsplit('/').next()
        {
            brings.push(Effect::Unit(unit.to_owned()));
        }
        brings
    }
}

fn allow_replacing_link(path: &str) -> String {
    format!("put_replaced_link={}\n", shell::quote(path))
}

/// An undo removes the backup, unless the file is too large for the journal.
fn build_backup_state(backup: &AttributeDiff, found: &PathState) -> Option<NodeState> {
    backup.after.clone().filter(|_| found.size <= LARGEST).map(NodeState::Entry)
}

/// The diff of two texts, if both can be shown.
fn diff_text(found: &PathState, content: &FileContent) -> Option<TextDiff> {
    let FileContent::Bytes(after) = content else { return None };
    let before = if found.is_missing() { &[] } else { found.content.as_deref()? };
    if after.len() as u64 > SHOWN {
        return None;
    }
    Some(TextDiff { before: decode_text(before)?, after: decode_text(after)?, ..TextDiff::default() })
}

fn format_digest(size: u64, sha256: &str) -> String {
    format!("{size} bytes, sha256 {}", sha256.get(..12).unwrap_or(sha256))
}

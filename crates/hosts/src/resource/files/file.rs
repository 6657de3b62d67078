//! `file`: content, owner, group and mode of a regular file.

use super::copied_file;
use super::file_access::{DesiredAccess, format_new_mode, give_to_folder_owner};
use super::kept_lines::KeptLines;
use super::path::{self, ContentDetail, PathState, PathType};
use crate::resource::AttributeType::{Code, Flag, Text};
use crate::resource::commands::command;
use crate::resource::originals::LARGEST;
use crate::resource::*;
use suil_base::core::Advice;
use suil_base::core::shell;

pub const KIND: ResourceKind = ResourceKind {
    name: "file",
    purpose: "Manages a file's content, owner and mode.",
    naming: ResourceNaming { placeholder: "PATH", meaning: "the file's absolute path" },
    attributes: ATTRIBUTES,
    build,
    join: None,
    facts: &[],
    footprint: Footprint::of_path,
    tools: &[],
    failure: FailedChange::Unchanged,
    undo: UndoRule::BY_CHANGE,
    removal: Some(RemovalRule::by_ensure(RemovalTurn::Files, RemovalGuard::ForeignContent)),
    mount_order: MountOrder::ByPath,
};

const ATTRIBUTES: &[Attribute] = &[
    Attribute::CONTENT,
    Text.named("source", "a file to copy: its name in `files/`, or an absolute path on the node"),
    Attribute::TEMPLATE,
    Attribute::OWNER,
    Attribute::GROUP,
    Attribute::FILE_MODE,
    Attribute::ensure("`absent` removes the file"),
    Attribute::VALIDATE,
    Code.named(
        "unchanged_if",
        "a command that succeeds if the new file changes no effective setting, which the plan then notes",
    )
    .for_stock_modules(),
    Flag.named("diff", "`no` hides the content in plans").defaults_to("yes"),
    Text.named("compare", "`json` ignores the layout and the order of keys when suil compares the content")
        .one_of(&["bytes", "json"]),
    Flag.named("keep", "`yes` writes the content only if the file is missing").defaults_to("no"),
    Text.named("keep_lines", "a regular expression for lines to carry over from a hand-written file")
        .for_stock_modules(),
    Flag.named("backup", "`yes` keeps a dated copy at each change; `no` does not even keep the original")
        .if_omitted("only the original is kept"),
    Flag.named("replace_link", "`yes` replaces a symlink at this path, instead of writing to its target")
        .defaults_to("no"),
    Flag.named(
        "or_directory",
        "`yes` also accepts a folder at this path, which `ensure: absent` deletes with its contents",
    )
    .defaults_to("no")
    .for_stock_modules(),
];

/// Longer texts are not shown as a diff. `files/facts/path.sh` has the same limit.
const SHOWN: u64 = 64 * 1024;

/// A file that suil owns as a whole. `cron` and `sudoer` are such files with a fixed path and format.
#[derive(Clone, Debug)]
pub struct FileResource {
    pub kind: &'static str,
    pub common: CommonAttributes,
    pub path: String,
    /// `None`: any content is accepted, as long as the file exists.
    pub content: Option<FileContent>,
    pub sha256: Option<String>,
    pub access: DesiredAccess,
    pub present: bool,
    pub validate: Option<String>,
    /// Succeeds if the content changes no setting that is in force. Then the plan says so.
    pub unchanged_if: Option<String>,
    pub shown: bool,
    /// Write the file only if it does not exist.
    pub keep: bool,
    pub kept_lines: Option<KeptLines>,
    /// True: a copy beside each file that is replaced or removed. False: not even the original is kept.
    pub backup: Option<bool>,
    /// True if the file takes the place of a symlink at its path. Otherwise the target of the symlink is written.
    pub replaces_link: bool,
    /// Takes its place if the path is a folder.
    pub directory: Option<Arc<dyn Resource>>,
    /// True if a content with the same values as JSON counts as equal, in any order and layout.
    pub is_json: bool,
    /// The words before the path in the title of a change of the content.
    pub write_words: String,
}

fn build(from: &ResourceAttributes<'_>) -> Result<Arc<dyn Resource>, Problem> {
    let path = from.absolute_path("path", from.name)?;
    if path == "/" {
        return Err(from.problem("`/` cannot be a file").expected("expected the path of a file"));
    }
    // An absolute path is on the node.
    let copied = from.text("source")?.filter(|source| from.content.is_none() && source.starts_with('/'));
    let content = match (&from.content, from.text("content")?) {
        _ if copied.is_some() => None,
        (Some(content), _) => Some(content.clone()),
        (None, Some(text)) => Some(FileContent::Bytes(text.into_bytes().into())),
        (None, None) => match ["source", "template"].into_iter().find(|key| from.value(key).is_some()) {
            Some(key) => return Err(from.attribute_problem(key, "was not found")),
            None => None,
        },
    };
    let present = from.present()?;
    let has_content = content.is_some() || copied.is_some();
    if !present && has_content {
        return Err(from.problem("it is absent, but has a content").expected("expected one of the two"));
    }
    let keep = from.boolean("keep")?.unwrap_or(false);
    if !present && keep {
        return Err(from.problem("it is absent, but `keep` is set").expected("expected one of the two"));
    }
    let replaces_link = from.boolean("replace_link")?.unwrap_or(false);
    if replaces_link && content.is_none() {
        return Err(from
            .attribute_problem("replace_link", "needs a content")
            .expected("expected `content`, `template`, or a `source` in the module"));
    }
    let accepts_directory = from.boolean("or_directory")?.unwrap_or(false);
    if accepts_directory && has_content {
        return Err(from
            .attribute_problem("or_directory", "is set, but a folder has no content")
            .expected("expected one of the two"));
    }
    let validate = from.text("validate")?;
    if validate.as_ref().is_some_and(|command| !command.contains("%s")) {
        return Err(from
            .attribute_problem("validate", "does not contain `%s`")
            .expected("expected a command with `%s` for the path of the staged file"));
    }
    let file = FileResource {
        sha256: content.as_ref().map(FileContent::sha256),
        kept_lines: KeptLines::read(from, content.as_ref())?,
        access: DesiredAccess::read(from, from.secrets.choose_file_mode(from.value("group").is_some()), has_content)?,
        content,
        present,
        validate,
        unchanged_if: from.text("unchanged_if")?,
        shown: from.boolean("diff")?.unwrap_or(true),
        keep,
        backup: from.boolean("backup")?,
        replaces_link,
        directory: if accepts_directory { super::directory::build_instead_of_file(from, &path)? } else { None },
        is_json: from.choice("compare")? == "json",
        common: from.common(path.clone())?,
        kind: "file",
        write_words: "write".to_owned(),
        path,
    };
    match copied {
        Some(source) => copied_file::build(from, &source, file),
        None => Ok(Arc::new(file)),
    }
}

impl Resource for FileResource {
    fn kind(&self) -> &'static str {
        self.kind
    }

    fn name(&self) -> &str {
        &self.common.name
    }

    fn place(&self) -> Option<Place> {
        self.common.place
    }

    fn needs(&self) -> Vec<ResourceId> {
        self.common.needs.clone()
    }

    fn declaration(&self) -> &ResourceDeclaration {
        &self.common.declaration
    }

    fn requests(&self) -> Vec<FactRequest> {
        let folder = path::request_path(path::parent_folder(&self.path), ContentDetail::Nothing);
        let of_directory = self.directory.iter().flat_map(|directory| directory.requests());
        [self.request(), folder].into_iter().chain(self.request_effect()).chain(of_directory).collect()
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = PlainValue::map();
        wanted.set("path", &self.path);
        wanted.set("ensure", if self.present { "present" } else { "absent" });
        if self.present {
            wanted.set("sha256", self.sha256.clone());
            self.access.wanted(&mut wanted);
        }
        if self.keep {
            wanted.set("keep", true);
        }
        if self.replaces_link {
            wanted.set("replace_link", true);
        }
        if self.directory.is_some() {
            wanted.set("or_directory", true);
        }
        wanted
    }

    fn texts(&self) -> Vec<(String, String)> {
        let text = match &self.content {
            Some(FileContent::Bytes(bytes)) if self.shown && bytes.len() as u64 <= SHOWN => decode_text(bytes),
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

        let found =
            PathState::read(facts, &self.request()).map_err(|words| path::unknown_state_problem(self, &words))?;
        match self.insert_kept_lines(found.content.as_deref()) {
            Some(_) if found.content.is_none() && found.size > 0 => {
                Err(path::unknown_state_problem(self, "the file is too large for `keep_lines`"))
            }
            Some(content) => {
                let whole = FileResource { sha256: Some(content.sha256()), content: Some(content), ..self.clone() };
                whole.compare_found(&found, facts, effects, force)
            }
            None => self.compare_found(&found, facts, effects, force),
        }
    }

    fn spare_existing_access(&self) -> Option<Arc<dyn Resource>> {
        Some(Arc::new(self.limit_access()?))
    }

    fn explain_drift(&self, rest: &ResourceChange, node: &str, is_done: bool) -> Option<DriftAdvice> {
        // suil wrote the whole file, so it was changed afterwards.
        let path = (is_done && !rest.action.uploads.is_empty()).then_some(&self.path)?;
        let help = Advice::for_node(node)
            .repeat_after(format!("find the module command or the program on `{node}` that writes {path}, then "));
        Some(DriftAdvice { note: Some(format!("{path} was changed after this run wrote it")), help })
    }

    fn claim(&self) -> Option<(&str, PathClaim)> {
        let whole = self.content.is_some() && !self.keep || !self.present;
        Some((&self.path, if whole { PathClaim::Whole } else { PathClaim::Access }))
    }

    fn simulate(&self, facts: &mut Facts) {
        if let Some(directory) = self.choose_directory(facts) {
            return directory.simulate(facts);
        }

        path::simulate_path(facts, &self.path, &self.request(), |fields| {
            if !self.present {
                *fields = path::build_missing_fields(fields);
                return;
            }
            if self.replaces_link && fields.bytes("type") == Some(b"link") {
                *fields = path::build_missing_fields(fields);
            }
            let made = path::is_missing(fields);
            if self.keep && !made {
                return;
            }
            let prefix = path::simulate_type(fields, "file");
            if let Some(content) = self.insert_kept_lines(fields.bytes("content")).as_ref().or(self.content.as_ref()) {
                path::simulate_content(fields, prefix, content);
            } else if fields.bytes("sha256").is_none() {
                path::simulate_content(fields, prefix, &FileContent::Bytes([].into()));
            }
            self.access.simulate(fields, prefix, made);
        });
    }
}

impl FileResource {
    /// A removal takes a symlink itself, and whatever an earlier operation brings. Owner and mode apply to a symlink's target.
    fn choose_directory(&self, facts: &Facts) -> Option<&Arc<dyn Resource>> {
        let directory = self.directory.as_ref()?;
        let found = PathState::read(facts, &self.request()).ok()?;
        let is_chosen = if self.present {
            matches!(found.follow_links().0, PathType::Directory)
        } else {
            matches!(found.kind, PathType::Directory | PathType::Missing)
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
            write_words: "write".to_owned(),
        }
    }

    /// The file with [`DesiredAccess::limit_to_given`].
    pub fn limit_access(&self) -> Option<FileResource> {
        let has_secret = self.common.declaration.secrets.has_secret_of_data();
        self.access.limit_to_given(has_secret).map(|access| FileResource { access, ..self.clone() })
    }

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
    ) -> Result<Vec<ResourceChange>, Problem> {
        if !self.present {
            return self.remove(found, effects);
        }
        if self.replaces_link && found.kind == PathType::Link {
            return self.replace_link(found, facts, effects);
        }
        path::reject_stray_link(self, found)?;
        let (kind, there) = found.follow_links();
        match kind {
            PathType::File | PathType::Missing => {}
            other => return Err(path::wrong_type_problem(self, &found.kind, other)),
        }
        let fresh = *kind == PathType::Missing;
        if self.keep && !fresh {
            return Ok(Vec::new());
        }
        if let Some(access) = self.access.admit_new_group(found) {
            return FileResource { access, ..self.clone() }.compare_found(found, facts, effects, force);
        }
        let content = self.content_differs(found, fresh);
        let is_brought = fresh && effects.may_bring_file(&self.path);
        // Only the node finds out whether there is a file whose access stays.
        let inherits_access = is_brought && !self.access.whole && self.content.is_some() && !self.keep;
        let attributes = match fresh {
            true if inherits_access => self.access.given(),
            true => self.access.new_attributes(found),
            false => self.access.differs(found, there),
        };
        if !fresh && !content && attributes.is_empty() && !force {
            return Ok(Vec::new());
        }
        let real = path::resolve_links(self, &self.path, found)?;
        let mut judged = path::check_parent(self, &self.path, facts, effects)?;
        let change = if fresh || content || (force && self.content.is_some()) {
            judged = judged.or_else(|| self.find_same_effect(facts).map(ChangeNote::Advice));
            judged = judged.or_else(|| self.validate.as_deref().map(ChangeNote::validated_by));
            let mut change = self.write(found, real, content, attributes);
            if inherits_access {
                let choice = format!(
                    "{}choose_access {} {}\n",
                    format_new_mode(self.access.default_mode),
                    shell::quote(real),
                    self.access.format_given()
                );
                let access = r#""$given_owner" "$given_group" "$given_mode""#;
                change.action.code =
                    ActionCode::Script(build_put_script(real, access, self.validate.as_deref(), Some(&choice)));
            }
            if inherits_access && self.access.mode.is_none() && self.access.default_mode != 0o644 {
                let mode = format!("{}, unless the file exists by then", path::format_mode(self.access.default_mode));
                change.remarks.push(("mode", mode));
            }
            if is_brought && self.content.is_some() && !self.keep && self.is_named_after_new_package(effects) {
                change.remarks.push(("note", "may replace the package's file".to_owned()));
            }
            if fresh && self.access.lacks_reader() {
                give_to_folder_owner(&mut change, real, found, facts);
            }
            // The plan has promised a new file, and has not named the target of a link that a package brings.
            if self.content.is_some() && (self.replaces_link || is_brought && !self.keep) {
                change.preparation = format!("put_replaced_link={}\n", shell::quote(real));
            }
            let may_exist = is_brought || fresh && effects.may_bring_skeleton(&self.path);
            if may_exist { self.spare_brought_file(change, real) } else { change }
        } else {
            ResourceChange {
                verb: OperationVerb::Change,
                title: format!(
                    "set {} of {}{}",
                    format_attribute_names(&attributes),
                    self.path,
                    found.format_through(&self.path)
                ),
                diff: ResourceDiff { attributes, text: None },
                action: OperationAction::script(format!(
                    "set_access {} {}\n",
                    shell::quote(real),
                    self.access.script_arguments(found, Some(there))
                )),
                undo: Undo::saves([NodeState::Access(self.path.clone())]),
                ..ResourceChange::default()
            }
        };
        Ok(vec![ResourceChange {
            judged_then: judged,
            guards_access: found.is_access_path(&self.path),
            brings: self.effects(),
            ..change
        }])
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

    fn replace_link(
        &self,
        link: &PathState,
        facts: &Facts,
        effects: &PlannedEffects,
    ) -> Result<Vec<ResourceChange>, Problem> {
        let nothing = PathState {
            kind: PathType::Missing,
            real: None,
            stray: None,
            to: None,
            sha256: None,
            content: None,
            ..link.clone()
        };
        let file = FileResource { keep: false, write_words: "replace the symlink".to_owned(), ..self.clone() };

        let mut changes = file.compare_found(&nothing, facts, effects, false)?;
        for change in &mut changes {
            change.verb = OperationVerb::Change;
            change
                .diff
                .attributes
                .insert(0, AttributeDiff { name: "target".to_owned(), before: link.target.clone(), after: None });
            change.guards_access |= link.is_access_path(&self.path);
            change.replaces.clear();
            change.undo = Undo::saves([NodeState::Entry(self.path.clone())]);
        }
        Ok(changes)
    }

    pub fn request(&self) -> FactRequest {
        let want = match &self.sha256 {
            _ if self.keep => ContentDetail::Nothing,
            _ if self.kept_lines.is_some() => ContentDetail::Content,
            None => ContentDetail::Nothing,
            Some(sha256) if self.shown => ContentDetail::Differing(sha256),
            Some(sha256) => ContentDetail::Digest(sha256),
        };
        path::request_path(&self.path, want)
    }

    fn insert_kept_lines(&self, found: Option<&[u8]>) -> Option<FileContent> {
        Some(self.kept_lines.as_ref()?.insert_from(found.unwrap_or_default()))
    }

    fn request_effect(&self) -> Option<FactRequest> {
        self.unchanged_if.as_ref().map(|command| FactRequest::new(command::TEST, [command.as_str()]))
    }

    /// A note for the plan if the new content changes no setting; `None` if it does, or if that is not known.
    fn find_same_effect(&self, facts: &Facts) -> Option<String> {
        let fields = facts.known_fields(&self.request_effect()?).ok()?;
        (fields.text("status").as_deref() == Some("0"))
            .then(|| "no setting changes: all have these values already".to_owned())
    }

    fn content_differs(&self, found: &PathState, fresh: bool) -> bool {
        match &self.sha256 {
            None => fresh,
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

    fn write(
        &self,
        found: &PathState,
        real: &str,
        differs: bool,
        mut attributes: Vec<AttributeDiff>,
    ) -> ResourceChange {
        let (kind, there) = found.follow_links();
        let fresh = *kind == PathType::Missing;
        let empty = FileContent::Bytes([].into());
        let content = self.content.as_ref().unwrap_or(&empty);
        let text = if self.shown && differs { diff_text(found, content, fresh) } else { None };
        if text.is_none() && differs {
            let before = found.sha256.as_ref().map(|sha256| format_digest(found.size, sha256));
            let after = Some(format_digest(content.size(), &content.sha256()));
            attributes.insert(0, AttributeDiff { name: "content".to_owned(), before, after });
        }
        let backup = self.build_backup(real, found).filter(|_| differs && !fresh);
        attributes.extend(backup.iter().map(|(_, attribute)| attribute.clone()));
        let backup_state = backup.as_ref().and_then(|(_, attribute)| build_backup_state(attribute, found));
        let state = match !differs && found.size > SHOWN {
            true => Some(NodeState::Access(self.path.clone())),
            false => NodeState::from_file(&self.to_replaced_file(found)),
        };
        let access = self.access.script_arguments(found, (!fresh).then_some(there));
        let code = match (self.validate.as_deref(), backup.map(|(script, _)| script)) {
            (None, None) => ActionCode::WriteFile { path: real.to_owned(), access },
            (validate, backup) => ActionCode::Script(build_put_script(real, &access, validate, backup.as_deref())),
        };
        ResourceChange {
            verb: if fresh { OperationVerb::Create } else { OperationVerb::Change },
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

    fn remove(&self, found: &PathState, effects: &PlannedEffects) -> Result<Vec<ResourceChange>, Problem> {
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
        let attribute = AttributeDiff { name: "backup".to_owned(), before: None, after: Some(copy) };
        (self.backup == Some(true)).then_some((script, attribute))
    }

    fn effects(&self) -> Vec<Effect> {
        let path = self.path.as_str();
        let mut brings = vec![Effect::Path(path.to_owned())];
        if let (Some(unit), true) = (path.rsplit('/').next(), path.contains("/systemd/system/")) {
            brings.push(Effect::Unit(unit.to_owned()));
        }
        brings
    }
}

/// True for a resource whose digest module code finds in `facts.files`.
pub fn is_reported_file(resource: &dyn Resource) -> bool {
    resource.kind() == KIND.name
}

/// An undo removes the backup, unless the file is too large for the journal.
fn build_backup_state(backup: &AttributeDiff, found: &PathState) -> Option<NodeState> {
    backup.after.clone().filter(|_| found.size <= LARGEST).map(NodeState::Entry)
}

/// The script that replaces `target` with the staged upload `$1`. `before` runs right before that.
pub fn build_put_script(target: &str, access: &str, validate: Option<&str>, before: Option<&str>) -> String {
    let mut script = build_staging_script();
    if let Some(command) = validate {
        script.push_str(&build_validation_script(target, command));
    }
    script.push_str(before.unwrap_or_default());
    script.push_str(&format!("put_file \"$1\" {} {access}\n", shell::quote(target)));
    script
}

/// The first lines of a script with a staged upload. They make sure that the upload is removed, however the script
/// ends.
pub fn build_staging_script() -> String {
    // In bash, a trap that runs within a function sees the arguments of that function, so the path is stored first.
    "staged=$1\ntrap 'rm -f -- \"$staged\"' EXIT\ntrap 'exit 1' HUP INT TERM\n".to_owned()
}

/// Runs `command` on the staged upload, and ends the script if the command fails.
pub fn build_validation_script(target: &str, command: &str) -> String {
    let staged = command.replace("'%s'", "%s").replace("\"%s\"", "%s").replace("%s", "\"$1\"");
    let words = format!("{target} is left as it was: `{command}` refused the new content");
    // A subshell instead of `sh -c`: the command may contain a secret, and all users can read the arguments of
    // processes.
    format!("(\nset +eu\n{staged}\n) >&2 || fail {}\n", shell::quote(&words))
}

/// The diff of two texts, if both can be shown.
fn diff_text(found: &PathState, content: &FileContent, fresh: bool) -> Option<TextDiff> {
    let FileContent::Bytes(after) = content else { return None };
    let before = if fresh { &[] } else { found.content.as_deref()? };
    if after.len() as u64 > SHOWN {
        return None;
    }
    Some(TextDiff { before: decode_text(before)?, after: decode_text(after)?, ..TextDiff::default() })
}

/// The content as text, if it is text.
pub fn decode_text(bytes: &[u8]) -> Option<String> {
    String::from_utf8(bytes.to_vec()).ok().filter(|text| !text.contains('\0'))
}

fn format_digest(size: u64, sha256: &str) -> String {
    format!("{size} bytes, sha256 {}", sha256.get(..12).unwrap_or(sha256))
}

/// `owner, mode`
pub fn format_attribute_names(attributes: &[AttributeDiff]) -> String {
    if attributes.is_empty() {
        return "owner, group, mode".to_owned();
    }
    attributes.iter().map(|attribute| attribute.name.as_str()).collect::<Vec<_>>().join(", ")
}

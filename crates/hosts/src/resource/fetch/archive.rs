//! `archive`: a folder with the content of an archive, from a web server, the module or the node. A new archive replaces
//! the files of the old one, and keeps all others. A file beside the folder says which archive it is from, and which files it had.

use super::known_address::{KnownAddresses, build_check_script, to_address_entry};
use super::web_source;
use crate::common_methods;
use crate::resource::AttributeType::{Number, Text, Texts};
use crate::resource::files::folder_content::PathList;
use crate::resource::files::{file, path};
use crate::resource::storage::mounts_below;
use crate::resource::*;
use suil_base::core::{digest, shell};

pub const KIND: ResourceKind = ResourceKind {
    name: "archive",
    purpose: "Unpacks a tar or zip archive into a folder.",
    naming: ResourceNaming { placeholder: "PATH", meaning: "the absolute path of the folder to unpack into" },
    attributes: ATTRIBUTES,
    build,
    join: None,
    facts: &[("archive", &["state mark accounts"])],
    footprint: Footprint::of_tool,
    tools: &["awk", "find"],
    failure: FailedChange::Unchanged,
    undo: UndoRule::ByChange("the earlier owners are not saved"),
    // Programs keep data in it.
    removal: None,
    mount_order: MountOrder::ByPath,
};

const ATTRIBUTES: &[Attribute] = &[
    Text.named("url", "the HTTP or HTTPS address of the archive").required_when("without `source`"),
    Text.named("source", "the archive's name in `files/`, or its absolute path on the node"),
    Text.named("sha256", "the archive's checksum, as `sha256sum` prints it").required_when("unless it is in `files/`"),
    Number.named("strip", "the number of leading folders to drop from each path").defaults_to("0"),
    Texts.named("only", "patterns for the files to unpack, such as `bin/*`").if_omitted("all files"),
    Text.named("owner", "the user who owns the unpacked files").if_omitted("root"),
    Text.named("group", "the group of the unpacked files").if_omitted("root"),
];

/// The request for the state of a folder.
const FACT: &str = "archive";
/// The request for the paths in it that were added or changed.
pub const ADDITIONS_FACT: &str = "archive_additions";

const NAMED_PATHS: usize = 5;

#[derive(Debug)]
struct ArchiveResource {
    common: CommonAttributes,
    source: ArchiveSource,
    sha256: String,
    strip: i64,
    only: Vec<String>,
    /// Default: the user of the session.
    owner: Option<String>,
    group: Option<String>,
}

#[derive(Debug)]
enum ArchiveSource {
    Url(String),
    /// A path on the node.
    Path(String),
    /// A file of the module.
    File(FileContent),
}

fn build(from: &ResourceAttributes<'_>) -> Result<Arc<dyn Resource>, Problem> {
    let path = from.absolute_path("path", from.name)?;
    if path.matches('/').count() < 2 {
        return Err(from.problem("a top-level folder is never replaced").expected("expected a deeper path"));
    }
    let given = web_source::read_sha256(from)?;
    let source = match (&from.content, from.value("url").is_some(), from.text("source")?) {
        (Some(content), false, _) => ArchiveSource::File(content.clone()),
        (None, true, None) => ArchiveSource::Url(web_source::read_url(from)?),
        (None, false, Some(source)) => ArchiveSource::Path(from.absolute_path("source", &source)?),
        _ => {
            return Err(from
                .problem("it needs exactly one source")
                .expected("expected `url = \"https://…\"` or `source`"));
        }
    };
    let sha256 = match (&source, given) {
        (ArchiveSource::File(content), Some(given)) if given != content.sha256() => {
            return Err(from
                .problem(&format!("the file has the sha256 {}", content.sha256()))
                .expected(format!("expected {given}")));
        }
        (ArchiveSource::File(content), _) => content.sha256(),
        (_, Some(given)) => given,
        (_, None) => {
            return Err(from.attribute_problem("sha256", "is missing").expected("expected the digest of the archive"));
        }
    };
    let strip = from.number("strip")?.unwrap_or(0);
    if !(0..=20).contains(&strip) {
        return Err(from
            .attribute_problem("strip", &format!("is {strip}"))
            .expected("expected a number of folders from 0 to 20"));
    }
    Ok(Arc::new(ArchiveResource {
        source,
        sha256,
        strip,
        only: from.list("only")?.unwrap_or_default(),
        owner: from.account("owner")?,
        group: from.account("group")?,
        common: from.common(path)?,
    }))
}

impl Resource for ArchiveResource {
    common_methods!("archive");

    fn requests(&self) -> Vec<FactRequest> {
        let by_node = matches!(self.source, ArchiveSource::Url(_));
        let own = [self.request(), self.request_additions(), mounts_below::request_mounts(self.name())];
        own.into_iter().chain(by_node.then(web_source::request_downloader)).collect()
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = PlainValue::map();
        wanted.set("path", self.name());
        match &self.source {
            ArchiveSource::Url(url) => wanted.set("url", url),
            ArchiveSource::Path(path) => wanted.set("source", path),
            ArchiveSource::File(_) => {}
        }
        wanted.set("sha256", &self.sha256);
        wanted.set("strip", self.strip);
        wanted.set("only", self.only.iter().map(PlainValue::from).collect::<PlainValue>());
        for (name, account) in [("owner", &self.owner), ("group", &self.group)] {
            if let Some(account) = account {
                wanted.set(name, account);
            }
        }
        wanted
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let mut changes = self.compare_folder(facts, effects, force)?;
        let ArchiveSource::Url(url) = &self.source else { return Ok(changes) };

        let addresses = KnownAddresses::read(self, url, facts);
        match changes.iter_mut().find(|change| change.diff.attributes.iter().any(|one| one.name == "archive")) {
            Some(unpacking) => addresses.forget_others(unpacking),
            None if addresses.has_changed => {
                let action = OperationAction::script(build_check_script(url, &self.sha256, ""));
                changes.insert(0, addresses.build_check(self, url, action));
            }
            None => {}
        }
        Ok(changes)
    }

    fn tools(&self) -> Vec<&'static str> {
        KIND.tools.iter().chain(self.list_unpackers()).copied().collect()
    }

    fn scope_entry(&self) -> Option<ResourceId> {
        let ArchiveSource::Url(url) = &self.source else { return None };
        Some(to_address_entry(self, url, Some(&self.sha256)))
    }

    fn claim(&self) -> Option<(&str, PathClaim)> {
        Some((self.name(), PathClaim::Whole))
    }

    fn simulate(&self, facts: &mut Facts) {
        let fields = FactFields::from_pairs([("state", "full"), ("mark", &self.mark())]);
        facts.insert(self.request(), FactAnswer::Known(fields));
    }
}

impl ArchiveResource {
    fn compare_folder(
        &self,
        facts: &Facts,
        effects: &PlannedEffects,
        force: bool,
    ) -> Result<Vec<ResourceChange>, Problem> {
        let fields = facts.known_fields(&self.request()).map_err(|words| path::unknown_state_problem(self, &words))?;
        let mark = fields.text("mark").unwrap_or_default();
        let state = fields.text("state").unwrap_or_default();
        if state == "full" && mark == self.mark() && !force {
            return Ok(Vec::new());
        }
        let wrong = |what: &str| {
            path::add_place(self, Problem::new(format!("archive `{}`: {what}", self.name())))
                .help("move it away on the node, or use another path")
        };
        match state.as_str() {
            "other" => {
                return Err(wrong("the path is not a folder").expected("expected a folder, or nothing at this path"));
            }
            "full" if mark.is_empty() => {
                return Err(wrong("the folder has files that are not from an archive")
                    .expected("expected an empty folder, or none"));
            }
            _ => {}
        }
        let request = mounts_below::request_mounts(self.name());
        let mounts = mounts_below::MountsBelow::read(self, self.name(), &request, facts, effects)?;
        let accounts = fields.text("accounts").unwrap_or_default();
        if let Some(before) = self.find_marked_access(&mark, &accounts).filter(|_| state == "full" && !force) {
            mounts.reject(|_| true)?;
            return Ok(vec![self.change_access(before)]);
        }
        // The first archive may be the source of a mount that is only declared so far.
        if state == "full" { mounts.reject_removal(|_| true) } else { mounts.reject(|_| true) }?;
        let judged_then = match &self.source {
            ArchiveSource::Url(_) => web_source::check_downloader(self, facts, effects)?.map(ChangeNote::Precondition),
            _ => None,
        };
        let (from, uploads) = match &self.source {
            ArchiveSource::Url(url) => (shell::quote(url), Vec::new()),
            ArchiveSource::Path(path) => (shell::quote(path), Vec::new()),
            ArchiveSource::File(content) => {
                // The private folder of the session may be in memory.
                let beside = Some("/var/tmp/archive".to_owned());
                ("\"$1\"".to_owned(), vec![FileUpload { content: content.clone(), beside }])
            }
        };
        let (strip, mark_now) = (self.strip.to_string(), self.mark());
        let [owner, group] = self.access();
        let words = [owner, group, &mark_now, &strip].into_iter().chain(self.only.iter().map(String::as_str));

        let on_node = facts.known_fields(&self.request_additions()).and_then(PathList::read);
        let on_node = on_node.map_err(|words| path::unknown_state_problem(self, &words))?;
        // A copy of the whole folder would let an undo take back what programs have written since.
        let saved_tree = (on_node.count == 0).then(|| NodeState::Tree(self.name().to_owned()));

        let script = format!(
            "{}{}unpack_archive {from} {} {} {}\n",
            if saved_tree.is_some() { "" } else { "unpack_saves_itself=yes\n" },
            if uploads.is_empty() { "" } else { "unpack_upload=$1\n" },
            self.sha256,
            shell::quote(self.name()),
            shell::join(words)
        );
        let before = mark.split(' ').next().and_then(|sha256| sha256.get(..12)).map(str::to_owned);
        let mut diff = ResourceDiff::default().attribute("archive", before, Some(self.describe()));
        let (changed, mut remarks) = self.describe_paths_on_node(on_node);
        diff.attributes.extend(changed);
        remarks.extend(self.describe_settings().map(|text| ("with", text)));

        Ok(vec![ResourceChange {
            verb: if state == "full" { OperationVerb::Change } else { OperationVerb::Create },
            title: match state.as_str() {
                "full" => format!("replace the content of {}", self.name()),
                _ => format!("unpack {}", self.name()),
            },
            diff,
            action: OperationAction { uploads, ..OperationAction::script(script) },
            undo: Undo {
                states: saved_tree.into_iter().chain([NodeState::Entry(self.mark_path())]).collect(),
                limit: (state == "full").then(|| UndoLimit::Unsaved(UndoLimit::LARGE_FOLDER.to_owned())),
                ..Undo::default()
            },
            judged_then,
            remarks,
            brings: vec![Effect::Path(self.name().to_owned()), Effect::Replaced(self.name().to_owned())],
            ..ResourceChange::default()
        }])
    }

    /// The file beside the folder that says which archive it is from.
    fn mark_path(&self) -> String {
        let (folder, name) = self.name().rsplit_once('/').unwrap_or_default();
        format!("{folder}/.{name}.archive")
    }

    fn request(&self) -> FactRequest {
        FactRequest::new(FACT, [self.name()])
    }

    /// The programs for the format that the name shows. The node decides by the content, and checks again.
    fn list_unpackers(&self) -> &'static [&'static str] {
        let name = match &self.source {
            ArchiveSource::Url(url) => url.split(['?', '#']).next().unwrap_or_default(),
            ArchiveSource::Path(path) => path,
            ArchiveSource::File(FileContent::File { path, .. }) => path.to_str().unwrap_or_default(),
            ArchiveSource::File(FileContent::Bytes(bytes)) => match **bytes {
                [b'P', b'K', ..] => "zip",
                [0x1f, 0x8b, ..] => "gz",
                [b'B', b'Z', b'h', ..] => "bz2",
                [0xfd, b'7', ..] => "xz",
                [0x28, 0xb5, ..] => "zst",
                _ => "tar",
            },
            ArchiveSource::File(FileContent::Download(_)) => "",
        };
        match name.rsplit('.').next() {
            Some("zip" | "jar" | "war") => &["unzip"],
            Some("tar") => &["tar"],
            Some("gz" | "tgz") => &["tar", "gzip"],
            Some("bz2" | "tbz2") => &["tar", "bzip2"],
            Some("xz" | "txz") => &["tar", "xz"],
            Some("zst") => &["tar", "zstd"],
            _ => &[],
        }
    }

    fn request_additions(&self) -> FactRequest {
        FactRequest::new(ADDITIONS_FACT, [self.name()])
    }

    /// The owner and group with which this archive has `mark`. The mark has only a digest of them, so this tries the
    /// words `OWNER:GROUP` in `accounts`.
    fn find_marked_access<'a>(&self, mark: &str, accounts: &'a str) -> Option<[&'a str; 2]> {
        let pairs = accounts.split(' ').filter_map(|pair| pair.split_once(':')).chain([("-", "-")]);
        let mut all = pairs.clone().flat_map(|(owner, _)| pairs.clone().map(move |(_, group)| [owner, group]));
        all.find(|access| self.format_mark(*access) == mark)
    }

    /// The change of owner and group alone, which removes nothing.
    fn change_access(&self, before: [&str; 2]) -> ResourceChange {
        let [owner, group] = self.access();
        let show = |account: &str| Some(if account == "-" { "the default" } else { account }.to_owned());
        let mut diff = ResourceDiff::default();
        for ((name, after), before) in [("owner", owner), ("group", group)].into_iter().zip(before) {
            if before != after {
                diff = diff.attribute(name, show(before), show(after));
            }
        }
        ResourceChange {
            title: format!("set {} of everything in {}", file::format_attribute_names(&diff.attributes), self.name()),
            diff,
            action: OperationAction::call("set_archive_owner", [self.name(), owner, group, &self.mark()]),
            ..ResourceChange::default()
        }
    }

    /// Owner and group, as arguments of `unpack_archive`.
    fn access(&self) -> [&str; 2] {
        [&self.owner, &self.group].map(|account| account.as_deref().unwrap_or("-"))
    }

    /// One line that identifies the archive and everything else that decides about the content.
    fn mark(&self) -> String {
        self.format_mark(self.access())
    }

    fn format_mark(&self, [owner, group]: [&str; 2]) -> String {
        let rest = format!("{} {owner}:{group} {:?}", self.strip, self.only);
        format!("{} {}", self.sha256, digest::sha256(rest.as_bytes()).get(..12).unwrap_or_default())
    }

    /// The files that were changed on the node, and the remarks about what stays.
    fn describe_paths_on_node(&self, mut on_node: PathList) -> (Vec<AttributeDiff>, Vec<(&'static str, String)>) {
        let added = Vec::from_iter(on_node.paths.extract_if(.., |path| path.ends_with('/')));
        // The node lists the changed files first, so the paths that it has left out are added ones.
        let added_count = if added.is_empty() { 0 } else { on_node.count - on_node.paths.len() };
        on_node.count -= added_count;

        let mut remarks = Vec::new();
        if added_count > 0 {
            let mut names =
                Vec::from_iter(added.iter().take(NAMED_PATHS).map(|path| path.trim_end_matches('/').to_owned()));
            names.extend((added_count > NAMED_PATHS).then(|| format!("and {} more", added_count - NAMED_PATHS)));
            remarks.push((
                "keeps",
                format!("what was added on the node, unless the new archive has it: {}", names.join(", ")),
            ));
        }
        if on_node.count > 0 {
            remarks.push(("keeps", "the changed files, in /var/lib/suil/edits".to_owned()));
        }
        (on_node.to_attributes(self.name(), Some("changed on the node"), Some("replaced")), remarks)
    }

    fn describe_settings(&self) -> Option<String> {
        let strip = (self.strip > 0).then(|| format!("strip {}", self.strip));
        let only = (!self.only.is_empty()).then(|| format!("only {}", self.only.join(" ")));
        [strip, only].into_iter().flatten().reduce(|all, more| format!("{all}, {more}"))
    }

    fn describe(&self) -> String {
        let digest = self.sha256.get(..12).unwrap_or_default();
        match &self.source {
            ArchiveSource::Url(from) | ArchiveSource::Path(from) => format!("{from}, sha256 {digest}"),
            ArchiveSource::File(_) => format!("sha256 {digest}"),
        }
    }
}

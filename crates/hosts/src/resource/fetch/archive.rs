//! `archive`: a folder with the content of an archive, from a web server, the module or the node. A new archive
//! replaces the files of the old one, and keeps all others. The mark, a hidden file beside the folder, records which
//! archive was unpacked and which files it had.

use super::archive_attributes::{ArchiveAttributes, ArchiveSource};
use super::checkout_fact::FolderState;
use super::known_address::{KnownAddresses, format_check_call, to_address_entry};
use super::web_source;
use crate::impl_declared;
use crate::resource::files::folder_content::PathList;
use crate::resource::files::{ChangeResult, file};
use crate::resource::shared::*;
use crate::resource::storage::mounts_below;
use suil_base::core::{digest, shell};

pub const KIND: ResourceKind = ResourceKind {
    name: "archive",
    purpose: "Unpacks a tar or zip archive into a folder.",
    naming: ResourceNaming { placeholder: "PATH", meaning: "the absolute path of the folder to unpack into" },
    attributes: ArchiveAttributes::TABLE,
    build,
    join: None,
    footprint: Footprint::of_tool,
    tools: &["awk", "find"],
    failure: FailedChange::Unchanged,
    undo: UndoRule::ByChange("the earlier owners are not saved"),
    // Programs keep data in it.
    removal: None,
    mount_order: MountOrder::ByPath,
};

/// The fact that lists the paths in the folder which were added or changed on the node.
const ADDITIONS_FACT: &str = "archive_additions";

/// The number of added paths that a plan names.
const NAMED_PATHS: usize = 5;

#[derive(Fields)]
struct ArchiveFact {
    state: FolderState,
    /// The first line of the mark; empty if the folder has no mark.
    mark: String,
    /// Candidates for the owner and group in the mark, as `OWNER:GROUP` separated by spaces.
    accounts: String,
}

#[derive(Debug)]
struct ArchiveResource {
    common: CommonAttributes,
    attributes: ArchiveAttributes,
    source: ArchiveSource,
    sha256: String,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let path = from.absolute_path("path", from.name)?;
    if path.matches('/').count() < 2 {
        return Err(from.problem("a top-level folder is never replaced").expected("expected a deeper path"));
    }

    let attributes = ArchiveAttributes::read(from)?;
    let source = attributes.choose_source(from)?;
    let sha256 = attributes.choose_sha256(from)?;
    Ok(Arc::new(ArchiveResource { common: from.common(path)?, attributes, source, sha256 }))
}

impl_declared!(ArchiveResource, KIND.name);

impl Resource for ArchiveResource {
    fn requests(&self) -> Vec<FactRequest> {
        let node_downloads = matches!(self.source, ArchiveSource::Url(_));
        let of_folder = [self.request(), self.request_additions(), mounts_below::request_mounts(self.name())];
        of_folder.into_iter().chain(node_downloads.then(web_source::request_downloader)).collect()
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = self.attributes.to_named_wanted("path", self.name());
        if let ArchiveSource::Path(path) = &self.source {
            wanted.set("source", path);
        }
        wanted.set("sha256", &self.sha256);
        wanted.set("only", self.attributes.only.to_value());
        wanted
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let mut changes = self.compare_folder(facts, effects, force)?;
        let ArchiveSource::Url(url) = &self.source else { return Ok(changes) };

        // The node remembers the address. If only the address has changed, it is tested, and nothing is unpacked.
        let addresses = KnownAddresses::read(self, url, facts);
        match changes.iter_mut().find(|change| change.diff.has("archive")) {
            Some(unpacking) => addresses.forget_outdated_addresses(unpacking),
            None if addresses.has_changed => {
                let action = OperationAction::script(format_check_call(url, &self.sha256) + "\n");
                changes.insert(0, addresses.build_check(self, url, action));
            }
            None => {}
        }
        Ok(changes)
    }

    fn tools(&self) -> Vec<&'static str> {
        KIND.tools.iter().chain(self.source.list_unpackers()).copied().collect()
    }

    fn claim(&self) -> Option<(&str, PathClaim)> {
        Some((self.name(), PathClaim::Whole))
    }

    fn simulate(&self, facts: &mut Facts) {
        let fact = ArchiveFact { state: FolderState::Full, mark: self.mark(), accounts: String::new() };
        facts.put(&self.request(), &fact);
    }

    fn as_scoped(&self) -> Option<&dyn ScopeRules> {
        Some(self)
    }
}

/// Lets the node remember the address, as a second entry in its list of managed resources.
impl ScopeRules for ArchiveResource {
    fn scope_entry(&self) -> Option<ResourceId> {
        let ArchiveSource::Url(url) = &self.source else { return None };
        Some(to_address_entry(self, url, Some(&self.sha256)))
    }
}

impl ArchiveResource {
    fn compare_folder(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> ChangeResult {
        let fact: ArchiveFact = facts.require(self, &self.request())?;
        let is_full = fact.state == FolderState::Full;
        if is_full && fact.mark == self.mark() && !force {
            return Ok(Vec::new());
        }

        let refuse = |what: &str| self.problem(what).help("move it away on the node, or use another path");
        if fact.state == FolderState::Other {
            return Err(refuse("the path is not a folder").expected("expected a folder, or nothing at this path"));
        }
        if is_full && fact.mark.is_empty() {
            let problem = refuse("the folder has files that are not from an archive");
            return Err(problem.expected("expected an empty folder, or none"));
        }

        let request = mounts_below::request_mounts(self.name());
        let mounts = mounts_below::MountsBelow::read(self, self.name(), &request, facts, effects)?;
        let any_path = |_: &str| true;
        if is_full
            && !force
            && let Some(before) = self.find_marked_access(&fact)
        {
            mounts.reject(any_path)?;
            return Ok(vec![self.change_access(before)]);
        }

        // No mount point may be in the folder. Only a folder whose content is replaced must not be the source of a
        // mount either: the first archive may fill the source of a mount that is only declared so far.
        if is_full { mounts.reject_removal(any_path) } else { mounts.reject(any_path) }?;
        Ok(vec![self.unpack(&fact, facts, effects)?])
    }

    fn unpack(&self, fact: &ArchiveFact, facts: &Facts, effects: &PlannedEffects) -> Result<ResourceChange, Problem> {
        let mut change = ResourceChange {
            verb: OperationVerb::Create,
            title: format!("unpack {}", self.name()),
            brings: vec![Effect::Path(self.name().to_owned()), Effect::Replaced(self.name().to_owned())],
            ..ResourceChange::default()
        };
        if fact.state == FolderState::Full {
            change.verb = OperationVerb::Change;
            change.title = format!("replace the content of {}", self.name());
            change.undo.limit = Some(UndoLimit::Unsaved(UndoLimit::LARGE_FOLDER.to_owned()));
        }
        if let ArchiveSource::Url(_) = self.source {
            change.judged_then = web_source::check_downloader(self, facts, effects)?;
        }

        // The whole folder is saved for an undo only if nothing was added or changed in it. Otherwise, an undo would
        // take back what programs have written since.
        let local_paths: PathList = facts.require(self, &self.request_additions())?;
        let saves_tree = local_paths.count == 0;
        change.undo.states.extend(saves_tree.then(|| NodeState::Tree(self.name().to_owned())));
        change.undo.states.push(NodeState::Entry(self.mark_path()));
        change.action = self.build_action(saves_tree);

        let before = fact.mark.split(' ').next().and_then(|sha256| sha256.get(..12));
        change.diff.add("archive", before, Some(&self.describe_archive()));
        self.describe_paths_on_node(&mut change, local_paths);
        change.remarks.extend(self.describe_settings().map(|text| ("with", text)));
        Ok(change)
    }

    fn build_action(&self, saves_tree: bool) -> OperationAction {
        // If the whole folder is not saved beforehand, `unpack_archive` saves the files that it replaces.
        let mut script = String::from(if saves_tree { "" } else { "unpack_saves_itself=yes\n" });
        let mut uploads = Vec::new();
        let origin = match &self.source {
            ArchiveSource::Url(origin) | ArchiveSource::Path(origin) => shell::quote(origin),
            ArchiveSource::File(content) => {
                // The upload goes to /var/tmp, since the session's private folder may be in memory and too small. With
                // `unpack_upload`, the node removes the upload afterwards.
                uploads.push(FileUpload { content: content.clone(), beside: Some("/var/tmp/archive".to_owned()) });
                script += "unpack_upload=$1\n";
                "\"$1\"".to_owned()
            }
        };

        let [owner, group] = self.access();
        let (mark, strip) = (self.mark(), self.attributes.strip.to_string());
        let patterns = self.attributes.only.iter().map(String::as_str);
        let arguments = shell::join([self.name(), owner, group, &mark, &strip].into_iter().chain(patterns));
        script += &format!("unpack_archive {origin} {} {arguments}\n", self.sha256);
        OperationAction { uploads, ..OperationAction::script(script) }
    }

    /// The path of the mark.
    fn mark_path(&self) -> String {
        let (folder, name) = self.name().rsplit_once('/').unwrap_or_default();
        format!("{folder}/.{name}.archive")
    }

    fn request(&self) -> FactRequest {
        FactRequest::typed::<ArchiveFact>(KIND.name, [self.name()])
    }

    fn request_additions(&self) -> FactRequest {
        FactRequest::typed::<PathList>(ADDITIONS_FACT, [self.name()]).outside_state()
    }

    /// If only the owner or the group has changed, returns the old ones. The mark has only a digest of them, so each
    /// candidate is tried.
    fn find_marked_access<'a>(&self, fact: &'a ArchiveFact) -> Option<[&'a str; 2]> {
        let pairs = fact.accounts.split(' ').filter_map(|pair| pair.split_once(':')).chain([("-", "-")]);
        let mut candidates = pairs.clone().flat_map(|(owner, _)| pairs.clone().map(move |(_, group)| [owner, group]));
        candidates.find(|access| self.format_mark(*access) == fact.mark)
    }

    /// The change that sets only the owner and the group, without unpacking again.
    fn change_access(&self, before: [&str; 2]) -> ResourceChange {
        let [owner, group] = self.access();
        let show = |account| Some(if account == "-" { "the default" } else { account });
        let mut diff = ResourceDiff::default();
        for ((name, after), before) in [("owner", owner), ("group", group)].into_iter().zip(before) {
            if before != after {
                diff.add(name, show(before), show(after));
            }
        }
        ResourceChange {
            title: format!("set {} of everything in {}", file::format_attribute_names(&diff.attributes), self.name()),
            diff,
            action: OperationAction::call("set_archive_owner", [self.name(), owner, group, &self.mark()]),
            ..ResourceChange::default()
        }
    }

    /// Owner and group, as arguments of `unpack_archive`. `-` means the account that suil works as.
    fn access(&self) -> [&str; 2] {
        [&self.attributes.owner, &self.attributes.group].map(|account| account.as_deref().unwrap_or("-"))
    }

    /// The wanted first line of the mark: the sha256 of the archive, and a digest of the settings that decide about the
    /// content.
    fn mark(&self) -> String {
        self.format_mark(self.access())
    }

    fn format_mark(&self, [owner, group]: [&str; 2]) -> String {
        let settings = format!("{} {owner}:{group} {:?}", self.attributes.strip, self.attributes.only);
        format!("{} {:.12}", self.sha256, digest::sha256(settings.as_bytes()))
    }

    /// Adds the files that were changed on the node, and the remarks about what stays.
    fn describe_paths_on_node(&self, change: &mut ResourceChange, mut local_paths: PathList) {
        let added = Vec::from_iter(local_paths.paths.extract_if(.., |path| path.ends_with('/')));
        // The node marks added paths with a final `/`. It lists the changed files first, so all omitted paths are added
        // ones.
        let added_count = if added.is_empty() { 0 } else { local_paths.count - local_paths.paths.len() };
        local_paths.count -= added_count;

        if added_count > 0 {
            let mut names =
                Vec::from_iter(added.iter().take(NAMED_PATHS).map(|path| path.trim_end_matches('/').to_owned()));
            names.extend((added_count > NAMED_PATHS).then(|| format!("and {} more", added_count - NAMED_PATHS)));
            let remark = format!("what was added on the node, unless the new archive has it: {}", names.join(", "));
            change.remarks.push(("keeps", remark));
        }
        if local_paths.count > 0 {
            change.remarks.push(("keeps", "the changed files, in /var/lib/suil/edits".to_owned()));
        }
        let replaced = local_paths.to_attributes(self.name(), Some("changed on the node"), Some("replaced"));
        change.diff.attributes.extend(replaced);
    }

    fn describe_settings(&self) -> Option<String> {
        let strip = (self.attributes.strip > 0).then(|| format!("strip {}", self.attributes.strip));
        let only = (!self.attributes.only.is_empty()).then(|| format!("only {}", self.attributes.only.join(" ")));
        [strip, only].into_iter().flatten().reduce(|all, more| format!("{all}, {more}"))
    }

    fn describe_archive(&self) -> String {
        match &self.source {
            ArchiveSource::Url(origin) | ArchiveSource::Path(origin) => format!("{origin}, sha256 {:.12}", self.sha256),
            ArchiveSource::File(_) => format!("sha256 {:.12}", self.sha256),
        }
    }
}

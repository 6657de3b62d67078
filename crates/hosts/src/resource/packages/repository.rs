//! `repository`: a package repository, as a file or a section in the format of the node's package tool, with its key. The
//! package lists are updated as well.

use super::repository_key::{RepositoryKey, build_downloaded_key, check_fingerprints};
use super::repository_settings::{RepositoryLack, RepositorySettings};
use crate::impl_declared;
use crate::resource::services::unit::{build_root_file, stage_on_node};
use crate::resource::shared::path::{self, PathState};
use crate::resource::shared::*;
use suil_base::core::{digest, shell};

pub const KIND: ResourceKind = ResourceKind {
    name: "repository",
    purpose: "Adds a package repository and its signing key.",
    naming: ResourceNaming { placeholder: "NAME", meaning: "a name of your choice for the repository's files" },
    attributes: RepositorySettings::TABLE,
    build,
    join: None,
    footprint: |name| Footprint { paths: list_repository_paths(name), ..Footprint::NODE },
    tools: &[],
    failure: FailedChange::Restored,
    undo: UndoRule::BY_CHANGE,
    removal: Some(RemovalRule::by_ensure(RemovalTurn::Repositories, RemovalGuard::Never)),
    mount_order: MountOrder::Tool,
};

const ADDRESSES: [&str; 3] = ["uris", "metalink", "mirrorlist"];

#[derive(Debug)]
struct RepositoryResource {
    common: CommonAttributes,
    present: bool,
    enabled: bool,
    /// True if an address has a secret outside its login.
    has_secret_path: bool,
    files_by_tool: Vec<RepositoryFiles>,
}

/// The files of one tool, the key first.
#[derive(Debug)]
struct RepositoryFiles {
    tool: PackageTool,
    files: Vec<Arc<dyn Resource>>,
    source: String,
    lack: Option<RepositoryLack>,
}

/// The files that a repository may have of its own, with any tool.
fn list_repository_paths(name: &str) -> Vec<String> {
    let tools = PackageTool::ALL.map(PackageTool::rules).into_iter();
    let sources = tools.clone().filter(|tool| !tool.shares_source_file).map(|tool| (tool.source_path)(name));
    tools.map(|tool| (tool.key_path)(name, None)).chain(sources).collect()
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
    if from.name.starts_with(['.', '-']) || !from.name.chars().all(is_allowed) {
        return Err(from
            .problem("this is not a valid repository name")
            .expected("expected letters, digits, `.`, `_` and `-`: it is used as a file name"));
    }

    let settings = RepositorySettings::read(from)?;
    check_fingerprints(from, settings.key.as_ref(), &settings.fingerprints)?;
    let present = settings.ensure.is_present();
    if present && settings.uris.is_empty() && settings.metalink.is_none() && settings.mirrorlist.is_none() {
        return Err(from.attribute_problem("uris", "is missing").expected("expected `uris = \"https://…\"`"));
    }

    let is_outside_login =
        |(index, uri): (usize, &String)| from.secrets.has_item("uris", &index.to_string()) && !uri.contains('@');
    let files_by_tool = PackageTool::ALL.into_iter().map(|tool| build_files(from, &settings, tool));
    Ok(Arc::new(RepositoryResource {
        files_by_tool: files_by_tool.collect::<Result<_, _>>()?,
        common: from.common(from.name)?,
        present,
        enabled: settings.enabled,
        has_secret_path: settings.uris.iter().enumerate().any(is_outside_login),
    }))
}

fn build_files(
    from: &ResourceAttributes<'_>,
    settings: &RepositorySettings,
    tool: PackageTool,
) -> Result<RepositoryFiles, Problem> {
    let (rules, present) = (tool.rules(), settings.ensure.is_present());
    let to_content = |text: &str| present.then(|| FileContent::Bytes(text.as_bytes().into()));
    let mut values = PlainValue::from_texts([("ensure", settings.ensure.word())]);

    let key = (rules.key_path)(from.name, settings.key_name.as_deref());
    let mut files = match &settings.key {
        _ if !present => vec![build_root_file(from, &key, None, &values)?],
        None => Vec::new(),
        Some(RepositoryKey::Address(url)) => vec![build_downloaded_key(from, &key, url, &settings.fingerprints)?],
        Some(RepositoryKey::Text(text)) => vec![build_root_file(from, &key, to_content(text), &values)?],
    };

    let source = (rules.source_path)(from.name);
    let text = (rules.format_source)(settings, from.name, &key);
    if rules.shares_source_file {
        values.set("marker", format!("repository {}", from.name));
        values.set("content", text);
        files.push(build_resource("block", &source, &values, None, from.place)?);
    } else {
        // The package tools read their sources as root.
        if present && ADDRESSES.iter().any(|name| from.secrets.has(name)) {
            values.set("mode", "0600");
        }
        files.push(build_root_file(from, &source, to_content(&text), &values)?);
    }
    Ok(RepositoryFiles { tool, files, source, lack: (rules.find_lack)(settings) })
}

impl_declared!(RepositoryResource, KIND.name);

impl Resource for RepositoryResource {
    fn is_wanted(&self) -> bool {
        self.present
    }

    fn requests(&self) -> Vec<FactRequest> {
        self.files().flat_map(|file| file.requests()).collect()
    }

    fn wanted(&self) -> PlainValue {
        self.files().map(|file| (file.name().to_owned(), file.wanted())).collect()
    }

    fn texts(&self) -> Vec<(String, String)> {
        self.files().flat_map(|file| file.texts()).collect()
    }

    fn hashed_contents(&self) -> Vec<&[u8]> {
        self.files().flat_map(|file| file.hashed_contents()).collect()
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let Some(of_tool) = self.find_files(facts) else {
            return Err(self.problem(&format!("repositories are not supported on family `{}`", facts.family)));
        };
        if let Some(lack) = of_tool.lack.filter(|_| self.present) {
            return Err(self.problem(lack.what).expected(lack.expected));
        }

        let mut effects = effects.clone();
        for file in &of_tool.files {
            // The script creates the folder of a key.
            effects.brought.insert(Effect::Path(path::parent_folder(file.name()).to_owned()));
        }

        let (mut changes, mut verb) = (Vec::new(), None);
        for file in &of_tool.files {
            // The name of a block is more than its path.
            let path = file.claim().map_or(file.name(), |(path, _)| path);
            for change in file.compare(facts, &effects, force)? {
                let is_section = of_tool.tool.rules().shares_source_file && path == of_tool.source;
                verb = Some(if is_section { self.find_section_verb(&**file, facts) } else { change.verb });
                changes.push((path, change));
            }
        }
        let Some(verb) = verb else { return Ok(Vec::new()) };

        let mut change = self.merge_changes(changes, of_tool, verb, &effects);
        change.obstacles.extend(self.ask_for_older_lists(of_tool, &effects));
        Ok(vec![change])
    }

    fn find_public_secret(&self, facts: &Facts) -> Option<PublicSecret> {
        let of_tool = self.find_files(facts).filter(|_| self.present)?;
        let source = &of_tool.source;

        if of_tool.tool.rules().shares_source_file && self.declaration().secrets.has("uris") {
            return Some(PublicSecret {
                whereabouts: format!("in `uris`, which all users can read in {source}"),
                remedy: format!("write the repository with a `block`, and give `file {source}` a `mode`"),
            });
        }
        (of_tool.tool == PackageTool::Apt && self.has_secret_path).then(|| PublicSecret {
            whereabouts: "in the path of an address, which all users can read in apt's cache".to_owned(),
            remedy: format!(
                "pass it as a login, as in `https://USER:TOKEN@example.com/`, or write `file {source}` yourself"
            ),
        })
    }

    fn simulate(&self, facts: &mut Facts) {
        for file in self.find_files(facts).iter().flat_map(|of_tool| &of_tool.files) {
            file.simulate(facts);
        }
    }
}

impl RepositoryResource {
    fn files(&self) -> impl Iterator<Item = &Arc<dyn Resource>> {
        self.files_by_tool.iter().flat_map(|of_tool| &of_tool.files)
    }

    fn ask_for_older_lists(&self, of_tool: &RepositoryFiles, effects: &PlannedEffects) -> Option<Obstacle> {
        let is_read = of_tool.tool == PackageTool::Apt && self.present && self.enabled && !effects.follows_command;
        let (_, text) = of_tool.files.last().filter(|_| is_read)?.texts().pop()?;
        let read = |field: &str| text.lines().find_map(|line| line.strip_prefix(field));

        let (addresses, suites, key) = (read("URIs: ")?, read("Suites: ")?, read("Signed-By: ")?);
        let pairs =
            addresses.split(' ').flat_map(|address| suites.split(' ').map(move |suite| format!("{address} {suite}")));
        let pairs = Vec::from_iter(pairs).join(" ");

        let changed = effects.settled.iter().flat_map(|resource| resource.id().footprint().paths);
        let changed = Vec::from_iter(changed.filter(|path| path.starts_with("/etc/apt/sources.list")));
        let call = ["print_contradicting_sources", &pairs, key, &of_tool.source]
            .into_iter()
            .chain(changed.iter().map(String::as_str));

        let help = "declare that list before the repository, as `file PATH: {ensure: absent}`, or remove its line with a `line`";
        Some(Obstacle::new(call, "apt would refuse it, because an older list has the same address", help))
    }

    fn find_files(&self, facts: &Facts) -> Option<&RepositoryFiles> {
        self.files_by_tool.iter().find(|of_tool| of_tool.tool.rules().family == facts.family)
    }

    /// A section is added or removed, while its file only changes.
    fn find_section_verb(&self, section: &dyn Resource, facts: &Facts) -> OperationVerb {
        let begin = format!("# BEGIN repository {}\n", self.name());
        let has_section = section.requests().iter().any(|request| {
            let content = facts.read::<PathState>(request).ok().and_then(|file| file.content);
            content.is_some_and(|content| String::from_utf8_lossy(&content).contains(&begin))
        });
        match self.present {
            false => OperationVerb::Remove,
            true if has_section => OperationVerb::Change,
            true => OperationVerb::Create,
        }
    }

    /// Key and source are one operation. It downloads the package lists, and restores everything if that fails:
    /// otherwise the next run would find nothing to do.
    fn merge_changes(
        &self,
        changes: Vec<(&str, ResourceChange)>,
        of_tool: &RepositoryFiles,
        verb: OperationVerb,
        effects: &PlannedEffects,
    ) -> ResourceChange {
        let word = match verb {
            OperationVerb::Create => "add",
            OperationVerb::Remove => "remove",
            _ => "change",
        };
        let mut merged = ResourceChange {
            verb,
            title: format!("{word} repository {}", self.name()),
            brings: vec![Effect::Repository(self.name().to_owned())],
            ..ResourceChange::default()
        };

        if changes.iter().all(|(_, change)| change.guard.is_some()) && !self.present {
            let tests: Vec<String> = changes.iter().map(|(path, _)| format!("[ -e {} ]", shell::quote(path))).collect();
            let (bringer, precondition) = path::name_bringer(&of_tool.source, effects);
            merged.guard = Some(CommandGuard::only_if(&tests.join(" || "), "it does not exist"));
            merged.title += &format!(" if {bringer} brings it");
            merged.judged_then = Some(ChangeNote::Precondition(precondition.to_owned()));
        }

        let paths = of_tool.files.iter().filter_map(|file| file.claim()).map(|(path, _)| path);
        let mut script = format!("repository_keep {}\n", shell::join(paths));
        for (path, change) in changes {
            merged.replaces.extend(change.replaces);
            merged.undo.join(change.undo);
            add_file_diff(&mut merged.diff, change.diff, path, path == of_tool.source);

            // Each part runs as its own script, with its own upload as `$1`.
            let action = stage_on_node(change.action);
            let numbers = (merged.action.uploads.len() + 1..).take(action.uploads.len());
            let arguments: String = numbers.map(|number| format!(" \"${{{number}}}\"")).collect();
            script += &format!("part() (\n{})\npart{arguments}\n", action.to_script());
            merged.action.uploads.extend(action.uploads);
        }

        if self.present && self.enabled {
            let tool = of_tool.tool.name();
            script += &format!("repository_lists {tool} {} {}\n", shell::quote(&of_tool.source), self.name());
        }
        merged.action.code = ActionCode::Script(script + "repository_done\n");
        merged
    }
}

/// Adds the differences of the source or the key. The text of a key is not useful, so its digest is shown.
fn add_file_diff(diff: &mut ResourceDiff, file_diff: ResourceDiff, path: &str, is_source: bool) {
    for attribute in file_diff.attributes.into_iter().filter(|attribute| attribute.before.is_some()) {
        diff.attributes.push(AttributeDiff { name: format!("{path} {}", attribute.name), ..attribute });
    }

    let Some(text) = file_diff.text else { return };
    if is_source {
        diff.text = Some(text);
    } else if !text.is_excerpt {
        let describe = |text: &str| format!("sha256 {:.12}", digest::sha256(text.as_bytes()));
        diff.add(path, non_empty(&text.before).map(describe).as_deref(), Some(&describe(&text.after)));
    }
}

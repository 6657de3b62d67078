//! `repository`: a package repository, as a file or a section in the format of the node's package tool, with its key. The
//! package lists are updated as well.

use super::repository_key::{RepositoryKey, build_downloaded_key, check_fingerprints};
use super::repository_settings::{RepositoryFault, RepositorySettings};
use crate::impl_declared;
use crate::resource::services::unit::{build_root_file, stage_on_node};
use crate::resource::shared::path::{self, PathState};
use crate::resource::shared::*;
use lazy_regex::regex_is_match;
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

const ADDRESS_ATTRIBUTES: [&str; 3] = ["uris", "metalink", "mirrorlist"];

#[derive(Debug)]
struct RepositoryResource {
    common: CommonAttributes,
    present: bool,
    enabled: bool,
    /// True if an address has a secret that is not part of `USER:TOKEN@`.
    has_secret_path: bool,
    files_by_tool: Vec<RepositoryFiles>,
}

/// The repository as one package tool needs it. The node's tool is not known until the plan, so there is one for each tool.
#[derive(Debug)]
struct RepositoryFiles {
    tool: PackageTool,
    /// The key, if there is one, and then the *source file*, which tells the tool about the repository.
    files: Vec<Arc<dyn Resource>>,
    /// The path of the source file.
    source: String,
    fault: Option<RepositoryFault>,
}

/// The paths that belong to this repository alone, with any package tool.
fn list_repository_paths(name: &str) -> Vec<String> {
    let tools = PackageTool::ALL.map(PackageTool::rules).into_iter();
    let sources = tools.clone().filter(|tool| !tool.shares_source_file).map(|tool| (tool.source_path)(name));
    tools.map(|tool| (tool.key_path)(name, None)).chain(sources).collect()
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    if !regex_is_match!("^[A-Za-z0-9_][A-Za-z0-9._-]*$", from.name) {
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

    let has_secret_outside_login =
        |(index, uri): (usize, &String)| from.secrets.has_item("uris", &index.to_string()) && !uri.contains('@');
    let files_by_tool = PackageTool::ALL.into_iter().map(|tool| build_files(from, &settings, tool));
    Ok(Arc::new(RepositoryResource {
        files_by_tool: files_by_tool.collect::<Result<_, _>>()?,
        common: from.common(from.name)?,
        present,
        enabled: settings.enabled,
        has_secret_path: settings.uris.iter().enumerate().any(has_secret_outside_login),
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

    let key_path = (rules.key_path)(from.name, settings.key_name.as_deref());
    let mut files = match &settings.key {
        _ if !present => vec![build_root_file(from, &key_path, None, &values)?],
        None => Vec::new(),
        Some(RepositoryKey::Address(url)) => vec![build_downloaded_key(from, &key_path, url, &settings.fingerprints)?],
        Some(RepositoryKey::Text(text)) => vec![build_root_file(from, &key_path, to_content(text), &values)?],
    };

    let source = (rules.source_path)(from.name);
    let text = (rules.format_source)(settings, from.name, &key_path);
    if rules.shares_source_file {
        // pacman has one file for all repositories, so this one is a marked `block` in it.
        values.set("marker", format!("repository {}", from.name));
        values.set("content", text);
        files.push(build_resource("block", &source, &values, None, from.place)?);
    } else {
        // A file with a secret can be private, because the package tools read their sources as root.
        if present && ADDRESS_ATTRIBUTES.iter().any(|name| from.secrets.has(name)) {
            values.set("mode", "0600");
        }
        files.push(build_root_file(from, &source, to_content(&text), &values)?);
    }
    Ok(RepositoryFiles { tool, files, source, fault: (rules.find_fault)(settings) })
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
        let Some(tool_files) = self.find_files(facts) else {
            return Err(self.problem(&format!("repositories are not supported on family `{}`", facts.family)));
        };
        if self.present
            && let Some(fault) = tool_files.fault
        {
            return Err(self.problem(fault.what).expected(fault.expected));
        }

        let mut effects = effects.clone();
        // The script creates the folder of a key.
        let folders = tool_files.files.iter().map(|file| path::parent_folder(file.name()).to_owned());
        effects.brought.extend(folders.map(Effect::Path));

        // The last change gives the verb. That is the change of the source file, unless only the key differs.
        let (mut changes, mut verb) = (Vec::new(), None);
        for file in &tool_files.files {
            // The name of a `block` also has its marker, so the path comes from its claim.
            let path = file.claim().map_or(file.name(), |(path, _)| path);
            for change in file.compare(facts, &effects, force)? {
                let is_section = tool_files.tool.rules().shares_source_file && path == tool_files.source;
                verb = Some(if is_section { self.find_section_verb(&**file, facts) } else { change.verb });
                changes.push((path, change));
            }
        }
        let Some(verb) = verb else { return Ok(Vec::new()) };

        let mut change = self.merge_changes(changes, tool_files, verb, &effects);
        change.obstacles.extend(self.build_conflict_check(tool_files, &effects));
        Ok(vec![change])
    }

    fn find_public_secret(&self, facts: &Facts) -> Option<PublicSecret> {
        let tool_files = self.find_files(facts).filter(|_| self.present)?;
        let source = &tool_files.source;

        if tool_files.tool.rules().shares_source_file && self.declaration().secrets.has("uris") {
            return Some(PublicSecret {
                whereabouts: format!("in `uris`, which all users can read in {source}"),
                remedy: format!("write the repository with a `block`, and give `file {source}` a `mode`"),
            });
        }
        (tool_files.tool == PackageTool::Apt && self.has_secret_path).then(|| PublicSecret {
            whereabouts: "in the path of an address, which all users can read in apt's cache".to_owned(),
            remedy: format!(
                "pass it as a login, as in `https://USER:TOKEN@example.com/`, or write `file {source}` yourself"
            ),
        })
    }

    fn simulate(&self, facts: &mut Facts) {
        for file in self.find_files(facts).iter().flat_map(|tool_files| &tool_files.files) {
            file.simulate(facts);
        }
    }
}

impl RepositoryResource {
    fn files(&self) -> impl Iterator<Item = &Arc<dyn Resource>> {
        self.files_by_tool.iter().flat_map(|tool_files| &tool_files.files)
    }

    /// Builds the check on the node for another source list with the same address and another key, which apt would refuse.
    fn build_conflict_check(&self, tool_files: &RepositoryFiles, effects: &PlannedEffects) -> Option<Obstacle> {
        // An earlier command may remove the other list, so that list is no reason to refuse.
        let is_read_by_apt = tool_files.tool == PackageTool::Apt && self.present && self.enabled;
        if !is_read_by_apt || effects.follows_command {
            return None;
        }

        let (_, text) = tool_files.files.last()?.texts().pop()?;
        let read = |field: &str| text.lines().find_map(|line| line.strip_prefix(field));

        let (addresses, suites, key) = (read("URIs: ")?, read("Suites: ")?, read("Signed-By: ")?);
        let pairs =
            addresses.split(' ').flat_map(|address| suites.split(' ').map(move |suite| format!("{address} {suite}")));
        let pairs = Vec::from_iter(pairs).join(" ");

        // The check skips the lists that earlier operations change.
        let changed = effects.settled.iter().flat_map(|resource| resource.id().footprint().paths);
        let changed = Vec::from_iter(changed.filter(|path| path.starts_with("/etc/apt/sources.list")));
        let mut call = vec!["print_contradicting_sources", &pairs, key, &tool_files.source];
        call.extend(changed.iter().map(String::as_str));

        let help = "declare that list before the repository, as `file PATH: {ensure: absent}`, or remove its line with a `line`";
        Some(Obstacle::new(call, "apt would refuse it, because an older list has the same address", help))
    }

    fn find_files(&self, facts: &Facts) -> Option<&RepositoryFiles> {
        self.files_by_tool.iter().find(|tool_files| tool_files.tool.rules().family == facts.family)
    }

    /// For pacman, whose repositories are sections of one file: the file only changes, but the section is added or removed.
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
        tool_files: &RepositoryFiles,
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

        // A removal has a guard, which is a test on the node, if its file is missing now but an earlier operation may bring it.
        let is_conditional_removal = !self.present && changes.iter().all(|(_, change)| change.guard.is_some());
        if is_conditional_removal {
            let tests: Vec<String> = changes.iter().map(|(path, _)| format!("[ -e {} ]", shell::quote(path))).collect();
            let (bringer, precondition) = path::name_bringer(&tool_files.source, effects);
            merged.guard = Some(CommandGuard::only_if(&tests.join(" || "), "it does not exist"));
            merged.title += &format!(" if {bringer} brings it");
            merged.judged_then = Some(ChangeNote::Precondition(precondition.to_owned()));
        }

        let paths = tool_files.files.iter().filter_map(|file| file.claim()).map(|(path, _)| path);
        // The node restores these files if the script fails before `repository_done`.
        let mut script = format!("repository_keep {}\n", shell::join(paths));
        for (path, change) in changes {
            merged.replaces.extend(change.replaces);
            merged.undo.join(change.undo);
            let is_source = path == tool_files.source;
            add_file_diff(&mut merged.diff, change.diff, path, is_source);

            // Each part runs as its own script, with its own upload as `$1`.
            let mut action = change.action;
            stage_on_node(&mut action);
            let numbers = (merged.action.uploads.len() + 1..).take(action.uploads.len());
            let arguments: String = numbers.map(|number| format!(" \"${{{number}}}\"")).collect();
            script += &format!("part() (\n{})\npart{arguments}\n", action.to_script());
            merged.action.uploads.extend(action.uploads);
        }

        if self.present && self.enabled {
            let tool = tool_files.tool.name();
            script += &format!("repository_lists {tool} {} {}\n", shell::quote(&tool_files.source), self.name());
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

//! `repository`: a package repository, as a file or a section in the format of the node's package tool, with its key. The
//! package lists are updated as well.

use super::repository_key::{RepositoryKey, build_downloaded_key};
use super::repository_settings::{RepositoryLack, RepositorySettings};
use crate::common_methods;
use crate::resource::AttributeType::{Flag, Text, Texts};
use crate::resource::files::path;
use crate::resource::services::unit::{build_root_file, stage_on_node};
use crate::resource::*;
use suil_base::core::{digest, shell};

pub const KIND: ResourceKind = ResourceKind {
    name: "repository",
    purpose: "Adds a package repository and its signing key.",
    naming: ResourceNaming { placeholder: "NAME", meaning: "a name of your choice for the repository's files" },
    attributes: ATTRIBUTES,
    build,
    join: None,
    facts: &[],
    footprint: |name| Footprint { paths: list_repository_paths(name), ..Footprint::NODE },
    tools: &[],
    failure: FailedChange::Restored,
    undo: UndoRule::BY_CHANGE,
    removal: Some(RemovalRule::by_ensure(RemovalTurn::Repositories, RemovalGuard::Never)),
    mount_order: MountOrder::Tool,
};

const ATTRIBUTES: &[Attribute] = &[
    Attribute::ensure("`absent` removes the repository and its key"),
    Texts.named("uris", "the repository's addresses").required_when("without `metalink` or `mirrorlist`"),
    Texts.named("suites", "for apt: the suites, such as `bookworm`"),
    Texts.named("components", "for apt: the components, such as `main`"),
    Texts.named("types", "for apt: `deb`, `deb-src` or both").defaults_to("deb"),
    Texts.named("architectures", "for apt: the architectures, such as `amd64`"),
    Text.named("key", "the public signing key, as its URL or its ASCII-armored text"),
    Texts.named("fingerprint", "the key's full fingerprint").required_when("if `key` is a URL"),
    Text.named("key_name", "for apk: the file name of the key"),
    Flag.named("trusted", "`yes` accepts unsigned packages").defaults_to("no"),
    Text.named("description", "for dnf and zypper: the name to display"),
    Text.named("metalink", "for dnf and zypper: the address of a metalink file"),
    Text.named("mirrorlist", "for dnf and zypper: the address of a list of mirrors"),
    Flag.named("enabled", "`no` keeps the repository, but disables it").defaults_to("yes"),
];

const ADDRESSES: [&str; 3] = ["uris", "metalink", "mirrorlist"];

#[derive(Debug)]
struct RepositoryResource {
    common: CommonAttributes,
    present: bool,
    enabled: bool,
    /// True if an address has a secret outside its login.
    has_secret_path: bool,
    /// For each package tool.
    sides: Vec<RepositoryFiles>,
}

/// The files of one tool, the key first.
#[derive(Debug)]
struct RepositoryFiles {
    tool: PackageTool,
    files: Vec<Arc<dyn Resource>>,
    source: String,
    lacking: Option<RepositoryLack>,
}

/// The files that a repository may have of its own, with any tool.
fn list_repository_paths(name: &str) -> Vec<String> {
    let tools = PackageTool::ALL.map(PackageTool::rules).into_iter();
    let sources = tools.clone().filter(|tool| !tool.shares_source_file).map(|tool| (tool.source_path)(name));
    tools.map(|tool| (tool.key_path)(name, None)).chain(sources).collect()
}

fn build(from: &ResourceAttributes<'_>) -> Result<Arc<dyn Resource>, Problem> {
    let good = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
    if from.name.starts_with(['.', '-']) || !from.name.chars().all(good) {
        return Err(from
            .problem("this is not a valid repository name")
            .expected("expected letters, digits, `.`, `_` and `-`: it is used as a file name"));
    }
    let present = from.present()?;
    let words = RepositorySettings::read(from)?;
    if present && words.uris.is_empty() && words.metalink.is_none() && words.mirrorlist.is_none() {
        return Err(from.attribute_problem("uris", "is missing").expected("expected `uris = \"https://…\"`"));
    }
    let name = from.name;
    let content = |text: &str| present.then(|| FileContent::Bytes(text.as_bytes().into()));
    let values = PlainValue::from_iter([("ensure", PlainValue::from(if present { "present" } else { "absent" }))]);
    let key_file = |path: &str| match &words.key {
        None if present => Ok(None),
        Some(RepositoryKey::Address(source)) if present => build_downloaded_key(from, path, source).map(Some),
        Some(RepositoryKey::Text(text)) => build_root_file(from, path, content(text), &values).map(Some),
        _ => build_root_file(from, path, None, &values).map(Some),
    };
    // The package tools read their sources as root.
    let mut source_values = values.clone();
    if present && ADDRESSES.iter().any(|key| from.secrets.has(key)) {
        source_values.set("mode", "0600");
    }
    let is_outside_login =
        |(index, uri): (usize, &String)| from.secrets.has_item("uris", &index.to_string()) && !uri.contains('@');
    let has_secret_path = words.uris.iter().enumerate().any(is_outside_login);

    let side = |tool: PackageTool| {
        let rules = tool.rules();
        let (key, source) = ((rules.key_path)(name, words.key_name.as_deref()), (rules.source_path)(name));
        let text = (rules.format_source)(&words, name, &key);
        let source_file = match rules.shares_source_file {
            true => build_section(from, &source, &text, &values)?,
            false => build_root_file(from, &source, content(&text), &source_values)?,
        };
        let files = key_file(&key)?.into_iter().chain([source_file]).collect();
        Ok(RepositoryFiles { tool, files, source, lacking: (rules.find_lack)(&words) })
    };
    let sides = PackageTool::ALL.into_iter().map(side).collect::<Result<_, Problem>>()?;
    Ok(Arc::new(RepositoryResource {
        common: from.common(name)?,
        enabled: words.enabled,
        present,
        has_secret_path,
        sides,
    }))
}

/// The block that is a repository, for a tool without a folder for them.
fn build_section(
    from: &ResourceAttributes<'_>,
    path: &str,
    text: &str,
    values: &PlainValue,
) -> Result<Arc<dyn Resource>, Problem> {
    let mut inner = values.clone();
    inner.set("marker", format!("repository {}", from.name));
    inner.set("content", text);
    build_resource::build_resource("block", path, &inner, None, from.place)
}

impl Resource for RepositoryResource {
    common_methods!("repository");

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
        let Some(side) = self.find_side(facts) else {
            return Err(self.problem(&format!("repositories are not supported on family `{}`", facts.family)));
        };
        if let Some(lacking) = side.lacking.filter(|_| self.present) {
            return Err(self.problem(lacking.what).expected(lacking.expected));
        }
        let mut effects = effects.clone();
        for file in &side.files {
            // The script creates the folder of a key.
            effects.brought.insert(Effect::Path(path::parent_folder(file.name()).to_owned()));
        }
        let (mut changes, mut verb) = (Vec::new(), None);
        for file in &side.files {
            // The name of a block is more than its path.
            let path = file.claim().map_or(file.name(), |(path, _)| path);
            for change in file.compare(facts, &effects, force)? {
                let is_section = side.tool.rules().shares_source_file && path == side.source;
                verb = Some(if is_section { self.find_section_verb(&**file, facts) } else { change.verb });
                changes.push((path, change));
            }
        }
        let Some(verb) = verb else { return Ok(Vec::new()) };

        let mut change = self.merge_changes(changes, side, verb, &effects);
        change.obstacles.extend(self.ask_for_older_lists(side, &effects));
        Ok(vec![change])
    }

    fn find_public_secret(&self, facts: &Facts) -> Option<PublicSecret> {
        let side = self.find_side(facts).filter(|_| self.present)?;
        let source = &side.source;

        if side.tool.rules().shares_source_file && self.declaration().secrets.has("uris") {
            return Some(PublicSecret {
                whereabouts: format!("in `uris`, which all users can read in {source}"),
                remedy: format!("write the repository with a `block`, and give `file {source}` a `mode`"),
            });
        }
        (side.tool == PackageTool::Apt && self.has_secret_path).then(|| PublicSecret {
            whereabouts: "in the path of an address, which all users can read in apt's cache".to_owned(),
            remedy: format!(
                "pass it as a login, as in `https://USER:TOKEN@example.com/`, or write `file {source}` yourself"
            ),
        })
    }

    fn simulate(&self, facts: &mut Facts) {
        for file in self.find_side(facts).iter().flat_map(|side| &side.files) {
            file.simulate(facts);
        }
    }
}

impl RepositoryResource {
    fn files(&self) -> impl Iterator<Item = &Arc<dyn Resource>> {
        self.sides.iter().flat_map(|side| &side.files)
    }

    fn ask_for_older_lists(&self, side: &RepositoryFiles, effects: &PlannedEffects) -> Option<Obstacle> {
        let is_read = side.tool == PackageTool::Apt && self.present && self.enabled && !effects.follows_command;
        let (_, text) = side.files.last().filter(|_| is_read)?.texts().pop()?;
        let read = |field: &str| text.lines().find_map(|line| line.strip_prefix(field));

        let (addresses, suites, key) = (read("URIs: ")?, read("Suites: ")?, read("Signed-By: ")?);
        let pairs =
            addresses.split(' ').flat_map(|address| suites.split(' ').map(move |suite| format!("{address} {suite}")));
        let pairs = Vec::from_iter(pairs).join(" ");

        let changed = effects.settled.iter().flat_map(|resource| resource.id().footprint().paths);
        let changed = Vec::from_iter(changed.filter(|path| path.starts_with("/etc/apt/sources.list")));
        let call = ["print_contradicting_sources", &pairs, key, &side.source]
            .into_iter()
            .chain(changed.iter().map(String::as_str));

        let help = "declare that list before the repository, as `file PATH: {ensure: absent}`, or remove its line with a `line`";
        Some(Obstacle::new(call, "apt would refuse it, because an older list has the same address", help))
    }

    fn find_side(&self, facts: &Facts) -> Option<&RepositoryFiles> {
        self.sides.iter().find(|side| side.tool.rules().family == facts.family)
    }

    /// A section is added or removed, while its file only changes.
    fn find_section_verb(&self, section: &dyn Resource, facts: &Facts) -> OperationVerb {
        let begin = format!("# BEGIN repository {}\n", self.name());
        let mut contents =
            section.requests().into_iter().filter_map(|request| facts.known_fields(&request).ok()?.text("content"));
        match self.present {
            false => OperationVerb::Remove,
            true if contents.any(|content| content.contains(&begin)) => OperationVerb::Change,
            true => OperationVerb::Create,
        }
    }

    /// Key and source are one operation. It downloads the package lists, and restores everything if that fails:
    /// otherwise the next run would find nothing to do.
    fn merge_changes(
        &self,
        changes: Vec<(&str, ResourceChange)>,
        side: &RepositoryFiles,
        verb: OperationVerb,
        effects: &PlannedEffects,
    ) -> ResourceChange {
        let mut out = ResourceChange {
            verb,
            brings: vec![Effect::Repository(self.name().to_owned())],
            ..ResourceChange::default()
        };
        let word = match verb {
            OperationVerb::Create => "add",
            OperationVerb::Remove => "remove",
            _ => "change",
        };
        out.title = format!("{word} repository {}", self.name());
        let paths: Vec<&str> = side.files.iter().filter_map(|file| file.claim()).map(|(path, _)| path).collect();
        if changes.iter().all(|(_, change)| change.guard.is_some()) && !self.present {
            let tests: Vec<String> = changes.iter().map(|(path, _)| format!("[ -e {} ]", shell::quote(path))).collect();
            out.guard = Some(CommandGuard::only_if(&tests.join(" || "), "it does not exist"));
            let (bringer, judged) = path::name_bringer(&side.source, effects);
            out.title.push_str(&format!(" if {bringer} brings it"));
            out.judged_then = Some(ChangeNote::Precondition(judged.to_owned()));
        }
        let mut script = format!("repository_keep {}\n", shell::join(paths));
        for (path, change) in changes {
            let first = out.action.uploads.len();
            out.replaces.extend(change.replaces);
            out.undo.join(change.undo);
            let told = change.diff.attributes.into_iter().filter(|attribute| attribute.before.is_some());
            let told = told.map(|attribute| AttributeDiff { name: format!("{path} {}", attribute.name), ..attribute });
            out.diff.attributes.extend(told);
            match change.diff.text.filter(|text| !text.is_excerpt || path == side.source) {
                // The text of a key is not useful in a diff.
                Some(text) if path != side.source => {
                    let digest = |text: &str| {
                        format!("sha256 {}", digest::sha256(text.as_bytes()).chars().take(12).collect::<String>())
                    };
                    let before = Some(&text.before).filter(|before| !before.is_empty());
                    out.diff = out.diff.attribute(path, before.map(|text| digest(text)), Some(digest(&text.after)));
                }
                Some(text) => out.diff.text = Some(text),
                None => {}
            }
            let action = stage_on_node(change.action);
            let part = action.to_script();
            out.action.uploads.extend(action.uploads);
            // Each part runs as its own script, with its own upload as `$1`.
            let own: String = (first..out.action.uploads.len()).map(|i| format!(" \"${{{}}}\"", i + 1)).collect();
            script.push_str(&format!("part() (\n{part})\npart{own}\n"));
        }
        if self.present && self.enabled {
            script.push_str(&format!(
                "repository_lists {} {} {}\n",
                side.tool.rules().name,
                shell::quote(&side.source),
                self.name()
            ));
        }
        script.push_str("repository_done\n");
        out.action.code = ActionCode::Script(script);
        out
    }

    fn problem(&self, what: &str) -> Problem {
        let problem = Problem::new(format!("repository `{}`: {what}", self.name()));
        match self.common.place {
            Some(place) => problem.at(place),
            None => problem,
        }
    }
}

//! Answers `lookup()` of templates from the data of a workspace.

use crate::project::{CliContext, Settings};
use crate::ui;
use parking_lot::Mutex;
use std::collections::{BTreeSet, HashMap};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use suil_base::core::{
    JsonValue, Mask, Place, Problem, Problems, file_tree::FileTree, json_value, nearest::find_nearest,
};
use suil_base::data::{
    LookupQuery, YamlKind,
    yaml::{self, LOOKUP_OPTIONS},
};
use suil_base::template::layer_template::NodeLookup;
use suil_hosts::catalogue::{self, FactStore, SecretOpener, TemplateAnswer, TemplateLookups, Workspace};
use suil_terraform::layer::{NodeLookupResult, NodeLookupSource};

/// The key of the marker to which a lookup is converted, and the file name in its place.
const NAME: &str = "lookup";

/// The data of the workspace around a layered tree. It is read when a template needs it.
pub struct WorkspaceLookup {
    root: PathBuf,
    /// The root of the layered tree.
    tree: PathBuf,
    mask: Mask,
    revision: Option<Arc<dyn FileTree>>,
    /// The facts of the run over nodes that renders the templates.
    run: Option<Arc<FactStore>>,
    /// False if no warning says that facts are stored or missing.
    warns: bool,
    opened: OnceLock<Result<WorkspaceLookupState, Problems>>,
}

struct WorkspaceLookupState {
    workspace: Workspace,
    asking: Mutex<WorkspaceLookupCache>,
    /// The secrets that have been decrypted.
    secrets: Arc<Mutex<Vec<String>>>,
}

struct WorkspaceLookupCache {
    questions: TemplateLookups,
    /// The earlier lookups by their text. Answers are cached by the marker itself, so it must be the same one.
    known: HashMap<String, (Arc<LookupQuery>, Place)>,
}

/// The host data for a layered tree: from the given workspace, or else the nearest at or above its root; `None` if
/// no workspace is found.
pub fn find_workspace_lookup(tree: &Path, context: &CliContext, mask: &Mask) -> Option<Arc<dyn NodeLookupSource>> {
    let root = match &context.workspace {
        Some(root) => root.clone(),
        None => catalogue::find_workspace(tree)?,
    };
    Some(Arc::new(WorkspaceLookup { warns: true, ..WorkspaceLookup::new(&root, tree, mask) }))
}

/// The data of the workspace at `root` in a revision, for a layered tree.
pub fn new_workspace_lookup(
    root: &Path,
    tree: &Path,
    mask: &Mask,
    revision: Option<Arc<dyn FileTree>>,
) -> Arc<dyn NodeLookupSource> {
    Arc::new(WorkspaceLookup { revision, ..WorkspaceLookup::new(root, tree, mask) })
}

/// The data of the workspace at `root`, with the facts that a run over its nodes reads.
pub fn new_run_lookup(
    root: &Path,
    tree: &Path,
    mask: &Mask,
    run: &Arc<FactStore>,
    warns: bool,
) -> Arc<dyn NodeLookupSource> {
    Arc::new(WorkspaceLookup { run: Some(run.clone()), warns, ..WorkspaceLookup::new(root, tree, mask) })
}

impl WorkspaceLookup {
    fn new(root: &Path, tree: &Path, mask: &Mask) -> WorkspaceLookup {
        let (root, tree, mask) = (root.to_owned(), tree.to_owned(), mask.clone());
        WorkspaceLookup { root, tree, mask, revision: None, run: None, warns: false, opened: OnceLock::new() }
    }

    /// Prints the warnings of a lookup once, although a layer is rendered several times with new host data.
    fn warn(&self, lookup: &str, warnings: Problems) {
        static WARNED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
        let is_new = || WARNED.lock().insert(lookup.to_owned());
        if self.warns && !warnings.is_empty() && is_new() {
            ui::print_warnings(&remove_marker_place(warnings), &self.mask);
        }
    }

    fn open(&self) -> Result<WorkspaceLookupState, Problems> {
        let vault = Settings::read(&self.root)?.vault(&self.mask)?;
        let mut workspace = Workspace::open(&self.root)?.with_schemas(suil_hosts::plan::find_schema_defaults);
        if let Some(revision) = &self.revision {
            workspace = workspace.with_tree(revision.clone())?;
        }
        if let Some(run) = &self.run {
            workspace = workspace.with_facts_of_run(run);
        }
        let secrets: Arc<Mutex<Vec<String>>> = Arc::default();
        let opened = secrets.clone();
        let open: Arc<SecretOpener> = Arc::new(move |cipher, field, place| {
            let plaintext = vault.reveal(cipher, field, place)?;
            let text = plaintext.as_str().ok_or_else(|| {
                Problem::new(format!("the secret `{field}` is not text")).at(place).expected("expected UTF-8")
            })?;
            opened.lock().push(text.to_owned());
            Ok(text.to_owned())
        });
        let asking = Mutex::new(WorkspaceLookupCache { questions: TemplateLookups::new(open), known: HashMap::new() });
        Ok(WorkspaceLookupState { workspace, asking, secrets })
    }
}

impl NodeLookupSource for WorkspaceLookup {
    fn lookup(&self, asked: &NodeLookup, needs_all_nodes: bool) -> Result<NodeLookupResult, Problems> {
        let opened = self.opened.get_or_init(|| self.open()).as_ref().map_err(Problems::clone)?;
        let text = to_lookup_marker(asked)?;
        let mut asking = opened.asking.lock();
        let (lookup, place) = match asking.known.get(&text) {
            Some(known) => known.clone(),
            None => {
                let read = parse_lookup_marker(&text).map_err(remove_marker_place)?;
                asking.known.insert(text.clone(), read.clone());
                read
            }
        };
        let answer = asking.questions.ask(&opened.workspace, &lookup, place, needs_all_nodes);
        let TemplateAnswer { values: found, warnings } = answer.map_err(remove_marker_place)?;
        self.warn(&text, warnings);
        // A cached answer decrypts nothing again, but contains the same secrets.
        let secrets = opened.secrets.lock();
        let texts: Vec<JsonValue> =
            found.iter().filter_map(|v| v.scalar()).map(|v| JsonValue::from(&*v.text)).collect();
        let held = |text: &str| secrets.iter().any(|secret| text.contains(secret.as_str()));
        let secrets = texts.iter().filter(|text| text.as_str().is_some_and(held)).cloned().collect();
        let value = match lookup.one {
            true => texts.into_iter().next().unwrap_or(JsonValue::Null),
            false => JsonValue::List(texts),
        };
        Ok(NodeLookupResult { value, secrets })
    }

    fn of_revision(&self, revision: Arc<dyn FileTree>) -> Arc<dyn NodeLookupSource> {
        let same = |a: &Path, b: &Path| {
            a == b || a.canonicalize().ok().zip(b.canonicalize().ok()).is_some_and(|(a, b)| a == b)
        };
        // If the workspace is above the tree, the revision of the tree does not contain it.
        let revision = same(&self.root, &self.tree).then_some(revision);
        new_workspace_lookup(&self.root, &self.tree, &self.mask, revision)
    }
}

/// The lookup in the syntax of data files.
fn to_lookup_marker(asked: &NodeLookup) -> Result<String, Problem> {
    let mut options = vec![format!("field: {}", quote_yaml(&asked.field))];
    for (name, value) in &asked.keys {
        if name == "self" {
            return Err(Problem::new("`self` cannot be used in a layer")
                .note("`self` is about the node that reads, and a layer is not a node"));
        }
        let known: Vec<&str> =
            LOOKUP_OPTIONS.into_iter().filter(|name| !["self", "same", "fields"].contains(name)).collect();
        if !known.contains(&name.as_str()) {
            let problem = Problem::new(format!("unknown argument `{name}`"));
            return Err(match find_nearest(name, known.iter().copied()) {
                Some(near) => problem.note(format!("did you mean `{near}`?")),
                None => problem.note(format!("expected one of `{}`", known.join("`, `"))),
            });
        }
        let text = match value {
            JsonValue::Bool(b) => b.to_string(),
            JsonValue::Str(text) => quote_yaml(text),
            JsonValue::Number(json_value::JsonNumber::Int(n)) => n.to_string(),
            // JSON is YAML too, and the parser of lookups judges its content.
            groups if name == "where" => groups.to_json_line(),
            other => {
                return Err(Problem::new(format!("`{name}` is {}", other.type_name())).note("expected a string"));
            }
        };
        options.push(format!("{name}: {text}"));
    }
    Ok(format!("{NAME}: !LOOKUP {{{}}}", options.join(", ")))
}

/// A quoted YAML string.
fn quote_yaml(text: &str) -> String {
    let mut out = String::from("\"");
    for c in text.chars() {
        match c {
            '"' | '\\' => out.extend(['\\', c]),
            c if c.is_control() || !c.is_ascii() => out.push_str(&format!("\\U{:08x}", c as u32)),
            c => out.push(c),
        }
    }
    out + "\""
}

fn parse_lookup_marker(text: &str) -> Result<(Arc<LookupQuery>, Place), Problems> {
    let lost = || Problem::new("the lookup cannot be parsed");
    let file = yaml::load_data_file(Path::new(NAME), text.as_bytes())?.ok_or_else(lost)?;
    let value = file.get(NAME).and_then(|member| member.value.plain().cloned()).ok_or_else(lost)?;
    match value.kind {
        YamlKind::Lookup(lookup) => Ok((lookup, value.place)),
        _ => Err(lost().into()),
    }
}

/// Removes the place from problems of a lookup, since it is not in a file.
fn remove_marker_place(problems: Problems) -> Problems {
    let here = |place: &Place| place.path() == Path::new(NAME);
    let words = |problem: Problem| {
        let what = problem.what.replace(&format!(" of the lookup at `{NAME}`"), "");
        let what = what.replace(&format!("the lookup at `{NAME}`"), "it");
        Problem { place: problem.place.filter(|place| !here(place)), what, ..problem }
    };
    problems.into_iter().map(words).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn asked(keys: &[(&str, JsonValue)]) -> NodeLookup {
        let keys = keys.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect();
        NodeLookup { field: "nginx.port".to_owned(), keys }
    }

    #[test]
    fn a_question_is_read_as_a_marker_whatever_it_holds() {
        let odd = "a\"b\\c: {x}, #é\u{1f3fa}\n";
        let text = to_lookup_marker(&asked(&[("nodes", odd.into()), ("required", false.into())])).expect("a marker");
        let (lookup, _) = parse_lookup_marker(&text).expect("a lookup");
        assert_eq!((lookup.field.as_str(), lookup.nodes.as_str(), lookup.required), ("nginx.port", odd, false));
    }

    #[test]
    fn a_bad_question_is_refused_in_words_of_a_template() {
        let told = |keys: &[(&str, JsonValue)]| {
            let problems = match to_lookup_marker(&asked(keys)) {
                Ok(text) => parse_lookup_marker(&text).map_err(remove_marker_place).expect_err("a problem"),
                Err(problem) => problem.into(),
            };
            problems.first().map(|p| (p.what.clone(), p.expected.clone(), p.place.is_some())).expect("one")
        };
        assert_eq!(told(&[("rolle", "web".into())]).0, "unknown argument `rolle`");
        assert_eq!(told(&[("self", "only".into())]).0, "`self` cannot be used in a layer");
        assert_eq!(told(&[("nodes", JsonValue::List(vec![]))]).0, "`nodes` is a list");
        let expected = Some("expected one of `v4`, `v6`, `any`, found `v5`".to_owned());
        assert_eq!(told(&[("ip", "v5".into())]), ("`ip` is not valid".to_owned(), expected, false));
    }
}

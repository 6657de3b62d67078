//! `modules.yaml`: the modules of a workspace and their origins.

use super::module_source::ModuleSource;
use std::collections::BTreeMap;
use suil_base::core::{FileId, Place, Problem, Problems, Result, file_tree::FileTree, nearest::find_nearest};
use suil_base::data::{KeyReader, YamlKind, YamlValue, load_data_file};
use suil_base::template::check_relative_path;

const FILE: &str = "modules.yaml";
const EXAMPLE: &str = "expected entries such as `- {repo: local, modules: [nginx]}`";

/// The content of `modules.yaml`.
pub struct ModuleManifest {
    pub modules: BTreeMap<String, DeclaredModule>,
    pub place: Place,
}

/// One declared module.
pub struct DeclaredModule {
    /// `None` for a module of `repo: local`.
    pub source: Option<ModuleSource>,
    /// The SHA-256 that the archive must have.
    pub sha256: Option<String>,
    pub place: Place,
}

impl ModuleManifest {
    /// Reads the manifest of a workspace; `None` if it has none.
    pub fn read(tree: &dyn FileTree) -> Result<Option<ModuleManifest>> {
        let shown = tree.display_path(FILE);
        let bytes = match tree.read(FILE) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(Problem::io("read", &shown, &error).into()),
        };
        let Some(file) = load_data_file(&shown, &bytes)?.map(|file| file.resolve_tags()).transpose()?.flatten() else {
            let place = Place::start(FileId::new(shown, String::from_utf8_lossy(&bytes).into_owned()));
            return Err(no_repos_problem(place).into());
        };
        let mut manifest = ModuleManifest { modules: BTreeMap::new(), place: file.place };
        let keys = KeyReader::new(&file);
        let repos = keys.get("repos");
        let mut problems = report_unknown_keys(&keys);
        match repos {
            None => problems.push(no_repos_problem(file.place)),
            Some(repos) => match repos.list() {
                None => problems.push(wrong_value_problem("`repos`", repos, EXAMPLE)),
                Some(repos) => repos.iter().for_each(|repo| manifest.read_repo(repo, &mut problems)),
            },
        }
        if problems.is_empty() { Ok(Some(manifest)) } else { Err(problems) }
    }

    fn read_repo(&mut self, entry: &YamlValue, problems: &mut Problems) {
        if entry.map().is_none() {
            return problems.push(wrong_value_problem("an entry of `repos`", entry, EXAMPLE));
        }

        let keys = KeyReader::new(entry);
        let [repo, folder, modules] = ["repo", "folder", "modules"].map(|key| keys.get(key));
        problems.extend(report_unknown_keys(&keys));

        let repo = match repo {
            Some(value) => value.as_str().filter(|repo| !repo.is_empty()).map(str::to_owned).or_else(|| {
                let expected = "expected `local`, or the address of a git or http source";
                problems.push(wrong_value_problem("`repo`", value, expected));
                None
            }),
            None => {
                problems.push(Problem::new("an entry of `repos` has no `repo`").at(entry.place).expected(EXAMPLE));
                None
            }
        };
        let Some(modules) = modules else {
            return problems
                .push(Problem::new("an entry of `repos` has no `modules`").at(entry.place).expected(EXAMPLE));
        };
        let folder = folder.and_then(|value| {
            let text = value.as_str().map(|text| text.trim_matches('/'));
            let inside = text.filter(|text| check_relative_path(text).is_some() && repo.as_deref() != Some("local"));
            if inside.is_none() {
                let expected = "expected a folder of another repository, such as `suil/modules`";
                problems.push(wrong_value_problem("`folder`", value, expected));
            }
            inside.map(str::to_owned)
        });
        let Some(repo) = repo else { return };
        match (&modules.kind, repo == "local") {
            (YamlKind::List(names), true) => {
                for name in names.iter() {
                    match name.as_str() {
                        Some(text) => self.declare(text, None, None, name.place, problems),
                        None => problems.push(wrong_value_problem("a module", name, "expected the name of a module")),
                    }
                }
            }
            (YamlKind::Map(versions), false) => {
                for (name, slot) in versions.iter() {
                    match read_version(&slot.value) {
                        Some(version) => {
                            let source = ModuleSource { repo: repo.clone(), folder: folder.clone(), version };
                            let sha256 = slot.value.get("sha256").and_then(YamlValue::scalar);
                            let sha256 = sha256.map(|scalar| scalar.text.to_lowercase());
                            self.declare(name, Some(source), sha256, slot.key, problems);
                        }
                        None => {
                            let expected = "expected a version, such as `'1.4.0'`";
                            problems.push(wrong_value_problem(
                                &format!("the version of `{name}`"),
                                &slot.value,
                                expected,
                            ));
                        }
                    }
                }
            }
            (_, true) => problems.push(wrong_value_problem("`modules`", modules, "expected a list of module names")),
            (_, false) => {
                let expected = "expected a version for each name, as in `modules: {nginx: '1.4.0'}`";
                let problem = wrong_value_problem("`modules`", modules, expected);
                problems.push(match find_nearest("local", [repo.as_str()]) {
                    Some(_) => problem.help("did you mean `repo: local`?"),
                    None => problem,
                });
            }
        }
    }

    fn declare(
        &mut self,
        name: &str,
        source: Option<ModuleSource>,
        sha256: Option<String>,
        place: Place,
        problems: &mut Problems,
    ) {
        if !is_module_name(name) {
            return problems.push(Problem::new(format!("`{name}` is not a valid module name")).at(place));
        }
        if let Some(first) = self.modules.get(name) {
            return problems.push(
                Problem::new(format!("a module is declared twice: {name}")).at(place).note_at("first at", first.place),
            );
        }
        self.modules.insert(name.to_owned(), DeclaredModule { source, sha256, place });
    }
}

/// True if `name` may be the name of a module, which is the name of its folder.
pub(super) fn is_module_name(name: &str) -> bool {
    !name.is_empty() && !name.starts_with('.') && !name.contains('/') && !name.chars().any(char::is_control)
}

/// The version of a remote module: a text, or a mapping of `version` and `sha256`.
fn read_version(value: &YamlValue) -> Option<String> {
    match value.scalar() {
        Some(scalar) if !scalar.text.is_empty() => Some(scalar.text.to_string()),
        Some(_) => None,
        None => read_version(value.get("version")?),
    }
}

fn no_repos_problem(place: Place) -> Problem {
    Problem::new("`modules.yaml` has no `repos`").at(place).expected(EXAMPLE)
}

fn wrong_value_problem(subject: &str, value: &YamlValue, expected: &str) -> Problem {
    let found = match value.scalar() {
        Some(scalar) => format!("`{}`", scalar.text),
        None => value.type_name().to_owned(),
    };
    Problem::new(format!("{subject} of `modules.yaml` is {found}")).at(value.place).expected(expected)
}

fn report_unknown_keys(keys: &KeyReader) -> Problems {
    keys.report_unknown(|key| format!("unknown key `{key}` in `modules.yaml`"))
}

//! Finds code of a module that suil would never run, so that the module does not silently do nothing.

use super::interpreter::ModuleProgram;
use super::{MAIN, Module, SCHEMA};
use suil_base::core::{FileId, Place, Problem, nearest::find_nearest};

/// The functions of `main.star` that suil calls.
const CALLED: [&str; 4] = ["resources", "expected", "deploy", "check"];

const FROM_PYTHON: &str = "write it in Starlark, as the manual says in \"From the Python suil\"";
const FROM_ANSIBLE: &str = "write the tasks as resources, as the manual says in \"From Ansible\"";

/// A file that suil does not run, the file that suil expects instead, and the remedy.
const OTHER_FILES: [(&str, &str, &str); 8] = [
    ("code/main.py", MAIN, FROM_PYTHON),
    ("main.py", MAIN, FROM_PYTHON),
    ("tasks/main.yml", MAIN, FROM_ANSIBLE),
    ("tasks/main.yaml", MAIN, FROM_ANSIBLE),
    ("main.star", MAIN, "move it to the folder `code`"),
    ("src/main.star", MAIN, "move it to the folder `code`"),
    ("config.star", SCHEMA, "move it to the folder `code`"),
    ("code/config.py", SCHEMA, FROM_PYTHON),
];

impl Module {
    /// The problem of a module whose code is in a file or a function that suil does not run. Other errors of the code
    /// are reported when it is called.
    pub fn find_unrunnable_code(&self) -> Option<Problem> {
        let find = || match self.inner.program().ok()? {
            Some(program) => self.check_entry_points(&program).or_else(|| self.find_other_file(true)),
            None => self.find_other_file(false).or_else(|| self.find_misspelt_main()),
        };
        self.inner.unrunnable.get_or_init(find).clone()
    }

    fn find_other_file(&self, has_main: bool) -> Option<Problem> {
        // A module that was rewritten may keep its old files, and needs no schema.
        let mut others = OTHER_FILES.into_iter().filter(|(path, ..)| !has_main || *path == "config.star");
        others.find_map(|(path, wanted, help)| {
            self.inner.files.read(wanted).ok()?.is_none().then(|| self.explain_file(path, wanted, help))?
        })
    }

    fn find_misspelt_main(&self) -> Option<Problem> {
        let paths = self.inner.files.walk("code").ok()?;
        let is_near = |path: &&String| {
            let name = path.rsplit('/').next().unwrap_or_default().to_lowercase();
            // Other modules may load any file, but only suil calls `resources`.
            let has_resources = || self.read_text(path).is_some_and(|text| text.contains("def resources("));
            find_nearest(name.split('.').next().unwrap_or_default(), ["main"]).is_some() && has_resources()
        };
        self.explain_file(paths.iter().find(is_near)?, MAIN, "rename it")
    }

    fn read_text(&self, path: &str) -> Option<String> {
        Some(String::from_utf8_lossy(&self.inner.files.read(path).ok()??).into_owned())
    }

    /// Returns `None` if the file does not exist.
    fn explain_file(&self, path: &str, wanted: &str, help: &str) -> Option<Problem> {
        let (text, shown) = (self.read_text(path)?, self.inner.files.display_path(path));
        let problem = Problem::new(format!("module `{}`: suil cannot run `{}`", self.name(), shown.display()));
        let content = if wanted == MAIN { "def resources(config)" } else { "Config = schema(…)" };
        let expected = format!("expected `{content}` in `{wanted}`");
        Some(problem.at(Place::start(FileId::new(shown, text))).expected(expected).help(help))
    }

    /// Refuses a `main.star` without any function that suil calls, and one with a misspelt function that is never used.
    fn check_entry_points(&self, program: &ModuleProgram) -> Option<Problem> {
        let (text, shown) = (self.read_text(MAIN)?, self.inner.files.display_path(MAIN));
        let names: Vec<&str> = program.frozen.names().map(|name| name.as_str()).collect();
        let place = |name: &str| program.sources.definition(&shown.display().to_string(), name);
        if names.iter().any(|name| CALLED.contains(name)) || self.inner.declares_facts() {
            let is_misspelt = |name: &&&str| {
                let is_near = !name.contains('_') && find_nearest(name, ["resources"]).is_some();
                is_near && !names.contains(&"resources") && text.matches(&format!("{name}(")).count() == 1
            };
            let name = names.iter().find(is_misspelt)?;
            let problem = Problem::new(format!("module `{}`: suil does not call `{name}` of `{MAIN}`", self.name()));
            let problem = problem.at(place(name)?).expected("expected `resources(config)`");
            return Some(problem.help(format!("did you mean `resources` instead of `{name}`?")));
        }
        let problem = Problem::new(format!("module `{}`: `{MAIN}` has no function that suil calls", self.name()))
            .expected("expected one of `resources(config)`, `expected(config)`, `deploy(config, facts, force)`, `check(config, facts)`");
        let guess = names.iter().find_map(|name| Some((name, find_nearest(name, CALLED)?)));
        let place = guess.and_then(|(name, _)| place(name));
        let problem = problem.at(place.unwrap_or_else(|| Place::start(FileId::new(&shown, text))));
        Some(match guess {
            Some((name, near)) => problem.help(format!("did you mean `{near}` instead of `{name}`?")),
            None => problem,
        })
    }
}

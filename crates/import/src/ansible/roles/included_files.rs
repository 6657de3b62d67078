//! Converts the includes of tasks, variables and roles. If an expression chooses the file, each file that it may choose becomes a branch.

use super::Converted;
use super::ansible_task::{AnsibleTask, FREE_FORM};
use super::starlark_code::{CodeType, Precedence, StarlarkCode};
use super::task_conditions::read_loop_variable;
use super::task_keywords::is_inherited;
use super::task_writer::TaskWriter;
use crate::ansible::ansible_inventory::AnsibleVariable;
use crate::ansible::ansible_value::AnsibleValue;
use crate::ansible::expression::{is_template, list_names};
use regex::Regex;

/// The names of which an include takes the first that exists.
struct IncludedNames {
    /// Relative to the folder of tasks or variables.
    names: Vec<String>,
    /// True if it is no error that none exists.
    may_skip: bool,
}

impl TaskWriter<'_> {
    pub fn write_include(&mut self, task: &AnsibleTask) -> Converted<()> {
        let folder = if task.action == "include_vars" { "vars" } else { "tasks" };
        let IncludedNames { names, may_skip } = read_included_names(task, &self.scope.role.name, folder)?;
        let candidates = self.find_candidates(task, folder, &names);
        if candidates.is_empty() {
            return Err(format!("`{folder}/` of the role has no `{}`", names.join("` or `")));
        }
        self.open_scope_or_todo(task);
        if let ([name], [(_, path)]) = (names.as_slice(), candidates.as_slice())
            && !is_template(name)
        {
            return self.write_included(task, path);
        }
        let chosen = names.iter().map(|name| self.scope.translate_text(name)).collect::<Converted<Vec<_>>>();
        let chosen = chosen.map(|codes| match codes.as_slice() {
            [one] => one.text.clone(),
            _ => format!(
                "first_found({}, {})",
                StarlarkCode::list(codes),
                StarlarkCode::list(candidates.iter().map(|(name, _)| name.as_str().into()).collect())
            ),
        });
        *self.tally.entry(task.place()).or_insert(true) &= chosen.is_ok();
        let is_known = chosen.is_ok();
        self.write_line(format!(
            "chosen = {}",
            chosen.unwrap_or_else(|why| self
                .scope
                .format_todo(&task.place(), &format!("{why}, in `{}`", names.join("`, `"))))
        ));
        let depth = self.headers.len();
        for (number, (name, path)) in candidates.iter().enumerate() {
            let test = StarlarkCode::atom("chosen", CodeType::Text).combine(
                "==",
                Precedence::Comparison,
                &name.as_str().into(),
            );
            self.open(format!("{} {test}", if number == 0 { "if" } else { "elif" }));
            self.write_included(task, path)?;
            self.close(depth);
        }
        if !may_skip && is_known {
            self.open("else".to_owned());
            self.write_line(format!("fail(\"the role has no {folder} for this node\")"));
        }
        Ok(())
    }

    /// A plain include at the start of a role is a requirement. Otherwise its tasks are written in its place, because a node has
    /// each module only once.
    pub fn write_included_role(&mut self, task: &AnsibleTask) -> Converted<()> {
        let (roles, caller) = (self.scope.roles(), self.scope.role);
        let name = task.argument(&["name"]).and_then(AnsibleValue::text).unwrap_or_default();
        let role = roles.find_beside(name, caller).and_then(|index| roles.all.get(index));
        let role = role.ok_or_else(|| format!("the role `{name}` was not found"))?;
        let is_plain = task.keywords.iter().all(|(key, _)| ["name", "tags"].contains(&key.as_str()));
        let reads_own_value = |name: &String| roles.list_used(role).any(|used| used.words.contains(name));
        let own_names = caller.variable_files.values().flat_map(|file| file.iter()).map(|variable| &variable.name);
        if is_plain
            && !self.has_changed_config
            && !self.scope.sources.list_parameters(&self.scope.owner.module).chain(own_names).any(reads_own_value)
            && task.arguments.len() == 1
            && self.headers.is_empty()
            && self.declared.is_empty()
            && self.scope.bindings.is_empty()
        {
            self.write_line(format!("# requires.yaml has `{}`.", role.module));
            self.requires.push(role.module.clone());
            return Ok(());
        }
        if task.arguments.iter().any(|(key, _)| !["apply", "name", "tasks_from"].contains(&key.as_str()))
            || !role.dependencies.is_empty()
            || !role.unread_files.is_empty()
        {
            return Err(format!(
                "the role `{name}` has dependencies, a closed vault or further options here: require its module instead"
            ));
        }
        let stem = task.argument(&["tasks_from"]).and_then(AnsibleValue::text).unwrap_or("main");
        let path = ["", ".yml", ".yaml"]
            .iter()
            .map(|end| format!("tasks/{stem}{end}"))
            .find(|path| role.task_files.contains_key(path));
        let parent = build_parent(task)?;
        self.open_scope_or_todo(task);
        self.scope.included_modules.insert(role.module.clone());
        (self.scope.role, self.files.role) = (role, role);
        let written = self.write_file(&path.unwrap_or(format!("tasks/{stem}")), Some(&parent));
        (self.scope.role, self.files.role) = (caller, caller);
        written
    }

    /// The files that the names may mean: the name for each, and its path in the role.
    fn find_candidates(&self, task: &AnsibleTask, folder: &str, names: &[String]) -> Vec<(String, String)> {
        let role = self.scope.role;
        let beside =
            task.file.shown.strip_prefix(&format!("{}/", role.shown)).and_then(|path| Some(path.rsplit_once('/')?.0));
        let paths: Vec<&String> =
            if folder == "vars" { role.variable_files.keys().collect() } else { role.task_files.keys().collect() };
        // A file that another task names is not meant by a pattern.
        let named: Vec<String> =
            role.list_tasks("").iter().filter_map(|other| other.argument(&[FREE_FORM, "file"])?.to_text()).collect();
        let mut found: Vec<(String, String)> = Vec::new();
        for (name, start) in
            names.iter().flat_map(|name| [folder, beside.unwrap_or(folder), ""].map(|start| (name, start)))
        {
            for path in paths.iter().filter(|path| !self.open_files.contains(&format!("{}/{path}", role.shown))) {
                let Some(own) = path.strip_prefix(start).map(|rest| rest.trim_start_matches('/')) else { continue };
                let is_meant = match is_template(name) {
                    true => {
                        start == folder
                            && matches_template(name, own)
                            && own != "main.yml"
                            && !named.iter().any(|other| other == own)
                    }
                    false => own == name.trim_start_matches("./"),
                };
                if is_meant && !found.iter().any(|(known, _)| known == own) {
                    found.push((own.to_owned(), (*path).clone()));
                }
            }
        }
        found
    }

    fn write_included(&mut self, task: &AnsibleTask, path: &str) -> Converted<()> {
        if task.action != "include_vars" {
            return self.write_file(path, Some(&build_parent(task)?));
        }
        let role = self.scope.role;
        let mut open: Vec<&AnsibleVariable> =
            role.variable_files.get(path).into_iter().flat_map(|all| all.iter()).collect();
        let late = role.list_late_variables(path);
        open.retain(|variable| late.iter().all(|other| other.name != variable.name));
        let (mut body, bindings) = (Vec::new(), std::mem::take(&mut self.scope.bindings));
        if !late.is_empty() {
            body.push(format!("config = {}", StarlarkCode::mapping(Some("config"), &[(path.to_owned(), true.into())])));
        }
        if open.is_empty() {
            body.push("return config".to_owned());
        }

        // Each step sets the variables that read no other one of the rest.
        while !open.is_empty() {
            let reads_rest = |variable: &&AnsibleVariable| {
                let mut names = variable.value.list_texts().into_iter().flat_map(list_names);
                names.any(|name| open.iter().any(|other| other.name == name))
            };
            let (later, mut now): (Vec<_>, Vec<_>) = open.iter().copied().partition(reads_rest);
            open = if now.is_empty() { std::mem::replace(&mut now, later) } else { later };
            let translate = |variable: &AnsibleVariable| {
                let value = self.scope.translate_as(&variable.name, &variable.value);
                (variable.name.clone(), self.scope.or_todo(value, variable))
            };
            let values = StarlarkCode::mapping(Some("config"), &now.into_iter().map(translate).collect::<Vec<_>>());
            body.push(format!("{} {values}", if open.is_empty() { "return" } else { "config =" }));
        }
        self.scope.bindings = bindings;
        let shown = format!("{}/{path}", role.shown);
        let stem = path.rsplit_once('.').map_or(path, |(stem, _)| stem);
        let function = self.scope.add_function(&shown, &format!("with {stem}"), shown.clone(), body);
        self.write_line(format!("config = {function}(config)"));
        self.has_changed_config = true;
        Ok(())
    }
}

/// The task whose keywords the included tasks inherit. A dynamic include passes on `apply` and what it has inherited, but not its
/// own keywords.
fn build_parent(include: &AnsibleTask) -> Converted<AnsibleTask> {
    let mut parent = include.clone();
    if !include.action.starts_with("include_") {
        return Ok(parent);
    }

    let applied =
        include.argument(&["apply"]).map_or(Some(&[][..]), AnsibleValue::map).ok_or("its `apply` is no mapping")?;
    let mut own = parent.keywords.splice(..include.own_keyword_count, applied.iter().cloned());
    let refused =
        own.find(|(key, _)| key == "run_once").or_else(|| applied.iter().find(|(key, _)| !is_inherited(key)).cloned());
    drop(own);

    refused.map_or(Ok(parent), |(key, _)| Err(format!("`{key}` has no counterpart")))
}

fn read_included_names(task: &AnsibleTask, role: &str, folder: &str) -> Converted<IncludedNames> {
    let given = match Vec::from_iter(task.arguments.iter().filter(|(key, _)| key != "apply")).as_slice() {
        [(key, given)] if [FREE_FORM, "file"].contains(&key.as_str()) => given.to_text().unwrap_or_default(),
        _ => return Err(format!("only `{}` with just the name of a file is converted", task.action)),
    };
    let compact = given.split_whitespace().collect::<String>().replace("ansible.builtin.", "").replace('"', "'");
    let search = match compact.strip_prefix("{{lookup('first_found',").and_then(|rest| rest.strip_suffix(")}}")) {
        Some(variable) => task.keyword("vars").and_then(|all| all.get(variable)),
        None => task.keyword("with_first_found").filter(|_| compact == format!("{{{{{}}}}}", read_loop_variable(task))),
    };
    let shorten = |name: String| {
        let inside = strip_role_path(&name)
            .trim_start_matches("../")
            .trim_start_matches("roles/")
            .trim_start_matches(&format!("{role}/"));
        inside.trim_start_matches(&format!("{folder}/")).to_owned()
    };
    let Some(search) = search else {
        let is_open = compact.starts_with("{{") && compact.ends_with("}}") && compact.matches("{{").count() == 1;
        return match is_open || task.keyword("with_first_found").is_some() {
            true => Err("an expression names the file, so it may be any".to_owned()),
            false => Ok(IncludedNames { names: vec![shorten(given)], may_skip: false }),
        };
    };
    let mut found = IncludedNames { names: Vec::new(), may_skip: false };
    for entry in search.as_items() {
        let paths = entry.get("paths").map_or(vec![folder.to_owned()], |paths| {
            paths.as_items().iter().filter_map(AnsibleValue::to_text).collect()
        });
        let files = entry.get("files").unwrap_or(entry).as_items().iter().filter_map(AnsibleValue::to_text);
        found.names.extend(files.flat_map(|file| {
            paths.iter().map(move |path| match entry.get("paths") {
                Some(_) => shorten(format!("{}/{file}", path.trim_end_matches('/'))),
                None => shorten(file.clone()),
            })
        }));
        found.may_skip |= entry.get("skip").and_then(AnsibleValue::to_flag) == Some(true);
    }
    Ok(found)
}

/// `{{ role_path }}/files/a` is `files/a`. Files are also searched beside the playbooks.
pub fn strip_role_path(path: &str) -> &str {
    let split = path.strip_prefix("{{").and_then(|rest| rest.split_once("}}/"));
    split.filter(|(name, _)| ["role_path", "playbook_dir"].contains(&name.trim())).map_or(path, |(_, rest)| rest)
}

/// True if the expressions in `template` could give `name`.
fn matches_template(template: &str, name: &str) -> bool {
    let literals = template.split("{{").map(|part| regex::escape(part.rsplit("}}").next().unwrap_or_default()));
    Regex::new(&format!("^{}$", literals.collect::<Vec<_>>().join("[^/]+"))).is_ok_and(|pattern| pattern.is_match(name))
}

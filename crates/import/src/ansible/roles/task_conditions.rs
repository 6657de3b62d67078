//! Converts `when` and loops. A condition on variables becomes an `if`. A condition on the result of an earlier task becomes a guard
//! of the resource, which is evaluated on the node.

use super::Converted;
use super::ansible_task::AnsibleTask;
use super::included_files::strip_role_path;
use super::jinja_translator::LONGEST;
use super::role_scope::Binding;
use super::starlark_code::{CodeForm, CodeType, Precedence, StarlarkCode, to_identifier};
use super::task_types::read_probe_command;
use super::task_writer::TaskWriter;
use crate::ansible::ansible_value::{AnsibleValue, AnsibleValueKind};
use minijinja::machinery::ast::{BinOpKind, Expr, UnaryOpKind};
use minijinja::machinery::parse_expr;
use suil_hosts::catalogue::NameGlob;

/// The meaning of a name after `register`.
#[derive(Clone)]
pub enum TaskResult {
    /// The list with the resources of the task. `is_certain`: it is never empty.
    Changes { list: String, is_certain: bool },
    /// `stat` of this path.
    Path(StarlarkCode),
    /// A line for sh that only tests something.
    Test(StarlarkCode),
}

#[derive(Default)]
pub struct TaskGuards {
    /// The task runs only after a change of these resources.
    pub changes: Option<StarlarkCode>,
    has_certain_changes: bool,
    /// True if `changes` are those that notify a handler.
    pub is_handler: bool,
    /// `creates`, `unless` and `only_if` of a command.
    pub attributes: Vec<(&'static str, StarlarkCode)>,
    /// The names of the results that the guards replace.
    pub results: Vec<String>,
}

impl TaskGuards {
    pub const UNUSED: &str =
        "it depends on what an earlier task has found or changed, and only a command or a restart can";

    pub fn is_empty(&self) -> bool {
        self.changes.is_none() && self.attributes.is_empty()
    }

    pub fn add_changes(&mut self, list: StarlarkCode, is_certain: bool) -> Converted<()> {
        self.has_certain_changes = is_certain;
        self.changes
            .replace(list)
            .map_or(Ok(()), |_| Err("it runs only if several tasks have all changed something".to_owned()))
    }

    /// The list of changes, if it may be empty.
    pub fn find_condition(&self) -> Option<String> {
        self.changes.as_ref().filter(|_| !self.has_certain_changes).map(|list| list.text.clone())
    }
}

impl TaskWriter<'_> {
    /// Writes the `if` and `for` lines of a task.
    pub fn open_scope(&mut self, task: &AnsibleTask) -> Converted<TaskGuards> {
        let items = self.translate_loop(task)?;
        let variable = items.as_ref().map(|items| self.bind_loop_variable(task, items));
        let mut guards = TaskGuards::default();

        // A condition that does not read the item comes before the loop, whose list may be undefined without it.
        let (mut outer, mut inner) = (Vec::new(), Vec::new());
        for condition in task.list_keyword("when") {
            let text = read_condition(condition)?;
            for term in list_terms(&parse_condition(&text)?, BinOpKind::ScAnd) {
                if self.add_guard(term, &mut guards)? {
                    continue;
                }

                let condition = self.scope.translate(term)?;
                if inner.is_empty() && self.translate_without_item(task, term).as_ref() == Ok(&condition) {
                    outer.push(condition);
                } else {
                    inner.push(condition);
                }
            }
        }
        if items.is_some() && !guards.attributes.is_empty() {
            return Err("its loop may change what an earlier task has found".to_owned());
        }

        self.open_if(&outer);
        variable.zip(items).into_iter().for_each(|(variable, items)| self.open(format!("for {variable} in {items}")));
        self.open_if(&inner);
        Ok(guards)
    }

    /// The same for a block or an include. Its tasks are converted even if its own condition or loop is left to do.
    pub fn open_scope_or_todo(&mut self, task: &AnsibleTask) {
        let (length, depth, bound) = (self.lines.len(), self.headers.len(), self.scope.bindings.len());
        let why = match self.open_scope(task) {
            Ok(_) if self.changes_own_condition(task) => {
                "one of its tasks changes its condition, which Ansible evaluates for each task".to_owned()
            }
            Ok(guards) if guards.is_empty() => return,
            Ok(_) => TaskGuards::UNUSED.to_owned(),
            Err(why) => why,
        };
        self.lines.truncate(length);
        self.headers.truncate(depth);
        self.scope.bindings.truncate(bound);
        self.tally.insert(task.place(), false);
        let conditions = self.list_first_conditions(task);
        self.open_if(&conditions);

        let todo = self.scope.format_todo(&task.place(), &why);
        let when = task.list_keyword("when").iter().filter_map(AnsibleValue::to_text);
        when.for_each(|text| {
            self.write_line(format!("# when: {}", text.split_whitespace().collect::<Vec<_>>().join(" ")))
        });
        if find_loop(task).is_none() {
            return self.open(format!("if {todo}"));
        }
        let variable = self.bind_loop_variable(task, &StarlarkCode::list(Vec::new()));
        self.open(format!("for {variable} in {todo} or []"));
    }

    /// True for a block or an import that sets a variable of its `when` before its last task.
    fn changes_own_condition(&self, group: &AnsibleTask) -> bool {
        let mut tasks = match (group.action.as_str(), group.arguments.first().and_then(|(_, file)| file.text())) {
            ("import_tasks", Some(file)) => {
                self.scope.role.list_tasks(&format!("tasks/{}", file.trim_start_matches("tasks/")))
            }
            _ => group.clone().flatten(),
        };
        tasks.pop();

        let conditions = group.list_keyword("when").iter().filter_map(AnsibleValue::text);
        let mut words = conditions.flat_map(|text| text.split(|c: char| !c.is_alphanumeric() && c != '_'));
        words.any(|word| tasks.iter().any(|task| task.action == "set_fact" && task.argument(&[word]).is_some()))
    }

    /// Writes the `if` and `for` lines around a `todo`, as far as they can be converted.
    pub fn open_known_scope(&mut self, task: &AnsibleTask) {
        if self.open_scope(task).is_err() {
            let conditions = self.list_first_conditions(task);
            self.open_if(&conditions);
        }
    }

    pub fn is_never_run(&mut self, task: &AnsibleTask) -> bool {
        self.list_first_conditions(task).iter().any(|condition| condition.as_bool() == Some(false))
    }

    /// The terms of `when` before the first one that reads the item or has no conversion. Later ones may fail without that one.
    fn list_first_conditions(&mut self, task: &AnsibleTask) -> Vec<StarlarkCode> {
        let texts: Vec<String> = task.list_keyword("when").iter().map_while(|when| read_condition(when).ok()).collect();
        let parsed: Vec<Expr> = texts.iter().map_while(|text| parse_condition(text).ok()).collect();
        let terms = parsed.iter().flat_map(|condition| list_terms(condition, BinOpKind::ScAnd));
        terms.map_while(|term| self.translate_without_item(task, term).ok()).collect()
    }

    fn translate_without_item(&mut self, task: &AnsibleTask, term: &Expr) -> Converted<StarlarkCode> {
        let bound = self.scope.bindings.len();
        if find_loop(task).is_some() {
            let control = task.keyword("loop_control").and_then(|control| control.get("index_var")?.text());
            let unknown = AnsibleValue::new(AnsibleValueKind::Unsupported("it reads the item"), task.line);
            let names = control.into_iter().chain([read_loop_variable(task)]);
            self.scope.bindings.extend(names.map(|name| (name.to_owned(), Binding::Value(unknown.clone()))));
        }

        let condition = self.scope.translate(term);
        self.scope.bindings.truncate(bound);
        condition
    }

    fn open_if(&mut self, conditions: &[StarlarkCode]) {
        let open = conditions.iter().filter(|condition| condition.as_bool() != Some(true));
        let all = open.fold(StarlarkCode::from(true), |all, next| all.combine("and", Precedence::And, next));
        if all.as_bool() != Some(true) {
            self.open(format!("if {all}"));
        }
    }

    pub fn translate_condition(&mut self, condition: &AnsibleValue) -> Converted<StarlarkCode> {
        self.scope.translate(&parse_condition(&read_condition(condition)?)?)
    }

    fn translate_loop(&mut self, task: &AnsibleTask) -> Converted<Option<StarlarkCode>> {
        let Some((keyword, value)) = find_loop(task) else { return Ok(None) };
        if let Some(option) = ["index_var", "extended", "break_when"]
            .into_iter()
            .find(|key| task.keyword("loop_control").is_some_and(|all| all.get(key).is_some()))
        {
            return Err(format!("`{option}` has no counterpart"));
        }
        if keyword == "with_fileglob" && matches!(task.action.as_str(), "copy" | "template") {
            return self.list_globbed_sources(task, value).map(Some);
        }
        let items = self.scope.translate_value(value)?;
        let may_be_list =
            |item: &StarlarkCode| matches!(item.kind, CodeType::Unknown | CodeType::List) && item.constant.is_none();
        Ok(Some(match (keyword, items.parts.as_slice()) {
            ("with_items", _) if items.kind == CodeType::Text => StarlarkCode::list(vec![items]),
            ("with_items", parts) if parts.is_empty() || parts.iter().any(may_be_list) => {
                StarlarkCode::call("with_items", &[items], CodeType::List)
            }
            ("loop" | "with_list" | "with_items", _) => items,
            ("with_dict", _) => StarlarkCode::call("ansible.dict2items", &[items], CodeType::List),
            ("with_nested", parts @ [_, _, ..]) if items.kind == CodeType::List => {
                StarlarkCode::call("ansible.product", parts, CodeType::List)
            }
            ("with_subelements", parts @ [_, _]) if items.kind == CodeType::List => {
                StarlarkCode::call("ansible.subelements", parts, CodeType::List)
            }
            _ => return Err(format!("`{keyword}` has no counterpart")),
        }))
    }

    /// Ansible's items are whole paths. Names in the module do the same for `src` and for `basename`.
    fn list_globbed_sources(&self, task: &AnsibleTask, patterns: &AnsibleValue) -> Converted<StarlarkCode> {
        let (folder, mut names) = (if task.action == "copy" { "files" } else { "templates" }, Vec::new());
        for written in patterns.as_items() {
            let pattern = strip_role_path(written.text().unwrap_or_default()).trim_start_matches("../");
            let inside = pattern
                .strip_prefix(&format!("{folder}/"))
                .or((folder == "files").then_some(pattern))
                .unwrap_or_default();
            let is_match = |name: &String| {
                NameGlob::new(inside).matches(name) && name.matches('/').count() == inside.matches('/').count()
            };
            let found: Vec<String> = self.files.list_names(folder).into_iter().filter(is_match).collect();
            if found.is_empty() || self.scope.is_in_included_role() {
                return Err(format!("its pattern means no file in `{folder}/` of the role"));
            }
            names.extend(found.iter().map(|name| name.as_str().into()));
        }
        Ok(StarlarkCode::list(names))
    }

    /// Returns the name of the variable in Starlark, where an inner loop would overwrite the variable of an outer one.
    fn bind_loop_variable(&mut self, task: &AnsibleTask, items: &StarlarkCode) -> String {
        let name = read_loop_variable(task);
        let mut own = to_identifier(name, "item");
        while self.list_loop_variables().contains(&own) {
            own.insert_str(0, "inner_");
        }
        let has_texts = !items.parts.is_empty() && items.parts.iter().all(|item| item.kind == CodeType::Text);
        let code = StarlarkCode::atom(&own, if has_texts { CodeType::Text } else { CodeType::Unknown });
        self.scope
            .bindings
            .push((name.to_owned(), Binding::Code(StarlarkCode { form: CodeForm::LoopVariable, ..code })));
        own
    }

    pub fn list_loop_variables(&self) -> Vec<String> {
        let loops = self.scope.bindings.iter().filter_map(|(_, binding)| match binding {
            Binding::Code(code) if code.form == CodeForm::LoopVariable => Some(code.to_string()),
            _ => None,
        });
        loops.collect()
    }

    /// Returns true if the task only looks at the node for one later command, which then does that itself.
    pub fn register_probe(&mut self, task: &AnsibleTask) -> bool {
        let Some(name) = task.keyword("register").and_then(AnsibleValue::to_text) else { return false };
        let files =
            self.scope.role.task_files.values().filter_map(|tasks| Some(&tasks.as_ref().ok()?.first()?.file.text));
        let uses =
            files.flat_map(|text| text.split(|c: char| !c.is_alphanumeric() && c != '_')).filter(|word| *word == name);
        if uses.count() != 2
            || task.keyword("when").is_some()
            || find_loop(task).is_some()
            || !self.used_results.contains(&name) && self.is_second_pass
        {
            return false;
        }
        let result = match (task.action.as_str(), task.arguments.as_slice()) {
            ("stat", [(_, path)]) => self.scope.translate_value(path).map(TaskResult::Path),
            ("command" | "shell", _) if task.flag_keyword("changed_when") == Some(false) => {
                read_probe_command(self, task).map(TaskResult::Test)
            }
            _ => return false,
        };
        let Ok(result) = result else { return false };
        self.write_line("# The command that reads this result tests it by itself.");
        self.results.insert(name, result);
        true
    }

    /// Returns false if the condition is none of the known questions about a result.
    fn add_guard(&mut self, condition: &Expr, guards: &mut TaskGuards) -> Converted<bool> {
        let questions: Option<Vec<_>> = list_terms(condition, BinOpKind::ScOr).into_iter().map(read_question).collect();
        let find = |(name, question, is_affirmed): (String, String, bool)| {
            Some((self.results.get(&name)?.clone(), name, question, is_affirmed))
        };
        let Some(questions) = questions.and_then(|all| all.into_iter().map(find).collect::<Option<Vec<_>>>()) else {
            return Ok(false);
        };
        let (mut lists, mut has_certain_list, is_alone) = (Vec::new(), false, questions.len() == 1);
        for (result, name, question, is_affirmed) in questions {
            match (result, question.as_str(), is_affirmed) {
                (TaskResult::Changes { list, is_certain }, "changed", true) => {
                    lists.push(list);
                    has_certain_list |= is_certain;
                }
                (TaskResult::Path(path), "stat.exists", false) if is_alone => guards.attributes.push(("creates", path)),
                (TaskResult::Path(path), "stat.exists", true) if is_alone => {
                    guards.attributes.push(("only_if", test_path(&path)))
                }
                (TaskResult::Test(line), "succeeded", true) if is_alone => guards.attributes.push(("only_if", line)),
                (TaskResult::Test(line), "succeeded", false) if is_alone => guards.attributes.push(("unless", line)),
                _ => return Ok(false),
            }
            guards.results.push(name);
        }
        if !lists.is_empty() {
            guards
                .add_changes(StarlarkCode::new(lists.join(" + "), Precedence::Sum, CodeType::List), has_certain_list)?;
        }
        Ok(true)
    }
}

pub fn test_path(path: &StarlarkCode) -> StarlarkCode {
    StarlarkCode::concat([
        "test -e ".into(),
        StarlarkCode::call("quote.shell", std::slice::from_ref(path), CodeType::Text),
    ])
}

/// The keyword and the value of a task's loop. `with_first_found` of an include is none: it only chooses the file.
pub fn find_loop(task: &AnsibleTask) -> Option<(&str, &AnsibleValue)> {
    let is_loop = |key: &str| {
        key == "loop" || key.starts_with("with_") && !(key == "with_first_found" && task.action.starts_with("include"))
    };
    task.keywords.iter().find(|(key, _)| is_loop(key)).map(|(key, value)| (key.as_str(), value))
}

pub fn read_loop_variable(task: &AnsibleTask) -> &str {
    task.keyword("loop_control").and_then(|control| control.get("loop_var")?.text()).unwrap_or("item")
}

fn read_condition(condition: &AnsibleValue) -> Converted<String> {
    let text = condition.to_text().filter(|text| text.len() <= LONGEST).ok_or("its condition is no short text")?;
    let inside = text.trim().strip_prefix("{{").and_then(|rest| rest.strip_suffix("}}")).unwrap_or(&text);
    if inside.contains("{{") { Err("its condition has `{{ … }}` in it".to_owned()) } else { Ok(inside.to_owned()) }
}

fn parse_condition(text: &str) -> Converted<Expr<'_>> {
    parse_expr(text).map_err(|_| "suil cannot parse its condition".to_owned())
}

/// The operands of a chain of `and`, or of `or`.
fn list_terms<'e, 's>(expression: &'e Expr<'s>, operator: BinOpKind) -> Vec<&'e Expr<'s>> {
    match expression {
        Expr::BinOp(both) if std::mem::discriminant(&both.op) == std::mem::discriminant(&operator) => {
            [list_terms(&both.left, operator), list_terms(&both.right, operator)].concat()
        }
        _ => vec![expression],
    }
}

/// Reads `not result.stat.exists` as the name, `stat.exists` and false. `rc == 0` is `succeeded`.
fn read_question(expression: &Expr) -> Option<(String, String, bool)> {
    match expression {
        Expr::Var(name) => Some((name.id.to_owned(), String::new(), true)),
        Expr::GetAttr(step) => {
            let (name, path, _) =
                read_question(&step.expr).filter(|_| matches!(step.expr, Expr::Var(_) | Expr::GetAttr(_)))?;
            Some((name, format!("{path}.{}", step.name).trim_start_matches('.').to_owned(), true))
        }
        Expr::UnaryOp(unary) if matches!(unary.op, UnaryOpKind::Not) => {
            read_question(&unary.expr).map(|(name, question, is_affirmed)| (name, question, !is_affirmed))
        }
        Expr::Test(test) => {
            let Expr::Var(name) = &test.expr else { return None };
            let question = if ["failed", "success"].contains(&test.name) { "succeeded" } else { test.name };
            Some((name.id.to_owned(), question.to_owned(), test.name != "failed"))
        }
        Expr::BinOp(both) if matches!(both.op, BinOpKind::Eq | BinOpKind::Ne) => {
            let ((name, question, true), is_equal) = (read_question(&both.left)?, matches!(both.op, BinOpKind::Eq))
            else {
                return None;
            };
            match (question.as_str(), both.right.as_const()?.to_string().to_lowercase().as_str()) {
                ("rc", "0") => Some((name, "succeeded".to_owned(), is_equal)),
                (_, flag @ ("true" | "false")) => Some((name, question, is_equal == (flag == "true"))),
                _ => None,
            }
        }
        _ => None,
    }
}

//! The hooks `before_batch` and `after_batch`, which run on the control machine around a batch of nodes.

use super::node_roles::NodeRoles;
use super::workspace::Workspace;
use super::yaml_layer::YamlLayer;
use std::sync::Arc;
use std::time::Duration;
use suil_base::core::{Place, Problem, Problems, Result, duration::parse_timeout};
use suil_base::data::{KeyReader, TaggedValue, YamlValue, yaml_value::ResolvedScalar};

/// The keys of `data/common.yaml` and of role files that name a hook.
pub const KEYS: [&str; 2] = ["before_batch", "after_batch"];

/// A command that runs on the control machine.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BatchHook {
    /// The program and its arguments.
    pub words: Vec<String>,
    /// The command is terminated if it takes longer.
    pub timeout: Duration,
    /// The place in the data.
    pub place: Place,
}

/// The hooks of a role.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct BatchHooks {
    pub before: Option<BatchHook>,
    pub after: Option<BatchHook>,
}

const TIMEOUT: Duration = Duration::from_secs(600);
const EXPECTED: &str =
    "expected a command such as `./drain.sh`, a list with the program and its arguments, or `{run: …, timeout: 20m}`";

impl BatchHooks {
    /// True if there is nothing to run.
    pub fn is_empty(&self) -> bool {
        self.before.is_none() && self.after.is_none()
    }

    /// Reads the hooks of a file. Hooks that the file does not name are taken from `base`.
    pub(super) fn read(file: &TaggedValue, base: BatchHooks) -> Result<BatchHooks> {
        let mut problems = Problems::new();
        let mut of = |key: &str, base: Option<BatchHook>| match file.get(key) {
            Some(member) => read_hook(key, &member.value).unwrap_or_else(|found| {
                problems.extend(found);
                None
            }),
            None => base,
        };
        let [before, after] = KEYS;
        let hooks = BatchHooks { before: of(before, base.before), after: of(after, base.after) };
        if problems.is_empty() { Ok(hooks) } else { Err(problems) }
    }
}

impl Workspace {
    /// The hooks around a batch of nodes of this role. Those of the role replace those of `data/common.yaml`.
    pub fn hooks(&self, role: &str) -> Result<BatchHooks> {
        match self.role_layer_of(role)? {
            Some(layer) => BatchHooks::read(&layer.whole, self.common_hooks().clone()),
            None => Ok(self.common_hooks().clone()),
        }
    }

    /// The hooks around a batch of nodes with these roles, each with its role. Those of `data/common.yaml` count only
    /// if none of the roles has that hook.
    pub fn hooks_of_roles(&self, roles: &NodeRoles) -> Result<Vec<(String, BatchHooks)>> {
        let mut base = self.common_hooks().clone();
        if roles.is_empty() {
            return Ok(vec![(String::new(), base)]);
        }
        let mut layers = Vec::new();
        for role in roles.iter() {
            layers.push((role.to_owned(), self.role_layer_of(role)?));
        }
        let has = |key: &str| layers.iter().flat_map(|(_, layer)| layer).any(|layer| layer.whole.get(key).is_some());
        let [before, after] = KEYS;
        base.before = base.before.filter(|_| !has(before));
        base.after = base.after.filter(|_| !has(after));
        let read = |(role, layer): (String, Option<Arc<YamlLayer>>)| {
            let hooks = layer.map_or(Ok(base.clone()), |layer| BatchHooks::read(&layer.whole, base.clone()))?;
            Ok((role, hooks))
        };
        layers.into_iter().map(read).collect()
    }
}

/// `None` for `false` and `[]`, which mean no hook.
fn read_hook(key: &str, value: &TaggedValue) -> Result<Option<BatchHook>> {
    let Some(value) = value.resolve_tags()? else { return Ok(None) };
    let mut timeout = TIMEOUT;
    let mut run = &value;
    if value.map().is_some() {
        let keys = KeyReader::new(&value);
        let [written_run, written_timeout] = ["run", "timeout"].map(|name| keys.get(name));

        let mut problems = Problems::new();
        for (name, place) in keys.list_unknown() {
            let problem = Problem::new(format!("unknown key `{name}` in `{key}`")).at(place);
            problems.push(keys.suggest_key(name, problem.expected("expected `run` and `timeout`")));
        }
        if let Some(written) = written_timeout {
            match written.scalar().and_then(|scalar| parse_timeout(&scalar.text)).filter(|limit| !limit.is_zero()) {
                Some(limit) => timeout = limit,
                None => problems.push(
                    Problem::new(format!("`timeout` of `{key}` is not a valid duration"))
                        .at(written.place)
                        .expected("expected a duration such as `90s`, `20m` or `1h`"),
                ),
            }
        }
        match written_run {
            Some(written) => run = written,
            None => problems.push(Problem::new(format!("`{key}` has no `run`")).at(value.place).expected(EXPECTED)),
        }
        if !problems.is_empty() {
            return Err(problems);
        }
    }
    let wrong = |what: &str, place| Err(Problem::new(format!("`{key}` is {what}")).at(place).expected(EXPECTED).into());
    let words: Vec<String> = match (run.as_str(), run.list(), run.scalar().map(|scalar| &scalar.resolved)) {
        (Some(text), ..) if !text.trim().is_empty() => ["sh", "-c", text].map(str::to_owned).into(),
        (Some(_), ..) => return wrong("empty", run.place),
        (_, Some([]), _) | (_, _, Some(ResolvedScalar::Bool(false))) => return Ok(None),
        (_, Some(items), _) => {
            let word = |item: &YamlValue| {
                item.scalar().filter(|s| s.resolved != ResolvedScalar::Null).map(|s| s.text.to_string())
            };
            match items.iter().find(|item| word(item).is_none()) {
                Some(item) => return wrong(&format!("a list that contains {}", item.type_name()), item.place),
                None => items.iter().filter_map(word).collect(),
            }
        }
        _ => return wrong(run.type_name(), run.place),
    };
    Ok(Some(BatchHook { words, timeout, place: run.place }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;
    use suil_base::data::load_data_file;

    fn read(text: &str) -> Result<BatchHooks> {
        let file =
            load_data_file(Path::new("data/roles/web.yaml"), text.as_bytes()).expect("YAML").expect("a document");
        let common =
            load_data_file(Path::new("data/common.yaml"), b"before_batch: drain\nafter_batch: undrain").expect("YAML");
        BatchHooks::read(&file, BatchHooks::read(&common.expect("a document"), BatchHooks::default())?)
    }

    fn words(hook: Option<&BatchHook>) -> String {
        hook.map_or("none".to_owned(), |hook| format!("{} {}", hook.words.join(" "), hook.timeout.as_secs()))
    }

    #[test]
    fn a_roles_own_hook_wins_and_may_say_that_there_is_none() {
        let table = [
            ("modules: []", "sh -c drain 600", "sh -c undrain 600"),
            ("before_batch: ./own.sh $SUIL_NODES", "sh -c ./own.sh $SUIL_NODES 600", "sh -c undrain 600"),
            ("before_batch: [own.sh, -n, 3]", "own.sh -n 3 600", "sh -c undrain 600"),
            ("before_batch: {run: [a, b], timeout: 20m}", "a b 1200", "sh -c undrain 600"),
            ("before_batch: false\nafter_batch: []", "none", "none"),
        ];
        for (text, before, after) in table {
            let hooks = read(text).expect("hooks");
            assert_eq!((words(hooks.before.as_ref()), words(hooks.after.as_ref())), (before.into(), after.into()));
        }
    }

    #[test]
    fn what_is_no_command_is_told_with_its_place() {
        let table = [
            ("before_batch: true", "1:15: `before_batch` is a boolean"),
            ("before_batch: 3", "1:15: `before_batch` is a whole number"),
            ("before_batch: ''", "1:15: `before_batch` is empty"),
            ("after_batch: [a, [b]]", "1:18: `after_batch` is a list that contains a list"),
            ("after_batch: {runs: a}", "1:15: unknown key `runs` in `after_batch`"),
            ("after_batch: {timeout: 3m}", "1:14: `after_batch` has no `run`"),
            ("after_batch: {run: a, timeout: soon}", "1:32: `timeout` of `after_batch` is not a valid duration"),
            ("after_batch: {run: a, timeout: 0}", "1:32: `timeout` of `after_batch` is not a valid duration"),
            ("before_batch: !ENC[YWdlLWVuY3J5cHRpb24ub3JnL3YxCg==]", "1:15: `before_batch` is a secret"),
            ("before_batch: !LOOKUP {field: a.b}", "1:15: `before_batch` is a lookup"),
        ];
        for (text, want) in table {
            let problems = read(text).expect_err(text);
            let place = problems[0].place.expect("a place");
            assert_eq!(format!("{}:{}: {}", place.line, place.column, problems[0].what), want);
        }
    }
}

//! `render`, `module_config`, `warn`, `print`, `diff`, `touches`, `names`: functions without an effect on the node.

use super::arguments::StarlarkArguments;
use super::builtin::{StarlarkBuiltin, StarlarkCallContext};
use super::config_reads::{ConfigPath, ConfigRead};
use super::resource_value::add_call_place;
use super::starlark_mapping::StarlarkMapping;
use super::template_call::take_dialect;
use super::value_conversion::{to_plain_value, to_starlark};
use crate::module::fact_difference::compare_facts;
use starlark::environment::GlobalsBuilder;
use starlark::values::Value;
use suil_base::core::{PlainValue, Problem, ProblemSubject, Problems};
use suil_base::template::TemplateDialect;

/// The number of lines that one call of a module may print.
const MOST_PRINTED: usize = 200;

pub fn add_pure_functions(builder: &mut GlobalsBuilder) {
    for (name, body) in [
        ("render", render_template as super::builtin::StarlarkBuiltinBody),
        ("module_config", read_module_config),
        ("is_given", is_given_in_data),
        ("warn", add_warning),
        ("print", print_values),
        ("script", super::script_function::build_script),
        ("diff", diff_facts),
        ("touches", is_path_changed),
        ("names", list_changed_names),
    ] {
        builder.set(name, StarlarkBuiltin { name, body });
    }
}

/// `render(template, vars = config, dialect =, **more)`
fn render_template<'v>(
    mut args: StarlarkArguments<'v>,
    call: StarlarkCallContext<'v, '_>,
) -> Result<Value<'v>, Problems> {
    let Some(context) = call.context else {
        return Err(args.problem("a template cannot be rendered while the file loads").into());
    };
    let name = args.next("template")?;
    let Some(name) = name.unpack_str() else {
        return Err(args.problem("the template's name is not a string").into());
    };
    let vars = context.convert_template_vars(args.next_or_none("vars"));
    let mut vars = vars.map_err(|found| args.problem(format_args!("cannot use {found}")))?;
    if !matches!(vars, PlainValue::Map(_)) {
        return Err(args
            .problem(format_args!("its variables are {}", vars.type_name()))
            .expected("expected a mapping: the config, or a part of it")
            .into());
    }
    // Before there were dialects, `dialect` was a variable like any other. It still is one if it names no dialect.
    let is_dialect = |value: &Value| {
        value.unpack_str().and_then(TemplateDialect::parse).is_some() || !context.inner.templates().mentions("dialect")
    };
    let dialect = if args.named.get("dialect").is_some_and(is_dialect) { take_dialect(&mut args)? } else { None };
    for (name, value) in std::mem::take(&mut args.named) {
        vars.set(name, read_plain(value, &args)?);
    }
    args.reject_unused()?;
    let text = context.render(name, vars, dialect).map_err(|p| add_call_place(p, &args))?;
    Ok(call.heap.alloc(text.as_str()))
}

/// `module_config(name)`: the config of another module of the node, without secrets; `None` if the node does not have it.
fn read_module_config<'v>(
    mut args: StarlarkArguments<'v>,
    call: StarlarkCallContext<'v, '_>,
) -> Result<Value<'v>, Problems> {
    let Some(context) = call.context else {
        return Err(args.problem("a config cannot be read while the file loads").into());
    };
    let name = args.next("module")?;
    args.reject_unused()?;
    // suil finds these calls in the text, so that `suil diff` knows which modules a value reaches.
    let path = ConfigPath { other_module: Some(name.unpack_str().unwrap_or_default().to_owned()), keys: Vec::new() };
    let config = path.find(context.config_for(ConfigRead::Keys(path.clone()))).ok_or_else(|| {
        args.problem("the name of the module is computed").expected("expected it in quotes: `module_config(\"php\")`")
    })?;
    Ok(StarlarkMapping::alloc_config(config, path, &context.reads, call.heap))
}

/// `is_given(*path, by_user =)`: false for a default of the schema; with `by_user`, also for a default in the module's `data/`.
fn is_given_in_data<'v>(
    mut args: StarlarkArguments<'v>,
    call: StarlarkCallContext<'v, '_>,
) -> Result<Value<'v>, Problems> {
    let Some(context) = call.context else {
        return Err(args.problem("the data cannot be read while the file loads").into());
    };
    let by_user = args.flag("by_user")?;
    let path = take_path(&mut args)?;
    args.reject_unused()?;

    let config = context.config_for(ConfigRead::IsGiven { path: path.clone(), by_user });
    Ok(Value::new_bool(config.is_given(&context.inner.name, &path, by_user)))
}

/// `warn(text, help =)`: as `fail`, but the run goes on.
fn add_warning<'v>(mut args: StarlarkArguments<'v>, call: StarlarkCallContext<'v, '_>) -> Result<Value<'v>, Problems> {
    let Some(context) = call.context else { return Err(args.problem("it cannot warn while the file loads").into()) };
    let text = args.next("text")?;
    let text = text.unpack_str().ok_or_else(|| args.problem("its text is not a string"))?;
    let help = args.text("help")?;
    args.reject_unused()?;
    let warning =
        Problem { place: args.place, help, ..Problem::warning(format!("module `{}`: {text}", context.inner.name)) };
    let warning = warning.about(ProblemSubject::read_foreign_message(text));
    context.config().add_warnings(vec![Problem { place: context.config().find_own_place(&warning), ..warning }]);
    Ok(Value::new_none())
}

/// `print(*values)`: the text becomes a warning at the call, or a note if the function fails.
fn print_values<'v>(mut args: StarlarkArguments<'v>, call: StarlarkCallContext<'v, '_>) -> Result<Value<'v>, Problems> {
    let Some(context) = call.context else { return Err(args.problem("it cannot print while the file loads").into()) };
    let values = std::mem::take(&mut args.positional);
    args.reject_unused()?;
    let format = |value: Value| match value.unpack_str() {
        Some(text) => Ok(text.to_owned()),
        None if value.unpack_bool().is_some() || value.is_none() => Ok(value.to_repr()),
        None => read_plain(value, &args).map(|plain| plain.to_json_line()),
    };
    let text = values.into_iter().map(format).collect::<Result<Vec<_>, _>>()?.join(" ");
    let mut printed = context.printed.borrow_mut();
    if printed.len() < MOST_PRINTED {
        let what = format!("module `{}` prints: {text}", context.inner.name);
        printed.push(Problem { place: args.place, ..Problem::warning(what) });
    }
    Ok(Value::new_none())
}

pub(super) fn read_plain(value: Value, args: &StarlarkArguments) -> Result<PlainValue, Problem> {
    to_plain_value(value).map_err(|found| args.problem(format_args!("cannot use {found}")))
}

/// `diff(expected, facts)`: a list of `{path, expected, found}`, empty if there are no differences.
fn diff_facts<'v>(mut args: StarlarkArguments<'v>, call: StarlarkCallContext<'v, '_>) -> Result<Value<'v>, Problems> {
    let expected = args.next("expected")?;
    let facts = args.next("facts")?;
    args.reject_unused()?;
    let found = compare_facts(&read_plain(expected, &args)?, &read_plain(facts, &args)?);
    let list: PlainValue = found.into_iter().map(|difference| difference.to_plain_value()).collect();
    Ok(to_starlark(&list, call.heap))
}

/// Reads the paths from the result of `diff`.
fn read_diff_paths(value: Value, args: &StarlarkArguments) -> Result<Vec<Vec<String>>, Problem> {
    let wrong =
        || args.problem("its first argument is not a diff").expected("expected what `diff(expected, facts)` returns");
    let list = read_plain(value, args)?;
    let items = list.as_list().ok_or_else(wrong)?;
    items
        .iter()
        .map(|item| {
            let path = item.get("path").and_then(PlainValue::as_list).ok_or_else(wrong)?;
            Ok(path.iter().map(to_key_text).collect())
        })
        .collect()
}

fn to_key_text(value: &PlainValue) -> String {
    match value {
        PlainValue::Str(text) => text.clone(),
        other => other.to_json_line(),
    }
}

/// The remaining positional arguments as one path. A list counts as its items.
fn take_path(args: &mut StarlarkArguments) -> Result<Vec<String>, Problem> {
    let mut path = Vec::new();
    for value in std::mem::take(&mut args.positional) {
        match read_plain(value, args)? {
            PlainValue::List(items) => path.extend(items.iter().map(to_key_text)),
            other => path.push(to_key_text(&other)),
        }
    }
    Ok(path)
}

/// `touches(diff, *path)`: true if there is a difference at the path, below it or above it.
fn is_path_changed<'v>(
    mut args: StarlarkArguments<'v>,
    call: StarlarkCallContext<'v, '_>,
) -> Result<Value<'v>, Problems> {
    let _ = call;
    let list = args.next("diff")?;
    let paths = read_diff_paths(list, &args)?;
    let path = take_path(&mut args)?;
    args.reject_unused()?;
    let hit = paths.iter().any(|found| found.iter().zip(&path).all(|(a, b)| a == b));
    Ok(Value::new_bool(hit))
}

/// `names(diff, *collection)`: the keys in the collection that have differences, sorted.
fn list_changed_names<'v>(
    mut args: StarlarkArguments<'v>,
    call: StarlarkCallContext<'v, '_>,
) -> Result<Value<'v>, Problems> {
    let list = args.next("diff")?;
    let paths = read_diff_paths(list, &args)?;
    let collection = take_path(&mut args)?;
    args.reject_unused()?;
    let mut names: Vec<&str> =
        paths.iter().filter_map(|path| path.strip_prefix(collection.as_slice())?.first().map(String::as_str)).collect();
    names.sort_unstable();
    names.dedup();
    Ok(to_starlark(&names.into_iter().map(PlainValue::from).collect(), call.heap))
}

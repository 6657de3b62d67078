//! `script`: a shell script of the folder `scripts/`, with variables.

use super::arguments::StarlarkArguments;
use super::builtin::StarlarkCallContext;
use super::resource_value::add_call_place;
use super::value_conversion::to_plain_value;
use crate::module::ModuleInner;
use starlark::values::Value;
use suil_base::core::source_text::{decode_source_text, normalize_source_text};
use suil_base::core::{PlainValue, Problem, Problems, nearest::find_nearest, shell};
use suil_base::template::{LoadScope, check_relative_path};

/// `script(*names, **variables)`: lines that set the variables, and then the files.
pub fn build_script<'v>(
    mut args: StarlarkArguments<'v>,
    call: StarlarkCallContext<'v, '_>,
) -> Result<Value<'v>, Problems> {
    let Some(context) = call.context else { return Err(args.problem("it cannot be read while the file loads").into()) };
    let mut script = String::new();
    for (name, value) in std::mem::take(&mut args.named) {
        let is_name = name.starts_with(|c: char| !c.is_ascii_digit())
            && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
        let text = to_plain_value(value)
            .ok()
            .and_then(|value| format_value(&value))
            .filter(|text| is_name && !text.contains('\0'));
        let wrong = || args.problem(format_args!("`{name}` cannot be a variable of sh"));
        let text =
            text.ok_or_else(|| wrong().expected("expected a name with a text, a number, a boolean, None or a list"))?;
        script += &format!("{name}={}\n", shell::quote(&text));
    }
    for name in std::mem::take(&mut args.positional) {
        let name = name.unpack_str().ok_or_else(|| args.problem("the name of the script is not a string"))?;
        script += &read_script(&context.inner, name).map_err(|problem| add_call_place(problem, &args))?;
    }
    Ok(call.heap.alloc(script.as_str()))
}

fn format_value(value: &PlainValue) -> Option<String> {
    match value {
        PlainValue::Null => Some(String::new()),
        PlainValue::Str(text) => Some(text.clone()),
        PlainValue::Bool(is_true) => Some(if *is_true { "yes" } else { "no" }.to_owned()),
        PlainValue::List(items) => Some(items.iter().map(format_value).collect::<Option<Vec<_>>>()?.join(" ")),
        PlainValue::Map(_) => None,
        number => Some(number.to_json_line()),
    }
}

/// Shared code runs for another module, so it names its scripts in full: `@stock//lib/scripts/NAME`.
fn read_script(module: &ModuleInner, name: &str) -> Result<String, Problem> {
    let find_shared = || {
        let (scope, path) = LoadScope::split(name)?;
        let (owner, name) = path.split_once("/scripts/")?;
        Some((module.others.as_ref()?(scope, owner)?, name))
    };
    let (files, name) = find_shared().unwrap_or((module.files.clone(), name));
    let outside =
        || Problem::new(format!("script `{name}` is outside the module")).expected("expected a path inside `scripts/`");
    check_relative_path(name).ok_or_else(outside)?;
    let path = format!("scripts/{name}");
    let shown = files.display_path(&path);
    let Some(bytes) = files.read(&path)? else {
        let known = files.walk("scripts")?;
        let near = find_nearest(name, known.iter().map(|path| path.trim_start_matches("scripts/")));
        let help = near.map(|near| format!("did you mean `{near}`?"));
        return Err(Problem { help, ..Problem::new(format!("script `{}` does not exist", shown.display())) });
    };
    Ok(format!("{}\n", normalize_source_text(&decode_source_text(&shown, &bytes)?).trim_end_matches('\n')))
}

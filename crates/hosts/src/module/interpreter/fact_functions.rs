//! `read_file`, `output` and `exists`: the facts that `facts()` declares.

use super::arguments::StarlarkArguments;
use super::builtin::{StarlarkBuiltin, StarlarkBuiltinBody, StarlarkCallContext};
use super::value_conversion::{to_starlark, type_name};
use crate::module::declared_fact::{DeclaredFact, FactReading};
use starlark::environment::GlobalsBuilder;
use starlark::values::Value;
use suil_base::core::{PlainValue, Problem, Problems};

pub const FACT_FUNCTIONS: [&str; 3] = ["read_file", "output", "exists"];

/// The key of the mapping that these functions return. Its value is the number of the call.
pub const FACT_KEY: &str = "fact that is not read yet";

pub fn add_fact_functions(builder: &mut GlobalsBuilder) {
    for name in FACT_FUNCTIONS {
        builder.set(name, StarlarkBuiltin { name, body: declare_fact as StarlarkBuiltinBody });
    }
}

fn declare_fact<'v>(mut args: StarlarkArguments<'v>, call: StarlarkCallContext<'v, '_>) -> Result<Value<'v>, Problems> {
    let Some(declared) = call.context.and_then(|context| context.facts.as_ref()) else {
        let problem = args.problem("only `facts(config)` can read the node");
        return Err(problem
            .help("return it from there under a name, and use that in `resources(config, facts)`")
            .into());
    };
    let (reading, is_secret) = match args.function.as_str() {
        "exists" => (FactReading::Exists(take_path(&mut args)?), false),
        "read_file" => (FactReading::File(take_path(&mut args)?), args.flag("secret")?),
        _ => {
            let (command, may_fail) = (take_text(&mut args, "command")?, args.flag("may_fail")?);
            (FactReading::Output { command, may_fail }, args.flag("secret")?)
        }
    };
    args.reject_unused()?;
    let mut declared = declared.borrow_mut();
    let number = PlainValue::from_iter([(FACT_KEY, PlainValue::from(declared.len()))]);
    declared.push(DeclaredFact { name: String::new(), reading, is_secret, place: args.place });
    Ok(to_starlark(&number, call.heap))
}

fn take_text(args: &mut StarlarkArguments, name: &'static str) -> Result<String, Problem> {
    let value = args.next(name)?;
    match value.unpack_str() {
        Some(text) if text.trim().is_empty() || text.contains('\0') => {
            Err(args.problem(format_args!("its {name} is empty, or contains NUL")))
        }
        Some(text) => Ok(text.to_owned()),
        None => Err(args.problem(format_args!("its {name} is {}", type_name(value))).expected("expected a string")),
    }
}

fn take_path(args: &mut StarlarkArguments) -> Result<String, Problem> {
    let path = take_text(args, "path")?;
    if path.starts_with('/') {
        Ok(path)
    } else {
        Err(args.problem("its path is relative").expected("expected one that begins with `/`"))
    }
}

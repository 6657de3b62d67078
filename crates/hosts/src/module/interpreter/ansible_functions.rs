//! `ansible.…` and `mapping`: the functions that the drafts of Ansible's roles need for their expressions.

use super::arguments::StarlarkArguments;
use super::builtin::{StarlarkBuiltin, StarlarkCallContext};
use super::config_reads::HEADER_KEY;
use super::namespace::StarlarkNamespace;
use super::pure_functions::read_plain;
use super::starlark_mapping::{StarlarkMapping, as_dict, is_in_own_config};
use super::value_conversion::to_starlark;
use indexmap::IndexMap;
use starlark::environment::GlobalsBuilder;
use starlark::values::{Value, dict::AllocDict};
use suil_base::core::{PlainValue, Problem, Problems, shell};
use suil_base::template::{apply_operator, find_ansible_fact, is_ansible_fact};

macro_rules! members {
    (filters: $($filter:literal)*; tests: $($test:literal)*) => {
        /// The filters of Ansible that module code can call as `ansible.NAME(value, …)`.
        pub const ANSIBLE_FILTERS: &[&str] = &[$($filter),*];
        /// The same for its tests.
        pub const ANSIBLE_TESTS: &[&str] = &[$($test),*];
        static MEMBERS: &[(&str, StarlarkBuiltin)] = &[
            ("words", StarlarkBuiltin { name: "ansible.words", body: split_words }),
            ("fact", StarlarkBuiltin { name: "ansible.fact", body: read_fact }),
            $(($filter, StarlarkBuiltin { name: concat!("ansible.", $filter), body: apply_filter_or_test }),)*
            $(($test, StarlarkBuiltin { name: concat!("ansible.", $test), body: apply_filter_or_test }),)*
        ];
    };
}

members! {
    filters: "b64decode" "b64encode" "basename" "bool" "combine" "dict2items" "dirname" "flatten" "format" "from_json"
        "from_yaml" "hash" "int" "items2dict" "join" "map" "password_hash" "product" "quote" "regex_escape" "regex_replace" "regex_search"
        "reject" "rejectattr" "select" "selectattr" "sort" "splitext" "string" "subelements" "sum" "to_json" "to_nice_json"
        "to_nice_yaml" "to_yaml" "unique" "zip";
    tests: "match" "search" "version"
}

pub fn add_ansible_functions(builder: &mut GlobalsBuilder) {
    builder.set("ansible", StarlarkNamespace { name: "ansible", members: MEMBERS });
    builder.set("mapping", StarlarkBuiltin { name: "mapping", body: build_mapping });
}

fn read_named(args: &StarlarkArguments) -> Result<Vec<(String, PlainValue)>, Problem> {
    args.named.iter().map(|(name, value)| Ok((name.clone(), read_plain(*value, args)?))).collect()
}

fn apply_filter_or_test<'v>(
    args: StarlarkArguments<'v>,
    call: StarlarkCallContext<'v, '_>,
) -> Result<Value<'v>, Problems> {
    let name = args.function.trim_start_matches("ansible.");
    let operator = format!("{} {name}", if ANSIBLE_TESTS.contains(&name) { "is" } else { "|" });
    let positional: Vec<_> = args.positional.iter().map(|value| read_plain(*value, &args)).collect::<Result<_, _>>()?;
    let types: Vec<&str> = positional.iter().map(PlainValue::type_name).collect();
    // The message has no values, because they may be secrets.
    let result = apply_operator(&operator, positional, read_named(&args)?).ok_or_else(|| {
        args.problem("it does not accept these arguments").note(format!("it got {}", types.join(", ")))
    })?;
    Ok(to_starlark(&result, call.heap))
}

/// `ansible.words(text)`: the program and the arguments that Ansible's `command` makes of a text, without a shell.
fn split_words<'v>(mut args: StarlarkArguments<'v>, call: StarlarkCallContext<'v, '_>) -> Result<Value<'v>, Problems> {
    let text = args.next("text")?.to_str();
    args.reject_unused()?;
    let words = shell::split(&text).ok_or_else(|| args.problem("a quote in the command is not closed"))?;
    Ok(to_starlark(&words.iter().map(PlainValue::from).collect(), call.heap))
}

/// `ansible.fact("os_family")`
fn read_fact<'v>(mut args: StarlarkArguments<'v>, call: StarlarkCallContext<'v, '_>) -> Result<Value<'v>, Problems> {
    let name = args.next("name")?.to_str();
    args.reject_unused()?;
    if !is_ansible_fact(&name) {
        let problem = args.problem(format_args!("suil does not have the fact `{name}`"));
        return Err(problem.help("the module can read it in `facts()`").into());
    }
    let fact = call.context.and_then(|context| find_ansible_fact(&name, &context.config().public));
    let unknown =
        || args.problem(format_args!("`{name}` of the node is not known")).help("`suil facts` reads the node");
    Ok(to_starlark(&fact.ok_or_else(unknown)?, call.heap))
}

/// `mapping(*mappings, **keys)`: like `dict`, but the keys can also be read as attributes, like `config.port`.
fn build_mapping<'v>(args: StarlarkArguments<'v>, call: StarlarkCallContext<'v, '_>) -> Result<Value<'v>, Problems> {
    let mut entries = IndexMap::new();
    let convert = |(key, value): (String, PlainValue)| (key, to_starlark(&value, call.heap));

    for value in &args.positional {
        // A copy of the header would read the node's name, and then no two nodes could share the result.
        if let Some(config) = Some(*value).filter(|value| is_in_own_config(*value, &[])).and_then(as_dict) {
            for (key, member) in config.iter() {
                let is_header = is_in_own_config(member, &[HEADER_KEY]);
                let member = if is_header { member } else { to_starlark(&read_plain(member, &args)?, call.heap) };
                entries.insert(key.to_str(), member);
            }
            continue;
        }

        match read_plain(*value, &args)? {
            PlainValue::Map(map) => entries.extend(map.into_iter().map(convert)),
            other => return Err(args.problem(format_args!("cannot use {}", other.type_name())).into()),
        }
    }

    entries.extend(read_named(&args)?.into_iter().map(convert));
    Ok(StarlarkMapping::alloc(call.heap.alloc(AllocDict(entries)), call.heap))
}

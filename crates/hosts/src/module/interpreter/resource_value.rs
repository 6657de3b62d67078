//! A resource as a Starlark value.

#![allow(unsafe_code, reason = "the interpreter's derive implements an unsafe marker trait; none is written here")]

use crate::module::wrong_declaration::{WrongDeclaration, WrongResource};
use crate::resource::{FileContent, Resource, ResourceDeclaration, find_kind};
use allocative::Allocative;
use starlark::starlark_simple_value;
use starlark::values::list::{AllocList, ListRef};
use starlark::values::{
    NoSerialize, ProvidesStaticType, StarlarkPagablePanic, StarlarkValue, Value, ValueLike, starlark_value,
};
use std::sync::Arc;
use suil_base::core::password_hash::{find_password_fault, hash_for_account};
use suil_base::core::{PlainValue, Problem, Problems};

use super::arguments::StarlarkArguments;
use super::builtin::StarlarkCallContext;
use super::dropped_resources::MadeResource;
use super::evaluation_trace::DeclaredResource;
use super::template_call::take_dialect;
use super::value_conversion::{to_plain_value, type_name};

#[derive(Debug, Clone, ProvidesStaticType, NoSerialize, StarlarkPagablePanic, Allocative)]
pub struct ResourceValue {
    #[allocative(skip)]
    pub resource: Arc<dyn Resource>,
}

starlark_simple_value!(ResourceValue);

impl std::fmt::Display for ResourceValue {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}", self.resource.id())
    }
}

#[starlark_value(type = "resource")]
impl<'v> StarlarkValue<'v> for ResourceValue {
    fn equals(&self, other: Value<'v>) -> starlark::Result<bool> {
        Ok(other.downcast_ref::<ResourceValue>().is_some_and(|other| Arc::ptr_eq(&self.resource, &other.resource)))
    }
}

/// Declares one resource, or one for each of several names.
pub fn declare_resource<'v>(
    args: StarlarkArguments<'v>,
    call: StarlarkCallContext<'v, '_>,
) -> Result<Value<'v>, Problems> {
    declare_with_content(args, call, None)
}

/// The same, with the content of `source` if the caller has read it.
pub fn declare_with_content<'v>(
    mut args: StarlarkArguments<'v>,
    call: StarlarkCallContext<'v, '_>,
    known: Option<FileContent>,
) -> Result<Value<'v>, Problems> {
    let kind = args.function.clone();
    let Some(context) = call.context else {
        return Err(args
            .problem("a resource cannot be declared while the file loads")
            .help("declare it inside a function that `resources()` calls")
            .into());
    };
    let (names, several) = take_names(&mut args)?;
    let source = args.named.get("source").and_then(|value| value.unpack_str()).map(str::to_owned);
    let content = match known {
        Some(content) => args.take("source").and(Some(content)),
        None => take_content(&kind, &mut args, &call)?,
    };
    let plain_password = if kind == "user" { take_plain_password(&mut args)? } else { None };

    let mut attributes = PlainValue::map();
    let mut problems = Problems::new();
    for (name, value) in &args.named {
        match to_plain_value(*value) {
            // The same as leaving it out, so that an optional field of the config can be passed on.
            Ok(PlainValue::Null) => {}
            Ok(plain) => attributes.set(name.as_str(), plain),
            Err(found) => problems.push(
                args.problem(format_args!("`{name}` cannot be {found}"))
                    .expected("expected a string, a number, a boolean, a list, a mapping or a resource"),
            ),
        }
    }
    if !problems.is_empty() {
        return Err(problems);
    }

    let variants = split_key_list(&kind, attributes);
    let mut made = Vec::new();
    for (name, mut attributes) in names.iter().flat_map(|name| variants.iter().map(|one| (name.clone(), one.clone()))) {
        if let Some(password) = &plain_password {
            attributes.set("password", hash_for_account(password, context.config().node(), &name));
        }

        match context.build(&kind, &name, &attributes, content.clone(), args.place) {
            Ok(resource) => {
                if let Some(story) = &context.story {
                    let (calls, content) = (call.calls.clone(), content.clone());
                    let (source, hidden) = (source.clone(), attributes.get("diff") == Some(&PlainValue::Bool(false)));
                    story.borrow_mut().made.push(DeclaredResource {
                        resource: Arc::clone(&resource),
                        calls,
                        content,
                        source,
                        hidden,
                    });
                }
                context.made.borrow_mut().push(MadeResource { resource: Arc::clone(&resource), place: args.place });
                made.push(ResourceValue { resource });
            }
            Err(problem) => {
                let problem = match (problem.place, args.place) {
                    (None, Some(place)) => problem.at(place),
                    _ => problem,
                };
                let Some(kind) = find_kind(&kind) else {
                    problems.push(problem);
                    continue;
                };
                let declaration = ResourceDeclaration::new(kind.name, &name, PlainValue::map());
                made.push(ResourceValue { resource: Arc::new(WrongResource::new(declaration, args.place)) });
                context.wrong.borrow_mut().push(WrongDeclaration { problem, name, attributes: attributes.clone() });
            }
        }
    }
    match made.len() {
        _ if !problems.is_empty() => Err(problems),
        1 if !several => made.pop().map(|thing| call.heap.alloc(thing)).ok_or_else(Problems::new),
        _ => Ok(call.heap.alloc(AllocList(made))),
    }
}

/// An `authorized_key` with a list of keys, such as the result of a lookup, is one resource for each key.
fn split_key_list(kind: &str, attributes: PlainValue) -> Vec<PlainValue> {
    let Some(keys) = attributes.get("key").and_then(PlainValue::as_list).filter(|_| kind == "authorized_key") else {
        return vec![attributes];
    };

    let with_key = |key: &PlainValue| {
        let mut variant = attributes.clone();
        variant.set("key", key.clone());
        variant
    };
    keys.iter().map(with_key).collect()
}

fn take_plain_password(args: &mut StarlarkArguments) -> Result<Option<String>, Problem> {
    let Some(password) = args.text("plain_password")? else { return Ok(None) };

    let fault = if args.named.get("password").is_some_and(|hash| !hash.is_none()) {
        Some("is given together with `password`")
    } else {
        find_password_fault(&password)
    };
    fault.map_or(Ok(Some(password)), |fault| Err(args.problem(format_args!("`plain_password` {fault}"))))
}

/// The names: one text, several texts, or a list of texts. The second value is true if the result is a list.
pub(super) fn take_names(args: &mut StarlarkArguments) -> Result<(Vec<String>, bool), Problem> {
    let mut values = std::mem::take(&mut args.positional);
    if values.is_empty() {
        values.extend(args.take("name"));
    }
    let mut several = values.len() > 1;
    let mut names = Vec::new();
    for value in values {
        let list = ListRef::from_value(value).map(|list| list.iter().collect::<Vec<_>>());
        several |= list.is_some();
        for item in list.unwrap_or_else(|| vec![value]) {
            match item.unpack_str() {
                Some(text) => names.push(text.to_owned()),
                None => {
                    return Err(args
                        .problem(format_args!("its name is {}", type_name(item)))
                        .expected("expected a string"));
                }
            }
        }
    }
    if names.is_empty() && !several {
        return Err(args.problem("its name is missing").help(format!("write `{}(\"…\")`", args.function)));
    }
    Ok((names, several))
}

fn take_content<'v>(
    kind: &str,
    args: &mut StarlarkArguments<'v>,
    call: &StarlarkCallContext<'v, '_>,
) -> Result<Option<FileContent>, Problems> {
    let Some(context) = call.context else { return Ok(None) };
    // An absolute path is on the node.
    let is_own = |value: &Value| value.unpack_str().is_some_and(|source| !source.starts_with('/'));
    if !find_kind(kind).is_some_and(|kind| kind.has_content()) {
        if kind != "archive" || !args.named.get("source").is_some_and(is_own) {
            return Ok(None);
        }
        let Some(source) = args.text("source")? else { return Ok(None) };
        return Ok(Some(context.source(&source).map_err(|p| add_call_place(p, args))?));
    }
    let given = |name: &str| args.named.get(name).is_some_and(|v| !v.is_none());
    let ways: Vec<&str> = ["content", "source", "template"].into_iter().filter(|name| given(name)).collect();
    if ways.len() > 1 {
        return Err(args
            .problem(format_args!("`{}` are given together", ways.join("` and `")))
            .expected("expected only one of `content`, `source`, `template`")
            .into());
    }
    if kind == "file" && args.named.get("source").is_some_and(|source| !source.is_none() && !is_own(source)) {
        return Ok(None);
    }
    let text = args.text("content")?;
    let source = args.text("source")?;
    let template = args.text("template")?;
    let vars = args.take("vars");
    if template.is_none() && vars.is_some_and(|v| !v.is_none()) {
        return Err(args.problem("`vars` is given without `template`").into());
    }
    if let Some(text) = text {
        return Ok(Some(FileContent::Bytes(text.as_bytes().into())));
    }
    if let Some(source) = source {
        let content = if kind == "file" { context.source(&source) } else { context.read_text_source(&source) };
        return Ok(Some(content.map_err(|p| add_call_place(p, args))?));
    }
    let Some(template) = template else { return Ok(None) };
    let vars = context.convert_template_vars(vars.filter(|vars| !vars.is_none()));
    let vars = vars.map_err(|found| args.problem(format_args!("`vars` cannot be {found}")))?;
    let text = context.render(&template, vars, take_dialect(args)?).map_err(|p| add_call_place(p, args))?;
    Ok(Some(FileContent::Bytes(text.as_bytes().into())))
}

/// Adds the place of the call to a problem: as a note if the problem has a place of its own.
pub fn add_call_place(problem: Problem, args: &StarlarkArguments) -> Problem {
    match (problem.place, args.place) {
        (None, Some(place)) => problem.at(place),
        (Some(_), Some(place)) if !place.to_string().contains(".star:") => problem.note_at("it is used at", place),
        (Some(_), Some(place)) => problem.note_at(format!("`{}` is called at", args.function), place),
        _ => problem,
    }
}

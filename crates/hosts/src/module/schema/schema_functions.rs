//! `schema(…)` and `t.…`: the functions that declare a schema.

#![allow(unsafe_code, reason = "the interpreter's derive implements an unsafe marker trait; none is written here")]

use super::{IpVersion, Schema, SchemaField, SchemaFields, SchemaRange, SchemaType};
use crate::module::interpreter::{
    ModuleProgram, StarlarkArguments, StarlarkBuiltin, StarlarkCallContext, StarlarkNamespace, to_plain_value,
};
use allocative::Allocative;
use starlark::environment::GlobalsBuilder;
use starlark::starlark_simple_value;
use starlark::values::float::StarlarkFloat;
use starlark::values::{
    NoSerialize, ProvidesStaticType, StarlarkPagablePanic, StarlarkValue, UnpackValue, Value, ValueLike, starlark_value,
};
use std::sync::Arc;
use suil_base::core::{PlainValue, Problem, Problems};

/// A type as a Starlark value.
#[derive(Debug, ProvidesStaticType, NoSerialize, StarlarkPagablePanic, Allocative)]
struct SchemaTypeValue {
    #[allocative(skip)]
    field: Arc<SchemaField>,
}

/// A schema as a Starlark value.
#[derive(Debug, ProvidesStaticType, NoSerialize, StarlarkPagablePanic, Allocative)]
struct SchemaValue {
    #[allocative(skip)]
    schema: Arc<Schema>,
}

starlark_simple_value!(SchemaTypeValue);
starlark_simple_value!(SchemaValue);

impl std::fmt::Display for SchemaTypeValue {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "<type: {}>", self.field.kind.describe())
    }
}

impl std::fmt::Display for SchemaValue {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("<schema>")
    }
}

#[starlark_value(type = "type")]
impl<'v> StarlarkValue<'v> for SchemaTypeValue {}

#[starlark_value(type = "schema")]
impl<'v> StarlarkValue<'v> for SchemaValue {}

/// Reads `Config` from compiled code.
pub fn read_schema(module: &str, program: &ModuleProgram) -> Result<Arc<Schema>, Problems> {
    let wrong = |text: &str| {
        Problems::from(
            Problem::new(format!("module `{module}`: `code/config.star` {text}"))
                .expected("expected `Config = schema(…)`"),
        )
    };
    match program.frozen.get_option("Config") {
        Ok(Some(value)) => match value.value().downcast_ref::<SchemaValue>() {
            Some(declared) => Ok(Arc::clone(&declared.schema)),
            None => Err(wrong("sets `Config` to a value that is not a schema")),
        },
        _ => Err(wrong("has no `Config`")),
    }
}

macro_rules! types {
    ($($name:literal => $body:expr),* $(,)?) => {
        static TYPES: &[(&str, StarlarkBuiltin)] = &[$(($name, StarlarkBuiltin { name: concat!("t.", $name), body: $body })),*];
    };
}

types! {
    "any" => |mut args, here| { let secrets = args.flag("secrets")?; finish_type(SchemaType::Any { secrets }, args, here) },
    "bool" => |args, here| finish_type(SchemaType::Bool, args, here),
    "int" => declare_int,
    "float" => declare_float,
    "string" => declare_string,
    "enum" => declare_enum,
    "list" => declare_list,
    "one_or_list" => declare_one_or_list,
    "network" => |args, here| finish_type(SchemaType::Network, args, here),
    "map" => declare_map,
    "object" => declare_object,
    "secret" => |args, here| finish_type(SchemaType::Secret, args, here),
    "path" => |args, here| finish_type(SchemaType::Path, args, here),
    "hostname" => |args, here| finish_type(SchemaType::Hostname, args, here),
    "host" => |args, here| finish_type(SchemaType::Host, args, here),
    "mode" => |args, here| finish_type(SchemaType::Mode, args, here),
    "port" => |args, here| finish_type(SchemaType::Port, args, here),
    "ip" => |mut args, here| { let v = take_ip_version(&mut args)?; finish_type(SchemaType::Ip(v), args, here) },
    "cidr" => |mut args, here| { let v = take_ip_version(&mut args)?; finish_type(SchemaType::Cidr(v), args, here) },
}

pub fn add_schema_functions(builder: &mut GlobalsBuilder) {
    builder.set("t", StarlarkNamespace { name: "t", members: TYPES });
    builder.set("schema", StarlarkBuiltin { name: "schema", body: declare_schema });
    builder.set("schema_of_resources", StarlarkBuiltin { name: "schema_of_resources", body: declare_resource_schema });
}

fn declare_resource_schema<'v>(
    args: StarlarkArguments<'v>,
    call: StarlarkCallContext<'v, '_>,
) -> Result<Value<'v>, Problems> {
    args.reject_unused()?;
    Ok(call.heap.alloc(SchemaValue { schema: Arc::new(Schema::of_resources()) }))
}

fn declare_schema<'v>(args: StarlarkArguments<'v>, call: StarlarkCallContext<'v, '_>) -> Result<Value<'v>, Problems> {
    if !args.positional.is_empty() {
        return Err(args.problem("takes only named fields").help("write `schema(workers = t.int(), …)`").into());
    }
    let mut fields = SchemaFields::new();
    for (name, value) in &args.named {
        if name == "suil" {
            return Err(args.problem("the field `suil` is set by the run itself").into());
        }
        fields.insert(name.clone(), read_field_type(*value, &args, name)?);
    }
    Ok(call.heap.alloc(SchemaValue { schema: Arc::new(Schema { fields, is_by_kind: false }) }))
}

/// The type in a Starlark value.
fn read_field_type(value: Value, args: &StarlarkArguments, name: &str) -> Result<Arc<SchemaField>, Problem> {
    match value.downcast_ref::<SchemaTypeValue>() {
        Some(it) => Ok(Arc::clone(&it.field)),
        None => {
            let problem = args
                .problem(format_args!("`{name}` is {}", value.to_repr()))
                .expected("expected a type such as `t.string()`");
            Err(match value.downcast_ref::<StarlarkBuiltin>() {
                Some(builtin) => problem.help(format!("did you mean `{}()`?", builtin.name)),
                None => problem,
            })
        }
    }
}

/// Reads the arguments that every type has, and checks the default against the type.
fn finish_type<'v>(
    kind: SchemaType,
    mut args: StarlarkArguments<'v>,
    call: StarlarkCallContext<'v, '_>,
) -> Result<Value<'v>, Problems> {
    let doc = args.text("doc")?;
    let is_left_out = args.flag("if_given")?;
    let optional = args.flag("optional")? || is_left_out;
    let default = args.take("default").filter(|v| !v.is_none());
    args.reject_unused()?;
    let mut field = SchemaField {
        kind,
        default: None,
        optional,
        is_left_out,
        doc,
        place: args.place,
        checked_lists: Default::default(),
    };
    if let Some(value) = default {
        if matches!(field.kind, SchemaType::Secret) {
            return Err(args.problem("a secret cannot have a default").into());
        }
        let plain = to_plain_value(value).map_err(|found| args.problem(format_args!("`default` cannot be {found}")))?;
        let plain = super::check::check_default(&field, &plain).map_err(|words| {
            args.problem(format_args!("`default` {} does not fit", super::format_value(&plain)))
                .expected(format!("expected {words}"))
        })?;
        field.default = Some(plain);
    }
    Ok(call.heap.alloc(SchemaTypeValue { field: Arc::new(field) }))
}

fn take_range<'v, T: PartialOrd + Copy + std::fmt::Display>(
    args: &mut StarlarkArguments<'v>,
    type_name: &str,
    unpack: impl Fn(Value<'v>) -> Option<T>,
) -> Result<SchemaRange<T>, Problem> {
    let range =
        SchemaRange { min: args.typed("min", type_name, &unpack)?, max: args.typed("max", type_name, &unpack)? };
    match (range.min, range.max) {
        (Some(min), Some(max)) if min > max => Err(args.problem(format_args!("`min` {min} is above `max` {max}"))),
        _ => Ok(range),
    }
}

fn unpack_integer(value: Value) -> Option<i64> {
    i64::unpack_value(value).ok().flatten()
}

fn unpack_number(value: Value) -> Option<f64> {
    value.downcast_ref::<StarlarkFloat>().map(|x| x.0).or_else(|| unpack_integer(value).map(|n| n as f64))
}

fn declare_int<'v>(mut args: StarlarkArguments<'v>, call: StarlarkCallContext<'v, '_>) -> Result<Value<'v>, Problems> {
    let range = take_range(&mut args, "a whole number", unpack_integer)?;
    finish_type(SchemaType::Int(range), args, call)
}

fn declare_float<'v>(
    mut args: StarlarkArguments<'v>,
    call: StarlarkCallContext<'v, '_>,
) -> Result<Value<'v>, Problems> {
    let range = take_range(&mut args, "a number", unpack_number)?;
    finish_type(SchemaType::Float(range), args, call)
}

fn declare_string<'v>(
    mut args: StarlarkArguments<'v>,
    call: StarlarkCallContext<'v, '_>,
) -> Result<Value<'v>, Problems> {
    let length = take_range(&mut args, "a whole number", unpack_integer)?;
    let pattern = match args.text("pattern")? {
        None => None,
        // The whole text must match: a pattern for a part of it would accept line breaks.
        Some(pattern) => match regex::Regex::new(&format!("^(?:{pattern})$")) {
            Ok(regex) => Some(regex),
            Err(error) => {
                let words = error.to_string();
                let words = words.lines().last().unwrap_or("it is not a valid regular expression").trim();
                return Err(args.problem(format_args!("`pattern`: {words}")).into());
            }
        },
    };
    finish_type(SchemaType::String { pattern, length }, args, call)
}

fn declare_enum<'v>(mut args: StarlarkArguments<'v>, call: StarlarkCallContext<'v, '_>) -> Result<Value<'v>, Problems> {
    let mut choices = Vec::new();
    for value in std::mem::take(&mut args.positional) {
        match to_plain_value(value) {
            Ok(plain @ (PlainValue::Str(_) | PlainValue::Int(_) | PlainValue::Float(_) | PlainValue::Bool(_))) => {
                choices.push(plain)
            }
            Ok(PlainValue::List(items)) => choices.extend(items),
            _ => return Err(args.problem(format_args!("a choice is {}", value.to_repr())).into()),
        }
    }
    if choices.is_empty() {
        return Err(args.problem("has no choices").help("write `t.enum(\"prod\", \"debug\")`").into());
    }
    finish_type(SchemaType::Enum(choices), args, call)
}

fn declare_list<'v>(mut args: StarlarkArguments<'v>, call: StarlarkCallContext<'v, '_>) -> Result<Value<'v>, Problems> {
    let item = args.next("item")?;
    let item = read_field_type(item, &args, "item")?;
    let length = take_range(&mut args, "a whole number", unpack_integer)?;
    let unique = args.flag("unique")?;
    finish_type(SchemaType::List { item, length, unique }, args, call)
}

fn declare_one_or_list<'v>(
    mut args: StarlarkArguments<'v>,
    call: StarlarkCallContext<'v, '_>,
) -> Result<Value<'v>, Problems> {
    let item = read_field_type(args.next("item")?, &args, "item")?;
    finish_type(SchemaType::one_or_list(item), args, call)
}

fn declare_map<'v>(mut args: StarlarkArguments<'v>, call: StarlarkCallContext<'v, '_>) -> Result<Value<'v>, Problems> {
    let value = args.next("value")?;
    let value = read_field_type(value, &args, "value")?;
    let key = match args.take("keys").filter(|v| !v.is_none()) {
        Some(key) => Some(read_field_type(key, &args, "keys")?),
        None => None,
    };
    finish_type(SchemaType::Map { key, value }, args, call)
}

/// The fields are named arguments. Options such as `doc` are fields as well if their value is a type.
fn declare_object<'v>(
    mut args: StarlarkArguments<'v>,
    call: StarlarkCallContext<'v, '_>,
) -> Result<Value<'v>, Problems> {
    let mut fields = SchemaFields::new();
    let mut rest = indexmap::IndexMap::new();
    for (name, value) in std::mem::take(&mut args.named) {
        let is_option = matches!(name.as_str(), "doc" | "optional" | "if_given" | "default")
            && value.downcast_ref::<SchemaTypeValue>().is_none();
        if is_option {
            rest.insert(name, value);
        } else {
            fields.insert(name.clone(), read_field_type(value, &args, &name)?);
        }
    }
    args.named = rest;
    finish_type(SchemaType::Object(fields), args, call)
}

fn take_ip_version(args: &mut StarlarkArguments) -> Result<IpVersion, Problem> {
    match args.typed("version", "4 or 6", unpack_integer)? {
        None => Ok(IpVersion::Any),
        Some(4) => Ok(IpVersion::V4),
        Some(6) => Ok(IpVersion::V6),
        Some(other) => Err(args.problem(format_args!("`version` is {other}")).expected("expected 4 or 6")),
    }
}

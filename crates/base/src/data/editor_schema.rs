//! The JSON schema of data files for editors. Their YAML 1.2 parsers do not know suil's tags, so the schema accepts
//! more than suil does. `suil validate` decides.
//!
//! The language server reads tags like this: a tagged list or mapping is a list or mapping; a tagged scalar is text; a
//! bare `!delete` is the empty text; `!ENC[…]` is a list with one text, or a text if it is in quotes or a block; a
//! `!VALUE` is a dotted path, and a `!LOOKUP` is a mapping with `field`.

use super::tagged_value::MergeStrategy;
use super::yaml::LOOKUP_OPTIONS;
use crate::core::PlainValue;

/// The JSON Schema dialect of every schema that suil prints.
pub const DIALECT: &str = "https://json-schema.org/draft/2020-12/schema";

/// The pattern of the path after a `!VALUE`, of a `!TEXT` with a value in it, or of a `!CODE` that reads a variable or a fact.
const OWN_VALUE: &str = r"([A-Za-z][\w-]*(\.[\w-]+)+|.*\{[\w.-]+\}.*|[\s\S]*\b(vars|suil|facts)\.[\s\S]*)";

/// Every tag with each form of value that it allows, in the format of `yaml.customTags`.
pub fn list_custom_tags() -> Vec<String> {
    let forms =
        |strategy: MergeStrategy| ["scalar", "sequence", "mapping"].map(|form| format!("{} {form}", strategy.name()));
    let fixed = [
        "!LOOKUP mapping",
        "!VALUE scalar",
        "!TEXT scalar",
        "!FILE scalar",
        "!CODE scalar",
        "!ENC sequence",
        "!SECRET_FROM mapping",
    ]
    .map(str::to_owned);
    MergeStrategy::ALL.into_iter().flat_map(forms).chain(fixed).collect()
}

/// The definitions in `#/$defs` that the functions below refer to.
pub fn build_definitions() -> PlainValue {
    let names = || PlainValue::from_iter([("type", ["string", "array"].into_iter().map(PlainValue::from).collect())]);
    let require = |name: &str| PlainValue::from_iter([("required", PlainValue::from(vec![PlainValue::from(name)]))]);
    let option = |name: &str| match name {
        "field" => with_description(of_type("string"), "the dotted path to read on each node: `module.key`"),
        "nodes" => with_description(of_type("string"), "a glob of node names; `*` matches all"),
        "role" => with_description(names(), "only nodes with one of these roles"),
        "module" => with_description(names(), "only nodes with one of these modules"),
        "where" => with_description(of_type("object"), "only nodes in these groups, such as `{site: berlin}`"),
        "environment" => with_description(names(), "these environments or `all`, instead of the reading node's own"),
        "same" => with_description(names(), "only nodes on which these values are those of the reading node"),
        "fields" => with_description(of_type("object"), "a mapping for each node: its keys, with their dotted paths"),
        "ip" => with_description(one_of_words(&["v4", "v6", "any"]), "only addresses of this kind"),
        "format" => with_description(of_type("string"), "the format of each result: `{value}`, `{node}`, `{role}`"),
        "self" => with_description(
            one_of_words(&["include", "exclude", "only"]),
            "whether the reading node itself is included",
        ),
        "from" => with_description(one_of_words(&["data", "facts"]), "the source: the data, or the facts"),
        "required" => with_description(boolean(), "no: if nothing is found, the value is an empty list"),
        "one" => with_description(boolean(), "yes: the value itself instead of a list; all found values must be equal"),
        _ => PlainValue::map(),
    };
    let lookup = PlainValue::from_iter([
        ("description", PlainValue::from("`!LOOKUP`: reads a field of other nodes")),
        ("type", PlainValue::from("object")),
        ("properties", LOOKUP_OPTIONS.iter().map(|name| (*name, option(name))).collect()),
        ("anyOf", PlainValue::from(vec![require("field"), require("fields")])),
        ("additionalProperties", PlainValue::from(false)),
    ]);
    let marker = PlainValue::from_iter([
        ("type", PlainValue::from("string")),
        ("pattern", PlainValue::from(format!(r"^(!ENC\[[^\]]*\]|{OWN_VALUE})?$"))),
    ]);
    let inline = PlainValue::from_iter([
        ("type", PlainValue::from("array")),
        ("items", of_type("string")),
        ("minItems", PlainValue::from(1)),
        ("maxItems", PlainValue::from(1)),
    ]);
    let stored = PlainValue::from_iter([
        ("type", PlainValue::from("object")),
        ("required", ["store", "key"].into_iter().map(PlainValue::from).collect()),
    ]);
    let secret = PlainValue::from_iter([
        ("description", PlainValue::from("a secret, `!ENC[…]`; `suil encrypt` makes one")),
        ("anyOf", PlainValue::from(vec![marker, inline, stored])),
    ]);
    let removed = PlainValue::from_iter([
        ("description", PlainValue::from("`!delete` alone, `!VALUE`, or a `!LOOKUP` of one value")),
        ("type", ["string", "object"].into_iter().map(PlainValue::from).collect()),
        ("pattern", PlainValue::from(format!("^({OWN_VALUE})?$"))),
        ("required", PlainValue::from(vec![PlainValue::from("field")])),
    ]);
    PlainValue::from_iter([("lookup", lookup), ("secret", secret), ("removed", removed)])
}

pub fn lookup_reference() -> PlainValue {
    make_reference("lookup")
}

pub fn secret_reference() -> PlainValue {
    make_reference("secret")
}

/// A bare `!delete`, and the tags that read one value from elsewhere.
pub fn delete_reference() -> PlainValue {
    make_reference("removed")
}

fn make_reference(name: &str) -> PlainValue {
    PlainValue::from_iter([("$ref", PlainValue::from(format!("#/$defs/{name}")))])
}

pub fn of_type(name: &str) -> PlainValue {
    PlainValue::from_iter([("type", PlainValue::from(name))])
}

/// One of several types, of which text must match `pattern`; a tagged scalar and a bare `!delete` are text.
pub fn of_types(names: &[&str], pattern: &str) -> PlainValue {
    let mut out = PlainValue::from_iter([("type", allow_lookup(names)), ("pattern", add_own_value(pattern).into())]);
    out.set("required", vec![PlainValue::from("field")]);
    out
}

/// The pattern, or the path of a `!VALUE`.
pub fn add_own_value(pattern: &str) -> String {
    format!("{pattern}|^{OWN_VALUE}$")
}

/// These types, and the mapping of a `!LOOKUP`.
fn allow_lookup(names: &[&str]) -> PlainValue {
    names.iter().chain(&["object"]).map(|name| PlainValue::from(*name)).collect()
}

/// `true`, and the other booleans of YAML 1.1.
pub fn boolean() -> PlainValue {
    let words = "yes|Yes|YES|no|No|NO|on|On|ON|off|Off|OFF|true|True|TRUE|false|False|FALSE";
    let mut schema = of_types(&["boolean", "string"], &format!("^({words})?$"));
    schema.set("patternErrorMessage", "Expected yes or no.");
    schema
}

pub fn integer() -> PlainValue {
    of_types(&["integer", "string"], "^([-+]?(0x[0-9a-fA-F_]+|[0-9][0-9_]*))?$")
}

pub fn number() -> PlainValue {
    of_types(&["number", "string"], r"^([-+]?([0-9][0-9_]*(\.[0-9_]*)?|\.[0-9_]+)([eE][-+]?[0-9]+)?)?$")
}

/// A string field accepts every scalar and keeps its text, so unquoted `1.10` and `no` are valid.
pub fn any_scalar() -> PlainValue {
    PlainValue::from_iter([
        ("type", allow_lookup(&["string", "number", "boolean"])),
        ("required", PlainValue::from(vec![PlainValue::from("field")])),
    ])
}

/// Any scalar, a lookup or a secret.
pub fn scalar_or_secret() -> PlainValue {
    let keys_of_tags = PlainValue::from_iter([
        ("pattern", PlainValue::from(format!("^(store|key|{})$", LOOKUP_OPTIONS.join("|")))),
        ("patternErrorMessage", "Expected a text, not a mapping.".into()),
    ]);
    PlainValue::from_iter([
        ("type", allow_lookup(&["string", "number", "boolean", "array"])),
        ("maxItems", PlainValue::from(1)),
        ("propertyNames", keys_of_tags),
    ])
}

/// One value of `item`, or a list of them.
pub fn one_or_list(item: &PlainValue) -> PlainValue {
    let mut schema = allow_type(remove_keyword(item, "maxItems"), "array");
    schema.set("items", item.clone());
    schema
}

/// A mapping with any keys. A `!VALUE` or a lookup may replace it.
pub fn open_mapping(value: PlainValue) -> PlainValue {
    let mut schema = remove_keyword(&mapping(PlainValue::from_iter([("additionalProperties", value)])), "maxLength");
    schema.set("pattern", add_own_value("^$"));
    schema.set("patternErrorMessage", "Expected a mapping.");
    schema
}

/// Adds a type to a schema that has a list of types.
pub fn allow_type(mut schema: PlainValue, name: &str) -> PlainValue {
    let mut types = schema.get_list("type").to_vec();
    if !types.contains(&name.into()) {
        types.push(name.into());
    }
    schema.set("type", types);
    schema
}

fn remove_keyword(schema: &PlainValue, keyword: &str) -> PlainValue {
    let others = schema.as_map().into_iter().flatten().filter(|(key, _)| *key != keyword);
    others.map(|(key, value)| (key.clone(), value.clone())).collect()
}

/// One of these words. They complete, and the message about another word lists them.
pub fn choice(words: &[&str]) -> PlainValue {
    let to_snippet =
        |word: &&str| PlainValue::from_iter([("label", PlainValue::from(*word)), ("bodyText", (*word).into())]);

    let mut schema = of_types(&["string"], &format!("^({})?$", words.join("|")));
    schema.set("patternErrorMessage", format!("Expected one of: {}.", words.join(", ")));
    schema.set("defaultSnippets", words.iter().map(to_snippet).collect::<PlainValue>());
    schema
}

/// One of these values.
pub fn one_of_words(all: &[&str]) -> PlainValue {
    any_of([
        PlainValue::from_iter([("enum", all.iter().map(|word| PlainValue::from(*word)).collect())]),
        delete_reference(),
    ])
}

/// A list. A lookup may replace it or some of its items.
pub fn list(item: PlainValue) -> PlainValue {
    let items =
        PlainValue::from_iter([("type", PlainValue::from("array")), ("items", any_of([item, lookup_reference()]))]);
    any_of([items, lookup_reference(), delete_reference()])
}

/// A mapping of `rest`, which describes its keys. With `!delete` it is a list of the keys to remove.
pub fn mapping(rest: PlainValue) -> PlainValue {
    let mut out = PlainValue::from_iter([
        ("type", ["object", "array", "string"].into_iter().map(PlainValue::from).collect::<PlainValue>()),
        ("maxLength", PlainValue::from(0)),
        ("items", of_type("string")),
    ]);
    rest.as_map().into_iter().flatten().for_each(|(key, value)| out.set(key, value.clone()));
    out
}

/// A mapping with these keys and no other.
pub fn closed_mapping(properties: PlainValue) -> PlainValue {
    mapping(PlainValue::from_iter([("properties", properties), ("additionalProperties", PlainValue::from(false))]))
}

pub fn any_of(all: impl IntoIterator<Item = PlainValue>) -> PlainValue {
    PlainValue::from_iter([("anyOf", all.into_iter().collect())])
}

pub fn with_description(mut schema: PlainValue, doc: &str) -> PlainValue {
    schema.set("description", doc);
    schema
}

//! Derives the attempts of the sweep from the attributes of a kind and from its example.

use super::canary_node::read_table;
use super::read_text;
use crate::resources::kind_contract::{Example, MACHINES};
use suil_base::core::PlainValue;
use suil_hosts::module::{KindDescription, ListedAttribute};
use suil_hosts::resource::{AttributeType, ResourceKind};

/// One resource with a `SECRET` in one attribute.
pub struct KindAttempt {
    pub title: String,
    pub resources: PlainValue,
    pub before: String,
    /// Other resources, in Starlark.
    pub beside: String,
    pub use_script: String,
}

fn read_additions(kind: &ResourceKind) -> PlainValue {
    read_table("kinds").get(kind.name).cloned().unwrap_or_default()
}

pub fn has_container_example(kind: &'static ResourceKind) -> bool {
    !MACHINES.contains(&Example::read(kind).node()) || read_additions(kind).get("before").is_some()
}

pub fn list_attempts(kind: &'static ResourceKind) -> Vec<KindAttempt> {
    let (example, additions) = (Example::read(kind), read_additions(kind));
    let mut attempts = Vec::new();

    for listed in KindDescription::find(kind.name).expect("a kind").list_attributes() {
        if !can_have_secret(kind, &listed) {
            continue;
        }

        let case = example.list_cases("changes").find(|(name, _)| *name == listed.path).map(|(_, case)| case);
        let mut attributes = example.attributes();
        let beside_value = additions.get_path(&["with", &listed.path]);
        for more in [case.and_then(|case| case.get("with")), additions.get("attributes"), beside_value] {
            set_all(&mut attributes, more);
        }
        if listed.path == "vars" {
            set_all(
                &mut attributes,
                Some(&PlainValue::from_yaml("{content: null, rule: null, template: token.j2}").expect("YAML")),
            );
        }
        attributes.set("mode", PlainValue::Null);

        let usual = attributes.get(&listed.path).or(case.and_then(|case| case.get("to")));
        let list = |key: &str| additions.get_path(&[key, &listed.path]).and_then(PlainValue::as_list);
        let mut values = list("only_values").map_or_else(|| derive_values(listed.attribute.kind, usual), <[_]>::to_vec);
        values.extend(list("values").into_iter().flatten().cloned());

        let variants = [None].into_iter().chain(additions.get("variant").map(Some));
        for (variant, value) in variants.flat_map(|variant| values.iter().map(move |value| (variant, value.clone()))) {
            let note = variant.map(|variant| format!(" with {}", variant.to_json_line())).unwrap_or_default();
            let title = format!("{}.{} = {}{note}", kind.name, listed.path, value.to_json_line());
            let mut attributes = attributes.clone();
            set_all(&mut attributes, variant);
            match listed.path.split_once('.') {
                Some((outer, inner)) => attributes.set(outer, PlainValue::from_iter([(inner, value)])),
                None => attributes.set(listed.path.as_str(), value),
            }

            let before = additions.get("before").and_then(PlainValue::as_str).unwrap_or(example.text("before"));
            attempts.push(KindAttempt {
                title,
                resources: PlainValue::from_iter([(format!("{} canary", kind.name), attributes)]),
                before: before.to_owned(),
                beside: example.text("beside").to_owned(),
                use_script: read_text(&additions, "use").to_owned(),
            });
        }
    }
    attempts
}

fn set_all(attributes: &mut PlainValue, more: Option<&PlainValue>) {
    for (key, value) in more.and_then(PlainValue::as_map).into_iter().flatten() {
        attributes.set(key, value.clone());
    }
}

/// False for an exempt attribute, and for one with a fixed list of values.
fn can_have_secret(kind: &ResourceKind, listed: &ListedAttribute) -> bool {
    let names = [listed.path.clone(), format!("{}.{}", kind.name, listed.path)];
    let table = read_table("exempt");
    let mut exempt = table.as_map().expect("reasons").values().filter_map(PlainValue::as_list).flatten();

    let is_exempt = exempt.any(|name| names.iter().any(|own| name.as_str() == Some(own)));
    let is_text = matches!(
        listed.attribute.kind,
        AttributeType::Text | AttributeType::Texts | AttributeType::Code | AttributeType::Pairs | AttributeType::Any
    );
    // The reason in `final` is only a message, and the same for all kinds.
    let is_repeated = listed.path == "final" && kind.name != "file";
    is_text && listed.attribute.choices.is_empty() && !is_exempt && !is_repeated
}

fn derive_values(kind: AttributeType, usual: Option<&PlainValue>) -> Vec<PlainValue> {
    let first = usual.map(|value| value.as_list().and_then(<[_]>::first).unwrap_or(value));
    let text = first.and_then(PlainValue::as_str).unwrap_or_default();

    let texts = match kind {
        AttributeType::Pairs | AttributeType::Any => {
            return vec![PlainValue::from_iter([("TOKEN", PlainValue::from("SECRET"))])];
        }
        AttributeType::Code => vec![format!("TOKEN=SECRET; {}", if text.is_empty() { "true" } else { text })],
        _ if text.starts_with("http://") => {
            vec![text.replace("://", "://kim:SECRET@"), format!("{text}?token=SECRET"), format!("{text}/../SECRET")]
        }
        _ if text.is_empty() => vec!["SECRET".to_owned(), "http://127.0.0.1:8099/?token=SECRET".to_owned()],
        _ => vec!["SECRET".to_owned(), format!("{}SECRET", text.trim_end())],
    };
    texts.into_iter().map(PlainValue::from).collect()
}

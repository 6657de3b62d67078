//! Reads settings of a block that reads a state, if they are in a named map or in the items of `for_each`.

use super::hcl_source::HclSource;
use super::references::{BackendSettings, HclLiteral, read_map_settings};
use super::state_references::{HclTextPart, VariableValues, add_value, to_template};
use super::syntax_tree::{HclExpression, HclExpressionKind};
use suil_base::core::CollectMap;

/// Reads `config`: a map, the name of one, or a `merge` of named maps followed by literal ones.
pub(super) fn read_config(source: &HclSource, expression: &HclExpression) -> (Option<BackendSettings>, Vec<String>) {
    match &expression.node {
        HclExpressionKind::Parentheses(inner) => read_config(source, inner),
        HclExpressionKind::Call(name, arguments) if source.slice(*name) == "merge" => {
            let (mut settings, mut maps) = (BackendSettings::new(), Vec::new());
            for argument in arguments {
                if let Some(more) = read_map_settings(source, argument, to_template) {
                    settings.extend(more);
                } else if let Some(name) = read_map_name(source, argument).filter(|_| settings.is_empty()) {
                    maps.push(name);
                } else {
                    return (None, Vec::new());
                }
            }
            (Some(settings), maps)
        }
        _ => match read_map_name(source, expression) {
            Some(name) => (Some(BackendSettings::new()), vec![name]),
            None => (read_map_settings(source, expression, to_template), Vec::new()),
        },
    }
}

/// The items of a `for_each`.
pub(super) fn read_items(source: &HclSource, expression: &HclExpression) -> VariableValues {
    let mut items = VariableValues::new();
    match &expression.node {
        HclExpressionKind::Parentheses(inner) => return read_items(source, inner),
        HclExpressionKind::Call(name, arguments) if matches!(source.slice(*name), "toset" | "tomap") => {
            return arguments.first().map(|inner| read_items(source, inner)).unwrap_or_default();
        }
        HclExpressionKind::Map(_) | HclExpressionKind::List(_) => {
            add_value(source, "", expression, &mut items);
            // A computed key could be any key.
            if expression_is_map(expression) && items.contains_key("") {
                return VariableValues::new();
            }
            items.remove("");
            items =
                items.into_iter().map(|(name, value)| (name.trim_start_matches('.').to_owned(), value)).collect_map();
        }
        _ => {
            let map = read_map_name(source, expression);
            items
                .extend(map.map(|name| (String::new(), Some(HclLiteral::Template(vec![HclTextPart::Variable(name)])))));
        }
    }
    items
}

fn expression_is_map(expression: &HclExpression) -> bool {
    matches!(expression.node, HclExpressionKind::Map(_))
}

/// The name of a value, as in `local.name`.
fn read_map_name(source: &HclSource, expression: &HclExpression) -> Option<String> {
    to_template(source, expression)?.as_variable().map(str::to_owned)
}

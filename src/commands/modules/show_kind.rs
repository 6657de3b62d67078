//! The kinds of resources: their list, and the attributes of one kind.

use crate::commands::CliResult;
use crate::project::CliContext;
use crate::ui::terminal_text::break_line;
use crate::ui::{self, ExitKind, Paint};
use suil_base::core::{OrderBy, PlainValue, Problems};
use suil_hosts::module::{AttributeGroup, KindDescription, ListedAttribute};
use suil_hosts::resource::AttributeDefault;

/// `resources.cron` names the kind, where `cron` names a module.
pub(super) const KIND_PREFIX: &str = "resources.";

/// The width of the text if it does not go to a terminal.
const DEFAULT_COLUMNS: usize = 80;

/// Prints the purpose and the attributes of a kind.
pub(super) fn show_kind(kind: KindDescription, context: &CliContext) -> CliResult {
    let value = || {
        PlainValue::from_iter([
            ("name", PlainValue::from(kind.name)),
            ("purpose", PlainValue::from(kind.purpose)),
            ("name_meaning", PlainValue::from(kind.naming.meaning)),
            ("attributes", kind.list_attributes().iter().map(to_attribute_value).collect()),
        ])
    };
    ui::print_result(context.output, || format_kind(kind), value).map_err(Problems::from)?;
    Ok(ExitKind::Done)
}

/// Returns each kind with its purpose, sorted by name.
pub(super) fn format_kind_list() -> String {
    let mut kinds: Vec<KindDescription> = KindDescription::list_all().collect();
    kinds.order_by_key(|kind| kind.name);
    let width = kinds.iter().map(|kind| kind.name.len()).max().unwrap_or_default();

    let mut text = Paint::ON.heading(&format!("{:width$}  PURPOSE", "KIND")) + "\n";
    for kind in kinds {
        text.push_str(&format_paragraph(&format!("{:width$}  {}", kind.name, kind.purpose), width + 2));
    }
    text + "\n`suil modules KIND` shows the attributes of a kind.\n"
}

fn format_kind(kind: KindDescription) -> String {
    let mut text = format!("{}: a kind of resource, written below `resources`\n", kind.name);
    text.push_str(&format_paragraph(kind.purpose, 0));
    text.push_str(&format_paragraph(&kind.describe_key(), 0));

    let mut previous_group = None;
    for ListedAttribute { path, group, attribute } in kind.list_attributes() {
        if previous_group.replace(group) != Some(group) {
            let heading = match group {
                AttributeGroup::Own => "Attributes:",
                AttributeGroup::Shared => "Shared with other kinds:",
                AttributeGroup::StockModules => "Mainly for stock modules:",
            };
            text.push_str(&format!("\n{}\n", Paint::ON.heading(heading)));
        }

        let mut values = attribute.describe_type();
        values.extend(attribute.default.describe().map(|default| format!("; {default}")));
        text.push_str(&format_paragraph(&format!("  {path} ({values})"), 4));
        text.push_str(&format_paragraph(&format!("      {}", attribute.meaning), 6));
    }
    text
}

/// Breaks a text into lines, and indents all but the first.
fn format_paragraph(text: &str, indent: usize) -> String {
    break_line(text, &" ".repeat(indent), ui::terminal_width().unwrap_or(DEFAULT_COLUMNS)) + "\n"
}

fn to_attribute_value(ListedAttribute { path, group, attribute }: &ListedAttribute) -> PlainValue {
    let group = match group {
        AttributeGroup::Own => "own",
        AttributeGroup::Shared => "shared",
        AttributeGroup::StockModules => "stock_modules",
    };
    PlainValue::from_iter([
        ("path", PlainValue::from(path)),
        ("group", group.into()),
        ("type", attribute.describe_type().into()),
        ("choices", attribute.choices.iter().map(|choice| PlainValue::from(*choice)).collect()),
        ("required", (attribute.default == AttributeDefault::Required).into()),
        ("if_omitted", attribute.default.describe().into()),
        ("meaning", attribute.meaning.into()),
    ])
}

//! Lists the resources in the state of a layer.

use super::layer_target::{LayerTarget, LayerTargetArgs, parse_addresses};
use crate::commands::CliResult;
use crate::project::CliContext;
use crate::ui::{self, ExitKind};
use suil_base::core::{PlainValue, Problems};
use suil_terraform::surgery::{
    StateItem, TerraformState,
    terraform_address::{TerraformInstanceKey, format_module},
    unknown_address_problem,
};

/// List the resources in a state
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  suil infra surgery list
  suil infra surgery list module.shop --output json")]
pub struct ListResourcesOptions {
    /// List only these resources, instances or modules
    #[arg(value_name = "ADDRESS")]
    addresses: Vec<String>,
    #[command(flatten)]
    common: LayerTargetArgs,
}

/// Prints the resources in the state of a layer; with `addresses`, only those that these cover.
pub fn list_resources(options: &ListResourcesOptions, context: &CliContext) -> CliResult {
    let addresses = parse_addresses(&options.addresses)?;
    let target = LayerTarget::new(&options.common, false, context)?;
    let client = target.open(&target.owner)?;
    let state = client.pull()?.state;
    let items = state.as_ref().map(TerraformState::items).unwrap_or_default();
    let picked: Vec<&StateItem> = items
        .iter()
        .filter(|item| addresses.is_empty() || addresses.iter().any(|pick| pick.covers(&item.address)))
        .collect();
    let absent: Problems = match &state {
        Some(state) => addresses
            .iter()
            .filter(|pick| !items.iter().any(|item| pick.covers(&item.address)))
            .map(|pick| unknown_address_problem(state, pick))
            .collect(),
        None => Problems::new(),
    };
    let text = || {
        let mut lines: Vec<String> = picked.iter().map(|item| format!("{}\n", item.address)).collect();
        lines.dedup();
        lines.concat()
    };
    let value = || {
        PlainValue::from_iter([
            ("layer", PlainValue::from(client.label())),
            ("serial", PlainValue::from(state.as_ref().map(TerraformState::serial))),
            ("lineage", PlainValue::from(state.as_ref().map(TerraformState::lineage))),
            ("resources", picked.iter().map(|item| item_to_plain_value(item)).collect()),
        ])
    };
    ui::print_result(context.output, text, value)?;
    if absent.is_empty() { Ok(ExitKind::Done) } else { Err(absent) }
}

fn item_to_plain_value(item: &StateItem) -> PlainValue {
    let (mode, kind, name, key) = match &item.address.resource {
        Some(of) => {
            (PlainValue::from(of.mode.word()), PlainValue::from(&of.kind), PlainValue::from(&of.name), of.key.clone())
        }
        None => Default::default(),
    };
    let key = match key {
        TerraformInstanceKey::None => PlainValue::Null,
        TerraformInstanceKey::Number(number) => PlainValue::from(number),
        TerraformInstanceKey::Text(text) => PlainValue::from(text),
    };
    PlainValue::from_iter([
        ("address", PlainValue::from(item.address.to_string())),
        ("module", PlainValue::from(Some(format_module(&item.address.module)).filter(|module| !module.is_empty()))),
        ("mode", mode),
        ("type", kind),
        ("name", name),
        ("key", key),
        ("provider", PlainValue::from(&item.provider)),
        ("deposed", PlainValue::from(item.deposed.as_deref())),
        ("tainted", PlainValue::from(item.tainted)),
    ])
}

//! The result that all surgery commands print.

use crate::project::CliContext;
use crate::ui::{self};
use suil_base::core::plural::format_count;
use suil_base::core::{Mask, PlainValue, Problem};

use suil_terraform::surgery::{SpeculativePlan, StateClient, TerraformAddress};

/// The result of a surgery command, or the expected result of a dry run.
#[derive(Debug, Default)]
pub struct StateEditReport {
    pub dry_run: bool,
    /// `renamed`, `moved`, …
    pub did: &'static str,
    /// The old and the new address. A resource that is added or removed has only one of them.
    pub resources: Vec<(Option<TerraformAddress>, Option<TerraformAddress>)>,
    pub layers: Vec<EditedLayerState>,
    /// The commands that a dry run prints instead of running them.
    pub commands: Vec<String>,
    /// The id with which the edit can be undone.
    pub undo: Option<String>,
}

/// A layer whose state was changed.
#[derive(Debug)]
pub struct EditedLayerState {
    pub layer: String,
    /// The current serial of the state; `None` if the layer has no state.
    pub serial: Option<u64>,
    /// The plan after the edit; `None` if no plan was made.
    pub plan: Option<SpeculativePlan>,
}

impl StateEditReport {
    /// Prints the report.
    pub fn show(&self, context: &CliContext) -> Result<(), Problem> {
        ui::print_result(context.output, || self.text(), || self.to_plain_value())
    }

    fn text(&self) -> String {
        let mut out = String::new();
        for (from, to) in &self.resources {
            out += &match (from, to) {
                (Some(from), Some(to)) if from != to => format!("{from} → {to}\n"),
                (Some(one), _) | (_, Some(one)) => format!("{one}\n"),
                (None, None) => continue,
            };
        }
        let would = if self.dry_run { "would be " } else { "" };
        out += &format!("{} {would}{}\n", format_count(self.resources.len(), "resource"), self.did);
        out.extend(self.layers.iter().map(EditedLayerState::line));
        out.extend(self.commands.iter().map(|command| format!("would run: {command}\n")));
        if let Some(id) = &self.undo {
            out += &format!("undo: suil infra surgery undo {id}\n");
        }
        out
    }

    fn to_plain_value(&self) -> PlainValue {
        let address =
            |address: &Option<TerraformAddress>| PlainValue::from(address.as_ref().map(TerraformAddress::to_string));
        let resource = |(from, to): &(Option<TerraformAddress>, Option<TerraformAddress>)| {
            PlainValue::from_iter([("from", address(from)), ("to", address(to))])
        };
        PlainValue::from_iter([
            ("dry_run", PlainValue::from(self.dry_run)),
            ("resources", self.resources.iter().map(resource).collect()),
            ("layers", self.layers.iter().map(EditedLayerState::to_plain_value).collect()),
            ("commands", self.commands.iter().map(PlainValue::from).collect()),
            ("undo", PlainValue::from(self.undo.as_deref())),
        ])
    }
}

impl EditedLayerState {
    pub fn new(client: &StateClient, serial: Option<u64>) -> EditedLayerState {
        EditedLayerState { layer: client.label(), serial, plan: None }
    }

    fn line(&self) -> String {
        let serial = self.serial.map_or("no state".to_owned(), |serial| format!("serial {serial}"));
        let plan = self.plan.as_ref().map(|plan| format!(", plan: {}", describe_forecast(plan))).unwrap_or_default();
        format!("{}: {serial}{plan}\n", self.layer)
    }

    fn to_plain_value(&self) -> PlainValue {
        let plan = self.plan.as_ref().map(|plan| {
            plan.counts().into_iter().map(|(name, count)| (name, PlainValue::from(count))).collect::<PlainValue>()
        });
        PlainValue::from_iter([
            ("layer", PlainValue::from(&self.layer)),
            ("serial", PlainValue::from(self.serial)),
            ("plan", PlainValue::from(plan)),
        ])
    }
}

/// Describes a plan in a few words.
fn describe_forecast(plan: &SpeculativePlan) -> String {
    let counts = plan.counts().into_iter().filter(|(_, count)| *count > 0);
    let words: Vec<String> = counts
        .map(|(word, count)| if word == "other" { format!("{count} other") } else { format!("{count} to {word}") })
        .collect();
    if words.is_empty() { "nothing to do".to_owned() } else { words.join(", ") }
}

/// Formats a Terraform command for the folder of a stack, to be typed at the root of the tree.
pub fn format_command(client: &StateClient, arguments: &[&str]) -> String {
    let relative = |path: &std::path::Path| path.strip_prefix(&client.root).unwrap_or(path).display().to_string();
    let folder = format!("-chdir={}", relative(&client.at.path));
    let program = client.tool.program.display().to_string();
    let words = [program.as_str(), folder.as_str()].into_iter().chain(arguments.iter().copied());
    let command = suil_base::core::shell::join(words);
    format!("{}{command}", client.at.format_variables())
}

/// Prints the problems of the plans after an edit, and returns the exit code. The states have already been changed.
pub fn report_plan_problems(problems: &[Problem], mask: &Mask) -> ui::ExitKind {
    if problems.is_empty() { ui::ExitKind::Done } else { ui::print_problems(problems, mask) }
}

//! Restores the states from before an edit.

use super::layer_target::{StateEditArgs, StateEditTree, StateOwner};
use super::state_edit_report::{EditedLayerState, StateEditReport, format_command};
use crate::commands::CliResult;
use crate::project::CliContext;
use crate::ui::{self, ExitKind, Paint, TextTable};
use suil_base::core::{PlainValue, Problem, Result, clock};
use suil_terraform::layer::StackLayer;
use suil_terraform::surgery::{
    StateClient, diff_states,
    state_edit_record::{self, StateEditRecord},
    undo,
};

/// Restore the states that a surgery changed
///
/// Without an id, undoes the last surgery, or the one that was interrupted. A state that has changed since then is not
/// restored.
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  suil infra surgery undo
  suil infra surgery undo --list")]
pub struct UndoStateEditOptions {
    /// The id of the surgery, or a prefix of it
    #[arg(value_name = "SURGERY", conflicts_with = "list")]
    id: Option<String>,
    /// List what can be undone
    #[arg(long)]
    list: bool,
    #[command(flatten)]
    change: StateEditArgs,
}

/// Restores the states that an edit changed. `id` is the id of the edit or its beginning; without it, suil takes the
/// last edit, or the interrupted one. With `list`, suil only prints the edits.
pub fn undo_state_edit(options: &UndoStateEditOptions, context: &CliContext) -> CliResult {
    let change = &options.change;
    let tree = StateEditTree::find(&change.common, !change.dry_run, context)?;
    let records = state_edit_record::list_records(&tree.root)?;
    if options.list {
        return print_records(&records, context);
    }
    let mut record = find_record(records, options.id.as_deref())?;
    record.acquire()?;
    let mut clients: Vec<StateClient> = Vec::new();
    for part in &record.manifest.layers {
        let owner = match StackLayer::find(&tree.root.join(&part.layer), &tree.render_context.options) {
            Ok(layer) => StateOwner::Layer(layer.into()),
            Err(problem) => tree.find_stack(&part.layer).map_err(|_| problem)?,
        };
        clients.push(tree.open(&owner)?);
    }
    let changes = undo::build_replacements(&record, &clients).map_err(|problems| {
        let help = format!("the backups are in `{}`", record.relative_path(&tree.root));
        problems
            .into_iter()
            .map(|problem| if problem.help.is_none() { problem.help(&help) } else { problem })
            .collect::<Vec<_>>()
    })?;
    let dry_run = change.dry_run;
    let mut report = StateEditReport { dry_run, did: "restored", ..StateEditReport::default() };
    let states: Vec<_> = changes.iter().filter_map(|c| Some((c.before.state.as_ref()?, &c.after))).collect();
    report.resources = diff_states(&states);
    for replacement in &changes {
        report.layers.push(EditedLayerState::new(replacement.client, Some(replacement.before.serial())));
    }
    if dry_run {
        report.commands = changes.iter().map(|change| format_command(change.client, &["state", "push", "-"])).collect();
    } else {
        if !changes.is_empty() {
            let done = tree.new_edit("undo", Some(&record.id)).push_states(&changes)?;
            for (told, serial) in report.layers.iter_mut().zip(done.serials) {
                told.serial = Some(serial);
            }
            report.undo = done.id;
        }
        state_edit_record::mark_undone(&tree.root, record)?;
    }
    if report.layers.is_empty() {
        report.layers = clients.iter().map(|client| EditedLayerState::new(client, None)).collect();
    }
    report.show(context)?;
    Ok(ExitKind::Done)
}

/// Finds the record that `id` names, or without it the interrupted or last one.
fn find_record(records: Vec<StateEditRecord>, id: Option<&str>) -> Result<StateEditRecord, Problem> {
    let listed = "`suil infra surgery undo --list` lists them";
    let open = |record: &&StateEditRecord| record.is_open() && record.manifest.undoes.is_none();
    let last = records.iter().rfind(|record| record.is_cut_off()).or_else(|| records.iter().rfind(open));
    let Some(id) = id.map(str::to_owned).or_else(|| last.map(choose_undo_id)) else {
        return Err(Problem::new("no surgery can be undone"));
    };
    let exact = records.iter().position(|record| record.id == id);
    let mut found: Vec<StateEditRecord> = match exact {
        Some(at) => records.into_iter().skip(at).take(1).collect(),
        None => records.into_iter().filter(|record| record.name().starts_with(&id)).collect(),
    };
    match (found.pop(), found.len()) {
        (Some(record), 0) => Ok(record),
        (Some(_), more) => Err(Problem::new(format!("`{id}` matches {} surgeries", more + 1)).help(listed)),
        (None, _) => Err(Problem::new(format!("surgery `{id}` does not exist")).help(listed)),
    }
}

/// Returns the id to undo for a record. An interrupted undo is repeated, not undone.
fn choose_undo_id(record: &StateEditRecord) -> String {
    record.manifest.undoes.as_ref().filter(|_| record.is_cut_off()).unwrap_or(&record.id).clone()
}

fn print_records(records: &[StateEditRecord], context: &CliContext) -> CliResult {
    let text = || {
        if records.is_empty() {
            return "no surgery is recorded\n".to_owned();
        }
        let mut table = TextTable::new(["id", "when", "what", "outcome", "layers"]);
        for record in records.iter().rev() {
            let when = clock::format_age(&record.manifest.started).unwrap_or_else(|| record.manifest.started.clone());
            let layers: Vec<&str> = record.manifest.layers.iter().map(|part| part.layer.as_str()).collect();
            let (what, outcome) = (record.manifest.surgery.clone(), record.outcome().to_owned());
            table.row([record.id.clone(), when, what, outcome, layers.join(", ")]);
        }
        table.render(ui::terminal_width(), Paint::ON)
    };
    let value = || {
        PlainValue::from_iter([("surgeries", records.iter().rev().map(record_to_plain_value).collect::<PlainValue>())])
    };
    ui::print_result(context.output, text, value)?;
    Ok(ExitKind::Done)
}

fn record_to_plain_value(record: &StateEditRecord) -> PlainValue {
    let manifest = &record.manifest;
    let layer = |part: &state_edit_record::StateEditLayer| {
        PlainValue::from_iter([
            ("layer", PlainValue::from(&part.layer)),
            ("step", PlainValue::from(part.step.word())),
            ("before", PlainValue::from(part.before.as_ref().map(|known| known.serial))),
            ("after", PlainValue::from(part.after.as_ref().map(|known| known.serial))),
        ])
    };
    PlainValue::from_iter([
        ("id", PlainValue::from(&record.id)),
        ("surgery", PlainValue::from(&manifest.surgery)),
        ("started", PlainValue::from(&manifest.started)),
        ("by", PlainValue::from(&manifest.by)),
        ("outcome", PlainValue::from(record.outcome())),
        ("layers", manifest.layers.iter().map(layer).collect()),
        ("undoes", PlainValue::from(manifest.undoes.as_deref())),
    ])
}

/// Warns of edits that were interrupted.
pub fn warn_interrupted_edits(tree: &StateEditTree) -> Result<(), Problem> {
    let cut = state_edit_record::list_records(&tree.root)?.into_iter().filter(StateEditRecord::is_cut_off);
    let told: Vec<Problem> = cut
        .map(|record| {
            let mut problem = Problem::warning(format!("surgery `{}` was interrupted", record.id));
            for part in &record.manifest.layers {
                let state = match part.step {
                    state_edit_record::StatePushStatus::Waiting => "unchanged",
                    state_edit_record::StatePushStatus::Pushing => "unknown: suil was about to change it",
                    state_edit_record::StatePushStatus::Pushed => "changed",
                    state_edit_record::StatePushStatus::TakenBack => "restored",
                };
                problem = problem.note(format!("the state of `{}` is {state}", part.layer));
            }
            problem.help(format!("`suil infra surgery undo {}` restores the changed states", choose_undo_id(&record)))
        })
        .collect();
    ui::print_warnings(&told, &tree.mask);
    Ok(())
}

//! Formats the affected stacks as a table.

use crate::ui::{Paint, TextTable};
use suil_base::core::plural::format_count;
use suil_terraform::graph::{AffectedReason, AffectedSet, RemovedStack};

/// Renders the affected stacks. `all` is the number of stacks, `against` the base of the comparison.
pub fn render_affected(
    affected: &AffectedSet,
    all: usize,
    against: &str,
    columns: Option<usize>,
    paint: Paint,
) -> String {
    let mut out = String::new();
    if affected.affected.is_empty() {
        out.push_str(&format!("no stacks affected{against}\n"));
    } else {
        let locked = affected.affected.iter().any(|one| one.locked_by.is_some());
        let mapped = affected.affected.iter().any(|one| one.environment != "default");
        let mut headings = vec!["WAVE", "STACK", "REASONS"];
        headings.extend(mapped.then_some("ENVIRONMENT"));
        headings.extend(locked.then_some("LOCKED BY"));
        let via = affected.affected.iter().any(|one| !one.via.is_empty());
        headings.extend(via.then_some("VIA"));
        let mut table = TextTable::new(headings);
        for one in &affected.affected {
            let reasons = one.reasons.iter().copied().map(AffectedReason::word).collect::<Vec<_>>().join(", ");
            let mut row = vec![one.wave.to_string(), one.key.clone(), reasons];
            row.extend(mapped.then(|| one.environment.clone()));
            row.extend(locked.then(|| one.locked_by.as_ref().map(|holder| holder.who.clone()).unwrap_or_default()));
            row.extend(via.then(|| one.via.join(", ")));
            table.row(row);
        }
        out.push_str(&table.render(columns, paint));
        let waves = match affected.waves.len() {
            0 => String::new(),
            waves => format!(" in {}", format_count(waves, "wave")),
        };
        out.push_str(&format!(
            "\n{} of {all} affected{waves}{against}\n",
            format_count(affected.affected.len(), "stack")
        ));
    }
    for one in &affected.removed {
        out.push_str(&render_removed_stack(one));
    }
    for one in &affected.loose {
        out.push_str(&format!(
            "not ordered: {} needs {}, but only through stacks that are not affected\n",
            one.from, one.to
        ));
    }
    out
}

/// Explains what has become of a stack that the old revision had, and where its state is.
fn render_removed_stack(removed: &RemovedStack) -> String {
    let place = |words: &str| removed.state.as_ref().map(|state| format!("; {words} {state}")).unwrap_or_default();
    let key = &removed.key;
    if let Some(now) = &removed.now {
        return format!("`{key}` is now `{now}`{}\n", place("its state is still in"));
    }
    if removed.in_tree {
        return format!("`{key}` is no longer a stack, but its code still exists{}\n", place("its state is in"));
    }
    let readers = match removed.read_by.as_slice() {
        [] => String::new(),
        readers => format!("; {} read{} it", readers.join(", "), if readers.len() == 1 { "s" } else { "" }),
    };
    format!("removed: {key}{}{readers}\n", place("its state may be left in"))
}

//! Asks the package tool of a node which other packages the installations of a plan bring, and which services its removals stop.

use crate::node::{NodeFailure, NodeSession};
use crate::plan::{ActionCode, Effect, NodePlan, Operation, PackageContents};
use std::collections::BTreeSet;
use std::time::Duration;

const LIMIT: Duration = Duration::from_secs(120);

/// Sets `further_packages` of the operations, as far as the tool can tell from the package lists that the node has.
pub(crate) async fn add_further_packages(session: &mut NodeSession, plan: &mut NodePlan) {
    let mut earlier = Vec::new();
    let mut named: BTreeSet<String> = BTreeSet::new();
    for Operation { change, further_packages, .. } in &mut plan.operations {
        // The node has no list of a new repository yet.
        if change.brings.iter().any(|effect| matches!(effect, Effect::Repository(_))) {
            return;
        }
        let ActionCode::Packages(transaction) = &change.action.code else { continue };
        named.extend(transaction.list_names().map(str::to_owned));
        if let Some(script) = transaction.to_preview_script(&earlier) {
            // If the connection is lost, the next step reports it.
            let Ok(output) = session.run("listing further packages", &script, LIMIT).await else { return };
            let names: BTreeSet<&str> = output.stdout.lines().collect();
            further_packages.extend(names.into_iter().map(str::to_owned).filter(|name| named.insert(name.clone())));
        }
        earlier.push(transaction);
    }
}

/// Sets `ending_units` of the operations.
pub(crate) async fn add_ending_units(session: &mut NodeSession, plan: &mut NodePlan) -> Result<(), NodeFailure> {
    for operation in &mut plan.operations {
        let ActionCode::Packages(transaction) = &operation.change.action.code else { continue };
        let Some(script) = transaction.to_units_script() else { continue };

        let output = session.run("listing the services of packages", &script, LIMIT).await?;
        let contents = PackageContents::parse(&output.stdout);
        operation.ending_units = contents.list_running_units().into_iter().map(|(unit, _)| unit.clone()).collect();
    }
    Ok(())
}

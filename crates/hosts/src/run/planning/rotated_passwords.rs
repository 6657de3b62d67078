//! Refuses a run that would lock a serving release out of its database while its successor is built or migrated.
//!
//! The database gets the new password first, and the application only at the switch. If the switch never comes, the site stays down.

use super::planned_run::fail_planned_node;
use crate::plan::NodePlan;
use crate::run::PlannedRun;
use std::collections::BTreeMap;
use suil_base::core::Problem;

impl PlannedRun {
    /// Refuses the nodes of both the database and the application, since either change alone would also lock the application out.
    pub async fn refuse_rotation_during_deploy(&mut self) {
        for (index, problem) in find_conflicts(&self.plan.nodes) {
            if let Some(((_, node), plan)) = self.nodes.get_mut(index).zip(self.plan.nodes.get_mut(index)) {
                fail_planned_node(node, plan, 0, vec![problem]).await;
            }
        }
    }
}

/// Returns a problem for the index of each node that is concerned.
fn find_conflicts(plans: &[NodePlan]) -> BTreeMap<usize, Problem> {
    let rotations =
        Vec::from_iter(plans.iter().enumerate().filter_map(|(index, plan)| Some((index, find_rotation(plan)?))));

    let mut conflicts = BTreeMap::new();
    for (application, plan) in plans.iter().enumerate() {
        let Some(deploy_position) = find_deploy_with_new_secret(plan) else { continue };

        for &(database, (position, password)) in &rotations {
            if database == application && position > deploy_position {
                continue;
            }

            let problem = Problem::new(format!(
                "{password} would stop working while the old release on `{}` still serves",
                plan.node
            ))
            .note("the application gets its new secrets only after the build and the migration")
            .help("apply the new password with the present version first, and then the new version");
            conflicts.entry(database).or_insert_with(|| problem.clone());
            conflicts.entry(application).or_insert(problem);
        }
    }
    conflicts
}

/// The position of the first operation that replaces a password in a database, and the name of that password.
fn find_rotation(plan: &NodePlan) -> Option<(usize, &str)> {
    plan.operations.iter().enumerate().find_map(|(position, operation)| {
        Some((position, operation.change.find_replaced_database_password()?.credential.as_str()))
    })
}

/// The position of the last build or migration after which its module replaces a secret in a file.
fn find_deploy_with_new_secret(plan: &NodePlan) -> Option<usize> {
    plan.operations.iter().enumerate().rposition(|(position, operation)| {
        let mut later = plan.operations.iter().skip(position).filter(|other| other.module == operation.module);
        (operation.change.is_build || operation.change.is_migration)
            && later.any(|other| !other.change.revokes.is_empty() && !other.change.replaces.is_empty())
    })
}

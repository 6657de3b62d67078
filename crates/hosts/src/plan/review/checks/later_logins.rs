//! Finds what could lock a later run out, although no login of this run would show it.

use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::rules::Rule;
use suil_base::core::Problem;

pub(super) fn check_login_user(input: &ReviewInput<'_>) -> Vec<Concern> {
    let Some(user) = &input.plan_evidence.missing_login_user else { return Vec::new() };

    let node = &input.plan.node;
    let what = format!("node `{node}` has no user `{user}`, and its data creates none, so the next run cannot log in");
    vec![Concern::new(Rule::MissingLoginUser, Problem::new(what).help(crate::plan::LOGIN_USER_HELP))]
}

pub(super) fn check_firewalls(input: &ReviewInput<'_>) -> Vec<Concern> {
    let mut concerns = Vec::new();
    for operation in &input.plan.operations {
        let Some(unit) = operation.find_firewall_enabled_without_start() else { continue };
        if !input.plan_evidence.stopped_firewalls.iter().any(|stopped| stopped == unit) {
            continue;
        }

        let problem = Problem::new(format!("the firewall `{unit}` will be enabled, but not started"))
            .note("its rules will be loaded at the next boot without a test, and could shut suil out")
            .help("set `running = True`: then suil tests a login, and undoes the change if that fails");
        let problem = Problem { place: operation.place, ..input.name_node(problem) };
        concerns.push(Concern::new(Rule::UntestedFirewall, problem));
    }
    concerns
}

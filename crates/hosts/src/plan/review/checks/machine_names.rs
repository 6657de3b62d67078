//! Finds machines that have several names.

use crate::plan::review::Concern;
use crate::plan::review::evidence::{
    MachineAddress, NodeEvidence, PlanPurpose, ReviewInput, RunReviewInput, SharedMachine, UnclearName,
};
use crate::rules::Rule;
use suil_base::core::{Problem, ProblemSubject, problem::ProblemKind};

/// Judges the other names in the machine's list.
pub(super) fn check_names(input: &ReviewInput<'_>) -> Vec<Concern> {
    let mut concerns = Vec::new();
    for UnclearName { name, reason } in &input.node_evidence.unclear_names {
        let problem = Problem::new(format!("this machine was also configured as `{name}`"))
            .note(format!("suil leaves those resources alone, because {reason}"))
            .help(format!(
                "if the machine was renamed or cloned, add `earlier_names: [{name}]` to `deployment`; otherwise add `shares_machine: yes`"
            ));
        concerns.push(Concern::new(Rule::UnclearName, input.name_node(problem)));
    }

    concerns.extend(check_second_name(input.node_evidence));
    concerns
}

pub(super) fn check_second_name(evidence: &NodeEvidence) -> Option<Concern> {
    evidence.second_name.as_ref().map(|addresses| report_shared_machine(Rule::SharedMachine, addresses))
}

pub(super) fn check_shared_machines(input: &RunReviewInput<'_>) -> Vec<(usize, Concern)> {
    let mut concerns = Vec::new();
    for SharedMachine { positions: [first, second], addresses, has_one_address } in input.shared_machines {
        if input.purpose != PlanPurpose::Command {
            // suil cannot tell which of the addresses is wrong.
            let concern = report_shared_machine(Rule::SharedMachine, addresses);
            concerns.extend([(*first, concern.clone()), (*second, concern)]);
        } else if !has_one_address {
            // For a command, the same address twice is taken as intended.
            concerns.push((*second, report_shared_machine(Rule::SharedMachineOfCommand, addresses)));
        }
    }
    concerns
}

fn report_shared_machine(rule: Rule, [first, second]: &[MachineAddress; 2]) -> Concern {
    let describe = |MachineAddress { node, address, .. }: &MachineAddress| format!("`{node}` connects to {address}");
    let problem = Problem::new(format!("nodes `{}` and `{}` are the same machine", first.node, second.node))
        .kind(ProblemKind::Refused)
        .about([ProblemSubject::Name(first.node.clone())])
        .note(format!("{}, and {}", describe(first), describe(second)))
        .note("that machine gets the changes and the secrets of both")
        .help("check `ssh_host` of both nodes, DNS, and `HostName` in your ssh configuration; if this is intended, add `shares_machine: yes` to `deployment`");

    Concern::new(rule, Problem { place: second.place, ..problem }).about(&first.node)
}

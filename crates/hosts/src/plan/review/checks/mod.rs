//! The checks. Each is a pure function that returns concerns. Messages appear in the order of the lists below.

mod accidental_rights;
mod contested_resources;
mod damaged_memory;
mod draft_overlaps;
mod earlier_runs;
mod edited_checkouts;
mod garbled_secrets;
mod lasting_differences;
mod later_logins;
mod left_behind;
mod lost_modules;
mod machine_names;
mod missing_records;
mod missing_reloads;
mod module_messages;
mod moved_nodes;
mod needs_cycle;
mod newer_work;
mod node_holds;
mod obstacles;
mod readable_secrets;
mod rotated_passwords;
mod scripts;
mod shared_steps;
mod staying_lines;
mod stopped_listeners;
mod stopped_services;
mod takeovers;
mod unknown_facts;
mod unknown_packages;
mod unreplaced_variables;
mod unselected_modules;
mod unsure_data;

pub use obstacles::list_obstacle_scripts;

use super::Concern;
use super::evidence::{NodeEvidence, ReviewInput, RunReviewInput};

pub(super) const PLAN_CHECKS: &[fn(&ReviewInput<'_>) -> Vec<Concern>] = &[
    module_messages::check_todos,
    unreplaced_variables::check_texts,
    scripts::check_line_ends,
    scripts::check_bash_tests,
    scripts::check_written_files,
    obstacles::check_obstacles,
    unknown_packages::check_names,
    unknown_facts::check_collectors,
    needs_cycle::check_cycle,
    rotated_passwords::check_login_until_switch,
    module_messages::check_resources,
    missing_records::check_list_tool,
    left_behind::check_commands,
    left_behind::check_settings,
    missing_reloads::check_restarts,
    missing_reloads::check_bare_services,
    missing_reloads::check_stateless_services,
    readable_secrets::check_secrets,
    garbled_secrets::check_environment_files,
    garbled_secrets::check_cron_jobs,
    staying_lines::check_lines,
    module_messages::check_code,
    edited_checkouts::check_checkouts,
    lasting_differences::check_differences,
    shared_steps::check_shards,
    damaged_memory::check_triggers,
    unknown_facts::check_layers,
    missing_records::check_facts_folder,
    earlier_runs::check_lock,
    node_holds::check_hold,
    machine_names::check_names,
    damaged_memory::check_list,
    left_behind::check_drafts,
    stopped_listeners::check_triggered_services,
    unsure_data::check_lost_layers,
    unsure_data::check_revocations,
    unsure_data::check_grown_lookups,
    unselected_modules::check_removals,
    unselected_modules::check_listeners,
    left_behind::check_staying_rights,
    left_behind::check_old_rights,
    earlier_runs::check_finished_work,
    accidental_rights::check_new_users,
    accidental_rights::check_numbers,
    later_logins::check_login_user,
    later_logins::check_firewalls,
    lost_modules::check_makeup,
    moved_nodes::check_environment,
    newer_work::check_history,
    newer_work::check_undos,
    contested_resources::check_neighbours,
    draft_overlaps::check_drafts,
    draft_overlaps::check_foreign_states,
    takeovers::check_takeovers,
    stopped_services::check_stops,
    earlier_runs::check_interruption,
    damaged_memory::check_unproven_runs,
    missing_records::check_journal_room,
];

/// Each concern comes with the position of the plan that it is about.
type RunCheck = fn(&RunReviewInput<'_>) -> Vec<(usize, Concern)>;

pub(super) const RUN_CHECKS: &[RunCheck] = &[machine_names::check_shared_machines, rotated_passwords::check_rotation];

/// Checks that suil has reached the right machine. This needs no plan, and [`check_plan`] repeats it.
pub fn check_machine(evidence: &NodeEvidence) -> Vec<Concern> {
    Vec::from_iter(machine_names::check_second_name(evidence))
}

pub fn check_plan(input: &ReviewInput<'_>) -> Vec<Concern> {
    PLAN_CHECKS.iter().flat_map(|check| check(input)).collect()
}

pub fn check_run(input: &RunReviewInput<'_>) -> Vec<(usize, Concern)> {
    RUN_CHECKS.iter().flat_map(|check| check(input)).collect()
}

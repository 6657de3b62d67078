//! Plans, applies and destroys stacks, each one when its dependencies are done.
//!
//! Input: stacks, their order, a store. Output: plan files, states of runs and stacks, problems. Never prints, and
//! applies a new plan only after comparing it with the approved one.
//!
//! Begin at `stack_step`, which plans or applies one stack, and at `rules`, which decides about a run. `stack_run` joins the
//! two, and records the results. `state_identity` decides whether a stack without a state is new, and `second_plan`
//! whether a plan that nobody has seen may be applied. `review_plans` compares a stack with its last apply.

mod apply;
mod apply_log;
mod approved_plan;
mod beaten_values;
mod changed_dependencies;
mod ciphertext_check;
pub mod drift;
mod edited_files;
mod failed_checks;
mod file_watch;
mod folder_overlay;
mod former_secrets;
mod init;
mod input_files;
mod left_behind;
mod lost_inputs;
mod managed_resources;
mod newer_work;
mod ordered_stacks;
mod outdated_destroy;
mod plan;
mod plan_bundle;
pub mod plan_files;
mod plan_json;
mod plan_summary;
mod planned_reads;
mod plugin_cache;
mod prepare_folder;
mod provisional_plan;
mod public_outputs;
mod remote_outputs;
mod removal_check;
mod restore_removed;
mod resume;
mod review_plans;
pub mod rules;
mod run_locks;
pub mod schedule;
pub mod second_plan;
mod secret_redactor;
mod secret_variables;
mod shared_states;
mod stack_environment;
mod stack_hook;
mod stack_inputs;
mod stack_run;
mod stack_status;
mod stack_step;
mod state_identity;
mod state_secrets;
mod state_version;
mod terraform_session;
mod terraform_stack;
mod tree_checkout;
mod tree_overlay;
mod unread_variables;
mod unsaved_state;
mod user_commands;
mod written_files;

pub use approved_plan::{ApprovedPlan, ApprovedPlans, PlanHistory};
pub use left_behind::{
    LeftBehindReason, LeftBehindStack, list_unapplied_stacks, list_undestroyed_stacks, list_unfinished_stacks,
    list_unseen_removals,
};
pub use newer_work::FetchedMain;
pub use ordered_stacks::{OrderedStacks, SelectedStack, dependency_cycle_problem, unknown_stack_problem};
pub use plan_bundle::{read_plan_bundle, write_plan_bundle};
pub use plan_files::{PlanFiles, PlanMetadata};
pub use plan_summary::PlanSummary;
pub use plugin_cache::PluginCache;
pub use removal_check::{RemovalCheck, check_removal, check_returned};
pub use restore_removed::{RestoredStacks, find_last_commit, list_removed, restore_removed};
pub use resume::{adopt_run, check_approval};
pub use secret_redactor::SecretRedactor;
pub use secret_variables::StackSecrets;
pub use stack_environment::{JobFacts, LayerRenderer, StackEnvironment, StateLockTimeout};
pub use stack_run::{RunInfo, RunInputs, StackRun};
pub use stack_status::{NewPlan, RunObserver, StackStatus};
pub use stack_step::StackPlan;
pub use state_identity::{MovedState, RevisionGraphs, StateHistory};
pub use terraform_session::{TerraformFailure, TerraformPlan, TerraformSession};
pub use terraform_stack::{TerraformPurpose, TerraformStack};
pub use unsaved_state::describe_discarding;
pub use user_commands::StateAccess;

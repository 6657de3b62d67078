//! `suil infra` and its subcommands.

pub mod graph;
mod init;
mod job;
mod runs;
mod surgery;
pub mod terraform;
mod version;

use super::lazy_args::LazyArgs;
use crate::commands::CliResult;
use crate::commands::infra::{
    apply_stacks, check_stack_drift, decrypt_envelope, destroy_stacks, diff_layers, encrypt_envelope, explain_stack,
    generate_key_files, lint_layers, list_affected_stacks, list_audit_entries, list_stack_locks, list_versions,
    move_stack_state, plan_stacks, print_stack_outputs, record_stack_check, rekey_layers, render_current_layer,
    render_layers, resume_stack_run, unlock_stacks, validate_stack_tree,
};
use crate::project::CliContext;

/// Plan, apply and inspect Terraform or OpenTofu stacks
#[derive(clap::Args, Debug)]
#[command(disable_help_subcommand = true)]
pub struct Args {
    #[command(subcommand)]
    command: InfraCommand,
}

// The help lists the commands in this order, under the headings of `help_groups.rs`.
#[derive(clap::Subcommand, Debug)]
enum InfraCommand {
    Plan(LazyArgs<plan_stacks::PlanStacksOptions>),
    Apply(LazyArgs<apply_stacks::ApplyStacksOptions>),
    Destroy(LazyArgs<destroy_stacks::DestroyStacksOptions>),
    Resume(LazyArgs<resume_stack_run::ResumeStackRunOptions>),
    Drift(LazyArgs<check_stack_drift::CheckDriftOptions>),
    Output(LazyArgs<print_stack_outputs::StackOutputOptions>),
    Terraform(LazyArgs<terraform::Args>),
    Init(LazyArgs<init::Args>),
    Validate(LazyArgs<validate_stack_tree::ValidateStackTreeOptions>),
    Graph(LazyArgs<graph::Args>),
    Affected(LazyArgs<list_affected_stacks::ListAffectedStacksOptions>),
    Why(LazyArgs<explain_stack::ExplainStackOptions>),
    Versions(LazyArgs<list_versions::ListVersionsOptions>),
    Runs(LazyArgs<runs::Args>),
    Locks(LazyArgs<list_stack_locks::ListStackLocksOptions>),
    Unlock(LazyArgs<unlock_stacks::UnlockStacksOptions>),
    Audit(LazyArgs<list_audit_entries::ListAuditEntriesOptions>),
    Surgery(LazyArgs<surgery::Args>),
    MoveState(LazyArgs<move_stack_state::MoveStackStateOptions>),
    Render(LazyArgs<render_layers::RenderLayersOptions>),
    #[command(hide = true)]
    Preinit(LazyArgs<render_current_layer::RenderWithoutInitOptions>),
    #[command(hide = true)]
    Version(LazyArgs<version::Args>),
    Diff(LazyArgs<diff_layers::DiffLayersOptions>),
    Lint(LazyArgs<lint_layers::LintLayersOptions>),
    Genkey(LazyArgs<generate_key_files::GenerateKeyFilesOptions>),
    Encrypt(LazyArgs<encrypt_envelope::EncryptEnvelopeOptions>),
    Decrypt(LazyArgs<decrypt_envelope::DecryptEnvelopeOptions>),
    Rekey(LazyArgs<rekey_layers::RekeyLayersOptions>),
    Check(LazyArgs<record_stack_check::RecordCheckOptions>),
    Job(LazyArgs<job::Args>),
}

pub fn run(args: Args, context: &CliContext) -> CliResult {
    match args.command {
        InfraCommand::Render(LazyArgs(args)) => render_layers::render_layers(&args, context),
        InfraCommand::Preinit(_) => render_current_layer::render_without_init(context),
        InfraCommand::Version(LazyArgs(args)) => version::run(args),
        InfraCommand::Terraform(LazyArgs(args)) => terraform::run(args, context),
        InfraCommand::Diff(LazyArgs(args)) => diff_layers::diff_layers(&args, context),
        InfraCommand::Lint(LazyArgs(args)) => lint_layers::lint_layers(&args, context),
        InfraCommand::Plan(LazyArgs(args)) => plan_stacks::plan_stacks(&args, context).map(|result| result.exit),
        InfraCommand::Apply(LazyArgs(args)) => apply_stacks::apply_stacks(&args, context).map(|result| result.exit),
        InfraCommand::Destroy(LazyArgs(args)) => destroy_stacks::destroy_stacks(&args, context),
        InfraCommand::Resume(LazyArgs(args)) => resume_stack_run::resume_stack_run(&args, context),
        InfraCommand::Check(LazyArgs(args)) => record_stack_check::record_stack_check(&args, context),
        InfraCommand::Drift(LazyArgs(args)) => {
            check_stack_drift::check_stack_drift(args, context).map(|(exit, _)| exit)
        }
        InfraCommand::Output(LazyArgs(args)) => print_stack_outputs::print_stack_outputs(args, context),
        InfraCommand::Job(LazyArgs(args)) => job::run(args, context),
        InfraCommand::Versions(LazyArgs(args)) => list_versions::list_versions(&args, context),
        InfraCommand::Encrypt(LazyArgs(args)) => encrypt_envelope::encrypt_envelope(args, context),
        InfraCommand::Decrypt(LazyArgs(args)) => decrypt_envelope::decrypt_envelope(args, context),
        InfraCommand::Genkey(LazyArgs(args)) => generate_key_files::generate_key_files(&args, context),
        InfraCommand::Rekey(LazyArgs(args)) => rekey_layers::rekey_layers(&args, context),
        InfraCommand::Runs(LazyArgs(args)) => runs::run(args, context),
        InfraCommand::Locks(LazyArgs(args)) => list_stack_locks::list_stack_locks(&args, context),
        InfraCommand::Unlock(LazyArgs(args)) => unlock_stacks::unlock_stacks(&args, context),
        InfraCommand::Audit(LazyArgs(args)) => list_audit_entries::list_audit_entries(&args, context),
        InfraCommand::Surgery(LazyArgs(args)) => surgery::run(args, context),
        InfraCommand::MoveState(LazyArgs(args)) => move_stack_state::move_stack_state(&args, context),
        InfraCommand::Init(LazyArgs(args)) => init::run(args, context),
        InfraCommand::Graph(LazyArgs(args)) => graph::run(args, context),
        InfraCommand::Affected(LazyArgs(args)) => list_affected_stacks::list_affected_stacks(&args, context),
        InfraCommand::Why(LazyArgs(args)) => explain_stack::explain_stack(&args, context),
        InfraCommand::Validate(LazyArgs(args)) => validate_stack_tree::validate_stack_tree(&args, context),
    }
}

/// Returns the graph of a tree for shell completion, or `None` if the tree cannot be read.
pub fn find_graph(
    root: Option<std::path::PathBuf>,
    workspace: Option<std::path::PathBuf>,
) -> Option<suil_terraform::graph::Graph> {
    let context = CliContext { workspace, output: crate::ui::OutputFormat::Text, login_user: None, reason: None };
    let place = crate::project::stacks::stack_tree::StackTreeArgs { repo_root: root, repo: None };
    crate::project::stacks::stack_tree::open(&place, None, &context).ok().map(|(tree, _)| tree.graph)
}

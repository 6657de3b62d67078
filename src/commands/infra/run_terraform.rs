//! Runs a Terraform command of the user for a stack or a layer.

use super::layer_selection;
use super::render_current_layer::{CurrentLayer, render_current_layer};
use super::render_layers::{TerraformInitPolicy, init_layer, user_folder};
use crate::commands::CliResult;
use crate::project::CliContext;
use crate::project::stacks::layer_options;
use crate::project::stacks::stack_context::StackContext;
use crate::project::stacks::stack_discovery::require_stacks;
use crate::project::stacks::stack_lock::StackLock;
use crate::project::stacks::stack_selection::StackSelection;
use crate::project::stacks::stack_tree::{self, StackTreeArgs};
use crate::project::stop_signals::listen_for_stop_signals;
use crate::ui::{self, ExitKind};
use std::ffi::OsString;
use std::process::ExitStatus;
use suil_base::core::{Cancellation, Mask, Problem, Problems, plural::format_count, problem::ProblemKind};
use suil_terraform::driver::{find_command, to_exit_code};
use suil_terraform::layer::{LayerSettingsReader, RenderedLayer};
use suil_terraform::stacks::{StateAccess, TerraformStack};

#[derive(clap::Args, Debug)]
pub struct RunTerraformOptions {
    /// Run it for this stack, instance or layer [default: the layer or stack in the current folder]
    #[arg(long, value_name = "KEY")]
    stack: Option<String>,
    /// Run it for each of these stacks, one after the other: by key, folder or pattern
    #[arg(long, value_name = "STACK", value_delimiter = ',', conflicts_with_all = ["stack", "new_state", "allow_outside"])]
    stacks: Vec<String>,
    /// Run it for every stack of the tree
    #[arg(long, conflicts_with_all = ["stack", "stacks", "new_state", "allow_outside"])]
    all: bool,
    /// Leave these stacks out
    #[arg(long, value_name = "STACK", value_delimiter = ',', conflicts_with = "stack")]
    exclude_stacks: Vec<String>,
    /// Run `terraform init` first; `auto` runs it only if it is needed
    #[arg(long, value_enum, value_name = "WHEN", default_value = "auto")]
    init: TerraformInitPolicy,
    /// Let the stack start with an empty state, although it had a state before
    #[arg(long)]
    new_state: bool,
    /// Let the templates of the layer in the current folder read files outside the tree
    #[arg(long, conflicts_with = "stack")]
    allow_outside: bool,
    #[command(flatten)]
    tree: StackTreeArgs,
}

/// Runs Terraform for the named stack, or for the layer or stack in the current folder.
pub fn run_terraform(arguments: &[OsString], options: &RunTerraformOptions, context: &CliContext) -> CliResult {
    if options.all || !options.stacks.is_empty() || !options.exclude_stacks.is_empty() {
        return run_for_selection(arguments, options, context);
    }

    let is_in_stack = || {
        Ok::<_, Problems>(layer_selection::is_plain_stack(
            &layer_options::find_current_folder()?,
            &layer_options::read(false)?,
        ))
    };
    match &options.stack {
        Some(word) => run_for_stack(word, arguments, options, context),
        None if is_in_stack()? => run_for_stack(".", arguments, options, context),
        None => run_for_current_layer(arguments, options.init, options.allow_outside, context),
    }
}

fn open_tree(options: &RunTerraformOptions, context: &CliContext) -> Result<StackContext, Problems> {
    let (tree, _) = stack_tree::open(&options.tree, None, context)?;
    StackContext::within_run(tree, Mask::for_output(), Cancellation::default(), context)
}

fn run_for_stack(word: &str, arguments: &[OsString], options: &RunTerraformOptions, context: &CliContext) -> CliResult {
    let mut stack_context = open_tree(options, context)?;
    stack_context.environment.plan_options.new_state = options.new_state;
    run_in_stack(&stack_context, &stack_context.find_stack(word)?, arguments, options)
}

/// Runs Terraform in each selected stack, also after one has failed.
fn run_for_selection(arguments: &[OsString], options: &RunTerraformOptions, context: &CliContext) -> CliResult {
    let command = find_command(arguments).0;
    if matches!(StateAccess::of(arguments), StateAccess::Edit | StateAccess::Create) {
        return Err(Problem::usage(format!("`terraform {command}` may change a state, so it runs for only one stack"))
            .help("name the stack with `--stack`; `suil infra apply` and `suil infra destroy` take several")
            .into());
    }

    let (stacks, exclude_stacks) = (options.stacks.clone(), options.exclude_stacks.clone());
    let selection = StackSelection { all: options.all, stacks, exclude_stacks, ..StackSelection::default() };
    if selection.is_empty() {
        return Err(Problem::usage("no stack is selected").help("add `--all` or `--stacks`").into());
    }

    let stack_context = open_tree(options, context)?;
    require_stacks(&stack_context.graph)?;
    let stacks = stack_context.select_stacks(&selection, false)?.units;
    let cancellation = &stack_context.environment.cancellation;
    listen_for_stop_signals(cancellation, || ());

    let mut failed = Vec::new();
    for stack in &stacks {
        ui::print_stderr(&format!("== {}\n", stack.key()));
        let exit = run_in_stack(&stack_context, stack, arguments, options)
            .unwrap_or_else(|problems| ui::print_problems(&problems, &stack_context.mask));
        if cancellation.is_requested() {
            return Err(Problem::new("interrupted").kind(ProblemKind::Interrupted).into());
        }
        failed.extend((exit != ExitKind::Done).then(|| format!("`{}`", stack.key())));
    }

    if failed.is_empty() {
        return Ok(ExitKind::Done);
    }
    let what = format!("`terraform {command}` failed in {} of {}", failed.len(), format_count(stacks.len(), "stack"));
    Err(failed.into_iter().fold(Problem::new(what), Problem::note).into())
}

/// Runs Terraform with the settings of a stack. A command that may change the state holds the lock of the stack.
fn run_in_stack(
    stack_context: &StackContext,
    stack: &TerraformStack,
    arguments: &[OsString],
    options: &RunTerraformOptions,
) -> CliResult {
    let (command, _) = find_command(arguments);
    let is_destroy_flag =
        |word: &OsString| matches!(word.to_string_lossy().trim_start_matches('-'), "destroy" | "destroy=true");
    if command == "destroy" || command == "apply" && arguments.iter().any(is_destroy_flag) {
        stack.check_may_be_destroyed()?;
    }

    // Further arguments may be secret.
    let reason = format!("suil infra terraform {command}");
    let _lock = StateAccess::of(arguments)
        .needs_lock()
        .then(|| StackLock::take(stack_context, stack.key(), &reason))
        .transpose()?;
    if options.init == TerraformInitPolicy::Always {
        stack.forget_init();
    }
    let initialises = options.init != TerraformInitPolicy::Never;
    let ended = stack_context
        .with_session(stack, |session| session.run_user_command(&*stack_context.store, arguments, initialises));
    Ok(ended.map_or_else(|problem| ui::print_problems(&[problem], &stack_context.mask), to_exit_kind))
}

/// Renders the layer of the current folder and replaces this process with Terraform.
fn run_for_current_layer(
    arguments: &[OsString],
    init: TerraformInitPolicy,
    allow_outside: bool,
    context: &CliContext,
) -> CliResult {
    let CurrentLayer { rendered, tool, settings, mask } = match render_current_layer(allow_outside, true, context)? {
        Ok(here) => here,
        Err(exit) => return Ok(exit),
    };
    let RenderedLayer { layer, refused, .. } = rendered;
    if init.requires_init(&layer) && (init == TerraformInitPolicy::Always || needs_init(arguments)) {
        let at = user_folder(&settings, &layer, "init")?;
        let (exit, problems) = init_layer(&tool, &layer, refused, || tool.run_to_stderr(&at, &["init"]));
        if exit != ExitKind::Done {
            // Terraform has printed its own error. Its exit code is kept.
            let failed = ui::print_problems(&problems, &mask);
            return Ok(if exit == ExitKind::Failed { failed } else { exit });
        }
    } else {
        let refused: Problems = refused.into_iter().map(|problem| problem.kind(ProblemKind::Warning)).collect();
        ui::print_warnings(&refused, &mask);
    }
    let at = match find_command(arguments).0 {
        "" | "version" | "fmt" => user_folder(&LayerSettingsReader::default(), &layer, "")?,
        command => user_folder(&settings, &layer, command)?,
    };
    Ok(to_exit_kind(tool.exec(&at, arguments)?))
}

fn to_exit_kind(status: ExitStatus) -> ExitKind {
    if status.success() { ExitKind::Done } else { ExitKind::Other(to_exit_code(status)) }
}

/// Returns false for `init` itself and for commands that work in a folder without `terraform init`.
fn needs_init(arguments: &[OsString]) -> bool {
    let is_help = |word: &OsString| ["-help", "--help", "-h", "-version", "--version", "-v"].iter().any(|w| word == w);
    !["", "init", "version", "fmt"].contains(&find_command(arguments).0) && !arguments.iter().any(is_help)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(line: &str) -> Vec<OsString> {
        line.split(' ').map(OsString::from).collect()
    }

    #[test]
    fn only_what_works_in_a_folder_that_was_initialised_initialises_it() {
        for (line, due) in [
            ("plan -out=x", true),
            ("-no-color plan", true),
            ("init -upgrade", false),
            ("plan -help", false),
            ("-version", false),
            ("version -json", false),
            ("fmt", false),
        ] {
            assert_eq!(needs_init(&words(line)), due, "{line}");
        }
        assert!(!needs_init(&[]));
    }
}

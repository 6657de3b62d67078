//! Records the result of a check of a planned stack.

use crate::commands::CliResult;
use crate::project::stacks::stack_context::to_graph_key;
use crate::project::stacks::stack_settings::read_variable_or_alias;
use crate::project::stacks::stack_tree::{self, StackTreeArgs};
use crate::project::stacks::tree_root;
use crate::project::{CliContext, invocation, settings};
use crate::ui::{self, ExitKind};
use std::path::PathBuf;
use suil_base::core::{Mask, PlainValue, Problem, Problems, clock, file};
use suil_terraform::stacks::SecretRedactor;
use suil_terraform::store::{StackCheck, StackCheckState, StackRunFilter, Store};

/// Record the result of a policy check for a planned stack
#[derive(clap::Args, Debug)]
#[command(after_help = "\
A failed check prevents the stack from being applied. Call this command from a hook such as \
`infra/hooks/post-plan.sh`, or from a pipeline. A new result replaces the previous result of the same check.

Example:
  suil infra check --stack stacks/prod/vpc --name tflint --status pass")]
pub struct RecordCheckOptions {
    /// The stack
    #[arg(long, value_name = "STACK")]
    stack: String,
    /// The name of the check: letters, digits, `.`, `_` and `-`
    #[arg(long, value_name = "NAME")]
    name: String,
    /// The result; `warn` does not prevent an apply
    #[arg(long, value_enum, value_name = "STATUS")]
    status: CheckStatusArg,
    /// A summary in one line, at most 4 KB
    #[arg(long, value_name = "TEXT", default_value = "")]
    summary: String,
    /// A file with details, at most 64 KB
    #[arg(long, value_name = "FILE")]
    details_file: Option<PathBuf>,
    /// The address of a page with more details
    #[arg(long, value_name = "URL")]
    details_url: Option<String>,
    /// The run in which the stack was planned [default: SUIL_RUN_ID, else the newest that planned it]
    #[arg(long, value_name = "RUN")]
    run: Option<String>,
    #[command(flatten)]
    tree: StackTreeArgs,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
enum CheckStatusArg {
    Pass,
    Warn,
    Fail,
}

/// The largest summary, in bytes.
const SUMMARY: usize = 4 * 1024;
/// The largest details file, in bytes.
const DETAILS: usize = 64 * 1024;

/// Records the result of a check. A stack whose check failed is not applied.
pub fn record_stack_check(options: &RecordCheckOptions, context: &CliContext) -> CliResult {
    let details = check_options(options)?;
    let (root, repo) = stack_tree::find_root_and_repo(&options.tree, context)?;
    let store = tree_root::open_store(&root, context)?;
    let key = &to_graph_key(&options.stack);
    let run = find_checked_run(&*store, &repo, key, options.run.clone().or_else(|| read_variable_or_alias("RUN_ID")))?;
    let redactor = SecretRedactor::new(Mask::new());
    let environment = settings::read_environment();
    redactor.add_environment(environment.iter().map(|(name, value)| (name.as_str(), value.as_str())));
    let check = StackCheck {
        run: run.clone(),
        stack: key.clone(),
        name: options.name.clone(),
        state: match options.status {
            CheckStatusArg::Pass => StackCheckState::Pass,
            CheckStatusArg::Warn => StackCheckState::Warn,
            CheckStatusArg::Fail => StackCheckState::Fail,
        },
        summary: redactor.redact_text(&options.summary),
        details: redactor.redact_text(&details),
        url: options.details_url.clone(),
        who: invocation::format_user_at_host(),
        at: clock::now(),
    };
    store.put_check(&check)?;
    let value = || {
        PlainValue::from_iter([
            ("run", PlainValue::from(run.as_str())),
            ("stack", PlainValue::from(key.as_str())),
            ("name", PlainValue::from(check.name.as_str())),
            ("status", PlainValue::from(check.state.word())),
        ])
    };
    ui::print_result(context.output, || format!("check {} of {key}: {}\n", check.name, check.state), value)?;
    Ok(ExitKind::Done)
}

/// Checks the name, the texts and the address of a check. Returns the text of the details file.
fn check_options(options: &RecordCheckOptions) -> Result<String, Problems> {
    let mut problems = Problems::new();
    let usual = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
    if options.name.is_empty() || options.name.len() > 64 || !options.name.chars().all(usual) {
        problems.push(
            Problem::usage(format!("`{}` is not a valid name for a check", options.name))
                .expected("expected 1 to 64 letters, digits, `.`, `_` and `-`"),
        );
    }
    if ["resolve", "plan", "apply"].contains(&options.name.as_str()) {
        problems.push(
            Problem::usage(format!("`{}` is reserved for a step of suil", options.name))
                .expected("expected another name"),
        );
    }
    if let Some(url) = options.details_url.as_deref().filter(|url| !is_web_url(url)) {
        problems.push(
            Problem::usage(format!("`{url}` is not the address of a web page"))
                .expected("expected an address that starts with `https://` or `http://`"),
        );
    }
    if options.summary.len() > SUMMARY {
        problems.push(Problem::usage("the summary is longer than 4 KB").help("put the rest into `--details-file`"));
    }
    let details = match &options.details_file {
        Some(path) => match file::read_text_or_pipe(path) {
            Ok(text) if text.len() > DETAILS => {
                problems.push(Problem::usage(format!("`{}` is longer than 64 KB", path.display())));
                String::new()
            }
            Ok(text) => text,
            Err(e) => {
                problems.push(Problem::io("read", path, &e));
                String::new()
            }
        },
        None => String::new(),
    };
    if problems.is_empty() { Ok(details) } else { Err(problems) }
}

/// Returns true for an address that a browser may open. The address becomes a link on a page.
fn is_web_url(url: &str) -> bool {
    let head = |scheme: &str| url.get(..scheme.len()).is_some_and(|head| head.eq_ignore_ascii_case(scheme));
    (head("https://") || head("http://")) && !url.contains(|c: char| c.is_control() || c.is_whitespace())
}

/// Returns the id of the run that the check belongs to.
fn find_checked_run(store: &dyn Store, repo: &str, key: &str, named: Option<String>) -> Result<String, Problem> {
    if let Some(named) = named {
        let run = store.run(&named)?.ok_or_else(|| {
            Problem::usage(format!("run `{named}` does not exist")).help("`suil infra runs` lists all runs")
        })?;
        return match store.stacks(&run.id)?.iter().any(|row| row.stack == key) {
            true => Ok(run.id),
            false => Err(Problem::usage(format!("run `{named}` has no stack `{key}`"))),
        };
    }
    let filter = StackRunFilter {
        repo: Some(repo.to_owned()),
        stack: Some(key.to_owned()),
        limit: Some(1),
        ..StackRunFilter::default()
    };
    let newest = store.runs(&filter)?.into_iter().next();
    newest.map(|run| run.id).ok_or_else(|| {
        Problem::new(format!("stack `{key}` was never planned"))
            .help(format!("run `suil infra plan --stacks {key}` first"))
    })
}

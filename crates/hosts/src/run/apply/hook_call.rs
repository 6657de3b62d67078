//! Runs the hooks of a batch on the control machine.

use super::plan_inputs::PlanInputs;
use crate::catalogue::BatchHook;
use crate::node::{CommandResult, LocalCommand};
use crate::plan::HookGroup;
use crate::run::HostRunner;
use crate::run::node_outcome::{NodeHealth, NodeOutcome};
use crate::run::observer::HostRunEvent;
use std::collections::BTreeMap;
use std::path::Path;
use suil_base::core::{PlainValue, Problem};

/// One call of a hook, for the nodes of one batch.
pub(crate) struct HookCall<'a> {
    /// `before_batch` or `after_batch`.
    pub name: &'static str,
    pub hook: &'a BatchHook,
    pub group: &'a HookGroup<'a>,
    /// The address of each node.
    pub hosts: &'a BTreeMap<String, String>,
    /// Counts from 1.
    pub batch: usize,
    pub batches: usize,
    /// The folder of the run's record.
    pub record: &'a Path,
    /// The results of the nodes in the batch.
    pub outcomes: Option<&'a BTreeMap<String, NodeOutcome>>,
}

impl HookCall<'_> {
    /// Runs the hook until it ends or a stop is requested.
    ///
    /// # Errors
    /// It could not be started, failed, was terminated, or has changed a file that the plan has read.
    pub async fn run(&self, runner: &HostRunner) -> Result<(), Problem> {
        let context = &runner.context;
        let nodes: Vec<String> = self.group.nodes.iter().map(|node| (*node).to_owned()).collect();
        let (hook, batch, of) = (self.name, self.batch, self.batches);
        runner.observer.event(&HostRunEvent::Hook { hook, batch, of, nodes: &nodes, ended: None });
        let variables = self.variables();
        let root = std::path::absolute(context.workspace.root());
        let chore = LocalCommand {
            words: &self.hook.words,
            folder: root.as_deref().unwrap_or(context.workspace.root()),
            variables: &variables,
            limit: self.hook.timeout,
        };
        let inputs = PlanInputs::read(context);
        let returned = chore.run(runner.cancellation.wait_for_second_request()).await;
        let mask = context.vault.mask();
        let output = returned.as_ref().map(|returned| mask.apply(&String::from_utf8_lossy(&returned.output)));
        let output = output.unwrap_or_default();
        let problem = self.problem(&returned, &output).or_else(|| self.check_inputs(&inputs, context.workspace.root()));
        let seconds = returned.map_or(0.0, |returned| returned.seconds);
        let ended = (seconds, problem.as_ref().map(|problem| problem.what.as_str()), output.as_str());
        runner.observer.event(&HostRunEvent::Hook { hook, batch, of, nodes: &nodes, ended: Some(ended) });
        problem.map_or(Ok(()), Err)
    }

    fn check_inputs(&self, inputs: &PlanInputs, root: &Path) -> Option<Problem> {
        let changed_file = inputs.find_changed_file()?;
        let real_root = root.canonicalize().ok();
        let shown_path = real_root.and_then(|root| changed_file.strip_prefix(root).ok()).unwrap_or(changed_file);

        let what = format!("`{}` has changed `{}`, which the plan has already read", self.name, shown_path.display());
        let problem = Problem::new(what).at(self.hook.place).note("the nodes would get the old content");
        Some(problem.help("build the file before suil plans, as in `make && suil apply`"))
    }

    fn variables(&self) -> Vec<(&'static str, String)> {
        // A hook that puts its nodes back into service must not get a broken one.
        let is_broken =
            |node: &&str| self.outcomes.and_then(|all| all.get(*node)?.health()) == Some(NodeHealth::Broken);
        let (broken_nodes, nodes): (Vec<&str>, Vec<&str>) = self.group.nodes.iter().copied().partition(is_broken);

        let hosts = nodes.iter().map(|node| self.hosts.get(*node).map_or(*node, String::as_str));
        let record = std::path::absolute(self.record);
        let mut variables = vec![
            ("SUIL_HOOK", self.name.to_owned()),
            ("SUIL_NODES", nodes.join(" ")),
            ("SUIL_HOSTS", hosts.collect::<Vec<_>>().join(" ")),
            ("SUIL_ROLES", self.group.roles.join(" ")),
            ("SUIL_BATCH", self.batch.to_string()),
            ("SUIL_BATCHES", self.batches.to_string()),
            ("SUIL_RUN", record.as_deref().unwrap_or(self.record).display().to_string()),
        ];
        if let Some(outcomes) = self.outcomes {
            let describe = |name_result: fn(&NodeOutcome) -> Option<&'static str>| {
                let entry =
                    |node: &&str| Some(((*node).to_owned(), PlainValue::from(name_result(outcomes.get(*node)?)?)));
                self.group.nodes.iter().filter_map(entry).collect::<PlainValue>().to_json_line()
            };
            variables.push(("SUIL_BROKEN_NODES", broken_nodes.join(" ")));
            variables.push(("SUIL_OUTCOME", describe(|outcome| Some(outcome.as_str()))));
            variables.push(("SUIL_HEALTH", describe(|outcome| Some(outcome.health()?.as_str()))));
        }
        variables
    }

    fn problem(&self, returned: &std::io::Result<CommandResult>, output: &str) -> Option<Problem> {
        let why = match returned {
            Err(error) => format!("cannot be started: {}", format_io_error(error)),
            Ok(returned) if returned.late => format!("took longer than {} s", self.hook.timeout.as_secs()),
            Ok(CommandResult { status: Some(0), .. }) => return None,
            Ok(CommandResult { status: Some(status), .. }) => format!("ended with status {status}"),
            Ok(CommandResult { status: None, .. }) => "was killed by a signal".to_owned(),
        };
        let what = format!("`{}` of batch {} of {} {why}", self.name, self.batch, self.batches);
        let mut problem = Problem::new(what).at(self.hook.place);
        let lines: Vec<&str> = output.trim().lines().collect();
        for line in lines.iter().skip(lines.len().saturating_sub(WORDS)) {
            problem = problem.note(format!("it printed: {line}"));
        }
        if self.outcomes.is_some() {
            problem = problem
                .help("no later run repeats this hook, so put these nodes back into service before you continue");
        }
        Some(problem.note(format!("it ran for: {}", self.group.nodes.join(", "))))
    }
}

/// The number of lines at the end of a hook's output that are shown.
const WORDS: usize = 12;

fn format_io_error(error: &std::io::Error) -> String {
    let text = error.to_string();
    text.split(" (os error").next().unwrap_or_default().to_lowercase()
}

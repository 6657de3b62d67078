//! `suil status`: reads a node's history, runs its health checks, and asks for its units. Nothing here changes or locks the node.

use super::HostRunner;
use super::history::node_status::{NodeStatus, read_history};
use super::node::checks::read_health::ask_health;
use super::node::checks::repeat_probes::ProbePause;
use super::read::fact_requests::build_collector_jobs;
use crate::catalogue::{NodeEntry, NodeSystem};
use crate::node::{NodeFailure, NodeSession};
use crate::plan::health::{
    AnswerPace, CheckOrigin, ExpectedUnits, HealthAnswers, HealthChecks, HealthSurvey, is_turned_off,
};
use crate::plan::{DesiredState, ModuleFilter, ModuleSet, OutputFilter, Resource, ResourceId, find_health_settings};
use std::sync::Arc;
use suil_base::core::{Problem, Problems};

/// Reads the status of one node, and closes the session.
pub(super) async fn read_status(runner: HostRunner, mut session: NodeSession) -> Result<NodeStatus, NodeFailure> {
    let status = match read_history(&runner, &mut session).await {
        Ok((status, managed)) => {
            let health = survey_health(&runner, &mut session, &managed).await;
            Ok(NodeStatus { health, ..status })
        }
        Err(failure) => Err(failure),
    };

    session.close().await;
    status
}

/// True if the status needs the present values of the module's lookups: for a health check, or to know its services at all.
pub(super) fn needs_lookups(modules: &ModuleSet, entry: &NodeEntry, module: &str) -> bool {
    let awaits_facts = || modules.list_data_keys(entry, module).iter().any(|key| entry.awaits_facts(key));

    modules.may_declare_kind(entry, module, &["health_check"])
        || modules.may_declare_kind(entry, module, &["service", "timer", "container"]) && awaits_facts()
}

/// What the modules of a node declare.
#[derive(Default)]
struct NodeDeclarations {
    resources: Vec<Arc<dyn Resource>>,
    checks: HealthChecks,
    /// The problems of the modules whose checks are missing.
    problems: Problems,
}

/// Broken data and a missing key hide only the checks that they concern.
async fn survey_health(runner: &HostRunner, session: &mut NodeSession, managed: &[ResourceId]) -> HealthSurvey {
    let node = session.node().to_owned();
    let NodeDeclarations { resources, mut checks, problems } = match build_entry(runner, session).await {
        Ok(entry) => evaluate_modules(runner, session, &Arc::new(entry)).await,
        Err(problems) => NodeDeclarations { problems, ..NodeDeclarations::default() },
    };
    checks.0.retain(|check| !check.needs.iter().any(|id| is_turned_off(&resources, id)));

    let explain = |problem: Problem| problem.note(format!("so suil cannot run all health checks of node `{node}`"));
    let mut survey = HealthSurvey { obstacles: problems.into_iter().map(explain).collect(), failures: Vec::new() };
    match ask_checks(runner, session, &checks).await {
        Ok(answers) => survey.add_answers(&node, &checks, &answers),
        Err(failure) => survey.obstacles.push(*failure.problem),
    }

    let mut units = ExpectedUnits::default();
    managed.iter().for_each(|id| units.add_managed(id));
    resources.iter().for_each(|resource| units.add_declared(&**resource));

    let requests = units.requests();
    if !requests.is_empty() {
        match session.read_facts(&requests, &[]).await {
            Ok(found) => survey.add_units(&node, &units, &found.facts),
            Err(failure) => survey.obstacles.push(*failure.problem),
        }
    }
    survey
}

async fn build_entry(runner: &HostRunner, session: &mut NodeSession) -> Result<NodeEntry, Problems> {
    let node = session.node().to_owned();
    let probe = session.probe()?.to_plain_value();
    let system = NodeSystem::from_facts(&probe).map_err(Problem::new)?;
    runner.context.publish_probe(&node, probe);

    runner.compute(move |runner| runner.lookups.build_entry(&runner.context.workspace, &node, system)).await?
}

async fn evaluate_modules(runner: &HostRunner, session: &mut NodeSession, entry: &Arc<NodeEntry>) -> NodeDeclarations {
    let user = session.usual_user().unwrap_or(session.user()).to_owned();
    let mut declared = NodeDeclarations::default();

    for module in entry.modules.iter().filter(|module| !runner.context.modules.stays_with_ansible(module)) {
        let job = ModuleEvaluation { entry: entry.clone(), module: module.clone(), user: user.clone() };
        let evaluated = match runner.compute(move |runner| job.evaluate(runner)).await {
            Ok(evaluated) => evaluated,
            Err(problem) => Err(problem.into()),
        };

        match evaluated {
            Ok(EvaluatedModule::WithoutChecks(resources)) => declared.resources.extend(resources),
            Ok(EvaluatedModule::Whole(mut desired)) => {
                if let Err(problems) = complete_module(runner, session, entry, &mut desired).await {
                    declared.problems.extend(problems);
                }

                declared.resources.extend(desired.parts.iter().flat_map(|part| part.resources.clone()));
                for check in desired.list_health_checks(CheckOrigin::Declared, runner.context.vault.mask()) {
                    if declared.checks.find(&check.name).is_none() {
                        declared.checks.0.push(check);
                    }
                }
            }
            Err(problems) => declared.problems.extend(problems),
        }
    }
    declared
}

struct ModuleEvaluation {
    entry: Arc<NodeEntry>,
    module: String,
    user: String,
}

enum EvaluatedModule {
    Whole(Box<DesiredState>),
    /// The resources have placeholders for their secrets.
    WithoutChecks(Vec<Arc<dyn Resource>>),
}

impl ModuleEvaluation {
    /// A monitor needs no key, and asks no secret store, for a module without a health check.
    fn evaluate(&self, runner: &HostRunner) -> Result<EvaluatedModule, Problems> {
        let ModuleEvaluation { entry, module, user } = self;
        let modules = &runner.context.modules;

        // Its lookups were not read, and it may fail without them.
        if let Some(code) = modules.get(module)
            && entry.find_used_lookups(&modules.list_data_keys(entry, module)).has_unread_facts()
            && !needs_lookups(modules, entry, module)
        {
            let resources = modules.declare_without_secrets(entry, code, user).unwrap_or_default();
            return Ok(EvaluatedModule::WithoutChecks(resources));
        }

        let has_no_check = |resources: &Vec<Arc<dyn Resource>>| {
            resources.iter().all(|resource| find_health_settings(&**resource).is_none())
        };
        if let Some(code) = modules.get(module).filter(|code| !code.takes_facts() && !entry.awaits_facts(module))
            && let Ok(resources) = modules.declare_without_secrets(entry, code, user)
            && has_no_check(&resources)
        {
            return Ok(EvaluatedModule::WithoutChecks(resources));
        }

        let only = ModuleFilter::from([module.clone()]);
        let desired = DesiredState::evaluate(entry, modules, &runner.context.vault, user, &only)?;
        Ok(EvaluatedModule::Whole(Box::new(desired)))
    }
}

/// Reads the facts of a module whose resources depend on them.
async fn complete_module(
    runner: &HostRunner,
    session: &mut NodeSession,
    entry: &NodeEntry,
    desired: &mut DesiredState,
) -> Result<(), Problems> {
    if desired.takes_facts() {
        let (requests, collectors) = (desired.requests(), build_collector_jobs(&desired.parts));
        let mut found = session.read_facts(&requests, &collectors).await.map_err(|failure| *failure.problem)?;
        runner.context.complete_resources(session, entry, desired, &mut found).await?;
    }

    match desired.parts.iter().find(|part| !part.config.is_complete) {
        Some(part) => Err(Problem::new(format!("module `{}` depends on facts that are not known", part.name)).into()),
        None => Ok(()),
    }
}

/// As in a run, a failure that may come from a site's rate limit is asked again after a pause.
async fn ask_checks(
    runner: &HostRunner,
    session: &mut NodeSession,
    checks: &HealthChecks,
) -> Result<HealthAnswers, NodeFailure> {
    if checks.0.is_empty() {
        return Ok(HealthAnswers::default());
    }

    let mut answers = run_script(runner, session, checks, &checks.build_script(None, AnswerPace::MayBeSlow)).await?;
    let mut failed = checks.list_failing_subjects(&answers);
    let mut pause = ProbePause::default();

    while let Some(time) = pause.find_next()
        && answers.may_be_limited(&failed)
        && !runner.cancellation.is_requested()
    {
        tokio::time::sleep(time).await;
        let script = checks.build_repetition(&failed, AnswerPace::MayBeSlow);
        answers.update(&failed, &run_script(runner, session, checks, &script).await?);

        let still_failed = checks.list_failing_subjects(&answers);
        pause.adapt(&failed, &still_failed);
        failed = still_failed;
    }
    Ok(answers)
}

/// Drops the output of commands, because it may have a secret of the node that today's data no longer has.
async fn run_script(
    runner: &HostRunner,
    session: &mut NodeSession,
    checks: &HealthChecks,
    script: &str,
) -> Result<HealthAnswers, NodeFailure> {
    let reading = ask_health(session, script, runner.options.operation_limit, checks, &OutputFilter::default()).await?;
    Ok(reading.without_output().answers)
}

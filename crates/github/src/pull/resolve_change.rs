//! Finds the stacks that a commit of a pull request affects, and the order in which they run.

use super::check_content::MOST_ANNOTATIONS;
use super::host_changes::compare_hosts;
use crate::api::repository::Repository;
use crate::api::work_error::WorkError;
use crate::store::clone_cache::{CloneCache, RootConfigFile, branch_ref};
use crate::store::resolved_change::CheckAnnotation;
use crate::store::resolved_change::{ResolveFailure, ResolvedChange, ResolvedStack};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::{CollectMap, OrderBy, Problem, Problems};
use suil_base::git::BareClone;
use suil_terraform::graph::watch_changed_settings;
use suil_terraform::graph::{self, AffectedQuery, AffectedSet, Graph, OtherChanges, ROOT_FILE, Stack, StackOrder};

/// The number of commits of the default branch in which a valid configuration is searched for.
const HISTORY: usize = 50;

/// The search for the stacks of one pull request.
pub struct ChangeResolver<'a> {
    pub clones: &'a CloneCache,
    pub clone: &'a BareClone,
    pub repo: &'a Repository,
}

impl ChangeResolver<'_> {
    /// Resolves a commit that has been fetched. `base` names the commit that it changes. The stacks `applied` count as
    /// affected. [`ChangeResolver::read_rules`] completes the result.
    ///
    /// # Errors
    /// Git failed. An invalid configuration is not an error but a part of the result.
    pub fn resolve(&self, head: &str, base: &str, applied: &[String]) -> Result<ResolvedChange, WorkError> {
        let base = self.clone.commit(base)?;
        let merge_base = self.clone.merge_base(&base, head)?;
        let changed = self.clone.changed_paths(&merge_base, head)?;
        let hosts = compare_hosts(self.clone, &merge_base, head, &changed)?;
        let resolved = self.find_stacks(head, &merge_base, &changed, applied);
        match resolved {
            Ok(change) => {
                let graph = self.clones.graph(self.clone, self.repo, head, None)?;
                let annotations = list_warnings(&graph, &changed);
                let mut change = ResolvedChange { merge_base, applied: applied.to_vec(), hosts, annotations, ..change };
                self.add_former_stacks(&mut change, &graph)?;
                Ok(change)
            }
            Err(WorkError::Problems(problems)) => Ok(ResolvedChange {
                merge_base,
                hosts,
                failure: Some(describe_problems(&problems)),
                annotations: problems.iter().filter_map(annotate_problem).take(MOST_ANNOTATIONS).collect(),
                ..ResolvedChange::default()
            }),
            Err(error) => Err(error),
        }
    }

    /// Changes the stacks of the commit `head` to those of its merge commit. The base branch may have removed a stack,
    /// or added one that uses a changed file.
    pub fn follow_merge(&self, change: &mut ResolvedChange, head: &str, merge: &str) -> Result<(), WorkError> {
        let parent = self.clone.commit(&format!("{merge}^1")).ok();
        let Some(parent) = parent.filter(|parent| *parent != change.merge_base && change.failure.is_none()) else {
            return Ok(());
        };
        let changed = self.clone.changed_paths(&change.merge_base, head)?;
        let known: Vec<String> = change.stacks.iter().map(|stack| stack.key.clone()).collect();
        let mut stacks = match self.find_stacks(merge, &parent, &changed, &known) {
            Ok(merged) if merged.failure.is_none() => merged.stacks,
            // The jobs report the errors of the merge commit.
            Ok(_) | Err(WorkError::Problems(_)) => return Ok(()),
            Err(error) => return Err(error),
        };
        for stack in &mut stacks {
            if let Some(ResolvedStack { reasons, via, former_key, former_states, .. }) =
                change.stack(&stack.key).cloned()
            {
                (stack.reasons, stack.via, stack.former_key) = (reasons, via, former_key);
                stack.former_states = former_states;
            }
        }
        change.stacks = stacks;
        Ok(())
    }

    /// Sets what the default branch decides, as it is now: the mode, whether a pull request into `base` may be applied,
    /// and the environments.
    pub fn read_rules(&self, change: &mut ResolvedChange, base: &str) -> Result<(), WorkError> {
        if change.failure.is_some() {
            return Ok(());
        }
        let (default, config) = self.read_default_branch()?;
        change.applies_on_merge = default.policy.mode == "on_merge";
        change.is_only_planned = !default.policy.applies_into(base, &self.repo.branch);
        let trusted: BTreeMap<&str, &Stack> =
            default.stacks.iter().map(|stack| (stack.key.as_str(), stack)).collect_map();
        let text = config.0.as_deref().unwrap_or_default();
        for stack in &mut change.stacks {
            let known = trusted.get(stack.former_key.as_ref().unwrap_or(&stack.key).as_str());
            let environment = known.map(|known| known.environment.clone());
            let environment =
                environment.or_else(|| graph::find_configured_environment(text, &stack.path, &stack.instance));
            stack.environment = environment.unwrap_or_else(|| stack.environment.clone());
        }
        for stack in &mut change.removed {
            stack.environment =
                trusted.get(stack.key.as_str()).map_or(&stack.environment, |known| &known.environment).clone();
        }
        Ok(())
    }

    /// The stacks of the default branch, with its policy. If its configuration is broken, the last valid one is used.
    ///
    /// # Errors
    /// Git failed, or no valid configuration is known.
    pub fn default_graph(&self) -> Result<Arc<Graph>, WorkError> {
        let commit = self.clone.commit(&branch_ref(&self.repo.branch))?;
        match self.clones.graph(self.clone, self.repo, &commit, None) {
            Err(WorkError::Problems(problems)) => self.find_valid_config(&commit, problems).map(|(graph, _)| graph),
            read => read,
        }
    }

    /// The same with the configuration that counts.
    fn read_default_branch(&self) -> Result<(Arc<Graph>, RootConfigFile), WorkError> {
        let commit = self.clone.commit(&branch_ref(&self.repo.branch))?;
        match self.clones.graph(self.clone, self.repo, &commit, None) {
            Err(WorkError::Problems(problems)) => self.find_valid_config(&commit, problems),
            read => Ok((read?, RootConfigFile(self.clone.read_file(&commit, ROOT_FILE)?))),
        }
    }

    /// The graph of `commit` with the newest valid configuration of its history, or else with the stored one.
    fn find_valid_config(&self, commit: &str, problems: Problems) -> Result<(Arc<Graph>, RootConfigFile), WorkError> {
        let earlier = (1..=HISTORY).map_while(|back| self.clone.commit(&format!("{commit}~{back}")).ok());
        let earlier = earlier.map_while(|commit| self.clone.read_file(&commit, ROOT_FILE).ok().flatten());
        let mut tried = Vec::new();
        for text in earlier.chain(self.repo.config.clone().map(String::into_bytes)) {
            let config = RootConfigFile(Some(text));
            if !tried.contains(&config) {
                match self.clones.graph(self.clone, self.repo, commit, Some(&config)) {
                    Err(WorkError::Problems(_)) => tried.push(config),
                    graph => return Ok((graph?, config)),
                }
            }
        }
        Err(problems.into())
    }

    fn find_stacks(
        &self,
        head: &str,
        merge_base: &str,
        changed: &[String],
        applied: &[String],
    ) -> Result<ResolvedChange, WorkError> {
        let (default, trusted) = self.read_default_branch()?;
        let own = RootConfigFile(self.clone.read_file(head, ROOT_FILE)?);
        let query = AffectedQuery { changed: changed.to_vec(), requested: Vec::new() };
        let mut graph = (*self.clones.graph(self.clone, self.repo, head, None)?).clone();
        // The jobs run with this file, whereas the default branch is only compared.
        if let Some(text) = own.0.as_deref() {
            graph::check_safeguards(text)?;
        }
        if let Some(failure) = find_unreadable_stack(&graph, &default, changed) {
            return Ok(ResolvedChange { failure: Some(failure), ..ResolvedChange::default() });
        }

        let skipped = describe_skipped_folders(&graph, changed);
        // Without notes, a pull request that has no stacks gets no comment.
        if !skipped.is_empty() {
            let failure =
                ResolveFailure { title: "a changed folder is not a stack".to_owned(), details: skipped.join("\n") };
            return Ok(ResolvedChange { failure: Some(failure), notes: skipped, ..ResolvedChange::default() });
        }

        if changed.iter().any(|path| path == ROOT_FILE) {
            let read = |config| self.clones.graph(self.clone, self.repo, merge_base, config).ok();
            let before = read(None).or_else(|| read(Some(&trusted)));
            watch_changed_settings(&mut graph, before.as_deref());
        }
        let earlier = OtherChanges { applied: applied.to_vec(), ..OtherChanges::default() };
        let affected = graph::find_affected_with(&graph, &query, &earlier);
        if own == trusted {
            let notes = describe_removed_stacks(&graph, &default, changed);
            return Ok(order_stacks(&graph, &default, [affected, AffectedSet::default()], notes));
        }
        // With its own configuration, a pull request could hide a stack.
        let checked = self.clones.graph(self.clone, self.repo, head, Some(&trusted))?;
        let others = graph::find_affected_with(&checked, &query, &earlier);
        let keys = |set: &AffectedSet| set.affected.iter().map(|stack| stack.key.clone()).collect::<BTreeSet<_>>();
        let (here, there) = (keys(&affected), keys(&others));
        let notes = here.symmetric_difference(&there).map(|key| {
            let branch = super::markdown::code_span(&self.repo.branch);
            match here.contains(key) {
                true => format!(
                    "{} is affected only with the `stackorder.yaml` of this pull request",
                    super::markdown::code_span(key)
                ),
                false => format!(
                    "{} is affected only with the `stackorder.yaml` of {branch}",
                    super::markdown::code_span(key)
                ),
            }
        });
        let mut notes: Vec<String> = notes.collect();
        join_graphs(&mut graph, &checked);
        notes.extend(describe_removed_stacks(&graph, &default, changed));
        Ok(order_stacks(&graph, &default, [affected, others], notes))
    }
}

fn annotate_problem(problem: &Problem) -> Option<CheckAnnotation> {
    let place = problem.place?;
    let path = place.path().display().to_string();
    Some(CheckAnnotation { path, line: place.line, message: problem.what.clone(), is_error: true })
}

/// The warnings about changed files.
fn list_warnings(graph: &Graph, changed: &[String]) -> Vec<CheckAnnotation> {
    let warnings = graph.warnings.iter().filter_map(|warning| {
        let at = warning.at.as_ref().filter(|at| changed.contains(&at.file))?;
        Some(CheckAnnotation {
            path: at.file.clone(),
            line: at.line,
            message: warning.message.clone(),
            is_error: false,
        })
    });
    warnings.take(MOST_ANNOTATIONS).collect()
}

/// A stack of the default branch that seems to be removed only because a changed file has a syntax error.
fn find_unreadable_stack(graph: &Graph, default: &Graph, changed: &[String]) -> Option<ResolveFailure> {
    let known: BTreeSet<&str> = graph.stacks.iter().map(|stack| stack.key.as_str()).collect();
    let missing = default.stacks.iter().filter(|stack| !stack.external && !known.contains(stack.key.as_str()));
    let mut errors = missing.filter_map(|stack| graph.find_syntax_error(&stack.path));
    let error = errors.find(|error| changed.contains(&error.subject))?;
    Some(ResolveFailure { title: "a stack has a syntax error".to_owned(), details: error.message.clone() })
}

/// The note about a stack that a pull request removes, until it is destroyed.
pub fn describe_removed(key: &str) -> String {
    let commands = ["plan --destroy", "destroy", "infra destroy --removed --stacks"];
    let [plan, destroy, at_terminal] = commands.map(|words| super::markdown::code_span(&format!("suil {words} {key}")));
    let key = super::markdown::code_span(key);
    format!(
        "{key} is removed, and its resources still exist until you comment {plan} and then {destroy}, or run {at_terminal}"
    )
}

/// Notes about the stacks that the pull request removes, since nothing plans them.
fn describe_removed_stacks(graph: &Graph, default: &Graph, changed: &[String]) -> Vec<String> {
    let is_changed =
        |folder: &str| changed.iter().any(|path| path.strip_prefix(folder).is_some_and(|rest| rest.starts_with('/')));
    let known: BTreeSet<&str> = graph.stacks.iter().map(|stack| stack.key.as_str()).collect();
    let removed = default.stacks.iter().filter(|stack| !stack.external && !known.contains(stack.key.as_str()));
    let is_moved = |stack: &Stack| list_states(graph).any(|(state, _)| Some(state) == stack.state.as_deref());
    removed
        .filter(|stack| is_changed(&stack.path) && !is_moved(stack))
        .map(|stack| describe_removed(&stack.key))
        .collect()
}

fn describe_skipped_folders(graph: &Graph, changed: &[String]) -> Vec<String> {
    let describe = |folder: graph::SkippedFolder| {
        let reason = if folder.has_other_backend { "its backend is not S3" } else { "it is not a stack" };
        format!("{} is not planned, since {reason}: {}", super::markdown::code_span(&folder.path), folder.advise())
    };
    graph::list_skipped_folders(graph, Some(changed)).into_iter().map(describe).collect()
}

/// The places of the states of a graph, each with the key of its stack.
fn list_states(graph: &Graph) -> impl Iterator<Item = (&str, &str)> {
    graph
        .stacks
        .iter()
        .filter(|stack| !stack.external)
        .filter_map(|stack| Some((stack.state.as_deref()?, stack.key.as_str())))
}

/// Adds the stacks and edges of another graph of the same tree.
fn join_graphs(graph: &mut Graph, other: &Graph) {
    let known: BTreeSet<String> = graph.stacks.iter().map(|stack| stack.key.clone()).collect();
    graph.stacks.extend(other.stacks.iter().filter(|stack| !known.contains(&stack.key)).cloned());
    graph.stacks.order_by(|a, b| a.key.cmp(&b.key));
    graph.edges.extend(other.edges.iter().cloned());
}

/// The stacks of both sets in waves.
fn order_stacks(graph: &Graph, default: &Graph, sets: [AffectedSet; 2], notes: Vec<String>) -> ResolvedChange {
    let keys: BTreeSet<String> = sets.iter().flat_map(|set| &set.affected).map(|stack| stack.key.clone()).collect();
    let order = StackOrder::new(graph);
    let waves = match order.waves(&keys) {
        Ok(waves) => waves,
        Err(cycles) => {
            let details = cycles.iter().map(|cycle| graph::format_cycle(cycle)).collect::<Vec<_>>().join("\n");
            let failure = ResolveFailure { title: "dependency cycle".to_owned(), details };
            return ResolvedChange { failure: Some(failure), ..ResolvedChange::default() };
        }
    };
    let mut needs = order.predecessors(&keys);
    let mut dependencies = order.predecessors(&graph.stacks.iter().map(|stack| stack.key.clone()).collect());
    let affected: BTreeMap<&str, &graph::AffectedStack> =
        sets.iter().flat_map(|set| &set.affected).map(|stack| (stack.key.as_str(), stack)).collect_map();
    let known: BTreeSet<(&str, &str)> = list_states(default).collect();
    let former: BTreeMap<&str, &str> = known.iter().copied().collect_map();
    let new = list_states(graph).filter(|pair| !known.contains(pair));
    let moved: BTreeMap<&str, &str> = new.filter_map(|(state, key)| Some((key, *former.get(state)?))).collect_map();
    let stacks = waves.iter().enumerate().flat_map(|(wave, keys)| keys.iter().map(move |key| (wave, key)));
    let stacks = stacks.filter_map(|(wave, key)| {
        let found = affected.get(key.as_str())?;
        Some(ResolvedStack {
            key: key.clone(),
            path: found.path.clone(),
            instance: found.instance.clone(),
            workspace: found.workspace.clone(),
            wave: u32::try_from(wave).unwrap_or(u32::MAX),
            reasons: found.reasons.iter().map(|reason| reason.word().to_owned()).collect(),
            via: found.via.clone(),
            environment: found.environment.clone(),
            former_key: moved.get(key.as_str()).map(|key| (*key).to_owned()),
            tool: found.tool.clone(),
            tool_version: found.tool_version.clone(),
            plan_output: found.plan_output.clone(),
            dependencies: dependencies.remove(key).unwrap_or_default().into_iter().collect(),
            needs: needs.remove(key).unwrap_or_default().into_iter().collect(),
            ..ResolvedStack::default()
        })
    });
    ResolvedChange { stacks: stacks.collect(), notes, ..ResolvedChange::default() }
}

/// The failure for an invalid configuration.
fn describe_problems(problems: &Problems) -> ResolveFailure {
    let lines = problems.iter().map(|problem| match problem.place {
        Some(place) => format!("{place}: {}", problem.what),
        None => problem.what.clone(),
    });
    let is_root =
        |problem: &suil_base::core::Problem| problem.place.is_some_and(|place| place.path().ends_with(ROOT_FILE));
    let title = if problems.iter().any(is_root) { "stackorder.yaml has errors" } else { "the stacks cannot be read" };
    ResolveFailure { title: title.to_owned(), details: lines.collect::<Vec<_>>().join("\n") }
}

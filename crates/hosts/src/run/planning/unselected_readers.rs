//! Finds the nodes outside of a run that look up its changing nodes, and that have changes themselves.

use super::choose_witnesses::list_changing_machines;
use super::planned_run::PlannedRun;
use super::read_node::read_node;
use crate::catalogue::{
    Catalogue, FactSource, NodeDependents, NodeEntry, NodeRoles, NodeSelection, UsedLookups, join_names,
};
use crate::node::SessionContext;
use crate::plan::{FactOutlook, ModuleFilter};
use crate::run::read::read_sources::{SourceRequests, read_source};
use crate::run::record::lookup_record::visit_last_results;
use crate::run::rounds::PlanResults;
use crate::run::{HostRunContext, HostRunOptions, HostRunner, prepare_usable_nodes};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use suil_base::core::plural::format_count;
use suil_base::core::{CollectMap, OrderBy, Problem, Problems, Result, shell};
use suil_base::data::{YamlKind, YamlValue};
use tokio::time::{Instant, timeout_at};

/// The largest number of readers that are planned. A small run must stay fast in a large fleet.
const MOST_PLANNED: usize = 20;
/// The largest number of facts that are read for their lookups, because `facts/` lacks them.
const MOST_READ: usize = 100;
/// The time for all readers together.
const TIME_LIMIT: Duration = Duration::from_secs(8);

/// A node that looks up a changing node, and is not selected.
struct UnselectedReader<'a> {
    entry: &'a NodeEntry,
    provider: &'a str,
    /// The modules whose data has such a lookup.
    modules: ModuleFilter,
    /// What the run does to the values that it looks up.
    outlook: FactOutlook,
}

impl HostRunner {
    /// Plans some of the readers without changing them. Names those with changes, and those that may have some.
    pub(crate) async fn warn_of_unselected_readers(
        &self,
        planned_run: &PlannedRun,
        dependents: &NodeDependents,
        is_selected: &dyn Fn(&str) -> bool,
    ) -> Result<Problems> {
        let readers = self.find_readers(planned_run, dependents, is_selected);
        if readers.is_empty() {
            return Ok(Problems::new());
        }

        // If a value changes only through this run, the plan of its reader would not show that yet.
        let (mut changed, others): (Vec<&UnselectedReader<'_>>, Vec<_>) =
            readers.iter().partition(|reader| reader.outlook == FactOutlook::Changes);

        let planner = self.to_separate_reader()?;
        let plannable = others.iter().copied().filter(|reader| planner.can_plan(reader));
        let has_changes = tokio::select! {
            biased;
            () = self.cancellation.wait_for_request() => return Ok(Problems::new()),
            answers = planner.plan_readers(choose_sample(plannable.collect())) => answers?,
        };

        let mut unchecked = Vec::new();
        let mut unnamed_count = 0;
        for reader in others.iter().copied() {
            match has_changes.get(&*reader.entry.name).copied() {
                Some(true) => changed.push(reader),
                Some(false) => {}
                None if reader.outlook == FactOutlook::MayChange => unchecked.push(reader),
                None => unnamed_count += 1,
            }
        }
        Ok(explain_changed_readers(&changed, unnamed_count)
            .into_iter()
            .chain(explain_unchecked_readers(&unchecked))
            .collect())
    }

    fn find_readers<'a>(
        &self,
        planned_run: &PlannedRun,
        dependents: &'a NodeDependents,
        is_selected: &dyn Fn(&str) -> bool,
    ) -> Vec<UnselectedReader<'a>> {
        let changing = Vec::from_iter(list_changing_machines(&planned_run.plan));
        let providers = Vec::from_iter(changing.iter().filter_map(|node| dependents.find_entry(node)));
        let modules = &self.context.modules;

        let is_left_out = |entry: &NodeEntry| {
            !is_selected(&entry.name) && planned_run.may_be_witness(entry, &self.context, &self.options)
        };

        let mut former = self.find_former_readers(dependents, &providers);
        former.retain(|_, reader| is_left_out(reader.entry));

        let mut readers = Vec::new();
        for (entry, provider) in dependents.list_readers(&changing) {
            if !is_left_out(entry) || former.contains_key(&*entry.name) {
                continue;
            }

            let mut reader =
                UnselectedReader { entry, provider, modules: ModuleFilter::new(), outlook: FactOutlook::Stays };
            for module in entry.modules.iter().filter(|module| !modules.stays_with_ansible(module)) {
                let lookups = entry.find_used_lookups(&modules.list_data_keys(entry, module));
                if let Some(outlook) = predict_lookups(planned_run, &lookups, &providers) {
                    reader.modules.insert(module.clone());
                    reader.outlook = reader.outlook.max(outlook);
                }
            }
            if !reader.modules.is_empty() {
                readers.push(reader);
            }
        }
        readers.extend(former.into_values());
        readers
    }

    /// The nodes whose lookups found one of the `providers` in the last run, and no longer select it. They may still let it in.
    fn find_former_readers<'a>(
        &self,
        dependents: &'a NodeDependents,
        providers: &[&'a NodeEntry],
    ) -> BTreeMap<&'a str, UnselectedReader<'a>> {
        let mut readers = BTreeMap::new();
        visit_last_results(&self.context.workspace, &dependents.reads, |read, before| {
            let before = BTreeSet::from_iter(before.iter().copied());
            let lost = providers.iter().copied().find(|node| before.contains(&*node.name) && !read.reads_node(node));
            let Some(lost) = lost else { return };

            for entry in dependents.list_readers_of_lookup(read).filter(|entry| entry.environment == lost.environment) {
                let own = entry.modules.iter().filter(|module| !self.context.modules.stays_with_ansible(module));
                let (modules, outlook) = (own.cloned().collect(), FactOutlook::MayChange);
                readers.insert(&*entry.name, UnselectedReader { entry, provider: &lost.name, modules, outlook });
            }
        });
        readers
    }

    /// A reader whose secrets do not become secrets of the run. It logs nothing, because the run could not mask them.
    fn to_separate_reader(&self) -> Result<HostRunner> {
        let runner = self.to_silent_reader()?;
        let context = self.context.begin_next_round(&self.context.workspace)?;
        let vault = Arc::new(self.context.vault.to_separate_vault());

        let SessionContext { log, notices, .. } = SessionContext::default();
        let sessions = SessionContext { mask: vault.mask().clone(), log, notices, ..runner.context.context.clone() };
        let options = HostRunOptions { plan_timeout: Some(TIME_LIMIT), ..(*runner.options).clone() };

        let context = HostRunContext { vault, context: sessions, ..context };
        Ok(HostRunner { context: Arc::new(context), options: Arc::new(options), ..runner })
    }

    /// False if the reader needs a secret store or another key, or if the run must log in to no other node.
    fn can_plan(&self, reader: &UnselectedReader<'_>) -> bool {
        let HostRunContext { modules, vault, .. } = &*self.context;
        let has_closed_secret =
            |data: YamlValue| data.any(&|kind| matches!(kind, YamlKind::Secret(cipher) if !vault.can_reveal(cipher)));

        let used = reader.modules.iter().filter_map(|name| modules.get(name));
        let mut data = used.filter_map(|module| module.select_data(|key| reader.entry.slice(key)));
        !self.options.uses_stored_facts && !data.any(has_closed_secret)
    }

    /// Tells for each reader that can be planned in time whether it has changes.
    async fn plan_readers(&self, readers: Vec<&UnselectedReader<'_>>) -> Result<BTreeMap<String, bool>> {
        if readers.is_empty() {
            return Ok(BTreeMap::new());
        }
        let deadline = Instant::now() + TIME_LIMIT;
        let selection = NodeSelection::names(readers.iter().map(|reader| &*reader.entry.name));
        let Ok(entries) = timeout_at(deadline, self.build_reader_entries(&selection)).await else {
            return Ok(BTreeMap::new());
        };

        let mut jobs = Vec::new();
        for entry in entries? {
            let Some(reader) = readers.iter().find(|reader| reader.entry.name == entry.name) else { continue };
            jobs.push((entry.name.to_string(), (entry, reader.modules.clone())));
        }
        let plan_in_time = move |runner: HostRunner, (entry, modules): (NodeEntry, ModuleFilter), _| async move {
            timeout_at(deadline, Box::pin(plan_reader(runner, entry, modules))).await.ok().flatten()
        };

        let answers = self.run_tasks(jobs, plan_in_time).await;
        Ok(answers.into_iter().filter_map(|(node, answer)| Some((node, answer.ok()??))).collect_map())
    }

    /// Reads the facts that `facts/` lacks for their lookups, except in other environments.
    async fn build_reader_entries(&self, selection: &NodeSelection) -> Result<Vec<NodeEntry>> {
        let (context, workspace) = (&*self.context, &self.context.workspace);
        let (catalogue, _) = Catalogue::build_valid(workspace, selection)?;

        let environments =
            Vec::from_iter(catalogue.entries.iter().map(|entry| workspace.find_environment(&entry.name)));
        let unread = FactSource::list_needed(&catalogue.entries)
            .filter(|fact| !fact.is_read && environments.contains(&workspace.find_environment(&fact.node)));
        let requests = SourceRequests::new(unread, &BTreeSet::new());
        let Some(requests) = requests.filter(|requests| requests.count_modules() <= MOST_READ) else {
            return Ok(catalogue.entries.clone());
        };

        let (targets, requests) = (requests.build_targets(context, None), Arc::new(requests));
        self.for_each_node(targets, move |runner, session| read_source(runner, requests, session)).await;
        Ok(Catalogue::build_valid(workspace, selection)?.0.entries)
    }
}

/// True if these modules of the node have changes; `None` if they cannot be planned.
async fn plan_reader(runner: HostRunner, entry: NodeEntry, modules: ModuleFilter) -> Option<bool> {
    let options = Arc::new(HostRunOptions { modules, ..(*runner.options).clone() });
    let runner = HostRunner { options, ..runner };

    let catalogue = Catalogue { entries: vec![entry], warnings: Problems::new(), reads: Vec::new() };
    let prepare = move |HostRunner { context, options, .. }: &HostRunner| {
        prepare_usable_nodes(context, &catalogue, options, false).ok()?.0.pop()
    };
    let prepared = runner.compute(prepare).await.ok()??;
    let planned = Box::pin(read_node(&runner, prepared)).await.ok()?;

    let plan = planned.plan(&runner.options);
    planned.session.close().await;
    plan.problems.is_empty().then_some(!plan.operations.is_empty())
}

/// `None` if the lookups read none of the `providers`. suil does not know which data a reader has got before, and it has
/// got nothing of a new node.
fn predict_lookups(
    planned_run: &PlannedRun,
    lookups: &UsedLookups<'_>,
    providers: &[&NodeEntry],
) -> Option<FactOutlook> {
    let read = Vec::from_iter(providers.iter().copied().filter(|provider| lookups.reads_node(provider)));
    if read.is_empty() {
        return None;
    }

    let is_new =
        |node: &str| matches!(planned_run.find_node(node), Some((Ok(planned), _)) if !planned.summary.was_applied);
    let is_unsure = read.iter().any(|provider| is_new(&provider.name) || lookups.reads_data_of(provider));
    let least = if is_unsure { FactOutlook::MayChange } else { FactOutlook::Stays };

    let facts = lookups.list_facts().flatten();
    Some(facts.map(|fact| planned_run.predict_fact(&fact.node, &fact.field)).fold(least, Ord::max))
}

/// Takes turns among the roles, so that a large role does not hide the others.
fn choose_sample<'a, 'b>(readers: Vec<&'a UnselectedReader<'b>>) -> Vec<&'a UnselectedReader<'b>> {
    let mut counts: BTreeMap<&NodeRoles, usize> = BTreeMap::new();
    let mut turns = Vec::new();
    for (position, reader) in readers.iter().enumerate() {
        let count = counts.entry(&reader.entry.roles).or_default();
        *count += 1;
        turns.push((*count, position));
    }

    turns.order_by_key(|turn| *turn);
    turns.into_iter().take(MOST_PLANNED).filter_map(|(_, position)| readers.get(position).copied()).collect()
}

/// The sorted names of the readers, and the names of the nodes that they read as a text.
fn list_names<'a>(readers: &[&UnselectedReader<'a>]) -> (Vec<&'a str>, String) {
    let names: BTreeSet<&str> = readers.iter().map(|reader| &*reader.entry.name).collect();
    let providers: BTreeSet<&str> = readers.iter().map(|reader| reader.provider).collect();
    (Vec::from_iter(names), join_names(&Vec::from_iter(providers)))
}

fn explain_changed_readers(readers: &[&UnselectedReader<'_>], unnamed_count: usize) -> Option<Problem> {
    let (nodes, providers) = list_names(readers);
    let names = join_names(&nodes);
    let (what, them) = match nodes.len() {
        0 => return None,
        1 => (format!("{names} looks up {providers} and has changes, but is not selected"), "it"),
        _ => (format!("{names} look up {providers} and have changes, but are not selected"), "them"),
    };

    let mut warning = Problem::warning(what);
    if unnamed_count > 0 {
        let more = format_count(unnamed_count, "more node");
        warning = warning.note(format!("suil has not checked {more} with such lookups"));
    }
    Some(warning.help(format!("select {them} too, or run `{}`", format_command("apply", nodes))))
}

fn explain_unchecked_readers(readers: &[&UnselectedReader<'_>]) -> Option<Problem> {
    let (nodes, providers) = list_names(readers);
    let names = join_names(&nodes);
    let what = match nodes.len() {
        0 => return None,
        1 => format!("{names} looks up {providers} and may have changes, but is not selected and was not checked"),
        _ => format!("{names} look up {providers} and may have changes, but are not selected and were not checked"),
    };
    Some(Problem::warning(what).help(format!("run `{}` afterwards", format_command("plan", nodes))))
}

fn format_command(command: &str, nodes: Vec<&str>) -> String {
    let selection = if nodes.len() > MOST_PLANNED { vec!["*"] } else { nodes };
    shell::join(["suil", command, "--node"].into_iter().chain(selection))
}

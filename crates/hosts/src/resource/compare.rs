//! Compares all resources of a module with the facts of a node, in order, and returns the changes. The changes of several
//! packages are joined into a transaction, which is one call of the package tool. Many edits of one file are joined too,
//! and so are many kernel parameters or SSH keys.

mod joined_series;

use crate::resource::files::joined_edits::{JoinedEdits, SeriesStart, divide_into_series, take_series_start};
use crate::resource::packages::package::{adds_repository, to_package_id};
use crate::resource::packages::package_source;
use crate::resource::shared::changes::obstacle::ask_for_accounts;
use crate::resource::shared::facts::node_tools::check_tools;
use crate::resource::shared::node_text::private_lines::cover_private_lines;
use crate::resource::shared::{
    ChangeNote, Creation, Effect, Facts, FoundFile, OperationVerb, PackageTool, PathClaim, PlannedEffects, Reach,
    ReplacedFile, Resource, ResourceChange, ResourceId, find_kind, path,
};
use indexmap::IndexSet;
use joined_series::join_long_series;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::{CollectMap, Problem, ProblemSubject, Problems, Result};

/// A change and its resources: one, or all those of a transaction.
#[derive(Clone, Debug)]
pub struct PlannedChange {
    /// The indexes of the compared resources.
    pub resources: Vec<usize>,
    /// The index of the resource at whose position the change runs. That is its first resource, except for a package that adds
    /// a repository: it is moved before the other packages.
    pub turn: usize,
    pub change: ResourceChange,
    /// The resources that the node will list as created by suil.
    pub created: Vec<ResourceId>,
}

/// Returns the changes that remove all differences, in the order of the list and of `needs`. The changes of one
/// transaction are joined at the position of the first. `effects` records what they provide.
///
/// A resource is compared with the expected result of the earlier changes, not with the current state, which is `found`.
///
/// # Errors
/// All resources with unknown facts or an unreachable desired state, and cycles of `needs`.
pub fn plan_changes(
    resources: &[Arc<dyn Resource>],
    found: &Facts,
    effects: &mut PlannedEffects,
    force: bool,
) -> Result<Vec<PlannedChange>> {
    let order = sort_indexes(resources)?;

    let mut owners_by_path: BTreeMap<String, Vec<Arc<dyn Resource>>> = BTreeMap::new();
    for resource in resources.iter().chain(&effects.settled) {
        if let Some((path, _)) = resource.claim() {
            owners_by_path.entry(path.to_owned()).or_default().push(resource.clone());
        }
    }

    let mut planner = ChangePlanner {
        resources,
        found,
        expected: effects.expected.take(),
        effects,
        force,
        owners_by_path,
        planned: ChangeList::default(),
        problems: Problems::new(),
    };
    for series in divide_into_series(resources, &order) {
        planner.plan_series(&series);
    }

    let ChangePlanner { expected, planned, problems, .. } = planner;
    effects.expected = expected;
    if problems.is_empty() { Ok(join_long_series(planned.changes, resources)) } else { Err(problems) }
}

struct ChangePlanner<'a> {
    resources: &'a [Arc<dyn Resource>],
    found: &'a Facts,
    /// The facts after the changes so far; `None` before the first.
    expected: Option<Facts>,
    effects: &'a mut PlannedEffects,
    force: bool,
    owners_by_path: BTreeMap<String, Vec<Arc<dyn Resource>>>,
    planned: ChangeList,
    problems: Problems,
}

impl ChangePlanner<'_> {
    fn facts(&self) -> &Facts {
        self.expected.as_ref().unwrap_or(self.found)
    }

    fn plan_series(&mut self, mut series: &[usize]) {
        while !series.is_empty() {
            match take_series_start(&mut series, self.resources, self.facts(), self.effects, self.force) {
                SeriesStart::Single(indexes) => indexes.into_iter().for_each(|index| self.plan_resource(index)),
                SeriesStart::Joined(joined) => self.plan_joined_edits(&joined),
            }
        }
    }

    fn plan_resource(&mut self, index: usize) {
        let Some(resource) = self.resources.get(index) else { return };
        let Some(mut changes) = self.compare(&**resource) else { return };
        if changes.is_empty() {
            // A triggered command has no change yet, but may still run.
            let is_triggered_command = !resource.triggers().is_empty() && resource.id().is_program();
            self.effects.follows_command |= is_triggered_command;
            return;
        }

        self.accept_changes(&**resource, &[index], &mut changes);
        self.planned.add(index, resource.as_ref(), changes);
    }

    fn plan_joined_edits(&mut self, joined: &JoinedEdits<'_>) {
        let Some(mut changes) = self.compare(&joined.edit).filter(|changes| !changes.is_empty()) else { return };
        changes.iter_mut().for_each(|change| joined.complete_change(change, self.facts()));

        let indexes = joined.list_indexes();
        self.accept_changes(&joined.edit, &indexes, &mut changes);

        let turn = indexes.first().copied().unwrap_or_default();
        for change in changes {
            self.planned.changes.push(PlannedChange { resources: indexes.clone(), turn, change, created: Vec::new() });
        }
    }

    /// Returns `None` after a problem.
    fn compare(&mut self, resource: &dyn Resource) -> Option<Vec<ResourceChange>> {
        match compare_resource(resource, self.facts(), self.effects, self.force) {
            Ok(changes) => Some(changes),
            Err(problem) => {
                self.problems.push(problem.about([ProblemSubject::Resource(resource.name().to_owned())]));
                None
            }
        }
    }

    /// Records the effects of the changes of `resource`, which stands for the resources at `indexes`.
    fn accept_changes(&mut self, resource: &dyn Resource, indexes: &[usize], changes: &mut [ResourceChange]) {
        let owners = resource.claim().and_then(|(path, _)| self.owners_by_path.get(path));
        cover_private_lines(changes, resource, self.found, owners.map_or(&[], Vec::as_slice));

        let effects = &mut *self.effects;
        for changed in indexes.iter().filter_map(|index| self.resources.get(*index)) {
            let id = changed.id();
            effects.may_have_side_effects |= id.footprint().reach != Reach::Paths;
            effects.follows_command |= id.is_program();
            effects.changed.insert(id);
            effects.settled.push(changed.clone());
        }

        // The later resources are compared with the result of these changes.
        let after = self.expected.get_or_insert_with(|| self.found.clone());
        for effect in changes.iter().flat_map(|change| &change.brings) {
            effects.brought.insert(effect.clone());
            if let Effect::Replaced(folder) = effect {
                path::simulate_emptied_folder(after, folder);
            }
        }
        resource.simulate(after);
        resource.claim().iter().for_each(|(claimed, _)| path::forget_content(after, claimed));
    }
}

/// Compares one resource, with the rules that hold for all kinds.
fn compare_resource(
    resource: &dyn Resource,
    facts: &Facts,
    effects: &PlannedEffects,
    force: bool,
) -> Result<Vec<ResourceChange>, Problem> {
    // If an earlier operation replaces or fills the folder, the facts are outdated, so the resource is applied again.
    let has_outdated_facts = match resource.claim() {
        // It sets only owner and mode, which any new file in the folder may lack.
        Some((path, PathClaim::Access)) => effects.is_filled(path),
        Some((path, _)) => effects.is_replaced(path),
        None => effects
            .list_filled()
            .any(|folder| resource.id().footprint().reach == Reach::Paths && resource.uses_path(folder)),
    };
    let mut changes = resource.compare(facts, effects, force || has_outdated_facts)?;
    changes.iter_mut().for_each(|change| ask_for_accounts(change, resource, effects));

    // A change has room for one note in the plan. A program that the node still lacks is the more important one.
    if let Some(first) = changes.first_mut() {
        first.judged_then =
            check_tools(resource, facts, effects)?.map(ChangeNote::Precondition).or(first.judged_then.take());
    }
    Ok(changes)
}

/// Returns the packages that a plan of these resources installs.
pub fn find_coming_packages<'a>(
    resources: impl IntoIterator<Item = &'a Arc<dyn Resource>>,
    facts: &Facts,
) -> BTreeSet<Effect> {
    let packages = resources.into_iter().filter(|resource| resource.kind() == "package");
    let force = false;
    let changes = packages.filter_map(|package| package.compare(facts, &PlannedEffects::default(), force).ok());
    changes.flatten().flat_map(|change| change.brings).collect()
}

/// The changes planned so far.
#[derive(Default)]
struct ChangeList {
    changes: Vec<PlannedChange>,
    /// The transactions that may still grow, by the name of their kind or by [`REPOSITORY_PACKAGES`].
    transactions: BTreeMap<&'static str, OpenTransaction>,
}

struct OpenTransaction {
    /// Its index in [`ChangeList::changes`].
    position: usize,
    parts: Vec<ResourceChange>,
}

/// The changes of one resource whose kind joins them with others.
struct TransactionPart {
    index: usize,
    changes: Vec<ResourceChange>,
    created: Vec<ResourceId>,
    join: fn(&[ResourceChange]) -> ResourceChange,
}

impl ChangeList {
    /// Adds the changes of a resource, to an open transaction if they can be part of one.
    fn add(&mut self, index: usize, resource: &dyn Resource, changes: Vec<ResourceChange>) {
        // suil has not created a resource of several files if one of the files existed.
        let is_existing_file = |file: &ReplacedFile| {
            matches!(file.found, FoundFile::Size(_)) && resource.id().footprint().paths.contains(&file.path)
        };
        let existed = changes.iter().flat_map(|change| &change.replaces).any(is_existing_file);
        let find_created = |change: &ResourceChange| (!existed && is_creation(resource, change)).then(|| resource.id());

        let Some(join) = find_kind(resource.kind()).and_then(|kind| kind.join) else {
            for change in changes {
                let created = Vec::from_iter(find_created(&change));
                self.changes.push(PlannedChange { resources: vec![index], turn: index, change, created });
            }
            return;
        };

        let part =
            TransactionPart { index, created: Vec::from_iter(changes.iter().find_map(find_created)), changes, join };
        let open_position = self.find_open_transaction(resource.kind(), resource).map(|open| open.position);
        if !changes_repositories(resource, &part.changes) {
            let may_share = open_position.is_some();
            return self.add_to_transaction(resource.kind(), part, may_share, self.changes.len());
        }

        // A package that adds a repository comes before the other packages, and may itself need an earlier repository.
        // It shares a transaction only with a removal, because an older release package may conflict with it.
        let open = self.find_open_transaction(REPOSITORY_PACKAGES, resource);
        let both_add_repositories =
            |open: &OpenTransaction| brings_repository(&part.changes) && brings_repository(&open.parts);
        let may_share = open.is_some_and(|open| !both_add_repositories(open));
        self.add_to_transaction(REPOSITORY_PACKAGES, part, may_share, open_position.unwrap_or(self.changes.len()));
    }

    /// Returns the transaction of this name, if the resource may still become a part of it.
    fn find_open_transaction(&self, name: &str, resource: &dyn Resource) -> Option<&OpenTransaction> {
        let open = self.transactions.get(name)?;
        let later_changes = self.changes.iter().skip(open.position + 1);
        (!must_wait(resource, later_changes) && !needs_new_package(resource, &open.parts)).then_some(open)
    }

    /// Adds a part to the open transaction if `may_share` is set. Otherwise it begins a new transaction at `position`.
    fn add_to_transaction(&mut self, name: &'static str, part: TransactionPart, may_share: bool, position: usize) {
        let TransactionPart { index, changes, created, join } = part;
        if may_share
            && let Some(open) = self.transactions.get_mut(name)
            && let Some(planned) = self.changes.get_mut(open.position)
        {
            open.parts.extend(changes);
            planned.resources.push(index);
            planned.created.extend(created);
            planned.change = join(&open.parts);
            return;
        }

        for open in self.transactions.values_mut().filter(|open| open.position >= position) {
            open.position += 1;
        }
        let change = if let [change] = changes.as_slice() { change.clone() } else { join(&changes) };
        self.transactions.insert(name, OpenTransaction { position, parts: changes });
        let turn = self.changes.get(position).map_or(index, |overtaken| overtaken.turn);
        self.changes.insert(position, PlannedChange { resources: vec![index], turn, change, created });
    }
}

/// Most kinds show a creation by the verb of the change. The others state it in `creates`.
fn is_creation(resource: &dyn Resource, change: &ResourceChange) -> bool {
    let rule = find_kind(resource.kind()).and_then(|kind| kind.removal);
    let is_stated = rule.is_some_and(|rule| rule.creation == Creation::Stated);
    if is_stated { change.creates } else { change.verb == OperationVerb::Create }
}

/// The name of the transaction for packages such as `epel-release`.
const REPOSITORY_PACKAGES: &str = "repository package";

fn brings_repository(changes: &[ResourceChange]) -> bool {
    changes.iter().flat_map(|change| &change.brings).any(|effect| matches!(effect, Effect::Repository(_)))
}

/// True if the changes install or remove a package such as `epel-release`.
fn changes_repositories(resource: &dyn Resource, changes: &[ResourceChange]) -> bool {
    // A removal with a guard, which is a test on the node, only keeps away a package that is not installed.
    let is_removal = changes.iter().any(|change| change.verb == OperationVerb::Remove && change.guard.is_none());
    brings_repository(changes) || is_removal && adds_repository(resource.name())
}

/// True if a resource must come after these changes: it has any `needs`, or they change the package repositories or
/// write its package file.
fn must_wait<'a>(resource: &dyn Resource, mut between: impl Iterator<Item = &'a PlannedChange>) -> bool {
    let affects_sources = |brought: &Effect| match brought {
        Effect::Repository(_) => true,
        Effect::Path(path) => {
            PackageTool::ALL.iter().flat_map(|tool| tool.rules().settings).any(|root| path.starts_with(root))
                || resource.requests().contains(&package_source::request_package_file(path))
        }
        _ => false,
    };
    between.any(|planned| !resource.needs().is_empty() || planned.change.brings.iter().any(affects_sources))
}

/// True if a resource needs a package that these changes install. That package may add its repository.
fn needs_new_package(resource: &dyn Resource, changes: &[ResourceChange]) -> bool {
    let needs = resource.needs();
    let mut effects = changes.iter().flat_map(|change| &change.brings);
    effects.any(|effect| matches!(effect, Effect::NewPackage(name) if needs.contains(&to_package_id(name))))
}

/// Returns the resources in the order in which [`plan_changes`] compares them.
///
/// # Errors
/// A cycle of `needs`.
pub fn sort_resources(resources: &[Arc<dyn Resource>]) -> Result<Vec<Arc<dyn Resource>>> {
    Ok(sort_indexes(resources)?.into_iter().filter_map(|index| resources.get(index).cloned()).collect())
}

/// Returns the indexes in the order of the list, except that a resource comes after the resources that it needs.
fn sort_indexes(resources: &[Arc<dyn Resource>]) -> Result<Vec<usize>> {
    let by_id = resources.iter().enumerate().map(|(index, resource)| (resource.id(), index)).collect_map();
    let mut sorter = ResourceSorter { resources, by_id, chain: Vec::new(), order: IndexSet::new() };
    (0..resources.len()).try_for_each(|index| sorter.visit(index))?;
    Ok(Vec::from_iter(sorter.order))
}

/// The problem of resources that each need the next one, while the last needs the first.
pub fn explain_cycle<'a>(resources: impl Iterator<Item = &'a Arc<dyn Resource>>) -> Problem {
    let resources: Vec<_> = resources.collect();
    let ids = Vec::from_iter(resources.iter().chain(resources.first()).map(|resource| format!("`{}`", resource.id())));

    let mut problem = Problem::new(format!("resources need each other: {}", ids.join(" needs ")));
    problem.place = resources.first().and_then(|first| first.place());
    for (resource, place) in resources.iter().skip(1).filter_map(|resource| Some((resource, resource.place()?))) {
        problem = problem.note_at(format!("`{}` is declared at", resource.id()), place);
    }
    problem
}

/// A depth-first search through `needs`.
struct ResourceSorter<'a> {
    resources: &'a [Arc<dyn Resource>],
    by_id: BTreeMap<ResourceId, usize>,
    /// The resources that are being visited, each needed by the one before it.
    chain: Vec<usize>,
    order: IndexSet<usize>,
}

impl ResourceSorter<'_> {
    fn visit(&mut self, index: usize) -> Result<()> {
        if self.order.contains(&index) {
            return Ok(());
        }
        let Some(resource) = self.resources.get(index) else { return Ok(()) };
        if let Some(start) = self.chain.iter().position(|visited| *visited == index) {
            return Err(explain_cycle(self.chain.iter().skip(start).filter_map(|at| self.resources.get(*at))).into());
        }

        self.chain.push(index);
        for need in resource.needs() {
            if let Some(needed) = self.by_id.get(&need).copied() {
                self.visit(needed)?;
            }
        }
        self.chain.pop();
        self.order.insert(index);
        Ok(())
    }
}

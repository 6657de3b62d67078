//! Finds the stacks that a change affects. The result depends only on a graph and a list of paths.

use super::changed_path_index::ChangedPathIndex;
use super::stack_order::StackOrder;
use super::{
    AffectedReason, AffectedSet, AffectedStack, CiMatrix, CiMatrixEntry, EdgeKind, Graph, GraphWarning,
    IndirectDependency, ModulePath, Stack, VertexKind, WarningCode, stack_key,
};
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use suil_base::core::OrderBy;
use suil_base::core::digraph::Digraph;

/// The input of the search.
#[derive(Clone, Debug, Default)]
pub struct AffectedQuery {
    /// Changed paths, relative to the root; a rename gives two.
    pub changed: Vec<String>,
    /// Run only these stacks; all if every entry is blank.
    pub requested: Vec<String>,
}

/// Finds the affected stacks, the reasons, and the waves.
pub fn find_affected(graph: &Graph, query: &AffectedQuery) -> AffectedSet {
    find_affected_with(graph, query, &OtherChanges::default())
}

/// Changes that are not visible in the paths of the tree.
#[derive(Clone, Debug, Default)]
pub struct OtherChanges {
    /// The keys of layers whose templates read changed host data.
    pub host_data: Vec<String>,
    /// The stacks that read a state of a removed stack: the key of each, and that of the removed one.
    pub removed_states: Vec<(String, String)>,
    /// The keys of stacks whose states may differ from their code, because another commit was applied.
    pub applied: Vec<String>,
}

/// The same with other changes besides paths.
pub fn find_affected_with(graph: &Graph, query: &AffectedQuery, others: &OtherChanges) -> AffectedSet {
    let order = StackOrder::new(graph);
    mark_affected(graph, &order, &query.changed, others).into_affected_set(&order, &query.requested)
}

/// Steps 1 to 3.
fn mark_affected<'a>(
    graph: &'a Graph,
    order: &StackOrder,
    changed: &[String],
    others: &'a OtherChanges,
) -> AffectedSearch<'a> {
    let mut marks = AffectedSearch::new(graph);
    marks.mark_by_paths(changed);
    let told: HashSet<&str> = others.host_data.iter().map(String::as_str).collect();
    for (number, stack) in graph.stacks.iter().enumerate() {
        if told.contains(stack.key.as_str()) {
            marks.mark(number, AffectedReason::HostData);
        }
        for (_, removed) in others.removed_states.iter().filter(|(reader, _)| *reader == stack.key) {
            marks.mark(number, AffectedReason::ReadsState);
            marks.add_via(number, removed);
        }
    }
    marks.mark_by_modules();
    for (number, _) in graph.stacks.iter().enumerate().filter(|(_, stack)| others.applied.contains(&stack.key)) {
        if !marks.is_marked(number) {
            marks.mark(number, AffectedReason::Requested);
        }
    }
    if graph.policy.dependents {
        marks.mark_dependents(order);
    }
    marks
}

/// The first path that affects each stack and each module directly, by key.
pub(super) fn find_touching_paths(graph: &Graph, changed: &[String]) -> HashMap<String, String> {
    let mut marks = AffectedSearch::new(graph);
    marks.mark_by_paths(changed);
    marks.touched_by.into_iter().map(|(key, path)| (key.to_owned(), path)).collect()
}

/// The state of the search. Stacks are given by their indexes.
struct AffectedSearch<'a> {
    graph: &'a Graph,
    reasons: Vec<BTreeSet<AffectedReason>>,
    via: Vec<BTreeSet<&'a str>>,
    /// The keys of the changed local modules.
    changed: BTreeSet<&'a str>,
    /// The first path that affects a stack or a module directly, by key.
    touched_by: HashMap<&'a str, String>,
    warnings: Vec<GraphWarning>,
}

impl<'a> AffectedSearch<'a> {
    fn new(graph: &'a Graph) -> AffectedSearch<'a> {
        let count = graph.stacks.len();
        AffectedSearch {
            graph,
            reasons: vec![BTreeSet::new(); count],
            via: vec![BTreeSet::new(); count],
            changed: BTreeSet::new(),
            touched_by: HashMap::new(),
            warnings: Vec::new(),
        }
    }

    fn mark(&mut self, stack: usize, reason: AffectedReason) {
        if let Some(reasons) = self.reasons.get_mut(stack) {
            reasons.insert(reason);
        }
    }

    fn add_via(&mut self, stack: usize, key: &'a str) {
        if let Some(via) = self.via.get_mut(stack) {
            via.insert(key);
        }
    }

    fn is_marked(&self, stack: usize) -> bool {
        self.reasons.get(stack).is_some_and(|reasons| !reasons.is_empty())
    }

    fn warn(&mut self, code: WarningCode, subject: &str, message: String) {
        self.warnings.push(GraphWarning::new(code, subject, message, None));
    }

    /// Step 1: direct effects of the paths.
    fn mark_by_paths(&mut self, changed: &[String]) {
        let index = ChangedPathIndex::new(self.graph);
        let mut seen = HashSet::new();
        for path in changed {
            let clean = stack_key::normalize_changed_path(path);
            let clean = clean.as_deref().unwrap_or(path);
            if index.is_ignored(clean) || !seen.insert(clean.to_owned()) {
                continue;
            }
            let touched = index.find(clean);
            if !touched.is_known {
                self.warn_unclaimed(clean);
            }
            self.mark_all(touched.changed, AffectedReason::Changed, clean);
            self.mark_all(touched.watching, AffectedReason::WatchPath, clean);
            touched.modules.iter().for_each(|key| self.record_path(Some(key), clean));
            self.changed.extend(touched.modules);
            for named in touched.module_paths {
                self.mark_module_user(named, clean);
            }
        }
    }

    /// Marks the stack or module that uses a module by a changed path.
    fn mark_module_user(&mut self, named: &'a ModulePath, path: &str) {
        let user = named.user.key.as_str();
        self.record_path(Some(user), path);
        if named.user.kind != VertexKind::Stack {
            self.changed.insert(user);
        } else if let Ok(number) = self.graph.stacks.binary_search_by(|stack| stack.key.as_str().cmp(user)) {
            self.mark(number, AffectedReason::Module);
            self.add_via(number, &named.module);
        }
    }

    /// Marks stacks that `path` affects.
    fn mark_all(&mut self, stacks: impl IntoIterator<Item = usize>, reason: AffectedReason, path: &str) {
        let graph = self.graph;
        for number in stacks {
            self.mark(number, reason);
            self.record_path(graph.stacks.get(number).map(|stack| stack.key.as_str()), path);
        }
    }

    fn record_path(&mut self, key: Option<&'a str>, path: &str) {
        if let Some(key) = key {
            self.touched_by.entry(key).or_insert_with(|| path.to_owned());
        }
    }

    fn warn_unclaimed(&mut self, path: &str) {
        self.warn(WarningCode::UnclaimedPath, path, format!("changed path `{path}` is not part of a stack or module"));
    }

    /// Step 2: stacks that use a changed module, directly or indirectly.
    fn mark_by_modules(&mut self) {
        if self.changed.is_empty() {
            return;
        }
        let graph = self.graph;
        let mut users: HashMap<&str, Vec<&super::Vertex>> = HashMap::new();
        for edge in graph.edges.iter().filter(|edge| edge.kind == EdgeKind::UsesModule) {
            users.entry(&edge.to.key).or_default().push(&edge.from);
        }
        let numbers: HashMap<&str, usize> =
            graph.stacks.iter().enumerate().map(|(number, stack)| (stack.key.as_str(), number)).collect();
        // All modules that use a changed one, directly or indirectly.
        let mut reached: BTreeSet<&str> = self.changed.clone();
        let mut open: Vec<&str> = reached.iter().copied().collect();
        let mut touched = BTreeSet::new();
        while let Some(module) = open.pop() {
            for user in users.get(module).into_iter().flatten() {
                match user.kind {
                    VertexKind::Module => {
                        if reached.insert(&user.key) {
                            open.push(&user.key);
                        }
                    }
                    VertexKind::Stack => touched.extend(numbers.get(user.key.as_str())),
                    VertexKind::Node => {}
                }
            }
        }
        // These modules are on the paths from the stack to the changed ones.
        let uses = self.uses(&reached);
        let mut below: HashMap<&str, BTreeSet<&'a str>> = HashMap::new();
        for number in touched {
            let Some(stack) = graph.stacks.get(number) else { continue };
            self.mark(number, AffectedReason::Module);
            let first = uses.get(stack.key.as_str()).cloned().unwrap_or_default();
            for module in first {
                let ways = below.entry(module).or_insert_with(|| find_reachable_modules(module, &uses));
                for key in ways.clone() {
                    self.add_via(number, key);
                }
            }
        }
    }

    /// The modules in `reached` that each stack and module uses, by the key of the user.
    fn uses(&self, reached: &BTreeSet<&str>) -> HashMap<&'a str, Vec<&'a str>> {
        let mut uses: HashMap<&str, Vec<&str>> = HashMap::new();
        for edge in self.graph.edges.iter().filter(|edge| edge.kind == EdgeKind::UsesModule) {
            if reached.contains(edge.to.key.as_str()) {
                uses.entry(&edge.from.key).or_default().push(&edge.to.key);
            }
        }
        uses
    }

    /// Step 3: stacks that depend on a marked one, or read its state without waiting for it.
    fn mark_dependents(&mut self, order: &StackOrder) {
        let graph = self.graph;
        let external = |number: usize| graph.stacks.get(number).is_none_or(|stack| stack.external);
        let mut needs = order.needs.clone();
        for edge in &graph.unordered_reads {
            if let Some(ends) = order.number(&edge.from.key).zip(order.number(&edge.to.key)) {
                needs.entry(ends).or_default().insert(edge.kind);
            }
        }
        let needed = Digraph::new(graph.stacks.len(), needs.keys().map(|(from, to)| (*to, *from)));
        let mut open: Vec<usize> =
            (0..graph.stacks.len()).filter(|number| self.is_marked(*number) && !external(*number)).collect();
        let mut seen: HashSet<usize> = open.iter().copied().collect();
        while let Some(to) = open.pop() {
            for &from in needed.needs(to).iter().filter(|from| !external(**from)) {
                for need in needs.get(&(from, to)).into_iter().flatten() {
                    match need {
                        EdgeKind::ReadsState => self.mark(from, AffectedReason::ReadsState),
                        _ => self.mark(from, AffectedReason::Dependent),
                    }
                }
                if let Some(stack) = graph.stacks.get(to) {
                    self.add_via(from, &stack.key);
                }
                if seen.insert(from) {
                    open.push(from);
                }
            }
        }
    }

    /// Step 4: the stacks that run, and their order.
    fn into_affected_set(mut self, order: &StackOrder, requested: &[String]) -> AffectedSet {
        let graph = self.graph;
        let wanted = self.resolve_requested(order, requested);
        let marked: Vec<bool> = (0..graph.stacks.len()).map(|number| self.is_marked(number)).collect();
        if let Some(wanted) = &wanted {
            for number in wanted.iter().filter(|number| !marked.get(**number).copied().unwrap_or(false)) {
                self.mark(*number, AffectedReason::Requested);
            }
        }
        let chosen: BTreeSet<usize> = match &wanted {
            Some(wanted) => wanted.clone(),
            None => (0..graph.stacks.len()).filter(|number| self.is_marked(*number)).collect(),
        };
        // An affected stack that is left out still keeps the order; one that is not affected does not.
        let digraph = order.digraph.subgraph(|number| self.is_marked(number));
        let cycles = order.to_keys(&digraph.cycles());
        let levels = match cycles.is_empty() {
            true => digraph.levels(|number| chosen.contains(&number)),
            false => vec![0; graph.stacks.len()],
        };
        let mut touched: Vec<AffectedStack> = chosen
            .iter()
            .filter_map(|number| {
                let stack = graph.stacks.get(*number)?;
                Some(self.to_affected_stack(stack, *number, levels.get(*number).copied().unwrap_or(0)))
            })
            .collect();
        touched.order_by(|a, b| (a.wave, &a.key).cmp(&(b.wave, &b.key)));
        let loose = if cycles.is_empty() { find_indirect_dependencies(order, &digraph, &chosen) } else { Vec::new() };
        for number in &chosen {
            if let Some(stack) = graph.stacks.get(*number).filter(|stack| stack.unmapped) {
                let message =
                    format!("stack {} has no environment mapping; it runs under environment \"default\"", stack.key);
                self.warn(WarningCode::UnmappedEnvironment, &stack.key, message);
            }
        }
        let is_chosen = |key: &str| order.number(key).is_some_and(|number| chosen.contains(&number));
        self.warnings.extend(graph.list_unordered_warnings(is_chosen));
        self.warnings.sort();
        let (waves, include) = match cycles.is_empty() {
            true => (group_by_wave(&touched), touched.iter().map(|touched| to_matrix_entry(graph, touched)).collect()),
            false => (Vec::new(), Vec::new()),
        };
        AffectedSet {
            external: self.find_external_dependents(order, &chosen),
            affected: touched,
            waves,
            matrix: CiMatrix { include },
            warnings: self.warnings,
            cycles,
            removed: Vec::new(),
            loose,
            cached: false,
        }
    }

    /// The indexes of the requested stacks; `None` if there is no restriction.
    fn resolve_requested(&mut self, order: &StackOrder, requested: &[String]) -> Option<BTreeSet<usize>> {
        let named: Vec<&str> = requested.iter().map(|name| name.trim()).filter(|name| !name.is_empty()).collect();
        if named.is_empty() {
            return None;
        }
        let mut wanted = BTreeSet::new();
        for name in named {
            let key = self.normalize_key(name);
            let number = order.number(&key).or_else(|| order.number(name));
            match number.and_then(|number| Some((number, self.graph.stacks.get(number)?))) {
                Some((_, stack)) if stack.external => {
                    let message = format!("requested stack `{}` is in another repository; it is not run", stack.key);
                    self.warn(WarningCode::RequestedExternal, &stack.key, message);
                }
                Some((number, _)) => {
                    wanted.insert(number);
                }
                None => self.warn(WarningCode::RequestedUnknown, &key, format!("stack `{key}` does not exist")),
            }
        }
        Some(wanted)
    }

    /// A key in the spelling of the graph.
    fn normalize_key(&self, name: &str) -> String {
        let own = |repo: &str| stack_key::is_same_repository(repo, &self.graph.repo);
        let (repo, rest) = match stack_key::split_repository(name) {
            Some((repo, rest)) if !own(repo) => (Some(repo), rest),
            Some((_, rest)) => (None, rest),
            None => (None, name),
        };
        let (path, instance) = stack_key::split_key(rest);
        let key = stack_key::format_key(&stack_key::normalize_path(path).unwrap_or_else(|| path.to_owned()), instance);
        repo.map_or(key.clone(), |repo| format!("{repo}//{key}"))
    }

    fn to_affected_stack(&self, stack: &Stack, number: usize, wave: usize) -> AffectedStack {
        AffectedStack {
            key: stack.key.clone(),
            path: stack.path.clone(),
            instance: stack.instance.clone(),
            workspace: stack.workspace.clone(),
            wave,
            reasons: self.reasons.get(number).into_iter().flatten().copied().collect(),
            environment: stack.environment.clone(),
            tool: stack.tool.clone(),
            tool_version: stack.tool_version.clone(),
            plan_output: stack.plan_output.clone(),
            via: self.via.get(number).into_iter().flatten().map(|key| (*key).to_owned()).collect(),
            locked_by: None,
        }
    }

    /// Stacks of other repositories that depend on one that runs.
    fn find_external_dependents(&self, order: &StackOrder, chosen: &BTreeSet<usize>) -> Vec<String> {
        let strangers = self.graph.stacks.iter().enumerate().filter(|(_, stack)| stack.external);
        let needs = |number: usize| order.digraph.needs(number).iter().any(|to| chosen.contains(to));
        strangers.filter(|(number, _)| needs(*number)).map(|(_, stack)| stack.key.clone()).collect()
    }
}

/// The modules that are reachable from `start`, including itself.
fn find_reachable_modules<'a>(start: &'a str, uses: &HashMap<&'a str, Vec<&'a str>>) -> BTreeSet<&'a str> {
    let mut seen = BTreeSet::from([start]);
    let mut open = vec![start];
    while let Some(module) = open.pop() {
        for to in uses.get(module).into_iter().flatten() {
            if seen.insert(*to) {
                open.push(to);
            }
        }
    }
    seen
}

fn group_by_wave(touched: &[AffectedStack]) -> Vec<Vec<String>> {
    let mut waves: BTreeMap<usize, Vec<String>> = BTreeMap::new();
    for one in touched {
        waves.entry(one.wave).or_default().push(one.key.clone());
    }
    waves.into_values().collect()
}

fn to_matrix_entry(graph: &Graph, touched: &AffectedStack) -> CiMatrixEntry {
    CiMatrixEntry {
        stack: touched.path.clone(),
        key: touched.key.clone(),
        instance: touched.instance.clone(),
        workspace: touched.workspace.clone(),
        environment: touched.environment.clone(),
        wave: touched.wave,
        tool: touched.tool.clone(),
        tool_version: touched.tool_version.clone(),
        plan_output: touched.plan_output.clone(),
        sha: graph.sha.clone().unwrap_or_else(|| "local".to_owned()),
    }
}

/// The pairs that are ordered in the whole graph, but not in the part that runs.
fn find_indirect_dependencies(
    order: &StackOrder,
    digraph: &Digraph,
    chosen: &BTreeSet<usize>,
) -> Vec<IndirectDependency> {
    let within = |number: usize| chosen.contains(&number);
    let (all, kept) = (order.digraph.nearest(within), digraph.nearest(within));
    let kept = Digraph::new(
        order.digraph.size(),
        kept.iter().enumerate().flat_map(|(from, to)| to.iter().map(move |to| (from, *to))),
    );
    let mut found = Vec::new();
    for from in chosen {
        let near = all.get(*from).into_iter().flatten();
        let lost: Vec<usize> = near.copied().filter(|to| kept.needs(*from).binary_search(to).is_err()).collect();
        if lost.is_empty() {
            continue;
        }
        let beyond = kept.reachable(*from);
        let lost = lost.into_iter().filter(|to| !beyond.contains(to));
        found.extend(
            lost.map(|to| IndirectDependency { from: order.key(*from).to_owned(), to: order.key(to).to_owned() }),
        );
    }
    found.sort();
    found
}

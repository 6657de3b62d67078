//! Finds all problems that can be found before suil connects to a node.

use crate::catalogue::{
    BrokenNode, Catalogue, DataSlip, LookupResult, NodeEntry, add_lookup_sources, add_replaced_values, find_data_slips,
};
use crate::node::transport::host_key::pin_host_key;
use crate::node::{NodeTarget, OPEN_NODES, Transport};
use crate::plan::{DesiredState, Vault};
use crate::run::{HostRunContext, HostRunOptions, HostRunner, RunMode, layer_runner};
use std::sync::Arc;
use suil_base::core::{Problem, Problems, Result, parallel_map::parallel_map, problem};

/// A node that suil may connect to.
pub struct PreparedNode {
    pub entry: NodeEntry,
    pub target: NodeTarget,
    /// `None` if the node was never probed, since its OS layer is not known yet, or if its turn has not come.
    pub desired: Option<DesiredState>,
    /// True if suil is unsure whether its data has a slip.
    pub has_unsure_data: bool,
    /// Set until the modules are evaluated: the lookups of the catalogue, for the problems of the node.
    pending: Option<Arc<[LookupResult]>>,
}

/// The problems of nodes that wait for layers. Those with a value that is not known yet are checked later.
pub fn check_waiting_nodes(context: &HostRunContext, mut catalogue: Catalogue, options: &HostRunOptions) -> Problems {
    catalogue.entries.retain(|entry| !entry.has_unread_facts());
    match prepare_usable_nodes(context, &catalogue, options, true) {
        Ok((_, broken)) => broken.into_iter().flat_map(|node| node.problems).collect(),
        Err(problems) => problems,
    }
}

/// Prepares the nodes of the catalogue with valid data, and returns the others with their problems. Only the first
/// nodes and the nodes with layers are evaluated now, the others when their turn comes. With `checks_all`, these are
/// also evaluated now, and the result is dropped. It uses all cores: module code depends only on its config.
///
/// # Errors
/// Several nodes have the same layer.
pub fn prepare_usable_nodes(
    context: &HostRunContext,
    catalogue: &Catalogue,
    options: &HostRunOptions,
    checks_all: bool,
) -> Result<(Vec<PreparedNode>, Vec<BrokenNode>)> {
    if !context.workspace.secret_stores().is_empty() {
        catalogue.fetch_stored_secrets(&context.vault, |entry, key| {
            entry.modules.iter().any(|name| name == key) && context.modules.is_selected(key, &options.modules)
        });
    }

    // Otherwise one thread would compile all modules of the first node, while the others wait for them.
    let first_modules = catalogue.entries.first().into_iter().flat_map(|entry| entry.modules.iter());
    let selected = first_modules.filter(|name| context.modules.is_selected(name, &options.modules));
    parallel_map(&Vec::from_iter(selected.filter_map(|name| context.modules.get(name))), |module| {
        module.compile_ahead()
    });

    let reads: Arc<[LookupResult]> = catalogue.reads.as_slice().into();
    let slips =
        if options.only_reads_facts { Vec::new() } else { find_data_slips(&context.workspace, &catalogue.entries) };
    let (mut prepared, mut broken) = (Vec::with_capacity(catalogue.entries.len()), Vec::new());
    for entries in catalogue.entries.chunks(OPEN_NODES) {
        let is_first = prepared.is_empty();
        let found = parallel_map(entries, |entry| {
            let own_slips = slips.iter().filter(|slip| slip.concerns(&context.workspace, entry));
            let (errors, doubts): (Vec<&DataSlip>, Vec<_>) = own_slips.partition(|slip| slip.is_certain());
            if !errors.is_empty() {
                return Err(errors.into_iter().map(|slip| slip.problem.clone()).collect());
            }

            entry.check_lookups_are_complete(context.workspace.facts())?;
            let target = build_target(&context.vault, entry, options.login_user.as_deref());
            let target = target.map_err(|problems| explain_problems(context, entry, &reads, problems))?;
            let (has_unsure_data, pending) = (!doubts.is_empty(), Some(reads.clone()));
            let node = PreparedNode { entry: entry.clone(), target, desired: None, has_unsure_data, pending };
            if is_first || entry.modules.iter().any(|name| context.modules.list_layer_modules().contains(name)) {
                return node.evaluate(context, options);
            }
            // Another node may show them before this one is evaluated.
            entry.open_secrets(&context.vault, |name| context.modules.is_selected(name, &options.modules));
            if checks_all {
                node.build_desired_state(context, options)?;
            }
            Ok(node)
        });
        for (entry, node) in entries.iter().zip(found) {
            match node {
                Ok(node) => prepared.push(node),
                Err(problems) => broken.push(BrokenNode { name: entry.name.to_string(), problems }),
            }
        }
    }
    let mut problems = Problems::new();
    // One after the other, so that it does not depend on threads which of two nodes gets the problem.
    for PreparedNode { entry, desired, .. } in &prepared {
        let modules = desired.iter().flat_map(|intent| layer_runner::find_layer_modules(&intent.parts));
        problems.extend(
            modules.flat_map(|(name, config)| layer_runner::check_layers(&*context.layers, entry, &name, &config)),
        );
    }
    if problems.is_empty() {
        return Ok((prepared, broken));
    }
    problems.extend(broken.into_iter().flat_map(|node| node.problems));
    problem::sort(&mut problems);
    Err(problems)
}

impl PreparedNode {
    fn evaluate(self, context: &HostRunContext, options: &HostRunOptions) -> Result<PreparedNode> {
        Ok(PreparedNode { desired: self.build_desired_state(context, options)?, pending: None, ..self })
    }

    /// Evaluates the modules, if that has not happened yet.
    pub(crate) fn build_desired_state(
        &self,
        context: &HostRunContext,
        options: &HostRunOptions,
    ) -> Result<Option<DesiredState>> {
        let Some(reads) = &self.pending else { return Ok(None) };
        evaluate_node(context, &self.entry, &self.target, options)
            .map_err(|problems| explain_problems(context, &self.entry, reads, problems))
    }
}

impl HostRunner {
    /// Evaluates a node whose turn has come.
    pub(crate) async fn evaluate_late(&self, node: PreparedNode) -> Result<PreparedNode> {
        match node.pending {
            Some(_) => self.compute(|runner| node.evaluate(&runner.context, &runner.options)).await?,
            None => Ok(node),
        }
    }
}

fn explain_problems(
    context: &HostRunContext,
    entry: &NodeEntry,
    reads: &[LookupResult],
    mut problems: Problems,
) -> Problems {
    add_replaced_values(&context.workspace, &entry.name, &mut problems);
    add_lookup_sources(&context.workspace, reads, &mut problems);
    problems
}

fn evaluate_node(
    context: &HostRunContext,
    entry: &NodeEntry,
    target: &NodeTarget,
    options: &HostRunOptions,
) -> Result<Option<DesiredState>> {
    let is_planned = |name: &&String| context.modules.is_selected(name, &options.modules);
    let modules = entry.modules.iter().filter(is_planned).filter_map(|name| context.modules.get(name));
    let todos = modules
        .clone()
        .filter(|_| options.mode == RunMode::Apply)
        .filter_map(|one| one.refuse_todos(&Default::default()));
    let found = modules.filter_map(|one| one.find_unrunnable_code().or_else(|| context.modules.find_unused_code(one)));
    let unrunnable: Problems =
        found.chain(todos).filter(|problem| problem.kind != problem::ProblemKind::Warning).collect();
    if !unrunnable.is_empty() && !options.only_reads_facts {
        return Err(unrunnable);
    }
    let desired = match entry.system.is_known() && !entry.awaits_probe() {
        true => {
            let build = |entry: &NodeEntry| context.build_desired_state(&entry.without_module_facts(), target, options);
            match build(entry) {
                // A module may need facts that are missing or out of date. Then the node says them.
                Err(_) if entry.with_example_facts().is_some_and(|entry| build(&entry).is_ok()) => None,
                desired => Some(desired?),
            }
        }
        false => {
            let user = target.usual_user.clone().unwrap_or_default();
            let problems =
                DesiredState::data_problems(entry, &context.modules, &context.vault, &user, &options.modules)?;
            if !problems.is_empty() {
                return Err(problems);
            }
            None
        }
    };
    Ok(desired)
}

/// The connection settings of the node, with the secrets of its `deployment` decrypted. `login_user` replaces its user.
///
/// # Errors
/// All invalid settings, and secrets that no key decrypts.
pub fn build_target(vault: &Vault, entry: &NodeEntry, login_user: Option<&str>) -> Result<NodeTarget> {
    let mut target = NodeTarget::from_plain(&entry.name, &entry.connection_settings(vault)?)?;
    pin_host_key(&mut target)?;

    let address = match target.transport {
        Transport::Auto | Transport::Openssh | Transport::Russh => "ssh_host",
        Transport::Exec => "exec",
        Transport::Local => "transport",
    };
    target.place = entry.deployment_place(address).or(Some(entry.place));
    target.login_place = entry.deployment_place("ssh_user");
    if let Some(user) = login_user {
        if !target.uses_ssh() {
            let what = format!("node `{}`: `--user` needs ssh, but `transport` is another one", entry.name);
            return Err(Problem::new(what).at(target.place.unwrap_or(entry.place)).help("leave out `--user`").into());
        }
        (target.user, target.login_place) = (Some(user.to_owned()), None);
    }
    Ok(target)
}

impl HostRunContext {
    /// The desired state of a node, from its modules.
    pub fn build_desired_state(
        &self,
        entry: &NodeEntry,
        target: &NodeTarget,
        options: &HostRunOptions,
    ) -> Result<DesiredState> {
        let user = target.usual_user.clone().unwrap_or_default();
        DesiredState::evaluate(entry, &self.modules, &self.vault, &user, &options.modules)
    }
}

//! Compares two revisions of the workspace, for `suil diff` and `--affected`.

mod changed_layers;

use super::loaded_workspace::LoadedWorkspace;
use changed_layers::ChangedLayers;
pub use changed_layers::{NodeLayer, find_node_layers};

use std::collections::BTreeMap;
use std::sync::Arc;
use suil_base::core::{
    Problem, Problems,
    file_tree::{FileTree, note_revision},
    parallel_map::parallel_map,
    problem,
};
use suil_base::git::GitRepository;
use suil_hosts::catalogue::{
    self, FactSource, NodeSelection, Workspace,
    entry_impact::{ComparedCatalogues, NodeEntryImpact},
};
use suil_hosts::library::{LOCK_FILE, MODULES_WITH_WORKSPACE_FILES, ModuleOrigin};
use suil_hosts::plan::{
    ModuleSet,
    node_impact::{
        ComparedRevisions, LayerRead, ModuleCodeChange, NodeImpact, NodeRevision, UnknownImpact, compare_resources,
    },
};

/// The workspace in a revision.
pub struct WorkspaceRevision {
    /// The name of the revision for messages.
    pub name: String,
    pub commit: String,
    pub workspace: Workspace,
    pub modules: ModuleSet,
}

impl WorkspaceRevision {
    /// Opens a revision of the workspace.
    ///
    /// # Errors
    /// The revision does not exist, or files for the whole workspace are broken there.
    pub fn open(
        loaded: &LoadedWorkspace,
        repository: &GitRepository,
        name: &str,
    ) -> Result<WorkspaceRevision, Problems> {
        let revision = repository.revision(name)?;
        let (name, commit) = (revision.name().to_owned(), revision.commit().to_owned());
        let tree: Arc<dyn FileTree> = Arc::new(revision);
        let workspace = loaded.workspace.with_tree(tree).map_err(|problems| note_revision(problems, &name))?;
        let modules = ModuleSet::open(workspace.library());
        Ok(WorkspaceRevision { name, commit, workspace, modules })
    }
}

/// One of the two compared workspaces.
#[derive(Clone, Copy)]
pub struct WorkspaceVersion<'a> {
    /// `None` for the working tree.
    pub name: Option<&'a str>,
    pub commit: Option<&'a str>,
    pub workspace: &'a Workspace,
    pub modules: &'a ModuleSet,
}

impl LoadedWorkspace {
    pub fn version(&self) -> WorkspaceVersion<'_> {
        WorkspaceVersion { name: None, commit: None, workspace: &self.workspace, modules: &self.modules }
    }
}

impl WorkspaceRevision {
    pub fn version(&self) -> WorkspaceVersion<'_> {
        WorkspaceVersion {
            name: Some(&self.name),
            commit: Some(&self.commit),
            workspace: &self.workspace,
            modules: &self.modules,
        }
    }
}

/// Both versions, their entries, and the modules that differ.
pub struct WorkspaceComparison<'a> {
    before: WorkspaceVersion<'a>,
    after: WorkspaceVersion<'a>,
    loaded: &'a LoadedWorkspace,
    pub both: ComparedCatalogues,
    held: ChangedLayers,
    code: BTreeMap<String, ModuleCodeChange>,
}

/// A node with differences in its data or modules.
pub struct ChangedNode<'a> {
    pub impact: NodeEntryImpact<'a>,
    pub code: Vec<&'a ModuleCodeChange>,
}

impl<'a> WorkspaceComparison<'a> {
    /// Builds both catalogues of the selected nodes.
    ///
    /// # Errors
    /// The problems of one of them. If only the revision has a problem, the message says so.
    pub fn new(
        loaded: &'a LoadedWorkspace,
        before: WorkspaceVersion<'a>,
        after: WorkspaceVersion<'a>,
        selection: &NodeSelection,
    ) -> Result<WorkspaceComparison<'a>, Problems> {
        let both = ComparedCatalogues::build(before.workspace, after.workspace, selection).map_err(|(now, then)| {
            let mut problems = name_revision(now, after);
            problems.extend(name_revision(then, before));
            problems
        })?;
        let held = ChangedLayers::compare(loaded, before, after)?;
        let mut comparison = WorkspaceComparison { before, after, loaded, both, held, code: BTreeMap::new() };
        comparison.code = comparison.find_changed_code()?;
        Ok(comparison)
    }

    /// The modules of some node in both versions whose files or version differ.
    fn find_changed_code(&self) -> Result<BTreeMap<String, ModuleCodeChange>, Problems> {
        let used = self.both.after.entries.iter().flat_map(|entry| entry.modules.iter());
        let mut found = BTreeMap::new();
        for name in used.collect::<std::collections::BTreeSet<_>>() {
            let origin = |version: WorkspaceVersion<'a>| version.workspace.library().get(name).map(|dir| &dir.origin);
            let (Some(before), Some(after)) = (origin(self.before), origin(self.after)) else { continue };
            let is_stock = *before == ModuleOrigin::Stock && *after == ModuleOrigin::Stock;
            if is_stock && !MODULES_WITH_WORKSPACE_FILES.contains(&name.as_str()) {
                continue;
            }
            let (Some(old), Some(new)) = (self.before.modules.get(name), self.after.modules.get(name)) else {
                continue;
            };
            let mut files = new.differing_files(old)?;
            // The other version of a remote module may not be installed, but it is known to be another one.
            if let (
                ModuleOrigin::Remote { source: old, installed: was },
                ModuleOrigin::Remote { source: new, installed: is },
            ) = (before, after)
                && files.is_empty()
            {
                let differs = match (was, is) {
                    (Some(was), Some(is)) => was.sha256 != is.sha256,
                    _ => before != after,
                };
                if differs {
                    files.push(if old == new { LOCK_FILE } else { "modules.yaml" }.to_owned());
                }
            }
            if !files.is_empty() {
                let code = ModuleCodeChange {
                    module: name.clone(),
                    signature_before: old.signature()?,
                    signature_after: new.signature()?,
                    files,
                };
                found.insert(name.clone(), code);
            }
        }
        Ok(found)
    }

    /// The problems of nodes that are left out.
    pub fn problems(&self) -> Problems {
        let (now, then) = self.both.problems.clone();
        let mut problems = name_revision(now, self.after);
        problems.extend(name_revision(then, self.before));
        problems
    }

    /// The nodes with differences, by name.
    pub fn changed_nodes(&self) -> impl Iterator<Item = ChangedNode<'_>> {
        self.both.impacts(&self.loaded.vault).filter_map(|impact| {
            let code: Vec<&ModuleCodeChange> =
                impact.modules_in_both().filter_map(|name| self.code.get(name)).collect();
            let reads_other_nodes = !impact.unread.is_empty();
            let any = impact.has_changes() || reads_other_nodes || !code.is_empty() || self.held.affects(&impact.node);
            any.then_some(ChangedNode { impact, code })
        })
    }

    /// The same with the effects on the resources of each node, found in parallel: module code depends only on its
    /// config.
    pub fn impacts(&self, only: &(dyn Fn(&str) -> bool + Sync)) -> Vec<NodeImpact> {
        let touched: Vec<ChangedNode> = self.changed_nodes().collect();
        parallel_map(&touched, |node| self.impact(node, only)).into_iter().flatten().collect()
    }

    /// `None` if only modules that are not selected differ.
    fn impact(&self, touched: &ChangedNode, only: &dyn Fn(&str) -> bool) -> Option<NodeImpact> {
        let ChangedNode { impact, code } = touched;
        let side = |version: WorkspaceVersion<'a>, entry| NodeRevision { entry, modules: version.modules };
        let before = impact.before.map(|entry| side(self.before, entry));
        let after = impact.after.map(|entry| side(self.after, entry));
        let mut found = Vec::new();
        if let (Some(before), Some(after)) = (before, after) {
            for module in self.changed_modules(touched).into_iter().filter(|module| only(module)) {
                let (was, is) = (impact.modules_before(), impact.modules_after());
                let before = was.contains(&module).then_some(before);
                let after = is.contains(&module).then_some(after);
                match compare_resources(&module, before, after, &self.loaded.vault) {
                    Ok(changed) if changed.is_empty() => {}
                    result => found.push((module, result)),
                }
            }
        }
        let modules = |names: &[String]| names.iter().filter(|name| only(name)).cloned().collect::<Vec<_>>();
        let values = impact.values.iter().filter(|value| value.path.first().is_some_and(|key| only(key)));
        let unread = impact.unread.iter();
        let mut reads = self.held.reads(&impact.node, only);
        reads.extend(unread.map(|(node, field)| LayerRead { node: node.to_string(), field: field.to_string() }));
        reads.sort();
        reads.dedup();

        let node = NodeImpact {
            node: impact.node.clone(),
            roles_before: impact.before.map(|entry| entry.roles.clone()),
            roles_after: impact.after.map(|entry| entry.roles.clone()),
            modules_before: modules(impact.modules_before()),
            modules_after: modules(impact.modules_after()),
            code: code.iter().filter(|code| only(&code.module)).map(|code| (*code).clone()).collect(),
            values: values.cloned().collect(),
            unseen: impact.unseen.clone(),
            resources: found,
            layers: self.held.layers(&impact.node, only),
            reads,
        };
        // `deployment` is not a module, so it cannot be selected as one.
        (only("deployment") || node.has_changes()).then_some(node)
    }

    /// The number of nodes that are compared without their OS layers, because they were never probed.
    pub fn count_without_os_layers(&self) -> usize {
        self.after.workspace.count_without_os_layers(&self.both.after.entries)
    }

    /// The warning about the stored facts that the comparison has used so far.
    pub fn warn_of_stored_facts(&self) -> Option<Problem> {
        let store = self.loaded.workspace.facts();
        let mut used = store.list_loaded();
        let facts =
            [&self.both.before, &self.both.after].into_iter().flat_map(|side| FactSource::list_used(&side.entries));
        used.extend(facts.map(|fact| (fact.node.to_string(), fact.module().to_owned())));
        catalogue::warn_of_stored_facts(store, "the comparison", &used)
    }

    pub fn revisions(&self) -> ComparedRevisions {
        let name = |version: WorkspaceVersion| version.name.map(str::to_owned);
        ComparedRevisions { before: name(self.before), after: name(self.after) }
    }

    /// The current problems with modules of these nodes, and the earlier ones as warnings.
    pub fn module_problems(&self, nodes: &[NodeImpact]) -> (Problems, Problems) {
        let (mut now, mut then) = (Problems::new(), Problems::new());
        for why in nodes.iter().flat_map(|node| &node.resources).filter_map(|(_, found)| found.as_ref().err()) {
            match why {
                UnknownImpact::Broken { before: false, problems } => {
                    now.extend(name_revision(problems.clone(), self.after))
                }
                UnknownImpact::Broken { before: true, problems } => {
                    then.extend(name_revision(problems.clone(), self.before))
                }
                UnknownImpact::Provisional
                | UnknownImpact::Unread
                | UnknownImpact::SecretFact
                | UnknownImpact::Sealed => {}
            }
        }
        (now, then.into_iter().map(|problem| problem.kind(problem::ProblemKind::Warning)).collect())
    }

    /// The modules of a node whose resources may differ: because of their code or config, or because they are new or
    /// removed.
    fn changed_modules(&self, touched: &ChangedNode) -> Vec<String> {
        let ChangedNode { impact, code } = touched;
        let told = |path: &[String]| path.first().is_some_and(|key| key == "deployment");
        // Every config contains the role and the login user.
        let header = impact.before.map(|entry| &entry.roles) != impact.after.map(|entry| &entry.roles)
            || impact.values.iter().any(|value| told(&value.path));
        let (was, is) = (impact.modules_before(), impact.modules_after());
        let gone = was.iter().filter(|name| !is.contains(name));
        let differs = |name: &String| {
            was.contains(name) != is.contains(name)
                || code.iter().any(|code| code.module == *name)
                || impact.values.iter().any(|value| value.path.first() == Some(name))
        };
        let reads_other = |name: &String| {
            self.after.modules.get(name).is_some_and(|module| module.list_read_modules().iter().any(differs))
        };
        is.iter().filter(|name| header || differs(name) || reads_other(name)).chain(gone).cloned().collect()
    }
}

fn name_revision(problems: Problems, version: WorkspaceVersion) -> Problems {
    match version.name {
        Some(name) => note_revision(problems, name),
        None => problems,
    }
}

//! Decides what a node remembers of a run: when the run begins, with each operation, and when the run ends.

use super::removal_memory::{update_edits, update_makeup, update_setup_commands};
use super::undone_changes::{describe_values, forget_settled_undos, remember_rollbacks};
use super::workspace_checkout::WorkspaceCheckout;
use crate::plan::node_memory::{
    AppliedNote, AppliedRun, ApplyResult, MemoryEntry, MemoryUpdate, NodeEnvironment, NodeMemory, PendingCause,
    PendingTrigger, PublicLines, StoredEntry, UndoMark, UndoneValues, WantedContent, WorkspaceIdentity,
    digest_declaration, name_path_subject, name_secret_edit_subject, name_subject,
};
use crate::plan::undo::JournalListing;
use crate::plan::{NodePlan, Operation, Resource, ResourceId, TriggerAction};
use crate::run::read::planned_node::PlannedNode;
use crate::run::{HostRunner, RunMode};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;
use suil_base::core::{Mask, clock};
use suil_base::git::WorkPresence;

/// The number of last runs that are kept even if no note refers to them.
const KEPT_RUNS: usize = 5;
/// The number of notes that are kept about resources which have left the node.
const KEPT_REMOVALS: usize = 1000;

pub(crate) struct MemoryWriter {
    memory: Arc<NodeMemory>,
    mask: Mask,
    run: AppliedRun,
    /// The digests of the declarations in the data, by subject.
    declarations: BTreeMap<String, String>,
    /// What the run sets. The node remembers that only if the run is undone.
    values: Option<UndoneValues>,
    /// The changes that belong to no operation.
    upkeep: MemoryUpdate,
    /// By the id of the operation.
    by_operation: HashMap<usize, MemoryUpdate>,
    /// The entries for the causes of each command, by the id of its operation.
    causes: HashMap<usize, Vec<StoredEntry<PendingCause>>>,
}

impl MemoryWriter {
    /// Returns `None` if the run is no apply, the node has no readable list, or there is nothing new to remember.
    pub fn new(runner: &HostRunner, planned_node: &PlannedNode, plan: &NodePlan) -> Option<MemoryWriter> {
        let memory = NodeMemory::read(&planned_node.facts);
        if runner.options.mode != RunMode::Apply || !memory.has_readable_list() {
            return None;
        }

        let mut writer = MemoryWriter {
            run: describe_run(runner, planned_node, plan, &memory),
            memory,
            mask: runner.context.vault.mask().clone(),
            declarations: digest_declarations(planned_node),
            values: (!plan.operations.is_empty()).then(|| describe_values(planned_node, plan, runner)),
            upkeep: MemoryUpdate::default(),
            by_operation: HashMap::new(),
            causes: HashMap::new(),
        };
        writer.note_operations(planned_node, plan);
        writer.note_unchanged_resources(planned_node, plan, &runner.context.checkout);
        writer.note_causes(planned_node, plan);
        writer.update_triggers(planned_node);
        writer.note_edits(planned_node, plan);
        writer.update_environment(plan);
        writer.update_public_lines(planned_node);
        writer.upkeep.join(update_setup_commands(&planned_node.desired, &writer.memory, &writer.mask));
        writer.upkeep.join(update_makeup(&planned_node.desired, plan, &writer.memory));
        writer.upkeep.join(forget_settled_undos(&writer.memory, plan));
        writer.upkeep.join(remember_rollbacks(runner, planned_node, &writer.memory, plan));

        if !writer.has_news(plan) {
            return None;
        }

        writer.update_workspace();
        writer.forget_old_notes(planned_node);
        writer.forget_old_runs(planned_node);
        Some(writer)
    }

    /// False for an idle run that would only repeat the last one. It writes nothing, and needs no lock.
    fn has_news(&self, plan: &NodePlan) -> bool {
        let describe_source = |run: &AppliedRun| run.git.clone().map(|git| (git.commit, git.uncommitted));
        let is_repeated = |last: &AppliedRun| {
            last.result == ApplyResult::Done
                && !self.memory.is_undone(last)
                && last.node == self.run.node
                && last.old_rights == self.run.old_rights
                && last.layers == self.run.layers
                && (last.modules.is_empty() || last.modules == self.run.modules)
                && describe_source(last) == describe_source(&self.run)
        };

        !plan.operations.is_empty()
            || !self.upkeep.is_empty()
            || !self.memory.unfinished_undos.is_empty()
            || !self.memory.list_runs().next().is_some_and(is_repeated)
    }

    pub fn build_opening(&self) -> MemoryUpdate {
        let mut update = self.upkeep.clone();
        update.remember(&self.run);
        update
    }

    pub fn find_update(&self, operation: &Operation) -> MemoryUpdate {
        self.by_operation.get(&operation.id).cloned().unwrap_or_default()
    }

    /// `skipped` are the operations that turned out not to be needed, and so have not updated the list.
    pub fn build_closing(&self, has_failed: bool, skipped: impl IntoIterator<Item = usize>) -> MemoryUpdate {
        let mut update = MemoryUpdate::default();
        let result = if has_failed { ApplyResult::Failed } else { ApplyResult::Done };
        update.forget(&StoredEntry::new(self.run.clone()));
        update.remember(&AppliedRun { result, ..self.run.clone() });

        for entry in skipped.into_iter().filter_map(|id| self.causes.get(&id)).flatten() {
            update.forget(entry);
        }
        if !has_failed && self.run.modules.is_empty() {
            self.memory.unfinished_undos.iter().for_each(|undo| update.forget(undo));
        }
        update
    }

    /// The entries that `suil undo` adds to the list: a mark for this run, its values, and what the run has dropped.
    pub fn list_entries_after_undo(&self) -> Vec<ResourceId> {
        let changed = self.upkeep.list_earlier_lines(&self.memory).map(|(line, _)| line);
        let dropped =
            changed.filter(|line| self.memory.find_origin(line).is_some() && line.kind() != WorkspaceIdentity::KIND);
        let mark = UndoMark { key: self.run.key.clone() }.to_line();
        dropped.cloned().chain([mark]).chain(self.values.iter().map(UndoneValues::to_line)).collect()
    }

    fn is_public(&self, text: &str) -> bool {
        self.mask.apply(text) == text
    }

    fn replace_note(&self, subject: String, digest: Option<String>) -> MemoryUpdate {
        let declared = self.declarations.get(&subject).cloned();
        let note = AppliedNote { run: self.run.key.clone(), digest, declared, subject };

        let mut update = MemoryUpdate::default();
        for old in self.memory.notes.get(&note.subject).into_iter().flatten() {
            update.forget(old);
        }
        if self.is_public(&note.subject) {
            update.remember(&note);
        }
        update
    }

    fn note_operations(&mut self, planned_node: &PlannedNode, plan: &NodePlan) {
        let changed: HashSet<&ResourceId> = plan.operations.iter().flat_map(|one| &one.resources).collect();
        let mut digests = HashMap::new();
        for resource in planned_node.desired.resources().filter(|resource| changed.contains(&resource.id())) {
            // A resource may choose among several contents of one file. The content that it writes comes last.
            let mut contents = WantedContent::list(&**resource, &planned_node.facts);
            contents.sort_by_cached_key(|content| {
                let own = plan.operations.iter().filter(|operation| operation.resources.contains(&resource.id()));
                let mut uploads = own.flat_map(|operation| &operation.change.action.uploads);
                (uploads.any(|upload| upload.content.sha256() == content.sha256), content.is_in_place)
            });

            for content in contents {
                digests.insert(
                    name_path_subject(&content.path),
                    content.build_digest(&**resource, &planned_node.facts, &self.mask),
                );
            }
        }

        for operation in &plan.operations {
            // An edit or a removal also ends the content that an earlier run has noted.
            let paths = operation.change.replaces.iter().map(|file| name_path_subject(&file.path));
            let noted_paths = paths.filter(|path| digests.contains_key(path) || self.has_digest(path));

            let mut update = MemoryUpdate::default();
            for subject in operation.subjects.iter().cloned().chain(noted_paths) {
                let digest = digests.get(&subject).cloned().flatten();
                update.join(self.replace_note(subject, digest));
            }
            self.by_operation.insert(operation.id, update);
        }
    }

    fn note_edits(&mut self, planned_node: &PlannedNode, plan: &NodePlan) {
        let positions = plan.index_operations();
        for (id, update) in update_edits(&planned_node.desired, plan, &self.memory, &self.mask) {
            match positions.get(&id).and_then(|position| plan.operations.get(*position)) {
                Some(operation) => self.by_operation.entry(operation.id).or_default().join(update),
                None => self.upkeep.join(update),
            }
        }
    }

    fn has_digest(&self, subject: &str) -> bool {
        self.memory.find_note(subject).is_some_and(|note| note.digest.is_some())
    }

    /// The data may have caught up with the node, as after a hotfix, or after an account was removed by hand.
    fn note_unchanged_resources(&mut self, planned_node: &PlannedNode, plan: &NodePlan, checkout: &WorkspaceCheckout) {
        let changed: HashSet<&ResourceId> =
            plan.operations.iter().filter(|one| !one.subjects.is_empty()).flat_map(|one| &one.resources).collect();
        let changed_subjects: HashSet<&String> = plan.operations.iter().flat_map(|one| &one.subjects).collect();

        let memory = &self.memory;
        let is_newer_work = |note: &AppliedNote| {
            let run = memory.find_run(&note.run).filter(|run| !memory.is_undone(run));
            run.and_then(|run| checkout.find_work_of(run)).is_some_and(WorkPresence::is_lacking)
        };

        let mut digests = BTreeMap::new();
        for subject in self.list_redeclared_subjects(planned_node, plan) {
            let note = memory.find_note(subject);
            if !note.is_some_and(is_newer_work) {
                digests.insert(subject.clone(), note.and_then(|note| note.digest.clone()));
            }
        }
        for resource in planned_node.desired.resources().filter(|resource| !changed.contains(&resource.id())) {
            digests.extend(self.list_adopted_contents(&**resource, planned_node));
        }

        for (subject, digest) in digests.into_iter().filter(|(subject, _)| !changed_subjects.contains(subject)) {
            self.upkeep.join(self.replace_note(subject, digest));
        }
    }

    /// The subjects that have entered the data, changed in it, or left both the data and the node.
    fn list_redeclared_subjects(&self, planned_node: &PlannedNode, plan: &NodePlan) -> BTreeSet<&String> {
        let memory = &self.memory;
        let is_redeclared = |subject: &&String| {
            memory.find_note(subject).and_then(|note| note.declared.as_ref()) != self.declarations.get(*subject)
        };
        let mut subjects: BTreeSet<&String> = self.declarations.keys().filter(is_redeclared).collect();

        if self.run.modules.is_empty() {
            let mut reported: HashSet<&str> =
                plan.leftovers.iter().map(|leftover| leftover.resource.as_str()).collect();
            for forgotten in planned_node.desired.leftovers.list_settled(&planned_node.facts) {
                reported.remove(forgotten.as_str());
            }

            let removals = planned_node.desired.leftovers.removals();
            let staying = removals.iter().filter(|removal| reported.contains(removal.id().as_str()));
            let staying: HashSet<String> = staying.map(|removal| name_subject(&**removal)).collect();

            subjects.extend(memory.notes.keys().filter(is_redeclared).filter(|subject| !staying.contains(*subject)));
        }
        subjects
    }

    /// The subjects and digests of the contents that the node has already, but not from suil.
    fn list_adopted_contents(
        &self,
        resource: &dyn Resource,
        planned_node: &PlannedNode,
    ) -> Vec<(String, Option<String>)> {
        let mut adopted = Vec::new();
        for content in WantedContent::list(resource, &planned_node.facts).iter().filter(|one| one.is_in_place) {
            let subject = name_path_subject(&content.path);
            let note = self.memory.find_note(&subject);

            let is_noted =
                note.is_some_and(|note| note.has_content(&content.sha256, &planned_node.facts) == Some(true));
            if !is_noted && let Some(digest) = content.build_digest(resource, &planned_node.facts, &self.mask) {
                adopted.push((subject, Some(digest)));
            }
        }
        adopted
    }

    /// Each change remembers the commands that it triggers, until they have run for it.
    fn note_causes(&mut self, planned_node: &PlannedNode, plan: &NodePlan) {
        for command in plan.operations.iter().filter(|one| one.is_pending || !one.triggered_by.is_empty()) {
            let Some(id) = command.resources.first() else { continue };
            let declared = planned_node.desired.list_causes(id);
            let is_earlier_cause =
                |one: &&StoredEntry<PendingCause>| one.command == *id && declared.contains(&one.cause);
            let mut entries = Vec::from_iter(self.memory.pending_causes.iter().filter(is_earlier_cause).cloned());

            let earlier = plan.operations.iter().take(command.id - 1);
            let changed = earlier.flat_map(|operation| operation.resources.iter().map(move |id| (operation, id)));
            for (operation, cause) in changed.filter(|(_, id)| declared.contains(id)) {
                let trigger = PendingTrigger::between(&operation.change, &command.change).masked(&self.mask);

                if trigger.action == TriggerAction::Run && self.is_public(&format!("{cause} {id}")) {
                    let entry = PendingCause { cause: cause.clone(), command: id.clone(), why: trigger.why };
                    self.by_operation.entry(operation.id).or_default().remember(&entry);
                    entries.push(StoredEntry::new(entry));
                }
            }

            let update = self.by_operation.entry(command.id).or_default();
            entries.iter().for_each(|entry| update.forget(entry));
            self.causes.insert(command.id, entries);
        }
    }

    /// The triggers of a resource stay for as long as it may still be removed.
    fn update_triggers(&mut self, planned_node: &PlannedNode) {
        let declared = planned_node.desired.list_lasting_triggers();
        for trigger in &declared {
            let is_known = self.memory.list_triggers_of(&trigger.cause).any(|known| known == trigger);
            let reason = trigger.final_reason.as_deref().unwrap_or_default();
            if !is_known && self.is_public(&format!("{} {} {reason}", trigger.cause, trigger.target)) {
                self.upkeep.remember(trigger);
            }
        }

        // Another module may declare the others.
        if !self.run.modules.is_empty() {
            return;
        }
        for trigger in self.memory.triggers.values().flatten().filter(|trigger| !declared.contains(&***trigger)) {
            if !planned_node.desired.may_remove(&trigger.cause, &self.memory.managed) {
                self.upkeep.forget(trigger);
            }
        }
    }

    fn update_environment(&mut self, plan: &NodePlan) {
        let Some(name) = plan.environment.as_deref() else { return };
        let (same, former): (Vec<_>, Vec<_>) = self.memory.environments.iter().partition(|stored| stored.name == name);

        former.into_iter().for_each(|stored| self.upkeep.forget(stored));
        if same.is_empty() {
            self.upkeep.remember(&NodeEnvironment { name: name.to_owned() });
        }
    }

    fn update_public_lines(&mut self, PlannedNode { desired, facts, .. }: &PlannedNode) {
        let files = desired.list_lines_beside_secrets(facts, &self.memory);

        let mut updated = Vec::new();
        for (path, lines) in files.iter().filter(|(path, _)| self.is_public(path)) {
            updated.extend(PublicLines::update(self.memory.find_public_lines(path), path, lines, &self.mask, facts));
        }

        for stored in &self.memory.public_lines {
            let has_left_data = desired.leftovers.knows_all_data && !files.contains_key(&stored.path);
            if has_left_data || updated.iter().any(|lines| lines.path == stored.path) {
                self.upkeep.forget(stored);
            }
        }
        updated.iter().for_each(|lines| self.upkeep.remember(lines));
    }

    fn update_workspace(&mut self) {
        for workspace in &self.memory.workspaces {
            self.upkeep.forget(workspace);
        }
        self.upkeep.remember(&self.run.workspace);
    }

    fn forget_old_notes(&mut self, planned_node: &PlannedNode) {
        let memory = &self.memory;
        if !self.run.modules.is_empty() || memory.notes.len() <= KEPT_REMOVALS {
            return;
        }

        let leftovers = planned_node.desired.leftovers.removals();
        let subjects = planned_node.desired.resources().chain(&leftovers).map(|one| name_subject(&**one));
        let present: HashSet<String> = subjects.chain(self.declarations.keys().cloned()).collect();
        let is_removed = |note: &&StoredEntry<AppliedNote>| note.digest.is_none() && !present.contains(&note.subject);

        let mut removals: Vec<_> = memory.notes.values().flatten().filter(is_removed).collect();
        removals.sort_by_cached_key(|note| Reverse(memory.find_run(&note.run).map(|run| run.number)));
        removals.iter().skip(KEPT_REMOVALS).for_each(|note| self.upkeep.forget(note));
    }

    fn forget_old_runs(&mut self, planned_node: &PlannedNode) {
        let memory = &self.memory;
        let noted: HashSet<&String> = memory.list_notes().map(|note| &note.run).collect();
        let journal = JournalListing::read(&planned_node.node, &planned_node.facts).runs;

        for run in memory.runs.iter().rev().skip(KEPT_RUNS) {
            if !noted.contains(&run.key) && journal.iter().all(|kept| kept.id != run.id) {
                self.upkeep.forget(run);
                self.upkeep.forget(&StoredEntry::new(UndoMark { key: run.key.clone() }));
            }
        }
    }
}

/// A command has no state that the data could catch up with.
fn digest_declarations(planned_node: &PlannedNode) -> BTreeMap<String, String> {
    let mut digests = BTreeMap::new();
    for module in &planned_node.desired.parts {
        for resource in module.resources.iter().map(|one| &**one).filter(|one| !one.id().is_program()) {
            let has_secret = module.depends_on_secret(resource);
            digests.insert(name_subject(resource), digest_declaration(resource, has_secret, &planned_node.facts));

            if has_secret && let Some(path) = resource.id().find_edited_file() {
                digests.insert(name_secret_edit_subject(path), true.to_string());
            }
        }
    }
    digests
}

fn describe_run(runner: &HostRunner, planned_node: &PlannedNode, plan: &NodePlan, memory: &NodeMemory) -> AppliedRun {
    let context = &runner.context;
    let mut git = context.checkout.describe_for(&planned_node.entry, &context.workspace);
    if let Some(git) = &mut git {
        git.subject = context.vault.mask().apply(&git.subject);
    }

    let doubted_run = memory.list_lasting_runs().next().filter(|_| planned_node.evidence.has_unsure_data);
    let mut layers = doubted_run.map(|run| run.layers.clone()).unwrap_or_default();
    layers.extend(context.workspace.digest_optional_layers(&planned_node.entry));

    AppliedRun {
        layers,
        number: memory.list_runs().next().map_or(1, |last| last.number.saturating_add(1)),
        key: planned_node.session.name().chars().take(8).collect(),
        id: runner.run_id.to_string(),
        started: clock::now().timestamp(),
        purpose: context.vault.mask().apply(&runner.options.purpose).chars().take(300).collect(),
        node: planned_node.node.clone(),
        result: ApplyResult::Unfinished,
        modules: runner.options.modules.iter().cloned().collect(),
        has_leftovers: plan.leftovers.iter().any(|leftover| leftover.made),
        old_rights: planned_node.desired.leftovers.list_old_rights(memory),
        installs_role: plan.installs_role,
        workspace: context.checkout.identity().clone(),
        git,
    }
}

//! The operations of an undo that restore files, symlinks and folders.

use super::journal_report::{JournalRecord, SavedThing};
use super::path_facts::PathKind;
use super::restore_paths::PathRestore;
use super::{UndoPlanner, UndoTurn};
use crate::resource::access_paths::is_access_path;
use crate::resource::path::{is_below, parent_folder};
use crate::resource::{
    NodeState, OperationAction, OperationVerb, ResourceChange, ResourceDiff, ResourceId, TextDiff, Undo, UnitWork,
    cover_possible_secrets,
};
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::shell;

/// An operation of the run with more paths than this is undone by one operation.
const SINGLE_PATHS: usize = 5;

/// A longer series of operations is undone by one operation. Older journals do not say what belongs to a tree.
const SINGLE_STEPS_OF_TREE: usize = 20;
const SINGLE_STEPS: usize = 100;

/// The number of changed paths that such an operation names.
const NAMED_PATHS: usize = 10;

/// The number of paths in one call of a program.
const PATHS_PER_CALL: usize = 1000;

/// A file whose present and earlier content all users of the node can read, and into which suil wrote no secret.
#[derive(Clone, Debug)]
pub struct TextRequest {
    /// The script that prints both.
    pub script: String,
}

impl TextRequest {
    /// Reads the output of the script, after its line `%`. All that looks like a secret is hidden, as in every plan.
    pub fn parse_diff(output: &str) -> Option<TextDiff> {
        let read = |mark: char| -> String {
            output.lines().filter_map(|line| line.strip_prefix(mark)).flat_map(|line| [line, "\n"]).collect()
        };
        let (before, after) = (read('<'), read('>'));
        let mut covers = cover_possible_secrets(&before, false);
        covers.extend(cover_possible_secrets(&after, false));
        (before != after).then_some(TextDiff { before, after, covers, ..TextDiff::default() })
    }
}

impl<'a> UndoPlanner<'a> {
    pub(super) fn add_path_operations(&mut self, restores: Vec<PathRestore<'a>>) {
        let mut by_step: BTreeMap<usize, Vec<PathRestore<'a>>> = BTreeMap::new();
        for restore in restores {
            by_step.entry(restore.step()).or_default().push(restore);
        }

        self.plan.joined_steps = self.find_series(&by_step);
        for (step, first) in &self.plan.joined_steps {
            let joined = by_step.remove(step).unwrap_or_default();
            by_step.entry(*first).or_default().extend(joined);
        }

        for (step, restores) in by_step {
            let size = if restores.len() > SINGLE_PATHS { restores.len() } else { 1 };
            restores.chunks(size).for_each(|restores| self.add_path_operation(step, restores));
        }
    }

    /// Finds the long series of steps that only change ordinary paths. Returns the first step of its series for each later one.
    fn find_series(&self, by_step: &BTreeMap<usize, Vec<PathRestore<'a>>>) -> BTreeMap<usize, usize> {
        let is_of_path =
            |record: &&JournalRecord| matches!(record.saved, SavedThing::Path { .. } | SavedThing::Differs { .. });
        let other_steps: BTreeSet<usize> =
            self.report.records.iter().filter(|record| !is_of_path(record)).map(|record| record.step).collect();
        let find_origin = |id: usize| {
            let step = self.find_step(id).filter(|step| !step.guards_access && step.revokes.is_empty())?;
            Some((&step.module, step.is_of_tree))
        };
        let belong_together = |one: &usize, next: &usize| {
            find_origin(*one).is_some()
                && find_origin(*one) == find_origin(*next)
                && other_steps.range(one..=next).next().is_none()
        };

        let mut joined = BTreeMap::new();
        for series in Vec::from_iter(by_step.keys().copied()).chunk_by(belong_together) {
            let [first, later @ ..] = series else { continue };
            let is_of_tree = self.find_step(*first).is_some_and(|step| step.is_of_tree);
            if series.len() > if is_of_tree { SINGLE_STEPS_OF_TREE } else { SINGLE_STEPS } {
                joined.extend(later.iter().map(|step| (*step, *first)));
            }
        }
        joined
    }

    fn add_path_operation(&mut self, step: usize, restores: &[PathRestore<'a>]) {
        let records = || restores.iter().flat_map(|restore| &restore.records);
        let Some(first) = records().min_by_key(|record| record.line) else { return };
        let Some(top) = restores.iter().min_by_key(|restore| restore.path.len()) else { return };
        let (kind, mut change) = if restores.len() == 1 { describe_restore(top) } else { describe_many(top, restores) };

        let overwritten = restores.iter().filter(|one| one.is_conflict && one.now.kind == PathKind::File);
        let keeping: String = overwritten.map(|one| format!("store_original {}\n", shell::quote(one.path))).collect();
        if !keeping.is_empty() {
            change.remarks.push(("keeps", "a copy of the current content in /var/lib/suil/originals".to_owned()));
        }
        change.action = OperationAction::script(keeping + &self.build_restoring_script(restores));
        change.guards_access = restores.iter().any(|one| is_access_path(one.path));
        change.undo = Undo::saves(list_states(restores));
        change.traits.unit_work =
            restores.iter().any(|one| may_define_unit(one.path)).then_some(UnitWork::ChangesFiles);

        let id = ResourceId::new(kind, top.path);
        for record in records() {
            self.restored.entry(record.step).or_default().insert(id.clone());
        }
        self.add_operation(step, UndoTurn::reverse(first), id, change);

        let is_text = restores.len() == 1 && top.is_shown && top.wanted.is_public_text() && top.now.is_public_text();
        if is_text && let Some((copy, draft)) = top.copy.zip(self.drafts.last_mut()) {
            let script = format!("journal_show {} {}\n", self.run.number, shell::join([copy, top.path]));
            draft.text = Some(TextRequest { script });
        }
    }

    /// New paths go first, then folders and single files return, and then the files that share a folder. It goes on after a failure.
    fn build_restoring_script(&self, restores: &[PathRestore<'a>]) -> String {
        let [mut new_files, mut new_folders, mut copies] = <[BTreeMap<&str, Vec<&str>>; 3]>::default();
        let mut lines = BTreeSet::new();

        // Only the slower way tells systemd, and waits for the disk.
        let is_ordinary =
            restores.len() > 1 && !restores.iter().any(|one| is_access_path(one.path) || may_define_unit(one.path));
        for PathRestore { path, records, wanted, now, copy, .. } in restores {
            let (folder, name) = (parent_folder(path), find_name(path));
            let named_copy = copy.filter(|copy| records.len() == 1 && copy.contains('/') && find_name(copy) == name);

            match (wanted.kind, now.kind, named_copy) {
                (PathKind::Missing, PathKind::Folder, _) if is_ordinary => {
                    new_folders.entry(folder).or_default().push(name)
                }
                (PathKind::Missing, ..) if is_ordinary => new_files.entry(folder).or_default().push(name),
                (_, kind, Some(copy)) if is_ordinary && kind != PathKind::Folder => {
                    copies.entry(folder).or_default().push(copy)
                }
                _ => lines.extend(records.iter().map(|record| record.line)),
            }
        }
        let attribute_lines =
            lines.iter().filter(|line| self.report.attributes.contains_key(line)).map(|line| line - 1);
        let lines = &lines | &attribute_lines.collect();
        let lines: Vec<String> = lines.iter().rev().map(usize::to_string).collect();

        let mut calls = list_calls("journal_remove_files", &new_files);
        calls.extend(list_calls("journal_remove_folders", &new_folders));
        calls.extend(lines.chunks(PATHS_PER_CALL).map(|lines| format!("journal_restore_lines {}", lines.join(" "))));
        calls.extend(list_calls("journal_put_copies", &copies));

        let calls: String =
            calls.iter().map(|call| format!("journal_use {} {call} || undo_status=1\n", self.run.number)).collect();
        format!("undo_status=0\n{calls}[ \"$undo_status\" = 0 ] || exit 1\n")
    }
}

fn may_define_unit(path: &str) -> bool {
    path.contains("/systemd/")
        || [".service", ".timer", ".socket", ".path", ".mount"].iter().any(|end| path.ends_with(end))
}

fn find_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// The calls of a function for the words of each folder, the deepest folder first.
fn list_calls(function: &str, by_folder: &BTreeMap<&str, Vec<&str>>) -> Vec<String> {
    let chunks = by_folder
        .iter()
        .rev()
        .flat_map(|(folder, words)| words.chunks(PATHS_PER_CALL).map(move |words| (*folder, words)));
    chunks.map(|(folder, words)| shell::join([function, folder].into_iter().chain(words.iter().copied()))).collect()
}

/// The states from which the undo itself is rolled back. That happens in reverse order, so existing folders come last, the deepest first.
fn list_states(restores: &[PathRestore<'_>]) -> Vec<NodeState> {
    let mut states = Vec::new();
    let mut files: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    let mut folders = BTreeSet::new();

    for restore in restores {
        match (restore.copy, restore.wanted.kind, restore.now.kind) {
            (None, PathKind::File, _) => states.push(NodeState::Access(restore.path.to_owned())),
            (.., PathKind::File) => files.entry(parent_folder(restore.path)).or_default().push(restore.path),
            (.., PathKind::Folder) => drop(folders.insert(restore.path)),
            _ => states.push(NodeState::Entry(restore.path.to_owned())),
        }
    }

    for (folder, paths) in files {
        states.extend(paths.chunks(PATHS_PER_CALL).map(|paths| match paths {
            [path] => NodeState::Entry((*path).to_owned()),
            _ => NodeState::Entries(folder.to_owned(), paths.iter().map(|path| find_name(path).to_owned()).collect()),
        }));
    }
    states.extend(folders.into_iter().rev().map(|folder| NodeState::Entry(folder.to_owned())));
    states
}

/// The kind of the resource, and the change without its action.
fn describe_restore(PathRestore { path, wanted, now, copy, .. }: &PathRestore<'_>) -> (&'static str, ResourceChange) {
    let (verb, title, kind) = match (wanted.kind, now.kind) {
        (PathKind::Missing, kind) => (OperationVerb::Remove, format!("remove {path}"), kind),
        (kind, PathKind::Missing) => (OperationVerb::Create, format!("restore {path}"), kind),
        (kind, _) => (OperationVerb::Change, format!("restore {path}"), kind),
    };
    let mut diff = ResourceDiff::default();
    if wanted.kind == PathKind::Link && wanted.has_other_content(now) {
        let present_target = (now.kind == PathKind::Link).then_some(now.content.as_str());
        diff.add("target", present_target, Some(&wanted.content));
    } else if wanted.kind == now.kind {
        if copy.is_some() && wanted.has_other_content(now) {
            diff.add("content", None, Some(&format!("as before the run ({} bytes, not shown)", wanted.size)));
        }
        for (name, before, after) in now.list_other_access(wanted) {
            diff.add(name, Some(&before), Some(&after));
        }
        for name in wanted.list_other_attributes(now) {
            diff.add(name, None, Some("as before the run"));
        }
    }

    let kind = match kind {
        PathKind::Folder => "directory",
        PathKind::Link => "link",
        _ => "file",
    };
    (kind, ResourceChange { verb, title, diff, ..ResourceChange::default() })
}

/// The same for the paths of a folder. `top` is the shortest of them.
fn describe_many(top: &PathRestore<'_>, restores: &[PathRestore<'_>]) -> (&'static str, ResourceChange) {
    let mut folder = top.path;
    while !restores.iter().all(|one| is_below(one.path, folder)) && folder != "/" {
        folder = parent_folder(folder);
    }
    let removed = restores.iter().filter(|one| one.wanted.kind == PathKind::Missing).count();
    let (verb, word) =
        if removed == restores.len() { (OperationVerb::Remove, "remove") } else { (OperationVerb::Change, "restore") };
    let mut change =
        ResourceChange { verb, title: format!("{word} {} paths in {folder}", restores.len()), ..Default::default() };
    if (1..restores.len()).contains(&removed) {
        change.remarks.push(("removes", format!("{removed} new ones")));
    }

    let changed: Vec<&str> =
        restores.iter().filter(|one| one.wanted.kind == one.now.kind).map(|one| one.path).collect();
    change.remarks.extend(changed.iter().take(NAMED_PATHS).map(|path| ("changes", (*path).to_owned())));
    if changed.len() > NAMED_PATHS {
        change.remarks.push(("changes", format!("and {} more", changed.len() - NAMED_PATHS)));
    }
    ("directory", change)
}

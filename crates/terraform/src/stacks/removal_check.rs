//! Checks whether stacks that a scan no longer finds were really removed, and whether their states are still needed.
//!
//! A state is destroyed only if nothing in the tree uses its place or reads it, even outside the configured stacks, and
//! only if the current commit contains the last apply.

use super::{RestoredStacks, StackEnvironment, find_last_commit};
use crate::graph::{Graph, StateUserQuery, StateUsers, TreePlace, is_file_of_tree};
use crate::store::{KnownStack, StackRunFilter, StackRunMode, StackRunRow, StackState, Store};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::{Problem, Problems, Result, clock, file_tree::FileTree, problem::ProblemKind};
use suil_base::git::GitRepository;

/// The number of newer runs of a stack that are searched for its last apply.
const RUNS: u32 = 50;
/// The file that marks the root of a tree.
const CONFIG_FILE: &str = "stackorder.yaml";
/// The prefix for keys of removed stacks while another tree is searched.
const OTHER_TREE: &str = "this tree//";

/// The results for the stacks that a scan no longer finds.
pub struct RemovalCheck {
    /// The keys of removed stacks that may be destroyed, as far as is known without their code.
    pub gone: Vec<String>,
    /// Stacks that still exist, by key, each with a warning that says how.
    pub existing: BTreeMap<String, Problem>,
    /// Stacks that may or may not have been removed, by key, each with the reason.
    pub refused: BTreeMap<String, Problem>,
    /// The places of their states, from the store.
    places: Vec<(String, Option<String>)>,
    users: Vec<StateUsers>,
    /// The other trees of the repository, by their folders.
    other_trees: Vec<(String, StateUsers)>,
}

/// Checks whether these stacks were removed.
pub fn check_removal(environment: &StackEnvironment, store: &dyn Store, known: &[KnownStack]) -> Result<RemovalCheck> {
    let places: Vec<_> = known.iter().map(|seen| (seen.key.clone(), seen.state.clone())).collect();
    let mut check = RemovalCheck {
        gone: Vec::new(),
        existing: BTreeMap::new(),
        refused: BTreeMap::new(),
        users: if known.is_empty() { Vec::new() } else { scan_users(environment, &places)? },
        other_trees: if known.is_empty() { Vec::new() } else { scan_other_trees(environment, &places) },
        places,
    };
    // Outside git nothing can be restored, which is reported later.
    let git = GitRepository::find(&environment.root).ok();
    for seen in known {
        if let Some(problem) = find_existing(&check, seen).or_else(|| find_later_name(known, seen)) {
            check.existing.insert(seen.key.clone(), problem.kind(ProblemKind::Warning));
            continue;
        }
        if let Some(git) = &git {
            if find_last_commit(environment, git, &seen.key)?.is_none() {
                let problem =
                    Problem::warning(format!("stack `{}` is skipped: it is not in the history of HEAD", seen.key))
                        .note("another branch may still have it; a shallow clone lacks older commits");
                check.existing.insert(seen.key.clone(), problem);
                continue;
            }
            if let Some(problem) = find_newer_commit(environment, store, git, seen)? {
                check.refused.insert(seen.key.clone(), problem.kind(ProblemKind::Refused));
                continue;
            }
        }
        check.gone.push(seen.key.clone());
    }
    Ok(check)
}

/// Finds the users of states in the working tree and in its commit, since a part of the commit may not be checked out.
fn scan_users(environment: &StackEnvironment, removed: &[(String, Option<String>)]) -> Result<Vec<StateUsers>> {
    let query = StateUserQuery {
        repo: &environment.repo,
        root: &environment.root,
        options: &environment.layers.options,
        backend_config: &environment.backend_config,
        removed,
    };
    let note = "suil reads all code of the tree to find the states that are in use";
    let noted = |problems: Problems| problems.into_iter().map(|problem| problem.note(note)).collect::<Problems>();
    let mut users = vec![StateUsers::of_disk(&query).map_err(noted)?];
    if environment.sha.is_some()
        && let Ok(git) = GitRepository::find(&environment.root)
    {
        let tree: Arc<dyn FileTree> = Arc::new(git.revision("HEAD")?);
        users.push(StateUsers::of_revision(&query, &tree).map_err(noted)?);
    }
    Ok(users)
}

/// Finds the users of states in other trees of the repository. Unreadable parts are reported in their own tree.
fn scan_other_trees(environment: &StackEnvironment, removed: &[(String, Option<String>)]) -> Vec<(String, StateUsers)> {
    let top = environment.root.ancestors().find(|folder| folder.join(".git").exists());
    let Some(top) = top else { return Vec::new() };
    // A file below the root of a tree is another one in each tree.
    let shared = removed.iter().filter(|(_, place)| place.as_deref().is_some_and(|place| !is_file_of_tree(place)));
    // The other tree may have a stack with the same key.
    let shared: Vec<_> = shared.map(|(key, place)| (format!("{OTHER_TREE}{key}"), place.clone())).collect();
    let Ok(tracked) = GitRepository::containing(top).tracked() else { return Vec::new() };
    if shared.is_empty() {
        return Vec::new();
    }
    let mut folders: Vec<&str> = tracked.files.iter().filter_map(|path| path.strip_suffix(CONFIG_FILE)).collect();
    // `.stackorder.yaml` belongs to a stack, and marks no tree.
    folders.retain(|folder| folder.is_empty() || folder.ends_with('/'));
    folders.sort_unstable();
    let roots = folders.into_iter().map(|folder| (folder.trim_end_matches('/'), top.join(folder)));
    let others = roots.filter(|(_, root)| !environment.root.starts_with(root) && root.is_dir());
    let trees = others.filter_map(|(folder, root)| {
        let query = StateUserQuery {
            repo: &environment.repo,
            root: &root,
            options: &environment.layers.options,
            backend_config: &environment.backend_config,
            removed: &shared,
        };
        Some((folder.to_owned(), StateUsers::of_disk(&query).ok()?))
    });
    trees.collect()
}

/// Why a stack that is no longer found still exists.
fn find_existing(check: &RemovalCheck, seen: &KnownStack) -> Option<Problem> {
    let (key, users) = (&seen.key, &check.users);
    if let Some(at) = users.iter().position(|users| users.has_code(key)) {
        let problem = Problem::new(format!("stack `{key}` is not destroyed: the tree still has its code"));
        return Some(match at {
            0 => problem.note("the configuration of the tree does not include it as a stack").note("if its state was moved to an instance, it must not be destroyed").help(format!(
                "to destroy it, make it a stack again (`stacks` in `stackorder.yaml`), then run `suil infra destroy \
                 --stacks {key}`"
            )),
            _ => problem
                .note("HEAD has it, but it is not checked out here")
                .help("if it was removed, commit the removal first; otherwise check it out"),
        });
    }
    let place = seen.state.as_deref()?;
    if let Some(user) = users.iter().find_map(|users| users.find_user(place)) {
        return Some(state_in_use_problem(key, &user.key, place));
    }
    let (folder, user) = check.find_user_elsewhere(place)?;
    Some(state_used_elsewhere_problem(key, folder, user, place))
}

/// Why a removed stack is left to another removed one that existed later: both had the same state, as after a rename.
fn find_later_name(known: &[KnownStack], seen: &KnownStack) -> Option<Problem> {
    let is_later = |other: &&KnownStack| {
        let is_same = other.state.is_some() && other.state == seen.state;
        is_same && other.key != seen.key && (other.last, &other.key) > (seen.last, &seen.key)
    };
    let (key, later) = (&seen.key, known.iter().filter(is_later).max_by_key(|other| (other.last, &other.key))?);
    let problem = Problem::new(format!("stack `{key}` is not destroyed: `{}` used its state later", later.key));
    Some(problem.help(format!("`suil infra destroy --removed --stacks {}` destroys that one", later.key)))
}

fn state_used_elsewhere_problem(key: &str, folder: &str, user: &str, place: &str) -> Problem {
    Problem::new(format!("stack `{key}` is not destroyed: its state is now that of `{user}` in the tree `{folder}`"))
        .note(format!("the state is in {place}"))
        .help("if it was moved there, you need not do anything")
}

fn state_in_use_problem(key: &str, user: &str, place: &str) -> Problem {
    Problem::new(format!("stack `{key}` is not destroyed: its state is now that of `{user}`"))
        .note(format!("the state is in {place}"))
        .help(format!("if it was renamed, you need not do anything; `suil infra destroy --stacks {user}` destroys it"))
}

/// Why it is unknown whether a stack was removed: a newer commit contains it, or HEAD does not contain its last apply.
fn find_newer_commit(
    environment: &StackEnvironment,
    store: &dyn Store,
    git: &GitRepository,
    seen: &KnownStack,
) -> Result<Option<Problem>, Problem> {
    let (key, Some(head)) = (&seen.key, &environment.sha) else { return Ok(None) };
    let (path, _) = crate::graph::stack_key::split_key(key);
    let folders = [path.to_owned(), super::restore_removed::to_code_folder(environment, key)];
    for (commit, branch) in git.newer_branch_commits(head)? {
        let [path, own] = &folders;
        // In a folder with several stacks, only the folder of a layer shows whether its stack exists.
        if git.has_path(&commit, own)? && !(path == own && git.has_path(head, path)?) {
            let what = format!("stack `{key}` is not removed in `{branch}`, which is newer than HEAD");
            return Ok(Some(Problem::new(what).help(format!("check out or merge `{branch}`, then try again"))));
        }
    }
    let Some(run) = find_last_apply(store, &environment.repo, key)? else { return Ok(None) };
    let Some(commit) = run.commit.as_deref().filter(|commit| *commit != head) else { return Ok(None) };
    if git.contains_commit(head, commit)? {
        return Ok(None);
    }

    // After a squash merge or a rebase, HEAD has removed the very code that was applied. A branch that has brought the stack back
    // contains the last commit before its removal.
    if let Some(last) = find_last_commit(environment, git, key)?
        && git.has_same_path(commit, &last, &super::restore_removed::to_code_folder(environment, key))?
        && !git.contains_commit(commit, &last)?
    {
        return Ok(None);
    }

    let short = commit.get(..12).unwrap_or(commit);
    let (who, at) = (&run.who, clock::format_timestamp(run.started));
    let is_here = git.commit(commit).is_ok();
    let problem = Problem::new(format!("stack `{key}` was applied by commit {short}, which HEAD does not contain"))
        .note(format!("{who} applied it at {at}, in run `{}`; so HEAD does not show whether it was removed", run.id));
    Ok(Some(match is_here {
        true => problem.help(format!(
            "merge that commit; or check out a commit that has the stack, and run `suil infra destroy --stacks {key}` \
             there"
        )),
        false => problem.help(format!(
            "fetch and merge that commit (`git fetch`, in a shallow clone with `--unshallow`); or check out a commit \
             that has the stack, and run `suil infra destroy --stacks {key}` there"
        )),
    }))
}

/// The stacks among `keys` that had been removed when `run` began to destroy them, and exist again: one problem for
/// each.
pub fn check_returned(environment: &StackEnvironment, run: &StackRunRow, keys: &[String]) -> Result<Problems, Problem> {
    let (Some(then), Some(head)) = (&run.commit, &environment.sha) else { return Ok(Problems::new()) };
    let Ok(git) = GitRepository::find(&environment.root) else { return Ok(Problems::new()) };
    let mut problems = Problems::new();
    for key in keys.iter().filter(|_| then != head) {
        let folder = super::restore_removed::to_code_folder(environment, key);
        if git.commit(then).is_ok() && !git.has_path(then, &folder)? && git.has_path(head, &folder)? {
            let what = format!("stack `{key}` was removed when run `{}` started, but is in the tree again", run.id);
            let help = format!("`suil infra destroy --stacks {key}` destroys it anyway");
            problems.push(Problem::new(what).help(help).kind(ProblemKind::Refused));
        }
    }
    Ok(problems)
}

/// The last run that started to apply a stack.
fn find_last_apply(store: &dyn Store, tree: &str, key: &str) -> Result<Option<StackRunRow>, Problem> {
    let recorded = store.last_applies(tree)?.get(key).map(|last| store.run(&last.run)).transpose()?.flatten();
    if let Some(run) = recorded.filter(|run| run.mode == StackRunMode::Apply) {
        return Ok(Some(run));
    }

    // The record is of a failed destroy, or an older suil has made none.
    let filter = StackRunFilter {
        repo: Some(tree.to_owned()),
        mode: Some(StackRunMode::Apply),
        stack: Some(key.to_owned()),
        limit: Some(RUNS),
        ..StackRunFilter::default()
    };
    for run in store.runs(&filter)? {
        let begun = [StackState::Applying, StackState::Applied, StackState::Failed, StackState::Unknown];
        if store.stacks(&run.id)?.iter().any(|row| row.stack == *key && begun.contains(&row.state)) {
            return Ok(Some(run));
        }
    }
    Ok(None)
}

impl RemovalCheck {
    /// The stack of another tree whose state is at this place: the folder of that tree, and the key.
    fn find_user_elsewhere(&self, place: &str) -> Option<(&str, &str)> {
        let mut trees = self.other_trees.iter().filter(|_| !is_file_of_tree(place));
        trees.find_map(|(folder, users)| Some((folder.as_str(), users.find_user(place)?.key.as_str())))
    }

    /// The problems that prevent the destruction of `keys`, whose code is restored: another stack has, may have or
    /// reads one of their states.
    pub fn find_users(
        &mut self,
        environment: &StackEnvironment,
        graph: &Graph,
        restored: &RestoredStacks,
        keys: &[String],
    ) -> Result<Problems> {
        let stacks: Vec<_> = keys.iter().filter_map(|key| Some(&restored.unit(key)?.stack)).collect();
        let mut places = self.places.clone();
        for (key, place) in &mut places {
            if let Some(stack) = stacks.iter().find(|stack| stack.key == *key) {
                *place = stack.state.clone().or(place.take());
            }
        }
        if places != self.places {
            self.users = scan_users(environment, &places)?;
            self.places = places;
        }
        let own: BTreeSet<&str> = graph.stacks.iter().map(|stack| stack.key.as_str()).collect();
        let mut problems = Problems::new();
        for stack in stacks {
            let user = stack.state.as_deref().and_then(|place| {
                Some((self.users.iter().find_map(|users| users.find_user(place))?.key.as_str(), place))
            });
            if let Some((user, place)) = user {
                problems.push(state_in_use_problem(&stack.key, user, place).kind(ProblemKind::Refused));
                continue;
            }
            let is_own = |key: &str| own.contains(key);
            if let Some(user) = self.users.iter().find_map(|users| users.find_possible_user(stack, is_own)) {
                problems.push(unknown_place_problem(&stack.key, stack.state.as_deref(), &user.key));
            }
        }
        for (folder, users) in &self.other_trees {
            for (from, to, at) in users.find_readers() {
                if let Some(to) = to.strip_prefix(OTHER_TREE).filter(|to| keys.iter().any(|key| key == to)) {
                    problems.push(reader_problem(&format!("{folder}/{from}"), to, at));
                }
            }
        }
        let mut told = BTreeSet::new();
        for (from, to, at) in self.users.iter().flat_map(StateUsers::find_readers) {
            if keys.iter().any(|key| key == to) && told.insert((from, to)) {
                problems.push(reader_problem(from, to, at));
            }
        }
        Ok(problems)
    }
}

/// The problem of a stack that may have the state of a removed one.
fn unknown_place_problem(removed: &str, place: Option<&str>, user: &str) -> Problem {
    let problem = match place {
        Some(place) => Problem::new(format!("suil cannot find out where stack `{user}` has its state"))
            .note(format!("it may be {place}, the state of removed stack `{removed}`"))
            .help(format!("write the backend settings of `{user}` into its code, or into `backend_config`")),
        None => Problem::new(format!("suil cannot find out where the removed stack `{removed}` has its state"))
            .note(format!("it may be the state of stack `{user}`, which has the same kind of backend"))
            .help(format!("restore the code of `{removed}`, then run `suil infra destroy --stacks {removed}`")),
    };
    problem.kind(ProblemKind::Refused)
}

/// The problem of a stack that depends on a removed one.
fn reader_problem(from: &str, to: &str, at: Option<&TreePlace>) -> Problem {
    let problem = Problem::new(format!("stack `{from}` depends on removed stack `{to}`")).kind(ProblemKind::Refused);
    let problem = match at {
        Some(at) => problem.note(format!("at {at}")),
        None => problem,
    };
    problem.help("remove this dependency from its code first, or restore the removed stack")
}

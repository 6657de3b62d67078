//! Collects the facts for the rules of an apply from GitHub, git and the store. It asks only for what the policy needs.

use super::pull_locks::{describe_holder, find_foreign_locks};
use crate::api::repository::Repository;
use crate::api::repository_api::{BranchActivity, EnvironmentState, PullRequest, PullRequestReview, parse_time};
use crate::api::work_error::WorkError;
use crate::pull::apply_gate::{
    CommandOrigin, GateFacts, GateFailure, GateMoment, OwnedStacks, PullFacts, ReviewFacts, StackFacts,
};
use crate::pull::base_changes::list_changed;
use crate::pull::code_owners::CodeOwners;
use crate::pull::pull_view::{LoadedRun, PlanStatus, StackView};
use crate::pull::resolve_change::ChangeResolver;
use crate::store::clone_cache::branch_ref;
use crate::store::github_server::GithubServer;
use crate::store::pull_rows::PullState;
use crate::store::resolved_change::ResolvedChange;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use suil_base::git::BareClone;
use suil_terraform::graph::{self, Graph, ROOT_FILE};
use suil_terraform::store::{StackCheckState, StackRunMode};

/// How long GitHub may take to determine whether a pull request can be merged.
const MERGE_TRIES: u32 = 10;

/// An apply that was asked for.
pub struct GateRequest<'a> {
    pub server: &'a GithubServer,
    pub repo: &'a Repository,
    pub clone: &'a BareClone,
    pub pull: &'a PullRequest,
    pub change: &'a ResolvedChange,
    /// All runs of the pull request.
    pub runs: &'a [LoadedRun],
    /// The stacks to apply.
    pub stacks: &'a [StackView],
    /// The stacks of the default branch, with its policy.
    pub graph: &'a Graph,
    pub who: &'a str,
    /// True for a program with a key.
    pub is_program: bool,
    pub origin: CommandOrigin,
}

impl GateRequest<'_> {
    /// Returns the rules that refuse the apply.
    pub fn check(&self, moment: GateMoment) -> Result<Vec<GateFailure>, WorkError> {
        let policy = &self.graph.policy;
        let needs_reviews = policy.require_approvals > 0
            || policy.require_codeowner_review
            || policy.four_eyes
            || self.stacks.iter().any(|stack| stack.destroys);
        let find_active = |mode| self.runs.iter().find(|run| run.run.mode == mode && run.is_active());
        let count_left = |run: &LoadedRun| run.stacks.iter().filter(|stack| !stack.state.is_settled()).count();
        let mut facts = GateFacts {
            policy,
            moment,
            applies_merges: self.server.backend.abilities().applies_merges,
            requester: (!self.is_program).then_some(self.who),
            origin: self.origin.clone(),
            pull: self.read_pull(needs_reviews)?,
            reviews: if needs_reviews { self.read_reviews()? } else { Vec::new() },
            members: None,
            owned: if policy.require_codeowner_review { self.read_owners()? } else { None },
            stacks: self.read_stacks()?,
            running_plans: find_active(StackRunMode::Plan).map(|run| (count_left(run), run.stacks.len())),
            applier: find_active(StackRunMode::Apply).map(|run| run.run.who.clone()),
        };
        if self.server.backend.abilities().sees_teams {
            facts.members = Some(self.read_members(&facts)?);
        }
        Ok(facts.list_failures())
    }

    /// `None` if the configuration does not choose the environment of the stack's apply.
    fn name_environment(&self, stack: &StackView) -> Option<&str> {
        let configured = self.change.stack(&stack.key)?.environment.as_str();
        let chosen = self.server.backend.apply_environments().choose(configured);
        (chosen == configured && !matches!(configured, "" | "default")).then_some(chosen)
    }

    fn find_missing_environments(&self) -> Result<BTreeSet<&str>, WorkError> {
        let mut missing = BTreeSet::new();
        for name in BTreeSet::from_iter(self.stacks.iter().filter_map(|stack| self.name_environment(stack))) {
            if self.server.api(self.repo).read_environment(name)? == EnvironmentState::Missing {
                missing.insert(name);
            }
        }
        Ok(missing)
    }

    fn read_pull(&self, needs_pushers: bool) -> Result<PullFacts, WorkError> {
        let (mut pull, state) = (self.pull.clone(), PullState::from_pull(self.pull));
        for _ in 0..MERGE_TRIES {
            if pull.mergeable.is_some() || state != PullState::Open {
                break;
            }
            std::thread::sleep(Duration::from_secs(1).min(self.server.settings.times.resend));
            pull = self.server.api(self.repo).pull(pull.number)?;
        }
        let api = self.server.api(self.repo);
        let pushes = api.pushes(&self.pull.head)?;
        // If GitHub does not list the push, it was shortly before the first plan.
        let planned = self.runs.iter().find(|run| run.run.commit.as_ref() == Some(&self.pull.head.sha));
        let pushed = pushes.iter().flatten().next().and_then(|push| parse_time(&push.timestamp));
        Ok(PullFacts {
            pushed: pushed.or(planned.map(|run| run.run.started)).unwrap_or_default(),
            base_changed: api.base_changed_at(self.pull.number)?,
            pushers: pushes.filter(|_| needs_pushers).map(|pushes| self.list_pushers(&pushes)).transpose()?,
            state,
            is_draft: self.pull.draft,
            has_conflict: pull.mergeable == Some(false) || pull.mergeable_state.as_deref() == Some("dirty"),
            author: self.pull.author().to_owned(),
            head: self.pull.head.sha.clone(),
            base: self.pull.base.branch.clone(),
            default_branch: self.repo.branch.clone(),
        })
    }

    fn read_reviews(&self) -> Result<Vec<ReviewFacts>, WorkError> {
        let mut last: BTreeMap<String, PullRequestReview> = BTreeMap::new();
        let api = self.server.api(self.repo);
        for review in api.reviews(self.pull.number)? {
            let Some(user) = review.user.as_ref().filter(|user| user.is_person()) else { continue };
            // A remark takes no approval back.
            if !matches!(review.state.to_uppercase().as_str(), "COMMENTED" | "PENDING") {
                last.insert(user.login.clone(), review);
            }
        }
        let mut reviews = Vec::new();
        for (login, review) in last {
            let is_approval = review.state.eq_ignore_ascii_case("APPROVED");
            if (is_approval || review.state.eq_ignore_ascii_case("CHANGES_REQUESTED")) && api.may_push(&login)? {
                let has_same_diff =
                    self.has_same_diff(review.commit_id.as_deref().unwrap_or_default(), &self.pull.head.sha)?;
                let submitted = review.submitted_at.as_deref().and_then(parse_time).unwrap_or_default();
                reviews.push(ReviewFacts { login, is_approval, has_same_diff, submitted });
            }
        }
        Ok(reviews)
    }

    /// Leaves out pushes that only bring the base branch in.
    fn list_pushers(&self, pushes: &[BranchActivity]) -> Result<Vec<String>, WorkError> {
        let mut pushers = vec![self.pull.author().to_owned()];
        for push in pushes {
            let Some(actor) = push.actor.as_ref().filter(|actor| !pushers.contains(&actor.login)) else { continue };
            if !self.has_same_diff(&push.before, &push.after)? {
                pushers.push(actor.login.clone());
            }
        }
        Ok(pushers)
    }

    /// True if two commits change the same in their merge bases.
    fn has_same_diff(&self, first: &str, second: &str) -> Result<bool, WorkError> {
        // After a force push no ref leads to the older commit. That of a fork is never fetched.
        let is_known = |commit: &str| {
            self.clone.has_commit(commit) || !self.pull.is_from_fork() && self.clone.fetch_commit(commit).is_ok()
        };
        if first == second || !is_known(first) || !is_known(second) {
            return Ok(first == second);
        }
        // The base branch contains the commits of a merged pull request.
        let base = match self.pull.merged {
            true => self.change.merge_base.clone(),
            false => self.clone.commit(&branch_ref(&self.pull.base.branch))?,
        };
        let read = |commit: &str| self.clone.read_patch(&self.clone.merge_base(&base, commit)?, commit);
        Ok(read(first)?.has_same_changes(&read(second)?))
    }

    /// A stack needs the owners of its folder, and those of each changed file that affects it.
    fn read_owners(&self) -> Result<Option<Vec<OwnedStacks>>, WorkError> {
        let branch = self.clone.commit(&branch_ref(&self.repo.branch))?;
        let Some(rules) = CodeOwners::read(self.clone, &branch)? else { return Ok(None) };
        let mut owned: BTreeMap<Vec<String>, Vec<String>> = BTreeMap::new();
        for stack in self.stacks {
            let path = graph::stack_key::split_key(&stack.key).0;
            owned.entry(rules.find(&format!("{path}/main.tf"))).or_default().push(stack.key.clone());
        }
        let commit = find_own_commit(self.pull);
        let mut files: BTreeMap<Vec<String>, Vec<String>> = BTreeMap::new();
        for path in self.clone.changed_paths(&self.change.merge_base, commit)? {
            files.entry(rules.find(&path)).or_default().push(path);
        }
        let own = self.server.clones.graph(self.clone, self.repo, commit, None)?;
        for (owners, changed) in files {
            let affects_all = changed.iter().any(|path| path == ROOT_FILE);
            // With its own configuration, a pull request could hide a file.
            let keys: Vec<String> =
                [&*own, self.graph].iter().flat_map(|graph| list_changed(graph, changed.clone())).collect();
            let affected =
                self.stacks.iter().filter(|stack| affects_all || self.list_keys(stack).any(|key| keys.contains(&key)));
            owned.entry(owners).or_default().extend(affected.map(|stack| stack.key.clone()));
        }
        let owned = owned.into_iter().filter(|(owners, keys)| !owners.is_empty() && !keys.is_empty());
        let to_names =
            |owners: Vec<String>| owners.iter().map(|owner| owner.trim_start_matches('@').to_owned()).collect();
        Ok(Some(owned.map(|(owners, keys)| OwnedStacks { owners: to_names(owners), keys }).collect()))
    }

    /// The key of a stack, and its former one.
    fn list_keys(&self, stack: &StackView) -> impl Iterator<Item = String> {
        self.change.add_former_keys(std::slice::from_ref(&stack.key)).into_iter()
    }

    /// Asks about the requester for the teams of stacks, and about the reviewers for the teams among the owners. A team
    /// without an organisation belongs to the owner of the repository.
    fn read_members(&self, facts: &GateFacts<'_>) -> Result<BTreeSet<(String, String)>, WorkError> {
        let allowed = facts
            .stacks
            .iter()
            .flat_map(|stack| stack.teams.iter().flatten())
            .filter_map(|team| Some((team, facts.requester?)));
        let owners = facts.owned.iter().flatten().flat_map(|owned| &owned.owners).filter(|owner| owner.contains('/'));
        let reviewing = owners.flat_map(|team| facts.reviews.iter().map(move |review| (team, review.login.as_str())));
        let mut members = BTreeSet::new();
        for (team, login) in allowed.chain(reviewing).collect::<BTreeSet<_>>() {
            let (organisation, name) = team.split_once('/').unwrap_or((self.repo.owner(), team));
            if self.server.api(self.repo).is_team_member(organisation, name, login)? {
                members.insert((team.clone(), login.to_owned()));
            }
        }
        Ok(members)
    }

    fn read_stacks(&self) -> Result<Vec<StackFacts>, WorkError> {
        let policy = &self.graph.policy;
        let without_file = if policy.from_plan { self.find_missing_artifacts()? } else { Vec::new() };
        let resolver = ChangeResolver { clones: &self.server.clones, clone: self.clone, repo: self.repo };
        let behind = resolver.find_outdated_stacks(self.pull, self.change)?;
        let locks = find_foreign_locks(self.server, self.repo, self.pull.number)?;
        let plans: BTreeSet<&String> = self.stacks.iter().filter_map(|stack| stack.plan_run.as_ref()).collect();
        let checks =
            plans.into_iter().map(|run| self.server.store.checks(run)).collect::<Result<Vec<_>, _>>()?.concat();
        let missing_environments = self.find_missing_environments()?;
        let read = |stack: &StackView| StackFacts {
            missing_environment: self
                .name_environment(stack)
                .filter(|name| missing_environments.contains(name))
                .map(str::to_owned),
            key: stack.key.clone(),
            teams: self
                .list_keys(stack)
                .map(|key| find_teams(self.graph, &key).to_vec())
                .chain(self.change.stack(&stack.key).map(|known| known.allowed_teams.clone()))
                .collect(),
            destroys: stack.destroys,
            is_planned: stack.plan == PlanStatus::Planned,
            lacks_plan_file: without_file.contains(&stack.key),
            is_behind: behind.contains(&stack.key),
            failed_checks: (checks.iter())
                .filter(|check| check.stack == stack.key && Some(&check.run) == stack.plan_run.as_ref())
                .filter(|check| check.state == StackCheckState::Fail)
                .map(|check| check.name.clone())
                .collect(),
            lock_holder: locks
                .iter()
                .find(|lock| self.list_keys(stack).any(|key| key == lock.stack))
                .map(|lock| describe_holder(self.server, lock)),
        };
        Ok(self.stacks.iter().map(read).collect())
    }

    /// The stacks whose plan files GitHub has deleted.
    fn find_missing_artifacts(&self) -> Result<Vec<String>, WorkError> {
        let mut known: BTreeMap<i64, BTreeSet<String>> = BTreeMap::new();
        let mut missing = Vec::new();
        for stack in self.stacks {
            let run = self.runs.iter().find(|run| Some(&run.run.id) == stack.plan_run.as_ref());
            let workflow = run.and_then(|run| run.workflow_run(&stack.key));
            let (Some(workflow), Some(artifact)) = (workflow, &stack.plan_artifact) else {
                continue;
            };
            let names = match known.entry(workflow) {
                std::collections::btree_map::Entry::Occupied(names) => names.into_mut(),
                std::collections::btree_map::Entry::Vacant(free) => {
                    free.insert(self.server.api(self.repo).artifacts(workflow)?.into_iter().collect())
                }
            };
            if !names.contains(artifact) {
                missing.push(stack.key.clone());
            }
        }
        Ok(missing)
    }
}

/// The teams that may apply a stack. The default branch decides: one that it does not have yet gets the teams of its folder, or
/// else those of the repository.
fn find_teams<'a>(graph: &'a Graph, key: &str) -> &'a [String] {
    let path = graph::stack_key::split_key(key).0;
    let known = graph.stacks.iter().find(|stack| stack.key == key);
    let known = known.or_else(|| graph.stacks.iter().find(|stack| stack.path == path));
    known.map_or(&graph.policy.allowed_teams, |stack| &stack.config.allowed_teams)
}

/// The commit with the changes of a pull request. That of a fork is never fetched, but its merge is in the repository.
pub fn find_own_commit(pull: &PullRequest) -> &str {
    pull.merge_commit_sha.as_ref().filter(|_| pull.merged && pull.is_from_fork()).unwrap_or(&pull.head.sha)
}

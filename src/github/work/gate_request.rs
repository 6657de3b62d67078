//! Collects the facts for the rules of an apply from GitHub, git and the store. It asks only for what the policy needs.

use super::foreign_locks::{describe_holder, find_foreign_locks};
use crate::github::api::repository::Repository;
use crate::github::api::repository_api::{PullRequest, PullRequestReview};
use crate::github::api::work_error::WorkError;
use crate::github::pull::apply_gate::{
    GateFacts, GateFailure, GateMoment, OwnedStacks, PullFacts, ReviewFacts, StackFacts,
};
use crate::github::pull::code_owners::CodeOwners;
use crate::github::pull::pull_view::{LoadedRun, PlanStatus, StackView};
use crate::github::store::clone_cache::branch_ref;
use crate::github::store::github_server::GithubServer;
use crate::github::store::pull_rows::PullState;
use crate::github::store::resolved_change::ResolvedChange;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use suil_base::git::BareClone;
use suil_terraform::graph::{self, AffectedQuery, AffectedReason, Graph};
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
    pub runs: &'a [LoadedRun],
    /// The stacks to apply.
    pub stacks: &'a [StackView],
    /// The stacks of the default branch, with its policy.
    pub graph: &'a Graph,
    pub who: &'a str,
    /// True for a program with a key.
    pub is_program: bool,
}

impl GateRequest<'_> {
    /// Returns the rules that refuse the apply.
    ///
    /// # Errors
    /// GitHub, git or the store failed.
    pub fn check(&self, moment: GateMoment) -> Result<Vec<GateFailure>, WorkError> {
        let policy = &self.graph.policy;
        let is_before = moment == GateMoment::BeforeMerge;
        let needs_reviews = is_before && (policy.require_approvals > 0 || policy.require_codeowner_review);
        let find_active = |mode| self.runs.iter().find(|run| run.run.mode == mode && run.is_active());
        let count_left = |run: &LoadedRun| run.stacks.iter().filter(|stack| !stack.state.is_settled()).count();
        let mut facts = GateFacts {
            policy,
            moment,
            applies_merges: self.server.backend.abilities().applies_merges,
            requester: (!self.is_program).then_some(self.who),
            pull: self.read_pull()?,
            reviews: if needs_reviews { self.read_reviews()? } else { Vec::new() },
            members: None,
            owned: if policy.require_codeowner_review { self.read_owners()? } else { None },
            stacks: self.read_stacks(moment)?,
            running_plans: find_active(StackRunMode::Plan).map(|run| (count_left(run), run.stacks.len())),
            applier: find_active(StackRunMode::Apply).map(|run| run.run.who.clone()),
        };
        if self.server.backend.abilities().sees_teams {
            facts.members = Some(self.read_members(&facts)?);
        }
        Ok(facts.list_failures())
    }

    fn read_pull(&self) -> Result<PullFacts, WorkError> {
        let (mut pull, state) = (self.pull.clone(), PullState::from_pull(self.pull));
        for _ in 0..MERGE_TRIES {
            if pull.mergeable.is_some() || state != PullState::Open {
                break;
            }
            std::thread::sleep(Duration::from_secs(1).min(self.server.settings.times.resend));
            pull = self.server.api(self.repo).pull(pull.number)?;
        }
        Ok(PullFacts {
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
            if review.state.eq_ignore_ascii_case("APPROVED") && api.may_push(&login)? {
                let has_same_diff = self.is_same_change(review.commit_id.as_deref().unwrap_or_default())?;
                reviews.push(ReviewFacts { login, is_approval: true, has_same_diff });
            }
        }
        Ok(reviews)
    }

    /// True for the head, and for an older commit that changes the same in its merge base.
    fn is_same_change(&self, commit: &str) -> Result<bool, WorkError> {
        let head = &self.pull.head.sha;
        if commit == head {
            return Ok(true);
        }
        if !self.clone.has_commit(commit) {
            return Ok(false);
        }
        let base = self.clone.commit(&branch_ref(&self.pull.base.branch))?;
        let digest = |commit: &str| self.clone.digest_changes(&self.clone.merge_base(&base, commit)?, commit);
        Ok(digest(commit)? == digest(head)?)
    }

    fn read_owners(&self) -> Result<Option<Vec<OwnedStacks>>, WorkError> {
        let branch = self.clone.commit(&branch_ref(&self.repo.branch))?;
        let Some(rules) = CodeOwners::read(self.clone, &branch)? else { return Ok(None) };
        let mut owned: BTreeMap<Vec<String>, Vec<String>> = BTreeMap::new();
        for stack in self.stacks {
            let path = graph::stack_key::split_key(&stack.key).0;
            owned.entry(rules.find(&format!("{path}/main.tf"))).or_default().push(stack.key.clone());
        }
        let owned = owned.into_iter().filter(|(owners, _)| !owners.is_empty()).map(|(owners, keys)| OwnedStacks {
            owners: owners.iter().map(|owner| owner.trim_start_matches('@').to_owned()).collect(),
            keys,
        });
        Ok(Some(owned.collect()))
    }

    /// Asks about the requester for the teams of stacks, and about the reviewers for the teams among the owners. A team
    /// without an organisation belongs to the owner of the repository.
    fn read_members(&self, facts: &GateFacts<'_>) -> Result<BTreeSet<(String, String)>, WorkError> {
        let allowed =
            facts.stacks.iter().flat_map(|stack| &stack.teams).filter_map(|team| Some((team, facts.requester?)));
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

    fn read_stacks(&self, moment: GateMoment) -> Result<Vec<StackFacts>, WorkError> {
        let policy = &self.graph.policy;
        let without_file = if policy.from_plan { self.find_missing_artifacts()? } else { Vec::new() };
        let behind = match policy.require_current && moment == GateMoment::BeforeMerge {
            true => find_outdated_stacks(self.clone, self.pull, self.graph, self.change)?,
            false => Vec::new(),
        };
        let locks = find_foreign_locks(self.server, self.repo, self.pull.number)?;
        let plans: BTreeSet<&String> = self.stacks.iter().filter_map(|stack| stack.plan_run.as_ref()).collect();
        let checks =
            plans.into_iter().map(|run| self.server.store.checks(run)).collect::<Result<Vec<_>, _>>()?.concat();
        let read = |stack: &StackView| StackFacts {
            key: stack.key.clone(),
            teams: find_teams(self.graph, &stack.key).to_vec(),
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
                .find(|lock| lock.stack == stack.key)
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

/// The affected stacks that the base branch has changed since the merge base.
///
/// # Errors
/// Git failed.
pub fn find_outdated_stacks(
    clone: &BareClone,
    pull: &PullRequest,
    graph: &Graph,
    change: &ResolvedChange,
) -> Result<Vec<String>, WorkError> {
    let base = clone.commit(&branch_ref(&pull.base.branch))?;
    let merge_base = clone.merge_base(&base, &pull.head.sha)?;
    if merge_base == base {
        return Ok(Vec::new());
    }
    let query = AffectedQuery { changed: clone.changed_paths(&merge_base, &base)?, requested: Vec::new() };
    let affected = graph::find_affected(graph, &query).affected.into_iter();
    let direct = affected.filter(|stack| stack.reasons.iter().any(|reason| *reason != AffectedReason::Dependent));
    Ok(direct.map(|stack| stack.key).filter(|key| change.stack(key).is_some()).collect())
}

//! The rules for an apply, as a function of facts. Policy, teams and code owners are those of the default branch, never
//! those of the pull request.

use super::markdown::code_span;
use crate::github::store::pull_rows::PullState;
use std::collections::BTreeSet;
use suil_terraform::graph::StackRunPolicy;

/// Why an apply is refused: the code of the rule, and the reason as Markdown.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct GateFailure {
    pub code: &'static str,
    pub reason: String,
}

/// The event that would start an apply.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum GateMoment {
    /// A command in a pull request that is not merged.
    BeforeMerge,
    /// The merge, or a command after it.
    AfterMerge,
}

/// Everything that the rules know about an apply.
#[derive(Clone, Debug)]
pub struct GateFacts<'a> {
    pub policy: &'a StackRunPolicy,
    pub moment: GateMoment,
    /// False without a server.
    pub applies_merges: bool,
    /// The person who asks or has merged; `None` for a program with a key, to which rules about people do not apply.
    pub requester: Option<&'a str>,
    pub pull: PullFacts,
    /// The last review of each person who may push.
    pub reviews: Vec<ReviewFacts>,
    /// Pairs of a team, as the rules name it, and one of its members; `None` if teams cannot be seen.
    pub members: Option<BTreeSet<(String, String)>>,
    /// `None` if the default branch has no `CODEOWNERS`.
    pub owned: Option<Vec<OwnedStacks>>,
    /// The stacks to apply.
    pub stacks: Vec<StackFacts>,
    /// The number of unfinished stacks of a running plan, and of all its stacks.
    pub running_plans: Option<(usize, usize)>,
    /// The person whose apply of this pull request is running.
    pub applier: Option<String>,
}

#[derive(Clone, Debug)]
pub struct PullFacts {
    pub state: PullState,
    pub is_draft: bool,
    pub has_conflict: bool,
    pub author: String,
    pub head: String,
    pub base: String,
    pub default_branch: String,
}

#[derive(Clone, Debug)]
pub struct ReviewFacts {
    pub login: String,
    pub is_approval: bool,
    /// True if the reviewed commit has the same diff as the head.
    pub has_same_diff: bool,
}

/// Stacks that need the approval of one of these owners.
#[derive(Clone, Debug)]
pub struct OwnedStacks {
    /// Logins, and teams as `organisation/team`.
    pub owners: Vec<String>,
    pub keys: Vec<String>,
}

#[derive(Clone, Debug, Default)]
pub struct StackFacts {
    pub key: String,
    /// The teams that may apply it; empty for everyone who may push.
    pub teams: Vec<String>,
    pub is_planned: bool,
    /// True if GitHub has deleted its plan file.
    pub lacks_plan_file: bool,
    /// True if the base branch has changes of it that the commit to apply lacks.
    pub is_behind: bool,
    /// The names of the checks that have failed for its plan.
    pub failed_checks: Vec<String>,
    /// The other pull request or run that has its lock, as Markdown.
    pub lock_holder: Option<String>,
}

/// The answer to a refused command.
pub fn describe_failures(title: &str, failures: &[GateFailure]) -> String {
    let lines: String = failures.iter().map(|failure| format!("- {}: {}\n", failure.code, failure.reason)).collect();
    format!("**{title}**\n\n{lines}")
}

/// Keys as spans of code, up to ten.
fn join_keys<'a>(keys: impl IntoIterator<Item = &'a str>) -> String {
    let keys: Vec<&str> = keys.into_iter().collect();
    let shown: Vec<String> = keys.iter().take(10).map(|key| code_span(key)).collect();
    let more = if keys.len() > 10 { format!(" and {} more", keys.len() - 10) } else { String::new() };
    format!("{}{more}", shown.join(", "))
}

impl GateFacts<'_> {
    /// Returns the rules that refuse the apply.
    pub fn list_failures(&self) -> Vec<GateFailure> {
        let before_merge = |reason: Option<String>| reason.filter(|_| self.moment == GateMoment::BeforeMerge);
        let rules = [
            ("mode", before_merge(self.check_mode())),
            ("requester", self.check_requester()),
            ("pull_request", before_merge(self.check_pull_request())),
            ("draft", before_merge(self.pull.is_draft.then(|| "the pull request is a draft".to_owned()))),
            ("approvals", before_merge(self.check_approvals())),
            ("four_eyes", before_merge(self.check_four_eyes())),
            ("code_owners", before_merge(self.check_code_owners())),
            ("plan", self.check_plans()),
            ("current", before_merge(self.check_base())),
            ("check", self.check_named_checks()),
            // The apply of a merge waits for its locks.
            ("lock", before_merge(self.check_locks())),
            (
                "in_flight",
                before_merge(
                    self.applier.as_ref().map(|who| format!("{} is applying this pull request", code_span(who))),
                ),
            ),
        ];
        rules.into_iter().filter_map(|(code, reason)| Some(GateFailure { code, reason: reason? })).collect()
    }

    /// The keys of the stacks that `has_fault` is true for, as Markdown; `None` if there are none.
    fn name_stacks(&self, has_fault: impl Fn(&StackFacts) -> bool) -> Option<String> {
        let keys: Vec<&str> =
            self.stacks.iter().filter(|stack| has_fault(stack)).map(|stack| stack.key.as_str()).collect();
        (!keys.is_empty()).then(|| join_keys(keys))
    }

    fn is_member(&self, team: &str, login: &str) -> bool {
        self.members.as_ref().is_some_and(|members| members.contains(&(team.to_owned(), login.to_owned())))
    }

    fn check_mode(&self) -> Option<String> {
        let reason = match self.applies_merges {
            true => "the merge applies; comments do not",
            false => "`apply.mode: on_merge` needs a suil server",
        };
        (self.policy.mode == "on_merge").then(|| reason.to_owned())
    }

    fn check_requester(&self) -> Option<String> {
        let who = self.requester?;
        let is_closed =
            |stack: &&StackFacts| !stack.teams.is_empty() && !stack.teams.iter().any(|team| self.is_member(team, who));
        let stack = self.stacks.iter().find(is_closed)?;
        let (key, teams) = (code_span(&stack.key), join_keys(stack.teams.iter().map(String::as_str)));
        Some(match self.members {
            None => format!("{key} has `allowed_teams`, and the token of a job cannot see teams"),
            Some(_) => format!("{} is in no team that may apply {key}: {teams}", code_span(who)),
        })
    }

    fn check_pull_request(&self) -> Option<String> {
        let conflict = self.pull.has_conflict.then_some("it is in conflict with its base branch");
        describe_state(self.pull.state).or(conflict).map(str::to_owned)
    }

    /// The people whose approval counts.
    fn list_approvers(&self) -> Vec<&str> {
        let approvals = self.reviews.iter().filter(|review| review.is_approval && review.has_same_diff);
        approvals
            .map(|review| review.login.as_str())
            .filter(|login| !login.eq_ignore_ascii_case(&self.pull.author))
            .collect()
    }

    fn check_approvals(&self) -> Option<String> {
        let (count, needed) = (self.list_approvers().len(), self.policy.require_approvals);
        let short = self.pull.head.get(..7).unwrap_or_default();
        (count < needed).then(|| format!("{count} of {needed} approvals of commit {short}"))
    }

    fn check_four_eyes(&self) -> Option<String> {
        let is_author = self.requester?.eq_ignore_ascii_case(&self.pull.author);
        (self.policy.four_eyes && is_author).then(|| "the author cannot apply this".to_owned())
    }

    fn check_code_owners(&self) -> Option<String> {
        if !self.policy.require_codeowner_review {
            return None;
        }
        let Some(owned) = &self.owned else {
            return Some(format!("{} has no `CODEOWNERS`", code_span(&self.pull.default_branch)));
        };
        let approvers = self.list_approvers();
        let has_approved = |owner: &String| {
            approvers.iter().any(|login| owner.eq_ignore_ascii_case(login) || self.is_member(owner, login))
        };
        let missing: Vec<&OwnedStacks> = owned.iter().filter(|owned| !owned.owners.iter().any(has_approved)).collect();
        let keys = self.name_stacks(|stack| missing.iter().any(|owned| owned.keys.contains(&stack.key)))?;
        Some(format!("no owner has approved {keys}"))
    }

    fn check_plans(&self) -> Option<String> {
        if let Some((left, all)) = self.running_plans {
            return Some(format!("plans are still running: {left} of {all}"));
        }
        if let Some(keys) = self.name_stacks(|stack| !stack.is_planned) {
            return Some(format!("there is no plan of {keys}; comment `suil plan`"));
        }
        let keys = self.name_stacks(|stack| self.policy.from_plan && stack.lacks_plan_file)?;
        Some(format!("the plan files of {keys} no longer exist; comment `suil plan`"))
    }

    /// The plans would undo the newer changes.
    fn check_base(&self) -> Option<String> {
        let keys = self.name_stacks(|stack| self.policy.require_current && stack.is_behind)?;
        Some(format!("{} has newer changes of {keys}; merge it into this pull request", code_span(&self.pull.base)))
    }

    fn check_named_checks(&self) -> Option<String> {
        let failed = self.stacks.iter().flat_map(|stack| {
            stack.failed_checks.iter().map(|name| format!("{} of {}", code_span(name), code_span(&stack.key)))
        });
        let failed: Vec<String> = failed.collect();
        (!failed.is_empty()).then(|| format!("failed: {}", failed.join(", ")))
    }

    fn check_locks(&self) -> Option<String> {
        let held = self.stacks.iter().filter_map(|stack| Some(describe_lock(&stack.key, stack.lock_holder.as_ref()?)));
        let held: Vec<String> = held.collect();
        (!held.is_empty()).then(|| held.join("; "))
    }
}

/// Why a pull request in this state has no plans and no applies.
pub fn describe_state(state: PullState) -> Option<&'static str> {
    match state {
        PullState::Open => None,
        PullState::Merged => Some("it is merged"),
        PullState::Closed => Some("it is closed"),
        PullState::Fork => Some("it comes from a fork"),
    }
}

/// `holder` is Markdown.
pub fn describe_lock(stack: &str, holder: &str) -> String {
    format!("{} is locked by {holder}", code_span(stack))
}

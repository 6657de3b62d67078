//! The table of the rules: each row changes facts that allow an apply, and names the rules that then refuse it.

use super::GateMoment::{AfterMerge, BeforeMerge};
use super::*;

fn at(second: i64) -> DateTime<Utc> {
    DateTime::from_timestamp(second, 0).expect("a time")
}

fn approval(login: &str) -> ReviewFacts {
    ReviewFacts { login: login.to_owned(), is_approval: true, has_same_diff: true, submitted: at(20) }
}

fn names(words: &[&str]) -> Vec<String> {
    words.iter().map(|word| (*word).to_owned()).collect()
}

/// Anna has pushed, the owner Bert has approved, and Carl of the team asks.
fn build_facts(policy: &StackRunPolicy, moment: GateMoment) -> GateFacts<'_> {
    GateFacts {
        policy,
        moment,
        applies_merges: true,
        requester: Some("carl"),
        origin: CommandOrigin::Comment(at(30)),
        pull: PullFacts {
            state: if moment == BeforeMerge { PullState::Open } else { PullState::Merged },
            is_draft: false,
            has_conflict: false,
            author: "anna".to_owned(),
            head: "1234567890".to_owned(),
            base: "main".to_owned(),
            default_branch: "main".to_owned(),
            pushed: at(10),
            base_changed: None,
            pushers: Some(names(&["anna"])),
        },
        reviews: vec![approval("bert")],
        members: Some(
            [("ops", "carl"), ("ops", "anna"), ("acme/net", "dora")]
                .map(|(team, login)| (team.to_owned(), login.to_owned()))
                .into(),
        ),
        owned: Some(vec![OwnedStacks { owners: names(&["bert", "acme/net"]), keys: names(&["a"]) }]),
        stacks: vec![StackFacts {
            key: "a".to_owned(),
            teams: vec![names(&["ops"])],
            is_planned: true,
            ..StackFacts::default()
        }],
        running_plans: None,
        applier: None,
    }
}

type PolicyChange = fn(&mut StackRunPolicy);
type FactChange = fn(&mut GateFacts<'_>);

const STRICT: PolicyChange = |_| ();
const ONLY_FOUR_EYES: PolicyChange = |policy| (policy.require_approvals, policy.require_codeowner_review) = (0, false);

/// The name, the changes, and the codes of the refusals before and after a merge.
const ROWS: &[(&str, PolicyChange, FactChange, &str, &str)] = &[
    ("all rules hold", STRICT, |_| (), "", ""),
    ("the merge applies", |policy| policy.mode = "on_merge".to_owned(), |_| (), "mode", ""),
    ("another base", STRICT, |facts| facts.pull.base = "feature".to_owned(), "branch", "branch"),
    (
        "a named base",
        |policy| policy.branches = names(&["release/*"]),
        |facts| facts.pull.base = "release/2".to_owned(),
        "",
        "",
    ),
    ("a push after the comment", STRICT, |facts| facts.pull.pushed = at(31), "commit", ""),
    ("a push in the second of the comment", STRICT, |facts| facts.pull.pushed = at(30), "", ""),
    ("a button of an older commit", STRICT, |facts| facts.origin = CommandOrigin::Commit("0".to_owned()), "commit", ""),
    ("a button of the head", STRICT, |facts| facts.origin = CommandOrigin::Commit(facts.pull.head.clone()), "", ""),
    (
        "a new base after the comment",
        STRICT,
        |facts| facts.pull.base_changed = Some(at(31)),
        "commit approvals code_owners",
        "approvals code_owners",
    ),
    (
        "a new base after the review",
        STRICT,
        |facts| facts.pull.base_changed = Some(at(25)),
        "approvals code_owners",
        "approvals code_owners",
    ),
    ("a new base before the review", STRICT, |facts| facts.pull.base_changed = Some(at(15)), "", ""),
    ("outside the team", STRICT, |facts| facts.requester = Some("eve"), "requester", "requester"),
    (
        "outside the team of the former folder",
        STRICT,
        |facts| facts.stacks[0].teams.push(names(&["dba"])),
        "requester",
        "requester",
    ),
    ("a program", STRICT, |facts| facts.requester = None, "", ""),
    ("teams cannot be seen", STRICT, |facts| facts.members = None, "requester", "requester"),
    ("closed", STRICT, |facts| facts.pull.state = PullState::Closed, "pull_request", ""),
    ("a fork", STRICT, |facts| facts.pull.state = PullState::Fork, "pull_request", ""),
    ("a conflict", STRICT, |facts| facts.pull.has_conflict = true, "pull_request", ""),
    ("a draft", STRICT, |facts| facts.pull.is_draft = true, "draft", ""),
    ("no review", STRICT, |facts| facts.reviews.clear(), "approvals code_owners", "approvals code_owners"),
    ("too few", |policy| policy.require_approvals = 2, |_| (), "approvals", "approvals"),
    (
        "the author approves",
        STRICT,
        |facts| facts.pull.author = "Bert".to_owned(),
        "approvals code_owners",
        "approvals code_owners",
    ),
    (
        "another diff",
        STRICT,
        |facts| facts.reviews[0].has_same_diff = false,
        "approvals code_owners",
        "approvals code_owners",
    ),
    (
        "changes are requested",
        STRICT,
        |facts| facts.reviews.push(ReviewFacts { is_approval: false, ..approval("eve") }),
        "approvals",
        "approvals",
    ),
    (
        "the only approver has pushed",
        STRICT,
        |facts| facts.pull.pushers = Some(names(&["bert"])),
        "approvals",
        "approvals",
    ),
    ("GitHub names no pushers", STRICT, |facts| facts.pull.pushers = None, "approvals", "approvals"),
    (
        "two who pushed approve",
        STRICT,
        |facts| {
            (facts.pull.pushers, facts.reviews) =
                (Some(names(&["bert", "eve"])), vec![approval("bert"), approval("eve")])
        },
        "",
        "",
    ),
    ("the author asks", STRICT, |facts| facts.requester = Some("anna"), "four_eyes", ""),
    (
        "the author is alone",
        ONLY_FOUR_EYES,
        |facts| (facts.requester, facts.reviews) = (Some("anna"), Vec::new()),
        "four_eyes",
        "four_eyes",
    ),
    (
        "a pusher is alone",
        ONLY_FOUR_EYES,
        |facts| (facts.pull.pushers, facts.reviews) = (Some(names(&["carl"])), vec![approval("carl")]),
        "four_eyes",
        "four_eyes",
    ),
    ("a pusher with another's approval", ONLY_FOUR_EYES, |facts| facts.pull.pushers = Some(names(&["carl"])), "", ""),
    ("no owner", STRICT, |facts| facts.reviews = vec![approval("eve")], "code_owners", "code_owners"),
    ("a member of the owning team", STRICT, |facts| facts.reviews = vec![approval("dora")], "", ""),
    (
        "a file of another owner",
        STRICT,
        |facts| {
            facts.owned.as_mut().expect("owners").push(OwnedStacks { owners: names(&["eve"]), keys: names(&["a"]) })
        },
        "code_owners",
        "code_owners",
    ),
    ("no file of owners", STRICT, |facts| facts.owned = None, "code_owners", "code_owners"),
    ("plans are running", STRICT, |facts| facts.running_plans = Some((1, 2)), "plan", "plan"),
    ("no plan", STRICT, |facts| facts.stacks[0].is_planned = false, "plan", "plan"),
    ("no plan file", STRICT, |facts| facts.stacks[0].lacks_plan_file = true, "plan", "plan"),
    (
        "no plan file is needed",
        |policy| policy.from_plan = false,
        |facts| facts.stacks[0].lacks_plan_file = true,
        "",
        "",
    ),
    ("the base is newer", STRICT, |facts| facts.stacks[0].is_behind = true, "current", "current"),
    (
        "that is allowed",
        |policy| policy.require_current = false,
        |facts| facts.stacks[0].is_behind = true,
        "",
        "current",
    ),
    ("a failed check", STRICT, |facts| facts.stacks[0].failed_checks = names(&["cost"]), "check", "check"),
    ("a lock", STRICT, |facts| facts.stacks[0].lock_holder = Some("#41".to_owned()), "lock", ""),
    ("a running apply", STRICT, |facts| facts.applier = Some("eve".to_owned()), "in_flight", "in_flight"),
];

#[test]
fn each_rule_refuses_its_cases_and_names_a_next_step() {
    for (name, change_policy, change_facts, before, after) in ROWS {
        let mut policy = StackRunPolicy {
            require_approvals: 1,
            require_codeowner_review: true,
            four_eyes: true,
            ..StackRunPolicy::default()
        };
        change_policy(&mut policy);
        for (moment, codes) in [(BeforeMerge, before), (AfterMerge, after)] {
            let mut facts = build_facts(&policy, moment);
            change_facts(&mut facts);
            let failures = facts.list_failures();
            let found: Vec<&str> = failures.iter().map(|failure| failure.code).collect();
            assert_eq!(found.join(" "), *codes, "{name}, {moment:?}");
            assert!(failures.iter().all(|failure| failure.reason.contains("; ")), "{name}: {failures:?}");
        }
    }
}

#[test]
fn the_author_is_never_named_as_an_owner_to_ask() {
    let policy = StackRunPolicy { require_codeowner_review: true, ..StackRunPolicy::default() };
    for (others, step) in [
        (&["eve"][..], "; ask `eve`"),
        (&[], "; the only owner is the author, so another person must open the pull request"),
    ] {
        let mut facts = build_facts(&policy, BeforeMerge);
        let owners = [names(others), vec![facts.pull.author.clone()]].concat();
        facts.owned = Some(vec![OwnedStacks { owners, keys: names(&["a"]) }]);
        let reasons: Vec<String> = facts.list_failures().into_iter().map(|failure| failure.reason).collect();
        assert_eq!(reasons, [format!("no owner has approved `a`{step}")]);
    }
}

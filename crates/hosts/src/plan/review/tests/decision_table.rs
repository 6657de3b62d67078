//! The decision for each level and consent. `tests/e2e/plan_reviews.rs` has the same rows for a real node.

use crate::plan::review::{Concern, Decision, PlanReview, decide};
use crate::rules::{ConsentFlag, Consents, Rule};
use suil_base::core::{Problem, problem::ProblemKind};

fn raise(rule: Rule, subject: &str) -> Concern {
    Concern::new(rule, Problem::warning("something")).about(subject)
}

fn give_flags(take_back: bool, take_over: &str) -> Consents {
    let mut consents = Consents::default();
    consents.take_back.extend(take_back.then(|| "*".to_owned()));
    consents.take_over.push(take_over.to_owned());
    consents
}

#[test]
fn the_rule_and_the_consent_decide() {
    // The decisions without the right flag, with `--take-over web`, and with `--take-back`.
    for (rule, wanted) in [
        (Rule::Takeover, "Ask Go Ask"),
        (Rule::FailedPreview, "Ask Go Ask"),
        (Rule::UnisolatedPreview, "Warn Go Warn"),
        (Rule::NewerWork, "Ask Ask Go"),
        (Rule::SharedMachine, "Refuse Refuse Refuse"),
        (Rule::NeedsCycle, "Refuse Refuse Refuse"),
        (Rule::NeededSetting, "Warn Warn Warn"),
        (Rule::BlockedChange, "Refuse Refuse Refuse"),
    ] {
        let flags = [give_flags(false, "other"), give_flags(false, "web"), give_flags(true, "other")];
        let decisions = flags.map(|consents| format!("{:?}", decide(&raise(rule, "web"), &consents)));
        assert_eq!(decisions.join(" "), wanted, "{rule:?}");
    }
}

#[test]
fn an_answer_applies_only_to_its_question() {
    let concerns = vec![raise(Rule::Takeover, "db"), raise(Rule::Takeover, "db@main"), raise(Rule::StayingLine, "")];
    let mut review = PlanReview::new(&Consents::default(), concerns);

    review.give_consent(ConsentFlag::TakeOver, "db");
    assert_eq!(Vec::from_iter(review.list_questions()), [(ConsentFlag::TakeOver, "db@main")]);
    assert_eq!(review.list_refusals(Decision::Ask)[0].kind, ProblemKind::Refused);

    review.give_consent(ConsentFlag::TakeOver, "db@main");
    assert_eq!(review.decision(), Decision::Warn);
}

//! A pull request whose jobs run `suil infra job` with Terraform, from the first plan to the states.

use crate::github_cases::run_script;

#[test]
#[ignore = "needs terraform and python3"]
fn a_pull_request_is_planned_and_applied_by_real_jobs() {
    run_script("real_runner.py", &["resumed"]);
}

#[test]
#[ignore = "needs terraform and python3"]
fn a_merge_is_applied_only_if_it_does_what_was_shown() {
    run_script("real_runner.py", &["merged"]);
}

#[test]
#[ignore = "needs terraform and python3"]
fn a_change_that_is_taken_back_is_applied_back() {
    run_script("real_runner.py", &["taken_back"]);
}

#[test]
#[ignore = "needs terraform and python3"]
fn an_old_merge_never_overwrites_a_newer_one() {
    run_script("real_runner.py", &["overtaken"]);
}

#[test]
#[ignore = "needs terraform and python3"]
fn github_actions_alone_plans_and_applies_pull_requests() {
    run_script("actions_alone.py", &[]);
}

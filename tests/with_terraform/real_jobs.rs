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
fn github_actions_alone_plans_and_applies_pull_requests() {
    run_script("actions_alone.py", &[]);
}

#[test]
#[ignore = "needs terraform and python3"]
fn only_an_accepted_apply_gets_the_credentials_for_applies() {
    run_script("apply_credentials.py", &[]);
}

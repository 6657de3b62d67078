//! Checks the user of a cron job, a timer or a command. cron ignores a whole file that names an unknown user.

use crate::resource::shared::{Choice, Effect, FactRequest, Facts, Fields, PlannedEffects, Resource};
use std::collections::BTreeSet;
use suil_base::core::Problem;

#[derive(Fields)]
struct AccountFact {
    account: Presence,
}

/// Whether a node has what a job needs.
#[derive(Clone, Copy, PartialEq, Eq, Choice)]
pub(crate) enum Presence {
    Present,
    Missing,
    /// A directory service gave no answer.
    Unsure,
}

/// Asks whether the node has a user, in its own files or in a directory service.
pub fn request_account(user: &str) -> FactRequest {
    FactRequest::typed::<AccountFact>("account", [user])
}

/// Checks that the node has `user`, or that the user is created before the job.
///
/// # Errors
/// The job could never run.
pub fn check_job_user(job: &dyn Resource, user: &str, facts: &Facts, effects: &PlannedEffects) -> Result<(), Problem> {
    let is_missing =
        facts.read(&request_account(user)).is_ok_and(|fact: AccountFact| fact.account == Presence::Missing);
    let may_be_created = effects.has(&Effect::User(user.to_owned())) || effects.any_package();
    if !is_missing || may_be_created {
        return Ok(());
    }

    let problem = job.problem(&format!("user `{user}` does not exist on the node, so it would never run"));
    Err(problem.help(format!("declare `user {user}` before it, or use another user")))
}

/// The users in the lines of a file for /etc/cron.d, except root.
pub fn list_crontab_users(crontab: &str) -> Vec<String> {
    let find_user = |line: &str| {
        let line = line.trim_start();
        // A schedule is a word such as `@daily`, or five fields. Any other line is a comment or a variable.
        let schedule_words = match line.chars().next()? {
            '@' => 1,
            '*' | '0'..='9' => 5,
            _ => return None,
        };
        line.split_whitespace().nth(schedule_words).map(str::to_owned)
    };
    BTreeSet::from_iter(crontab.lines().filter_map(find_user)).into_iter().filter(|user| user != "root").collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resource::shared::{FactAnswer, FactFields, FileContent, build_resource};
    use suil_base::core::PlainValue;

    #[test]
    fn a_job_of_an_unknown_user_is_refused_unless_the_user_comes_before_it() {
        let crontab = b"MAILTO=ops\n# 5 3 * * * eve x\n@daily dora true\n".as_slice();
        for (kind, attributes, content) in [
            ("cron", "{schedule: '5 3 * * *', command: 'true', user: dora}", None),
            ("cron", "{}", Some(FileContent::Bytes(crontab.into()))),
            ("timer", "{every: 1h, command: 'true', user: dora}", None),
        ] {
            let attributes = PlainValue::from_yaml(attributes).expect("yaml");
            let job = build_resource(kind, "nightly", &attributes, content, None).expect("a job");
            assert!(job.requests().contains(&request_account("dora")), "{kind}");
            let mut facts = Facts::default();
            for request in job.requests() {
                let fields = [("state", "missing"), ("account", "missing")];
                facts.insert(request, FactAnswer::Known(FactFields::from_pairs(fields)));
            }
            let mut effects = PlannedEffects::default();
            let problem = job.compare(&facts, &effects, false).expect_err(kind);
            assert!(problem.what.contains("user `dora` does not exist on the node"), "{}", problem.what);
            effects.brought.insert(Effect::User("dora".to_owned()));
            let problem = job.compare(&facts, &effects, false).err().map(|problem| problem.what).unwrap_or_default();
            assert!(!problem.contains("dora"), "{problem}");
        }
    }
}

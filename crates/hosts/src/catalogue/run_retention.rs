//! `runs` in `data/common.yaml`: how long the records of runs are kept.

use suil_base::core::{Place, PlainValue, Problem, Problems, Result, problem};
use suil_base::data::{KeyReader, YamlValue};

/// Which records of runs are kept: those that match at least one of the two rules. A rule that is not set matches none.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RunRetention {
    /// Keeps this number of newest runs.
    pub count: Option<usize>,
    /// Keeps the runs that are younger than this number of days.
    pub days: Option<u32>,
}

impl Default for RunRetention {
    /// The default retention.
    fn default() -> RunRetention {
        RunRetention { count: Some(200), days: Some(30) }
    }
}

impl RunRetention {
    /// Reads `{keep: 200, days: 30}`. If only one of the two is given, only that one counts.
    pub(super) fn read(value: &YamlValue) -> Result<RunRetention> {
        if value.map().is_none() {
            return Err(Problem::new(format!("`runs` is {}", value.type_name()))
                .at(value.place)
                .expected("expected `keep`, `days` or both, as in `{keep: 200, days: 30}`")
                .into());
        }

        let keys = KeyReader::new(value);
        let mut problems = Problems::new();
        let mut retention = RunRetention { count: None, days: None };
        if let Some(keep) = keys.get("keep") {
            match to_count(keep) {
                Some(count) => retention.count = usize::try_from(count).ok(),
                None if keep.as_str() == Some("all") => retention.count = Some(usize::MAX),
                None => problems.push(wrong_value_problem("keep", keep.place, "a number of runs, or `all`")),
            }
        }
        if let Some(days) = keys.get("days") {
            match to_count(days) {
                Some(count) => retention.days = Some(count),
                None => problems.push(wrong_value_problem("days", days.place, "a number of days")),
            }
        }
        for (key, place) in keys.list_unknown() {
            let problem = Problem::new(format!("`runs` has no key `{key}`")).at(place);
            problems.push(keys.suggest_key(key, problem.expected("expected `keep` or `days`")));
        }

        problem::sort(&mut problems);
        match (problems.is_empty(), retention) {
            (false, _) => Err(problems),
            (true, RunRetention { count: None, days: None }) => Ok(RunRetention::default()),
            (true, retention) => Ok(retention),
        }
    }
}

fn to_count(value: &YamlValue) -> Option<u32> {
    value.to_plain_value(&mut |_, _| PlainValue::Null).as_int().and_then(|n| u32::try_from(n).ok())
}

fn wrong_value_problem(key: &str, place: Place, expected: &str) -> Problem {
    Problem::new(format!("`runs.{key}` is not a number")).at(place).expected(format!("expected {expected}"))
}

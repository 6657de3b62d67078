//! The rules by which suil warns, asks or refuses, and all differences between the editions.
//!
//! `table.rs` has one row for each rule. The review of a plan, the verdict of a run and the stock modules all read it.

mod consents;
mod table;

pub use consents::{ConsentFlag, Consents};
pub use table::Rule;

use crate::edition::Edition;
use suil_base::core::{Problem, problem::ProblemKind};

/// The way in which an edition treats the thing that a rule is about.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Level {
    /// It happens without a message.
    Go,
    /// It happens, with a warning.
    Warn,
    /// suil does something safer instead, and goes on. If that is not possible, it warns.
    Prevent,
    /// It needs the user's consent.
    Ask,
    /// It stops the node, or fails its run.
    Refuse,
}

/// The manual's description of a rule whose level depends on the edition.
#[derive(Clone, Copy, Debug)]
pub struct EditionDifference {
    /// The thing that the editions treat differently.
    pub subject: &'static str,
    /// The effect on that thing in older editions, and in newer ones.
    pub effects: [&'static str; 2],
    /// The way to get the safer result in an older edition.
    pub remedy: &'static str,
}

struct RuleRow {
    name: &'static str,
    levels: [Level; Edition::ALL.len()],
    consent: Option<ConsentFlag>,
    difference: Option<EditionDifference>,
}

impl Rule {
    /// Finds a rule by its name. Copies of older stock modules name the subject of its difference instead.
    pub fn find(name: &str) -> Option<Rule> {
        let has_subject = |rule: &Rule| rule.difference().is_some_and(|difference| difference.subject == name);
        Rule::ALL.iter().copied().find(|rule| rule.row().name == name || has_subject(rule))
    }

    pub fn level(self, edition: Edition) -> Level {
        let [first, second, third] = self.row().levels;
        match edition {
            Edition::First => first,
            Edition::Second => second,
            Edition::Third => third,
        }
    }

    /// True if the edition does more than warn.
    pub fn is_enforced(self, edition: Edition) -> bool {
        !matches!(self.level(edition), Level::Go | Level::Warn)
    }

    /// The first edition that enforces the rule.
    pub fn since(self) -> Option<Edition> {
        Edition::ALL.into_iter().find(|edition| self.is_enforced(*edition))
    }

    pub fn consent(self) -> Option<ConsentFlag> {
        self.row().consent
    }

    pub fn difference(self) -> Option<EditionDifference> {
        self.row().difference
    }

    /// Turns a problem of this rule into a warning. If a newer edition enforces the rule, the help says so.
    pub fn to_warning(self, problem: Problem, edition: Edition) -> Problem {
        let warning = problem.kind(ProblemKind::Warning);
        match self.difference() {
            Some(difference) if !self.is_enforced(edition) => {
                warning.help(self.advise_newer_edition(difference.remedy))
            }
            _ => warning,
        }
    }

    /// Adds to the remedy of an older edition what a newer one does with such a run.
    pub fn advise_newer_edition(self, remedy: &str) -> String {
        match self.difference() {
            Some(EditionDifference { effects: [_, safer], .. }) => {
                self.name_newer_edition(remedy, &format!("such a run {safer}"))
            }
            None => remedy.to_owned(),
        }
    }

    /// The same with other words for the effect.
    pub fn name_newer_edition(self, remedy: &str, effect: &str) -> String {
        match self.since() {
            Some(edition) => format!("{remedy}. With `edition: {}` in data/common.yaml, {effect}", edition.number()),
            None => remedy.to_owned(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exactly_the_rules_that_differ_describe_their_difference() {
        for rule in Rule::ALL {
            let [first, second, third] = rule.row().levels;
            assert_eq!(rule.difference().is_some(), first != second || second != third, "{rule:?}");
        }
    }

    #[test]
    fn no_edition_is_more_lenient_than_an_older_one() {
        for rule in Rule::ALL {
            assert!(Edition::ALL.map(|edition| rule.is_enforced(edition)).is_sorted(), "{rule:?}");
        }
    }
}

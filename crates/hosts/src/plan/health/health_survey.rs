//! Judges one reading of a node by itself, for `suil status`. A run compares two readings instead.

use super::health_checks::{AnswerRank, UNKNOWN_RESULT};
use super::{CheckOrigin, FailedProbes, HealthAnswers, HealthCheck, HealthChecks};
use crate::resource::services::expected_units::ExpectedUnits;
use crate::resource::{Facts, HealthProbe};
use suil_base::core::{Problem, Problems};

/// What does not work on a node at present.
#[derive(Default)]
pub struct HealthSurvey {
    pub failures: Vec<HealthFailure>,
    /// The reasons for which suil could not check everything.
    pub obstacles: Problems,
}

pub struct HealthFailure {
    pub kind: HealthFailureKind,
    /// The name of the check or the unit.
    pub name: String,
    pub text: String,
}

#[derive(Clone, Copy, serde::Serialize)]
#[serde(rename_all = "lowercase")]
pub enum HealthFailureKind {
    Check,
    Unit,
}

impl HealthSurvey {
    pub fn add_answers(&mut self, node: &str, checks: &HealthChecks, answers: &HealthAnswers) {
        for check in &checks.0 {
            for (subject, answer) in check.list_failed_answers(answers) {
                let text = check.describe_loss(subject, None, answer);
                self.failures.push(HealthFailure { kind: HealthFailureKind::Check, name: check.name.clone(), text });
            }

            let unread = Problem::new(format!("node `{node}`: the health check `{}` cannot be run", check.name));
            if answers.list(&check.name).any(|(_, answer)| answer.is_empty()) {
                self.obstacles.push(unread.help("install curl on the node"));
            } else if matches!(check.probe, HealthProbe::One(_)) && answers.find(&check.name, "").is_none() {
                self.obstacles.push(unread.note("the node has reported no result"));
            }
        }
    }

    pub fn add_units(&mut self, node: &str, units: &ExpectedUnits, facts: &Facts) {
        for (name, fault) in units.find_faults(facts) {
            match fault {
                Ok(fault) => {
                    let text = format!("{name} {fault}");
                    self.failures.push(HealthFailure { kind: HealthFailureKind::Unit, name, text });
                }
                Err(reason) => {
                    let what = format!("node `{node}`: the state of {name} cannot be read");
                    self.obstacles.push(Problem::new(what).note(reason));
                }
            }
        }
    }
}

impl HealthChecks {
    /// The subjects that [`HealthSurvey`] would report.
    pub fn list_failing_subjects(&self, answers: &HealthAnswers) -> FailedProbes {
        let mut failed = FailedProbes::new();
        for check in &self.0 {
            failed.extend(check.list_failed_answers(answers).map(|(subject, _)| (check.name.clone(), subject.clone())));
        }
        failed
    }
}

impl HealthCheck {
    fn list_failed_answers<'a>(&'a self, answers: &'a HealthAnswers) -> impl Iterator<Item = (&'a String, &'a String)> {
        answers.list(&self.name).filter(|(subject, answer)| !answer.is_empty() && self.is_failure(subject, answer))
    }

    fn is_failure(&self, subject: &str, answer: &str) -> bool {
        match self.rank(answer) {
            AnswerRank::Good => false,
            // Nobody has asked for the start page of a site, and an API often has none.
            AnswerRank::Refusal => self.origin != CheckOrigin::Automatic || !is_start_page(subject),
            // Such a probe has followed a redirect to another server.
            AnswerRank::Bad => !(self.has_probes() && answer.starts_with(UNKNOWN_RESULT)),
        }
    }
}

fn is_start_page(url: &str) -> bool {
    lazy_regex::regex_is_match!("^https?://[^/]+/$", url)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::health::HealthReading;
    use crate::resource::Probe;

    #[test]
    fn an_answer_passes_fails_or_is_an_obstacle() {
        use CheckOrigin::{Automatic, Declared};
        let url = HealthProbe::One(Probe::Url { url: "http://shop/".into(), status: None });
        let (urls, probes) = (HealthProbe::Urls(String::new()), HealthProbe::Probes(String::new()));

        // The last column has the numbers of failures and of obstacles.
        for (probe, origin, subject, answer, wanted) in [
            (&url, Declared, "", Some("200"), (0, 0)),
            (&url, Declared, "", Some("500"), (1, 0)),
            (&url, Automatic, "", Some("404"), (1, 0)),
            (&url, Automatic, "", Some("000"), (1, 0)),
            (&url, Declared, "", Some(""), (0, 1)),
            (&url, Declared, "", None, (0, 1)),
            (&urls, Automatic, "http://api/", Some("404"), (0, 0)),
            (&urls, Automatic, "http://api/", Some("502"), (1, 0)),
            (&urls, Automatic, "http://api/health", Some("404"), (1, 0)),
            (&urls, Declared, "http://api/", Some("404"), (1, 0)),
            (&urls, Automatic, "", None, (0, 0)),
            (&probes, Automatic, "the certificate", Some("works"), (0, 0)),
            (&probes, Automatic, "the certificate", Some("fails/1 has expired"), (1, 0)),
            (&probes, Automatic, "upstream 1", Some("lacks accepts no connection"), (1, 0)),
            (&probes, Automatic, "the redirects", Some("unknown lead elsewhere"), (0, 0)),
        ] {
            let checks = HealthChecks(vec![HealthCheck {
                name: "web".into(),
                module: "web".into(),
                probe: probe.clone(),
                origin,
                timeout: None,
                needs: Vec::new(),
                inputs: Default::default(),
            }]);
            let reading = HealthReading::from_results(answer.map(|answer| ("web", subject, answer)).as_slice(), "");

            let mut survey = HealthSurvey::default();
            survey.add_answers("web-01", &checks, &reading.answers);
            assert_eq!((survey.failures.len(), survey.obstacles.len()), wanted, "{subject} {answer:?}");
        }
    }
}

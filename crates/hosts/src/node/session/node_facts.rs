//! Reads all facts of a node, and the results of the modules' own collectors, in one round trip.

use super::node_session::NodeSession;
use super::response_parser::StepLimit;
use super::session_program;
use super::session_response::{self, SessionResponse};
use super::text_limit::{self, ResponseMemoryShare};
use crate::built_in_files::read_collector_file;
use crate::node::{NodeFailure, NodeTarget, SessionContext};
use crate::resource::path::BundledRequests;
use crate::resource::{FactRequest, Facts, fact};
use std::collections::BTreeMap;
use std::time::Duration;
use suil_base::core::{CollectMap, PlainValue};

/// A module's own collector: a program with a shebang, or a `Facter` of the Python suil.
#[derive(Clone, PartialEq, Debug)]
pub struct CollectorJob {
    pub module: String,
    /// The name of the file, for messages of its interpreter: `collector.py`.
    pub file: String,
    pub text: String,
    /// The public config, given as JSON on stdin.
    pub config: PlainValue,
}

/// The facts of a node.
#[derive(Clone, Debug, Default)]
pub struct NodeFacts {
    pub facts: Facts,
    /// By module: the output of its collector, or why it failed.
    pub collected: BTreeMap<String, Result<PlainValue, String>>,
}

impl NodeSession {
    /// Connects and reads facts at once: if nothing differs, a whole run is one connection and one round trip. No facts
    /// are read while the node has [`NodeSession::unfinished_work`].
    pub async fn open_with_facts(
        target: &NodeTarget,
        context: &SessionContext,
        requests: &[FactRequest],
        collectors: &[CollectorJob],
    ) -> Result<(NodeSession, Option<NodeFacts>), NodeFailure> {
        let bundled = BundledRequests::new(requests);
        let early = |token: &str| build_facts_script(token, &bundled.requests, collectors);
        let mut session = NodeSession::open_with_job(target, context, Some(&early)).await?;
        if session.unfinished_work().is_some() {
            return Ok((session, None));
        }
        let survey = session.read_bundled_response(&bundled, collectors).await?;
        Ok((session, Some(survey)))
    }

    /// Reads the requested facts and runs the collectors, in one round trip. A collector that fails or exceeds its
    /// limit affects only the facts of its own module.
    ///
    /// # Errors
    /// The connection was lost, or the whole took longer than all limits together.
    pub async fn read_facts(
        &mut self,
        requests: &[FactRequest],
        collectors: &[CollectorJob],
    ) -> Result<NodeFacts, NodeFailure> {
        self.check_ready("the facts")?;
        let bundled = BundledRequests::new(requests);
        self.send_job("ask", |token| build_facts_script(token, &bundled.requests, collectors)).await;
        self.read_bundled_response(&bundled, collectors).await
    }

    /// Also requests the files of a large folder that are not as wanted, which takes a second round trip.
    async fn read_bundled_response(
        &mut self,
        bundled: &BundledRequests<'_>,
        collectors: &[CollectorJob],
    ) -> Result<NodeFacts, NodeFailure> {
        let mut survey = self.read_facts_response(&bundled.requests, collectors).await?;
        let open = bundled.unbundle(&mut survey.facts);
        if !open.is_empty() {
            self.send_job("ask", |token| build_request_step(token, &open)).await;
            survey.facts.answers.extend(self.read_facts_response(&open, &[]).await?.facts.answers);
        }
        Ok(survey)
    }

    async fn read_facts_response(
        &mut self,
        requests: &[FactRequest],
        collectors: &[CollectorJob],
    ) -> Result<NodeFacts, NodeFailure> {
        let limits = self.context.limits;
        let mut steps = vec![StepLimit { time: limits.facts, size: text_limit::FACTS }];
        steps.resize(collectors.len() + 1, StepLimit { time: limits.collector, size: text_limit::COLLECTOR });
        let whole: Duration = steps.iter().map(|limit| limit.time).sum::<Duration>() + limits.facts;
        // The earlier answer is replaced.
        self.facts_memory = ResponseMemoryShare::default();
        let (whole, answers) = self.read_response("the facts", whole, &steps).await?;
        self.facts_memory = whole.memory;
        if answers.first().is_some_and(|raw| raw.too_long) {
            return Err(text_limit::explain_long_text(&self.target, "the text of its facts", text_limit::FACTS, ""));
        }
        let mut facts = match answers.first() {
            Some(raw) if !requests.is_empty() => fact::parse_facts(requests, &raw.stdout),
            _ => Facts::default(),
        };
        if answers.first().is_some_and(|raw| raw.late) {
            facts.explain_late_answers(&format!("timed out after {} s", limits.facts.as_secs()));
        }
        facts.ssh_user = self.user().to_owned();
        facts.secrets = self.context.mask.clone();
        if let Ok(probe) = self.probe() {
            facts.family = probe.family;
        }
        let answers = answers.iter().skip(1).zip(collectors);
        let collected =
            answers.map(|(raw, collector)| (collector.module.clone(), self.parse_collector_response(raw, collector)));
        Ok(NodeFacts { facts, collected: collected.collect_map() })
    }

    fn parse_collector_response(&self, raw: &SessionResponse, collector: &CollectorJob) -> Result<PlainValue, String> {
        if raw.too_long {
            return Err(format!(
                "printed more than {} and was terminated",
                text_limit::format_size(text_limit::COLLECTOR)
            ));
        }
        if raw.late {
            return Err(format!("took longer than {} s and was terminated", self.context.limits.collector.as_secs()));
        }
        if raw.status == "127" {
            let words = find_interpreter(collector);
            return Err(format!("needs `{}` on the node", words.last().map_or("", String::as_str)));
        }
        session_response::parse_json_output(raw, &self.context.mask)
    }
}

/// The script that reads the facts. The inner answers are numbered: 0 for the facts, then the collectors.
fn build_facts_script(token: &str, requests: &[FactRequest], collectors: &[CollectorJob]) -> String {
    // When the node is locked, the time of this file shows whether another run has changed the node since. The first
    // facts of a session are read without a folder.
    let mut out = "[ ! -d \"$suil_folder\" ] || : >|\"$suil_folder/read\"\n".to_owned();
    out.push_str(&build_request_step(token, requests));
    if collectors.iter().any(is_facter) {
        let facter = read_collector_file("facter.py");
        out.push_str(&format!("suil_keep facter.py {}\n", session_program::quote_word(facter)));
    }
    for (i, collector) in collectors.iter().enumerate() {
        let file =
            format!("collector-{}", collector.file.replace(|c: char| !c.is_ascii_alphanumeric() && c != '.', "_"));
        let words = [token.to_owned() + "." + &(i + 1).to_string(), file, collector.text.clone()];
        let words: Vec<String> = words.iter().map(|word| session_program::quote_word(word)).collect();
        let config = session_program::quote_word(&collector.config.to_json_line());
        let mut command = find_interpreter(collector);
        command.iter_mut().for_each(|word| *word = session_program::quote_word(word));
        if is_facter(collector) {
            command.push("\"$suil_folder/facter.py\"".to_owned());
        }
        out.push_str(&format!("suil_collect {} {config} {}\n", words.join(" "), command.join(" ")));
    }
    out
}

fn build_request_step(token: &str, requests: &[FactRequest]) -> String {
    let facts = fact::build_request_script(requests);
    format!("suil_open {token}.0\n(\n{facts}\n:\n) 2>/dev/null\nsuil_shut {token}.0 $?\n")
}

/// True for a `collector.py` without a shebang, or one that imports the Python suil. It runs through the bootstrap.
fn is_facter(collector: &CollectorJob) -> bool {
    let python = collector.file.ends_with(".py");
    python && (collector.text.contains("suil.sdk") || !collector.text.starts_with("#!"))
}

/// The command that runs a collector. The file itself is never executed, since its folder may be mounted noexec.
fn find_interpreter(collector: &CollectorJob) -> Vec<String> {
    if is_facter(collector) {
        return vec!["python3".to_owned()];
    }
    let first = collector.text.lines().next().unwrap_or_default();
    let words: Vec<String> =
        first.strip_prefix("#!").unwrap_or_default().split_whitespace().map(str::to_owned).collect();
    match words.first().map(String::as_str) {
        None => vec!["sh".to_owned()],
        // `env` searches PATH for the interpreter, and so does the session's shell.
        Some(env) if env.ends_with("/env") => {
            let rest: Vec<String> = words.into_iter().skip(1).filter(|word| word != "-S").collect();
            if rest.is_empty() { vec!["sh".to_owned()] } else { rest }
        }
        // The kernel passes everything after the interpreter as one argument.
        Some(_) => {
            let (head, tail) = words.split_at(1);
            let tail = tail.join(" ");
            head.iter().cloned().chain((!tail.is_empty()).then_some(tail)).collect()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node::session::marker_scanner::{ChannelPiece, MarkerScanner, SessionMarker};
    use std::path::Path;
    use suil_base::core::Mask;

    /// Reads a case of O05 in the same way as an answer of a session.
    fn case(name: &str) -> Result<PlainValue, String> {
        let folder = Path::new("../../tests/cases/open/O05-noise-around-an-answer/input/stdout");
        let mut scanner = MarkerScanner::new("7f3a", "no prompt");
        scanner.push(&std::fs::read(folder.join(name)).expect("the case"));
        let (mut raw, mut open, mut noise) = (SessionResponse::default(), false, Vec::new());
        while let Some(piece) = scanner.next() {
            match piece {
                ChannelPiece::Mark(SessionMarker::Begin(_)) => open = true,
                ChannelPiece::Mark(SessionMarker::End(_, status)) => {
                    (raw.status, raw.ended, open) = (status, true, false)
                }
                ChannelPiece::Text(text) if open => raw.stdout.extend(text),
                ChannelPiece::Text(text) => noise.extend(text),
                ChannelPiece::Mark(_) => {}
            }
        }
        noise.extend(scanner.rest());
        if !raw.ended && !open {
            let noise = String::from_utf8_lossy(&noise).into_owned();
            return Err(NodeFailure::before_greeting(&NodeTarget::new("web"), Some(1), "", &noise).problem.what);
        }
        session_response::parse_json_output(&raw, &Mask::new())
    }

    #[test]
    fn noise_around_an_answer_is_never_part_of_it() {
        let want = PlainValue::from_json(r#"{"os": "debian", "n": 1}"#).expect("json");
        for name in [
            "01-clean",
            "02-motd-before",
            "03-logout-after",
            "04-colours",
            "05-pty-crlf",
            "10-old-marker",
            "12-bad-utf8",
            "14-sudo-prompt",
        ] {
            assert_eq!(case(&format!("{name}.txt")), Ok(want.clone()), "{name}");
        }
    }

    #[test]
    fn an_answer_that_is_spoilt_says_how() {
        for (name, words) in [
            ("06-warning-in-the-middle", "cannot change locale"),
            ("07-cut-off", "connection closed in the middle of the answer"),
            ("08-no-marker", "login shell refused: This account is currently not available."),
            ("09-password-change", "required to change your password"),
            ("11-status", "status 41"),
            ("13-two-documents", "more than one document"),
        ] {
            let error = case(&format!("{name}.txt")).expect_err(name);
            assert!(error.contains(words), "{name}: {error}");
        }
    }

    #[test]
    fn the_interpreter_is_the_one_of_the_shebang() {
        let of = |file: &str, text: &str| {
            let (file, text) = (file.to_owned(), text.to_owned());
            find_interpreter(&CollectorJob { module: "m".into(), file, text, config: PlainValue::map() }).join("|")
        };
        assert_eq!(of("collector", "#!/usr/bin/env python3\n"), "python3");
        assert_eq!(of("collector.sh", "#!/bin/sh -e x\n"), "/bin/sh|-e x");
        assert_eq!(of("collector.sh", "echo {}\n"), "sh");
        assert_eq!(of("collector.py", "from suil.sdk import Facter\n"), "python3");
    }
}

//! Package transactions that continue after their session. The next session waits for them and reports the results.

use super::node_session::NodeSession;
use crate::node::{NodeFailure, NodeFailureReason};
use std::time::Duration;
use suil_base::core::{Problem, problem::ProblemKind};

/// A transaction that ended after its session.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct FinishedWork {
    pub title: String,
    pub status: String,
    /// The last lines on stderr, if it failed.
    pub words: Vec<String>,
}

impl FinishedWork {
    /// Reads one line of a session program's output. True if it is about such a transaction.
    pub fn add_line(found: &mut Vec<FinishedWork>, line: &str) -> bool {
        match line.split_once(' ') {
            Some(("ended", rest)) => {
                let (status, title) = rest.split_once(' ').unwrap_or((rest, "work"));
                let (status, title) = (status.to_owned(), title.to_owned());
                found.push(FinishedWork { title, status, words: Vec::new() });
                true
            }
            Some(("said", words)) => {
                found.last_mut().into_iter().for_each(|work| work.words.push(words.to_owned()));
                true
            }
            _ => false,
        }
    }

    fn explain(&self, node: &str) -> Problem {
        let FinishedWork { title, status, words } = self;
        let problem = match status.as_str() {
            "0" => Problem::new(format!(
                "node `{node}`: `{title}` of an earlier run continued after that run, and has finished"
            )),
            _ => {
                let what = format!("node `{node}`: `{title}` of an earlier run failed after that run had ended");
                words.iter().fold(Problem::new(what), |problem, line| problem.note(format!("{node}: {line}")))
            }
        };
        problem.kind(ProblemKind::Warning)
    }
}

impl NodeSession {
    /// The transaction of an earlier session that is still running. Facts that are read during it would soon be wrong.
    pub fn unfinished_work(&self) -> Option<&str> {
        self.greeting.unfinished.as_deref()
    }

    /// Waits until that transaction has ended.
    ///
    /// # Errors
    /// It takes longer than `limit`, or the connection was lost.
    pub async fn wait_for_unfinished_work(&mut self, limit: Duration) -> Result<(), NodeFailure> {
        let Some(title) = self.greeting.unfinished.clone() else { return Ok(()) };
        let node = self.target.node.clone();
        let output = match self.run(&title, "suil_await_work", limit).await {
            Err(failure) if failure.reason == NodeFailureReason::Limit => {
                let what = format!(
                    "node `{node}`: `{title}` of an earlier run is still running after another {} s",
                    limit.as_secs()
                );
                let problem = Problem::new(what).help(format!("check it with `suil ssh {node}`"));
                return Err(NodeFailure { reason: failure.reason, problem: Box::new(problem) });
            }
            ended => ended?,
        };
        for line in output.stdout.lines() {
            FinishedWork::add_line(&mut self.greeting.finished, line);
        }
        self.greeting.unfinished = None;
        Ok(())
    }

    /// Reports once how transactions of earlier sessions ended.
    pub fn take_finished_work(&mut self) -> Vec<Problem> {
        let masked = |text: &String| self.context.mask.apply(text);
        let finished = std::mem::take(&mut self.greeting.finished);
        finished
            .iter()
            .map(|work| {
                let words = work.words.iter().map(masked).collect();
                FinishedWork { words, ..work.clone() }.explain(&self.target.node)
            })
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_work_of_an_earlier_run_is_told_with_its_words() {
        let mut found = Vec::new();
        for line in ["ended 0 install curl", "ended 100 install nginx", "said E: no space left", "taken back x"] {
            assert_eq!(FinishedWork::add_line(&mut found, line), !line.starts_with("taken"), "{line}");
        }
        let told: Vec<Problem> = found.iter().map(|work| work.explain("web")).collect();
        assert_eq!(
            told[0].what,
            "node `web`: `install curl` of an earlier run continued after that run, and has finished"
        );
        assert_eq!(told[1].what, "node `web`: `install nginx` of an earlier run failed after that run had ended");
        assert_eq!(told[1].notes[0].text, "web: E: no space left");
    }
}

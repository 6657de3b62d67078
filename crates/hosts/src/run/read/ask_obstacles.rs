//! Asks a node the questions that its plan has raised.

use crate::node::{NodeFailure, NodeSession};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const LIMIT: Duration = Duration::from_secs(120);

/// Returns the lines that each script has printed, if it has printed any.
pub(crate) async fn ask_obstacles(
    session: &mut NodeSession,
    scripts: BTreeSet<String>,
) -> Result<BTreeMap<String, Vec<String>>, NodeFailure> {
    let mut answers: BTreeMap<String, Vec<String>> = BTreeMap::new();
    if scripts.is_empty() {
        return Ok(answers);
    }

    let questions: String = scripts.iter().map(|script| format!("{script} || :\necho\n")).collect();
    let output = session.run("looking for obstacles", &questions, LIMIT).await?;

    let mut lines = output.stdout.lines();
    for script in scripts {
        for line in lines.by_ref().take_while(|line| !line.is_empty()) {
            answers.entry(script.clone()).or_default().push(line.to_owned());
        }
    }
    Ok(answers)
}

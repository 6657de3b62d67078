//! Asks a node the questions that its plan has raised.

use crate::node::{NodeFailure, NodeSession, ScriptAnswer};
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

    let ask = |(number, script)| format!("suil_answer obstacle number={number} \"text=$({script})\"\n");
    let questions: String = scripts.iter().enumerate().map(ask).collect();
    let output = session.run("looking for obstacles", &questions, LIMIT).await?;

    let scripts = BTreeMap::from_iter((0..).zip(scripts));
    for answer in output.answers {
        if let ScriptAnswer::Obstacle { number, text } = answer
            && let Some(script) = scripts.get(&number)
            && !text.is_empty()
        {
            answers.insert(script.clone(), text);
        }
    }
    Ok(answers)
}

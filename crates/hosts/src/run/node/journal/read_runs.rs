//! Reads the runs in the journal of a node.

use crate::node::NodeSession;
use crate::plan::undo::{JOURNAL_VERSION, JournalListing, JournalReport, JournalRun, UndoPlan};
use std::time::Duration;
use suil_base::core::Problem;

/// The time in which a node describes one run.
const READING: Duration = Duration::from_secs(600);

pub(crate) async fn read_journal(session: &mut NodeSession, script: &str) -> Result<String, Problem> {
    session.read_journal(script, READING).await.map_err(|failure| *failure.problem)
}

pub(crate) async fn read_listing(session: &mut NodeSession) -> Result<JournalListing, Problem> {
    let text = read_journal(session, JournalListing::SCRIPT).await?;
    Ok(JournalListing::parse(session.node(), &text))
}

pub(crate) async fn list_runs(session: &mut NodeSession) -> Result<Vec<JournalRun>, Problem> {
    Ok(read_listing(session).await?.runs)
}

pub(crate) async fn read_report(session: &mut NodeSession, run: &JournalRun) -> Result<JournalReport, Problem> {
    if run.version != JOURNAL_VERSION {
        let (node, JournalRun { id, version, .. }) = (session.node(), run);
        let what = format!(
            "node `{node}`: the journal of run {id} has version {version}, and this suil reads {JOURNAL_VERSION}"
        );
        return Err(Problem::new(what).help("use the newer suil that wrote it"));
    }

    let text = read_journal(session, &JournalReport::build_script(run.number)).await?;
    Ok(JournalReport::parse(&text))
}

pub(crate) async fn plan_run(session: &mut NodeSession, run: &JournalRun) -> Result<UndoPlan, Problem> {
    Ok(UndoPlan::new(&read_report(session, run).await?, run, session.user()))
}

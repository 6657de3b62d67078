//! Asks a node what the takeovers of its plan would change.

use super::further_packages::read_names;
use super::planned_node::PlannedNode;
use crate::node::{NodeFailure, NodeSession};
use crate::plan::{MissingPreview, NodePlan, SettingValues, SettingsPreview, Takeover};
use std::time::Duration;
use suil_base::core::{Mask, shell};

const LIMIT: Duration = Duration::from_secs(60);

const TITLE: &str = "reading the settings of a service";

/// Finds the takeovers of a plan, each with what it would change.
pub(crate) async fn read_takeovers(
    planned_node: &mut PlannedNode,
    plan: &NodePlan,
    mask: &Mask,
) -> Result<Vec<Takeover>, NodeFailure> {
    let PlannedNode { desired, facts, session, .. } = planned_node;

    let mut takeovers = Vec::new();
    for mut takeover in desired.find_takeovers(plan, facts) {
        if is_own_service(session, &takeover).await? {
            continue;
        }
        takeover.missing_preview = read_losses(session, &mut takeover, plan, mask).await?;
        takeovers.push(takeover);
    }
    Ok(takeovers)
}

/// True if suil has installed the service, and nobody has edited it. The other files of the service matter only for a preview.
async fn is_own_service(session: &mut NodeSession, takeover: &Takeover) -> Result<bool, NodeFailure> {
    let scope = if takeover.settings.is_declared() { "all" } else { "given" };
    let files = takeover.replaced_files.iter().chain(&takeover.removed_files).map(String::as_str);

    let script =
        format!("is_own_service {}\n", shell::join([takeover.service.as_str(), scope].into_iter().chain(files)));
    Ok(session.run("looking for edits of a service", &script, LIMIT).await?.status == 0)
}

async fn read_losses(
    session: &mut NodeSession,
    takeover: &mut Takeover,
    plan: &NodePlan,
    mask: &Mask,
) -> Result<Option<MissingPreview>, NodeFailure> {
    let mut missing_preview = None;
    if let Some(preview) = takeover.build_preview(plan, mask) {
        for diff in
            takeover.list_operations(plan).into_iter().filter_map(|operation| operation.change.diff.text.as_ref())
        {
            takeover.public_words.add_diff(diff, mask);
        }

        missing_preview = compare_preview(session, takeover, &preview).await?;
        if missing_preview.is_none() && preview.after.is_some() && !takeover.has_private_settings {
            return Ok(None);
        }
    }

    let files = shell::join(takeover.replaced_files.iter().chain(&takeover.removed_files).map(String::as_str));
    if !files.is_empty() {
        let script = format!("list_handmade_files {files}\n");
        takeover.handmade_files = read_names(session, "looking for files made by hand", &script, LIMIT).await?;
    }
    Ok(missing_preview)
}

async fn compare_preview(
    session: &mut NodeSession,
    takeover: &mut Takeover,
    preview: &SettingsPreview,
) -> Result<Option<MissingPreview>, NodeFailure> {
    match session.run_isolated(TITLE, &preview.before).await? {
        Some(output) if output.status == 0 => takeover.before = Some(SettingValues::parse_stable(&output.stdout)),
        Some(_) => return Ok(Some(MissingPreview::FailsNow)),
        None => return Ok(Some(MissingPreview::NoIsolation)),
    }

    for script in &preview.public_readings {
        if let Some(output) = session.run_isolated(TITLE, script).await? {
            takeover.public_words.add_text(&output.stdout);
        }
    }

    let Some(script) = &preview.after else { return Ok(None) };
    match session.run_isolated(TITLE, script).await? {
        Some(output) if output.status == 0 => takeover.compare_settings(&SettingValues::parse(&output.stdout)),
        _ => return Ok(Some(MissingPreview::FailsWithPlan)),
    }
    Ok(None)
}

/// Runs the script on the node itself, which only an apply may do. Returns `None` if there is no script, or if it fails.
pub(crate) async fn read_settings(
    session: &mut NodeSession,
    script: Option<String>,
) -> Result<Option<SettingValues>, NodeFailure> {
    let Some(script) = script else { return Ok(None) };
    let output = session.run(TITLE, &script, LIMIT).await?;
    Ok((output.status == 0).then(|| SettingValues::parse_stable(&output.stdout)))
}

//! Objects to a plan that changes what a role of Ansible still manages.

use crate::plan::draft_overlap::DraftOverlap;
use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::rules::Rule;
use suil_base::core::{Problem, problem::ProblemKind, shell};

const NAMED_RESOURCES: usize = 5;

const REMEDY: &str = "the two tools would keep overwriting each other, so make both changes in one place, and remove the other task from its role and its draft";

pub(super) fn check_drafts(input: &ReviewInput<'_>) -> Vec<Concern> {
    let evidence = input.plan_evidence;
    let mut concerns = Vec::new();

    for overlaps in evidence.draft_overlaps.chunk_by(|one, other| one.draft == other.draft) {
        let Some(DraftOverlap { draft, .. }) = overlaps.first() else { continue };
        let notice = input.name_node(describe_overlaps(draft, overlaps));
        if !evidence.protects_drafts {
            concerns.push(Concern::new(Rule::ContestedDraft, notice.help(REMEDY)));
            continue;
        }

        let flag = format!("`--take-over {}`", shell::quote(draft));
        let refusal = Problem::new(format!("this plan may overwrite the work of the Ansible role `{draft}`"))
            .kind(ProblemKind::Refused)
            .help(format!("if you want this, add {flag}"));
        let notice = notice.help(format!("{REMEDY}. To apply this plan anyway, suil needs your consent, or {flag}"));
        concerns.push(Concern::new(Rule::ProtectedDraft, input.name_node(refusal)).with_notice(notice).about(draft));
    }
    concerns
}

fn describe_overlaps(draft: &str, overlaps: &[DraftOverlap]) -> Problem {
    let mut problem = Problem::new(format!("this plan changes what Ansible still manages with `{draft}`"));

    for DraftOverlap { module, resource, declaration, .. } in overlaps.iter().take(NAMED_RESOURCES) {
        let change = format!("module `{module}` changes `{resource}`");
        let (text, place) = match declaration {
            Some((id, place)) if id == resource => (format!("{change}, which `{draft}` declares differently"), *place),
            Some((id, place)) => (format!("{change}, and `{draft}` declares `{id}`"), *place),
            None => (format!("{change}, which an unfinished task of `{draft}` names"), None),
        };
        problem = match place {
            Some(place) => problem.note_at(format!("{text} at"), place),
            None => problem.note(text),
        };
    }

    match overlaps.len().saturating_sub(NAMED_RESOURCES) {
        0 => problem,
        more => problem.note(format!("and {more} more")),
    }
}

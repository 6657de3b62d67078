//! Judges what the takeovers of a plan would change.

use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::plan::{MissingPreview, Takeover};
use crate::rules::Rule;
use suil_base::core::{Problem, problem::ProblemKind, shell};

pub(super) fn check_takeovers(input: &ReviewInput<'_>) -> Vec<Concern> {
    let mut concerns = Vec::new();
    for takeover in &input.plan.takeovers {
        let concern = match takeover.missing_preview {
            _ if takeover.has_losses() => report_losses(input, takeover),
            Some(reason) => report_missing_preview(input, takeover, reason),
            None => continue,
        };
        concerns.push(concern.about(&takeover.service));
    }
    concerns
}

/// A concern that `--take-over NAME` settles. The plan does not show it by itself.
pub(super) fn ask_for_consent(rule: Rule, problem: Problem, name: &str) -> Concern {
    let other_way = problem.help.as_ref().map(|help| format!("{help}. Or ")).unwrap_or_default();
    let help = format!("{other_way}accept this with `--take-over {}`", shell::quote(name));

    // The notice has the details.
    let refusal = Problem::new(problem.what.clone()).kind(ProblemKind::Refused).help(help);
    Concern::new(rule, refusal).about(name).with_notice(problem)
}

fn report_losses(input: &ReviewInput<'_>, takeover: &Takeover) -> Concern {
    let losses = if takeover.changed_settings.is_empty() {
        "replace files that were made by hand"
    } else {
        "change settings that the data does not set"
    };

    Concern::new(Rule::Takeover, explain_refusal(input, takeover, losses))
}

fn report_missing_preview(input: &ReviewInput<'_>, takeover: &Takeover, reason: MissingPreview) -> Concern {
    if reason != MissingPreview::NoIsolation {
        let refusal = explain_refusal(input, takeover, "change its settings without a preview");
        return Concern::new(Rule::FailedPreview, refusal);
    }

    let what = format!("suil cannot show which settings of {} this plan changes", takeover.service);
    let problem = input.name_node(Problem::new(what)).note(reason.describe());
    Concern::new(Rule::UnisolatedPreview, problem.note("suil compares the settings after the run instead"))
}

fn explain_refusal(input: &ReviewInput<'_>, takeover: &Takeover, effect: &str) -> Problem {
    let problem = Problem::new(format!("taking over {} would {effect}", takeover.service)).kind(ProblemKind::Refused);
    takeover.explain(input.name_node(problem))
}

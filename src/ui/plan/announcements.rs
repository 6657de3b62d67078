//! The parts of a plan that say what the run will check, and which further services stop.

use super::{PlanLayout, render_groups, wrap_node_names};
use crate::ui::{Paint, terminal_text::clean_line};
use std::collections::BTreeSet;
use suil_base::core::Mask;
use suil_hosts::plan::Plan;
use suil_hosts::plan::health::{AnnouncedStop, Announcement, StopKind};
use suil_hosts::rules::ConsentFlag;

pub fn render_stops(plan: &Plan, mask: &Mask, paint: Paint) -> String {
    render_groups(plan, "further services stop on ", paint, |node| {
        let describe = |AnnouncedStop { service, cause, kind, .. }: &AnnouncedStop| {
            let mut note = match kind {
                StopKind::Certain | StopKind::Unwanted => cause.clone(),
                StopKind::Possible => format!("perhaps, {cause}"),
                StopKind::Brief => format!("{cause}, and suil starts it again"),
            };
            if node.review.needs_consent(ConsentFlag::Accept, service) {
                note += &format!("; needs your consent, or `--accept {service}`");
            }

            let [service, note] = [service, &note].map(|text| clean_line(&mask.apply(text)));
            format!("  {service}  {}\n", paint.quiet(&format!("· {note}")))
        };
        node.announcement.iter().flat_map(|announcement| &announcement.stops).map(describe).collect()
    })
}

/// The labelled lines that name the checks of a node.
pub fn list_check_lines(announcement: &Announcement) -> impl Iterator<Item = (&'static str, String)> {
    let lines = [
        ("health checks", announcement.checks.join(", ")),
        ("no health check for", Vec::from_iter(announcement.unchecked.iter().cloned()).join(", ")),
    ];
    lines.into_iter().filter(|(_, names)| !names.is_empty())
}

pub fn render_checks(plan: &Plan, mask: &Mask, paint: Paint) -> String {
    let layout = PlanLayout::for_stdout(paint);
    let describe = |announcement: &Announcement| {
        let lines = list_check_lines(announcement);
        lines.map(|(label, names)| layout.render_note(label, &clean_line(&mask.apply(&names)))).collect()
    };
    let mut text = render_groups(plan, "afterwards on ", paint, |node| {
        node.announcement.as_ref().map(describe).unwrap_or_default()
    });

    let witnesses: BTreeSet<&str> =
        plan.nodes.iter().flat_map(|node| &node.witnesses).map(|witness| &*witness.node).collect();
    if !witnesses.is_empty() {
        text += &wrap_node_names(
            "also checked, since their data refers to a changed node: ",
            &Vec::from_iter(witnesses),
            paint,
        );
    }
    if !plan.unchecked_witnesses.is_empty() {
        let names = clean_line(&plan.unchecked_witnesses.join(", "));
        text += &layout.render_note("only services and ports, for lack of a health check", &names);
    }
    text
}

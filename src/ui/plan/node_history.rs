//! The parts of a plan that come from the history of a node: its earlier names, and newer work that the plan takes back.

use super::{PlanLayout, render_groups};
use crate::ui::{Paint, terminal_text::clean_line};
use suil_base::core::Mask;
use suil_hosts::plan::{EarlierName, NameChange, Plan};
use suil_hosts::rules::ConsentFlag;

pub fn render_earlier_names(plan: &Plan, paint: Paint) -> String {
    let describe = |EarlierName { name, change }: &EarlierName| {
        let name = clean_line(name);
        match change {
            NameChange::Renamed => format!("  was renamed from {name}, and inherits its resources and journal\n"),
            NameChange::Cloned => format!("  is a clone of {name}, and inherits its resources and journal\n"),
            NameChange::RenamedBack => format!("  is called {name} in work that this checkout lacks\n"),
        }
    };
    render_groups(plan, "", paint, |node| node.earlier_names.iter().map(describe).collect())
}

pub fn render_newer_work(plan: &Plan, mask: &Mask, paint: Paint) -> String {
    let layout = PlanLayout::for_stdout(paint);
    let show = |text: &str| clean_line(&mask.apply(text));

    render_groups(plan, "this checkout lacks newer work on ", paint, |node| {
        let mut text = String::new();
        for run in &node.newer_work.runs {
            text += &format!("  {}\n", show(&run.describe()));
            text.extend(run.list_titles().iter().map(|title| layout.render_note("taken back by", &show(title))));
        }

        if node.review.needs_consent(ConsentFlag::TakeBack, "") {
            text += &format!("  {}\n", paint.quiet("this needs your consent, or `--take-back`"));
        }
        text
    })
}

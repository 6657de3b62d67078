//! The lines of an operation in a plan: their margins and colours, and where a terminal's width breaks them.

use crate::ui::terminal_text::{break_line, clean_line, measure_width};
use crate::ui::{Paint, terminal_width};
use suil_base::core::Mask;
use suil_hosts::resource::{AttributeDiff, OperationVerb};

/// The margin of the lines below a title.
const MARGIN: &str = "      ";

/// The start of the further lines of a broken line of a diff. No line of a diff begins like this.
const DIFF_CONTINUED: &str = "      ↪ ";

#[derive(Clone, Copy)]
pub struct PlanLayout {
    pub paint: Paint,
    columns: usize,
}

impl PlanLayout {
    /// A pipe gets whole lines, so that they can be searched.
    pub fn for_stdout(paint: Paint) -> PlanLayout {
        PlanLayout { paint, columns: terminal_width().unwrap_or(usize::MAX) }
    }

    /// `+ write /etc/motd  · motd · file`. If the origin does not fit, it gets a line of its own.
    pub fn render_head(self, verb: OperationVerb, title: &str, origin: &str) -> String {
        let title = match verb {
            OperationVerb::Create => self.paint.added(&format!("+ {title}")),
            OperationVerb::Change => self.paint.changed(&format!("~ {title}")),
            OperationVerb::Remove => self.paint.removed(&format!("- {title}")),
            OperationVerb::Run => self.paint.run(&format!("▸ {title}")),
        };
        let (title, origin) = (break_line(&format!("  {title}"), "    ", self.columns), self.paint.quiet(origin));
        match title.lines().last().map_or(0, measure_width) + 2 + measure_width(&origin) <= self.columns {
            true => format!("{title}  {origin}\n"),
            false => format!("{title}\n{}\n", break_line(&format!("    {origin}"), MARGIN, self.columns)),
        }
    }

    /// `mode  0600 → 0644`, with `names` columns for the name, and `remark` behind it.
    pub fn render_attribute(self, attribute: &AttributeDiff, names: usize, mask: &Mask, remark: &str) -> String {
        let (paint, show) = (self.paint, |text: &str| clean_line(&mask.apply(text)));
        let name = show(&attribute.name);
        let gap = " ".repeat(names.saturating_sub(measure_width(&name)) + 2);
        let change = match (&attribute.before, &attribute.after) {
            (None, None) => String::new(),
            (None, Some(after)) => paint.added(&show(after)),
            (Some(before), None) if before == "yes" => format!("{} → no", paint.removed(before)),
            (Some(before), None) => format!("{} → nothing", paint.removed(&show(before))),
            (Some(before), Some(after)) if before == after => show(after),
            (Some(before), Some(after)) => format!("{} → {}", paint.removed(&show(before)), paint.added(&show(after))),
        };
        self.render_detail(&format!("{}{remark}", format!("{name}{gap}{change}").trim_end()))
    }

    /// `triggered by: file /etc/motd`. Without a label, it is a further line of a command.
    pub fn render_note(self, label: &str, text: &str) -> String {
        if label.is_empty() {
            return self.render_diff_line(&format!("{MARGIN}{text}"));
        }
        self.render_detail(&format!("{} {text}", self.paint.quiet(&format!("{label}:"))))
    }

    pub fn render_diff_line(self, line: &str) -> String {
        break_line(format!("{MARGIN}{line}").trim_end(), DIFF_CONTINUED, self.columns) + "\n"
    }

    pub fn render_detail(self, text: &str) -> String {
        break_line(&format!("{MARGIN}{text}"), &format!("{MARGIN}  "), self.columns) + "\n"
    }
}

//! Formats findings about a layered tree: one line for each, with a place that editors recognise, and an explanation
//! below.

use super::Paint;
use super::terminal_text::{self};
use suil_base::core::plural::format_count;
use suil_base::core::{JsonValue, Mask};
use suil_terraform::layer::lint::LintFinding;

/// Lines are broken before this column.
const WIDTH: usize = 78;

/// Renders the findings and a summary line. `layers` is the number of checked layers.
pub fn render(findings: &[LintFinding], layers: usize, mask: &Mask, paint: Paint) -> String {
    let mut out = String::new();
    for found in findings {
        let at = found.place.map(|place| format!(":{}:{}", place.line, place.column)).unwrap_or_default();
        let file = terminal_text::clean_line(&found.file.display().to_string());
        out.push_str(&format!("{}: {}\n", paint.heading(&format!("{file}{at}")), paint.changed(found.rule.word())));
        out.push_str(&terminal_text::wrap_line(&terminal_text::clean_line(&mask.apply(&found.what)), "  ", WIDTH));
        let width = WIDTH - 14;
        let show = |value: &JsonValue| {
            terminal_text::cut_line(&terminal_text::clean_line(&mask.apply(&value.to_json_line())), width)
        };
        for (name, value) in [("here", &found.value), ("original", &found.original)] {
            if let Some(value) = value {
                out.push_str(&format!("    {name:<9} {}\n", show(value)));
            }
        }
        if let Some(help) = &found.help {
            let help = format!("help: {}", terminal_text::clean_line(&mask.apply(help)));
            for line in terminal_text::wrap_line(&help, "", WIDTH - 2).lines() {
                out.push_str(&format!("  {}\n", paint.quiet(line)));
            }
        }
    }
    let files: std::collections::BTreeSet<_> = findings.iter().map(|found| &found.file).collect();
    let of = format_count(layers, "layer");
    out.push_str(&match findings.len() {
        0 => format!("lint: nothing found in {of}\n"),
        n => {
            format!("{}lint: {} in {}, of {of}\n", "\n", format_count(n, "finding"), format_count(files.len(), "file"))
        }
    });
    out
}

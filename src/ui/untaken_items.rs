//! The items that an import has left out.

use super::terminal_text::break_line;
use suil_base::core::plural::format_count;
use suil_import::untaken::UntakenItem;

/// The items with their places, and at most `limit` of them. The others are `elsewhere`.
pub fn render_untaken_items(untaken: &[UntakenItem], limit: usize, elsewhere: &str) -> String {
    let mut text = format!("not taken over: {}\n", format_count(untaken.len(), "item"));
    for item in untaken.iter().take(limit) {
        let line = format!("  {}  {}: {}", item.place(), item.name, item.why);
        text.push_str(&(break_line(&line, "    ", super::terminal_width().unwrap_or(usize::MAX)) + "\n"));
    }
    if untaken.len() > limit {
        text.push_str(&format!("  … and {} more {elsewhere}\n", untaken.len() - limit));
    }
    text
}

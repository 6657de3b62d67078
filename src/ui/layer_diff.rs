//! Formats the differences between the output folders of layers.

use super::plan::unified_diff;
use super::terminal_text::{self};
use super::{Paint, terminal_width};
use std::path::Path;
use suil_base::core::plural::format_count;
use suil_terraform::layer::compare::{LayerDiff, LayerFileChange, MaskedFile};

/// Renders the unified diffs of the changed layers, and a summary line. `failed` is the number of layers that could not
/// be compared; `output` is the name of the output folders.
pub fn render(compared: &[LayerDiff], failed: usize, revision: &str, output: &Path, paint: Paint) -> String {
    // A terminal gets shortened diffs, a pipe gets all lines.
    let limit = if terminal_width().is_some() { unified_diff::MAX_LINES } else { usize::MAX };
    let mut out = String::new();
    // The lines of a removed layer are left out.
    for layer in compared.iter().filter(|layer| layer.after) {
        let folder =
            if output.is_relative() { Path::new(&layer.layer).join(output) } else { layer.layer.clone().into() };
        for change in &layer.files {
            for line in render_file(&folder, change, limit, paint) {
                out.push_str(&line);
                out.push('\n');
            }
        }
    }
    if !out.is_empty() {
        out.push('\n');
    }
    for word in ["added", "removed", "changed"] {
        for layer in compared.iter().filter(|layer| layer.status() == word) {
            out.push_str(&format!("{}: {}\n", layer.layer, format_layer(layer)));
        }
    }
    out.push_str(&format_summary(compared, failed, revision));
    out
}

/// `changed, 2 files; secrets differ in zzz.auto.tfvars.json`.
fn format_layer(layer: &LayerDiff) -> String {
    let secret: Vec<String> = layer.files.iter().filter(|change| change.secret).map(format_path).collect();
    let mut words = format!("{}, {}", layer.status(), format_count(layer.files.len(), "file"));
    if !secret.is_empty() && layer.status() == "changed" {
        words.push_str(&format!("; secrets differ in {}", secret.join(", ")));
    }
    words
}

fn format_path(change: &LayerFileChange) -> String {
    terminal_text::clean_line(&change.path.display().to_string())
}

fn format_summary(compared: &[LayerDiff], failed: usize, revision: &str) -> String {
    let mut parts = Vec::new();
    for word in ["changed", "added", "removed"] {
        match compared.iter().filter(|layer| layer.status() == word).count() {
            0 => {}
            n if parts.is_empty() => parts.push(format!("{} {word}", format_count(n, "layer"))),
            n => parts.push(format!("{n} {word}")),
        }
    }
    let more = [(compared.iter().filter(|layer| layer.status() == "same").count(), "as in"), (failed, "failed")];
    for (n, word) in more.into_iter().filter(|(n, _)| *n > 0) {
        let n = if parts.is_empty() { format_count(n, "layer") } else { n.to_string() };
        parts.push(if word == "as in" {
            format!("{n} as in {}", terminal_text::clean_line(revision))
        } else {
            format!("{n} {word}")
        });
    }
    format!("diff: {}\n", parts.join(", "))
}

fn render_file(folder: &Path, change: &LayerFileChange, limit: usize, paint: Paint) -> Vec<String> {
    let path = terminal_text::clean_line(&folder.join(&change.path).display().to_string());
    let label = |mark: &str, side: &Option<MaskedFile>| match side {
        Some(_) => format!("{mark}/{path}"),
        None => "/dev/null".to_owned(),
    };
    let (before, after) = (label("a", &change.before), label("b", &change.after));
    let mut head = Vec::new();
    let run = |side: &Option<MaskedFile>| side.as_ref().map(|side| side.executable);
    match (run(&change.before), run(&change.after)) {
        (Some(before), Some(after)) if before != after => {
            let may = if after { "is now executable" } else { "is no longer executable" };
            head.push(paint.changed(&format!("{path} {may}")));
        }
        _ => {}
    }
    let Some((old, new)) = change.texts() else {
        head.push(format!("Binary files {before} and {after} differ"));
        return head;
    };
    let mut lines = unified_diff::diff_lines(old, new, paint);
    if lines.is_empty() && !head.is_empty() {
        return head;
    }
    unified_diff::limit_lines(&mut lines, limit, paint);
    head.push(paint.heading(&format!("--- {before}")));
    head.push(paint.heading(&format!("+++ {after}")));
    head.append(&mut lines);
    head
}

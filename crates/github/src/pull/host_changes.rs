//! The effect of a pull request on hosts, if the repository has a workspace of nodes.
//!
//! `suil diff` runs in a child process without keys, facts and network access to nodes. Modules are Starlark, which
//! reaches neither files nor the network.

use super::check_content::{CheckContent, CheckStatus};
use super::markdown::{code_block, code_span};
use crate::store::resolved_change::{HostChanges, HostRow};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;
use suil_base::core::plural::format_count;
use suil_base::core::{OrderBy, Problem, clock, file};
use suil_base::git::{BareClone, may_concern_nodes};

/// The file that every workspace has.
const COMMON: &str = "data/common.yaml";
const PATIENCE: Duration = Duration::from_secs(60);
/// The limits of the child process: kibibytes of data, and seconds of processor time.
const LIMITED: &str = "ulimit -d 1048576 && ulimit -t 60 && exec \"$0\" \"$@\"";
/// The number of rows and of changes in a row of the comment.
const MOST_ROWS: usize = 50;
const MOST_CHANGES: usize = 8;

impl HostChanges {
    /// The check `suil/hosts`.
    pub fn to_check(&self, base_url: &str) -> CheckContent {
        let status = if self.errors.is_some() { CheckStatus::Failure } else { CheckStatus::Success };
        let mut check = CheckContent::new("suil/hosts".to_owned(), status, self.title.as_str());
        check.text = self.errors.as_ref().map(|errors| code_block(errors));
        if !self.rows.is_empty() {
            check.summary = self.table();
        }
        base_url.clone_into(&mut check.url);
        check
    }

    /// The table for the comment.
    pub fn table(&self) -> String {
        let mut table = "| node | what changes |\n| --- | --- |\n".to_owned();
        for row in self.rows.iter().take(MOST_ROWS) {
            let few = |items: &[String]| {
                let shown: Vec<String> = items.iter().take(MOST_CHANGES).map(|item| code_span(item)).collect();
                let more = items.len().saturating_sub(MOST_CHANGES);
                if more > 0 { format!("{} and {more} more", shown.join(", ")) } else { shown.join(", ") }
            };
            table.push_str(&format!("| {} | {} |\n", few(&row.nodes), few(&row.changes)));
        }
        if self.rows.len() > MOST_ROWS {
            table.push_str(&format!("\nand {} more rows\n", self.rows.len() - MOST_ROWS));
        }
        table
    }
}

/// Compares the nodes of two commits; `None` if the repository has no workspace, or if nothing in it changed.
pub fn compare_hosts(
    clone: &BareClone,
    from: &str,
    to: &str,
    changed: &[String],
) -> Result<Option<HostChanges>, Problem> {
    if !changed.iter().any(|path| may_concern_nodes(path)) || clone.read_file(from, COMMON)?.is_none() {
        return Ok(None);
    }
    // The child process has no login, so it finds all files in the clone.
    clone.revision(from, may_concern_nodes)?;
    clone.revision(to, may_concern_nodes)?;
    let room = file::create_temporary_folder(&std::env::temp_dir(), "suil-")
        .map_err(|e| Problem::new(format!("cannot create a folder: {e}")))?;
    let folder = room.path().join("workspace");
    clone.export(from, &folder)?;
    let (output, status) = run_diff(clone.folder(), &folder, from, to)?;
    Ok(Some(match serde_json::from_str::<Value>(&output) {
        Ok(value) if status => describe_nodes(&value),
        Ok(value) => describe_errors(&value),
        Err(_) => HostChanges {
            title: "the comparison did not finish".to_owned(),
            errors: Some("`suil diff` took more than a minute or a gibibyte".to_owned()),
            rows: Vec::new(),
        },
    }))
}

/// Runs `suil diff`, and returns its output and whether it succeeded.
#[allow(clippy::disallowed_methods, reason = "a child process of suil itself limits what a pull request can cost")]
fn run_diff(git: &Path, folder: &Path, from: &str, to: &str) -> Result<(String, bool), Problem> {
    let failed = |e: std::io::Error| Problem::new(format!("cannot run `suil diff`: {e}"));
    let result = tempfile::tempfile().map_err(failed)?;
    let own = std::env::current_exe().map_err(failed)?;
    let mut command = Command::new("sh");
    command.args(["-c", LIMITED]).arg(own).args(["diff", from, to, "--output", "json"]);
    command.current_dir(folder).env_clear().env("PATH", "/usr/local/bin:/usr/bin:/bin").env("HOME", folder);
    command.env("GIT_DIR", git).env("GIT_WORK_TREE", folder).env("GIT_NO_LAZY_FETCH", "1");
    command.stdin(Stdio::null()).stderr(Stdio::null()).stdout(result.try_clone().map_err(failed)?);
    let mut child = command.spawn().map_err(failed)?;
    let begun = clock::instant();
    let status = loop {
        match child.try_wait().map_err(failed)? {
            Some(status) => break status.success(),
            None if begun.elapsed() < PATIENCE => std::thread::sleep(Duration::from_millis(20)),
            None => {
                let _ = child.kill();
                let _ = child.wait();
                break false;
            }
        }
    };
    let mut text = String::new();
    let mut result = result;
    std::io::Seek::rewind(&mut result).map_err(failed)?;
    std::io::Read::read_to_string(&mut result, &mut text).map_err(failed)?;
    Ok((text, status))
}

fn describe_errors(value: &Value) -> HostChanges {
    let problems = value.get("problems").and_then(Value::as_array).into_iter().flatten();
    let lines = problems.filter_map(|problem| {
        let what = problem.get("what")?.as_str()?;
        let place = problem
            .get("file")
            .and_then(Value::as_str)
            // The name of the commit is in front.
            .map(|file| file.split_once(':').map_or(file, |(_, path)| path))
            .map(|file| format!("{file}:{}: ", problem.get("line").map(Value::to_string).unwrap_or_default()));
        Some(format!("{}{what}", place.unwrap_or_default()))
    });
    HostChanges {
        title: "the data has errors".to_owned(),
        errors: Some(lines.collect::<Vec<_>>().join("\n")),
        rows: Vec::new(),
    }
}

/// The changes of one node in a few words each.
fn list_changes(node: &Value) -> Vec<String> {
    let text = |value: Option<&Value>| match value {
        None | Some(Value::Null) => "nothing".to_owned(),
        Some(Value::String(text)) => text.clone(),
        Some(other) => other.to_string(),
    };
    let list = |name: &str| node.get(name).and_then(Value::as_array).into_iter().flatten();
    let mut found = Vec::new();
    if let Some(change) = node.get("change").and_then(Value::as_str).filter(|change| *change != "changed") {
        found.push(change.to_owned());
    }
    found.extend(list("values").map(|value| {
        let side = |name: &str| text(value.get(name).and_then(|side| side.get("value")));
        format!("{}: {} → {}", text(value.get("key")), side("before"), side("after"))
    }));
    found.extend(list("resources").filter_map(|resource| {
        let name = resource.get("title").or_else(|| resource.get("resource")).or_else(|| resource.get("name"))?;
        Some(text(Some(name)))
    }));
    found.extend(list("code").map(|code| format!("module {}", text(Some(code)))));
    found
}

fn describe_nodes(value: &Value) -> HostChanges {
    let nodes: Vec<&Value> = value.get("nodes").and_then(Value::as_array).into_iter().flatten().collect();
    let mut rows: BTreeMap<Vec<String>, Vec<String>> = BTreeMap::new();
    for node in &nodes {
        let name = node.get("node").and_then(Value::as_str).unwrap_or_default().to_owned();
        rows.entry(list_changes(node)).or_default().push(name);
    }
    let mut rows: Vec<HostRow> = rows.into_iter().map(|(changes, nodes)| HostRow { nodes, changes }).collect();
    rows.order_by(|a, b| a.nodes.cmp(&b.nodes));
    let title = match nodes.len() {
        0 => "no node changed".to_owned(),
        count => format!("{} changed", format_count(count, "node")),
    };
    HostChanges { title, errors: None, rows }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn nodes_that_change_alike_share_a_row() {
        let value = |name: &str, port: i64| {
            json!({"node": name, "change": "changed", "values": [
                {"key": "nginx.port", "before": {"value": 80}, "after": {"value": port}}
            ]})
        };
        let found = describe_nodes(&json!({"nodes": [value("web-1", 8080), value("web-2", 8080), value("web-3", 81)]}));
        assert_eq!(found.title, "3 nodes changed");
        assert_eq!(
            found.table(),
            "| node | what changes |\n| --- | --- |\n| `web-1`, `web-2` | `nginx.port: 80 → 8080` |\n\
             | `web-3` | `nginx.port: 80 → 81` |\n"
        );
        assert_eq!(describe_nodes(&json!({"nodes": []})).title, "no node changed");
    }
}

//! Changes a copy of a stack's code, so that it reads the future outputs of other stacks.
//!
//! Each use of a block becomes a use of a local value with the same shape. Lines keep their numbers.

use super::future_outputs::{UNKNOWN, quote};
use super::state_blocks::StateReader;
use crate::stacks::TerraformSession;
use crate::stacks::folder_overlay::FolderOverlay;
use crate::stacks::init::list_code_files;
use lazy_regex::{Captures, Lazy, Regex, lazy_regex};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use suil_base::core::{Problem, file};

const BLOCK: &str = "data.terraform_remote_state.";
const LOCAL: &str = "suil_remote_state_";

static REFERENCE: Lazy<Regex> =
    lazy_regex!(r"\bdata[ \t]*\.[ \t]*terraform_remote_state[ \t]*\.[ \t]*([A-Za-z0-9_-]+)");

/// The differences between the outputs in a state and those that a plan uses.
#[derive(Clone, PartialEq, Eq, Default)]
pub struct OutputReplacement {
    /// True if the state does not exist, and is not read.
    pub is_missing: bool,
    /// True if not even the names of the outputs are known.
    pub is_all_unknown: bool,
    /// Outputs that are unknown unless the state has them.
    pub expected: BTreeSet<String>,
    /// Expressions for outputs; `None` removes one.
    pub changed: BTreeMap<String, Option<String>>,
}

impl OutputReplacement {
    /// The expression for one instance of the block.
    fn to_expression(&self, instance: &str) -> String {
        let expected = self.expected.iter().map(|name| format!("{} = {UNKNOWN}", quote(name)));
        let changed =
            self.changed.iter().filter_map(|(name, value)| Some(format!("{} = {}", quote(name), value.as_ref()?)));
        let names = self.changed.keys().map(|name| quote(name));
        let [expected, changed, names] =
            [expected.collect::<Vec<_>>(), changed.collect(), names.collect()].map(|list| list.join(", "));
        let kept = match self.is_missing {
            true => format!("try(merge({instance}.defaults), {{}})"),
            false => {
                format!("{{ for name, value in {instance}.outputs : name => value if !contains([{names}], name) }}")
            }
        };
        let outputs = if self.is_all_unknown {
            UNKNOWN.to_owned()
        } else {
            format!("merge({{ {expected} }}, {kept}, {{ {changed} }})")
        };
        format!("merge({instance}, {{ outputs = {outputs} }})")
    }
}

/// Makes a copy of the repository in which the blocks give the replaced outputs.
pub fn replace_outputs(
    session: &TerraformSession<'_>,
    replaced: &[(&StateReader<'_>, &OutputReplacement)],
) -> Result<FolderOverlay, Problem> {
    let TerraformSession { environment, stack, .. } = session;
    let overlay = session.copy_folder()?;
    let folders: BTreeSet<&PathBuf> = replaced.iter().map(|(reader, _)| &reader.folder).collect();
    for folder in folders {
        let own: Vec<_> = replaced.iter().filter(|(reader, _)| reader.folder == *folder).collect();
        let copy = overlay.open_folder(&stack.find_run_folder(environment, folder))?;
        for path in list_code_files(&copy)? {
            let text = read_text(&path)?;
            let changed = REFERENCE.replace_all(&text, |found: &Captures<'_>| {
                let (whole, [name]) = found.extract();
                let is_replaced = own.iter().any(|(reader, _)| reader.code.name == name);
                if is_replaced { format!("local.{LOCAL}{name}") } else { whole.to_owned() }
            });
            if changed != text {
                FolderOverlay::put(&copy, &path.file_name().unwrap_or_default().to_string_lossy(), &changed)?;
            }
        }
        let locals: String = own.iter().map(|(reader, replacement)| format_local(reader, replacement)).collect();
        FolderOverlay::put(&copy, "suil_provisional.tf", &format!("locals {{\n{locals}}}\n"))?;
        // With an unknown setting, Terraform does not read the state.
        let unread = own.iter().filter(|(_, replacement)| replacement.is_missing).map(|(reader, _)| {
            let name = &reader.code.name;
            format!("data \"terraform_remote_state\" \"{name}\" {{\n  backend = \"local\"\n  config = {{ path = timestamp() }}\n}}\n")
        });
        // Override files are read in the order of their names; this one is the last.
        FolderOverlay::put(&copy, "zzz_suil_provisional_override.tf", &unread.collect::<String>())?;
    }
    Ok(overlay)
}

fn format_local(reader: &StateReader<'_>, replacement: &OutputReplacement) -> String {
    let name = &reader.code.name;
    let value = match reader.code.repeated_by {
        None => replacement.to_expression(&format!("{BLOCK}{name}")),
        Some("count") => format!("[for state in {BLOCK}{name} : {}]", replacement.to_expression("state")),
        Some(_) => format!("{{ for key, state in {BLOCK}{name} : key => {} }}", replacement.to_expression("state")),
    };
    format!("  {LOCAL}{name} = {value}\n")
}

fn read_text(path: &Path) -> Result<String, Problem> {
    file::read_text(path).map_err(|e| Problem::io("read", path, &e))
}

/// Terraform's text with the user's own names, and without the blocks that it did not read.
pub fn restore_text(text: &str, unread: &BTreeSet<&str>) -> String {
    let mut is_skipping = false;
    let lines = text.lines().filter(|line| {
        // A second line in parentheses belongs to the same address.
        let head = line.strip_prefix("  # ").filter(|rest| !rest.starts_with('('));
        if let Some(address) = head.and_then(|rest| rest.split_whitespace().next()) {
            let name = address.rsplit_once(BLOCK).and_then(|(_, name)| name.split('[').next());
            is_skipping = name.is_some_and(|name| unread.contains(name));
        } else if !line.starts_with(' ') && !line.trim().is_empty() {
            is_skipping = false;
        }
        !is_skipping
    });
    lines.collect::<Vec<_>>().join("\n").replace(&format!("local.{LOCAL}"), BLOCK)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_suil_adds_to_a_plan_is_not_shown() {
        let unread = "  # data.terraform_remote_state.a will be read during apply
  # (config refers to values not yet known)
 <= data \"terraform_remote_state\" \"a\" {
      + outputs = (known after apply)
    }

";
        let own = "  # terraform_data.y will be created\n  + resource {\n    }\n\nPlan: 1 to add\n";
        let text = format!("Actions:\n\n{unread}{own}local.suil_remote_state_a.outputs");
        assert_eq!(
            restore_text(&text, &["a"].into()),
            format!("Actions:\n\n{own}data.terraform_remote_state.a.outputs")
        );
    }
}

//! Finds the parts of `stacks_environments` that the code of a layer reads. Only their secrets are decrypted. An unclear use counts as
//! reading everything, because Terraform would otherwise get a ciphertext as a password.

use super::source_tree::SourceTree;
use super::{OutputEntries, OutputEntry};
use lazy_regex::{Lazy, Regex, lazy_regex};
use std::collections::BTreeSet;
use suil_base::core::Result;

const VARIABLE: &str = "stacks_environments";

/// A step into a map: `.name`, `["name"]`, or another index. A name before `(` is a method, and one before `{` goes on in a template.
static STEP: Lazy<Regex> = lazy_regex!(
    r#"^\s*(?:\.\s*(?<word>[\w-]+)(?<tail>\s*\(|\{)?|\[\s*["'](?<text>[\w.@-]+)["']\s*\]|\[(?<index>[^\[\]]*)\])"#
);

pub struct EnvironmentReads {
    own_environment: String,
    /// An environment and one of its variables. `None` means all.
    paths: BTreeSet<[Option<String>; 2]>,
}

impl EnvironmentReads {
    /// A layer has the secrets of its own environment anyway.
    pub fn for_environment(name: &str) -> EnvironmentReads {
        EnvironmentReads { own_environment: name.to_owned(), paths: [[Some(name.to_owned()), None]].into() }
    }

    pub fn contains(&self, environment: &str, variable: &str) -> bool {
        let fits = |step: &Option<String>, name: &str| step.as_deref().is_none_or(|step| step == name);
        self.paths.iter().any(|[first, second]| fits(first, environment) && fits(second, variable))
    }

    /// Returns true if the code and templates among `entries` read more than was known.
    pub fn add_code(&mut self, sources: &SourceTree, entries: &OutputEntries) -> Result<bool> {
        let known = self.paths.len();

        for (name, entry) in entries {
            let name = name.to_string_lossy();
            match entry {
                OutputEntry::Template(file) if uses_all_variables(&file.text()) => {
                    self.paths.insert([None, None]);
                }
                OutputEntry::Template(file) => self.add_text(&file.text()),
                OutputEntry::Text { text, .. } => self.add_text(text),
                OutputEntry::File(path)
                    if [".tf.json", ".tofu", ".tofu.json", ".tftest.hcl"].iter().any(|end| name.ends_with(end)) =>
                {
                    self.add_text(&sources.text(path)?.text());
                }
                OutputEntry::File(_) | OutputEntry::Folder(_) => {}
            }
        }
        Ok(self.paths.len() > known)
    }

    fn add_text(&mut self, code: &str) {
        for (at, _) in code.match_indices(VARIABLE) {
            let (before, rest) = code.split_at(at);
            let is_declaration = before.trim_end_matches(['"', ' ']).ends_with("variable");
            let reads_only_names = before.ends_with("keys(var.");
            if is_declaration || reads_only_names {
                continue;
            }

            let rest = rest.strip_prefix(VARIABLE).unwrap_or(rest);
            let mut rest = rest.strip_prefix("\"]").or(rest.strip_prefix("']")).unwrap_or(rest);
            let environment = self.take_step(&mut rest);
            let variable = self.take_step(&mut rest);
            self.paths.insert([environment, variable]);
        }
    }

    /// Returns the key of the step at the start of `code`, if it is known, and moves on behind the step.
    fn take_step(&self, code: &mut &str) -> Option<String> {
        let step = STEP.captures(code).filter(|step| step.name("tail").is_none())?;
        *code = code.get(step.get_match().end()..)?;

        if step.name("index").is_some_and(|index| index.as_str().trim() == "var.stacks_environment") {
            return Some(self.own_environment.clone());
        }
        step.name("word").or(step.name("text")).map(|key| key.as_str().to_owned())
    }
}

/// True if a template uses `var` without a following `.` or `[`.
pub fn uses_all_variables(text: &str) -> bool {
    let word = |c: char| c.is_alphanumeric() || c == '_' || c == '.';
    text.split("{{").skip(1).chain(text.split("{%").skip(1)).any(|inside| {
        let inside = inside.split(['}']).next().unwrap_or_default();
        inside.match_indices("var").any(|(at, _)| {
            let before = inside.get(..at).and_then(|text| text.chars().next_back());
            let after = inside.get(at + 3..).unwrap_or_default();
            !before.is_some_and(word) && !after.starts_with(word) && !after.trim_start().starts_with(['.', '['])
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_of_another_environment_counts_as_read_unless_the_code_rules_that_out() {
        for (is_read, code) in [
            (false, "a = var.pw"),
            (false, "variable \"stacks_environments\" {}"),
            (false, "for_each = keys(var.stacks_environments)"),
            (false, "a = var.stacks_environments[var.stacks_environment].pw"),
            (false, "a = var.stacks_environments.prod.cidr"),
            (false, "a = var.stacks_environments[each.key][\"cidr\"]"),
            (false, "a = var.stacks_environments[\"staging\"]"),
            (true, "a = var.stacks_environments.prod.pw"),
            (true, "a = var.stacks_environments[each.key].pw"),
            (true, "a = lookup(var.stacks_environments[\"prod\"], \"pw\")"),
            (true, "a = [for all in var.stacks_environments : all.cidr]"),
            (true, "{% for name, all in var.stacks_environments.items() %}"),
            (true, "{{ var['stacks_environments']['prod'].get('pw') }}"),
            (true, "a = var.stacks_environments[\"{{ name }}\"].p{{ 'w' }}"),
            (true, "a = var.stacks_environments[local.names[0]].pw"),
        ] {
            let mut reads = EnvironmentReads::for_environment("dev");
            reads.add_text(code);
            assert_eq!(reads.contains("prod", "pw"), is_read, "{code}");
        }
    }
}

//! `CODEOWNERS`: who owns which files.

use ignore::gitignore::{Gitignore, GitignoreBuilder};
use suil_base::core::Problem;
use suil_base::git::BareClone;

/// GitHub uses the first of these files.
const PLACES: [&str; 3] = [".github/CODEOWNERS", "CODEOWNERS", "docs/CODEOWNERS"];

/// The rules in the order of the file: the last one that matches counts.
pub struct CodeOwners(Vec<OwnerRule>);

struct OwnerRule {
    matcher: Gitignore,
    /// True for `docs/*`, which covers the files of the folder but not those in folders below it.
    is_flat: bool,
    owners: Vec<String>,
}

impl CodeOwners {
    /// Reads the file of a commit; `None` if there is no such file.
    pub fn read(clone: &BareClone, commit: &str) -> Result<Option<CodeOwners>, Problem> {
        for place in PLACES {
            if let Some(bytes) = clone.read_file(commit, place)? {
                return Ok(Some(CodeOwners::parse(&String::from_utf8_lossy(&bytes))));
            }
        }
        Ok(None)
    }

    fn parse(text: &str) -> CodeOwners {
        let mut rules = Vec::new();
        for line in text.trim_start_matches('\u{feff}').lines() {
            let mut words = line.split_whitespace().take_while(|word| !word.starts_with('#'));
            let Some(pattern) = words.next() else { continue };
            let mut builder = GitignoreBuilder::new("");
            // GitHub ignores lines with an invalid pattern.
            if pattern.starts_with('!') || builder.add_line(None, pattern).is_err() {
                continue;
            }
            if let Ok(matcher) = builder.build() {
                rules.push(OwnerRule {
                    matcher,
                    is_flat: pattern.ends_with("/*"),
                    owners: words.map(str::to_owned).collect(),
                });
            }
        }
        CodeOwners(rules)
    }

    /// The owners of a path: `@user`, `@organisation/team` or an address; empty without an owner.
    pub fn find(&self, path: &str) -> Vec<String> {
        let is_match = |rule: &&OwnerRule| match rule.is_flat {
            true => rule.matcher.matched(path, false).is_ignore(),
            false => rule.matcher.matched_path_or_any_parents(path, false).is_ignore(),
        };
        self.0.iter().rev().find(is_match).map(|rule| rule.owners.clone()).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_matching_line_counts() {
        let owners = CodeOwners::parse(
            "* @bert # all\r\n\r\n/stacks/prod/ @carl @acme/ops\n/stacks/prod/free/\n*.md @doc\n!x @y\n/stacks/* @eve\n",
        );
        for (path, want) in [
            ("stacks/staging/vpc/main.tf", "@bert"),
            ("stacks/main.tf", "@eve"),
            ("stacks/prod/vpc/main.tf", "@carl @acme/ops"),
            ("stacks/prod/free/main.tf", ""),
            ("stacks/prod/vpc/README.md", "@doc"),
            ("other/stacks/prod/main.tf", "@bert"),
        ] {
            assert_eq!(owners.find(path).join(" "), want, "{path}");
        }
    }
}

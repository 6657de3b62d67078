//! The package tools of nodes. `packages/tool_rules.rs` has the rules in which they differ.

use crate::resource::shared::Choice;

/// A package tool. Each has a file in `packages/tools/`, and one in `collector/packages/` for each of reading and changing.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Choice)]
pub enum PackageTool {
    #[default]
    Apt,
    Dnf,
    Zypper,
    Apk,
    Pacman,
}

impl PackageTool {
    /// Its name, as the shell code has it.
    pub fn name(self) -> &'static str {
        self.word()
    }

    /// True if the node records what each installation adds. `collector/packages/installations.sh` has the same tools.
    pub fn records_installations(self) -> bool {
        matches!(self, PackageTool::Apt | PackageTool::Dnf)
    }
}

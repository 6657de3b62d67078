//! zypper. It has the database and the keys of dnf, and nearly its format for repositories.

use super::dnf;
use crate::resource::packages::tool_rules::ToolRules;

pub const RULES: ToolRules = ToolRules {
    family: "suse",
    release_hold: "`zypper removelock`",
    settings: &["/etc/zypp/"],
    source_path: |name| format!("/etc/zypp/repos.d/{name}.repo"),
    // It updates the lists by itself only if the file says so.
    format_source: |settings, name, key| (dnf::RULES.format_source)(settings, name, key) + "autorefresh=1\n",
    ..dnf::RULES
};

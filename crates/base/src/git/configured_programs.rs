//! Programs that the repository's own configuration names, such as filters. suil does not let git start them.
//!
//! Such a configuration may come from someone else: with an archive, or in a folder that only looks like a repository.
//! The user's own configuration (global, system, environment) stays in force.

use crate::core::CollectMap;
use std::collections::BTreeMap;
use std::process::Command;

/// Options for every git command, whatever the repository's configuration says.
pub(super) const SAFE_OPTIONS: [&str; 7] = [
    // Ignores a folder of the tree that looks like a bare repository. One that the user names, for example with
    // GIT_DIR, is used.
    "safe.bareRepository=explicit",
    "core.fsmonitor=false",
    "core.hooksPath=/dev/null",
    // It would start gpg.
    "log.showSignature=false",
    // A partial clone may download objects, but it must not start a clean-up or a replacement for the server's program.
    "gc.auto=0",
    "maintenance.auto=false",
    "protocol.ext.allow=never",
];

/// An empty variable, for names that `-c` cannot express.
const EMPTY: &str = "SUIL_GIT_EMPTY";

/// Settings that replace the programs named in the repository's own configuration.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct ProgramOverrides {
    /// Names and values, in the order in which git reads them.
    settings: Vec<(String, String)>,
    /// True if the configuration names a program for connections that no setting can replace.
    pub offline: bool,
}

impl ProgramOverrides {
    /// Reads `git config --list --show-scope -z`: `<scope>\0<name>\n<value>\0…`.
    pub fn read(listed: &str) -> ProgramOverrides {
        let mut words = listed.split('\0');
        let (mut users, mut own) = (Vec::new(), Vec::new());
        while let (Some(scope), Some(pair)) = (words.next(), words.next()) {
            let pair = pair.split_once('\n').unwrap_or((pair, "true"));
            match scope {
                "system" | "global" | "command" => users.push(pair),
                _ => own.push(pair),
            }
        }
        ProgramOverrides::replace(&users, &own)
    }

    /// The same if git cannot tell the scopes: then no setting counts as the user's.
    pub fn read_without_scopes(listed: &str) -> ProgramOverrides {
        let own = listed.split('\0').filter(|pair| !pair.is_empty());
        let own: Vec<(&str, &str)> = own.map(|pair| pair.split_once('\n').unwrap_or((pair, "true"))).collect();
        ProgramOverrides::replace(&[], &own)
    }

    fn replace(users: &[(&str, &str)], own: &[(&str, &str)]) -> ProgramOverrides {
        let last: BTreeMap<&str, &str> = users.iter().copied().collect_map();
        let mut found = ProgramOverrides::default();
        let mut helpers = false;
        for (name, value) in own.iter().filter(|(name, value)| last.get(name) != Some(value)) {
            let (section, key) = (name.split('.').next().unwrap_or_default(), name.rsplit('.').next());
            let instead = match (section, key.unwrap_or_default()) {
                ("filter", "clean" | "smudge" | "process") => "",
                ("filter", "required") => "false",
                ("core", "sshcommand") => "ssh",
                ("credential", "helper") => {
                    helpers = true;
                    continue;
                }
                ("core", "gitproxy" | "alternaterefscommand") | ("remote", "uploadpack" | "vcs") => {
                    found.offline |= !value.is_empty();
                    continue;
                }
                _ => continue,
            };
            found.settings.push(((*name).to_owned(), last.get(name).copied().unwrap_or(instead).to_owned()));
        }
        if helpers {
            // An empty value clears the list.
            found.settings.push(("credential.helper".to_owned(), String::new()));
            let users = users.iter().filter(|(name, _)| name.starts_with("credential.") && name.ends_with(".helper"));
            found.settings.extend(users.map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
        }
        found
    }

    /// Adds the options to `command`, before git's subcommand.
    pub fn apply(&self, command: &mut Command) {
        for (name, value) in &self.settings {
            match name.contains('=') {
                false => command.arg("-c").arg(format!("{name}={value}")),
                // `-c` ends the name at the first `=`.
                true => command.arg(format!("--config-env={name}={EMPTY}")).env(EMPTY, ""),
            };
        }
        if self.offline {
            command.env("GIT_ALLOW_PROTOCOL", "");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn overrides(listed: &[(&str, &str, &str)]) -> String {
        let text: String = listed.iter().map(|(scope, name, value)| format!("{scope}\0{name}\n{value}\0")).collect();
        let found = ProgramOverrides::read(&text);
        let settings: Vec<String> = found.settings.iter().map(|(name, value)| format!("{name}={value}")).collect();
        format!("{}{}", settings.join(" "), if found.offline { " offline" } else { "" })
    }

    #[test]
    fn programs_of_the_repository_give_way_to_those_of_the_user() {
        let lfs = ("global", "filter.lfs.process", "git-lfs filter-process");
        assert_eq!(overrides(&[lfs]), "");
        assert_eq!(overrides(&[lfs, ("local", lfs.1, lfs.2)]), "", "`git lfs install --local`");
        assert_eq!(overrides(&[lfs, ("local", lfs.1, "evil")]), "filter.lfs.process=git-lfs filter-process");
        assert_eq!(
            overrides(&[("local", "filter.a.b.clean", "evil"), ("worktree", "filter.a.b.required", "true")]),
            "filter.a.b.clean= filter.a.b.required=false"
        );
        assert_eq!(overrides(&[("local", "core.sshcommand", "evil")]), "core.sshcommand=ssh");
        assert_eq!(overrides(&[("local", "remote.origin.uploadpack", "evil")]), " offline");
        let helper = |scope, value| (scope, "credential.helper", value);
        assert_eq!(
            overrides(&[helper("system", "store"), helper("global", "cache"), helper("local", "!evil")]),
            "credential.helper= credential.helper=store credential.helper=cache"
        );
        assert_eq!(overrides(&[("local", "remote.origin.url", "u"), ("local", "core.bare", "false")]), "");
    }
}

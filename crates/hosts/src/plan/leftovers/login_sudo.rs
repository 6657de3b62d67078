//! Finds the files of sudo rules without which suil's login user could no longer become root.
//!
//! sudo cannot be asked about rules that it does not have yet, so this reads the common forms of rules itself. In doubt, a file is
//! needed. If an unusual rule misleads it, the access guard brings the file back.

use crate::resource::Resource;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::shell;

/// The sudo rules of a node, and the names by which they can mean the login user.
pub struct LoginSudo {
    user: String,
    /// Such as `deploy`, `#1000` and `%sudo`.
    names: BTreeSet<String>,
    /// The text of each file, in the order in which sudo reads them.
    files: BTreeMap<String, String>,
    declared_files: BTreeSet<String>,
}

impl LoginSudo {
    pub(super) fn is_rule_file(path: &str) -> bool {
        path.strip_prefix("/etc/sudoers.d/").is_some_and(|name| !name.contains(['.', '/']) && !name.ends_with('~'))
    }

    pub fn build_script(user: &str) -> String {
        format!("print_sudo_rules {}\n", shell::quote(user))
    }

    /// Reads the answer to [`LoginSudo::build_script`].
    pub fn parse(user: &str, answer: &str) -> LoginSudo {
        let mut lines = answer.lines();
        let names = lines.next().unwrap_or_default().split_whitespace().map(str::to_owned).collect();

        let mut files: BTreeMap<String, String> = BTreeMap::new();
        for (path, line) in lines.filter_map(|line| line.split_once('\t')) {
            if path == "/etc/sudoers" || LoginSudo::is_rule_file(path) {
                files.entry(path.to_owned()).or_default().extend([line, "\n"]);
            }
        }
        LoginSudo { user: user.to_owned(), names, files, declared_files: BTreeSet::new() }
    }

    /// Replaces the files that the data writes or removes, because that happens first.
    pub fn add_declared(&mut self, resources: &[Arc<dyn Resource>]) {
        for resource in resources {
            let Some((path, _)) = resource.claim().filter(|(path, _)| LoginSudo::is_rule_file(path)) else { continue };
            if resource.is_wanted() {
                self.declared_files.insert(path.to_owned());
                self.files.extend(resource.texts().into_iter().filter(|(file, _)| file == path));
            } else {
                self.files.remove(path);
            }
        }
    }

    /// Returns the `leaving` files that concern the login user, unless the other files give that user root as well.
    pub fn find_needed_files(&self, leaving: &BTreeSet<String>) -> BTreeSet<String> {
        let names = self.add_aliases();
        let (leaving_files, staying_files): (Vec<_>, Vec<_>) =
            self.files.iter().partition(|(path, _)| leaving.contains(*path));

        // The last rule that matches decides whether sudo asks for a password.
        let staying_lines = staying_files
            .into_iter()
            .flat_map(|(path, text)| list_lines(text).into_iter().map(move |line| (path, line)));
        let other_ways = Vec::from_iter(staying_lines.filter(|(_, line)| allows_everything(line, &names)));
        let has_declared_way = other_ways.iter().any(|(path, _)| self.declared_files.contains(*path));

        let mut needed = BTreeSet::new();
        for (path, text) in leaving_files {
            let own_lines = Vec::from_iter(list_lines(text).into_iter().filter(|line| concerns_user(line, &names)));
            let waives_password =
                own_lines.iter().any(|line| line.contains("NOPASSWD") || line.contains("!authenticate"));
            let has_other_way =
                other_ways.last().is_some_and(|(_, rule)| rule.contains("NOPASSWD") || !waives_password);

            // The user's own file is given up only for a rule in the data. Another one, such as that of cloud-init, may not last.
            let is_own_file = path.rsplit('/').next() == Some(&self.user);
            let is_replaced = has_other_way && (has_declared_way || !is_own_file);
            if !own_lines.is_empty() && !is_replaced {
                needed.insert(path.clone());
            }
        }
        needed
    }

    /// The names, with each `User_Alias` that contains one of them.
    fn add_aliases(&self) -> BTreeSet<String> {
        let mut names = self.names.clone();
        for line in self.files.values().flat_map(|text| list_lines(text)) {
            let definitions = line.strip_prefix("User_Alias").into_iter().flat_map(|rest| rest.split(':'));
            for (alias, members) in definitions.filter_map(|definition| definition.split_once('=')) {
                if split_words(members).any(|member| names.contains(member)) {
                    names.insert(alias.trim().to_owned());
                }
            }
        }
        names
    }
}

/// The lines without comments. `#1000` is the number of a user.
fn list_lines(text: &str) -> Vec<String> {
    let is_comment =
        |line: &str| line.strip_prefix('#').is_some_and(|rest| !rest.starts_with(|c: char| c.is_ascii_digit()));
    let joined = text.replace("\\\n", " ");
    let lines = joined.lines().map(str::trim).filter(|line| !is_comment(line));
    lines.map(|line| line.split_once(" # ").map_or(line, |(rule, _)| rule).to_owned()).collect()
}

fn split_words(text: &str) -> impl Iterator<Item = &str> {
    text.split([' ', '\t', ',', ':', '"']).filter(|word| !word.is_empty())
}

/// True for a rule or a setting that may apply to the user, and for the definition of one of the user's aliases.
fn concerns_user(line: &str, names: &BTreeSet<String>) -> bool {
    let subject = line.split_once('=').map_or(line, |(subject, _)| subject);
    let is_for_anyone = split_words(subject).next().is_some_and(|first| first == "ALL" || first.starts_with('+'));
    is_for_anyone || split_words(subject).any(|word| names.contains(word))
}

/// True for a rule such as `deploy ALL=(ALL:ALL) NOPASSWD: ALL`.
fn allows_everything(line: &str, names: &BTreeSet<String>) -> bool {
    let Some((subject, rights)) = line.split_once('=') else { return false };
    let Some(users) = subject.trim_end().strip_suffix("ALL") else { return false };
    let (accounts, commands) = rights.split_once(')').unwrap_or(("root", rights));

    !line.contains('!')
        && !users.starts_with("User_Alias")
        && split_words(users).any(|user| names.contains(user))
        && split_words(accounts.trim_start_matches([' ', '(']))
            .next()
            .is_some_and(|account| ["ALL", "root"].contains(&account))
        && split_words(commands).last() == Some("ALL")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resource::build_resource;
    use suil_base::core::PlainValue;

    const FREE: &str = "deploy ALL=(ALL:ALL) NOPASSWD: ALL";

    /// The file `old` leaves, and the file `other` stays. `;` separates lines.
    fn read_rules(old: &str, other: &str) -> LoginSudo {
        let format_file = |name: &str, text: &str| {
            String::from_iter(text.split(';').map(|line| format!("/etc/sudoers.d/{name}\t{line}\n")))
        };
        LoginSudo::parse(
            "deploy",
            &format!("deploy #1000 %deploy %ops\n{}{}", format_file("old", old), format_file("other", other)),
        )
    }

    fn is_needed(rules: &LoginSudo) -> bool {
        !rules.find_needed_files(&["/etc/sudoers.d/old".to_owned()].into()).is_empty()
    }

    #[test]
    fn a_file_is_needed_if_no_other_gives_the_login_user_root() {
        for (old, other, wanted) in [
            (FREE, "", true),
            ("%ops ALL=(ALL) NOPASSWD: ALL", "", true),
            ("anna, \\;deploy ALL=(ALL) ALL", "", true),
            ("#1000 ALL=(ALL) ALL", "", true),
            ("ALL ALL=(ALL) ALL", "", true),
            ("User_Alias OPS = anna, deploy;OPS ALL=(ALL) ALL", "", true),
            ("OPS ALL=(ALL) ALL", "User_Alias DEVS = kim : OPS = %ops", true),
            ("Defaults:deploy !authenticate", "%ops ALL=(ALL) ALL", true),
            (FREE, "%ops ALL=(ALL) ALL", true),
            (FREE, &format!("{FREE};%ops ALL=(ALL) ALL"), true),
            (FREE, &format!("# {FREE}"), true),
            (FREE, "deploy ALL=(postgres) NOPASSWD: ALL", true),
            (FREE, "deploy ALL=(ALL) NOPASSWD: /usr/bin/id", true),
            (FREE, "deploy web=(ALL) NOPASSWD: ALL", true),
            (FREE, "anna ALL=(ALL) NOPASSWD: ALL", true),
            (FREE, "%ops ALL = (root) NOPASSWD:ALL", false),
            ("deploy ALL=(ALL) ALL", "%ops ALL=ALL", false),
            ("deploy ALL=(root) NOPASSWD: /usr/bin/systemctl restart shop", FREE, false),
            ("anna ALL=(deploy) NOPASSWD: ALL", "", false),
            ("# for deploy;anna ALL=(ALL) ALL", "", false),
            ("deployer ALL=(ALL) ALL", "", false),
        ] {
            assert_eq!(is_needed(&read_rules(old, other)), wanted, "{old} | {other}");
        }
    }

    #[test]
    fn the_own_file_of_the_login_user_goes_only_for_a_rule_in_the_data() {
        let own_file = BTreeSet::from(["/etc/sudoers.d/deploy".to_owned()]);
        let mut rules = LoginSudo::parse(
            "deploy",
            &format!("deploy\n/etc/sudoers.d/90-cloud\t{FREE}\n/etc/sudoers.d/deploy\t{FREE}\n"),
        );
        assert_eq!(rules.find_needed_files(&own_file), own_file);

        let attributes = PlainValue::from_iter([("rule", PlainValue::from(FREE))]);
        rules.add_declared(&[build_resource("sudoer", "a-deploy", &attributes, None, None).expect("a resource")]);
        assert!(rules.find_needed_files(&own_file).is_empty());
    }

    #[test]
    fn the_other_files_count_as_the_run_leaves_them() {
        for (on_node, declared, wanted) in [
            ("", format!("rule: '{FREE}'"), false),
            (FREE, "rule: anna ALL=(ALL) ALL".to_owned(), true),
            (FREE, "ensure: absent".to_owned(), true),
        ] {
            let attributes = PlainValue::from_yaml(&declared).expect("YAML");
            let mut rules = read_rules(FREE, on_node);
            rules.add_declared(&[build_resource("sudoer", "other", &attributes, None, None).expect("a resource")]);
            assert_eq!(is_needed(&rules), wanted, "{declared}");
        }
    }
}

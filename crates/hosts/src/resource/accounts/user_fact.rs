//! What a node says about a user.

use crate::resource::shared::{Choice, Fields};

/// The value of a field that only root can read.
pub const UNREADABLE: &str = "unreadable";

#[derive(Fields)]
pub struct UserFact {
    /// The state of the wanted login shell; `None` if none is wanted.
    pub shell_file: Option<ShellFile>,
    #[field(flatten)]
    pub state: UserState,
}

#[derive(Fields)]
pub enum UserState {
    #[field(state = "absent")]
    Absent {
        /// The uid of the owner of a home that an earlier account has left.
        old_home: String,
    },
    #[field(state = "present", source = "files")]
    Local(Account),
    /// In a directory service such as LDAP.
    #[field(state = "present", source = "directory")]
    Directory {
        #[field(flatten)]
        entry: PasswdEntry,
        /// The output of `id`.
        id: String,
    },
}

#[derive(Clone, Default, Fields)]
pub struct PasswdEntry {
    pub uid: String,
    pub gid: String,
    pub group: String,
    pub comment: String,
    pub home: String,
    pub shell: String,
}

#[derive(Clone, Default, Fields)]
pub struct Account {
    #[field(flatten)]
    pub entry: PasswdEntry,
    pub groups: Vec<String>,
    /// The sha256 of its hash, `none` or [`UNREADABLE`].
    pub password: String,
    pub home_folder: Option<bool>,
    /// What is at the path of another wanted home: `missing`, `other`, `home of NAME`, or the uid of a folder's owner.
    pub new_home: String,
    /// True if a removal that failed has locked it.
    pub locked: bool,
    /// In days, empty or [`UNREADABLE`].
    pub expires: String,
    pub password_days: String,
    pub ssh_key: OwnKey,
    /// True if sshd refuses its keys because its password is `!`.
    pub keys_refused: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Choice)]
pub enum ShellFile {
    Program,
    Missing,
    Other,
}

#[derive(Clone, Copy, PartialEq, Eq, Default, Choice)]
pub enum OwnKey {
    #[default]
    No,
    Yes,
    Unreadable,
}

impl UserFact {
    pub fn is_in_directory(&self) -> bool {
        matches!(self.state, UserState::Directory { .. })
    }

    /// `None` if the user does not exist.
    pub fn to_account(&self) -> Option<Account> {
        match &self.state {
            UserState::Absent { .. } => None,
            UserState::Local(account) => Some(account.clone()),
            UserState::Directory { entry, id } => {
                Some(Account { entry: entry.clone(), groups: parse_id_groups(id), ..Account::default() })
            }
        }
    }
}

/// The names after `groups=` in a line of `id`. They may contain spaces, commas and backslashes, so only a closing
/// bracket before the next number ends a name.
fn parse_id_groups(line: &str) -> Vec<String> {
    let Some((_, mut rest)) = line.trim_end().split_once(" groups=") else { return Vec::new() };
    let mut names = Vec::new();
    loop {
        let digits = rest.bytes().take_while(u8::is_ascii_digit).count();
        let (number, after) = rest.split_at(digits);
        let Some(open) = after.strip_prefix('(') else {
            // A group without a name.
            if !number.is_empty() {
                names.push(number.to_owned());
            }
            match after.strip_prefix(',') {
                Some(next) if !number.is_empty() => rest = next,
                _ => return names,
            }
            continue;
        };
        let end = open
            .match_indices("),")
            .map(|(at, _)| at)
            .find(|at| open.get(at + 2..).is_some_and(|next| next.starts_with(|c: char| c.is_ascii_digit())));
        match end {
            Some(at) => {
                names.push(open.get(..at).unwrap_or_default().to_owned());
                rest = open.get(at + 2..).unwrap_or_default();
            }
            None => {
                names.push(open.trim_end_matches(')').to_owned());
                return names;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use suil_base::core::PlainValue;

    #[test]
    fn names_of_a_directory_are_read_whole() {
        let folder = "../../tests/cases/open/O04-busybox-stat-and-id";
        let text = std::fs::read_to_string(format!("{folder}/input/directory-users.txt")).expect("the case");
        let expect = std::fs::read_to_string(format!("{folder}/expect.json")).expect("the case");
        let expect = PlainValue::from_json(&expect).expect("json");
        let line = text.lines().find(|line| line.starts_with("uid=")).expect("a line of id");
        let names: Vec<PlainValue> = parse_id_groups(line).into_iter().map(PlainValue::from).collect();
        assert_eq!(expect.get("groups").and_then(PlainValue::as_list), Some(names.as_slice()));
    }

    #[test]
    fn a_missing_list_of_groups_and_numbers_without_a_name_are_no_trouble() {
        assert!(parse_id_groups("uid=0(root) gid=0(root)").is_empty());
        assert_eq!(
            parse_id_groups("uid=1 gid=2 groups=3,4(four),5"),
            ["3", "4(four)", "5"].map(|s| s.replace("4(four)", "four"))
        );
    }
}

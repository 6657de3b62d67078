//! What a node reports about a user, from `/etc/passwd`, `/etc/shadow` and the home folder.

use crate::resource::shared::{Choice, Fields};

/// What the node reports in place of a value from `/etc/shadow` if it cannot read that file.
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
        /// If an earlier account has left its home folder behind: the uid of the folder's owner.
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
    /// The name of the primary group.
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
    /// The sha256 of the password hash, `none` or [`UNREADABLE`].
    pub password: String,
    /// Whether the current home folder exists.
    pub home_folder: Option<bool>,
    /// Not a path. If `home` changes, this says what is at the new path: `missing`, `other` (not a folder),
    /// `home of NAME`, or the uid of a folder's owner.
    pub new_home: String,
    /// True if a failed removal has left the account locked.
    pub locked: bool,
    /// In days since 1970; empty if there is no limit, or [`UNREADABLE`].
    pub expires: String,
    /// The maximum age of the password; empty or `-1` if there is no limit.
    pub password_days: String,
    pub ssh_key: GeneratedKey,
    /// True if sshd refuses its keys because its password is `!`.
    pub keys_refused: bool,
}

/// What the node has at the path of a login shell.
#[derive(Clone, Copy, PartialEq, Eq, Choice)]
pub enum ShellFile {
    Program,
    Missing,
    Other,
}

/// Whether the key that `create_ssh_key` generates exists.
#[derive(Clone, Copy, PartialEq, Eq, Default, Choice)]
pub enum GeneratedKey {
    #[default]
    No,
    Yes,
    Unreadable,
}

impl UserFact {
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

/// Returns the group names in the output of `id`, such as `… groups=4(adm),513(domain users),600`.
fn parse_id_groups(line: &str) -> Vec<String> {
    let Some((_, groups)) = line.trim_end().split_once(" groups=") else { return Vec::new() };

    // A name may contain commas, so it ends only at a closing bracket that is followed by the next number.
    let mut entries: Vec<String> = Vec::new();
    for piece in groups.split_terminator(',') {
        let is_complete = |entry: &str| entry.ends_with(')') && piece.starts_with(|c: char| c.is_ascii_digit());
        match entries.last_mut() {
            Some(entry) if entry.contains('(') && !is_complete(entry) => *entry += &format!(",{piece}"),
            _ => entries.push(piece.to_owned()),
        }
    }

    // A group without a name has only its number.
    let names = entries.iter().map(|entry| entry.strip_suffix(')').unwrap_or(entry));
    names.map(|entry| entry.split_once('(').map_or(entry, |(_, name)| name).to_owned()).collect()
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
        assert_eq!(parse_id_groups("uid=1 gid=2 groups=3,4(four),5"), ["3", "four", "5"]);
        assert_eq!(parse_id_groups("uid=1 gid=2 groups=3(a,1),4(b),c),5(d (e))"), ["a,1", "b),c", "d (e)"]);
    }
}

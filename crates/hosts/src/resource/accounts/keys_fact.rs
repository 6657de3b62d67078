//! What a node says about the keys with which a user may log in.

use crate::resource::shared::{FactRequest, Facts, Fields};

#[derive(Fields)]
pub enum KeysFact {
    #[field(account = "missing")]
    NoAccount,
    #[field(account = "present")]
    Account(UserKeys),
}

#[derive(Default, Fields)]
pub struct UserKeys {
    /// `None` for a user whom an earlier operation creates.
    home: Option<String>,
    /// The content of `~/.ssh/authorized_keys`, if that exists.
    pub content: Option<Vec<u8>>,
    /// Set if sshd may read other files. Each line has the path of a file, a tab, and the base64 parts of its keys.
    key_files: Option<Vec<String>>,
    /// Set and not empty if the owner or mode of a path makes sshd ignore the keys. The text is
    /// `PATH is OWNER:GROUP MODE`.
    #[field(name = "unsafe")]
    pub unsafe_path: Option<String>,
}

pub fn request_keys(user: &str) -> FactRequest {
    FactRequest::typed::<KeysFact>("authorized_keys", [user])
}

/// `None` if the user does not exist, or if the fact is unknown.
pub fn read_keys(facts: &Facts, user: &str) -> Option<UserKeys> {
    facts.read::<KeysFact>(&request_keys(user)).ok()?.into_keys()
}

impl KeysFact {
    /// `None` if the user does not exist.
    pub fn into_keys(self) -> Option<UserKeys> {
        if let KeysFact::Account(keys) = self { Some(keys) } else { None }
    }
}

impl UserKeys {
    /// The file that suil writes.
    pub fn find_file(&self) -> Option<String> {
        self.home.as_ref().map(|home| format!("{}/.ssh/authorized_keys", home.trim_end_matches('/')))
    }

    pub fn to_text(&self) -> String {
        String::from_utf8_lossy(self.content.as_deref().unwrap_or_default()).into_owned()
    }

    /// Returns the path of each file that sshd reads, with the base64 parts of its keys.
    pub fn list_sshd_files(&self) -> impl Iterator<Item = (&str, &str)> {
        self.key_files.iter().flatten().filter_map(|line| line.split_once('\t'))
    }

    /// Finds a file that sshd reads but suil does not write, with a key whose base64 part `is_sought` accepts.
    pub fn find_other_file(&self, is_sought: impl Fn(&str) -> bool) -> Option<&str> {
        let managed_file = self.find_file()?;
        let mut other_files = self.list_sshd_files().filter(|(path, _)| *path != managed_file);
        other_files.find(|(_, keys)| keys.split_whitespace().any(&is_sought)).map(|(path, _)| path)
    }
}

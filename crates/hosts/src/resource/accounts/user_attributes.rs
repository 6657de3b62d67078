//! The attributes of a `user`.

use super::account_limits::AccountLimits;
use super::account_number::read_account_id;
use super::user_fact::PasswdEntry;
use crate::resource::shared::{Attributes, Ensure, GivenAttribute, Wanted};
use suil_base::core::Problem;
use suil_base::data::secret::NO_KEY;

// The options in `#[attribute(…)]`:
// - `plain`: the value is compared with the field of the same name in `PasswdEntry`, and set as it is written.
// - `not_wanted`: the derived wanted state, by which two declarations are compared, leaves it out.
// - `for_stock_modules`: it is meant for the modules that come with suil.
#[derive(Clone, Attributes, Wanted)]
#[attribute(fact = PasswdEntry)]
pub struct UserAttributes {
    /// `absent` removes the user, but keeps the home.
    pub ensure: Ensure,
    /// The user's number.
    #[attribute(read = read_account_id)]
    pub uid: Option<i64>,
    /// The primary group, as a name or number.
    #[attribute(read = GivenAttribute::account)]
    pub group: Option<String>,
    /// Further groups to add the user to.
    #[attribute(read = read_group_names)]
    pub groups: Option<Vec<String>>,
    /// `yes` removes the user from every group that is not in `groups`.
    #[attribute(not_wanted)]
    pub only_groups: bool,
    /// Groups to remove the user from.
    #[attribute(read = read_group_names)]
    pub not_groups: Vec<String>,
    /// A path that must exist for `not_groups` to apply.
    #[attribute(read = read_passwd_path, for_stock_modules)]
    pub not_groups_if: Option<String>,
    /// The user's full name, or another description.
    #[attribute(plain, read = read_passwd_text)]
    pub comment: Option<String>,
    /// The absolute path of the home.
    #[attribute(plain, read = read_passwd_path)]
    pub home: Option<String>,
    /// The login shell, such as `/bin/bash`.
    #[attribute(plain, read = read_passwd_path)]
    pub shell: Option<String>,
    /// The shell for a new user; an existing user's shell is kept.
    #[attribute(read = read_passwd_path, for_stock_modules)]
    pub initial_shell: Option<String>,
    /// The password's hash as in `/etc/shadow`, `"!"` to lock it, or `"*"` for no password.
    #[attribute(secret, read = read_password_hash, if_omitted = "unchanged, or `\"*\"` if new")]
    pub password: Option<String>,
    /// `yes` creates a system account.
    #[attribute(not_wanted)]
    pub system: bool,
    /// Whether suil creates the home.
    #[attribute(not_wanted, if_omitted = "`yes`, except for a system account")]
    pub create_home: Option<bool>,
    /// `yes` lets `ensure: absent` delete the home too.
    #[attribute(not_wanted)]
    pub remove_home: bool,
    #[attribute(flatten)]
    pub limits: AccountLimits,
    /// `yes` generates `~/.ssh/id_ed25519` on the node, without a passphrase.
    pub create_ssh_key: bool,
    /// `yes` removes every SSH key for which the data has no `authorized_key`.
    pub only_keys: bool,
}

impl UserAttributes {
    pub fn creates_home(&self) -> bool {
        self.create_home.unwrap_or(!self.system)
    }

    /// True if the user must be in `groups` and in no other group.
    pub fn has_exact_groups(&self) -> bool {
        self.only_groups && self.groups.is_some()
    }

    /// Returns the groups that a user who is now in `old_groups` has after the change.
    pub fn list_groups_after(&self, old_groups: &[String]) -> Vec<String> {
        let stays = |name: &&String| !self.has_exact_groups() && !self.not_groups.contains(name);
        let mut after: Vec<String> = old_groups.iter().filter(stays).cloned().collect();
        for name in self.groups.iter().flatten() {
            if !after.contains(name) {
                after.push(name.clone());
            }
        }
        after
    }
}

/// Reads a text for a field of `/etc/passwd`, where colons separate the fields.
fn read_passwd_text(given: &GivenAttribute<'_>) -> Result<String, Problem> {
    let text = given.line()?;
    if text.contains(':') {
        return Err(given.problem("contains a colon").expected("expected text without colons"));
    }
    if text.contains(char::is_control) {
        return Err(given.problem("contains a tab or another control character").expected("expected plain text"));
    }
    Ok(text)
}

fn read_passwd_path(given: &GivenAttribute<'_>) -> Result<String, Problem> {
    given.check_path(&read_passwd_text(given)?)
}

fn read_group_names(given: &GivenAttribute<'_>) -> Result<Vec<String>, Problem> {
    let names = given.list()?;
    if let Some(bad) = names.iter().find(|name| name.is_empty() || name.contains([',', ':', '\n'])) {
        return Err(given.problem(&format!("contains `{}`", bad.escape_debug())).expected("expected names of groups"));
    }
    Ok(names)
}

fn read_password_hash(given: &GivenAttribute<'_>) -> Result<String, Problem> {
    let hash = read_passwd_text(given)?;
    // `NO_KEY` replaces a secret that was not decrypted.
    if hash.starts_with(['$', '!', '*', '_']) || hash == NO_KEY {
        return Ok(hash);
    }
    Err(given
        .problem("is not a hash")
        .expected("expected a hash as `openssl passwd -6` prints it, `!` or `*`")
        .help("for the password itself, use `plain_password`"))
}

//! Reads the login of a host from the JSON of `ansible-inventory --list`, whose expressions are not evaluated yet.

use super::ansible_inventory::{AnsibleInventory, AnsibleVariable, AnsibleVariables};
use super::ansible_value::AnsibleValue;
use super::connection_variables::ConnectionSettings;
use super::expression::is_template;
use crate::untaken::UntakenItems;
use suil_base::core::{PlainValue, secret_names::ends_with_secret_name};
use suil_base::template::VariableTemplate;

/// The variables that decide a login, besides the address and the port.
const LOGIN_VARIABLES: &str = "ansible_connection ansible_user ansible_ssh_user ansible_private_key_file \
    ansible_ssh_private_key_file ansible_ssh_args ansible_ssh_common_args ansible_ssh_extra_args ansible_host_key_checking \
    ansible_ssh_host_key_checking ansible_timeout ansible_ssh_timeout ansible_become ansible_become_method";

const PASSWORD_VARIABLES: [&str; 2] = ["ansible_password", "ansible_ssh_pass"];

const HOME_LOOKUPS: [&str; 2] = ["{{lookup('env','HOME')}}", "{{lookup('ansible.builtin.env','HOME')}}"];

/// The largest number of variables of which each reads the next.
const MAX_DEPTH: usize = 6;

/// One host of a list.
pub struct ListedHost<'a> {
    pub name: &'a str,
    /// The mappings of the host and of its groups, the strongest first.
    pub variables: Vec<&'a PlainValue>,
    pub list: &'a PlainValue,
    pub inventory: &'a AnsibleInventory,
}

#[derive(Default)]
pub struct ListedLogin {
    pub settings: Vec<(&'static str, PlainValue)>,
    /// The variables that have not become a setting, each with the reason. Neither contains a value.
    pub left_out: Vec<(String, &'static str)>,
    /// True if Ansible reaches the host neither by SSH nor locally.
    pub has_other_connection: bool,
}

impl ListedLogin {
    /// Leaves out the settings with which a list could start a program on this machine, or weaken the check of a host.
    pub fn keep_account(mut self) -> ListedLogin {
        // The user's ssh configuration may pass the name to a shell, as `%r`.
        let is_plain_user =
            |name: &str| !name.starts_with('-') && name.chars().all(|c| c.is_alphanumeric() || "._-@".contains(c));
        let is_harmless = |key: &str, value: &PlainValue| match key {
            "ssh_user" => value.as_str().is_some_and(is_plain_user),
            "transport" => value.as_str() == Some("openssh"),
            _ => ["ssh_key", "sudo", "connect_timeout"].contains(&key),
        };

        for (key, _) in self.settings.extract_if(.., |(key, value)| !is_harmless(key, value)) {
            self.left_out.push((key.to_owned(), "suil takes it only with `sync_logins: yes` in data/common.yaml"));
        }
        self
    }
}

impl ListedHost<'_> {
    pub fn find_variable(&self, name: &str) -> Option<&PlainValue> {
        self.variables.iter().find_map(|mapping| mapping.get(name)).filter(|value| !value.is_null())
    }

    pub fn read_login(&self) -> ListedLogin {
        let (mut login, mut variables) = (ListedLogin::default(), AnsibleVariables::default());
        for name in LOGIN_VARIABLES.split_whitespace() {
            match self.find_variable(name).map(|value| self.evaluate(value, 0)) {
                Some(Some(value)) if !value.to_json_line().contains("sshpass") => {
                    variables.set(AnsibleVariable::new(name, AnsibleValue::from_result(value, 0), &"".into()));
                }
                Some(_) => login.left_out.push((name.to_owned(), "its value is a secret, or is known only in a play")),
                None => {}
            }
        }

        let passwords = PASSWORD_VARIABLES.into_iter().filter(|name| self.find_variable(name).is_some());
        login.left_out.extend(passwords.map(|name| (name.to_owned(), "suil logs in with SSH keys")));

        let mut untaken = UntakenItems::default();
        login.settings = ConnectionSettings::read(&variables, &mut untaken).settings;
        for item in untaken.into_sorted() {
            login.has_other_connection |= item.name == "ansible_connection";
            login.left_out.push((item.name, "suil has no setting for this value, or for a part of it"));
        }
        login
    }

    /// `None` if the value needs a play or may read a secret, because the list has the decrypted values of vaults.
    pub fn evaluate(&self, value: &PlainValue, depth: usize) -> Option<PlainValue> {
        let Some(text) = value.as_str().filter(|text| is_template(text)) else {
            let plain = value.get("__ansible_unsafe").unwrap_or(value);
            return (depth > 0 || plain.as_map().is_none()).then(|| plain.clone());
        };

        let words = Vec::from_iter(text.split(|c: char| !c.is_alphanumeric() && c != '_'));
        if depth > MAX_DEPTH || words.iter().any(|word| word.starts_with("vault_") || ends_with_secret_name(word)) {
            return None;
        }

        let template = VariableTemplate::new(&replace_home_lookup(text))?;
        let mut known = PlainValue::map();
        for word in &words {
            if let Some(value) = self.find_magic_variable(word, &words) {
                known.set(*word, value);
            } else if let Some(value) = self.find_variable(word).filter(|value| value.as_str() != Some(text)) {
                known.set(*word, self.evaluate(value, depth + 1)?);
            }
        }

        // A value of another host, or a part of a mapping, may be an expression itself.
        template.evaluate(&known).value.filter(|value| !value.as_str().is_some_and(is_template))
    }

    /// Of `hostvars` and `groups`, only the parts that are among the `words` of the expression.
    fn find_magic_variable(&self, name: &str, words: &[&str]) -> Option<PlainValue> {
        match name {
            "inventory_hostname" => Some(self.name.into()),
            "inventory_hostname_short" => self.name.split('.').next().map(PlainValue::from),
            "groups" => {
                let list_hosts =
                    |group| PlainValue::from_iter(self.inventory.list_hosts(group).into_iter().map(PlainValue::from));
                let named = words.iter().filter(|word| self.inventory.groups.contains_key(**word));
                Some(named.map(|group| (*group, list_hosts(group))).collect())
            }
            "hostvars" => {
                let select = |all: &PlainValue| {
                    let read =
                        |word: &str| all.get(word).map(|value| value.get("__ansible_unsafe").unwrap_or(value).clone());
                    words.iter().filter_map(|word| Some((*word, read(word)?))).collect::<PlainValue>()
                };
                let hosts = self.list.get_path(&["_meta", "hostvars"])?.as_map()?;
                Some(hosts.iter().map(|(host, all)| (host.as_str(), select(all))).collect())
            }
            _ => None,
        }
    }
}

/// `~` means each user's own home, so the file of the sync is the same for the whole team.
fn replace_home_lookup(text: &str) -> String {
    match text.split_once("}}") {
        Some((start, rest)) if HOME_LOOKUPS.contains(&&*format!("{start}}}}}").replace(' ', "").replace('"', "'")) => {
            format!("~{rest}")
        }
        _ => text.to_owned(),
    }
}

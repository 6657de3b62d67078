//! Reads `ansible.cfg`.

use super::ansible_inventory::{AnsibleVariable, AnsibleVariables};
use super::ansible_value::{AnsibleValue, AnsibleValueKind};
use crate::untaken::UntakenItems;
use std::path::{Path, PathBuf};
use suil_base::core::file;

const FILE: &str = "ansible.cfg";

/// Settings with these words only change Ansible's output, its speed, or where it finds code.
const IRRELEVANT: [&str; 21] = [
    "callback",
    "collections_path",
    "color",
    "cow",
    "control_path",
    "deprecation",
    "diff",
    "display_",
    "fact_caching",
    "forks",
    "gathering",
    "interpreter",
    "library",
    "log_path",
    "pipelining",
    "retry_files",
    "roles_path",
    "scp_",
    "_tmp",
    "transfer_method",
    "warnings",
];

struct ConfigSetting {
    section: String,
    name: String,
    value: String,
    line: usize,
}

pub struct AnsibleConfig {
    folder: PathBuf,
    settings: Vec<ConfigSetting>,
}

impl AnsibleConfig {
    /// Reads the file of a folder. Without one, there are no settings.
    pub fn read(folder: &Path) -> AnsibleConfig {
        let bytes = file::read(&folder.join(FILE)).unwrap_or_default();
        let (mut section, mut settings) = (String::new(), Vec::<ConfigSetting>::new());
        let mut last_indent = None;
        for (line, whole) in (1..).zip(String::from_utf8_lossy(&bytes).lines()) {
            let text = whole.split(" ;").next().unwrap_or_default().trim();
            let indent = whole.len() - whole.trim_start().len();
            if text.is_empty() || text.starts_with(['#', ';']) {
                continue;
            }
            if let Some(last) = settings.last_mut().filter(|_| last_indent.is_some_and(|last| indent > last)) {
                last.value = format!("{} {text}", last.value);
            } else if let Some((name, _)) = text.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
                (section, last_indent) = (name.to_owned(), None);
            } else if let Some((name, value)) = text.split_once(['=', ':']) {
                let (name, value) = (name.trim().to_lowercase(), unquote(value.trim()).to_owned());
                settings.push(ConfigSetting { section: section.clone(), name, value, line });
                last_indent = Some(indent);
            }
        }
        AnsibleConfig { folder: folder.to_owned(), settings }
    }

    pub fn becomes_root(&self) -> bool {
        let setting =
            self.settings.iter().rfind(|setting| setting.section == "privilege_escalation" && setting.name == "become");
        setting.and_then(|setting| super::ansible_value::parse_flag(&setting.value)) == Some(true)
    }

    /// A setting of the section `defaults`.
    pub fn get(&self, name: &str) -> Option<&str> {
        let found = self.settings.iter().rfind(|setting| setting.section == "defaults" && setting.name == name);
        found.map(|setting| setting.value.as_str())
    }

    /// The paths of `inventory` that exist.
    pub fn list_inventories(&self) -> Vec<PathBuf> {
        let value = self.get("inventory").or_else(|| self.get("hostfile")).unwrap_or_default();
        let names = value.split([';', '#']).next().unwrap_or_default().split(',');
        let paths = names.map(|path| self.folder.join(path.trim().trim_start_matches("./")));
        paths.filter(|path| path.exists() && *path != self.folder).collect()
    }

    /// The folders of `roles_path`. Those in a user's home are not found.
    pub fn list_role_folders(&self) -> Vec<PathBuf> {
        self.split_folders(self.get("roles_path"))
    }

    /// The same for `collections_path`, which was also called `collections_paths`.
    pub fn list_collection_folders(&self) -> Vec<PathBuf> {
        self.split_folders(self.get("collections_path").or_else(|| self.get("collections_paths")))
    }

    fn split_folders(&self, setting: Option<&str>) -> Vec<PathBuf> {
        let paths = setting.unwrap_or_default().split(':').map(str::trim);
        paths.filter(|path| !path.is_empty()).map(|path| self.folder.join(path.trim_start_matches("./"))).collect()
    }

    /// The settings for connections and `ansible_managed`, as the variables of the same meaning. Other settings are added to `untaken`.
    pub fn to_variables(&self, untaken: &mut UntakenItems) -> AnsibleVariables {
        let mut variables = AnsibleVariables::default();
        for ConfigSetting { section, name, value, line } in &self.settings {
            let variable = match (section.as_str(), name.as_str()) {
                ("defaults", "remote_user") => "ansible_user",
                ("defaults", "remote_port") => "ansible_port",
                ("defaults", "private_key_file") => "ansible_private_key_file",
                ("defaults", "ansible_managed") => {
                    match convert_header(value) {
                        Some(header) => variables.set(to_variable(name, header, *line)),
                        None => untaken.add(
                            FILE,
                            *line,
                            name,
                            "it has the time, the user or the host of the run: set `vars.ansible_managed`",
                        ),
                    }
                    continue;
                }
                ("defaults", "transport") => "ansible_connection",
                ("defaults" | "ssh_connection", "host_key_checking") => "ansible_host_key_checking",
                ("defaults" | "ssh_connection", "timeout") => "ansible_ssh_timeout",
                ("ssh_connection", "ssh_args") => "ansible_ssh_args",
                ("ssh_connection", "ssh_common_args") => "ansible_ssh_common_args",
                ("ssh_connection", "ssh_extra_args") => "ansible_ssh_extra_args",
                ("privilege_escalation", "become_method") => "ansible_become_method",
                ("privilege_escalation", "become_user") => "ansible_become_user",
                // Plays override `become`, and suil always works as root.
                ("privilege_escalation", "become") | ("defaults", "inventory" | "hostfile" | "hash_behaviour") => {
                    continue;
                }
                // The vaults themselves are converted or listed.
                _ if name.starts_with("vault_") || IRRELEVANT.iter().any(|word| name.contains(word)) => continue,
                ("defaults", "vars_plugins") => {
                    untaken.add(FILE, *line, name, "plugins may add variables or change them, and suil runs none");
                    continue;
                }
                _ => {
                    untaken.add(FILE, *line, name, "a setting of Ansible itself");
                    continue;
                }
            };
            variables.set(to_variable(variable, value.clone(), *line));
        }
        variables
    }
}

fn to_variable(name: &str, text: String, line: usize) -> AnsibleVariable {
    AnsibleVariable::new(name, AnsibleValue::new(AnsibleValueKind::Literal(text), line), &FILE.into())
}

/// Ansible formats the header as Python does, and then with the time. `None` if it would differ from run to run.
fn convert_header(text: &str) -> Option<String> {
    let text = text
        .replace("{{", "\u{1}")
        .replace("}}", "\u{2}")
        .replace("%%", "\u{3}")
        .replace("{file}", "\u{1}\u{1} template_path \u{2}\u{2}");
    (!text.contains(['{', '%'])).then(|| text.replace('\u{1}', "{").replace('\u{2}', "}").replace('\u{3}', "%"))
}

fn unquote(text: &str) -> &str {
    ['"', '\''].into_iter().find_map(|quote| text.strip_prefix(quote)?.strip_suffix(quote)).unwrap_or(text)
}

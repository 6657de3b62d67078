//! Ansible's connection variables as suil's settings under `deployment`.

use super::ansible_inventory::{AnsibleVariable, AnsibleVariables};
use super::ansible_value::parse_flag;
use super::expression::is_template;
use super::workspace_layers::is_data;
use crate::untaken::{UntakenItem, UntakenItems};
use suil_base::core::{PlainValue, shell};

/// Variables that begin so are settings of Ansible, not data.
pub const PREFIX: &str = "ansible_";

/// Options that suil sets itself.
const OWN_OPTIONS: [&str; 5] = ["controlmaster", "controlpath", "controlpersist", "batchmode", "requesttty"];

/// The variables whose options for ssh add up.
pub const OPTION_VARIABLES: [&str; 3] = ["ansible_ssh_args", "ansible_ssh_common_args", "ansible_ssh_extra_args"];

/// The setting that has the value of this variable.
pub fn find_setting(variable: &str) -> Option<&'static str> {
    match variable {
        "ansible_host" | "ansible_ssh_host" => Some("ssh_host"),
        "ansible_port" | "ansible_ssh_port" => Some("ssh_port"),
        "ansible_user" | "ansible_ssh_user" => Some("ssh_user"),
        "ansible_ssh_private_key_file" | "ansible_private_key_file" => Some("ssh_key"),
        _ => None,
    }
}

/// True if the host also has the name with `ssh_` for this setting. Ansible prefers that one, in whatever layer.
pub fn is_shadowed(name: &str, variables: &AnsibleVariables) -> bool {
    find_setting(name).is_some() && variables.get(&name.replacen(PREFIX, "ansible_ssh_", 1)).is_some()
}

/// The settings of one layer, in the order of their first use.
#[derive(Default)]
pub struct ConnectionSettings {
    pub settings: Vec<(&'static str, PlainValue)>,
    /// Settings whose variable is no plain value.
    pub expressions: Vec<(&'static str, AnsibleVariable)>,
}

impl ConnectionSettings {
    /// Converts the connection variables of a layer. What suil has no setting for is added to `untaken`.
    pub fn read(variables: &AnsibleVariables, untaken: &mut UntakenItems) -> ConnectionSettings {
        let mut found = ConnectionSettings::default();
        for variable in variables
            .iter()
            .filter(|one| one.name.starts_with(PREFIX) && !is_data(&one.name) && !is_shadowed(&one.name, variables))
        {
            if let Err(why) = found.add(variable) {
                let is_secret = variable.name.contains("pass");
                let item = UntakenItem::new(&variable.file, variable.value.line, &variable.name, &why);
                untaken.push(UntakenItem { is_secret, ..item });
            }
        }
        found
    }

    pub fn get(&self, key: &str) -> Option<&PlainValue> {
        self.settings.iter().find(|(known, _)| *known == key).map(|(_, value)| value)
    }

    fn remove(&mut self, key: &str) {
        self.settings.retain(|(known, _)| *known != key);
        self.expressions.retain(|(known, _)| *known != key);
    }

    fn set(&mut self, key: &'static str, value: impl Into<PlainValue>) {
        self.remove(key);
        self.settings.push((key, value.into()));
    }

    /// Adds the setting of a variable, or says why it has none.
    fn add(&mut self, variable: &AnsibleVariable) -> Result<(), String> {
        let name = variable.name.as_str();
        let key = find_setting(name).unwrap_or_default();
        let text = variable.value.to_text().filter(|text| !is_template(text));
        if text.is_none() && !key.is_empty() {
            self.remove(key);
            self.expressions.push((key, variable.clone()));
            return Ok(());
        }
        if let "ansible_password" | "ansible_ssh_pass" = name {
            return Err("suil logs in with SSH keys: `ssh-copy-id` installs yours".to_owned());
        }
        if let "ansible_become_password" | "ansible_become_pass" | "ansible_sudo_pass" = name {
            return Err("suil asks for this password once, or takes it from SUIL_SUDO_PASSWORD".to_owned());
        }
        let text = text.ok_or("it is no plain value: write the setting under `deployment`")?;
        let is_yes = parse_flag(&text) == Some(true);
        match name {
            _ if key == "ssh_port" => match text.parse::<u16>() {
                Ok(port) if port > 0 => self.set(key, i64::from(port)),
                _ => return Err(format!("`{text}` is not a port")),
            },
            _ if !key.is_empty() => self.set(key, text),
            // suil needs no Python, and the order of the groups is in the node files.
            "ansible_python_interpreter" | "ansible_group_priority" => {}
            "ansible_connection" => match text.rsplit('.').next().unwrap_or_default() {
                "local" => self.set("transport", "local"),
                "ssh" | "smart" | "paramiko" | "paramiko_ssh" => self.set("transport", "openssh"),
                "winrm" | "psrp" => return Err("suil configures Linux only".to_owned()),
                _ => {
                    return Err("use `transport: exec` with the command that opens a shell, such as `exec: [docker, \
                                exec, -i, web, sh]`"
                        .to_owned());
                }
            },
            "ansible_become" | "ansible_sudo" => {
                if !self.settings.iter().any(|(key, value)| *key == "sudo" && value.as_str() == Some("doas")) {
                    self.set("sudo", is_yes);
                }
            }
            "ansible_become_method" => match text.as_str() {
                "sudo" => {}
                "doas" => self.set("sudo", "doas"),
                _ => return Err("suil becomes root with sudo or doas".to_owned()),
            },
            "ansible_become_user" if text == "root" => {}
            "ansible_become_user" => return Err("suil always works as root".to_owned()),
            "ansible_host_key_checking" | "ansible_ssh_host_key_checking" => {
                self.set("ssh_accept_unknown_hosts", !is_yes)
            }
            "ansible_timeout" | "ansible_ssh_timeout" => match text.parse::<u16>() {
                Ok(seconds @ 1..=600) => self.set("connect_timeout", i64::from(seconds)),
                _ => return Err("write `connect_timeout` under `deployment`".to_owned()),
            },
            _ if OPTION_VARIABLES.contains(&name) => return self.add_options(&text),
            _ => return Err("a setting of Ansible itself".to_owned()),
        }
        Ok(())
    }

    /// Adds the options of a command line for ssh.
    fn add_options(&mut self, line: &str) -> Result<(), String> {
        let words = shell::split(line).ok_or("a quote is not closed")?;
        let (mut options, mut unknown) = (Vec::new(), Vec::new());
        let mut words = words.into_iter();
        while let Some(word) = words.next() {
            let (flag, attached) = word.split_at(word.char_indices().nth(2).map_or(word.len(), |(at, _)| at));
            let mut value = || if attached.is_empty() { words.next() } else { Some(attached.to_owned()) };
            match flag {
                "-o" => options.extend(value()),
                "-J" => options.extend(value().map(|host| format!("ProxyJump={host}"))),
                "-i" => {
                    if let Some(path) = value() {
                        self.set("ssh_key", path);
                    }
                }
                "-A" => options.push("ForwardAgent=yes".to_owned()),
                "-C" => options.push("Compression=yes".to_owned()),
                "-4" => options.push("AddressFamily=inet".to_owned()),
                "-6" => options.push("AddressFamily=inet6".to_owned()),
                "-q" | "-T" => {}
                _ => unknown.push(word.clone()),
            }
        }
        let mut kept: Vec<PlainValue> = match self.get("ssh_options") {
            Some(PlainValue::List(known)) => known.to_vec(),
            _ => Vec::new(),
        };
        for option in options {
            let (name, value) = option.split_once(['=', ' ']).unwrap_or((&option, ""));
            let (name, value) = (name.trim(), value.trim());
            match name.to_lowercase().as_str() {
                own if OWN_OPTIONS.contains(&own) => {}
                "stricthostkeychecking" if matches!(value, "no" | "off" | "accept-new") => {
                    self.set("ssh_accept_unknown_hosts", true);
                }
                "stricthostkeychecking" => {}
                // Without known hosts, suil could not check the key of a host.
                "userknownhostsfile" if value == "/dev/null" => {}
                _ => kept.push(PlainValue::from(format!("{name}={value}"))),
            }
        }
        if !kept.is_empty() {
            self.set("ssh_options", PlainValue::from(kept));
        }
        if unknown.is_empty() {
            Ok(())
        } else {
            Err(format!("suil takes only options of ssh, not `{}`", unknown.join(" ")))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::python_literal::parse_python_literal;
    use super::*;

    #[test]
    fn connection_variables_become_settings() {
        let convert = |pairs: &[(&str, &str)]| {
            let mut variables = AnsibleVariables::default();
            for (name, value) in pairs {
                variables.set(AnsibleVariable::new(name, parse_python_literal(value, 3), &"hosts".into()));
            }
            let mut untaken = UntakenItems::default();
            let found = ConnectionSettings::read(&variables, &mut untaken);
            let refs = found.expressions.iter().map(|(key, variable)| (*key, PlainValue::from(variable.value.text())));
            let settings = found.settings.iter().cloned().chain(refs).collect::<PlainValue>().to_json_line();
            let untaken: Vec<String> = untaken.into_sorted().into_iter().map(|item| item.why).collect();
            (settings, untaken.join("; "))
        };
        let (settings, untaken) = convert(&[
            ("ansible_host", "192.0.2.1"),
            ("ansible_port", "2222"),
            ("ansible_user", "{{ admin }}"),
            ("ansible_ssh_common_args", "-o ProxyCommand=\"ssh -W %h:%p gate\" -oStrictHostKeyChecking=no -J a,b -F x"),
            ("ansible_become", "yes"),
            ("ansible_become_method", "doas"),
            ("ansible_python_interpreter", "/usr/bin/python3"),
        ]);
        assert_eq!(
            settings,
            "{\"ssh_host\":\"192.0.2.1\",\"ssh_port\":2222,\"ssh_accept_unknown_hosts\":true,\
             \"ssh_options\":[\"ProxyCommand=ssh -W %h:%p gate\",\"ProxyJump=a,b\"],\"sudo\":\"doas\",\"ssh_user\":\"{{ admin }}\"}"
        );
        assert_eq!(untaken, "suil takes only options of ssh, not `-F x`");
        let (settings, untaken) = convert(&[("ansible_connection", "docker"), ("ansible_password", "x")]);
        assert_eq!(settings, "{}");
        assert!(untaken.contains("transport: exec") && untaken.contains("ssh-copy-id"), "{untaken}");
    }
}

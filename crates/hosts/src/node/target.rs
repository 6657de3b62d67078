//! The connection settings of one node.

use super::transport::host_key::parse_host_key;
use super::transport::prompts::AskpassSettings;
use super::{JournalLimits, SshDestination};
use crate::resource::ServiceGuard;
use std::sync::Arc;
use std::time::Duration;
use suil_base::core::{Place, PlainValue, Problem, duration::parse_seconds};

/// The connection settings of a node, from its `deployment`.
#[derive(Clone, PartialEq, Debug)]
pub struct NodeTarget {
    /// The node's name in the workspace.
    pub node: String,
    /// The address to connect to; by default the node's name.
    pub host: String,
    pub port: Option<u16>,
    /// The user that suil logs in as.
    pub user: Option<String>,
    /// The user in the data. `--user` replaces it for one run.
    pub usual_user: Option<String>,
    /// The node no longer accepts the user of `--user`. Each further attempt would count as a failed login.
    pub prefers_usual_user: bool,
    /// The files of sshd refuse the user of `--user`, so suil does not try it at all.
    pub is_login_forbidden: bool,
    pub key: Option<String>,
    pub accept_unknown_hosts: bool,
    /// The type and the base64 of the host key, if the data has it.
    pub host_key: Option<String>,
    pub boot_timeout: Duration,
    /// `Option=value` for ssh, as it follows `-o`.
    pub options: Vec<String>,
    /// How long a master connection of ssh stays open after the run; zero keeps none. While it is open, any program of
    /// the same user can log in without the key.
    pub persist: Duration,
    pub transport: Transport,
    /// The command that starts a shell, for [`Transport::Exec`].
    pub exec: Vec<String>,
    pub escalation: PrivilegeEscalation,
    /// How long a service must stay up after its start, unless it has a time of its own.
    pub service_watch_time: Duration,
    /// True if the data sets that time.
    pub has_service_watch_time: bool,
    /// `None` if the node keeps no journal.
    pub undo: Option<JournalLimits>,
    /// True if other nodes of the data may be the same machine.
    pub shares_machine: bool,
    /// The names whose history the node inherits in any case.
    pub earlier_names: Vec<String>,
    pub connect_timeout: Duration,
    /// The part of it that was already spent on a kept connection that did not answer.
    pub spent: Duration,
    /// sudo has refused to start the session at once: the login finds out why.
    pub sudo_refused: bool,
    /// The settings that the system's ssh has resolved; `None` until it was asked.
    pub destination: Option<Arc<SshDestination>>,
    pub purpose: LoginPurpose,
    /// Set while a login can answer the questions of ssh.
    pub askpass: Option<AskpassSettings>,
    /// The place of the address, or else of the node's name, for messages.
    pub place: Option<Place>,
    /// The place of the login user.
    pub login_place: Option<Place>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Transport {
    /// The system's ssh, or the built-in client if ssh is not installed.
    #[default]
    Auto,
    /// The system's ssh.
    Openssh,
    /// The built-in ssh client, without ssh's configuration.
    Russh,
    Local,
    Exec,
}

/// The place of a login in its run. Later logins show that the node can still be entered, so only the first may use a
/// master connection of the user.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LoginPurpose {
    First,
    /// It must work with the key or password of the first login.
    Repeat,
    /// The first session used an open connection, so it is not known what a login needs.
    AfterKeptConnection,
}

/// How the session becomes root if the login user is not root.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum PrivilegeEscalation {
    #[default]
    Sudo,
    /// `sudo: doas`, for users whom doas does not ask for a password.
    Doas,
    /// `sudo: false`: the session runs as the login user.
    No,
}

const CONNECT: Duration = Duration::from_secs(10);
const BOOT: Duration = Duration::from_secs(300);

impl NodeTarget {
    /// A target for ssh, with all defaults.
    pub fn new(node: &str) -> NodeTarget {
        NodeTarget {
            node: node.to_owned(),
            host: node.to_owned(),
            port: None,
            user: None,
            usual_user: None,
            prefers_usual_user: false,
            is_login_forbidden: false,
            key: None,
            accept_unknown_hosts: false,
            host_key: None,
            boot_timeout: BOOT,
            options: Vec::new(),
            persist: Duration::ZERO,
            transport: Transport::default(),
            exec: Vec::new(),
            escalation: PrivilegeEscalation::default(),
            service_watch_time: ServiceGuard::DEFAULT_WATCH_TIME,
            has_service_watch_time: false,
            undo: Some(JournalLimits::default()),
            shares_machine: false,
            earlier_names: Vec::new(),
            connect_timeout: CONNECT,
            spent: Duration::ZERO,
            sudo_refused: false,
            destination: None,
            purpose: LoginPurpose::First,
            askpass: None,
            place: None,
            login_place: None,
        }
    }

    /// Reads the `deployment` of `node`.
    ///
    /// # Errors
    /// Every key with an invalid value.
    pub fn from_plain(node: &str, deployment: &PlainValue) -> Result<NodeTarget, Vec<Problem>> {
        let mut target = NodeTarget::new(node);
        let mut problems = Vec::new();
        for (key, value) in deployment.as_map().into_iter().flatten() {
            if value.is_null() {
                continue;
            }
            if let Err(expected) = target.set(key, value) {
                let what = format!("node `{node}`: `{key}` in `deployment` cannot be used");
                problems
                    .push(Problem::new(what).expected(format!("expected {expected}, found {}", format_value(value))));
            }
        }
        if target.transport == Transport::Exec && target.exec.is_empty() {
            let what = format!("node `{node}`: the transport `exec` needs the key `exec`");
            problems.push(Problem::new(what).help("for example `exec: docker exec -i web sh`"));
        }
        if problems.is_empty() { Ok(target) } else { Err(problems) }
    }

    fn set(&mut self, key: &str, value: &PlainValue) -> Result<(), &'static str> {
        match key {
            "ssh_host" => self.host = value.as_str().filter(|text| !text.is_empty()).ok_or("a host name")?.to_owned(),
            "ssh_port" => {
                let port = value.as_int().and_then(|n| u16::try_from(n).ok()).filter(|n| *n > 0);
                self.port = Some(port.ok_or("a port from 1 to 65535")?);
            }
            "ssh_user" => {
                self.user = Some(value.as_str().ok_or("a user name")?.to_owned());
                self.usual_user.clone_from(&self.user);
            }
            "ssh_key" => self.key = Some(value.as_str().ok_or("a path")?.to_owned()),
            "ssh_accept_unknown_hosts" => self.accept_unknown_hosts = value.as_bool().ok_or("true or false")?,
            "ssh_host_key" => {
                self.host_key =
                    Some(value.as_str().and_then(parse_host_key).ok_or("a public key such as `ssh-ed25519 AAAA…`")?);
            }
            "boot_timeout" => self.boot_timeout = to_duration(value).ok_or("a duration such as `5m`")?,
            "ssh_options" => self.options = parse_ssh_options(value).ok_or("a list of `Option=value`")?,
            "ssh_persist" => self.persist = to_duration(value).ok_or("a duration such as `10m`, or false")?,
            "connect_timeout" => {
                self.connect_timeout = to_duration(value).filter(|d| !d.is_zero()).ok_or("a duration such as `10s`")?;
            }
            "service_watch_time" => {
                let time = to_duration(value).filter(|time| *time <= ServiceGuard::LONGEST_WATCH_TIME);
                self.service_watch_time = time.ok_or("a duration such as `10s`, up to `1h`")?;
                self.has_service_watch_time = true;
            }
            "undo" => self.undo = parse_journal_limits(value).ok_or("`no`, or numbers for `keep` and `days`")?,
            "witness" => drop(value.as_bool().ok_or("true or false")?),
            "shares_machine" => self.shares_machine = value.as_bool().ok_or("true or false")?,
            "earlier_names" => {
                let PlainValue::List(names) = value else { return Err("a list of node names") };
                self.earlier_names = names.iter().filter_map(PlainValue::as_str).map(str::to_owned).collect();
            }
            "transport" => {
                self.transport = match value.as_str() {
                    Some("auto") => Transport::Auto,
                    Some("openssh") => Transport::Openssh,
                    Some("russh") => Transport::Russh,
                    Some("local") => Transport::Local,
                    Some("exec") => Transport::Exec,
                    _ => return Err("one of `auto`, `openssh`, `russh`, `local`, `exec`"),
                }
            }
            "exec" => self.exec = parse_command(value).ok_or("a command")?,
            "sudo" => {
                self.escalation = match value {
                    PlainValue::Bool(true) => PrivilegeEscalation::Sudo,
                    PlainValue::Bool(false) => PrivilegeEscalation::No,
                    PlainValue::Str(word) if word == "sudo" => PrivilegeEscalation::Sudo,
                    PlainValue::Str(word) if word == "doas" => PrivilegeEscalation::Doas,
                    _ => return Err("true, false or `doas`"),
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// True if the settings alone show that both lead to one machine.
    pub fn has_same_address(&self, other: &NodeTarget) -> bool {
        if self.uses_ssh() && other.uses_ssh() {
            (self.host_name(), self.port, &self.options) == (other.host_name(), other.port, &other.options)
        } else {
            (self.transport, &self.exec) == (other.transport, &other.exec)
        }
    }

    pub fn uses_ssh(&self) -> bool {
        matches!(self.transport, Transport::Auto | Transport::Openssh | Transport::Russh)
    }

    /// How long a kept connection may take to answer. Silence means that the node is gone; a new connection gets the rest of
    /// the time.
    pub fn kept_connection_limit(&self) -> Duration {
        self.connect_timeout / 4
    }

    /// The same target with the user of the data, if another one replaced it.
    pub fn to_usual(&self) -> Option<NodeTarget> {
        let is_replaced = self.usual_user.is_some() && self.user != self.usual_user;
        is_replaced.then(|| NodeTarget { user: self.usual_user.clone(), destination: None, ..self.clone() })
    }

    /// `user@host`, or only `host`.
    pub fn login(&self) -> String {
        match &self.user {
            // `--user` also replaces a user in `ssh_host`.
            Some(user) if self.usual_user.is_none() => format!("{user}@{}", self.host_name()),
            Some(user) => format!("{user}@{}", self.host),
            None => self.host.clone(),
        }
    }

    /// `ssh_host` without a user.
    pub fn host_name(&self) -> &str {
        self.host.rsplit_once('@').map_or(&self.host, |(_, host)| host)
    }

    /// The host, after ssh's configuration.
    pub(super) fn resolved_host(&self) -> &str {
        self.destination.as_deref().and_then(SshDestination::host).unwrap_or(self.host_name())
    }

    /// The login user, after ssh's configuration.
    pub(super) fn resolved_user(&self) -> Option<String> {
        let user = self.destination.as_deref().and_then(SshDestination::user).map(str::to_owned);
        user.or_else(|| self.login().rsplit_once('@').map(|(user, _)| user.to_owned()))
    }

    /// `host:port`, for messages.
    pub fn address(&self) -> String {
        let port = self.destination.as_deref().and_then(SshDestination::port).or(self.port).unwrap_or(22);
        match self.resolved_host() {
            host if host.contains(':') => format!("[{host}]:{port}"),
            host => format!("{host}:{port}"),
        }
    }

    /// A command with which the user can test the login.
    pub fn test_command(&self) -> String {
        match self.transport {
            Transport::Local => "/bin/sh -c true".to_owned(),
            Transport::Exec => {
                format!("echo true | {}", suil_base::core::shell::join(self.exec.iter().map(String::as_str)))
            }
            Transport::Auto | Transport::Openssh | Transport::Russh => format!("{} true", self.login_command()),
        }
    }

    /// The command for a shell on the node.
    pub fn login_command(&self) -> String {
        self.format_command("ssh")
    }

    /// The command that installs the user's key on the node.
    pub(super) fn copy_key_command(&self) -> String {
        self.format_command("ssh-copy-id")
    }

    fn format_command(&self, program: &str) -> String {
        let mut words = vec![program.to_owned()];
        if let Some(port) = self.port {
            words.extend(["-p".to_owned(), port.to_string()]);
        }
        if let Some(key) = &self.key {
            words.extend(["-i".to_owned(), key.clone()]);
        }
        words.extend(self.options.iter().flat_map(|option| ["-o".to_owned(), option.clone()]));
        words.push(self.login());
        suil_base::core::shell::join(words.iter().map(String::as_str))
    }
}

fn format_value(value: &PlainValue) -> String {
    match value.as_str() {
        Some(text) => format!("`{text}`"),
        None => value.to_json_line(),
    }
}

/// Accepts a list of `Option=value`, a mapping of options, or one option.
fn parse_journal_limits(value: &PlainValue) -> Option<Option<JournalLimits>> {
    let default = JournalLimits::default();
    if let Some(is_kept) = value.as_bool() {
        return Some(is_kept.then_some(default));
    }
    value.as_map()?;
    let runs = value.get("keep").map_or(Some(default.runs), |runs| runs.as_int()?.try_into().ok())?;
    let days = value.get("days").map_or(Some(default.days), |days| days.as_int()?.try_into().ok())?;
    Some(Some(JournalLimits { runs, days }))
}

fn parse_ssh_options(value: &PlainValue) -> Option<Vec<String>> {
    let one = |text: &str| {
        let text = text.trim();
        let text = text.strip_prefix("-o").map_or(text, str::trim_start);
        (!text.is_empty() && !text.starts_with('-')).then(|| text.to_owned())
    };
    match value {
        PlainValue::Str(text) => Some(vec![one(text)?]),
        PlainValue::List(list) => list.iter().map(|item| one(item.as_str()?)).collect(),
        PlainValue::Map(map) => {
            map.iter().map(|(key, item)| Some(format!("{key}={}", to_option_value(item)?))).collect()
        }
        _ => None,
    }
}

fn to_option_value(value: &PlainValue) -> Option<String> {
    match value {
        PlainValue::Str(text) => Some(text.clone()),
        PlainValue::Int(n) => Some(n.to_string()),
        PlainValue::Bool(true) => Some("yes".to_owned()),
        PlainValue::Bool(false) => Some("no".to_owned()),
        _ => None,
    }
}

/// Accepts a list of words, or a line that `/bin/sh` splits.
fn parse_command(value: &PlainValue) -> Option<Vec<String>> {
    match value {
        PlainValue::Str(line) if !line.trim().is_empty() => {
            Some(vec!["/bin/sh".to_owned(), "-c".to_owned(), format!("exec {line}")])
        }
        PlainValue::List(list) if !list.is_empty() => list.iter().map(to_option_value).collect(),
        _ => None,
    }
}

/// `false` is zero.
fn to_duration(value: &PlainValue) -> Option<Duration> {
    match value {
        PlainValue::Bool(false) => Some(Duration::ZERO),
        PlainValue::Int(seconds) => u64::try_from(*seconds).ok().map(Duration::from_secs),
        _ => parse_seconds(value.as_str()?),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(json: &str) -> Result<NodeTarget, Vec<Problem>> {
        NodeTarget::from_plain("web.example.net", &PlainValue::from_json(json).expect("json"))
    }

    #[test]
    fn a_node_without_settings_is_reached_by_its_name() {
        let target = read("{}").expect("target");
        assert_eq!((target.host.as_str(), target.transport), ("web.example.net", Transport::Auto));
        // Otherwise, it would count as this machine, which suil neither guards nor restarts.
        assert!(target.uses_ssh());
    }

    #[test]
    fn every_key_of_deployment_is_read() {
        let target = read(
            r#"{"ssh_host":"192.0.2.7","ssh_port":2200,"ssh_user":"diver","ssh_key":"~/.ssh/k","ssh_persist":"5m",
            "ssh_accept_unknown_hosts":true,"ssh_options":["ProxyJump=gate"],"sudo":"doas","connect_timeout":"3s"}"#,
        )
        .expect("target");
        assert_eq!(target.login_command(), "ssh -p 2200 -i '~/.ssh/k' -o ProxyJump=gate diver@192.0.2.7");
        assert_eq!((target.persist.as_secs(), target.connect_timeout.as_secs()), (300, 3));
        assert_eq!(target.escalation, PrivilegeEscalation::Doas);
    }

    #[test]
    fn every_value_that_cannot_be_meant_is_reported() {
        let problems = read(r#"{"ssh_port":70000,"transport":"telnet","sudo":"su"}"#).expect_err("problems");
        assert_eq!(problems.len(), 3);
        assert!(read(r#"{"ssh_options":["-J gate"]}"#).is_err());
        assert!(read(r#"{"transport":"exec"}"#).is_err());
    }
}

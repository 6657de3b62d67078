//! Checks the keys and values of `deployment`, while their places are known. `node` converts them to typed settings.

use super::build_catalogue::Catalogue;
use super::node_entry::NodeEntry;
use suil_base::core::{
    Place, PlainValue, Problem, Problems, Result, duration::parse_seconds, nearest::find_nearest, problem,
};
use suil_base::data::{ResolvedScalar, YamlKind, YamlValue, editor_schema, secret::Vault};

/// The type of a connection setting.
#[derive(Clone, Copy)]
enum ConnectionSettingKind {
    Text,
    Port,
    Flag,
    Options,
    Time,
    /// A duration of up to an hour.
    ShortTime,
    Command,
    Sudo,
    Transport,
    Journal,
    Names,
}

/// Each key, its type, and its description.
const KEYS: [(&str, ConnectionSettingKind, &str); 19] = [
    ("ssh_host", ConnectionSettingKind::Text, "name or address; default: the node's name"),
    ("ssh_port", ConnectionSettingKind::Port, "port of its SSH server"),
    ("ssh_user", ConnectionSettingKind::Text, "login user"),
    ("ssh_key", ConnectionSettingKind::Text, "private key file"),
    (
        "ssh_accept_unknown_hosts",
        ConnectionSettingKind::Flag,
        "accept the host key of an unknown host; a changed key is still refused",
    ),
    ("ssh_host_key", ConnectionSettingKind::Text, "its public host key, which replaces the user's known hosts"),
    ("ssh_options", ConnectionSettingKind::Options, "a list of `Option=value`, or a mapping, as for `ssh -o`"),
    (
        "ssh_persist",
        ConnectionSettingKind::Time,
        "how long the connection stays open for the next run: `10m`, `90s`, seconds, or `no`",
    ),
    (
        "transport",
        ConnectionSettingKind::Transport,
        "how to connect: `auto` (the system's ssh if it is installed), the system's ssh, the built-in client, this machine, or a command",
    ),
    ("exec", ConnectionSettingKind::Command, "command that starts a shell, for `transport: exec`"),
    ("sudo", ConnectionSettingKind::Sudo, "become root if the login user is not root: `yes`, `no`, or `doas`"),
    ("connect_timeout", ConnectionSettingKind::Time, "time limit for connecting, such as `10s`"),
    (
        "boot_timeout",
        ConnectionSettingKind::ShortTime,
        "how long to wait for a server that Terraform has just changed, such as `5m`",
    ),
    (
        "service_watch_time",
        ConnectionSettingKind::ShortTime,
        "how long a service must stay up after its start, such as `10s`",
    ),
    (
        "undo",
        ConnectionSettingKind::Journal,
        "how many runs and days `suil undo` can go back: `{keep: 5, days: 14}`, or `no`",
    ),
    ("witness", ConnectionSettingKind::Flag, "check this node when a run changes a node that it depends on"),
    (
        "replace_unmerged_work",
        ConnectionSettingKind::Flag,
        "replace work that was applied from a branch, or without a commit, and do not ask",
    ),
    ("shares_machine", ConnectionSettingKind::Flag, "allow other nodes on the same machine"),
    (
        "earlier_names",
        ConnectionSettingKind::Names,
        "names whose history on this machine the node inherits, if suil cannot tell by itself",
    ),
];

/// The keys of `undo`.
const JOURNAL_LIMITS: [&str; 2] = ["keep", "days"];

const TRANSPORTS: [&str; 5] = ["auto", "openssh", "russh", "local", "exec"];

impl NodeEntry {
    /// Finds unknown keys of `deployment`, and invalid values.
    pub fn check_deployment(&self) -> Problems {
        let mut problems = Problems::new();
        let Some(deployment) = self.deployment() else { return problems };
        let Some(map) = deployment.map() else {
            let what = format!("`deployment` is {}", deployment.type_name());
            return Problem::new(what)
                .at(deployment.place)
                .expected("expected a mapping of connection settings")
                .into();
        };
        for (key, slot) in map.iter() {
            match KEYS.iter().find(|(known, ..)| *known == &**key) {
                None => problems.push(unknown_key_problem(key, slot.key)),
                Some((_, form, _)) if form.fits(&slot.value) => {}
                Some((_, form, _)) => {
                    let found = match slot.value.scalar() {
                        Some(scalar) => format!("`{}`", scalar.text),
                        None => slot.value.type_name().to_owned(),
                    };
                    let problem =
                        Problem::new(format!("`{key}` in `deployment` cannot be {found}")).at(slot.value.place);
                    problems.push(problem.expected(form.expected()));
                }
            }
        }
        problems
    }

    /// The checked `deployment` with its secrets decrypted. Only for the connection; never print it.
    ///
    /// # Errors
    /// As [`NodeEntry::check_deployment`], and secrets that no key decrypts.
    pub fn connection_settings(&self, vault: &Vault) -> Result<PlainValue> {
        let mut problems = self.check_deployment();
        let mut settings = PlainValue::map();
        for (key, slot) in self.deployment().as_ref().and_then(YamlValue::map).into_iter().flatten() {
            let path = format!("deployment.{key}");
            let plain = slot.value.to_plain_value(&mut |cipher, place| match vault.reveal(cipher, &path, place) {
                Ok(plaintext) => PlainValue::Str(String::from_utf8_lossy(plaintext.as_bytes()).into_owned()),
                Err(problem) => {
                    problems.push(problem.note(format!("it is part of the data of node `{}`", self.name)));
                    PlainValue::Null
                }
            });
            settings.set(key.to_string(), plain);
        }
        if problems.is_empty() { Ok(settings) } else { Err(problems) }
    }

    pub fn replaces_unmerged_work(&self) -> bool {
        let setting = self.deployment().and_then(|settings| get_resolved(settings.get("replace_unmerged_work")?));
        setting == Some(ResolvedScalar::Bool(true))
    }

    /// The place of the value of a key in `deployment`.
    pub fn deployment_place(&self, key: &str) -> Option<Place> {
        self.deployment()?.get(key).map(|value| value.place)
    }
}

impl Catalogue {
    /// Checks the `deployment` of every entry. A problem in a shared layer is reported once.
    pub fn check_deployments(&self) -> Problems {
        let mut problems: Problems = self.entries.iter().flat_map(NodeEntry::check_deployment).collect();
        problem::sort(&mut problems);
        problems
    }
}

/// The JSON Schema of `deployment` for editors.
pub fn deployment_schema() -> PlainValue {
    editor_schema::closed_mapping(
        KEYS.iter().map(|(name, form, doc)| (*name, editor_schema::with_description(form.schema(), doc))).collect(),
    )
}

pub(super) fn is_connection_setting(key: &str) -> bool {
    KEYS.iter().any(|(known, ..)| *known == key)
}

fn unknown_key_problem(key: &str, place: Place) -> Problem {
    let problem = Problem::new(format!("unknown key `{key}` in `deployment`")).at(place);
    match find_nearest(key, KEYS.map(|(known, ..)| known)) {
        Some(near) => problem.expected("expected a connection setting").help(format!("did you mean `{near}`?")),
        None => {
            let known = KEYS.map(|(known, ..)| format!("`{known}`")).join(", ");
            problem.expected(format!("expected one of {known}"))
        }
    }
}

impl ConnectionSettingKind {
    fn schema(self) -> PlainValue {
        let text = || editor_schema::any_of([editor_schema::of_type("string"), editor_schema::secret_reference()]);
        let words =
            || PlainValue::from_iter([("type", PlainValue::from("array")), ("items", editor_schema::any_scalar())]);
        match self {
            ConnectionSettingKind::Text => text(),
            ConnectionSettingKind::Names => words(),
            ConnectionSettingKind::Port => {
                let mut port = editor_schema::integer();
                port.set("minimum", 1);
                port.set("maximum", 65535);
                port
            }
            ConnectionSettingKind::Flag => editor_schema::boolean(),
            ConnectionSettingKind::Options => {
                let mapping = editor_schema::mapping(PlainValue::from_iter([(
                    "additionalProperties",
                    editor_schema::any_scalar(),
                )]));
                editor_schema::any_of([words(), mapping, text()])
            }
            ConnectionSettingKind::Time | ConnectionSettingKind::ShortTime => editor_schema::of_types(
                &["string", "integer", "boolean"],
                "^(no|No|NO|off|Off|OFF|false|[0-9]+[smhd]?)?$",
            ),
            ConnectionSettingKind::Command => editor_schema::any_of([words(), text()]),
            ConnectionSettingKind::Sudo => {
                editor_schema::any_of([editor_schema::boolean(), editor_schema::one_of_words(&["sudo", "doas"])])
            }
            ConnectionSettingKind::Transport => editor_schema::one_of_words(&TRANSPORTS),
            ConnectionSettingKind::Journal => {
                let limits = JOURNAL_LIMITS.into_iter().map(|key| (key, editor_schema::integer())).collect();
                editor_schema::any_of([editor_schema::boolean(), editor_schema::closed_mapping(limits)])
            }
        }
    }

    /// A secret is allowed wherever text is.
    fn fits(self, value: &YamlValue) -> bool {
        let text = |value: &YamlValue| match &value.kind {
            YamlKind::Scalar(scalar) => scalar.resolved == ResolvedScalar::Str && !scalar.text.is_empty(),
            YamlKind::Secret(_) => true,
            _ => false,
        };
        let word = |value: &YamlValue| {
            text(value) || matches!(get_resolved(value), Some(ResolvedScalar::Int(_) | ResolvedScalar::Bool(_)))
        };
        match self {
            ConnectionSettingKind::Text => text(value),
            ConnectionSettingKind::Names => value.list().is_some_and(|list| list.iter().all(text)),
            ConnectionSettingKind::Port => matches!(get_resolved(value), Some(ResolvedScalar::Int(1..=65535))),
            ConnectionSettingKind::Flag => matches!(get_resolved(value), Some(ResolvedScalar::Bool(_))),
            ConnectionSettingKind::Options => match &value.kind {
                YamlKind::List(list) => list.iter().all(text),
                YamlKind::Map(map) => map.values().all(|slot| word(&slot.value)),
                _ => text(value),
            },
            ConnectionSettingKind::Time => match get_resolved(value) {
                Some(ResolvedScalar::Int(seconds)) => seconds >= 0,
                Some(ResolvedScalar::Bool(keep)) => !keep,
                _ => value.as_str().and_then(parse_seconds).is_some(),
            },
            ConnectionSettingKind::ShortTime => {
                let time = value.scalar().and_then(|scalar| parse_seconds(&scalar.text));
                ConnectionSettingKind::Time.fits(value) && time.is_none_or(|time| time.as_secs() <= 3600)
            }
            ConnectionSettingKind::Command => {
                value.list().map_or(text(value), |list| !list.is_empty() && list.iter().all(word))
            }
            ConnectionSettingKind::Sudo => match get_resolved(value) {
                Some(ResolvedScalar::Bool(_)) => true,
                _ => matches!(value.as_str(), Some("sudo" | "doas")),
            },
            ConnectionSettingKind::Transport => value.as_str().is_some_and(|name| TRANSPORTS.contains(&name)),
            ConnectionSettingKind::Journal => match value.map() {
                Some(map) => map.iter().all(|(key, slot)| {
                    JOURNAL_LIMITS.contains(&&**key)
                        && matches!(get_resolved(&slot.value), Some(ResolvedScalar::Int(1..=10_000)))
                }),
                None => matches!(get_resolved(value), Some(ResolvedScalar::Bool(_))),
            },
        }
    }

    fn expected(self) -> &'static str {
        match self {
            ConnectionSettingKind::Text => "expected a string",
            ConnectionSettingKind::Names => "expected a list of node names",
            ConnectionSettingKind::Port => "expected a port from 1 to 65535",
            ConnectionSettingKind::Flag => "expected true or false",
            ConnectionSettingKind::Options => "expected a list of `Option=value`",
            ConnectionSettingKind::Time => "expected a duration such as `10s` or `10m`",
            ConnectionSettingKind::ShortTime => "expected a duration such as `10s`, up to `1h`",
            ConnectionSettingKind::Command => "expected a command that starts a shell, such as `docker exec -i web sh`",
            ConnectionSettingKind::Sudo => "expected true, false or `doas`",
            ConnectionSettingKind::Transport => "expected one of `auto`, `openssh`, `russh`, `local`, `exec`",
            ConnectionSettingKind::Journal => {
                "expected `no`, or `keep` and `days` from 1 to 10000, as in `{keep: 5, days: 14}`"
            }
        }
    }
}

fn get_resolved(value: &YamlValue) -> Option<ResolvedScalar> {
    value.scalar().map(|scalar| scalar.resolved)
}

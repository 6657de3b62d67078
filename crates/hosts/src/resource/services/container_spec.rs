//! The declaration of a container, and the text of the unit file or quadlet that starts it.

use super::unit_text::{escape_text, format_unit_value, quote_path, quote_text};
use crate::resource::{ResourceAttributes, SecretParts};
use lazy_regex::{Lazy, Regex, lazy_regex};
use suil_base::core::{PlainValue, Problem, digest, shell};

/// The form in which systemd starts a container.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum UnitForm {
    /// A unit file that runs the container's program.
    Service,
    /// A file from which Podman 4.4 and later generates the unit.
    Quadlet,
}

impl UnitForm {
    pub fn other(self) -> UnitForm {
        match self {
            UnitForm::Service => UnitForm::Quadlet,
            UnitForm::Quadlet => UnitForm::Service,
        }
    }

    /// The word for it in the facts.
    pub fn word(self) -> &'static str {
        match self {
            UnitForm::Service => "unit",
            UnitForm::Quadlet => "quadlet",
        }
    }

    pub fn file_name(self, name: &str) -> String {
        match self {
            UnitForm::Service => format!("{name}.service"),
            UnitForm::Quadlet => format!("{name}.container"),
        }
    }
}

/// The attributes of a container.
#[derive(Clone, Debug, Default)]
pub struct ContainerSpec {
    pub name: String,
    engine: &'static str,
    pub image: String,
    ports: Vec<String>,
    volumes: Vec<String>,
    environment: Vec<(String, String)>,
    pub secrets: Vec<(String, String)>,
    networks: Vec<String>,
    command: Vec<String>,
    user: Option<String>,
    memory: Option<String>,
    labels: Vec<(String, String)>,
    secret_labels: Vec<(String, String)>,
    /// False for a unit of 0.2.0 or older, which leaves the volumes of the image without names.
    names_image_volumes: bool,
    restart: &'static str,
    pub pull: &'static str,
    /// The digest of all that, without the values of the secrets: other users of the node can read it.
    pub digest: String,
}

/// The default folder of Podman's named volumes.
const PODMAN_VOLUMES: &str = "/var/lib/containers/storage/volumes";

/// `127.0.0.1:8080:80/tcp`
static PORT: Lazy<Regex> = lazy_regex!(
    r"^(([0-9.]+|\[[0-9A-Fa-f:.]+\]):)?[0-9]{1,5}(-[0-9]{1,5})?:[0-9]{1,5}(-[0-9]{1,5})?(/(tcp|udp|sctp))?$"
);
/// `data:/var/lib/data:ro`
static VOLUME: Lazy<Regex> = lazy_regex!(r"^(/[^:]*|[A-Za-z0-9][A-Za-z0-9_.-]*):/[^:]*(:[A-Za-z0-9,_=-]+)?$");
static MEMORY: Lazy<Regex> = lazy_regex!("^[0-9]+[bkmgBKMG]?$");
static VARIABLE: Lazy<Regex> = lazy_regex!("^[A-Za-z_][A-Za-z0-9_.-]*$");
static LABEL: Lazy<Regex> = lazy_regex!("^[A-Za-z0-9][A-Za-z0-9_./-]*$");
static WORD: Lazy<Regex> = lazy_regex!(r"^[A-Za-z0-9][^\s\\]*$");

/// Reads what the attributes ask for, in the form that 0.2.0 has written. [`ContainerSpec::to_safe_form`] completes it.
///
/// # Errors
/// A missing image, or a value that the container's program would refuse.
pub fn read_spec(from: &ResourceAttributes<'_>, engine: &'static str) -> Result<ContainerSpec, Problem> {
    let list = |key: &str, form: &Regex, expected: &str| {
        let items = from.lines(key)?;
        items.iter().try_for_each(|item| format_unit_value(from, key, item).map(drop))?;
        match items.iter().find(|item| !form.is_match(item)) {
            Some(bad) => {
                Err(from.attribute_problem(key, &format!("contains `{}`", bad.escape_debug())).expected(expected))
            }
            None => Ok(items),
        }
    };
    let word = |key: &str, form: &Regex, expected: &str| match from.text_or_number(key)? {
        Some(text) if !form.is_match(&text) => {
            Err(from.attribute_problem(key, &format!("is `{}`", text.escape_debug())).expected(expected))
        }
        text => Ok(text),
    };
    let image = word("image", &WORD, "expected an image such as `docker.io/library/nginx:1.28`")?;
    let Some(image) = image else {
        return Err(from.attribute_problem("image", "is missing").expected("expected `image = \"…\"`"));
    };
    let secrets = read_pairs(from, "secrets", &VARIABLE)?;
    if let Some((name, _)) = secrets.iter().find(|(_, value)| value.contains(['\n', '\r'])) {
        return Err(from
            .problem(&format!("the secret `{name}` has several lines, which the environment file cannot contain"))
            .help("write it with file() and mount that with `volumes`"));
    }
    let environment = read_pairs(from, "environment", &VARIABLE)?;
    if let Some((name, _)) = environment.iter().find(|(name, _)| secrets.iter().any(|(secret, _)| secret == name)) {
        return Err(from
            .problem(&format!("`{name}` is in `environment` and in `secrets`"))
            .about_attribute("environment")
            .about_attribute("secrets")
            .expected("expected it in one of the two"));
    }
    let mut spec = ContainerSpec {
        name: from.name.to_owned(),
        engine,
        image,
        ports: list("ports", &PORT, "expected a port of the node and a port of the container, such as `8080:80`")?,
        volumes: list("volumes", &VOLUME, "expected `SOURCE:/path/in/the/container`, such as `data:/var/lib/data`")?,
        environment,
        secrets,
        networks: list("networks", &WORD, "expected the name of a network")?,
        command: read_command(from)?,
        user: word("user", &WORD, "expected a user of the image, or its number")?,
        memory: word("memory", &MEMORY, "expected a size such as `128m` or `2g`")?,
        labels: read_pairs(from, "labels", &LABEL)?,
        restart: from.choice("restart")?,
        pull: from.choice("pull")?,
        ..ContainerSpec::default()
    };
    spec.update_digest();
    Ok(spec)
}

/// The files beside the unit: `env` has the secret variables, `labels` the secret labels, and `volumes` the options that
/// `container_name_volumes` has made for the volumes of the image.
pub fn find_companion_path(container: &str, ending: &str) -> String {
    format!("/etc/containers/env/{container}.{ending}")
}

fn format_lines(pairs: &[(String, String)]) -> Option<String> {
    (!pairs.is_empty()).then(|| pairs.iter().map(|(name, value)| format!("{name}={value}\n")).collect())
}

fn read_pairs(from: &ResourceAttributes<'_>, key: &str, form: &Regex) -> Result<Vec<(String, String)>, Problem> {
    let Some(value) = from.value(key) else { return Ok(Vec::new()) };
    let Some(map) = value.as_map() else {
        return Err(from.attribute_problem(key, &format!("is {}", value.type_name())).expected("expected a mapping"));
    };
    let pairs = map.iter().map(|(name, value)| {
        if !form.is_match(name) {
            return Err(from
                .attribute_problem(key, &format!("contains the name `{}`", name.escape_debug()))
                .expected("expected letters, digits and `_`"));
        }
        let text = match value {
            PlainValue::Str(text) if !text.contains('\0') => text.clone(),
            PlainValue::Int(number) => number.to_string(),
            other => {
                return Err(from
                    .problem(&format!("`{name}` in `{key}` is {}", other.type_name()))
                    .about_attribute(key)
                    .expected("expected a string"));
            }
        };
        Ok((name.clone(), text))
    });
    pairs.collect()
}

/// The words of `command`. A text is split as a shell would do it, but nothing in it is replaced.
fn read_command(from: &ResourceAttributes<'_>) -> Result<Vec<String>, Problem> {
    match from.value("command") {
        Some(PlainValue::Str(text)) => shell::split(text).ok_or_else(|| {
            from.attribute_problem("command", "has an unclosed quote").expected("expected a list of words, or one line")
        }),
        _ => Ok(from.list("command")?.unwrap_or_default()),
    }
}

impl ContainerSpec {
    /// The same container with its secrets in private files, and with names for the volumes of its image. A file cannot hold a
    /// value of several lines.
    pub fn to_safe_form(&self, secrets: &SecretParts) -> ContainerSpec {
        let take_secrets = |attribute: &str, pairs: &mut Vec<(String, String)>| {
            let can_move = |(name, value): &mut (String, String)| {
                secrets.has_item(attribute, name) && !value.trim_end_matches('\n').contains(['\n', '\r'])
            };
            Vec::from_iter(
                pairs.extract_if(.., can_move).map(|(name, value)| (name, value.trim_end_matches('\n').to_owned())),
            )
        };

        let mut spec = self.clone();
        spec.secrets.extend(take_secrets("environment", &mut spec.environment));
        spec.secret_labels = take_secrets("labels", &mut spec.labels);
        spec.update_digest();
        spec.names_image_volumes = true;
        spec
    }

    /// The digest has the volumes already. Without their mounts, it is the same in all versions of suil.
    fn update_digest(&mut self) {
        self.digest.clear();
        self.digest = digest::sha256(self.format_sections(UnitForm::Service, "").as_bytes()).chars().take(16).collect();
    }

    /// The attribute that has a secret in the unit itself.
    pub fn find_secret_in_unit(&self, secrets: &SecretParts) -> Option<&'static str> {
        let attributes = [("environment", &self.environment), ("labels", &self.labels)].into_iter();
        let mut secret =
            attributes.filter(|(attribute, pairs)| pairs.iter().any(|(name, _)| secrets.has_item(attribute, name)));
        secret.next().map(|(attribute, _)| attribute)
    }

    /// The content of the file with the secrets. Both programs take its lines literally.
    pub fn format_secrets(&self) -> Option<String> {
        format_lines(&self.secrets)
    }

    pub fn format_secret_labels(&self) -> Option<String> {
        format_lines(&self.secret_labels)
    }

    /// The attributes as data, without the values of the secrets.
    pub fn to_plain_value(&self) -> PlainValue {
        let list = |items: &[String]| PlainValue::List(items.iter().map(PlainValue::from).collect());
        let map = |pairs: &[(String, String)]| -> PlainValue {
            pairs.iter().map(|(name, value)| (name.clone(), PlainValue::from(value))).collect()
        };
        let mut out = PlainValue::from_iter([
            ("engine", PlainValue::from(self.engine)),
            ("image", PlainValue::from(&self.image)),
            ("restart", PlainValue::from(self.restart)),
            ("pull", PlainValue::from(self.pull)),
        ]);
        for (name, items) in [
            ("ports", &self.ports),
            ("volumes", &self.volumes),
            ("networks", &self.networks),
            ("command", &self.command),
        ] {
            if !items.is_empty() {
                out.set(name, list(items));
            }
        }
        for (name, pairs) in [("environment", &self.environment), ("labels", &self.labels)] {
            if !pairs.is_empty() {
                out.set(name, map(pairs));
            }
        }
        for (name, text) in [("user", &self.user), ("memory", &self.memory)] {
            if let Some(text) = text {
                out.set(name, text);
            }
        }
        if !self.secrets.is_empty() {
            out.set("secrets", list(&self.secrets.iter().map(|(name, _)| name.clone()).collect::<Vec<_>>()));
        }
        out
    }

    /// The text of the unit file or the quadlet.
    pub fn format_unit(&self, form: UnitForm) -> String {
        // The generator of quadlets adds the folders itself, and the unit of Docker waits for its named volumes.
        let folders = self.list_folders().filter(|_| form == UnitForm::Service);
        let has_named_volume = self.volumes.iter().any(|volume| !volume.starts_with('/'));
        let paths = folders.chain((has_named_volume && self.engine == "podman").then_some(PODMAN_VOLUMES));
        let mounts: String = paths.map(|path| format!("RequiresMountsFor={}\n", quote_path(path))).collect();
        self.format_sections(form, &mounts)
    }

    /// The paths of the node that the container mounts.
    pub fn list_folders(&self) -> impl Iterator<Item = &str> {
        self.volumes.iter().filter_map(|volume| volume.split(':').next()).filter(|source| source.starts_with('/'))
    }

    /// The source of each of `volumes`, with its path in the container.
    pub fn list_volumes(&self) -> impl Iterator<Item = (&str, &str)> {
        let parts = self.volumes.iter().filter_map(|volume| volume.split_once(':'));
        parts.map(|(source, rest)| (source, rest.split(':').next().unwrap_or(rest).trim_end_matches('/')))
    }

    /// The folder or volume that `volumes` has at this path of the container.
    pub fn find_volume_at(&self, path: &str) -> Option<&str> {
        self.list_volumes().find(|(_, target)| *target == path.trim_end_matches('/')).map(|(source, _)| source)
    }

    /// `mounts`: more lines for the section `[Unit]`.
    fn format_sections(&self, form: UnitForm, mounts: &str) -> String {
        let (name, engine) = (&self.name, self.engine);
        let after = if engine == "docker" { "network-online.target docker.service" } else { "network-online.target" };
        // systemd does not give up on a container that ends at once.
        let head = format!(
            "# Written by suil for the container {name}.\n[Unit]\nDescription=Container {name}\nWants={after}\n\
             After={after}\nStartLimitIntervalSec=0\n"
        );
        let (extra, service) = match (form, engine) {
            (UnitForm::Quadlet, _) => (self.format_quadlet(), String::new()),
            (_, "docker") => (String::new(), self.format_docker_service()),
            _ => ("RequiresMountsFor=%t/containers\n".to_owned(), self.format_podman_service()),
        };
        let restart = self.restart;
        let service = if self.names_image_volumes {
            format!("EnvironmentFile=-{}\n{service}", find_companion_path(name, "volumes"))
        } else {
            service
        };
        format!(
            "{head}{mounts}{extra}\n[Service]\nRestart={restart}\nRestartSec=2\nTimeoutStartSec=300\nTimeoutStopSec=70\n\
             {service}\n[Install]\nWantedBy=multi-user.target\n"
        )
    }

    /// The section `[Container]`. Options whose keys are newer than Podman 4.4 are in `PodmanArgs`.
    fn format_quadlet(&self) -> String {
        let mut out = format!("\n[Container]\nImage={}\nContainerName={}\n", escape_text(&self.image), self.name);
        let mut add = |key: &str, value: String| out.push_str(&format!("{key}={value}\n"));
        for port in &self.ports {
            add("PublishPort", escape_text(port));
        }
        for volume in &self.volumes {
            add("Volume", escape_text(volume));
        }
        for network in &self.networks {
            add("Network", escape_text(network));
        }
        for (name, value) in &self.environment {
            add("Environment", quote_word(&format!("{name}={value}")));
        }
        if !self.secrets.is_empty() {
            add("EnvironmentFile", find_companion_path(&self.name, "env"));
        }
        for label in self.list_labels() {
            add("Label", quote_word(&label));
        }
        let options = self.list_quoted_options();
        if !options.is_empty() {
            add("PodmanArgs", options.join(" "));
        }
        if !self.command.is_empty() {
            add("Exec", join_words(&self.command));
        }
        out
    }

    /// The monitor of the container is the main process of the service, so the service ends with the container.
    fn format_podman_service(&self) -> String {
        let mut words = vec![
            "--cidfile=%t/%N.cid".to_owned(),
            "--replace --rm --detach --cgroups=no-conmon --sdnotify=conmon".to_owned(),
        ];
        words.extend(self.list_arguments(&self.networks));
        format!(
            "Type=notify\nNotifyAccess=all\nEnvironment=PODMAN_SYSTEMD_UNIT=%n\nExecStartPre=/bin/rm -f %t/%N.cid\n\
             ExecStart=/usr/bin/podman run{}\nExecStop=/usr/bin/podman stop --ignore --cidfile=%t/%N.cid\n\
             ExecStopPost=/usr/bin/podman rm --force --ignore --cidfile=%t/%N.cid\n",
            continue_lines(&words)
        )
    }

    /// The service is attached to the container. A container that runs on while Docker restarts is kept.
    fn format_docker_service(&self) -> String {
        let name = &self.name;
        let keeps = format!(
            "[ \"$(docker inspect -f '{{{{.State.Running}}}} {{{{index .Config.Labels \"suil.digest\"}}}}' {name} 2>/dev/null)\" = \
             'true {}' ] || {{ docker rm -f {name} >/dev/null 2>&1; docker create \"$@\"; }}",
            self.digest
        );
        let (first, others) = self.networks.split_at(self.networks.len().min(1));
        let words = self.list_arguments(first);
        let join = |network: &String| {
            format!("ExecStartPre=-/usr/bin/docker network connect {} {name}\n", quote_word(network))
        };
        format!(
            "ExecStartPre=/bin/sh -c {} sh{}\n{}ExecStart=/usr/bin/docker start --attach {name}\n\
             ExecStop=/usr/bin/docker stop {name}\n",
            quote_word(&keeps),
            continue_lines(&words),
            others.iter().map(join).collect::<String>()
        )
    }

    /// The arguments of `run` and `create`, quoted for the unit.
    fn list_arguments(&self, networks: &[String]) -> Vec<String> {
        let mut words = vec![format!("--name={}", self.name)];
        words.extend(self.ports.iter().map(|port| format!("--publish={port}")));
        words.extend(self.volumes.iter().map(|volume| format!("--volume={volume}")));
        words.extend(networks.iter().map(|network| format!("--network={network}")));
        words.extend(self.environment.iter().map(|(name, value)| format!("--env={name}={value}")));
        words.extend(
            (!self.secrets.is_empty()).then(|| format!("--env-file={}", find_companion_path(&self.name, "env"))),
        );
        words.extend(self.list_labels().iter().map(|label| format!("--label={label}")));

        let last_words = [&self.image].into_iter().chain(&self.command).map(|word| quote_word(word));
        words.iter().map(|word| quote_word(word)).chain(self.list_quoted_options()).chain(last_words).collect()
    }

    fn list_labels(&self) -> Vec<String> {
        let own = (!self.digest.is_empty()).then(|| format!("suil.digest={}", self.digest));
        self.labels.iter().map(|(name, value)| format!("{name}={value}")).chain(own).collect()
    }

    /// The options for which a quadlet has no key.
    fn list_quoted_options(&self) -> Vec<String> {
        let user = self.user.iter().map(|user| format!("--user={user}"));
        let memory = self.memory.iter().map(|memory| format!("--memory={memory}"));
        // suil has fetched the image. Without this, a start would look for a missing one.
        let pull = (self.pull == "never").then(|| "--pull=never".to_owned());
        let labels =
            self.format_secret_labels().map(|_| format!("--label-file={}", find_companion_path(&self.name, "labels")));

        // systemd replaces the variable with any number of words.
        let volumes = self.names_image_volumes.then(|| "$SUIL_VOLUMES".to_owned());
        user.chain(memory).chain(pull).chain(labels).map(|word| quote_word(&word)).chain(volumes).collect()
    }
}

/// Puts each word on a line of its own.
fn continue_lines(words: &[String]) -> String {
    words.iter().map(|word| format!(" \\\n    {word}")).collect()
}

fn join_words(words: &[String]) -> String {
    words.iter().map(|word| quote_word(word)).collect::<Vec<_>>().join(" ")
}

/// One word of a command line in a unit file.
fn quote_word(word: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "_@%+=:,./-$".contains(c);
    if !word.is_empty() && word.chars().all(is_plain) {
        return escape_text(word);
    }
    quote_text(word).replace('\t', "\\t")
}

//! The declaration of a container, and the text of the file that starts it: a systemd unit, or a *quadlet*, from which Podman
//! generates the unit.

use super::container_attributes::{ContainerEngine, ContainerOptions, NamedValues, PullPolicy};
use super::unit_text::{escape_command_text, quote_command_word, quote_path};
use crate::resource::shared::{Choice, SecretParts, WantedValue};
use suil_base::core::digest;

/// The form in which systemd starts a container.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Choice)]
pub enum UnitForm {
    /// A unit file that runs the container's program.
    #[choice(word = "unit")]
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

    pub fn file_name(self, name: &str) -> String {
        match self {
            UnitForm::Service => format!("{name}.service"),
            UnitForm::Quadlet => format!("{name}.container"),
        }
    }
}

/// A container that should be present.
#[derive(Clone, Debug)]
pub struct ContainerSpec {
    pub name: String,
    pub engine: ContainerEngine,
    pub options: ContainerOptions,
    pub secret_labels: NamedValues,
    /// False for a unit of 0.2.0 or older, which leaves the volumes of the image without names.
    names_image_volumes: bool,
    /// The digest of the declaration. Other users of the node can read it, so the values of secrets are not part of it.
    pub digest: String,
}

/// An option of `podman run` and `docker create`, which is given once for each value.
struct RunOption {
    flag: &'static str,
    quadlet_key: &'static str,
    values: Vec<String>,
}

/// The default folder of Podman's named volumes.
const PODMAN_VOLUMES: &str = "/var/lib/containers/storage/volumes";

/// The path of a file that the unit reads. The ending `env` has the secret variables, and `labels` the secret labels. The node
/// writes `volumes` itself: it sets `SUIL_VOLUMES` to the options that name the volumes of the image.
pub fn find_companion_path(container: &str, ending: &str) -> String {
    format!("/etc/containers/env/{container}.{ending}")
}

impl ContainerSpec {
    /// The container as suil 0.2.0 wrote it, with secrets in the unit. [`ContainerSpec::to_safe_form`] returns the current
    /// form.
    pub fn new(name: &str, engine: ContainerEngine, options: ContainerOptions) -> ContainerSpec {
        let (name, secret_labels, digest) = (name.to_owned(), NamedValues::default(), String::new());
        let mut spec = ContainerSpec { name, engine, options, secret_labels, names_image_volumes: false, digest };
        spec.update_digest();
        spec
    }

    /// The same container with its secrets in private files, and with names for the volumes of its image.
    pub fn to_safe_form(&self, secrets: &SecretParts) -> ContainerSpec {
        let mut spec = self.clone();
        spec.options.secrets.0.extend(spec.options.environment.take_secrets("environment", secrets));
        spec.secret_labels = NamedValues(spec.options.labels.take_secrets("labels", secrets));
        // In this order, the names of the volumes are no part of the digest.
        spec.update_digest();
        spec.names_image_volumes = true;
        spec
    }

    /// Hashes the text of the unit without its `RequiresMountsFor` lines, so that the digest is the same in all versions of
    /// suil.
    fn update_digest(&mut self) {
        // The text has the digest as a label, unless it is empty.
        self.digest.clear();
        let no_mounts = "";
        self.digest =
            digest::sha256(self.format_sections(UnitForm::Service, no_mounts).as_bytes()).chars().take(16).collect();
    }

    /// The attribute that has a secret in the unit itself.
    pub fn find_secret_in_unit(&self, secrets: &SecretParts) -> Option<&'static str> {
        let attributes = [("environment", &self.options.environment), ("labels", &self.options.labels)];
        let has_secret =
            |(attribute, values): &(&str, &NamedValues)| values.names().any(|name| secrets.has_item(attribute, name));
        attributes.into_iter().find(has_secret).map(|(attribute, _)| attribute)
    }

    /// The text of the unit file or the quadlet.
    pub fn format_unit(&self, form: UnitForm) -> String {
        // Podman's generator adds the folders of a quadlet itself, and Docker's own unit waits for its named volumes.
        let mut paths = if form == UnitForm::Service { self.list_folders().collect() } else { Vec::new() };
        let has_named_volume = self.options.volumes.iter().any(|volume| !volume.starts_with('/'));
        paths.extend((has_named_volume && self.engine == ContainerEngine::Podman).then_some(PODMAN_VOLUMES));

        let mounts: String = paths.iter().map(|path| format!("RequiresMountsFor={}\n", quote_path(path))).collect();
        self.format_sections(form, &mounts)
    }

    /// The paths of the node that the container mounts.
    pub fn list_folders(&self) -> impl Iterator<Item = &str> {
        self.list_volumes().map(|(source, _)| source).filter(|source| source.starts_with('/'))
    }

    /// The source of each of `volumes`, with its path in the container.
    pub fn list_volumes(&self) -> impl Iterator<Item = (&str, &str)> {
        let parts = self.options.volumes.iter().filter_map(|volume| volume.split_once(':'));
        parts.map(|(source, rest)| (source, rest.split(':').next().unwrap_or(rest).trim_end_matches('/')))
    }

    /// The folder or volume that `volumes` has at this path of the container.
    pub fn find_volume_at(&self, path: &str) -> Option<&str> {
        self.list_volumes().find(|(_, target)| *target == path.trim_end_matches('/')).map(|(source, _)| source)
    }

    /// `mounts`: more lines for the section `[Unit]`.
    fn format_sections(&self, form: UnitForm, mounts: &str) -> String {
        let (name, engine) = (&self.name, self.engine);
        let after = match engine {
            ContainerEngine::Docker => "network-online.target docker.service",
            ContainerEngine::Podman => "network-online.target",
        };
        // With `StartLimitIntervalSec=0`, systemd keeps restarting a container that exits at once.
        let head = format!(
            "# Written by suil for the container {name}.\n[Unit]\nDescription=Container {name}\nWants={after}\n\
             After={after}\nStartLimitIntervalSec=0\n"
        );
        let (extra, mut service) = match (form, engine) {
            (UnitForm::Quadlet, _) => (self.format_quadlet(), String::new()),
            (_, ContainerEngine::Docker) => (String::new(), self.format_docker_service()),
            _ => ("RequiresMountsFor=%t/containers\n".to_owned(), self.format_podman_service()),
        };
        let restart = self.options.restart.word();
        if self.names_image_volumes {
            service.insert_str(0, &format!("EnvironmentFile=-{}\n", find_companion_path(name, "volumes")));
        }
        format!(
            "{head}{mounts}{extra}\n[Service]\nRestart={restart}\nRestartSec=2\nTimeoutStartSec=300\nTimeoutStopSec=70\n\
             {service}\n[Install]\nWantedBy=multi-user.target\n"
        )
    }

    /// The section `[Container]`. Options whose keys are newer than Podman 4.4 are in `PodmanArgs`.
    fn format_quadlet(&self) -> String {
        let mut out =
            format!("\n[Container]\nImage={}\nContainerName={}\n", escape_command_text(&self.options.image), self.name);
        let mut add = |key: &str, value: String| out.push_str(&format!("{key}={value}\n"));
        for RunOption { quadlet_key, values, .. } in self.list_run_options(&self.options.networks) {
            // Only these two keys of a quadlet take quotes.
            let quote = if ["Environment", "Label"].contains(&quadlet_key) { quote_word } else { escape_command_text };
            values.iter().for_each(|value| add(quadlet_key, quote(value)));
        }
        let options = self.list_further_options();
        if !options.is_empty() {
            add("PodmanArgs", options.join(" "));
        }
        if !self.options.command.is_empty() {
            add("Exec", Vec::from_iter(self.options.command.iter().map(|word| quote_word(word))).join(" "));
        }
        out
    }

    /// Podman's monitor process, conmon, is the main process of the service, so the service ends with the container.
    fn format_podman_service(&self) -> String {
        let lifecycle = "--replace --rm --detach --cgroups=no-conmon --sdnotify=conmon";
        let mut words = vec!["--cidfile=%t/%N.cid".to_owned(), lifecycle.to_owned()];
        words.extend(self.list_arguments(&self.options.networks));
        format!(
            "Type=notify\nNotifyAccess=all\nEnvironment=PODMAN_SYSTEMD_UNIT=%n\nExecStartPre=/bin/rm -f %t/%N.cid\n\
             ExecStart=/usr/bin/podman run{}\nExecStop=/usr/bin/podman stop --ignore --cidfile=%t/%N.cid\n\
             ExecStopPost=/usr/bin/podman rm --force --ignore --cidfile=%t/%N.cid\n",
            continue_lines(&words)
        )
    }

    /// The service attaches to the container. A container that kept running while Docker restarted is reused. `docker
    /// create` takes only one network, so the others are connected afterwards.
    fn format_docker_service(&self) -> String {
        let name = &self.name;
        let create_unless_current = format!(
            "[ \"$(docker inspect -f '{{{{.State.Running}}}} {{{{index .Config.Labels \"suil.digest\"}}}}' {name} 2>/dev/null)\" = \
             'true {}' ] || {{ docker rm -f {name} >/dev/null 2>&1; docker create \"$@\"; }}",
            self.digest
        );
        let (first, others) = self.options.networks.split_at(self.options.networks.len().min(1));
        let words = self.list_arguments(first);
        let format_connection = |network: &String| {
            format!("ExecStartPre=-/usr/bin/docker network connect {} {name}\n", quote_word(network))
        };
        format!(
            "ExecStartPre=/bin/sh -c {} sh{}\n{}ExecStart=/usr/bin/docker start --attach {name}\n\
             ExecStop=/usr/bin/docker stop {name}\n",
            quote_word(&create_unless_current),
            continue_lines(&words),
            others.iter().map(format_connection).collect::<String>()
        )
    }

    /// The arguments of `run` and `create`, quoted for the unit.
    fn list_arguments(&self, networks: &[String]) -> Vec<String> {
        let mut words = vec![format!("--name={}", self.name)];
        for RunOption { flag, values, .. } in self.list_run_options(networks) {
            words.extend(values.iter().map(|value| format!("{flag}={value}")));
        }

        let last_words = [&self.options.image].into_iter().chain(&self.options.command).map(|word| quote_word(word));
        words.iter().map(|word| quote_word(word)).chain(self.list_further_options()).chain(last_words).collect()
    }

    /// The options that have both a flag and a key in a quadlet.
    fn list_run_options(&self, networks: &[String]) -> [RunOption; 6] {
        let ContainerOptions { ports, volumes, environment, secrets, labels, .. } = &self.options;
        let secrets_path = secrets.is_set().then(|| find_companion_path(&self.name, "env"));
        let digest_label = (!self.digest.is_empty()).then(|| format!("suil.digest={}", self.digest));

        let option = |flag, quadlet_key, values| RunOption { flag, quadlet_key, values };
        [
            option("--publish", "PublishPort", ports.clone()),
            option("--volume", "Volume", volumes.clone()),
            option("--network", "Network", networks.to_vec()),
            option("--env", "Environment", environment.list_settings().collect()),
            option("--env-file", "EnvironmentFile", Vec::from_iter(secrets_path)),
            option("--label", "Label", labels.list_settings().chain(digest_label).collect()),
        ]
    }

    /// The options for which a quadlet has no key, quoted for the unit.
    fn list_further_options(&self) -> Vec<String> {
        let user = self.options.user.iter().map(|user| format!("--user={user}"));
        let memory = self.options.memory.iter().map(|memory| format!("--memory={memory}"));
        // Without this option, the engine would pull a missing image when the service starts.
        let pull = (self.options.pull == PullPolicy::Never).then(|| "--pull=never".to_owned());
        let labels =
            self.secret_labels.is_set().then(|| format!("--label-file={}", find_companion_path(&self.name, "labels")));

        // systemd replaces the variable with any number of words.
        let volumes = self.names_image_volumes.then(|| "$SUIL_VOLUMES".to_owned());
        user.chain(memory).chain(pull).chain(labels).map(|word| quote_word(&word)).chain(volumes).collect()
    }
}

/// Puts each word on a line of its own.
fn continue_lines(words: &[String]) -> String {
    words.iter().map(|word| format!(" \\\n    {word}")).collect()
}

/// One word of a command line in a unit file.
fn quote_word(word: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "_@%+=:,./-$".contains(c);
    if !word.is_empty() && word.chars().all(is_plain) {
        return escape_command_text(word);
    }
    quote_command_word(word).replace('\t', "\\t")
}

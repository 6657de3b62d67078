//! The attributes of a `container`. Values that Podman or Docker would refuse are refused here already.

use super::unit_text::format_unit_value;
use crate::resource::shared::*;
use lazy_regex::{Lazy, Regex, lazy_regex};
use suil_base::core::shell;

#[derive(Attributes)]
pub struct ContainerAttributes {
    /// `None` if the container is absent.
    #[attribute(flatten)]
    pub options: Option<ContainerOptions>,
    /// The program that runs the container.
    #[attribute(default = "podman")]
    pub engine: Option<ContainerEngine>,
}

#[derive(Attributes)]
struct ContainerPresence {
    /// `absent` removes the container, but keeps images and volumes.
    ensure: Ensure,
}

/// `ensure`, and the options, which are not read for an absent container.
impl Attributes for Option<ContainerOptions> {
    const TABLE: &'static [Attribute] =
        &Attribute::join::<{ 1 + ContainerOptions::TABLE.len() }>(&[ContainerPresence::TABLE, ContainerOptions::TABLE]);

    fn read(from: &ResourceAttributes<'_>) -> Result<Self, Problem> {
        match ContainerPresence::read(from)?.ensure {
            Ensure::Present => ContainerOptions::read(from)?.check(from).map(Some),
            Ensure::Absent => Ok(None),
        }
    }
}

#[derive(Clone, Debug, Attributes, Wanted)]
pub struct ContainerOptions {
    /// The image with its registry, such as `docker.io/library/nginx:1.28`.
    #[attribute(read = IMAGE.read_word)]
    pub image: String,
    /// The ports to publish, with the node's port first, such as `"8080:80"`.
    #[attribute(read = PORTS.read_list)]
    pub ports: Vec<String>,
    /// The folders or named volumes to mount, such as `/srv/data:/data`.
    #[attribute(read = VOLUMES.read_list)]
    pub volumes: Vec<String>,
    /// Environment variables; secrets among them are kept in a private file.
    pub environment: NamedValues,
    /// Environment variables that are kept in a file which only root can read.
    #[attribute(not_wanted)]
    pub secrets: NamedValues,
    /// The networks to join.
    #[attribute(read = NETWORKS.read_list)]
    pub networks: Vec<String>,
    /// The command to run, as one line or a list of arguments.
    #[attribute(shown_as = Code, read = read_command, if_omitted = "set by the image")]
    pub command: Vec<String>,
    /// The user inside the container, as a name or number.
    #[attribute(read = USER.read_word, if_omitted = "set by the image")]
    pub user: Option<String>,
    /// A memory limit, such as `128m`.
    #[attribute(read = SIZE.read_word, if_omitted = "no limit")]
    pub memory: Option<String>,
    /// The container's labels.
    #[attribute(read = read_labels)]
    pub labels: NamedValues,
    /// When the container starts again after it has exited.
    pub restart: RestartPolicy,
    /// When to pull the image; `always` pulls whenever the container is replaced.
    pub pull: PullPolicy,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Choice)]
pub enum ContainerEngine {
    Podman,
    Docker,
}

#[derive(Clone, Copy, Debug, Choice)]
pub enum RestartPolicy {
    Always,
    #[choice(word = "on-failure")]
    OnFailure,
    No,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Choice)]
pub enum PullPolicy {
    Missing,
    Always,
    Never,
}

/// Variables or labels, in their order.
#[derive(Clone, Debug, Default)]
pub struct NamedValues(pub Vec<(String, String)>);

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

impl ContainerOptions {
    fn check(self, from: &ResourceAttributes<'_>) -> Result<ContainerOptions, Problem> {
        if let Some((name, _)) = self.secrets.0.iter().find(|(_, value)| value.contains(['\n', '\r'])) {
            return Err(from
                .problem(&format!("the secret `{name}` has several lines, which the environment file cannot contain"))
                .help("write it with file() and mount that with `volumes`"));
        }
        if let Some(name) = self.environment.names().find(|name| self.secrets.names().any(|secret| secret == *name)) {
            return Err(from
                .problem(&format!("`{name}` is in `environment` and in `secrets`"))
                .about_attribute("environment")
                .about_attribute("secrets")
                .expected("expected it in one of the two"));
        }
        Ok(self)
    }
}

impl NamedValues {
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|(name, _)| name.as_str())
    }

    /// Each as `NAME=value`.
    pub fn list_settings(&self) -> impl Iterator<Item = String> {
        self.0.iter().map(|(name, value)| format!("{name}={value}"))
    }

    /// The content of a file with one `NAME=value` on each line; `None` if there are no values. Podman and Docker read the
    /// lines literally.
    pub fn format_file(&self) -> Option<String> {
        self.is_set().then(|| self.list_settings().map(|setting| setting + "\n").collect())
    }

    /// Removes and returns the secrets among the values of `attribute`. A secret of several lines stays, because the
    /// file cannot hold it.
    pub fn take_secrets(&mut self, attribute: &str, secrets: &SecretParts) -> Vec<(String, String)> {
        let can_move = |(name, value): &mut (String, String)| {
            secrets.has_item(attribute, name) && !value.trim_end_matches('\n').contains(['\n', '\r'])
        };
        self.0.extract_if(.., can_move).map(|(name, value)| (name, value.trim_end_matches('\n').to_owned())).collect()
    }
}

impl AttributeValue for NamedValues {
    const TYPE: AttributeType = AttributeType::Pairs;
    const DEFAULT: AttributeDefault = AttributeDefault::Nothing;
    const EMPTY: Option<Self> = Some(NamedValues(Vec::new()));

    fn read(given: &GivenAttribute<'_>) -> Result<NamedValues, Problem> {
        read_pairs(given, &VARIABLE)
    }
}

impl WantedValue for NamedValues {
    fn to_value(&self) -> PlainValue {
        self.0.iter().map(|(name, value)| (name.clone(), PlainValue::from(value))).collect()
    }

    fn is_set(&self) -> bool {
        !self.0.is_empty()
    }
}

/// The pattern that a value must match, and the `expected` text of the error if it does not.
struct ValueForm(&'static Lazy<Regex>, &'static str);

static IMAGE: ValueForm = ValueForm(&WORD, "expected an image such as `docker.io/library/nginx:1.28`");
static PORTS: ValueForm =
    ValueForm(&PORT, "expected a port of the node and a port of the container, such as `8080:80`");
static VOLUMES: ValueForm =
    ValueForm(&VOLUME, "expected `SOURCE:/path/in/the/container`, such as `data:/var/lib/data`");
static NETWORKS: ValueForm = ValueForm(&WORD, "expected the name of a network");
static USER: ValueForm = ValueForm(&WORD, "expected a user of the image, or its number");
static SIZE: ValueForm = ValueForm(&MEMORY, "expected a size such as `128m` or `2g`");

impl ValueForm {
    fn read_word(&self, given: &GivenAttribute<'_>) -> Result<String, Problem> {
        let (ValueForm(form, expected), text) = (self, given.text_or_number()?);
        if !form.is_match(&text) {
            return Err(given.problem(&format!("is `{}`", text.escape_debug())).expected(*expected));
        }
        Ok(text)
    }

    fn read_list(&self, given: &GivenAttribute<'_>) -> Result<Vec<String>, Problem> {
        let (ValueForm(form, expected), items) = (self, given.lines()?);
        // Each item must also be valid in a unit file.
        items.iter().try_for_each(|item| format_unit_value(given.from, given.key, item).map(drop))?;
        match items.iter().find(|item| !form.is_match(item)) {
            Some(bad) => Err(given.problem(&format!("contains `{}`", bad.escape_debug())).expected(*expected)),
            None => Ok(items),
        }
    }
}

fn read_labels(given: &GivenAttribute<'_>) -> Result<NamedValues, Problem> {
    read_pairs(given, &LABEL)
}

fn read_pairs(given: &GivenAttribute<'_>, form: &Lazy<Regex>) -> Result<NamedValues, Problem> {
    let mut pairs = Vec::new();
    for (name, value) in given.value.as_map().ok_or_else(|| given.wrong_type("a mapping"))? {
        if !form.is_match(name) {
            let problem = given.problem(&format!("contains the name `{}`", name.escape_debug()));
            return Err(problem.expected("expected letters, digits and `_`"));
        }

        let Ok(text) = (GivenAttribute { value, ..*given }).text_or_number() else {
            let problem = given.from.problem(&format!("`{name}` in `{}` is {}", given.key, value.type_name()));
            return Err(problem.about_attribute(given.key).expected("expected a string"));
        };
        pairs.push((name.clone(), text));
    }
    Ok(NamedValues(pairs))
}

/// The words of `command`. A text is split as a shell would do it, but nothing in it is replaced.
fn read_command(given: &GivenAttribute<'_>) -> Result<Vec<String>, Problem> {
    let PlainValue::Str(text) = given.value else { return given.list() };
    shell::split(text)
        .ok_or_else(|| given.problem("has an unclosed quote").expected("expected a list of words, or one line"))
}

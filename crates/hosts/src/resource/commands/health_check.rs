//! `health_check`: something that must work after a run, such as a port or a URL. It changes nothing on the node;
//! `plan/health/` runs the checks.

use super::exclusive_attributes::check_exclusive;
use crate::impl_declared;
use crate::resource::shared::changes::probe::{PortOrPath, ProbeAttributes};
use crate::resource::shared::*;
use std::time::Duration;
use suil_base::core::shell;

pub const KIND: ResourceKind = ResourceKind {
    name: "health_check",
    purpose: "Declares something that must work after a run.",
    naming: ResourceNaming::TITLE,
    attributes: HealthCheckAttributes::TABLE,
    build,
    join: None,
    footprint: |_| Footprint::without_paths(Reach::Paths),
    tools: &[],
    failure: FailedChange::Unchanged,
    undo: UndoRule::Needless,
    // It leaves nothing on the node.
    removal: None,
    mount_order: MountOrder::ByPath,
};

#[derive(Attributes)]
struct HealthCheckAttributes {
    #[attribute(flatten)]
    target: PortOrPath,
    /// A URL that must answer a request from the node within five seconds.
    url: Option<String>,
    /// A shell command that must succeed within ten seconds.
    #[attribute(shown_as = Code)]
    run: Option<String>,
    /// The HTTP status that `url` must return.
    #[attribute(if_omitted = "below 400, or 401")]
    status: Option<i64>,
    /// A script that prints one URL to check per line, optionally followed by an IP address.
    #[attribute(shown_as = Code, for_stock_modules)]
    urls: Option<String>,
    /// A script that prints one subject per line, followed by a tab and its result.
    #[attribute(shown_as = Code, for_stock_modules)]
    probes: Option<String>,
    /// How long the check may take to pass after a change, up to `1h`.
    #[attribute(if_omitted = "`60s` after a restart")]
    timeout: Option<Duration>,
    /// `yes` lets the check fail a run only if it passed before the run.
    #[attribute(for_stock_modules)]
    automatic: bool,
}

/// What a health check tests.
#[derive(Clone, Debug)]
pub enum HealthProbe {
    /// A port, a path, a URL or a command.
    One(Probe),
    /// A script that prints web addresses.
    Urls(String),
    /// A script that checks several things itself, and prints the name and the result of each.
    Probes(String),
}

#[derive(Debug)]
pub struct HealthSettings {
    pub probe: HealthProbe,
    /// How long the check may take to pass after a change.
    pub timeout: Option<Duration>,
    /// True if the user has not asked for the check, so that it matters only if it passed before the run.
    pub is_automatic: bool,
}

const LONGEST_TIMEOUT: Duration = Duration::from_secs(3600);

#[derive(Debug)]
struct HealthCheckResource {
    common: CommonAttributes,
    settings: HealthSettings,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let HealthCheckAttributes { target, url, run, status, urls, probes, timeout, automatic } = Attributes::read(from)?;
    let condition = ProbeAttributes { target, url, run, status };
    let given = [urls.is_some().then_some("urls"), probes.is_some().then_some("probes"), condition.find_given()];
    check_exclusive(from, &given)?;

    let probe = match (urls, probes) {
        (Some(script), _) => HealthProbe::Urls(script),
        (_, Some(script)) => HealthProbe::Probes(script),
        (None, None) => HealthProbe::One(condition.into_probe(from)?),
    };
    if timeout > Some(LONGEST_TIMEOUT) {
        return Err(from.problem("`timeout` is too long").expected("expected up to `1h`"));
    }

    let settings = HealthSettings { probe, timeout, is_automatic: automatic };
    Ok(Arc::new(HealthCheckResource { common: from.common(from.name)?, settings }))
}

impl HealthProbe {
    /// Returns the shell line that runs the check. `number` identifies the check in the output of the node.
    pub fn to_script(&self, number: usize) -> String {
        let (function, argument) = match self {
            HealthProbe::Urls(script) => ("health_urls", script.clone()),
            HealthProbe::Probes(script) => ("health_probes", script.clone()),
            HealthProbe::One(Probe::Url { url, .. }) => ("health_url", url.clone()),
            HealthProbe::One(probe) => ("health_test", probe.to_test()),
        };
        format!("{function} {number} {}\n", shell::quote(&argument))
    }

    /// Returns the port on localhost that the check connects to, if that can be seen from its attributes.
    pub fn find_local_port(&self) -> Option<u16> {
        let text = match self {
            HealthProbe::One(Probe::Port(port)) => return u16::try_from(*port).ok(),
            HealthProbe::One(Probe::Url { url: text, .. } | Probe::Run(text)) => text,
            HealthProbe::One(Probe::Path(_)) | HealthProbe::Urls(_) | HealthProbe::Probes(_) => return None,
        };

        let (before, after) = ["127.0.0.1", "localhost", "[::1]"].into_iter().find_map(|host| text.split_once(host))?;
        if after.starts_with(|c: char| c.is_alphanumeric() || c == '.' || c == '-') {
            // Another host, such as `localhost.example.com`.
            return None;
        }
        match after.strip_prefix(':') {
            Some(rest) => rest.split(|c: char| !c.is_ascii_digit()).next()?.parse().ok(),
            None if before.ends_with("https://") => Some(443),
            None => before.ends_with("http://").then_some(80),
        }
    }

    /// True if the user's command or path contains this name or path as a whole word.
    pub fn mentions(&self, name: &str) -> bool {
        let HealthProbe::One(Probe::Run(text) | Probe::Path(text)) = self else { return false };
        text.split(|c: char| !c.is_alphanumeric() && !"-_./".contains(c)).any(|word| word == name)
    }

    /// The HTTP status that the check requires, if it sets `status`.
    pub fn wanted_status(&self) -> Option<i64> {
        match self {
            HealthProbe::One(Probe::Url { status, .. }) => *status,
            _ => None,
        }
    }
}

impl_declared!(HealthCheckResource, KIND.name);

impl Resource for HealthCheckResource {
    fn requests(&self) -> Vec<FactRequest> {
        Vec::new()
    }

    fn wanted(&self) -> PlainValue {
        match &self.settings.probe {
            HealthProbe::One(Probe::Url { url, status: None }) => PlainValue::from_texts([("url", url.as_str())]),
            HealthProbe::One(probe) => [probe.describe()].into_iter().map(|(key, value)| (key, value.into())).collect(),
            HealthProbe::Urls(_) | HealthProbe::Probes(_) => PlainValue::map(),
        }
    }

    fn compare(&self, _facts: &Facts, _effects: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        Ok(Vec::new())
    }

    fn simulate(&self, _facts: &mut Facts) {}
}

/// `None` for a resource of another kind.
pub fn find_health_settings(resource: &dyn Resource) -> Option<&HealthSettings> {
    Some(&resource.downcast::<HealthCheckResource>()?.settings)
}

//! The conditions that `wait` and `health_check` test on a node.

use crate::resource::shared::{Attribute, Attributes, ResourceAttributes};
use suil_base::core::{Problem, shell};

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Probe {
    Port(i64),
    Path(String),
    Url { url: String, status: Option<i64> },
    Run(String),
}

#[derive(Attributes)]
pub struct ProbeAttributes {
    #[attribute(flatten)]
    pub target: PortOrPath,
    /// A URL that must answer a request from the node.
    pub url: Option<String>,
    /// A shell command that must succeed.
    #[attribute(shown_as = Code)]
    pub run: Option<String>,
    /// The HTTP status that `url` must return.
    #[attribute(default = "200")]
    pub status: Option<i64>,
}

#[derive(Attributes)]
pub struct PortOrPath {
    /// A TCP port that a program must listen on.
    port: Option<i64>,
    /// A path that must exist.
    path: Option<String>,
}

impl Attributes for Probe {
    const TABLE: &'static [Attribute] = ProbeAttributes::TABLE;

    fn read(from: &ResourceAttributes<'_>) -> Result<Probe, Problem> {
        ProbeAttributes::read(from)?.into_probe(from)
    }
}

impl ProbeAttributes {
    /// The name of the first attribute that is given.
    pub fn find_given(&self) -> Option<&'static str> {
        let ProbeAttributes { target: PortOrPath { port, path }, url, run, status } = self;
        // In the order of the fields, which is also the order of `TABLE`.
        let given = [port.is_some(), path.is_some(), url.is_some(), run.is_some(), status.is_some()];
        Self::TABLE.iter().zip(given).find(|(_, is_given)| *is_given).map(|(attribute, _)| attribute.name)
    }

    /// Returns the only condition. Refuses none, several, and an invalid one.
    pub fn into_probe(self, from: &ResourceAttributes<'_>) -> Result<Probe, Problem> {
        let ProbeAttributes { target: PortOrPath { port, path }, url, run, status } = self;
        let url = url.map(|url| Probe::Url { url, status });
        let mut probes = [port.map(Probe::Port), path.map(Probe::Path), url, run.map(Probe::Run)].into_iter().flatten();

        let refuse = |what| Err(from.problem(what).expected("expected one of `port`, `path`, `url`, `run`"));
        let Some(probe) = probes.next() else { return refuse("it has no condition") };
        if probes.next().is_some() {
            return refuse("it has several conditions");
        }

        let refuse_attribute = |key, fault: &str, expected| Err(from.attribute_problem(key, fault).expected(expected));
        match (&probe, status) {
            (Probe::Port(_) | Probe::Path(_) | Probe::Run(_), Some(_)) => {
                refuse_attribute("status", "is set without `url`", "expected `url` as well")
            }
            (Probe::Port(port @ (..=0 | 65536..)), _) => {
                refuse_attribute("port", &format!("is {port}"), "expected a number from 1 to 65535")
            }
            (Probe::Url { url, .. }, _) if !is_web_address(url) => refuse_attribute(
                "url",
                "is not a web address",
                "expected an address such as `http://localhost:8080/health`",
            ),
            (_, Some(status @ (..=99 | 600..))) => {
                refuse_attribute("status", &format!("is {status}"), "expected a number such as 200")
            }
            (Probe::Path(path), _) => from.absolute_path("`path`", path).map(Probe::Path),
            _ => Ok(probe),
        }
    }
}

fn is_web_address(url: &str) -> bool {
    let is_odd = |c: char| c.is_whitespace() || c.is_control() || matches!(c, '"' | '\\');
    ["http://", "https://"].iter().any(|start| url.starts_with(start)) && !url.contains(is_odd)
}

impl Probe {
    /// The attribute that names the condition, and its value in plans.
    pub fn describe(&self) -> (&'static str, String) {
        match self {
            Probe::Port(port) => ("port", port.to_string()),
            Probe::Path(path) => ("path", path.clone()),
            Probe::Url { url, status } => ("url", format!("{url}, status {}", status.unwrap_or(200))),
            Probe::Run(run) => ("run", run.trim().lines().next().unwrap_or_default().to_owned()),
        }
    }

    /// The condition as a test for sh.
    pub fn to_test(&self) -> String {
        match self {
            Probe::Port(port) => format!("is_listening {port}"),
            Probe::Path(path) => format!("is_there {}", shell::quote(path)),
            Probe::Url { url, status } => format!("responds {} {}", shell::quote(url), status.unwrap_or(200)),
            Probe::Run(run) => run.clone(),
        }
    }
}

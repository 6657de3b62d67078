//! `wait`: waits for a port, a path, an answer or a command after the resources that it needs have changed.

use crate::common_methods;
use crate::resource::*;
use std::time::Duration;
use suil_base::core::duration::format_duration;
use suil_base::core::shell;

pub const KIND: ResourceKind = ResourceKind {
    name: "wait",
    attributes: &["port", "path", "url", "run", "status", "timeout"],
    build,
    join: None,
    facts: &[],
    footprint: |_| Footprint::NODE,
    tools: &[],
    failure: FailedChange::Unchanged,
    undo: UndoRule::Needless,
    // It leaves nothing that suil knows.
    removal: None,
    mount_order: MountOrder::ByPath,
};

const TIMEOUT: Duration = Duration::from_secs(60);

/// The time that the node has in addition, since its last attempt may begin right before the end.
const GRACE: Duration = Duration::from_secs(60);

#[derive(Debug)]
struct WaitResource {
    common: CommonAttributes,
    /// The attribute that names the condition, and its value in plans.
    condition: (&'static str, String),
    /// The condition as a test for sh.
    test: String,
    timeout: Duration,
}

fn build(from: &ResourceAttributes<'_>) -> Result<Arc<dyn Resource>, Problem> {
    const CONDITIONS: [&str; 4] = ["port", "path", "url", "run"];
    let given: Vec<&'static str> = CONDITIONS.into_iter().filter(|key| from.value(key).is_some()).collect();
    let [key] = given.as_slice() else {
        let what = if given.is_empty() { "it has no condition" } else { "it has several conditions" };
        return Err(from.problem(what).expected("expected one of `port`, `path`, `url`, `run`"));
    };
    let status = from.number("status")?;
    if status.is_some() && *key != "url" {
        return Err(from.problem("`status` is set without `url`").expected("expected `url` as well"));
    }
    let (shown, test) = match *key {
        "port" => {
            let port = from.number("port")?.unwrap_or_default();
            if !(1..=65535).contains(&port) {
                return Err(from.problem(&format!("`port` is {port}")).expected("expected a number from 1 to 65535"));
            }
            (port.to_string(), format!("is_listening {port}"))
        }
        "path" => {
            let path = from.absolute_path("`path`", &from.required("path")?)?;
            (path.clone(), format!("is_there {}", shell::quote(&path)))
        }
        "url" => {
            let url = from.required("url")?;
            let is_odd = |c: char| c.is_whitespace() || c.is_control() || matches!(c, '"' | '\\');
            if !["http://", "https://"].iter().any(|start| url.starts_with(start)) || url.contains(is_odd) {
                return Err(from
                    .problem("`url` is not a web address")
                    .expected("expected an address such as `http://localhost:8080/health`"));
            }
            let status = status.unwrap_or(200);
            if !(100..=599).contains(&status) {
                return Err(from.problem(&format!("`status` is {status}")).expected("expected a number such as 200"));
            }
            (format!("{url}, status {status}"), format!("responds {} {status}", shell::quote(&url)))
        }
        _ => {
            let run = from.required("run")?;
            (run.trim().lines().next().unwrap_or_default().to_owned(), run)
        }
    };
    let common = from.common(from.name)?;
    if common.needs.is_empty() {
        return Err(from
            .problem("it would never wait")
            .expected("expected `needs` with the resources after whose change suil waits"));
    }
    let timeout = from.duration("timeout")?.unwrap_or(TIMEOUT);
    Ok(Arc::new(WaitResource { common, condition: (key, shown), test, timeout }))
}

impl Resource for WaitResource {
    common_methods!("wait");

    fn requests(&self) -> Vec<FactRequest> {
        Vec::new()
    }

    fn wanted(&self) -> PlainValue {
        let (key, value) = &self.condition;
        PlainValue::from_iter([(*key, PlainValue::from(value)), ("timeout", format_duration(self.timeout).into())])
    }

    /// A node that did not change is not asked.
    fn compare(&self, _facts: &Facts, _effects: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        Ok(Vec::new())
    }

    fn triggers(&self) -> Vec<ResourceTrigger> {
        self.common.needs.iter().map(|on| ResourceTrigger { on: on.clone(), action: TriggerAction::Run }).collect()
    }

    fn fire(&self, _what: TriggerAction, _facts: &Facts, _own_changes: &[ResourceChange]) -> Option<ResourceChange> {
        let (key, value) = &self.condition;
        let diff = ResourceDiff::default().attribute(key, None, Some(value.clone()));
        Some(ResourceChange {
            verb: OperationVerb::Run,
            title: format!("wait for {}", self.name()),
            diff: diff.attribute("timeout", None, Some(format_duration(self.timeout))),
            action: OperationAction::call("wait_for", [&self.timeout.as_secs().to_string(), &self.test]),
            attempts: OperationAttempts { timeout: Some(self.timeout + GRACE), ..OperationAttempts::default() },
            ..ResourceChange::default()
        })
    }

    fn simulate(&self, _facts: &mut Facts) {}
}

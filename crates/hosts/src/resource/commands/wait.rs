//! `wait`: waits for a port, a path, an answer or a command after the resources that it needs have changed.

use crate::impl_declared;
use crate::resource::shared::*;
use std::time::Duration;
use suil_base::core::duration::format_duration;

pub const KIND: ResourceKind = ResourceKind {
    name: "wait",
    purpose: "Pauses the run after a change until something is ready.",
    naming: ResourceNaming::TITLE,
    attributes: WaitCondition::TABLE,
    build,
    join: None,
    footprint: |_| Footprint::NODE,
    tools: &[],
    failure: FailedChange::Unchanged,
    undo: UndoRule::Needless,
    // It leaves nothing on the node.
    removal: None,
    mount_order: MountOrder::ByPath,
};

/// Added to the operation's time limit, because the last attempt may begin right before `timeout` is over.
const GRACE: Duration = Duration::from_secs(60);

#[derive(Debug)]
struct WaitResource {
    common: CommonAttributes,
    condition: WaitCondition,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let condition: WaitCondition = Attributes::read(from)?;
    let common = from.common(from.name)?;
    if common.needs.is_empty() {
        return Err(from
            .problem("it would never wait")
            .expected("expected `needs` with the resources after whose change suil waits"));
    }
    Ok(Arc::new(WaitResource { common, condition }))
}

impl_declared!(WaitResource, KIND.name);

impl Resource for WaitResource {
    fn requests(&self) -> Vec<FactRequest> {
        Vec::new()
    }

    fn wanted(&self) -> PlainValue {
        self.condition.describe()
    }

    /// A wait is never planned by itself. It runs only when a resource in `needs` triggers it: see `fire`.
    fn compare(&self, _facts: &Facts, _effects: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        Ok(Vec::new())
    }

    fn simulate(&self, _facts: &mut Facts) {}

    fn as_triggered(&self) -> Option<&dyn TriggerRules> {
        Some(self)
    }
}

impl TriggerRules for WaitResource {
    fn triggers(&self) -> Vec<ResourceTrigger> {
        self.common.needs.iter().map(|on| ResourceTrigger { on: on.clone(), action: TriggerAction::Run }).collect()
    }

    /// Returns the operation that waits. It is called when a resource in `needs` changes.
    fn fire(&self, _what: TriggerAction, _facts: &Facts, _own_changes: &[ResourceChange]) -> Option<ResourceChange> {
        let WaitCondition { probe, timeout } = &self.condition;
        let (key, value) = probe.describe();
        let mut diff = ResourceDiff::of(key, None, Some(&value));
        diff.add("timeout", None, Some(&format_duration(*timeout)));

        Some(ResourceChange {
            verb: OperationVerb::Run,
            title: format!("wait for {}", self.name()),
            diff,
            action: OperationAction::call("wait_for", [&timeout.as_secs().to_string(), &probe.to_test()]),
            attempts: OperationAttempts { timeout: Some(*timeout + GRACE), ..OperationAttempts::default() },
            ..ResourceChange::default()
        })
    }
}

//! `reboot`: restarts the machine after a change, or if its system requires that, and goes on with the plan.

use crate::impl_declared;
use crate::resource::shared::*;
use std::time::Duration;
use suil_base::core::duration::format_duration;

pub const KIND: ResourceKind = ResourceKind {
    name: "reboot",
    purpose: "Reboots the node, logs in again and continues the run.",
    naming: ResourceNaming::TITLE,
    attributes: RebootAttributes::TABLE,
    build,
    join: None,
    footprint: |_| Footprint::NODE,
    tools: &[],
    failure: FailedChange::Unchanged,
    undo: UndoRule::Never("an undo does not restart the machine"),
    // A reboot leaves nothing behind that could be removed.
    removal: None,
    mount_order: MountOrder::ByPath,
};

#[derive(Debug, Attributes)]
struct RebootAttributes {
    /// The node reboots after one of these resources has changed.
    triggered_by: Vec<ResourceId>,
    /// `yes` reboots if `/run/reboot-required`, `needs-restarting` or a newer kernel calls for it.
    where_required: bool,
    /// How long the node may take to return.
    #[attribute(default = "10m")]
    timeout: Duration,
    /// A shell command that must succeed after the reboot.
    #[attribute(shown_as = Code)]
    test: Option<String>,
}

/// Whether the system of a node calls for a reboot.
#[derive(Default, Fields)]
pub struct RebootFact {
    pub required: bool,
    /// The reason; empty if no reboot is required.
    pub why: String,
}

impl RebootFact {
    pub fn request() -> FactRequest {
        FactRequest::typed::<RebootFact>("reboot_required", ["-"])
    }
}

#[derive(Debug)]
struct RebootResource {
    common: CommonAttributes,
    attributes: RebootAttributes,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let attributes = RebootAttributes::read(from)?;
    if attributes.triggered_by.is_empty() && !attributes.where_required {
        return Err(from
            .problem("it would never restart the machine")
            .expected("expected `triggered_by`, or `where_required = True`"));
    }
    Ok(Arc::new(RebootResource { common: from.common(from.name)?, attributes }))
}

impl_declared!(RebootResource, KIND.name);

impl Resource for RebootResource {
    fn requests(&self) -> Vec<FactRequest> {
        if self.attributes.where_required { vec![RebootFact::request()] } else { Vec::new() }
    }

    fn wanted(&self) -> PlainValue {
        PlainValue::from_iter([
            ("where_required", PlainValue::Bool(self.attributes.where_required)),
            ("timeout", format_duration(self.attributes.timeout).into()),
        ])
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        // A reboot after `triggered_by` is not planned here, but in `fire`.
        if !self.attributes.where_required {
            return Ok(Vec::new());
        }

        let fact: RebootFact = facts.require(self, &RebootFact::request())?;
        if fact.required {
            return Ok(vec![self.build_reboot(Some(&fact.why))]);
        }
        // A package that this plan installs may still require one, for example a kernel.
        if !effects.any_package() {
            return Ok(Vec::new());
        }

        let condition = "only if the system requires it after the packages have changed";
        Ok(vec![ResourceChange {
            judged_then: Some(ChangeNote::Advice(condition.to_owned())),
            guard: Some(CommandGuard::only_if_restart_is_required()),
            ..self.build_reboot(None)
        }])
    }

    fn simulate(&self, facts: &mut Facts) {
        if self.attributes.where_required {
            facts.put(&RebootFact::request(), &RebootFact::default());
        }
    }

    fn as_triggered(&self) -> Option<&dyn TriggerRules> {
        Some(self)
    }
}

impl TriggerRules for RebootResource {
    fn triggers(&self) -> Vec<ResourceTrigger> {
        let to_trigger = |id: &ResourceId| ResourceTrigger { on: id.clone(), action: TriggerAction::Run };
        self.attributes.triggered_by.iter().map(to_trigger).collect()
    }

    fn fire(&self, _what: TriggerAction, _facts: &Facts, own_changes: &[ResourceChange]) -> Option<ResourceChange> {
        // One reboot is enough. But a planned reboot with a guard, which is a test on the node, may be skipped.
        let is_certain = own_changes.iter().any(|change| change.guard.is_none());
        (!is_certain).then(|| self.build_reboot(None))
    }
}

impl RebootResource {
    fn build_reboot(&self, reason: Option<&str>) -> ResourceChange {
        let timeout = self.attributes.timeout;
        let test = self.attributes.test.as_deref().filter(|test| !test.trim().is_empty());

        let mut diff = ResourceDiff::default();
        diff.attributes.extend(reason.map(|reason| AttributeDiff::new("required", None, Some(reason))));
        diff.attributes.extend(test.map(|test| AttributeDiff::new("test", None, Some(test))));
        diff.add("timeout", None, Some(&format_duration(timeout)));

        ResourceChange {
            verb: OperationVerb::Run,
            title: format!("restart the machine: {}", self.name()),
            diff,
            action: OperationAction::script("restart_machine\n"),
            restart: Some(MachineRestart { timeout, test: test.map(str::to_owned) }),
            ..ResourceChange::default()
        }
    }
}

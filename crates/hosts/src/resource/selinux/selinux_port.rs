//! `selinux_port`: the SELinux type of a port, which decides which programs may listen on it.

use super::selinux_rule::{self, FoundRule, RuleSubject, WantedRule, add_tools, compare_rule, read_type, read_types};
use crate::impl_declared;
use crate::resource::shared::*;

pub const KIND: ResourceKind = ResourceKind {
    name: "selinux_port",
    purpose: "Labels a port, so that SELinux lets a service listen on it.",
    naming: ResourceNaming { placeholder: "PORT", meaning: "the port's number" },
    attributes: PortAttributes::TABLE,
    build,
    join: None,
    footprint: |_| Footprint::NODE,
    tools: &[],
    failure: FailedChange::Unchanged,
    undo: UndoRule::BY_CHANGE,
    // After the port has left the data, a prune restores its earlier rule, unless sshd needs the present one.
    removal: Some(selinux_rule::restore_with(build_removal, RemovalGuard::Refusal("sshd needs it"))),
    mount_order: MountOrder::ByPath,
};

#[derive(Attributes)]
struct PortAttributes {
    /// The port's SELinux type, such as `http_port_t`.
    #[attribute(required, read = read_type)]
    r#type: Option<String>,
    /// The port's protocol.
    protocol: Protocol,
    /// Other types; if the port has one of them, suil leaves it alone.
    #[attribute(read = read_types)]
    instead: Vec<String>,
    /// `absent` removes the local rule.
    ensure: Ensure,
}

#[derive(Clone, Copy, Choice)]
enum Protocol {
    Tcp,
    Udp,
}

#[derive(Fields)]
enum PortFact {
    #[field(state = "present")]
    Present {
        #[field(flatten)]
        rule: FoundRule,
        /// True if sshd would lose the port.
        sshd: bool,
    },
    #[field(state = "absent")]
    NoSelinux,
}

/// Its name is `PORT/PROTOCOL`.
#[derive(Debug)]
struct SelinuxPortResource {
    common: CommonAttributes,
    rule: WantedRule,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let Ok(port) = from.name.parse::<std::num::NonZeroU16>() else {
        return Err(from.problem("this is not a valid port").expected("expected a number from 1 to 65535"));
    };

    let PortAttributes { r#type, protocol, instead, ensure } = Attributes::read(from)?;
    let common = from.common(format!("{port}/{}", protocol.word()))?;
    Ok(Arc::new(SelinuxPortResource { common, rule: WantedRule::new(from, ensure, r#type, instead)? }))
}

fn build_removal(id: &ResourceId) -> BuiltResource {
    let common = CommonAttributes::without_declaration(KIND.name, id.name());
    Ok(Arc::new(SelinuxPortResource { common, rule: WantedRule::Original }))
}

impl_declared!(SelinuxPortResource, KIND.name);

impl Resource for SelinuxPortResource {
    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request()]
    }

    fn wanted(&self) -> PlainValue {
        self.rule.to_value()
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let PortFact::Present { rule: found, sshd: sshd_loses_port } = facts.require(self, &self.request())? else {
            return Ok(Vec::new());
        };
        // `effective` is the type that all rules together give the port. If that is right, it needs no rule of its own.
        if self.rule.accepts(&found, &found.effective) {
            return Ok(Vec::new());
        }
        let Some(change) = compare_rule(self, &self.rule, &found, facts, effects)? else { return Ok(Vec::new()) };

        // sshd would fail only at its next start. If the plan changes sshd's settings first, the operation checks this itself.
        let changes_sshd_first = effects.changed.iter().any(|id| id.name().starts_with("/etc/ssh/"));
        if sshd_loses_port && !changes_sshd_first {
            let problem = self.problem("sshd could not listen on this port any more");
            return Err(problem.help("remove the port from the settings of sshd first"));
        }
        // This installs `semanage` first, if the node lacks it.
        add_tools(self, change, &found, facts, effects)
    }

    fn simulate(&self, facts: &mut Facts) {
        facts.put(&self.request(), &PortFact::Present { rule: self.rule.simulate(), sshd: false });
    }
}

impl RuleSubject for SelinuxPortResource {
    fn describe(&self) -> String {
        format!("the port {}", self.name())
    }

    fn build_action(&self, type_name: &str) -> OperationAction {
        OperationAction::call("selinux_port_set", [self.name(), type_name])
    }
}

impl SelinuxPortResource {
    fn request(&self) -> FactRequest {
        FactRequest::typed::<PortFact>(KIND.name, [self.name(), self.rule.type_name()])
    }
}

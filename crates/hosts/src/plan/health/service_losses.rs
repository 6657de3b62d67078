//! Finds the services and ports that a node has lost, and weighs each loss against the plan.

use super::{
    HealthLoss, HealthReading, LossSubject, LossWeight, ServiceIntents, UnitCondition, UnitHealth, shorten_unit,
};
use std::collections::BTreeSet;
use std::net::SocketAddr;

pub(super) struct ServiceComparison<'a> {
    pub now: &'a HealthReading,
    pub intents: &'a ServiceIntents,
    /// The services behind the checks that fail.
    pub failing_services: BTreeSet<String>,
}

impl ServiceComparison<'_> {
    pub fn find_loss(&self, id: &str, earlier: &UnitHealth) -> Option<HealthLoss> {
        let unit = self.now.services.units.get(id)?;
        if earlier.is_among(&self.intents.ended) {
            return None;
        }

        let name = shorten_unit(id);
        let mut names = vec![name.to_owned(), id.to_owned()];
        let mut services = earlier.names.clone();

        let (subject, weight, text) = if unit.condition.is_available() {
            let is_closed = |address: &SocketAddr| !self.now.services.listens_on(*address);
            let closed: Vec<SocketAddr> = earlier.addresses.iter().copied().filter(is_closed).collect();
            let weight = closed.iter().map(|address| self.weigh_closed_port(*address, earlier, unit)).max()?;

            names.extend(closed.iter().map(|address| address.port().to_string()));
            (LossSubject::Ports(id.to_owned()), weight, describe_closed_ports(name, &closed, unit))
        } else {
            services.extend(unit.stops_with.intersection(&self.intents.changed).cloned());
            let weight =
                if self.is_unannounced(earlier, unit) { LossWeight::Likely } else { self.weigh_stop(earlier, unit)? };
            (LossSubject::Service(id.to_owned()), weight, format!("{name} no longer runs"))
        };
        Some(HealthLoss { subject, weight, text, names, services, problem: None, is_probe: false })
    }

    /// True for a stop that has an explanation, which the plan has not given.
    fn is_unannounced(&self, earlier: &UnitHealth, unit: &UnitHealth) -> bool {
        let intents = self.intents;
        let is_excused = self.weigh_stop(earlier, unit).is_none_or(|weight| weight == LossWeight::Harmless);
        if !intents.is_announced || !is_excused || earlier.is_among(&intents.may_stop) {
            return false;
        }

        // A plan cannot read the units that a package brings or takes, and does not know what starts after a reboot.
        let is_unforeseeable =
            self.is_uninstalled(earlier, unit) || !unit.conflicts.is_disjoint(&intents.changed) || intents.reboots;

        // A server also exits successfully if a command asks it to stop.
        let was_asked = !unit.stops_with.is_disjoint(&intents.ended) || earlier.is_among(&intents.named_by_commands);
        let has_finished = unit.condition == UnitCondition::Finished && (earlier.addresses.is_empty() || !was_asked);

        !is_unforeseeable && !has_finished
    }

    fn is_uninstalled(&self, earlier: &UnitHealth, unit: &UnitHealth) -> bool {
        self.intents.changes_packages && unit.file_state != earlier.file_state
    }

    /// Returns `None` if the plan says that the service stops.
    fn weigh_stop(&self, earlier: &UnitHealth, unit: &UnitHealth) -> Option<LossWeight> {
        let intents = self.intents;
        let is_changed = earlier.is_among(&intents.changed);
        if earlier.is_among(&intents.taken_over) || earlier.is_among(&intents.displaced) {
            return Some(LossWeight::Certain);
        }
        if !matches!(unit.condition, UnitCondition::Finished | UnitCondition::Stopped) {
            return Some(if is_changed || intents.reboots { LossWeight::Likely } else { LossWeight::Certain });
        }

        if self.is_uninstalled(earlier, unit) || !unit.stops_with.is_disjoint(&intents.ended) {
            return None;
        }

        let is_meant = earlier.is_among(&intents.named_by_commands)
            || earlier.is_among(&intents.may_stop)
            || !unit.conflicts.is_disjoint(&intents.changed)
            || intents.reboots && unit.file_state == "disabled";
        let has_followed = !unit.stops_with.is_disjoint(&intents.changed);
        let is_server = !earlier.addresses.is_empty();
        // A server also exits successfully if a command or a package tells it to, as `nginx -s stop` does.
        let may_be_stopped = is_server && (intents.runs_commands || intents.changes_packages || intents.reboots);
        let has_finished = unit.condition == UnitCondition::Finished && !may_be_stopped;

        Some(if is_meant {
            LossWeight::Harmless
        } else if has_followed && !has_finished || is_changed && (is_server || !has_finished) {
            LossWeight::Likely
        } else if has_finished {
            LossWeight::Harmless
        } else if intents.changes_packages || intents.reboots {
            if is_server { LossWeight::Likely } else { LossWeight::Harmless }
        } else {
            LossWeight::Certain
        })
    }

    fn weigh_closed_port(&self, closed: SocketAddr, earlier: &UnitHealth, unit: &UnitHealth) -> LossWeight {
        let intents = self.intents;
        let has_ended_job = unit.condition == UnitCondition::Idle && !earlier.is_among(&intents.changed);
        let is_reverted = earlier.is_among(&intents.reverted);
        // A file without its edit may no longer fit the rest of the node.
        let may_be_stuck = is_reverted && unit.addresses.is_empty();
        if has_ended_job || earlier.is_among(&intents.with_given_ports) && !may_be_stuck {
            return LossWeight::Harmless;
        }

        let is_touched = earlier.is_among(&intents.changed)
            || earlier.is_among(&intents.named_by_commands)
            || intents.changes_packages
            || intents.reboots;
        let is_taken_over = earlier.is_among(&intents.taken_over);

        // The program below a supervisor may also end for reasons of its own, so its loss is never certain.
        let is_of_child = earlier.child_addresses.contains(&closed);
        if is_of_child && !is_touched && !intents.runs_commands {
            return LossWeight::Harmless;
        }
        // An instance restarts with the service that it is a part of.
        let has_followed =
            !unit.stops_with.is_disjoint(&intents.changed) && unit.stops_with.is_disjoint(&intents.taken_over);
        if !is_of_child && (!is_touched && !has_followed || is_taken_over && !earlier.is_among(&intents.only_edited)) {
            return LossWeight::Certain;
        }

        // The data asks for it if it moves the port to a number that it names, or deletes one of several ports.
        let opened: Vec<&SocketAddr> = unit.addresses.difference(&earlier.addresses).collect();
        let is_replacement = |address: &&SocketAddr| {
            let is_as_reachable = closed.ip().is_loopback() || !address.ip().is_loopback();
            is_as_reachable && (address.port() == closed.port() || self.now.ports_in_data.contains(&address.port()))
        };

        // A service without any port is more often stuck than retired.
        let is_retired =
            intents.retired_ports.contains(&closed.port()) && !self.now.ports_in_data.contains(&closed.port());
        let is_deleted = intents.deleted_ports.contains(&closed.port())
            && opened.is_empty()
            && (is_retired || !unit.addresses.is_empty());

        // Without the edit that has moved it, a port has a number that the data need not name.
        let has_moved_back = is_reverted && intents.deleted_ports.contains(&closed.port()) && !opened.is_empty();

        let is_asked_for = is_deleted || has_moved_back || opened.iter().any(is_replacement);
        if is_asked_for && !earlier.is_among(&self.failing_services) {
            LossWeight::Harmless
        } else if (is_taken_over || !is_touched) && !is_of_child {
            LossWeight::Certain
        } else {
            LossWeight::Likely
        }
    }
}

fn describe_closed_ports(name: &str, closed: &[SocketAddr], unit: &UnitHealth) -> String {
    let addresses: Vec<String> = closed.iter().map(SocketAddr::to_string).collect();
    let text = format!("{name} no longer listens on {}", addresses.join(", "));

    let is_narrowed = |address: &&SocketAddr| {
        let was_public = |earlier: &SocketAddr| earlier.port() == address.port() && !earlier.ip().is_loopback();
        address.ip().is_loopback() && closed.iter().any(was_public)
    };
    match unit.addresses.iter().find(is_narrowed) {
        Some(address) => format!("{text}, and {address} cannot be reached from outside"),
        None => text,
    }
}

#[cfg(test)]
mod tests {
    use super::LossWeight::{Certain, Harmless, Likely};
    use super::*;
    use crate::plan::health::{Announcement, HealthChecks};
    use crate::plan::{NodePlan, Operation, Takeover};
    use crate::resource::{ActionCode, OperationAction, ResourceChange, ServiceSettings, ServiceStep, TextDiff};

    const UNIT: &str = "Id=web.service\nNames=web.service www.service\nUnitFileState=enabled\nPartOf=all.service\n";
    const UP: &str = "ActiveState=active\nSubState=running\n\n";
    const FINISHED: &str = "ActiveState=inactive\nResult=success\n\n";
    const STOPPED: &str = "ActiveState=inactive\nResult=success\n\nStopJob=web.service\n";
    const CRASHED: &str = "ActiveState=failed\nResult=signal\n\n";

    fn plan_with(id: &str, action: OperationAction) -> NodePlan {
        let change = ResourceChange { action, ..ResourceChange::default() };
        let operations = vec![Operation { resources: vec![id.into()], change, ..Operation::default() }];
        NodePlan { operations, ..NodePlan::default() }
    }

    fn plan_step(name: &str, step: ServiceStep) -> NodePlan {
        let action = ActionCode::Service { unit: format!("{name}.service"), steps: vec![step] };
        plan_with(&format!("service {name}"), action.into())
    }

    fn listen_on(addresses: &str) -> String {
        let lines = addresses.split_whitespace().map(|address| format!("Listener={address} 7 web.service\n"));
        UP.to_owned() + &lines.collect::<String>()
    }

    /// The data names the port 0x51.
    fn compare(before: &str, after: &str, plan: &NodePlan) -> Option<LossWeight> {
        let checks = HealthChecks::default();
        let baseline = HealthReading::from_results(&[], &format!("{UNIT}{before}")).to_baseline();
        let now = HealthReading {
            ports_in_data: [0x51].into(),
            ..HealthReading::from_results(&[], &format!("{UNIT}{after}"))
        };

        let mut intents = ServiceIntents::default();
        for operation in &plan.operations {
            intents.add_attempt(operation, &checks);
            intents.add_effect(operation, plan, &checks, &baseline.services);
        }
        baseline.find_losses(&now, &checks, &intents, &[]).first().map(|loss| loss.weight)
    }

    #[test]
    fn a_loss_weighs_less_if_the_plan_may_mean_it() {
        let other = plan_with("file /etc/motd", OperationAction::default());
        let command = plan_with("command a", OperationAction::script("systemctl stop web.service"));
        let script = plan_with("command a", OperationAction::script("/opt/tidy"));
        let packages = plan_with("package web", ActionCode::PackageUpdates(Vec::new()).into());
        let restart = plan_step("www", ServiceStep::Restart);
        let mut takeover = NodePlan { takeovers: vec![Takeover::default()], ..restart.clone() };
        takeover.takeovers[0].service = "www".to_owned();
        let mut replaced = takeover.clone();
        replaced.takeovers[0].replaced_files = vec!["/etc/web.conf".to_owned()];
        let mut given = takeover.clone();
        given.takeovers[0].settings.given = vec![ServiceSettings::PORTS.to_owned()];

        for (row, (after, plan, wanted)) in [
            (listen_on("00000000:0050").as_str(), &other, None),
            (&listen_on("0200007F:0050"), &other, Some(Certain)),
            (UP, &restart, Some(Likely)),
            (UP, &takeover, Some(Certain)),
            (&listen_on("0100007F:0051"), &takeover, Some(Harmless)),
            (&listen_on("0100007F:0051"), &replaced, Some(Certain)),
            (&listen_on("0100007F:0051"), &plan_step("all", ServiceStep::Restart), Some(Harmless)),
            (&listen_on("0100007F:0052"), &plan_step("all", ServiceStep::Restart), Some(Certain)),
            (UP, &given, Some(Harmless)),
            (CRASHED, &given, Some(Certain)),
            (STOPPED, &other, Some(Certain)),
            (FINISHED, &other, Some(Harmless)),
            (FINISHED, &script, Some(Certain)),
            (STOPPED, &command, Some(Harmless)),
            (CRASHED, &command, Some(Certain)),
            (STOPPED, &plan_step("all", ServiceStep::Stop), None),
            (STOPPED, &plan_step("all", ServiceStep::Restart), Some(Likely)),
            (CRASHED, &plan_step("all", ServiceStep::Restart), Some(Certain)),
            (STOPPED, &packages, Some(Likely)),
            (&format!("UnitFileState=masked\n{STOPPED}"), &packages, None),
        ]
        .into_iter()
        .enumerate()
        {
            assert_eq!(compare(&listen_on("0100007F:0050 00000000:9C40"), after, plan), wanted, "row {row}");
        }
    }

    #[test]
    fn a_package_may_stop_only_the_worker_that_it_removes() {
        let mut plan = plan_with("package web", ActionCode::PackageUpdates(Vec::new()).into());
        assert_eq!(compare(UP, STOPPED, &plan), Some(Harmless));

        plan.announcement = Some(Announcement::default());
        assert_eq!(compare(UP, STOPPED, &plan), Some(Likely));
        assert_eq!(compare(UP, FINISHED, &plan), Some(Harmless));
        assert_eq!(compare(UP, &format!("UnitFileState=masked\n{STOPPED}"), &plan), None);
    }

    #[test]
    fn the_data_can_move_or_delete_a_port() {
        for (new_text, after, wanted) in [
            ("81 96", "00000000:0051 00000000:0060", Harmless),
            ("96", "00000000:0060", Harmless),
            ("# 80\n96", "00000000:0060", Harmless),
            ("80 96", "0100000A:0050 00000000:0060", Harmless),
            ("80 96", "00000000:0060", Likely),
            ("80 96", "0100007F:0050 00000000:0060", Likely),
            ("81 96", "0100007F:0051 00000000:0060", Likely),
            ("96", "00000000:1388 00000000:0060", Likely),
            ("", "", Likely),
        ] {
            let mut plan = plan_step("web", ServiceStep::Restart);
            let text = TextDiff { before: "80 96".into(), after: new_text.into(), ..TextDiff::default() };
            plan.operations[0].change.diff.text = Some(text);

            let before = listen_on("00000000:0050 00000000:0060");
            assert_eq!(compare(&before, &listen_on(after), &plan), Some(wanted), "{new_text}: {after}");
        }
    }
}

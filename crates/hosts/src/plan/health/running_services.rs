//! The services of a node and their ports, from `list_services` in `collector/commands/health.sh`.

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;
use suil_base::core::{CollectMap, shell};

/// From here on, Linux chooses ports by itself, and a program gets another one at each start.
const FIRST_EPHEMERAL_PORT: u16 = 32768;

/// A service that has crashed several times is in a loop until it has stayed up for this long.
const END_OF_LOOP: Duration = Duration::from_secs(60);

/// The child processes of these services are logins, jobs and containers, whose ports come and go.
const LAUNCHERS: [&str; 11] =
    ["ssh", "sshd", "dropbear", "cron", "crond", "cronie", "atd", "docker", "containerd", "libvirtd", "NetworkManager"];

#[derive(Clone, Default, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct RunningServices {
    /// By the full name of the unit.
    pub units: BTreeMap<String, UnitHealth>,
    /// All listening addresses of the node.
    #[serde(skip)]
    listeners: BTreeSet<SocketAddr>,
}

/// One unit. A baseline stores only its names, its addresses and how it is enabled. No name has a suffix.
#[derive(Clone, Default, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct UnitHealth {
    pub names: BTreeSet<String>,
    pub addresses: BTreeSet<SocketAddr>,
    /// Those of them that belong to programs which may outlive the service, as below Supervisor.
    pub(super) child_addresses: BTreeSet<SocketAddr>,
    pub(super) file_state: String,
    #[serde(skip)]
    pub condition: UnitCondition,
    #[serde(skip)]
    pub main_pid: String,
    /// How often systemd has restarted it since it was last started by hand.
    #[serde(skip)]
    pub restarts: u32,
    /// True if the last of these restarts, or the one that it waits for, follows an unsuccessful exit.
    #[serde(skip)]
    pub has_crashed: bool,
    /// True if systemd was asked to stop it. Some programs then exit with an error.
    #[serde(skip)]
    was_stopped: bool,
    /// The time since its process was started.
    #[serde(skip)]
    pub age: Duration,
    /// The servers in private networks that it is connected to.
    #[serde(skip)]
    pub peers: BTreeSet<SocketAddr>,
    /// True if the data wants it running.
    #[serde(skip)]
    is_wanted: bool,
    /// True if an earlier run has left it broken. Then one recent crash is enough for a loop.
    #[serde(skip)]
    was_broken: bool,
    /// It cannot run without these.
    #[serde(skip)]
    pub(super) requires: BTreeSet<String>,
    /// systemd stops it when one of these stops.
    #[serde(skip)]
    pub(super) stops_with: BTreeSet<String>,
    /// systemd stops it when one of these starts.
    #[serde(skip)]
    pub(super) conflicts: BTreeSet<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum UnitCondition {
    #[default]
    Running,
    /// It has no process and needs none: it has done its setup or its share of work, or a socket or a timer starts it.
    Idle,
    Starting,
    /// It has exited successfully, and systemd was not asked to stop it.
    Finished,
    Stopped,
    /// It has failed, and systemd is about to start it again.
    Restarting,
    Crashed,
}

impl UnitCondition {
    pub fn is_available(self) -> bool {
        matches!(self, UnitCondition::Running | UnitCondition::Idle)
    }
}

impl UnitHealth {
    /// Other units are started on demand, and exit when they are idle.
    pub fn is_meant_to_run(&self) -> bool {
        matches!(self.file_state.as_str(), "enabled" | "enabled-runtime" | "generated" | "disabled")
    }

    #[must_use]
    pub fn without_addresses(&self) -> UnitHealth {
        UnitHealth { addresses: BTreeSet::new(), child_addresses: BTreeSet::new(), ..self.clone() }
    }

    pub fn is_looping(&self) -> bool {
        let is_repeated = self.restarts > 1 || self.was_broken;
        self.condition == UnitCondition::Restarting || self.has_crashed && is_repeated && self.age < END_OF_LOOP
    }

    /// True if it has crashed since the `earlier` reading, or was in a loop then.
    pub(super) fn has_new_crash(&self, earlier: Option<&UnitHealth>) -> bool {
        let is_old = |earlier: &UnitHealth| earlier.main_pid == self.main_pid && !earlier.is_looping();
        self.has_crashed && !earlier.is_some_and(is_old)
    }

    pub fn is_among(&self, services: &BTreeSet<String>) -> bool {
        !self.names.is_disjoint(services)
    }
}

/// The name of a unit without its suffix, so that a service and its socket have the same name.
pub fn shorten_unit(unit: &str) -> &str {
    unit.rsplit_once('.').map_or(unit, |(name, _)| name)
}

/// Reads an address of `/proc/net/tcp`, whose groups of four bytes are in the order of a little-endian processor.
fn parse_address(text: &str) -> Option<SocketAddr> {
    let (address, port) = text.split_once(':')?;
    let groups = (0..address.len()).step_by(8).map(|at| u32::from_str_radix(address.get(at..at + 8)?, 16).ok());
    let bytes: Vec<u8> = groups.collect::<Option<Vec<u32>>>()?.into_iter().flat_map(u32::to_le_bytes).collect();

    let short = <[u8; 4]>::try_from(&bytes[..]).map(IpAddr::from);
    let address = short.or_else(|_| <[u8; 16]>::try_from(&bytes[..]).map(IpAddr::from)).ok()?;
    Some(SocketAddr::new(address.to_canonical(), u16::from_str_radix(port, 16).ok()?))
}

/// Connections to the internet come and go.
fn is_nearby_server(peer: &SocketAddr) -> bool {
    let is_private = match peer.ip() {
        IpAddr::V4(ip) => ip.is_private(),
        IpAddr::V6(ip) => ip.is_unique_local(),
    };
    peer.port() < FIRST_EPHEMERAL_PORT && (is_private || peer.ip().is_loopback())
}

struct ListeningProcess<'a> {
    address: SocketAddr,
    pid: &'a str,
    unit: &'a str,
}

/// The lines that follow the units.
#[derive(Default)]
struct NodeReport<'a> {
    processes: Vec<ListeningProcess<'a>>,
    /// Each with its unit.
    peers: Vec<(SocketAddr, &'a str)>,
    stop_jobs: BTreeSet<&'a str>,
    clean_exits: BTreeSet<&'a str>,
    ages: BTreeMap<&'a str, Duration>,
}

/// The lines of `systemctl show` for one unit.
#[derive(Default)]
struct UnitProperties<'a>(BTreeMap<&'a str, &'a str>);

impl UnitProperties<'_> {
    fn get(&self, name: &str) -> &str {
        self.0.get(name).copied().unwrap_or_default()
    }

    fn list_names(&self, properties: &[&str]) -> BTreeSet<String> {
        let units = properties.iter().flat_map(|name| self.get(name).split_whitespace());
        units.map(|unit| shorten_unit(unit).to_owned()).collect()
    }

    fn read_condition(&self, had_stop_job: bool) -> UnitCondition {
        const KILLED_BY_SIGNAL: &str = "2";

        match self.get("ActiveState") {
            "active" if self.get("SubState") != "running" => UnitCondition::Idle,
            "active" | "reloading" | "refreshing" => UnitCondition::Running,
            "activating" if self.get("SubState").starts_with("auto-restart") => {
                if self.get("Result") == "success" {
                    UnitCondition::Idle
                } else {
                    UnitCondition::Restarting
                }
            }
            "activating" | "deactivating" => UnitCondition::Starting,
            "inactive" if self.get("Result") != "success" => UnitCondition::Crashed,
            "inactive" if !self.get("TriggeredBy").is_empty() => UnitCondition::Idle,
            "inactive" if had_stop_job || self.get("ExecMainCode") == KILLED_BY_SIGNAL => UnitCondition::Stopped,
            "inactive" => UnitCondition::Finished,
            _ => UnitCondition::Crashed,
        }
    }

    fn to_health(&self, report: &NodeReport<'_>) -> UnitHealth {
        let id = self.get("Id");
        let list_addresses = |only_main: bool| -> BTreeSet<SocketAddr> {
            let own = report
                .processes
                .iter()
                .filter(|process| process.unit == id && (!only_main || process.pid == self.get("MainPID")));
            own.map(|process| process.address).filter(|address| address.port() < FIRST_EPHEMERAL_PORT).collect()
        };

        let leaves_children = self.get("KillMode") == "process";
        let addresses = list_addresses(leaves_children && LAUNCHERS.contains(&shorten_unit(id)));

        let condition = self.read_condition(report.stop_jobs.contains(id));
        let restarts = self.get("NRestarts").parse().unwrap_or(0);
        let has_exited_cleanly = condition == UnitCondition::Idle || report.clean_exits.contains(id);

        UnitHealth {
            names: self.list_names(&["Id", "Names"]),
            child_addresses: &addresses - &list_addresses(leaves_children),
            addresses,
            file_state: self.get("UnitFileState").to_owned(),
            condition,
            main_pid: self.get("MainPID").to_owned(),
            restarts,
            has_crashed: condition == UnitCondition::Restarting || restarts > 0 && !has_exited_cleanly,
            was_stopped: report.stop_jobs.contains(id),
            age: report.ages.get(id).copied().unwrap_or_default(),
            peers: report.peers.iter().filter(|(_, unit)| *unit == id).map(|(peer, _)| *peer).collect(),
            is_wanted: false,
            was_broken: false,
            requires: self.list_names(&["Requires", "BindsTo"]),
            stops_with: self.list_names(&["PartOf", "Requires", "BindsTo"]),
            conflicts: self.list_names(&["Conflicts", "ConflictedBy"]),
        }
    }
}

impl RunningServices {
    pub fn build_script<'a>(units: impl IntoIterator<Item = &'a str>) -> String {
        format!("health_services {}\n", shell::join(units))
    }

    /// Reads the output of `list_services`, and ignores lines of another form.
    pub fn parse(text: &str) -> RunningServices {
        let mut units = Vec::new();
        let mut properties = UnitProperties::default();
        let mut report = NodeReport::default();

        // An empty line ends the properties of a unit, but the shell drops it at the end of the text.
        for line in text.lines().chain([""]) {
            match line.split_once('=') {
                Some(("Listener", value)) => {
                    let mut fields = value.split(' ');
                    let [address, pid, unit] = [(); 3].map(|()| fields.next().unwrap_or_default());
                    report.processes.extend(parse_address(address).map(|address| ListeningProcess {
                        address,
                        pid,
                        unit,
                    }));
                }
                Some(("Peer", value)) => {
                    let (address, unit) = value.split_once(' ').unwrap_or_default();
                    report.peers.extend(parse_address(address).filter(is_nearby_server).map(|peer| (peer, unit)));
                }
                Some(("StopJob", unit)) => drop(report.stop_jobs.insert(unit)),
                Some(("CleanExit", unit)) => drop(report.clean_exits.insert(unit)),
                Some(("Age", value)) => {
                    let (unit, seconds) = value.split_once(' ').unwrap_or_default();
                    report
                        .ages
                        .insert(unit, Duration::try_from_secs_f64(seconds.parse().unwrap_or(0.0)).unwrap_or_default());
                }
                Some((name, value)) => drop(properties.0.insert(name, value)),
                None => units.push(std::mem::take(&mut properties)),
            }
        }

        let named = units.iter().filter(|unit| !unit.get("Id").is_empty());
        RunningServices {
            units: named.map(|unit| (unit.get("Id").to_owned(), unit.to_health(&report))).collect_map(),
            listeners: report.processes.iter().map(|process| process.address).collect(),
        }
    }

    pub(super) fn to_baseline(&self) -> RunningServices {
        let mut baseline = self.clone();
        baseline.units.retain(|id, unit| {
            id.ends_with(".service")
                && unit.condition == UnitCondition::Running
                && (unit.is_meant_to_run() || unit.is_wanted)
        });
        baseline
    }

    /// Adds these services if they run, even if they cannot be enabled, and the active units that start them on demand.
    pub fn add_running(&mut self, now: &RunningServices, services: &BTreeSet<String>) {
        for (id, unit) in now.units.iter().filter(|(_, unit)| unit.is_among(services)) {
            let is_active = match id.rsplit_once('.') {
                Some((_, "service")) => unit.condition == UnitCondition::Running,
                Some((_, "timer" | "socket" | "path")) => unit.condition.is_available(),
                _ => false,
            };
            if is_active {
                self.units.insert(id.clone(), unit.clone());
            }
        }
    }

    /// Those of these units that are down after a failure of their own.
    pub fn list_failed(&self, ids: &BTreeSet<String>) -> Vec<String> {
        let has_failed = |unit: &UnitHealth| {
            matches!(unit.condition, UnitCondition::Crashed | UnitCondition::Restarting) && !unit.was_stopped
        };
        ids.iter().filter(|id| self.units.get(*id).is_some_and(has_failed)).cloned().collect()
    }

    /// Makes these services part of a baseline, even if they cannot be enabled.
    pub fn mark_wanted(&mut self, services: &BTreeSet<String>) {
        self.units.values_mut().for_each(|unit| unit.is_wanted = unit.is_among(services));
    }

    pub fn mark_broken(&mut self, broken: &RunningServices) {
        self.units.iter_mut().for_each(|(id, unit)| unit.was_broken = broken.units.contains_key(id));
    }

    /// Adds the services that crash in a loop although the data wants them running.
    pub fn add_wanted_loops(&mut self, now: &RunningServices) {
        let looping = now.units.iter().filter(|(_, unit)| unit.is_wanted && unit.is_looping());
        self.units.extend(looping.map(|(id, unit)| (id.clone(), unit.clone())));
    }

    /// A wider address is no loss.
    pub(super) fn listens_on(&self, wanted: SocketAddr) -> bool {
        let covers = |ip: IpAddr| ip == wanted.ip() || ip.is_unspecified() && (ip.is_ipv6() || wanted.is_ipv4());
        self.listeners.iter().any(|address| address.port() == wanted.port() && covers(address.ip()))
    }

    /// The ports for other hosts that the `earlier` reading does not have.
    pub fn list_opened_ports(&self, earlier: &RunningServices) -> BTreeSet<u16> {
        let opened =
            self.listeners.iter().filter(|address| !address.ip().is_loopback() && !earlier.listens_on(**address));
        opened.map(SocketAddr::port).collect()
    }

    /// The earlier and the present ports of each service that has closed an address of `baseline`.
    pub fn list_changed_ports(&self, baseline: &RunningServices) -> BTreeSet<u16> {
        let changed = baseline
            .units
            .iter()
            .filter(|(_, earlier)| earlier.addresses.iter().any(|address| !self.listens_on(*address)));
        let units = changed.flat_map(|(id, earlier)| self.units.get(id).into_iter().chain([earlier]));
        units.flat_map(|unit| &unit.addresses).map(SocketAddr::port).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_unit_that_has_ended_by_itself_with_an_error_has_failed() {
        let ids = BTreeSet::from(["worker.service".to_owned()]);
        for (listing, has_failed) in [
            ("Id=worker.service\nActiveState=failed\n\n", true),
            ("Id=worker.service\nActiveState=activating\nSubState=auto-restart\nResult=exit-code\n\n", true),
            ("Id=worker.service\nActiveState=failed\n\nStopJob=worker.service\n", false),
            ("Id=worker.service\nActiveState=inactive\nResult=success\n\n", false),
            ("Id=worker.service\nActiveState=active\nSubState=running\n\n", false),
            ("Id=other.service\nActiveState=failed\n\n", false),
        ] {
            assert_eq!(!RunningServices::parse(listing).list_failed(&ids).is_empty(), has_failed, "{listing}");
        }
    }
}

//! The services of a node and their ports, from `list_services` in `collector/commands/health.sh`.

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use suil_base::core::shell;

/// From here on, Linux chooses ports by itself, and a program gets another one at each start.
const FIRST_EPHEMERAL_PORT: u16 = 32768;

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
    /// It has no process and needs none: it has done its setup, or a socket or a timer starts it.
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

struct ListeningProcess<'a> {
    address: SocketAddr,
    pid: &'a str,
    unit: &'a str,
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
            "activating" if self.get("SubState").starts_with("auto-restart") => UnitCondition::Restarting,
            "activating" | "deactivating" => UnitCondition::Starting,
            "inactive" if self.get("Result") != "success" => UnitCondition::Crashed,
            "inactive" if !self.get("TriggeredBy").is_empty() => UnitCondition::Idle,
            "inactive" if had_stop_job || self.get("ExecMainCode") == KILLED_BY_SIGNAL => UnitCondition::Stopped,
            "inactive" => UnitCondition::Finished,
            _ => UnitCondition::Crashed,
        }
    }

    fn to_health(&self, processes: &[ListeningProcess<'_>], stop_jobs: &BTreeSet<&str>) -> UnitHealth {
        let id = self.get("Id");
        let list_addresses = |only_main: bool| -> BTreeSet<SocketAddr> {
            let own = processes
                .iter()
                .filter(|process| process.unit == id && (!only_main || process.pid == self.get("MainPID")));
            own.map(|process| process.address).filter(|address| address.port() < FIRST_EPHEMERAL_PORT).collect()
        };

        let leaves_children = self.get("KillMode") == "process";
        let addresses = list_addresses(leaves_children && LAUNCHERS.contains(&shorten_unit(id)));
        UnitHealth {
            names: self.list_names(&["Id", "Names"]),
            child_addresses: &addresses - &list_addresses(leaves_children),
            addresses,
            file_state: self.get("UnitFileState").to_owned(),
            condition: self.read_condition(stop_jobs.contains(self.get("Id"))),
            main_pid: self.get("MainPID").to_owned(),
            restarts: self.get("NRestarts").parse().unwrap_or(0),
            stops_with: self.list_names(&["PartOf", "Requires", "BindsTo"]),
            conflicts: self.list_names(&["Conflicts", "ConflictedBy"]),
        }
    }
}

impl RunningServices {
    pub(super) fn build_script<'a>(units: impl IntoIterator<Item = &'a str>) -> String {
        format!("list_services {}\n", shell::join(units))
    }

    /// Ignores lines of another form.
    pub(super) fn parse(text: &str) -> RunningServices {
        let mut units = Vec::new();
        let mut properties = UnitProperties::default();
        let mut processes = Vec::new();
        let mut stop_jobs = BTreeSet::new();

        for line in text.lines() {
            match line.split_once('=') {
                Some(("Listener", value)) => {
                    let mut fields = value.split(' ');
                    let [address, pid, unit] = [(); 3].map(|()| fields.next().unwrap_or_default());
                    processes.extend(parse_address(address).map(|address| ListeningProcess { address, pid, unit }));
                }
                Some(("StopJob", unit)) => drop(stop_jobs.insert(unit)),
                Some((name, value)) => drop(properties.0.insert(name, value)),
                None => units.push(std::mem::take(&mut properties)),
            }
        }

        let named = units.iter().filter(|unit| !unit.get("Id").is_empty());
        RunningServices {
            units: named.map(|unit| (unit.get("Id").to_owned(), unit.to_health(&processes, &stop_jobs))).collect(),
            listeners: processes.iter().map(|process| process.address).collect(),
        }
    }

    pub(super) fn to_baseline(&self) -> RunningServices {
        let mut baseline = self.clone();
        baseline.units.retain(|id, unit| {
            id.ends_with(".service") && unit.condition == UnitCondition::Running && unit.is_meant_to_run()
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

    /// A wider address is no loss.
    pub(super) fn listens_on(&self, wanted: SocketAddr) -> bool {
        let covers = |ip: IpAddr| ip == wanted.ip() || ip.is_unspecified() && (ip.is_ipv6() || wanted.is_ipv4());
        self.listeners.iter().any(|address| address.port() == wanted.port() && covers(address.ip()))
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

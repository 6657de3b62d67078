//! Measures how long an apply takes that has nothing to do, in the same run as what it is compared with:
//!
//! - cold: as many parallel `ssh node true`, each with a login of its own;
//! - warm, over kept connections: a shell script that checks the same resources.
//!
//! Also measures how long suil takes to start, and counts the channels that it opens on a node.
//!
//! `fleet up 20`, then `FLEET_DIR=… cargo bench --bench noop`, or `-- 10` for fewer nodes. On nodes without systemd
//! (`fleet up 40 --light`), no service is checked. Both sides use the same user and key.
//!
//! With `-- against=PROGRAM`, it compares this build with another suil instead.
#![allow(clippy::print_stdout, clippy::disallowed_methods, reason = "a benchmark measures, starts and prints")]

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};
use suil_base::core::OrderBy;

const OWN: &str = env!("CARGO_BIN_EXE_suil");
const ROUNDS: usize = 7;
/// The number of nodes whose sshd logs every channel.
const WATCHED: usize = 3;

const MAIN: &str = r#"
def resources(config):
    conf = file("/etc/noop/conf", content = "of %s\n" % config.suil.node, mode = "0640")
    return [
        package("openssh-server"),
        directory("/etc/noop"),
        conf,
        link("/etc/noop/current", target = "conf"),
        line("/etc/environment", line = "NOOP=1", create = True),
        user("noop", home = "/home/noop", shell = "/bin/sh"),
        command("note", run = "touch /etc/noop/noted", creates = "/etc/noop/noted"),
    ]
"#;

/// The smallest script that checks the resources of [`MAIN`], without looking at what it finds.
const SCRIPT: &str = "dpkg-query -W -f '${db:Status-Status} ${Version}' openssh-server
stat -c '%F %a %u %g' /etc/noop /etc/noop/conf /etc/noop/current
sha256sum /etc/noop/conf
readlink /etc/noop/current
grep -xF NOOP=1 /etc/environment
getent passwd noop
test -e /etc/noop/noted
";

const SERVICE: &str = r#"        service("cron", running = True, enabled = True),"#;
const SERVICE_SCRIPT: &str = "systemctl show -p LoadState,ActiveState,UnitFileState cron\n";

/// A key exchange that is quicker than ssh's default, and not safe against quantum computers.
const QUICK_EXCHANGE: &str = "KexAlgorithms=curve25519-sha256";

fn main() {
    let wanted = std::env::args().filter_map(|arg| arg.parse().ok()).next().unwrap_or(20);
    if let Some(other) = std::env::args().find_map(|arg| arg.strip_prefix("against=").map(PathBuf::from)) {
        return compare_programs(wanted, &other.canonicalize().expect("the other suil"));
    }
    let starts: Vec<f64> =
        (0..20).map(|_| seconds(|| ended(&mut suil(Path::new(OWN)).arg("--version").spawn().expect("suil")))).collect();
    println!("suil --version            {:7.1} ms (median of {}; target 10)", median(&starts) * 1e3, starts.len());

    let bench = Bench::new(wanted, "noop");
    compare(&bench);
    if bench.has_systemd {
        compare(&Bench::new(wanted, "base"));
    }
}

/// Compares this build with another one, in turns. Each has its own workspace, since their stored facts may differ.
fn compare_programs(wanted: usize, other: &Path) {
    let benches = [Bench::new(wanted, "noop"), Bench { program: other.to_owned(), ..Bench::new(wanted, "noop") }];
    println!("module noop, {wanted} nodes, medians of {} rounds: this build, then {}", 3 * ROUNDS, other.display());
    for (run, time) in [("cold", "no"), ("warm", "60s")] {
        for bench in &benches {
            bench.configure(time, QUICK_EXCHANGE);
            bench.apply();
        }
        let rounds: Vec<[(f64, f64); 2]> = (0..3 * ROUNDS).map(|_| benches.each_ref().map(Bench::measured)).collect();
        let [own, others] =
            [0, 1].map(|side| median(&rounds.iter().map(|round| round[side].0).collect::<Vec<_>>()) * 1e3);
        println!("  {run}: {own:.0} ms and {others:.0} ms, {:.2} x", own / others);
    }
    benches[0].clean();
}

/// Compares suil with ssh, in turns.
fn compare(bench: &Bench) {
    bench.configure("no", "");
    bench.apply();
    let default = bench.key_exchange();
    let mut times: [Vec<f64>; 7] = Default::default();
    let mut cpu = Vec::new();
    for _ in 0..ROUNDS {
        bench.configure("no", "");
        times[0].push(bench.ssh(&["-S", "none"], "true"));
        let (time, used) = bench.measured();
        times[1].push(time);
        cpu.push(used);
        times[2].push(bench.ssh(&["-S", "none", "-o", QUICK_EXCHANGE], "true"));
        bench.configure("no", QUICK_EXCHANGE);
        times[6].push(bench.measured().0);
    }
    // The masters end by themselves after the last round.
    bench.configure("60s", "");
    bench.apply();
    bench.masters();
    let script = format!("sudo -n sh -c {}", suil_base::core::shell::quote(&bench.script()));
    for _ in 0..ROUNDS {
        times[3].push(bench.ssh(&["-S", &bench.sockets()], "true"));
        times[4].push(bench.measured().0);
        times[5].push(bench.ssh(&["-S", &bench.sockets()], &script));
    }
    let n = bench.nodes.len();
    println!("module {}, {n} nodes, medians of {ROUNDS} rounds (fastest to slowest)", bench.module);
    let names = [
        format!("cold: ssh node true, {default}"),
        format!("cold: suil apply, {default}"),
        "cold: ssh node true, curve25519".to_owned(),
        "warm: ssh node true".to_owned(),
        "warm: suil apply".to_owned(),
        "warm: ssh node SCRIPT".to_owned(),
        "cold: suil apply, curve25519".to_owned(),
    ];
    for (name, times) in names.iter().zip(&times) {
        let (least, most) = times.iter().fold((f64::MAX, 0.0), |(a, b), t| (t.min(a), t.max(b)));
        println!("  {name:52}{:7.0} ms ({:.0} to {:.0})", median(times) * 1e3, least * 1e3, most * 1e3);
    }
    let ratio = |a: usize, b: usize| median(&times[a]) / median(&times[b]);
    println!("  cold: {:.2} x ssh (target 1.15), {:.2} x if both use curve25519", ratio(1, 0), ratio(6, 2));
    let target = if bench.module == "noop" { " (target 1.3)" } else { " of the module noop" };
    println!("  warm: {:.2} x the script{target}, {:.2} x ssh", ratio(4, 5), ratio(4, 3));
    println!("  suil's own CPU: {:.1} ms a node (target 5)", median(&cpu) * 1e3 / n as f64);
    if bench.has_systemd {
        bench.channels();
    }
    bench.clean();
}

struct Bench {
    program: PathBuf,
    module: &'static str,
    workspace: tempfile::TempDir,
    fleet: PathBuf,
    /// Name and address. Each module has its own names; otherwise the resources of one would count as removed from the
    /// data of the other.
    nodes: Vec<(String, String)>,
    has_systemd: bool,
}

fn suil(program: &Path) -> Command {
    let mut suil = Command::new(program);
    suil.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped());
    suil
}

fn seconds(work: impl FnOnce()) -> f64 {
    let begun = Instant::now();
    work();
    begun.elapsed().as_secs_f64()
}

fn ended(child: &mut Child) {
    let status = child.wait().expect("an end");
    let mut words = String::new();
    if let Some(errors) = &mut child.stderr {
        let _ = std::io::Read::read_to_string(errors, &mut words);
    }
    assert!(status.success(), "{words}");
}

fn median(times: &[f64]) -> f64 {
    let mut sorted = times.to_vec();
    sorted.order_by(f64::total_cmp);
    sorted.get(sorted.len() / 2).copied().unwrap_or(f64::NAN)
}

impl Bench {
    fn new(wanted: usize, module: &'static str) -> Bench {
        let fleet = std::env::var_os("FLEET_DIR").map_or_else(|| PathBuf::from("/var/tmp/fleet"), PathBuf::from);
        let config = fs::read_to_string(fleet.join("ssh_config")).expect("a fleet is up");
        let mut nodes = Vec::new();
        let mut name = None;
        for line in config.lines() {
            match line.trim().split_once(' ') {
                Some(("Host", host)) => {
                    name = Some(host.to_owned()).filter(|host| host.starts_with("debian") || host.starts_with("light"))
                }
                Some(("HostName", address)) => {
                    nodes.extend(name.take().map(|name| (format!("{module}-{name}"), address.to_owned())))
                }
                _ => {}
            }
        }
        nodes.truncate(wanted);
        assert_eq!(nodes.len(), wanted, "`fleet up {wanted}` makes the nodes");
        let mut bench = Bench {
            program: OWN.into(),
            module,
            workspace: tempfile::tempdir().expect("a folder"),
            fleet,
            nodes,
            has_systemd: false,
        };
        bench.has_systemd = bench.on(&bench.nodes[0].1, "ls -d /run/systemd/system").contains("system");
        // A container uses the clock of its host. The node allows passwords, so the data must say that they end.
        let more = if module == "base" { "time: {client: none}\nssh: {password_login: no}\n" } else { "" };
        bench.write("data/roles/web.yaml", &format!("modules: [{module}]\n{more}"));
        bench.write("modules/noop/code/config.star", "Config = schema()\n");
        let service = if bench.has_systemd { SERVICE } else { "" };
        bench.write("modules/noop/code/main.star", &MAIN.replace("    ]\n", &format!("{service}\n    ]\n")));
        for (node, address) in &bench.nodes {
            bench.write(
                &format!("data/nodes/{node}.yaml"),
                &format!("role: web\ndeployment: {{ssh_host: {address}}}\n"),
            );
        }
        bench
    }

    fn script(&self) -> String {
        format!("{SCRIPT}{}", if self.has_systemd { SERVICE_SCRIPT } else { "" })
    }

    fn write(&self, path: &str, text: &str) {
        let path = self.workspace.path().join(path);
        fs::create_dir_all(path.parent().expect("a parent")).expect("folders");
        fs::write(path, text).expect("a file");
    }

    /// Sets how long suil keeps its connections.
    fn configure(&self, time: &str, option: &str) {
        self.write(
            "data/common.yaml",
            &format!(
                "deployment:\n  ssh_user: deploy\n  ssh_key: {}\n  ssh_persist: {time}\n  ssh_options: [UserKnownHostsFile={}, {option}]\nhierarchy: [\"roles/{{role}}.yaml\", \"nodes/{{node}}.yaml\"]\n",
                self.fleet.join("key").display(),
                self.fleet.join("known_hosts").display()
            ),
        );
    }

    fn apply(&self) {
        let mut suil = suil(&self.program);
        ended(
            &mut suil
                .current_dir(self.workspace.path())
                .args(["apply", "--role", "web", "--confirm"])
                .spawn()
                .expect("suil"),
        );
    }

    /// Returns the time of an apply that does nothing, and the processor time of suil itself.
    fn measured(&self) -> (f64, f64) {
        let begun = Instant::now();
        let mut suil = suil(&self.program);
        let mut child = suil
            .current_dir(self.workspace.path())
            .args(["apply", "--role", "web", "--confirm"])
            .spawn()
            .expect("suil");
        let stat = format!("/proc/{}/stat", child.id());
        let mut ticks = 0;
        while child.try_wait().expect("a child").is_none() {
            let text = fs::read_to_string(&stat).unwrap_or_default();
            let fields: Vec<i64> =
                text.rsplit(')').next().unwrap_or_default().split_whitespace().filter_map(|w| w.parse().ok()).collect();
            // Counted after the process state, which is not a number, utime and stime are the 11th and 12th field.
            if let [user, system] = fields.get(10..12).unwrap_or_default() {
                ticks = ticks.max(user + system);
            }
            std::thread::sleep(Duration::from_millis(2));
        }
        let took = begun.elapsed().as_secs_f64();
        ended(&mut child);
        let summary = fs::read_to_string(self.workspace.path().join(".runs/latest/summary.yaml")).expect("a summary");
        assert_eq!(summary.matches("outcome: nothing to do").count(), self.nodes.len(), "{summary}");
        (took, ticks as f64 / 100.0)
    }

    /// Returns the time of one command on all nodes in parallel. If one of the `options` is a folder, ssh gets the path of
    /// the node's socket in it.
    fn ssh(&self, options: &[&str], command: &str) -> f64 {
        seconds(|| {
            let start = |(node, address): &(String, String)| {
                let mut ssh = self.ssh_to(address);
                for option in options {
                    match Path::new(option).is_dir() {
                        true => ssh.arg(Path::new(option).join(node)),
                        false => ssh.arg(option),
                    };
                }
                ssh.args(["node", command]).spawn().expect("ssh")
            };
            let mut children: Vec<Child> = self.nodes.iter().map(start).collect();
            children.iter_mut().for_each(ended);
        })
    }

    fn ssh_to(&self, address: &str) -> Command {
        let mut ssh = Command::new("ssh");
        let hosts = format!("UserKnownHostsFile={}", self.fleet.join("known_hosts").display());
        ssh.args([
            "-T",
            "-o",
            "BatchMode=yes",
            "-o",
            "StrictHostKeyChecking=yes",
            "-o",
            "IdentitiesOnly=yes",
            "-o",
            &hosts,
        ]);
        ssh.args(["-l", "deploy", "-i"]).arg(self.fleet.join("key"));
        // The caller adds further options and then the host `node`.
        ssh.args(["-o", &format!("HostName={address}")]);
        ssh.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped());
        ssh
    }

    /// Returns the key exchange that ssh chooses.
    fn key_exchange(&self) -> String {
        let mut ssh = self.ssh_to(&self.nodes[0].1);
        let ended = ssh.args(["-vv", "-S", "none", "node", "true"]).output().expect("ssh");
        let words = String::from_utf8_lossy(&ended.stderr).into_owned();
        let chosen = words.lines().find_map(|line| line.split_once("kex: algorithm: ")).map_or("", |(_, name)| name);
        chosen.trim().to_owned()
    }

    fn sockets(&self) -> String {
        self.workspace.path().join("s").display().to_string()
    }

    /// Opens the master connections of the script. They end by themselves.
    fn masters(&self) {
        fs::create_dir_all(self.sockets()).expect("a folder");
        for (node, address) in &self.nodes {
            let mut ssh = self.ssh_to(address);
            ssh.stderr(Stdio::null()).arg("-S").arg(Path::new(&self.sockets()).join(node));
            assert!(ssh.args(["-M", "-o", "ControlPersist=60", "node", "true"]).status().expect("ssh").success());
        }
    }

    fn on(&self, address: &str, command: &str) -> String {
        let mut ssh = self.ssh_to(address);
        let ended = ssh
            .args(["-S", "none", "node", "sudo", "-n", "sh", "-c", &format!("'{command}'")])
            .stdout(Stdio::piped())
            .output()
            .expect("ssh");
        String::from_utf8_lossy(&ended.stdout).into_owned()
    }

    /// Counts the channels of a cold and of a warm run in the log of sshd.
    fn channels(&self) {
        let watched: Vec<&(String, String)> = self.nodes.iter().take(WATCHED).collect();
        for (_, address) in &watched {
            self.on(
                address,
                "echo LogLevel VERBOSE >/etc/ssh/sshd_config.d/noop.conf; systemctl reload ssh; sleep 0.5",
            );
        }
        // Counts channels and logins since a time on the node, including those of the counting itself.
        let count = |address: &str, since: &str| {
            let command = format!(
                "j=$(journalctl -q -o cat --no-pager --since=@{since}); echo \"$j\" | grep -c \"Starting session\"; \
                 echo \"$j\" | grep -c \"Accepted publickey for deploy\""
            );
            let numbers = self.on(address, &command);
            let numbers: Vec<i64> = numbers.lines().filter_map(|line| line.parse().ok()).collect();
            (numbers.first().copied().unwrap_or(-1), numbers.get(1).copied().unwrap_or(-1))
        };
        let counted = |work: &dyn Fn()| {
            let marks: Vec<String> =
                watched.iter().map(|(_, address)| self.on(address, "sleep 1; date +%s").trim().to_owned()).collect();
            std::thread::sleep(Duration::from_secs(1));
            work();
            std::thread::sleep(Duration::from_millis(500));
            watched.iter().zip(&marks).map(|((_, address), mark)| count(address, mark)).collect::<Vec<_>>()
        };
        let idle = counted(&|| {});
        for (run, time) in [("cold", "no"), ("warm", "60s")] {
            self.configure(time, "");
            self.apply();
            let counts = counted(&|| self.apply());
            let less = counts.iter().zip(&idle).map(|(run, idle)| format!("{}/{}", run.0 - idle.0, run.1 - idle.1));
            println!(
                "  {run} run, channels/logins on {} nodes: {}",
                watched.len(),
                less.collect::<Vec<_>>().join(", ")
            );
        }
        for (_, address) in &watched {
            self.on(address, "rm -f /etc/ssh/sshd_config.d/noop.conf; systemctl reload ssh");
        }
    }

    fn clean(&self) {
        for (_, address) in &self.nodes {
            self.on(address, "rm -rf /etc/noop; userdel -r noop 2>/dev/null; sed -i /NOOP=1/d /etc/environment");
        }
    }
}

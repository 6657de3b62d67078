//! A year of a team with two clones, on real nodes. Logins and the answers of a service judge each event.

mod git_habits;
mod leavers;
mod machine_names;
mod node_changes;
mod staging;
mod upgraded_nodes;

use super::takeovers::{NODE, assert_has};
use crate::common::fleet::{FleetWorkspace, QUICK_EXCHANGE, fleet_dir, node_address, run_on_node};
use crate::common::git::{build_git_command, git};
use crate::common::processes::CommandOutput;
use serde_json::Value;
use std::fs;
use std::process::Command;
use std::sync::atomic::{AtomicU64, Ordering};

/// Serves the files that /etc/shop.d had at its start, and refuses to start if a line occurs twice.
const START_SHOP: &str = r#"mkdir /etc/shop.d /srv/shop; echo base >/etc/shop.d/0-base
printf '%s\n' '[Service]' 'ExecStartPre=/bin/sh -c "! sort /etc/shop.d/* | uniq -d | grep ."' \
    'ExecStartPre=/bin/sh -c "cat /etc/shop.d/* >/srv/shop/index.html"' \
    'ExecStart=/bin/sh -c "exec python3 -m http.server -b 127.0.0.1 -d /srv/shop 8099"' \
    'ExecStartPost=/bin/sh -c "until curl -s 127.0.0.1:8099; do sleep 0.1; done"' >/etc/systemd/system/shop.service
systemctl start shop"#;

struct Colleague {
    name: &'static str,
    workspace: FleetWorkspace,
}

struct Team {
    folder: tempfile::TempDir,
    anna: Colleague,
    ben: Colleague,
}

impl Team {
    fn start() -> Team {
        run_on_node(NODE, START_SHOP);
        let folder = tempfile::tempdir().expect("a folder");
        git(folder.path(), &["init", "-q", "--bare", "infra.git"]);
        let origin = format!("file://{}/infra.git", folder.path().display());

        let first = FleetWorkspace::new(&[]);
        first.node("web", &node_address(NODE), "  service_watch_time: 0\n");
        first.role("modules: []\n");
        first.write(".gitignore", ".runs/\nfacts/\n");
        for command in [&["init"][..], &["add", "."], &["commit", "-m", "Start"], &["push", &origin, "main"]] {
            git(first.path(), command);
        }
        Team { anna: Colleague::clone_from("anna", &origin), ben: Colleague::clone_from("ben", &origin), folder }
    }

    /// Returns the public key.
    fn generate_key(&self, comment: &str) -> String {
        let path = self.folder.path().join(comment);
        let status =
            Command::new("ssh-keygen").args(["-qt", "ed25519", "-N", "", "-C", comment, "-f"]).arg(&path).status();
        assert!(status.expect("ssh-keygen runs").success());
        fs::read_to_string(path.with_extension("pub")).expect("a key").trim().to_owned()
    }

    fn can_log_in(&self, key: &str, user: &str) -> bool {
        let hosts = format!("UserKnownHostsFile={}", fleet_dir().join("known_hosts").display());
        let mut ssh = Command::new("ssh");
        ssh.args([
            "-F",
            "/dev/null",
            "-o",
            "BatchMode=yes",
            "-o",
            "IdentitiesOnly=yes",
            "-o",
            &hosts,
            "-o",
            QUICK_EXCHANGE,
        ]);
        ssh.arg("-i").arg(self.folder.path().join(key)).args(["-l", user, &node_address(NODE), "true"]);

        let login = CommandOutput::from(ssh.output().expect("ssh runs"));
        assert!(login.status == 0 || login.stderr.contains("Permission denied"), "{}", login.stderr);
        login.status == 0
    }
}

impl Colleague {
    fn clone_from(name: &'static str, origin: &str) -> Colleague {
        let colleague = Colleague { name, workspace: FleetWorkspace::new(&[]) };
        fs::remove_dir_all(colleague.workspace.path().join("data")).expect("an empty folder");
        colleague.git(&format!("clone {origin} .; config user.name {name}; config user.email {name}@example.com"));
        colleague
    }

    /// Runs commands that `; ` separates. Each happens a minute after the one before.
    fn git(&self, commands: &str) {
        static TIME: AtomicU64 = AtomicU64::new(4_000_000_000);
        for command in commands.split("; ") {
            let time = format!("{} +0000", TIME.fetch_add(60, Ordering::Relaxed));
            let mut git = build_git_command(self.workspace.path(), &Vec::from_iter(command.split(' ')));
            git.env("GIT_AUTHOR_NAME", self.name).env("GIT_AUTHOR_EMAIL", format!("{}@example.com", self.name));
            git.env("GIT_AUTHOR_DATE", &time).env("GIT_COMMITTER_DATE", &time);
            CommandOutput::from(git.output().expect("git runs")).expect(0);
        }
    }

    fn push(&self) {
        self.git("add -A; commit -m Change; push");
    }

    /// Declares these drop-ins of the shop, as `NAME=LINE`.
    fn configure(&self, drop_ins: &str) {
        let entries = drop_ins.split(' ').filter_map(|drop_in| drop_in.split_once('='));
        let entries = entries
            .map(|(name, line)| format!("  /etc/shop.d/{name}: {{content: \"{line}\\n\", restart: [shop]}},\n\n\n"));
        self.workspace.role(&format!("modules: [files]\nfiles: {{files: {{\n{}  }}}}\n", entries.collect::<String>()));
    }

    #[track_caller]
    fn suil(&self, command: &str, exit: i32) -> CommandOutput {
        let mut suil = self.workspace.command(&Vec::from_iter(command.split_whitespace()));
        CommandOutput::from(suil.env("USER", self.name).output().expect("suil runs")).expect(exit)
    }

    #[track_caller]
    fn try_apply(&self, flags: &str, exit: i32) -> CommandOutput {
        self.suil(&format!("apply --node * --confirm {flags}"), exit)
    }

    /// Applies, and fails on any alarm. Returns the output.
    #[track_caller]
    fn apply(&self, flags: &str) -> String {
        let CommandOutput { stdout, stderr, .. } = self.try_apply(flags, 0);
        assert_eq!(stderr, "");
        assert!(!stdout.contains("newer work") && !stdout.contains("edited on"), "{stdout}");
        stdout
    }

    fn read_status(&self) -> Value {
        let status: Value = serde_json::from_str(&self.suil("status --output json", 0).stdout).expect("JSON");
        status["nodes"][0].clone()
    }
}

#[track_caller]
fn assert_shop_says(lines: &str) {
    let answer = run_on_node(NODE, "curl -s 127.0.0.1:8099").replace('\n', " ");
    assert_eq!(answer.trim(), format!("base {lines}").trim());
}

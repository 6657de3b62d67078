//! Tests two `suil infra apply` at the same time over overlapping stacks: in one tree, and on two hosts that share a
//! server.

use super::open;
use crate::common::{clock::let_time_pass, postgres_server, processes::wait_for, sandbox::Sandbox};
use std::fs;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::OnceLock;
use std::time::Duration;
use suil_terraform::store::{StackRunState, Store};

const STAND_IN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/common/stand-in.sh");
/// Both sets contain `b` and `c`, in opposite order.
const SETS: [&str; 2] = ["stacks/a,stacks/b,stacks/c", "stacks/d,stacks/c,stacks/b"];
const OWN: [&str; 2] = ["a", "d"];
const HOSTS: [&str; 2] = ["desk", "forge"];
const USERS: [&str; 2] = ["anna", "ben"];

/// The folders of both commands, which may be the same tree, and the server if there is one.
struct Site {
    trees: Vec<Sandbox>,
    url: Option<String>,
}

impl Site {
    fn of_one_tree() -> Site {
        Site { trees: vec![tree()], url: None }
    }

    fn of_two_hosts() -> Site {
        let server = postgres_server::shared_server();
        Site { trees: vec![tree(), tree()], url: Some(server.url(&server.database())) }
    }

    fn tree(&self, side: usize) -> &Sandbox {
        self.trees.get(side).unwrap_or(&self.trees[0])
    }

    fn host(&self, side: usize) -> String {
        match self.url {
            Some(_) => HOSTS[side].to_owned(),
            None => rustix::system::uname().nodename().to_string_lossy().into_owned(),
        }
    }

    fn store(&self) -> std::sync::Arc<dyn Store> {
        open(self.url.as_deref(), &self.trees[0].path())
    }

    /// Starts one of the two commands. With a server, each gets its own host name.
    fn start(&self, side: usize, arguments: &[&str]) -> Child {
        let suil = env!("CARGO_BIN_EXE_suil");
        let mut command = match self.url {
            None => Command::new(suil),
            Some(_) => {
                let mut command = Command::new("unshare");
                command.args(apart()).args(["sh", "-c", "hostname \"$0\" && exec \"$@\"", HOSTS[side], suil]);
                command
            }
        };
        let tree = self.tree(side).path();
        command.args(arguments).args(["--repo", "acme/infra"]).current_dir(&tree).env_clear();
        command.env("PATH", "/usr/bin:/bin").env("HOME", &tree).env("COLUMNS", "80").env("USER", USERS[side]);
        command.env("SUIL_TERRAFORM_BIN", STAND_IN).envs(self.url.iter().map(|url| ("SUIL_STORE", url)));
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("suil starts")
    }

    fn well(&self, side: usize, arguments: &[&str]) {
        let output = self.start(side, arguments).wait_with_output().expect("it ends");
        assert!(output.status.success(), "{output:?}");
    }

    fn applied(&self) -> Vec<String> {
        let read = |tree: &Sandbox| fs::read_to_string(tree.path().join("calls")).unwrap_or_default();
        let calls: String = self.trees.iter().map(read).collect();
        let mut found: Vec<String> =
            calls.lines().filter_map(|line| line.strip_suffix(": applied")).map(str::to_owned).collect();
        found.sort();
        found
    }

    /// Removes the results of the round before.
    fn forget(&self) {
        for tree in &self.trees {
            for name in ["calls", "go", "state/a", "state/b", "state/c", "state/d"] {
                let _ = fs::remove_file(tree.path().join(name));
            }
            // Both hosts see the states, as with a remote backend.
            for name in ["a", "b", "c", "d"] {
                tree.write(&format!("stacks/{name}/terraform.tfstate"), r#"{"serial": 2, "resources": []}"#);
            }
        }
    }
}

/// Returns a command prefix that gives a program its own host name. Root can do that directly, other users in a user
/// namespace.
fn apart() -> &'static [&'static str] {
    static WAY: OnceLock<&[&str]> = OnceLock::new();
    WAY.get_or_init(|| {
        let may = |way: &&&[&str]| {
            let tried = Command::new("unshare").args(**way).arg("true").stderr(Stdio::null()).status();
            tried.expect("unshare").success()
        };
        let ways: [&[&str]; 2] = [&["--uts"], &["--map-root-user", "--uts"]];
        ways.iter().find(may).expect("a namespace of host names may be made here")
    })
}

/// Creates four stacks. The apply of those that both sets contain waits for the test.
fn tree() -> Sandbox {
    let sandbox = Sandbox::with(&[("stackorder.yaml", "version: 1\nstacks: {backends: all}\n")]);
    for name in ["a", "b", "c", "d"] {
        sandbox.write(&format!("stacks/{name}/main.tf"), "terraform {\n  backend \"local\" {}\n}\n");
    }
    sandbox.write("stacks/c/.stackorder.yaml", "depends_on: [stacks/b]\n");
    let go: PathBuf = sandbox.path().join("go");
    sandbox.write("does/b/until", &go.display().to_string());
    sandbox
}

/// Both commands begin at the same time. One is refused while the other holds the shared stacks, and the other
/// finishes.
fn contend(site: &Site, round: usize, fresh: bool) -> usize {
    site.forget();
    if !fresh {
        (0..site.trees.len()).for_each(|side| site.well(side, &["infra", "plan", "--all"]));
    }
    let before = site.store().runs(&Default::default()).expect("read").len();
    let first = round % 2;
    let mut children: Vec<(usize, Child)> = Vec::new();
    for side in [first, 1 - first] {
        let reason = format!("round {round}");
        let mut words = vec!["infra", "apply", "--confirm", "--stacks", SETS[side], "--reason", &reason];
        words.extend(fresh.then_some("--fresh"));
        children.push((side, site.start(side, &words)));
        let_time_pass(Duration::from_millis(round as u64 * 7 % 40));
    }
    let at = wait_for("one of the commands ends", || {
        children.iter_mut().position(|(_, child)| child.try_wait().expect("its state").is_some())
    });
    let (loser, child) = children.swap_remove(at);
    let lost = child.wait_with_output().expect("its end");
    let (stdout, stderr) = (String::from_utf8_lossy(&lost.stdout), String::from_utf8_lossy(&lost.stderr));
    let (winner, child) = children.remove(0);
    let pid = child.id();
    assert_eq!(lost.status.code(), Some(3), "round {round}\n{stdout}{stderr}");
    assert!(!site.applied().contains(&OWN[loser].to_owned()), "{stdout}{stderr}");
    let locks = site.store().locks().expect("read");
    let held: Vec<&str> = locks.iter().map(|lock| lock.stack.as_str()).collect();
    let mut set: Vec<&str> = SETS[winner].split(',').collect();
    set.sort_unstable();
    assert_eq!(held, set, "the winner holds its set whole\n{stdout}{stderr}");
    let run = &locks[0].run;
    let (user, host) = (USERS[winner], site.host(winner));
    assert!(stderr.starts_with("suil: 2 stacks are locked by other runs\n"), "{stderr}");
    for stack in ["stacks/b", "stacks/c"] {
        let told = format!("note: `{stack}` is held by run `{run}`: {user}@{host}, process {pid} on {host}, since 20");
        let note = stderr.lines().find(|line| line.starts_with(&told)).unwrap_or_else(|| panic!("{told}\n{stderr}"));
        assert!(
            note.ends_with(&format!(" s ago: round {round}")) || note.ends_with(&format!("Z, now: round {round}")),
            "{note}"
        );
    }
    for tree in &site.trees {
        tree.write("go", "");
    }
    let won = child.wait_with_output().expect("its end");
    assert!(won.status.success(), "round {round}: the winner\n{won:?}");
    let mut wanted: Vec<&str> = set.iter().filter_map(|key| key.strip_prefix("stacks/")).collect();
    wanted.sort_unstable();
    assert_eq!(site.applied(), wanted, "each of its set once, and nothing else");
    let store = site.store();
    assert_eq!(store.locks().expect("read"), []);
    let runs = store.runs(&Default::default()).expect("read");
    for run in &runs[..runs.len() - before] {
        let wanted = if run.who.starts_with(user) { StackRunState::Applied } else { StackRunState::Failed };
        assert_eq!(run.state, wanted, "{run:?}");
    }
    winner
}

fn rounds(site: &Site, count: usize) {
    let winners: Vec<usize> = (0..count).map(|round| contend(site, round, round % 3 == 2)).collect();
    assert!(winners.contains(&0) && winners.contains(&1), "{winners:?}");
}

#[test]
fn of_two_applies_in_one_tree_one_wins_whole_and_the_other_is_told_who_holds_its_stacks() {
    rounds(&Site::of_one_tree(), 20);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn of_two_applies_on_two_hosts_one_wins_whole_and_the_other_is_told_who_holds_its_stacks() {
    rounds(&Site::of_two_hosts(), 20);
}

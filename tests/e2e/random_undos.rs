//! Random sequences of applies, failures, kills, edits by hand, damaged journals and undos. After each undo, the node must be as before that run.
//!
//! `SEED=N` runs one sequence.

use crate::common::fleet::{FleetWorkspace, file_exists, node_address, run_on_node, wait_for_success};
use crate::common::processes::wait_until;
use std::ops::Range;

const NODE: &str = "debian1";

/// The things that a run may declare, each in one of its forms. `@` becomes a digit.
const THINGS: [&[&str]; 13] = [
    &[
        "file('/etc/app/conf', content = 'conf @\\n')",
        "file('/etc/app/conf', content = 'conf @\\n', mode = '0600', owner = 'daemon')",
    ],
    &["directory('/etc/app/deep/er', mode = '07@0'), file('/etc/app/deep/er/@', content = '@')"],
    &["link('/etc/app/link', target = 'target-@')", "file('/etc/app/by-hand', ensure = 'absent')"],
    &["line('/etc/shared', line = 'a = @', match = '^a ='), block('/etc/shared', marker = 'app', content = '@\\n')"],
    &[
        "user('kim', shell = '/bin/sh', groups = ['adm'])",
        "user('kim', shell = '/bin/bash', comment = 'Kim @', groups = ['users'])",
    ],
    &["group('team@')", "user('old', shell = '/bin/bash', groups = ['adm'])", "user('old', ensure = 'absent')"],
    &["cron('app', command = 'true @', schedule = '@ 1 * * *')"],
    &["timer('tick', command = '/bin/true @', on_calendar = '2099-01-01')"],
    &["*listen(808@)"],
    &["service('old', running = False, enabled = False)", "*restart('@')"],
    &["command('note', run = 'touch /etc/app/note-@', creates = '/etc/app/note-@', undo = 'rm /etc/app/note-@')"],
    &[
        "directory('/etc/team', mode = '27@0')",
        "directory('/etc/team', owner = 'daemon', recursive = True)",
        "directory('/etc/team', ensure = 'absent', purge = True)",
    ],
    &["service('linked', enabled = True)"],
];

const HELPERS: &str = r#"
def listen(port):
    socket = unit("door.socket", content = "[Socket]\nListenStream=%d\n[Install]\nWantedBy=sockets.target\n" % port)
    door = unit("door.service", content = "[Service]\nExecStart=/bin/true\n")
    return [door, socket, service("door.socket", running = True, enabled = True, restart_on = [socket])]

def restart(version):
    conf = file("/etc/old", content = "cp /etc/old /run/old-has-read; exec sleep infinity # %s\n" % version)
    return [conf, service("old", running = True, enabled = True, restart_on = [conf])]
"#;

const SET_UP: &str = r#"mkdir /etc/app; echo hand >/etc/app/by-hand; printf 'a = 0\nb = 0\n' >/etc/shared; useradd -s /bin/sh old
echo 'cp /etc/old /run/old-has-read; exec sleep infinity' >/etc/old
printf '[Service]\nExecStart=/bin/sh /etc/old\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/old.service
mkdir -m 700 /etc/team; echo tool >/etc/team/tool; setcap cap_net_raw=ep /etc/team/tool; ln -s tool /etc/team/link
setfacl -m u:deploy:rwx,d:u:deploy:r /etc/team; setfattr -n user.note -v 1 /etc/team /etc/shared /etc/app/by-hand
cp /etc/systemd/system/old.service /opt/linked.service; systemctl link /opt/linked.service
systemctl enable --now old"#;

/// Tools for accounts write the files with `-` themselves, and may put a restored entry into another line. New homes stay.
const SNAPSHOT: &str = r#"cd /etc; accounts='passwd shadow group gshadow'
timeout 20 sh -c 'while systemctl is-active -q old && ! cmp -s /etc/old /run/old-has-read; do sleep 0.1; done' || echo 'old has not read its file'
find . ! -name '*-' ! -name .pwd.lock ! -name 'sub[ug]id' -printf '%p %y %m %u %g %l\n'
find . -type f ! -name '*-' ! -name .pwd.lock ! -regex '\./\(passwd\|g?shadow\|group\|sub.id\)' -exec md5sum '{}' +
awk -F: '{ n = split($NF, last, ","); $NF = ""; print FILENAME, $0; while (n) print FILENAME, $1, last[n--] }' $accounts
getfattr -RPhd -m - -e hex . | awk '/^#/ { path = $3; next } NF { print path, $0 }'
systemctl list-units --plain --no-legend --state active 'old*' 'door*' 'tick*' | cut -d ' ' -f 1
ss -Hltn | awk '{ print $4 }'"#;

/// The same choices for the same seed.
pub struct SeededChoices(pub u64);

impl SeededChoices {
    /// These seeds, or only the one in `SEED`.
    pub fn list_seeds(seeds: Range<u64>) -> impl Iterator<Item = u64> {
        let chosen = std::env::var("SEED").ok().map(|seed| seed.parse().expect("a number"));
        seeds.filter(move |seed| chosen.is_none_or(|chosen: u64| chosen == *seed))
    }

    pub fn pick(&mut self, count: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % count
    }
}

struct Sequence<'a> {
    workspace: &'a FleetWorkspace,
    choices: SeededChoices,
    /// The state before each run that has changed the node.
    snapshots: Vec<Vec<String>>,
    /// True if the newest run was undone at once. suil then asks for the id of the run to undo.
    needs_run_id: bool,
    story: String,
}

fn take_snapshot() -> Vec<String> {
    let mut lines: Vec<String> = run_on_node(NODE, SNAPSHOT).lines().map(str::to_owned).collect();
    lines.sort();
    lines
}

impl Sequence<'_> {
    /// Declares some things, with `extra` at a random place among them. Returns the consent that a user needs to apply them.
    fn declare(&mut self, extra: &str) -> &'static [&'static str] {
        let mut things = Vec::new();
        for forms in THINGS {
            if self.choices.pick(3) == 0 {
                things.push(forms[self.choices.pick(forms.len())].replace('@', &self.choices.pick(3).to_string()));
            }
        }
        let place = self.choices.pick(things.len() + 1);
        things.insert(place, extra.to_owned());
        let lists: Vec<String> =
            things.iter().map(|thing| thing.strip_prefix('*').map_or(format!("[{thing}]"), str::to_owned)).collect();
        self.story += &format!("declare {}\n", lists.join(" + "));
        self.workspace.module(
            "app",
            "Config = schema()\n",
            &format!("{HELPERS}\ndef resources(config):\n    return {}\n", lists.join(" + ")),
        );

        // Only the version of `/etc/old` that was made by hand has no comment.
        let writes_old_service = things.iter().any(|thing| thing.starts_with("*restart"));
        let is_takeover = writes_old_service && !run_on_node(NODE, "cat /etc/old").contains('#');
        if is_takeover { &["--take-over", "old"] } else { &[] }
    }

    #[track_caller]
    fn run(&mut self, command: &str, flags: &[&str], exit: i32) -> String {
        let ran = self.workspace.suil(&[&[command, "--node", NODE, "--confirm"], flags].concat());
        self.story += &format!("$ suil {command} {}\n{}{}", flags.join(" "), ran.stdout, ran.stderr);
        assert_eq!(ran.status, exit, "{}", self.story);
        ran.stdout + &ran.stderr
    }

    #[track_caller]
    fn expect_state(&self, wanted: &[String]) {
        let now = take_snapshot();
        let only = |one: &[String], other: &[String]| {
            one.iter().filter(|line| !other.contains(line)).cloned().collect::<Vec<_>>()
        };
        assert!(now == wanted, "lost: {:?}\nnew: {:?}\n{}", only(wanted, &now), only(&now, wanted), self.story);
    }

    fn change(&mut self) {
        let before = take_snapshot();
        // Each run has a change that is its own.
        let mark = format!("file('/etc/app/run', content = '{}')", self.choices.0);
        let failure = format!("{mark}, command('fail', run = 'false', unless = 'false', undo = 'true')");
        match self.choices.pick(7) {
            0 => {
                let consent = self.declare(&failure);
                self.run("apply", &[consent, &["--undo-on-failure"]].concat(), 1);
                self.needs_run_id = true;
                return self.expect_state(&before);
            }
            1 => {
                let consent = self.declare(&failure);
                self.run("apply", consent, 1);
            }
            2 => self.kill(&mark),
            choice => {
                let consent = self.declare(&mark);
                self.run("apply", &[consent, if choice == 3 { &["--prune"] } else { &[] }].concat(), 0);
            }
        }
        self.needs_run_id = false;
        self.snapshots.push(before);
    }

    fn kill(&mut self, mark: &str) {
        let wait = "touch /run/held; while [ -e /run/held ]; do sleep 0.1; done";
        let consent =
            self.declare(&format!("{mark}, command('wait', run = '{wait}', unless = 'false', undo = 'true')"));
        let mut suil = self.workspace.start(&[&["apply", "--node", NODE, "--confirm"], consent].concat());
        wait_for_success(NODE, "test -e /run/held");
        suil.kill().and_then(|()| suil.wait()).expect("suil ends");
        self.story += "killed\n";
        run_on_node(NODE, "rm /run/held");
        wait_until("the session has ended", || !file_exists(NODE, "/run/suil.lock"));
    }

    /// Damages one file of the newest journal, tries the undo, and repairs the file.
    fn refuse_damaged_journal(&mut self, forced: &[&str]) {
        let damage = ["truncate -s -1", "truncate -s 0", "rm"][self.choices.pick(3)];
        let choose = format!("awk '{{ all[NR] = $0 }} END {{ print all[{} % NR + 1] }}'", self.choices.pick(1000));
        let list = "find $(ls -d /var/lib/suil/undo/1* | tail -n 1) -type f -size +0 ! -name digests | sort";
        let file = run_on_node(
            NODE,
            &format!("file=$({list} | {choose}); cp -a $file /root/intact; {damage} $file; echo $file"),
        );
        self.story += &format!("{damage} {file}");

        let unchanged = take_snapshot();
        assert!(self.run("undo", forced, 3).contains("is damaged"), "{}", self.story);
        self.expect_state(&unchanged);
        run_on_node(NODE, &format!("mv /root/intact {file}"));
    }

    /// Tries an undo without an id, and returns the id that suil suggests instead.
    fn ask_for_run_id(&mut self) -> String {
        let refusal = self.run("undo", &[], 3);
        assert!(refusal.contains("has left nothing to undo"), "{}", self.story);

        let (_, advice) = refusal.split_once("use `suil undo ").expect("advice");
        advice.split([' ', '`']).next().expect("an id").to_owned()
    }

    fn undo(&mut self) {
        let Some(before) = self.snapshots.pop() else { return };
        let run_id = if std::mem::take(&mut self.needs_run_id) { Some(self.ask_for_run_id()) } else { None };
        let plain = Vec::from_iter(run_id.as_deref());
        let forced = [&plain[..], &["--force"]].concat();

        if self.choices.pick(5) == 0 {
            self.refuse_damaged_journal(&forced);
        }

        if self.choices.pick(4) == 0 {
            run_on_node(NODE, "echo edited >>/etc/app/run");
            let edited = take_snapshot();
            assert!(self.run("undo", &plain, 3).contains("/etc/app/run"), "{}", self.story);
            self.expect_state(&edited);
            self.run("undo", &forced, 0);
        } else {
            self.run("undo", &plain, 0);
        }
        self.expect_state(&before);
    }
}

fn run_sequences(seeds: Range<u64>) {
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.node(NODE, &node_address(NODE), "  service_watch_time: 0s\n  ssh_user: root\n");
    workspace.role("modules: [app]\n");
    run_on_node(NODE, SET_UP);
    for seed in SeededChoices::list_seeds(seeds) {
        let mut sequence = Sequence {
            workspace: &workspace,
            choices: SeededChoices(seed),
            snapshots: Vec::new(),
            needs_run_id: false,
            story: format!("SEED={seed}\n"),
        };
        sequence.change();
        for _ in 0..sequence.choices.pick(4) {
            if sequence.choices.pick(4) == 0 { sequence.undo() } else { sequence.change() }
        }
        while !sequence.snapshots.is_empty() {
            sequence.undo();
        }
        run_on_node(NODE, "rm -rf /home/kim; systemctl reset-failed");
    }
}

#[test]
#[ignore = "needs the fleet"]
fn twenty_sequences() {
    run_sequences(0..20);
}

#[test]
#[ignore = "needs the fleet"]
fn further_sequences_up_to_66() {
    run_sequences(20..66);
}

#[test]
#[ignore = "needs the fleet"]
fn further_sequences_up_to_113() {
    run_sequences(66..113);
}

#[test]
#[ignore = "needs the fleet"]
fn further_sequences_up_to_160() {
    run_sequences(113..160);
}

#[test]
#[ignore = "needs the fleet"]
fn further_sequences_up_to_206() {
    run_sequences(160..206);
}

#[test]
#[ignore = "needs the fleet"]
fn further_sequences_up_to_253() {
    run_sequences(206..253);
}

#[test]
#[ignore = "needs the fleet"]
fn further_sequences_up_to_300() {
    run_sequences(253..300);
}

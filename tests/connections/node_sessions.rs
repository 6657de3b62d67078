//! Tests sessions with this machine, with the session program under every shell that may be `/bin/sh` on a node.

use crate::common::{clock::let_time_pass_async, processes::wait_until_async};
use std::path::{Path, PathBuf};
use std::time::Duration;
use suil_base::core::PlainValue;
use suil_hosts::node::{
    AccessBackup, CollectorJob, NodeFailureReason, NodeSession, NodeTarget, PrivilegeEscalation, SessionContext,
    SessionTimeouts, Transport,
};
use suil_hosts::resource::{FactRequest, FileContent, FileUpload, OperationAction};

/// A limit that no working step reaches, even on a busy machine.
const STEP: Duration = Duration::from_secs(3600);

fn shells() -> Vec<&'static [&'static str]> {
    crate::resources::collector::posix_shells::shells().iter().map(|shell| shell.program).collect()
}

fn target(shell: &[&str]) -> NodeTarget {
    let mut target = NodeTarget::new("here");
    target.transport = Transport::Local;
    target.exec = shell.iter().map(|word| (*word).to_owned()).collect();
    target.escalation = PrivilegeEscalation::No;
    target
}

async fn open(shell: &[&str]) -> NodeSession {
    match NodeSession::open(&target(shell), &SessionContext::default()).await {
        Ok(session) => session,
        Err(failure) => panic!("{shell:?}: {failure:?}"),
    }
}

/// Runs `test` with a session under each shell.
macro_rules! under_every_shell {
    ($(#[$attribute:meta])* $name:ident, $session:ident, $shell:ident, $body:block) => {
        #[tokio::test]
        $(#[$attribute])*
        async fn $name() {
            for $shell in shells() {
                #[allow(unused_mut)]
                let mut $session = open($shell).await;
                $body
            }
        }
    };
}

async fn said(session: &mut NodeSession, script: &str) -> String {
    let outcome = session.perform("test", &OperationAction::script(script), STEP).await.expect("an outcome");
    assert_eq!(outcome.status, 0, "{}", outcome.stderr);
    outcome.stdout
}

async fn folder(session: &mut NodeSession) -> PathBuf {
    PathBuf::from(said(session, "printf %s \"$suil_folder\"").await)
}

async fn disappears(path: &Path, when: &str) {
    wait_until_async(&format!("{when}: {} disappears", path.display()), async || !path.exists()).await;
}

async fn appears(path: &Path) {
    wait_until_async(&format!("{} appears", path.display()), async || path.exists()).await;
}

under_every_shell!(an_outcome_has_both_streams_and_the_status, session, shell, {
    let action = OperationAction::script("printf 'a\\n@@END x 0\\n\\n'; echo words >&2; exit 41");
    let outcome = session.perform("test", &action, STEP).await.expect("an outcome");
    assert_eq!((outcome.status, outcome.stdout.as_str()), (41, "a\n@@END x 0\n\n"), "{shell:?}");
    assert_eq!(outcome.stderr, "words\n", "{shell:?}");
    let stopped = session.perform("test", &OperationAction::script("false; echo on"), STEP).await.expect("an outcome");
    assert_eq!((stopped.status, stopped.stdout.as_str()), (1, ""), "{shell:?}: a script stops at its first failure");
    session.close().await;
});

under_every_shell!(scripts_find_one_environment, session, shell, {
    let text = said(
        &mut session,
        "echo \"$LC_ALL $(umask) ${suil_nonce-none}\"; cat; case $PATH in */sbin*) echo sbin;; esac",
    )
    .await;
    assert_eq!(text, "C 0022 none\nsbin\n", "{shell:?}");
    session.close().await;
});

under_every_shell!(a_script_of_any_size_arrives_whole, session, shell, {
    let lines: String = (0..40_000).map(|n| format!("x=$(({n} + 1))\n")).collect();
    assert_eq!(
        said(&mut session, &format!("{lines}printf %s \"$x ünï 'q' \\\\\"")).await,
        "40000 ünï 'q' \\",
        "{shell:?}"
    );
    session.close().await;
});

under_every_shell!(uploads_arrive_byte_for_byte, session, shell, {
    let place = tempfile::tempdir().expect("folder");
    for size in [0, 1, 65_535, 65_536, 65_537, 5 * 1024 * 1024 + 17] {
        let bytes: Vec<u8> = (0..size).map(|n: usize| (n * 31 % 256) as u8 ^ (n / 256 % 256) as u8).collect();
        let path = place.path().join("it's a \"$x\"\n*name");
        let quoted = suil_base::core::shell::quote(path.to_str().expect("text"));
        let content = FileContent::Bytes(bytes.clone().into());
        let beside = Some(path.to_str().expect("text").to_owned());
        let uploads = vec![FileUpload { content: content.clone(), beside }, FileUpload { content, beside: None }];
        let script = format!("cmp \"$1\" \"$2\"; mv -- \"$1\" {quoted}; echo done");
        let outcome = session
            .perform("upload", &OperationAction { uploads, ..OperationAction::script(script) }, STEP)
            .await
            .expect("an outcome");
        assert_eq!((outcome.status, outcome.stdout.as_str()), (0, "done\n"), "{shell:?} {size}: {}", outcome.stderr);
        assert!(std::fs::read(&path).expect("the file") == bytes, "{shell:?} {size}");
        assert_eq!(std::fs::read_dir(place.path()).expect("folder").count(), 1, "{shell:?}: only the file is left");
    }
    session.close().await;
});

under_every_shell!(an_upload_that_cannot_be_stored_fails_and_the_session_goes_on, session, shell, {
    let upload = |beside: &str| FileUpload {
        content: FileContent::Bytes(vec![7; 300_000].into()),
        beside: Some(beside.to_owned()),
    };
    let action =
        OperationAction { uploads: vec![upload("/no/such/folder/file")], ..OperationAction::script("echo ran") };
    let failure = session.perform("write /no/such", &action, STEP).await.expect_err("a failure");
    assert!(failure.problem.what.contains("cannot store an upload"), "{shell:?}: {failure:?}");
    assert_eq!(said(&mut session, "echo on").await, "on\n", "{shell:?}");
    session.close().await;
});

under_every_shell!(a_script_that_goes_over_its_limit_is_ended, session, shell, {
    let script = "sleep 1000 & echo $!; echo $! >&2; sleep 1001; echo never";
    let failure =
        session.perform("wait", &OperationAction::script(script), Duration::from_secs(1)).await.expect_err("a failure");
    assert_eq!(failure.reason, NodeFailureReason::Limit, "{shell:?}");
    assert_eq!(said(&mut session, "echo on").await, "on\n", "{shell:?}");
    session.close().await;
});

/// If the shell between the session and a job is killed, the next ping must show it, and not only the job's time limit.
#[tokio::test]
async fn a_job_whose_shell_was_killed_is_missed_at_the_next_ping() {
    let limits = SessionTimeouts { ping: Duration::from_millis(200), ..SessionTimeouts::default() };
    for shell in shells() {
        let access = SessionContext { limits, ..SessionContext::default() };
        let mut session = NodeSession::open(&target(shell), &access).await.map_err(|f| f.problem).expect("a session");
        // Pings during a healthy job, and after it, change nothing.
        // On purpose: the job lasts for several pings.
        assert_eq!(said(&mut session, "sleep 0.7; echo on").await, "on\n", "{shell:?}");
        let_time_pass_async(Duration::from_millis(500)).await;
        assert_eq!(said(&mut session, "echo on").await, "on\n", "{shell:?}");
        for asked in [false, true] {
            // The file `job` names an ended job until the session has written the new number. The script then runs until
            // this test removes `hold`.
            let hold = tempfile::tempdir().expect("a folder");
            let script = &format!(
                "until read -r job _ <\"$suil_folder/job\" && [ -e \"/proc/$job/cwd\" ]; do sleep 0.05; done\n\
                 kill -9 \"$job\"; echo killed; while [ -d {} ]; do sleep 0.05; done",
                hold.path().display()
            );
            let ended = match asked {
                false => session.perform("wait", &OperationAction::script(script), STEP).await.map(drop),
                true => session.run("wait", script, STEP).await.map(drop),
            };
            let failure = ended.expect_err("a failure");
            assert_eq!(failure.reason, NodeFailureReason::Lost, "{shell:?}: {failure:?}");
            assert!(failure.problem.what.contains("was killed on the node"), "{shell:?}: {failure:?}");
            // The session runs nothing more while the job may still be running.
            assert!(session.run("more", "true", STEP).await.is_err(), "{shell:?}");
            drop(hold);
            session.close().await;
            session = NodeSession::open(&target(shell), &access).await.map_err(|f| f.problem).expect("a session");
        }
        session.close().await;
    }
}

under_every_shell!(a_killed_child_is_an_outcome, session, shell, {
    let outcome =
        session.perform("die", &OperationAction::script("kill -9 $$ & sh -c 'kill -9 $PPID'; sleep 60"), STEP).await;
    // In a subshell `$$` is the session itself, so this may end the session, which must report it.
    if let Ok(outcome) = outcome {
        assert_eq!(outcome.status, 137, "{shell:?}");
    }
});

under_every_shell!(nothing_is_left_when_the_session_ends, session, shell, {
    let first = folder(&mut session).await;
    assert!(first.exists());
    session.close().await;
    disappears(&first, &format!("{shell:?}: after close")).await;

    let mut session = open(shell).await;
    let second = folder(&mut session).await;
    let place = tempfile::tempdir().expect("folder");
    let beside = place.path().join("target").to_str().map(str::to_owned);
    let uploads = vec![FileUpload { content: FileContent::Bytes(vec![1; 9].into()), beside }];
    let pid = place.path().join("pid");
    let script = format!("echo $$ >{0}.new; mv {0}.new {0}; sleep 1000", pid.display());
    let action = OperationAction { uploads, ..OperationAction::script(script) };
    tokio::select! {
        outcome = session.perform("hang", &action, STEP) => panic!("{shell:?}: {outcome:?}"),
        () = appears(&pid) => {}
    }
    drop(session);
    disappears(&second, &format!("{shell:?}: after a cut")).await;
    std::fs::remove_file(&pid).expect("pid");
    assert_eq!(std::fs::read_dir(place.path()).expect("folder").count(), 0, "{shell:?}: staged files are gone");
});

under_every_shell!(
    #[ignore = "needs python3"]
    facts_and_collectors_come_in_one_round_trip,
    session,
    shell,
    {
        let collector = |module: &str, file: &str, text: &str| CollectorJob {
            module: module.to_owned(),
            file: file.to_owned(),
            text: text.to_owned(),
            config: PlainValue::from_json(r#"{"a": [{"b": "it's"}]}"#).expect("json"),
        };
        let facter = "from suil.sdk import Facter\nclass A(Facter):\n    def collect(self) -> dict:\n        \
                  print('noise')\n        return {'b': self.config.a[0]['b']}\n";
        let collectors = [
            collector("sh", "collector", "#!/bin/sh\ncat\n"),
            collector("python", "collector.py", "#!/usr/bin/env python3\nprint('{\"n\": 1.5}')\n"),
            collector("facter", "collector.py", facter),
            collector("broken", "collector.sh", "#!/bin/sh\necho '{}'; echo sorry >&2; exit 3\n"),
            collector("missing", "collector", "#!/no/such/interpreter\n"),
            collector("noisy", "collector", "echo warning; echo '{}'\n"),
        ];
        let requests = [FactRequest::new("path", ["/etc/passwd", "-"])];
        let survey = session.read_facts(&requests, &collectors).await.expect("a survey");
        assert!(survey.facts.known_fields(&requests[0]).is_ok(), "{shell:?}: {:?}", survey.facts);
        let got = |module: &str| survey.collected.get(module).expect("an answer").clone();
        assert_eq!(got("sh").expect("sh").get_path(&["a", "0", "b"]), Some(&PlainValue::from("it's")), "{shell:?}");
        assert_eq!(got("python").expect("python").get("n"), Some(&PlainValue::Float(1.5)), "{shell:?}");
        assert_eq!(got("facter").expect("facter").get("b"), Some(&PlainValue::from("it's")), "{shell:?}");
        assert_eq!(got("broken").expect_err("broken"), "ended with status 3: sorry", "{shell:?}");
        assert!(got("missing").expect_err("missing").contains("/no/such/interpreter"), "{shell:?}");
        assert!(got("noisy").expect_err("noisy").contains("warning"), "{shell:?}");
        session.close().await;
    }
);

#[tokio::test]
#[ignore = "needs the machine to itself"]
async fn a_collector_that_hangs_spoils_only_its_own_facts() {
    for shell in shells() {
        let access = SessionContext {
            limits: SessionTimeouts { collector: Duration::from_secs(1), ..SessionTimeouts::default() },
            ..SessionContext::default()
        };
        let collector = |module: &str, text: &str| CollectorJob {
            module: module.to_owned(),
            file: "collector".to_owned(),
            text: text.to_owned(),
            config: PlainValue::map(),
        };
        let collectors = [collector("hangs", "sleep 1000\n"), collector("works", "echo '{\"x\": 1}'\n")];
        let (session, survey) =
            NodeSession::open_with_facts(&target(shell), &access, &[], &collectors).await.expect("a session");
        let survey = survey.expect("a survey");
        assert!(survey.collected["hangs"].as_ref().expect_err("late").contains("longer than 1 s"), "{shell:?}");
        assert_eq!(
            survey.collected["works"].as_ref().map(PlainValue::to_json_line),
            Ok("{\"x\":1}".to_owned()),
            "{shell:?}"
        );
        session.close().await;
    }
}

#[tokio::test]
async fn a_large_file_is_streamed_and_arrives_verified() {
    let place = tempfile::tempdir().expect("folder");
    let source = place.path().join("source");
    let mut file = std::fs::File::create(&source).expect("file");
    for n in 0..32_u8 {
        std::io::Write::write_all(&mut file, &[n; 1_000_003]).expect("written");
    }
    let (size, sha256) =
        suil_base::core::digest::sha256_reader(std::fs::File::open(&source).expect("file")).expect("digest");
    let mut session = open(&[]).await;
    let to = place.path().join("to");
    let content = FileContent::File { path: source, size, sha256: sha256.clone() };
    let uploads = vec![FileUpload { content, beside: to.to_str().map(str::to_owned) }];
    let action = OperationAction { uploads, ..OperationAction::script(format!("mv \"$1\" {}", to.display())) };
    let outcome = session.perform("write it", &action, Duration::from_secs(120)).await.expect("an outcome");
    assert_eq!(outcome.status, 0, "{}", outcome.stderr);
    let found = suil_base::core::digest::sha256_reader(std::fs::File::open(&to).expect("file")).expect("digest");
    assert_eq!(found, (size, sha256));
    session.close().await;
}

/// A shell that reads its commands from stdin in blocks must not consume the session's first bytes.
#[tokio::test]
#[ignore = "needs busybox"]
async fn any_command_that_gives_a_shell_carries_a_session() {
    for shell in [&["dash"][..], &["bash"], &["busybox", "sh"], &["sh", "-c", "echo motd; exec sh"]] {
        let mut target = target(shell);
        target.transport = Transport::Exec;
        let mut session = NodeSession::open(&target, &SessionContext::default()).await.expect("a session");
        assert_eq!(said(&mut session, "echo on").await, "on\n", "{shell:?}");
        session.close().await;
    }
}

#[tokio::test]
#[ignore = "needs the machine to itself"]
async fn a_shell_that_is_none_is_named_with_its_words() {
    let mut target = target(&["sh", "-c", "echo 'This account is currently not available.'; exit 1"]);
    target.transport = Transport::Exec;
    let failure = NodeSession::open(&target, &SessionContext::default()).await.err().expect("a failure");
    assert_eq!(failure.reason, NodeFailureReason::Shell);
    assert!(failure.problem.what.ends_with("refused: This account is currently not available."), "{failure:?}");

    target.exec = ["sh", "-c", "echo 'vendor> '; exec sleep 100"].map(str::to_owned).to_vec();
    target.connect_timeout = Duration::from_secs(1);
    let access = SessionContext {
        limits: SessionTimeouts { login: Duration::from_secs(1), ..SessionTimeouts::default() },
        ..SessionContext::default()
    };
    let failure = NodeSession::open(&target, &access).await.err().expect("a failure");
    assert_eq!(failure.reason, NodeFailureReason::Limit);
    assert!(failure.problem.notes.iter().any(|note| note.text.contains("vendor>")), "{failure:?}");
}

#[tokio::test]
async fn a_node_that_stops_answering_is_given_up_and_the_time_is_named() {
    let limits = SessionTimeouts {
        facts: Duration::from_secs(1),
        grace: Duration::from_millis(500),
        ..SessionTimeouts::default()
    };
    let access = SessionContext { limits, ..SessionContext::default() };
    let mut session = NodeSession::open(&target(&[]), &access).await.map_err(|f| f.problem).expect("a session");
    let shell = said(&mut session, "printf %s $$").await;
    let shell = rustix::process::Pid::from_raw(shell.parse().expect("a number")).expect("a process");
    rustix::process::kill_process(shell, rustix::process::Signal::STOP).expect("stopped");
    let failure = session.read_facts(&[], &[]).await.expect_err("no answer");
    assert_eq!(failure.reason, NodeFailureReason::Lost);
    let what = "node `here`: timed out after 2 s: it stopped answering in the middle of the facts";
    assert_eq!(failure.problem.what, what);
    rustix::process::kill_process(shell, rustix::process::Signal::KILL).expect("ended");
}

#[tokio::test]
async fn a_program_of_exec_ends_with_its_session() {
    let folder = tempfile::tempdir().expect("a folder");
    let pid = folder.path().join("pid");
    let mut target = target(&["sh", "-c"]);
    target.transport = Transport::Exec;
    // The program goes on after the shell that it started.
    target.exec.push(format!("echo $$ >{}; sh; exec sleep 600", pid.display()));
    let session =
        NodeSession::open(&target, &SessionContext::default()).await.map_err(|f| f.problem).expect("a session");
    drop(session);
    let pid = std::fs::read_to_string(pid).expect("a number");
    tokio::task::spawn_blocking(suil_hosts::node::wait_for_ended_programs).await.expect("an end");
    assert!(!Path::new("/proc").join(pid.trim()).exists());
}

#[tokio::test]
async fn secrets_are_covered_in_what_a_node_says() {
    let access = SessionContext::default();
    access.mask.add("s3cret-word");
    let mut session = NodeSession::open(&target(&[]), &access).await.expect("a session");
    let outcome = session.run("look", "echo s3cret-word; echo s3cret-word >&2", STEP).await.expect("an outcome");
    assert!(!outcome.stdout.contains("s3cret") && !outcome.stderr.contains("s3cret"));
    session.close().await;
}

#[tokio::test]
#[ignore = "needs root"]
async fn a_node_is_changed_by_one_session_at_a_time() {
    for shell in shells() {
        // The lock is in /run, where the sessions of other tests would count as runs.
        let run = tempfile::tempdir().expect("a folder");
        let own_run = ["unshare", "-m", "sh", "-c", "mount -n --bind \"$0\" /run && exec \"$@\""];
        check_locks(&[&own_run[..], &[run.path().to_str().expect("text")], shell].concat()).await;
    }
}

async fn check_locks(shell: &[&str]) {
    let mut session = open(shell).await;
    session.lock("anna@desk since noon: suil apply --role web").await.map_err(|f| f.problem).expect("the lock");
    session.lock("anna again").await.map_err(|f| f.problem).expect("a lock that is held is held");
    let mut other = open(shell).await;
    let failure = other.lock("ben@desk").await.expect_err("held");
    assert_eq!(
        (failure.reason, failure.problem.kind),
        (NodeFailureReason::Locked, suil_base::core::problem::ProblemKind::Refused)
    );
    assert!(failure.problem.what.contains("anna@desk since noon: suil apply --role web"), "{shell:?}: {failure:?}");
    session.close().await;
    other.lock("ben@desk").await.map_err(|f| f.problem).expect("the lock is free");
    let pid = said(&mut other, "printf %s $$").await;
    // A killed session cannot release the lock, but the next one sees that no process holds it.
    said(&mut other, &format!("kill -9 {pid}")).await;
    drop(other);
    let mut next = open(shell).await;
    next.lock("cleo@desk").await.map_err(|f| f.problem).expect("a lock that nobody holds");
    next.close().await;
    // When the disk was full, suil could not write the holder's name.
    let mut last = open(shell).await;
    said(&mut last, "suil_locus; mkdir \"$suil_place\"; : >\"$suil_place/owner\"").await;
    last.lock("dora@desk").await.map_err(|f| f.problem).expect("a lock that nobody can hold");
    // A session that read facts before another run ended learns about that run when it takes the lock.
    let mut reader = open(shell).await;
    assert!(reader.changed_by().is_some_and(|who| who == "dora@desk"), "{shell:?}");
    last.close().await;
    let mut early = open(shell).await;
    assert_eq!(early.changed_by(), None);
    early.read_facts(&[], &[]).await.map_err(|f| f.problem).expect("facts");
    // busybox compares whole seconds.
    let_time_pass_async(Duration::from_millis(1100)).await;
    assert!(reader.lock("ed@desk").await.map_err(|f| f.problem).expect("the lock is free"), "{shell:?}");
    reader.close().await;
    assert!(early.lock("flo@desk").await.map_err(|f| f.problem).expect("the lock is free"), "{shell:?}");
    early.close().await;
    // The same if it has no private folder yet.
    let survey = async || {
        let opened = NodeSession::open_with_facts(&target(shell), &SessionContext::default(), &[], &[]).await;
        opened.map_err(|f| f.problem).expect("a session").0
    };
    let mut quick = survey().await;
    let_time_pass_async(Duration::from_millis(1100)).await;
    let mut between = open(shell).await;
    between.lock("gus@desk").await.map_err(|f| f.problem).expect("the lock is free");
    between.close().await;
    assert!(quick.lock("ida@desk").await.map_err(|f| f.problem).expect("the lock is free"), "{shell:?}");
    quick.close().await;
    // Without another run, it learns nothing.
    let mut alone = survey().await;
    assert!(!alone.lock("jon@desk").await.map_err(|f| f.problem).expect("the lock is free"), "{shell:?}");
    alone.close().await;
}

/// Without its own folder below /run, the lock of a login user is in a folder where other users can create folders,
/// too.
#[tokio::test]
#[ignore = "needs root"]
async fn a_lock_that_another_user_made_counts_for_nothing() {
    for (i, shell) in shells().iter().enumerate() {
        // A user number that no account has.
        let user = (3_000_000 + 10 * std::process::id() as usize + i).to_string();
        let words = ["env", "-u", "XDG_RUNTIME_DIR", "setpriv", "--reuid", &user, "--clear-groups"];
        let shell = [&words[..], shell].concat();
        let planted = PathBuf::from(format!("/tmp/suil-{user}.lock"));
        std::fs::create_dir(&planted).expect("a folder");
        let stat = std::fs::read_to_string("/proc/self/stat").expect("stat");
        let since = stat.rsplit_once(") ").and_then(|(_, rest)| rest.split(' ').nth(19)).expect("a start");
        let owner = format!("{} {since}\nmallory\n/tmp\n", std::process::id());
        std::fs::write(planted.join("owner"), &owner).expect("a file");

        let (mut first, mut second) = (open(&shell).await, open(&shell).await);
        let held = first.holder().await.map_err(|f| f.problem).expect("an answer");
        assert_eq!(held, None, "{shell:?}: the lock of another user is none");
        first.lock("kim").await.map_err(|f| f.problem).expect("a lock");
        let refused = second.lock("lee").await.expect_err("held").problem;
        assert!(refused.what.contains("kim"), "{shell:?}: {refused:?}");
        let held = second.holder().await.map_err(|f| f.problem).expect("an answer").expect("a lock");
        assert!(held.alive && second.unlock(&held, "lee").await.map_err(|f| f.problem).expect("an answer"));
        assert_eq!(second.holder().await.map_err(|f| f.problem).expect("an answer"), None);
        assert!(planted.join("owner").exists(), "{shell:?}");

        // An older suil of the same user keeps its lock here.
        let number = user.parse().expect("a number");
        for path in [planted.join("owner"), planted.clone()] {
            std::os::unix::fs::chown(path, Some(number), None).expect("an owner");
        }
        let refused = second.lock("lee").await.expect_err("held").problem;
        assert!(refused.what.contains("mallory"), "{shell:?}: {refused:?}");
        first.close().await;
        second.close().await;
        std::fs::remove_dir_all(&planted).expect("removed");
    }
}

/// In this shell `mkdir` creates nothing, so the test need not make a real folder read-only.
#[tokio::test]
async fn a_node_with_no_place_to_write_is_told_which_were_tried() {
    let script = "read -r line; mkdir() { return 1; }; echo @@SHELL; read -r n; \
                  p=$(dd bs=$n count=1 iflag=fullblock 2>/dev/null); eval \"$p\"";
    let mut target = target(&["sh", "-c", script]);
    target.transport = Transport::Exec;
    let failure = NodeSession::open(&target, &SessionContext::default()).await.err().expect("no place");
    assert!(failure.problem.what.contains("cannot create a private folder, tried: "), "{failure:?}");
    assert!(failure.problem.what.contains("/var/lib") && failure.problem.what.contains("/tmp"), "{failure:?}");
}

under_every_shell!(what_could_cut_the_access_is_taken_back, session, shell, {
    let place = tempfile::tempdir().expect("folder");
    let path = |name: &str| place.path().join(name).to_str().expect("text").to_owned();
    let (old, new, seen) = (path("it's old"), path("new"), path("seen"));
    std::fs::write(&old, "before").expect("written");
    let change = format!(
        "echo after >{}; echo after >{}",
        suil_base::core::shell::quote(&old),
        suil_base::core::shell::quote(&new)
    );
    let again = format!("cat {} >{seen}", suil_base::core::shell::quote(&old));
    let [files, again] = [vec![old.as_str(), &new], vec![&again]].map(suil_base::core::shell::join);
    let save = format!("journal_step=1\nkeep_for_undo {files}\njournal_script late again {again}");
    let read = |path: &str| std::fs::read_to_string(path).ok();
    let guard = async |session: &mut NodeSession| {
        let keep = AccessBackup { operation: 1, ..AccessBackup::default() };
        if !session.has_journal() {
            session.open_journal("journal_open web-1", false).await;
        }
        said(session, &save).await;
        session.back_up_access(&keep).await.map_err(|f| f.problem).expect("kept");
        said(session, &change).await;
        assert_eq!((read(&old), read(&new)), (Some("after\n".into()), Some("after\n".into())), "{shell:?}");
    };
    guard(&mut session).await;
    session.prove_access().await.map_err(|f| f.problem).expect("access");
    let undone = session.roll_back(&[]).await.map_err(|f| f.problem).expect("undone");
    assert_eq!((read(&old), read(&new), undone.status), (Some("before".into()), None, 0), "{shell:?} {undone:?}");
    assert_eq!(read(&seen), Some("before".into()), "{shell:?}: what reads the file has read it again");

    guard(&mut session).await;
    session.disarm_rollback().await.map_err(|f| f.problem).expect("settled");
    session.close().await;
    assert_eq!(read(&old), Some("after\n".into()), "{shell:?}: what is proven stays");

    let mut session = open(shell).await;
    std::fs::write(&old, "before").expect("written");
    std::fs::remove_file(&new).expect("removed");
    guard(&mut session).await;
    let folder = folder(&mut session).await;
    drop(session);
    let is_undone = async || read(&new).is_none() && read(&old) == Some("before".into());
    wait_until_async(&format!("{shell:?}: a lost channel takes it back"), is_undone).await;
    // As root, the session leaves its folder with a note about this, and the first session after its end removes it.
    let is_removed = async || {
        open(shell).await.close().await;
        !folder.exists()
    };
    wait_until_async(&format!("{shell:?}: the folder is removed"), is_removed).await;
});

under_every_shell!(what_outlives_its_session_ends_as_it_would_in_it, session, shell, {
    let script = "outlive 'a title' eval 'echo out; echo err >&2; exit 3'\necho not reached\n";
    let outcome = session.perform("test", &OperationAction::script(script), STEP).await.expect("an outcome");
    assert_eq!((outcome.status, outcome.stdout.as_str(), outcome.stderr.as_str()), (3, "out\n", "err\n"), "{shell:?}");
    // The next command of the same session works normally.
    assert_eq!(said(&mut session, "outlive 'a title' printf %s 'a  b'").await, "a  b", "{shell:?}");
    session.close().await;
});

under_every_shell!(a_session_that_is_cut_off_leaves_it_at_work, session, shell, {
    let folder = tempfile::tempdir().expect("folder");
    let mark = |name: &str| folder.path().join(name);
    let script = format!(
        // It is killed at its end, so that it leaves no note: another test's session could read that.
        "outlive 'a title' eval 'touch {begun}; while [ ! -e {go} ]; do sleep 0.1; done; touch {done}; kill -KILL $$'\n",
        begun = mark("begun").display(),
        go = mark("go").display(),
        done = mark("done").display()
    );
    let private = self::folder(&mut session).await;
    let action = OperationAction::script(script);
    let begun = mark("begun");
    tokio::select! {
        outcome = session.perform("test", &action, STEP) => panic!("{shell:?}: {outcome:?}"),
        () = appears(&begun) => {}
    }
    drop(session);
    appears(&private.join("left")).await;
    std::fs::write(mark("go"), "").expect("a mark");
    appears(&mark("done")).await;
    if std::fs::metadata(&private).is_ok_and(|found| std::os::unix::fs::MetadataExt::uid(&found) != 0) {
        disappears(&private, &format!("{shell:?}")).await;
    }
});

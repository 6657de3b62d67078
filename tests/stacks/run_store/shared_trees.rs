//! Tests several trees of one repository in one store, and stores whose old layout did not distinguish them.

use super::{at, keys, open, run, stack};
use crate::common::postgres_server;
use std::fs;
use std::path::Path;
use std::sync::Arc;
use suil_terraform::store::{
    self, ChangeCounts, ChangedAddresses, DriftRow, DriftState, KnownStack, StackOutcome, StackPhase, StackRunFilter,
    StackRunMode, StackRunRow, StackState, Store, StoreLockAttempt,
};
use tempfile::TempDir;

/// A repository with two trees below its top folder, and one store for all three.
struct Trees {
    room: TempDir,
    url: String,
}

impl Trees {
    fn new(dump: Option<&str>) -> Trees {
        let room = tempfile::tempdir().expect("a folder");
        for folder in [".git", "bakery", "dairy"] {
            fs::create_dir(room.path().join(folder)).expect("a folder");
        }
        let server = postgres_server::shared_server();
        let database = server.database();
        if let Some(more) = dump {
            let dump = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/stacks/run_store/layout-1.sql");
            server.load(&database, &dump);
            server.tell(&database, more);
        }
        Trees { room, url: server.url(&database) }
    }

    /// Opens the store for the tree in a folder.
    fn open(&self, folder: &str) -> Arc<dyn Store> {
        open(Some(&self.url), &self.room.path().join(folder))
    }
}

fn known(repo: &str, key: &str, state: &str) -> KnownStack {
    KnownStack {
        id: String::new(),
        repo: repo.to_owned(),
        key: key.to_owned(),
        backend: Some("s3".to_owned()),
        state: Some(state.to_owned()),
        commit: None,
        first: at(0),
        last: at(0),
        removed: None,
    }
}

fn drift(run: &StackRunRow, key: &str) -> DriftRow {
    DriftRow {
        id: store::new_id(),
        repo: run.repo.clone(),
        stack: key.to_owned(),
        state: DriftState::Clean,
        summary: ChangeCounts::default(),
        addresses: ChangedAddresses::default(),
        error: None,
        commit: None,
        run: None,
        at: at(1),
        since: at(1),
    }
}

fn outcome(run: &StackRunRow, key: &str) -> StackOutcome {
    StackOutcome {
        details: Default::default(),
        run: run.id.clone(),
        stack: key.to_owned(),
        phase: StackPhase::Apply,
        summary: ChangeCounts::default(),
        addresses: ChangedAddresses::default(),
        digest: None,
        file: None,
        text: None,
        error: None,
        unknown: Vec::new(),
        started: at(0),
        ended: at(1),
    }
}

fn runs_of(store: &dyn Store, repo: &str) -> Vec<String> {
    let filter = StackRunFilter { repo: Some(repo.to_owned()), ..StackRunFilter::default() };
    store.runs(&filter).expect("read").into_iter().map(|run| run.id).collect()
}

#[test]
#[ignore = "needs PostgreSQL"]
fn trees_of_one_repository_have_runs_locks_and_drift_of_their_own() {
    let trees = Trees::new(None);
    let stacks = keys(&["stacks/oven"]);
    let mut begun = Vec::new();
    for folder in ["", "bakery", "dairy"] {
        let store = trees.open(folder);
        let run = run(StackRunMode::Apply);
        assert_eq!(runs_of(&*store, &run.repo), Vec::<String>::new(), "{folder}");
        assert_eq!(store.drift(&run.repo).expect("read"), [], "{folder}");
        assert_eq!(store.last_outcome(&run.repo, "stacks/oven", StackPhase::Apply).expect("read"), None, "{folder}");
        store.put_known_stacks(&run.repo, &[known(&run.repo, "stacks/oven", "s3://b/oven")], true).expect("written");
        let row = stack(&run, "stacks/oven", 0);
        store.begin(&run, std::slice::from_ref(&row)).expect("begun");
        store.put_outcome(&row, &outcome(&run, "stacks/oven")).expect("written");
        store.put_drift(&[drift(&run, "stacks/oven")]).expect("written");
        store.take_locks(&run, &stacks, "").expect("asked").or_refuse().expect("free");
        assert_eq!(store.lost_locks(&run, &stacks).expect("read"), [], "{folder}");
        begun.push((store, run));
    }
    for (store, run) in &begun {
        assert_eq!(runs_of(&**store, &run.repo), std::slice::from_ref(&run.id));
        assert_eq!(store.drift(&run.repo).expect("read").len(), 1);
        assert_eq!(store.run(&run.id).expect("read").expect("a run").repo, "acme/infra", "as before");
        let removed = store.known_stacks(&run.repo).expect("read");
        assert_eq!(removed.iter().filter(|stack| stack.removed.is_some()).count(), 0);
        let own: Vec<String> = store
            .locks()
            .expect("read")
            .into_iter()
            .filter(|lock| lock.repo == run.repo)
            .map(|lock| lock.run)
            .collect();
        assert_eq!(own, std::slice::from_ref(&run.id));
        // Another run of the same tree must be refused.
        let next = super::run(StackRunMode::Apply);
        let held = store.take_locks(&next, &stacks, "").expect("asked");
        assert!(matches!(held, StoreLockAttempt::Held(locks) if locks.len() == 1 && locks[0].run == run.id));
    }
    let mut others: Vec<String> = begun[1].0.locks().expect("read").into_iter().map(|lock| lock.repo).collect();
    others.sort();
    assert_eq!(others, ["acme/infra", "acme/infra//.", "acme/infra//dairy"]);
}

/// Writes the rows of layout 1 for `stacks/network:dev`, in the tree whose state is in `bakery`.
const OLD: &str = "UPDATE suil.stacks SET state = 's3://bakery/' || stack; \
    INSERT INTO suil.locks VALUES ('stacks', 'stacks/network:dev', '01a29acf-580a-7351-85bf-adbca8b10b05', 'ben@desk', \
    'elsewhere', 'ben', 4711, '', 1797893609509, 'an old suil'); \
    INSERT INTO suil.locks VALUES ('stacks', 'stacks/gone', '01a29acf-580a-7351-85bf-adbca8b10b05', 'ben@desk', \
    'elsewhere', 'ben', 4711, '', 1797893609509, 'an old suil')";

const KEYS: [&str; 4] = ["stacks/network:dev", "stacks/network:prod", "stacks/web:dev", "stacks/web:prod"];

fn scan(store: &dyn Store, bucket: &str) {
    let stacks = KEYS.map(|key| known("stacks", key, &format!("s3://{bucket}/{key}")));
    store.put_known_stacks("stacks", &stacks, true).expect("written");
}

/// Returns a run of the repository of the old store.
fn new_run() -> StackRunRow {
    StackRunRow { repo: "stacks".to_owned(), ..run(StackRunMode::Apply) }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn old_rows_belong_to_the_tree_whose_stack_has_the_place_of_their_state() {
    let trees = Trees::new(Some(OLD));
    let dev = keys(&["stacks/network:dev"]);
    // Another tree with the same keys is opened first. It must get no rows, and the old locks must not apply to it.
    let dairy = trees.open("dairy");
    scan(&*dairy, "dairy");
    assert_eq!(dairy.drift("stacks").expect("read"), []);
    dairy.take_locks(&new_run(), &dev, "").expect("asked").or_refuse().expect("free");

    let bakery = trees.open("bakery");
    scan(&*bakery, "bakery");
    assert_eq!(bakery.drift("stacks").expect("read").len(), 4);
    assert_eq!(runs_of(&*bakery, "stacks").len(), 2);
    assert!(bakery.last_outcome("stacks", KEYS[0], StackPhase::Apply).expect("read").is_some());
    let run = new_run();
    let held = bakery.take_locks(&run, &dev, "").expect("asked");
    assert!(matches!(held, StoreLockAttempt::Held(locks) if locks[0].reason == "an old suil"));
    assert_eq!(runs_of(&*dairy, "stacks"), Vec::<String>::new(), "they are of the other tree now");

    // A lock that belongs to no tree can still be read and removed.
    let old = bakery.locks().expect("read").into_iter().filter(|lock| lock.reason == "an old suil").collect::<Vec<_>>();
    assert_eq!(old.len(), 2);
    assert_eq!(bakery.unlock(&old, "anna", "over").expect("done").len(), 2);
    bakery.take_locks(&run, &dev, "").expect("asked").or_refuse().expect("free");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn the_only_tree_of_an_old_store_keeps_all_rows() {
    let trees = Trees::new(Some(OLD));
    let top = trees.open("");
    let before = (runs_of(&*top, "stacks"), top.drift("stacks").expect("read"));
    scan(&*top, "bakery");
    assert_eq!((before.0.len(), before.1.len()), (2, 4));
    assert_eq!((runs_of(&*top, "stacks"), top.drift("stacks").expect("read")), before);
    let held = top.take_locks(&new_run(), &keys(&["stacks/network:dev"]), "").expect("asked");
    assert!(matches!(held, StoreLockAttempt::Held(_)));
    assert!(top.last_outcome("stacks", KEYS[0], StackPhase::Apply).expect("read").is_some());
    let states: Vec<StackState> = top.stacks(&before.0[0]).expect("read").into_iter().map(|row| row.state).collect();
    assert_eq!(states.len(), 4);
}

//! Tests for PostgreSQL only: URLs, passwords, certificates and broken connections.

use super::{TestStore, keys, run, stack};
use crate::common::{
    ports::reserve_port,
    postgres_server::{PASSWORD, USER, shared_server},
    processes::wait_until,
    sandbox::Sandbox,
};
use std::fs;
use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::os::unix::fs::PermissionsExt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use suil_base::core::{Problem, problem::ProblemKind};
use suil_terraform::store::{self, StackRunMode, StoreLockAttempt, StoreServer};

fn fails(url: &str) -> Problem {
    let problem = store::open(Some(&StoreServer::new(url)), "/nowhere".as_ref())
        .err()
        .unwrap_or_else(|| panic!("{url} is opened"));
    assert!(!format!("{problem:?}").contains("sesame"), "{problem:?}");
    problem
}

fn name(sandbox: &TestStore) -> String {
    sandbox.url().and_then(|url| url.rsplit_once('/')).expect("a URL").1.to_owned()
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_password_is_never_shown() {
    let port = shared_server().port;
    let place = format!("postgres://127.0.0.1:{port}/postgres");
    let problem = fails(&format!("postgres://{USER}:sesame-wrong@127.0.0.1:{port}/postgres"));
    let wanted = format!("cannot reach the store `{place}`: password authentication failed for user \"{USER}\"");
    assert_eq!(problem.what, wanted);
    let problem = fails(&format!("postgres://{USER}:sesame@127.0.0.1:{port}/none?sslmode=disable"));
    assert!(
        problem.what.ends_with("database \"none\" does not exist") || problem.what.contains("password"),
        "{problem:?}"
    );
    let problem = fails(&format!("postgres://{USER}@127.0.0.1:{port}/postgres"));
    assert!(problem.what.contains("password missing"), "{problem:?}");
    let free = reserve_port();
    let problem = fails(&format!("postgres://{USER}:sesame@127.0.0.1:{free}/infra"));
    assert_eq!(
        problem.what,
        format!(
            "cannot reach the store `postgres://127.0.0.1:{free}/infra`: error connecting to server: Connection refused"
        )
    );
    assert_eq!(fails("mysql://anna:sesame@db/infra").kind, ProblemKind::Usage);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn the_password_may_stand_in_the_environment_or_in_a_file_and_is_never_shown() {
    let server = shared_server();
    let database = server.database();
    let place = format!("127.0.0.1:{}", server.port);
    let sandbox = Sandbox::with(&[("stackorder.yaml", "version: 1\n"), (".pgpass", "")]);
    let sandbox = sandbox.set("SUIL_STORE", "postgres://");
    let (host, port) = place.split_once(':').expect("a port");
    let sandbox = sandbox.set("PGHOST", host).set("PGPORT", port).set("PGUSER", USER).set("PGDATABASE", &database);
    let file = sandbox.path().join("passwords");
    let write = |text: &str, mode: u32| {
        fs::write(&file, text).expect("written");
        fs::set_permissions(&file, fs::Permissions::from_mode(mode)).expect("a mode");
    };
    let path = file.display().to_string();
    let run = |variables: &[(&str, &str)]| {
        let left = sandbox.run_in("", variables, &["infra", "runs"]);
        let said = format!("{}{}", left.stdout, left.stderr);
        assert!(!said.contains("sesame"), "{said}");
        (left.status, said)
    };
    let well = (0, "no runs\n".to_owned());
    assert_eq!(run(&[("PGPASSWORD", PASSWORD)]), well);
    write(&format!("# {place}:*:*:sesame\n{place}:other:*:sesame\n{place}:{database}:{USER}:{PASSWORD}\n"), 0o600);
    assert_eq!(run(&[("PGPASSFILE", &path)]), well);
    assert_eq!(run(&[("PGPASSFILE", "/nowhere"), ("PGPASSWORD", PASSWORD)]), well);
    fs::rename(&file, sandbox.path().with_file_name("home").join(".pgpass")).expect("moved");
    assert_eq!(run(&[]), well, "that of the home folder");
    let home = sandbox.path().with_file_name("home").join(".pgpass").display().to_string();
    assert_eq!(run(&[("SUIL_STORE", &format!("postgres:///?passfile={home}")), ("HOME", "/nowhere")]), well);
    fs::remove_file(sandbox.path().with_file_name("home").join(".pgpass")).expect("gone");

    let reach = format!("suil: cannot reach the store `postgres://{place}/{database}`: ");
    let wrong = format!("{reach}password authentication failed for user \"{USER}\"\n");
    let missing = format!("{reach}invalid configuration: password missing\n");
    let see = "help: check SUIL_STORE\n";
    let write_it = "help: set the password in SUIL_STORE, in PGPASSWORD, or in ~/.pgpass (mode 0600)\n";
    let of = |(status, said): (i32, String)| (status, said.replace("[SANDBOX]/work/passwords", "FILE"));
    let found = run(&[("PGPASSWORD", "sesame-wrong")]);
    assert_eq!(found, (1, format!("{wrong}note: the password is from PGPASSWORD\n{see}")));
    write("*:*:*:*:sesame-wrong\n", 0o600);
    let found = of(run(&[("PGPASSFILE", &path)]));
    assert_eq!(found, (1, format!("{wrong}note: the password is from `FILE`\n{see}")));
    write(&format!("*:*:*:*:{PASSWORD}\n"), 0o640);
    let found = of(run(&[("PGPASSFILE", &path)]));
    let note = "note: the password file `FILE` was ignored: other users can read it\n";
    assert_eq!(found, (1, format!("{missing}{note}{write_it}")));
    write("other:*:*:*:sesame\n", 0o600);
    let found = of(run(&[("PGPASSFILE", &path)]));
    let note = "note: the password file `FILE` has no line for this server, database and user\n";
    assert_eq!(found, (1, format!("{missing}{note}{write_it}")));
    assert_eq!(run(&[]), (1, format!("{missing}{write_it}")));
}

/// Starts a server without TLS that asks for the password in clear text. Returns its port, and the bytes that it got
/// after that.
fn greedy_server() -> (u16, std::thread::JoinHandle<Vec<u8>>) {
    let socket = TcpListener::bind("127.0.0.1:0").expect("a port");
    let port = socket.local_addr().expect("an address").port();
    let sent = std::thread::spawn(move || {
        let (mut client, _) = socket.accept().expect("a client");
        let mut bytes = [0; 1024];
        client.read_exact(&mut bytes[..8]).expect("the request for TLS");
        client.write_all(b"N").expect("no TLS");
        assert!(client.read(&mut bytes).expect("the greeting") > 0);
        client.write_all(b"R\0\0\0\x08\0\0\0\x03").expect("the question");
        let mut answer = Vec::new();
        let _ = client.read_to_end(&mut answer);
        answer
    });
    (port, sent)
}

#[test]
fn no_password_is_sent_in_clear_text() {
    let (port, sent) = greedy_server();
    let problem = fails(&format!("postgres://{USER}:sesame@127.0.0.1:{port}/infra"));
    assert!(problem.what.contains("the password in clear text"), "{problem:?}");
    assert!(problem.help.is_some_and(|help| help.contains("scram-sha-256")));
    assert_eq!(sent.join().expect("an answer"), b"");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_server_that_the_tree_names_gets_no_password_of_the_environment() {
    let server = shared_server();
    let (database, port) = (server.database(), server.port);
    let files = [("stackorder.yaml", "version: 1\n"), ("data/common.yaml", "hierarchy: ['{role}', '{node}']\n")];
    let sandbox = Sandbox::with(&files).set("PGPASSWORD", PASSWORD).set("PGUSER", USER);
    let store = |address: &str| sandbox.write(".env", &format!("SUIL_STORE={address}\n"));
    let run = |variables: &[(&str, &str)]| sandbox.run_in("", variables, &["infra", "runs"]);
    let url = format!("postgres://{USER}@127.0.0.1:{port}/{database}");
    store(&url);
    let refused = run(&[]).expect(1).stderr;
    assert!(refused.contains("password missing") && refused.contains("the address is from `.env`"), "{refused}");
    // The address that the user gives.
    run(&[("SUIL_STORE", &url)]).expect(0);
    let passwords = sandbox.path().with_file_name("home").join(".pgpass");
    let write = |host: &str| {
        fs::write(&passwords, format!("{host}:*:*:*:{PASSWORD}\n")).expect("a file");
        fs::set_permissions(&passwords, fs::Permissions::from_mode(0o600)).expect("a mode");
    };
    write("*");
    run(&[]).expect(1);
    write("127.0.0.1");
    run(&[]).expect(0);
    // Another server under the name that the password file contains.
    store(&format!("postgres://{USER}@db.example.com:{port}/{database}?hostaddr=127.0.0.1&sslmode=require"));
    write("db.example.com");
    run(&[]).expect(1);
    // Without a host in the URL, the host of the user's environment counts.
    store("postgres://");
    let port = port.to_string();
    run(&[("PGHOST", "127.0.0.1"), ("PGPORT", &port), ("PGDATABASE", &database)]).expect(0);
}

/// The address is a host name here, so the server counts as another machine.
#[test]
#[ignore = "needs PostgreSQL"]
fn a_server_without_a_trusted_certificate_is_refused_with_what_to_write() {
    let server = shared_server();
    let url = |more: &str| {
        let address = format!("{USER}:{PASSWORD}@db.example.com:{}/{}", server.port, server.database());
        format!("postgres://{address}?hostaddr=127.0.0.1{more}")
    };
    let problem = fails(&url(""));
    assert!(problem.what.contains("certificate"), "{problem:?}");
    let help = problem.help.unwrap_or_default();
    assert!(help.contains("sslrootcert=FILE") && help.contains("sslmode=require"), "{help}");
    let written = StoreServer::new(&url("&sslmode=require"));
    store::open(Some(&written), "/nowhere".as_ref()).unwrap_or_else(|problem| panic!("{problem:?}"));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn of_several_hosts_each_has_its_own_password() {
    let server = shared_server();
    let (port, database) = (server.port, server.database());
    let free = reserve_port();
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("passwords");
    let lines = format!("127.0.0.1:{free}:*:*:sesame\nlocalhost:{port}:{database}:*:{PASSWORD}\n");
    fs::write(&file, lines).expect("written");
    fs::set_permissions(&file, fs::Permissions::from_mode(0o600)).expect("a mode");
    let url = format!("postgres://{USER}@127.0.0.1:{free},localhost:{port}/{database}?passfile={}", file.display());
    let store =
        store::open(Some(&StoreServer::new(&url)), "/nowhere".as_ref()).unwrap_or_else(|problem| panic!("{problem:?}"));
    assert_eq!(store.locks().expect("read"), []);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn certificates_are_looked_at_as_far_as_the_address_says() {
    let server = shared_server();
    let database = server.database();
    let (right, other) = (server.folder.join("ca.pem"), server.folder.join("other.pem"));
    let url = |host: &str, mode: &str, roots: Option<&std::path::Path>| {
        let roots = roots.map(|path| format!("&sslrootcert={}", path.display())).unwrap_or_default();
        format!("postgres://{USER}:{PASSWORD}@{host}:{}/{database}?sslmode={mode}{roots}", server.port)
    };
    let encrypted = "SELECT string_agg(DISTINCT CAST(ssl AS TEXT), ' ') FROM pg_stat_ssl s \
                     JOIN pg_stat_activity a ON a.pid = s.pid WHERE application_name = 'suil' AND datname = current_database()";
    for (host, mode, roots, wanted) in [
        ("127.0.0.1", "disable", None, "false"),
        ("127.0.0.1", "prefer", None, "true"),
        ("127.0.0.1", "require", None, "true"),
        ("127.0.0.1", "require", Some(&right), "true"),
        ("127.0.0.1", "verify-ca", Some(&right), "true"),
        ("localhost", "verify-full", Some(&right), "true"),
        ("127.0.0.1", "require", Some(&other), "UnknownIssuer"),
        ("127.0.0.1", "verify-ca", Some(&other), "UnknownIssuer"),
        ("127.0.0.1", "verify-full", Some(&right), "certificate not valid for name"),
        ("localhost", "verify-full", Some(&other), "UnknownIssuer"),
    ] {
        let url = url(host, mode, roots.map(|path| path.as_path()));
        match store::open(Some(&StoreServer::new(&url)), "/nowhere".as_ref()) {
            Ok(store) => {
                store.locks().expect("read");
                assert_eq!(server.tell(&database, encrypted), wanted, "{host} {mode}");
                drop(store);
                wait_until("the client is gone", || server.tell(&database, encrypted).is_empty());
            }
            Err(problem) => assert!(problem.what.contains(wanted), "{host} {mode}: {problem:?}"),
        }
    }
    let problem = fails(&url("127.0.0.1", "verify-ca", Some(&server.folder.join("password"))));
    assert!(problem.what.ends_with("it contains none"), "{problem:?}");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_socket_is_a_host_as_well() {
    let server = shared_server();
    let folder = server.folder.display();
    let url =
        format!("postgres:///{}?host={folder}&port={}&user={USER}&password={PASSWORD}", server.database(), server.port);
    let store =
        store::open(Some(&StoreServer::new(&url)), "/nowhere".as_ref()).unwrap_or_else(|problem| panic!("{problem:?}"));
    assert_eq!(store.locks().expect("read"), []);
    assert!(store.place().starts_with("postgres:///room_") && store.place().ends_with(&format!("?host={folder}")));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn tables_of_a_newer_suil_are_refused() {
    let sandbox = TestStore::postgres();
    drop(sandbox.open());
    shared_server().tell(&name(&sandbox), "UPDATE suil.layout SET version = 99");
    let problem = fails(sandbox.url().expect("a URL"));
    assert_eq!(problem.kind, ProblemKind::Refused);
    assert!(problem.what.ends_with("was created by a newer suil"), "{problem:?}");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_user_without_rights_is_told_what_is_needed() {
    let server = shared_server();
    let database = server.database();
    server.tell(&database, "CREATE ROLE guest LOGIN PASSWORD 'sesame'; REVOKE CREATE ON DATABASE postgres FROM PUBLIC");
    let url = format!("postgres://guest:sesame@127.0.0.1:{}/{database}", server.port);
    let problem = fails(&url);
    assert!(problem.what.contains("permission denied for database"), "{problem:?}");
    assert!(
        problem.help.as_deref().is_some_and(|help| help.contains("CREATE SCHEMA suil AUTHORIZATION")),
        "{problem:?}"
    );
    server.tell(&database, "CREATE SCHEMA suil AUTHORIZATION guest");
    let store =
        store::open(Some(&StoreServer::new(&url)), "/nowhere".as_ref()).unwrap_or_else(|problem| panic!("{problem:?}"));
    assert_eq!(store.locks().expect("read"), []);
}

const END_ALL: &str = "SELECT COUNT(pg_terminate_backend(pid)) FROM pg_stat_activity \
                       WHERE datname = current_database() AND application_name = 'suil'";

#[test]
#[ignore = "needs PostgreSQL"]
fn a_connection_that_breaks_is_made_anew() {
    let sandbox = TestStore::postgres();
    let store = sandbox.open();
    let mine = run(StackRunMode::Apply);
    store.begin(&mine, &[stack(&mine, "a", 0)]).expect("begun");
    for _ in 0..3 {
        assert_eq!(shared_server().tell(&name(&sandbox), END_ALL), "1");
        assert_eq!(store.stacks(&mine.id).expect("read").len(), 1);
        assert_eq!(shared_server().tell(&name(&sandbox), END_ALL), "1");
        let taken = store.take_locks(&mine, &keys(&["a"]), "").expect("asked");
        assert!(matches!(taken, StoreLockAttempt::Taken { .. }));
    }
    assert_eq!(store.audit(Some("a"), None, 10).expect("read").len(), 1, "it was taken once");
}

/// Passes bytes between a client and the server. When the client sends the next `COMMIT`, the server gets it, but the
/// connection breaks before the client gets an answer.
struct Breaker {
    port: u16,
    armed: Arc<AtomicBool>,
    broken: Arc<AtomicU32>,
}

impl Breaker {
    fn start() -> Breaker {
        let socket = TcpListener::bind("127.0.0.1:0").expect("a port");
        let port = socket.local_addr().expect("an address").port();
        let breaker = Breaker { port, armed: Arc::new(AtomicBool::new(false)), broken: Arc::new(AtomicU32::new(0)) };
        let (armed, broken) = (breaker.armed.clone(), breaker.broken.clone());
        std::thread::spawn(move || {
            for client in socket.incoming().flatten() {
                let near = TcpStream::connect(("127.0.0.1", shared_server().port)).expect("the server");
                let (mut from, mut to) = (near.try_clone().expect("a socket"), client.try_clone().expect("a socket"));
                std::thread::spawn(move || std::io::copy(&mut from, &mut to));
                let (armed, broken) = (armed.clone(), broken.clone());
                std::thread::spawn(move || forward(client, near, &armed, &broken));
            }
        });
        breaker
    }
}

fn forward(mut client: TcpStream, mut server: TcpStream, armed: &AtomicBool, broken: &AtomicU32) {
    let mut buffer = [0; 65_536];
    while let Ok(n @ 1..) = client.read(&mut buffer) {
        let bytes = &buffer[..n];
        let ends = bytes.windows(6).any(|window| window == b"COMMIT");
        if ends && armed.swap(false, Ordering::SeqCst) {
            broken.fetch_add(1, Ordering::SeqCst);
            let _ = client.shutdown(Shutdown::Both);
            let _ = server.write_all(bytes);
            return;
        }
        if server.write_all(bytes).is_err() {
            return;
        }
    }
    let _ = server.shutdown(Shutdown::Both);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn what_nobody_knows_to_have_happened_is_done_again_only_where_that_is_the_same() {
    let breaker = Breaker::start();
    let database = shared_server().database();
    let url = format!("postgres://{USER}:{PASSWORD}@127.0.0.1:{}/{database}?sslmode=disable", breaker.port);
    let store =
        store::open(Some(&StoreServer::new(&url)), "/nowhere".as_ref()).unwrap_or_else(|problem| panic!("{problem:?}"));
    let arm = || breaker.armed.store(true, Ordering::SeqCst);
    let broken = || breaker.broken.load(Ordering::SeqCst);
    let mine = run(StackRunMode::Apply);
    arm();
    store.begin(&mine, &[stack(&mine, "a", 0)]).expect("begun");
    arm();
    store.take_locks(&mine, &keys(&["a", "b"]), "").expect("asked").or_refuse().expect("they are its own");
    arm();
    assert!(
        store
            .adopt(&mine.id, &mine.process, &suil_terraform::store::ProcessIdentity::current("ben"), "ben@desk")
            .expect("asked")
    );
    assert_eq!(broken(), 3);
    let locks = store.locks().expect("read");
    assert_eq!(locks.len(), 2);
    assert_eq!(store.audit(None, None, 100).expect("read").len(), 4, "two were taken and moved, each told once");
    arm();
    let problem = store.unlock(&locks, "anna@desk", "it hangs").expect_err("nobody knows");
    assert!(
        problem.what.starts_with("it is unknown whether the change was saved: lost the store `postgres://127.0.0.1:"),
        "{problem:?}"
    );
    assert!(problem.help.is_some_and(|help| help.contains("suil infra locks")));
    assert_eq!(store.locks().expect("read"), [], "here it did");
    assert_eq!(broken(), 4);
}

//! A PostgreSQL server for the tests. It is created in a temporary folder, and removed with the process that started
//! it.

use crate::common::ports::reserve_port;
use std::fs;
use std::io::Read;
use std::os::unix::fs::{PermissionsExt, chown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};
use suil_base::core::OrderBy;

/// The server's superuser. It has a password, so that tests can check that the password is never shown.
pub const USER: &str = "suil";
pub const PASSWORD: &str = "sesame-of-the-tests";

pub struct PostgresServer {
    pub folder: PathBuf,
    pub port: u16,
    binaries: PathBuf,
    /// The shell that ends the server reads the stdin that this holds. It closes when the process ends, for whatever
    /// reason.
    _leash: Child,
}

/// Starts the server. Ends it and removes its folder as soon as the other end of stdin is closed.
const LEASH: &str = r#"
postgres=$1 folder=$2 port=$3
"$postgres" -D "$folder/data" -k "$folder" -p "$port" -c listen_addresses=127.0.0.1 -c fsync=off \
    -c full_page_writes=off -c synchronous_commit=off -c shared_buffers=16MB -c max_connections=60 -c ssl=on \
    -c ssl_cert_file="$folder/server.pem" -c ssl_key_file="$folder/server.key" </dev/null >"$folder/log" 2>&1 &
read -r _
kill -QUIT $!
wait $!
rm -rf "$folder"
"#;

/// Returns the server of this process.
pub fn shared_server() -> &'static PostgresServer {
    static SERVER: OnceLock<PostgresServer> = OnceLock::new();
    SERVER.get_or_init(PostgresServer::start)
}

impl PostgresServer {
    pub fn start() -> PostgresServer {
        let binaries = binaries();
        let folder = tempfile::Builder::new().prefix("suil-pg-").tempdir().expect("a folder").keep();
        let owner = owner();
        if let Some((uid, gid)) = owner {
            chown(&folder, Some(uid), Some(gid)).expect("its owner");
        }
        let run = |program: &str, args: &[&str]| {
            let mut command = Command::new(program);
            command.args(args).current_dir(&folder);
            if let Some((uid, gid)) = owner {
                command.uid(uid).gid(gid);
            }
            let output = command.output().unwrap_or_else(|e| panic!("{program}: {e}"));
            assert!(output.status.success(), "{program} {args:?}: {}", String::from_utf8_lossy(&output.stderr));
        };
        fs::write(folder.join("password"), PASSWORD).expect("a password");
        fs::set_permissions(folder.join("password"), fs::Permissions::from_mode(0o644)).expect("its mode");
        let initdb = binaries.join("initdb").display().to_string();
        let auth = "--auth=scram-sha-256";
        let made = ["-D", "data", "-U", USER, "--pwfile=password", auth, "--no-sync", "-E", "UTF8", "--locale=C.UTF-8"];
        run(&initdb, &made);
        certificates(&run);
        let port = reserve_port();
        let mut leash = Command::new("sh");
        leash.args(["-c", LEASH, "leash"]).arg(binaries.join("postgres")).arg(&folder).arg(port.to_string());
        leash.current_dir(&folder).stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).process_group(0);
        if let Some((uid, gid)) = owner {
            leash.uid(uid).gid(gid);
        }
        let _leash = leash.spawn().expect("a shell");
        let server = PostgresServer { folder, port, binaries, _leash };
        let begun = Instant::now();
        while !server.psql("postgres", "SELECT 1").status.success() {
            let mut log = String::new();
            if let Ok(mut file) = fs::File::open(server.folder.join("log")) {
                file.read_to_string(&mut log).expect("the log");
            }
            assert!(begun.elapsed() < Duration::from_secs(60), "PostgreSQL does not start: {log}");
            std::thread::sleep(Duration::from_millis(50));
        }
        server
    }

    /// Runs statements as the superuser.
    pub fn psql(&self, database: &str, sql: &str) -> Output {
        let port = self.port.to_string();
        let mut command = Command::new(self.binaries.join("psql"));
        command.args(["-X", "-A", "-t", "-q", "-w", "-v", "ON_ERROR_STOP=1", "-U", USER, "-p", &port, "-d", database]);
        command.arg("-h").arg(&self.folder).args(["-c", sql]).env("PGPASSWORD", PASSWORD);
        command.output().expect("psql")
    }

    /// Returns the result of a statement as text.
    #[track_caller]
    pub fn tell(&self, database: &str, sql: &str) -> String {
        let output = self.psql(database, sql);
        assert!(output.status.success(), "{sql}: {}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).expect("UTF-8").trim().to_owned()
    }

    /// Loads a dump into a database.
    pub fn load(&self, database: &str, dump: &Path) {
        let mut command = Command::new(self.binaries.join("psql"));
        command.args([
            "-X",
            "-q",
            "-w",
            "-v",
            "ON_ERROR_STOP=1",
            "-U",
            USER,
            "-p",
            &self.port.to_string(),
            "-d",
            database,
        ]);
        let done = command.arg("-h").arg(&self.folder).arg("-f").arg(dump).env("PGPASSWORD", PASSWORD).output();
        let done = done.expect("psql");
        assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
    }

    /// Creates a database and returns its name.
    pub fn database(&self) -> String {
        static LAST: AtomicU32 = AtomicU32::new(0);
        let name = format!("room_{}", LAST.fetch_add(1, Ordering::Relaxed));
        self.tell("postgres", &format!("CREATE DATABASE {name}"));
        name
    }

    pub fn url(&self, database: &str) -> String {
        format!("postgres://{USER}:{PASSWORD}@127.0.0.1:{}/{database}", self.port)
    }
}

/// Returns the folder of the newest PostgreSQL version that Debian has installed.
fn binaries() -> PathBuf {
    let mut found: Vec<PathBuf> = fs::read_dir("/usr/lib/postgresql")
        .map(|versions| versions.flatten().map(|version| version.path().join("bin")).collect())
        .unwrap_or_default();
    found.retain(|path| path.join("postgres").exists());
    found.order_by_key(|path| path.parent().and_then(Path::file_name)?.to_str()?.parse::<u32>().ok());
    found.pop().expect("PostgreSQL is not installed: apt-get install postgresql")
}

/// The user that runs the server, because PostgreSQL refuses to run as root.
fn owner() -> Option<(u32, u32)> {
    if !rustix::process::geteuid().is_root() {
        return None;
    }
    let users = fs::read_to_string("/etc/passwd").expect("users");
    let of = |name: &str| {
        let line = users.lines().find(|line| line.starts_with(&format!("{name}:")))?;
        let mut words = line.split(':').skip(2).map(str::parse::<u32>);
        Some((words.next()?.ok()?, words.next()?.ok()?))
    };
    Some(of("postgres").or_else(|| of("nobody")).expect("a user that is not root"))
}

/// Creates a certificate authority, and a certificate for `localhost` only, so that 127.0.0.1 has the wrong name.
fn certificates(run: &dyn Fn(&str, &[&str])) {
    let key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2"];
    let ca = ["req", "-x509", "-subj", "/CN=ca of the tests", "-keyout", "ca.key", "-out", "ca.pem"];
    run("openssl", &[&ca[..], &key].concat());
    let other = ["req", "-x509", "-subj", "/CN=somebody else", "-keyout", "other.key", "-out", "other.pem"];
    run("openssl", &[&other[..], &key].concat());
    let server = ["req", "-x509", "-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost"];
    let signed = ["-addext", "basicConstraints=critical,CA:FALSE", "-CA", "ca.pem", "-CAkey", "ca.key"];
    let files = ["-keyout", "server.key", "-out", "server.pem"];
    run("openssl", &[&server[..], &signed, &files, &key].concat());
}

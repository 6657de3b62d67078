//! Measures how long a server for GitHub takes to answer a webhook, compared with a bare insert of the same row into the
//! same store, in turns. `-- postgres://…` measures a store in PostgreSQL.
#![allow(clippy::print_stdout, clippy::disallowed_methods, reason = "a benchmark measures, starts and prints")]

use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::time::Instant;
use suil_base::core::OrderBy;
use suil_terraform::store::sql::{SqlDatabase, SqlValue, WriteMode};
use suil_terraform::store::{DatabaseLocation, StoreServer, open_database};

const ROUNDS: usize = 2000;
const SECRET: &str = "a secret of the webhooks";

fn main() {
    let room = tempfile::tempdir().expect("a folder");
    let file = room.path().join("server.db");
    let server = std::env::args().find(|arg| arg.contains("://"));
    let store = server.clone().unwrap_or_else(|| file.display().to_string());
    let github = start_github();
    let key = Command::new("openssl").args(["genrsa", "2048"]).stderr(Stdio::null()).output().expect("openssl");
    let mut child: Child = Command::new(env!("CARGO_BIN_EXE_suil"))
        .arg("serve")
        .current_dir(room.path())
        .env("SUIL_BASE_URL", "http://127.0.0.1:1")
        .env("SUIL_LISTEN", "127.0.0.1:0")
        .env("SUIL_STORE", &store)
        .env("GITHUB_APP_ID", "1")
        .env("GITHUB_APP_PRIVATE_KEY", String::from_utf8_lossy(&key.stdout).as_ref())
        .env("GITHUB_WEBHOOK_SECRET", SECRET)
        .envs([("GITHUB_API_URL", &github), ("GITHUB_WEB_URL", &github), ("GITHUB_OIDC_ISSUER", &github)])
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .expect("suil");
    let mut line = String::new();
    BufReader::new(child.stdout.take().expect("stdout")).read_line(&mut line).expect("the address");
    let address = line.split("http://").nth(1).and_then(|rest| rest.split('/').next()).expect("the address");
    let mut client = BufReader::new(TcpStream::connect(address).expect("the server"));
    client.get_ref().set_nodelay(true).expect("a socket");
    let location = server.as_deref().map(StoreServer::new);
    let location = location.as_ref().map_or(DatabaseLocation::File(&file), DatabaseLocation::Server);
    let database = open_database(&location).expect("the store");

    let mut times: [Vec<f64>; 2] = Default::default();
    for round in 0..ROUNDS {
        let begun = Instant::now();
        send_webhook(&mut client, round);
        times[0].push(begun.elapsed().as_secs_f64());
        let begun = Instant::now();
        insert_row(&database, round);
        times[1].push(begun.elapsed().as_secs_f64());
    }
    child.kill().expect("the server");
    child.wait().expect("the server");
    let [answer, insert] = times.map(|mut times| {
        times.order_by(f64::total_cmp);
        times[times.len() / 2] * 1e6
    });
    let kind = if server.is_some() { "PostgreSQL" } else { "SQLite" };
    println!("{kind}: answer {answer:.0} µs, bare insert {insert:.0} µs: {:.2} x (target 5)", answer / insert);
}

/// A GitHub that knows nothing.
fn start_github() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = format!("http://{}", listener.local_addr().expect("an address"));
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let _ = stream.read(&mut [0; 4096]);
            let _ = stream.write_all(b"HTTP/1.1 404 Not Found\r\nConnection: close\r\nContent-Length: 2\r\n\r\n{}");
        }
    });
    address
}

/// Sends a webhook that is stored and needs no work, and reads the answer.
fn send_webhook(client: &mut BufReader<TcpStream>, round: usize) {
    let body = format!("{{\"action\":\"created\",\"repository\":{{\"id\":{round},\"full_name\":\"acme/infra\"}}}}");
    let mut mac = Hmac::<Sha256>::new_from_slice(SECRET.as_bytes()).expect("a key");
    mac.update(body.as_bytes());
    let signature: String = mac.finalize().into_bytes().iter().map(|byte| format!("{byte:02x}")).collect();
    let request = format!(
        "POST /webhooks/github HTTP/1.1\r\nHost: 127.0.0.1\r\nX-GitHub-Event: star\r\nX-GitHub-Delivery: bench-{}-{round}\r\n\
         X-Hub-Signature-256: sha256={signature}\r\nContent-Length: {}\r\n\r\n{body}",
        std::process::id(),
        body.len()
    );
    client.get_mut().write_all(request.as_bytes()).expect("the server");
    let (mut line, mut length) = (String::new(), 0);
    client.read_line(&mut line).expect("an answer");
    assert!(line.contains(" 202 "), "{line}");
    while line != "\r\n" {
        line.clear();
        client.read_line(&mut line).expect("an answer");
        if let Some(value) = line.to_ascii_lowercase().strip_prefix("content-length:") {
            length = value.trim().parse().expect("a length");
        }
    }
    client.read_exact(&mut vec![0; length]).expect("an answer");
}

fn insert_row(database: &Arc<dyn SqlDatabase>, round: usize) {
    let id = format!("bare-{}-{round}", std::process::id());
    let fields = [SqlValue::from(&id), SqlValue::from("{\"action\":\"created\"}"), 0_i64.into()];
    let sql = "INSERT INTO suil.server_work (id, kind, name, subject, payload, state, tries, due, received) \
               VALUES ($1, 'event', 'star', '', $2, 'ignored', 0, $3, $3)";
    let insert = database.write(WriteMode::Idempotent, &mut |session| session.execute(sql, &fields).map(drop));
    insert.expect("an insert");
}

//! A running `suil serve`, and plain HTTP requests to it.

use crate::common::processes::wait_for;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use suil_base::core::PlainValue;

/// Below the home folder.
pub const TOKEN_FILE: &str = ".config/suil/serve.token";

/// A process of `suil serve` that ends when this is dropped.
pub struct WebServer {
    child: Child,
    /// `127.0.0.1:40123`
    pub address: String,
    /// The token that the server has made for itself. Requests send it.
    pub own_token: Option<String>,
}

/// The answer to a request.
pub struct HttpReply {
    pub status: u16,
    pub head: String,
    pub body: String,
}

impl HttpReply {
    /// Returns the first header of this name, in upper or lower case.
    pub fn header(&self, name: &str) -> Option<&str> {
        let mut lines = self.head.lines().filter_map(|line| line.split_once(": "));
        lines.find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, value)| value)
    }

    pub fn json(&self) -> PlainValue {
        PlainValue::from_json(&self.body).unwrap_or_else(|e| panic!("{e}: {}", self.body))
    }
}

/// Returns the command `suil serve` with these arguments and without this machine's environment.
pub fn serve_command(folder: &Path, args: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_suil"));
    command.arg("serve").args(args).current_dir(folder).env_clear();
    command.env("HOME", folder).env("PATH", "/usr/bin:/bin").env("TZ", "UTC");
    command
}

impl WebServer {
    /// Starts the server on a free port.
    pub fn start(folder: &Path, args: &[&str]) -> WebServer {
        WebServer::of(serve_command(folder, &[&["--listen", "127.0.0.1:0", "--output", "json"], args].concat()))
    }

    pub fn of(mut command: Command) -> WebServer {
        let mut child = command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn().expect("suil starts");
        let mut line = String::new();
        BufReader::new(child.stdout.take().expect("stdout")).read_line(&mut line).expect("a line");
        let told = PlainValue::from_json(&line).unwrap_or_else(|e| panic!("{e}: {line}"));
        let url = told.get("url").and_then(PlainValue::as_str).expect("a URL").to_owned();
        let address = url.trim_start_matches("http://").trim_end_matches('/').to_owned();

        let home = command.get_envs().find(|(name, _)| *name == "HOME").and_then(|(_, home)| home);
        let own_token = home.and_then(|home| std::fs::read_to_string(Path::new(home).join(TOKEN_FILE)).ok());
        WebServer { child, address, own_token: own_token.map(|token| token.trim().to_owned()) }
    }

    pub fn url(&self, path: &str) -> String {
        format!("http://{}/{path}", self.address)
    }

    pub fn get(&self, path: &str) -> HttpReply {
        self.ask("GET", path, &[], "")
    }

    /// Sends a request with these headers in addition to `Host`, which they may replace.
    pub fn ask(&self, method: &str, path: &str, headers: &[(&str, &str)], body: &str) -> HttpReply {
        let host = headers.iter().find(|(name, _)| *name == "Host").map_or(self.address.as_str(), |(_, host)| host);
        let mut text = format!("{method} {path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n");
        for (name, value) in headers.iter().filter(|(name, _)| *name != "Host") {
            text.push_str(&format!("{name}: {value}\r\n"));
        }
        if let Some(token) = &self.own_token {
            text.push_str(&format!("Authorization: Bearer {token}\r\n"));
        }
        if !body.is_empty() {
            text.push_str(&format!("Content-Length: {}\r\n", body.len()));
        }
        self.raw(&format!("{text}\r\n{body}"))
    }

    /// Sends these bytes and reads the whole answer.
    pub fn raw(&self, text: &str) -> HttpReply {
        let mut line = TcpStream::connect(&self.address).expect("a connection");
        line.set_read_timeout(Some(Duration::from_secs(30))).expect("a limit");
        // A server that refuses a request need not read all of it.
        let _ = line.write_all(text.as_bytes());
        let mut bytes = Vec::new();
        let _ = line.read_to_end(&mut bytes);
        let text = String::from_utf8_lossy(&bytes);
        let (head, body) = text.split_once("\r\n\r\n").unwrap_or((&text, ""));
        let status = head.split(' ').nth(1).and_then(|word| word.parse().ok()).unwrap_or(0);
        HttpReply { status, head: head.to_owned(), body: body.to_owned() }
    }

    pub fn send_signal(&self, signal: rustix::process::Signal) {
        super::signals::send_signal(&self.child, signal);
    }

    /// Sends a signal and returns the exit code; fails if the server does not end in time.
    pub fn end(mut self, signal: &str) -> Option<i32> {
        let pid = self.child.id().to_string();
        Command::new("/bin/sh").args(["-c", "kill -$0 $1", signal, &pid]).status().expect("kill");
        wait_for("the server ends", || self.child.try_wait().expect("asked")).code()
    }
}

impl Drop for WebServer {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

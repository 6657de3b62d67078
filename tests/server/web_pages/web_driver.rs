//! Controls a real browser with the WebDriver protocol: HTTP with JSON.

use crate::common::{
    ports::reserve_port,
    processes::{try_wait_for, wait_until},
};
use serde_json::{Value, json};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use tempfile::TempDir;

/// The colour scheme and the kind of device that the browser imitates.
#[derive(Clone, Copy, Default)]
pub struct Look {
    pub dark: bool,
    pub phone: bool,
}

/// A headless Chromium with its own profile, which ends when this is dropped.
pub struct Browser {
    driver: Child,
    port: u16,
    session: String,
    _profile: TempDir,
}

const FLAGS: [&str; 10] = [
    "--headless",
    "--no-sandbox",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--disable-dev-shm-usage",
    "--force-color-profile=srgb",
];

impl Browser {
    pub fn start(look: Look) -> Browser {
        let port = reserve_port();
        let driver = Command::new("chromedriver")
            .arg(format!("--port={port}"))
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .expect("chromedriver starts: it is in Debian's package chromium-driver");
        let profile = tempfile::tempdir().expect("a folder");
        let mut browser = Browser { driver, port, session: String::new(), _profile: profile };
        wait_until("chromedriver listens", || TcpStream::connect(("127.0.0.1", port)).is_ok());
        let (width, height) = if look.phone { (390, 844) } else { (1440, 900) };
        let mut flags: Vec<String> = FLAGS.map(str::to_owned).into();
        flags.push(format!("--window-size={width},{height}"));
        flags.push(format!("--user-data-dir={}", browser._profile.path().display()));
        let mut options = json!({"args": flags});
        if look.phone {
            options["mobileEmulation"] =
                json!({"deviceMetrics": {"width": width, "height": height, "pixelRatio": 2, "touch": true}});
        }
        let wanted = json!({"capabilities": {"alwaysMatch": {
            "browserName": "chrome",
            "acceptInsecureCerts": true,
            "goog:chromeOptions": options,
            "goog:loggingPrefs": {"browser": "ALL", "performance": "ALL"},
        }}});
        let started = browser.ask("POST", "/session", Some(wanted));
        browser.session = started["sessionId"].as_str().expect("a session").to_owned();
        let scheme = if look.dark { "dark" } else { "light" };
        let media = json!({"features": [{"name": "prefers-color-scheme", "value": scheme}]});
        browser.at("POST", "/goog/cdp/execute", Some(json!({"cmd": "Emulation.setEmulatedMedia", "params": media})));
        // The requests for the browser's own first page do not count.
        browser.open("about:blank");
        browser.said();
        browser.asked();
        browser
    }

    fn at(&self, method: &str, path: &str, body: Option<Value>) -> Value {
        self.ask(method, &format!("/session/{}{path}", self.session), body)
    }

    fn ask(&self, method: &str, path: &str, body: Option<Value>) -> Value {
        let body = body.map(|body| body.to_string()).unwrap_or_default();
        let request = format!(
            "{method} {path} HTTP/1.1\r\nHost: 127.0.0.1:{}\r\nContent-Type: application/json\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{body}",
            self.port,
            body.len()
        );
        let mut line = TcpStream::connect(("127.0.0.1", self.port)).expect("a connection");
        line.set_read_timeout(Some(Duration::from_secs(120))).expect("a limit");
        line.write_all(request.as_bytes()).expect("sent");
        // The driver keeps the connection open, so the length in the header tells where the answer ends.
        let mut bytes = Vec::new();
        let mut piece = [0; 65536];
        loop {
            let n = match line.read(&mut piece) {
                Err(error) if error.kind() == std::io::ErrorKind::Interrupted => continue,
                read => read.expect("an answer"),
            };
            bytes.extend_from_slice(&piece[..n]);
            let head = bytes.windows(4).position(|end| end == b"\r\n\r\n");
            let whole = head.and_then(|head| {
                let text = String::from_utf8_lossy(&bytes[..head]).to_lowercase();
                let length =
                    text.lines().find_map(|line| line.strip_prefix("content-length:")?.trim().parse::<usize>().ok())?;
                (bytes.len() >= head + 4 + length).then_some(head + 4)
            });
            if let Some(start) = whole.or((n == 0).then_some(0)) {
                let answer: Value = serde_json::from_slice(&bytes[start..]).expect("JSON");
                let value = answer["value"].clone();
                assert!(value.get("error").is_none_or(|error| !error.is_string()), "{method} {path}: {value}");
                return value;
            }
        }
    }

    pub fn open(&self, url: &str) {
        self.at("POST", "/url", Some(json!({"url": url})));
    }

    pub fn reload(&self) {
        self.at("POST", "/refresh", Some(json!({})));
    }

    pub fn list_cookies(&self) -> Value {
        self.at("GET", "/cookie", None)
    }

    /// Runs a script in the page, and returns its result.
    pub fn run(&self, script: &str) -> Value {
        self.at("POST", "/execute/sync", Some(json!({"script": script, "args": []})))
    }

    /// Waits until a script returns a true value, and returns it.
    #[track_caller]
    pub fn until(&self, script: &str) -> Value {
        let is_true = |value: &Value| ![Value::Null, json!(false), json!(0), json!("")].contains(value);
        let Some(value) = try_wait_for(|| Some(self.run(script)).filter(is_true)) else {
            panic!("it never comes true: {script}\n{:?}", self.said());
        };
        value
    }

    fn act(&self, actions: Value) {
        self.at("POST", "/actions", Some(json!({"actions": actions})));
        self.at("DELETE", "/actions", None);
    }

    /// Clicks at a point of the window.
    pub fn press(&self, x: f64, y: f64) {
        self.drag((x, y), (x, y));
    }

    pub fn drag(&self, from: (f64, f64), to: (f64, f64)) {
        let point = |at: (f64, f64)| json!({"type": "pointerMove", "duration": 60, "x": at.0.round() as i64, "y": at.1.round() as i64});
        let mut steps = vec![point(from), json!({"type": "pointerDown", "button": 0})];
        if from != to {
            steps.push(point(((from.0 + to.0) / 2.0, (from.1 + to.1) / 2.0)));
            steps.push(point(to));
        }
        steps.push(json!({"type": "pointerUp", "button": 0}));
        self.act(json!([{"type": "pointer", "id": "mouse", "parameters": {"pointerType": "mouse"}, "actions": steps}]));
    }

    /// Turns the wheel over a point. A negative value turns it away from the user.
    pub fn wheel(&self, x: f64, y: f64, turn: i64) {
        let step = json!({"type": "scroll", "x": x as i64, "y": y as i64, "deltaX": 0, "deltaY": turn, "duration": 0, "origin": "viewport"});
        self.act(json!([{"type": "wheel", "id": "wheel", "actions": [step]}]));
    }

    /// Moves two fingers apart or together.
    pub fn pinch(&self, x: f64, y: f64, from: f64, to: f64) {
        let finger = |id: &str, side: f64| {
            let at = |apart: f64| json!({"type": "pointerMove", "duration": 80, "x": (x + side * apart) as i64, "y": y as i64});
            let steps = json!([at(from), {"type": "pointerDown", "button": 0}, at((from + to) / 2.0), at(to), {"type": "pointerUp", "button": 0}]);
            json!({"type": "pointer", "id": id, "parameters": {"pointerType": "touch"}, "actions": steps})
        };
        self.act(json!([finger("one", -1.0), finger("two", 1.0)]));
    }

    /// Types into the element that has the focus.
    pub fn keys(&self, text: &str) {
        let steps: Vec<Value> = text
            .chars()
            .flat_map(|c| ["keyDown", "keyUp"].map(|kind| json!({"type": kind, "value": c.to_string()})))
            .collect();
        self.act(json!([{"type": "key", "id": "keys", "actions": steps}]));
    }

    /// Returns a PNG of the screen. Also writes it to a folder that git ignores, for people who want to see it.
    pub fn shot(&self, name: &str) -> Vec<u8> {
        use base64::prelude::{BASE64_STANDARD, Engine};
        let picture = self.at("GET", "/screenshot", None);
        let bytes = BASE64_STANDARD.decode(picture.as_str().expect("a picture")).expect("base64");
        let folder = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("pages");
        std::fs::create_dir_all(&folder).expect("a folder");
        std::fs::write(folder.join(format!("{name}.png")), &bytes).expect("a picture");
        bytes
    }

    /// Returns the console messages of the pages and of the browser.
    pub fn said(&self) -> Vec<String> {
        let log = self.at("POST", "/se/log", Some(json!({"type": "browser"})));
        log.as_array().into_iter().flatten().map(|line| line["message"].to_string()).collect()
    }

    /// Returns every address that the pages have requested since the last call, without the browser's own requests.
    pub fn asked(&self) -> Vec<String> {
        let log = self.at("POST", "/se/log", Some(json!({"type": "performance"})));
        let events = log
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|line| serde_json::from_str::<Value>(line["message"].as_str()?).ok());
        let sent = events.filter(|event| event["message"]["method"] == "Network.requestWillBeSent");
        sent.filter_map(|event| {
            Some(event["message"]["params"]["request"]["url"].as_str()?.to_owned())
                .filter(|url| !url.starts_with("chrome:"))
        })
        .collect()
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        if !self.session.is_empty() && !std::thread::panicking() {
            self.at("DELETE", "", None);
        } else if let Ok(mut line) = TcpStream::connect(("127.0.0.1", self.port)) {
            let _ =
                write!(line, "GET /shutdown HTTP/1.1\r\nHost: 127.0.0.1:{}\r\nConnection: close\r\n\r\n", self.port);
            let _ = line.read(&mut [0; 256]);
        }
        let _ = self.driver.kill();
        let _ = self.driver.wait();
    }
}

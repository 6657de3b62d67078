//! Small web services that can start slowly, fail in several ways, and need migrations, and a client for them that is not suil.

use crate::common::fleet::{FleetWorkspace, file_exists, node_address, run_on_node};
use crate::common::processes::wait_until;
use std::io::{Read, Write};
use std::net::TcpStream;

/// It answers with its configuration and its code, and works only while its code and its data have the same version.
const PROGRAM: &str = r#"
import http.server, os, socketserver, sys, threading
name, port = sys.argv[1], int(sys.argv[2])
conf, code = open(f"/etc/{name}.conf").read(), open(f"/srv/{name}.code").read()
words = (conf + " " + code).split()
if "crash" in words:
    sys.exit("invalid setting")
if "converts" in words:
    with open(f"/srv/{name}.data", "w") as data:
        data.write(code.split()[0])
if "slow" in words:
    threading.Event().wait(15)

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        fits = open(f"/srv/{name}.data").read().strip() == code.split()[0] and not os.path.exists(f"/run/{name}.down")
        self.send_response(404 if "404" in words else 200 if fits else 500)
        self.end_headers()
        self.wfile.write(f"{conf}, {code}".encode())

socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer(("127.0.0.1" if "loopback" in words else "0.0.0.0", port), Handler).serve_forever()
"#;

const MODULE: &str = r#"
def app(name, port, conf, code, timeout):
    conf_file = file("/etc/%s.conf" % name, content = conf)
    code_file = file("/srv/%s.code" % name, content = code)
    migration = "echo %s >/srv/%s.data" % (code.split()[0], name)
    own = unit(name + ".service", content = "[Service]\nExecStart=/usr/bin/python3 /opt/sample.py %s %d\n[Install]\nWantedBy=multi-user.target\n" % (name, port))
    return [
        conf_file,
        code_file,
        command("migrate " + name, run = migration, triggered_by = [code_file]) if "migrates" in code else None,
        own,
        command("hurdle " + name, run = "false", only_if = "test -e /run/hurdle", undo = "true"),
        service(name, running = True, enabled = True, restart_on = [conf_file, code_file]),
        health_check(name + "-page", url = "http://127.0.0.1:%d/" % port, timeout = timeout),
    ]
"#;

#[derive(Clone, Debug)]
pub struct SampleService {
    pub name: &'static str,
    pub port: u16,
    pub conf: String,
    pub code: String,
    /// The `timeout` of its check, which keeps a test of a failure short.
    pub timeout: Option<&'static str>,
}

impl SampleService {
    pub fn new(name: &'static str, port: u16) -> SampleService {
        SampleService { name, port, conf: "first".to_owned(), code: "1 migrates".to_owned(), timeout: None }
    }

    pub fn with_bad_conf(&self, conf: &str) -> SampleService {
        SampleService { conf: conf.to_owned(), timeout: Some("8s"), ..self.clone() }
    }

    /// The status and the text of its page, asked from outside the node.
    pub fn request(&self, node: &str) -> String {
        let mut response = String::new();
        let asked = TcpStream::connect((node_address(node), self.port)).and_then(|mut stream| {
            stream.write_all(b"GET / HTTP/1.0\r\n\r\n").and_then(|()| stream.read_to_string(&mut response))
        });

        match (asked, response.split(' ').nth(1), response.split_once("\r\n\r\n")) {
            (Ok(_), Some(status), Some((_, body))) => format!("{status} {body}"),
            _ => "no answer".to_owned(),
        }
    }

    /// The answer to [`SampleService::request`] if it works as declared.
    pub fn good_answer(&self) -> String {
        format!("200 {}, {}", self.conf, self.code)
    }
}

/// Writes the module `sample`. `more` are further resources.
pub fn declare(workspace: &FleetWorkspace, services: &[&SampleService], more: &str) {
    let call = |SampleService { name, port, conf, code, timeout }: &&SampleService| {
        let timeout = timeout.map_or("None".to_owned(), |time| format!("{time:?}"));
        format!("app({name:?}, {port}, {conf:?}, {code:?}, {timeout}), ")
    };
    let calls: String = services.iter().map(call).collect();
    workspace.module(
        "sample",
        "Config = schema()\n",
        &format!("{MODULE}\ndef resources(config):\n    return [{calls}{more}]\n"),
    );
}

/// Returns a workspace whose nodes run these services.
pub fn start_services(nodes: &[&str], services: &[&SampleService]) -> FleetWorkspace {
    let workspace = FleetWorkspace::new(nodes);
    workspace.role("modules: [sample]\n");
    for node in nodes {
        run_on_node(node, &format!("cat >/opt/sample.py <<'END'\n{PROGRAM}\nEND"));
        workspace.node(node, &node_address(node), "  service_watch_time: 1s\n  ssh_user: root\n");
    }

    declare(&workspace, services, "");
    workspace.suil(&["apply", "--role", "web", "--confirm"]).expect(0);
    workspace
}

/// Kills an apply while it waits for a check. The workspace then knows nothing of the node, like another clone.
pub fn kill_during_wait(workspace: &FleetWorkspace, node: &str) {
    let forget = |folder| drop(std::fs::remove_dir_all(workspace.path().join(folder)));
    forget(".runs");

    let mut suil = workspace.start(&["apply", "--node", node, "--confirm"]);
    wait_until("the run waits for a check", || {
        let runs = std::fs::read_dir(workspace.path().join(".runs")).into_iter().flatten().flatten();
        runs.filter_map(|run| std::fs::read_to_string(run.path().join("events.jsonl")).ok())
            .any(|events| events.contains("waiting up to"))
    });
    suil.kill().and_then(|()| suil.wait()).expect("suil ends");
    wait_until("the session has ended", || !file_exists(node, "/run/suil.lock"));

    forget(".runs");
    forget("facts");
}

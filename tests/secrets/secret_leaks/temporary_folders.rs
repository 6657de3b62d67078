//! Tests what other users of the control machine can read while suil works.

use super::files;
use crate::common::node_sandbox::{NodeSandbox, give_to_nobody};
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

#[test]
#[ignore = "needs root"]
fn the_headers_of_a_download_are_private() {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let mut sandbox = NodeSandbox::new(&["app"]);
    let temporary = sandbox.path().join("temporary");
    std::fs::create_dir(&temporary).expect("a folder");
    give_to_nobody(&temporary);
    sandbox.set("TMPDIR", &temporary.display().to_string());
    let main = format!(
        "def resources(config):\n    return [download('{}/a', url = 'http://{}/a', trusted = True, via = 'control', \
         headers = {{'Authorization': 'a token'}})]\n",
        sandbox.node().display(),
        listener.local_addr().expect("an address")
    );
    sandbox.module("app", "", &main);
    let server = std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().expect("a request");
        BufReader::new(&stream).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).for_each(drop);
        let headers = files(&temporary).into_iter().find(|path| path.ends_with("headers")).expect("the headers");
        let read_mode = |path: &Path| path.metadata().expect("a mode").permissions().mode() & 0o777;
        let modes: Vec<u32> = headers.ancestors().take(2).map(read_mode).collect();
        stream.write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\na").expect("an answer");
        modes
    });
    sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!(server.join().expect("the server"), [0o600, 0o700]);
}

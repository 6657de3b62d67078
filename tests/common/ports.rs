//! Ports on this machine.

use std::net::{TcpListener, TcpStream};

/// Returns a port on which nothing listens. A closed connection stays on it for a minute, so the system gives it to no
/// other test.
pub fn reserve_port() -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("an address");
    let _client = TcpStream::connect(address).expect("a connection");
    drop(listener.accept().expect("a connection"));
    address.port()
}

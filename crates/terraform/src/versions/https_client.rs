//! HTTPS requests to module registries: a `GET` with JSON in the response. Nothing is sent through a proxy, and no
//! connection is reused.

use iri_string::types::{UriAbsoluteString, UriReferenceStr, UriStr};
use std::io::ErrorKind;
use std::time::Duration;
use suil_base::core::Problem;
use suil_base::http::{log_request, trust_system_certificates};
use ureq::http::{Response, header};
use ureq::tls::TlsConfig;
use ureq::{Agent, Body, Error};

/// How long a server may take to accept a connection, including TLS.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a server may send nothing.
const READ_TIMEOUT: Duration = Duration::from_secs(20);
/// How long a whole response may take.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);
/// The longest head and the longest body of a response.
const MAX_HEAD: usize = 64 * 1024;
const MAX_BODY: u64 = 16 * 1024 * 1024;
/// The largest number of redirects to follow.
const MAX_REDIRECTS: usize = 5;

/// An address for HTTPS, with a host and without a login.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HttpsAddress(UriAbsoluteString);

impl HttpsAddress {
    /// `None` if the text has another scheme or is not an address.
    pub fn parse(text: &str) -> Option<HttpsAddress> {
        let address = UriStr::new(text).ok()?.to_absolute();
        let server = address.authority_components()?;

        let is_allowed = address.scheme_str() == "https" && !server.host().is_empty() && server.userinfo().is_none();
        is_allowed.then(|| HttpsAddress(address.to_owned()))
    }

    /// Resolves the `target` of a link or a redirect from this address.
    pub fn join(&self, target: &str) -> Option<HttpsAddress> {
        let address = UriReferenceStr::new(target).ok()?.resolve_against(&self.0);
        HttpsAddress::parse(&address.to_string())
    }

    /// `host`, or `host:port`.
    pub fn server(&self) -> &str {
        self.0.authority_str().unwrap_or_default()
    }

    pub fn path(&self) -> &str {
        self.0.path_str()
    }
}

impl std::fmt::Display for HttpsAddress {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.0.as_str())
    }
}

/// Sends requests to servers whose certificates the system trusts.
pub struct HttpsClient {
    agent: Agent,
}

impl HttpsClient {
    /// # Errors
    /// The system has no root certificates.
    pub fn new() -> Result<HttpsClient, Problem> {
        Ok(HttpsClient { agent: build_agent(trust_system_certificates()?) })
    }

    /// Returns the body of what is at `url`, and its address after all redirects. `token` is only sent to the host of
    /// `url`.
    ///
    /// # Errors
    /// There is no response, or its status is not 200.
    pub fn get(&self, url: &HttpsAddress, token: Option<&str>) -> Result<(HttpsAddress, Vec<u8>), Problem> {
        let mut here = url.clone();
        for _ in 0..=MAX_REDIRECTS {
            let failed = |e: Error| Problem::new(format!("`{here}` gives no answer: {}", to_message(&e)));
            let token = token.filter(|_| here.server() == url.server());
            let response = send_request(&self.agent, &here.to_string(), token).map_err(failed)?;
            let target = response.headers().get(header::LOCATION).and_then(|target| target.to_str().ok());
            match (response.status().as_u16(), target) {
                (200, _) => {
                    let body = read_body(response).map_err(failed)?;
                    return Ok((here, body));
                }
                (301 | 302 | 303 | 307 | 308, Some(target)) => {
                    let odd =
                        || Problem::new(format!("`{here}` redirects to `{target}`, which is not an HTTPS address"));
                    here = here.join(target).ok_or_else(odd)?;
                }
                (status @ (401 | 403), _) => {
                    return Err(Problem::new(format!("`{here}` refuses with status {status}"))
                        .help("set its token in TF_TOKEN_<host>, with `_` for each `.`"));
                }
                (status, _) => return Err(Problem::new(format!("`{here}` answers with status {status}"))),
            }
        }
        Err(Problem::new(format!("`{url}` redirects more than {MAX_REDIRECTS} times")))
    }
}

fn build_agent(tls: TlsConfig) -> Agent {
    let config = Agent::config_builder()
        .tls_config(tls)
        .middleware(log_request)
        .proxy(None)
        .http_status_as_error(false)
        // `get` follows redirects, because it decides who gets the token.
        .max_redirects(0)
        .max_redirects_will_error(false)
        .max_response_header_size(MAX_HEAD)
        .timeout_global(Some(RESPONSE_TIMEOUT))
        .timeout_connect(Some(CONNECT_TIMEOUT))
        .timeout_per_read(Some(READ_TIMEOUT))
        .timeout_per_write(Some(READ_TIMEOUT))
        .user_agent(concat!("suil/", env!("CARGO_PKG_VERSION")))
        .accept("application/json");
    config.build().new_agent()
}

fn send_request(agent: &Agent, address: &str, token: Option<&str>) -> Result<Response<Body>, Error> {
    let mut request = agent.get(address).header(header::CONNECTION, "close");
    if let Some(token) = token.filter(|token| !token.contains(|c: char| c.is_control())) {
        request = request.header(header::AUTHORIZATION, format!("Bearer {token}").into_bytes());
    }
    request.call()
}

fn read_body(mut response: Response<Body>) -> Result<Vec<u8>, Error> {
    if response.body().content_length().is_some_and(|length| length > MAX_BODY) {
        return Err(Error::BodyExceedsLimit(MAX_BODY));
    }
    response.body_mut().with_config().limit(MAX_BODY).read_to_vec()
}

/// Returns the reason of an error in plain words, without the system's error number.
fn to_message(error: &Error) -> String {
    let reason = match error {
        Error::Timeout(_) => "it takes too long",
        Error::BodyExceedsLimit(_) | Error::LargeResponseHeader(..) => "its answer is too long",
        Error::Protocol(_) => "it does not speak HTTP",
        Error::HostNotFound => "its name has no address",
        Error::Io(error) => match error.kind() {
            ErrorKind::WouldBlock | ErrorKind::TimedOut => "it takes too long",
            ErrorKind::UnexpectedEof => "the connection was cut short",
            _ => {
                let text = error.to_string();
                return text.split(" (os error").next().unwrap_or(&text).to_lowercase();
            }
        },
        Error::Rustls(error) => return error.to_string(),
        other => return other.to_string(),
    };
    reason.to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::{BufRead, BufReader, Write};
    use std::net::{TcpListener, TcpStream};

    /// Answers one request with `text`, of which the first bytes come one at a time.
    fn answer_slowly(stream: TcpStream, text: &str) -> std::io::Result<()> {
        stream.set_nodelay(true)?;
        let mut request = BufReader::new(&stream).lines();
        while !request.next().transpose()?.unwrap_or_default().is_empty() {}
        let (slow, fast) = text.as_bytes().split_at(text.len().min(200));
        slow.chunks(1).try_for_each(|byte| (&stream).write_all(byte))?;
        (&stream).write_all(fast)
    }

    /// The status and the body that the client reads from a server that sends `text` and hangs up.
    fn of(text: &str) -> Result<(u16, String), String> {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let address = format!("http://{}/", listener.local_addr().expect("an address"));
        std::thread::scope(|scope| {
            scope.spawn(|| {
                let (stream, _) = listener.accept().expect("a connection");
                // The client hangs up on a response that is too long.
                let _ = answer_slowly(stream, text);
            });
            let response = send_request(&build_agent(TlsConfig::default()), &address, None);
            let response = response.map_err(|e| to_message(&e))?;
            let status = response.status().as_u16();
            let body = read_body(response).map_err(|e| to_message(&e))?;
            Ok((status, String::from_utf8(body).expect("UTF-8")))
        })
    }

    #[test]
    fn an_answer_ends_where_its_head_says() {
        let ok = |body: &str| Ok((200, body.to_owned()));
        assert_eq!(of("HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nbodyrest"), ok("body"));
        assert_eq!(of("HTTP/1.0 200\r\n\r\nall of it"), ok("all of it"));
        let chunked =
            "HTTP/1.1 200 OK\r\nTRANSFER-ENCODING: chunked\r\n\r\n4;x=1\r\nbody\r\nA\r\n 123456789\r\n0\r\n\r\n";
        assert_eq!(of(chunked), ok("body 123456789"));
        assert_eq!(of("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n"), Ok((404, String::new())));
    }

    #[test]
    fn what_is_cut_or_odd_or_too_long_is_an_error() {
        let long_head = format!("HTTP/1.1 200 OK\r\nX: {}", "y".repeat(MAX_HEAD + 1));
        let body = "y".repeat(MAX_BODY as usize + 1);
        let long_chunk = format!("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nFFFFFFFF\r\n{body}");
        for (text, words) in [
            ("", "cut short"),
            ("HTTP/1.1 200 OK\r\nContent-Len", "cut short"),
            ("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nbody", "cut short"),
            ("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n9\r\nbody", "cut short"),
            ("HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n", "HTTP"),
            ("HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip\r\n\r\n", "HTTP"),
            ("HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n", "HTTP"),
            ("SSH-2.0\r\n\r\n", "HTTP"),
            ("HTTP/1.1 x\r\n\r\n", "HTTP"),
            ("HTTP/1.1 200 OK\r\nContent-Length: 99999999999\r\n\r\n", "too long"),
            (&long_head, "too long"),
            (&long_chunk, "too long"),
        ] {
            let found = of(text);
            assert!(found.as_ref().is_err_and(|error| error.contains(words)), "{text:.99}: {found:.99?}");
        }
    }

    #[test]
    fn a_target_is_an_address_of_tls_or_none() {
        let here = HttpsAddress::parse("https://a.example:8443/v1/modules/").expect("an address");
        let of = |target: &str| here.join(target).map(|url| url.to_string());
        for (target, want) in [
            ("/v2", Some("https://a.example:8443/v2")),
            ("x/y?z", Some("https://a.example:8443/v1/modules/x/y?z")),
            ("../x", Some("https://a.example:8443/v1/x")),
            ("/x?from=https://b.example", Some("https://a.example:8443/x?from=https://b.example")),
            ("https://b.example", Some("https://b.example")),
            ("https://b.example?x", Some("https://b.example?x")),
            ("//b.example/x#y", Some("https://b.example/x")),
            ("http://b.example/x", None),
            ("file:///etc/passwd", None),
            ("https:///x", None),
            ("https://me@b.example/x", None),
            ("/x\r\nHost: other", None),
        ] {
            assert_eq!(of(target).as_deref(), want, "{target}");
        }
    }
}

//! The built-in ssh client, for `transport: russh` and for machines without ssh. It reads no configuration of ssh.

use super::client_settings::ClientSettings;
use super::connector::{BoxFuture, ConnectionHandle, NodeConnection, NodeConnector, StderrTail};
use super::login_keys::{LoginKey, LoginKeys};
use super::server_key::ServerKeyCheck;
use crate::node::session::session_program;
use crate::node::{HostKey, NodeFailure, NodeFailureReason, NodeTarget, SessionContext};
use ::russh::client::{self, AuthResult, Handle};
use ::russh::keys::agent::client::AgentClient;
use ::russh::keys::ssh_key::Algorithm;
use ::russh::keys::{PrivateKeyWithHashAlg, PublicKeyOrCertificate};
use ::russh::{ChannelMsg, ChannelReadHalf, Disconnect};
use std::sync::Arc;
use std::time::Duration;
use suil_base::core::Problem;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::time::timeout;

pub(crate) struct RusshConnector;

const ALIVE: Duration = Duration::from_secs(15);
/// The size of the buffer for output.
const BUFFER: usize = 256 * 1024;

impl NodeConnector for RusshConnector {
    fn open<'a>(
        &'a self,
        target: &'a NodeTarget,
        context: &'a SessionContext,
    ) -> BoxFuture<'a, Result<NodeConnection, NodeFailure>> {
        Box::pin(open_channel(target, context))
    }

    fn host_key<'a>(
        &'a self,
        target: &'a NodeTarget,
        context: &'a SessionContext,
    ) -> BoxFuture<'a, Result<HostKey, NodeFailure>> {
        Box::pin(fetch_host_key(target, context))
    }
}

/// The failure of a login that may work with the system's ssh.
fn explain_client_limit(target: &NodeTarget, why: &str) -> NodeFailure {
    let what = format!("node `{}`: the built-in ssh client cannot connect: {why}", target.node);
    let problem = Problem::new(what).help("use the system's ssh: `transport: openssh`");
    NodeFailure::new(target, NodeFailureReason::Unreachable, problem)
}

/// Logs in and starts the program that reads the session.
async fn open_channel(target: &NodeTarget, context: &SessionContext) -> Result<NodeConnection, NodeFailure> {
    let settings = ClientSettings::from_target(target, context)?;
    let keys = LoginKeys::collect(&settings).await;
    let check = ServerKeyCheck::new(target, &settings)?;
    let stderr = StderrTail::new(&target.node, context);
    let mut handle = dial_server(target, &settings, check, stderr.clone()).await?;
    if let Err(failure) = log_in(&mut handle, target, &settings, keys).await {
        return Err(stderr.explain_excess(target).unwrap_or(failure));
    }
    let lost = |error: ::russh::Error| explain_ssh_error(target, &error.to_string());
    let channel = handle.channel_open_session().await.map_err(lost)?;
    channel.exec(false, session_program::START_COMMAND).await.map_err(lost)?;
    let (reading, writing) = channel.split();
    let (output, sink) = tokio::io::duplex(BUFFER);
    let reader = tokio::spawn(copy_output(reading, sink, stderr.clone()));
    let input = Box::new(writing.make_writer());
    let exit = Box::new(RusshConnection { handle, reader: Some(reader) });
    Ok(NodeConnection { input, output: Box::new(output), stderr, exit, is_kept: false, is_root: false })
}

/// Reads the key of an unknown server without logging in.
async fn fetch_host_key(target: &NodeTarget, context: &SessionContext) -> Result<HostKey, NodeFailure> {
    let settings = &ClientSettings::from_target(target, context)?;
    let mut strict = target.clone();
    strict.accept_unknown_hosts = false;
    let check = ServerKeyCheck::new(target, settings)?;
    let stderr = StderrTail::new(&target.node, context);
    let opened = dial_server(&strict, settings, check.clone(), stderr).await;
    match (check.unknown_key(target), opened) {
        (Some(key), _) => Ok(key),
        (None, Err(failure)) => Err(failure),
        (None, Ok(_)) => {
            let what = format!("node `{}`: its host key is known", target.node);
            Err(NodeFailure::new(target, NodeFailureReason::Local, Problem::new(what)))
        }
    }
}

/// Copies the output of the channel until it ends; returns the exit code.
async fn copy_output(
    mut reading: ChannelReadHalf,
    mut sink: tokio::io::DuplexStream,
    stderr: StderrTail,
) -> Option<i32> {
    let mut status = None;
    while let Some(message) = reading.wait().await {
        match message {
            ChannelMsg::Data { data } => {
                let read = sink.write_all(&data).await;
                if read.is_err() {
                    break;
                }
            }
            ChannelMsg::ExtendedData { data, .. } => match stderr.add(&data) {
                true => {}
                false => break,
            },
            ChannelMsg::ExitStatus { exit_status } => status = i32::try_from(exit_status).ok(),
            ChannelMsg::Close => break,
            _ => {}
        }
    }
    status
}

struct RusshConnection {
    handle: Handle<RusshClient>,
    reader: Option<tokio::task::JoinHandle<Option<i32>>>,
}

impl ConnectionHandle for RusshConnection {
    fn wait(&mut self) -> BoxFuture<'_, Option<i32>> {
        Box::pin(async move {
            let status = match self.reader.take() {
                Some(reader) => reader.await.ok().flatten(),
                None => None,
            };
            let _ = self.handle.disconnect(Disconnect::ByApplication, "", "en").await;
            status
        })
    }

    /// The connection ends when its handle is dropped. sshd then closes the channel, and the session cleans up.
    fn detach(&mut self) {}
}

/// Answers the questions of russh during a connection.
struct RusshClient {
    check: ServerKeyCheck,
    accept_unknown_hosts: bool,
    stderr: StderrTail,
}

impl client::Handler for RusshClient {
    type Error = ::russh::Error;

    async fn auth_banner(&mut self, banner: &str, _session: &mut client::Session) -> Result<(), Self::Error> {
        match self.stderr.add(banner.as_bytes()) {
            true => Ok(()),
            false => Err(::russh::Error::Disconnect),
        }
    }

    async fn check_server_key(&mut self, shown: &PublicKeyOrCertificate) -> Result<bool, Self::Error> {
        match shown {
            PublicKeyOrCertificate::PublicKey { key, .. } => Ok(self.check.accepts(key, self.accept_unknown_hosts)),
            // suil does not request certificates of hosts.
            PublicKeyOrCertificate::Certificate(_) => Ok(false),
        }
    }
}

/// Connects, performs the key exchange, and checks the server's key.
async fn dial_server(
    target: &NodeTarget,
    settings: &ClientSettings,
    check: ServerKeyCheck,
    stderr: StderrTail,
) -> Result<Handle<RusshClient>, NodeFailure> {
    let preferred = check.choose_algorithms().map_err(|why| explain_client_limit(target, why))?;
    let mut config = client::Config::default();
    config.keepalive_interval = Some(ALIVE);
    config.keepalive_max = 3;
    config.nodelay = true;
    config.preferred = preferred;

    let accept_unknown_hosts = target.accept_unknown_hosts;
    let handler = RusshClient { check: check.clone(), accept_unknown_hosts, stderr };
    let stream = connect_socket(settings, target.connect_timeout).await;
    let stream = stream.map_err(|error| explain_ssh_error(target, &to_ssh_message(&error)))?;
    let _ = stream.set_nodelay(true);
    let opened = timeout(target.connect_timeout, client::connect_stream(Arc::new(config), stream, handler)).await;
    if let (Ok(Err(_)), Some(failure)) = (&opened, check.explain_refusal(target)) {
        return Err(failure);
    }
    let words = match opened {
        Ok(Ok(handle)) => return Ok(handle),
        Ok(Err(::russh::Error::NoCommonAlgo { theirs, .. })) if theirs.iter().any(|name| name.contains("rsa")) => {
            return Err(explain_client_limit(target, "it cannot verify RSA host keys, and the server has no other"));
        }
        Ok(Err(::russh::Error::IO(error))) => to_ssh_message(&error),
        // A busy sshd closes the connection, or sends a line that is not its version.
        Ok(Err(error @ (::russh::Error::Disconnect | ::russh::Error::HUP | ::russh::Error::Version))) => {
            format!("kex_exchange_identification: {error}")
        }
        Ok(Err(error)) => return Err(explain_client_limit(target, &error.to_string())),
        Err(_) => "Connection timed out".to_owned(),
    };
    Err(explain_ssh_error(target, &words))
}

/// Tries the addresses of the host in turn, each for up to `limit`.
async fn connect_socket(settings: &ClientSettings, limit: Duration) -> std::io::Result<TcpStream> {
    let mut last = std::io::Error::from(std::io::ErrorKind::HostUnreachable);
    for address in timeout(limit, tokio::net::lookup_host((settings.host.as_str(), settings.port))).await?? {
        match timeout(limit, TcpStream::connect(address)).await {
            Ok(Ok(stream)) => return Ok(stream),
            Ok(Err(error)) => last = error,
            Err(elapsed) => last = elapsed.into(),
        }
    }
    Err(last)
}

/// The error text that ssh has for the same failure.
fn to_ssh_message(error: &std::io::Error) -> String {
    use std::io::ErrorKind::*;
    match error.kind() {
        ConnectionRefused => "Connection refused".to_owned(),
        TimedOut => "Connection timed out".to_owned(),
        HostUnreachable | NetworkUnreachable => "No route to host".to_owned(),
        ConnectionReset | UnexpectedEof | BrokenPipe => format!("Connection reset by the server: {error}"),
        _ if error.to_string().contains("lookup") => "Could not resolve hostname".to_owned(),
        _ => error.to_string(),
    }
}

fn explain_ssh_error(target: &NodeTarget, words: &str) -> NodeFailure {
    NodeFailure::before_greeting(target, Some(255), words, "")
}

/// Offers the keys one after the other.
async fn log_in(
    handle: &mut Handle<RusshClient>,
    target: &NodeTarget,
    settings: &ClientSettings,
    keys: LoginKeys,
) -> Result<(), NodeFailure> {
    let user = settings.user.clone().or_else(|| whoami::username().ok()).ok_or_else(|| {
        explain_client_limit(target, "`ssh_user` is not set, and the name of the local user is unknown")
    })?;
    let mut notes = keys.notes;
    let mut methods = "publickey".to_owned();
    for key in &keys.keys {
        let (name, result) = match key {
            LoginKey::File(path, key) => {
                let key = PrivateKeyWithHashAlg::new(key.clone(), None);
                let result = handle.authenticate_publickey(&user, key).await;
                (path.display().to_string(), result.map_err(|error| error.to_string()))
            }
            LoginKey::Agent(key, comment) => {
                (format!("`{comment}` of the agent"), sign_with_agent(handle, settings, &user, key).await)
            }
        };
        match result {
            Ok(AuthResult::Success) => return Ok(()),
            Ok(AuthResult::Failure { partial_success: true, .. }) => {
                return Err(explain_client_limit(target, &format!("the server wants more than the key {name}")));
            }
            // russh reports the end of the connection like this.
            Ok(AuthResult::Failure { remaining_methods, .. }) if remaining_methods.is_empty() => {
                let why = "the login ended early: the server allows fewer keys, or its banner is not UTF-8";
                return Err(explain_client_limit(target, why));
            }
            Ok(AuthResult::Failure { remaining_methods, .. }) => {
                let names: Vec<&str> = remaining_methods.iter().map(Into::into).collect();
                methods = names.join(",");
                notes.push(format!("{name} was not accepted"));
            }
            Err(_) if handle.is_closed() => {
                return Err(explain_ssh_error(target, "Too many authentication failures"));
            }
            Err(words) => notes.push(format!("{name} did not sign: {words}")),
        }
    }
    let mut failure = explain_ssh_error(target, &format!("Permission denied ({methods})."));
    if notes.is_empty() {
        notes.push("no key was found to log in with".to_owned());
    }
    for note in notes {
        *failure.problem = failure.problem.note(note);
    }
    Err(failure)
}

async fn sign_with_agent(
    handle: &mut Handle<RusshClient>,
    settings: &ClientSettings,
    user: &str,
    key: &::russh::keys::ssh_key::PublicKey,
) -> Result<AuthResult, String> {
    let socket = settings.agent.as_deref().unwrap_or("".as_ref());
    let mut agent = AgentClient::connect_uds(socket).await.map_err(|error| error.to_string())?;
    let hash = match key.algorithm() {
        Algorithm::Rsa { .. } => handle.best_supported_rsa_hash().await.ok().flatten().flatten(),
        _ => None,
    };
    let signed = handle.authenticate_publickey_with(user, key.clone(), hash, &mut agent).await;
    signed.map_err(|error| error.to_string())
}

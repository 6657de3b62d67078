//! The channel of a session. It recognises the markers in the output.

use super::marker_scanner::{ChannelPiece, MarkerScanner};
use crate::node::transport::connector::{ConnectionHandle, NodeConnection, StderrTail};
use crate::node::{NodeFailure, NodeTarget};
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::sync::Mutex;
use tokio::task::JoinHandle;

pub(crate) struct SessionChannel {
    input: Arc<Mutex<ChannelInput>>,
    output: Box<dyn AsyncRead + Send + Unpin>,
    stderr: StderrTail,
    pub exit: Box<dyn ConnectionHandle>,
    scanner: MarkerScanner,
    chunk: Vec<u8>,
    ended: bool,
    pings: Option<JoinHandle<()>>,
    sending: Option<JoinHandle<std::io::Result<()>>>,
}

struct ChannelInput {
    /// `None` after it was closed.
    bytes: Option<Box<dyn AsyncWrite + Send + Unpin>>,
    /// A request was only sent in part, so nothing else may follow it.
    open: bool,
    /// The token of the expected answer. It is dropped with the task that waits for the answer.
    awaited: Weak<str>,
}

impl ChannelInput {
    async fn write(&mut self, bytes: &[u8], more: bool) -> std::io::Result<()> {
        self.open = true;
        let Some(out) = &mut self.bytes else { return Err(std::io::ErrorKind::BrokenPipe.into()) };
        out.write_all(bytes).await?;
        out.flush().await?;
        self.open = more;
        Ok(())
    }
}

impl SessionChannel {
    pub fn new(link: NodeConnection, scanner: MarkerScanner) -> SessionChannel {
        SessionChannel {
            input: Arc::new(Mutex::new(ChannelInput {
                bytes: Some(link.input),
                open: false,
                awaited: expired_token(),
            })),
            output: link.output,
            stderr: link.stderr,
            exit: link.exit,
            scanner,
            chunk: vec![0; 64 * 1024],
            ended: false,
            pings: None,
            sending: None,
        }
    }

    /// Sends a whole request, or the rest of one.
    pub async fn send(&mut self, bytes: &[u8]) -> std::io::Result<()> {
        self.send_part(bytes, false).await
    }

    /// Sends a part of a request. If `more` is true, the next part must follow directly.
    pub async fn send_part(&mut self, bytes: &[u8], more: bool) -> std::io::Result<()> {
        self.input.lock().await.write(bytes, more).await
    }

    /// Returns a future that sends a short request, unless another one is sent in part.
    pub fn prepare_request(&self, request: &'static [u8]) -> impl Future<Output = ()> + Send + use<> {
        let input = Arc::downgrade(&self.input);
        async move {
            let Some(input) = input.upgrade() else { return };
            let mut input = input.lock().await;
            if !input.open {
                // Reading the answer reports a lost connection.
                let _ = input.write(request, false).await;
            }
        }
    }

    /// Sends bytes while the channel is read, because a node that prints without end reads nothing.
    pub fn start_sending(&mut self, bytes: Vec<u8>) {
        let input = self.input.clone();
        let sending = tokio::spawn(async move { input.lock().await.write(&bytes, false).await });
        // If a node asks for more, it has read the earlier bytes or never will.
        if let Some(before) = self.sending.replace(sending) {
            before.abort();
        }
    }

    /// The next piece; `None` at the end of the channel, or if stderr exceeds its limit.
    pub async fn next_piece(&mut self) -> Option<ChannelPiece> {
        loop {
            if let Some(piece) = self.scanner.next() {
                return Some(piece);
            }
            if self.ended {
                let rest = self.scanner.rest();
                return (!rest.is_empty()).then_some(ChannelPiece::Text(rest));
            }
            let read = tokio::select! {
                read = self.output.read(&mut self.chunk) => read,
                () = self.stderr.wait_for_excess() => Ok(0),
            };
            match read {
                Ok(n) if n > 0 => self.scanner.push(self.chunk.get(..n).unwrap_or_default()),
                _ => self.ended = true,
            }
        }
    }

    /// Sends a sign of life every `pause` from now on. As long as the returned value is kept, it includes the token of
    /// the awaited answer, whose request has been sent.
    pub async fn keep_alive(&mut self, token: &str, pause: Duration) -> Arc<str> {
        let awaited: Arc<str> = token.into();
        self.input.lock().await.awaited = Arc::downgrade(&awaited);
        let input = Arc::downgrade(&self.input);
        let pings = async move {
            loop {
                tokio::time::sleep(pause).await;
                let Some(input) = input.upgrade() else { return };
                let mut input = input.lock().await;
                let awaited = input.awaited.upgrade();
                let (false, Some(out)) = (input.open, &mut input.bytes) else { continue };
                let line = format!("ping 0 {}\n", awaited.as_deref().unwrap_or("-"));
                if out.write_all(line.as_bytes()).await.is_err() || out.flush().await.is_err() {
                    return;
                }
            }
        };
        self.pings.get_or_insert_with(|| tokio::spawn(pings));
        awaited
    }

    /// Ends the requests. If a request was sent only in part, the end of input must be enough.
    pub async fn finish(&mut self) {
        let mut input = self.input.lock().await;
        let unfinished = input.open;
        if let Some(mut out) = input.bytes.take() {
            if !unfinished {
                let _ = out.write_all(b"quit 0 -\n").await;
            }
            let _ = out.shutdown().await;
        }
    }

    /// Closes the input without a `quit` request, so that the session behaves as after a lost connection.
    pub async fn disconnect(&mut self) {
        if let Some(pings) = self.pings.take() {
            pings.abort();
        }
        if let Some(mut out) = self.input.lock().await.bytes.take() {
            // The other end may already be closed.
            let _ = tokio::time::timeout(Duration::from_secs(1), out.shutdown()).await;
        }
    }

    /// The text on stderr.
    pub fn stderr_text(&self) -> String {
        self.stderr.text()
    }

    /// The failure if the channel ended because stderr exceeded its limit.
    pub fn explain_long_stderr(&self, target: &NodeTarget) -> Option<NodeFailure> {
        self.stderr.explain_excess(target)
    }

    /// After the login, closing the channel is enough to end the other side.
    pub fn finish_login(&mut self) {
        self.exit.detach();
        self.stderr.raise_limit();
    }
}

fn expired_token() -> Weak<str> {
    Arc::downgrade(&Arc::<str>::from(""))
}

impl Drop for SessionChannel {
    fn drop(&mut self) {
        if let Some(pings) = self.pings.take() {
            pings.abort();
        }
        if let Some(sending) = self.sending.take() {
            sending.abort();
        }
    }
}

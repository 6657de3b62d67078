//! Limits the number of connections, and closes idle ones.

use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeMap;
use std::future::Future;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};
use tokio::time::{Instant, Sleep, sleep, timeout};

/// The largest number of connections. If one more arrives, the one that has been idle longest is closed.
pub const CONNECTIONS: usize = 256;
/// The timeout for an idle connection.
pub const IDLE: Duration = Duration::from_secs(60);
/// A connection that was idle for less time is never closed for another one.
const BUSY: Duration = Duration::from_secs(1);

/// A listener whose connections have an idle timeout.
pub struct LimitedListener {
    listener: TcpListener,
    free: Arc<Semaphore>,
    open: Arc<OpenConnections>,
}

impl LimitedListener {
    pub fn new(listener: TcpListener) -> LimitedListener {
        LimitedListener { listener, free: Arc::new(Semaphore::new(CONNECTIONS)), open: Arc::default() }
    }

    /// Waits for a free place. If all are taken, closes an idle connection.
    async fn acquire_place(&self) -> OwnedSemaphorePermit {
        loop {
            if let Ok(permit) = self.free.clone().try_acquire_owned() {
                return permit;
            }
            self.open.end_longest_silent();
            // The semaphore is never closed.
            if let Ok(Ok(permit)) = timeout(Duration::from_millis(100), self.free.clone().acquire_owned()).await {
                return permit;
            }
        }
    }
}

impl axum::serve::Listener for LimitedListener {
    type Io = IdleTimeoutStream;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (IdleTimeoutStream, SocketAddr) {
        loop {
            match self.listener.accept().await {
                Ok((stream, address)) => {
                    let permit = self.acquire_place().await;
                    return (IdleTimeoutStream::new(stream, &self.open, permit), address);
                }
                // There are too many open files, or the client has gone. The next attempt may succeed.
                Err(_) => sleep(Duration::from_millis(100)).await,
            }
        }
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.listener.local_addr()
    }
}

/// The open connections, by number.
#[derive(Default)]
struct OpenConnections(Mutex<BTreeMap<u64, OpenConnection>>);

struct OpenConnection {
    last_byte: Instant,
    /// Closes the connection.
    end: Option<oneshot::Sender<()>>,
}

impl OpenConnections {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<u64, OpenConnection>> {
        self.0.lock()
    }

    fn end_longest_silent(&self) {
        let mut open = self.lock();
        let silent = open.values_mut().filter(|one| one.end.is_some() && one.last_byte.elapsed() >= BUSY);
        if let Some(end) = silent.min_by_key(|one| one.last_byte).and_then(|one| one.end.take()) {
            let _ = end.send(());
        }
    }
}

/// A connection.
pub struct IdleTimeoutStream {
    stream: TcpStream,
    idle: Pin<Box<Sleep>>,
    /// `None` after the connection was closed for another one.
    ended: Option<oneshot::Receiver<()>>,
    number: u64,
    open: Arc<OpenConnections>,
    _permit: OwnedSemaphorePermit,
}

impl IdleTimeoutStream {
    fn new(stream: TcpStream, open: &Arc<OpenConnections>, permit: OwnedSemaphorePermit) -> IdleTimeoutStream {
        let (end, ended) = oneshot::channel();
        let mut all = open.lock();
        let number = all.last_key_value().map_or(0, |(last, _)| last + 1);
        all.insert(number, OpenConnection { last_byte: Instant::now(), end: Some(end) });
        drop(all);
        IdleTimeoutStream {
            stream,
            idle: Box::pin(sleep(IDLE)),
            ended: Some(ended),
            number,
            open: Arc::clone(open),
            _permit: permit,
        }
    }

    /// Restarts the timeout if data was transferred; otherwise lets it run.
    fn check_idle<T>(&mut self, cx: &mut Context<'_>, polled: Poll<io::Result<T>>) -> Poll<io::Result<T>> {
        if polled.is_ready() {
            let now = Instant::now();
            self.idle.as_mut().reset(now + IDLE);
            if let Some(one) = self.open.lock().get_mut(&self.number) {
                one.last_byte = now;
            }
            return polled;
        }
        if let Some(ended) = &mut self.ended {
            match Pin::new(ended).poll(cx) {
                Poll::Pending => ready!(self.idle.as_mut().poll(cx)),
                Poll::Ready(_) => self.ended = None,
            }
        }
        Poll::Ready(Err(io::ErrorKind::TimedOut.into()))
    }
}

impl Drop for IdleTimeoutStream {
    fn drop(&mut self) {
        self.open.lock().remove(&self.number);
    }
}

impl AsyncRead for IdleTimeoutStream {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let polled = Pin::new(&mut self.stream).poll_read(cx, buf);
        self.check_idle(cx, polled)
    }
}

impl AsyncWrite for IdleTimeoutStream {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        let polled = Pin::new(&mut self.stream).poll_write(cx, buf);
        self.check_idle(cx, polled)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

//! Prevents signals from ending suil between steps that belong together.

use suil_base::core::{Cancellation, Problem, Result};
use tokio::signal::unix::{SignalKind, signal};

/// While it exists, no signal except `KILL` ends suil; the signal is remembered instead.
#[derive(Debug)]
pub struct SignalGuard {
    cancellation: Cancellation,
    runtime: Option<tokio::runtime::Runtime>,
}

impl SignalGuard {
    /// Installs the signal handlers.
    pub fn install() -> Result<SignalGuard, Problem> {
        let failed = |e: &std::io::Error| Problem::new(format!("cannot listen for signals: {e}"));
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
        let runtime = runtime.map_err(|e| failed(&e))?;
        let cancellation = Cancellation::default();
        let kinds = [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup(), SignalKind::quit()];
        for kind in kinds {
            let guard = runtime.enter();
            let mut signals = signal(kind).map_err(|e| failed(&e))?;
            drop(guard);
            let cancellation = cancellation.clone();
            runtime.spawn(async move {
                while signals.recv().await.is_some() {
                    cancellation.request();
                }
            });
        }
        Ok(SignalGuard { cancellation, runtime: Some(runtime) })
    }

    /// The stop request, for code that waits.
    pub fn stop(&self) -> &Cancellation {
        &self.cancellation
    }

    /// True if suil has received a signal since [`SignalGuard::install`].
    pub fn is_interrupted(&self) -> bool {
        self.cancellation.is_requested()
    }
}

impl Drop for SignalGuard {
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

//! Steps in the log of `-v`: a line at the start, and one with the result and the duration.

use super::clock;
use std::fmt::{Arguments, Display};
use std::time::Instant;

/// A step that has begun. Without `-v`, it does nothing.
#[must_use = "call `finish` with the result"]
pub struct LoggedStep(Option<(String, Instant)>);

impl LoggedStep {
    pub fn start(subject: Arguments<'_>) -> LoggedStep {
        tracing::debug!("{subject} …");
        LoggedStep(tracing::enabled!(tracing::Level::DEBUG).then(|| (subject.to_string(), clock::instant())))
    }

    pub fn finish(mut self, result: impl Display) {
        self.log_end(&result);
    }

    fn log_end(&mut self, result: &dyn Display) {
        if let Some((subject, begun)) = self.0.take() {
            tracing::debug!("{subject}: {result} ({} ms)", begun.elapsed().as_millis());
        }
    }
}

/// An error or a request to stop ended the step early. Its problem explains why.
impl Drop for LoggedStep {
    fn drop(&mut self) {
        self.log_end(&"not completed");
    }
}

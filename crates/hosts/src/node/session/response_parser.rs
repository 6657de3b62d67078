//! Builds an answer from the pieces of a channel.

use super::marker_scanner::{ChannelPiece, SessionMarker};
use super::session_response::SessionResponse;
use std::time::Duration;

/// The limits of an inner answer: its time and its length.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StepLimit {
    pub time: Duration,
    pub size: usize,
}

/// An answer that is being read.
pub(crate) struct ResponseParser<'a> {
    token: &'a str,
    /// The token of the job that gives this answer. Its end also ends the answer.
    job: &'a str,
    pub has_job_ended: bool,
    pub whole: SessionResponse,
    pub inner: Vec<SessionResponse>,
    /// The index of the inner answer that is being read.
    pub current: Option<usize>,
    begun: bool,
    errors: bool,
    steps: &'a [StepLimit],
    /// The number of bytes so far, including text beside the answer, but not the rest of an inner answer that is too
    /// long.
    pub received: usize,
    /// The number of these bytes that are kept.
    pub kept: usize,
}

impl<'a> ResponseParser<'a> {
    pub fn new(token: &'a str, job: &'a str, steps: &'a [StepLimit]) -> ResponseParser<'a> {
        ResponseParser {
            token,
            job,
            has_job_ended: false,
            whole: SessionResponse::default(),
            inner: vec![SessionResponse::default(); steps.len()],
            current: None,
            begun: false,
            errors: false,
            steps,
            received: 0,
            kept: 0,
        }
    }

    /// Adds a piece. Returns the session's message if it cannot continue.
    pub fn push_piece(&mut self, piece: ChannelPiece) -> Option<String> {
        match piece {
            ChannelPiece::Text(_) if self.exceeded_step_limit().is_some() => {}
            ChannelPiece::Text(text) => {
                self.received += text.len();
                if self.begun {
                    self.push_text(&text);
                }
            }
            ChannelPiece::Mark(SessionMarker::Fatal(words)) => return Some(words),
            ChannelPiece::Mark(SessionMarker::Begin(token)) => match self.step(&token) {
                Some(step) => {
                    self.current = Some(step);
                    self.errors = false;
                }
                None if token == self.token => (self.begun, self.errors) = (true, false),
                None => {}
            },
            ChannelPiece::Mark(SessionMarker::Errors(token)) if token == self.token || self.step(&token).is_some() => {
                if token == self.token {
                    self.current = None;
                }
                self.errors = true;
            }
            ChannelPiece::Mark(SessionMarker::End(token, status)) => match self.step(&token) {
                Some(step) => {
                    if let Some(raw) = self.inner.get_mut(step) {
                        (raw.status, raw.ended) = (status, true);
                    }
                    self.current = None;
                    self.errors = false;
                }
                None if token == self.token && self.begun => {
                    (self.whole.status, self.whole.ended) = (status, true);
                    self.has_job_ended = token == self.job;
                }
                None if token == self.job && token != self.token => {
                    (self.whole.status, self.has_job_ended) = (status, true)
                }
                None => {}
            },
            _ => {}
        }
        None
    }

    /// The length limit of the current inner answer, if it is exceeded.
    pub fn exceeded_step_limit(&self) -> Option<usize> {
        let step = self.current.filter(|i| self.inner.get(*i).is_some_and(|raw| raw.too_long))?;
        self.steps.get(step).map(|limit| limit.size)
    }

    fn push_text(&mut self, text: &[u8]) {
        let limit = self.current.and_then(|i| self.steps.get(i)).map_or(usize::MAX, |limit| limit.size);
        let raw = self.current.and_then(|i| self.inner.get_mut(i)).unwrap_or(&mut self.whole);
        raw.too_long |= raw.stdout.len() + raw.stderr.len() + text.len() > limit;
        if !raw.too_long {
            self.kept += text.len();
            if self.errors { raw.stderr.extend(text) } else { raw.stdout.extend(text) }
        }
    }

    fn step(&self, token: &str) -> Option<usize> {
        let step = token.strip_prefix(self.token)?.strip_prefix('.')?.parse().ok()?;
        (step < self.inner.len()).then_some(step)
    }
}

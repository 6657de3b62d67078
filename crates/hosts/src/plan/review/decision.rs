//! Decides what follows from a concern.

use super::Concern;
use crate::rules::{Consents, Level};

/// From the mildest to the strictest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Decision {
    Go,
    Warn,
    /// The node is refused unless the user agrees before the apply begins.
    Ask,
    Refuse,
}

/// A consent answers a question and silences a warning, but never lifts a refusal.
pub fn decide(concern: &Concern, consents: &Consents) -> Decision {
    let has_consent = concern.rule.consent().is_some_and(|flag| consents.covers(flag, &concern.subject));

    match concern.rule.level() {
        Level::Refuse => Decision::Refuse,
        _ if has_consent => Decision::Go,
        Level::Ask => Decision::Ask,
        Level::Warn => Decision::Warn,
    }
}

//! The rules by which the review of a plan warns, asks or refuses. `table.rs` has one row for each rule.

mod consents;
mod table;

pub use consents::{ConsentFlag, Consents};
pub use table::Rule;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Level {
    /// The plan goes ahead, with a warning.
    Warn,
    /// The plan needs the user's consent.
    Ask,
    /// The node is not changed.
    Refuse,
}

//! Asks a node whether it is well. A check returns what it has found, and never restores anything.

pub(super) mod access;
pub(crate) mod batch_turns;
mod convergence;
pub(super) mod health_watch;
pub(crate) mod next_boot;
pub(crate) mod read_health;
pub(crate) mod repeat_probes;
mod unproven;
pub(crate) mod usual_login;
pub(crate) mod waiting;
pub(crate) mod witnesses;

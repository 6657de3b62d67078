//! Commands that need no modules: `suil run` and `suil unlock`.

pub mod command_plan;
pub mod command_replies;
pub mod earlier_services;
mod excluded_updates;
pub mod hold_nodes;
pub mod remote_command;
pub mod undo_nodes;
pub mod unlock_nodes;

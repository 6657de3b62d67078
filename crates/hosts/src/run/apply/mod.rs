//! Applies a plan batch by batch, and stops after too many failures.

pub mod apply_nodes;
pub mod apply_plan;
mod hook_call;
mod plan_inputs;

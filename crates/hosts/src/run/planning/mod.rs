//! Plans the nodes of a run, and keeps them until their turn.

pub mod node_summary;
pub mod plan_nodes;
pub mod planned_run;
mod rotated_passwords;
mod same_machine;
pub mod second_plan;
pub mod unreachable_nodes;
pub mod waiting_node;

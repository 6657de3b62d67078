//! Plans the nodes of a run, and keeps them until their turn.

mod choose_witnesses;
mod collect_evidence;
pub(crate) mod environment_limits;
pub mod node_summary;
pub mod plan_nodes;
pub mod planned_run;
mod read_node;
mod review_run;
pub mod second_plan;
pub mod unreachable_nodes;
mod unselected_readers;
pub mod waiting_node;

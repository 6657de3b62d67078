//! Requests to a node, its answers, and the facts that several subjects need.

pub mod fact;
pub(crate) mod fact_fields;
pub(crate) mod fact_protocol;
pub(crate) mod job_user;
pub mod node_tools;
pub(crate) mod test_fact;

//! Changes, the values that they carry, and how they are undone.

pub(crate) mod action;
pub(crate) mod change;
pub(crate) mod effects;
pub(crate) mod machine_restart;
pub(crate) mod obstacle;
pub mod originals;
pub(crate) mod package_tool;
pub mod package_transaction;
pub(crate) mod probe;
pub(crate) mod put_script;
pub mod revocations;
pub mod saved_layer_plan;
pub mod secret_content;
pub(crate) mod service_guard;
pub(crate) mod service_readiness;
pub(crate) mod undo;
pub(crate) mod wait_condition;

//! Writes and reads `.runs/` and `facts/` in the workspace.

pub mod attention_note;
pub mod facts_folder;
pub(crate) mod git_commit;
pub mod lookup_record;
pub(crate) mod machine_note;
pub mod merge_shards;
pub mod plan_details;
pub mod planning_note;
pub mod prune_records;
pub(crate) mod run_event_log;
pub mod run_history;
pub mod run_recorder;
mod shard_records;
pub mod value_table;

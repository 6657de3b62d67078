//! All kinds of resources: the facts that each needs, how it is compared with them, and the changes that remove a
//! difference.
//!
//! Input: attributes from module code, facts from a node. Output: requests for facts, changes. Without side effects:
//! nothing here connects, reads a clock or starts a process.
//!
//! | part | has |
//! | --- | --- |
//! | [`shared`] | the trait [`Resource`], and attributes, facts and changes. Begin here |
//! | one folder for each subject, such as [`files`] | the kinds, one file for each |
//! | [`kinds`] | the table of all kinds |
//! | [`compare`], [`removal`] and the other files | work on resources of any kind |
//!
//! A part imports only those above it, and `tests/repository/import_rules.rs` has the order of the subjects. The re-exports here are
//! for code outside this folder.

mod absent_facts;
pub mod accounts;
pub mod commands;
pub mod compare;
pub mod databases;
pub mod fetch;
pub mod files;
pub mod kinds;
pub mod links;
pub mod machine;
pub mod merge_declarations;
pub mod packages;
pub mod removal;
pub mod selinux;
pub mod services;
pub mod shared;
pub mod storage;
pub mod used_resources;
pub mod yaml_wording;

pub use absent_facts::add_absent_facts;
pub use accounts::user::{find_home, find_uid, find_user_attributes, to_user_id};
pub use accounts::user_attributes::UserAttributes;
pub use accounts::user_change::to_membership_id;
pub use commands::health_check::{HealthProbe, HealthSettings, find_health_settings};
pub use compare::{PlannedChange, find_coming_packages, plan_changes, sort_resources};
pub use fetch::checkout::{REMOTE_FACT as REMOTE_REVISION_FACT, RemoteRefs, RemoteRevision};
pub use fetch::old_releases::find_swept_folder;
pub use files::copied_file::has_source_on_node;
pub use files::directory::find_exclusive_folder;
pub use files::file::is_reported_file;
pub use files::file_edit::{find_edit, is_edit, list_written_lines};
pub use files::path_conflict::find_conflicts;
pub use files::setting_separator::AUTOMATIC as AUTOMATIC_SEPARATOR;
pub use kinds::KINDS;
pub use packages::late_answers::find_debconf_obstacle;
pub use packages::openpgp_key::PublicKeys;
pub use services::ansible_jobs::name_ansible_job;
pub use services::service::{find_running_settings, is_access_unit};
pub use services::service_settings::ServiceSettings;
pub use shared::changes::{originals, package_transaction, revocations, saved_layer_plan, secret_content};
pub use shared::declarations::build_resource;
pub use shared::facts::{fact, node_tools};
pub use shared::*;
pub use storage::mount::is_mount;

#[cfg(test)]
mod tests;

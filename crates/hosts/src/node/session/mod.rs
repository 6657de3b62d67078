//! The session on a node: login, channel, shell code, facts, lock and uploads.

pub mod access_backup;
mod channel;
mod collector_files;
mod isolated_script;
pub(super) mod journal_session;
pub(super) mod login;
mod marker_scanner;
pub(super) mod node_facts;
pub mod node_lock;
pub(super) mod node_session;
mod read_response;
mod response_parser;
pub(super) mod script_answer;
mod script_pieces;
pub(super) mod session_context;
pub mod session_pool;
pub(super) mod session_process;
pub(super) mod session_program;
mod session_response;
pub(super) mod session_steps;
mod shell_library;
mod sudo_failure;
pub(super) mod text_limit;
pub(super) mod unfinished_work;
mod upload;
pub(super) mod user_script;

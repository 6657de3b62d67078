//! The basic types that all other code uses: places in files, problems, plain values.
//!
//! Input: nothing. Output: values. Never prints, reads the environment or starts a process.

mod advice;
pub mod atomic_update;
mod backslash_escapes;
mod cancellation;
pub mod clock;
pub mod differences;
pub mod digest;
pub mod digraph;
pub mod duration;
pub mod file;
pub mod file_lock;
pub mod file_stamp;
pub mod file_tree;
pub mod folder_lock;
mod full_file_system;
pub mod glob_matcher;
pub mod hidden_characters;
pub mod json_reader;
pub mod json_value;
pub mod log_mask;
mod logged_step;
pub mod mask;
pub mod nearest;
mod ordering;
pub mod output_mask;
pub mod own_variables;
pub mod parallel_map;
pub mod password_hash;
pub mod place;
mod plain_list;
pub mod plain_value;
mod plain_yaml;
pub mod plural;
pub mod private_folder;
pub mod problem;
mod problem_subject;
pub mod python_json;
pub mod python_number;
mod repeated_search;
pub mod run_list;
pub mod secret_digest;
pub mod secret_forms;
mod secret_lines;
pub mod secret_names;
pub mod secret_shapes;
pub mod shell;
pub mod source_text;
pub mod substring_set;
mod unwrapped_text;

pub use advice::{Advice, NextCommand, OriginalCommand, OriginalVerb};
pub use cancellation::Cancellation;
pub use file_stamp::{DirHandle, FileStamp, ScanTime};
pub use json_value::{JsonNumber, JsonValue};
pub use logged_step::LoggedStep;
pub use mask::Mask;
pub use ordering::{CollectMap, OrderBy};
pub use place::{FileId, Place, TextSpan};
pub use plain_list::PlainList;
pub use plain_value::PlainValue;
pub use problem::{Problem, ProblemNote, Problems, Result};
pub use problem_subject::ProblemSubject;
pub use substring_set::SubstringSet;

/// The version of all results in JSON and YAML. It changes only if readers must change.
pub const OUTPUT_VERSION: i64 = 1;

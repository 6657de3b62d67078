//! Turns layer files into one tree per node, every value remembering its place.
//!
//! Enters: YAML text. Leaves: [`YamlValue`] trees, merged. Never connects, never decrypts unasked, never prints.

pub mod editor_schema;
pub mod expression;
pub mod key_reader;
pub mod merge;
pub mod scalar_resolution;
pub mod secret;
pub mod secret_files;
pub mod tagged_value;
pub mod trace;
pub mod yaml;
pub mod yaml_value;

pub use crate::core::file_tree::FileTree;
pub use key_reader::KeyReader;
pub use merge::{is_same_value, merge_layer};
pub use secret::{Plaintext, Recipients, SecretKeys, Vault, generate_identity};
pub use tagged_value::{MergeStrategy, MergeTag, TaggedContent, TaggedEntry, TaggedValue};
pub use trace::{TraceStep, trace_key};
pub use yaml::load_data_file;
pub use yaml_value::{Ciphertext, LookupQuery, ResolvedScalar, YamlEntry, YamlKind, YamlMap, YamlScalar, YamlValue};

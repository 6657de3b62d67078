//! Tests of the data of nodes: loading, merging, lookups, and what a change affects.
//!
//! `ansible_import/` and `ansible_templates/` are Python programs that compare suil with Ansible itself.

mod affected_nodes; // `suil diff` and `--affected`
mod ansible_loops; // `!CODE` beside ten tasks of Ansible
mod catalogue; // lookups, order, selection and explanations
mod computed_values; // `!CODE`
mod data_corpus; // loading, merging and decrypting the shared corpora
mod editor_schemas; // the JSON Schemas that editors use
mod final_values; // `fields`, `same`, `!TEXT` and `!FILE`
mod lookup_selection; // `module` and `where` of a lookup
mod merge_laws; // merging against a small model, with random layers
mod several_roles; // includes, conflicts and the order of modules
pub mod user_cases; // tests/cases: what users will try
mod workspace_corpus; // tests/conformance/suil: the catalogue of each workspace

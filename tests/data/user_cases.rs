//! The cases of `tests/cases/open`, which describe what users will try. Most of them run the command here. Options of
//! the template engine and answers of nodes are tested beside their code.

mod data_cases;
pub mod expected_answer;
mod graph_cases;
mod lookup_cases;
mod secret_cases;
mod template_cases;

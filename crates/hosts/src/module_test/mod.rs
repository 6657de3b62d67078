//! Runs the cases in `tests/` of a module, without a node.

mod test_case;
mod test_runner;

pub use test_case::ModuleTestCase;
pub use test_runner::run_case;

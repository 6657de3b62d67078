//! Runs Starlark: compiles a module's code once and calls its functions for any node on any thread.
//!
//! The code has no clock, no network and no files outside the module. Steps, memory and depth of every call are
//! limited, and a panic of the interpreter becomes a problem.

mod ansible_functions;
mod arguments;
mod builtin;
mod call;
mod called_functions;
mod compile;
mod config_reads;
mod data_resources;
mod deploy;
mod depth;
mod dropped_resources;
mod evaluation_trace;
mod expression;
mod fact_functions;
mod guarded_source;
mod imported_variables;
mod limit;
mod namespace;
mod pure_functions;
mod put_file;
mod quote_functions;
mod resource_value;
mod script_function;
mod shared_renderings;
mod size_guard;
mod sized_range;
mod sized_text;
mod source_release;
mod starlark_error;
mod starlark_json;
mod starlark_mapping;
mod template_call;
mod template_variables;
mod todo_calls;
mod tree;
mod value_conversion;

pub(super) use arguments::StarlarkArguments;
pub(super) use builtin::{StarlarkBuiltin, StarlarkCallContext};
pub(super) use call::{StarlarkCall, StarlarkCallResult, StarlarkReturnType, StarlarkReturnValue, call_function};
pub(super) use compile::{ModuleProgram, compile_program};
pub(super) use config_reads::ConfigRead;
pub(super) use evaluation_trace::{DeclaredResource, EvaluationTrace, RenderedTemplate, StarlarkFrame};
pub(super) use fact_functions::{FACT_FUNCTIONS, FACT_KEY};
pub(super) use imported_variables::IMPORTED_MODULE;
pub(super) use namespace::StarlarkNamespace;
pub(super) use shared_renderings::SharedRenderings;
pub(super) use starlark_error::StarlarkSources;
pub(super) use todo_calls::TodoCall;
pub(super) use value_conversion::to_plain_value;

pub use ansible_functions::{ANSIBLE_FILTERS, ANSIBLE_TESTS};
pub use called_functions::list_called_functions;
pub use deploy::QueuedOperation;
pub use expression::WorkspaceExpressions;

#[cfg(test)]
mod tests;

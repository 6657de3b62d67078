//! Reads HCL as Terraform does: variable files, and declarations in Terraform code.
//!
//! Input: the text of a file. Output: values with their places. Names are not resolved and functions are not called,
//! because neither is allowed in variable files.
//!
//! The rules are those of HCL 2 in Terraform 1.11, as measured by `tests/conformance/stacks/hcl_oracle.json`. The text
//! is split into tokens (`lexer`), which become a tree (`parser`), which is evaluated (`eval`).

mod big_float;
mod declarations;
mod early_blocks;
mod eval;
mod file_references;
mod hcl_source;
mod hcl_type;
mod init_inputs;
mod json_file_references;
mod json_references;
mod json_syntax;
mod lexer;
mod parser;
mod path_pieces;
mod plain_strings;
mod python_hcl2;
mod references;
mod state_references;
mod state_settings;
mod state_uses;
mod syntax_tree;
mod value_calls;

pub use declarations::{find_backends, find_backends_json, find_declared_variables, find_declared_variables_json};
pub use early_blocks::{EarlyBlocks, read_early_blocks, read_early_json};
pub use file_references::{FileReadKind, FileReference, FileReferences};
pub use init_inputs::{InitInputs, RemoteStateCode, read_init_inputs, read_init_inputs_json};
pub use path_pieces::{PathPiece, PathPieces, is_argument_path};
pub use plain_strings::{HclString, find_strings};
pub use python_hcl2::{HclDifference, HclDifferenceCause, find_differences};
pub use references::{
    BackendBlock, BackendSettings, CodePosition, HclLiteral, HclReferences, ModuleCall, read_backend_settings,
    read_references,
};
pub use state_references::{
    HclTextPart, MODULE_FOLDER, RemoteStateRef, VariableValues, escape_key, find_value, first_name, merge_defaults,
    unescape_key,
};

use eval::HclEvaluator;
use hcl_source::HclSource;
use std::collections::HashMap;
use suil_base::core::json_reader::JsonNodeKind;
use suil_base::core::{FileId, JsonValue, OrderBy, Place, Problems, Result};

/// The endings of code files.
pub const CODE_ENDS: [&str; 4] = [".tf", ".tf.json", ".tofu", ".tofu.json"];

/// True for a file that Terraform or OpenTofu reads as code.
pub fn is_code(name: &str) -> bool {
    !name.starts_with('.') && CODE_ENDS.iter().any(|end| name.ends_with(end))
}

/// True for a variable file that is read without being named.
pub fn is_auto_loaded(name: &str) -> bool {
    let name = name.strip_suffix(".json").unwrap_or(name);
    name == "terraform.tfvars" || name.ends_with(".auto.tfvars")
}

/// Sorts such files in the order in which Terraform reads them: `terraform.tfvars` comes before all others.
pub fn sort_auto_loaded(names: &mut [impl AsRef<str>]) {
    names.order_by_key(|name| (!name.as_ref().starts_with("terraform.tfvars"), name.as_ref().to_owned()));
}

/// A variable in a variable file.
#[derive(Clone, PartialEq, Debug)]
pub struct HclVariable {
    pub name: String,
    pub value: JsonValue,
    /// The place of the name.
    pub place: Place,
}

/// The items that were found in a code file, and the problems in the rest of it. The items are valid even if there are
/// problems, which Terraform reports itself.
#[derive(Clone, PartialEq, Debug)]
pub struct HclItems<T> {
    pub items: Vec<T>,
    pub problems: Problems,
}

/// A `backend` or `cloud` block inside a `terraform` block.
#[derive(Clone, PartialEq, Debug)]
pub struct BackendCode {
    /// `backend` or `cloud`.
    pub keyword: String,
    /// The type of a backend: `s3`, `local`.
    pub label: Option<String>,
    /// The text of the block; in JSON, its settings as an object.
    pub text: String,
    pub place: Place,
}

/// How variable files are interpreted.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum HclDialect {
    /// As Terraform does.
    #[default]
    Terraform,
    /// As the original did, with python-hcl2 7.2.1, for trees whose states were made with it. Files that Terraform
    /// cannot read are refused in any case.
    PythonHcl2,
}

/// Reads a variable file (`*.tfvars`) as Terraform does. The variables are in the order of the file.
///
/// Fails with all problems of the file: invalid HCL, names of variables and functions, blocks, and variables that are
/// set twice.
pub fn read_variables(file: FileId) -> Result<Vec<HclVariable>> {
    read_variables_as(file, HclDialect::Terraform)
}

/// The same with either interpretation. With that of the original, a value is a problem if the original's result is not
/// certain.
pub fn read_variables_as(file: FileId, dialect: HclDialect) -> Result<Vec<HclVariable>> {
    let source = HclSource::new(file);
    let (body, mut problems) = parser::parse(&source);
    for block in &body.blocks {
        let name = source.slice(block.keyword);
        let problem = source.problem(
            block.keyword,
            format!("a variable file cannot have the block `{name}`"),
            "expected `name = value`",
        );
        problems.push(problem.help(format!("write `{name} = {{ … }}` for a map")));
    }
    let mut evaluator = HclEvaluator::new(&source);
    if dialect == HclDialect::PythonHcl2 {
        for (span, difference) in python_hcl2::find_spanned_differences(&source, &body) {
            match difference.original {
                Some(JsonValue::Str(text)) => evaluator.override_text(span, text),
                _ if difference.cause.is_unreadable() => {}
                _ => {
                    let problem = source.problem(
                        span,
                        difference.cause.text(),
                        "expected a value that both tools read the same way",
                    );
                    problems.push(problem.help("write the literal value, or choose to read HCL like Terraform"));
                }
            }
        }
    }
    let mut first: HashMap<&str, Place> = HashMap::with_capacity(body.attributes.len());
    let mut found = Vec::with_capacity(body.attributes.len());
    for setting in &body.attributes {
        let name = source.slice(setting.name);
        let place = source.place(setting.name);
        if let Some(before) = first.get(name) {
            let problem = source.problem(setting.name, format!("`{name}` is set twice"), "expected each variable once");
            problems.push(problem.note_at("first set at", *before));
            continue;
        }
        first.insert(name, place);
        if let Some(value) = evaluator.value(&setting.expression) {
            found.push(HclVariable { name: name.to_owned(), value: value.into_value(), place });
        }
    }
    problems.append(&mut evaluator.problems);
    check_problems(found, problems)
}

/// Reads a variable file in JSON (`*.tfvars.json`), in the order of the file. Strings are not templates.
pub fn read_variables_json(file: FileId) -> Result<Vec<HclVariable>> {
    let source = HclSource::new(file);
    let root = json_syntax::parse(&source).map_err(|problem| vec![*problem])?;
    let JsonNodeKind::Map(map) = root.kind else {
        return Err(source.problem(root.span, "a variable file must contain one object", "expected `{`").into());
    };
    let settings = map.into_iter().filter(|(name, _)| name != "//");
    let found = settings.map(|(name, (span, json))| {
        let value = json_syntax::to_computed(&source, json).map_err(|problem| vec![*problem])?;
        Ok(HclVariable { name, value: value.into_value(), place: source.place(span) })
    });
    found.collect()
}

fn check_problems<T>(found: T, mut problems: Problems) -> Result<T> {
    suil_base::core::problem::sort(&mut problems);
    if problems.is_empty() { Ok(found) } else { Err(problems) }
}

//! The function `todo`. Its calls are also found in the text, so that each branch of the code is covered.

use super::arguments::StarlarkArguments;
use super::builtin::{StarlarkBuiltin, StarlarkCallContext};
use starlark::environment::GlobalsBuilder;
use starlark::syntax::AstModule;
use starlark::values::Value;
use starlark_syntax::syntax::ast::{AstExpr, AstLiteral, ExprP};
use starlark_syntax::syntax::module::AstModuleFields;
use suil_base::core::{FileId, Place, Problems};

const NAME: &str = "todo";

#[derive(Clone, Debug)]
pub struct TodoCall {
    pub place: Place,
    /// Its arguments.
    pub text: String,
}

pub fn add_todo_function(builder: &mut GlobalsBuilder) {
    builder.set(NAME, StarlarkBuiltin { name: NAME, body: note_call });
}

fn note_call<'v>(args: StarlarkArguments<'v>, call: StarlarkCallContext<'v, '_>) -> Result<Value<'v>, Problems> {
    if let Some(context) = call.context {
        context.config().add_reached_todo(args.place);
    }
    Ok(Value::new_none())
}

/// The calls in a file, unless it defines or loads a `todo` of its own.
pub fn find_todo_calls(module: &AstModule, file: FileId) -> Vec<TodoCall> {
    let is_loaded = module.loads().iter().any(|load| load.symbols.contains_key(NAME));
    let is_definition = |line: &str| ["def todo(", "todo ="].iter().any(|start| line.trim_start().starts_with(start));
    let mut calls = Vec::new();
    if !is_loaded && !file.text().lines().any(is_definition) {
        module.statement().visit_expr(|expression| collect_calls(expression, module, file, &mut calls));
    }
    calls
}

fn collect_calls(expression: &AstExpr, module: &AstModule, file: FileId, calls: &mut Vec<TodoCall>) {
    if let ExprP::Call(function, arguments) = &expression.node
        && matches!(&function.node, ExprP::Identifier(name) if name.node.ident == NAME)
    {
        let texts = arguments.args.iter().filter_map(|argument| match &argument.node.expr().node {
            ExprP::Literal(AstLiteral::String(text)) => Some(text.node.as_str()),
            _ => None,
        });
        let begin = module.codemap().resolve_span(expression.span).begin;
        let place =
            Place { file, line: begin.line as u32 + 1, column: begin.column as u32 + 1, width: NAME.len() as u32 };
        calls.push(TodoCall { place, text: texts.collect::<Vec<_>>().join(": ") });
    }
    expression.visit_expr(|inner| collect_calls(inner, module, file, calls));
}

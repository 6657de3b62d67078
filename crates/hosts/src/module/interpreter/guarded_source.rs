//! Adds the calls of [`super::size_guard`] to the text of a module.
//!
//! The interpreter has no hook before an operation, and a short text multiplied by a large number uses up the memory
//! and ends the process. So operations whose result can be larger than their arguments get a check. Line numbers do not
//! change, and [`AddedColumns`] maps columns back to the original.

use starlark::codemap::Span;
use starlark::syntax::AstModule;
use starlark_syntax::syntax::ast::{
    ArgumentP, AssignOp, AstAssignTarget, AstExpr, AstStmt, BinOp, ClauseP, ExprP, ForClauseP, StmtP,
};
use suil_base::core::OrderBy;

/// The operators that are replaced by function calls, each with its function.
pub const OPERATORS: [(&str, &str); 4] =
    [("*", "__suil_multiply"), ("+", "__suil_add"), ("%", "__suil_format"), ("<<", "__suil_shift")];

/// Methods of a string whose result can be larger than their arguments.
const METHODS: [&str; 8] = ["replace", "join", "format", "split", "rsplit", "splitlines", "elems", "codepoints"];

/// The texts that were added: line, column in the new text, and length in characters.
#[derive(Debug, Default, Clone)]
pub struct AddedColumns(Vec<(usize, usize, usize)>);

impl AddedColumns {
    /// The column in the original text, both from zero.
    pub fn original_column(&self, line: usize, column: usize) -> usize {
        let added = self.0.iter().filter(|(at, start, _)| *at == line && *start < column);
        column - added.map(|(_, start, length)| (*length).min(column - start)).sum::<usize>()
    }
}

/// Returns the text with the checks added. The owner of each of the `reading_methods` goes through `__suil_readable`.
pub fn add_size_guards(module: &AstModule, text: &str, reading_methods: &[&str]) -> (String, AddedColumns) {
    let mut guards = GuardInsertions { text, reading_methods, prefixes: Vec::new(), suffixes: Vec::new() };
    guards.visit_statement(module.statement());
    // This visits nested statements as well.
    module.statement().visit_expr(|value| guards.visit_expression(value));
    guards.insert()
}

struct GuardInsertions<'a> {
    text: &'a str,
    reading_methods: &'a [&'a str],
    /// Outer ones before inner ones.
    prefixes: Vec<(usize, String)>,
    suffixes: Vec<(usize, &'static str)>,
}

impl GuardInsertions<'_> {
    fn wrap(&mut self, span: Span, before: String, after: &'static str) {
        self.prefixes.push((span.begin().get() as usize, before));
        self.suffixes.push((span.end().get() as usize, after));
    }

    /// The second pair of brackets keeps a tuple without brackets one argument.
    fn call(&mut self, span: Span, function: &str) {
        self.wrap(span, format!("{function}(("), "))");
    }

    fn visit_statement(&mut self, statement: &AstStmt) {
        match &statement.node {
            StmtP::For(turn) => self.call(turn.over.span, "__suil_turns"),
            StmtP::AssignModify(target, operator, value) => self.visit_assignment(target, *operator, value),
            _ => {}
        }
        statement.visit_stmt(|inner| self.visit_statement(inner));
    }

    /// `x *= y` becomes `x *= check(x, y)`. A target that calls a function is not changed, because it would be called
    /// twice.
    fn visit_assignment(&mut self, target: &AstAssignTarget, operator: AssignOp, value: &AstExpr) {
        let function = match operator {
            AssignOp::Multiply => "__suil_times",
            AssignOp::Percent => "__suil_filled",
            AssignOp::LeftShift => "__suil_shifted",
            AssignOp::Add => "__suil_added",
            AssignOp::BitOr => return self.call(value.span, "__suil_dict"),
            _ => return,
        };
        let range = target.span.begin().get() as usize..target.span.end().get() as usize;
        let Some(name) = self.text.get(range).filter(|name| !name.contains(['(', '\n', '"', '\''])) else { return };
        self.wrap(value.span, format!("{function}({name}, ("), "))");
    }

    fn visit_expression(&mut self, value: &AstExpr) {
        match &value.node {
            ExprP::Dot(owner, method) => {
                if METHODS.contains(&method.node.as_str()) {
                    self.call(owner.span, "__suil_methods");
                }
                if self.reading_methods.contains(&method.node.as_str()) {
                    self.call(owner.span, "__suil_readable");
                }
            }
            ExprP::Call(function, arguments) => {
                let guard = match &function.node {
                    ExprP::Identifier(name) => match name.node.ident.as_str() {
                        "str" | "repr" | "fail" => Some("__suil_shown"),
                        "int" => Some("__suil_digits"),
                        "dict" => Some("__suil_dict"),
                        _ => None,
                    },
                    ExprP::Dot(_, method) if method.node == "update" => Some("__suil_dict"),
                    _ => None,
                };
                for argument in &arguments.args {
                    match (guard, &argument.node) {
                        (Some(guard), ArgumentP::Positional(given)) => self.call(given.span, guard),
                        (_, ArgumentP::KwArgs(given)) => self.call(given.span, "__suil_dict"),
                        _ => {}
                    }
                }
            }
            ExprP::Op(_, BinOp::BitOr, right) => self.call(right.span, "__suil_dict"),
            ExprP::FString(text) => {
                let names: Vec<&str> = text
                    .expressions
                    .iter()
                    .filter_map(|value| match &value.node {
                        ExprP::Identifier(name) => Some(name.node.ident.as_str()),
                        _ => None,
                    })
                    .collect();
                if !names.is_empty() {
                    self.wrap(value.span, format!("(__suil_all_shown({}) and ", names.join(", ")), ")");
                }
                // The parts inside have no place of their own in the text.
                return;
            }
            ExprP::ListComprehension(_, first, clauses) | ExprP::DictComprehension(_, first, clauses) => {
                self.visit_turns(first);
                for clause in clauses {
                    if let ClauseP::For(turns) = clause {
                        self.visit_turns(turns);
                    }
                }
            }
            _ => {}
        }
        value.visit_expr(|inner| self.visit_expression(inner));
    }

    fn visit_turns(&mut self, turns: &ForClauseP<starlark_syntax::syntax::ast::AstNoPayload>) {
        self.call(turns.over.span, "__suil_turns");
    }

    fn insert(self) -> (String, AddedColumns) {
        let prefixes = self.prefixes.iter().map(|(at, added)| (*at, 1, added.as_str()));
        let suffixes = self.suffixes.iter().map(|(at, added)| (*at, 0, *added));
        let mut all: Vec<(usize, u8, &str)> = suffixes.chain(prefixes).collect();
        all.order_by_key(|(at, order, _)| (*at, *order));
        let mut out = String::with_capacity(self.text.len() * 2);
        let mut columns = AddedColumns::default();
        let (mut done, mut line, mut line_start) = (0, 0, 0);
        for (at, _, added) in all {
            let before = self.text.get(done..at).unwrap_or_default();
            out.push_str(before);
            if let Some(end) = before.rfind('\n') {
                line += before.matches('\n').count();
                line_start = out.len() - (before.len() - end - 1);
            }
            let column = out.get(line_start..).unwrap_or_default().chars().count();
            columns.0.push((line, column, added.chars().count()));
            out.push_str(added);
            done = at;
        }
        out.push_str(self.text.get(done..).unwrap_or_default());
        (out, columns)
    }
}

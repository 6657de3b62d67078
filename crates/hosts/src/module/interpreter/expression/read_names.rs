//! Finds the names and paths that an expression uses, such as `vars.staff`. suil reads only these values, so an expression in `vars`
//! can use other variables, and nodes that agree in these values share one evaluation.

use super::super::compile::{build_dialect, run_on_large_stack};
use super::super::depth::check_nesting;
use super::super::starlark_error::{StarlarkSources, from_starlark_error};
use super::TAG;
use starlark::syntax::AstModule;
use starlark_syntax::syntax::ast::{
    ArgumentP, AstExpr, AstLiteral, AstNoPayload, BinOp, CallArgsP, ClauseP, ExprP, ForClauseP, StmtP,
};
use std::collections::BTreeSet;
use suil_base::core::{Problem, Result};
use suil_base::data::expression::DataRead;

/// The names that an expression does not define itself.
#[derive(Default)]
pub struct FreeNames {
    /// Sorted. No path is inside another one.
    pub reads: Vec<DataRead>,
    /// The names of the functions that it calls.
    pub called: BTreeSet<String>,
}

/// The places of problems count one line before the expression.
pub fn list_free_names(expression: &str) -> Result<FreeNames> {
    let (text, sources) = (format!("(\n{expression}\n)\n"), StarlarkSources::default());
    sources.add(TAG, &text);
    check_nesting(TAG, TAG, &text, &sources)?;

    run_on_large_stack(TAG, || {
        let module = AstModule::parse(TAG, text, &build_dialect());
        let module = module.map_err(|error| from_starlark_error(TAG, &sources, &error))?;
        let statement = match &module.statement().node {
            StmtP::Statements(statements) if statements.len() == 1 => statements.first().map(|only| &only.node),
            other => Some(other),
        };
        let Some(StmtP::Expression(expression)) = statement else {
            return Err(Problem::new("`!CODE` has more than one expression").into());
        };

        let mut search = NameSearch::default();
        search.visit(expression);
        Ok(search.finish())
    })
}

#[derive(Default)]
struct NameSearch {
    names: FreeNames,
    /// The variables of the loops and lambdas around the part that is being visited.
    local_names: Vec<String>,
}

impl NameSearch {
    fn visit(&mut self, expression: &AstExpr) {
        if let Some(keys) = self.read_path(expression) {
            return self.names.reads.push(DataRead { keys, is_optional: false });
        }

        let outer_names = self.local_names.len();
        match &expression.node {
            ExprP::Call(function, arguments) => self.visit_call(function, arguments),
            ExprP::Op(key, BinOp::In | BinOp::NotIn, owner) if matches!(owner.node, ExprP::Identifier(_)) => {
                if !self.add_optional_read(owner, key) {
                    expression.visit_expr(|inner| self.visit(inner));
                }
            }
            ExprP::ListComprehension(item, first, clauses) => {
                self.visit_clauses(first, clauses);
                self.visit(item);
            }
            ExprP::DictComprehension(pair, first, clauses) => {
                self.visit_clauses(first, clauses);
                self.visit(&pair.0);
                self.visit(&pair.1);
            }
            ExprP::Lambda(lambda) => {
                lambda.params.iter().for_each(|parameter| parameter.visit_expr(|default| self.visit(default)));
                let parameters = lambda.params.iter().filter_map(|parameter| parameter.ident());
                self.local_names.extend(parameters.map(|name| name.node.ident.clone()));
                self.visit(&lambda.body);
            }
            _ => expression.visit_expr(|inner| self.visit(inner)),
        }
        self.local_names.truncate(outer_names);
    }

    fn visit_call(&mut self, function: &AstExpr, arguments: &CallArgsP<AstNoPayload>) {
        match (&function.node, arguments.args.first().map(|first| &first.node)) {
            (ExprP::Identifier(name), _) => _ = self.names.called.insert(name.node.ident.clone()),
            (ExprP::Dot(owner, method), Some(ArgumentP::Positional(key))) if method.node == "get" => {
                if !self.add_optional_read(owner, key) {
                    self.visit(owner);
                }
            }
            // The name of a method is no key.
            (ExprP::Dot(owner, _), _) => self.visit(owner),
            _ => self.visit(function),
        }
        arguments.args.iter().for_each(|argument| self.visit(argument.expr()));
    }

    fn visit_clauses(&mut self, first: &ForClauseP<AstNoPayload>, clauses: &[ClauseP<AstNoPayload>]) {
        self.visit_loop(first);
        for clause in clauses {
            match clause {
                ClauseP::For(inner) => self.visit_loop(inner),
                ClauseP::If(condition) => self.visit(condition),
            }
        }
    }

    fn visit_loop(&mut self, clause: &ForClauseP<AstNoPayload>) {
        self.visit(&clause.over);
        clause.var.visit_lvalue(|name| self.local_names.push(name.node.ident.clone()));
    }

    /// Returns false unless `owner` is a path and `key` a constant text.
    fn add_optional_read(&mut self, owner: &AstExpr, key: &AstExpr) -> bool {
        let Some((mut keys, key)) = self.read_path(owner).zip(read_text(key)) else { return false };
        keys.push(key);
        self.names.reads.push(DataRead { keys, is_optional: true });
        true
    }

    /// The keys of `vars.app["name"]`; `None` for any other expression, and for a local variable.
    fn read_path(&self, expression: &AstExpr) -> Option<Vec<String>> {
        let (owner, key) = match &expression.node {
            ExprP::Identifier(name) if !self.local_names.contains(&name.node.ident) => {
                return Some(vec![name.node.ident.clone()]);
            }
            ExprP::Dot(owner, key) => (&**owner, key.node.clone()),
            ExprP::Index(parts) => (&parts.0, read_text(&parts.1)?),
            _ => return None,
        };
        let mut keys = self.read_path(owner)?;
        keys.push(key);
        Some(keys)
    }

    /// Drops each path that is inside another one. A path is optional if any of its uses is.
    fn finish(self) -> FreeNames {
        let mut reads: Vec<DataRead> = Vec::new();
        for read in BTreeSet::from_iter(self.names.reads) {
            match reads.last_mut() {
                Some(last) if last.keys == read.keys => last.is_optional |= read.is_optional,
                Some(last) if read.keys.starts_with(&last.keys) => {}
                _ => reads.push(read),
            }
        }
        FreeNames { reads, called: self.names.called }
    }
}

fn read_text(expression: &AstExpr) -> Option<String> {
    match &expression.node {
        ExprP::Literal(AstLiteral::String(text)) if !text.node.is_empty() => Some(text.node.clone()),
        _ => None,
    }
}

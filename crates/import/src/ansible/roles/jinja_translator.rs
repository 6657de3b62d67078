//! Translates values with Jinja into Starlark. It knows the usual operators, filters and tests, and refuses all others.

use super::Converted;
use super::role_scope::{RoleScope, read_fact};
use super::starlark_code::{CodeForm, CodeType, Precedence, StarlarkCode};
use crate::ansible::ansible_value::{AnsibleValue, AnsibleValueKind};
use crate::ansible::expression::is_template;
use crate::ansible::looked_up_file::read_looked_up_file;
use crate::ansible::secret_lookups::SecretLookup;
use crate::ansible::variable_module::is_identifier;
use minijinja::machinery::ast::{BinOpKind, Call, CallArg, CompareOpKind, Expr, Stmt, UnaryOpKind};
use minijinja::machinery::parse;
use minijinja::syntax::SyntaxConfig;
use minijinja::value::ValueKind;
use suil_base::core::PlainValue;
use suil_base::template::is_ansible_filter;
use suil_hosts::module::{ANSIBLE_FILTERS, ANSIBLE_TESTS};

/// The longest expression, before and after its translation. This also limits the depth of recursion.
pub const LONGEST: usize = 2000;

/// Methods that Python and Starlark share.
const METHODS: &str =
    "endswith find get items join keys lower lstrip replace rstrip split splitlines startswith strip upper values";

const TOO_COMPLEX: &str = "its expression is too complex";

impl RoleScope<'_> {
    pub fn translate_value(&mut self, value: &AnsibleValue) -> Converted<StarlarkCode> {
        match &value.kind {
            AnsibleValueKind::Scalar(PlainValue::Str(text)) if is_template(text) => self.translate_text(text),
            AnsibleValueKind::Scalar(plain) => Ok(StarlarkCode::from_scalar(plain.clone())),
            AnsibleValueKind::Literal(text) => Ok(text.as_str().into()),
            AnsibleValueKind::List(items) => {
                let items = items.iter().map(|item| self.translate_value(item)).collect::<Converted<_>>()?;
                self.refuse_omit(value).map(|()| StarlarkCode::list(items))
            }
            AnsibleValueKind::Map(entries) => {
                let entries = entries.iter().map(|(key, entry)| Ok((key.clone(), self.translate_value(entry)?)));
                let entries = entries.collect::<Converted<Vec<_>>>()?;
                self.refuse_omit(value).map(|()| StarlarkCode::mapping(None, &entries))
            }
            AnsibleValueKind::Secret { marker, .. } => Ok(self.declare_secret(&self.name_secret(), marker.clone())),
            AnsibleValueKind::Vault(_) => Err("it is encrypted: `--vault-password-file` takes it over".to_owned()),
            AnsibleValueKind::Withheld(why) | AnsibleValueKind::Unsupported(why) => Err((*why).to_owned()),
        }
    }

    /// Ansible removes such an item or key, and Starlark would keep a `None`.
    fn refuse_omit(&self, value: &AnsibleValue) -> Converted<()> {
        if self.may_be_omit(value) { Err("it has `omit` inside a list or a mapping".to_owned()) } else { Ok(()) }
    }

    fn name_secret(&self) -> String {
        format!("{}_secret", self.trail.last().map_or("task", String::as_str))
    }

    pub fn translate_text(&mut self, text: &str) -> Converted<StarlarkCode> {
        if text.len() > LONGEST || text.contains('\r') {
            return Err(TOO_COMPLEX.to_owned());
        }
        // Between `{{` and `}}`, Ansible takes a backslash as it is.
        let double = |part: &str| match part.rsplit_once("{{") {
            Some((before, inside)) => format!("{before}{{{{{}", inside.replace('\\', r"\\")),
            None => part.to_owned(),
        };
        let source: String = text.split_inclusive("}}").map(double).collect();
        let syntax = SyntaxConfig::builder().trim_blocks(true).keep_trailing_newline(true).build().unwrap_or_default();
        let Ok(Stmt::Template(template)) = parse(&source, "", syntax) else {
            return Err("suil cannot parse its expression".to_owned());
        };
        match template.children.as_slice() {
            // A single expression keeps its type, also in a folded block of YAML.
            [Stmt::EmitExpr(one)] => self.translate(&one.expr),
            [Stmt::EmitExpr(one), Stmt::EmitRaw(end)] if end.raw == "\n" => self.translate(&one.expr),
            statements => self.translate_statements(statements),
        }
    }

    fn translate_statements(&mut self, statements: &[Stmt]) -> Converted<StarlarkCode> {
        let pieces = statements.iter().map(|statement| match statement {
            Stmt::EmitRaw(raw) => Ok(raw.raw.into()),
            Stmt::EmitExpr(emit) => Ok(self.translate(&emit.expr)?.to_piece("to_text")),
            Stmt::IfCond(choice) => {
                let (yes, no) =
                    (self.translate_statements(&choice.true_body)?, self.translate_statements(&choice.false_body)?);
                Ok(self.translate(&choice.expr)?.choose(yes, no))
            }
            _ => Err("it has a loop or another statement of Jinja".to_owned()),
        });
        pieces.collect::<Converted<Vec<_>>>().map(StarlarkCode::concat)
    }

    pub fn translate(&mut self, expression: &Expr) -> Converted<StarlarkCode> {
        self.fuel = self.fuel.checked_sub(1).ok_or(TOO_COMPLEX)?;
        if let Some(lookup) = SecretLookup::from_expression(expression, &mut |_| None) {
            let tag = lookup.to_tag(None, &mut self.stores)?;
            return Ok(self.declare_secret(&self.name_secret(), tag));
        }
        if let Some((base, key)) = self.split_step(expression)? {
            return match base {
                Expr::Var(name) if name.id == "ansible_facts" => read_fact(key.as_str().ok_or(TOO_COMPLEX)?),
                _ => self.translate(base).and_then(|base| select_key(&base, &key)),
            };
        }
        let code = match expression {
            Expr::Var(name) => return self.read_variable(name.id),
            Expr::Const(constant) => {
                StarlarkCode::from_scalar(match (constant.value.kind(), constant.value.to_string()) {
                    (ValueKind::None, _) => PlainValue::Null,
                    (ValueKind::Bool, _) => constant.value.is_true().into(),
                    (ValueKind::Number, number) => PlainValue::from_json(&number)?,
                    (_, text) => text.into(),
                })
            }
            Expr::List(list) => StarlarkCode::list(self.translate_all(&list.items)?),
            Expr::Tuple(tuple) => StarlarkCode::list(self.translate_all(&tuple.items)?),
            Expr::Map(map) => {
                let keys = self.translate_all(&map.keys)?.into_iter().map(|key| key.as_str().map(str::to_owned));
                let keys = keys.collect::<Option<Vec<_>>>().ok_or(TOO_COMPLEX)?;
                StarlarkCode::mapping(None, &keys.into_iter().zip(self.translate_all(&map.values)?).collect::<Vec<_>>())
            }
            Expr::Slice(slice) if slice.step.is_none() => {
                let mut bound = |given: &Option<Expr>| {
                    given.as_ref().map_or(Ok(String::new()), |one| self.translate(one).map(|code| code.text))
                };
                let range = format!("[{}:{}]", bound(&slice.start)?, bound(&slice.stop)?);
                StarlarkCode::atom(self.translate(&slice.expr)?.bracket(Precedence::Atom) + &range, CodeType::Unknown)
            }
            Expr::UnaryOp(unary) => match (&unary.op, self.translate(&unary.expr)?) {
                (UnaryOpKind::Not, operand) => operand.negate(),
                (UnaryOpKind::Neg, operand) => StarlarkCode::new(
                    format!("-{}", operand.bracket(Precedence::Atom)),
                    Precedence::Product,
                    CodeType::Unknown,
                ),
            },
            Expr::BinOp(binary) => combine(binary.op, &self.translate(&binary.left)?, self.translate(&binary.right)?)?,
            Expr::Compare(chain) => {
                let [step] = chain.ops.as_slice() else { return Err(TOO_COMPLEX.to_owned()) };
                self.translate(&chain.expr)?.combine(
                    name_comparison(step.op),
                    Precedence::Comparison,
                    &self.translate(&step.expr)?,
                )
            }
            Expr::IfExpr(choice) => {
                let no = choice.false_expr.as_ref().map_or(Ok("".into()), |no| self.translate(no))?;
                self.translate(&choice.test_expr)?.choose(self.translate(&choice.true_expr)?, no)
            }
            Expr::Filter(filter) => {
                self.translate_filter(filter.name, filter.expr.as_ref().ok_or(TOO_COMPLEX)?, &filter.args)?
            }
            Expr::Test(test) => self.translate_test(test.name, &test.expr, &test.args)?,
            Expr::Call(call) => self.translate_call(call)?,
            _ => return Err(TOO_COMPLEX.to_owned()),
        };
        if code.text.len() > LONGEST { Err(TOO_COMPLEX.to_owned()) } else { Ok(code) }
    }

    fn translate_all(&mut self, expressions: &[Expr]) -> Converted<Vec<StarlarkCode>> {
        expressions.iter().map(|expression| self.translate(expression)).collect()
    }

    /// A named argument becomes the text `name = value`.
    fn translate_arguments(&mut self, arguments: &[CallArg]) -> Converted<Vec<StarlarkCode>> {
        let arguments = arguments.iter().map(|argument| match argument {
            CallArg::Pos(value) => self.translate(value),
            CallArg::Kwarg(name, value) if is_identifier(name) => {
                Ok(StarlarkCode::atom(format!("{name} = {}", self.translate(value)?), CodeType::Unknown))
            }
            _ => Err(TOO_COMPLEX.to_owned()),
        });
        arguments.collect()
    }

    /// Splits `a.b` and `a[b]`.
    fn split_step<'e, 's>(&mut self, expression: &'e Expr<'s>) -> Converted<Option<(&'e Expr<'s>, StarlarkCode)>> {
        Ok(match expression {
            Expr::GetAttr(step) => Some((&step.expr, step.name.into())),
            Expr::GetItem(step) => Some((&step.expr, self.translate(&step.subscript_expr)?)),
            _ => None,
        })
    }

    /// Splits `a.b[0]` into `a` and the argument of `get` and `has`.
    fn split_path<'e, 's>(&mut self, mut expression: &'e Expr<'s>) -> Converted<Option<(&'e Expr<'s>, StarlarkCode)>> {
        let (mut keys, is_facts) =
            (Vec::new(), |base: &Expr| matches!(base, Expr::Var(name) if name.id == "ansible_facts"));
        while let Some((base, key)) = self.split_step(expression)?.filter(|(base, _)| !is_facts(base)) {
            keys.insert(0, key);
            expression = base;
        }
        Ok(if keys.len() > 1 { Some(StarlarkCode::list(keys)) } else { keys.pop() }.map(|path| (expression, path)))
    }

    /// The condition under which an expression is defined.
    fn test_defined(&mut self, expression: &Expr) -> Converted<StarlarkCode> {
        if let Some((base, path)) = self.split_path(expression)? {
            // This refuses the keys that suil does not have.
            self.translate(expression)?;
            let has_key = StarlarkCode::call("has", &[self.translate(base)?, path], CodeType::Bool);
            return Ok(self.test_defined(base)?.combine("and", Precedence::And, &has_key));
        }
        match expression {
            Expr::Var(name) => self.test_variable(name.id),
            Expr::Filter(filter) => match (filter.name, &filter.expr, filter.args.first()) {
                ("default" | "d", Some(value), Some(CallArg::Pos(other))) => {
                    let (first, second) = (self.test_defined(value)?, self.test_defined(other)?);
                    Ok(if second.as_bool() == Some(true) {
                        second
                    } else {
                        first.combine("or", Precedence::Or, &second)
                    })
                }
                // Other filters pass an undefined value on.
                (name, Some(value), _) if !matches!(name, "default" | "d") => self.test_defined(value),
                _ => Ok(true.into()),
            },
            _ => Ok(true.into()),
        }
    }

    fn translate_default(&mut self, value: &Expr, arguments: &[CallArg]) -> Converted<StarlarkCode> {
        let (other, replaces_false) = match arguments {
            [] => ("".into(), false),
            [CallArg::Pos(other)] => (self.translate(other)?, false),
            [CallArg::Pos(other), CallArg::Pos(flag) | CallArg::Kwarg("boolean", flag)] => {
                (self.translate(other)?, self.translate(flag)?.as_bool().ok_or(TOO_COMPLEX)?)
            }
            _ => return Err(TOO_COMPLEX.to_owned()),
        };
        let (is_defined, code) = (self.test_defined(value)?, self.translate(value)?);
        if replaces_false {
            return Ok(is_defined.combine("and", Precedence::And, &code).combine("or", Precedence::Or, &other));
        }
        // An argument of `get` is computed even if it is not needed, so it must not fail.
        let is_empty = [StarlarkCode::list(Vec::new()), StarlarkCode::mapping(None, &[])].contains(&other);
        let is_safe = other.constant.is_some() || is_empty || other.form == CodeForm::LoopVariable;
        let fallback = Some(other.clone()).filter(|other| !other.is_null());
        Ok(match (value, self.split_path(value)?) {
            (Expr::Var(name), _) if is_safe && is_defined.as_bool().is_none() => StarlarkCode::call(
                "config.get",
                &[name.id.into()].into_iter().chain(fallback).collect::<Vec<_>>(),
                CodeType::Unknown,
            ),
            (_, Some((base, path))) if is_safe && self.test_defined(base)?.as_bool() == Some(true) => {
                StarlarkCode::call(
                    "get",
                    &[self.translate(base)?, path].into_iter().chain(fallback).collect::<Vec<_>>(),
                    CodeType::Unknown,
                )
            }
            _ => is_defined.choose(code, other),
        })
    }

    fn translate_filter(&mut self, name: &str, value: &Expr, given: &[CallArg]) -> Converted<StarlarkCode> {
        let (name, is_default) = (name.trim_start_matches("ansible.builtin."), matches!(name, "default" | "d"));
        if is_default && given.len() < 2 && self.test_defined(value)?.as_bool() == Some(true) {
            return self.translate(value);
        }
        if is_default {
            return self.translate_default(value, given);
        }

        let arguments = self.translate_arguments(given)?;
        let (value, is_positional) = (self.translate(value)?, given.iter().all(|one| matches!(one, CallArg::Pos(_))));
        let call = |function: &str, kind| StarlarkCode::call(function, std::slice::from_ref(&value), kind);
        Ok(match (name, arguments.as_slice()) {
            ("length" | "count", []) => call("len", CodeType::Unknown),
            ("min" | "max", []) => call(name, CodeType::Unknown),
            ("string", []) => value.to_text(),
            ("bool", []) if value.kind == CodeType::Bool => value,
            ("list", []) if value.kind == CodeType::List => value,
            ("list", []) => call("list", CodeType::List),
            ("first", []) => StarlarkCode::atom(format!("{}[0]", value.bracket(Precedence::Atom)), CodeType::Unknown),
            ("last", []) => StarlarkCode::atom(format!("{}[-1]", value.bracket(Precedence::Atom)), CodeType::Unknown),
            ("trim", []) => value.to_text().call_method("strip", &[], CodeType::Text),
            ("lower" | "upper", []) | ("replace", [_, _]) if is_positional => {
                value.to_text().call_method(name, &arguments, CodeType::Text)
            }
            ("split", [] | [_]) if is_positional => value.call_method(name, &arguments, CodeType::List),
            ("ternary", [yes, no]) if is_positional => value.choose(yes.clone(), no.clone()),
            ("map", [first, ..]) if first.as_str().is_some_and(|filter| !is_ansible_filter(filter)) => {
                return Err(format!("suil has no filter {first}"));
            }
            _ if ANSIBLE_FILTERS.contains(&name) => {
                let kind = match name {
                    "bool" => CodeType::Bool,
                    "basename" | "dirname" | "join" | "quote" | "regex_replace" => CodeType::Text,
                    "dict2items" | "flatten" | "map" | "reject" | "rejectattr" | "select" | "selectattr" | "sort"
                    | "unique" => CodeType::List,
                    _ => CodeType::Unknown,
                };
                StarlarkCode::call(&format!("ansible.{name}"), &[vec![value], arguments].concat(), kind)
            }
            _ => {
                let function =
                    self.declare_filter(name).ok_or_else(|| format!("the filter `{name}` has no counterpart"))?;
                StarlarkCode::call(&function, &[vec![value], arguments].concat(), CodeType::Unknown)
            }
        })
    }

    fn translate_test(&mut self, name: &str, value: &Expr, given: &[CallArg]) -> Converted<StarlarkCode> {
        let compare =
            |left: StarlarkCode, operator, right: StarlarkCode| left.combine(operator, Precedence::Comparison, &right);
        let read_type = |value| StarlarkCode::call("type", &[value], CodeType::Text);
        Ok(match (name.trim_start_matches("ansible.builtin."), self.translate(value)?) {
            ("defined", _) => self.test_defined(value)?,
            ("undefined", _) => self.test_defined(value)?.negate(),
            ("none", value) => compare(value, "==", StarlarkCode::from_scalar(PlainValue::Null)),
            ("string", value) => compare(read_type(value), "==", "string".into()),
            ("mapping", value) => compare(read_type(value), "==", "mapping".into()),
            (name, value) if ANSIBLE_TESTS.contains(&name) => StarlarkCode::call(
                &format!("ansible.{name}"),
                &[vec![value], self.translate_arguments(given)?].concat(),
                CodeType::Bool,
            ),
            (name, _) => return Err(format!("the test `{name}` has no counterpart")),
        })
    }

    fn translate_call(&mut self, call: &Call) -> Converted<StarlarkCode> {
        let is_positional = call.args.iter().all(|argument| matches!(argument, CallArg::Pos(_)));
        match &call.expr {
            Expr::GetAttr(method) if is_positional && METHODS.split(' ').any(|known| known == method.name) => Ok(self
                .translate(&method.expr)?
                .call_method(method.name, &self.translate_arguments(&call.args)?, CodeType::Unknown)),
            Expr::Var(function) if function.id == "range" && is_positional => {
                let range = StarlarkCode::call("range", &self.translate_arguments(&call.args)?, CodeType::Unknown);
                Ok(StarlarkCode::call("list", &[range], CodeType::List))
            }
            Expr::Var(function) if function.id == "lookup" => self.translate_lookup(call),
            Expr::Var(function) => Err(format!("the function `{}` has no counterpart", function.id)),
            _ => Err("it calls a method that has no counterpart".to_owned()),
        }
    }

    fn translate_lookup(&mut self, call: &Call) -> Converted<StarlarkCode> {
        let arguments = self.translate_arguments(&call.args)?;
        match arguments.iter().map(StarlarkCode::as_str).collect::<Vec<_>>().as_slice() {
            [Some("file" | "ansible.builtin.file"), Some(path)] => {
                let text = read_looked_up_file(&self.role.folder, path)
                    .or_else(|_| read_looked_up_file(&self.roles().finder.root, path))?;
                Ok(text.trim_end().into())
            }
            [Some(plugin), ..] => Err(format!("this `lookup('{plugin}', …)` has no counterpart")),
            _ => Err(TOO_COMPLEX.to_owned()),
        }
    }
}

fn select_key(base: &StarlarkCode, key: &StarlarkCode) -> Converted<StarlarkCode> {
    let fact = base.find_argument_of("ansible.fact").and_then(StarlarkCode::as_str);
    if matches!(fact, Some("default_ipv4" | "default_ipv6")) && key.as_str() != Some("address") {
        return Err(format!("suil has only the `address` of the default route, not {key}"));
    }
    Ok(base.select(key))
}

fn combine(operator: BinOpKind, left: &StarlarkCode, right: StarlarkCode) -> Converted<StarlarkCode> {
    let (word, precedence) = match operator {
        BinOpKind::Concat => {
            return Ok(StarlarkCode::concat([left, &right].map(|side| side.to_piece("ansible.string"))));
        }
        BinOpKind::Pow => return Err(TOO_COMPLEX.to_owned()),
        BinOpKind::ScAnd => ("and", Precedence::And),
        BinOpKind::ScOr => ("or", Precedence::Or),
        BinOpKind::Add => ("+", Precedence::Sum),
        BinOpKind::Sub => ("-", Precedence::Sum),
        BinOpKind::Mul => ("*", Precedence::Product),
        BinOpKind::Div => ("/", Precedence::Product),
        BinOpKind::FloorDiv => ("//", Precedence::Product),
        BinOpKind::Rem => ("%", Precedence::Product),
        BinOpKind::Eq => ("==", Precedence::Comparison),
        BinOpKind::Ne => ("!=", Precedence::Comparison),
        BinOpKind::Lt => ("<", Precedence::Comparison),
        BinOpKind::Lte => ("<=", Precedence::Comparison),
        BinOpKind::Gt => (">", Precedence::Comparison),
        BinOpKind::Gte => (">=", Precedence::Comparison),
        BinOpKind::In => ("in", Precedence::Comparison),
    };
    Ok(left.combine(word, precedence, &right))
}

fn name_comparison(operator: CompareOpKind) -> &'static str {
    match operator {
        CompareOpKind::Eq => "==",
        CompareOpKind::Ne => "!=",
        CompareOpKind::Lt => "<",
        CompareOpKind::Lte => "<=",
        CompareOpKind::Gt => ">",
        CompareOpKind::Gte => ">=",
        CompareOpKind::In => "in",
        CompareOpKind::NotIn => "not in",
    }
}

//! Converts the lookups of secret stores to `!SECRET_FROM`, and collects the commands of those stores.

use super::expression::is_template;
use crate::layer_text::quote;
use minijinja::machinery::ast::{BinOpKind, Call, CallArg, Expr};
use minijinja::machinery::parse_expr;
use std::collections::BTreeMap;

/// The value of each store in `secret_stores`, by its name.
pub type StoreCommands = BTreeMap<String, String>;

/// Returns the result of a template, if it is known.
type RenderText<'a> = &'a mut dyn FnMut(&str) -> Option<String>;

/// A lookup whose arguments are all known.
pub struct SecretLookup {
    plugin: &'static str,
    term: String,
    options: BTreeMap<String, String>,
    /// The part that is read of a secret in JSON.
    json_field: Option<String>,
}

/// The last part of the names of lookup plugins, and the store of each.
const PLUGINS: [(&str, &str); 8] = [
    ("aws_secret", "aws"),
    ("aws_ssm", "ssm"),
    ("hashi_vault", "vault"),
    ("onepassword", "onepassword"),
    ("passwordstore", "pass"),
    ("secretsmanager_secret", "aws"),
    ("sops", "sops"),
    ("ssm_parameter", "ssm"),
];

impl SecretLookup {
    /// Reads a text that is only `{{ lookup(…) }}`, with literal arguments.
    pub fn from_text(text: &str) -> Option<SecretLookup> {
        SecretLookup::from_template(text, &mut |_| None)
    }

    /// The same with arguments that may read variables.
    pub fn from_template(text: &str, render: RenderText) -> Option<SecretLookup> {
        let inside = text.trim().strip_prefix("{{")?.strip_suffix("}}").filter(|inside| !inside.contains('\\'))?;
        SecretLookup::from_expression(&parse_expr(inside).ok()?, render)
    }

    /// Reads `lookup(…)` or `(lookup(…) | from_json).field`.
    pub fn from_expression(expression: &Expr, render: RenderText) -> Option<SecretLookup> {
        let (document, field) = match expression {
            Expr::Call(call) => return SecretLookup::from_call(call, render),
            Expr::GetAttr(step) => (&step.expr, step.name.to_owned()),
            Expr::GetItem(step) => (&step.expr, step.subscript_expr.as_const()?.as_str()?.to_owned()),
            _ => return None,
        };

        let Expr::Filter(filter) = document else { return None };
        let ("from_json", Some(Expr::Call(call))) = (filter.name, &filter.expr) else { return None };
        let lookup = SecretLookup::from_call(call, render)?;
        let is_whole = lookup.json_field.is_none() && matches!(lookup.plugin, "aws" | "ssm" | "sops");
        is_whole.then_some(SecretLookup { json_field: Some(field), ..lookup })
    }

    /// A note for a lookup whose file the workspace would lack.
    pub fn describe_missing_file(&self) -> Option<String> {
        (self.plugin == "sops" && !self.term.starts_with('/'))
            .then(|| format!("copy its file to `{}` in the workspace", self.term))
    }

    fn from_call(call: &Call, render: RenderText) -> Option<SecretLookup> {
        if !matches!(&call.expr, Expr::Var(name) if name.id == "lookup") {
            return None;
        }

        let (mut terms, mut options) = (Vec::new(), BTreeMap::new());
        for argument in &call.args {
            match argument {
                CallArg::Pos(value) => terms.push(read_argument(value, render)?),
                CallArg::Kwarg(name, value) => drop(options.insert((*name).to_owned(), read_argument(value, render)?)),
                _ => return None,
            }
        }
        let [name, term] = terms.as_slice() else { return None };
        let (_, plugin) = PLUGINS.into_iter().find(|(known, _)| name.rsplit('.').next() == Some(known))?;
        let mut term = term.clone();
        // These two also take their options in the term.
        if matches!(plugin, "vault" | "pass") {
            let (named, plain): (Vec<&str>, Vec<&str>) = term.split_whitespace().partition(|word| word.contains('='));
            options.extend(
                named
                    .iter()
                    .filter_map(|word| word.split_once('='))
                    .map(|(name, value)| (name.to_owned(), value.to_owned())),
            );
            term = options.remove("secret").unwrap_or(plain.join(" "));
        }

        let is_nested = plugin == "aws" && options.get("nested").is_some_and(|flag| flag.eq_ignore_ascii_case("true"));
        if is_nested && let [secret, field] = Vec::from_iter(term.split('.'))[..] {
            options.remove("nested");
            return Some(SecretLookup { plugin, term: secret.to_owned(), options, json_field: Some(field.to_owned()) });
        }
        Some(SecretLookup { plugin, term, options, json_field: None })
    }

    /// The tag for this lookup, or for one `entry` of a lookup that returns several secrets. Adds its store to `stores`.
    ///
    /// # Errors
    /// The lookup has an option that the command of the store would ignore.
    pub fn to_tag(&self, entry: Option<&str>, stores: &mut StoreCommands) -> Result<String, String> {
        let mut options = self.options.clone();
        let mut take_flag = |name: &str| options.remove(name).is_some_and(|value| value.eq_ignore_ascii_case("true"));
        let (mut key, mut field, mut has_entries) = (self.term.clone(), self.json_field.clone(), false);
        let (command, passed): (&str, &[(&str, &str)]) = match self.plugin {
            "ssm" => {
                has_entries = take_flag("bypath") && take_flag("shortnames");
                options.retain(|name, _| name != "recursive" && (has_entries || name != "shortnames"));
                key = entry.map_or(key.clone(), |entry| format!("{}/{entry}", key.trim_end_matches('/')));
                (
                    "aws ssm get-parameter --with-decryption --query Parameter.Value --output text --name {key}",
                    &[("region", "--region"), ("profile", "--profile")],
                )
            }
            "aws" => (
                "aws secretsmanager get-secret-value --query SecretString --output text --secret-id {key}",
                &[("region", "--region"), ("profile", "--profile")],
            ),
            "vault" => {
                let (path, name) =
                    self.term.rsplit_once(':').map_or((&*self.term, None), |(path, name)| (path, Some(name)));
                (key, field, has_entries) =
                    (path.replacen("/data/", "/", 1), name.or(entry).map(str::to_owned), name.is_none());
                ("vault kv get -field={field} {key}", &[("url", "-address"), ("namespace", "-namespace")])
            }
            "onepassword" => {
                field = Some(options.remove("field").unwrap_or("password".to_owned()));
                ("op item get --reveal --fields label={field} {key}", &[("vault", "--vault")])
            }
            "pass" => ("pass show {key}", &[]),
            _ => ("sops --decrypt {key}", &[]),
        };
        let is_all_entries = self.options.contains_key("bypath") && !has_entries;
        if has_entries != entry.is_some() || is_all_entries || key.is_empty() || key.starts_with('-') {
            return Err("it reads several secrets at once; each one needs a `!SECRET_FROM` of its own".to_owned());
        }
        let (mut name, mut words) = (self.plugin.to_owned(), command.split(' ').map(str::to_owned).collect::<Vec<_>>());
        let at = words.iter().position(|word| word.starts_with('-')).unwrap_or(words.len());
        for (option, value) in &options {
            let (_, flag) = passed
                .iter()
                .find(|(known, _)| known == option)
                .ok_or(format!("its option `{option}` has no counterpart"))?;
            words.insert(at, format!("{flag}={value}"));
            name = format!(
                "{name}-{}",
                value.rsplit("://").next().unwrap_or(value).replace(|c: char| !c.is_ascii_alphanumeric(), "-")
            );
        }
        let list = format!("[{}]", words.iter().map(|word| quote(word)).collect::<Vec<_>>().join(", "));
        // These give the bytes of Ansible's lookups.
        let settings = match self.plugin {
            "sops" if self.json_field.is_some() => "json: yes",
            _ if self.json_field.is_some() => "json: yes, prompts: no",
            "pass" => "first_line: yes",
            "sops" => "strip: whitespace",
            "vault" => "strip: nothing, prompts: no",
            _ => "strip: newline, prompts: no",
        };
        name.extend(self.json_field.as_ref().map(|_| "-json"));
        stores.insert(name.clone(), format!("{{command: {list}, {settings}}}"));
        let field = field.map(|field| format!(", field: {}", quote(&field))).unwrap_or_default();
        Ok(format!("!SECRET_FROM {{store: {}, key: {}{field}}}", quote(&name), quote(&key)))
    }
}

fn read_argument(argument: &Expr, render: RenderText) -> Option<String> {
    match argument {
        Expr::Var(variable) => render(&format!("{{{{ {} }}}}", variable.id)),
        Expr::BinOp(sum) if matches!(sum.op, BinOpKind::Concat | BinOpKind::Add) => {
            Some(read_argument(&sum.left, render)? + &read_argument(&sum.right, render)?)
        }
        _ => {
            // Ansible also renders a template inside the text of an argument.
            let text = argument.as_const()?.to_string();
            if is_template(&text) { render(&text) } else { Some(text) }
        }
    }
}

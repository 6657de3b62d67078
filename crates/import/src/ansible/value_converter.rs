//! Converts the variables of one host. An expression becomes a tag only if the tag gives Ansible's value on this host.
//! Otherwise it becomes its result, if that is known.

use super::ansible_inventory::{AnsibleInventory, AnsibleVariable, AnsibleVariables};
use super::ansible_value::{AnsibleValue, AnsibleValueKind};
use super::connection_variables::{PREFIX, find_setting, is_shadowed};
use super::expression::{Expression, PathStep, TemplatePiece, is_template, parse_template};
use super::looked_up_file::read_looked_up_file;
use super::role_variables::RoleVariables;
use super::secret_lookups::{SecretLookup, StoreCommands};
use super::value_computer::ValueComputer;
use super::value_shape::{ValueShape, format_steps};
use super::workspace_layers::{MODULE, is_data};
use crate::layer_text::{LayerValue, quote};
use crate::untaken::UntakenItem;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::rc::Rc;
use suil_base::core::PlainValue;
use suil_base::template::VariableTemplate;

/// Ansible's facts without their prefix, and suil's.
const FACTS: [(&str, &str, ValueShape); 8] = [
    ("architecture", "architecture", ValueShape::Text),
    ("default_ipv4.address", "address", ValueShape::Text),
    ("default_ipv6.address", "address6", ValueShape::Optional),
    ("distribution_release", "codename", ValueShape::Text),
    ("fqdn", "fqdn", ValueShape::Text),
    ("hostname", "hostname", ValueShape::Text),
    ("machine", "architecture", ValueShape::Text),
    ("processor_vcpus", "cpus", ValueShape::Int),
];

const SEE_LIST: &str = "see from-ansible.md";

/// The largest number of variables of which each reads the next.
pub const MAX_CHAIN: usize = 40;

/// The data that the expressions of all hosts can read.
pub struct ExpressionScope<'a> {
    pub inventory: &'a AnsibleInventory,
    /// The final variables of each host.
    pub hosts: &'a BTreeMap<String, AnsibleVariables>,
    pub playbooks: &'a Path,
    pub roles: &'a RoleVariables,
    /// The variables that only the inventory sets, for any host.
    own_names: BTreeSet<&'a str>,
    templates: RefCell<BTreeMap<String, Option<Rc<VariableTemplate>>>>,
}

impl<'a> ExpressionScope<'a> {
    pub fn new(
        inventory: &'a AnsibleInventory,
        hosts: &'a BTreeMap<String, AnsibleVariables>,
        playbooks: &'a Path,
        roles: &'a RoleVariables,
    ) -> ExpressionScope<'a> {
        let names = hosts.values().flat_map(AnsibleVariables::iter).map(|variable| variable.name.as_str());
        let own_names = names.filter(|name| is_data(name) && !roles.may_set(name)).collect();
        ExpressionScope { inventory, hosts, playbooks, roles, own_names, templates: RefCell::default() }
    }

    /// True if a host that lacks this variable in the inventory also lacks it in a play.
    pub fn is_left_unset(&self, name: &str) -> bool {
        self.own_names.contains(name)
    }

    pub fn compile(&self, text: &str) -> Option<Rc<VariableTemplate>> {
        let mut templates = self.templates.borrow_mut();
        templates.entry(text.to_owned()).or_insert_with(|| VariableTemplate::new(text).map(Rc::new)).clone()
    }
}

/// A variable as one host gets it.
pub struct ConvertedVariable {
    pub value: LayerValue,
    pub shape: ValueShape,
    pub notes: ConversionNotes,
}

impl ConvertedVariable {
    /// True if it would not follow a change of a value that it reads.
    pub fn is_fixed(&self) -> bool {
        !self.notes.fixed.is_empty() || self.notes.reads_fixed_value
    }

    /// True if the value or a part of it is missing from the data.
    pub fn is_lost(&self) -> bool {
        !self.shape.is_complete() || matches!(self.value, LayerValue::Missing(_))
    }
}

#[derive(Default)]
pub struct ConversionNotes {
    pub untaken: Vec<UntakenItem>,
    /// The expressions that have become their results, and no longer follow what they read.
    pub fixed: Vec<UntakenItem>,
    reads_fixed_value: bool,
    /// The files that `!FILE` reads: the path in the workspace, and the text.
    pub files: Vec<(String, String)>,
    pub stores: StoreCommands,
}

/// Why an expression is not taken over.
#[derive(Default)]
struct Refusal {
    why: String,
    is_secret: bool,
}

impl<T: Into<String>> From<T> for Refusal {
    fn from(why: T) -> Refusal {
        Refusal { why: why.into(), is_secret: false }
    }
}

type Conversion = Result<(LayerValue, ValueShape), Refusal>;

pub struct ValueConverter<'a> {
    scope: &'a ExpressionScope<'a>,
    pub variables: &'a AnsibleVariables,
    converted: BTreeMap<String, Rc<ConvertedVariable>>,
    /// The variables that are being converted.
    trail: Vec<String>,
    notes: ConversionNotes,
    computer: ValueComputer<'a>,
    /// The variables of a play. The module `vars` does not have their values.
    of_play: Option<&'a AnsibleVariables>,
}

impl<'a> ValueConverter<'a> {
    pub fn new(scope: &'a ExpressionScope<'a>, host: Option<&'a str>, variables: &'a AnsibleVariables) -> Self {
        let (converted, trail, notes) = Default::default();
        ValueConverter {
            scope,
            variables,
            converted,
            trail,
            notes,
            computer: ValueComputer::new(scope, host, variables),
            of_play: None,
        }
    }

    #[must_use]
    pub fn with_play(self, variables: &'a AnsibleVariables) -> Self {
        ValueConverter { of_play: Some(variables), ..self }
    }

    /// True if the host gets exactly this value.
    pub fn is_final(&self, variable: &AnsibleVariable) -> bool {
        self.variables.get(&variable.name).is_some_and(|own| Rc::ptr_eq(&own.value, &variable.value))
    }

    pub fn convert(&mut self, variable: &AnsibleVariable) -> Rc<ConvertedVariable> {
        let (name, is_final) = (&variable.name, self.is_final(variable));
        if let Some(known) = self.converted.get(name).filter(|_| is_final) {
            return known.clone();
        }
        let outer = std::mem::take(&mut self.notes);
        self.trail.push(name.clone());
        let (mut value, mut shape) = self.convert_value(&variable.value, &variable.file, name);
        self.trail.pop();
        if !is_data(name) && !matches!(shape, ValueShape::Text | ValueShape::Int | ValueShape::Missing { .. }) {
            let why = "it is no plain value: write the setting under `deployment`";
            self.notes.untaken.push(UntakenItem::new(&variable.file, variable.value.line, name, why));
            (value, shape) = (LayerValue::Missing("no plain value".into()), ValueShape::Missing { is_secret: false });
        }
        let converted = Rc::new(ConvertedVariable { value, shape, notes: std::mem::replace(&mut self.notes, outer) });
        if is_final {
            self.converted.insert(name.clone(), converted.clone());
        }
        converted
    }

    /// `path` is the name of the value in the list.
    fn convert_value(&mut self, value: &AnsibleValue, file: &str, path: &str) -> (LayerValue, ValueShape) {
        let file = value.file.as_deref().unwrap_or(file);
        let item = |why: &str, is_secret| UntakenItem { is_secret, ..UntakenItem::new(file, value.line, path, why) };
        let (comment, untaken) = match &value.kind {
            AnsibleValueKind::Scalar(PlainValue::Str(text)) if is_template(text) => {
                let short: String = text.split_whitespace().collect::<Vec<_>>().join(" ").chars().take(100).collect();
                let is_nested = self.trail.last().is_none_or(|name| name != path);
                let mut refusal = match self.convert_template(text, path.ends_with(']')) {
                    Ok((value, shape)) => {
                        let is_optional = is_nested && matches!(shape, ValueShape::Optional);
                        self.notes.untaken.extend(is_optional.then(|| item("if it is null, it is left out", false)));

                        let lookup = self.find_secret_lookup(text);
                        let has_fixed_key = lookup.is_some() && SecretLookup::from_text(text).is_none();
                        self.notes
                            .fixed
                            .extend((has_fixed_key || self.has_fixed_group(text)).then(|| item(&short, false)));
                        let missing_file = lookup.and_then(|lookup| lookup.describe_missing_file());
                        self.notes.untaken.extend(missing_file.map(|why| item(&why, true)));
                        return (value, shape);
                    }
                    Err(refusal) => refusal,
                };
                match self.computer.compute(text) {
                    Ok(computed) => {
                        self.notes.fixed.extend((!computed.is_constant).then(|| item(&short, false)));
                        return self.convert_value(&AnsibleValue::from_result(computed.value, value.line), file, path);
                    }
                    Err(why) if refusal.why.is_empty() => refusal.why = why,
                    Err(_) => {}
                }
                let reason = if refusal.why.is_empty() { String::new() } else { format!("; {}", refusal.why) };
                let untaken = item(&format!("an expression: {short}{reason}"), refusal.is_secret);
                (short, untaken)
            }
            // Without a value, a variable is not set.
            AnsibleValueKind::Scalar(PlainValue::Null) if self.trail.last().is_some_and(|name| name == path) => {
                let why = "null, which suil does not keep: it is not `defined`, and `default` replaces it";
                self.notes.untaken.extend(is_data(path).then(|| item(why, false)));
                return (LayerValue::Missing("null".to_owned()), ValueShape::Optional);
            }
            AnsibleValueKind::Scalar(PlainValue::Null) => {
                ("null".to_owned(), item("null, which suil does not keep: it is left out", false))
            }
            AnsibleValueKind::Scalar(PlainValue::Str(text)) | AnsibleValueKind::Literal(text)
                if text.trim_start().starts_with("!ENC[") =>
            {
                (SEE_LIST.to_owned(), item("in suil, only a secret starts with `!ENC[`", false))
            }
            AnsibleValueKind::Scalar(plain) => return (LayerValue::Plain(plain.clone()), ValueShape::of_scalar(plain)),
            AnsibleValueKind::Literal(text) => return (LayerValue::Plain(text.into()), ValueShape::Text),
            AnsibleValueKind::List(items) => {
                let convert = |(index, item)| self.convert_value(item, file, &format!("{path}[{index}]"));
                let (values, shapes) = items.iter().enumerate().map(convert).unzip();
                return (LayerValue::List(values), ValueShape::of_list(shapes));
            }
            AnsibleValueKind::Map(entries) => {
                self.notes.untaken.extend(value.difference.map(|why| item(why, false)));
                let convert = |(key, entry): &(String, AnsibleValue)| {
                    let (value, shape) = self.convert_value(entry, file, &format!("{path}.{key}"));
                    ((key.clone(), value), (key.clone(), shape))
                };
                let (values, shapes) = entries.iter().map(convert).unzip();
                return (LayerValue::Map(values), ValueShape::of_map(shapes));
            }
            AnsibleValueKind::Secret { marker, is_number } => {
                self.notes.untaken.extend(is_number.then(|| item("an encrypted number: it is a text now", true)));
                return (LayerValue::Tagged(marker.clone()), ValueShape::Secret);
            }
            AnsibleValueKind::Vault(_) => {
                ("a secret of ansible-vault".to_owned(), item("encrypted: `--vault-password-file` takes it over", true))
            }
            AnsibleValueKind::Unsupported(why) => (SEE_LIST.to_owned(), item(why, false)),
            AnsibleValueKind::Withheld(why) => {
                self.notes.untaken.push(item(why, true));
                let comment = "a secret of ansible-vault".to_owned();
                return (LayerValue::Missing(comment), ValueShape::Missing { is_secret: false });
            }
        };
        let shape = ValueShape::Missing { is_secret: untaken.is_secret };
        self.notes.untaken.push(untaken);
        (LayerValue::Missing(comment), shape)
    }

    fn convert_template(&mut self, text: &str, is_item: bool) -> Conversion {
        if let Some(lookup) = self.find_secret_lookup(text) {
            return self.convert_secret_lookup(&lookup, None);
        }
        let pieces = parse_template(text).ok_or_else(Refusal::default)?;
        match pieces.as_slice() {
            [TemplatePiece::Expression(one)] if is_item => self.convert_item(one),
            [TemplatePiece::Expression(one)] => self.convert_expression(one),
            pieces => self.convert_text(pieces),
        }
    }

    /// Its arguments are computed for this host.
    fn find_secret_lookup(&mut self, text: &str) -> Option<SecretLookup> {
        SecretLookup::from_template(text, &mut |argument| {
            Some(self.computer.compute(argument).ok()?.value.as_str()?.to_owned())
        })
    }

    fn convert_secret_lookup(&mut self, lookup: &SecretLookup, entry: Option<&str>) -> Conversion {
        let tag = lookup.to_tag(entry, &mut self.notes.stores).map_err(|why| Refusal { why, is_secret: true })?;
        Ok((LayerValue::Tagged(tag), ValueShape::Secret))
    }

    fn convert_item(&mut self, expression: &Expression) -> Conversion {
        match self.convert_expression(expression)? {
            (LayerValue::Tagged(_), ValueShape::List(..)) => Err("suil would insert its items into the list".into()),
            (_, ValueShape::Optional) => Err("it may have no value".into()),
            converted => Ok(converted),
        }
    }

    fn convert_expression(&mut self, expression: &Expression) -> Conversion {
        let (tag, shape) = match expression {
            Expression::Text(text) => return Ok((LayerValue::Plain(text.into()), ValueShape::Text)),
            Expression::List(items) => {
                let items: Result<Vec<_>, _> = items.iter().map(|item| self.convert_item(item)).collect();
                let (values, shapes) = items?.into_iter().unzip();
                return Ok((LayerValue::List(values), ValueShape::of_list(shapes)));
            }
            Expression::Sum(terms) => return self.convert_sum(terms),
            Expression::Path(name, steps) => {
                let variable = self.variables.get(name);
                if let (Some(lookup), [PathStep::Key(entry)]) =
                    (variable.and_then(|one| SecretLookup::from_text(one.value.text()?)), steps.as_slice())
                {
                    return self.convert_secret_lookup(&lookup, Some(entry));
                }
                if let Some(variable) = self
                    .of_play
                    .and_then(|all| all.get(name))
                    .filter(|one| steps.is_empty() && matches!(one.value.kind, AnsibleValueKind::Secret { .. }))
                {
                    return Ok(self.convert_value(&variable.value, &variable.file, name));
                }
                let (path, shape) = self.find_path(name, steps)?;
                (format!("!VALUE {}", quote(&path)), shape)
            }
            Expression::Group(group, name) => return self.convert_group(group, name.as_deref()),
            Expression::HostVariable(host, name) => {
                let (options, shape) = self.find_host_variable(host, name)?;
                (format!("!LOOKUP {{{options}}}"), shape)
            }
            Expression::File(path) => {
                let copy = format!("files/{}", path.trim_start_matches("files/"));
                self.notes.files.push((copy.clone(), read_looked_up_file(self.scope.playbooks, path)?));
                (format!("!FILE {}", quote(&copy)), ValueShape::Text)
            }
        };
        Ok((LayerValue::Tagged(tag), shape))
    }

    /// Joins lists. The items of a lookup are inserted into the list around it.
    fn convert_sum(&mut self, terms: &[Expression]) -> Conversion {
        let (mut values, mut shapes) = (Vec::new(), Vec::new());
        for term in terms {
            let (value, ValueShape::List(items, _)) = self.convert_expression(term)? else {
                return Err(Refusal::default());
            };
            match value {
                LayerValue::List(more) => values.extend(more),
                lookup if matches!(term, Expression::Group(..)) => values.push(lookup),
                _ => return Err(Refusal::default()),
            }
            shapes.extend(items.iter().cloned());
        }
        Ok((LayerValue::List(values), ValueShape::of_list(shapes)))
    }

    fn convert_text(&mut self, pieces: &[TemplatePiece]) -> Conversion {
        let is_alone = pieces.iter().filter(|piece| matches!(piece, TemplatePiece::Expression(_))).count() == 1;
        let (mut text, mut is_secret, mut lookup) = (String::new(), false, None);
        for piece in pieces {
            let (path, shape) = match piece {
                TemplatePiece::Literal(literal) | TemplatePiece::Expression(Expression::Text(literal)) => {
                    text.push_str(&literal.replace('{', "{{").replace('}', "}}"));
                    continue;
                }
                TemplatePiece::Expression(Expression::Path(name, steps)) => self.find_path(name, steps)?,
                TemplatePiece::Expression(Expression::HostVariable(host, name)) if is_alone => {
                    let (options, shape) = self.find_host_variable(host, name)?;
                    lookup = Some(options);
                    ("value".to_owned(), shape)
                }
                TemplatePiece::Expression(_) => return Err(Refusal::default()),
            };
            if !shape.is_printable() {
                return Err("a part is no text or number, so suil would write it differently".into());
            }
            is_secret |= matches!(shape, ValueShape::Secret);
            text.push_str(&format!("{{{path}}}"));
        }
        let value = match lookup {
            Some(options) => LayerValue::Tagged(format!("!LOOKUP {{{options}, format: {}}}", quote(&text))),
            None => LayerValue::Text(text),
        };
        Ok((value, if is_secret { ValueShape::Secret } else { ValueShape::Text }))
    }

    /// The dotted path of a variable or a fact.
    fn find_path(&mut self, name: &str, steps: &[PathStep]) -> Result<(String, ValueShape), Refusal> {
        let path = format!("{name}{}", format_steps(steps));
        let fact = path.strip_prefix("ansible_facts.").or_else(|| path.strip_prefix(PREFIX));
        if let Some((_, own, shape)) = FACTS.into_iter().find(|(known, ..)| fact == Some(known)) {
            return Ok((format!("suil.{own}"), shape));
        }
        if path == "inventory_hostname" {
            return Ok(("suil.node".to_owned(), ValueShape::Text));
        }
        if self.of_play.is_some_and(|all| all.get(name).is_some()) {
            return Err(Refusal::default());
        }
        let variables = self.variables;
        let Some(variable) = variables.get(name) else {
            if ["groups", "group_names", "hostvars"].contains(&name) {
                return Err(Refusal::default());
            }
            let why = format!("a host has no variable `{name}` in the inventory");
            return Err(Refusal { why, is_secret: name.contains("vault") });
        };
        let target = to_data_path(variables, &path).filter(|_| !path.contains([' ', '{', '}', '|']));
        let target = target.filter(|target| !target.split('.').any(str::is_empty)).ok_or_else(Refusal::default)?;
        if self.trail.iter().any(|open| open == name) || self.trail.len() > MAX_CHAIN {
            return Err(format!("`{name}` reads itself, or too many others").into());
        }

        let converted = self.convert(variable);
        self.notes.reads_fixed_value |= converted.is_fixed();
        match converted.shape.find(steps) {
            Some(shape) if shape.is_complete() => Ok((target, shape.clone())),
            Some(shape) => Err(Refusal {
                why: format!("`{path}` is not taken over completely"),
                is_secret: matches!(shape, ValueShape::Missing { is_secret: true }),
            }),
            None => Err(format!("a host has no `{path}`").into()),
        }
    }

    /// The options of a lookup that reads a variable of one host.
    fn find_host_variable(&self, host: &str, name: &str) -> Result<(String, ValueShape), Refusal> {
        let (field, shape) = self.find_plain_variable(host, name)?;
        if host.contains(['*', '?', '[', '{', ',', '\\', '!']) {
            return Err(Refusal::default());
        }
        Ok((format!("field: {}, nodes: {}, one: yes", quote(&field), quote(host)), shape))
    }

    fn find_plain_variable(&self, host: &str, name: &str) -> Result<(String, ValueShape), Refusal> {
        let found = self.scope.hosts.get(host).and_then(|variables| {
            let shape = match &variables.get(name)?.value.kind {
                AnsibleValueKind::Scalar(PlainValue::Str(text)) if !is_template(text) && !text.is_empty() => {
                    ValueShape::Text
                }
                AnsibleValueKind::Scalar(PlainValue::Int(_)) => ValueShape::Int,
                _ => return None,
            };
            Some((to_data_path(variables, name).filter(|_| !name.contains([' ', '.', '{']))?, shape))
        });
        found.ok_or_else(|| format!("`{name}` of `{host}` is no plain text or number of the inventory").into())
    }

    /// The lookup of the names of a group's hosts, or of a variable of each.
    fn convert_group(&self, group: &str, name: Option<&str>) -> Conversion {
        let hosts = self.scope.inventory.list_hosts(group);
        if hosts.is_empty() || matches!(group, "all" | "ungrouped") {
            return Err(format!("no host has the role `{group}`").into());
        }
        let convert = |host: &&str| match name {
            Some(name) => self
                .find_host_variable(host, name)
                .map(|(options, shape)| (LayerValue::Tagged(format!("!LOOKUP {{{options}}}")), shape)),
            None => Ok((LayerValue::Plain((*host).into()), ValueShape::Text)),
        };
        let (values, shapes) = hosts.iter().map(convert).collect::<Result<Vec<_>, _>>()?.into_iter().unzip();
        let field = match name.zip(hosts.first()) {
            Some((name, host)) => self.find_plain_variable(host, name)?.0,
            None => "suil.node".to_owned(),
        };
        // A lookup has the order of the names.
        let value = match hosts.is_sorted() {
            true => LayerValue::Tagged(format!("!LOOKUP {{field: {}, role: {}}}", quote(&field), quote(group))),
            false => LayerValue::List(values),
        };
        Ok((value, ValueShape::of_list(shapes)))
    }

    /// True if the converted text names the hosts of a group one by one.
    fn has_fixed_group(&self, text: &str) -> bool {
        fn is_fixed(expression: &Expression, inventory: &AnsibleInventory) -> bool {
            match expression {
                Expression::Group(group, _) => !inventory.list_hosts(group).is_sorted(),
                Expression::Sum(parts) | Expression::List(parts) => parts.iter().any(|part| is_fixed(part, inventory)),
                _ => false,
            }
        }
        matches!(parse_template(text).as_deref(), Some([TemplatePiece::Expression(one)]) if is_fixed(one, self.scope.inventory))
    }
}

/// The path in suil's data of a host's variable, or of a part of it.
fn to_data_path(variables: &AnsibleVariables, path: &str) -> Option<String> {
    if is_data(path) {
        return Some(format!("{MODULE}.{path}"));
    }
    let key = find_setting(path).filter(|key| *key != "ssh_port" && !is_shadowed(path, variables))?;
    Some(format!("deployment.{key}"))
}

//! Finds the parts of Terraform code that `init` depends on, the states that the code reads, and its outputs.

use super::hcl_source::HclSource;
use super::parser;
use super::syntax_tree::{HclBlock, HclExpressionKind};
use lazy_regex::{Lazy, Regex, lazy_regex};
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::{CollectMap, FileId};

/// The parts of one code file that `init` depends on, and the states that it reads.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct InitInputs {
    /// The texts of the blocks `terraform`, `module` and `provider`. If neither they nor `providers` have changed,
    /// `init` need not run again.
    pub texts: Vec<String>,
    /// True if a module is not in the tree.
    pub far: bool,
    /// True if a backend, the encryption or the source of a module has a variable or a local value, which OpenTofu allows.
    /// Then `init` needs the values of variables, as do all commands that use the state.
    pub needs_variables: bool,
    /// The variables that are the `passphrase` of an encryption.
    pub key_variables: BTreeSet<String>,
    pub ephemeral_variables: BTreeSet<String>,
    /// True if the path of an `archive_file` may lead out of the folders of its module and its stack.
    pub has_far_archive: bool,
    /// The names of the outputs, each with whether it may be sensitive.
    pub outputs: BTreeMap<String, bool>,
    /// The first part of the types of resources and data sources.
    pub providers: BTreeSet<String>,
    /// The blocks `data "terraform_remote_state"`.
    pub states: Vec<RemoteStateCode>,
    /// `(state, output)` for each `data.terraform_remote_state.<state>.outputs.<output>`. The output is `*` if the code
    /// uses all of them, a computed one, or the block as a whole.
    pub reads: BTreeSet<(String, String)>,
}

/// A block `data "terraform_remote_state"`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RemoteStateCode {
    pub name: String,
    /// The text of the block; in JSON, its object.
    pub text: String,
    /// Its first and last line, from 1; both are 0 in JSON, where they are not known.
    pub lines: (u32, u32),
    /// `count` or `for_each`, if the block has one of them.
    pub repeated_by: Option<&'static str>,
}

const REPEATERS: [&str; 2] = ["count", "for_each"];

static READ: Lazy<Regex> = lazy_regex!(
    r#"\bdata\s*\.\s*terraform_remote_state\s*\.\s*([A-Za-z0-9_-]+)(?:\s*(?:\[[^\]\n]*\])?\s*\.\s*outputs(?:\s*\.\s*([A-Za-z_][A-Za-z0-9_-]*)|\[\s*"([^"\n]+)"\s*\])?)?"#
);

static VALUE: Lazy<Regex> = lazy_regex!(r"\b(var|local)\.");

/// Reads a code file (`*.tf`). Invalid HCL counts as a whole; Terraform reports the errors.
pub fn read_init_inputs(file: FileId) -> InitInputs {
    let source = HclSource::new(file);
    let (body, problems) = parser::parse(&source);
    let mut setup = InitInputs { reads: find_output_reads(&source.text), ..InitInputs::default() };
    if !problems.is_empty() {
        setup.texts.push(source.text.to_string());
    }
    for block in &body.blocks {
        match source.slice(block.keyword) {
            keyword @ ("terraform" | "module" | "provider") => {
                setup.far |= keyword == "module" && !is_local_module(&source, block);
                setup.needs_variables |= has_early_variable(&source, keyword, block);
                setup.texts.push(source.slice(block.span).to_owned());
                let providers = block.body.blocks.iter().flat_map(|encryption| &encryption.body.blocks);
                let phrases = providers.filter_map(|provider| find_setting(&source, provider, "passphrase"));
                setup.key_variables.extend(phrases.filter_map(|text| text.strip_prefix("var.")).map(str::to_owned));
            }
            "resource" | "data" | "ephemeral" => {
                let mut labels = block.labels.iter().map(|(label, _)| label.as_str());
                let Some(kind) = labels.next() else { continue };
                setup.providers.insert(kind.split('_').next().unwrap_or(kind).to_owned());
                setup.has_far_archive |=
                    kind == "archive_file" && !find_setting(&source, block, "output_path").is_some_and(is_near_path);
                if let ("terraform_remote_state", Some(name)) = (kind, labels.next()) {
                    let text = source.slice(block.span).to_owned();
                    let first = source.place(block.keyword).line;
                    let last = first.saturating_add(u32::try_from(text.matches('\n').count()).unwrap_or(0));
                    let repeated_by = REPEATERS.into_iter().find(|name| find_setting(&source, block, name).is_some());
                    setup.states.push(RemoteStateCode {
                        name: name.to_owned(),
                        text,
                        lines: (first, last),
                        repeated_by,
                    });
                }
            }
            "variable" if is_switched_on(&source, block, "ephemeral") => {
                setup.ephemeral_variables.extend(block.labels.first().map(|(name, _)| name.clone()));
            }
            "output" => {
                let sensitive = is_switched_on(&source, block, "sensitive");
                setup.outputs.extend(block.labels.first().map(|(name, _)| (name.clone(), sensitive)));
            }
            _ => {}
        }
    }
    setup
}

/// The text of a block's setting.
fn find_setting<'a>(source: &'a HclSource, block: &HclBlock, name: &str) -> Option<&'a str> {
    let setting = block.body.attributes.iter().find(|setting| source.slice(setting.name) == name)?;
    Some(source.slice(setting.expression.span))
}

fn is_switched_on(source: &HclSource, block: &HclBlock, name: &str) -> bool {
    find_setting(source, block, name).is_some_and(|text| text != "false")
}

/// True for the text of a path that begins in the folder of its module or its stack, and does not go up.
fn is_near_path(text: &str) -> bool {
    let is_relative = text.strip_prefix('"').is_some_and(|path| !path.starts_with(['/', '$', '%', '~']));
    (is_relative || text.starts_with("\"${path.")) && !text.contains("..")
}

/// True for a module in a folder of the tree.
fn is_local_module(source: &HclSource, block: &HclBlock) -> bool {
    let of = block.body.attributes.iter().find(|setting| source.slice(setting.name) == "source");
    of.is_some_and(|setting| matches!(&setting.expression.node, HclExpressionKind::Text(text) if text.starts_with('.')))
}

/// True if a backend or the encryption in `terraform`, or the source of a `module`, has a variable or a local value.
fn has_early_variable(source: &HclSource, keyword: &str, block: &HclBlock) -> bool {
    let is_named = |span| VALUE.is_match(source.slice(span));
    match keyword {
        "terraform" => block.body.blocks.iter().any(|own| match source.slice(own.keyword) {
            "backend" | "cloud" => own.body.attributes.iter().any(|setting| is_named(setting.expression.span)),
            keyword => keyword == "encryption" && is_named(own.span),
        }),
        "module" => {
            let early = |name| matches!(source.slice(name), "source" | "version");
            block.body.attributes.iter().any(|setting| early(setting.name) && is_named(setting.expression.span))
        }
        _ => false,
    }
}

/// The same for a code file in JSON, which counts as a whole.
pub fn read_init_inputs_json(file: FileId) -> InitInputs {
    let text = file.text();
    let mut setup =
        InitInputs { reads: find_output_reads(&text), texts: vec![text.to_string()], ..InitInputs::default() };
    setup.far = text.contains("\"module\"");
    let root: serde_json::Value = serde_json::from_str(&text).unwrap_or_default();
    let setups = to_objects(&root).filter_map(|body| body.get("terraform")).flat_map(to_objects);
    let backends = setups.flat_map(|body| ["backend", "cloud", "encryption"].map(|key| body.get(key))).flatten();
    let modules =
        to_objects(&root).filter_map(|body| body.get("module")).flat_map(to_objects).flat_map(|all| all.values());
    let sources = modules.flat_map(to_objects).filter_map(|body| body.get("source"));
    setup.needs_variables = backends.chain(sources).any(|json| VALUE.is_match(&json.to_string()));
    let list_blocks =
        |keyword| to_objects(&root).filter_map(move |body| body.get(keyword)).flat_map(to_objects).flatten();
    let is_on = |body, name| to_objects(body).filter_map(|body| body.get(name)).any(|value| *value != false);
    setup.ephemeral_variables =
        list_blocks("variable").filter(|(_, body)| is_on(body, "ephemeral")).map(|(name, _)| name.clone()).collect();
    setup.outputs = list_blocks("output").map(|(name, body)| (name.clone(), is_on(body, "sensitive"))).collect_map();
    for keyword in ["resource", "data", "ephemeral"] {
        for (kind, names) in list_blocks(keyword) {
            setup.providers.insert(kind.split('_').next().unwrap_or(kind).to_owned());
            setup.has_far_archive |= kind == "archive_file";
            if kind == "terraform_remote_state" {
                let state = |(name, body): (&String, &serde_json::Value)| RemoteStateCode {
                    name: name.clone(),
                    text: body.to_string(),
                    lines: (0, 0),
                    repeated_by: REPEATERS
                        .into_iter()
                        .find(|name| to_objects(body).any(|body| body.contains_key(*name))),
                };
                setup.states.extend(to_objects(names).flatten().map(state));
            }
        }
    }
    setup
}

/// An object, or the objects of a list.
fn to_objects(value: &serde_json::Value) -> impl Iterator<Item = &serde_json::Map<String, serde_json::Value>> {
    value.as_object().into_iter().chain(value.as_array().into_iter().flatten().filter_map(|item| item.as_object()))
}

fn find_output_reads(text: &str) -> BTreeSet<(String, String)> {
    let found = READ.captures_iter(text).map(|found| {
        let part = |at| found.get(at).map(|part| part.as_str().to_owned());
        (part(1).unwrap_or_default(), part(2).or_else(|| part(3)).unwrap_or_else(|| "*".to_owned()))
    });
    found.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_an_init_depends_on_and_what_is_read_of_others() {
        let text = r#"
terraform {
  backend "local" { path = "x" }
}
module "net" { source = "../net" }
resource "aws_instance" "web" {
  subnet = data.terraform_remote_state.vpc.outputs.subnet
  other  = try(data.terraform_remote_state.vpc.outputs["two words"], lookup(data.terraform_remote_state.dns[0].outputs, "a"))
}
data "terraform_remote_state" "vpc" { backend = "local" }
data "terraform_remote_state" "dns" { backend = "local" }
locals { a = 1 }
"#;
        let found = read_init_inputs(FileId::new("main.tf", text));
        let set = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect::<BTreeSet<String>>();
        assert_eq!((found.texts.len(), found.far), (2, false));
        assert_eq!(found.providers, set(&["aws", "terraform"]));
        let states: Vec<_> = found.states.iter().map(|state| (state.name.as_str(), state.lines)).collect();
        assert_eq!(states, [("vpc", (10, 10)), ("dns", (11, 11))]);
        let reads: Vec<String> = found.reads.iter().map(|(state, output)| format!("{state}.{output}")).collect();
        assert_eq!(reads, ["dns.*", "vpc.subnet", "vpc.two words"]);
        let json =
            r#"{"data": {"terraform_remote_state": {"vpc": {"backend": "local"}}}, "resource": [{"aws_x": {}}]}"#;
        let found = read_init_inputs_json(FileId::new("main.tf.json", json));
        assert_eq!((found.providers, found.states.len()), (set(&["aws", "terraform"]), 1));
        assert_eq!(read_init_inputs(FileId::new("odd.tf", "}{")).texts, ["}{"]);
    }

    #[test]
    fn the_passphrase_of_an_encryption_is_found() {
        let code = "terraform {\n  encryption {\n    key_provider \"pbkdf2\" \"k\" { passphrase = var.words }\n  }\n}";
        assert_eq!(read_init_inputs(FileId::new("a.tofu", code)).key_variables, ["words".to_owned()].into());
    }

    #[test]
    fn an_init_needs_variables_only_for_backends_and_sources() {
        for (needs, code) in [
            (true, "terraform {\n  backend \"local\" { path = \"${var.a}.tfstate\" }\n}"),
            (true, "terraform {\n  encryption {\n    key_provider \"pbkdf2\" \"k\" { passphrase = var.p }\n  }\n}"),
            (true, "module \"m\" {\n  source = local.m\n}"),
            (false, "module \"m\" {\n  source = \"./var\"\n  a = var.a\n}\nterraform {\n  backend \"local\" {}\n}"),
            (false, r#"provider "x" { a = var.a }"#),
        ] {
            assert_eq!(read_init_inputs(FileId::new("a.tofu", code)).needs_variables, needs, "{code}");
        }
        for (needs, code) in [
            (true, r#"{"terraform": [{"backend": {"local": {"path": "${var.a}"}}}]}"#),
            (true, r#"{"module": {"m": {"source": "./${local.m}"}}}"#),
            (false, r#"{"module": {"m": {"source": "./m", "a": "${var.a}"}}, "terraform": {}}"#),
        ] {
            assert_eq!(read_init_inputs_json(FileId::new("a.tf.json", code)).needs_variables, needs, "{code}");
        }
    }
}

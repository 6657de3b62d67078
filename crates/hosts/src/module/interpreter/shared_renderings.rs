//! Shares the text of a template between nodes, also if their resources differ. A template has no other input than its variables,
//! so a rendering is found by the values that it has read, and by the few other properties of the variables that it can notice.

use super::config_reads::{HEADER_KEY, is_identical};
use crate::module::RevealedConfig;
use parking_lot::RwLock;
use std::collections::{BTreeSet, HashMap, VecDeque};
use suil_base::core::{PlainValue, Problems};
use suil_base::template::{RenderRequest, RenderedText, TemplateDialect};
use zeroize::Zeroizing;

/// For each template: enough for a few roles or systems, each with its two trials of secrets.
const MOST_RENDERINGS: usize = 16;

/// The names that show all variables, unless a variable has the name itself. `__debug` is the function `debug()`.
const NAMES_OF_ALL: [&str; 2] = ["config", "__debug"];

/// Ansible's dialect makes up values for missing names, most of them from other variables. These are the same on all nodes.
const CONSTANTS_OF_ANSIBLE: [&str; 3] = ["ansible_managed", "omit", "template_path"];

/// The latest renderings of each template of a module, the newest first.
#[derive(Default)]
pub struct SharedRenderings(RwLock<HashMap<String, VecDeque<Rendering>>>);

struct Rendering {
    circumstances: Circumstances,
    read_variables: BTreeSet<String>,
    /// Those of the read variables that exist.
    values: RevealedConfig,
    text: Zeroizing<String>,
}

/// What a rendering can notice without reading a variable.
#[derive(PartialEq)]
struct Circumstances {
    dialect: TemplateDialect,
    unset: BTreeSet<String>,
    is_probed: bool,
    /// For the warnings of Ansible's dialect: the names of the facts that variables replace, and whether the node has an IPv6 address.
    ansible_facts: Option<(Vec<String>, bool)>,
}

impl Circumstances {
    fn new(request: &RenderRequest<'_>) -> Circumstances {
        let RenderRequest { vars, dialect, .. } = *request;
        let describe_facts = || {
            let names = vars.as_map().into_iter().flatten().map(|(name, _)| name);
            let has_ipv6 = vars.get_path(&[HEADER_KEY, "address6"]).is_some_and(|address| !address.is_null());
            (names.filter(|name| name.starts_with("ansible_")).cloned().collect(), has_ipv6)
        };

        Circumstances {
            dialect,
            unset: request.unset.clone(),
            is_probed: vars.get_path(&[HEADER_KEY, "family"]) != Some(&PlainValue::Null),
            ansible_facts: (dialect == TemplateDialect::Ansible).then(describe_facts),
        }
    }
}

impl SharedRenderings {
    pub fn find(&self, request: &RenderRequest<'_>) -> Option<RenderedText> {
        let circumstances = Circumstances::new(request);
        let has_same_value =
            |rendering: &Rendering, name: &str| match (rendering.values.get(name), request.vars.get(name)) {
                (Some(one), Some(other)) => is_identical(one, other),
                (one, other) => one.is_none() && other.is_none(),
            };
        let fits = |rendering: &&Rendering| {
            rendering.circumstances == circumstances
                && rendering.read_variables.iter().all(|name| has_same_value(rendering, name))
        };

        let renderings = self.0.read();
        let Rendering { text, read_variables, .. } = renderings.get(request.name)?.iter().find(fits)?;
        Some(RenderedText {
            text: String::clone(text),
            warnings: Problems::new(),
            read_variables: read_variables.clone(),
        })
    }

    pub fn add(&self, request: &RenderRequest<'_>, rendered: &RenderedText) {
        let names = &rendered.read_variables;
        if !rendered.warnings.is_empty() || names.iter().any(|name| may_show_other_variables(name, request)) {
            return;
        }

        let values = names.iter().filter_map(|name| Some((name.clone(), request.vars.get(name)?.clone())));
        let rendering = Rendering {
            circumstances: Circumstances::new(request),
            read_variables: names.clone(),
            values: RevealedConfig(values.collect()),
            text: rendered.text.clone().into(),
        };

        let mut renderings = self.0.write();
        let own = renderings.entry(request.name.to_owned()).or_default();
        own.push_front(rendering);
        own.truncate(MOST_RENDERINGS);
    }
}

fn may_show_other_variables(name: &str, request: &RenderRequest<'_>) -> bool {
    if request.vars.get(name).is_some_and(|value| !value.is_null()) {
        return false;
    }

    // Functions have names that begin with two underscores.
    let is_constant = name.starts_with("__") || CONSTANTS_OF_ANSIBLE.contains(&name);
    NAMES_OF_ALL.contains(&name) || request.dialect == TemplateDialect::Ansible && !is_constant
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::module::interpreter::template_call::list_null_keys;
    use crate::module::tests::Memory;
    use suil_base::template::ModuleTemplates;

    const FIRST: &str = "{peers: [a, b], own: 1, map: {x: 1, y: 2}, suil: {node: a, family: debian}}";

    /// True if a node with the `second` variables gets the text of a node with the [`FIRST`] ones.
    fn is_shared(dialect: TemplateDialect, template: &str, second: &str) -> bool {
        let files = Memory::of([("templates/t.j2", template), ("templates/own.j2", "{{ own }}")]);
        let first = PlainValue::from_yaml(FIRST).expect("yaml");
        let mut changed = first.clone();
        for (name, value) in PlainValue::from_yaml(second).expect("yaml").as_map().expect("a mapping") {
            changed.set(name.as_str(), value.clone());
        }
        let [first, second] =
            [&first, &changed].map(|vars| RenderRequest { name: "t.j2", vars, dialect, unset: list_null_keys(vars) });

        let renderings = SharedRenderings::default();
        renderings.add(&first, &ModuleTemplates::new("app", files).render_request(&first).expect(template));
        renderings.find(&second).is_some()
    }

    #[test]
    fn a_text_is_shared_between_nodes_that_differ_only_in_unread_variables() {
        for dialect in [TemplateDialect::Suil, TemplateDialect::Ansible] {
            for template in
                ["{% for p in peers %}{{ p }}{% endfor %}", "{{ range(2) | list }} {{ map.z | default(0) }}"]
            {
                assert!(is_shared(dialect, template, "{own: 2, more: 3, suil: {node: b, family: arch}}"), "{template}");
            }
        }
    }

    #[test]
    fn a_text_is_not_shared_if_anything_that_it_reads_differs() {
        const OTHER_NODE: &str = "suil: {node: b, family: debian}";
        let in_both_dialects = [
            ("{{ own }}", "own: 2"),
            ("{{ own }}", "own: 1.0"),
            ("{{ peers }}", "peers: [b, a]"),
            ("{{ map }}", "map: {y: 2, x: 1}"),
            ("{{ suil.node }}", OTHER_NODE),
            ("{{ 'word' | hash_password('kim') }}", OTHER_NODE),
            ("{{ config.own }}", "own: 2"),
            ("{{ debug() }}", "more: 3"),
            ("{{ more is defined }}", "more: 3"),
            ("{% include 'own.j2' %}", "own: 2"),
            ("{% extends 'own.j2' %}", "own: 2"),
            ("{% macro show() %}{{ own }}{% endmacro %}{{ show() }}", "own: 2"),
            ("{{ peers }}", "suil: {node: a, family: null}"),
        ];
        for (template, second) in in_both_dialects {
            assert!(!is_shared(TemplateDialect::Suil, template, second), "{template}");
            assert!(!is_shared(TemplateDialect::Ansible, template, second), "{template}");
        }

        for (template, second) in [
            ("{{ inventory_hostname }}", OTHER_NODE),
            ("{{ ansible_os_family }}", "suil: {node: a, family: arch}"),
            ("{{ vars.own }}", "own: 2"),
            ("{{ lookup('vars', 'own') }}", "own: 2"),
            ("{{ ansible_managed }}", "ansible_managed: other"),
        ] {
            assert!(!is_shared(TemplateDialect::Ansible, template, second), "{template}");
        }
    }
}

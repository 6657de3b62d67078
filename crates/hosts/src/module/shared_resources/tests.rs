use crate::module::tests::{Memory, header, module, slice};
use crate::module::{Module, ModuleConfig, ModuleConfigHeader, RevealedSecret};
use crate::resource::Resource;
use std::sync::Arc;

const SCHEMA: &str = "Config = schema(size = t.int(default = 1), word = t.string(optional = True), \
    extra = t.int(if_given = True), token = t.secret(optional = True), pairs = t.any(default = {}))";

/// The name and the data of each node. Most differ from the first in one thing.
const NODES: [(&str, &str); 10] = [
    ("a", "{}"),
    ("b", "{}"),
    ("a", "size: 1"),
    ("a", "size: 2"),
    ("a", "word: w"),
    ("a", "extra: 1"),
    ("a", "token: '!ENC[b25l]'"),
    ("a", "token: '!ENC[dHdv]'"),
    ("a", "pairs: {x: 1, z: 2}"),
    ("a", "pairs: {z: 2, x: 1}"),
];

fn create_module(expression: &str, template: &str) -> Module {
    let code = format!("def resources(config):\n    return file('/a', content = str({expression}))\n");
    module(Memory::of([("code/config.star", SCHEMA), ("code/main.star", &code), ("templates/t.j2", template)]))
}

fn evaluate(module: &Module, (node, data): (&str, &str)) -> (Arc<dyn Resource>, Arc<ModuleConfig>) {
    let header = ModuleConfigHeader { node: node.to_owned(), ..header() };
    let mut reveal = |cipher: &suil_base::data::Ciphertext, _, _: &str| {
        Ok(RevealedSecret::Plaintext(cipher.base64.to_string().into()))
    };
    let mut config = module.config(slice(data).expect("data").as_ref(), &header, &mut reveal).expect("a config");
    config
        .others
        .insert("other".to_owned(), if data == "size: 1" { Default::default() } else { config.public.clone() });

    let config = Arc::new(config);
    (module.resources(&config).expect("resources").remove(0), config)
}

#[track_caller]
fn assert_equal_to_unshared(expression: &str, template: &str) {
    let describe = |module: &Module, node| {
        let (resource, config) = evaluate(module, node);
        (resource.wanted(), config.list_warnings().len(), config.list_reached_todos().len())
    };

    let shared = create_module(expression, template);
    for node in NODES {
        let alone = create_module(expression, template);
        assert_eq!(describe(&shared, node), describe(&alone, node), "{expression} {template} {node:?}");
    }
}

#[test]
fn every_way_to_read_a_config_gives_each_node_its_own_result() {
    let on_any_mapping = [
        "X",
        "repr([X])",
        "'%s' % [X]",
        "'{}'.format(X)",
        "json.encode(X)",
        "dict(X)",
        "dict(**X)",
        "mapping(X)",
        "X | {}",
        "X.items()",
        "X.values()",
        "X.get('node') or X.get('size')",
        "[X[key] for key in X]",
        "len(X)",
        "dir(X)",
        "list(X)",
        "'extra' in X",
        "hasattr(X, 'extra')",
        "getattr(X, 'node', 0)",
        "X == config",
    ];
    for mapping in [
        "config",
        "config.suil",
        "config['suil']",
        "mapping(config)",
        "mapping(config).suil",
        "(module_config('other') or {})",
    ] {
        on_any_mapping.iter().for_each(|expression| assert_equal_to_unshared(&expression.replace('X', mapping), ""));
    }

    for expression in [
        "config.size",
        "config.token",
        "config.pairs",
        "config.suil.node",
        "config.size == 2 and config.word",
        "is_given('size')",
        "module_config('other') == None",
        "warn('a')",
        "print(1)",
        "todo('a', 'b')",
        "file('/dropped') and 1",
    ] {
        assert_equal_to_unshared(expression, "");
    }
}

#[test]
fn every_way_to_read_a_config_in_a_template_gives_each_node_its_own_result() {
    let calls = [
        "render('t.j2')",
        "render('t.j2', config)",
        "render('t.j2', {'size': config.size})",
        "render('t.j2', word = None)",
        "render('t.j2', mapping(config, size = 3))",
    ];
    let expressions = [
        "suil.node",
        "config",
        "size",
        "extra is defined",
        "word is defined",
        "word | default(0)",
        "pairs | default(0)",
    ];
    for call in calls {
        expressions.iter().for_each(|expression| assert_equal_to_unshared(call, &format!("{{{{ {expression} }}}}")));
    }

    assert_equal_to_unshared("render('t.j2', dialect = 'ansible')", "{{ word }}");
    assert_equal_to_unshared("config.pairs.update(a = config.suil) or render('t.j2', config)", "{{ pairs }}");
    assert_equal_to_unshared("render('t.j2', all = config)", "{{ all.suil.node }}");
    assert_equal_to_unshared("render('t.j2', {'all': config.suil})", "{{ all.node }}");
    assert_equal_to_unshared("render('t.j2', config.suil)", "{{ node }}");
    assert_equal_to_unshared("render('t.j2', dialect = 'ansible')", "{{ inventory_hostname }}");
}

#[test]
fn nodes_that_differ_only_in_unread_values_share_their_resources() {
    for expression in ["[config.pairs, config.suil.family, is_given('word')]", "render('t.j2', config)"] {
        let module = create_module(expression, "{{ pairs }}");
        let [first, second] = [("a", "size: 1"), ("b", "size: 2")].map(|node| evaluate(&module, node).0);
        assert!(Arc::ptr_eq(&first, &second), "{expression}");
    }
}

#[test]
fn a_changed_copy_of_the_config_does_not_depend_on_the_name_of_the_node() {
    let expression = "render('t.j2', mapping(config, size = 3))";
    let module = create_module(expression, "{{ size }}");
    let [first, second] = ["a", "b"].map(|node| evaluate(&module, (node, "size: 1")).0);
    assert!(Arc::ptr_eq(&first, &second));

    assert_equal_to_unshared(expression, "{{ suil.node }} {{ pairs }}");
}

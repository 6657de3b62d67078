//! Tests blocks that read states and take their settings from local values, variables or the items of `for_each`.

use super::state_places::{backend, codes, reads, scan};
use suil_terraform::graph::WarningCode;

/// Returns the edges of a tree with the stacks `net`, `dns` and `app`, where `app` has this code.
fn read_by(code: &str) -> (Vec<String>, Vec<WarningCode>) {
    let state = |name: &str| backend("s3", &format!("bucket = \"b\"\nkey = \"{name}/it.tfstate\""));
    let graph = scan(&[
        ("stacks/app/main.tf", &(state("app") + code)),
        ("stacks/app/terraform.tfvars", "env = \"net\"\n"),
        ("stacks/dns/main.tf", &state("dns")),
        ("stacks/net/main.tf", &state("net")),
    ]);
    (reads(&graph), codes(&graph))
}

fn data(settings: &str) -> String {
    format!("data \"terraform_remote_state\" \"it\" {{\n  backend = \"s3\"\n  {settings}\n}}\n")
}

#[test]
fn the_settings_of_a_state_may_be_local_values_and_variables() {
    let common = "locals {\n  common = { bucket = \"b\", region = \"eu\" }\n  end = \"it.tfstate\"\n  key = \"net/${local.end}\"\n}\n";
    for settings in [
        "config = { bucket = local.common.bucket, key = local.key }",
        "config = merge(local.common, { key = \"net/it.tfstate\" })",
        "config = merge(local.common, { bucket = \"b\" }, { key = local.key })",
        "config = { bucket = \"b\", key = \"${var.env}/it.tfstate\" }",
        "config = { bucket = var.bucket, key = local.key }",
    ] {
        let variables = "variable \"env\" {}\nvariable \"bucket\" {\n  default = \"b\"\n}\n";
        let found = read_by(&(common.to_owned() + variables + &data(settings)));
        assert_eq!(found, (vec!["stacks/app stacks/net".to_owned()], vec![]), "{settings}");
    }
    let named = "locals {\n  states = { net = { bucket = \"b\", key = \"net/it.tfstate\" } }\n}\n";
    let found = read_by(&(named.to_owned() + &data("config = local.states.net")));
    assert_eq!(found, (vec!["stacks/app stacks/net".to_owned()], vec![]));
}

#[test]
fn a_block_with_for_each_reads_the_state_of_each_item() {
    let both = vec!["stacks/app stacks/dns".to_owned(), "stacks/app stacks/net".to_owned()];
    let locals = "locals {\n  names = [\"dns\", \"net\"]\n  keys = { a = \"dns\", \"b.c\" = \"net\" }\n}\n";
    for (items, name) in [
        ("toset([\"dns\", \"net\"])", "each.key"),
        ("toset(local.names)", "each.value"),
        ("local.keys", "each.value"),
        ("{ a = { name = \"dns\" }, b = { name = \"net\" } }", "each.value.name"),
    ] {
        let settings = format!("for_each = {items}\n  config = {{ bucket = \"b\", key = \"${{{name}}}/it.tfstate\" }}");
        assert_eq!(read_by(&(locals.to_owned() + &data(&settings))), (both.clone(), vec![]), "{items}");
    }
}

/// An object that is read as a whole has the values of the variable file, not those of the default.
#[test]
fn whole_objects_and_empty_ones_are_those_of_the_variable_file() {
    let net = vec!["stacks/app stacks/net".to_owned()];
    let state = |name: &str| backend("s3", &format!("bucket = \"b\"\nkey = \"{name}/it.tfstate\""));
    let edges = |code: &str, variables: &str| {
        let default = "variable \"all\" {\n  default = { bucket = \"b\", key = \"dns/it.tfstate\" }\n}\n";
        let module = "variable \"own\" {}\n".to_owned() + &data("config = { bucket = \"b\", key = var.own.key }");
        let graph = scan(&[
            ("stacks/app/main.tf", &(state("app") + default + code)),
            ("stacks/app/terraform.tfvars", variables),
            ("stacks/dns/main.tf", &state("dns")),
            ("stacks/net/main.tf", &state("net")),
            ("modules/reader/main.tf", &module),
        ]);
        (reads(&graph), codes(&graph))
    };
    let module = |own: &str| format!("module \"m\" {{\n  source = \"../../modules/reader\"\n  own = {own}\n}}\n");
    for code in [
        data("config = var.all"),
        "locals {\n  copy = local.first\n  first = var.all\n}\n".to_owned() + &data("config = local.copy"),
        module("var.all"),
        "locals {\n  more = { states = var.all }\n}\n".to_owned() + &module("local.more.states"),
    ] {
        let found = edges(&code, "all = { bucket = \"b\", key = \"net/it.tfstate\" }\n");
        assert_eq!(found, (net.clone(), vec![]), "{code}");
    }
    let each = data("for_each = var.all\n  config = { bucket = \"b\", key = each.value }");
    assert_eq!(edges(&each, "all = { a = \"net/it.tfstate\" }\n"), (net, vec![]));
    assert_eq!(edges(&each, "all = {}\n"), (vec![], vec![]));
}

#[test]
fn a_setting_that_is_computed_makes_a_warning() {
    let locals = "locals {\n  a = local.b\n  b = local.a\n  c = \"${local.c}${local.c}x\"\n}\n";
    for settings in [
        "config = { bucket = \"b\", key = local.a }",
        "config = { bucket = \"b\", key = local.c }",
        "config = local.missing",
        "config = merge({ bucket = \"b\" }, local.a)",
        "for_each = var.all\n  config = { bucket = \"b\", key = each.value }",
        "config = { bucket = \"b\", key = data.x.y.z }",
    ] {
        let found = read_by(&(locals.to_owned() + &data(settings)));
        assert_eq!(found, (vec![], vec![WarningCode::RemoteStateDynamic]), "{settings}");
    }
}

#[test]
fn a_computed_setting_closes_no_cycle() {
    let state = |name: &str| backend("s3", &format!("bucket = \"b\"\nkey = \"{name}\""));
    let read = |name: &str| {
        format!("locals {{\n  key = \"{name}\"\n}}\n{}", data("config = { bucket = \"b\", key = local.key }"))
    };
    let graph = scan(&[
        ("stacks/a/main.tf", &(state("a") + &read("b"))),
        ("stacks/b/main.tf", &(state("b") + &data("config = { bucket = \"b\", key = \"a\" }"))),
    ]);
    assert_eq!(
        (reads(&graph), codes(&graph)),
        (vec!["stacks/b stacks/a".to_owned()], vec![WarningCode::InferredSuppressed])
    );
}

/// OpenTofu allows variables in a backend.
#[test]
fn a_backend_may_have_variables_that_a_file_or_a_default_sets() {
    let code = |key: &str| {
        let variables =
            "variable \"env\" {\n  default = \"dev\"\n}\nvariable \"site\" {}\nlocals {\n  end = \"it\"\n}\n";
        backend("s3", &format!("bucket = \"b\"\nkey = \"{key}\"")) + variables
    };
    let place = |key: &str, more: &[(&str, &str)]| {
        let code = code(key);
        let graph = scan(&[&[("stacks/app/main.tofu", code.as_str())], more].concat());
        (graph.stacks[0].state.clone().unwrap_or_default(), codes(&graph))
    };
    let key = "${var.env}/${local.end}";
    assert_eq!(place(key, &[]), ("s3://b/dev/it".to_owned(), vec![]));
    let config = "stacks/app/.stackorder.yaml";
    for (more, state) in [
        (&[("stacks/app/x.auto.tfvars", "env = \"prod\"\n")][..], "s3://b/prod/it"),
        (&[("stacks/app/x.auto.tfvars", "env = 3\n")], "s3://b/3/it"),
        (&[(config, "var_files: [x.tfvars]\n"), ("stacks/app/x.tfvars", "env = \"test\"\n")], "s3://b/test/it"),
        (&[(config, "env: {TF_VAR_env: stage}\n")], "s3://b/stage/it"),
        (&[(config, "workspace: eu\n")], "s3://b/env:/eu/dev/it"),
    ] {
        assert_eq!(place(key, more), (state.to_owned(), vec![]), "{more:?}");
    }
    for unknown in ["${var.site}/it", "${lower(var.env)}/it"] {
        assert_eq!(place(unknown, &[]), (String::new(), vec![WarningCode::BackendDynamic]), "{unknown}");
    }
    let object = &[("stacks/app/terraform.tfvars.json", r#"{"site": {"name": "eu", "ports": [1]}}"#)];
    assert_eq!(place("${var.site.name}/it", object), ("s3://b/eu/it".to_owned(), vec![]));
    // The types of attributes may have defaults.
    let typed = "variable \"set\" {\n  default = {}\n  type = object({ name = optional(string, \"eu\"), at = optional(object({ zone = string }), { zone = \"a\" }) })\n}\n";
    for (given, state) in
        [("", "s3://b/eu-a/it"), ("set = { name = \"us\", at = { zone = \"b\" } }\n", "s3://b/us-b/it")]
    {
        let more = &[("stacks/app/set.tf", typed), ("stacks/app/terraform.tfvars", given)];
        assert_eq!(place("${var.set.name}-${var.set.at.zone}/it", more), (state.to_owned(), vec![]));
    }
}

const MAPS: &str = r#"
variable "env" {}
variable "unset" {}
variable "blank" {
  default = ""
}
variable "nothing" {
  default = null
}
locals {
  states = { net = { bucket = "b", key = "net/it.tfstate" } }
  keys   = { net = "net/it.tfstate" }
  open   = { a = "dns/it.tfstate", (var.env) = "net/it.tfstate" }
  copy   = local.keys
  name   = var.env
  found  = coalesce(local.empty, lookup(local.copy, local.name, "dns/it.tfstate"))
  empty  = var.blank
  loop   = coalesce(local.loop, local.loop, lookup(local.keys, local.loop, local.loop))
}
"#;

#[test]
fn lookup_and_coalesce_are_computed() {
    let net = (vec!["stacks/app stacks/net".to_owned()], vec![]);
    for key in [
        r#"lookup(local.keys, "net")"#,
        r#"lookup(local.keys, var.env, "dns/it.tfstate")"#,
        r#"lookup(local.keys, "other", "${var.env}/it.tfstate")"#,
        r#"lookup(lookup(local.states, "net"), "key", null)"#,
        r#"coalesce(var.nothing, var.blank, null, local.keys.net, var.unset)"#,
        r#""${coalesce(lookup(local.keys, "other", null), var.env)}/it.tfstate""#,
        "local.found",
    ] {
        let block = data(&format!("config = {{ bucket = \"b\", key = {key} }}"));
        assert_eq!(read_by(&(MAPS.to_owned() + &block)), net, "{key}");
    }
    let each = r#"config = { bucket = lookup(each.value, "bucket"), key = lookup(each.value, "key", "") }"#;
    for settings in [
        format!("for_each = local.states\n  {each}"),
        format!("for_each = {{ a = local.states.net }}\n  {each}"),
        r#"config = lookup(local.states, "net")"#.to_owned(),
    ] {
        assert_eq!(read_by(&(MAPS.to_owned() + &data(&settings))), net, "{settings}");
    }
    let json = r#"{"data": {"terraform_remote_state": {"it": {"backend": "s3",
        "config": {"bucket": "${coalesce(var.blank, \"b\")}", "key": "${lookup(local.keys, \"net\")}"}}}}}"#;
    let graph = scan(&[
        ("stacks/app/main.tf", &(backend("s3", "bucket = \"b\"\nkey = \"app\"") + MAPS)),
        ("stacks/app/read.tf.json", json),
        ("stacks/net/main.tf", &backend("s3", "bucket = \"b\"\nkey = \"net/it.tfstate\"")),
    ]);
    assert_eq!((reads(&graph), codes(&graph)), net);
}

#[test]
fn a_default_never_replaces_an_unknown_value() {
    for key in [
        r#"lookup(var.unset, "net", "dns/it.tfstate")"#,
        r#"lookup(local.keys, var.unset, "dns/it.tfstate")"#,
        r#"lookup(local.open, "net", "dns/it.tfstate")"#,
        r#"lookup(local.states, "net", "dns/it.tfstate")"#,
        r#"coalesce(var.unset, "dns/it.tfstate")"#,
        r#"coalesce(local.open.net, "dns/it.tfstate")"#,
        r#"coalesce(data.x.y.z, "dns/it.tfstate")"#,
        "local.loop",
    ] {
        let block = data(&format!("config = {{ bucket = \"b\", key = {key} }}"));
        assert_eq!(read_by(&(MAPS.to_owned() + &block)), (vec![], vec![WarningCode::RemoteStateDynamic]), "{key}");
    }
}

#[test]
fn a_variable_without_a_value_is_named() {
    let own = backend("s3", "bucket = \"b\"\nkey = \"app\"");
    let module = "variable \"name\" {}\n".to_owned() + &data("config = { bucket = var.name, key = \"k\" }");
    for code in [
        own.clone() + &data("config = { bucket = var.site, key = \"k\" }"),
        own.clone() + &data("config = { bucket = \"b\", key = \"${var.site.name}/k\" }"),
        own.clone() + &data("config = { bucket = coalesce(local.bucket, \"b\"), key = \"k\" }"),
        own.clone() + &data("config = { bucket = lookup(var.site, \"bucket\", \"b\"), key = \"k\" }"),
        own.clone() + &data("config = merge(var.site, { key = \"k\" })"),
        own.clone() + &data("workspace = var.site\n  config = { bucket = \"b\", key = \"k\" }"),
        own.clone() + &data("for_each = var.site\n  config = { bucket = \"b\", key = each.value.key }"),
        own.clone() + "module \"m\" {\n  source = \"../../modules/reader\"\n  name = local.bucket\n}\n",
        backend("s3", "bucket = local.bucket\nkey = \"app\""),
    ] {
        let graph = scan(&[
            ("stacks/app/main.tf", &code),
            ("stacks/app/variables.tf", "variable \"site\" {}\nlocals {\n  bucket = \"${var.site}-states\"\n}\n"),
            ("modules/reader/main.tf", &module),
        ]);
        let messages: Vec<&str> = graph.warnings.iter().map(|warning| warning.message.as_str()).collect();
        let is_named = matches!(messages[..], [only] if only.contains("the variable `site`, which has no value"));
        assert!(is_named, "{code}: {messages:?}");
    }
}

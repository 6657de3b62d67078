//! Tests that the log of `-vv` shows what suil sent, without the secrets in it.

use super::{beside_others, files, old_secrets};
use crate::common::{
    files::write_program, layer_sandbox::LayerSandbox, node_sandbox::NODE, postgres_server, sandbox::Sandbox,
};
use std::fs;

/// No quoting changes the word `Zebra`, so it shows every form of a secret that contains it.
#[track_caller]
fn check_log(log: &str, wanted: &[&str]) {
    assert!(!log.contains("Zebra"), "{log}");
    for text in wanted {
        assert!(log.contains(text), "no {text:?} in:\n{log}");
    }
}

#[test]
fn no_secret_leaves_by_a_script_that_quotes_it_several_times() {
    let _turn = beside_others();
    for secret in [r#"Zebra's "5%" \ $x & Zebra"#, "Zebra's first\n\tZebra's \\ second\n"] {
        let sandbox = old_secrets::nest(
            r#"
def resources(config):
    words = {"PW": config.pw}
    return [
        command("guarded", run = "true", unless = "true", environment = words),
        command("own", run = "echo old >@/made", creates = "@/made", environment = words),
        replace("@/made", **{"match": "old", "with": config.pw}),
        line("@/lines", create = True, line = config.pw.splitlines()[0]),
        block("@/lines", marker = "pw", content = config.pw),
        command("other", run = "false", creates = "@/none", user = "nobody", environment = words),
    ]
"#,
        );
        old_secrets::set_secret(&sandbox, secret);
        let planned = sandbox.suil(&["plan", "-vv", "--node", NODE, "--output", "json"]).expect(0);
        check_log(&planned.stderr, &["facts_test", "PW=‹secret›"]);
        let applied = sandbox.suil(&["apply", "-vv", "--node", NODE, "--confirm"]).expect(1);
        check_log(&applied.stderr, &["run_as nobody", "with_replacement"]);
        check_log(&planned.stdout, &["run_as nobody"]);
        for path in files(&sandbox.path()) {
            check_log(&String::from_utf8_lossy(&fs::read(path).unwrap_or_default()), &[]);
        }
    }
}

#[test]
fn values_in_the_arguments_of_terraform_are_passed_on_and_not_logged() {
    let layer = "stacks/kiln/layers/harbor";
    let mut sandbox = LayerSandbox::new(&[("stacks/kiln/base/main.tf", "")]);
    sandbox.stand_in("tool", "echo \"$@\"");
    for (line, logged) in [
        ("plan -v -var a=Zebra --var=b=Zebra", "plan -v -var 'a=***' '--var=b=***'"),
        ("init -backend-config=conn_str=Zebra", "init '-backend-config=conn_str=***'"),
        ("import random_password.a Zebra", "import random_password.a '***'"),
    ] {
        let words: Vec<&str> = ["-vv", "terraform", "--init=never"].into_iter().chain(line.split(' ')).collect();
        let ran = sandbox.suil(layer, &words).expect(0);
        assert!(ran.stdout.contains(line), "{ran:?}");
        check_log(&ran.stderr, &[logged]);
    }
}

#[test]
fn the_variables_of_a_stack_are_not_logged() {
    let sandbox = Sandbox::with(&[
        ("stacks/a/main.tf", "terraform {\n  backend \"local\" {}\n}\n"),
        ("stacks/a/.stackorder.yaml", "env: {TF_VAR_a: Zebra}\nbackend_config: [path=Zebra]\n"),
    ]);
    let stand_in = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/common/stand-in.sh");
    let sandbox = sandbox.set("SUIL_TERRAFORM_BIN", stand_in).set("TF_VAR_b", "Zebra");
    let ran = sandbox.run(&["infra", "apply", "--all", "--fresh", "--confirm", "-vv"]).expect(0);
    check_log(&ran.stderr, &["-backend-config=path=***", " apply: exit status: 0 ("]);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn the_password_of_a_store_is_not_logged() {
    let url = postgres_server::shared_server().url("postgres");
    let (_, server) = url.rsplit_once('@').expect("a login");
    for store in [format!("postgres://anna:Zebra@{server}"), format!("postgres://anna@{server}?password=Zebra")] {
        let sandbox = Sandbox::with(&[("stacks/a/main.tf", "")]).set("SUIL_STORE", &store);
        check_log(&sandbox.run(&["infra", "runs", "-vv"]).expect(1).stderr, &["connection to the store", server]);
    }
}

#[test]
#[ignore = "needs python3"]
fn no_token_of_github_is_logged() {
    let room = tempfile::tempdir().expect("a folder");
    let (program, log) = (room.path().join("suil"), room.path().join("log"));
    let suil = env!("CARGO_BIN_EXE_suil");
    write_program(&program, &format!("#!/bin/sh\nexec '{suil}' -vv \"$@\" 2>>'{}'\n", log.display()));
    let mut story = std::process::Command::new("python3");
    story.args(["-B", "play.py", "cases/02-apply-in-waves.json"]).env("SUIL", program);
    let played = story.current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/server/github_cases")).output();
    assert!(played.as_ref().expect("python3").status.success(), "{played:?}");
    let log = fs::read_to_string(log).expect("a log");
    check_log(&log, &["/access_tokens: 201 Created (", "/dispatches", "git fetch"]);
    // The starts of a token, a JWT, and the login of git in base64.
    for start in ["ghs_", "eyJ", "eC1hY2Nlc3MtdG9rZW46", "PRIVATE KEY"] {
        assert!(!log.contains(start), "{start} in:\n{log}");
    }
}

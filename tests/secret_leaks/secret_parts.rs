//! Tests parts of a secret fact that module code cuts out or changes. The user has no key.

use super::{beside_others, files};
use crate::common::node_sandbox::{NODE, NodeSandbox};
use suil_base::core::digest;

const SECRET: &str = "user=app\npassword=CANARY4711\ntoken:!%&/()=?\n";

const FACTS: &str = "def facts(config):\n    return {\"it\": read_file(\"@/secret\", secret = True)}\n";

const USES: &str = r#"
def resources(config, facts):
    part = PART
    return [
        file("@/file", content = "dsn=%s\nboth %s %s\nplain\n" % (part, facts.it.splitlines()[0], part)),
        line("@/lines", line = "pw " + part, create = True),
        command("join", run = "echo '%s' | tee @/joined" % part, creates = "@/joined"),
    ]
"#;

fn create_sandbox(code: &str) -> NodeSandbox {
    let sandbox = NodeSandbox::new(&["app"]);
    sandbox.module("app", "", &format!("{FACTS}{code}"));
    sandbox.write_node_file("secret", SECRET);
    sandbox
}

#[track_caller]
fn assert_nowhere(sandbox: &NodeSandbox, printed: &str, text: &str) {
    assert!(!printed.contains(text), "{text} in {printed}");
    for path in files(&sandbox.path()) {
        let stored = String::from_utf8_lossy(&std::fs::read(&path).unwrap_or_default()).into_owned();
        assert!(!stored.contains(text), "{text} in {}: {stored}", path.display());
    }
}

#[test]
fn no_part_of_a_secret_and_no_plain_digest_of_it_leaves() {
    let _turn = beside_others();
    for (part, value, shows_rest) in [
        (r#"facts.it.split("password=")[1].split()[0]"#, "CANARY4711", true),
        (r#"facts.it.split("password=")[1].split()[0][::-1]"#, "1174YRANAC", true),
        (r#"facts.it.splitlines()[1][9:]"#, "CANARY4711", true),
        (r#"facts.it.split(":")[1].strip()"#, "!%&/()=?", true),
        // No trial gets past this check.
        (r#"facts.it[18:28].lower() if hash(facts.it) == HASH else fail("other")"#, "canary4711", false),
    ] {
        let hash = SECRET.bytes().fold(0_i32, |sum, byte| sum.wrapping_mul(31).wrapping_add(byte.into()));
        let sandbox = create_sandbox(&USES.replace("PART", &part.replace("HASH", &hash.to_string())));
        let mut printed = String::new();
        for args in [
            &["plan", "-n", NODE, "--out", "plan.json"][..],
            &["plan", "-n", NODE, "--output", "json"],
            &["apply", "--plan", "plan.json", "--confirm", "-vv"],
            &["facts", NODE],
            &["explain", NODE, "--resource"],
            &["validate"],
        ] {
            let ran = sandbox.suil(args).expect(0);
            printed += &(ran.stdout + &ran.stderr);
        }
        assert_eq!(sandbox.read_node_file("joined"), format!("{value}\n"));
        assert!(printed.contains("+plain\n") || !shows_rest, "{printed}");
        assert!(printed.contains("depend on a secret fact, which is not stored"), "{printed}");
        assert_nowhere(&sandbox, &printed, value);
        for name in ["file", "lines"] {
            assert_nowhere(&sandbox, &printed, &digest::sha256(sandbox.read_node_file(name).as_bytes())[..12]);
        }
    }
}

#[test]
fn an_error_of_the_code_does_not_quote_a_part() {
    let _turn = beside_others();
    let sandbox = create_sandbox("def resources(config, facts):\n    fail(\"wrong: \" + facts.it[18:28])\n");
    let said = sandbox.suil(&["plan", "-n", NODE]).expect(1).stderr;
    assert!(said.contains("wrong: ‹secret›"), "{said}");
    assert_nowhere(&sandbox, &said, "CANARY");
}

#[test]
fn a_script_of_deploy_does_not_show_a_part() {
    let _turn = beside_others();
    let sandbox = super::old_secrets::nest(
        "def deploy(config, facts, force):\n    run(\"echo %s >@/said\" % config.pw.split(\":\")[1][::-1])\n",
    );
    super::old_secrets::set_secret(&sandbox, "app:YRANAC");
    let planned = sandbox.suil(&["plan", "-n", NODE, "--output", "json"]).expect(0).stdout;
    let applied = sandbox.apply(&["--confirm", "-vv"]).expect(0);
    assert_eq!(sandbox.read_node_file("said"), "CANARY\n");
    assert_nowhere(&sandbox, &(planned + &applied.stdout + &applied.stderr), "CANARY");
}

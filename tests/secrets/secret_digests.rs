//! Nobody can guess a secret from its digest, and all users who can read the secret get the same digest.

use crate::common::{
    node_sandbox::{NODE, NodeSandbox},
    processes::CommandOutput,
};
use age::secrecy::ExposeSecret;
use std::collections::HashSet;
use std::fs;
use std::io::Write;
use std::path::Path;
use std::process::Stdio;
use suil_base::core::digest::sha256;

const KEY_FILE: &str = "data/digest-key.yaml";

const MAIN: &str = r#"
def resources(config):
    conf = file("@/conf", content = "pin=%s\n" % config.pin, mode = "0600")
    return [
        conf,
        file("@/open", content = "open=%s\n" % config.pin),
        file("@/hidden", content = config.pin, mode = "0600", diff = False),
        file("@/shared", mode = "0644"),
        block("@/shared", content = "block=%s" % config.pin, marker = "app"),
        file("@/plain", content = "no secret\n"),
        command("load", run = "echo %s >/dev/null" % config.pin, triggered_by = [conf]),
    ]
"#;

fn identity() -> (String, String) {
    let identity = suil_base::data::generate_identity();
    (identity.to_string().expose_secret().to_owned(), identity.to_public().to_string())
}

/// Creates a workspace with the pin 4711 in a module that writes it into files.
fn workspace(key: &str, recipients: &[&str]) -> NodeSandbox {
    let mut sandbox = NodeSandbox::new(&["app"]);
    sandbox.set("SUIL_AGE_KEY", key);
    set_recipients(&sandbox, recipients);
    sandbox.module("app", "pin = t.secret()", MAIN);
    set_pin(&sandbox, "4711");
    sandbox
}

fn set_recipients(sandbox: &NodeSandbox, recipients: &[&str]) {
    let common = sandbox.read("data/common.yaml");
    let rest: String =
        common.lines().filter(|line| !line.starts_with("recipients")).map(|l| format!("{l}\n")).collect();
    let list = if recipients.is_empty() { String::new() } else { format!("recipients: [{}]\n", recipients.join(", ")) };
    sandbox.write("data/common.yaml", &(rest + &list));
}

fn set_pin(sandbox: &NodeSandbox, pin: &str) {
    let mut command = sandbox.command(&["encrypt", "--from-stdin"]);
    let mut child = command.stdin(Stdio::piped()).spawn().expect("suil starts");
    child.stdin.take().expect("stdin").write_all(pin.as_bytes()).expect("a value");
    let marker = CommandOutput::from(child.wait_with_output().expect("an end")).expect(0).stdout;
    sandbox.data(&format!("app:\n  pin: {}\n", marker.trim()));
}

/// Returns the digest that the public config has in place of the pin.
#[track_caller]
fn digest(sandbox: &NodeSandbox) -> String {
    let config = sandbox.suil(&["config", "--node", NODE, "--output", "json"]).expect(0);
    let config: serde_json::Value = serde_json::from_str(&config.stdout).expect("JSON");
    config["nodes"][0]["config"]["app"]["pin"].as_str().expect("a digest").to_owned()
}

/// Adds the text of all files below `folder`.
fn read_all(folder: &Path, text: &mut String) {
    for path in fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("an entry").path()) {
        match path.is_dir() && !path.is_symlink() {
            true => read_all(&path, text),
            false => text.push_str(&String::from_utf8_lossy(&fs::read(&path).unwrap_or_default())),
        }
        text.push('\n');
    }
}

/// Tries all pins in the forms that files and stored values have, and returns those whose digest is in the text.
fn guess_pins(text: &str) -> Vec<String> {
    let digits = text.split(|c: char| !matches!(c, '0'..='9' | 'a'..='f')).filter(|run| run.len() >= 12);
    let known: HashSet<&str> = digits.map(|run| &run[..12]).collect();
    let pins = (0..10_000).map(|pin| format!("{pin:04}"));
    let is_found = |pin: &String| {
        let own = sha256(pin.as_bytes());
        let forms = [
            pin.clone(),
            format!("{pin}\n"),
            format!("\"{pin}\""),
            format!("pin={pin}\n"),
            format!("open={pin}\n"),
            format!("block={pin}"),
            format!("# BEGIN app\nblock={pin}\n# END app\n"),
            format!("echo {pin} >/dev/null"),
            format!("\"sha256:{own}\""),
            format!("pin=‹secret {}›\n", &own[..12]),
        ];
        forms.iter().any(|form| known.contains(&sha256(form.as_bytes())[..12]))
    };
    pins.filter(is_found).collect()
}

#[test]
fn no_digest_gives_a_pin_away() {
    let (key, recipient) = identity();
    let sandbox = workspace(&key, &[&recipient]);
    let mut text = String::new();
    let report = "--report=markdown=report.md";
    let mut run = |sandbox: &NodeSandbox, args: &[&str]| {
        let ran = sandbox.suil(args).expect(0);
        text.push_str(&format!("{}\n{}\n", ran.stdout, ran.stderr));
        read_all(&sandbox.path(), &mut text);
    };
    for form in ["text", "json"] {
        run(&sandbox, &["config", "--node", NODE, "--output", form]);
        run(&sandbox, &["config", "--node", NODE, "--merged", "--output", form]);
        run(&sandbox, &["plan", "--role", "demo", "--out", "plan.json", report, "--output", form]);
    }
    run(&sandbox, &["apply", "--plan", "plan.json", "--confirm", report]);
    for pin in ["8122", ""] {
        // The node still has the earlier pin.
        match pin {
            "" => sandbox.module(
                "app",
                "pin = t.secret()",
                "def resources(config):\n    return [file(\"@/conf\", content = \"\", mode = \"0600\"), file(\"@/hidden\", content = \"x\", diff = False)]\n",
            ),
            pin => set_pin(&sandbox, pin),
        }
        for form in ["text", "json"] {
            run(&sandbox, &["plan", "--role", "demo", "--out", "plan.json", report, "--output", form]);
            run(&sandbox, &["runs", "show", "latest", "--output", form]);
            run(&sandbox, &["runs", "diff", "--output", form]);
        }
    }
    assert_eq!(guess_pins(&text), Vec::<String>::new());
    assert!(text.contains(&sha256(b"no secret\n")), "a text without a secret has a plain sha256");
    assert!(text.contains("hmac-sha256:"), "a secret has a keyed digest");
    assert_eq!(guess_pins(&format!("x {} x", sha256(b"pin=4711\n"))), ["4711"], "the guesses work");
}

#[test]
fn colleagues_share_the_key_and_who_leaves_does_not_have_the_next_one() {
    let ((anna, to_anna), (ben, to_ben), (_, to_carl)) = (identity(), identity(), identity());
    let mut sandbox = workspace(&anna, &[&to_anna, &to_ben]);
    let planned = sandbox.suil(&["plan", "--role", "demo"]).expect(0);
    assert_eq!(planned.stderr.matches(KEY_FILE).count(), 1, "{}", planned.stderr);
    let file = sandbox.read(KEY_FILE);
    assert!(sandbox.suil(&["plan", "--role", "demo"]).expect(0).stderr.is_empty());
    assert_eq!(sandbox.suil(&["validate"]).expect(0).stderr, "");
    let shared = digest(&sandbox);
    assert!(shared.starts_with("hmac-sha256:") && shared.len() == 76, "{shared}");
    sandbox.set("SUIL_AGE_KEY", &ben);
    assert_eq!(digest(&sandbox), shared, "another identity, the same digest");
    assert_eq!(sandbox.read(KEY_FILE), file);

    set_recipients(&sandbox, &[&to_anna, &to_ben, &to_carl]);
    sandbox.suil(&["rekey"]).expect(0);
    assert_ne!(sandbox.read(KEY_FILE), file);
    assert_eq!(digest(&sandbox), shared, "who joins gets the same key");

    set_recipients(&sandbox, &[&to_ben, &to_carl]);
    sandbox.suil(&["rekey"]).expect(0);
    assert_ne!(digest(&sandbox), shared, "who left knows the old key");
}

#[test]
fn a_workspace_without_the_key_works_too() {
    let (key, recipient) = identity();
    let sandbox = workspace(&key, &[&recipient]);
    let before = digest(&sandbox);
    assert!(!sandbox.path().join(KEY_FILE).exists(), "a command that reads writes nothing");
    assert_eq!(digest(&sandbox), before);

    // The plan is applied in a checkout with another key.
    sandbox.suil(&["plan", "--role", "demo", "--out", "plan.json"]).expect(0);
    let first = digest(&sandbox);
    fs::remove_file(sandbox.path().join(KEY_FILE)).expect("a file");
    sandbox.suil(&["plan", "--role", "demo"]).expect(0);
    assert_ne!(digest(&sandbox), first);
    sandbox.suil(&["apply", "--plan", "plan.json", "--confirm"]).expect(0);
    assert_eq!(sandbox.read_node_file("conf"), "pin=4711\n");

    // The workspace has no recipients.
    fs::remove_file(sandbox.path().join(KEY_FILE)).expect("a file");
    set_recipients(&sandbox, &[]);
    sandbox.remove_node_file("conf");
    sandbox.suil(&["plan", "--role", "demo", "--out", "plan.json"]).expect(0);
    sandbox.suil(&["apply", "--plan", "plan.json", "--confirm"]).expect(0);
    assert!(!sandbox.path().join(KEY_FILE).exists());
}

/// Records of the first version have digests without a key.
#[test]
fn an_old_record_does_not_differ_by_its_digests() {
    let (key, recipient) = identity();
    let sandbox = workspace(&key, &[&recipient]);
    sandbox.suil(&["plan", "--role", "demo"]).expect(0);
    let path = format!(".runs/latest/{NODE}/app.yaml");
    let record = sandbox.read(&path);
    let keyed = digest(&sandbox);
    assert!(record.contains(&keyed), "{record}");
    sandbox.write(&path, &record.replace(&keyed, &format!("sha256:{}", sha256(b"4711"))));
    sandbox.suil(&["plan", "--role", "demo"]).expect(0);
    sandbox.suil(&["runs", "diff", "--detailed-exitcode"]).expect(0);
    sandbox.write(&path, &record.replace(&keyed, &format!("sha256:{}", sha256(b"4712"))));
    sandbox.suil(&["runs", "diff", "--detailed-exitcode"]).expect(2);
}

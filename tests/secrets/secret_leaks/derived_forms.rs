//! Tests the forms that templates and programs give a secret. `secret_forms.rs` of `suil-base` has the table of all
//! forms.

use super::{REPORTS, beside_others, files};
use crate::common::node_sandbox::{NODE, NodeSandbox};
use std::fs;

const SECRET: &str = "CANARY&Zebra<4711>/ox and some more, so that it is wrapped";

/// The node keeps what it prints, so that the test knows what to search for.
const SCRIPT: &str = r#"
P='%s'
{
    printf %%s "root:$P" | base64
    printf %%s "a:$P" | base64 -w 20
    printf %%s "$P" | base64 -w 0
    echo
    printf %%s "x$P" | base64 -w 0 | tr +/ -_
    echo
    printf %%s "$P" | od -An -v -tx1 | tr -d ' \n'
    echo
    printf %%s "$P" | od -An -v -tx1 | tr -d ' \n' | tr a-f A-F
    echo
    printf %%s "$P" | tr a-z A-Z
    echo
} >@/said
cat @/said
cat @/said >&2
exit 1
"#;

#[test]
fn nothing_that_is_made_of_a_secret_leaves() {
    let _turn = beside_others();
    let sandbox = super::old_secrets::nest(&format!(
        "SCRIPT = r\"\"\"{SCRIPT}\"\"\"\n\ndef resources(config):\n    return [\n        file(\"@/made\", template = \"made.j2\", mode = \"0600\"),\n        command(\"log in\", run = SCRIPT % config.pw, unless = \"false\"),\n    ]\n"
    ));
    let filters = ["e", "upper", "lower", "tojson", "tojson | tojson", "tojson | e", "urlencode", "replace('o', 'o')"];
    let lines: Vec<String> = filters.iter().map(|filter| format!("made={{{{ pw | {filter} }}}}\n")).collect();
    sandbox.write("modules/app/templates/made.j2", &lines.concat());
    super::old_secrets::set_secret(&sandbox, SECRET);
    let mut told = String::new();
    for form in ["json", "text"] {
        let planned = sandbox.suil(&["plan", "-vv", "--node", NODE, "--output", form]).expect(0);
        let applied =
            sandbox.suil(&[&["apply", "-vv", "--node", NODE, "--confirm", "--output", form][..], &REPORTS].concat());
        let shown = sandbox.suil(&["runs", "show", "--output", form]);
        for ran in [planned, applied.expect(1), shown] {
            told.push_str(&format!("{}\n{}\n", ran.stdout, ran.stderr));
        }
        look(&sandbox, &told);
    }
}

#[track_caller]
fn look(sandbox: &NodeSandbox, told: &str) {
    let mut texts = vec![("the output".to_owned(), told.to_owned())];
    for path in files(&sandbox.path()) {
        texts.push((path.display().to_string(), String::from_utf8_lossy(&fs::read(&path).unwrap_or_default()).into()));
    }
    let (said, made) = (sandbox.read_node_file("said"), sandbox.read_node_file("made"));
    assert!(said.lines().count() >= 8 && made.lines().count() == 8, "{said}{made}");
    let made = made.lines().filter_map(|line| line.strip_prefix("made="));
    for line in said.lines().chain(made).filter(|line| line.len() >= 8) {
        // The first and last characters of the base64 also depend on the text around the secret.
        let middle = line.get(8..line.len() - 4).filter(|_| line.len() >= 20).unwrap_or(line);
        for (name, text) in &texts {
            assert!(!text.contains(middle), "{middle} in {name}:\n{text}");
        }
    }
}

//! `suil keygen`.

use crate::common::sandbox::Sandbox;
use crate::common::test_key::RECIPIENT;
use std::fs;
use std::os::unix::fs::PermissionsExt;

const KEY_FILE: &str = "../home/.config/suil/age.key";
const HIERARCHY: &str = "hierarchy: ['roles/{role}.yaml', 'nodes/{node}.yaml']";

fn read(sandbox: &Sandbox, path: &str) -> String {
    fs::read_to_string(sandbox.path().join(path)).expect(path)
}

fn read_public_key(sandbox: &Sandbox) -> String {
    read(sandbox, KEY_FILE).lines().next().expect("a line").replace("# public key: ", "")
}

#[test]
fn a_new_key_opens_the_secrets_of_the_workspace_and_is_made_once() {
    let sandbox = Sandbox::with(&[(".env", "MINE=1")]);
    sandbox.run(&["init", "."]).expect(0);
    let before = read(&sandbox, "data/common.yaml");
    let made = sandbox.run(&["keygen"]);
    let want = format!(
        "created your key in ~/.config/suil/age.key; keep a copy in a safe place\npublic key: {}\n\
         added it to `recipients` in data/common.yaml\nadded SUIL_AGE_KEY_FILE to .env\nnext: suil encrypt\n",
        read_public_key(&sandbox)
    );
    made.is(0, &want, "");
    assert_eq!(sandbox.path().join(KEY_FILE).metadata().expect("a file").permissions().mode() & 0o777, 0o600);
    assert!(read(&sandbox, "data/common.yaml").starts_with(&before));
    assert_eq!(read(&sandbox, ".env"), "MINE=1\nSUIL_AGE_KEY_FILE=~/.config/suil/age.key\n");
    let secret = sandbox.run(&["encrypt", "sesame"]).expect(0).stdout;
    sandbox.run(&["decrypt", secret.trim()]).is(0, "sesame", "");

    let files = || [KEY_FILE, ".env", "data/common.yaml"].map(|path| read(&sandbox, path));
    let before = files();
    let again = sandbox.run(&["keygen", "--output", "json"]).expect(0);
    assert!(again.json()["created"] == false && !again.stdout.contains("AGE-SECRET"), "{again:?}");
    assert_eq!(files(), before);
}

#[test]
fn every_form_of_the_list_keeps_its_comments() {
    // `«…»` is the added text, `O` another key, `N` the new one, and `H` the hierarchy.
    let forms = [
        "# é\nrecipients: # who\n    - O # anna\n«    - N\n»\n# layers\nH\n",
        "recipients:\n- name: a-b\n  key: O\n«- N\n»H\n",
        "\u{feff}recipients:\r\n  - O\r\n«  - N\r\n»H\r\n",
        "H\nrecipients:\n  - O«\n  - N\n»",
        "recipients: [«N»] # [x]\nH\n",
        "recipients: [{name: 'é]', key: O}«, N»] # [x]\nH\n",
        "\u{feff}recipients: «[»'O'«, N]» # anna\nH\n",
        "---\nH\n«\n# The public keys for which secrets are encrypted.\nrecipients:\n  - N\n»...\n",
    ];
    for form in forms {
        let form = form.replace('O', RECIPIENT).replace('H', HIERARCHY);
        let before: String = form.split(['«', '»']).step_by(2).collect();
        let sandbox = Sandbox::with(&[("data/common.yaml", &before)]);
        let made = sandbox.run(&["keygen"]);
        let want = form.replace(['«', '»'], "").replace('N', &read_public_key(&sandbox));
        assert_eq!(read(&sandbox, "data/common.yaml"), want, "{made:?}");
        assert_eq!(made.expect(0).stdout.contains("suil rekey"), form.contains(RECIPIENT));
    }
}

#[test]
fn the_recipients_of_the_environment_stay_recipients() {
    let sandbox = Sandbox::with(&[("data/common.yaml", HIERARCHY)]).set("SUIL_AGE_RECIPIENT", RECIPIENT);
    sandbox.run(&["keygen", "--name", "Anna, ops"]).expect(0);
    let want = format!("  - {RECIPIENT}\n  - {{name: \"Anna, ops\", key: {}}}\n", read_public_key(&sandbox));
    assert!(read(&sandbox, "data/common.yaml").ends_with(&want));
}

#[test]
fn a_file_that_is_no_key_is_neither_overwritten_nor_shown() {
    let sandbox = Sandbox::with(&[(KEY_FILE, "precious\n")]);
    assert!(!sandbox.run(&["keygen"]).expect(1).stderr.contains("precious"));
    assert_eq!(read(&sandbox, KEY_FILE), "precious\n");
}

#[test]
fn a_key_of_the_settings_is_used_instead_of_the_default_file() {
    let sandbox = Sandbox::new();
    let run = |name, value: &str| sandbox.run_in("", &[(name, value)], &["keygen", "--output=json"]).expect(0).json();
    let made = run("SUIL_AGE_KEY_FILE", "mine");
    assert_eq!(run("SUIL_AGE_KEY", &read(&sandbox, "mine"))["recipient"], made["recipient"]);
    assert!(!sandbox.path().join(KEY_FILE).exists() && !sandbox.path().join(".env").exists());
}

#[test]
fn a_key_that_others_may_read_and_an_invalid_recipient_are_named() {
    let sandbox = Sandbox::new();
    sandbox.run(&["init", "."]).expect(0);
    let own = sandbox.path().join("own.key");
    let sandbox = sandbox.set("SUIL_AGE_KEY_FILE", own.to_str().expect("UTF-8"));
    assert!(!sandbox.run(&["keygen"]).expect(0).stderr.contains("other users"));
    std::fs::set_permissions(&own, std::os::unix::fs::PermissionsExt::from_mode(0o644)).expect("a mode");
    assert!(sandbox.run(&["keygen"]).expect(0).stderr.contains("other users may read your key"));
    sandbox.run(&["validate"]).expect(0);
    sandbox.write("data/common.yaml", &read(&sandbox, "data/common.yaml").replace("age1", "ssh1"));
    assert!(sandbox.run(&["validate"]).expect(1).stderr.contains("--> data/common.yaml:"));
}

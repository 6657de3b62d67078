//! Tests `suil infra encrypt`, `decrypt` and `genkey` in a sandbox.

use super::corpus;
use crate::common::{processes::CommandOutput, sandbox::Sandbox};
use std::os::unix::fs::PermissionsExt;
use suil_base::core::PlainValue;

/// Creates a sandbox with the keys of the corpus.
fn create_key_folder() -> Sandbox {
    let sandbox = Sandbox::new();
    for name in ["corpus.pem", "corpus.pub", "wrong.pem", "corpus.passphrase.pem"] {
        std::fs::copy(corpus().join("keys").join(name), sandbox.path().join(name)).expect("a key");
    }
    sandbox
}

fn sealed(sandbox: &Sandbox, text: &str) -> String {
    let left = sandbox.run(&["infra", "encrypt", "--public-key-path", "corpus.pub", text]);
    assert_eq!((left.status, left.stderr.as_str()), (0, ""), "{left:?}");
    left.stdout.trim_end().to_owned()
}

#[test]
fn what_was_encrypted_is_decrypted_byte_for_byte() {
    let sandbox = create_key_folder();
    for text in ["", "x", "two\nlines\n", "größe 🏺"] {
        let left =
            sandbox.run(&["infra", "decrypt", "--private-key-path", "wrong.pem,corpus.pem", &sealed(&sandbox, text)]);
        left.is(0, text, "");
    }
}

#[test]
fn stdin_counts_to_the_last_byte_and_an_empty_one_is_refused() {
    let sandbox =
        create_key_folder().set("STACKS_PUBLIC_KEY_PATH", "corpus.pub").set("STACKS_PRIVATE_KEY_PATH", "corpus.pem");
    let sandbox = sandbox.input("a secret\r\n");
    let envelope = sandbox.run(&["infra", "encrypt"]).stdout;
    assert!(envelope.starts_with("ENC[") && !envelope.contains("secret"), "{envelope}");
    sandbox.run(&["infra", "decrypt", envelope.trim_end()]).is(0, "a secret\r\n", "");
    let sandbox = sandbox.input(&envelope);
    sandbox.run(&["infra", "decrypt"]).is(0, "a secret\r\n", "");
    let left = sandbox.input("").run(&["infra", "encrypt", "--from-stdin"]);
    left.is(1, "", "suil: stdin is empty\nhelp: for an empty string, give `''` as the argument\n");
}

#[test]
fn what_is_no_envelope_passes_and_needs_no_key() {
    let sandbox = create_key_folder();
    for text in ["plain", "", "x ENC[a;b;c;d]", " two\n"] {
        sandbox.run(&["infra", "decrypt", "--private-key-path", "absent.pem", text]).is(0, text, "");
    }
}

#[test]
fn a_refusal_names_the_keys_and_nothing_of_the_secret() {
    let sandbox = create_key_folder();
    let envelope = sealed(&sandbox, "oyster-4711");
    sandbox.run(&["infra", "decrypt", "--private-key-path", "wrong.pem", &envelope]).is(
        1,
        "",
        "suil: the string is encrypted for another key\nnote: expected your key to decrypt it\n\
         note: tried `wrong.pem`\n\
         help: get the key that it was encrypted for, or encrypt the secret again for this key\n",
    );
    sandbox.run(&["infra", "decrypt", &envelope]).is(
        1,
        "",
        "suil: cannot decrypt the string: no key is set\n\
         help: set STACKS_PRIVATE_KEY_PATH to the private key, or to several, comma separated\n",
    );
    let left = sandbox.run(&["infra", "decrypt", "--private-key-path", "corpus.passphrase.pem", &envelope]);
    assert_eq!(left.status, 1);
    assert!(
        left.stderr
            .starts_with("suil: the private key `corpus.passphrase.pem` is encrypted, and its passphrase is not set\n")
    );
    assert!(left.stderr.ends_with("help: set SUIL_KEY_PASSPHRASE\n"), "{left:?}");
    let left = sandbox.run(&["infra", "encrypt", "oyster-4711"]);
    assert_eq!(left.status, 64);
    assert!(!left.stderr.contains("oyster") && left.stderr.contains("--public-key-path FILE"), "{left:?}");
}

fn mode(sandbox: &Sandbox, name: &str) -> u32 {
    sandbox.path().join(name).metadata().expect("a file").permissions().mode() & 0o7777
}

#[test]
fn a_pair_is_made_private_and_no_file_is_overwritten() {
    let sandbox = create_key_folder();
    let made = sandbox.run(&["infra", "genkey", "--bits", "2048", "--output", "json"]);
    let value = PlainValue::from_json(&made.stdout).expect("JSON");
    assert_eq!((mode(&sandbox, "private.pem"), mode(&sandbox, "public.pem")), (0o600, 0o644));
    assert!(value.get("fingerprint").and_then(PlainValue::as_str).is_some_and(|print| print.len() == 71), "{made:?}");
    let envelope = sandbox.run(&["infra", "encrypt", "--public-key-path", "public.pem", "x"]).stdout;
    sandbox.run(&["infra", "decrypt", "--private-key-path", "private.pem", envelope.trim_end()]).is(0, "x", "");
    let read = |name: &str| std::fs::read(sandbox.path().join(name)).expect("a file");
    let before = (read("private.pem"), read("public.pem"));
    let left = sandbox.run(&["infra", "genkey", "--public-key-path", "other.pub"]);
    assert_eq!(left.status, 3);
    assert!(left.stderr.starts_with("suil: `private.pem` already exists\n"), "{left:?}");
    let left = sandbox.run(&["infra", "genkey", "--private-key-path", "other.pem"]);
    assert_eq!(left.status, 3, "{left:?}");
    assert_eq!((read("private.pem"), read("public.pem")), before);
    assert!(!sandbox.path().join("other.pem").exists() && !sandbox.path().join("other.pub").exists());
    let left = sandbox.run(&["infra", "genkey", "--private-key-path", "other.pem", "--public-key-path", "no/such.pub"]);
    assert_eq!(left.status, 1);
    assert!(!sandbox.path().join("other.pem").exists(), "half a pair is none: {left:?}");
    let CommandOutput { status, stdout, .. } =
        sandbox.run(&["infra", "genkey", "--private-key-path", "a", "--public-key-path", "a"]);
    assert_eq!((status, stdout.as_str()), (64, ""));
    let left = sandbox.run(&["infra", "genkey", "--passphrase", "--private-key-path", "b", "--public-key-path", "c"]);
    assert_eq!(left.status, 64);
    assert!(left.stderr.contains("SUIL_KEY_PASSPHRASE") && !sandbox.path().join("b").exists(), "{left:?}");
}

//! `suil encrypt` and `suil decrypt`.

use crate::common::{
    expected_digests::add_key,
    sandbox::Sandbox,
    test_key::{CASE_RECIPIENT, IDENTITY, RECIPIENT},
};

fn create_keyed_sandbox() -> Sandbox {
    Sandbox::new().set("SUIL_AGE_KEY", IDENTITY).set("SUIL_AGE_RECIPIENT", RECIPIENT)
}

#[test]
fn what_goes_in_comes_out_byte_for_byte() {
    for text in
        ["a", "line\n", "crlf\r\n", " both ends ", "%s '\"$`\\", "ключ", "-----BEGIN X-----\nab\n-----END X-----\n"]
    {
        let sealed = create_keyed_sandbox().input(text).run(&["encrypt", "--from-stdin"]);
        assert!(sealed.stdout.starts_with("!ENC[") && sealed.stdout.ends_with("]\n"), "{sealed:?}");
        create_keyed_sandbox().run(&["decrypt", sealed.stdout.trim()]).is(0, text, "");
        create_keyed_sandbox().input(&sealed.stdout).run(&["decrypt", "--from-stdin"]).is(0, text, "");
    }
}

#[test]
fn a_generated_password_is_new_each_time_and_is_not_shown() {
    let mut passwords = Vec::new();
    for format in ["text", "json"] {
        let output = create_keyed_sandbox().run(&["-vv", "encrypt", "--generate", "--output", format]).expect(0);
        let marker = output.stdout.split(['"', '\n']).find(|part| part.starts_with("!ENC[")).expect("a secret");

        let password = create_keyed_sandbox().run(&["decrypt", marker]).expect(0).stdout;
        assert_eq!(password.len(), 32);
        assert!(!output.stdout.contains(&password) && !output.stderr.contains(&password), "{output:?}");
        passwords.push(password);
    }
    assert_ne!(passwords[0], passwords[1]);

    for other in ["hunter22", "--from-stdin"] {
        create_keyed_sandbox().run(&["encrypt", "--generate", other]).expect(64);
    }
}

#[test]
fn an_empty_secret_is_refused() {
    let want = "suil: nothing to encrypt: the secret is empty\n";
    create_keyed_sandbox().input("").run(&["encrypt", "--from-stdin"]).is(1, "", want);
}

#[test]
fn without_a_terminal_the_hidden_prompt_says_what_to_do() {
    let want = "\
suil: cannot ask \"Value\" without a terminal
help: pipe the value in with `--from-stdin`
";
    create_keyed_sandbox().run(&["encrypt"]).is(64, "", want);
}

#[test]
fn without_a_recipient_or_a_key_the_help_names_the_setting() {
    let want = "\
suil: no recipient is set to encrypt for
help: `suil keygen` makes a key and lists it in data/common.yaml; or set SUIL_AGE_RECIPIENT
";
    Sandbox::new().run(&["encrypt", "x"]).is(1, "", want);
    let sealed = create_keyed_sandbox().run(&["encrypt", "x"]).stdout;
    let want = "suil: cannot decrypt the value: no key is set\n\
                help: set SUIL_AGE_KEY or SUIL_AGE_KEY_FILE; `suil keygen` sets your default key\n";
    Sandbox::new().run(&["decrypt", sealed.trim()]).is(1, "", want);
}

#[test]
fn config_needs_no_key_and_shows_the_digest_with_one() {
    let sealed = create_keyed_sandbox().run(&["encrypt", "hunter22"]).stdout;
    let files = |sandbox: Sandbox| {
        sandbox.write("data/common.yaml", "hierarchy:\n  - roles/{role}.yaml\n  - nodes/{node}.yaml\n");
        sandbox.write("data/roles/reef.yaml", &format!("modules: [surf]\nsurf:\n  pin: {sealed}"));
        sandbox.write("data/nodes/kelp.yaml", "role: reef\n");
        sandbox.write("modules/surf/code/config.star", "Config = schema(pin = t.secret())\n");
        sandbox
    };
    let closed = files(Sandbox::new()).run(&["config"]);
    assert!(closed.stdout.contains("pin: secret (no key)\n"), "{closed:?}");
    let open = files(create_keyed_sandbox()).run(&["config"]);
    let digest = add_key("sha256:20d2fe5e369db54ec7090639a9dc30ec4d608604936239d39e2de07fda09eb0b", IDENTITY);
    assert!(open.stdout.contains(&format!("pin: {digest}\n")), "{open:?}");
    assert_eq!(files(Sandbox::new()).run(&["validate"]).status, 0);
    let dotenv = files(Sandbox::new());
    dotenv.write(".env", &format!("SUIL_AGE_KEY={IDENTITY}\n"));
    assert_eq!(dotenv.run(&["config"]), open);
}

#[test]
fn recipients_of_the_workspace_go_before_those_of_the_environment() {
    let common = |recipients: &str| {
        format!("recipients: {recipients}\nhierarchy: [\"roles/{{role}}.yaml\", \"nodes/{{node}}.yaml\"]\n")
    };
    let made = |recipients: &str| {
        let sandbox = Sandbox::new().set("SUIL_AGE_RECIPIENT", CASE_RECIPIENT);
        sandbox.write("data/common.yaml", &common(recipients));
        sandbox
    };
    for list in [RECIPIENT.to_owned(), format!("[{RECIPIENT}]"), format!("[{RECIPIENT}, {RECIPIENT}]")] {
        let sealed = made(&list).run(&["encrypt", "x"]);
        assert_eq!((sealed.status, sealed.stderr.as_str()), (0, ""));
        Sandbox::new().set("SUIL_AGE_KEY", IDENTITY).run(&["decrypt", sealed.stdout.trim()]).is(0, "x", "");
    }
    let left = made(&format!("[{RECIPIENT}, 1]")).run(&["encrypt", "x"]);
    assert_eq!((left.status, left.stdout.as_str()), (1, ""));
    let place = format!(" --> data/common.yaml:1:{}\n", "recipients: [, ".len() + RECIPIENT.len() + 1);
    assert!(left.stderr.starts_with(&format!("suil: a recipient is a whole number\n{place}")), "{}", left.stderr);
    for wrong in ["[]", "\"\"", "age1nothing", "{a: b}", "!ENC[AAAA]", "[[a]]"] {
        let left = made(wrong).run(&["encrypt", "x"]);
        assert_eq!((left.status, left.stdout.as_str()), (1, ""), "{wrong}");
        assert!(left.stderr.contains(" --> data/common.yaml:1:1"), "{wrong}: {}", left.stderr);
    }
}

#[test]
fn a_key_that_is_none_is_named_and_not_repeated() {
    for (variables, want) in [
        (
            ("SUIL_AGE_KEY_FILE", "/nonexistent"),
            "suil: cannot read `/nonexistent`: no such file or directory\nnote: SUIL_AGE_KEY_FILE names this file\n",
        ),
        (
            ("SUIL_AGE_KEY", "hunter22"),
            "suil: line 1 of `SUIL_AGE_KEY` is not an age identity\nnote: expected `AGE-SECRET-KEY-1…` or a `#` comment\n",
        ),
    ] {
        let sandbox = Sandbox::new().set(variables.0, variables.1);
        sandbox.write("data/common.yaml", "hierarchy: [\"roles/{role}.yaml\", \"nodes/{node}.yaml\"]\n");
        sandbox.run(&["config"]).is(1, "", want);
    }
}

/// Notepad and PowerShell write a byte-order mark at the start of each file.
#[test]
fn a_byte_order_mark_hides_neither_a_setting_nor_a_key() {
    let sandbox = Sandbox::with(&[
        ("data/common.yaml", "hierarchy: ['roles/{role}.yaml', 'nodes/{node}.yaml']\n"),
        (".env", &format!("\u{feff}SUIL_AGE_RECIPIENT={RECIPIENT}\r\nSUIL_AGE_KEY_FILE=key.txt\r\n")),
        ("key.txt", &format!("\u{feff}{IDENTITY}\r\n")),
    ]);
    let sealed = sandbox.run(&["encrypt", "x"]);
    assert_eq!(sealed.status, 0, "{}", sealed.stderr);
    sandbox.run(&["decrypt", sealed.stdout.trim()]).is(0, "x", "");
}

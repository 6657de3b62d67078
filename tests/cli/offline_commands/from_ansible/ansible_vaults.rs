//! `--vault-password-file`. The files in `vaults/` were made by `ansible-vault`: format 1.1 with the password
//! "first password", and 1.2 with "second". Each of their values contains one of the canaries.

use super::{convert, file, list_section};
use crate::common::{processes::CommandOutput, sandbox::Sandbox};
use std::fs;
use std::path::Path;

const CANARIES: [&str; 2] = ["CANARY", "73519046"];

const FILE: &str = include_str!("vaults/file-1.1.vault");

fn create_inventory() -> Sandbox {
    Sandbox::with(&[
        ("a/hosts", "[web]\nw1\n"),
        (
            "a/group_vars/all/main.yml",
            "db_password: '{{ vault_db }}'\nurl: 'db://app:{{ vault_db }}@db'\nupper: '{{ vault_db | upper }}'\n",
        ),
        ("a/group_vars/all/vault.yml", FILE),
        ("a/group_vars/web.yml", &include_str!("vaults/file-1.2.vault").replace('\n', "\r\n")),
        ("a/host_vars/w1.yml", include_str!("vaults/values.vault")),
        ("first", "first password\n"),
        ("second", "second\r\n"),
        ("wrong", "third"),
        ("empty", "\n"),
        ("program", "#!/bin/sh\necho second\n"),
    ])
}

/// Runs suil with its most detailed log. No canary may be in its output, or in any file afterwards.
#[track_caller]
fn run_sealed(sandbox: &Sandbox, args: &[&str]) -> CommandOutput {
    let temporary = sandbox.path().display().to_string();
    let left = sandbox.run_in("", &[("TMPDIR", &temporary)], &[args, &["-vv"]].concat());
    assert!(!CANARIES.iter().any(|canary| format!("{left:?}").contains(canary)), "{left:?}");
    assert_no_canary(sandbox.path().parent().expect("the folder with the home"));
    left
}

fn assert_no_canary(path: &Path) {
    if path.is_dir() {
        return fs::read_dir(path)
            .expect("a folder")
            .for_each(|entry| assert_no_canary(&entry.expect("a file").path()));
    }
    let text = String::from_utf8_lossy(&fs::read(path).expect("a file")).into_owned();
    assert!(!CANARIES.iter().any(|canary| text.contains(canary)), "{}", path.display());
}

#[track_caller]
fn import(sandbox: &Sandbox, password_files: &[&str], form: &str) -> CommandOutput {
    let mut args = vec!["init", "--from-ansible", "a", "new", "--output", form];
    args.extend(password_files.iter().flat_map(|path| ["--vault-password-file", path]));
    run_sealed(sandbox, &args)
}

/// The plain texts of the secrets in a layer, in their order.
fn decrypt_layer(sandbox: &Sandbox, path: &str) -> Vec<String> {
    let decrypt = |secret: &str| sandbox.run(&["decrypt", "--workspace", "new", secret]).stdout;
    file(sandbox, path).split_whitespace().filter(|word| word.starts_with("!ENC[")).map(decrypt).collect()
}

#[test]
fn vaults_become_secrets_and_no_plain_text_is_written() {
    for form in ["text", "json"] {
        let sandbox = create_inventory();
        assert_eq!(sandbox.run(&["keygen"]).status, 0);
        let left = import(&sandbox, &["first", "second"], form);
        assert_eq!(left.status, 0, "{left:?}");
        for command in ["keygen", "validate", "config"] {
            let left = run_sealed(&sandbox, &[command, "--workspace", "new"]);
            assert!(left.status == 0 && !left.stderr.contains("warning"), "{left:?}");
        }
        assert_eq!(
            decrypt_layer(&sandbox, "data/all.yaml"),
            ["CANARY-db", "CANARY-name", "CANARY-é\nline\n", "73519046", "CANARY-sudo", "-F CANARY-file"]
        );
        assert_eq!(decrypt_layer(&sandbox, "data/roles/web.yaml"), ["CANARY-0123456789abcdef0123456"]);
        assert_eq!(decrypt_layer(&sandbox, "data/nodes/w1.yaml"), ["CANARY-{{ root }}", "CANARY-16-bytes."]);
        let all = file(&sandbox, "data/all.yaml");
        assert!(
            all.contains("db_password: !VALUE vars.vault_db\n  url: !TEXT \"db://app:{vars.vault_db}@db\""),
            "{all}"
        );
        assert_eq!(list_section(&sandbox, "Not taken over"), ["upper", "ansible_ssh_common_args"]);
        assert_eq!(
            list_section(&sandbox, "Secrets"),
            ["vault_pin", "vault_flag", "vault_sum", "ansible_become_password"]
        );
    }
}

#[test]
fn nothing_is_written_if_a_vault_stays_closed() {
    let both: &[&str] = &["first", "second"];
    let changed = FILE.replacen("\n6", "\n3", 1);
    for (passwords, vault, want) in [
        (&["wrong"][..], FILE, "`group_vars/all/vault.yml`: the password is wrong"),
        (&["first"], FILE, "`host_vars/w1.yml:8`: the password is wrong"),
        (&["empty"], FILE, "`empty` has no password"),
        (&["program"], FILE, "`program` is a program"),
        (&["missing"], FILE, "missing"),
        (both, &FILE[..200], "`group_vars/all/vault.yml`: it is damaged"),
        (both, &changed, "`group_vars/all/vault.yml`: "),
        (both, include_str!("vaults/no-yaml.vault"), "its content is not valid YAML"),
    ] {
        let sandbox = create_inventory();
        sandbox.write("a/group_vars/all/vault.yml", vault);
        assert_eq!(sandbox.run(&["keygen"]).status, 0);
        let left = import(&sandbox, passwords, "text");
        assert!(left.status == 1 && left.stderr.contains(want), "{want} {left:?}");
        assert!(!sandbox.path().join("new").exists(), "{want}");
    }
}

#[test]
fn without_a_key_the_error_says_how_to_make_one() {
    let sandbox = create_inventory();
    let left = import(&sandbox, &["first", "second"], "text");
    assert!(left.status == 1 && left.stderr.contains("`suil keygen`"), "{left:?}");
    assert!(!sandbox.path().join("new").exists());
}

#[test]
fn without_a_password_each_gap_accepts_a_secret() {
    let sandbox = create_inventory();
    sandbox.write("a/group_vars/all/more.yml", "db: {user: app, password: '{{ hidden }}'}\n");
    convert(&sandbox, "a");
    assert_eq!(sandbox.run(&["keygen", "--workspace", "new"]).status, 0);
    let secret = sandbox.run(&["encrypt", "--workspace", "new", "by hand"]).stdout;
    for path in ["data/all.yaml", "data/nodes/w1.yaml"] {
        sandbox.write(&format!("new/{path}"), &file(&sandbox, path).replace("!delete", secret.trim()));
    }
    let left = sandbox.run(&["validate", "--workspace", "new"]);
    assert_eq!(left.status, 0, "{left:?}");
    assert_eq!(decrypt_layer(&sandbox, "data/all.yaml").len(), 4);
}

#[test]
fn a_vault_id_may_contain_spaces() {
    let sandbox = create_inventory();
    sandbox.write("a/group_vars/web.yml", &include_str!("vaults/file-1.2.vault").replace(";prod", ";prod eu"));
    assert_eq!(sandbox.run(&["keygen"]).status, 0);
    import(&sandbox, &["first", "second"], "text").expect(0);
    sandbox.run(&["keygen", "--workspace", "new"]).expect(0);
    assert_eq!(decrypt_layer(&sandbox, "data/roles/web.yaml"), ["CANARY-0123456789abcdef0123456"]);
}

/// `ansible-inventory --list` copies `group_vars` into each host, and decrypts the vaults.
#[test]
fn a_password_written_in_an_ini_inventory_is_kept_beside_a_closed_vault() {
    let sandbox = Sandbox::with(&[("a/hosts", "[web]\nw1 db_password=plain1\n"), ("a/group_vars/web/vault.yml", FILE)]);
    sandbox.run(&["init", "--from-ansible", "a/hosts", "new"]).expect(0);
    assert!(file(&sandbox, "data/nodes/w1.yaml").contains("plain1"));
}

#[test]
fn a_saved_inventory_gives_no_plain_copy_of_a_vault() {
    let saved = "all:\n  children:\n    web:\n      hosts:\n        w1: {port: 80, own: 1, vault_db: CANARY-db, vault_pin: 73519046}\n        \
                 w2: {port: 81, vault_db: CANARY-db, copy: [CANARY-name]}\n";
    for password in [&["--vault-password-file", "first"][..], &[]] {
        let saved = if password.is_empty() { saved.replace("copy", "copy_token") } else { saved.to_owned() };
        let sandbox = Sandbox::with(&[
            ("a/inventory.yaml", &saved),
            ("a/group_vars/web/main.yml", "port: 80\n"),
            ("a/group_vars/web/vault.yml", FILE),
            ("first", "first password\n"),
        ]);
        sandbox.run(&["keygen"]).expect(0);
        sandbox.run(&[&["init", "--from-ansible", "a/inventory.yaml", "new"], password].concat()).expect(0);
        assert_no_canary(&sandbox.path().join("new"));
        let [first, second] = ["w1", "w2"].map(|host| file(&sandbox, &format!("data/nodes/{host}.yaml")));
        assert!(first.contains("own: 1") && !first.contains("port") && !first.contains("!ENC"), "{first}");
        assert!(second.contains("port: 81"), "{second}");
        if !password.is_empty() {
            sandbox.run(&["keygen", "--workspace", "new"]).expect(0);
            assert_eq!(decrypt_layer(&sandbox, "data/nodes/w2.yaml"), ["CANARY-name"]);
        }
    }
}

#[test]
fn the_comments_of_an_encrypted_file_are_counted_but_never_written() {
    let sandbox = create_inventory();
    sandbox.write("a/group_vars/web.yml", include_str!("vaults/comments.vault"));
    sandbox.run(&["keygen"]).expect(0);

    let passwords = ["--vault-password-file", "first", "--vault-password-file", "second"];
    let imported = run_sealed(&sandbox, &[&["init", "--from-ansible", "a", "new"][..], &passwords].concat()).expect(0);
    assert!(imported.stdout.contains("comments: 4 lines in 1 file"), "{}", imported.stdout);
}

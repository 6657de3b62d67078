use super::*;
use crate::resource::shared::{FactAnswer, FactFields, Facts, PlannedEffects, build_resource};
use suil_base::core::{PlainValue, digest};

const KEY: &str = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJsaAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";
const TLS_KEY: &str = "-----BEGIN PRIVATE KEY-----\nMC4CAQAwBQYDK2VwBCIEI\n-----END PRIVATE KEY-----\n";

/// Plans a resource on a node that answers with `fields`, and returns what the changes revoke.
fn list_revoked(id: &str, attributes: &str, fields: &[(&str, &str)]) -> String {
    let (kind, name) = id.split_once(' ').expect("an id");
    let attributes = PlainValue::from_yaml(&format!("{{{attributes}}}")).expect("yaml");
    let resource = build_resource(kind, name, &attributes, None, None).expect("built");

    let mut facts = Facts::default();
    for request in resource.requests() {
        let is_folder = request.args.first().is_some_and(|path| path == "/etc" || path == "/etc/sudoers.d");
        let fields = if is_folder { &[("type", "directory")] } else { fields };
        facts.insert(request, FactAnswer::Known(FactFields::from_pairs(fields.iter().copied())));
    }

    let mask = Mask::new();
    for secret in ["n3w-value", "with\"quote$1", TLS_KEY] {
        mask.add(secret);
    }

    // A forced change of an equal value must revoke nothing.
    let force = true;
    let changes = resource.compare(&facts, &PlannedEffects::default(), force).expect("planned");
    let revoked = changes.into_iter().flat_map(|change| {
        if change.revokes.is_empty() { find_file_revocations(&change, &mask) } else { change.revokes }
    });
    revoked.map(|revocation| revocation.credential).collect::<Vec<_>>().join("; ")
}

fn change_file(id: &str, before: &str, attributes: &str) -> String {
    list_revoked(id, attributes, &[("type", "file"), ("size", "9"), ("sha256", "x"), ("content", before)])
}

#[test]
fn a_file_revokes_a_secret_only_if_the_secret_differs() {
    for (before, after, revokes) in [
        ("DB=old", "DB=\"n3w-value\"", true),
        ("DB=\"old\"", r#"DB="with\"quote\$1""#, true),
        ("url=pg://a:old@db", "url=pg://a:n3w-value@db", true),
        ("requirepass \"old\"", "port 1", true),
        ("token: a", "token: b", true),
        ("old", "n3w-value", true),
        ("url=pg://a:n3w-value@db", "url=pg://a:n3w-value@db2", false),
        ("password=n3w-value\nport=1", "password=\"n3w-value\"\nport=2", false),
        ("password=same,vers=2", "password=same,vers=3", false),
        ("port=1", "port=2\nn3w-value", false),
        ("DB=\"\"\n# password=example", "DB=\"n3w-value\"", false),
        ("proxy_pass http://a;\nfastcgi_pass a:1;", "proxy_pass http://b;", false),
    ] {
        let expected = if revokes { "the old secret in /etc/a" } else { "" };
        assert_eq!(change_file("file /etc/a", before, &format!("content: {after:?}")), expected, "{after}");
    }
}

#[test]
fn edits_hidden_files_and_lists_of_logins_revoke_too() {
    let hidden_key = format!("diff: false, content: {TLS_KEY:?}");
    let key_line = format!("{KEY} desk");
    for (id, before, attributes, expected) in [
        ("line /etc/a", "DB=old\n", "line: DB=n3w-value, match: DB", "the old secret in /etc/a"),
        ("file /etc/a", "old", hidden_key.as_str(), "the old secret in /etc/a"),
        ("file /etc/a", "old", "diff: false, content: a=n3w-value", ""),
        ("file /etc/htpasswd", "a:1\n", "content: 'a:2'", "the old passwords in /etc/htpasswd"),
        ("line /etc/htpasswd", "a:1\n", "line: 'b:2'", ""),
        ("file /etc/authorized_keys", &key_line, "content: ''", "the SSH key desk in /etc/authorized_keys"),
        ("sudoer a", "one\n", "rule: [one, two]", ""),
        ("sudoer a", "one\n", "rule: two", "the old sudo rules in /etc/sudoers.d/a"),
        ("sudoer a", "one\n", "ensure: absent", "the old sudo rules in /etc/sudoers.d/a"),
    ] {
        assert_eq!(change_file(id, before, attributes), expected, "{id} {attributes}");
    }
}

#[test]
fn a_key_is_revoked_if_it_is_removed_or_restricted() {
    let line = format!("{KEY} desk");
    let change = |attributes: String| {
        list_revoked("authorized_key a", &attributes, &[("account", "present"), ("content", &line)])
    };
    assert_eq!(change(format!("key: {KEY}, ensure: absent")), "the SSH key desk of user `a`");
    assert_eq!(change(format!("key: restrict {KEY}")), "the old options of the SSH key desk of user `a`");
    assert_eq!(change(format!("key: {KEY} laptop")), "");
    assert_eq!(change(format!("key: {KEY}B")), "");
}

#[test]
fn an_account_revokes_only_what_worked() {
    for (hash, attributes, expected) in [
        ("$old", "password: '!'", "the old password of user `a`"),
        ("$old", "password: $old", ""),
        ("!$old", "password: $old", ""),
        ("!", "password: $new, groups: [adm], shell: /bin/zsh, expires: never", ""),
        ("!", "shell: /sbin/nologin", "the login shell of user `a`"),
        ("!", "expires: '2020-01-01'", "the old expiry date of user `a`"),
        ("!", "not_groups: [sudo]", "the `sudo` group membership of user `a`"),
        ("!", "ensure: absent", "the account of user `a`"),
    ] {
        let password = digest::sha256(hash.as_bytes());
        let fields = [("state", "present"), ("shell", "/bin/sh"), ("groups", "sudo"), ("password", &password)];
        assert_eq!(list_revoked("user a", attributes, &fields), expected, "{attributes}");
    }
}

#[test]
fn a_database_revokes_passwords_logins_and_rights() {
    let password = "the old password of database user `a`";
    let local_password = "the old password of database user `a@localhost`";
    for (attributes, field, expected) in [
        ("server: postgresql, password: new", ("password", "x"), password),
        ("server: postgresql, password: new", ("password", ""), ""),
        ("server: postgresql, options: nologin", ("options", ""), "the login of database user `a`"),
        ("server: postgresql, ensure: absent", ("options", ""), "the account of database user `a`"),
        ("server: mariadb, password: new", ("hash", "ed25519:x"), local_password),
        ("server: mariadb, password: new, options: unix_socket", ("hash", "unix_socket:x"), ""),
    ] {
        let fields = [("state", "present"), field];
        assert_eq!(list_revoked("database_user a", attributes, &fields), expected, "{attributes}");
    }

    let grant =
        |steps| list_revoked("grant g", "server: postgresql, 'on': d, to: a, rights: read", &[("steps", steps)]);
    assert_eq!(grant("REVOKE INSERT ON TABLE t FROM a"), "the old rights of database user `a` on `d`");
    assert_eq!(grant("GRANT SELECT ON TABLE t TO a"), "");
}

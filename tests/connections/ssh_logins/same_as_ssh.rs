//! With the default transport, suil logs in if ssh does, and with the same key exchange.

use super::ssh_sandbox::{SshSandbox, expect_failure, run_to_end};

/// Runs `command` with ssh and with suil. Both fail if there is a `refusal`, which suil's message must contain.
fn compare_with_ssh(setup: &str, command: &str, refusal: Option<&str>) {
    let sandbox = SshSandbox::new(setup);
    sandbox.shell("touch known; cp known before");
    let by_ssh = run_to_end(&mut sandbox.command("ssh", &["-o", "BatchMode=yes", "node", command]));
    by_ssh.expect(if refusal.is_some() { 255 } else { 0 });
    sandbox.shell("cp before known");
    match (sandbox.run("node", command), refusal) {
        (output, Some(text)) => expect_failure(output, &[text]),
        (output, None) => _ = output.expect(0),
    }
    let exchanges = sandbox.find_in_log("kex: algorithm: ");
    let mut exchanges: Vec<_> = exchanges.iter().map(|line| line.split_whitespace().next()).collect();
    exchanges.dedup();
    assert_eq!(exchanges.len(), 1, "{exchanges:?}");
}

macro_rules! both_log_in {
    ($($name:ident: $setup:expr,)*) => {$(
        #[test]
        #[ignore = "needs ssh and sshd"]
        fn $name() {
            compare_with_ssh($setup, "true", None);
        }
    )*};
}

macro_rules! both_refuse {
    ($($name:ident: $setup:expr => $text:expr,)*) => {$(
        #[test]
        #[ignore = "needs ssh and sshd"]
        fn $name() {
            compare_with_ssh($setup, "true", Some($text));
        }
    )*};
}

both_log_in! {
    plain: "",
    debian_config: "client 'SendEnv LANG LC_*' 'HashKnownHosts yes' 'GSSAPIAuthentication yes'",
    fedora_config: "client 'Match final all' 'GSSAPIAuthentication yes' 'ForwardX11Trusted yes' 'RequiredRSASize 2048' \
        'Ciphers aes256-gcm@openssh.com,aes256-ctr' 'KexAlgorithms curve25519-sha256,ecdh-sha2-nistp256' \
        'PubkeyAcceptedAlgorithms ecdsa-sha2-nistp256,ssh-ed25519,rsa-sha2-256,rsa-sha2-512'",
    macos_config: "client 'IgnoreUnknown UseKeychain' 'UseKeychain yes' 'AddKeysToAgent yes' 'SendEnv LANG LC_*'",
    include_match: r#"cp other.pub authorized; client 'Match originalhost node' "IdentityFile $PWD/other""#,
    hashed: "ssh-keygen -q -H -f known",
    known_rsa_only: r#"key rsa rsa 2048; server "HostKey $PWD/rsa"; known rsa"#,
    rsa_host: "host_key rsa 2048",
    alias: "client 'HostKeyAlias Gate'; echo gate $(cat host.pub) >known",
    known_without_port: "echo 127.0.0.1 $(cat host.pub) >known",
    known_hosts_with_space: "known_with_space",
    known_hosts_null: "client 'UserKnownHostsFile /dev/null'; accept_new",
    known_hosts_not_writable: "client 'UserKnownHostsFile /proc/known_hosts'; accept_new",
    host_certificate: "host_certificate '*'",
    host_certificate_without_port: "host_certificate '127.0.0.*'",
    user_certificate: "user_certificate",
    user_certificate_in_agent: "user_certificate; ssh-add -q id; rm id id.pub id-cert.pub",
    rsa_file: "user_key rsa 2048",
    rsa_agent: "user_key rsa 2048; ssh-add -q id",
    ecdsa_pem: "user_key ecdsa; ssh-keygen -q -p -N '' -m PEM -f id",
    passphrase_in_agent: "ssh-add -q id; lock_key",
    locked_key_before_an_open_one: r#"lock_key; cat other.pub >>authorized; client "IdentityFile $PWD/id" "IdentityFile $PWD/other""#,
    many_keys_named: "many_keys 9; ssh-add -q id",
    sixth_key: "many_keys 5; only_in_agent",
    public_key_as_identity: r#"many_keys 7; ssh-add -q id; rm id; client "IdentityFile $PWD/id.pub" 'IdentitiesOnly yes'"#,
    order_of_agent: r#"ssh-add -q id; many_keys 4; for n in 1 2 3 4; do client "IdentityFile $PWD/k$n"; done; server 'MaxAuthTries 4'"#,
    restricted_agent_key: "echo node $(cat host.pub) >names; only_in_agent -H names -h node",
    agent_refuses_first_key: "ssh-add -q -c other; cat other.pub >>authorized",
    dead_agent: "rm agent",
    two_keys_required: r#"server 'AuthenticationMethods publickey,publickey'; cat other.pub >>authorized; client "IdentityFile $PWD/other""#,
    server_only_sntrup: "server 'KexAlgorithms sntrup761x25519-sha512@openssh.com'",
    client_prefers_sntrup: "client 'KexAlgorithms sntrup761x25519-sha512@openssh.com,curve25519-sha256'",
    fips_server: "host_key ecdsa; server 'KexAlgorithms ecdh-sha2-nistp384' 'Ciphers aes256-ctr' 'MACs hmac-sha2-512'",
    group_exchange: "server 'KexAlgorithms diffie-hellman-group-exchange-sha256'",
    only_umac: "server 'MACs umac-128-etm@openssh.com'",
    cis_server: r#"seq 40 >banner; server "Banner $PWD/banner" 'MaxAuthTries 3' 'MaxSessions 1' 'DisableForwarding yes' \
        'PermitTTY no' 'Ciphers -chacha20-poly1305@openssh.com'"#,
    latin1_banner: r#"printf 'Zutritt nur f\374r Befugte\n' >banner; server "Banner $PWD/banner""#,
    open_master: "open_master; : >authorized",
    open_master_with_persist: "open_master; : >authorized; data 'ssh_persist: 60s'",
}

both_refuse! {
    unknown_host: ": >known" => "is not known",
    changed_key: "known other" => "has changed",
    changed_key_accept_new: "known other; accept_new" => "has changed",
    other_type: "key ecdsa ecdsa; known ecdsa" => "has changed",
    other_type_accept_new: "key ecdsa ecdsa; known ecdsa; accept_new" => "has changed",
    rsa_host_changed_accept_new: "host_key rsa 2048; key rsa rsa 1024; known rsa; accept_new" => "has changed",
    revoked: r#"echo "@revoked * $(cat host.pub)" >>known"# => "is revoked",
    revoked_file: r#"client "RevokedHostKeys $PWD/host.pub""# => "is revoked",
    known_hosts_with_space_changed: "known other; known_with_space; accept_new" => "has changed",
    short_rsa_agent: "user_key rsa 1024; only_in_agent; client 'RequiredRSASize 2048'" => "was refused",
    sha1_only_server: "user_key rsa 2048; ssh-add -q id; server 'PubkeyAcceptedAlgorithms ssh-rsa'" => "was refused",
    open_key_file: "chmod 644 id" => "bad permissions",
    many_keys_unnamed: "many_keys 9; only_in_agent" => "Too many authentication failures",
}

#[test]
#[ignore = "needs ssh and sshd"]
fn client_alive_and_rekey_by_time() {
    let setup = "server 'ClientAliveInterval 1' 'ClientAliveCountMax 2' 'RekeyLimit default 2'";
    // On purpose: the connection outlasts both intervals of the server.
    compare_with_ssh(setup, "sleep 4", None);
}

#[test]
#[ignore = "needs ssh and sshd"]
fn rekey_by_size() {
    compare_with_ssh("server 'RekeyLimit 2M'", "head -c 4000000 /dev/urandom | base64", None);
}

#[test]
#[ignore = "needs ssh and sshd"]
fn passphrase_from_the_users_askpass() {
    let sandbox = SshSandbox::new("lock_key");
    for mut command in [sandbox.command("ssh", &["node", "true"]), sandbox.suil(&["run", "--node", "*", "--", "true"])]
    {
        run_to_end(command.envs([("SSH_ASKPASS", "askpass"), ("SSH_ASKPASS_REQUIRE", "force")])).expect(0);
    }
}

/// The manual names this difference.
#[test]
#[ignore = "needs ssh and sshd"]
fn only_the_data_can_accept_unknown_hosts() {
    let sandbox = SshSandbox::new(": >known; client 'StrictHostKeyChecking accept-new'");
    expect_failure(sandbox.run("node", "true"), &["is not known", "ssh_accept_unknown_hosts"]);
    sandbox.shell("test ! -s known; ssh node true");
}

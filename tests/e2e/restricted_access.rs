//! What the data restricts stays closed: the SSH port, the source code of a site, and the files of an earlier user.

use super::node_story::{NODE, NodeStory};
use crate::common::fleet::run_on_node;

/// `far` plays a host that the data does not list.
const FAR_HOST: &str = "install_packages nftables iproute2 python3
    ip netns add far; ip link add wan0 type veth peer eth0 netns far; ip addr add 172.30.3.1/24 dev wan0; ip link set wan0 up
    ip -n far addr add 172.30.3.2/24 dev eth0; ip -n far link set eth0 up";

fn connect_from_far(port: u16) -> String {
    format!("ip netns exec far timeout 2 bash -c ': </dev/tcp/172.30.3.1/{port}'")
}

fn find_own_address() -> String {
    run_on_node(NODE, "printf %s ${SSH_CLIENT%% *}")
}

#[test]
#[ignore = "needs the fleet"]
fn a_rule_for_ssh_replaces_the_open_rule_after_a_consent() {
    let story = NodeStory::start();
    story.check(FAR_HOST);
    story.declare("modules: [firewall]").apply(&[]);

    let client = find_own_address();
    story.declare(&format!("modules: [firewall]\nfirewall: {{allow: [{{port: 22, from: {client}}}]}}"));
    story.run("apply --confirm", 3, &["would close the SSH port", "--take-over nftables"]);
    story.check(&connect_from_far(22));

    story.run("apply --confirm --take-over nftables", 0, &[]);
    story.check(&format!("! {}", connect_from_far(22)));

    // The question comes once.
    story.declare(&format!("modules: [firewall]\nfirewall: {{allow: [{{port: 22, from: [{client}, 172.30.3.2]}}]}}"));
    story.apply(&["!--take-over"]);
    story.check(&connect_from_far(22));
}

#[test]
#[ignore = "needs the fleet"]
fn a_source_without_a_value_admits_nobody() {
    let story = NodeStory::start();
    story.check(&format!("{FAR_HOST}; for port in 8001 8002; do systemd-run -q python3 -m http.server $port; done"));

    let rules = "[{port: 8001}, {port: 8002, from: !VALUE suil.address6}]";
    story.declare(&format!("modules: [firewall]\nfirewall: {{allow: {rules}}}")).apply(&[]);
    story.check(&format!("soon {}; soon curl -s localhost:8002; ! {}", connect_from_far(8001), connect_from_far(8002)));
}

#[test]
#[ignore = "needs the fleet"]
fn a_takeover_opens_ssh_only_with_consent() {
    let (story, client) = (NodeStory::start(), find_own_address());
    story.check(&format!(
        "{FAR_HOST}; install_packages ufw; ufw allow from {client} to any port 22; ufw --force enable"
    ));

    story.declare("modules: [firewall]").run("apply --confirm", 3, &["would admit more", "--take-over nftables"]);
    story.declare(&format!("modules: [firewall]\nfirewall: {{allow: [{{port: 22, from: {client}}}]}}")).apply(&[]);
    story.check(&format!("! {}", connect_from_far(22)));
}

/// `status HOST PATH [OPTION…]` prints the HTTP status.
const SITES: &str = r#"install_packages nginx curl openssl
    mkdir -p /srv/a/lib /srv/a/admin; cd /srv/a; echo page >index.html
    echo '<?php echo "ran"; // source' | tee index.php config.php config.php.bak lib/db.php >admin/config.php
    cat >/usr/local/bin/status <<'END'
#!/bin/sh
host=$1 path=$2; shift 2
curl -so /dev/null -w '%{http_code}' -H "Host: $host" "$@" "http://localhost$path"
END
    chmod +x /usr/local/bin/status"#;

#[test]
#[ignore = "needs the fleet"]
fn nginx_never_sends_the_source_of_a_script() {
    let story = NodeStory::start();
    story.check(&format!("{SITES}; systemd-run -q python3 -m http.server -d /srv/a 8099; soon curl -s localhost:8099"));
    let declare = |extra: &str| {
        format!(
            "modules: [php, nginx]\nphp: {{pools: [{{name: a}}]}}\nnginx:\n  sites:
    - {{name: static.test, root: /srv/a}}
    - {{name: proxy.test, root: /srv/a, extra: 'location /lib/ {{ proxy_pass http://127.0.0.1:8099; }}'}}
    - {{name: php.test, root: /srv/a, php: a, extra: '{extra}'}}"
        )
    };

    story.declare(&declare("location ^~ /lib/ { expires 1d; }")).apply(&[]);
    story.check(
        "soon is 200 status static.test /; is 404 status static.test /config.php; is 404 status static.test /config.php.bak
        is 404 status proxy.test /config.php; is 200 status proxy.test /lib/db.php; is 200 status proxy.test /
        is 404 status php.test /lib/db.php; is 404 status php.test /config.php.bak; is ran curl -sH 'Host: php.test' localhost/config.php",
    );

    story.declare(&declare("location /admin/ { deny all; }"));
    story.run("apply --confirm", 1, &["location /admin/ of the site `php.test` does not restrict access"]);
}

#[test]
#[ignore = "needs the fleet"]
fn a_run_fails_if_php_cannot_read_its_secret() {
    let story = NodeStory::start();
    story.check(SITES);
    let declare = |access: &str| {
        story.declare(&format!(
            "modules: [php, nginx, resources]\nphp: {{pools: [{{name: a}}]}}\nnginx: {{sites: [{{name: a.test, root: /srv/a, php: a}}]}}
resources: {{file /srv/a/lib/password.php: {{content: SECRET(canary){access}}}}}"
        ))
    };

    declare("").run("apply --confirm", 1, &["the user a cannot read /srv/a/lib/password.php", "`owner`"]);
    declare(", group: a").apply(&[]);
}

#[test]
#[ignore = "needs the fleet"]
fn a_site_with_a_certificate_takes_no_password_over_http() {
    let story = NodeStory::start();
    story.check(&format!(
        "{SITES}; openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=a.test -keyout /etc/ssl/a.key -out /etc/ssl/a.pem"
    ));
    let key = run_on_node(NODE, "cat /etc/ssl/a.key");
    story.declare(&format!(
        "modules: [nginx]\nnginx:\n  sites:
    - {{name: a.test, root: /srv/a, certificate: /etc/ssl/a.pem, key: SECRET({key}), users: [{{name: kim, password: SECRET(canary)}}]}}"
    ));

    story.apply(&[]);
    story.check(
        "soon is 301 status a.test /; is 401 status a.test / -H 'X-Forwarded-Proto: https'
        is page curl -sk -u kim:canary --resolve a.test:443:127.0.0.1 https://a.test/",
    );
}

#[test]
#[ignore = "needs the fleet"]
fn a_new_user_inherits_no_files_by_accident() {
    let story = NodeStory::start();
    story.declare_resources(1, &["user kim: {uid: 3001}"]).apply(&[]);
    story.check("install -D -m 600 -o kim /dev/null /srv/kim/notes");
    story.declare_resources(1, &["user kim: {uid: 3002}"]).apply(&[]);

    story.declare_resources(1, &["user kim: {uid: 3002}", "user lee: {uid: 3001}"]);
    story.run("apply --confirm", 3, &["still owns files of another user", "/srv/kim/notes", "--take-over lee"]);
    story.run("apply --confirm --take-over lee", 0, &[]);

    // Without a `uid`, useradd would take the next number.
    story.check("install -m 600 -o 3003 /dev/null /srv/kim/older");
    story.declare_resources(1, &["user kim: {uid: 3002}", "user lee: {uid: 3001}", "user max: {}"]).apply(&[]);
    story.check("is UNKNOWN stat -c %U /srv/kim/older");
}

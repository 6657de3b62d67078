//! Tests the stock modules that serve a site on a real node.

use crate::common::fleet::{FleetWorkspace, run_on_node};

const NODE: &str = "debian5";

#[test]
#[ignore = "needs the fleet"]
fn php_runs_a_site_as_its_own_user_until_the_pool_leaves_the_data() {
    let workspace = FleetWorkspace::new(&[NODE]);
    run_on_node(
        NODE,
        "install -d /srv/shop; echo '<?php echo get_current_user(), posix_geteuid() ? \" \" : \"root\", ini_get(\"memory_limit\");' >/srv/shop/index.php",
    );
    let apply = |pools: &str, flags: &[&str]| {
        let sites = if pools.is_empty() { "" } else { "{name: shop.example.com, root: /srv/shop, php: shop}" };
        workspace.role(&format!(
            "modules: [nginx, php]\nnginx: {{sites: [{sites}]}}\n\
             php: {{pools: [{pools}], absent_pools: [www]}}\n"
        ));
        workspace.suil(&[&["apply", "--node", NODE, "--confirm"], flags].concat()).expect(0)
    };
    let ask = "chown shop /srv/shop/index.php; curl -s -H 'Host: shop.example.com' localhost/any/path";
    apply("{name: shop, settings: {memory_limit: 96M}}", &[]);
    assert_eq!(run_on_node(NODE, ask), "shop 96M");
    let again = apply("{name: shop, settings: {memory_limit: 96M}}", &[]);
    assert!(again.stdout.contains("plan: nothing to do on "), "{}", again.stdout);

    // Without `--prune`, the site would stay without its pool, and suil would undo the run.
    apply("", &["--prune"]);
    let left = run_on_node(NODE, "ls /etc/php/*/fpm/pool.d; systemctl is-active 'php*-fpm' || true");
    assert!(!left.contains("shop.conf") && !left.contains("\nactive"), "{left}");
}

#[test]
#[ignore = "needs the fleet"]
fn a_site_of_files_serves_no_hidden_ones_except_the_well_known() {
    let workspace = FleetWorkspace::new(&[NODE]);
    let files = "a.txt .well-known/a.txt .git/config app/.env .well-known/.env";
    run_on_node(NODE, &format!("for file in {files}; do install -D /dev/null /srv/files/$file; done"));
    workspace.role(
        "modules: [nginx]\nnginx:\n  sites:\n  - {name: files, root: /srv/files, extra: 'location ^~ /app/ { expires 1d; }'}\n  \
         - name: mixed\n    root: /srv/files\n    \
         extra: 'location /api/ { rewrite ^ /a.txt break; proxy_set_header Host files; proxy_pass http://127.0.0.1; } \
         location /assets/ { alias /srv/files/; }'\n",
    );
    workspace.apply(NODE, 0);
    for (site, passed_on) in [("files", 404), ("mixed", 200)] {
        let ask = format!("curl -so /dev/null -w '%{{http_code}} ' -H 'Host: {site}' localhost/$path");
        let codes = run_on_node(
            NODE,
            &format!("for path in {files} %2egit/config assets/.git/config api/.x assets/a.txt; do {ask}; done"),
        );
        assert_eq!(codes, format!("200 200 404 404 404 404 404 {passed_on} {passed_on} "), "{site}");
    }
}

/// An ACME server of Debian, which this node alone trusts. Each name has the address of the node itself. By default it
/// refuses one request in 20 at random, and certbot gives up after two refusals in a row.
const ACME_SERVER: &str = "\
DEBIAN_FRONTEND=noninteractive apt-get -qq install -y pebble certbot >/dev/null 2>&1; mkdir -p /root/pebble && cd /root/pebble && \
openssl req -x509 -newkey rsa:2048 -nodes -days 30 -subj /CN=localhost -addext subjectAltName=DNS:localhost \
  -keyout key.pem -out cert.pem 2>/dev/null && \
cp cert.pem /usr/local/share/ca-certificates/pebble.crt && update-ca-certificates >/dev/null 2>&1 && \
echo '{\"pebble\": {\"listenAddress\": \"127.0.0.1:14000\", \"managementListenAddress\": \"127.0.0.1:15000\", \
  \"certificate\": \"cert.pem\", \"privateKey\": \"key.pem\", \"httpPort\": 80, \"tlsPort\": 443}}' >config.json && \
systemd-run -q --unit pebble-dns pebble-challtestsrv -defaultIPv4 127.0.0.1 -defaultIPv6 '' -dns01 127.0.0.1:8053 \
  -http01 '' -https01 '' -tlsalpn01 '' -management 127.0.0.1:8055 && \
systemd-run -q --unit pebble --working-directory /root/pebble --setenv PEBBLE_VA_NOSLEEP=1 \
  --setenv PEBBLE_WFE_NONCEREJECT=0 pebble -config config.json -dnsserver 127.0.0.1:8053 && \
until curl -fs -o /dev/null https://localhost:14000/dir; do sleep 0.2; done";

#[test]
#[ignore = "needs the fleet"]
fn nginx_serves_the_certificate_of_an_acme_server_after_one_run() {
    let workspace = FleetWorkspace::new(&[NODE]);
    run_on_node(NODE, ACME_SERVER);
    workspace.role(
        "modules: [nginx, certificates]\n\
         nginx: {sites: [{name: www.example.com, root: /srv/www, certificate: acme}]}\n\
         certificates: {server: https://localhost:14000/dir, items: [{names: [www.example.com]}]}\n",
    );
    workspace.apply(NODE, 0);
    let issuer = "echo | openssl s_client -connect localhost:443 -servername www.example.com 2>/dev/null | openssl x509 -noout -issuer";
    assert!(run_on_node(NODE, issuer).contains("Pebble"));
    let again = workspace.apply(NODE, 0);
    assert!(again.stdout.contains("plan: nothing to do on "), "{}", again.stdout);
}

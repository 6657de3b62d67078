//! Tests containers as services. The kernel of a node does not let Podman start containers, so a stand-in takes its place.

use crate::common::fleet::{FleetWorkspace, install_package, run_on_node, wait_for_success};

const NODE: &str = "debian10";
const STAND_IN: &str = include_str!("containers/podman");

fn declare(workspace: &FleetWorkspace, attributes: &str) {
    let code = format!("def resources(config):\n    return [container('whoami', {attributes})]\n");
    workspace.module("app", "Config = schema()\n", &code);
}

fn attributes(tag: &str) -> String {
    format!(
        "image = 'docker.io/traefik/whoami:{tag}', ports = ['127.0.0.1:8080:80'], environment = {{'WHOAMI_NAME': '5% $x'}}, \
         secrets = {{'TOKEN': 's3cret-of-whoami'}}, memory = '128m'"
    )
}

pub fn install_podman_stand_in(node: &str) {
    let install = format!(
        "set -e; mkdir -p /tmp/p/DEBIAN /tmp/p/usr/bin /srv/podman/registry; cat >/tmp/p/usr/bin/podman <<'END'\n{STAND_IN}\nEND\n\
         chmod 755 /tmp/p/usr/bin/podman; printf 'Package: podman\\nVersion: 4.3.1\\nArchitecture: all\\nMaintainer: x\\n\
         Description: stand-in\\n' >/tmp/p/DEBIAN/control; dpkg-deb --root-owner-group -b /tmp/p /tmp/p.deb >/dev/null; \
         dpkg -i /tmp/p.deb >/dev/null; rm -r /tmp/p /tmp/p.deb; cd /srv/podman/registry; \
         touch docker.io_traefik_whoami:1 docker.io_traefik_whoami:2 docker.io_traefik_whoami:broken"
    );
    // The web server of the stand-in.
    install_package(node, "busybox");
    run_on_node(node, &install);
}

#[test]
#[ignore = "needs the fleet"]
fn a_container_is_a_service_and_runs_until_the_new_image_is_there() {
    install_podman_stand_in(NODE);
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.role("modules: [app]\n");
    let answer = || run_on_node(NODE, "curl -s --retry 5 --retry-connrefused http://127.0.0.1:8080/");
    declare(&workspace, &attributes("1"));
    let ran = workspace.apply(NODE, 0);
    assert!(!ran.stdout.contains("s3cret"), "{}", ran.stdout);
    assert_eq!(answer(), "Image: docker.io/traefik/whoami:1\nName: 5% $x\n");
    assert_eq!(run_on_node(NODE, "stat -c '%U %a' /etc/containers/env/whoami.env"), "root 600\n");
    assert_eq!(run_on_node(NODE, "grep -l s3cret /srv/podman/calls /etc/systemd/system/* 2>/dev/null || :"), "");
    let again = workspace.apply(NODE, 0);
    assert!(again.stdout.contains("nothing to do"), "{}", again.stdout);

    // An image that does not exist, and one that ends at once: the old container answers.
    for (tag, words) in [("3", "the image docker.io/traefik/whoami:3 cannot be fetched"), ("broken", "whoami")] {
        declare(&workspace, &attributes(tag));
        let ran = workspace.apply(NODE, 1);
        assert!(ran.stderr.contains(words), "{}", ran.stderr);
        assert_eq!(answer(), "Image: docker.io/traefik/whoami:1\nName: 5% $x\n", "{tag}");
    }
    declare(&workspace, &attributes("2"));
    workspace.apply(NODE, 0);
    assert_eq!(answer(), "Image: docker.io/traefik/whoami:2\nName: 5% $x\n");

    // systemd starts a dead container again.
    run_on_node(NODE, "cp /srv/podman/containers/whoami/pid /root/killed; podman kill whoami");
    wait_for_success(
        NODE,
        "grep -qsvxFf /root/killed /srv/podman/containers/whoami/pid && curl -so /dev/null 127.0.0.1:8080",
    );
    assert_eq!(answer(), "Image: docker.io/traefik/whoami:2\nName: 5% $x\n");
    declare(&workspace, "ensure = 'absent'");
    workspace.apply(NODE, 0);
    let left = "ls /etc/systemd/system/whoami.service /etc/containers/env/whoami.env /srv/podman/containers/whoami 2>/dev/null || :";
    assert_eq!(run_on_node(NODE, left), "");
}

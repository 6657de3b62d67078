//! Tests the stock modules that run programs of their own, with releases from a web server on the node itself.

use crate::common::fleet::{FleetWorkspace, run_on_node};

const NODE: &str = "debian6";

/// Two releases of a web server: the second one does not start.
const RELEASES: &str = "\
mkdir -p /opt/suil-test-app/conf /opt/suil-test-app/data /srv/files/app-1 /srv/files/app-2 && cd /srv/files && \
printf '%s\\n' 'mkdir -p $STATE_DIRECTORY/www; echo $GREETING $TOKEN >$STATE_DIRECTORY/www/index.html' \
  'exec python3 -m http.server 8078 --bind 127.0.0.1 -d $STATE_DIRECTORY/www' >app-1/start && \
echo 'exit 3' >app-2/start && tar czf 1.tgz app-1 && tar czf 2.tgz app-2 && \
systemd-run -q --unit suil-files python3 -m http.server 8077 --bind 127.0.0.1 -d /srv/files && \
until ss -Hltn sport 8077 | grep -q .; do sleep 0.1; done";

/// A value that could end its line in the unit.
const LINES: &str = "one\nUser=root\n\t\"two\" 'é' \\n %h ${A} \\\n";

#[test]
#[ignore = "needs the fleet"]
fn a_release_runs_as_its_own_user_and_one_that_does_not_start_is_taken_back() {
    let workspace = FleetWorkspace::new(&[NODE]);
    run_on_node(NODE, RELEASES);
    let apply = |release: &str, exit: i32| {
        let sum = run_on_node(NODE, &format!("sha256sum </srv/files/{release}.tgz"));
        let sum = sum.split(' ').next().unwrap_or_default();
        workspace.role(&format!(
            "modules: [apps, metrics]\nmetrics: {{collectors: [systemd]}}\napps:\n  items:\n    - name: suil-test-app\n      \
             url: http://127.0.0.1:8077/{release}.tgz\n      sha256: {sum}\n      strip: 1\n      run: sh ./start\n      \
             environment: {{GREETING: 100% $fine, LINES: {LINES:?}}}\n      ports: [8078]\n      health: /\n"
        ));
        workspace.apply(NODE, exit)
    };
    let ask = "curl -s localhost:8078; stat -c %U /var/lib/suil-test-app; curl -s localhost:9100/metrics | grep -c ^node_systemd_version";
    apply("1", 0);
    assert_eq!(run_on_node(NODE, ask), "100% $fine\nsuil-test-app\n1\n");
    let variable = "grep -z ^LINES= /proc/$(systemctl show -P MainPID suil-test-app)/environ";
    assert_eq!(run_on_node(NODE, variable), format!("LINES={LINES}\0"));
    run_on_node(NODE, "cd /opt/suil-test-app && ls conf data");
    assert!(apply("1", 0).stdout.contains("plan: nothing to do on "));
    apply("2", 1);
    assert_eq!(run_on_node(NODE, ask), "100% $fine\nsuil-test-app\n1\n");
}

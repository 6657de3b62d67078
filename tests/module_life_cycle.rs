//! The life cycle of the stock modules on servers that are in use. `module_life_cycle/README.md` describes the cases.

mod quoted_values;

use crate::common::fleet::{FleetWorkspace, node_address, run_on_console, run_on_node, wait_for_sshd};
use crate::common::processes::CommandOutput;
use std::sync::LazyLock;
use std::time::Duration;
use suil_base::core::PlainValue;

/// `FLEET_KIND=trixie` takes the cases to Debian 13.
static NODE: LazyLock<String> = LazyLock::new(|| std::env::var("FLEET_KIND").unwrap_or_else(|_| "debian".into()) + "1");
/// The names in the cases that differ on Debian 13.
const ON_TRIXIE: [(&str, &str); 6] = [
    ("php8.2", "php8.4"),
    ("php/8.2", "php/8.4"),
    ("postgresql/15", "postgresql/17"),
    ("@15", "@17"),
    (" 15 ", " 17 "),
    ("redis", "valkey"),
];
const FUNCTIONS: &str = include_str!("kind_contract/functions.sh");
const INSTALL: &str = r#"install_packages() { DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends "$@" >/dev/null; }"#;
const RECIPIENT: &str = "age1t2k99x76e30vpcas8he2mc7ezaplyc400ap32l83zjthzwp469fsfyqpv2";

macro_rules! life_cycles {
    ($($module:ident)*) => {$(
        #[test]
        #[ignore = "needs the fleet"]
        fn $module() {
            live_through(stringify!($module));
        }
    )*};
}

life_cycles!(apps base certificates cron fail2ban firewall hardening mariadb metrics nginx packages php postgresql services time updates valkey);
life_cycles!(accounts firewall_others late_address network network_takeover network_networkd);
life_cycles!(nginx_main_file postgresql_upgrade web_takeover);

fn live_through(name: &str) {
    let path = format!("{}/tests/module_life_cycle/cases/{name}.yaml", env!("CARGO_MANIFEST_DIR"));
    let case = std::fs::read_to_string(path).expect("the file of the case");
    let renamed = ON_TRIXIE.iter().filter(|_| NODE.starts_with("trixie"));
    let case = renamed.fold(case, |case, (old, new)| case.replace(old, new));
    let case = PlainValue::from_yaml(&case.replace("OWN_ADDRESS", &node_address(&NODE))).expect("a case");
    let workspace = FleetWorkspace::new(&[&NODE]);
    workspace.write("data/common.yaml", &format!("{}recipients: [{RECIPIENT}]\n", workspace.read("data/common.yaml")));
    run_script("before", &case, "before");
    let steps = case.get("steps").and_then(PlainValue::as_list).expect("steps");
    for (index, step) in steps.iter().enumerate() {
        let name = format!("step {}", index + 1);
        take_step(&workspace, &name, step);
        run_script(&name, &case, "whole");
    }
    restart_node();
    run_script("after the restart", steps.last().expect("a step"), "holds");
    run_script("after the restart", &case, "whole");
    expect_empty_plan(&workspace, "after the restart");
    workspace.role("modules: []\n");
    run_suil(&workspace, &["apply", "--node", &NODE, "--confirm", "--prune"]).expect(0);
    run_script("after the removal", &case, "whole");
}

fn take_step(workspace: &FleetWorkspace, name: &str, step: &PlainValue) {
    run_script(name, step, "run");
    if let Some(data) = step.get("data").and_then(PlainValue::as_str) {
        workspace.role(&encrypt_secrets(workspace, data));
    }
    let prune = step.get("prune").map(|_| "--prune");
    let args: Vec<&str> = ["apply", "--node", &NODE, "--confirm"].into_iter().chain(prune).collect();
    let ran = run_suil(workspace, &args);
    let output = format!("{}{}", ran.stderr, ran.stdout);
    assert_eq!(ran.status != 0, step.get("fails").is_some(), "{name}:\n{output}");
    for text in ["fails", "says"].into_iter().filter_map(|key| step.get(key)?.as_list()).flatten() {
        assert!(output.contains(text.as_str().expect("a text")), "{name}: no {text:?} in\n{output}");
    }
    if step.get("restart").is_some() {
        restart_node();
    }
    run_script(name, step, "holds");
    if ran.status == 0 {
        expect_empty_plan(workspace, name);
    }
}

fn expect_empty_plan(workspace: &FleetWorkspace, name: &str) {
    let plan = run_suil(workspace, &["plan", "--node", &NODE]);
    assert!(plan.status == 0 && plan.stdout.contains("plan: nothing to do"), "{name}:\n{}{}", plan.stderr, plan.stdout);
}

fn run_suil(workspace: &FleetWorkspace, args: &[&str]) -> CommandOutput {
    let key = concat!(env!("CARGO_MANIFEST_DIR"), "/data-example/demo-key.txt");
    CommandOutput::from(workspace.command(args).env("SUIL_AGE_KEY_FILE", key).output().expect("suil runs"))
}

fn encrypt_secrets(workspace: &FleetWorkspace, data: &str) -> String {
    let Some((before, rest)) = data.split_once("SECRET(") else { return data.to_owned() };
    let (secret, after) = rest.split_once(')').expect("the end of a secret");
    let encrypted = run_suil(workspace, &["encrypt", secret]).expect(0).stdout;
    format!("{before}{}{}", encrypted.trim(), encrypt_secrets(workspace, after))
}

/// Runs the script under `key`, if there is one. A case may keep helpers in `/root/functions`.
fn run_script(name: &str, fields: &PlainValue, key: &str) {
    let Some(script) = fields.get(key).and_then(PlainValue::as_str) else { return };
    let own = "[ ! -f /root/functions ] || . /root/functions";
    let output = run_on_node(
        &NODE,
        &format!("{FUNCTIONS}\n{INSTALL}\n{own}\n(set -ex\n{script}\n:) 2>&1 </dev/null; printf '\\n%s' $?"),
    );
    assert!(output.ends_with("\n0"), "{name}: `{key}` failed:\n{output}");
}

fn restart_node() {
    let read_boot = || run_on_node(&NODE, "cat /proc/sys/kernel/random/boot_id");
    let before = read_boot();
    run_on_console(&NODE, "systemctl stop ssh && systemctl --no-block reboot");
    std::thread::sleep(Duration::from_secs(1));
    wait_for_sshd(&NODE);
    assert_ne!(read_boot(), before);
    run_on_node(&NODE, "systemctl is-system-running --wait || true");
}

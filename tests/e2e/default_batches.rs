//! Tests which first installations the default batches leave whole.

use crate::common::fleet::{FleetWorkspace, node_address};

const NODES: [&str; 2] = ["debian1", "debian2"];

fn declare_service(workspace: &FleetWorkspace, role: &str, version: u8) {
    let text = format!(
        r#"modules: [resources]
resources:
  unit {role}.service: {{content: "[Service]\nExecStart=/bin/sleep 1000{version}\n"}}
  service {role}: {{running: yes, restart_on: [unit {role}.service], watch_time: 0}}
"#
    );
    workspace.write(&format!("data/roles/{role}.yaml"), &text);
}

#[test]
#[ignore = "needs the fleet"]
fn a_new_role_does_not_take_the_first_batch_from_a_running_service() {
    let workspace = FleetWorkspace::new(&NODES);
    let has_batches = || workspace.suil(&["plan", "--node", "*"]).expect(0).stdout.contains("2 batches");
    declare_service(&workspace, "web", 1);
    workspace.apply("*", 0);

    declare_service(&workspace, "cluster", 1);
    for node in NODES {
        let text = format!("roles: [web, cluster]\ndeployment: {{ssh_host: {}}}\n", node_address(node));
        workspace.write(&format!("data/nodes/{node}.yaml"), &text);
    }
    assert!(!has_batches());

    declare_service(&workspace, "web", 2);
    assert!(has_batches());
}

//! A program writes data into each thing that suil owns. Then the resource changes, and then it is pruned. The data must survive.

use super::node_story::{NODE, NodeStory};
use crate::e2e::containers_on_nodes::install_podman_stand_in;
use crate::resources::kind_contract::{Example, run_script};
use suil_base::core::PlainValue;
use suil_hosts::resource::kinds::TABLE;

const FOLDERS: &str = include_str!("kept_data/folders.yaml");
const PACKAGES: &str = include_str!("kept_data/packages.yaml");
const FUNCTIONS: &str = include_str!("kept_data/functions.sh");

/// Each other kind needs a case.
const WITHOUT_FOLDER: &str = "acl alternative authorized_key block command cron download file grant group health_check hostname in_force \
    kernel_module line link locale reboot replace repository selinux_boolean selinux_label selinux_port service setting sudoer swap sysctl \
    timer timezone unit wait database_user";
/// `pruned_packages` and `virtual_machines::storage` write data into these, and prune them.
const TESTED_ELSEWHERE: &str = "database filesystem volume";

struct LossCase<'a> {
    title: &'a str,
    fields: &'a PlainValue,
    story: NodeStory,
}

impl LossCase<'_> {
    fn text(&self, key: &str) -> &str {
        self.fields.get(key).and_then(PlainValue::as_str).unwrap_or_default()
    }

    fn list(&self, key: &str) -> &[PlainValue] {
        self.fields.get(key).and_then(PlainValue::as_list).unwrap_or_default()
    }

    fn run(&self, step: &str, script: &str) -> Result<(), String> {
        let output = run_script(NODE, &format!("{FUNCTIONS}\n{script}"));
        output.map(drop).map_err(|output| format!("{}, {step}: {}", self.title, output.replace(FUNCTIONS.trim(), "")))
    }

    fn run_suil(&self, command: &str) -> Result<(), String> {
        let output = self.story.workspace.suil(&[command, "--node", NODE, "--confirm"]);
        if output.status == 0 { Ok(()) } else { Err(format!("{}: {}{}", self.title, output.stdout, output.stderr)) }
    }

    fn apply(&self, resources: &PlainValue) -> Result<(), String> {
        let mut resources = resources.clone();
        resources.set("file /srv/c/other", PlainValue::from_iter([("content", PlainValue::from("other"))]));
        self.story.workspace.role(&format!("modules: [resources]\nresources: {}\n", resources.to_json_line()));

        self.run_suil("apply")
    }

    fn prepare(&self) -> Result<(), String> {
        for path in self.list("files").iter().filter_map(PlainValue::as_str) {
            match path.strip_suffix('/') {
                Some(folder) => {
                    std::fs::create_dir_all(self.story.workspace.path().join("files").join(folder)).expect("a folder")
                }
                None => self.story.workspace.write(&format!("files/{path}"), ""),
            }
        }

        let kind = TABLE.iter().find(|kind| kind.name == self.title).filter(|_| self.fields.get("example").is_none());
        let example = kind.map(|kind| Example::read(kind).text("before").to_owned()).unwrap_or_default();
        self.run("before", &format!("start_anew\n{example}\n{}", self.text("before")))
    }

    fn live(&self) -> Result<(), String> {
        let (first, later) = self.list("versions").split_first().expect("versions");
        let has_data = format!("has_data {}", self.text("data"));
        self.prepare()?;
        self.apply(first)?;

        let usual = format!("write_data {}", self.text("data"));
        self.run("write", self.fields.get("write").and_then(PlainValue::as_str).unwrap_or(&usual))?;
        for version in later {
            self.apply(version)?;
            self.run("after a change", &has_data)?;
        }
        self.run("after the last version", self.text("holds"))?;

        if self.fields.get("undo").is_some() {
            self.run_suil("undo")?;
            self.run("after the undo", &has_data)?;
        }

        self.apply(&PlainValue::from_yaml("{}").expect("YAML"))?;
        self.run("after the prune", &format!("{has_data}\n{}", self.text("pruned")))
    }
}

fn sweep(table: &str) {
    let cases = PlainValue::from_yaml(table).expect("YAML");
    let mut failures = Vec::new();

    for (title, fields) in cases.as_map().expect("cases") {
        failures.extend(LossCase { title, fields, story: NodeStory::start() }.live().err());
    }
    assert!(failures.is_empty(), "{} failures:\n{}", failures.len(), failures.join("\n\n"));
}

#[test]
#[ignore = "needs the fleet"]
fn data_in_a_folder_survives_a_change_and_a_prune() {
    install_podman_stand_in(NODE);
    sweep(FOLDERS);
}

#[test]
#[ignore = "needs the fleet"]
fn data_of_a_package_survives_a_change_and_a_prune() {
    sweep(PACKAGES);
}

#[test]
#[ignore = "needs the fleet"]
fn data_of_a_package_survives_unusual_settings_of_apt() {
    let settings =
        r#"APT::Get::Purge "true"; APT::Get::AutomaticRemove "true"; APT::AutoRemove::SuggestsImportant "false";"#;
    NodeStory::start().check(&format!("echo '{settings}' >/etc/apt/apt.conf.d/99unusual"));

    sweep(PACKAGES);
}

#[test]
fn each_kind_that_owns_a_folder_has_a_case() {
    let cases = PlainValue::from_yaml(&format!("{FOLDERS}{PACKAGES}")).expect("YAML");
    let others = Vec::from_iter(WITHOUT_FOLDER.split(' ').chain(TESTED_ELSEWHERE.split(' ')));

    let missing = TABLE.iter().map(|kind| kind.name).filter(|name| cases.get(name).is_none() && !others.contains(name));
    assert_eq!(Vec::from_iter(missing), [""; 0]);
}

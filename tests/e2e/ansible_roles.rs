//! The drafts of roles, compared with the real Ansible.

mod guide_steps;
mod random_roles;

use crate::common::ansible_drafts::{LIST_DRAFTS, switch_finished_drafts_on};
use crate::common::fleet::{FleetWorkspace, file_exists, fleet_dir, install_package, node_address, run_on_node};
use crate::common::{files::read_repository_file, processes::CommandOutput, sandbox::Sandbox};
use crate::manual::readme_commands::fences;
use std::path::Path;
use std::process::{Command, Stdio};

/// A repository of `tests/ansible_repositories/` whose only host is a node of the fleet, and its workspace.
struct MovedRepository {
    ansible: Sandbox,
    suil: FleetWorkspace,
    host: &'static str,
}

fn run_playbook(repository: &Sandbox, options: &[&str]) -> CommandOutput {
    let suil = Path::new(env!("CARGO_BIN_EXE_suil")).parent().expect("its folder");

    let mut command = Command::new(std::env::var("ANSIBLE_PLAYBOOK").expect("`.ci/long ansible` sets it"));
    command.arg("site.yml").args(options).current_dir(repository.path()).stdin(Stdio::null());
    command.envs([
        ("ANSIBLE_PIPELINING", "1"),
        ("LC_ALL", "C.UTF-8"),
        ("PATH", &format!("{}:/usr/bin:/bin", suil.display())),
    ]);
    CommandOutput::from(command.output().expect("Ansible starts")).expect(0)
}

impl MovedRepository {
    fn import(name: &str, host: &'static str, node: &str) -> MovedRepository {
        install_package(node, "python3-apt");
        let (ansible, suil) = (Sandbox::copy(&format!("tests/ansible_repositories/{name}")), FleetWorkspace::new(&[]));
        let (address, fleet) = (node_address(node), fleet_dir().display().to_string());
        let login = format!(
            "ansible_host: {address}\nansible_user: deploy\nansible_private_key_file: {fleet}/key\n\
             ansible_ssh_common_args: -o UserKnownHostsFile={fleet}/known_hosts\n"
        );
        ansible.write(&format!("host_vars/{host}.yml"), &login);
        std::fs::remove_dir_all(suil.path().join("data")).expect("the usual data is removed");
        suil.suil(&["init", "--from-ansible", &ansible.path().display().to_string(), "--roles", "."]).expect(0);
        switch_finished_drafts_on(suil.path(), &suil.suil(&LIST_DRAFTS));
        MovedRepository { ansible, suil, host }
    }

    fn run_ansible(&self, options: &[&str]) -> CommandOutput {
        run_playbook(&self.ansible, options)
    }

    fn replace(&self, path: &str, old: &str, new: &str) {
        let text = self.suil.read(path);
        assert!(text.contains(old), "{text}");
        self.suil.write(path, &text.replace(old, new));
    }

    #[track_caller]
    fn expect_empty_plan(&self) {
        self.suil.suil(&["plan", "--node", self.host, "--detailed-exitcode"]).expect(0);
    }
}

#[test]
#[ignore = "needs the fleet and Ansible"]
fn the_role_that_the_manual_rewrites_in_yaml_has_an_empty_plan() {
    MovedRepository::import("shop", "web-01", "debian1").run_ansible(&[]);

    let examples = fences(&read_repository_file("docs/migrate/ansible.md"));
    let role = examples.iter().find(|fence| fence.info == "yaml data/roles/server.yaml").expect("the role");
    let template = read_repository_file("tests/ansible_repositories/shop/roles/shop/templates/shop.conf.j2");
    let workspace = FleetWorkspace::new(&["debian1"]);
    workspace.role(&role.body.join("\n"));
    workspace.write("templates/shop.conf.j2", &template);

    workspace.suil(&["plan", "--node", "debian1", "--detailed-exitcode"]).expect(0);
}

#[test]
#[ignore = "needs the fleet and Ansible"]
fn the_example_of_the_manual_has_an_empty_plan_once_its_todo_is_done() {
    let moved = MovedRepository::import("shop", "web-01", "debian1");
    moved.run_ansible(&[]);
    moved.replace("modules/shop/requires.yaml", "stays_with_ansible: yes", "");
    moved.suil.apply("web-01", 3);
    let page = read_repository_file("docs/migrate/ansible.md");
    let done = page
        .split("```python\n")
        .find_map(|block| block.split_once("```").filter(|_| block.starts_with("    key = ")))
        .expect("the step")
        .0;
    let draft = moved.suil.read("modules/shop/code/main.star");
    let todo = &draft[draft.find("    todo(").expect("a todo")..draft.find("    # - name").expect("its task")];
    moved.replace("modules/shop/code/main.star", todo, done);
    moved.expect_empty_plan();
    moved.suil.apply("web-01", 0);
}

#[test]
#[ignore = "needs the fleet and Ansible"]
fn the_plan_is_empty_after_ansible_and_its_jobs_change_in_their_crontab() {
    let moved = MovedRepository::import("kinds", "app-01", "debian1");
    moved.run_ansible(&[]);
    moved.expect_empty_plan();
    run_on_node("debian1", "(echo MAILTO=ops; crontab -l -u ben; echo '@daily /bin/own') | crontab -u ben -");
    let of_root = "#Ansible: Clean the cache\n@daily /bin/other\n";
    run_on_node("debian1", &format!("printf '{of_root}' | crontab -"));
    let read = || run_on_node("debian1", "test ! -e /etc/cron.d/ben-clean-the-cache && crontab -l -u ben");
    let (before, code) = (read(), "modules/app/code/main.star");
    moved.replace(code, "5 */2", "6 */2");
    moved.suil.apply("app-01", 0);
    assert_eq!(read(), before.replace("5 */2", "6 */2"));
    assert_eq!(run_on_node("debian1", "stat -c '%U %a' /var/spool/cron/crontabs/ben"), "ben 600\n");
    moved.suil.suil(&["undo", "--node", "app-01", "--confirm"]).expect(0);
    assert_eq!(read(), before);
    moved.replace(code, "\"ben-clean-the-cache\",", "\"ben-clean-the-cache\", ensure = \"absent\",");
    moved.suil.apply("app-01", 0);
    assert_eq!([read(), run_on_node("debian1", "crontab -l")], ["MAILTO=ops\n@daily /bin/own\n", of_root]);
}

#[test]
#[ignore = "needs the fleet and Ansible"]
fn ansible_changes_nothing_after_the_drafts_have_configured_a_new_node() {
    let moved = MovedRepository::import("kinds", "app-01", "debian1");
    run_on_node("debian1", "mkdir -p /etc/cron.d && echo '@daily root /bin/own' >/etc/cron.d/report");
    moved.suil.apply("app-01", 0);
    assert_eq!(run_on_node("debian1", "cat /srv/app/changes /etc/cron.d/report"), "changed\n@daily root /bin/own\n");
    let made = run_on_node("debian1", "stat -c '%U %a' /srv /srv/deep /srv/deep/er; cat /etc/twice.conf");
    assert_eq!(made, "root 755\nben 750\nben 750\nListen 80\nListen 8080\n");
    // Ansible reports each refresh of the package lists as a change.
    let ran = moved.run_ansible(&["--skip-tags", "lists", "--diff"]);
    assert!(ran.stdout.contains("changed=0 "), "{}", ran.stdout);
}

#[test]
#[ignore = "needs the fleet and Ansible"]
fn with_suil_as_the_inventory_the_roles_move_one_by_one_without_a_change() {
    let moved = MovedRepository::import("kinds", "app-01", "debian1");
    moved.run_ansible(&[]);
    for folder in ["group_vars", "host_vars"] {
        std::fs::remove_dir_all(moved.ansible.path().join(folder)).expect("the old data is removed");
    }

    let marks = ["common", "app"].map(|module| format!("modules/{module}/requires.yaml"));
    for path in &marks {
        let requirements = std::fs::read_to_string(moved.suil.path().join(path)).unwrap_or_default();
        moved.suil.write(path, &(requirements + "stays_with_ansible: yes\n"));
    }

    let script = moved.suil.path().join("inventory.sh").display().to_string();
    let expect_no_change = || {
        moved.expect_empty_plan();
        moved.suil.apply("app-01", 0);
        let ran = moved.run_ansible(&["-i", &script, "--skip-tags", "lists", "--diff"]);
        assert!(ran.stdout.contains("changed=0 "), "{ran:?}");
    };
    expect_no_change();
    for path in &marks {
        moved.replace(path, "stays_with_ansible: yes", "");
        expect_no_change();
    }
}

#[test]
#[ignore = "needs the fleet"]
fn a_restart_waits_for_the_handlers_before_it() {
    let moved = MovedRepository::import("handlers", "app-01", "debian1");
    for version in ["first", "second"] {
        moved.replace("data/roles/app.yaml", "first", version);
        moved.suil.apply("app-01", 0);
        assert_eq!(run_on_node("debian1", "cat /srv/loaded"), version);
    }
}

#[test]
#[ignore = "needs the fleet and Ansible"]
fn jobs_and_commands_leave_their_results_where_ansible_looks_for_them() {
    let moved = MovedRepository::import("places", "app-01", "debian1");
    let count_jobs = || run_on_node("debian1", "grep -r /bin/own-job /etc/cron.d /var/spool/cron | wc -l");
    moved.suil.apply("app-01", 0);
    moved.suil.suil(&["undo", "--node", "app-01", "--confirm"]).expect(0);
    assert_eq!(count_jobs(), "0\n");

    moved.suil.apply("app-01", 0);
    let ran = moved.run_ansible(&[]);
    assert!(ran.stdout.contains("changed=0 "), "{ran:?}");
    assert_eq!(count_jobs(), "3\n");
    assert_eq!(run_on_node("debian1", "stat -c '%U %a' /var/spool/cron/crontabs/deploy"), "deploy 600\n");

    let folder_of_suil = run_on_node("debian1", "cat /srv/folder && rm /srv/folder");
    moved.run_ansible(&[]);
    assert_eq!(run_on_node("debian1", "cat /srv/folder"), folder_of_suil);

    moved.suil.write("data/roles/app.yaml", "modules: []\n");
    moved.suil.suil(&["apply", "--node", "app-01", "--confirm", "--prune"]).expect(0);
    assert_eq!(count_jobs(), "0\n");
}

#[test]
#[ignore = "needs the fleet"]
fn a_second_import_with_the_same_host_revokes_no_key_of_the_first() {
    let [first, second] = ["places", "handlers"].map(|name| MovedRepository::import(name, "app-01", "debian1"));
    first.suil.apply("app-01", 0);

    assert!(second.suil.apply("app-01", 3).stderr.contains("another workspace"));
    run_on_node("debian1", "grep anna@example.com /root/.ssh/authorized_keys");
}

#[test]
#[ignore = "needs the fleet"]
fn a_job_without_ansible_name_never_removes_the_job_of_another_user() {
    let of_deploy = "#Ansible: Backup\n@daily /bin/other\n";
    let workspace = FleetWorkspace::new(&["debian1"]);
    run_on_node("debian1", &format!("printf '{of_deploy}' | crontab -u deploy -"));

    let present = "cron('deploy-backup', schedule = '@daily', command = 'true')";
    for declaration in [present, "", "cron('deploy-backup', ensure = 'absent')"] {
        workspace.module(
            "jobs",
            "Config = schema()\n",
            &format!("def resources(config):\n    return [{declaration}]\n"),
        );
        workspace.role("modules: [jobs]\n");
        workspace.suil(&["apply", "--node", "debian1", "--confirm", "--prune"]).expect(0);

        assert_eq!(file_exists("debian1", "/etc/cron.d/deploy-backup"), declaration == present);
        assert_eq!(run_on_node("debian1", "crontab -l -u deploy"), of_deploy, "{declaration}");
    }
}

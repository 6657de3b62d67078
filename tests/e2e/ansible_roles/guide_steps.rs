//! Follows the steps of the manual. The plays must give the same results after each of them.

use super::run_playbook;
use crate::common::ansible_drafts::switch_draft_on;
use crate::common::fleet::{fleet_dir, node_address, run_on_node};
use crate::common::{files::read_repository_file, processes::CommandOutput, sandbox::Sandbox};
use crate::manual::readme_commands::fences;
use std::path::Path;
use std::process::{Command, Stdio};

struct Team(Sandbox);

/// The example of the manual that has this text in its fence or its body.
fn find_example(text: &str) -> String {
    let examples = fences(&read_repository_file("docs/migrate/ansible.md"));
    let found = examples.iter().find(|fence| fence.info.contains(text) || fence.body.join("\n").contains(text));
    found.expect(text).body.join("\n") + "\n"
}

impl Team {
    fn add_host(&self, host: &str, node: &str) {
        let (address, fleet) = (node_address(node), fleet_dir().display().to_string());
        let login = format!(
            "ansible_host: {address}\nansible_user: deploy\nansible_private_key_file: {fleet}/key\n\
             ansible_ssh_common_args: -o UserKnownHostsFile={fleet}/known_hosts\n"
        );
        self.0.write(&format!("host_vars/{host}.yml"), &login);
    }

    #[track_caller]
    fn run_shell(&self, script: &str) -> String {
        let ansible = std::env::var("ANSIBLE_PLAYBOOK").expect("`.ci/long ansible` sets it");
        let [ansible, suil] =
            [&ansible, env!("CARGO_BIN_EXE_suil")].map(|path| Path::new(path).parent().expect("a folder"));

        let mut command = Command::new("sh");
        command.args(["-ec", script]).current_dir(self.0.path()).stdin(Stdio::null());
        command.env("PATH", format!("{}:{}:/usr/bin:/bin", ansible.display(), suil.display())).env("LC_ALL", "C.UTF-8");
        CommandOutput::from(command.output().expect("sh starts")).expect(0).stdout
    }

    #[track_caller]
    fn replace(&self, path: &str, old: &str, new: &str) {
        let text = std::fs::read_to_string(self.0.path().join(path)).expect(path);
        assert!(text.contains(old), "{text}");
        self.0.write(path, &text.replace(old, new));
    }

    /// Its only todo says that `start` reads one of its defaults, which the playbook keeps.
    fn move_role(&self) {
        self.replace("suil/modules/conf/code/main.star", "    todo(", "    _ = (");
        switch_draft_on(&self.0.path().join("suil"), "conf");
    }

    /// The messages and the changes of the plays.
    fn play(&self, options: &[&str]) -> String {
        let printed = run_playbook(&self.0, options).stdout;
        let mut lines =
            Vec::from_iter(printed.lines().filter(|line| line.contains("result of") || line.contains("changed: [web")));
        lines.sort_unstable();
        lines.join("\n")
    }
}

#[test]
#[ignore = "needs the fleet and Ansible"]
fn the_plays_give_the_same_results_after_each_step() {
    let team = Team(Sandbox::copy("tests/ansible_repositories/team"));
    team.add_host("web-01", "debian1");
    team.play(&[]);
    let before = team.play(&[]);
    assert!(before.contains("localhost in []: 90 8081 none none"), "{before}");
    assert!(before.contains("added in ['prod', 'web']: 90 8081 gold added.example.com"), "{before}");

    let digest_files = || team.run_shell("find . -path ./suil -prune -o -type f -exec sha256sum {} + | sort");
    let (own_role, files) = (find_example("suil/data/roles/web.yaml"), digest_files());
    team.run_shell(&find_example("suil init suil"));
    // The inventory of this test names the file of host keys in its SSH arguments.
    team.run_shell("echo 'sync_logins: yes' >>suil/data/common.yaml");
    team.0.write("suil/data/roles/web.yaml", &own_role);
    team.run_shell(&find_example("suil nodes sync").replace("suil apply", "suil apply --confirm"));
    assert!(run_on_node("debian1", "cat /etc/motd").contains("made in git"));
    assert_eq!((team.play(&[]), digest_files()), (before.clone(), files));

    team.run_shell(&find_example("mv suil/data"));
    team.replace("suil/data/roles/web.yaml", "_tasks]\n", &own_role.replace("modules: [", "_tasks, "));
    team.run_shell("rm -r suil/old-data && suil plan --node web-01 --workspace suil --detailed-exitcode");
    assert_eq!(team.play(&[]), before);

    team.run_shell("suil plan --node web-01 --module conf --workspace suil --detailed-exitcode");
    team.move_role();
    team.replace(
        "site.yml",
        "- hosts: web\n  become: yes\n  roles:\n    - install\n    - conf\n    - start\n",
        &find_example("yaml site.yml"),
    );
    team.run_shell("suil apply --node web-01 --workspace suil --confirm");
    assert_eq!(team.play(&[]), before);

    team.run_shell(&find_example("mkdir old"));
    assert_eq!(team.play(&["-i", "suil/inventory.sh"]), before);
}

#[test]
#[ignore = "needs the fleet and Ansible"]
fn a_new_host_is_built_while_the_role_in_the_middle_has_moved() {
    let team = Team(Sandbox::copy("tests/ansible_repositories/team"));
    team.replace("hosts", "web-01", "web-02");
    team.add_host("web-02", "debian1");
    team.run_shell("suil init --from-ansible . --roles suil");
    team.move_role();
    team.0.write("site.yml", &find_example("yaml site.yml"));
    team.replace("suil/data/all.yaml", "port: 8080", "port: 9090");

    team.run_shell(&find_example("-e new_host=yes").replace("suil apply", "suil apply --workspace suil --confirm"));
    assert_eq!(run_on_node("debian1", "stat -c %U /etc/app.conf; grep port /etc/app.conf"), "app\nport = 9090\n");

    team.play(&[]);
    assert_eq!(run_on_node("debian1", "grep port /srv/loaded.conf; cat /srv/workers"), "port = 9090\n2");
    team.run_shell("suil plan --node web-02 --workspace suil --detailed-exitcode");
}

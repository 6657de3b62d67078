//! `suil modules --drafts` before the facts of the nodes were read.

use super::role_drafts::{import_repository, lock_this_machine};
use crate::common::sandbox::Sandbox;

const TASKS: &str = "roles/app/tasks/main.yml";

fn import_marked_draft(files: &[(&str, &str)]) -> Sandbox {
    let (sandbox, _) = import_repository(files, &[]);
    sandbox.write("new/modules/app/requires.yaml", "stays_with_ansible: yes\n");
    sandbox
}

fn list_drafts(sandbox: &Sandbox, names: &[&str]) -> String {
    sandbox.run_in("new", &[], &[&["modules", "--drafts"], names].concat()).expect(0).stdout
}

#[track_caller]
fn follow_advice(sandbox: &Sandbox) {
    let (table, details) = (list_drafts(sandbox, &[]), list_drafts(sandbox, &["app"]));
    assert!(table.contains("unread facts") && !details.contains("error"), "{table}{details}");

    let command = table.split('`').nth(1).expect("a command");
    assert!(details.contains(command), "{details}");
    let words = Vec::from_iter(command.split(' ').skip(1).map(|word| word.trim_matches('\'')));
    let _turn = lock_this_machine();
    sandbox.run_in("new", &[], &words).expect(0);

    assert!(list_drafts(sandbox, &["app"]).starts_with("nothing is left to do\n"), "{command}");
}

#[test]
fn the_advice_reads_the_facts_of_the_system() {
    for fact in ["os_family", "distribution", "distribution_release", "distribution_version", "fqdn", "memtotal_mb"] {
        let value = format!("{{{{ ansible_{fact} }}}}");
        for task in [&format!("- copy: {{dest: OUT/a, content: 'a {value}'}}"), "- template: src=a.j2 dest=OUT/a"] {
            follow_advice(&import_marked_draft(&[(TASKS, task), ("roles/app/templates/a.j2", &value)]));
        }
    }

    let task = "- copy: {dest: OUT/a, content: 'a {{ host }}'}";
    follow_advice(&import_marked_draft(&[(TASKS, task), ("group_vars/web.yml", "host: '{{ ansible_hostname }}'")]));
}

#[test]
fn the_advice_reads_the_facts_of_a_marked_draft() {
    let sandbox = import_marked_draft(&[(TASKS, "- file: path=OUT/a state=directory")]);
    let code = "def facts(config):\n    return {\"word\": output(\"echo a\")}\n\n\
                def resources(config, facts):\n    return [file(\"/srv/a\", content = facts.word)]\n";
    sandbox.write("new/modules/app/code/main.star", code);
    follow_advice(&sandbox);
}

#[test]
fn an_error_that_needs_no_facts_is_an_error() {
    let sandbox = import_marked_draft(&[(TASKS, "- fail: msg=never")]);
    assert!(list_drafts(&sandbox, &[]).ends_with("an error\n"));
}

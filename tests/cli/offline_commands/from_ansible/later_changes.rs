//! Tests drafts whose data changes after the import: they follow as Ansible would, or have a todo.

use super::file;
use super::role_drafts::{apply, import_repository, import_roles, read_result};

const TASKS: &str = "roles/app/tasks/main.yml";
const WRITE_COLOUR: &str = "- copy: {dest: OUT/a, content: '{{ colour }}'}";

#[test]
fn a_new_variable_overrides_a_default_but_not_the_vars_of_a_role() {
    let (sandbox, _) = import_roles(
        &[
            ("site.yml", "- {hosts: web, roles: [app]}\n- {hosts: web, roles: [other]}"),
            (TASKS, WRITE_COLOUR),
            ("roles/app/defaults/main.yml", "colour: blue"),
            ("roles/other/tasks/main.yml", &WRITE_COLOUR.replace("/a", "/b")),
            ("roles/other/vars/main.yml", "colour: green"),
        ],
        &[],
    );
    apply(&sandbox).expect(0);
    assert_eq!(read_result(&sandbox, "a"), "blue");

    sandbox.write("new/data/roles/web.yaml", &(file(&sandbox, "data/roles/web.yaml") + "vars: {colour: red}\n"));
    apply(&sandbox).expect(0);
    assert_eq!(["a", "b"].map(|name| read_result(&sandbox, name)), ["red", "green"]);
}

#[test]
fn a_role_that_could_differ_later_stays_with_ansible() {
    let login = ("hosts", "[web]\nw1 ansible_user=deploy\n");
    let rows: [(&[_], Option<&str>); 9] = [
        (&[("site.yml", "- {hosts: 'web:!db', roles: [app]}")], Some("`hosts` of its play")),
        (&[("site.yml", "- {hosts: web, roles: [{role: app, when: colour == 'red'}]}")], Some("`when` of its play")),
        (&[("group_vars/web.yml", "{a: x, b: '{{ a | upper }}', colour: '{{ b }}'}")], Some("a fixed value")),
        (&[("group_vars/web.yml", "{a: x, colour: '{{ a }}'}")], None),
        (&[login], Some("without `become`")),
        (&[login, ("site.yml", "- {hosts: web, become: yes, roles: [app]}")], None),
        (&[login, ("ansible.cfg", "[privilege_escalation]\nbecome = True\n")], None),
        (&[login, (TASKS, "- {file: path=/srv/a state=directory, become: yes}")], None),
        (
            &[
                ("site.yml", "- {hosts: web, roles: [app, other]}"),
                (TASKS, "- set_fact: colour=green"),
                ("roles/other/tasks/main.yml", WRITE_COLOUR),
            ],
            Some("move that role first"),
        ),
    ];

    for (files, todo) in rows {
        let usual = [(TASKS, WRITE_COLOUR), ("group_vars/web.yml", "colour: red")];
        let (sandbox, _) = import_repository(&[&usual, files].concat(), &[]);

        let code = file(&sandbox, "modules/app/code/main.star");
        assert_eq!(code.contains(todo.unwrap_or("todo")), todo.is_some(), "{files:?}\n{code}");
    }
}

#[test]
fn a_mapping_as_the_content_is_written_as_json() {
    let (sandbox, _) = import_roles(&[(TASKS, WRITE_COLOUR), ("group_vars/web.yml", "colour: {red: 1}")], &[]);
    apply(&sandbox).expect(0);
    assert_eq!(read_result(&sandbox, "a"), r#"{"red": 1}"#);
}

#[test]
fn a_run_that_leaves_a_copy_behind_its_source_is_not_done() {
    let (sandbox, _) = import_roles(
        &[
            ("site.yml", "- {hosts: web, roles: [app], tasks: [copy: src=OUT/a dest=OUT/b remote_src=yes]}"),
            (TASKS, "- shell: echo new | tee OUT/a OUT/done creates=OUT/done"),
        ],
        &[],
    );
    ["out/a", "out/b"].iter().for_each(|path| sandbox.write(path, "old"));
    assert!(apply(&sandbox).expect(1).stderr.contains("out/b"));
}

#[test]
fn a_failing_store_spoils_only_its_variable_in_the_inventory() {
    let (sandbox, _) = import_roles(&[(TASKS, WRITE_COLOUR)], &[]);
    sandbox.write(
        "new/data/common.yaml",
        &(file(&sandbox, "data/common.yaml") + "secret_stores: {own: [cat, '{key}']}\n"),
    );
    sandbox.write("new/data/roles/web.yaml", "vars: {colour: !SECRET_FROM {store: own, key: missing}}\n");

    let printed = sandbox.run_in("new", &[], &["inventory", "--host", "w1", "--reveal-secrets"]).expect(0);
    assert!(printed.stdout.contains("mandatory('its secret store has failed"), "{printed:?}");
}

#[test]
fn a_role_whose_variables_others_read_does_not_move_alone() {
    const OTHER: &str = "roles/other/tasks/main.yml";
    let own_default = ("roles/other/defaults/main.yml", "colour: red");
    let with_tasks = "- {hosts: web, roles: [app], tasks: [template: src=a.j2 dest=/srv/a]}";
    let rows: [(&[_], bool); 7] = [
        (&[(OTHER, "- shell: echo {{ colour | default('red') }}")], true),
        (&[(OTHER, "- {block: [command: a], when: colour is defined}")], true),
        (&[("site.yml", with_tasks), ("templates/a.j2", "{{ colour }}")], true),
        (&[(OTHER, WRITE_COLOUR), own_default, ("roles/app/vars/main.yml", "colour: green")], true),
        (&[(OTHER, WRITE_COLOUR), own_default], false),
        (&[(OTHER, WRITE_COLOUR), ("roles/other/meta/main.yml", "dependencies: [app]")], false),
        (&[(OTHER, "- command: cat /srv/colour")], false),
    ];

    for (files, has_todo) in rows {
        let usual =
            [("site.yml", "- {hosts: web, roles: [app, other]}"), ("roles/app/defaults/main.yml", "colour: blue")];
        let (sandbox, _) = import_repository(&[&usual, files].concat(), &[]);
        assert_eq!(file(&sandbox, "modules/app/code/main.star").contains("reads its `colour`"), has_todo, "{files:?}");
    }
}

#[test]
fn a_command_does_not_run_if_its_guard_turns_out_to_be_a_pattern() {
    let tasks = "- command: touch OUT/ran creates={{ guard }}";
    let (sandbox, _) = import_roles(&[(TASKS, tasks), ("group_vars/web.yml", "guard: OUT/.k*")], &[]);

    assert!(apply(&sandbox).expect(1).stderr.contains("is a pattern"));
    assert!(!sandbox.path().join("out/ran").exists());
}

#[test]
fn a_new_file_has_its_mode_before_its_first_line() {
    let (sandbox, _) = import_roles(&[(TASKS, "- lineinfile: path=OUT/a line=private create=yes mode=0600")], &[]);

    let applied = apply(&sandbox).expect(0);
    assert!(applied.stdout.contains("0600") && !applied.stdout.contains("0644"), "{applied:?}");
    assert_eq!(read_result(&sandbox, "a"), "private\n");
}

#[test]
fn a_job_that_suil_cannot_write_as_ansible_does_stays_with_ansible() {
    let tasks = "- cron: {name: '{{ title }}', job: '{{ job }}'}";
    for (variables, error) in [
        ("{title: Täglich, job: date}", None),
        ("{title: a, job: date +%F}", Some("has a `%`")),
        ("{title: Копия, job: date}", Some("Latin")),
    ] {
        let (sandbox, _) = import_repository(&[(TASKS, tasks), ("group_vars/web.yml", variables)], &[]);
        assert_eq!(file(&sandbox, "modules/app/requires.yaml").contains("stays"), error.is_some(), "{variables}");

        if let Some(error) = error {
            assert!(sandbox.run_in("new", &[], &["modules", "--drafts", "app"]).expect(0).stdout.contains(error));
        }
    }
}

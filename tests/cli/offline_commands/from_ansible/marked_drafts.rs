//! A module of suil beside a role that stays with Ansible.

use super::file;
use super::role_drafts::{apply, apply_with, import_with_marks, read_result};
use crate::common::{ansible_drafts::switch_draft_on, processes::CommandOutput, sandbox::Sandbox};
use std::os::unix::fs::PermissionsExt;

const COPY: &str = "- copy: {dest: OUT/access, content: \"allow all\\n\"}";
const EDIT: &str = "- lineinfile: {path: OUT/access, regexp: ^allow, line: allow office}";
const CONFLICT: &str = "this plan changes what Ansible still manages with `office`";

/// Both roles have run, and `base` comes first.
fn import_pair(base: &str, office: &str) -> Sandbox {
    let play = ("site.yml", "- {hosts: web, roles: [base, office]}");
    let files = [play, ("roles/base/tasks/main.yml", base), ("roles/office/tasks/main.yml", office)];
    let (sandbox, _) = import_with_marks(&files, &[]);
    sandbox.write("out/access", "allow office\n");
    sandbox
}

fn move_base(base: &str, office: &str) -> Sandbox {
    let sandbox = import_pair(base, office);
    switch_draft_on(&sandbox.path().join("new"), "base");
    sandbox
}

fn plan(sandbox: &Sandbox) -> CommandOutput {
    sandbox.run_in("new", &[], &["plan", "--node", "w1"]).expect(0)
}

#[test]
fn an_apply_after_the_import_changes_nothing() {
    let sandbox = import_pair(COPY, &format!("{EDIT}\n- command: a"));

    assert!(apply(&sandbox).expect(0).stdout.contains("skipped, staying with Ansible: base, office\n"));
    assert_eq!(read_result(&sandbox, "access"), "allow office\n");
}

#[test]
fn taking_back_the_work_of_a_role_needs_its_name() {
    let sandbox = move_base(COPY, &format!("{EDIT}\n- command: a"));
    let planned = plan(&sandbox).stderr;
    for part in [CONFLICT, "module `base` changes `file ", "modules/office/code/main.star:", "`--take-over office`"] {
        assert!(planned.contains(part), "{part}: {planned}");
    }

    apply(&sandbox).expect(3);
    apply_with(&sandbox, &["--take-over", "base"]).expect(3);
    assert_eq!(read_result(&sandbox, "access"), "allow office\n");

    apply_with(&sandbox, &["--take-over", "office"]).expect(0);
    assert_eq!(read_result(&sandbox, "access"), "allow all\n");
    assert_eq!(apply(&sandbox).expect(0).stderr, "");
}

#[test]
fn with_the_setting_off_it_is_a_warning() {
    let sandbox = move_base(COPY, EDIT);
    sandbox.write("new/data/common.yaml", &(file(&sandbox, "data/common.yaml") + "protect_drafts: no\n"));

    assert!(apply(&sandbox).expect(0).stderr.contains(CONFLICT));
    assert_eq!(read_result(&sandbox, "access"), "allow all\n");
}

#[test]
fn only_roles_that_cannot_both_be_satisfied_are_in_conflict() {
    let other_value = "- lineinfile: {path: OUT/access, regexp: ^allow, line: allow all}";
    let other_line = "- lineinfile: {path: OUT/access, regexp: ^deny, line: deny rest}";
    let new_file = "- copy: {dest: OUT/sub/new, content: x}";
    let folder = "- file: {path: OUT/sub, state: directory}";

    let rows = [
        (COPY, EDIT, true),
        (COPY, "- copy: {dest: OUT/access, content: other}", true),
        (COPY, "- file: {path: OUT/access, state: absent}", true),
        (COPY, "- shell: sed -i s/all/office/ OUT/access", true),
        (COPY, &format!("{EDIT}\n- copy: {{dest: OUT/b, content: '{{{{ 1 // 0 }}}}'}}"), true),
        (other_value, EDIT, true),
        (other_line, COPY, true),
        ("- file: {path: OUT/access, mode: '0600'}", "- file: {path: OUT/access, mode: '0640'}", true),
        (&format!("{folder}\n{new_file}"), "- file: {path: OUT/sub, state: absent}", true),
        (COPY, COPY, false),
        (COPY, other_value, false),
        (COPY, "- shell: sed -i s/all/office/ OUT/access.old", false),
        (COPY, "- copy: {dest: OUT/other, content: other}", false),
        (other_line, EDIT, false),
        (other_line, "- file: {path: OUT/access, mode: '0640'}", false),
        (folder, &format!("{folder}\n{new_file}"), false),
    ];
    for (base, office, is_conflict) in rows {
        let planned = plan(&move_base(base, office));
        assert!(!planned.stdout.contains("nothing to do"), "{base}\n{planned:?}");
        assert_eq!(planned.stderr.contains(CONFLICT), is_conflict, "{base}\n{office}\n{planned:?}");
    }
}

#[test]
fn a_draft_that_is_tried_by_name_is_compared_with_the_others() {
    let sandbox = import_pair(COPY, EDIT);
    let planned = sandbox.run_in("new", &[], &["plan", "--node", "w1", "--module", "base"]).expect(0).stderr;

    assert!(planned.contains(CONFLICT) && !planned.contains("manages with `base`"), "{planned}");
}

#[test]
fn a_command_that_undoes_the_file_of_another_module_is_not_done() {
    let sandbox = move_base(COPY, "- shell: echo more >>OUT/access && touch OUT/marker creates=OUT/marker");
    switch_draft_on(&sandbox.path().join("new"), "office");
    sandbox.write("out/access", "allow all\n");

    let applied = apply(&sandbox).expect(1);
    assert!(applied.stderr.contains("whose whole content module `base` manages"), "{applied:?}");
}

#[test]
fn a_list_that_hides_the_modules_of_a_role_is_named() {
    let sandbox = import_pair(COPY, EDIT);
    sandbox.write("new/data/roles/web.yaml", "modules: [resources]\nresources: {package curl: }\n");
    sandbox.write("new/data/nodes/w1.yaml", "role: web\nmodules: !replace [vars, office, base]\n");

    let warning = sandbox.run_in("new", &[], &["validate"]).expect(0).stderr;
    assert!(warning.contains("replaces the modules of its roles at data/nodes/w1.yaml:2:1"), "{warning}");
}

#[test]
fn what_an_unfinished_task_may_have_set_needs_consent_once() {
    let sandbox = move_base(COPY, "- shell: sed -i s/all/office/ access chdir=OUT");
    assert!(apply(&sandbox).expect(3).stderr.contains("`base` overwrites what a role of Ansible may have set"));
    assert_eq!(read_result(&sandbox, "access"), "allow office\n");
    apply_with(&sandbox, &["--take-over", "base"]).expect(0);

    let code = "modules/base/code/main.star";
    sandbox.write(&format!("new/{code}"), &file(&sandbox, code).replace("allow all", "allow none"));
    assert_eq!(apply(&sandbox).expect(0).stderr, "");
}

#[test]
fn a_change_after_the_import_needs_consent_while_any_role_stays_with_ansible() {
    let base = "- copy: {dest: OUT/access, content: \"allow office\\n\", mode: '0644'}";
    let sandbox = move_base(base, "- copy: {dest: OUT/other, content: other}");
    apply(&sandbox).expect(0);

    sandbox.write("out/access", "allow office\nallow home\n");
    apply(&sandbox).expect(3);

    sandbox.write("out/access", "allow office\n");
    std::fs::set_permissions(sandbox.path().join("out/access"), PermissionsExt::from_mode(0o600)).expect("its mode");
    apply(&sandbox).expect(3);

    switch_draft_on(&sandbox.path().join("new"), "office");
    apply(&sandbox).expect(0);
}

#[test]
fn the_import_names_the_stock_modules_that_it_hides() {
    let files = [("site.yml", "- {hosts: web, roles: [nginx]}"), ("roles/nginx/tasks/main.yml", COPY)];
    assert!(import_with_marks(&files, &[]).1.stdout.contains("hide a stock module until you delete them: nginx\n"));
}

#[test]
fn a_new_text_for_a_block_that_suil_has_written_needs_no_consent() {
    let sandbox = move_base("- blockinfile: {path: OUT/access, block: first}", "- command: a");
    apply(&sandbox).expect(0);

    let code = "modules/base/code/main.star";
    sandbox.write(&format!("new/{code}"), &file(&sandbox, code).replace("first", "second"));
    apply(&sandbox).expect(0);
    assert!(read_result(&sandbox, "access").contains("second"));
}

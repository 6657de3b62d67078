//! Templates that load other templates: the draft has the files that Ansible finds, or a todo. The expected texts are those of
//! ansible-core 2.19.

use super::file;
use super::role_drafts::{apply, import_roles, read_result};

const TASKS: (&str, &str) = ("roles/app/tasks/main.yml", "- template: src=conf/main.j2 dest=OUT/result");
const MAIN: &str = "roles/app/templates/conf/main.j2";

#[test]
fn a_constant_name_means_the_file_that_ansible_finds() {
    let (sandbox, imported) = import_roles(
        &[
            TASKS,
            ("site.yml", "- {hosts: web, vars: {colour: red}, roles: [app]}"),
            (MAIN, "{% extends 'base.j2' %}{% block body %}{% include 'parts.j2' %}{% endblock %}"),
            ("templates/base.j2", "<{% block body %}{% endblock %}>"),
            (
                "roles/app/templates/parts.j2",
                "{% import 'macros.j2' as m %}{% from 'macros.j2' import twice %}{{ m.twice(1) }} {{ twice(2) }} \
                 {% include ['none.j2', 'outer.j2', 'own.j2'] %} {% include 'own.j2' %} {% include 'sibling.j2' %} \
                 {% include 'optional.j2' ignore missing %}",
            ),
            ("templates/macros.j2", "{% macro twice(n) %}{{ n * 2 }}{% endmacro %}"),
            ("templates/outer.j2", "{{ colour | default('none') }}"),
            ("templates/own.j2", "hidden"),
            ("roles/app/templates/own.j2", "own"),
            ("roles/app/templates/conf/sibling.j2", "sibling"),
            ("optional.j2", "optional"),
        ],
        &[],
    );
    assert!(imported.stdout.contains("0 todos left"), "{}", file(&sandbox, "modules/app/code/main.star"));

    apply(&sandbox).expect(0);
    assert_eq!(read_result(&sandbox, "result"), "<2 4 red own sibling optional>");
}

#[test]
fn a_role_gets_the_templates_beside_its_own_playbook() {
    let (sandbox, _) = import_roles(
        &[
            TASKS,
            ("site.yml", "- import_playbook: playbooks/web.yml"),
            ("ansible.cfg", "[defaults]\nroles_path = roles\n"),
            ("playbooks/web.yml", "- {hosts: web, roles: [app]}"),
            (MAIN, "{% include 'part.j2' %}"),
            ("templates/part.j2", "top"),
            ("playbooks/templates/part.j2", "beside"),
        ],
        &[],
    );
    apply(&sandbox).expect(0);
    assert_eq!(read_result(&sandbox, "result"), "beside");
}

#[test]
fn any_other_include_is_a_todo() {
    let include = "{% include 'part.j2' %}";
    let rows: [(&str, &[_], &str); 11] = [
        ("{% include 'hosts/' ~ inventory_hostname ~ '.j2' ignore missing %}", &[], "computes the name"),
        ("{% include chosen %}", &[("roles/app/defaults/main.yml", "chosen: '{{ 1 }}.j2'")], "computes the name"),
        ("{% include [inventory_hostname, 'part.j2'] %}", &[], "computes the name"),
        ("{% extends 'part.j2' if a else 'hosts/w1.j2' %}", &[], "computes the name"),
        ("{% import a as b %}", &[], "computes the name"),
        ("{% from a import b %}", &[], "computes the name"),
        ("{% include 'none.j2' ignore missing %}", &[], "which the repository does not have"),
        ("{% include '../templates/part.j2' %}", &[], "no such path"),
        (include, &[("templates/part.j2", "{% include a %}")], "`part.j2` computes the name"),
        (include, &[("templates/part.j2", "$ANSIBLE_VAULT;1.1;AES256\n6162\n")], "is encrypted"),
        (
            include,
            &[("roles/outer/meta/main.yml", "dependencies: [app]"), ("roles/outer/templates/part.j2", "outer")],
            "from the role `outer`",
        ),
    ];

    for (template, files, todo) in rows {
        let usual = [TASKS, (MAIN, template), ("templates/hosts/w1.j2", "host"), ("templates/part.j2", "part")];
        let (sandbox, _) = import_roles(&[&usual, files].concat(), &[]);

        let code = file(&sandbox, "modules/app/code/main.star");
        assert!(code.contains("todo(") && code.contains(todo), "{template}\n{code}");
    }
}

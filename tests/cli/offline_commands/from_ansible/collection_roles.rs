//! The roles of collections that are kept in the repository.

use super::file;
use super::role_drafts::{apply, import_roles, read_result};

#[test]
fn a_role_of_a_collection_becomes_a_draft() {
    let by_full_name = "- {hosts: web, roles: [acme.shop.app]}";
    for (folder, setting, play) in [
        ("collections", "", by_full_name),
        ("vendor", "collections_path = ~/none:./vendor", by_full_name),
        ("vendor", "collections_paths = vendor/ansible_collections", by_full_name),
        ("collections", "", "- {hosts: web, collections: [acme.other, acme.shop], roles: [app]}"),
        ("collections", "", "- {hosts: web, tasks: [{import_role: {name: acme.shop.app}}]}"),
    ] {
        let path = |rest: &str| format!("{folder}/ansible_collections/acme/shop/roles/{rest}");
        let (sandbox, imported) = import_roles(
            &[
                ("site.yml", play),
                ("ansible.cfg", &format!("[defaults]\nroles_path = roles\n{setting}\n")),
                (&path("app/meta/main.yml"), "dependencies: [base]"),
                (&path("app/tasks/main.yml"), "- template: src=a.j2 dest=OUT/app"),
                (&path("app/templates/a.j2"), "{{ role_name }}"),
                (&path("base/tasks/main.yml"), "- copy: content=collection dest=OUT/base"),
                ("roles/base/tasks/main.yml", "- copy: content=other dest=OUT/base"),
            ],
            &[],
        );
        assert!(imported.stdout.contains("everything in the inventory was taken over"), "{}", imported.stdout);

        apply(&sandbox).expect(0);
        assert_eq!(["app", "base"].map(|name| read_result(&sandbox, name)), ["app", "collection"], "{play}");
    }
}

#[test]
fn a_missing_role_and_a_module_of_the_collection_are_named() {
    let (sandbox, imported) = import_roles(
        &[
            ("site.yml", "- {hosts: web, roles: [acme.shop.app, acme.shop.none]}"),
            ("collections/ansible_collections/acme/shop/roles/app/tasks/main.yml", "- user: name=anna"),
            ("collections/ansible_collections/acme/shop/plugins/modules/user.py", ""),
        ],
        &[],
    );
    assert!(imported.stdout.contains("acme.shop.none: the role was not found"), "{}", imported.stdout);
    assert!(file(&sandbox, "modules/app/code/main.star").contains("has its own module `user`"));
}

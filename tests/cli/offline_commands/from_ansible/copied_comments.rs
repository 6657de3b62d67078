//! The comments and the `|` blocks of an inventory, in the layers of the workspace.

use super::{convert, file, read_final_data};
use crate::common::sandbox::Sandbox;
use serde_json::json;

const VARIABLES: &str = r#"---
# The shop.

# Größe: ask Anna.
port: 80 # since 2019
# password: hunter2
users: &users # by name
# The owner.
- name: anna # no shell
  # For backups.
  uid: 7
- bert # leaves in May
- | # a note
  # no comment
  text
copy: *users
ports: [80, 443] # both

# The banner.
banner: |
  Port {{ port }}
    # {kept}
# The login.
ansible_user: deploy

# old: 1
"#;

const LAYER: &str = r#"modules: [vars]

deployment:
  # The login.
  ssh_user: deploy

  # old: 1

vars:
  # group_vars/web.yml
  # The shop.

  # Größe: ask Anna.
  port: 80  # since 2019
  # password: hunter2
  users:  # by name
    # The owner.
    - name: anna  # no shell
      # For backups.
      uid: 7
    - bert  # leaves in May
    # a note
    - |
      # no comment
      text
  copy:
    - name: anna
      uid: 7
    - bert
    - |
      # no comment
      text
  ports:  # both
    - 80
    - 443

  # The banner.
  banner: !TEXT |
    Port {vars.port}
      # {{kept}}
"#;

#[test]
fn comments_and_blocks_stay_at_their_values() {
    for line_end in ["\n", "\r\n"] {
        let variables = VARIABLES.replace('\n', line_end);
        let sandbox = Sandbox::with(&[("a/hosts", "[web]\nw1\n"), ("a/group_vars/web.yml", &variables)]);
        assert!(convert(&sandbox, "a").contains("everything in the inventory was taken over"));

        assert_eq!(file(&sandbox, "data/roles/web.yaml"), LAYER);
        assert_eq!(read_final_data(&sandbox, "w1")["vars"]["banner"], json!("Port 80\n  # {kept}\n"));
    }
}

#[test]
fn the_variables_of_inventories_keep_their_comments_and_the_others_are_counted() {
    let sandbox = Sandbox::with(&[
        ("a/inventory/1.ini", "# Our hosts.\n[web]\nw1\n[web:vars]\n; In seconds.\ntimeout=5\n"),
        (
            "a/inventory/2.yml",
            "db:\n  hosts:\n    # The old one.\n    d[1:2]:\n      # In GB.\n      size: 4\n  vars:\n    # Both.\n    zones: [a]\n",
        ),
        ("a/host_vars/d1.yml", "# Moved.\nzones:\n  # New.\n  - b\n"),
    ]);
    let printed = convert(&sandbox, "a");
    assert!(printed.contains("inventory/1.ini:1  comments: 2 lines in 2 files"), "{printed}");

    for (path, text) in [
        ("roles/web", "  # In seconds.\n  timeout: 5\n"),
        ("roles/db", "  # Both.\n  zones: !replace\n"),
        ("nodes/d1", "  # Moved.\n  zones: !replace\n    # New.\n    - b\n"),
        ("nodes/d1", "  # In GB.\n  size: 4\n"),
        ("nodes/d2", "  # In GB.\n  size: 4\n"),
    ] {
        let layer = file(&sandbox, &format!("data/{path}.yaml"));
        assert!(layer.contains(text), "{text}\n{layer}");
    }
}

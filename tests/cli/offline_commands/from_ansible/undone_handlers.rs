//! What `suil undo` does with the handlers of a draft.

use super::file;
use super::role_drafts::{import_roles, lock_this_machine, read_result};

const TASKS: (&str, &str) =
    ("roles/app/tasks/main.yml", "- {copy: {dest: OUT/map, content: '{{ address }}'}, notify: compile, register: map}");
const HANDLERS: &str = "roles/app/handlers/main.yml";

#[test]
fn a_handler_runs_again_after_its_file_is_restored() {
    let handlers = "- {name: compile, command: cp map map.db, args: {chdir: OUT}, notify: publish}\n\
                    - {name: publish, shell: cat OUT/map.db >OUT/published}";
    let (sandbox, _) = import_roles(&[TASKS, (HANDLERS, handlers), ("group_vars/web.yml", "address: first")], &[]);
    let run = |command: &str| sandbox.run_in("new", &[], &[command, "--node", "w1", "--confirm"]).expect(0);
    let read_results = || ["map", "map.db", "published"].map(|name| read_result(&sandbox, name));

    let _turn = lock_this_machine();
    run("apply");
    sandbox.write("new/data/roles/web.yaml", &file(&sandbox, "data/roles/web.yaml").replace("first", "second"));
    run("apply");
    assert_eq!(read_results(), ["second"; 3]);

    run("undo");
    assert_eq!(read_results(), ["first"; 3]);
}

#[test]
fn only_handlers_that_can_be_repeated_run_again() {
    for (handler, task, runs_again) in [
        ("command: newaliases", "", true),
        ("systemd: daemon_reload=yes", "", true),
        ("command: rm /run/reboot-required", "", true),
        ("command: initdb creates=/srv/db", "", false),
        ("command: rm /srv/db removes=/srv/db", "", false),
        ("shell: sync && /sbin/shutdown -r now", "", false),
        ("command: systemctl reboot", "", false),
        ("service: name=app state=restarted", "", false),
        ("debug: msg=a", "- {command: initdb, when: map.changed}", false),
    ] {
        let (tasks, handlers) = (format!("{}\n{task}", TASKS.1), format!("- name: compile\n  {handler}"));
        let (sandbox, _) = import_roles(&[(TASKS.0, &tasks), (HANDLERS, &handlers)], &[]);

        let code = file(&sandbox, "modules/app/code/main.star");
        assert!(!code.contains("todo"), "{code}");
        assert_eq!(code.contains("undo = \"again\""), runs_again, "{code}");
    }
}

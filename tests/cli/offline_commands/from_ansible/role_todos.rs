//! `--roles`: a doubtful conversion is a `todo`, and a module with one is never applied.

use super::file;
use super::role_drafts::{apply, import_roles};

#[test]
fn a_task_without_an_exact_counterpart_is_a_todo_with_its_place_and_reason() {
    let cases = [
        ("command: make", "a command needs a guard"),
        ("{command: make, args: {creates: /x}, ignore_errors: yes}", "`ignore_errors` has no counterpart"),
        ("{command: 'cp $HOME/a /x', args: {creates: /x}}", "Ansible expands variables"),
        ("{command: make, args: {creates: /x}, changed_when: false, notify: known}", "`changed_when` decides"),
        ("{file: path=/x state=directory, delegate_to: localhost}", "`delegate_to` has no counterpart"),
        ("{file: path=/x state=directory, become_user: anna}", "it runs as another user"),
        ("{file: path=/x state=directory, tags: [never]}", "the tag `never`"),
        ("{file: path=/x state=directory, notify: unknown}", "exactly one handler `unknown`"),
        ("file: path=/x state=directory mode=g+w", "does not say all of its bits"),
        ("file: path=/x state=directory attributes=+i", "`attributes` of `file`"),
        ("file: path=~/x state=directory", "its path is not absolute"),
        ("file: path=/earlier state=absent", "an earlier task gives the same thing another state"),
        ("{file: path=/x state=directory, when: earlier.changed}", "only a command or a restart can"),
        ("{file: path=/x state=directory, when: earlier.size > 1}", "the result of a task"),
        ("file: path=/{{ 9 | random }} state=directory", "the filter `random`"),
        ("file: path=/{{ ansible_eth0.mtu }} state=directory", "suil has no `ansible_eth0`"),
        ("file: path=/{{ circle }} state=directory", "reads itself"),
        ("template: src=hosts.j2 dest=/x", "its template reads `hostvars`"),
        ("template: src=broken.j2 dest=/x", "cannot compile the template"),
        ("copy: src=/etc/passwd dest=/x", "outside the folder of the playbooks"),
        ("lineinfile: {path: /x, regexp: '^(?!a)', line: b}", "only Python has"),
        ("cron: name=a job='date +%F'", "cron ends its command at the `%`"),
        ("sysctl: {name: a.b, value: '{{ x | default(omit) }}'}", "its `value` may be `omit`"),
        ("copy: {dest: /x, content: x, force: '{{ x | default(omit) }}'}", "its `force` may be `omit`"),
        ("service: name=a state=restarted", "in every run"),
        ("{copy: dest=/x content=x, check_mode: yes}", "`check_mode` has no counterpart"),
        ("{copy: dest=/x content=x, changed_when: true, notify: known}", "`changed_when` decides"),
        ("{debug: , changed_when: true, notify: known}", "`changed_when` decides"),
        ("{debug: , failed_when: true}", "`failed_when` has no counterpart"),
        ("{apt: update_cache=yes, notify: known}", "it triggers something"),
        ("{sysctl: {name: a.b, value: '{{ y }}'}, vars: {y: '{{ x | default(omit) }}'}}", "its `value` may be `omit`"),
        (
            "block: [{stat: path=/x, register: seen}, {file: path=/x state=directory}, {command: make, when: not seen.stat.exists}]",
            "the result of a task",
        ),
        ("{block: [{set_fact: z=1}, {file: path=/x state=directory}], when: z is undefined}", "changes its condition"),
        ("apt: upgrade=dist", "`upgrade` of `apt`"),
        ("my.collection.file: path=/x", "`my.collection.file` has no exact counterpart"),
        ("include_tasks: main.yml", "has no `main.yml`"),
        ("{block: [], rescue: [{debug: }]}", "part of a `rescue`"),
    ];
    for (task, why) in cases {
        let tasks = format!("- {{copy: {{dest: /earlier, content: x}}, register: earlier}}\n- {task}\n");
        let files = [
            ("roles/app/tasks/main.yml", tasks.as_str()),
            ("roles/app/handlers/main.yml", "- {name: known, service: name=a state=restarted}"),
            ("roles/app/defaults/main.yml", "\ncircle: '{{ circle }}'"),
            ("roles/app/templates/hosts.j2", "{{ hostvars }}"),
            ("roles/app/templates/broken.j2", "{% if %}"),
        ];
        let (sandbox, _) = import_roles(&files, &[]);
        let listed = sandbox.run(&["modules", "--drafts", "app", "--workspace", "new"]).expect(0).stdout;
        let is_listed = listed.lines().any(|line| line.contains("/main.yml:2: ") && line.contains(why));
        assert!(is_listed, "{task}\n{listed}\n{}", file(&sandbox, "modules/app/code/main.star"));
    }
}

#[test]
fn a_value_that_was_not_imported_never_gives_way_to_the_default() {
    let lost = "app_port: \"{{ lookup('env', 'PORT') }}\"";
    let site = format!("- hosts: web\n  roles:\n    - role: app\n      {lost}\n");
    let twice = "- hosts: web\n  roles: [{role: app, app_port: 1}, {role: app, app_port: 2}]\n";
    for source in [
        ("group_vars/web.yml", lost),
        ("site.yml", &site),
        ("site.yml", twice),
        ("site.yml", "- {hosts: web, pre_tasks: [{set_fact: app_port=9}], roles: [app]}"),
        ("site.yml", "- hosts: web\n  roles: [{role: app, port: 81}]\n"),
        ("roles/app/meta/main.yml", "dependencies: [missing]"),
    ] {
        let role = [
            ("roles/app/defaults/main.yml", "app_port: 80"),
            ("roles/app/tasks/main.yml", "- copy: dest=OUT/x content=p{{ app_port }}"),
            source,
        ];
        apply(&import_roles(&role, &[]).0).expect(3);
    }
}

#[test]
fn a_todo_stops_only_a_node_that_reaches_it() {
    for task in [
        "{command: make, when: build}",
        "{command: make, when: [build, hostvars]}",
        "{copy: 'dest=OUT/y content=a{{ lost }}', when: build}",
    ] {
        let tasks = format!("- {task}\n");
        let files = [
            ("roles/app/tasks/main.yml", tasks.as_str()),
            ("roles/app/vars/main.yml", "lost: '{{ hostvars }}'"),
            ("group_vars/all.yml", "build: no"),
        ];
        let (sandbox, _) = import_roles(&files, &[]);
        apply(&sandbox).expect(0);

        sandbox.write("new/data/all.yaml", &file(&sandbox, "data/all.yaml").replace("false", "true"));
        apply(&sandbox).expect(3);
    }
}

#[test]
fn an_earlier_draft_with_a_todo_in_any_branch_is_planned_but_not_applied() {
    let tasks = "- copy: dest=OUT/x content=x\n- {command: make, when: build is defined}\n";
    let (sandbox, _) = import_roles(&[("roles/app/tasks/main.yml", tasks)], &[]);
    sandbox.write(
        "new/modules/app/code/main.star",
        &file(&sandbox, "modules/app/code/main.star").replace("todo_scope = \"node\"", ""),
    );

    let planned = sandbox.run_in("new", &[], &["plan", "--node", "w1", "--out", "plan.json"]).expect(0);
    assert!(planned.stdout.contains("out/x") && planned.stderr.contains("a draft with 1 todo"), "{planned:?}");
    assert!(apply(&sandbox).expect(3).stderr.contains("tasks/main.yml:2"));
    sandbox.run_in("new", &[], &["apply", "--plan", "plan.json", "--confirm"]).expect(3);
    assert!(!sandbox.path().join("out/x").exists());
    // A function of the module itself is no mark.
    let own = "def todo(place, why):\n    pass\n".to_owned() + &file(&sandbox, "modules/app/code/main.star");
    sandbox.write("new/modules/app/code/main.star", &own);
    apply(&sandbox).expect(0);
    assert!(sandbox.path().join("out/x").exists());
}

//! `--roles`: the drafts, applied to a folder of this machine, and the layers that give them to the nodes.

use super::{config, convert, file, list_section};
use crate::common::ansible_drafts::{LIST_DRAFTS, switch_finished_drafts_on};
use crate::common::{files::read_repository_file, processes::CommandOutput, sandbox::Sandbox};
use std::fs;
use std::os::unix::fs::MetadataExt;

const HOSTS: &str = "[web]\nw1 ansible_connection=local ansible_become=no\n";

/// Imports the files, and gives all drafts to suil.
#[track_caller]
pub fn import_roles(files: &[(&str, &str)], options: &[&str]) -> (Sandbox, CommandOutput) {
    let (sandbox, imported) = import_with_marks(files, options);
    for module in fs::read_dir(sandbox.path().join("new/modules")).into_iter().flatten().flatten() {
        let path = module.path().join("requires.yaml");
        if let Ok(text) = fs::read_to_string(&path) {
            fs::write(path, text.replace("stays_with_ansible: yes\n", "")).expect("a file");
        }
    }
    (sandbox, imported)
}

/// Imports the files, and gives suil the drafts for which nothing is left to do.
#[track_caller]
pub fn import_repository(files: &[(&str, &str)], options: &[&str]) -> (Sandbox, CommandOutput) {
    let (sandbox, imported) = import_with_marks(files, options);
    switch_finished_drafts_on(&sandbox.path().join("new"), &sandbox.run_in("new", &[], &LIST_DRAFTS));
    (sandbox, imported)
}

/// Imports the files below `a/`. `OUT` in them is a folder of the sandbox.
#[track_caller]
pub fn import_with_marks(files: &[(&str, &str)], options: &[&str]) -> (Sandbox, CommandOutput) {
    let sandbox = Sandbox::with(&[
        ("a/hosts", HOSTS),
        ("a/site.yml", "- hosts: web\n  roles: [app]\n"),
        ("out/.keep", ""),
        ("password", "first password"),
    ]);
    for (path, text) in files {
        sandbox.write(&format!("a/{path}"), &text.replace("OUT", &sandbox.path().join("out").display().to_string()));
    }
    if !options.is_empty() {
        sandbox.run(&["keygen"]).expect(0);
    }
    let imported = sandbox.run(&[&["init", "--from-ansible", "a", "new", "--roles"], options].concat()).expect(0);
    (sandbox, imported)
}

pub fn apply(sandbox: &Sandbox) -> CommandOutput {
    apply_with(sandbox, &[])
}

/// All these tests have this machine as their node, and suil waits only a short time for its lock.
pub fn lock_this_machine() -> fs::File {
    let turn = fs::File::open(std::env::current_exe().expect("the test program")).expect("a file");
    turn.lock().expect("its lock");
    turn
}

pub fn apply_with(sandbox: &Sandbox, options: &[&str]) -> CommandOutput {
    let _turn = lock_this_machine();
    sandbox.run(&[&["apply", "--workspace", "new", "--node", "*", "--confirm"], options].concat())
}

#[track_caller]
pub fn read_result(sandbox: &Sandbox, name: &str) -> String {
    fs::read_to_string(sandbox.path().join("out").join(name)).expect(name)
}

fn list_modules(sandbox: &Sandbox, node: &str) -> String {
    let data = config(sandbox, node);
    data.split_once("\"modules\":[").and_then(|(_, rest)| rest.split_once(']')).expect("modules").0.replace('"', "")
}

#[test]
fn the_example_of_the_manual_is_what_suil_writes_and_prints() {
    let sandbox = Sandbox::copy("tests/ansible_repositories/shop");
    let printed = sandbox.run(&["init", "--from-ansible", ".", "--roles", "new"]).expect(0).stdout;
    let [table, todos] = [&["modules", "--drafts"][..], &["modules", "--drafts", "shop"]]
        .map(|words| sandbox.run_in("new", &[], words).expect(0).stdout);
    let page = read_repository_file("docs/migrate/ansible.md");
    let tasks = fs::read_to_string(sandbox.path().join("roles/shop/tasks/main.yml")).expect("the tasks");
    for text in [
        printed,
        table,
        todos,
        tasks,
        file(&sandbox, "modules/shop/code/main.star"),
        file(&sandbox, "modules/shop/code/config.star"),
    ] {
        assert!(page.contains(&text), "the page lacks:\n{text}");
    }
}

#[test]
fn each_task_of_the_repository_of_kinds_is_converted() {
    let sandbox = Sandbox::copy("tests/ansible_repositories/kinds");
    let printed = sandbox.run(&["init", "--from-ansible", ".", "--roles", "new"]).expect(0).stdout;
    assert!(printed.contains("3 draft modules: 43 of 43 tasks converted, 0 todos left"), "{printed}");
    assert_eq!(list_modules(&sandbox, "app-01"), "vars,common,app");
    sandbox.run(&["validate", "--workspace", "new"]).expect(0);
}

#[test]
fn variables_keep_the_precedence_of_ansible() {
    let names = ["default", "inventory", "play", "role", "parameter", "fact"];
    let define =
        |from: usize, value: &str| names[from..].iter().map(|name| format!("by_{name}: {value}")).collect::<Vec<_>>();
    let site = format!(
        "- hosts: web\n  vars: {{{}}}\n  roles: [{{role: app, {}}}]\n",
        define(2, "play").join(", "),
        define(4, "parameter").join(", ")
    );
    let text = names.map(|name| format!("{{{{ by_{name} }}}}")).join(" ") + " {{ computed }} {{ items | join('+') }}";
    let tasks = format!(
        "- set_fact: by_fact=fact\n- template: src=all.j2 dest=OUT/template\n- copy: {{dest: OUT/task, content: \"{text}\"}}\n"
    );
    let (sandbox, _) = import_roles(
        &[
            (
                "roles/app/defaults/main.yml",
                &(define(0, "default").join("\n") + "\ncomputed: '{{ by_inventory }}/{{ by_fact }}'\nitems: [a]\n"),
            ),
            ("group_vars/web.yml", &(define(1, "inventory").join("\n") + "\nitems: [b, c]\n")),
            ("roles/app/vars/main.yml", &define(3, "role").join("\n")),
            ("roles/app/templates/all.j2", &text),
            ("roles/app/tasks/main.yml", &tasks),
            ("site.yml", &site),
        ],
        &[],
    );
    apply(&sandbox).expect(0);
    for name in ["template", "task"] {
        assert_eq!(read_result(&sandbox, name), names.join(" ") + " inventory/fact b+c", "{name}");
    }
}

#[test]
fn expressions_give_the_values_of_jinja() {
    let cases = [
        ("missing | default('x')", "x"),
        ("missing.deep | default(other) | default(word)", "Word"),
        ("empty | default('x', true)", "x"),
        ("word.name | default(word) | lower", "word"),
        ("site.ports[1] + 1", "444"),
        ("site['keys'] is defined and site.none is not defined", "True"),
        ("not (site.ports | length > 1 or missing)", "False"),
        ("('no' | bool) | ternary('a', 'b') ~ '%s' ~ 2 * (3 - 1)", "b%s4"),
        ("site.ports | map('string') | join(',')", "80,443"),
        (r"'a.b' | regex_replace('(\w)\.', '\1-')", "a-b"),
        ("'1.10' is version('1.9', '>') and 'web' in group_names", "True"),
        ("none", ""),
        ("[word, none]", "['Word', None]"),
        ("word ~ [word]", "Word['Word']"),
        ("'x' if 80 not in site.ports", ""),
        ("(site | dict2items | first).key | replace('p', 'P')", "Ports"),
    ];
    let task = |(number, (expression, _)): (usize, &(&str, &str))| {
        format!("- copy:\n    dest: OUT/{number}\n    content: |-\n      <{{{{ {expression} }}}}>\n")
    };
    let tasks: String = cases.iter().enumerate().map(task).collect();
    let defaults = "word: Word\nempty: ''\nsite: {ports: [80, 443], keys: 1}\n";
    let (sandbox, _) =
        import_roles(&[("roles/app/tasks/main.yml", &tasks), ("roles/app/defaults/main.yml", defaults)], &[]);
    apply(&sandbox).expect(0);
    for (number, (expression, value)) in cases.iter().enumerate() {
        assert_eq!(read_result(&sandbox, &number.to_string()), format!("<{value}>"), "{expression}");
    }
}

#[test]
fn an_undefined_variable_stops_the_node() {
    for task in ["- copy: {dest: 'OUT/{{ missing }}', content: x}", "- template: {dest: OUT/x, src: x.j2}"] {
        let (sandbox, _) =
            import_roles(&[("roles/app/tasks/main.yml", task), ("roles/app/templates/x.j2", "{{ missing }}")], &[]);
        let failed = apply(&sandbox).expect(1);
        assert!(failed.stderr.contains("the data has no value for `app.missing`"), "{failed:?}");
    }
}

#[test]
fn handlers_and_guards_run_commands_once_and_values_stay_text() {
    let tasks = "- copy: {dest: 'OUT/{{ item }}', content: x}\n  loop: [a, b]\n  notify: note\n  register: copied\n\
                 - shell: echo changed >>OUT/log\n  when: copied is changed\n\
                 - command: touch 'OUT/{{ odd }}' creates='OUT/{{ odd }}'\n";
    let handlers = "- name: note\n  shell: echo handler >>OUT/log\n- name: unused\n  command: /bin/false\n";
    let files = [
        ("roles/app/tasks/main.yml", tasks),
        ("roles/app/handlers/main.yml", handlers),
        ("group_vars/all.yml", "odd: a $b; c"),
    ];
    let (sandbox, _) = import_roles(&files, &[]);
    apply(&sandbox).expect(0);
    apply(&sandbox).expect(0);
    assert_eq!([read_result(&sandbox, "log"), read_result(&sandbox, "a $b; c")], ["changed\nhandler\n", ""]);
}

#[test]
fn each_node_gets_the_modules_of_its_plays_in_their_order() {
    let site = "- {hosts: all, roles: [base]}\n- {hosts: web, roles: [{role: app, app_port: 81}]}\n- import_playbook: more.yml\n";
    let more =
        "- {hosts: 'all:!web', roles: [solo]}\n- {hosts: db, roles: [db, {role: solo, when: big}, absent.role]}\n";
    let mut files =
        vec![("hosts", "[web]\nw1\nboth big=True\n[db]\nboth\nd1 big=False\n"), ("site.yml", site), ("more.yml", more)];
    files.extend(
        [
            "roles/base/tasks/main.yml",
            "roles/app/tasks/main.yml",
            "roles/solo/tasks/main.yml",
            "roles/db/tasks/main.yml",
        ]
        .map(|path| (path, "")),
    );
    files.extend([("wipe.yml", "- {hosts: all, roles: [wipe]}\n"), ("roles/wipe/tasks/main.yml", "")]);
    let (sandbox, _) = import_roles(&files, &[]);
    let modules = ["w1", "both", "d1"].map(|node| list_modules(&sandbox, node));
    assert_eq!(modules, ["vars,base,app", "vars,base,app,db,solo", "vars,base,solo,db"]);
    assert_eq!(file(&sandbox, "data/all.yaml"), "modules: [vars, base]\n");
    assert_eq!(file(&sandbox, "data/roles/web.yaml"), "modules: [app]\n\napp:\n  app_port: 81\n");
    assert_eq!(list_section(&sandbox, "Not taken over"), ["absent.role", "play"]);
}

#[test]
fn the_groups_of_a_cloud_become_roles_without_nodes() {
    let files = [("hosts", "#!/bin/sh\n"), ("group_vars/db.yml", "size: 2\n"), ("roles/app/tasks/main.yml", "")];
    let (sandbox, imported) = import_roles(&files, &[]);
    assert!(
        imported.stdout.contains("0 nodes and 2 roles") && imported.stdout.contains("| suil nodes sync -"),
        "{imported:?}"
    );
    sandbox.write("list.json", r#"{"web": ["i-1"], "db": ["i-1"]}"#);
    sandbox.run(&["nodes", "sync", "list.json", "--workspace", "new"]).expect(0);
    assert_eq!(list_modules(&sandbox, "i-1"), "vars,app");
    assert!(config(&sandbox, "i-1").contains("\"size\":2"));
}

#[test]
fn vaults_of_roles_become_secrets_or_are_listed() {
    let vault = include_str!("vaults/file-1.1.vault");
    let tasks = "- copy: {dest: OUT/value, content: 'pw={{ vault_db }}'}\n- copy: src=whole dest=OUT/whole\n";
    let files =
        [("roles/app/vars/main.yml", vault), ("roles/app/files/whole", vault), ("roles/app/tasks/main.yml", tasks)];
    let (sandbox, _) = import_roles(&files, &["--vault-password-file", "password"]);
    sandbox.run_in("new", &[], &["keygen"]).expect(0);
    let applied = apply(&sandbox).expect(0);
    assert!(read_result(&sandbox, "value").contains("CANARY") && read_result(&sandbox, "whole").contains("vault_db"));
    let written = ["code/main.star", "code/config.star", "data/variables.yaml"]
        .map(|path| file(&sandbox, &format!("modules/app/{path}")));
    assert!(!format!("{applied:?} {written:?}").contains("CANARY"));
    let (closed, _) = import_roles(&files, &[]);
    assert_eq!(list_section(&closed, "Secrets"), ["whole", "main.yml"]);
    apply(&closed).expect(3);
}

#[test]
fn without_drafts_the_parameters_and_vaults_of_roles_are_listed() {
    let sandbox = Sandbox::with(&[
        ("a/hosts", HOSTS),
        ("a/site.yml", "- hosts: web\n  roles:\n    - {role: app, app_port: 81, tags: x, vars: {size: 1}}\n"),
        ("a/roles/app/vars/main.yml", include_str!("vaults/file-1.1.vault")),
    ]);
    convert(&sandbox, "a");
    assert_eq!(list_section(&sandbox, "Not taken over"), ["app_port", "size"]);
    assert_eq!(list_section(&sandbox, "Secrets"), ["main.yml"]);
}

#[test]
fn a_template_of_a_handwritten_module_gets_the_imported_variables_and_the_header() {
    let header = "[defaults]\nansible_managed = Role {{{{ role_name }}}}, {file}\n";
    let sandbox = Sandbox::with(&[
        ("a/hosts", HOSTS),
        ("a/ansible.cfg", header),
        ("a/group_vars/all.yml", "workers: 16\n"),
        ("out/.keep", ""),
    ]);
    convert(&sandbox, "a");
    let code = format!(
        "template_dialect = 'ansible'\ndef resources(config):\n    return file('{}/out/x', template = 'x.j2')\n",
        sandbox.path().display()
    );
    sandbox.write("new/modules/own/code/main.star", &code);
    sandbox.write("new/modules/own/templates/x.j2", "{{ ansible_managed }}: {{ workers | default(2) }}");
    sandbox.write("new/data/roles/web.yaml", "modules: [vars, own]\n");
    apply(&sandbox).expect(0);
    assert_eq!(read_result(&sandbox, "x"), "Role own, x.j2: 16");
    sandbox.write("new/modules/own/code/config.star", "Config = schema(workers = t.int(default = 2))\n");
    let refused = apply(&sandbox).expect(1);
    assert!(refused.stderr.contains("`own: {workers: !VALUE vars.workers}`"), "{refused:?}");
    sandbox.write("new/data/roles/web.yaml", "modules: [vars, own]\nown: {workers: 2}\n");
    assert!(!apply(&sandbox).expect(0).stderr.contains("vars.workers"));
}

#[test]
fn lookups_of_secret_stores_become_tags() {
    let variables = "one: \"{{ lookup('amazon.aws.aws_ssm', '/app/key', region='eu-west-1') }}\"\n\
        all: \"{{ lookup('aws_ssm', '/app/', bypath=true, shortnames=true) }}\"\ntwo: \"{{ all['token'] }}\"\n\
        three: \"{{ lookup('hashi_vault', 'secret=secret/data/app:password') }}\"\n\
        four: \"{{ lookup('community.general.passwordstore', 'app/db') }}\"\nurl: 'db://{{ four }}'\n\
        five: \"{{ lookup('passwordstore', 'app/new create=true') }}\"\n";
    let sandbox = Sandbox::with(&[("a/hosts", HOSTS), ("a/group_vars/all.yml", variables)]);
    convert(&sandbox, "a");
    let written = file(&sandbox, "data/all.yaml") + &file(&sandbox, "data/common.yaml");
    for line in [
        "one: !SECRET_FROM {store: ssm-eu-west-1, key: /app/key}",
        "two: !SECRET_FROM {store: ssm, key: /app/token}",
        "three: !SECRET_FROM {store: vault, key: secret/app, field: password}",
        "url: !TEXT \"db://{vars.four}\"",
        "pass: {command: [pass, show, \"{key}\"], first_line: yes}",
        "get-parameter, \"--region=eu-west-1\"",
    ] {
        assert!(written.contains(line), "{line}\n{written}");
    }
    assert_eq!(list_section(&sandbox, "Secrets"), ["all", "five"]);
}

#[test]
fn a_lookup_may_have_a_computed_key_a_field_of_json_and_a_text_around_it() {
    let variables = r#"
stage: prod
joined: "{{ lookup('aws_ssm', '/' ~ stage ~ '/a') }}"
inner: "{{ lookup('aws_ssm', '/{{ stage }}/b') }}"
parsed: "{{ (lookup('aws_secret', 'db') | from_json).password }}"
nested: "{{ lookup('aws_secret', 'db.user', nested=true) }}"
url: "db://app:{{ lookup('passwordstore', stage + '/db') }}@db"
unknown: "{{ lookup('aws_ssm', '/{{ missing }}/b') }}"
"#;
    let sandbox = Sandbox::with(&[("a/hosts", HOSTS), ("a/group_vars/all.yml", variables)]);
    convert(&sandbox, "a");

    let written = file(&sandbox, "data/all.yaml");
    for line in [
        "joined: !SECRET_FROM {store: ssm, key: /prod/a}",
        "inner: !SECRET_FROM {store: ssm, key: /prod/b}",
        "parsed: !SECRET_FROM {store: aws-json, key: db, field: password}",
        "nested: !SECRET_FROM {store: aws-json, key: db, field: user}",
        "url: !TEXT \"db://app:{vars.stored_secret_",
        ": !SECRET_FROM {store: pass, key: prod/db}",
        "unknown: !delete",
    ] {
        assert!(written.contains(line), "{line}\n{written}");
    }
    sandbox.run_in("new", &[], &["validate"]).expect(0);
}

#[test]
fn new_parent_folders_and_several_matching_lines_end_as_with_ansible() {
    let tasks = "- command: mkdir -m 711 OUT/made creates=OUT/made\n\
                 - command: mkdir OUT/own creates=OUT/own\n- file: path=OUT/own state=directory mode=0700\n\
                 - file: path=OUT/made/a/b state=directory mode=0750\n\
                 - lineinfile: {path: OUT/conf, regexp: '^#?\\s*Port', line: Port 2}\n";
    let (sandbox, _) = import_roles(&[("roles/app/tasks/main.yml", tasks)], &[]);
    sandbox.write("out/conf", "# Port is the port\nPort 1\n");
    apply(&sandbox).expect(0);
    let read_mode = |path| fs::metadata(sandbox.path().join(path)).expect(path).mode() & 0o777;
    assert_eq!(["out/made", "out/made/a", "out/made/a/b", "out/own"].map(read_mode), [0o711, 0o750, 0o750, 0o700]);
    assert_eq!(read_result(&sandbox, "conf"), "# Port is the port\nPort 2\n");
    assert!(sandbox.run_in("new", &[], &["plan", "--node", "w1"]).expect(0).stdout.contains("nothing to do"));
}

#[test]
fn drafts_have_the_defaults_and_the_names_that_ansible_means() {
    let key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGcoo9W7NPcrYY861kwnO1tYxdMS9CW7aLsSPmHlDgpR";
    let tasks = format!(
        "- authorized_key: {{user: '{{{{ item.name }}}}', key: {key}, key_options: '{{{{ item.options | default(omit) }}}}'}}\n  \
           loop: [{{name: anna}}, {{name: ben, options: restrict}}]\n\
         - user: name=svc system=yes\n- file: path=/var/log/a state=touch mode=0600\n\
         - cron: name=Backup job=a\n- cron: name=Backup job=b user=anna\n\
         - cron: name=Backup job=c user=root cron_file=/etc/cron.d/{{{{ 'db' | default(x) }}}}\n"
    );
    let (sandbox, _) = import_roles(&[("roles/app/tasks/main.yml", &tasks)], &[]);
    let code = file(&sandbox, "modules/app/code/main.star");
    for call in ["user(\"svc\", system = True, create_home = True)", "file(\"/var/log/a\", mode = \"0600\")"] {
        assert!(code.contains(call), "{code}");
    }
    let printing = code.replace("return wanted", "fail([str(one) for one in wanted])");
    sandbox.write("new/modules/app/code/main.star", &printing);
    let names = sandbox.run(&["validate", "--workspace", "new"]).expect(1).stderr;
    assert!(["root-backup", "anna-backup", "db-backup"].iter().all(|name| names.contains(name)), "{names}");
    sandbox.write("new/modules/app/code/main.star", &code.replace("wanted.append(authorized_key(", "print(dict(u = "));
    let keys = sandbox.run(&["validate", "--workspace", "new"]).stderr;
    assert!(keys.contains(&format!("\"{key}\"")) && keys.contains(&format!("\"restrict {key}\"")), "{keys}");
}

#[test]
fn the_tasks_of_a_play_are_modules_with_its_variables_includes_and_handlers() {
    let site = "- hosts: web\n  vars: {word: play}\n  roles: [app]\n  \
        pre_tasks: [{shell: echo pre >>OUT/log, args: {creates: OUT/log}}]\n  \
        tasks: [{include_tasks: {file: tasks/more.yml, apply: {notify: relay}}}]\n  \
        handlers: [{name: relay, debug: , changed_when: true, notify: note}, {name: note, shell: echo handler >>OUT/log}]\n";
    let files = [
        ("site.yml", site),
        ("tasks/more.yml", "- template: src=a.j2 dest=OUT/a"),
        ("templates/a.j2", "{{ word }}"),
        ("roles/app/meta/main.yml", "dependencies: [first]"),
        ("roles/first/defaults/main.yml", "word: default\nnames: [[b, c], d]"),
        ("roles/first/tasks/main.yml", "- {copy: 'dest=OUT/{{ item }} content={{ word }}', with_items: '{{ names }}'}"),
    ];
    let (sandbox, _) = import_roles(&files, &[]);
    assert_eq!(list_modules(&sandbox, "w1"), "vars,web_pre_tasks,first,app,web_tasks");

    apply(&sandbox).expect(0);
    assert_eq!(["log", "a", "c"].map(|name| read_result(&sandbox, name)), ["pre\nhandler\n", "play", "play"]);
}

#[test]
fn the_hosts_of_a_cloud_keep_their_own_values_and_plays() {
    let sandbox = Sandbox::with(&[
        ("a/hosts", "#!/bin/sh\n"),
        ("a/site.yml", "- {hosts: 'app:&prod', roles: [app]}"),
        ("a/roles/app/tasks/main.yml", ""),
        ("a/group_vars/app.yml", "size: 1"),
        ("a/host_vars/i-2.yml", "size: 2"),
        ("list.json", r#"{"app": ["i-1", "i-2", "Build Server"], "prod": ["i-2"]}"#),
    ]);
    sandbox.run(&["init", "--from-ansible", "a", "new", "--roles", "--host-list", "list.json"]).expect(0);

    assert_eq!(["i-1", "i-2"].map(|node| list_modules(&sandbox, node)), ["vars", "vars,app"]);
    assert!(config(&sandbox, "i-1").contains("\"size\":1") && config(&sandbox, "i-2").contains("\"size\":2"));
    assert!(!sandbox.path().join("new/data/nodes/i-1.yaml").exists());

    let synced = sandbox.run(&["nodes", "sync", "list.json", "--workspace", "new"]).expect(0);
    assert!(synced.stdout.contains("is up to date") && synced.stderr.contains("Build Server"), "{synced:?}");
}

#[test]
fn a_copy_replaces_a_symlink_unless_it_follows() {
    for (follow, target) in [("no", "old"), ("yes", "new")] {
        let (sandbox, _) = import_roles(
            &[("roles/app/tasks/main.yml", &format!("- copy: dest=OUT/link content=new follow={follow}"))],
            &[],
        );
        sandbox.write("out/target", "old");
        std::os::unix::fs::symlink("target", sandbox.path().join("out/link")).expect("a link");

        apply(&sandbox).expect(0);
        assert_eq!(["link", "target"].map(|name| read_result(&sandbox, name)), ["new", target]);
    }
}

#[test]
fn a_file_task_also_takes_a_folder() {
    let tasks = "- {file: 'path=OUT/{{ item }} state=absent', loop: [folder, plain, link, missing]}\n- file: path=OUT/kept mode=0700";
    let (sandbox, _) = import_roles(&[("roles/app/tasks/main.yml", tasks)], &[]);
    ["out/folder/a", "out/plain", "out/kept/a"].iter().for_each(|path| sandbox.write(path, "old"));
    let out = sandbox.path().join("out");
    std::os::unix::fs::symlink("kept", out.join("link")).expect("a link");

    apply_with(&sandbox, &["--take-over", "app"]).expect(0);
    assert_eq!(["folder", "plain", "link", "kept/a"].map(|name| out.join(name).exists()), [false, false, false, true]);
    assert_eq!(out.join("kept").metadata().expect("a folder").mode() & 0o777, 0o700);
    assert!(apply(&sandbox).expect(0).stdout.contains("nothing to do"));
}

#[test]
fn a_default_does_not_replace_a_variable_that_only_the_cloud_has() {
    let sandbox = Sandbox::with(&[
        ("a/hosts", "#!/bin/sh\n"),
        ("a/site.yml", "- {hosts: app, roles: [app]}"),
        ("a/roles/app/defaults/main.yml", "zone: none"),
        (
            "a/roles/app/tasks/main.yml",
            "- copy: dest=/srv/a content={{ zone }}\n- copy: dest=/srv/b content=n{{ size }}",
        ),
        ("a/group_vars/app.yml", "size: 1"),
        ("list.json", r#"{"app": ["i-1"], "_meta": {"hostvars": {"i-1": {"zone": "west", "size": 1}}}}"#),
    ]);
    let imported =
        sandbox.run(&["init", "--from-ansible", "a", "new", "--roles", "--host-list", "list.json"]).expect(0);

    assert!(imported.stdout.contains("1 of 2 tasks converted"), "{imported:?}");
    assert_eq!(list_section(&sandbox, "Not taken over").iter().filter(|name| *name == "zone").count(), 1);
}

#[test]
fn the_group_of_all_hosts_keeps_its_order() {
    let sandbox = Sandbox::with(&[("a/hosts", "z\nw2\n[inner]\ni\n[web]\nw1\nw2\n[db]\nd\n[outer:children]\ninner\n")]);
    convert(&sandbox, "a");

    let printed = sandbox.run_in("new", &[], &["inventory", "--list"]).expect(0).stdout;
    let inventory: serde_json::Value = serde_json::from_str(&printed).expect("JSON");
    assert_eq!(inventory["all"]["hosts"], serde_json::json!(["z", "w1", "w2", "d", "i"]));
}

//! Composes small roles, and lets Ansible and the drafts each fill a folder. After the first run and after a changed variable, the
//! folders are equal, or the import has left the role to Ansible. `SEED=N` gives other roles, and `--nocapture` prints their share.

use super::run_playbook;
use crate::common::ansible_drafts::{LIST_DRAFTS, switch_finished_drafts_on};
use crate::common::{processes::CommandOutput, sandbox::Sandbox};
use std::process::Command;
use suil_base::core::digest::sha256;

const ROLES: usize = 40;

/// `@` is the folder of the role, `%` its number, and `#` the number of the task.
const ACTIONS: [&str; 12] = [
    r#"copy: {dest: "@/file#ITEM", content: "<VALUE>"}"#,
    r#"copy: {dest: "@/file#ITEM", content: "<VALUE>", force: no}"#,
    r#"copy: {dest: "@/file#ITEM", content: x, mode: "{{ rights }}"}"#,
    r#"template: {dest: "@/file#ITEM", src: a.j2, mode: "0640"}"#,
    r#"file: {path: "@/folderITEM", state: directory}"#,
    r#"file: {path: "@/link#ITEM", state: link, src: "/none/{{ word }}", force: yes, follow: no}"#,
    r#"lineinfile: {path: "@/conf", create: yes, regexp: "^key#ITEM=", line: "key#ITEM=VALUE"}"#,
    // This line does not change with `word`: Ansible would keep the old one beside it, and suil replaces it.
    r#"lineinfile: {path: "@/conf", create: yes, line: "line#ITEM {{ port% }}."}"#,
    r#"blockinfile: {path: "@/block#ITEM", create: yes, block: "<VALUE>"}"#,
    r#"shell: {cmd: "echo {{ word }} $EXTRA >@/made#ITEM", creates: "@/made#ITEM"}"#,
    r#"set_fact: {port%: "<VALUE>"}"#,
    r#"debug: {msg: "<VALUE>"}"#,
];

const VALUES: [&str; 9] = [
    "{{ word }}",
    "{{ word | upper }}",
    "{{ port% }}",
    "{{ nothing }}",
    "{{ names }}",
    "{{ site }}",
    "{{ word ~ nothing }}",
    "{{ word == 'one' }}",
    "{{ missing | default(word) }}",
];

const LOOPS: [&str; 3] = ["loop: [a, b]", "with_items: '{{ names }}'", "with_items: '{{ word }}'"];

const KEYWORDS: [&str; 7] = [
    "tags: [a]",
    "when: word == 'one'",
    "when: word != 'one'",
    "notify: note%",
    "notify: relay%",
    "vars: {word: own}",
    "when: false",
];

const RARE_KEYWORDS: [&str; 4] = [
    "check_mode: yes",
    "notify: note%, changed_when: true",
    "notify: note%, changed_when: false",
    "environment: {EXTRA: more}",
];

const DEFAULTS: &str =
    "port%: 80\nnothing:\nnames: [[a, b], c]\nsite: {name: a}\nrights: '{{ missing | default(omit) }}'\n";
const HANDLERS: &str =
    "- {name: relay%, debug: , changed_when: true, notify: note%}\n- {name: note%, shell: 'echo note >>@/log'}\n";

/// Its state is a digest.
struct Dice(String);

impl Dice {
    fn roll(&mut self, sides: usize) -> usize {
        self.0 = sha256(self.0.as_bytes());
        usize::from_str_radix(&self.0[..6], 16).expect("a number") % sides
    }

    fn choose<'a>(&mut self, choices: &[&'a str]) -> &'a str {
        choices[self.roll(choices.len())]
    }
}

/// Returns the tasks for `main.yml`, and the task for the file that these may include.
fn compose_task(dice: &mut Dice) -> (String, String) {
    let action = dice.choose(&ACTIONS).replace("VALUE", dice.choose(&VALUES));
    let action = match dice.roll(4) {
        0 => format!("{}, {}", action.replace("ITEM", "{{ item }}"), dice.choose(&LOOPS)),
        _ => action.replace("ITEM", ""),
    };
    let keyword = if dice.roll(12) == 0 { dice.choose(&RARE_KEYWORDS) } else { dice.choose(&KEYWORDS) };

    let tasks = match dice.roll(16) {
        0 | 1 => format!("- {{block: [{{{action}}}], {keyword}}}\n"),
        2 => format!("- {{block: [{{include_tasks: part#.yml}}], {keyword}}}\n"),
        3 => format!("- {{import_tasks: part#.yml, {keyword}}}\n"),
        4 => format!("- include_tasks: {{file: part#.yml, apply: {{{keyword}}}}}\n"),
        5 | 6 => format!("- {{{action}, {keyword}, register: r%_#}}\n- {{shell: 'echo changed >>@/log#', when: r%_# is changed}}\n"),
        7 => "- {stat: {path: '@/folder'}, register: r%_#}\n- {shell: 'mkdir @/folder; echo >>@/log#', when: not r%_#.stat.exists}\n".to_owned(),
        _ => format!("- {{{action}, {keyword}}}\n"),
    };
    (tasks, format!("- {{{action}}}\n"))
}

/// Returns its play, and its tasks for messages.
fn write_role(sandbox: &Sandbox, dice: &mut Dice, role: usize) -> (String, String) {
    let fill = |text: &str| text.replace('@', "{{ out }}/%").replace('%', &role.to_string());
    let write = |path: &str, text: &str| sandbox.write(&format!("roles/r{role}/{path}"), &fill(text));
    write("defaults/main.yml", DEFAULTS);
    write("handlers/main.yml", HANDLERS);
    write("templates/a.j2", &VALUES.join("\n"));

    let (mut main, mut parts) = (String::new(), String::new());
    for number in ["1", "2", "3"] {
        let (tasks, part) = compose_task(dice);
        write(&format!("tasks/part{number}.yml"), &part.replace('#', number));
        main += &tasks.replace('#', number);
        parts += &part;
    }
    write("tasks/main.yml", &main);

    let more =
        ["pre_tasks: [{set_fact: {port%: 9000}}]", "vars: {port%: 81}"].get(dice.roll(12)).unwrap_or(&"tags: [b]");
    let play = fill(&format!("- {{hosts: all, gather_facts: no, roles: [r%], {more}}}\n"));
    (play.clone(), format!("{play}{main}with the parts\n{parts}"))
}

fn read_folder(sandbox: &Sandbox, folder: &str) -> String {
    let script = "find . -printf '%p %y %m %l\\n' | sort; grep -rn '' . | sort";
    CommandOutput::from(
        Command::new("sh").args(["-c", script]).current_dir(sandbox.path().join(folder)).output().expect("sh"),
    )
    .stdout
}

#[test]
#[ignore = "needs Ansible"]
#[allow(clippy::print_stdout, reason = "shows the figure")]
fn a_draft_gives_the_result_of_its_role_or_stays_with_ansible() {
    let sandbox = Sandbox::with(&[(
        "hosts",
        "here ansible_connection=local ansible_become=no ansible_python_interpreter=/usr/bin/python3",
    )]);
    let mut dice = Dice(std::env::var("SEED").unwrap_or_default());
    let (plays, stories): (Vec<String>, Vec<String>) =
        (0..ROLES).map(|role| write_role(&sandbox, &mut dice, role)).unzip();
    sandbox.write("site.yml", &plays.concat());
    sandbox.write("group_vars/all.yml", &format!("word: one\nout: {}/by-suil\n", sandbox.path().display()));

    sandbox.run(&["init", "--from-ansible", ".", "--roles", "new"]).expect(0);
    switch_finished_drafts_on(&sandbox.path().join("new"), &sandbox.run_in("new", &[], &LIST_DRAFTS));
    let read = |path: &str| std::fs::read_to_string(sandbox.path().join(path)).unwrap_or_default();
    let converted: Vec<usize> =
        (0..ROLES).filter(|role| !read(&format!("new/modules/r{role}/requires.yaml")).contains("stays")).collect();
    println!("{} of {ROLES} roles stay with Ansible", ROLES - converted.len());
    assert!(converted.len() >= ROLES / 2);

    sandbox.write("site.yml", &String::from_iter(converted.iter().map(|role| plays[*role].as_str())));
    for role in &converted {
        ["ansible", "suil"].iter().for_each(|tool| sandbox.write(&format!("by-{tool}/{role}/.keep"), ""));
    }

    let mut faults = Vec::new();
    for word in ["word: one", "word: two"] {
        ["group_vars/all.yml", "new/data/all.yaml"]
            .iter()
            .for_each(|path| sandbox.write(path, &read(path).replace("word: one", word)));
        run_playbook(&sandbox, &["-i", "hosts", "-e", &format!("out={}/by-ansible", sandbox.path().display())]);
        sandbox.run_in("new", &[], &["apply", "--node", "here", "--confirm"]).expect(0);

        for role in &converted {
            let [wanted, found] = ["ansible", "suil"].map(|tool| read_folder(&sandbox, &format!("by-{tool}/{role}")));
            faults.extend(
                (wanted != found).then(|| format!("{word}\n{}Ansible:\n{wanted}suil:\n{found}", stories[*role])),
            );
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

//! A command that fails is not done, and ordinary shell still works.

use super::node_story::NodeStory;

/// Declares a command that creates /var/tmp/done after the script.
fn declare<'a>(story: &'a NodeStory, script: &str, more: &str) -> &'a NodeStory {
    story.check("rm -f /var/tmp/done /var/lib/suil/unfinished-*");
    let run = serde_json::to_string(&format!("{script}\ntouch /var/tmp/done")).expect("a text");
    story.declare_resources(1, &[&format!("command try: {{run: {run}, creates: /var/tmp/done, {more}}}")])
}

#[test]
#[ignore = "needs the fleet"]
fn a_failure_in_a_pipe_or_before_and_fails_the_command() {
    let story = NodeStory::start();
    for (script, message) in [
        ("cat /srv/missing | gzip >/var/tmp/dump.gz", "`cat` failed in a pipe"),
        ("true\necho a | cat - /srv/missing 2>&1 | cat", "failed in its line 2"),
        ("cd /srv/missing && make", "failed in its line 1"),
        ("[ -d /etc ] && cd /srv/missing && make", "/srv/missing"),
        ("true && ls /srv/missing >/var/tmp/out | cat", "`ls` failed in a pipe"),
        ("for name in a; do\n  ls /srv/missing | cat\ndone", "`ls` failed in a pipe"),
        ("version=$(cat /srv/missing | sort)", "`cat` failed in a pipe"),
        ("grep a /srv/missing | cat", "with status 2"),
        (r#"sh -c "$(cat /srv/missing)""#, "the command in `$(…)` failed"),
        ("build() { cd /srv/missing && make; echo built; }\nall() { build; }\nall", "/srv/missing"),
        ("#!/bin/bash\n[[ -d /etc ]] && ls /srv/missing | cat", "`ls` failed in a pipe"),
    ] {
        for user in ["", "user: nobody"] {
            story.check("rm -f /var/tmp/out /var/tmp/dump.gz");
            declare(&story, script, user).run("apply --confirm", 1, &[message]);
            story.check("[ ! -e /var/tmp/done ]");
        }
    }
}

#[test]
#[ignore = "needs the fleet"]
fn searches_closed_pipes_and_tests_remain_ordinary_shell() {
    let story = NodeStory::start();
    let script = r#"grep absent /etc/passwd | wc -l
yes | head -n 1
seq 1000000 | sed 1q
[ -d /srv/missing ] && exit 1
test -f /srv/missing && rm /srv/missing
id absent >/dev/null 2>&1 && exit 2
systemctl is-active -q absent && exit 3
echo a | grep -q b && exit 4
if cat /srv/missing | cat; then :; fi
cat /srv/missing | cat || exit 5
! cat /srv/missing | grep -q a
for try in 1 2; do [ "$try" = 2 ] || false && break; done
is_ready() { cd /srv/missing && true; false; }
if is_ready; then exit 6; fi
sh -c "$(echo true)"
optional=$(cat /srv/missing 2>/dev/null | sort)
set +e
false | true
false && true
set -e
cat <<END | cat >/var/tmp/text
a | b && c
END
echo 'a | b' | cat >>/var/tmp/text"#;

    declare(&story, script, "").apply(&[]);
    story.check("is 'a | b && c,a | b' paste -sd , /var/tmp/text");
}

#[test]
#[ignore = "needs the fleet"]
fn a_script_gets_its_interpreter_and_its_path() {
    let story = NodeStory::start();
    declare(&story, "if [[ -d /etc ]]; then echo yes; else echo no; fi >/var/tmp/out", "").run(
        "plan",
        1,
        &["#!/bin/bash"],
    );
    declare(&story, "#!/bin/bash\nif [[ -d /etc ]]; then echo yes; else echo no; fi >/var/tmp/out", "").apply(&[]);
    story.check("is yes cat /var/tmp/out");

    let python =
        r##"command py: {run: "#!/usr/bin/env python3\nopen('/var/tmp/py', 'w').write('a|b')", creates: /var/tmp/py}"##;
    story.declare_resources(1, &[python]).apply(&[]);

    let variables = "environment: {PATH: '/opt/bin:$PATH', LIBS: '/opt/lib:$LIBS', PW: 'a$PW:$HOME'}";
    declare(&story, r#"echo "${PATH%%:*} $LIBS $PW" >/var/tmp/out"#, variables).apply(&[]);
    story.check("is '/opt/bin /opt/lib a$PW:$HOME' cat /var/tmp/out");
}

#[test]
#[ignore = "needs the fleet"]
fn an_unfinished_command_runs_again_unless_someone_has_changed_its_path() {
    let story = NodeStory::start();
    let declare = |source: &str| {
        let entry =
            format!("command tool: {{run: \"mkdir -p /opt/tool\\ncp {source} /opt/tool/a\", creates: /opt/tool}}");
        story.declare_resources(1, &[&entry])
    };

    declare("/srv/missing").run("apply --confirm", 1, &["!will skip"]);
    declare("/etc/hostname").apply(&["has not finished"]);
    story.check("cmp /etc/hostname /opt/tool/a; rm -r /opt/tool");

    declare("/srv/missing").run("apply --confirm", 1, &[]);
    story.check("echo mine >/opt/tool/a; touch -d '+1 min' /opt/tool/a");
    declare("/etc/hostname").run("apply --confirm", 3, &["has changed since", "delete /var/lib/suil/unfinished-"]);
    story.check("is mine cat /opt/tool/a");

    story.run("apply --confirm --take-over tool", 0, &[]);
    story.check("cmp /etc/hostname /opt/tool/a");
}

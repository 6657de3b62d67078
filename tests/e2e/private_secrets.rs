//! What happens around a secret on a node: who can still read it, what is refused, and what a diff shows. `secrets::canary_sweep`
//! searches for leaks in all kinds.

use super::node_story::{NODE, NodeStory};
use crate::common::fleet::FleetWorkspace;
use std::process::Command;

const CONFIG: &str = r#"file /etc/shop.conf: {content: !TEXT "password = {vars.pw}\n"}"#;

#[test]
#[ignore = "needs the fleet"]
fn a_new_file_is_private_unless_it_has_a_mode() {
    let story = NodeStory::start();
    let entries = [
        "directory /srv/new: {}",
        "file /srv/new/token: {content: SECRET(canary)}",
        "file /srv/new/shared: {content: SECRET(canary), group: mail}",
        "file /srv/new/open: {content: SECRET(canary), mode: '0644'}",
        "file /srv/new/public: {content: text}",
        "'line /srv/new/edited: host=db': {create: yes}",
        "'setting /srv/new/edited: password': {value: SECRET(canary), create: yes}",
    ];
    story.declare_resources(1, &entries).apply(&["!warning"]);

    story.check(
        "cd /srv/new; is '755 600 640 644 644 600' sh -c 'stat -c %a . token shared open public edited | xargs'",
    );
}

#[test]
#[ignore = "needs the fleet"]
fn an_open_file_gets_no_new_secret_without_a_mode() {
    let story = NodeStory::start();
    story.check("echo 'user = shop' >/etc/shop.conf; install -d -m 700 /srv/closed; echo x >/srv/closed/conf");

    let setting = "'setting /etc/shop.conf: password': {value: SECRET(canary)}";
    for entry in [CONFIG, setting] {
        story.declare_resources(1, &[entry]).run("apply --confirm", 1, &["would put a secret", "`mode`"]);
        story.check("is 'user = shop' cat /etc/shop.conf; is 644 stat -c %a /etc/shop.conf");
    }

    let in_closed_folder = "file /srv/closed/conf: {content: SECRET(canary)}";
    story
        .declare_resources(1, &[setting, "file /etc/shop.conf: {mode: '0640'}", in_closed_folder])
        .apply(&["!warning"]);
    story.check("has canary cat /etc/shop.conf; is 640 stat -c %a /etc/shop.conf");
}

#[test]
#[ignore = "needs the fleet"]
fn the_owner_of_the_folder_and_a_later_group_can_read_a_secret() {
    let story = NodeStory::start();
    story.check("install -d -o mail /srv/old");
    let mut entries = vec![
        "directory /srv/new: {owner: news}",
        "file /srv/new/config: {content: SECRET(canary)}",
        "file /srv/old/config: {content: SECRET(canary)}",
        "file /srv/old/of-root: {content: SECRET(canary), owner: root}",
        "'setting /srv/old/edited: password': {value: SECRET(canary), create: yes}",
        "file /srv/token: {content: SECRET(canary)}",
        "user bob: {}",
        "file /home/bob/.pgpass: {content: SECRET(canary)}",
        "'setting /srv/old/with-mode: password': {value: SECRET(canary), create: yes}",
        "file /srv/old/with-mode: {mode: '0600'}",
    ];
    story.declare_resources(1, &entries).apply(&["owner  news"]);
    story.check("cd /srv; is 'news:600 mail:600 root:600 mail:600' sh -c 'stat -c %U:%a new/config old/config old/of-root old/edited | xargs'");

    story.check("is root:600 stat -c %U:%a /srv/old/with-mode");
    story.check("is canary runuser -u bob cat /home/bob/.pgpass");

    entries[5] = "file /srv/token: {content: SECRET(canary), group: mail}";
    story.declare_resources(1, &entries).apply(&["0600 → 0640"]);
    story.check("is canary runuser -u mail cat /srv/token");
}

#[test]
#[ignore = "needs the fleet"]
fn a_file_is_closed_before_it_gets_a_secret_whatever_the_order_of_the_data() {
    let story = NodeStory::start();
    story.check("echo 'user = shop' >/etc/shop.conf");
    let entries = [
        "'setting /etc/shop.conf: password': {value: SECRET(canary)}",
        "command look: {run: 'stat -c %a /etc/shop.conf >/root/mode', creates: /root/mode}",
        "file /etc/shop.conf: {mode: '0640'}",
    ];
    story.declare_resources(1, &entries).apply(&[]);
    story.check("is 640 cat /root/mode");

    story.run("undo --confirm", 0, &[]);
    story.check("is 'user = shop' cat /etc/shop.conf; is 644 stat -c %a /etc/shop.conf");
}

#[test]
#[ignore = "needs the fleet"]
fn a_service_gets_the_exact_secret_of_its_environment_file() {
    const SECRET: &str = r#"canary p$x%d"q\n'e#1"#;
    let story = NodeStory::start();
    let declare = |text: &str| {
        story.declare(&format!(
            r#"modules: [resources]
vars: {{pw: SECRET({SECRET})}}
resources:
  file /etc/shop.env: {{{text}}}
  unit shop.service: {{content: "[Service]\nType=oneshot\nEnvironmentFile=/etc/shop.env\nExecStart=sh -c 'printenv PW >/root/got'"}}"#
        ))
    };
    declare("content: !TEXT 'PW={vars.pw}'").run(
        "apply --confirm",
        1,
        &["would change the secret of `PW`", "single quotes"],
    );

    story.workspace.write("templates/shop.env.j2", r#"PW="{{ pw | replace('\\', '\\\\') | replace('"', '\\"') }}""#);
    declare("template: shop.env.j2").apply(&[]);
    story.check(&format!("systemctl start shop; cmp /root/got - <<'END'\n{SECRET}\nEND"));
}

#[test]
#[ignore = "needs the fleet"]
fn an_open_file_that_the_same_run_brings_gets_no_secret() {
    let story = NodeStory::start();
    let install = "command install: {run: 'echo shipped >/etc/shop.conf', creates: /etc/shop.conf}";

    story.declare_resources(1, &[install, CONFIG]).run("apply --confirm", 1, &["`mode`"]);
    story.check("! grep -s canary /etc/shop.conf");
}

#[test]
#[ignore = "needs the fleet"]
fn a_secret_in_an_open_file_is_named_and_can_be_rotated() {
    let story = NodeStory::start();
    story.declare_resources(1, &[CONFIG]).apply(&[]);
    story.check("chmod 644 /etc/shop.conf");

    story.apply(&["has a secret in /etc/shop.conf"]);
    story.declare_resources(2, &[CONFIG]).apply(&["has a secret in /etc/shop.conf"]);
    story.check("is 'password = canary-2' cat /etc/shop.conf; is 644 stat -c %a /etc/shop.conf");

    let second = CONFIG.replace(r"\n", r"\ntoken = {vars.pw}-{vars.pw}\n").replace("{vars.pw}", "{vars.other}");
    let role = format!("modules: [resources]\nvars: {{other: SECRET(canary-3)}}\nresources:\n  {second}\n");
    story.declare(&role).run("apply --confirm", 1, &["would put a secret"]);
}

#[test]
#[ignore = "needs the fleet"]
fn a_unit_gets_its_secret_from_a_file() {
    let story = NodeStory::start();
    let declare_unit = |setting: &str| {
        format!(r#"unit shop.service: {{mode: "0600", content: !TEXT "[Service]\n{setting}\nExecStart=sleep 1000\n"}}"#)
    };
    let unit = declare_unit("Environment=PW={vars.pw}");
    story.declare_resources(1, &[&unit]).run("apply --confirm", 1, &["`systemctl show`", "EnvironmentFile="]);

    let file = r#"file /etc/shop.env: {content: !TEXT "PW={vars.pw}\n"}"#;
    let unit = declare_unit("EnvironmentFile=/etc/shop.env");
    story
        .declare_resources(1, &[file, &unit, "service shop: {running: yes, restart_on: [file /etc/shop.env]}"])
        .apply(&["!warning"]);
    story.check("grep -z PW=canary-1 /proc/$(systemctl show -P MainPID shop)/environ");
}

#[test]
#[ignore = "needs the fleet"]
fn timers_and_cron_jobs_get_their_secrets_unchanged() {
    const SECRET: &str = r#"canary 'a' "b" $HOME %h \ #"#;
    let story = NodeStory::start();
    let role = format!(
        "modules: [resources]\nvars: {{pw: SECRET({SECRET})}}\nresources:
  timer mail: {{user: mail, every: 1d, command: !TEXT 'HOST=db PW={{vars.pw}} printenv HOST PW >/tmp/by-timer'}}
  cron mail: {{user: mail, schedule: '@reboot', environment: [HOST=db, !TEXT 'PW={{vars.pw}}'], command: 'printenv HOST PW >\"/tmp/by\\%cron\"'}}"
    );
    story.check("install_packages cron");
    story.declare(&role).apply(&["!warning"]);

    story.check(&format!(
        "cat >/root/wanted <<'END'\ndb\n{SECRET}\nEND
        systemctl start mail; rm -f /run/crond.reboot; systemctl restart cron
        cmp /root/wanted /tmp/by-timer; soon cmp /root/wanted /tmp/by%cron"
    ));

    let job = "cron mail: {schedule: '@daily', command: !TEXT 'echo {vars.pw}'}";
    story.declare(&format!("modules: [resources]\nvars: {{pw: SECRET(canary\\%a)}}\nresources: {{{job}}}"));
    story.run("apply --confirm", 1, &["would lose a backslash", "`environment`"]);

    story.declare_resources(1, &["file /etc/other: {}"]).apply(&[]);
    story.check("! grep -rls canary /etc");
}

#[test]
#[ignore = "needs the fleet"]
fn a_diff_shows_the_lines_that_were_public_and_no_others() {
    let story = NodeStory::start();
    let declare = |lines: &str| format!(r#"file /etc/shop.conf: {{content: !TEXT "[Shop]\n{lines}"}}"#);
    let first = declare(r"url = https://old.example.com/A\nDebug Level 7\ndsn = shop:{vars.pw}@Old-Host\n");
    story.declare_resources(1, &[&first]).apply(&["[Shop]", "dsn = shop:‹secret", "@Old-Host"]);
    story.check("echo 'Edited canary' >>/etc/shop.conf");

    let second = declare(r"url = https://new.example.com/B\ndsn = shop:{vars.pw}@New-Host\n");
    story.declare_resources(1, &[&second]).apply(&["old.example.com/A", "Debug Level 7", "@Old-Host", "@New-Host"]);

    // The former secret is no longer in the data, so no mask knows it.
    story
        .declare("modules: [resources]\nresources: {file /etc/shop.conf: {content: gone}}")
        .apply(&["new.example.com/B"]);
}

#[test]
#[ignore = "needs the fleet"]
fn a_diff_of_another_file_hides_what_looks_like_a_secret() {
    let story = NodeStory::start();
    story.check("printf '%s\\n' STRIPE=sk_live_canary0123456789 'mysql -pcanary-77 shop' 'port 8080' >/etc/shop.conf");

    story.declare_resources(1, &["file /etc/shop.conf: {content: new}"]).apply(&["STRIPE=", "mysql -p", "port 8080"]);
}

#[test]
#[ignore = "needs the fleet"]
fn a_clear_password_and_a_private_key_count_as_secrets() {
    let story = NodeStory::start();
    let key = "-----BEGIN PRIVATE KEY-----\ncanaryMC4CAQAwBQYDK2VwBCIEIHw3Zq8mV5MC4CAQAwBQYDK2VwBCIEIHw3Zq8mV5\n-----END PRIVATE KEY-----\n";
    story.workspace.write("files/shop.key", key);
    story.declare(
        "modules: [resources]\nresources:
  user carla: {plain_password: canary-7731}
  file /etc/shop.key: {source: shop.key}",
    );

    story.run("plan --full --out saved.json", 0, &[]);
    story.run("config", 0, &["plain_password"]);
    story.apply(&[]);
    story.check("is 600 stat -c %a /etc/shop.key; has 'carla:$' getent shadow carla");

    let mut search = Command::new("grep");
    search
        .args(["-rl", "--exclude-dir=data", "--exclude-dir=files", "canary", "."])
        .current_dir(story.workspace.path());
    assert_eq!(String::from_utf8_lossy(&search.output().expect("grep runs").stdout), "");
}

#[test]
#[ignore = "needs the fleet"]
fn a_saved_plan_with_a_clear_password_needs_no_key_and_notices_another_password() {
    let workspace = FleetWorkspace::new(&[NODE]);
    let declare = |password: &str| {
        workspace.role(&format!("modules: [resources]\nresources: {{user carla: {{plain_password: {password}}}}}"));
    };
    let apply = || workspace.suil(&["apply", "--plan", "saved.json", "--confirm"]);
    declare("canary-1");
    workspace.suil(&["plan", "--node", NODE, "--out", "saved.json"]).expect(0);
    assert!(!workspace.read("saved.json").contains("canary"));

    declare("canary-2");
    apply().expect(3);
    declare("canary-1");
    apply().expect(0);
}

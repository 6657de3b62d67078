//! Compares resources with given facts, for changes that must not be made on the machine that runs the tests.

use crate::resource::compare::plan_changes;
use crate::resource::shared::*;

const KEY: &str = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJsaAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

fn build_from_yaml(kind: &str, name: &str, yaml: &str) -> Arc<dyn Resource> {
    build_resource(kind, name, &PlainValue::from_yaml(yaml).expect("yaml"), None, None).expect("built")
}

/// Facts with no paths except the given folders.
fn build_facts(resources: &[Arc<dyn Resource>], folders: &[&str]) -> Facts {
    let mut facts = Facts::default();
    for request in resources.iter().flat_map(|resource| resource.requests()) {
        let is_folder = request.args.first().is_some_and(|path| folders.contains(&path.as_str()));
        let fields = match is_folder {
            true => [("type", "directory"), ("mode", "0755"), ("uid", "0"), ("gid", "0")].as_slice(),
            false => [("type", "missing")].as_slice(),
        };
        facts.insert(request, FactAnswer::Known(FactFields::from_pairs(fields.iter().copied())));
    }
    facts
}

fn planned(resources: &[Arc<dyn Resource>], facts: &Facts) -> Vec<ResourceChange> {
    let planned = plan_changes(resources, facts, &mut PlannedEffects::default(), false).expect("planned");
    planned.into_iter().map(|planned| planned.change).collect()
}

#[test]
fn a_sudo_rule_is_checked_by_sudo_before_it_is_put_there() {
    let rule = [build_from_yaml("sudoer", "deploy", "rule: 'deploy ALL=(ALL:ALL) NOPASSWD: ALL'")];
    let changes = planned(&rule, &build_facts(&rule, &["/etc/sudoers.d"]));
    let [change] = changes.as_slice() else { panic!("{changes:?}") };
    assert_eq!(change.title, "write /etc/sudoers.d/deploy");
    assert_eq!(change.judged_then, Some(ChangeNote::Validation("validated by `visudo -c -f %s`".to_owned())));
    assert!(change.guards_access);
    let want = "staged=$1\ntrap 'rm -f -- \"$staged\"' EXIT\ntrap 'exit 1' HUP INT TERM\n(\nset +eu\n\
                visudo -c -f \"$1\"\n) >&2 || fail '/etc/sudoers.d/deploy is left as it was: \
                `visudo -c -f %s` refused the new content'\nput_file \"$1\" /etc/sudoers.d/deploy root root 0440\n";
    assert_eq!(change.action.to_script(), want);
    let [upload] = change.action.uploads.as_slice() else { panic!("one upload") };
    assert_eq!(upload.content, FileContent::Bytes(b"deploy ALL=(ALL:ALL) NOPASSWD: ALL\n".as_slice().into()));
}

#[test]
fn a_planned_swap_file_keeps_its_folder() {
    let swap = build_from_yaml("mount", "none", "{type: swap, source: /srv/data/swap}");
    let resources = [swap, build_from_yaml("directory", "/srv/data", "{ensure: absent, purge: true}")];
    let facts = build_facts(&resources, &["/srv", "/srv/data"]);

    let refusal = plan_changes(&resources, &facts, &mut PlannedEffects::default(), false).expect_err("refused");
    assert!(format!("{refusal:?}").contains("/srv/data/swap is mounted"), "{refusal:?}");
}

#[test]
fn a_cron_job_is_a_file_with_its_percent_signs_escaped() {
    let job = [build_from_yaml(
        "cron",
        "backup",
        "{schedule: '30 3 * * *', command: 'dump >/b/$(date +%F).\\%x', user: app, environment: ['A=b']}",
    )];
    let changes = planned(&job, &build_facts(&job, &["/etc/cron.d"]));
    let text = changes.first().and_then(|change| change.diff.text.clone()).expect("a text");
    assert_eq!(text.after, "A=b\n30 3 * * * app dump >/b/$(date +\\%F).\\%x\n");
}

#[test]
fn keys_of_others_stay_and_a_key_is_known_by_its_body() {
    let asked = FactRequest::new("authorized_keys", ["jane"]);
    let other = "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAABAQCother somebody";
    for (ensure, there, title) in [
        ("present", format!("{other}\n{KEY} jane\n"), None),
        ("present", format!("{other}\n"), Some("set a key of jane")),
        ("present", format!("from=\"10.0.0.0/8\" {KEY} old\n"), Some("set a key of jane")),
        ("present", format!("{KEY} jane\n{KEY} jane\n"), Some("set a key of jane")),
        ("absent", format!("from=\"a b\" {KEY} x\n"), Some("remove a key of jane")),
        ("absent", format!("{other}\n# {KEY}\n"), None),
    ] {
        let key = [build_from_yaml("authorized_key", "jane", &format!("{{key: '{KEY} jane', ensure: {ensure}}}"))];
        let mut facts = Facts::default();
        let fields = [("account", "present"), ("home", "/home/jane"), ("content", there.as_str())];
        facts.insert(asked.clone(), FactAnswer::Known(FactFields::from_pairs(fields)));
        let changes = planned(&key, &facts);
        assert_eq!(changes.first().map(|change| change.title.as_str()), title, "{there}");
        key[0].simulate(&mut facts);
        assert_eq!(planned(&key, &facts).len(), 0);
        let left = facts.known_fields(&asked).expect("known").text("content").expect("content");
        assert_eq!(left.contains(other), there.contains(other));
        if ensure == "absent" {
            assert!(changes.iter().all(|change| change.guards_access));
        }
    }
}

#[test]
fn a_key_of_a_user_that_comes_earlier_can_be_planned_and_of_a_stranger_cannot() {
    let key = build_from_yaml("authorized_key", "jane", &format!("key: {KEY}"));
    let mut facts = Facts::default();
    facts.insert(
        FactRequest::new("authorized_keys", ["jane"]),
        FactAnswer::Known(FactFields::from_pairs([("account", "missing")])),
    );
    let mut effects = PlannedEffects::default();
    let problem = key.compare(&facts, &effects, false).expect_err("a stranger");
    assert_eq!(problem.help.as_deref(), Some("declare `user jane` before it"));
    effects.brought.insert(Effect::User("jane".to_owned()));
    assert_eq!(key.compare(&facts, &effects, false).expect("planned").len(), 1);
}

#[test]
fn a_fact_that_is_unknown_decides_nothing() {
    for (kind, name, attributes) in [
        ("file", "/d/f", "content: x"),
        ("directory", "/d/f", "{}"),
        ("link", "/d/f", "target: x"),
        ("line", "/d/f", "line: x"),
        ("block", "/d/f", "content: x"),
        ("setting", "/d/f", "{key: a, value: x}"),
        ("replace", "/d/f", "{match: a, with: x}"),
        ("command", "c", "{run: x, creates: /d/f}"),
        ("authorized_key", "jane", &format!("key: {KEY}")),
    ] {
        let resource = [build_from_yaml(kind, name, attributes)];
        let mut facts = Facts::default();
        for request in resource[0].requests() {
            facts.insert(request, FactAnswer::Unknown("stat: no such option".to_owned()));
        }
        for force in [false, true] {
            let found = plan_changes(&resource, &facts, &mut PlannedEffects::default(), force).expect_err(kind);
            assert_eq!(found.len(), 1);
            assert!(found[0].what.ends_with("its state is unknown"), "{}", found[0].what);
            assert_eq!(found[0].notes[0].text, "the node reported: stat: no such option");
        }
    }
}

#[test]
fn what_is_needed_comes_first_and_a_circle_is_spelt_out() {
    let first = build_from_yaml("file", "/a", "needs: [file /b, file /elsewhere]");
    let second = build_from_yaml("file", "/b", "{}");
    let resources = [first, second];
    let titles: Vec<String> =
        planned(&resources, &build_facts(&resources, &["/"])).into_iter().map(|change| change.title).collect();
    assert_eq!(titles, ["write /b", "write /a"]);
    let circle = [build_from_yaml("file", "/a", "needs: [file /b]"), build_from_yaml("file", "/b", "needs: [file /a]")];
    let found = plan_changes(&circle, &build_facts(&circle, &["/"]), &mut PlannedEffects::default(), false)
        .expect_err("a circle");
    assert_eq!(found[0].what, "resources need each other: `file /a` needs `file /b` needs `file /a`");
}

#[test]
fn a_later_module_sees_what_an_earlier_one_leaves() {
    let [one, two] = ["one", "two"].map(|text| [build_from_yaml("line", "/etc/hosts", &format!("line: {text}"))]);
    let mut facts = build_facts(&one, &["/etc"]);
    let there = [("type", "file"), ("mode", "0644"), ("sha256", "00"), ("content", "zero\n")];
    facts.insert(
        path::request_path("/etc/hosts", path::ContentDetail::Content),
        FactAnswer::Known(FactFields::from_pairs(there)),
    );
    let mut effects = PlannedEffects::default();
    plan_changes(&one, &facts, &mut effects, false).expect("planned");
    let second = plan_changes(&two, &facts, &mut effects, false).expect("planned");
    let text = second[0].change.diff.text.clone().expect("a text");
    assert_eq!(
        text,
        TextDiff {
            before: "zero\none\n".to_owned(),
            after: "zero\none\ntwo\n".to_owned(),
            shared: true,
            ..TextDiff::default()
        }
    );
    let expected = format!("unchanged /etc/hosts {}\n", suil_base::core::digest::sha256(b"zero\none\n"));
    assert!(second[0].change.action.to_script().contains(&expected));
}

#[test]
fn a_force_asserts_what_already_matches() {
    let resources = [
        build_from_yaml("file", "/d/f", "content: x"),
        build_from_yaml("file", "/d/f", "mode: '0644'"),
        build_from_yaml("directory", "/d", "{}"),
        build_from_yaml("link", "/d/l", "target: f"),
        build_from_yaml("line", "/d/f", "line: x"),
    ];
    let mut facts = build_facts(&resources, &["/", "/d"]);
    for resource in &resources {
        resource.simulate(&mut facts);
    }
    assert_eq!(planned(&resources, &facts).len(), 0);
    let forced = plan_changes(&resources, &facts, &mut PlannedEffects::default(), true).expect("planned");
    let titles: Vec<&str> = forced.iter().map(|planned| planned.change.title.as_str()).collect();
    let want = ["write /d/f", "set owner, group, mode of /d/f", "set owner, group, mode of /d", "link /d/l to f"];
    assert_eq!(titles[..4], want);
    assert!(forced.iter().all(|planned| planned.change.diff == ResourceDiff::default()
        || planned.change.diff.text.as_ref().is_some_and(|text| text.before == text.after)
        || planned.change.title.starts_with("link")));
}

#[test]
fn a_content_that_is_no_text_or_not_to_be_shown_is_a_digest_in_the_diff() {
    let binary = FileContent::Bytes(b"s3cret\0".as_slice().into());
    for (attributes, content) in [("{}", Some(binary)), ("{content: s3cret, diff: false}", None)] {
        let yaml = PlainValue::from_yaml(attributes).expect("yaml");
        let resources = [build_resource("file", "/d/f", &yaml, content, None).expect("built")];
        let changes = planned(&resources, &build_facts(&resources, &["/d"]));
        assert_eq!(changes[0].diff.text, None);
        assert_eq!(changes[0].diff.attributes[0].name, "content");
        assert!(!format!("{:?}", changes[0]).contains("s3cret"));
    }
}

#[test]
fn a_last_line_that_ends_with_a_lone_cr_is_read_alike_before_and_after_an_edit() {
    use crate::resource::files::file_edit::trim_line_end;
    for line in ["a", "a\n", "a\r\n", "a\r"] {
        assert_eq!(trim_line_end(line.as_bytes()), b"a", "{line:?}");
    }
}

#[test]
fn a_line_of_a_file_that_a_package_brings_is_set_on_the_node() {
    let line = build_from_yaml("line", "/etc/x.conf", "{line: a 1, match: '^a '}");
    let mut effects = PlannedEffects::default();
    effects.brought.insert(Effect::Package("x".to_owned()));
    let changes = line.compare(&build_facts(std::slice::from_ref(&line), &["/etc"]), &effects, false).expect("planned");
    assert!(changes[0].action.to_script().contains("with_line \"$entry_at\" 'a 1' '^a ' '' end >&9"));
    assert!(changes[0].judged_then.is_some());
}

#[test]
fn a_plan_shows_the_first_line_of_a_long_test() {
    let command = build_from_yaml(
        "command",
        "reload",
        "{run: x, triggered_by: [file /f], unless: \"# it is done\\ntest -e /done\\n\"}",
    );
    let change = command.as_triggered().unwrap().fire(TriggerAction::Run, &Facts::default(), &[]).expect("a change");
    assert_eq!(change.judged_then, Some(ChangeNote::Guards("it runs only if `# it is done …` fails".to_owned())));
}

#[test]
fn a_command_that_waits_for_another_runs_only_then() {
    let command = build_from_yaml("command", "reload", "{run: x, triggered_by: [file /f], unless: 'test -e /done'}");
    let mut facts = Facts::default();
    facts.insert(command.requests().remove(0), FactAnswer::Known(FactFields::from_pairs([("status", "1")])));
    assert_eq!(planned(std::slice::from_ref(&command), &facts).len(), 0);
    assert_eq!(command.triggers(), [ResourceTrigger { on: ResourceId::new("file", "/f"), action: TriggerAction::Run }]);
    let change = command.as_triggered().unwrap().fire(TriggerAction::Run, &facts, &[]).expect("a change");
    let guard = "if (\nset +eu\ntest -e /done\n) >/dev/null 2>&1; then exit 0; fi\n(\nset +u\nx\n)\n";
    assert_eq!(change.action.to_script(), guard);
}

proptest::proptest! {
    #[test]
    fn an_edit_of_an_edited_file_changes_nothing(
        before in "([ab#\\r\\n]|# BEGIN suil\\n|# END suil\\n){0,12}",
        line in "[ab#]{0,3}",
        pattern in "\\^[ab#]|a|[ab]+\\$",
        ensure in "present|absent",
        at in "start|end",
    ) {
        let text = |text: &str| PlainValue::from(text).to_json_line();
        let (line, pattern) = (text(&line), text(&pattern));
        for resource in [
            build_from_yaml("line", "/f", &format!("{{line: {line}, ensure: {ensure}, at: {at}}}")),
            build_from_yaml("line", "/f", &format!("{{line: {line}, match: {pattern}, ensure: {ensure}, after: {pattern}}}")),
            build_from_yaml("block", "/f", &format!("{{content: {line}, ensure: {ensure}, at: {at}}}")),
            build_from_yaml("setting", "/f", &format!("{{key: a, value: {line}, separator: b, ensure: {ensure}}}")),
        ] {
            let mut facts = Facts::default();
            let there = [("type", "file"), ("mode", "0644"), ("sha256", "00"), ("content", before.as_str())];
            facts.insert(path::request_path("/f", path::ContentDetail::Content), FactAnswer::Known(FactFields::from_pairs(there)));
            if resource.compare(&facts, &PlannedEffects::default(), false).is_ok() {
                resource.simulate(&mut facts);
                let again = resource.compare(&facts, &PlannedEffects::default(), false);
                proptest::prop_assert!(again.as_ref().is_ok_and(Vec::is_empty), "{:?} {:?}", resource, again);
            }
        }
    }
}

use super::*;
use crate::resource::accounts::key_removal;
use crate::resource::{
    FactAnswer, FactFields, build_resource,
    node_memory::{NodeMemory, request_managed_list},
};
use suil_base::core::PlainValue;

const KEY: &str = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl";
const OTHER: &str = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2lOTHER";

fn resource(kind: &str, name: &str, yaml: &str) -> Arc<dyn Resource> {
    build_resource(kind, name, &PlainValue::from_yaml(yaml).expect("yaml"), None, None).expect("built")
}

fn facts(list: &str, user: &[(&str, &str)], keys: &str) -> Facts {
    let mut facts = Facts::default();
    let mut add = |request, fields: &[(&str, &str)]| {
        facts.insert(request, FactAnswer::Known(FactFields::from_pairs(fields.iter().copied())));
    };
    add(request_managed_list("web"), &[("state", "something"), ("managed", list)]);
    add(FactRequest::new("user", ["kim", "", ""]), user);
    add(key_removal::request_keys("kim"), &[("account", "present"), ("home", "/home/kim"), ("content", keys)]);
    facts
}

fn find(list: &str, declared: &[Arc<dyn Resource>], parts_only: bool) -> Leftovers {
    let memory = NodeMemory::read(&facts(list, &[], ""));
    let modules: Vec<_> = declared.iter().map(|one| ("accounts", one)).collect();
    Leftovers::find(&memory.managed, DeclaredResources::new(declared), &modules, parts_only, "deploy")
}

fn ids(leftovers: &Leftovers) -> Vec<&str> {
    leftovers.found.iter().map(|leftover| leftover.id.as_str()).collect()
}

const KIM: &[(&str, &str)] = &[("state", "present"), ("source", "files"), ("group", "kim")];

#[test]
fn a_thing_that_the_data_has_under_another_name_is_not_gone() {
    let list = "file\t/etc/a\tmade\nunit\tjob.service\tmade\nservice\tjob.timer\tmade\ngroup\tdocker\tmade\n\
                user\tapp\tmade\ndirectory\t/srv/app\tmade\nfile\t/etc/gone\tmade\nservice\told\tmade\n";
    let declared = [
        resource("link", "/etc/a", "target: /b"),
        resource("timer", "job", "{command: x, every: 1h}"),
        resource("user", "kim", "groups: [docker]"),
        resource("file", "/srv/app/conf", "{content: x, owner: app}"),
    ];
    assert_eq!(ids(&find(list, &declared, false)), ["service old", "file /etc/gone"]);
    assert!(ids(&find(list, &declared, true)).is_empty(), "a run of some modules says nothing of the others");
}

#[test]
fn a_key_that_suil_added_goes_and_others_are_named() {
    let name = build_key(KEY);
    let list = format!("authorized_key\t{name}\tmade\n");
    for parts_only in [false, true] {
        let leftovers = find(&list, &[resource("user", "kim", "groups: []")], parts_only);
        let facts = facts(&list, KIM, &format!("{KEY} kim@desk\n{OTHER}\n"));
        let [before, after] = leftovers.inputs();
        assert!(before.is_empty());
        let [input] = after.as_slice() else { panic!("one module") };
        assert_eq!(input.module, "accounts");
        let removal = input.resources.first().expect("a removal");
        let changes = removal.compare(&facts, &PlannedEffects::default(), false).expect("known");
        let [change] = changes.as_slice() else { panic!("one change") };
        assert!(
            change.action.to_script().contains("0dh2l9GKJl") && change.guards_access,
            "{}",
            change.action.to_script()
        );
        let named = leftovers.report(&facts);
        let others = if parts_only { Vec::new() } else { vec![format!("authorized_key {}", build_key(OTHER))] };
        assert_eq!(named.into_iter().map(|line| line.resource).collect::<Vec<_>>(), others);
    }
}

fn build_key(line: &str) -> String {
    resource("authorized_key", "kim", &format!("key: {line}")).name().to_owned()
}

#[test]
fn the_keys_of_a_user_who_left_the_data_wait_for_prune() {
    let list = format!("authorized_key\t{}\tmade\nuser\tkim\tmade\n", build_key(KEY));
    let mut leftovers = find(&list, &[], false);
    assert_eq!(leftovers.inputs().iter().flatten().count(), 0);
    leftovers.prune = true;
    let [_, after] = leftovers.inputs();
    let order: Vec<&str> = after.iter().flat_map(|input| &input.resources).map(|resource| resource.kind()).collect();
    assert_eq!(order, ["authorized_key", "user"]);
}

#[test]
fn suils_own_way_in_is_never_removed() {
    let list = "user\tdeploy\tmade\npackage\topenssh-server\tmade\nservice\tssh\tmade\n";
    let mut leftovers = find(list, &[], false);
    leftovers.prune = true;
    assert_eq!((leftovers.found.len(), leftovers.inputs().iter().flatten().count()), (3, 0));
}

#[test]
fn a_user_leaves_the_groups_that_suil_gave_and_no_others() {
    let user = resource("user", "kim", "{groups: [adm], not_groups: [sudo], not_groups_if: /etc/sudoers.d/kim}");
    let groups = [KIM, &[("groups", "adm\nsudo\ndocker\naudio")]].concat();
    let there = |list: &str| {
        let mut facts = facts(list, &groups, "");
        let rules = FactFields::from_pairs([("type", "file"), ("mode", "0440")]);
        facts.insert(FactRequest::new("path", ["/etc/sudoers.d/kim", "-"]), FactAnswer::Known(rules));
        facts
    };
    let after = |list: &str| {
        let changes = user.compare(&there(list), &PlannedEffects::default(), false).expect("known");
        let groups = changes.iter().flat_map(|change| &change.diff.attributes).find(|one| one.name == "groups");
        groups.and_then(|groups| groups.after.clone())
    };
    // The rules are as old as the list, so the list shows who added the group.
    let list = "sudoer\tkim\tmade\nmembership\tkim: docker\tmade\n";
    assert_eq!(after(list).as_deref(), Some("adm, sudo, audio"));
    assert_eq!(after(&format!("{list}membership\tkim: sudo\tmade\n")).as_deref(), Some("adm, audio"));
    // An older suil created the rules, and added the group with them.
    assert_eq!(after("").as_deref(), Some("adm, docker, audio"));
    let declared = [user.clone(), resource("sudoer", "kim", "ensure: absent")];
    let named = find(list, &declared, false).report(&there(list));
    let named: Vec<String> = named.into_iter().map(|line| line.resource).collect();
    assert_eq!(named, ["membership kim: audio", "membership kim: sudo"]);
}

#[test]
fn a_python_environment_is_named_and_stays() {
    let mut leftovers = find("python_environment\t/opt/a/venv\tmade\n", &[], false);
    leftovers.prune = true;
    let kept = Some("its program may keep data in it");
    let named = LeftoverReport {
        resource: "python_environment /opt/a/venv".to_owned(),
        made: false,
        kept: kept.map(str::to_owned),
        ..Default::default()
    };
    assert_eq!((leftovers.report(&Facts::default()), leftovers.inputs().iter().flatten().count()), (vec![named], 0));
}

#[test]
fn the_owner_of_a_database_that_stays_is_not_removed() {
    let kept = |declared: &[Arc<dyn Resource>]| {
        let (mut leftovers, mut facts) = (find("database_user\tshop\tmade\n", declared, false), Facts::default());
        for request in leftovers.requests() {
            facts
                .insert(request, FactAnswer::Known(FactFields::from_pairs([("state", "present"), ("owns", "orders")])));
        }
        leftovers.keep_data_of_others(&facts);
        leftovers.report(&facts).first().expect("a line").kept.clone()
    };
    assert_eq!(kept(&[]).as_deref(), Some("a database needs it, so it keeps its login"));
    assert!(kept(&[resource("database", "orders", "{server: postgresql, extensions: [pg_trgm]}")]).is_some());
    // The run gives it to another user first.
    assert_eq!(kept(&[resource("database", "orders", "{server: postgresql, owner: other}")]), None);
}

#[test]
fn a_primary_that_becomes_a_replica_removes_no_users_or_grants() {
    let count_removals = |declared: &[Arc<dyn Resource>]| {
        let list = "database_user\tshop\tmade\ngrant\treport on shop\tmade\ndatabase_user\tblog@localhost\tmade\n";
        let mut leftovers = find(list, declared, false);
        leftovers.prune = true;
        leftovers.list_removed_entries().count()
    };
    assert_eq!(count_removals(&[]), 3);

    // The user of MariaDB is still removed.
    let settings = resource("file", "/etc/postgresql/15/main/conf.d/suil-replica.conf", "content: x");
    assert_eq!(count_removals(&[settings]), 1);
}

#[test]
fn the_files_of_the_firewall_stay_with_its_service() {
    let list = "file\t/etc/nftables.conf\tmade\nunit\tnftables.service.d/suil.conf\tmade\nservice\tnftables\tmade\n";
    let mut leftovers = find(list, &[], false);
    leftovers.prune = true;
    assert_eq!((leftovers.removals().len(), leftovers.inputs().iter().flatten().count()), (3, 0));
}

#[test]
fn an_account_stays_if_the_node_does_not_say_whether_kept_settings_name_it() {
    let trigger = r#"{"cause":"file /etc/pool.conf","action":"reload","target":"service php","final_reason":"keys"}"#;
    let list = format!("file\t/etc/pool.conf\tmade\nuser\tkim\tmade\ntrigger\t{trigger}\tmade\n");

    for (status, is_kept) in [(Some("0"), true), (Some("1"), false), (None, true)] {
        let mut leftovers = find(&list, &[resource("service", "php", "running: true")], false);
        let mut facts = facts(&list, KIM, "");
        leftovers.find_triggers(&[], &Default::default(), &NodeMemory::read(&facts), &facts);
        for request in leftovers.keep_service_settings(&facts) {
            let answer = status.map(|status| FactAnswer::Known(FactFields::from_pairs([("status", status)])));
            facts.insert(request, answer.unwrap_or_else(|| FactAnswer::Unknown("the answer was cut off".to_owned())));
        }
        leftovers.keep_mentioned(&facts);

        let account = leftovers.found.iter().find(|leftover| leftover.id.as_str() == "user kim").expect("a leftover");
        assert_eq!(account.kept.is_some(), is_kept, "{status:?}");
    }
}

use super::*;

fn sequence(pairs: &[(&str, &[&str])]) -> RoleOrder {
    let set = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect();
    pairs.iter().map(|(role, before)| ((*role).to_owned(), set(before))).collect()
}

/// The result as text: `web: a b | web: c` for two batches of one role. A node such as `_a` has nothing to do.
fn dealt(nodes: &[(&str, &str)], role_order: &RoleOrder, batch: Option<&str>) -> String {
    deal_by_rules(nodes, &RoleRules { order: role_order.clone(), ..RoleRules::default() }, batch).0
}

/// Also returns the number of failures that the run tolerates.
fn deal_by_rules(nodes: &[(&str, &str)], rules: &RoleRules, batch: Option<&str>) -> (String, Option<usize>) {
    let batch: Vec<_> = batch.iter().flat_map(|text| text.split(',')).filter_map(NodeCount::parse).collect();
    let nodes: Vec<(&str, NodeRoles)> = nodes.iter().map(|(node, roles)| (*node, roles.split('+').collect())).collect();
    let changing = nodes.iter().map(|(node, _)| *node).filter(|node| !node.starts_with('_')).collect();
    let (batches, most_failures) = Rollout::divide(nodes.iter().map(|(n, r)| (*n, r)), rules, &batch, None, &changing);
    let part = |part: &RoleBatch| format!("{}: {}", part.roles.join("+"), part.nodes.join(" "));
    let batch = |wave: &Batch| wave.parts.iter().map(part).collect::<Vec<_>>().join(", ");
    (batches.iter().map(batch).collect::<Vec<_>>().join(" | "), most_failures)
}

#[test]
fn a_share_is_a_number_or_a_percentage_and_nothing_else() {
    for (text, want) in [("1", NodeCount::Nodes(1)), ("0", NodeCount::Nodes(0)), ("100%", NodeCount::Percent(100))] {
        assert_eq!(NodeCount::parse(text), Some(want), "{text}");
    }
    for text in ["", "%", "-1", "+1", "101%", "-5%", "1.5", "3 ", "a", "99999999999999999999999"] {
        assert_eq!(NodeCount::parse(text), None, "{text}");
    }
}

#[test]
fn a_batch_is_rounded_up_and_failures_are_rounded_down() {
    let table = [("25%", 10, 3, 2), ("1%", 10, 1, 0), ("100%", 10, 10, 10), ("3", 10, 3, 3), ("30%", 0, 1, 0)];
    for (text, total, batch, failures) in table {
        let share = NodeCount::parse(text).expect("a share");
        assert_eq!((share.batch_size(total), share.allowed_failures(total)), (batch, failures), "{text} of {total}");
    }
}

#[test]
fn waves_have_so_many_nodes_by_role_and_name() {
    let nodes = [("a", "web"), ("b", "db"), ("c", "web"), ("d", "web"), ("e", "db")];
    let free = RoleOrder::default();
    assert_eq!(dealt(&nodes, &free, None), "db: b e, web: a c d");
    assert_eq!(dealt(&nodes, &free, Some("3")), "db: b e, web: a | web: c d");
    assert_eq!(dealt(&nodes, &free, Some("1")), "db: b | db: e | web: a | web: c | web: d");
    assert_eq!(dealt(&nodes, &free, Some("9")), "db: b e, web: a c d");
    assert_eq!(dealt(&[], &free, Some("3")), "");
}

#[test]
fn no_role_misses_a_larger_share_than_the_percentage() {
    let nodes = [("a", "web"), ("b", "db"), ("c", "web"), ("d", "web"), ("e", "db"), ("f", "web")];
    let free = RoleOrder::default();
    assert_eq!(dealt(&nodes, &free, Some("50%")), "db: b, web: a c | db: e, web: d f");
    assert_eq!(dealt(&nodes, &free, Some("34%")), "db: b, web: a c | db: e, web: d f");
    assert_eq!(dealt(&nodes, &free, Some("25%")), "db: b, web: a | db: e, web: c | web: d | web: f");
}

#[test]
fn no_wave_holds_two_roles_of_which_one_comes_after_the_other() {
    let nodes = [("a", "app"), ("b", "web"), ("c", "db"), ("d", "log"), ("e", "db")];
    let order = sequence(&[("app", &["db"]), ("web", &["app", "db"]), ("db", &[]), ("log", &[])]);
    assert_eq!(dealt(&nodes, &order, None), "db: c e, log: d | app: a | web: b");
    assert_eq!(dealt(&nodes, &order, Some("2")), "db: c e | log: d | app: a | web: b");
    // A role that is not selected still separates the roles around it.
    assert_eq!(dealt(&[("b", "web"), ("c", "db")], &order, Some("9")), "db: c | web: b");
}

#[test]
fn one_failure_stops_batches_and_none_stops_a_run_without_them() {
    let most = |batch: Option<&str>, most: Option<&str>| {
        let share = |text: Option<&str>| text.map(|text| NodeCount::parse(text).expect("a share"));
        let web = NodeRoles::from_iter(["web"]);
        let nodes = ["a", "b", "c", "d", "e"].map(|node| (node, &web));
        Rollout::divide(nodes, &RoleRules::default(), share(batch).as_slice(), share(most), &BTreeSet::new()).1
    };
    assert_eq!(most(None, None), None);
    assert_eq!(most(Some("2"), None), Some(0));
    assert_eq!(most(Some("2"), Some("50%")), Some(2));
    assert_eq!(most(None, Some("1")), Some(1));
}

#[test]
fn a_node_with_two_roles_counts_for_both() {
    let nodes = [("a", "db"), ("b", "web+db"), ("c", "web"), ("d", "db+web"), ("e", "web")];
    let order = sequence(&[("web", &["db"]), ("db", &[])]);
    // `b` and `d` come after `a`, because they are `web`, and before `c`, because they are `db`.
    assert_eq!(dealt(&nodes, &order, None), "db: a | db+web: b d | web: c e");
    // Half of four nodes of `web` and half of three of `db` are two.
    let free = RoleOrder::default();
    assert_eq!(dealt(&nodes, &free, Some("50%")), "db: a, db+web: b, web: c | db+web: d, web: e");
}

#[test]
fn nodes_that_must_each_come_before_the_other_are_named() {
    let order = sequence(&[("b", &["a"]), ("d", &["c"])]);
    let roles = |names: &[&str]| NodeRoles::from_iter(names.iter().copied());
    let (one, two, three) = (roles(&["a", "d"]), roles(&["b", "c"]), roles(&["d", "a"]));
    assert_eq!(order.check_nodes([("n1", &one), ("n3", &three)]), None);
    let problem = order.check_nodes([("n1", &one), ("n2", &two)]).expect("a problem");
    assert!(problem.what.ends_with("`n1` (a, d), `n2` (b, c)"), "{problem:?}");
}

#[test]
fn batches_grow_and_repeat_the_last_size() {
    let nodes = ["a", "b", "c", "d", "e", "f", "g", "h"].map(|node| (node, "web"));
    let free = RoleOrder::default();
    assert_eq!(dealt(&nodes, &free, Some("1,25%,3")), "web: a | web: b c | web: d e f | web: g h");
    let nodes = [("a", "db"), ("b", "db"), ("c", "web"), ("d", "web"), ("e", "web")];
    assert_eq!(dealt(&nodes, &free, Some("1,100%")), "db: a | db: b, web: c d e");
    let order = sequence(&[("web", &["db"]), ("db", &[])]);
    assert_eq!(dealt(&nodes, &order, Some("1,100%")), "db: a | db: b | web: c | web: d e");
}

#[test]
fn a_canary_is_a_node_that_changes() {
    let (nodes, free) = (["_a", "b", "c", "d"].map(|node| (node, "web")), RoleOrder::default());
    assert_eq!(dealt(&nodes, &free, Some("1,2")), "web: b | web: _a c d");
    assert_eq!(dealt(&nodes, &free, Some("2")), "web: _a b | web: c d");
}

#[test]
fn each_role_has_its_own_sizes_unless_the_command_line_has_some() {
    let sizes = [("db", vec![NodeCount::Nodes(1)]), ("web", vec![NodeCount::Nodes(1), NodeCount::Percent(100)])];
    let rules = RoleRules { sizes: sizes.map(|(role, sizes)| (role.to_owned(), sizes)).into(), ..RoleRules::default() };
    let nodes = [
        ("a", "db"),
        ("b", "db"),
        ("c", "db"),
        ("d", "log"),
        ("e", "log"),
        ("_f", "web"),
        ("g", "web"),
        ("h", "web"),
        ("i", "web"),
    ];

    for (nodes, batch, wanted, most_failures) in [
        (&nodes[..], None, "db: a, log: d e, web: g | db: b, web: h i | db: c, web: _f", Some(0)),
        (&nodes[..], Some("100%"), "db: a b c, log: d e, web: _f g h i", Some(0)),
        (&nodes[2..7], None, "db: c, log: d e, web: _f g", None),
    ] {
        assert_eq!(deal_by_rules(nodes, &rules, batch), (wanted.to_owned(), most_failures));
    }
}

/// Gives each of these roles the default sizes.
fn deal_by_default(nodes: &[(&str, &str)], batch: Option<&str>) -> String {
    let roles = nodes.iter().flat_map(|(_, roles)| roles.split('+'));
    let sizes = roles.map(|role| (role.to_owned(), DEFAULT_SIZES.to_vec())).collect::<Vec<_>>();
    deal_by_rules(nodes, &RoleRules { sizes: BTreeMap::from_iter(sizes), ..RoleRules::default() }, batch).0
}

#[test]
fn a_shared_role_takes_no_first_batch_from_another_role() {
    let nodes = [("db1", "base+db"), ("web1", "base+web"), ("web2", "base+web"), ("web3", "base+web")];
    for batch in [None, Some("1%,100%")] {
        assert_eq!(deal_by_default(&nodes, batch), "base+db: db1 | base+web: web1 | base+web: web2 web3");
    }
}

#[test]
fn the_first_node_of_a_role_is_alone_whichever_nodes_have_another_role() {
    let names = ["a", "b", "c", "d", "e", "f"];
    for (web_nodes, other_nodes) in (1..64).flat_map(|web| (0..64).map(move |other| (web, other))) {
        let has = |nodes: u32, number: usize| nodes & (1 << number) != 0;
        let find_roles = |number| match (has(web_nodes, number), has(other_nodes, number)) {
            (true, true) => "web+other",
            (true, false) => "web",
            (false, true) => "other",
            (false, false) => "log",
        };
        let nodes: Vec<(&str, &str)> =
            names.iter().enumerate().map(|(number, name)| (*name, find_roles(number))).collect();

        let batches = deal_by_default(&nodes, None);
        let first_batch = batches.split(" | ").find(|batch| batch.contains("web")).expect("a batch");
        let web_parts = first_batch.split(", ").filter_map(|part| part.split_once("web: "));
        let first_web_nodes: Vec<&str> = web_parts.map(|(_, nodes)| nodes).collect();
        assert_eq!(first_web_nodes, [names[web_nodes.trailing_zeros() as usize]], "{batches}");
    }
}

#[test]
fn the_sizes_of_a_role_override_those_of_the_roles_that_it_includes() {
    let rules = RoleRules {
        sizes: [("base".to_owned(), DEFAULT_SIZES.to_vec()), ("etcd".to_owned(), Vec::new())].into(),
        overridden_roles: [("etcd".to_owned(), vec!["base".to_owned()])].into(),
        ..RoleRules::default()
    };
    let nodes = [("a", "etcd+base"), ("b", "etcd+base"), ("c", "base"), ("d", "base")];
    assert_eq!(deal_by_rules(&nodes, &rules, None).0, "base: c, base+etcd: a b | base: d");
}

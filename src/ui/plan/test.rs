use super::*;
use suil_base::core::Problem;
use suil_hosts::resource::{ChangeNote, ResourceChange, ResourceDiff, TextDiff};

fn operation(verb: OperationVerb, title: &str, resource: &str, diff: ResourceDiff) -> Operation {
    Operation {
        id: 1,
        module: "web".to_owned(),
        resources: vec![resource.into()],
        change: ResourceChange { verb, title: title.to_owned(), diff, ..ResourceChange::default() },
        ..Operation::default()
    }
}

fn node(name: &str, operations: Vec<Operation>) -> NodePlan {
    NodePlan { node: name.to_owned(), operations, ..NodePlan::default() }
}

fn content(before: &str, after: &str) -> ResourceDiff {
    ResourceDiff {
        text: Some(TextDiff { before: before.to_owned(), after: after.to_owned(), ..TextDiff::default() }),
        ..ResourceDiff::default()
    }
}

fn render_plain(nodes: Vec<NodePlan>, form: &PlanForm<'_>) -> String {
    let plan = Plan { nodes, ..Plan::default() };
    render_with_limit(unified_diff::MAX_LINES, &plan, form, &Mask::new(), Paint::OFF)
}

fn plain(nodes: Vec<NodePlan>) -> String {
    render_plain(nodes, &PlanForm::Brief(&NodeAddresses::new()))
}

#[test]
fn a_plan_reads_from_top_to_bottom() {
    let some = |s: &str| Some(s.to_owned());
    let mut created = content("", "a\nb\n");
    created.add("mode", None, Some("0644"));
    created.add("owner", None, Some("root"));
    let mut changed = operation(
        OperationVerb::Change,
        "write /etc/nginx.conf",
        "file /etc/nginx.conf",
        content("a\nb\nc\n", "a\nB\nc"),
    );
    changed.change.diff.add("mode", Some("0600"), Some("0644"));
    changed.change.judged_then = some("nginx -t -c /etc/nginx.conf").map(ChangeNote::Validation);
    let mut reload = operation(OperationVerb::Run, "reload nginx", "service nginx", ResourceDiff::default());
    reload.triggered_by = vec!["file /etc/nginx.conf".into()];
    reload.owed = some("the process is older than /etc/nginx.conf");
    let removed = operation(
        OperationVerb::Remove,
        "uninstall 2 packages",
        "package telnet",
        ResourceDiff::of("version", Some("1.0"), None),
    );
    let both = || {
        vec![
            operation(OperationVerb::Create, "write /etc/motd", "file /etc/motd", created.clone()),
            changed.clone(),
            removed.clone(),
            reload.clone(),
        ]
    };
    let nodes = || vec![node("web-01", both()), node("db-01", vec![]), node("web-02", both())];
    let want = "\
web-01, web-02 (2 nodes)
  + write /etc/motd  · web · file
      +a
      +b
  ~ write /etc/nginx.conf  · web · file
      mode  0600 → 0644
      @@ -1,3 +1,3 @@
       a
      -b
      -c
      +B
      +c
      \\ No newline at end of file
      note: nginx -t -c /etc/nginx.conf
  - uninstall 2 packages  · web · package
      version  1.0 → nothing
  ▸ reload nginx  · web · service
      triggered by: file /etc/nginx.conf
      pending: the process is older than /etc/nginx.conf

plan: 8 operations on 2 nodes (2 create, 2 change, 2 remove, 2 run), nothing to do on 1 node
";
    assert_eq!(plain(nodes()), want);
    let full = want
        .replace("      +a\n", "      mode   0644\n      owner  root\n      +a\n")
        .replace("· package\n", "· package telnet\n")
        .replace("\nplan:", "\nnothing to do: db-01\n\nplan:");
    assert_eq!(render_plain(nodes(), &PlanForm::Full), full);
}

#[test]
fn each_operation_is_shown_once_with_its_nodes() {
    let write = |path: &str, before: &str, after: &str| {
        operation(OperationVerb::Change, &format!("write {path}"), &format!("file {path}"), content(before, after))
    };
    let operations = |n: usize| {
        let own = format!("127.0.1.1 web-{n}.example.com web-{n}\n");
        let mut operations = vec![
            write("/etc/hosts", &format!("::1 ip6\n{own}"), &format!("::1 ip6\n{own}192.0.2.1 web-1\n")),
            write("/etc/motd", "old\n", &format!("This is web-{n}.\nWelcome!\nIt has 192.0.2.{n}.\n")),
        ];
        if n == 3 {
            operations.insert(1, write("/etc/extra", "", "only here\n"));
        }
        operations[0].change.guards_access = true;
        node(&format!("web-{n}.example.com"), operations)
    };
    let addresses = (1..=4).map(|n| (format!("web-{n}.example.com"), format!("192.0.2.{n}"))).collect();
    let want = "\
web-[1-4].example.com (4 nodes)
  ~ write /etc/hosts  · web · file · access
      +192.0.2.1 web-1

web-3.example.com
  ~ write /etc/extra  · web · file
      +only here

web-[1-4].example.com (4 nodes)
  ~ write /etc/motd  · web · file
      @@ -1 +1,3 @@
      -old
      +This is web-1.
      \\ each node with its own name in the line above
      +Welcome!
      +It has 192.0.2.1.
      \\ each node with its own address in the line above

access: could lock you out; suil undoes it if a new login fails

plan: 9 operations on 4 nodes (9 change)
";
    assert_eq!(render_plain((1..=4).map(operations).collect(), &PlanForm::Brief(&addresses)), want);
}

#[test]
fn a_real_difference_is_never_hidden() {
    let of = |name: &str, after: &str, mode: &str| {
        let mut diff = content("a\n", after);
        diff.add("mode", None, Some(mode));
        node(name, vec![operation(OperationVerb::Create, "write /x", "file /x", diff)])
    };
    let shown = |nodes| plain(nodes).matches("write /x").count();
    assert_eq!(shown(vec![of("a", "a\nb\n", "0644"), of("b", "a\nb\n", "0644")]), 1);
    assert_eq!(shown(vec![of("a", "a\nb\n", "0644"), of("b", "a\nb\n", "0600")]), 2, "another mode");
    assert_eq!(shown(vec![of("n1", "n1\n", "0644"), of("n2", "n1\n", "0644")]), 1, "the same text");
    assert_eq!(shown(vec![of("n1", "n1\n", "0644"), of("n2", "n2\n", "0644"), of("n3", "n1\n", "0644")]), 2);
    let long = |last: &str| (0..300).map(|n| format!("{n}\n")).collect::<String>() + last;
    assert_eq!(shown(vec![of("a", &long("x\n"), "0644"), of("b", &long("y\n"), "0644")]), 2, "after the cut");
}

#[test]
fn fifty_equal_nodes_are_one_group() {
    let nodes = (0..70)
        .map(|n| {
            let diff = content("", "x\n");
            node(
                &format!("web-{n:02}.example.com"),
                vec![operation(OperationVerb::Create, "write /x", "file /x", diff)],
            )
        })
        .collect();
    let shown = plain(nodes);
    assert_eq!(shown.matches("write /x").count(), 1);
    assert!(shown.starts_with("web-[00-69].example.com (70 nodes)\n"), "{shown}");
    assert!(shown.lines().all(|line| line.chars().count() <= 80), "{shown}");
}

#[test]
fn a_long_content_is_cut_and_says_how_much_is_hidden() {
    let text: String = (0..300).map(|n| format!("{n}\n")).collect();
    let shown =
        plain(vec![node("a", vec![operation(OperationVerb::Create, "write /x", "file /x", content("", &text))])]);
    assert!(shown.contains("      +99\n      … 200 more lines; `--full` shows all\n"), "{shown}");
}

#[test]
fn a_secret_shows_as_its_digest_and_a_changed_one_as_two() {
    let mask = Mask::new();
    mask.add("old-secret");
    mask.add("new-secret");
    let mut op =
        operation(OperationVerb::Change, "write new-secret", "file /x", content("k=old-secret\n", "k=new-secret\n"));
    op.change.diff.add("comment", Some("old-secret"), None);
    op.change.judged_then = Some(ChangeNote::Advice("check new-secret".to_owned()));
    let shown = {
        let plan = Plan { nodes: vec![node("a", vec![op])], ..Plan::default() };
        render(&plan, &PlanForm::Brief(&NodeAddresses::new()), &mask, Paint::OFF)
    };
    assert!(!shown.contains("old-secret") && !shown.contains("new-secret"), "{shown}");
    assert!(shown.contains("-k=‹secret ") && shown.contains("+k=‹secret "), "{shown}");
}

#[test]
fn a_node_that_could_not_be_planned_is_no_node_with_nothing_to_do() {
    let mut stuck = node("web-03", vec![]);
    stuck.problems.push(Problem::new("node `web-03` is unreachable"));
    assert_eq!(plain(vec![stuck]), "could not be planned: web-03\n");
}

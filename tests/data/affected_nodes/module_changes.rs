//! Tests changes of modules, and of the resources that they declare.

use crate::common::git_sandbox::GitSandbox;
use serde_json::json;

#[test]
fn a_template_shows_what_becomes_of_the_file() {
    let sandbox = GitSandbox::new();
    sandbox.write(
        "modules/page/templates/page.j2",
        "# {{ title }}!\n{% for line in lines %}\n- {{ line }}\n{% endfor %}\n\nthe end\n",
    );
    let ran = sandbox.diff(&["HEAD", "--role", "web"]);
    let node = &ran.json()["nodes"][0];
    assert_eq!(node["code"][0]["module"], "page");
    assert_eq!(node["code"][0]["files"], json!(["templates/page.j2"]));
    assert_ne!(node["code"][0]["before"], node["code"][0]["after"]);
    let resource = &node["resources"][0];
    assert_eq!((&resource["resource"], &resource["change"]), (&json!("file /srv/page"), &json!("changed")));
    let diff = resource["texts"][0]["diff"].as_str().expect("a diff");
    assert!(diff.contains("-# Web\n+# Web!\n"), "{diff}");
    assert_eq!(node["values"], json!([]));
}

#[test]
fn code_that_changes_nothing_on_a_node_is_told_all_the_same() {
    let sandbox = GitSandbox::new();
    let code = "# the page\ndef resources(config):\n    return [file(\"/srv/page\", template = \"page.j2\", mode = \"0644\")]\n";
    sandbox.write("modules/page/code/main.star", code);
    let ran = sandbox.suil(&["diff", "HEAD"]).expect(0).stdout;
    let want = "\
db-1, db-2, web-1, web-2 (4 nodes)
  ~ code of page: code/main.star

impact: 4 nodes changed
";
    assert_eq!(ran, want);
    sandbox.commit("two");
    // Files that change no resource: the signature of a module ignores them.
    sandbox.write("modules/page/README.md", "a page\n");
    assert_eq!(sandbox.diff(&["HEAD"]).json()["nodes"], json!([]));
}

/// Fetched modules are rarely committed, so the revision only tells the version of the module.
#[test]
fn a_module_from_elsewhere_counts_by_its_version() {
    let sandbox = GitSandbox::new();
    let manifest =
        |version: &str| format!("repos:\n  - {{repo: \"https://x.example.com\", modules: {{page: '{version}'}}}}\n");
    sandbox.write("modules.yaml", &manifest("1.0"));
    sandbox.write(".gitignore", "facts/\nmodules/\n");
    sandbox.git(&["rm", "--quiet", "-r", "--cached", "modules"]);
    sandbox.commit("two");
    assert_eq!(sandbox.diff(&["HEAD"]).json()["nodes"], json!([]));
    sandbox.write("modules.yaml", &manifest("1.1"));
    let ran = sandbox.diff(&["HEAD"]);
    assert_eq!(ran.nodes().len(), 4);
    assert_eq!(ran.json()["nodes"][0]["code"][0]["files"], json!(["modules.yaml"]));
}

#[test]
fn resources_come_go_and_change_their_attributes() {
    let sandbox = GitSandbox::new();
    let code = "def resources(config):\n    return [file(\"/srv/page\", template = \"page.j2\", mode = \"0600\"), package(\"curl\")]\n";
    sandbox.write("modules/page/code/main.star", code);
    sandbox.commit("two");
    let changes = |args: &[&str]| {
        let all = sandbox.diff(args).json()["nodes"][0]["resources"].as_array().expect("resources").clone();
        json!(all.iter().map(|r| json!([r["change"], r["resource"]])).collect::<Vec<_>>())
    };
    assert_eq!(
        changes(&["HEAD~1", "--node", "db-1"]),
        json!([["changed", "file /srv/page"], ["added", "package curl"]])
    );
    assert_eq!(
        changes(&["HEAD", "HEAD~1", "--node", "db-1"]),
        json!([["changed", "file /srv/page"], ["removed", "package curl"]])
    );
    let attributes = &sandbox.diff(&["HEAD~1", "--node", "db-1"]).json()["nodes"][0]["resources"][0]["attributes"];
    assert_eq!(*attributes, json!([{"name": "mode", "before": "0644", "after": "0600"}]));
    // Removing a module also removes its resources, and adding one adds them.
    sandbox.write("data/roles/db.yaml", "modules: []\n");
    assert_eq!(
        changes(&["HEAD", "--node", "db-1"]),
        json!([["removed", "file /srv/page"], ["removed", "package curl"]])
    );
}

#[test]
fn a_module_that_cannot_be_evaluated_is_told_with_its_revision() {
    let sandbox = GitSandbox::new();
    sandbox.write(
        "modules/page/code/main.star",
        "def resources(config):\n    return [file(\"/srv/page\", mode = confg)]\n",
    );
    sandbox.commit("broken");
    let broken = sandbox.suil(&["diff", "HEAD~1"]).expect(1);
    assert!(broken.stderr.contains("--> modules/page/code/main.star:2:38"), "{}", broken.stderr);
    sandbox.write("modules/page/code/main.star", "def resources(config):\n    return []\n");
    let mended = sandbox.suil(&["diff", "HEAD"]).expect(0);
    assert!(mended.stdout.contains("? resources of page are not known: the module was broken: "), "{}", mended.stdout);
    assert!(mended.stderr.contains("HEAD:modules/page/code/main.star:2:38"), "{}", mended.stderr);
}

#[test]
fn a_value_reaches_the_module_that_reads_its_config() {
    let sandbox = GitSandbox::new();
    let code = "def resources(config):\n    return [file('/srv/title', content = module_config('page').title)]\n";
    sandbox.write("modules/reader/code/main.star", code);
    sandbox.write("data/roles/db.yaml", "modules: [page, reader]\npage:\n  title: Database\n");
    sandbox.commit("two");
    sandbox.write("data/roles/db.yaml", "modules: [page, reader]\npage:\n  title: Other\n");
    let ran = sandbox.diff(&["HEAD", "--role", "db"]);
    assert_eq!(ran.json()["nodes"][0]["resources"][1]["resource"], "file /srv/title");
}

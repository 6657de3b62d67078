//! Tests the cases about data files.

use super::expected_answer::{at, create_case_workspace, fits, map, merged, refused, text, untouched, wanted, words};
use crate::common::node_sandbox::NodeSandbox;
use std::os::unix::fs::PermissionsExt;
use suil_base::core::PlainValue;

const NODE: &str = "n1.example.net";

#[test]
fn d01_both_files_are_named_and_nothing_is_written() {
    let case = "D01-duplicate-keys";
    let sandbox = create_case_workspace(case, &["nginx"]);
    let want = wanted(case);
    for command in [
        &["config", "--merged", "--output", "json"][..],
        &["config"],
        &["validate"],
        &["apply", "--node", "*", "--confirm"],
        &["explain", "web-1.example.net", "nginx"],
    ] {
        let left = sandbox.run(command);
        refused(&left, words(&want, "contains"));
        refused(&left, ["data/roles/web.yaml:6:1", "data/roles/web.yaml:2:1", ".yaml:6:7", ".yaml:5:7"]);
    }
    untouched(&sandbox);
}

#[test]
fn d03_a_mode_is_octal_on_disk_and_a_second_run_does_nothing() {
    let case = "D03-file-modes";
    let (want, input) = (wanted(case), text(case, "input/data/nodes/n1.example.net.yaml"));
    for line in input.lines().filter(|line| line.contains("path:")) {
        let sandbox = NodeSandbox::new(&["files"]);
        let schema = "list = t.list(t.object(path = t.path(), mode = t.mode()))";
        let main =
            "def resources(config):\n    return [file(f.path, content = \"x\", mode = f.mode) for f in config.list]\n";
        sandbox.module("files", schema, main);
        let name = line.split_once("/etc/").and_then(|(_, rest)| rest.split(',').next()).expect("a path");
        let path = sandbox.node().join(name);
        let line = line.replace(&format!("/etc/{name}"), &path.display().to_string());
        sandbox.data(&format!("files:\n  list:\n{line}\n"));
        let ran = sandbox.apply(&["--confirm"]);
        let octal = |mode: u32| PlainValue::from(format!("{mode:05o}").replacen("00", "0", 1));
        let found = match ran.status {
            0 => octal(std::fs::metadata(&path).expect("a file").permissions().mode() & 0o7777),
            _ => {
                assert!(ran.stderr.contains("octal") && ran.stderr.contains("data/nodes/"), "{}", ran.stderr);
                assert!(!path.exists(), "{name}");
                PlainValue::from("error")
            }
        };
        let key = format!("/etc/{name}");
        let fine = match want.get_path(&["items", &key]).expect("an expectation") {
            PlainValue::List(several) => several.contains(&found),
            one => *one == found,
        };
        assert!(fine, "{key}: {found:?}");
        assert_ne!(want.get_path(&["never", &key]), Some(&found), "{key}");
        if ran.status == 0 {
            sandbox.apply(&["--confirm"]).expect(0);
            assert_eq!((sandbox.performed(), sandbox.outcome().as_str()), (vec![], "nothing to do"), "{key}");
        }
    }
}

#[test]
fn d04_anchors_and_merge_keys_are_resolved_in_their_file() {
    let case = "D04-anchors-and-merge-keys";
    let want = wanted(case);
    let sound = create_case_workspace(case, &["nginx"]);
    let found = merged(&sound, &[]);
    assert!(fits(want.get("value").expect("a value"), at(&found, NODE, "nginx")), "{}", found.to_json());
    for (file, expect) in map(&want, "bad") {
        let bad = create_case_workspace(case, &["nginx"]);
        // Anchors work only inside one file, so they do not work in the files beside it.
        bad.write(&format!("data/modules/{file}"), "");
        bad.write("data/os/debian/12.yaml", "");
        bad.write(&format!("modules/nginx/data/{file}"), &text(case, &format!("input/bad/{file}")));
        refused(&bad.run(&["config"]), words(expect, "contains").chain(["unknown alias `base`", ":3:9"]));
    }
}

#[test]
fn d05_lists_over_three_layers() {
    let case = "D05-list-rules-and-leftover-tags";
    let found = merged(&create_case_workspace(case, &[]), &["--node", NODE]);
    let want = wanted(case);
    assert!(fits(want.get("value").expect("a value"), at(&found, NODE, "pk")), "{}", found.to_json());
}

/// Tests the function that compares values with `any` and `never`.
#[test]
fn what_may_never_be_is_refused() {
    let want = PlainValue::from_json(r#"{"any": [[], "absent"], "never": ["ghost"]}"#).expect("JSON");
    let list = |text: &str| PlainValue::from_json(text).expect("JSON");
    assert!(fits(&want, None) && fits(&want, Some(&list("[]"))));
    assert!(!fits(&want, Some(&list(r#"["ghost"]"#))) && !fits(&want, Some(&list(r#"["other"]"#))));
}

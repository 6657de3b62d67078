//! Runs the commands that compare trees of layers.

use super::command_examples::{ExampleRecorder, ILL, WELL, commit};
use crate::common::{files::write_program, git::git, sandbox::Sandbox};
use std::fs;

impl ExampleRecorder {
    /// Compares a tree with its previous revision, and with the original.
    pub fn compared(&mut self) {
        let layer = "stacks/kiln/layers/harbor";
        let sandbox = Sandbox::with(&[
            ("environments/harbor/env.tfvars", "town = \"harbor\"\n"),
            ("stacks/kiln/base/main.tf", "x = 1\n"),
            ("stacks/kiln/layers/harbor/l.tfvars", "size = 1\n"),
        ]);
        fs::write(sandbox.path().join("stacks/kiln/base/blob"), [0, 159]).expect("a file");
        commit(&sandbox);
        self.same(&sandbox, "`suil infra diff`", &["infra", "diff", "--all"], WELL);
        self.same(&sandbox, "`suil infra lint`", &["infra", "lint", "--all"], WELL);
        sandbox.write(&format!("{layer}/l.tfvars"), "path = \"c:\\\\temp\"\nitems = 1\n");
        sandbox.write(&format!("{layer}/l.tfvars.json"), "");
        fs::write(sandbox.path().join("stacks/kiln/base/blob"), [0, 160]).expect("a file");
        self.same(&sandbox, "`suil infra diff`", &["infra", "diff", "--all"], ILL);
        self.same(&sandbox, "`suil infra lint`", &["infra", "lint", layer], ILL);
    }

    /// Compares stacks with the real resources, with a script in place of Terraform, and modules with their
    /// repositories.
    pub fn outside(&mut self) {
        let code = "terraform {\n  backend \"local\" {}\n}\n";
        let state = r#"{"serial": 2, "resources": []}"#;
        let sandbox = Sandbox::with(&[("stacks/a/main.tf", code), ("stacks/a/terraform.tfstate", state)]);
        git(&sandbox.path(), &["init", "--quiet"]);
        let program = sandbox.path().join("../terraform");
        let list = |gone: &str| {
            [("a.c", "update"), ("a.d", gone)].map(|(address, action)| {
                let change = serde_json::json!({"actions": [action], "before": {"size": 1}, "after": {"size": 2}});
                serde_json::json!({"address": address, "mode": "managed", "change": change})
            })
        };
        let plan = serde_json::json!({"format_version": "1.2", "resource_drift": list("delete"), "resource_changes": list("create")});
        let script = format!(
            "#!/bin/sh\ncase \"$2\" in\nplan) [ ! -e broken ] || {{ echo broken >&2; exit 1; }}\n\
             for word; do case $word in -out=*) echo >\"${{word#-out=}}\" ;; esac; done; exit 2 ;;\n\
             show) echo '{plan}' ;;\nesac\n"
        );
        write_program(&program, &script);
        let program = program.display().to_string();
        let sandbox = sandbox.set("STACKS_TERRAFORM_PATH", &program);
        self.record(&sandbox, "`suil infra drift`", &["infra", "drift", "--all"], &[2], false);
        sandbox.write("broken", "");
        self.record(&sandbox, "`suil infra drift`", &["infra", "drift", "stacks/a"], ILL, false);
        sandbox.write(
            "stacks/a/main.tf",
            &format!("{code}module \"a\" {{\n  source = \"a/b/c\"\n}}\nmodule \"b\" {{\n  source = \"git::file.example.net/x/y?ref=v1.0.0\"\n}}\n"),
        );
        let config = sandbox.path().join("../gitconfig");
        let repository = sandbox.path().join("../mods/x/y");
        fs::write(
            &config,
            format!(
                "[url \"{}/\"]\n\tinsteadOf = https://file.example.net/\n",
                sandbox.path().join("../mods").display()
            ),
        )
        .expect("a file");
        fs::create_dir_all(&repository).expect("a folder");
        git(&repository, &["init", "--quiet"]);
        git(&repository, &["commit", "--quiet", "--allow-empty", "--message", "one"]);
        git(&repository, &["tag", "v1.1.0"]);
        let sandbox = sandbox.set("GIT_CONFIG_GLOBAL", &config.display().to_string());
        self.same(&sandbox, "`suil infra versions`", &["infra", "versions", "--no-registry"], WELL);
    }
}

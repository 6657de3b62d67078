//! Runs every command in JSON and in YAML, and reads the files that a run leaves.

use crate::common::{files::write_program, git::git, sandbox::Sandbox};
use std::fs;
use suil_base::core::PlainValue;

/// One command and its output.
pub struct CommandExample {
    /// The title of the section of `json-keys.md` that has its keys.
    pub section: String,
    args: Vec<String>,
    /// The result in JSON and in YAML, or the content of a file.
    pub values: Vec<PlainValue>,
    /// True if both forms have the same value, so the first run of the command changed nothing that it reports.
    pub same: bool,
    /// True for the result of a command.
    pub result: bool,
}

impl CommandExample {
    pub fn title(&self) -> String {
        format!("`suil {}`", self.args.join(" "))
    }

    /// Returns the longest command of `all` with which the arguments begin.
    pub fn command(&self, all: &[String]) -> String {
        let line = format!("{} ", self.args.join(" "));
        let known = all.iter().filter(|name| line.starts_with(&format!("{name} ")));
        known.max_by_key(|name| name.len()).cloned().unwrap_or_default()
    }
}

pub fn run_examples() -> Vec<CommandExample> {
    let mut stage = ExampleRecorder { examples: Vec::new() };
    stage.example();
    stage.adopted();
    stage.runs();
    stage.impact();
    stage.layers();
    stage.compared();
    stage.outside();
    stage.planned();
    stage.examples
}

pub struct ExampleRecorder {
    examples: Vec<CommandExample>,
}

/// The exit codes of commands that must succeed.
pub const WELL: &[i32] = &[0];
pub const ILL: &[i32] = &[1];

impl ExampleRecorder {
    /// Runs a command in both forms, and checks that its exit code is one of these.
    #[track_caller]
    pub fn record(&mut self, sandbox: &Sandbox, section: &str, args: &[&str], exits: &[i32], same: bool) {
        let values = ["json", "yaml"].map(|form| {
            let left = sandbox.run(&[&["--output", form], args].concat());
            assert!(exits.contains(&left.status), "{args:?} as {form}: {left:?}");
            let text = left.stdout.replace("[SANDBOX]", "/sandbox");
            let read = if form == "json" { PlainValue::from_json(&text) } else { PlainValue::from_yaml(&text) };
            read.unwrap_or_else(|e| panic!("{args:?} as {form}: {e}\n{left:?}"))
        });
        let args = args.iter().map(|arg| (*arg).to_owned()).collect();
        self.examples.push(CommandExample {
            section: section.to_owned(),
            args,
            values: values.into(),
            same,
            result: true,
        });
    }

    #[track_caller]
    pub fn same(&mut self, sandbox: &Sandbox, section: &str, args: &[&str], exits: &[i32]) {
        self.record(sandbox, section, args, exits, true);
    }

    /// Reads a file of the workspace: YAML, JSON, or one JSON value on each line.
    #[track_caller]
    fn file(&mut self, sandbox: &Sandbox, section: &str, path: &str) {
        let text = fs::read_to_string(sandbox.path().join(path)).unwrap_or_else(|e| panic!("{path}: {e}"));
        let read = |text: &str| {
            let read = if path.ends_with(".yaml") { PlainValue::from_yaml(text) } else { PlainValue::from_json(text) };
            read.unwrap_or_else(|e| panic!("{path}: {e}\n{text}"))
        };
        let values = if path.ends_with(".jsonl") { text.lines().map(read).collect() } else { vec![read(&text)] };
        let args = vec![path.to_owned()];
        self.examples.push(CommandExample { section: section.to_owned(), args, values, same: false, result: false });
    }

    /// The keys of a GitHub server.
    fn server_keys(&mut self) {
        let sandbox = Sandbox::with(&[("server.yaml", "version: 1\nbase_url: https://suil.example.com\n")]);
        let create =
            ["serve", "keys", "create", "ci", "--scope", "plan", "--repo", "acme/infra", "--config", "server.yaml"];
        self.record(&sandbox, "`suil serve keys create`", &create, WELL, false);
        self.same(&sandbox, "`suil serve keys list`", &["serve", "keys", "list", "--config", "server.yaml"], WELL);
        let listed = sandbox.run(&["serve", "keys", "list", "--config", "server.yaml"]).stdout;
        let id = listed.split(' ').next().expect("an id");
        let revoke = ["serve", "keys", "revoke", id, "--config", "server.yaml"];
        self.record(&sandbox, "`suil serve keys revoke`", &revoke, &[0, 1], false);
    }

    /// A module of another repository.
    fn install(&mut self) {
        let sandbox = Sandbox::with(&[
            ("data/common.yaml", "hierarchy: [\"nodes/{node}.yaml\"]\n"),
            ("modules.yaml", "repos: [{repo: ./shared, modules: {hello: main}}]\n"),
            ("shared/hello/data/main.yaml", "{}\n"),
        ]);
        let shared = sandbox.path().join("shared");
        git(&shared, &["init", "--quiet", "--initial-branch=main"]);
        git(&shared, &["add", "--all"]);
        git(&shared, &["commit", "--quiet", "--message", "one"]);
        let section = "`suil install`, `suil update`";
        self.record(&sandbox, section, &["install"], WELL, false);
        self.same(&sandbox, section, &["update"], WELL);
    }

    /// A node that is a small folder of this machine.
    fn adopted(&mut self) {
        let sandbox = Sandbox::with(&[
            ("root/etc/passwd", "anna:x:1000:1000::/home/anna:/bin/bash\n"),
            ("root/etc/group", "anna:x:1000:\n"),
            ("root/etc/cron.d/dump", "@daily root PGPASSWORD=x pg_dump\n"),
        ]);
        let root = sandbox.path().join("root");
        let deployment = format!("{{transport: exec, sudo: no, exec: [env, \"adopt_root={}\", sh]}}", root.display());
        let common =
            format!("deployment: {deployment}\nhierarchy: [\"roles/{{role}}.yaml\", \"nodes/{{node}}.yaml\"]\n");
        sandbox.write("data/common.yaml", &common);
        self.same(&sandbox, "`suil adopt`", &["adopt", "web-1", "--dry-run"], WELL);
    }

    /// Commands that need no node.
    fn example(&mut self) {
        let sandbox = Sandbox::copy("data-example");
        self.same(&sandbox, "`suil nodes`", &["nodes"], WELL);
        self.same(&sandbox, "`suil roles`", &["roles"], WELL);
        self.same(&sandbox, "`suil modules`", &["modules"], WELL);
        let draft = Sandbox::with(&[
            ("data/common.yaml", "hierarchy: ['roles/{role}.yaml', 'nodes/{node}.yaml']"),
            ("modules/a/code/main.star", "todo('a', 'b')"),
        ]);
        self.same(&draft, "`suil modules --drafts`", &["modules", "--drafts"], WELL);
        self.same(&sandbox, "`suil modules MODULE`", &["modules", "nginx"], WELL);
        self.same(&sandbox, "`suil modules MODULE`", &["modules", "cron"], WELL);
        self.same(&sandbox, "`suil modules KIND`", &["modules", "package"], WELL);
        self.same(&sandbox, "`suil config`", &["config"], WELL);
        self.same(&sandbox, "`suil config`", &["config", "--role", "nobody"], ILL);
        self.same(&sandbox, "`suil config --merged`", &["config", "--merged"], WELL);
        self.same(&sandbox, "`suil explain`", &["explain", "web-02.example.com", "ssh.allow_users"], WELL);
        let looked_up = Sandbox::with(&[
            ("data/common.yaml", "hierarchy: ['roles/{role}.yaml', 'nodes/{node}.yaml']\n"),
            ("data/nodes/a.yaml", "motd: {text: !TEXT '{suil.node}'}\n"),
        ]);
        self.same(&looked_up, "`suil explain`", &["explain", "a", "motd.text"], WELL);
        let of = |resource| ["explain", "web-01.example.com", "--resource", resource];
        self.same(&sandbox, "`suil explain --resource`", &of("/etc/nginx/nginx.conf"), WELL);
        self.same(&sandbox, "`suil explain --resource`", &of("user alice"), WELL);
        self.same(&sandbox, "`suil explain --resource`", &of("/etc/nginx/nginx.conf:3"), WELL);
        self.same(&sandbox, "`suil explain NODE --resource`", &of("/etc/motd")[..3], WELL);
        self.same(&sandbox, "`suil validate`", &["validate"], WELL);
        self.same(&sandbox, "`suil test`", &["test"], WELL);
        self.record(&sandbox, "`suil encrypt`", &["encrypt", "x"], WELL, false);
        let sealed = sandbox.run(&["encrypt", "x"]).stdout;
        self.same(&sandbox, "`suil decrypt`", &["decrypt", sealed.trim()], WELL);
        let secrets = "`suil secrets`, `suil secrets list`";
        self.same(&sandbox, secrets, &["secrets"], WELL);
        self.same(&sandbox, secrets, &["secrets", "list", "--nodes"], WELL);
        looked_up.write("data/nodes/a.yaml", "files: {files: {/a: {secret: !SECRET_FROM {store: s, key: k}}}}\n");
        self.same(&looked_up, secrets, &["secrets", "list", "--nodes"], WELL);
        self.same(&sandbox, "`suil rekey`", &["rekey", "--dry-run"], WELL);
        self.same(&sandbox, "`suil schema --write`", &["schema", "--write"], WELL);
        self.install();
        self.edit();
        self.same(&sandbox, "`suil man`", &["man", "pages"], WELL);
        self.differences();
        self.envelopes();
        self.surgery();
        self.stacks();
        self.graphs();
        self.server_keys();
        let made = Sandbox::new();
        self.record(&made, "`suil init`", &["init", "."], &[0, 1], false);
        self.record(&made, "`suil keygen`", &["keygen"], &[0], false);
        let ansible = Sandbox::with(&[
            ("hosts", "[web]\nn1 x='{{ y }}' a=1 b='{{ a + 1 }}'\n"),
            ("site.yml", "- {hosts: web, roles: [nginx]}\n"),
        ]);
        self.record(&ansible, "`suil init --from-ansible`", &["init", "--from-ansible", ".", "new"], &[0, 1], false);
        ansible.write("first.json", r#"{"web": ["n2", "n3"]}"#);
        ansible.write("next.json", r#"{"web": ["n4"], "no role": ["n2"]}"#);
        ansible.run_in("new", &[], &["nodes", "sync", "../first.json"]).expect(0);
        let sync = ["nodes", "sync", "next.json", "--workspace", "new", "--dry-run"];
        self.same(&ansible, "`suil nodes sync`", &sync, WELL);
        ansible.write("roles/nginx/tasks/main.yml", "- package: name=nginx\n");
        let with_roles = ["init", "--from-ansible", ".", "drafts", "--roles"];
        self.record(&ansible, "`suil init --from-ansible`", &with_roles, &[0, 1], false);
        let code = Sandbox::with(&[("envs/dev/main.tf", "terraform {\n  backend \"local\" {}\n}\n")]);
        self.record(&code, "`suil infra init`", &["infra", "init"], &[0, 1], false);
        // Mistakes of several kinds, all of which have a place.
        sandbox.write("data/nodes/web-01.example.com.yaml", "role: web\nhosts: {lines: [1.5, {}]}\nngnix: {}\n");
        sandbox.write("modules/hosts/tests/bad.yaml", "config: {lines: [a]}\nresources: []\n");
        self.same(&sandbox, "`suil validate`", &["validate"], ILL);
        self.same(&sandbox, "`suil test`", &["test"], ILL);
        self.same(&sandbox, "`suil nodes`", &["nodes", "--no-such-option"], &[64]);
    }

    /// Runs an editor that changes one secret, adds one and removes one.
    fn edit(&mut self) {
        let sandbox = Sandbox::copy("data-example");
        let sealed = |value| sandbox.run(&["encrypt", value]).stdout;
        sandbox.write("data/scratch.yaml", &format!("a: {}b: {}", sealed("1"), sealed("2")));
        let script = r#"sh -c 'sed -i "s/\"1/&1/; /^b/d" "$1"; echo "c$$: !SECRET \"3\"" >> "$1"' edit"#;
        let sandbox = sandbox.set("EDITOR", script);
        self.record(&sandbox, "`suil edit`", &["edit", "data/scratch.yaml"], WELL, false);
    }

    /// Commands for the secrets of layers.
    fn envelopes(&mut self) {
        let sandbox = Sandbox::new();
        sandbox.run(&["infra", "genkey", "--bits", "2048"]);
        let encrypt = ["infra", "encrypt", "--public-key-path", "public.pem", "x"];
        self.record(&sandbox, "`suil infra encrypt`", &encrypt, WELL, false);
        let sealed = sandbox.run(&encrypt).stdout;
        let decrypt = ["infra", "decrypt", "--private-key-path", "private.pem", sealed.trim()];
        self.same(&sandbox, "`suil infra decrypt`", &decrypt, WELL);
        sandbox.write("env.tfvars", &format!("a = \"{}\"\n", sealed.trim()));
        let sandbox = sandbox.set("STACKS_PRIVATE_KEY_PATH", "private.pem").set("STACKS_PUBLIC_KEY_PATH", "public.pem");
        self.same(&sandbox, "`suil infra rekey`", &["infra", "rekey"], WELL);
        sandbox.write("environments/harbor/env.tfvars", "town = [\n");
        sandbox.write("stacks/kiln/base/main.tf", "");
        sandbox.write("stacks/kiln/layers/harbor/l.tfvars", "");
        let render = ["infra", "render", "--all", "--init", "never"];
        self.same(&sandbox, "`suil infra render`", &render, ILL);
        sandbox.write("environments/harbor/env.tfvars", "");
        self.same(&sandbox, "`suil infra render`", &render, WELL);
        let once =
            ["infra", "genkey", "--bits", "2048", "--private-key-path", "new.pem", "--public-key-path", "new.pub"];
        self.record(&sandbox, "`suil infra genkey`", &once, &[0, 3], false);
    }

    /// Commands for the states of two layers. Each command runs twice, and its changes are undone in between.
    fn surgery(&mut self) {
        let sandbox = Sandbox::with(&[
            ("environments/harbor/env.tfvars", ""),
            (
                "stacks/kiln/base/main.tf",
                "terraform {\n  backend \"local\" {\n    path = \"{{ var.stacks_root }}/{{ var.stacks_layer }}.tfstate\"\n  }\n}\n\
                 resource \"terraform_data\" \"pot\" {}\n",
            ),
            ("stacks/kiln/layers/harbor/l.tfvars", ""),
            ("stacks/kiln/layers/harbor_blue/l.tfvars", ""),
            (
                "harbor.tfstate",
                r#"{"version": 4, "serial": 1, "lineage": "l", "outputs": {}, "resources": [{"mode": "managed",
                "type": "terraform_data", "name": "pot", "provider": "provider[\"terraform.io/builtin/terraform\"]",
                "instances": [{"schema_version": 0, "attributes": {"id": "1", "input": null, "output": null,
                "triggers_replace": null}, "sensitive_attributes": []}]}]}"#,
            ),
        ]);
        let path = std::env::var("PATH").unwrap_or_default();
        let sandbox = sandbox.set("PATH", &path).set("EDITOR", r#"sed -i 's/"id": "/&1/'"#);
        let layer = ["--layer", "stacks/kiln/layers/harbor"];
        let words = |words: &[&'static str]| [&["infra", "surgery"], words, &layer].concat();
        let section = "`suil infra surgery import`, `suil infra surgery remove`, `suil infra surgery rename`, \
             `suil infra surgery move`, `suil infra surgery edit`, `suil infra surgery undo`";
        self.same(&sandbox, "`suil infra surgery list`", &words(&["list"]), WELL);
        for args in [
            vec!["rename", "terraform_data.pot", "terraform_data.jug"],
            vec!["move", "terraform_data.pot", "stacks/kiln/layers/harbor_blue"],
            vec!["remove", "terraform_data.pot"],
        ] {
            let dry = words(&[&args[..], &["--dry-run"]].concat());
            self.same(&sandbox, section, &dry, WELL);
        }
        self.record(&sandbox, section, &words(&["edit", "--yes"]), WELL, false);
        self.record(&sandbox, section, &words(&["undo"]), WELL, false);
        sandbox.run(&words(&["remove", "terraform_data.pot"]));
        let ids = ["terraform_data.pot", "5"];
        self.same(&sandbox, section, &words(&[&["import"], &ids[..], &["--dry-run"]].concat()), WELL);
        sandbox.run(&words(&["undo"]));
        // The code of both layers has the resource, so the plan of the first would create it again.
        sandbox.run(&words(&["move", "terraform_data.pot", "stacks/kiln/layers/harbor_blue", "--no-plan"]));
        sandbox.run(&words(&["undo"]));
        self.record(
            &sandbox,
            section,
            &words(&["move", "terraform_data.pot", "stacks/kiln/layers/harbor_blue"]),
            ILL,
            false,
        );
        self.same(&sandbox, "`suil infra surgery undo --list`", &words(&["undo", "--list"]), WELL);
    }

    /// Runs over stacks, and their locks.
    fn stacks(&mut self) {
        let sandbox = Sandbox::new();
        crate::common::store_history::fill_store(
            &*suil_terraform::store::open(None, &sandbox.path()).expect("a store"),
        );
        self.same(&sandbox, "`suil infra runs`", &["infra", "runs"], WELL);
        self.same(&sandbox, "`suil infra runs show`", &["infra", "runs", "show", "-2"], WELL);
        self.same(
            &sandbox,
            "`suil infra runs show`",
            &["infra", "runs", "show", "-2", "--stack", "stacks/prod/db"],
            WELL,
        );
        self.same(&sandbox, "`suil infra runs prune`", &["infra", "runs", "prune", "--dry-run"], WELL);
        self.same(&sandbox, "`suil infra locks`", &["infra", "locks"], WELL);
        self.same(&sandbox, "`suil infra audit`", &["infra", "audit"], WELL);
        let unlock = ["infra", "unlock", "stacks/prod/vpc", "--reason", "it hangs", "--force-state"];
        self.record(&sandbox, "`suil infra unlock`", &unlock, &[0, 1], false);
    }

    /// A tree of stacks that uses every feature of a graph, and what a change of it affects.
    fn graphs(&mut self) {
        let state = |key: &str| {
            format!("terraform {{\n  backend \"s3\" {{\n    bucket = \"b\"\n    key = \"{key}\"\n  }}\n}}\n")
        };
        let reads = "data \"terraform_remote_state\" \"a\" {\n  backend = \"s3\"\n  config = { bucket = \"b\", key = \"a\" }\n}\n";
        let module = "module \"m\" {\n  source = \"../../modules/m\"\n}\nmodule \"g\" {\n  source = \"git::https://github.com/x/y?ref=v1\"\n}\n";
        let sandbox = Sandbox::with(&[
            (
                "stackorder.yaml",
                "version: 1\nvar_files: [../../shared/all.tfvars]\nbackend_config: [region=eu]\nenv: {TF_LOG: 'off'}\n\
                 apply: {allowed_teams: [ops]}\nmodules: {paths: ['modules/**']}\n",
            ),
            ("shared/all.tfvars", ""),
            ("stacks/a/main.tf", &state("a")),
            ("stacks/a/.stackorder.yaml", "depends_on: [x/y//stacks/far, stacks/a]\n"),
            ("stacks/b/main.tf", &[state("b").as_str(), reads, module].concat()),
            ("stacks/c/main.tf", &[state("c"), reads.replace("\"a\"", "\"gone\"")].concat()),
            ("stacks/c/.stackorder.yaml", "depends_on: [stacks/b]\n"),
            ("stacks/gone/main.tf", &state("gone")),
            ("stacks/gone/.stackorder.yaml", "depends_on: [stacks/a]\n"),
            ("stacks/dev/vpc/main.tf", &state("dev")),
            ("modules/m/main.tf", ""),
        ]);
        git(&sandbox.path(), &["init", "-q"]);
        git(&sandbox.path(), &["add", "."]);
        git(&sandbox.path(), &["commit", "-q", "-m", "before"]);
        std::fs::remove_dir_all(sandbox.path().join("stacks/gone")).expect("gone");
        sandbox.write("stacks/a/new.tf", "");
        sandbox.write("stacks/dev/vpc/new.tf", "");
        crate::common::store_history::fill_store(
            &*suil_terraform::store::open(None, &sandbox.path()).expect("a store"),
        );
        let named = ["--repo", "acme/infra"];
        let words = |words: &[&'static str]| [words, &named].concat();
        sandbox.run(&words(&["infra", "graph"]));
        self.same(&sandbox, "`suil infra graph`", &words(&["infra", "graph"]), WELL);
        let hosts = Sandbox::with(&[
            ("data/common.yaml", "hierarchy: [\"roles/{role}.yaml\", \"nodes/{node}.yaml\"]\n"),
            ("data/roles/web.yaml", "modules: []\n"),
            ("data/nodes/web-1.yaml", "role: web\n"),
            ("environments/prod/env.tfvars", ""),
            ("stacks/a/base/main.tf", "# {{ lookup('role') | join }}\n"),
            ("stacks/a/layers/prod/.keep", ""),
        ]);
        self.same(&hosts, "`suil infra graph`", &words(&["infra", "graph", "--nodes"]), WELL);
        self.record(&sandbox, "`suil infra affected`", &words(&["infra", "affected"]), &[2], false);
        self.same(
            &sandbox,
            "`suil infra affected`",
            &words(&["infra", "affected", "--stacks", "stacks/b,stacks/a"]),
            &[2],
        );
        self.same(&sandbox, "`suil infra why`", &words(&["infra", "why", "stacks/b"]), WELL);
        self.same(&sandbox, "`suil infra validate`", &words(&["infra", "validate"]), WELL);
        sandbox.write("paths", "stacks/a/x\nstacks/c/x\n");
        sandbox.write("stackorder.yaml", "version: 1\npropagate: {dependents: false}\n");
        let two = words(&["infra", "affected", "--changed-from", "paths"]);
        self.record(&sandbox, "`suil infra affected`", &two, &[2], false);
        sandbox.write("stackorder.yaml", "version: 1\n");
        sandbox.write("stacks/a/.stackorder.yaml", "depends_on: [stacks/c]\n");
        // An unused block would give way, and the cycle would be no error.
        sandbox.write("stacks/b/uses.tf", "locals {\n  a = data.terraform_remote_state.a.outputs\n}\n");
        self.record(&sandbox, "`suil infra affected`", &words(&["infra", "affected"]), ILL, false);
        self.same(&sandbox, "`suil infra validate`", &words(&["infra", "validate"]), ILL);
    }

    /// Commands that compare revisions of git.
    fn differences(&mut self) {
        let sandbox = Sandbox::copy("data-example");
        git(&sandbox.path(), &["init", "-q"]);
        git(&sandbox.path(), &["add", "."]);
        git(&sandbox.path(), &["commit", "-q", "-m", "before"]);
        sandbox.write(
            "data/nodes/web-01.example.com.yaml",
            "role: web\nmodules: !delete [nginx]\nssh: {allow_users: [bob]}\n",
        );
        sandbox
            .write("data/nodes/web-02.example.com.yaml", "role: web\nmotd: {contact: nobody}\naccounts: {users: 3}\n");
        sandbox.write(
            "modules/status/code/main.star",
            "def resources(config):\n    return [directory(config.folder, mode = \"0700\")]\n",
        );
        sandbox.write("modules/hosts/code/config.star", "Config = schema(\n");
        self.same(&sandbox, "`suil diff`", &["diff", "HEAD"], &[0, 1]);
        git(&sandbox.path(), &["checkout", "-q", "."]);
        sandbox
            .write("data/roles/demo.yaml", "modules: [status]\nstatus: {folder: /srv, title: x, token: !ENC[YWdl]}\n");
        sandbox.write(
            "modules/status/code/main.star",
            "def resources(config):\n    return [directory(config.folder, mode = \"0700\")]\n",
        );
        self.same(&sandbox, "`suil diff`", &["diff", "HEAD", "--role", "demo"], &[0, 1]);
        sandbox.write("data/modules/motd.yaml", "motd: {contact: somebody}\n");
        sandbox.write("data/os/redhat/9.yaml", "packages: {install: [tmux]}\n");
        self.same(&sandbox, "`suil diff`", &["diff", "HEAD", "--role", "db"], &[0, 1]);
        sandbox.write(
            "data/nodes/web-01.example.com.yaml",
            "role: web\nmodules: !delete [nginx]\nssh: {allow_users: [bob]}\n",
        );
        self.same(&sandbox, "`suil diff`", &["diff", "HEAD", "--role", "web"], &[0, 1]);
    }

    /// Commands that work on nodes. One node is a folder of this machine, and the other cannot be reached.
    fn runs(&mut self) {
        let sandbox = Sandbox::new();
        let aside = |name: &str| {
            let path = sandbox.path().join("..").join(name);
            fs::create_dir_all(&path).expect("a folder");
            fs::canonicalize(&path).expect("a folder").to_string_lossy().into_owned()
        };
        let (run, node, state) = (aside("run"), aside("node"), aside("state"));
        let sandbox = sandbox.set("XDG_RUNTIME_DIR", &run).set("XDG_STATE_HOME", &state).set("SUIL_ATTEMPT", "1");
        for (path, text) in WORKSPACE {
            sandbox.write(path, &text.replace('@', &node));
        }
        let here = ["--node", "here"];
        let both = ["--node", "*"];
        let plan = "`suil plan`, `suil apply --dry-run`, `suil undo --dry-run`";
        self.record(&sandbox, "`suil facts`", &[&["facts"], &both[..]].concat(), ILL, true);
        let of = |name: &str| format!("{node}/{name}");
        for name in ["shared", "one"] {
            let told = ["explain", "here", "--resource", &of(name)];
            self.same(&sandbox, "`suil explain --resource`", &told, WELL);
        }
        self.same(&sandbox, "`suil roles`", &["roles"], WELL);
        self.same(&sandbox, plan, &[&["plan"], &both[..]].concat(), ILL);
        self.same(&sandbox, plan, &[&["apply", "--dry-run"], &both[..]].concat(), ILL);
        self.record(&sandbox, plan, &[&["plan", "--out", "plan.saved"], &here[..]].concat(), WELL, false);
        // The run fails in the middle. A trigger is still pending, and the next run reports it.
        self.record(
            &sandbox,
            "`suil apply`, `suil undo`",
            &["apply", "--confirm", "--role", "demo", "--module", "demo"],
            ILL,
            false,
        );
        self.file(&sandbox, "`facts/NODE/MODULE.yaml`", "facts/here/demo.yaml");
        for file in ["plan.json", "events.jsonl", "summary.yaml", "run.yaml"] {
            self.file(&sandbox, &format!("`.runs/latest/{file}`"), &format!(".runs/latest/{file}"));
        }
        self.same(&sandbox, "`suil runs`", &["runs"], WELL);
        self.same(&sandbox, "`suil runs show`, `suil runs merge`", &["runs", "show"], WELL);
        self.same(&sandbox, plan, &[&["plan"], &here[..]].concat(), WELL);
        fs::write(format!("{node}/open"), "").expect("a file");
        self.record(&sandbox, "`suil apply`, `suil undo`", &[&["apply", "--confirm"], &here[..]].concat(), WELL, false);
        sandbox
            .write("data/nodes/here.yaml", "role: demo\ntwin: {address: 192.0.2.1}\ndemo: {text: b, mode: '0600'}\n");
        self.same(&sandbox, plan, &[&["plan", "--out", "plan.saved", "--force"], &here[..]].concat(), WELL);
        self.file(&sandbox, "`.runs/latest/plan.json`", ".runs/latest/plan.json");
        self.record(
            &sandbox,
            "`suil apply`, `suil undo`",
            &["apply", "--confirm", "--plan", "plan.saved"],
            &[0, 3],
            false,
        );
        for (section, file) in [
            ("`.runs/latest/plan.json`", "plan.json"),
            ("`.runs/latest/events.jsonl`", "events.jsonl"),
            ("`.runs/latest/summary.yaml`", "summary.yaml"),
            ("`.runs/latest/run.yaml`", "run.yaml"),
            ("`.runs/latest/lookups.yaml`", "lookups.yaml"),
            ("`.runs/latest/NODE/node.yaml`", "here/node.yaml"),
            ("`.runs/latest/NODE/MODULE.yaml`", "here/demo.yaml"),
        ] {
            self.file(&sandbox, section, &format!(".runs/latest/{file}"));
        }
        self.file(&sandbox, "`facts/NODE/suil.yaml`", "facts/here/suil.yaml");
        self.file(&sandbox, "`facts/NODE/MODULE.yaml`", "facts/here/demo.yaml");
        self.same(&sandbox, "`suil runs`", &["runs"], WELL);
        self.same(&sandbox, "`suil runs show`, `suil runs merge`", &["runs", "show"], WELL);
        let listed = |modules: &str| {
            let text = format!("role: demo\nmodules: !replace [{modules}]\ntwin: {{address: 192.0.2.1}}\n");
            sandbox.write("data/nodes/here.yaml", &text);
        };
        for (modules, nodes) in [("demo", "here"), ("demo, twin", "here"), ("twin, demo", "*"), ("twin", "*")] {
            listed(modules);
            let exits = if nodes == "*" { ILL } else { WELL };
            self.same(&sandbox, plan, &["plan", "--node", nodes], exits);
            self.same(&sandbox, "`suil runs diff`", &["runs", "diff", "-2", "latest"], WELL);
            self.same(&sandbox, "`suil runs diff`", &["runs", "diff", "latest", "-2"], WELL);
        }
        // The other module's resources are no longer in the data.
        self.file(&sandbox, "`.runs/latest/plan.json`", ".runs/latest/plan.json");
        listed("demo, twin");
        let shard = ["plan", "--where", "role=demo", "--exclude", "there", "--shard", "1/1", "--max-unreachable", "1"];
        self.same(&sandbox, plan, &shard, WELL);
        self.same(&sandbox, "`suil runs`", &["runs"], WELL);
        let record = fs::canonicalize(sandbox.path().join(".runs/latest")).expect("a record");
        for command in [&["runs", "show"][..], &["runs", "merge", &record.to_string_lossy()]] {
            self.record(&sandbox, "`suil runs show`, `suil runs merge`", command, WELL, false);
            self.file(&sandbox, "`.runs/latest/run.yaml`", ".runs/latest/run.yaml");
        }
        self.same(&sandbox, "`suil runs prune`", &["runs", "prune", "--keep", "1", "--dry-run"], WELL);
        self.record(&sandbox, "`suil run`", &["run", "--node", "*", "--", "echo", "hello"], ILL, false);
        self.record(&sandbox, "`suil unlock`", &["unlock", "*", "--dry-run"], ILL, true);
        self.record(&sandbox, "`suil hold`", &["hold", "*", "--reason", "hotfix", "--until", "1h"], ILL, false);
        self.record(&sandbox, "`suil status`", &["status"], ILL, true);
        self.record(&sandbox, "`suil hold`", &["hold", "*", "--lift"], ILL, true);
        self.record_undos(&sandbox, &node);
    }

    fn record_undos(&mut self, sandbox: &Sandbox, node: &str) {
        let (plan, apply) = ("`suil plan`, `suil apply --dry-run`, `suil undo --dry-run`", "`suil apply`, `suil undo`");
        let declare = |more: &str| {
            let resources = format!(
                "file('{node}/new', content = 'a'), command('c', run = 'true', unless = 'false'), \
                 file('{node}/htpasswd', content = 'anna:new\\n'), health_check('h', run = 'true'){more}"
            );
            sandbox
                .write("modules/last/code/main.star", &format!("def resources(config):\n    return [{resources}]\n"));
        };
        sandbox.write("modules/last/code/config.star", "Config = schema()\n");
        sandbox.write("data/nodes/here.yaml", "role: demo\nmodules: !replace [last]\ntwin: {nodes: !replace []}\n");
        declare(", command('d', run = 'false', unless = 'false')");
        self.record(sandbox, apply, &["apply", "--node", "here", "--confirm", "--undo-on-failure"], ILL, false);
        for file in ["events.jsonl", "summary.yaml"] {
            self.file(sandbox, &format!("`.runs/latest/{file}`"), &format!(".runs/latest/{file}"));
        }
        self.same(sandbox, "`suil runs show`, `suil runs merge`", &["runs", "show"], WELL);
        self.record(sandbox, apply, &["apply", "--node", "here", "--confirm"], ILL, false);
        // The undo below runs once for each format.
        for _ in 0..2 {
            fs::write(format!("{node}/htpasswd"), "anna:old\n").expect("a file");
            sandbox.run(&["apply", "--node", "here", "--confirm"]);
        }
        self.same(sandbox, plan, &["undo", "--node", "here", "--dry-run"], WELL);
        fs::write(format!("{node}/new"), "edited").expect("a file");
        self.same(sandbox, "`suil undo --list`", &["undo", "--list"], ILL);
        self.record(sandbox, apply, &["undo", "--node", "here", "--confirm", "--force"], WELL, false);
        self.file(sandbox, "`.runs/latest/plan.json`", ".runs/latest/plan.json");
        sandbox.write(
            "data/nodes/here.yaml",
            "role: demo\nmodules: !replace [last]\ntwin: {nodes: !replace []}\ndeployment: {undo: no}\n",
        );
        self.same(sandbox, plan, &["plan", "--node", "here"], WELL);
        self.file(sandbox, "`.runs/latest/plan.json`", ".runs/latest/plan.json");

        declare(", health_check('down', run = 'false')");
        self.same(sandbox, "`suil status`", &["status", "--node", "here", "--detailed-exitcode"], &[2]);
    }

    /// A node that waits for an output of another node's layer. A script stands for Terraform.
    fn layers(&mut self) {
        let sandbox = Sandbox::new();
        let tool = sandbox.path().join("tool").display().to_string();
        let sandbox = sandbox.set("STACKS_TERRAFORM_PATH", &tool);
        sandbox.write(
            "data/common.yaml",
            "deployment: {transport: local, sudo: false}\nhierarchy: [\"roles/{role}.yaml\", \"nodes/{node}.yaml\"]\n",
        );
        sandbox.write("data/roles/cloud.yaml", "modules: [infra]\ninfra: {layers: [net/prod]}\n");
        let reads = "!LOOKUP {from: facts, field: infra.net/prod.text}";
        sandbox.write("data/roles/demo.yaml", &format!("modules: [motd]\nmotd: {{own_lines: {reads}}}\n"));
        sandbox.write("data/nodes/cloud.yaml", "role: cloud\n");
        sandbox.write("data/nodes/here.yaml", "role: demo\n");
        sandbox.write("infra/environments/prod/env.tfvars", "");
        sandbox.write("infra/stacks/net/base/main.tf", "");
        sandbox.write("infra/stacks/net/layers/prod/layer.tfvars", "");
        let would = r#"{"format_version": "1.2", "applyable": true, "resource_changes": [{"address": "a.b", "change": {"actions": ["create"]}}],
            "output_changes": {"key": {"actions": ["create"], "before": null, "after_sensitive": true}}}"#;
        write_program(
            &sandbox.path().join("tool"),
            &format!("#!/bin/sh\ncase $2 in show) cat <<'END'\n{would}\nEND\nesac\n"),
        );
        self.same(
            &sandbox,
            "`suil plan`, `suil apply --dry-run`, `suil undo --dry-run`",
            &["plan", "--node", "*"],
            WELL,
        );
        self.file(&sandbox, "`.runs/latest/plan.json`", ".runs/latest/plan.json");
        self.file(&sandbox, "`facts/NODE/MODULE.yaml`", "facts/cloud/infra.yaml");
        commit(&sandbox);
        sandbox.write("infra/environments/prod/env.tfvars", "town = \"harbor\"\n");
        sandbox.write("facts/cloud/infra.yaml", "facts: {net/prod: {text: a}}\n");
        self.same(&sandbox, "`suil diff`", &["diff", "HEAD"], WELL);
        let tree = ["infra", "affected", "--repo-root", "infra", "--base", "HEAD"];
        self.record(&sandbox, "`suil infra affected`", &tree, &[2], false);
        sandbox.write("infra/stacks/net/base/main.tf", "{{ nothing }}");
        self.same(&sandbox, "`suil diff`", &["diff", "HEAD"], WELL);
    }

    /// Changes everything, and compares it with the revision before.
    fn impact(&mut self) {
        let sandbox = Sandbox::copy("data-example");
        commit(&sandbox);
        sandbox.write("data/roles/db.yaml", "modules: [base, hosts]\nsysctl: {parameters: {vm.swappiness: 5}}\n");
        sandbox.write("data/nodes/web-01.example.com.yaml", "role: web\nhosts: {address: 192.0.2.99}\n");
        sandbox.write("data/nodes/web-03.example.com.yaml", "role: web\nhosts: {address: 192.0.2.13}\n");
        fs::remove_file(sandbox.path().join("data/nodes/web-02.example.com.yaml")).expect("a file");
        sandbox.write("data/os/debian/13.yaml", "time: {client: chrony}\n");
        sandbox.write("modules/hosts/templates/more.j2", "");
        sandbox.write("modules/status/code/main.star", "def resources(config):\n    return [none]\n");
        self.same(&sandbox, "`suil diff`", &["diff", "HEAD"], WELL);
        self.same(&sandbox, "`suil diff`", &["diff", "HEAD", "HEAD", "--detailed-exitcode"], WELL);
        self.same(&sandbox, "`suil diff`", &["diff", "HEAD", "--role", "db", "--detailed-exitcode"], &[2]);
    }
}

/// Turns the sandbox into a repository, and commits everything in it.
pub fn commit(sandbox: &Sandbox) {
    git(&sandbox.path(), &["init", "--quiet"]);
    git(&sandbox.path(), &["add", "--all"]);
    git(&sandbox.path(), &["commit", "--quiet", "--message", "one"]);
}

/// `@` stands for the folder that is the node's disk.
const WORKSPACE: [(&str, &str); 9] = [
    (
        "data/common.yaml",
        "deployment: {transport: local, sudo: false}\nhierarchy: [\"roles/{role}.yaml\", \"nodes/{node}.yaml\"]\n\
         before_batch: echo $SUIL_BATCH\n",
    ),
    (
        "data/roles/demo.yaml",
        "modules: [demo, twin]\ntwin: {nodes: !LOOKUP {field: twin.address}}\n\
         before_batch: [echo, hello]\nafter_batch: \"test -e '@/open'\"\n",
    ),
    ("data/roles/late.yaml", "modules: [twin]\nafter: [demo]\n"),
    ("data/nodes/here.yaml", "role: demo\ntwin: {address: 192.0.2.1}\n"),
    ("data/nodes/there.yaml", "role: demo\ndeployment: {transport: exec, exec: [\"false\"]}\n"),
    (
        "modules/demo/code/config.star",
        "Config = schema(text = t.string(default = \"a\"), mode = t.mode(default = \"0644\"), only = t.string(default = \"a\"))\n",
    ),
    (
        "modules/demo/code/main.star",
        r#"
def resources(config):
    if config.only != "a":
        fail("it is a and nothing else")
    one = file("@/one", content = config.text, mode = config.mode, validate = "test -s %s")
    two = file("@/two", content = config.text)
    return [
        directory("@/shared"),
        one,
        command("react", run = "cat @/one @/two >@/log", triggered_by = [one, two]),
        two,
        command("hurdle", run = "test -e @/open", unless = "test -e @/open"),
        command("last", run = "echo last >>@/log", triggered_by = [two]),
    ]
"#,
    ),
    (
        "modules/twin/code/config.star",
        "Config = schema(address = t.string(optional = True), nodes = t.list(t.string()))\n",
    ),
    ("modules/twin/code/main.star", "def resources(config):\n    return [directory(\"@/shared\")]\n"),
];

//! Tests the same for layers: a secret in an envelope, one in an age marker, and every command that reads them.

use super::{ALL, PEM, QUOTED, SHORT, files, forms, sealed};
use crate::common::{
    files::write_program,
    git::git,
    node_sandbox::NodeSandbox,
    processes::CommandOutput,
    test_key::{IDENTITY, RECIPIENT},
};
use std::fs;
use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use std::process::Stdio;

const LAYER: &str = "stacks/kiln/layers/harbor";

/// Runs a command with `input` on stdin.
#[track_caller]
fn fed(sandbox: &NodeSandbox, args: &[&str], input: &str) -> CommandOutput {
    let mut child = sandbox.command(args).stdin(Stdio::piped()).spawn().expect("suil starts");
    child.stdin.take().expect("stdin").write_all(input.as_bytes()).expect("a value");
    CommandOutput::from(child.wait_with_output().expect("an end"))
}

/// Checks the output of a command, and every file of the tree that other users may read.
#[track_caller]
fn look(sandbox: &NodeSandbox, args: &[&str], ran: CommandOutput) -> CommandOutput {
    sealed(&format!("stdout of {args:?}"), ran.stdout.as_bytes());
    sealed(&format!("stderr of {args:?}"), ran.stderr.as_bytes());
    for path in files(&sandbox.path()) {
        let mode = fs::metadata(&path).expect("a file").permissions().mode() & 0o777;
        let inside = path.strip_prefix(sandbox.path()).expect("a file of the sandbox");
        if mode != 0o600 || !inside.components().any(|part| part.as_os_str() == "stacks.out") {
            sealed(
                &format!("{} of mode {mode:o} after {args:?}", path.display()),
                &fs::read(&path).unwrap_or_default(),
            );
        }
    }
    let left = files(&sandbox.path().join("../tmp"));
    assert!(left.is_empty(), "temporary files are left after {args:?}: {left:?}");
    ran
}

#[track_caller]
fn run(sandbox: &NodeSandbox, args: &[&str]) -> CommandOutput {
    look(sandbox, args, sandbox.suil(&[&["-vv"], args].concat()))
}

/// Creates a tree with the canaries. Its one commit has other envelopes than the working tree.
fn tree() -> NodeSandbox {
    let mut sandbox = NodeSandbox::new(&[]);
    sandbox.set("SUIL_AGE_KEY", IDENTITY);
    sandbox.set("SUIL_AGE_RECIPIENT", RECIPIENT);
    sandbox.set("STACKS_PRIVATE_KEY_PATH", "private.pem");
    sandbox.set("STACKS_PUBLIC_KEY_PATH", "public.pem");
    fs::create_dir(sandbox.path().join("../tmp")).expect("a folder");
    sandbox.set("TMPDIR", &sandbox.path().join("../tmp").display().to_string());
    sandbox.suil(&["infra", "genkey", "--bits", "2048"]).expect(0);
    let rsa = |plain: &str| fed(&sandbox, &["infra", "encrypt"], plain).expect(0).stdout.trim().to_owned();
    let age = |plain: &str| fed(&sandbox, &["encrypt", "--from-stdin"], plain).expect(0).stdout.trim().to_owned();
    let secrets = |salt: &str| {
        format!(
            "rsa = \"{}\"\nage = \"{}\"\ndeep = [{{ pem = \"{}\", short = \"{}\" }}]\nsalt = \"{salt}\"\n",
            rsa(QUOTED),
            age(QUOTED),
            rsa(PEM),
            rsa(SHORT)
        )
    };
    for environment in ["harbor", "meadow"] {
        sandbox.write(&format!("environments/{environment}/env.tfvars"), &format!("own = \"{}\"\n", rsa(PEM)));
    }
    sandbox.write(&format!("{LAYER}/s.tfvars"), &secrets("old"));
    sandbox.write("stacks/kiln/base/plain.tf", "# {{ var.salt }}\n");
    sandbox.write("stacks/kiln/base/show.tf", "# {{ var.rsa }} {{ var.deep }} {{ var.deep | tojson }}\n");
    sandbox
        .write("stacks/kiln/t.tfvars.jinja", "from = {{ jsonencode(var.deep) }}\nage2 = {{ jsonencode(var.age) }}\n");
    git(&sandbox.path(), &["init", "--quiet"]);
    git(&sandbox.path(), &["add", "environments", "stacks"]);
    git(&sandbox.path(), &["commit", "--quiet", "--message", "one"]);
    sandbox.write(&format!("{LAYER}/s.tfvars"), &secrets("new"));
    sandbox
}

#[test]
fn no_plaintext_of_a_layer_leaves() {
    let sandbox = tree();
    for form in ["text", "json", "yaml"] {
        for (args, status) in [
            (&["infra", "render", "--all", "--init", "never"][..], 0),
            (&["infra", "diff", "--all"], 1),
            (&["infra", "lint", "--all"], 0),
            (&["infra", "rekey", "--dry-run"], 0),
            (&["infra", "rekey"], 0),
            (&["infra", "diff", LAYER], 1),
        ] {
            run(&sandbox, &[args, &["--output", form]].concat()).expect(status);
        }
        for (_, secret) in ALL {
            let args = ["infra", "encrypt", "--output", form];
            look(&sandbox, &args, fed(&sandbox, &args, secret)).expect(0);
            // On stdout the user wants the plaintext, so only stderr is checked.
            let envelope = fed(&sandbox, &["infra", "encrypt"], secret).expect(0).stdout;
            let ran = fed(&sandbox, &["infra", "decrypt", "--output", form], &envelope).expect(0);
            sealed("stderr of decrypt", ran.stderr.as_bytes());
        }
    }
    let out = sandbox.path().join(LAYER).join("stacks.out");
    let holds = |name: &str| {
        let text = fs::read_to_string(out.join(name)).expect("a file");
        forms().iter().any(|form| text.contains(form))
    };
    assert!(holds("base_show.tf") && holds("zzz.auto.tfvars.json"), "the canaries are where Terraform needs them");
}

#[test]
fn no_error_of_a_template_tells_a_plaintext() {
    let sandbox = tree();
    let expressions = [
        "var.rsa.nope",
        "var[var.rsa]",
        "var.deep[0].pem.nope",
        "throw(var.rsa)",
        "throw(var.deep)",
        "file(var.rsa)",
        "jsondecode(var.rsa)",
        "jsondecode(var.deep[0].pem)",
        "variable(var.rsa, instance='x')",
        "variable('rsa', instance=var.rsa)",
        "output(var.rsa, stack=var.rsa)",
        "lookup(var.rsa)",
        "deepformat('{x}', {'y': var.rsa})",
        "deepformat(var.rsa ~ '{', var)",
        "var.rsa + 1",
        "var.rsa | join(var.rsa, var.rsa, var.rsa)",
        "var.rsa | round",
        "var.rsa % 1",
        "var.rsa % (1, 2)",
        "sha256(var.deep)",
        "var.rsa ~ nope",
        "{var.rsa: 1}[var.rsa][var.rsa]",
    ];
    for (at, expression) in expressions.iter().enumerate() {
        sandbox.write(&format!("stacks/kiln/base/bad{at:02}.tf"), &format!("x = \"{{{{ {expression} }}}}\"\n"));
    }
    let commands = [
        &["infra", "render", LAYER, "--init", "never"][..],
        &["infra", "render", LAYER, "--init", "never", "--output", "yaml"],
        &["infra", "diff", LAYER],
        &["infra", "lint", LAYER],
    ];
    for args in commands {
        let ran = run(&sandbox, args);
        let asks = |expression: &str| args[1] == "lint" && expression.starts_with("output");
        for (at, expression) in expressions.iter().enumerate().filter(|(_, expression)| !asks(expression)) {
            assert!(ran.stderr.contains(&format!("bad{at:02}.tf:1:")), "{expression}: {args:?}\n{}", ran.stderr);
        }
    }
    (0..expressions.len()).for_each(|at| sandbox.write(&format!("stacks/kiln/base/bad{at:02}.tf"), ""));
    // The template's result is not valid HCL, and the error is in the line of a secret.
    let texts = [
        "x = {{ var.rsa }}",
        "x = \"{{ var.deep[0].pem }}\"",
        "{{ var.rsa }} = 1",
        "x = [\"{{ var.rsa }}\" \"{{ var.age }}\"]",
    ];
    for (at, text) in texts.iter().enumerate() {
        sandbox.write(&format!("stacks/kiln/u{at}.tfvars.jinja"), &format!("{text}\n"));
    }
    for args in commands {
        let ran = run(&sandbox, args);
        for at in 0..texts.len() {
            assert!(ran.stderr.contains(&format!("u{at}.tfvars.jinja:1:")), "{args:?}\n{}", ran.stderr);
        }
    }
    // The same mistakes in code, which Terraform itself refuses. Only suil's message appears, not Terraform's.
    (0..texts.len()).for_each(|at| sandbox.write(&format!("stacks/kiln/u{at}.tfvars.jinja"), ""));
    sandbox.write("stacks/kiln/base/bad.tf", "x = {{ var.rsa }}\nvariable \"{{ var.deep[0].pem }}\" {\n");
    run(&sandbox, &["infra", "render", LAYER, "--init", "never"]).expect(0);
}

#[test]
fn no_program_is_told_a_plaintext() {
    let mut sandbox = tree();
    let script = "#!/bin/sh\ntr '\\0' '\\n' </proc/$PPID/cmdline >>@\nprintf '%s\\n' \"$@\" >>@\nenv >>@\n\
                  [ \"$2\" != output ] || echo '{}'\n";
    let log = sandbox.path().join("../node/log");
    let program = sandbox.node().join("terraform");
    write_program(&program, &script.replace('@', &log.display().to_string()));
    sandbox.set("STACKS_TERRAFORM_PATH", &program.display().to_string());
    run(&sandbox, &["infra", "render", "--all", "--init", "always"]).expect(0);
    sandbox.write(
        "stacks/ferry/base/main.tf",
        "terraform {\n  backend \"local\" {\n    path = \"{{ var.own | length }}\"\n  }\n}\n",
    );
    sandbox.write("stacks/ferry/layers/harbor/l.tfvars", "");
    sandbox.write("stacks/kiln/base/ask.tf", "# {{ output('x', stack='ferry') | default(var.rsa) }}\n");
    run(&sandbox, &["infra", "diff", LAYER]).expect(1);
    let told = fs::read(&log).expect("a log");
    assert!(String::from_utf8_lossy(&told).contains("init"), "the program was run");
    // The programs that suil starts must not get the secrets of suil's own environment.
    sealed("what a program was told", &told);
    assert!(!String::from_utf8_lossy(&told).contains(IDENTITY), "the key of the secrets");
}

//! Tests, as root on this machine, that the owner of a folder has put a symlink where suil keeps a file.

use crate::common::sandbox::Sandbox;
use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt, lchown, symlink};

const KIM: u32 = 65534;

#[test]
#[ignore = "needs root"]
fn a_symlink_of_a_user_is_named_and_not_followed() {
    for (resource, target, path, said) in [
        (
            r#"file("@/home/x", content = "x\n", owner = "nobody")"#,
            "etc/shadow",
            "home/x",
            "file `@/home/x`: the symlink @/home/x is not followed",
        ),
        (
            r#"directory("@/home/x", owner = "nobody")"#,
            "etc",
            "home/x",
            "directory `@/home/x`: the symlink @/home/x is not followed",
        ),
        (
            r#"directory("@/home/x/sub", ensure = "absent", purge = True)"#,
            "etc",
            "home/x",
            "directory `@/home/x/sub`: its state is unknown",
        ),
    ] {
        let sandbox = Sandbox::new();
        let root = sandbox.path().parent().expect("a folder").canonicalize().expect("a folder").join("node");
        let at = |path: &str| root.join(path);
        for folder in ["home", "etc/sub"] {
            fs::create_dir_all(at(folder)).expect("a folder");
        }
        lchown(at("home"), Some(KIM), Some(KIM)).expect("given");
        fs::write(at("etc/shadow"), "CANARY-of-root\n").expect("a file");
        fs::set_permissions(at("etc/shadow"), fs::Permissions::from_mode(0o600)).expect("a mode");
        symlink(at(target), at(path)).expect("a link");
        lchown(at(path), Some(KIM), Some(KIM)).expect("given");
        let name = |text: &str| text.replace('@', &root.display().to_string());
        sandbox.write(
            "data/common.yaml",
            "deployment: {transport: local, sudo: no}\nhierarchy: [\"roles/{role}.yaml\", \"nodes/{node}.yaml\"]\n",
        );
        sandbox.write("data/nodes/n1.yaml", "role: app\n");
        sandbox.write("data/roles/app.yaml", "modules: [app]\n");
        sandbox.write("modules/app/code/config.star", "Config = schema()\n");
        let main = format!("def resources(config):\n    return [{}]\n", name(resource));
        sandbox.write("modules/app/code/main.star", &main);
        let ran = sandbox.run(&["apply", "--node", "n1", "--confirm"]);
        let shown = format!("{}{}", ran.stdout, ran.stderr);
        let said = name(said).replace(&sandbox.path().parent().expect("a folder").display().to_string(), "[SANDBOX]");
        assert!(ran.status == 1 && shown.contains(&said), "{shown}");
        assert!(shown.contains("the user nobody can change it") && !shown.contains("CANARY"), "{shown}");
        let (file, folder) =
            (fs::metadata(at("etc/shadow")).expect("a file"), fs::metadata(at("etc")).expect("a folder"));
        assert_eq!((file.uid(), file.mode() & 0o777, folder.uid()), (0, 0o600, 0), "{shown}");
        assert!(at("etc/sub").exists(), "{shown}");
    }
}

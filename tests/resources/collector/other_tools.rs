//! Tests suil's use of OpenRC, zypper, pacman and dnf5 under every shell. The stand-ins answer as the real tools did when
//! they were tried: OpenRC 0.62, zypper 1.14, pacman 6.0.

use super::posix_shells::{Shell, shells};
use crate::common::files::write_program;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

fn run(shell: &Shell, tools: &Path, text: &str) -> (bool, String) {
    let output = shell.run(&format!("PATH={}:$PATH\n{text}\n", tools.display()), &[]);
    let said = [output.stdout, output.stderr].concat();
    (output.status.success(), String::from_utf8_lossy(&said).into_owned())
}

/// Creates the folders of a node with OpenRC: `app` is started and starts at boot, `idle` is neither.
fn openrc_root(status: &str) -> tempfile::TempDir {
    let root = tempfile::tempdir().expect("a folder");
    let at = |name: &str| root.path().join(name);
    for folder in ["etc/init.d", "etc/runlevels/default", "run/openrc/started", "run/openrc/failed"] {
        fs::create_dir_all(at(folder)).expect("a folder");
    }
    for name in ["app", "idle"] {
        write_program(&at("etc/init.d").join(name), "#!/sbin/openrc-run\nreload() {\n:\n}\n");
    }
    for folder in ["etc/runlevels/default", "run/openrc/started"] {
        symlink("/etc/init.d/app", at(folder).join("app")).expect("a link");
    }
    let answers = format!("case $2 in status) {status} ;; *) echo \"rc-service $*\" ;; esac");
    write_program(&at("rc-service"), &format!("#!/bin/sh\n{answers}\n"));
    write_program(&at("rc-update"), "#!/bin/sh\necho \"rc-update $*\"\n");
    root
}

const FACT: &str = "fact() { shift; echo \"$*\"; }\nfact_unknown() { echo \"unknown $2\"; }\n";

#[test]
fn openrc_answers_with_the_states_of_systemd() {
    for shell in shells() {
        for (status, state) in [
            ("exit 0", "active=active enabled=enabled"),
            ("exit 8", "active=activating enabled=enabled"),
            ("echo ' * status: crashed' >&2; exit 32", "active=failed enabled=enabled"),
            ("echo what; exit 77", "unknown `rc-service app status` ended with 77: what"),
        ] {
            let root = openrc_root(status);
            let text = format!(
                "openrc_root={0}\nopenrc_is_here() {{ :; }}\n{FACT}facts_service 1 app.service 2 idle.service 3 none.service",
                root.path().display()
            );
            let (_, found) = run(&shell, root.path(), &text);
            let lines: Vec<&str> = found.lines().collect();
            assert!(lines[0].contains(state), "{} {status}: {found}", shell.name);
            assert!(lines[1].contains("load=loaded active=inactive enabled=disabled"), "{}: {found}", shell.name);
            assert!(lines[2].contains("load=not-found"), "{}: {found}", shell.name);
        }
    }
}

#[test]
fn a_verb_of_systemctl_is_a_call_of_openrc() {
    for shell in shells() {
        for (status, call, want) in [
            ("exit 0", "reload-or-restart app.service", "rc-service app reload"),
            ("exit 0", "enable -- idle.service", "rc-update add idle default"),
            ("exit 0", "enable -- app.service", ""),
            ("exit 0", "disable -- app.service", "rc-update del app default"),
            ("exit 0", "start -- idle.service", "rc-service idle start"),
            // OpenRC would not start it again.
            ("exit 32", "start -- app.service", "rc-service app start"),
            ("exit 0", "try-restart -- idle.service", ""),
            ("exit 32", "show -p Type -p ActiveState -- app.service", "Type=simple\nActiveState=failed"),
            ("exit 0", "mask -- app.service", "OpenRC cannot mask a service"),
        ] {
            let root = openrc_root(status);
            let text = format!("openrc_root={}\nset -eu\nopenrc_systemctl {call}", root.path().display());
            let (_, found) = run(&shell, root.path(), &text);
            assert_eq!(found.trim_end(), want, "{} {call}", shell.name);
            let marked = root.path().join("run/openrc/options/app/suil_reloaded").exists();
            assert_eq!(marked, call.starts_with("reload"), "{} {call}", shell.name);
        }
    }
}

#[test]
fn what_zypper_would_remove_besides_is_refused() {
    let section = |name: &str, package: &str| {
        format!("<to-{name}>\n<solvable type=\"package\" name=\"{package}\" arch=\"noarch\">\n</to-{name}>\n")
    };
    let (app, lib) = (section("remove", "app"), section("remove", "lib"));
    for shell in shells() {
        for (call, planned, want) in [
            ("remove - lib", format!("{app}{lib}"), "refused: zypper would remove app\n"),
            ("remove removals lib", format!("{app}{lib}"), "done\n"),
            ("install - new", section("downgrade", "lib"), "refused: zypper would downgrade lib\n"),
            ("install - lib=1", section("downgrade", "lib"), "done\n"),
        ] {
            let tools = tempfile::tempdir().expect("a folder");
            fs::write(tools.path().join("plan"), planned).expect("a file");
            let answers = format!("case $* in *--dry-run*) cat {}/plan ;; esac", tools.path().display());
            write_program(&tools.path().join("zypper"), &format!("#!/bin/sh\n{answers}\n"));
            let text = format!("set -eu\nlock_wait() {{ :; }}\npackage_change zypper {call}\necho done");
            assert_eq!(run(&shell, tools.path(), &text).1, want, "{} {call}", shell.name);
        }
    }
}

#[test]
fn a_failed_script_of_a_package_is_an_error_although_pacman_reports_success() {
    for shell in shells() {
        for (said, done) in
            [("installing app...\nerror: command failed to execute correctly", false), ("installing app...", true)]
        {
            let tools = tempfile::tempdir().expect("a folder");
            fs::create_dir_all(tools.path().join("sync/core.db")).expect("a folder");
            write_program(&tools.path().join("pacman"), &format!("#!/bin/sh\necho '{said}'\n"));
            let text = format!("set -eu\npacman_state={}\npackage_change pacman install - app", tools.path().display());
            let (ended, found) = run(&shell, tools.path(), &text);
            assert_eq!(ended, done, "{}: {found}", shell.name);
            assert_eq!(found.contains("command failed"), !done, "{}: {found}", shell.name);
        }
    }
}

/// A folder of pacman's database has the name and the version, and another package can begin with the same name.
#[test]
fn a_package_of_pacman_is_found_by_its_whole_name() {
    for shell in shells() {
        let root = tempfile::tempdir().expect("a folder");
        for (folder, reason) in [("gcc-libs-14.1-1", "1"), ("gcc-1:14.2-1", "0")] {
            fs::create_dir_all(root.path().join(folder)).expect("a folder");
            fs::write(root.path().join(folder).join("desc"), format!("%REASON%\n{reason}\n")).expect("a file");
        }
        write_program(&root.path().join("pacman"), "#!/bin/sh\nexit 1\n");
        write_program(&root.path().join("pacman-conf"), "#!/bin/sh\necho 'linux*'; echo gcc-l*\n");
        let text =
            format!("pacman_folder={}\n{FACT}facts_package_pacman 1 gcc 2 gcc-libs 3 libs", root.path().display());
        let (_, found) = run(&shell, root.path(), &text);
        assert!(found.contains("lines=gcc\t1:14.2-1\n provided_by= there=yes held=no"), "{}: {found}", shell.name);
        assert!(found.contains("lines=gcc-libs\t14.1-1\n provided_by= there=dependency held=yes"), "{found}");
        assert!(found.contains("lines= provided_by= there=no held=no"), "{found}");
    }
}

/// dnf5 takes `--downloadonly` only after the command.
#[test]
fn new_packages_are_downloaded_before_others_go() {
    for shell in shells() {
        let tools = tempfile::tempdir().expect("a folder");
        let log = tools.path().join("log");
        write_program(&tools.path().join("dnf"), &format!("#!/bin/sh\necho \"$*\" >>{}\n", log.display()));
        write_program(&tools.path().join("rpm"), "#!/bin/sh\n");
        // A version with a star is not a file pattern.
        fs::write(tools.path().join("new-1.5"), "").expect("a file");
        let text = "set -eu\ndnf_wait() { :; }\npackage_together dnf remove - old -- install - 'new=1.*'";
        let text = format!("cd '{}'\n{text}", tools.path().display());
        assert!(run(&shell, tools.path(), &text).0, "{}", shell.name);
        let calls = fs::read_to_string(log).expect("calls");
        let commands: Vec<Option<&str>> =
            calls.lines().map(|call| call.split(' ').find(|word| !word.starts_with('-'))).collect();
        assert_eq!(commands, [Some("install"), Some("remove"), Some("install")], "{}: {calls}", shell.name);
        assert!(calls.starts_with("-q -y install --"), "{calls}");
        assert_eq!(calls.matches("-- new-1.*\n").count(), 2, "{calls}");
    }
}

#[test]
fn each_tool_gets_a_named_source_in_its_own_words() {
    for shell in shells() {
        for (tool, want) in [
            ("dnf", "-q -y install --setopt=install_weak_deps=False --enablerepo=extra -- app-2-1 /root/tool.rpm"),
            (
                "zypper",
                "--non-interactive install --allow-unsigned-rpm --no-recommends --oldpackage --auto-agree-with-licenses \
                 -- extra:app /root/tool.rpm",
            ),
        ] {
            let tools = tempfile::tempdir().expect("a folder");
            let log = tools.path().join("log");
            let answers = format!("case $* in *repoquery*) echo app-2-1 ;; *) echo \"$*\" >>{} ;; esac", log.display());
            write_program(&tools.path().join(tool), &format!("#!/bin/sh\n{answers}\n"));
            let text = format!(
                "set -eu\ndnf_wait() {{ :; }}\nlock_wait() {{ :; }}\n\
                 package_change {tool} install no-recommends app@extra tool@/root/tool.rpm"
            );
            let (ended, found) = run(&shell, tools.path(), &text);
            assert!(ended, "{} {tool}: {found}", shell.name);
            let calls = fs::read_to_string(log).expect("calls");
            assert_eq!(calls.lines().last(), Some(want), "{}: {calls}", shell.name);
        }
    }
}

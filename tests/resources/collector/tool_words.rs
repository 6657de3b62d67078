//! Tests suil's use of package tools, the kernel and account files under every shell. Stand-ins answer as the real
//! tools do.

use super::posix_shells::{Shell, shells};
use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};

fn run(shell: &Shell, text: &str) -> (bool, String) {
    let output = shell.run(&format!("set -eu\n{text}\n"), &[]);
    let said = [output.stdout, output.stderr].concat();
    (output.status.success(), String::from_utf8_lossy(&said).into_owned())
}

/// apt lists a removal in a simulation as `Remv`, or as `Purg` if it also removes the configuration.
#[test]
fn what_apt_would_remove_besides_is_refused_whatever_it_calls_it() {
    // These are programs, because not every shell accepts a function with such a name.
    let programs = "PATH=$(mktemp -d):$PATH; d=${PATH%%:*}; trap 'rm -r \"$d\"' EXIT\n\
                    for t in apt-mark dpkg-query; do printf '#!/bin/sh\\n' >\"$d/$t\"; chmod 755 \"$d/$t\"; done\n";
    for shell in shells() {
        for (verb, simulated, said) in [
            ("purge", "Purg liberror-perl [0.17]\nPurg git [1:2.39]", "refused: apt would remove git"),
            ("remove", "Remv liberror-perl [0.17]\nRemv git [1:2.39]", "refused: apt would remove git"),
            ("install", "Inst liberror-perl (0.17 Debian)\nRemv git [1:2.39]", "refused: apt would remove git"),
            ("install", "Drop git [1:2.39]", "refused: apt would do `Drop git [1:2.39]`"),
            ("purge", "Reading package lists...\nPurg liberror-perl [0.17]", "done"),
            ("install", "Inst liberror-perl (0.17 Debian)\nConf liberror-perl (0.17 Debian)", "done"),
        ] {
            let text = format!(
                "{programs}apt_wait() {{ :; }}\napt_lists_stale() {{ return 1; }}\n\
                 apt_get() {{\ncase \"$*:{simulated}\" in -s*) printf '%s\\n' '{simulated}' ;;\n\
                 *--no-remove*:*Remv* | *--no-remove*:*Drop*) return 100 ;; esac; }}\n\
                 package_change apt {verb} - liberror-perl && echo done"
            );
            let (_, found) = run(&shell, &text);
            assert!(found.trim_end().ends_with(said), "{} {verb} {simulated}: {found}", shell.name);
        }
    }
}

#[test]
fn a_package_that_apt_added_goes_with_the_only_ones_that_want_it() {
    for shell in shells() {
        for (mark, requiring, wanting, said) in [
            ("plugin", "", "  server", "plugin goes too: apt had added it for a package that is removed\ndone"),
            ("plugin", "  server", "  server", "refused: apt would remove plugin"),
            ("plugin", "", "  server\n |other", "refused: apt would remove plugin"),
            ("plugin", "", "", "refused: apt would remove plugin"),
            ("", "", "  server", "refused: apt would remove plugin"),
        ] {
            let text = format!(
                "PATH=$(mktemp -d):$PATH; d=${{PATH%%:*}}; trap 'rm -r \"$d\"' EXIT\n\
                 printf '#!/bin/sh\necho {mark}' >\"$d/apt-mark\"\n\
                 printf '#!/bin/sh\necho \"plugin\nReverse Depends:\"\n\
                 case $* in *--no-recommends*) echo \"{requiring}\" ;; *) echo \"{wanting}\" ;; esac' >\"$d/apt-cache\"; chmod 755 \"$d\"/*\n\
                 apt_wait() {{ :; }}; apt_get() {{ printf 'Remv plugin [1]\nRemv server [1]\n'; }}\n\
                 package_change apt remove - server && echo done"
            );
            let (_, found) = run(&shell, &text);
            assert!(found.trim_end().ends_with(said), "{} {mark} {wanting}: {found}", shell.name);
        }
    }
}

/// apt itself refuses to remove and to downgrade, before it prints how much disk space it needs.
#[test]
fn apt_simulates_only_what_it_refuses_to_install() {
    let install = "--no-remove install -- a\n";
    let simulated = "-s --allow-downgrades install -- a\n--allow-downgrades install -- a\n";
    let begun = "After this operation, 9 kB of additional disk space will be used.";
    let cases = [
        ("install - a", String::new(), format!("{install}done\n")),
        ("remove - a", String::new(), simulated.replace("install", "remove") + "done\n"),
        (
            "install - a",
            "E: Packages were downgraded and -y was used without --allow-downgrades.".to_owned(),
            format!("{install}{simulated}done\n"),
        ),
        // It must not run again after it has changed something.
        ("install - a", format!("{begun}\nE: dpkg failed"), format!("{install}failed\n{begun}\nE: dpkg failed\n")),
        (
            "install - a",
            format!("{begun}\nE: Failed to fetch a.deb"),
            format!("{install}new lists\n{install}failed\n{begun}\nE: Failed to fetch a.deb\n"),
        ),
    ];
    for shell in shells() {
        for (call, refusal, said) in &cases {
            // dash keeps only one copy of stdout for the whole script.
            let text = format!(
                "exec 3>&1\napt_wait() {{ :; }}\napt_lists_stale() {{ return 1; }}\napt_lists() {{ echo new lists; }}\n\
                 apt_get() {{\necho \"$*\" >&3\ncase \"$*:{refusal}\" in *--no-remove*:?*) echo '{refusal}'; return 100 ;; esac; }}\n\
                 if (set -e; package_change apt {call}); then echo done; else echo failed; fi"
            );
            assert_eq!(run(&shell, &text), (true, said.clone()), "{} {call}: {refusal}", shell.name);
        }
    }
}

#[test]
fn a_service_starts_before_it_is_enabled_if_systemd_knows_all_about_it() {
    let known = "Type=simple LoadState=loaded UnitFileState=disabled NeedDaemonReload=no";
    for shell in shells() {
        for (state, start, calls) in [
            (known.to_owned(), "true", "start\nenable\n"),
            (known.to_owned(), "false", "start\nfailed\n"),
            (known.replace("simple", "oneshot"), "true", "enable\nstart\n"),
            (known.replace("=loaded", "=not-found"), "true", "enable\nstart\n"),
            (known.replace("=no", "=yes"), "true", "enable\nstart\n"),
            // It has no [Install] section.
            (known.replace("disabled", "static"), "true", "enable\nstart\n"),
        ] {
            let text = format!(
                "exec 3>&1\nservice_clock() {{ :; }}\nservice_words() {{ :; }}\nsleep() {{ :; }}\n\
                 systemctl() {{\ncase $1 in show) printf '%s\\n' {state} ;; is-enabled) echo enabled ;;\n\
                 enable) echo enable >&3 ;; start) echo start >&3; {start} ;; esac; }}\n\
                 (service_change app.service enable start) 2>/dev/null || echo failed"
            );
            assert_eq!(run(&shell, &text), (true, calls.to_owned()), "{} {state}", shell.name);
        }
    }
}

/// Stand-ins for the tools that list packages: the versions change when `after` exists.
fn updates(shell: &Shell, tool: &str, upgrade: &str) -> (bool, String) {
    let text = format!(
        "d=$(mktemp -d); trap 'rm -r \"$d\"' EXIT\n\
         lock_wait() {{ :; }}; zypper_is_here() {{ [ {tool} = zypper ]; }}\n\
         facts_package_tool() {{ case {tool} in dnf | zypper) echo rpm ;; *) echo {tool} ;; esac; }}\n\
         list_versions() {{\n\
         if [ -e \"$d/after\" ]; then printf '%s\\n' 'linux 5' 'linux 6' 'ssl 1.1' 'new 2'\n\
         else printf '%s\\n' 'linux 5' 'ssl 1.0' 'old 1'; fi\n}}\n\
         {upgrade}\npackage_updates"
    );
    run(shell, &text)
}

#[test]
fn updates_are_listed_with_both_versions_also_if_the_tool_failed() {
    let changed = "linux 6 (new)\nnew 2 (new)\nold 1 (removed)\nssl 1.0 → 1.1\n";
    for shell in shells() {
        let well = updates(&shell, "pacman", "pacman_upgrade() { touch \"$d/after\"; echo kept; }");
        assert_eq!(well, (true, format!("{changed}kept\n")), "{}", shell.name);
        let ill = updates(&shell, "pacman", "pacman_upgrade() { touch \"$d/after\"; refuse broken; }");
        assert_eq!(ill, (false, format!("{changed}broken\n")), "{}", shell.name);
        let none = updates(&shell, "pacman", "pacman_upgrade() { :; }");
        assert_eq!(none, (true, "nothing to update\n".to_owned()), "{}", shell.name);
    }
}

/// Each tool gets new package lists before it looks for updates, and a failure of the lists is an error.
#[test]
fn every_tool_updates_from_new_lists() {
    for shell in shells() {
        for (tool, upgrade, said) in [
            (
                "apt",
                "dpkg() { :; }; touch() { :; }\napt_get() { case $1 in upgrade) echo 'The following packages have been kept back:'; \
                 echo '  linux-image'; echo '0 upgraded' ;; esac; echo \"$*\" >&3; }",
                "update -o APT::Update::Error-Mode=any\nupgrade --with-new-pkgs\nnothing to update\nkept back: linux-image\n",
            ),
            (
                "apt",
                "dpkg() { :; }\napt_get() { echo 'E: no route'; return 100; }",
                "E: no route\nnothing was updated, because the package lists could not be fetched\n",
            ),
            ("dnf", "dnf() { echo \"$*\" >&3; }", "-q clean expire-cache\n-q -y upgrade\nnothing to update\n"),
            (
                "dnf",
                "dnf() { echo 'Error in POSTIN scriptlet in rpm package x'; }",
                "Error in POSTIN scriptlet in rpm package x\n",
            ),
            (
                "zypper",
                "zypper_release=/dev/null\nzypper() { echo \"$*\" >&3; case $2 in refresh) ;; *) return 103 ;; esac; }",
                "--non-interactive refresh\n--non-interactive update --auto-agree-with-licenses\n\
                 --non-interactive update --auto-agree-with-licenses\nnothing to update\n",
            ),
            ("zypper", "zypper() { echo 'no route'; return 106; }", "no route\n"),
            (
                "apk",
                "apk() { shift; echo \"$*\" >&3; }",
                "120 --repositories-file /etc/apk/repositories update\n--wait 120 upgrade\nnothing to update\n",
            ),
            (
                "pacman",
                "pacman_state=/nowhere\npacman() { echo \"$*\" >&3; }",
                "--noconfirm --noprogressbar -Syu\nnothing to update\n",
            ),
        ] {
            // dash keeps only one copy of stdout for the whole script.
            let (is_done, found) = updates(&shell, tool, &format!("exec 3>&1\n{upgrade}"));
            assert_eq!((is_done, found.as_str()), (said.contains("nothing to update"), said), "{} {tool}", shell.name);
        }
    }
}

#[test]
fn apk_gets_a_name_for_the_latest_version_and_a_tilde_for_a_star() {
    for shell in shells() {
        for (call, want) in [
            ("latest - nginx", "add -u -- nginx"),
            ("install - nginx=1.26*", "add -- nginx~1.26"),
            ("install - nginx=1.26.* curl", "add -- nginx~1.26 curl"),
            ("install - nginx=1.26.2-r0", "add -- nginx=1.26.2-r0"),
        ] {
            let text = format!("lock_wait() {{ :; }}\napk() {{ shift 3; echo \"$*\"; }}\npackage_change apk {call}");
            let (_, found) = run(&shell, &text);
            assert!(found.ends_with(&format!("{want}\n")), "{} {call}: {found}", shell.name);
        }
    }
}

/// Tests accounts without useradd: a backslash stays a backslash, and other users can never read new password hashes.
#[test]
fn a_rewritten_file_has_the_text_as_given_its_mode_from_the_start_and_follows_a_symlink() {
    for shell in shells() {
        let root = tempfile::tempdir().expect("a folder");
        let at = |name: &str| root.path().join(name);
        fs::write(at("passwd"), "old:x:1000:1000::/home/old:/bin/sh\nx:x:1:1::/:/bin/sh\n").expect("a file");
        fs::set_permissions(at("passwd"), fs::Permissions::from_mode(0o640)).expect("a mode");
        symlink("passwd", at("led")).expect("a link");
        let text = format!(
            "cd {}\nrewrite() {{ shift; \"$@\"; }}\ncolon_set \"$PWD/passwd\" old 5 'CORP\\new one'",
            root.path().display()
        );
        let want = "old:x:1000:1000:CORP\\new one:/home/old:/bin/sh\nx:x:1:1::/:/bin/sh\n";
        assert_eq!(run(&shell, &text), (true, want.to_owned()), "{}", shell.name);
        let path = at("led").display().to_string();
        let text =
            format!("mode() {{ stat -c %a '{}'*.suil-new; echo new; }}\nrewrite '{path}' mode", at("passwd").display());
        assert_eq!(run(&shell, &text), (true, String::new()), "{}", shell.name);
        assert_eq!(fs::read_to_string(at("passwd")).expect("text"), "600\nnew\n", "{}", shell.name);
        assert_eq!(fs::metadata(at("led")).expect("a file").permissions().mode() & 0o777, 0o640, "{}", shell.name);
        assert!(fs::symlink_metadata(at("led")).expect("a link").is_symlink());
        // If the command fails, the file stays unchanged, and no other file stays beside it.
        let (done, said) = run(&shell, &format!("rewrite '{path}' false"));
        assert!(!done && said.contains("passwd was not changed: false failed"), "{}: {said}", shell.name);
        assert_eq!(fs::read_to_string(at("passwd")).expect("text"), "600\nnew\n", "{}", shell.name);
        assert_eq!(fs::read_dir(root.path()).expect("a folder").count(), 2, "{}", shell.name);
    }
}

/// /sys/module does not list every module that is built into the kernel.
#[test]
fn a_module_that_is_built_into_the_kernel_is_there() {
    for shell in shells() {
        let root = tempfile::tempdir().expect("a folder");
        fs::write(root.path().join("modules.builtin"), "kernel/drivers/net/tun-tap.ko\n").expect("a file");
        let text = format!(
            "kernel_builtin='{}/modules.builtin'\nfor m in tun_tap tun-tap tun; do if kernel_has $m; then echo yes; else echo no; fi; done",
            root.path().display()
        );
        assert_eq!(run(&shell, &text), (true, "yes\nyes\nno\n".to_owned()), "{}", shell.name);
    }
}

/// A failure whose address is not asked again would be dropped from the verdict.
#[test]
fn a_repeated_health_check_asks_an_address_with_a_masked_secret() {
    for shell in shells() {
        for (repeated, is_asked) in [("http://a/‹secret 0123›/", true), ("http://a/token/", true), ("http://b/", false)]
        {
            let script = format!("health_only='{repeated}'\nhealth_asks http://a/token/");
            assert_eq!(run(&shell, &script), (is_asked, String::new()), "{}: {repeated}", shell.name);
        }
    }
}

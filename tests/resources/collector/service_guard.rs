//! Tests that suil keeps the old files of a service during a run, and restores them if the service fails.

use super::posix_shells::{Shell, shells};
use std::fs;
use std::path::Path;

/// Runs `text` as an operation would, with a `systemctl` that records how it is called; `$R` is the folder of the test.
fn guarded(shell: &Shell, root: &Path, text: &str) -> (String, String) {
    let code = |name: &str| {
        fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("collector").join(name)).expect("code")
    };
    let folder = root.join("private");
    fs::create_dir_all(&folder).expect("a folder");
    let head = format!("R='{}' suil_folder='{}' suil_armed=\n", root.display(), folder.display());
    let systemctl = r#"
systemctl() {
    case $1 in
        is-active) return "${down:-0}" ;;
        is-enabled) echo enabled ;;
        show)
            active=ActiveState=active
            [ -z "${down:-}" ] || active=ActiveState=inactive
            printf '%s\n' "NRestarts=${restarts:-0}" "UnitFileState=${enabled:-enabled}" ${state:-$active}
            ;;
        *) echo "systemctl $*" >&7 ;;
    esac
}
service_clock() { echo @0; }
service_journal() { echo 'cannot bind port'; }
sleep() { :; }
suil_answer() { echo "$1" ${2#unit=}; }
need() { case $1 in systemctl | nginx) ;; *) return 1 ;; esac; }
exec 7>&1
journal_open web-1
journal_step=1
set -eu
"#;
    let functions = ["services/service.sh", "guards/access.sh", "guards/service.sh"].map(code).concat();
    let program = format!("{head}{functions}{systemctl}{text}\n");
    let output = shell.run(&program, &[]);
    (String::from_utf8(output.stdout).expect("text"), String::from_utf8(output.stderr).expect("text"))
}

#[test]
fn changes_are_taken_back_from_the_last_to_the_first() {
    for shell in shells() {
        let root = tempfile::tempdir().expect("a folder");
        let at = |name: &str| root.path().join(name);
        fs::write(at("it's"), "one\n").expect("a file");
        fs::write(at("behind"), "one\n").expect("a file");
        std::os::unix::fs::symlink("behind", at("link")).expect("a link");
        let text = r#"
journal_step=1; keep_for_undo "$R/it's"; echo two >"$R/it's"
journal_step=2; keep_for_undo "$R/it's"; echo three >"$R/it's"
journal_step=3; keep_for_undo "$R/link"; echo two >"$R/behind"
journal_step=4; keep_for_undo "$R/new"; echo two >"$R/new"
suil_take_back 2; cat "$R/it's"
suil_take_back 4 3 2 1; cat "$R/it's" "$R/behind"; ls "$R""#;
        let want = "restored\ntwo\nrestored\none\none\nbehind\nit's\nlink\nprivate\n".to_owned();
        assert_eq!(guarded(&shell, root.path(), text), (want, String::new()), "{}", shell.name);
        assert_eq!(fs::read_link(at("link")).expect("a link"), Path::new("behind"), "{}", shell.name);
    }
}

#[test]
fn a_file_that_was_not_kept_is_named_and_the_others_come_back() {
    for shell in shells() {
        let root = tempfile::tempdir().expect("a folder");
        let large = fs::File::create(root.path().join("large")).expect("a file");
        large.set_len(10 * 1024 * 1024 + 1).expect("its size");
        let text = r#"
echo one >"$R/a"
keep_for_undo "$R/a"; echo two >"$R/a"
journal_step=2; keep_for_undo "$R/large"
suil_take_back 2 1 || echo "$?"; cat "$R/a""#;
        let (out, said) = guarded(&shell, root.path(), text);
        assert_eq!(out, "1\none\n", "{}", shell.name);
        assert!(said.contains("/large was not restored: it was larger than 10 MiB\n"), "{}: {said}", shell.name);
    }
}

#[test]
fn a_service_is_told_again_only_if_it_was_told_before() {
    let check = "journal_save_unit nginx.service\nsuil_check_service nginx.service && suil_service_told nginx.service reload || echo refused\n";
    for shell in shells() {
        let run = |nginx: &str| {
            let root = tempfile::tempdir().expect("a folder");
            guarded(&shell, root.path(), &format!("nginx() {{ {nginx}; }}\n{check}suil_take_back 1"))
        };
        let (out, said) = run("echo 'no such directive'; return 1");
        assert_eq!(out, "refused\nrestored\n", "{}", shell.name);
        assert_eq!(said, "`nginx -t` refuses the configuration:\nno such directive\n", "{}", shell.name);
        let (out, said) = run("echo 'all is well'");
        assert!(out.ends_with("systemctl reload-or-restart -- nginx.service\nrestored\ntold nginx.service\n"), "{out}");
        assert_eq!(said, "", "{}", shell.name);
        let root = tempfile::tempdir().expect("a folder");
        let text = "journal_save_unit app.service\nsuil_service_told app.service restart\nsuil_take_back 1";
        let (out, _) = guarded(&shell, root.path(), text);
        assert!(out.ends_with("systemctl restart -- app.service\nrestored\ntold app.service\n"), "{out}");
        let (out, said) = guarded(
            &shell,
            root.path(),
            &format!(
                "{text} || echo failed",
                text = text.replace("suil_take_back", "state=ActiveState=failed\nsuil_take_back")
            ),
        );
        assert!(out.ends_with("failed\n"), "{out}");
        assert!(said.ends_with("app.service also fails with its previous configuration\n"), "{said}");
    }
}

#[test]
fn a_service_that_does_not_run_is_not_judged_by_default_and_a_new_one_is_stopped_and_disabled() {
    for shell in shells() {
        let root = tempfile::tempdir().expect("a folder");
        let text = "down=3 enabled=disabled\nnginx() { return 1; }\njournal_save_unit nginx.service\n\
                    suil_check_service nginx.service\nsuil_service_told nginx.service restart\nenabled=enabled\nsuil_take_back 1";
        let want = "systemctl stop -- nginx.service\nsystemctl reset-failed -- nginx.service\nsystemctl disable -- nginx.service\nstopped nginx.service\nrestored\n";
        assert_eq!(guarded(&shell, root.path(), text), (want.to_owned(), String::new()), "{}", shell.name);
    }
}

#[test]
fn a_service_that_ends_or_starts_anew_by_itself_has_failed() {
    let cases = [
        ("state=ActiveState=active", ""),
        ("state='Type=oneshot ActiveState=inactive'", ""),
        ("state='Type=simple ActiveState=inactive'", "has stopped again, without an error"),
        ("state='Type=oneshot ActiveState=failed'", "has stopped again. Its last log lines"),
        ("state='ActiveState=activating SubState=auto-restart'", "has stopped again. Its last log lines"),
        ("restarts=5", "has stopped again, and systemd restarted it"),
        // Skipping a unit loses nothing, unless the unit ran before.
        (
            "down=0 skipped='was skipped because of an unmet condition' state=ActiveState=inactive",
            "because of an unmet condition",
        ),
        ("suil_was_up=no skipped='was skipped' state=ActiveState=inactive", ""),
    ];
    for shell in shells() {
        for (after, why) in cases {
            let root = tempfile::tempdir().expect("a folder");
            let text = format!(
                "service_condition() {{ [ -n \"${{skipped:-}}\" ] && echo \"$skipped\"; }}\n\
                 restarts=4\nsuil_service_told app.service reload\n{after}\nset +e\n(\nset -e\nsuil_stays_up\necho up\n)"
            );
            let (out, said) = guarded(&shell, root.path(), &text);
            assert_eq!(out == "up\n", why.is_empty(), "{}: {after}: {said}", shell.name);
            assert!(said.contains(why), "{}: {after}: {said}", shell.name);
            assert_eq!(said.is_empty(), why.is_empty(), "{}: {after}: {said}", shell.name);
            assert_eq!(said.ends_with("cannot bind port\n"), why.contains("stopped again"), "{}: {said}", shell.name);
        }
    }
}

/// On a busy node, the first look after a start can come after the service has ended.
#[test]
fn a_service_that_ends_gets_the_same_message_at_the_first_look_and_in_the_watch() {
    let want = "app.service was started and has stopped again. Its last log lines:\ncannot bind port\n";
    for shell in shells() {
        for state in ["ActiveState=failed", "'ActiveState=activating SubState=auto-restart'"] {
            for look in ["service_change app.service start", "suil_stays_up"] {
                let root = tempfile::tempdir().expect("a folder");
                let text = format!("down=3\nsuil_service_told app.service restart\nstate={state}\n{look}\necho up");
                let (out, said) = guarded(&shell, root.path(), &text);
                assert_eq!((out.contains("up\n"), said.as_str()), (false, want), "{}: {state}: {look}", shell.name);
            }
        }
    }
}

#[test]
fn the_time_since_the_start_counts() {
    for shell in shells() {
        let count_sleeps = |started: &str| {
            let root = tempfile::tempdir().expect("a folder");
            let text = format!(
                "sleep() {{ echo slept; }}\nsuil_service_told app.service restart\nread -r now _ </proc/uptime\n\
                 {started}\nsuil_stays_up"
            );
            let (out, said) = guarded(&shell, root.path(), &text);
            assert_eq!(said, "", "{}", shell.name);
            out.lines().count()
        };
        assert_eq!(count_sleeps(""), 4, "{}", shell.name);
        let earlier = count_sleeps("echo \"$((${now%.*} - 1)).${now#*.} 0\" >\"$suil_folder/service-started\"");
        assert!((1..4).contains(&earlier), "{}: {earlier}", shell.name);
    }
}

/// `nginx -t` opens no port, and `systemctl reload` succeeds whatever nginx then does.
#[test]
fn a_reload_after_which_nginx_has_no_new_workers_has_failed() {
    let cases = [
        ("now='11 13' log=old", ""),
        (
            "now='11 12' log='bind() to 0.0.0.0:80 failed'",
            "keeps running with the earlier one:\nbind() to 0.0.0.0:80 failed\n",
        ),
        ("now='11 12' log=old", "rejects the new configuration"),
    ];
    for shell in shells() {
        for (after, why) in cases {
            let root = tempfile::tempdir().expect("a folder");
            let text = format!(
                "sleep() {{ :; }}\nsuil_service_told nginx.service reload\nsuil_main=$$ suil_workers='11 12' suil_log=old {after}\n\
                 suil_list_workers() {{ echo \"$now\"; }}\nsuil_fatal_errors() {{ echo \"$log\"; }}\n\
                 if suil_stays_up; then echo up; fi"
            );
            let (out, said) = guarded(&shell, root.path(), &text);
            assert_eq!(out == "up\n", why.is_empty(), "{}: {after}: {said}", shell.name);
            assert!(said.contains(why), "{}: {after}: {said}", shell.name);
        }
    }
}

#[test]
fn a_service_that_ended_by_itself_is_watched_for_longer_than_it_ran() {
    let life = |result: &str, from: &str, until: &str| {
        format!("Result={result}\nActiveEnterTimestampMonotonic={from}\nActiveExitTimestampMonotonic={until}")
    };
    let cases = [
        (life("exit-code", "10000000", "15400000"), "7"),
        (life("exit-code", "10000000", "10400000"), "3"),
        (life("exit-code", "10000000", "990000000"), "3"),
        (life("success", "10000000", "15400000"), "3"),
        (format!("SubState=auto-restart\n{}", life("success", "10000000", "15400000")), "7"),
        (life("exit-code", "0", "0"), "3"),
        ("Result=success".to_owned(), "3"),
    ];
    for shell in shells() {
        for (state, seconds) in &cases {
            let root = tempfile::tempdir().expect("a folder");
            let text = format!("down=3 state='{state}'\nsuil_service_told app.service restart\necho \"$suil_watched\"");
            let answer = guarded(&shell, root.path(), &text);
            assert_eq!(answer, (format!("{seconds}\n"), String::new()), "{}: {state}", shell.name);
        }
    }
}

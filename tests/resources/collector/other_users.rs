//! Tests commands that run as another user, under every shell.

use super::posix_shells::shells;
use suil_base::core::shell;

const TEXT: &str = r#"set -e
export WORD='s3 cret'
tr '\0' ' ' </proc/$$/cmdline
tr '\0' ' ' </proc/$PPID/cmdline
echo
printf '%s\n' "$(id -un)" "$LOGNAME" "$WORD"
cat
false
echo 'too far'
"#;

#[test]
fn a_command_of_a_user_without_a_login_shell_shows_its_text_to_nobody() {
    let own = std::process::Command::new("id").arg("-un").output().expect("id");
    let own = String::from_utf8_lossy(&own.stdout).trim().to_owned();
    let user = if own == "root" { "nobody" } else { own.as_str() };
    for other in shells() {
        let output = other.run(&format!("run_as {user} {}\n", shell::quote(TEXT)), &[]);
        let (said, errors) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
        let (arguments, rest) = said.split_once('\n').unwrap_or_default();
        assert!(arguments.contains("/bin/sh -c") && !arguments.contains("s3 cret"), "{}: {said}{errors}", other.name);
        assert_eq!(rest, format!("{user}\n{user}\ns3 cret\n"), "{}: {errors}", other.name);
        assert_eq!(output.status.code(), Some(1), "{}: {errors}", other.name);
    }
}

#[test]
fn a_command_of_a_missing_user_is_not_run() {
    for other in shells() {
        let output = other.run("run_as no.such 'echo ran'\n", &[]);
        assert_eq!((output.status.code(), output.stdout.as_slice()), (Some(126), b"".as_slice()), "{}", other.name);
        let errors = String::from_utf8_lossy(&output.stderr);
        assert_eq!(errors, "the user no.such does not exist on this node\n", "{}", other.name);
    }
}

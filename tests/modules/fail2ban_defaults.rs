//! The script with which `fail2ban` compares its defaults with the administrator's.

use crate::common::{files::read_repository_file, sandbox::Sandbox};
use std::process::Command;

#[test]
fn equal_durations_are_equal_in_any_unit() {
    for (wanted, found, differs) in
        [("1h", "3600", false), ("3600", "60m", false), ("1w", "7d", false), ("1h", "360", true), ("1h", "-1", true)]
    {
        let sandbox = Sandbox::with(&[("jail.local", &format!("[DEFAULT]\nbantime = {found}\n"))]);
        let script = read_repository_file("modules/fail2ban/scripts/other-defaults.sh").replace("/etc/fail2ban", ".");
        let output = Command::new("sh")
            .args(["-c", &format!("jails=sshd given= own=1 wanted=bantime={wanted}\n{script}")])
            .current_dir(sandbox.path())
            .output()
            .expect("sh");

        let line = format!("`sshd` would get bantime {wanted}, not {found} from ./jail.local:2\n");
        assert_eq!(String::from_utf8_lossy(&output.stdout), if differs { &line } else { "" }, "{output:?}");
    }
}

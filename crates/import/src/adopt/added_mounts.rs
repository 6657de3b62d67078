//! The lines of /etc/fstab that were added after the installation.

use super::adopted_setup::{AdoptedSetup, without_empty};
use super::node_answer::NodeAnswer;
use super::possible_secret::may_contain_secret;
use std::collections::HashSet;
use suil_base::core::PlainValue;

const FSTAB: &str = "/etc/fstab";

/// Folders that installers mount.
const SYSTEM: &[&str] =
    &["/", "/boot", "/efi", "/proc", "/sys", "/dev", "/run", "/tmp", "/media/cdrom0", "/media/floppy0"];

/// Takes over the mounts as they are written.
pub fn adopt_mounts(answer: &NodeAnswer, setup: &mut AdoptedSetup) {
    let mounted: HashSet<&str> = answer.lines("mounted").collect();
    let lines: Vec<&str> = answer.records("fstab").map(|[_, line]| line).collect();
    let mut mounts = Vec::new();
    for (at, line) in lines.iter().enumerate().filter(|(_, line)| !line.trim_start().starts_with('#')) {
        let mut words = line.split_whitespace();
        let (Some(source), Some(folder), Some(kind)) = (words.next(), words.next(), words.next()) else { continue };
        let options = words.next().unwrap_or("defaults");
        let [dump, pass] = [words.next(), words.next()].map(|word| word.and_then(|word| word.parse::<i64>().ok()));
        // The installer of Debian and Ubuntu explains its lines.
        let before = at.checked_sub(1).and_then(|at| lines.get(at)).copied().unwrap_or_default();
        let is_system = SYSTEM.contains(&folder) || folder.starts_with("/boot/") || !folder.starts_with('/');
        if is_system || before.starts_with('#') && before.contains("during installation") {
            continue;
        }
        if may_contain_secret(options) || may_contain_secret(source) {
            setup.leave_secret(FSTAB, at + 1, folder);
        } else if line.contains('\\') || !["debian", "redhat", "suse"].contains(&answer.family()) {
            setup.untaken.add(FSTAB, at + 1, folder, "stays as it is: the module `storage` does not support it");
        } else {
            let number = |value: Option<i64>| PlainValue::from(value.filter(|value| *value != 0));
            mounts.push(without_empty([
                ("path", PlainValue::from(folder)),
                ("source", PlainValue::from(source)),
                ("type", PlainValue::from(kind)),
                ("options", PlainValue::from(Some(options).filter(|options| *options != "defaults"))),
                ("dump", number(dump)),
                ("pass", number(pass)),
                ("mounted", PlainValue::from((!mounted.contains(folder)).then_some(false))),
            ]));
        }
    }
    setup.add_module("storage", [("mounts", mounts.into_iter().collect())]);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_later_lines_are_taken_over_and_no_passwords() {
        let fstab = "# / was on /dev/sda1 during installation\nUUID=a / ext4 errors=remount-ro 0 1\n\
                     # /home was on /dev/sda5 during installation\nUUID=b /home ext4 defaults 0 2\nUUID=c none swap sw 0 0\n\
                     UUID=d /srv ext4 noatime 0 2\nnas:/x /mnt/x nfs noauto 0 0\n//nas/y /mnt/y cifs username=a,password=b 0 0\n";
        let lines: String = fstab.lines().map(|line| format!("fstab\t/etc/fstab\t{line}\n")).collect();
        let text = format!("system\tID=debian\nmounted\t/srv\n{lines}end\t\n");
        let mut setup = AdoptedSetup::default();
        adopt_mounts(&NodeAnswer::parse(&text).expect("an answer"), &mut setup);
        let want = r#"{"storage":{"mounts":[{"path":"/srv","source":"UUID=d","type":"ext4","options":"noatime","pass":2},{"path":"/mnt/x","source":"nas:/x","type":"nfs","options":"noauto","mounted":false}]}}"#;
        assert_eq!(setup.data.to_json_line(), want);
        let untaken = setup.untaken.into_sorted();
        assert!(untaken.len() == 1 && untaken[0].is_secret && untaken[0].line == 8);
    }
}

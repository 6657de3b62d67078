//! The harm that a mount can do: take the place of another disk, hide files, cut the login, stop the next boot.

use super::{MountEnsure, MountResource};
use crate::resource::files::{file_access, path};
use crate::resource::storage::mount_source::{MountWords, USE_STABLE_NAME, is_unstable_name, unescape_fstab};
use crate::resource::{FactFields, Facts, Resource};
use suil_base::core::Problem;

/// Folders with programs and files that each login needs.
const SYSTEM_FOLDERS: &[&str] = &["/", "/dev", "/etc", "/proc", "/run", "/tmp", "/usr", "/var"];

/// Folders that a boot empties.
const VOLATILE_FOLDERS: &[&str] = &["/dev/shm/", "/run/", "/tmp/", "/var/run/"];

impl MountResource {
    fn problem(&self, what: &str) -> Problem {
        path::add_place(self, Problem::new(format!("mount `{}`: {what}", self.name())))
    }

    /// # Errors
    /// /etc/fstab has the wanted line, and the kernel refuses it.
    pub(super) fn check_saved_line(&self, fields: &FactFields) -> Result<(), Problem> {
        let Some(words) = fields.text("refused").filter(|words| !words.is_empty()) else {
            return Ok(());
        };
        Err(self
            .problem("its line in /etc/fstab will fail at the next boot")
            .note(format!("the node reported: {words}"))
            .help("correct `type` or `options`, and apply before the node restarts"))
    }

    /// # Errors
    /// /etc/fstab identifies the filesystem of the folder, and the data names a device that may have another one.
    pub(super) fn check_same_disk(&self, fields: &FactFields, facts: &Facts) -> Result<(), Problem> {
        let device = unescape_fstab(MountWords::parse(&self.line).source);
        // A remount does not look at the source.
        if self.name() == "/" && self.ensure == MountEnsure::Mounted && fields.text("same").as_deref() == Some("no") {
            let problem = self.problem(&format!("/etc/fstab was not changed, because the system is not on {device}"));
            return Err(problem.help("`findmnt /` on the node shows its device"));
        }
        let saved = fields.text("saved").unwrap_or_default();
        let saved = unescape_fstab(MountWords::parse(&saved).source).replace('"', "");
        let tag = saved.strip_prefix("/dev/disk/by-").map_or(saved.split_once('='), |rest| rest.split_once('/'));
        let Some((tag, value)) = tag.map(|(tag, value)| (tag.to_lowercase(), value)) else { return Ok(()) };
        let found = self.filesystem.as_ref().and_then(|request| facts.known_fields(request).ok()?.text(&tag));
        let is_safe = match found {
            Some(found) => found.eq_ignore_ascii_case(value) || device.starts_with("/dev/disk/by-uuid/"),
            None => !is_unstable_name(&device) || fields.text("same").as_deref() == Some("yes"),
        };
        if is_safe || self.replaces.as_deref().is_some_and(|old| old == saved || old == value) {
            return Ok(());
        }
        let replace = format!("to replace the filesystem, set `replaces` to `{saved}`");
        let problem = self
            .problem(&format!("{device} would take the place of {saved} in /etc/fstab"))
            .expected("expected the device with that filesystem: `lsblk -f` on the node shows it");
        Err(if is_unstable_name(&device) { problem.note(replace).help(USE_STABLE_NAME) } else { problem.help(replace) })
    }

    /// Returns the first names that the change hides, now or from the next boot on.
    ///
    /// # Errors
    /// The data does not allow that.
    pub(super) fn find_hidden_files(&self, fields: &FactFields) -> Result<Option<String>, Problem> {
        let mounts_at_boot = |line: &str| !line.is_empty() && !MountWords::parse(line).has_option("noauto");
        let will_mount = self.ensure == MountEnsure::Mounted
            || (mounts_at_boot(&self.line) && !mounts_at_boot(&fields.text("saved").unwrap_or_default()));
        match fields.text("hides").filter(|names| will_mount && !names.is_empty()) {
            Some(names) if !self.hide_files => Err(self
                .problem(&format!("the folder is not empty, and the mount would hide {}", names.escape_debug()))
                .expected("expected an empty folder")
                .help("move the content away on the node, or set `hide_files`")),
            names => Ok(names),
        }
    }

    /// # Errors
    /// The boot depends on the line, and the line on a path that is gone by then.
    pub(super) fn check_lasting_sources(&self) -> Result<(), Problem> {
        let words = MountWords::parse(&self.line);
        // systemd creates the missing source of a bind mount. A required unit may create other paths.
        if words.is_optional() || words.comparison().0 == "bind" || words.options.contains("x-systemd.requires=") {
            return Ok(());
        }
        let is_volatile = |path: &String| VOLATILE_FOLDERS.iter().any(|folder| path.starts_with(folder));
        let Some(path) = words.list_source_paths().into_iter().find(is_volatile) else { return Ok(()) };
        Err(self
            .problem(&format!("{path} does not survive a boot, and the machine would not start without it"))
            .help("use a path on a disk, or add the option `nofail` or `noauto`"))
    }

    /// # Errors
    /// The next boot would put other files in the place of the login user's keys.
    pub(super) fn check_untested_login(&self, fields: &FactFields, saved: Option<&str>) -> Result<(), Problem> {
        let words = MountWords::parse(&self.line);
        let is_manual = words.has_option("noauto") && !words.has_option("x-systemd.automount");
        let is_mounted =
            fields.text("now").is_some_and(|now| !now.is_empty()) && !words.differs_from_mounted(fields, saved);
        let has_keys = fields.text("login").as_deref() == Some("yes");
        if self.ensure != MountEnsure::Present || is_manual || is_mounted || !has_keys {
            return Ok(());
        }
        Err(self
            .problem("the next boot would hide the keys of the login user, and no login can test that now")
            .help("use `ensure = \"mounted\"`: then suil tests a new login, and undoes the mount if it fails"))
    }

    pub(super) fn affects_login(&self, fields: &FactFields) -> bool {
        fields.text("login").as_deref() == Some("yes")
            || SYSTEM_FOLDERS.contains(&self.name())
            || file_access::is_access_path(self.name())
    }

    /// The note of the plan for a line that works now, but may not work at a later boot.
    pub(super) fn describe_boot_risks(&self, fields: &FactFields) -> Option<String> {
        let words = MountWords::parse(&self.line);
        let mut risks = Vec::new();
        if words.comparison().0 == "device" && !words.is_optional() && !SYSTEM_FOLDERS.contains(&self.name()) {
            risks.push("without the option `nofail`, the machine does not start if this device is missing");
        }
        if self.filesystem.is_none() && is_unstable_name(words.source) {
            risks.push(USE_STABLE_NAME);
        }
        if self.ensure == MountEnsure::Present && !words.has_option("noauto") && self.affects_login(fields) {
            risks.push("logins depend on this folder, and suil cannot test them before the next boot");
        }
        Some(risks.join("; ")).filter(|note| !note.is_empty())
    }
}

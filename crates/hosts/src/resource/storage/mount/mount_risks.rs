//! Checks for the harm that a mount can do: it can take the place of another disk, hide files, lock suil out of the
//! node, or keep the node from booting.
//!
//! The *saved* line is the one that /etc/fstab has now. An *unstable* name, such as `/dev/sdb`, may belong to another
//! disk after a boot.

use super::{DeviceFact, MountEnsure, MountResource};
use crate::resource::shared::{Declared, Facts, access_paths, non_empty};
use crate::resource::storage::mount_source::{
    FstabEntry, MountFact, SourceKind, USE_STABLE_NAME, is_unstable_name, unescape_fstab,
};
use suil_base::core::Problem;

/// Folders with programs and files that each login needs.
const SYSTEM_FOLDERS: &[&str] = &["/", "/dev", "/etc", "/proc", "/run", "/tmp", "/usr", "/var"];

/// Folders that a boot empties.
const VOLATILE_FOLDERS: &[&str] = &["/dev/shm/", "/run/", "/tmp/", "/var/run/"];

impl MountResource {
    /// Fails if the kernel refuses the line that /etc/fstab already has.
    pub(super) fn check_saved_line(&self, fact: &MountFact) -> Result<(), Problem> {
        let Some(reason) = non_empty(&fact.refused) else { return Ok(()) };
        Err(self
            .problem("its line in /etc/fstab will fail at the next boot")
            .note(format!("the node reported: {reason}"))
            .help("correct `type` or `options`, and apply before the node restarts"))
    }

    /// Fails if /etc/fstab identifies a filesystem, for example by UUID, and the wanted device may hold a different
    /// one.
    pub(super) fn check_same_disk(&self, fact: &MountFact, facts: &Facts) -> Result<(), Problem> {
        let device = self.source();
        // `/` can only be remounted, and a remount would succeed even with the wrong device in its line.
        let is_other_device_mounted = fact.same == Some(false);
        if self.name() == "/" && self.ensure == MountEnsure::Mounted && is_other_device_mounted {
            let problem = self.problem(&format!("/etc/fstab was not changed, because the system is not on {device}"));
            return Err(problem.help("`findmnt /` on the node shows its device"));
        }

        let saved = unescape_fstab(FstabEntry::parse(&fact.saved).source).replace('"', "");
        // The saved source is, for example, `UUID=1234` or `/dev/disk/by-uuid/1234`.
        let tag = saved.strip_prefix("/dev/disk/by-").map_or(saved.split_once('='), |rest| rest.split_once('/'));
        let Some((tag, value)) = tag.map(|(tag, value)| (tag.to_lowercase(), value)) else { return Ok(()) };
        let device_fact = self.uuid_request.as_ref().and_then(|request| facts.read::<DeviceFact>(request).ok());
        let device_value = match (tag.as_str(), device_fact.as_ref().and_then(DeviceFact::content)) {
            ("uuid", Some(content)) => Some(&content.uuid),
            ("label", Some(content)) => Some(&content.label),
            _ => None,
        };

        let is_device_mounted = fact.same == Some(true);
        let is_safe = match device_value {
            Some(device_value) => device_value.eq_ignore_ascii_case(value) || device.starts_with("/dev/disk/by-uuid/"),
            None => !is_unstable_name(&device) || is_device_mounted,
        };
        let may_replace = self.replaces.as_deref().is_some_and(|old| old == saved || old == value);
        if is_safe || may_replace {
            return Ok(());
        }
        let replace = format!("to replace the filesystem, set `replaces` to `{saved}`");
        let problem = self
            .problem(&format!("{device} would take the place of {saved} in /etc/fstab"))
            .expected("expected the device with that filesystem: `lsblk -f` on the node shows it");
        Err(if is_unstable_name(&device) { problem.note(replace).help(USE_STABLE_NAME) } else { problem.help(replace) })
    }

    /// Returns the first few files that the mount hides, now or from the next boot on. Fails without `hide_files`.
    pub(super) fn find_hidden_files<'a>(&self, fact: &'a MountFact) -> Result<Option<&'a str>, Problem> {
        let mounts_at_boot = |line: &str| !line.is_empty() && !FstabEntry::parse(line).has_option("noauto");
        let will_mount =
            self.ensure == MountEnsure::Mounted || (mounts_at_boot(&self.line) && !mounts_at_boot(&fact.saved));
        match non_empty(&fact.hides).filter(|_| will_mount) {
            Some(names) if !self.hide_files => Err(self
                .problem(&format!("the folder is not empty, and the mount would hide {}", names.escape_debug()))
                .expected("expected an empty folder")
                .help("move the content away on the node, or set `hide_files`")),
            names => Ok(names),
        }
    }

    /// Fails if the boot depends on this mount, and the mount needs a path that a reboot deletes.
    pub(super) fn check_lasting_sources(&self) -> Result<(), Problem> {
        let entry = self.entry();
        // systemd creates the missing source of a bind mount. A required unit may create other paths.
        let may_be_created = entry.is_bind() || entry.options.contains("x-systemd.requires=");
        if entry.is_optional() || may_be_created {
            return Ok(());
        }
        let is_volatile = |path: &String| VOLATILE_FOLDERS.iter().any(|folder| path.starts_with(folder));
        let Some(path) = entry.list_source_paths().into_iter().find(is_volatile) else { return Ok(()) };
        Err(self
            .problem(&format!("{path} does not survive a boot, and the machine would not start without it"))
            .help("use a path on a disk, or add the option `nofail` or `noauto`"))
    }

    /// Fails if the mount would first hide the SSH keys of the login user at the next boot, when suil cannot undo it.
    pub(super) fn check_untested_login(&self, fact: &MountFact) -> Result<(), Problem> {
        let entry = self.entry();
        let is_manual = entry.has_option("noauto") && !entry.has_option("x-systemd.automount");
        let is_mounted = fact.is_mounted() && !entry.differs_from_mounted(fact);
        // `present` only writes the line, and mounts nothing.
        let first_mounts_at_boot = self.ensure == MountEnsure::Present && !is_manual && !is_mounted;
        let hides_login_keys = fact.login;
        let is_risky = first_mounts_at_boot && hides_login_keys;
        if !is_risky {
            return Ok(());
        }
        Err(self
            .problem("the next boot would hide the keys of the login user, and no login can test that now")
            .help("use `ensure = \"mounted\"`: then suil tests a new login, and undoes the mount if it fails"))
    }

    pub(super) fn affects_login(&self, fact: &MountFact) -> bool {
        fact.login || SYSTEM_FOLDERS.contains(&self.name()) || access_paths::is_access_path(self.name())
    }

    /// Returns a note for the plan if the line works now, but may fail at a later boot.
    pub(super) fn describe_boot_risks(&self, fact: &MountFact) -> Option<String> {
        let entry = self.entry();
        let (source_kind, _) = entry.locate_source();
        let is_device = source_kind == SourceKind::Device;
        let mut risks = Vec::new();
        if is_device && !entry.is_optional() && !SYSTEM_FOLDERS.contains(&self.name()) {
            risks.push("without the option `nofail`, the machine does not start if this device is missing");
        }
        if self.uuid_request.is_none() && is_unstable_name(entry.source) {
            risks.push(USE_STABLE_NAME);
        }
        if self.ensure == MountEnsure::Present && !entry.has_option("noauto") && self.affects_login(fact) {
            risks.push("logins depend on this folder, and suil cannot test them before the next boot");
        }
        (!risks.is_empty()).then(|| risks.join("; "))
    }
}

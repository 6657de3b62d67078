//! The attributes of a `mount`, and its line of /etc/fstab.

use super::device_fact::request_device;
use super::mount_source::escape_fstab;
use crate::resource::shared::{Attributes, Choice, FactRequest, GivenAttribute, ResourceAttributes};
use suil_base::core::Problem;

#[derive(Attributes)]
pub struct MountAttributes {
    /// `present` only writes the line in `/etc/fstab`; `absent` unmounts the filesystem and removes the line.
    pub ensure: MountEnsure,
    /// What to mount, such as a device, `UUID=…` or `server:/export`.
    #[attribute(required, read = GivenAttribute::line)]
    pub source: Option<String>,
    /// The filesystem's type, such as `ext4` or `nfs`.
    #[attribute(name = "type", required, read = GivenAttribute::line)]
    pub kind: Option<String>,
    /// The mount options, separated by commas.
    #[attribute(default = DEFAULT_OPTIONS, read = GivenAttribute::line)]
    pub options: Option<String>,
    /// The fifth field of `/etc/fstab`, for the program `dump`.
    #[attribute(default = "0")]
    dump: i64,
    /// The order in which fsck checks the filesystem at boot; `0` skips the check.
    #[attribute(default = "0")]
    pass: i64,
    /// `yes` writes the filesystem's UUID into `/etc/fstab`, instead of the device's name.
    pub by_uuid: bool,
    /// The old source in `/etc/fstab`, when you move the mount point to another disk.
    #[attribute(read = GivenAttribute::line)]
    pub replaces: Option<String>,
    /// `yes` allows mounting over a folder that is not empty.
    #[attribute(default = "no")]
    pub hide_files: Option<bool>,
}

const DEFAULT_OPTIONS: &str = "defaults";

#[derive(Clone, Copy, PartialEq, Eq, Debug, Choice)]
pub enum MountEnsure {
    Mounted,
    /// In /etc/fstab, mounted or not.
    Present,
    Absent,
}

impl MountAttributes {
    /// With `by_uuid`, returns the request for the device whose UUID goes into /etc/fstab.
    pub fn request_uuid(&self, from: &ResourceAttributes<'_>) -> Result<Option<FactRequest>, Problem> {
        match (&self.source, &self.kind) {
            _ if !self.by_uuid => Ok(None),
            (Some(source), Some(kind)) if source.starts_with('/') => Ok(Some(request_device(source, kind))),
            _ => Err(from
                .attribute_problem("by_uuid", "needs the path of a device as `source`")
                .about_attribute("source")
                .expected("expected `/dev/…`")),
        }
    }

    /// Returns the line of /etc/fstab for the mount point `point`; empty if the mount is absent.
    pub fn format_line(&self, from: &ResourceAttributes<'_>, point: &str) -> Result<String, Problem> {
        if self.ensure == MountEnsure::Absent {
            return Ok(String::new());
        }

        let to_word = |key: &str, text: Option<&str>| match text {
            None => Err(from.missing_problem(key)),
            Some("") => Err(from.attribute_problem(key, "is empty").expected("expected a word")),
            Some(text) => Ok(escape_fstab(text)),
        };
        let source = to_word("source", self.source.as_deref())?;
        let kind = to_word("type", self.kind.as_deref())?;
        let options = to_word("options", self.options.as_deref().or(Some(DEFAULT_OPTIONS)))?;

        // A `#` at the start would turn the line into a comment, so it is written in octal.
        let source = source.strip_prefix('#').map_or(source.clone(), |rest| format!("\\043{rest}"));
        Ok(format!("{source} {} {kind} {options} {} {}", escape_fstab(point), self.dump, self.pass))
    }
}

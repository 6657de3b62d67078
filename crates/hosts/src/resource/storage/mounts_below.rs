//! Finds the mount points and the sources of mounts inside a folder, so that suil does not delete or change files on
//! another filesystem by accident. The shell function `remove_folder` checks again on the node.

use super::mount::find_fstab_entry;
use super::mount_attributes::MountEnsure;
use crate::resource::shared::path::is_below;
use crate::resource::shared::{FactRequest, Facts, Fields, PlannedEffects, Resource};
use std::collections::BTreeSet;
use suil_base::core::Problem;

const FACT: &str = "mounts_below";
const HOME_FACT: &str = "leaving_home";

const UNMOUNT: &str = "unmount it on the node, or declare its mount() with `ensure = \"absent\"` before this";

#[derive(Fields)]
struct MountsFact {
    /// The folder without symlinks; `None` if it does not exist.
    real: Option<String>,
    /// The mount points at or below the folder.
    mounts: Vec<String>,
    /// Two lines for each path in the folder that is the source of a mount: the path, then the mount point.
    sources: Option<Vec<String>>,
    /// For a home folder: the reason why it does not belong to its user alone; may be empty.
    shared: Option<String>,
}

/// The request for a folder. A symlink at `path` is followed only if `path` ends with a slash.
pub fn request_mounts(path: &str) -> FactRequest {
    FactRequest::typed::<MountsFact>(FACT, [path]).outside_state()
}

/// The request for the present home of a user, if it is not `new_home` already. The node gets `-` if there is no new home.
pub fn request_home_mounts(user: &str, new_home: Option<&str>) -> FactRequest {
    FactRequest::typed::<MountsFact>(HOME_FACT, [user, new_home.unwrap_or("-")]).outside_state()
}

/// The mount points of one folder after the earlier operations of a plan.
pub struct MountsBelow<'a> {
    resource: &'a dyn Resource,
    /// The mount points, spelled with the declared path of the folder even if that path has symlinks.
    points: BTreeSet<String>,
    /// The paths in the folder that are the source of a mount, each with its mount point.
    sources: Vec<(String, String)>,
}

impl<'a> MountsBelow<'a> {
    /// Reads the answer to `request`, which is about `folder`.
    pub fn read(
        resource: &'a dyn Resource,
        folder: &str,
        request: &FactRequest,
        facts: &Facts,
        effects: &PlannedEffects,
    ) -> Result<MountsBelow<'a>, Problem> {
        let fact: MountsFact = facts.require(resource, request)?;
        let real = fact.real.unwrap_or_else(|| folder.to_owned());
        let respell = |point: &str| match point.strip_prefix(&real) {
            Some(inside) if is_below(point, &real) => format!("{folder}{inside}"),
            _ => point.to_owned(),
        };

        let mut points = BTreeSet::from_iter(fact.mounts.iter().map(|point| respell(point)));
        let source_lines = fact.sources.unwrap_or_default();
        let mut sources =
            Vec::from_iter(source_lines.as_chunks().0.iter().map(|[path, point]| (respell(path), respell(point))));

        // Apply the mounts that come earlier in the plan.
        for earlier in &effects.settled {
            let Some((entry, ensure)) = find_fstab_entry(&**earlier) else { continue };
            let point = respell(earlier.name());
            // Mounting or unmounting ends the old mount at this point. `present` only writes /etc/fstab.
            let keeps_old_mount = ensure == MountEnsure::Present;
            sources.retain(|(_, other)| *other != point || keeps_old_mount);

            let needed = entry.list_source_paths().into_iter().map(|path| respell(&path));
            sources.extend(needed.filter(|path| is_below(path, folder)).map(|path| (path, point.clone())));
            match ensure {
                MountEnsure::Absent => points.remove(&point),
                MountEnsure::Mounted if is_below(&point, folder) => points.insert(point),
                _ => false,
            };
        }
        Ok(MountsBelow { resource, points, sources })
    }

    /// Fails if the folder has a mount point for which `is_affected` is true.
    pub fn reject(&self, is_affected: impl Fn(&str) -> bool) -> Result<(), Problem> {
        let Some(point) = self.points.iter().find(|point| is_affected(point)) else { return Ok(()) };
        let expected = "expected a folder without mount points, since their files would be changed or removed, too";
        Err(self.resource.problem(&format!("{point} is a mount point")).expected(expected).help(UNMOUNT))
    }

    /// Fails if a path for which `is_removed` is true is a mount point or the source of a mount.
    pub fn reject_removal(&self, is_removed: impl Fn(&str) -> bool) -> Result<(), Problem> {
        self.reject(&is_removed)?;
        let Some((source, point)) = self.sources.iter().find(|(source, _)| is_removed(source)) else { return Ok(()) };
        let expected = "expected a folder that no mount uses, since the mount would lose its files";
        Err(self.resource.problem(&format!("{source} is mounted on {point}")).expected(expected).help(UNMOUNT))
    }
}

/// Fails if a mount point or the source of a mount is at or below the folder that `resource` is named after.
pub fn reject_mounts(resource: &dyn Resource, facts: &Facts, effects: &PlannedEffects) -> Result<(), Problem> {
    let folder = resource.name();
    MountsBelow::read(resource, folder, &request_mounts(folder), facts, effects)?.reject_removal(|_| true)
}

/// The request for [`reject_inner_mounts`].
pub fn request_inner_mounts(folder: &str) -> FactRequest {
    request_mounts(&format!("{folder}/"))
}

/// Fails if a mount point is inside the folder of `resource`. The folder itself may be a mount point.
pub fn reject_inner_mounts(resource: &dyn Resource, facts: &Facts, effects: &PlannedEffects) -> Result<(), Problem> {
    let folder = resource.name();
    let mounts = MountsBelow::read(resource, folder, &request_inner_mounts(folder), facts, effects)?;
    mounts.reject(|point| point != folder)
}

/// Checks that `home` can be moved to `new_home`, or removed if there is no `new_home`. It must contain no mount, and a
/// home that others share is never removed.
pub fn check_leaving_home(
    user: &dyn Resource,
    home: &str,
    new_home: Option<&str>,
    facts: &Facts,
    effects: &PlannedEffects,
) -> Result<(), Problem> {
    let request = request_home_mounts(user.name(), new_home);
    let shared = facts.require::<MountsFact>(user, &request)?.shared;
    if let Some(why) = shared.filter(|why| new_home.is_none() && !why.is_empty()) {
        return Err(user.problem(&why).help("leave out `remove_home`"));
    }
    MountsBelow::read(user, home.trim_end_matches('/'), &request, facts, effects)?.reject_removal(|_| true)
}

//! The group of a volume: its devices, and the space that its volumes share.

use super::volume_fact::{GroupSpace, VOLUME_FACT, VolumeFact, VolumeState};
use super::{NO_FILESYSTEM, VolumeAttributes, VolumeResource, VolumeSize};
use crate::resource::shared::*;
use crate::resource::storage::device_fact::{DeviceFact, request_device};
use crate::resource::storage::filesystem::full_device_problem;
use crate::resource::storage::mount_source::is_unstable_name;

/// The start of each device, where LVM keeps its own data.
const METADATA_SIZE: u64 = 1 << 20;

/// The entries of `devices` that are not in the volume group yet.
#[derive(Default)]
struct OutsideDevices<'a> {
    /// The devices that suil adds, each with its size in bytes.
    added: Vec<(&'a str, u64)>,
    /// For each other device, the reason why suil does not add it.
    refusals: Vec<String>,
}

impl VolumeResource {
    pub(super) fn make_group(&self, facts: &Facts) -> Result<ResourceChange, Problem> {
        let VolumeAttributes { group, devices, .. } = &self.attributes;
        if devices.is_empty() {
            let problem = self.problem(&format!("the node does not have the group `{group}`"));
            return Err(problem.help("name the devices that it should consist of: `devices = [\"/dev/…\"]`"));
        }
        for device in devices {
            if let Some(holds) = facts.require::<DeviceFact>(self, &request_device(device, NO_FILESYSTEM))?.holds() {
                return Err(full_device_problem(self, device, holds));
            }
        }

        Ok(ResourceChange {
            verb: OperationVerb::Create,
            title: format!("create the volume group {group} on {}", devices.join(", ")),
            action: OperationAction::call("volume_group", std::iter::once(group).chain(devices)),
            ..ResourceChange::default()
        })
    }

    pub(super) fn extend_group(&self, facts: &Facts) -> Option<ResourceChange> {
        let group = self.attributes.group.as_str();
        let added: Vec<&str> = self.find_outside_devices(facts).added.iter().map(|(device, _)| *device).collect();
        (!added.is_empty()).then(|| ResourceChange {
            title: format!("add {} to the volume group {group}", added.join(", ")),
            action: OperationAction::call("volume_group_extend", std::iter::once(group).chain(added)),
            ..ResourceChange::default()
        })
    }

    pub(super) fn warn_of_unused_devices(&self, facts: &Facts) -> Option<Problem> {
        // Only an existing group is reported. For a new one, `make_group` refuses a device that is not empty.
        self.read_state(facts)?;
        let refusals = self.find_outside_devices(facts).refusals;
        let group = &self.attributes.group;
        let what = format!("volume `{}`: not all of `devices` are in the group `{group}`", self.name());
        let warning = Problem::warning(what).help("list all devices of the group, and name them as in /dev/disk/by-id");
        (!refusals.is_empty()).then(|| refusals.into_iter().fold(warning, Problem::note))
    }

    /// Warns of a device that has grown. suil does not take the new space, since it may be left free on purpose.
    pub(super) fn warn_of_grown_devices(&self, facts: &Facts) -> Option<Problem> {
        let devices = self.read_state(facts)?.grown.filter(|devices| !devices.is_empty())?;
        let what = format!("volume `{}`: its group uses only a part of {devices}", self.name());
        let follows_group = self.attributes.grow && !matches!(self.attributes.size, VolumeSize::Bytes(_));
        follows_group.then(|| Problem::warning(what).help(format!("run `pvresize {devices}`, and apply again")))
    }

    /// The space of the group after its new devices are added.
    pub(super) fn find_group_space(&self, facts: &Facts) -> GroupSpace {
        let mut space = self.read_state(facts).unwrap_or_default().space;
        // A group that does not exist yet has only zeros, and callers divide by the extent.
        space.extent = space.extent.max(1);
        let group_exists = space.total > 0;
        if group_exists {
            for (_, size) in self.find_outside_devices(facts).added {
                let usable = size.saturating_sub(METADATA_SIZE) / space.extent * space.extent;
                space.total = space.total.saturating_add(usable);
                space.free = space.free.saturating_add(usable);
            }
        }
        space
    }

    /// Returns the UUIDs of the group's devices afterwards.
    pub(super) fn simulate_added_devices(&self, facts: &mut Facts, old_members: &str) -> String {
        let mut members = old_members.to_owned();
        for (device, _) in self.find_outside_devices(facts).added {
            // The name takes the place of the UUID, which is not known yet.
            let uuid = device.replace(char::is_whitespace, "_");
            members = format!("{members} {uuid}");
            let holds = "a part of a volume group of LVM".to_owned();
            facts.simulate(&request_device(device, NO_FILESYSTEM), |fact: &mut DeviceFact| {
                fact.simulate_filesystem(|content| (content.uuid, content.holds) = (uuid, holds));
            });
        }
        members
    }

    /// Gives `space` and `members` to the facts of all volumes of the group.
    pub(super) fn simulate_group(&self, facts: &mut Facts, space: GroupSpace, members: &str) {
        let prefix = format!("{}/", self.attributes.group);
        let is_in_group = |request: &FactRequest| {
            request.kind == VOLUME_FACT && request.args.first().is_some_and(|name| name.starts_with(&prefix))
        };
        facts.simulate_each(is_in_group, |_, fact: &mut VolumeFact| {
            let old_state = fact.to_state().unwrap_or_default();
            *fact = VolumeFact::Group(VolumeState { space, members: members.to_owned(), ..old_state });
        });
    }

    fn find_outside_devices(&self, facts: &Facts) -> OutsideDevices<'_> {
        let mut outside = OutsideDevices::default();
        let state = self.read_state(facts);
        let members = Vec::from_iter(state.iter().flat_map(|state| state.members.split_whitespace()));
        // Facts that an older suil has stored do not name the members. Then it cannot be told which devices are outside.
        if members.is_empty() && state.is_some() {
            return outside;
        }

        let devices = &self.attributes.devices;
        let answers = Vec::from_iter(
            devices.iter().map(|device| facts.read::<DeviceFact>(&request_device(device, NO_FILESYSTEM))),
        );
        let uuids = Vec::from_iter(answers.iter().flatten().filter_map(|fact| Some(fact.content()?.uuid.as_str())));
        let are_all_listed = members.iter().all(|member| uuids.contains(member));

        for (device, answer) in devices.iter().zip(&answers) {
            let refusal = match answer.as_ref().map(DeviceFact::content) {
                Err(reason) => format!("cannot be read: {reason}"),
                Ok(Some(content)) if members.contains(&content.uuid.as_str()) => continue,
                Ok(Some(content)) if !content.holds.is_empty() => format!("holds {}", content.holds),
                // Only a new group, which has no members, may be on a device that an earlier operation makes.
                Ok(None) if !members.is_empty() => "does not exist".to_owned(),
                Ok(_) if is_unstable_name(device) && !are_all_listed => {
                    "is empty, but may have the name of another disk: the group has a device that is not in `devices`"
                        .to_owned()
                }
                Ok(content) => {
                    outside.added.push((device, content.map_or(0, |content| content.capacity)));
                    continue;
                }
            };
            outside.refusals.push(format!("{device} {refusal}"));
        }
        outside
    }
}

//! The group of a volume: its devices, and the space that its volumes share.

use super::{VolumeResource, VolumeSize, has_group, read_number};
use crate::resource::fact_simulation::simulate_answer;
use crate::resource::files::path;
use crate::resource::storage::filesystem::{full_device_problem, read_device_content, request_device};
use crate::resource::storage::mount_source::is_unstable_name;
use crate::resource::*;

/// The start of each device, where LVM keeps its own data.
const METADATA_SIZE: u64 = 1 << 20;

/// The sizes of a group, in bytes.
#[derive(Clone, Copy)]
pub(super) struct GroupSpace {
    /// 0 for a group that the plan creates.
    pub total: u64,
    pub free: u64,
    pub extent: u64,
}

/// The devices in the data that the group does not have.
#[derive(Default)]
struct OutsideDevices<'a> {
    /// Those that suil adds, each with its size.
    added: Vec<(&'a str, u64)>,
    /// A sentence for each of the others.
    refusals: Vec<String>,
}

impl VolumeResource {
    pub(super) fn make_group(&self, facts: &Facts) -> Result<ResourceChange, Problem> {
        if self.devices.is_empty() {
            let what = format!("volume `{}`: the node does not have the group `{}`", self.name(), self.group);
            return Err(path::add_place(self, Problem::new(what))
                .help("name the devices that it should consist of: `devices = [\"/dev/…\"]`"));
        }
        for device in &self.devices {
            let content = read_device_content(facts, &request_device(device, ""));
            if let Some(holds) = content.map_err(|words| path::unknown_state_problem(self, &words))? {
                return Err(full_device_problem(self, device, &holds));
            }
        }
        let words = std::iter::once(self.group.as_str()).chain(self.devices.iter().map(String::as_str));
        Ok(ResourceChange {
            verb: OperationVerb::Create,
            title: format!("create the volume group {} on {}", self.group, self.devices.join(", ")),
            action: OperationAction::call("volume_group", words),
            ..ResourceChange::default()
        })
    }

    pub(super) fn extend_group(&self, facts: &Facts) -> Option<ResourceChange> {
        let added: Vec<&str> = self.find_outside_devices(facts).added.iter().map(|(device, _)| *device).collect();
        (!added.is_empty()).then(|| ResourceChange {
            title: format!("add {} to the volume group {}", added.join(", "), self.group),
            action: OperationAction::call("volume_group_extend", std::iter::once(self.group.as_str()).chain(added)),
            ..ResourceChange::default()
        })
    }

    pub(super) fn warn_of_unused_devices(&self, facts: &Facts) -> Option<Problem> {
        facts.known_fields(&self.request()).ok().filter(|fields| has_group(fields))?;
        let refusals = self.find_outside_devices(facts).refusals;
        (!refusals.is_empty()).then(|| {
            let what = format!("volume `{}`: not all of `devices` are in the group `{}`", self.name(), self.group);
            let warning = refusals.into_iter().fold(Problem::warning(what), |warning, note| warning.note(note));
            warning.help("list all devices of the group, and name them as in /dev/disk/by-id")
        })
    }

    /// The rest of a device may be left free on purpose, so suil does not take it.
    pub(super) fn warn_of_grown_devices(&self, facts: &Facts) -> Option<Problem> {
        let devices = facts.known_fields(&self.request()).ok()?.text("grown").filter(|devices| !devices.is_empty())?;
        let what = format!("volume `{}`: its group uses only a part of {devices}", self.name());
        let follows_group = self.grow && !matches!(self.size, VolumeSize::Bytes(_));
        follows_group.then(|| Problem::warning(what).help(format!("run `pvresize {devices}`, and apply again")))
    }

    /// The space of the group after its new devices are added.
    pub(super) fn find_group_space(&self, facts: &Facts) -> GroupSpace {
        let number = |name: &str| facts.known_fields(&self.request()).map_or(0, |fields| read_number(fields, name));
        let mut space = GroupSpace { total: number("total"), free: number("free"), extent: number("extent").max(1) };
        if space.total > 0 {
            for (_, size) in self.find_outside_devices(facts).added {
                let usable = size.saturating_sub(METADATA_SIZE) / space.extent * space.extent;
                space.total = space.total.saturating_add(usable);
                space.free = space.free.saturating_add(usable);
            }
        }
        space
    }

    /// Gives the new devices and `space` to the facts of all volumes of the group.
    pub(super) fn simulate_group(&self, facts: &mut Facts, space: GroupSpace) {
        let mut members = self.read_members(facts);
        for (device, _) in self.find_outside_devices(facts).added {
            // The name takes the place of the UUID, which is not known yet.
            let uuid = device.replace(char::is_whitespace, "_");
            simulate_answer(facts, &request_device(device, ""), &[], |fields| {
                fields.set("uuid", uuid.as_str());
                fields.set("holds", "a part of a volume group of LVM");
            });
            members.push(uuid);
        }
        let start = format!("{}/", self.group);
        for (request, answer) in facts.answers.iter_mut().filter(|(request, _)| request.kind == "volume") {
            if let FactAnswer::Known(fields) = answer
                && request.args.first().is_some_and(|name| name.starts_with(&start))
            {
                fields.set("tool", "yes");
                fields.set("group", "yes");
                fields.set("total", space.total.to_string());
                fields.set("free", space.free.to_string());
                fields.set("members", members.join(" "));
            }
        }
    }

    /// The UUIDs of the group's devices.
    fn read_members(&self, facts: &Facts) -> Vec<String> {
        let members = facts.known_fields(&self.request()).ok().and_then(|fields| fields.text("members"));
        members.unwrap_or_default().split_whitespace().map(str::to_owned).collect()
    }

    fn find_outside_devices(&self, facts: &Facts) -> OutsideDevices<'_> {
        let mut outside = OutsideDevices::default();
        let members = self.read_members(facts);
        let is_listed = |member: &String| {
            let found = self.devices.iter().filter_map(|device| facts.known_fields(&request_device(device, "")).ok());
            found.filter_map(|fields| fields.text("uuid")).any(|uuid| uuid == *member)
        };
        // A group that exists has a member, unless the facts were stored by an older suil.
        if members.is_empty() && facts.known_fields(&self.request()).is_ok_and(has_group) {
            return outside;
        }
        for device in &self.devices {
            let refusal = match facts.known_fields(&request_device(device, "")) {
                Err(words) => format!("cannot be read: {words}"),
                Ok(fields) if fields.text("uuid").is_some_and(|uuid| members.contains(&uuid)) => continue,
                // A new group may be on a device that an earlier operation makes.
                Ok(fields) if fields.text("device").as_deref() == Some("missing") && !members.is_empty() => {
                    "does not exist".to_owned()
                }
                Ok(fields) => match fields.text("holds").filter(|holds| !holds.is_empty()) {
                    Some(holds) => format!("holds {holds}"),
                    None if is_unstable_name(device) && !members.iter().all(is_listed) => {
                        "is empty, but may have the name of another disk: the group has a device that is not in `devices`"
                            .to_owned()
                    }
                    None => {
                        outside.added.push((device, read_number(fields, "capacity")));
                        continue;
                    }
                },
            };
            outside.refusals.push(format!("{device} {refusal}"));
        }
        outside
    }
}

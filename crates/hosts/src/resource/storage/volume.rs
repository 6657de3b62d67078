//! `volume`: a logical volume of LVM. It grows and never shrinks.

mod volume_fact;
mod volume_group;

use super::device_fact::request_device;
use crate::impl_declared;
use crate::resource::shared::*;
use volume_fact::{GroupSpace, VOLUME_FACT, VolumeFact, VolumeState};

pub const KIND: ResourceKind = ResourceKind {
    name: "volume",
    purpose: "Creates or grows an LVM volume.",
    naming: ResourceNaming {
        placeholder: "NAME",
        meaning: "the logical volume's name; its device is `/dev/GROUP/NAME`",
    },
    attributes: VolumeAttributes::TABLE,
    build,
    join: None,
    footprint: |_| Footprint::NODE,
    tools: &[],
    failure: FailedChange::Partial,
    undo: UndoRule::Never("suil never shrinks or removes a volume"),
    // Programs keep data in it.
    removal: None,
    mount_order: MountOrder::Device,
};

#[derive(Debug, Attributes)]
struct VolumeAttributes {
    /// The volume group.
    group: String,
    /// The volume's size, such as `20G`, `50%VG` or `100%FREE`.
    size: VolumeSize,
    /// `no` keeps the size of an existing volume.
    #[attribute(default = "yes")]
    grow: bool,
    /// All devices of the volume group; suil adds empty devices, and never removes a device.
    devices: Vec<String>,
}

/// For `request_device`: the devices of a group get no filesystem.
const NO_FILESYSTEM: &str = "";

/// ext4 and XFS leave the end of a device unused if it is too small for a group of blocks.
const UNUSED_END: u64 = 32 << 20;

#[derive(Debug)]
struct VolumeResource {
    common: CommonAttributes,
    attributes: VolumeAttributes,
}

#[derive(Clone, PartialEq, Eq, Debug)]
enum VolumeSize {
    Bytes(u64),
    /// A percentage of the volume group.
    Percent(u64),
    /// All the free space of the volume group.
    AllFree,
}

impl AttributeValue for VolumeSize {
    fn read(given: &GivenAttribute<'_>) -> Result<VolumeSize, Problem> {
        let text = given.text()?;
        let size = match text.strip_suffix("%VG") {
            Some(number) => number.parse().ok().filter(|percent| (1..=100).contains(percent)).map(VolumeSize::Percent),
            None if text == "100%FREE" => Some(VolumeSize::AllFree),
            None => parse_size(&text).map(VolumeSize::Bytes),
        };
        let expected = "expected a size such as `20G`, `50%VG` or `100%FREE`";
        size.ok_or_else(|| given.problem(&format!("is `{}`", text.escape_debug())).expected(expected))
    }
}

impl VolumeSize {
    fn describe(&self) -> String {
        match self {
            VolumeSize::Bytes(bytes) => format_size(*bytes),
            VolumeSize::Percent(percent) => format!("{percent}%VG"),
            VolumeSize::AllFree => "100%FREE".to_owned(),
        }
    }
}

/// Reads a size such as `20G` in bytes. The units are powers of 1024.
pub fn parse_size(text: &str) -> Option<u64> {
    let digits = text.trim_end_matches(|c: char| !c.is_ascii_digit());
    let power = match text.get(digits.len()..)?.to_ascii_uppercase().trim_end_matches("IB") {
        "" => 0,
        "K" => 1,
        "M" => 2,
        "G" => 3,
        "T" => 4,
        _ => return None,
    };
    digits.parse::<u64>().ok()?.checked_mul(1024_u64.checked_pow(power)?).filter(|size| *size > 0)
}

/// A size in words, such as `1.5 GiB`.
pub fn format_size(bytes: u64) -> String {
    let units = [("TiB", 1_u64 << 40), ("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10)];
    match units.into_iter().find(|(_, unit)| bytes >= *unit) {
        Some((name, unit)) if bytes.is_multiple_of(unit) => format!("{} {name}", bytes / unit),
        Some((name, unit)) => format!("{:.1} {name}", bytes as f64 / unit as f64),
        None => format!("{bytes} bytes"),
    }
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let is_name = |name: &str| {
        !name.is_empty()
            && !name.starts_with(['-', '.'])
            && name.chars().all(|c| c.is_ascii_alphanumeric() || "+_.-".contains(c))
    };
    let attributes = VolumeAttributes::read(from)?;
    if !is_name(from.name) || !is_name(&attributes.group) {
        return Err(from
            .problem("this is not a valid name of a volume and its group")
            .expected("expected letters, digits and `+_.-`"));
    }
    for device in &attributes.devices {
        from.absolute_path("device", device)?;
    }

    // Two groups may each have a volume of this name.
    Ok(Arc::new(VolumeResource { common: from.common(format!("{}/{}", attributes.group, from.name))?, attributes }))
}

impl_declared!(VolumeResource, KIND.name);

impl Resource for VolumeResource {
    fn requests(&self) -> Vec<FactRequest> {
        let devices = self.attributes.devices.iter().map(|device| request_device(device, NO_FILESYSTEM));
        std::iter::once(self.request()).chain(devices).collect()
    }

    fn wanted(&self) -> PlainValue {
        let VolumeAttributes { group, size, grow, .. } = &self.attributes;
        PlainValue::from_iter([
            ("group", PlainValue::from(group)),
            ("size", size.describe().into()),
            ("grow", (*grow).into()),
        ])
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let fact: VolumeFact = facts.require(self, &self.request())?;
        if matches!(fact, VolumeFact::NoLvm) && !effects.any_package() {
            return Err(self.problem("LVM is not installed on the node").help("declare package(\"lvm2\") before it"));
        }

        let state = fact.to_state();
        let has_group = state.is_some() || effects.has(&self.to_group_effect());
        let group_change = if has_group { self.extend_group(facts) } else { Some(self.make_group(facts)?) };
        let volume_change = self.change_volume(&state.unwrap_or_default(), self.find_group_space(facts))?;
        Ok(group_change.into_iter().chain(volume_change).collect())
    }

    fn simulate(&self, facts: &mut Facts) {
        let state = self.read_state(facts).unwrap_or_default();
        let (old_size, space) = (state.size.parse().unwrap_or(0), self.find_group_space(facts));
        // A volume never shrinks, and 0 would mean that it does not exist.
        let size = self.find_wanted_size(old_size, space).max(old_size).max(1);

        let members = self.simulate_added_devices(facts, &state.members);
        let state = VolumeState { size: size.to_string(), filesystem: String::new(), ..state };
        facts.put(&self.request(), &VolumeFact::Group(state));
        self.simulate_group(facts, GroupSpace { free: space.free.saturating_sub(size - old_size), ..space }, &members);
    }

    fn warn(&self, facts: &Facts) -> Option<Problem> {
        self.warn_of_unused_devices(facts).or_else(|| self.warn_of_grown_devices(facts))
    }
}

impl VolumeResource {
    fn request(&self) -> FactRequest {
        FactRequest::typed::<VolumeFact>(VOLUME_FACT, [self.name()])
    }

    /// `None` if the group does not exist, or if the fact is unknown.
    fn read_state(&self, facts: &Facts) -> Option<VolumeState> {
        facts.read::<VolumeFact>(&self.request()).ok()?.to_state()
    }

    /// The effect by which later volumes of the plan see that the group will exist.
    fn to_group_effect(&self) -> Effect {
        Effect::Path(format!("/dev/{}", self.attributes.group))
    }

    fn change_volume(&self, state: &VolumeState, space: GroupSpace) -> Result<Option<ResourceChange>, Problem> {
        // 0 if the volume does not exist.
        let old_size = state.size.parse().unwrap_or(0);
        let wanted = self.find_wanted_size(old_size, space);
        if old_size > 0 && wanted <= old_size {
            return Ok(self.grow_filesystem(state.filesystem.parse().unwrap_or(0), old_size));
        }

        // It is not known for a group that this plan creates.
        let is_space_known = space.total > 0;
        if is_space_known && (wanted == 0 || wanted - old_size > space.free) {
            let (needed, free) = (format_size(wanted - old_size), format_size(space.free));
            let problem = self.problem(&format!("it needs {needed} more, and the group has {free} free"));
            return Err(problem.help("choose another `size`, or add an empty device to `devices`"));
        }

        let (verb, title, function) = match old_size {
            0 => (OperationVerb::Create, "create the volume", "volume_make"),
            _ => (OperationVerb::Change, "grow the volume", "volume_grow"),
        };
        // LVM takes a size with `-L`, and a share of the group with `-l`.
        let (flag, amount) = match &self.attributes.size {
            VolumeSize::Bytes(bytes) => ("-L", format!("{bytes}b")),
            VolumeSize::AllFree if old_size > 0 => ("-l", "+100%FREE".to_owned()),
            share => ("-l", share.describe()),
        };
        let after = if is_space_known { format_size(wanted) } else { self.attributes.size.describe() };
        Ok(Some(ResourceChange {
            verb,
            title: format!("{title} {}", self.name()),
            diff: ResourceDiff::of("size", (old_size > 0).then(|| format_size(old_size)).as_deref(), Some(&after)),
            action: OperationAction::call(function, [self.name(), flag, &amount]),
            brings: vec![Effect::Path(format!("/dev/{}", self.name())), self.to_group_effect()],
            ..ResourceChange::default()
        }))
    }

    /// Returns the wanted size in bytes. `old_size` is 0 for a volume that does not exist yet.
    fn find_wanted_size(&self, old_size: u64, space: GroupSpace) -> u64 {
        match self.attributes.size {
            _ if old_size > 0 && !self.attributes.grow => old_size,
            // LVM allocates whole extents. It rounds a size up, and a percentage down.
            VolumeSize::Bytes(bytes) => bytes.div_ceil(space.extent).saturating_mul(space.extent),
            VolumeSize::Percent(percent) => space.total / 100 * percent / space.extent * space.extent,
            VolumeSize::AllFree => old_size.saturating_add(space.free),
        }
    }

    /// The change for a filesystem that has not grown with its volume. `filesystem_size` is 0 if suil cannot grow it.
    fn grow_filesystem(&self, filesystem_size: u64, volume_size: u64) -> Option<ResourceChange> {
        let is_too_small = filesystem_size > 0 && volume_size.saturating_sub(filesystem_size) > UNUSED_END;
        (self.attributes.grow && is_too_small).then(|| ResourceChange {
            title: format!("grow the filesystem on {}", self.name()),
            diff: ResourceDiff::of("size", Some(&format_size(filesystem_size)), Some(&format_size(volume_size))),
            action: OperationAction::call("filesystem_grow", [format!("/dev/{}", self.name()).as_str()]),
            ..ResourceChange::default()
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_size_is_read_as_lvm_reads_it() {
        for (text, bytes) in
            [("20G", Some(20 << 30)), ("512m", Some(512 << 20)), ("2GiB", Some(2 << 30)), ("7", Some(7)), ("0", None)]
        {
            assert_eq!(parse_size(text), bytes, "{text}");
        }
        for text in ["", "G", "2X", "-1G", "1.5G", "99999999999T"] {
            assert_eq!(parse_size(text), None, "{text}");
        }
        assert_eq!([format_size(3 << 29), format_size(2 << 40), format_size(5)], ["1.5 GiB", "2 TiB", "5 bytes"]);
    }
}

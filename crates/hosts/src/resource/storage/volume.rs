//! `volume`: a logical volume of LVM. It grows and never shrinks.

use super::filesystem::{full_device_problem, read_device_content, request_device};
use crate::common_methods;
use crate::resource::fact_simulation::simulate_answer;
use crate::resource::files::path;
use crate::resource::*;

pub const KIND: ResourceKind = ResourceKind {
    name: "volume",
    attributes: &["group", "size", "grow", "devices"],
    build,
    join: None,
    facts: &[("volume", &["tool group=no", "tool group=yes total free extent size"])],
    footprint: |_| Footprint::NODE,
    tools: &[],
    failure: FailedChange::Partial,
    rollback: FileRollback::Never,
    // Programs keep data in it.
    removal: None,
    mount_order: MountOrder::Device,
};

#[derive(Debug)]
struct VolumeResource {
    common: CommonAttributes,
    group: String,
    size: VolumeSize,
    grow: bool,
    /// The devices of which the group is made if it does not exist.
    devices: Vec<String>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
enum VolumeSize {
    Bytes(u64),
    /// A part of the group.
    Percent(u64),
    /// All that is free.
    Rest,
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

fn build(from: &ResourceAttributes<'_>) -> Result<Arc<dyn Resource>, Problem> {
    let is_name = |name: &str| {
        !name.is_empty()
            && !name.starts_with(['-', '.'])
            && name.chars().all(|c| c.is_ascii_alphanumeric() || "+_.-".contains(c))
    };
    let group = from.required("group")?;
    if !is_name(from.name) || !is_name(&group) {
        return Err(from
            .problem("this is not a valid name of a volume and its group")
            .expected("expected letters, digits and `+_.-`"));
    }
    let text = from.required("size")?;
    let percent = text.strip_suffix("%VG").and_then(|part| part.parse().ok()).filter(|part| (1..=100).contains(part));
    let size = match (text.as_str(), percent) {
        ("100%FREE", _) => VolumeSize::Rest,
        (_, Some(percent)) => VolumeSize::Percent(percent),
        _ => VolumeSize::Bytes(parse_size(&text).ok_or_else(|| {
            from.problem(&format!("`size` is `{}`", text.escape_debug()))
                .expected("expected a size such as `20G`, `50%VG` or `100%FREE`")
        })?),
    };
    let devices = from.list("devices")?.unwrap_or_default();
    for device in &devices {
        from.absolute_path("device", device)?;
    }
    // Two groups may each have a volume of this name.
    let common = from.common(format!("{group}/{}", from.name))?;
    Ok(Arc::new(VolumeResource { common, group, size, grow: from.boolean("grow")?.unwrap_or(true), devices }))
}

impl Resource for VolumeResource {
    common_methods!("volume");

    fn requests(&self) -> Vec<FactRequest> {
        std::iter::once(self.request()).chain(self.devices.iter().map(|device| request_device(device, ""))).collect()
    }

    fn wanted(&self) -> PlainValue {
        let size = match self.size {
            VolumeSize::Bytes(bytes) => format_size(bytes),
            VolumeSize::Percent(percent) => format!("{percent}%VG"),
            VolumeSize::Rest => "100%FREE".to_owned(),
        };
        PlainValue::from_iter([
            ("group", PlainValue::from(&self.group)),
            ("size", PlainValue::from(size)),
            ("grow", PlainValue::from(self.grow)),
        ])
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let fields = facts.known_fields(&self.request()).map_err(|words| path::unknown_state_problem(self, &words))?;
        let is = |name: &str| fields.text(name).as_deref() == Some("yes");
        let number = |name: &str| fields.text(name).and_then(|text| text.parse::<u64>().ok()).unwrap_or(0);
        if fields.text("tool").as_deref() == Some("no") && !effects.any_package() {
            let problem = Problem::new(format!("volume `{}`: LVM is not installed on the node", self.name()));
            return Err(path::add_place(self, problem).help("declare package(\"lvm2\") before it"));
        }
        let device = format!("/dev/{}", self.name());
        let mut changes = Vec::new();
        let is_new_group = !is("group") && !effects.has(&Effect::Path(format!("/dev/{}", self.group)));
        if is_new_group {
            changes.push(self.make_group(facts)?);
        }
        let (found, free, total, extent) = (number("size"), number("free"), number("total"), number("extent").max(1));
        let wanted = match self.size {
            VolumeSize::Bytes(bytes) => bytes.div_ceil(extent) * extent,
            VolumeSize::Percent(percent) => total / 100 * percent / extent * extent,
            VolumeSize::Rest => found + free,
        };
        let is_known = is("group");
        if found > 0 && (wanted <= found || !self.grow) {
            return Ok(changes);
        }
        if is_known && (wanted == 0 || wanted - found > free) {
            let what = format!(
                "volume `{}`: it needs {} more, and the group has {} free",
                self.name(),
                format_size(wanted.saturating_sub(found)),
                format_size(free)
            );
            return Err(
                path::add_place(self, Problem::new(what)).help("choose another `size`, or add a device to the group")
            );
        }
        let (verb, title, function) = match found {
            0 => (OperationVerb::Create, "create the volume", "volume_make"),
            _ => (OperationVerb::Change, "grow the volume", "volume_grow"),
        };
        let (flag, amount) = match self.size {
            VolumeSize::Bytes(bytes) => ("-L", format!("{bytes}b")),
            VolumeSize::Percent(percent) => ("-l", format!("{percent}%VG")),
            VolumeSize::Rest if found > 0 => ("-l", "+100%FREE".to_owned()),
            VolumeSize::Rest => ("-l", "100%FREE".to_owned()),
        };
        let before = (found > 0).then(|| format_size(found));
        let after = if is_known {
            format_size(wanted)
        } else {
            self.wanted().get("size").map(PlainValue::to_json_line).unwrap_or_default()
        };
        changes.push(ResourceChange {
            verb,
            title: format!("{title} {}", self.name()),
            diff: ResourceDiff::default().attribute("size", before, Some(after.trim_matches('"').to_owned())),
            action: OperationAction::call(function, [self.name(), flag, &amount]),
            brings: vec![Effect::Path(device), Effect::Path(format!("/dev/{}", self.group))],
            ..ResourceChange::default()
        });
        Ok(changes)
    }

    fn simulate(&self, facts: &mut Facts) {
        simulate_answer(facts, &self.request(), &[], |fields| {
            fields.set("tool", "yes");
            fields.set("group", "yes");
            let number = |name: &str| fields.text(name).and_then(|text| text.parse::<u64>().ok()).unwrap_or(0);
            let size = match self.size {
                VolumeSize::Bytes(bytes) => bytes,
                _ => number("size") + number("free"),
            };
            let (size, rest) = (size.max(number("size")).max(1), number("free").saturating_sub(size));
            fields.set("size", size.to_string());
            fields.set("free", if self.size == VolumeSize::Rest { "0".to_owned() } else { rest.to_string() });
        });
    }
}

impl VolumeResource {
    fn request(&self) -> FactRequest {
        FactRequest::new("volume", [self.name()])
    }

    fn make_group(&self, facts: &Facts) -> Result<ResourceChange, Problem> {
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

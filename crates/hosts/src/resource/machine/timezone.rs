//! `timezone`: the target of /etc/localtime, and the content of /etc/timezone if that exists.

use crate::impl_declared;
use crate::resource::shared::*;
use lazy_regex::regex_is_match;

pub const KIND: ResourceKind = ResourceKind {
    name: "timezone",
    purpose: "Sets the node's time zone.",
    naming: ResourceNaming {
        placeholder: "ZONE",
        meaning: "a zone from `/usr/share/zoneinfo`, such as `Europe/Dublin`",
    },
    attributes: &[],
    build,
    join: None,
    footprint: |_| Footprint::NODE,
    tools: &[],
    failure: FailedChange::Restored,
    undo: UndoRule::Saves(|_| vec![NodeState::Entry("/etc/localtime".to_owned())]),
    // A node always has a time zone, so there is nothing to remove.
    removal: None,
    mount_order: MountOrder::ByPath,
};

#[derive(Debug)]
struct TimezoneResource {
    common: CommonAttributes,
}

#[derive(Fields)]
struct TimezoneFact {
    /// The target of /etc/localtime; empty if it is not a symlink.
    link: String,
    /// True if /etc/timezone exists.
    has_text: bool,
    /// The first line of /etc/timezone.
    text: String,
    /// True if the node has the wanted zone.
    #[field(name = "zone")]
    has_zone: bool,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let is_part = |part: &str| regex_is_match!("^[A-Za-z0-9+_-][A-Za-z0-9+_.-]*$", part);
    if !from.name.split('/').all(is_part) {
        return Err(from
            .problem("this is not a valid time zone")
            .expected("expected a name such as `Europe/Berlin` or `UTC`"));
    }
    Ok(Arc::new(TimezoneResource { common: from.common(from.name)? }))
}

impl_declared!(TimezoneResource, KIND.name);

impl Resource for TimezoneResource {
    /// All declarations share one name, so that two different zones conflict.
    fn normal_name(&self) -> String {
        super::ONLY_ONE.to_owned()
    }

    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request()]
    }

    fn wanted(&self) -> PlainValue {
        PlainValue::from_texts([("name", self.name())])
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let fact: TimezoneFact = facts.require(self, &self.request())?;
        let current_zone = fact.link.rsplit_once("zoneinfo/").map(|(_, zone)| zone);

        let mut diff = ResourceDiff::default();
        if current_zone != Some(self.name()) {
            diff.add("zone", current_zone, Some(self.name()));
        }
        if fact.has_text && fact.text != self.name() {
            diff.add("/etc/timezone", Some(&fact.text), Some(self.name()));
        }
        if diff.attributes.is_empty() && !force {
            return Ok(Vec::new());
        }

        let zone_file = self.zone_file();
        if !fact.has_zone && !effects.any_package() {
            return Err(self
                .problem(&format!("the node has no {zone_file}"))
                .help("declare the package `tzdata` before it, or correct the name"));
        }

        let precondition = (!fact.has_zone).then(|| format!("{zone_file} must come with a package"));
        // The node keeps a copy of each regular file that is replaced. /etc/localtime is one only if it is no symlink.
        let files = [fact.has_text.then_some("/etc/timezone"), fact.link.is_empty().then_some("/etc/localtime")];
        Ok(vec![ResourceChange {
            title: format!("set the time zone to {}", self.name()),
            diff,
            action: OperationAction::call("timezone_set", [self.name()]),
            judged_then: precondition.map(ChangeNote::Precondition),
            replaces: files.into_iter().flatten().map(ReplacedFile::unseen).collect(),
            ..ResourceChange::default()
        }])
    }

    fn simulate(&self, facts: &mut Facts) {
        facts.simulate(&self.request(), |fact: &mut TimezoneFact| {
            *fact = TimezoneFact { link: self.zone_file(), text: self.name().to_owned(), has_zone: true, ..*fact };
        });
    }
}

impl TimezoneResource {
    fn request(&self) -> FactRequest {
        FactRequest::typed::<TimezoneFact>("timezone", [self.name()])
    }

    fn zone_file(&self) -> String {
        format!("/usr/share/zoneinfo/{}", self.name())
    }
}

//! `selinux_boolean`: a switch of the SELinux policy, now and at every boot.

use super::selinux_rule::{self, check_name, expect_from_package};
use super::value_history::ValueHistory;
use crate::impl_declared;
use crate::resource::shared::*;

pub const KIND: ResourceKind = ResourceKind {
    name: "selinux_boolean",
    purpose: "Sets an SELinux boolean, immediately and permanently.",
    naming: ResourceNaming { placeholder: "NAME", meaning: "the boolean's name" },
    attributes: BooleanAttributes::TABLE,
    build,
    join: None,
    footprint: |_| Footprint::NODE,
    tools: &[],
    failure: FailedChange::Unchanged,
    undo: UndoRule::BY_CHANGE,
    // After the boolean has left the data, a prune restores the value that it had before suil changed it.
    removal: Some(selinux_rule::restore_with(build_removal, RemovalGuard::Never)),
    mount_order: MountOrder::ByPath,
};

#[derive(Attributes)]
struct BooleanAttributes {
    /// Whether the boolean is on.
    #[attribute(default = "yes")]
    value: bool,
}

#[derive(Fields)]
enum BooleanFact {
    /// `now` is the running value, `on` or `off`; it is empty if the policy has no such boolean. `saved` is the value
    /// after a boot; it is empty if none was saved.
    #[field(state = "present")]
    Present { now: String, saved: String },
    #[field(state = "absent")]
    NoSelinux,
}

/// Parts of the names of booleans that a login may need, such as `use_nfs_home_dirs`.
const LOGIN_WORDS: [&str; 3] = ["ssh", "login", "home_dirs"];

#[derive(Debug)]
struct SelinuxBooleanResource {
    common: CommonAttributes,
    /// `None` restores the value that the boolean had before suil changed it.
    value: Option<bool>,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    check_name(from, from.name)?;
    let value = Some(BooleanAttributes::read(from)?.value);
    Ok(Arc::new(SelinuxBooleanResource { common: from.common(from.name)?, value }))
}

fn build_removal(id: &ResourceId) -> BuiltResource {
    let common = CommonAttributes::without_declaration(KIND.name, id.name());
    Ok(Arc::new(SelinuxBooleanResource { common, value: None }))
}

fn format_value(value: bool) -> &'static str {
    if value { "on" } else { "off" }
}

impl_declared!(SelinuxBooleanResource, KIND.name);

impl Resource for SelinuxBooleanResource {
    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request()]
    }

    fn wanted(&self) -> PlainValue {
        PlainValue::from_iter([self.value.map_or(("ensure", "absent".into()), |on| ("value", PlainValue::Bool(on)))])
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        // Without SELinux, there is nothing to do.
        let BooleanFact::Present { now, saved } = facts.require(self, &self.request())? else { return Ok(Vec::new()) };
        let history = ValueHistory::read(&self.id(), facts);
        // A removal restores the original value, unless the boolean already has it or no longer exists.
        let original = history.find_original(&saved).filter(|original| *original != saved && !now.is_empty());
        let Some(wanted) = self.value.map(format_value).or(original) else { return Ok(Vec::new()) };

        let mut diff = ResourceDiff::default();
        for (name, found) in [("now", &now), ("saved", &saved)].into_iter().filter(|(_, found)| *found != wanted) {
            diff.add(name, non_empty(found), Some(wanted));
        }
        if diff.attributes.is_empty() {
            return Ok(Vec::new());
        }

        let before = if saved.is_empty() { &now } else { &saved };
        // The node records the original value, so that a prune can restore it.
        let mut change = match self.value {
            None => history.record_removal(),
            // There is nothing to restore later if the saved value stays, or if the boolean does not exist yet.
            Some(_) if before == wanted || before.is_empty() => ResourceChange::default(),
            Some(_) => history.record_change(before, wanted),
        };
        change.title = format!("turn the SELinux boolean {} {wanted}", self.name());
        change.action = self.build_action(wanted);

        if now.is_empty() {
            change.judged_then = Some(expect_from_package(self, "such boolean", effects)?);
            change.undo = Undo::never("a package brings the boolean");
        } else {
            change.guards_access = LOGIN_WORDS.iter().any(|word| self.name().contains(word));
            change.undo = Undo::runs(self.build_action(before).to_script());
        }
        Ok(vec![ResourceChange { diff, ..change }])
    }

    fn simulate(&self, facts: &mut Facts) {
        let value = self.value.map(format_value).unwrap_or_default();
        facts.put(&self.request(), &BooleanFact::Present { now: value.to_owned(), saved: value.to_owned() });
    }
}

impl SelinuxBooleanResource {
    fn request(&self) -> FactRequest {
        FactRequest::typed::<BooleanFact>(KIND.name, [self.name()])
    }

    fn build_action(&self, value: &str) -> OperationAction {
        OperationAction::call("selinux_boolean_set", [self.name(), value])
    }
}

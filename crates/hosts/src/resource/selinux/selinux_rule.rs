//! The shared parts of the kinds for SELinux: their facts, and the rules that give a type to a port or a folder.

use super::value_history::ValueHistory;
use crate::resource::files::path::{add_place, unknown_state_problem};
use crate::resource::packages::package_transaction::{self, PackageAction, PackageStep, PackageTransaction};
use crate::resource::*;

/// The package with `semanage` on Debian, EL and openSUSE.
const TOOLS_PACKAGE: &str = "policycoreutils-python-utils";

/// Returns the answer to `request`; `None` if the node has no SELinux.
///
/// # Errors
/// The answer is unknown.
pub(super) fn read_answer<'a>(
    resource: &dyn Resource,
    facts: &'a Facts,
    request: &FactRequest,
) -> Result<Option<&'a FactFields>, Problem> {
    let fields = facts.known_fields(request).map_err(|words| unknown_state_problem(resource, &words))?;
    Ok((fields.bytes("state") != Some(b"absent")).then_some(fields))
}

/// Checks the name of a type or a boolean.
pub(super) fn check_name(from: &ResourceAttributes<'_>, name: &str) -> Result<(), Problem> {
    let is_valid = name.starts_with(|c: char| c.is_ascii_alphabetic())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || "_.-".contains(c));
    if is_valid {
        return Ok(());
    }
    let what = format!("`{}` is not a valid name in a policy", name.escape_debug());
    Err(from.problem(&what).expected("expected letters, digits and `_.-`"))
}

/// Returns the note for a type or a boolean that the policy lacks.
///
/// # Errors
/// No earlier package can bring it.
pub(super) fn expect_from_package(
    resource: &dyn Resource,
    what: &str,
    effects: &PlannedEffects,
) -> Result<ChangeNote, Problem> {
    if effects.any_new_package_but(TOOLS_PACKAGE) {
        return Ok(ChangeNote::Precondition(format!("the policy has no {what} yet; an earlier package must bring it")));
    }
    let what = format!("{} `{}`: the policy of the node has no {what}", resource.kind(), resource.name());
    Err(add_place(resource, Problem::new(what))
        .help("correct the name, or declare the package with that part of the policy before this resource"))
}

/// Builds the removal of an entry of the node's list, which no attributes can describe.
pub(super) fn build_for_prune(
    id: &ResourceId,
    kind: &'static str,
    build: impl FnOnce(CommonAttributes) -> Arc<dyn Resource>,
) -> BuiltResource {
    let values = PlainValue::map();
    let from = ResourceAttributes::new(kind, id.name(), &values, None);
    Ok(build(from.common(id.name())?))
}

/// The desired state of a port or a folder.
#[derive(Debug)]
pub(super) enum WantedRule {
    /// It has this type, or one of `instead`.
    Type {
        name: String,
        instead: Vec<String>,
    },
    Absent,
    /// The rule is as it was before suil changed it.
    Original,
}

/// The facts about the rule of a port or a folder.
pub(super) struct FoundRule {
    /// The policy's own name of the wanted type, which may be an alias; empty if the policy lacks it.
    pub wanted: String,
    /// The type of the local rule for exactly this port or folder; empty if it has none.
    pub saved: String,
    /// The type that all rules together give it.
    pub effective: String,
    has_semanage: bool,
}

impl FoundRule {
    pub fn read(fields: &FactFields) -> FoundRule {
        let [wanted, saved, effective] =
            ["wanted", "saved", "effective"].map(|key| fields.text(key).unwrap_or_default());
        FoundRule { wanted, saved, effective, has_semanage: fields.bytes("semanage") != Some(b"no") }
    }
}

/// A port or a folder that can have a rule.
pub(super) trait RuleSubject: Resource {
    fn wanted_rule(&self) -> &WantedRule;

    /// The subject in a title, such as `the port 2222/tcp`.
    fn describe(&self) -> String;

    /// The action that gives the rule this type, or removes the rule if the type is empty.
    fn build_action(&self, type_name: &str) -> OperationAction;
}

impl WantedRule {
    pub fn read(from: &ResourceAttributes<'_>) -> Result<WantedRule, Problem> {
        let instead = from.list("instead")?.unwrap_or_default();
        instead.iter().chain(&from.text("type")?).try_for_each(|name| check_name(from, name))?;
        Ok(if from.present()? {
            WantedRule::Type { name: from.required("type")?, instead }
        } else {
            WantedRule::Absent
        })
    }

    /// The wanted type; empty if it has none.
    pub fn type_name(&self) -> &str {
        if let WantedRule::Type { name, .. } = self { name } else { "" }
    }

    /// True if `type_name` does the job.
    pub fn accepts(&self, found: &FoundRule, type_name: &str) -> bool {
        let WantedRule::Type { name, instead } = self else { return false };
        !type_name.is_empty() && instead.iter().chain([name, &found.wanted]).any(|good| good == type_name)
    }

    pub fn to_value(&self) -> PlainValue {
        let WantedRule::Type { name, instead } = self else {
            return PlainValue::from_iter([("ensure", PlainValue::from("absent"))]);
        };
        let mut wanted = PlainValue::from_iter([("ensure", PlainValue::from("present")), ("type", name.into())]);
        if !instead.is_empty() {
            wanted.set("instead", instead.iter().map(PlainValue::from).collect::<PlainValue>());
        }
        wanted
    }

    /// Changes the answer to the one after a run. `keys` are the fields that have a type.
    pub fn simulate(&self, facts: &mut Facts, request: FactRequest, keys: &[&str]) {
        let types = ["wanted", "saved", "effective"].iter().chain(keys).map(|key| (*key, self.type_name()));
        facts.insert(request, FactAnswer::Known(FactFields::from_pairs(types.chain([("state", "present")]))));
    }
}

/// Returns the change of the rule, if it needs one. `is_covered`: the subject has a good type already.
///
/// # Errors
/// The policy lacks the type.
pub(super) fn compare_rule(
    subject: &impl RuleSubject,
    found: &FoundRule,
    is_covered: bool,
    facts: &Facts,
    effects: &PlannedEffects,
) -> Result<Option<ResourceChange>, Problem> {
    if is_covered {
        return Ok(None);
    }
    let history = ValueHistory::read(&subject.id(), facts);
    let new = match subject.wanted_rule() {
        WantedRule::Type { name, .. } if found.wanted.is_empty() => name,
        WantedRule::Type { .. } => &found.wanted,
        WantedRule::Absent => "",
        WantedRule::Original => history.find_original(&found.saved).unwrap_or(&found.saved),
    };
    let (verb, word, recorded) = match subject.is_wanted() {
        true if found.saved.is_empty() => (OperationVerb::Create, "set", history.record_change("", new)),
        true => (OperationVerb::Change, "set", history.record_change(&found.saved, new)),
        false if new == found.saved => return Ok(None),
        false if new.is_empty() => (OperationVerb::Remove, "remove", history.record_removal()),
        false => (OperationVerb::Change, "restore", history.record_removal()),
    };
    let is_unknown = subject.is_wanted() && found.wanted.is_empty();
    let before = if subject.is_wanted() { &found.effective } else { &found.saved };
    let shown = |name: &str| (!name.is_empty()).then(|| name.to_owned());
    Ok(Some(ResourceChange {
        verb,
        title: format!("{word} the SELinux type of {}", subject.describe()),
        diff: ResourceDiff::default().attribute("type", shown(before), shown(new)),
        action: subject.build_action(new),
        undo: Undo::runs(subject.build_action(&found.saved).to_script()),
        judged_then: is_unknown.then(|| expect_from_package(subject, &format!("type `{new}`"), effects)).transpose()?,
        ..recorded
    }))
}

/// Returns `change`, after the installation of `semanage` if the node lacks it.
///
/// # Errors
/// suil knows no package tool of the node.
pub(super) fn add_tools(
    subject: &dyn Resource,
    change: ResourceChange,
    found: &FoundRule,
    facts: &Facts,
    effects: &PlannedEffects,
) -> Result<Vec<ResourceChange>, Problem> {
    let installed = Effect::Package(TOOLS_PACKAGE.to_owned());
    if found.has_semanage || effects.has(&installed) {
        return Ok(vec![change]);
    }
    let Some(tool) = PackageTool::for_family(&facts.family) else {
        let what = format!("{} `{}`: the node has no semanage", subject.kind(), subject.name());
        return Err(add_place(subject, Problem::new(what)).help("install it on the node"));
    };
    let step = PackageStep {
        action: PackageAction::Install,
        allow: Vec::new(),
        spec: TOOLS_PACKAGE.to_owned(),
        title: Some(("install", TOOLS_PACKAGE.to_owned())),
        was_dependency: false,
    };
    let install = ResourceChange {
        // With another verb, the rule of a removal would leave the node's list already here.
        verb: if subject.is_wanted() { OperationVerb::Create } else { OperationVerb::Run },
        title: format!("install {TOOLS_PACKAGE}, which has semanage"),
        action: ActionCode::Packages(PackageTransaction::new(tool, vec![step])).into(),
        brings: vec![installed],
        undo: Undo::leaves(format!("package {TOOLS_PACKAGE}"), package_transaction::STAYS),
        ..ResourceChange::default()
    };
    Ok(vec![install, change])
}

//! `selinux_label`: the SELinux type of a folder and all its content, as a rule of the policy and on the files.
//!
//! The "rule" says which type the files should have, and the "label" is the type that they really have. In a found
//! rule, `saved` is the type of the local rule for exactly this folder, or empty, and `effective` is the type that all
//! rules together give it.

use super::selinux_rule::{self, FoundRule, RuleSubject, WantedRule, add_tools, compare_rule, read_type, read_types};
use super::value_history::ValueHistory;
use crate::impl_declared;
use crate::resource::shared::path::is_below;
use crate::resource::shared::*;

pub const KIND: ResourceKind = ResourceKind {
    name: "selinux_label",
    purpose: "Gives a folder and its contents an SELinux label.",
    naming: ResourceNaming { placeholder: "PATH", meaning: "the folder's absolute path, not a pattern" },
    attributes: LabelAttributes::TABLE,
    build,
    join: None,
    footprint: |_| Footprint::NODE,
    tools: &[],
    failure: FailedChange::Partial,
    undo: UndoRule::BY_CHANGE,
    // After the label has left the data, a prune restores the rule that the folder had before suil changed it.
    removal: Some(selinux_rule::restore_with(build_removal, RemovalGuard::Never)),
    mount_order: MountOrder::ByPath,
};

#[derive(Attributes)]
struct LabelAttributes {
    /// The folder's SELinux type, such as `httpd_sys_content_t`.
    #[attribute(required, read = read_type)]
    r#type: Option<String>,
    /// Other types; if the folder has one of them, suil leaves it alone.
    #[attribute(read = read_types)]
    instead: Vec<String>,
    /// The types that suil may replace.
    #[attribute(if_omitted = "all types", for_stock_modules, read = read_types)]
    over: Option<Vec<String>>,
    /// `absent` removes the local rule.
    ensure: Ensure,
}

#[derive(Fields)]
enum LabelFact {
    #[field(state = "present")]
    Present(FoundFolder),
    #[field(state = "absent")]
    NoSelinux,
}

#[derive(Fields)]
struct FoundFolder {
    #[field(flatten)]
    rule: FoundRule,
    /// The type of the folder itself; empty if it is missing.
    label: String,
    obstacle: LabelObstacle,
}

/// Why suil does not label a folder.
#[derive(Clone, Copy, Choice)]
enum LabelObstacle {
    #[choice(word = "")]
    None,
    System,
    Home,
    Symlink,
    Mount,
}

#[derive(Debug)]
struct SelinuxLabelResource {
    common: CommonAttributes,
    rule: WantedRule,
    /// The types that it may replace. `None`: all.
    over: Option<Vec<String>>,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let folder = from.absolute_path("folder", from.name)?;
    let LabelAttributes { r#type, instead, over, ensure } = Attributes::read(from)?;
    let rule = WantedRule::new(from, ensure, r#type, instead)?;
    Ok(Arc::new(SelinuxLabelResource { common: from.common(folder)?, rule, over }))
}

fn build_removal(id: &ResourceId) -> BuiltResource {
    let common = CommonAttributes::without_declaration(KIND.name, id.name());
    Ok(Arc::new(SelinuxLabelResource { common, rule: WantedRule::Original, over: None }))
}

/// Returns the regular expression for exactly this path. The files of SELinux take only ASCII, and no blanks.
fn escape_path(path: &str) -> String {
    let escape = |byte: u8| match char::from(byte) {
        c if c.is_ascii_alphanumeric() || "/_-".contains(c) => c.to_string(),
        '.' => r"\.".to_owned(),
        // Without the brackets, libselinux 3.8 prints a warning each time that it reads the rule.
        _ => format!(r"[\x{byte:02x}]"),
    };
    path.bytes().map(escape).collect()
}

impl_declared!(SelinuxLabelResource, KIND.name);

impl Resource for SelinuxLabelResource {
    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request()]
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = self.rule.to_value();
        self.over.add_to(&mut wanted, "over");
        wanted
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let LabelFact::Present(folder) = facts.require(self, &self.request())? else { return Ok(Vec::new()) };
        // `warn` reports a folder that suil refuses to label.
        if self.explain_refusal(&folder, facts).is_some() {
            return Ok(Vec::new());
        }

        let found = &folder.rule;
        let has_right_type =
            self.rule.accepts(found, &found.effective) && !self.would_inherit_wrong_type(found, effects);
        let change = if has_right_type { None } else { compare_rule(self, &self.rule, found, facts, effects)? };
        let Some(mut change) = change else { return Ok(Vec::from_iter(self.compare_files(&folder))) };
        // sshd cannot read keys with another type, which could lock suil out.
        change.guards_access = self.name().ends_with("/.ssh") && self.rule.type_name() != "ssh_home_t";
        // This installs `semanage` first, if the node lacks it.
        add_tools(self, change, found, facts, effects)
    }

    fn warn(&self, facts: &Facts) -> Option<Problem> {
        let LabelFact::Present(folder) = facts.read(&self.request()).ok()? else { return None };
        let (reason, help) = self.explain_refusal(&folder, facts)?;
        let what = format!("`{}` does not get the SELinux type {}: {reason}", self.name(), self.rule.type_name());
        (!self.rule.accepts(&folder.rule, &folder.label)).then(|| Problem::warning(what).help(help))
    }

    fn simulate(&self, facts: &mut Facts) {
        let label = self.rule.type_name().to_owned();
        let folder = FoundFolder { rule: self.rule.simulate(), label, obstacle: LabelObstacle::None };
        facts.put(&self.request(), &LabelFact::Present(folder));
    }
}

impl RuleSubject for SelinuxLabelResource {
    fn describe(&self) -> String {
        self.name().to_owned()
    }

    fn build_action(&self, type_name: &str) -> OperationAction {
        OperationAction::call("selinux_label_set", [self.name(), &escape_path(self.name()), type_name])
    }
}

impl SelinuxLabelResource {
    fn request(&self) -> FactRequest {
        FactRequest::typed::<LabelFact>(KIND.name, [self.name(), &escape_path(self.name()), self.rule.type_name()])
    }

    /// Returns the reason and the help if suil does not label the folder.
    fn explain_refusal(&self, folder: &FoundFolder, facts: &Facts) -> Option<(String, &'static str)> {
        let (reason, help) = match folder.obstacle {
            _ if !self.is_wanted() => return None,
            LabelObstacle::None => return self.explain_foreign_type(&folder.rule, facts),
            LabelObstacle::System => ("it is a folder of the system", "use a folder of its own"),
            LabelObstacle::Home => ("it contains SSH keys, which would no longer work", "use a folder inside the home"),
            LabelObstacle::Symlink => (
                "its path has a symlink",
                "declare a `selinux_label` for a folder that contains the link and its target",
            ),
            LabelObstacle::Mount => (
                "its file system stores no labels",
                "mount it with `context=`, or turn on the boolean for that file system",
            ),
        };
        Some((reason.to_owned(), help))
    }

    /// Returns the reason and the help if `over` does not allow suil to replace the folder's current type.
    fn explain_foreign_type(&self, found: &FoundRule, facts: &Facts) -> Option<(String, &'static str)> {
        let is_listed = self.over.as_ref()?.contains(&found.effective);
        let is_set_by_suil =
            !found.saved.is_empty() && ValueHistory::read(&self.id(), facts).find_original(&found.saved).is_some();
        let may_replace =
            is_listed || is_set_by_suil || found.effective.is_empty() || self.rule.accepts(found, &found.effective);
        let reason = format!("another program may need its type {}", found.effective);
        (!may_replace).then_some((reason, "use another folder, or set the type with `semanage fcontext`"))
    }

    /// True if the folder has no rule of its own, and the data gives another type to a folder above it.
    fn would_inherit_wrong_type(&self, found: &FoundRule, effects: &PlannedEffects) -> bool {
        let labels = effects.declared.iter().filter_map(|other| other.downcast::<SelinuxLabelResource>());
        let outer = labels.filter(|other| other.name() != self.name() && is_below(self.name(), other.name()));
        let nearest = outer.max_by_key(|other| other.name().len());

        let outer_type = nearest.and_then(|other| non_empty(other.rule.type_name()));
        found.saved.is_empty() && outer_type.is_some_and(|name| !self.rule.accepts(found, name))
    }

    /// Returns the change for a folder whose rule is right, but whose label is not.
    fn compare_files(&self, FoundFolder { rule, label, .. }: &FoundFolder) -> Option<ResourceChange> {
        (self.is_wanted() && !label.is_empty() && !self.rule.accepts(rule, label)).then(|| ResourceChange {
            title: format!("restore the SELinux labels in {}", self.name()),
            diff: ResourceDiff::of("label", Some(label), Some(&rule.effective)),
            action: OperationAction::call("selinux_relabel", [self.name()]),
            undo: Undo::never("the earlier labels are not saved"),
            ..ResourceChange::default()
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        fn the_expression_of_a_path_is_one_word_that_matches_only_the_path(path in "/(.|\n){1,12}", other in "/.{1,12}") {
            let escaped = escape_path(&path);
            proptest::prop_assert!(escaped.bytes().all(|byte| byte.is_ascii_graphic() && !b"\"'#".contains(&byte)));
            let expression = regex::bytes::Regex::new(&format!("(?-u)^{escaped}$")).expect("an expression");
            proptest::prop_assert!(expression.is_match(path.as_bytes()));
            proptest::prop_assert_eq!(expression.is_match(other.as_bytes()), other == path);
        }
    }
}

//! The changes of several packages as one transaction.

use crate::resource::{ActionCode, CommandGuard, OperationVerb, PackageTool, ResourceChange, ScriptTurn, UndoScript};
use std::collections::BTreeMap;
use suil_base::core::{plural::format_count, shell};

/// Why an undo leaves a new package.
pub const STAYS: &str = "new packages are not removed";
/// Why the undo of a removal without a [`PrunedState`] is not exact.
pub const RETURNS_AS_NEW: &str = "they are as after a new installation";

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PackageTransaction {
    pub tool: PackageTool,
    pub steps: Vec<PackageStep>,
    /// True if the uploads of its operation are answers for debconf.
    pub has_answers: bool,
    /// Set for a prune, which knows every package that it removes.
    pub pruned: Option<PrunedState>,
}

/// The state of the packages before a prune. An undo returns to it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PrunedState {
    pub versions: BTreeMap<String, String>,
    /// The services that were active, and whose processes must be gone afterwards.
    pub active_services: Vec<String>,
    /// The units that did not run. An installation may start them.
    pub idle_units: Vec<String>,
    /// True if the run has installed a conflicting package, which must make room again.
    pub was_replaced: bool,
}

/// The change of one package. Its texts consist of checked characters, and are not quoted.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PackageStep {
    pub action: PackageAction,
    pub allow: Vec<String>,
    /// The name, `NAME=VERSION` or `NAME@SOURCE`.
    pub spec: String,
    /// The verb of its title, and the object. `None` for a package that only goes along with another one.
    pub title: Option<(&'static str, String)>,
    /// True if the package was installed only as a dependency before.
    pub was_dependency: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PackageAction {
    Install,
    Latest,
    /// Marks a dependency as installed for itself.
    Keep,
    Remove,
    Purge,
    /// Keeps away a package that another one may recommend.
    Avoid,
}

impl PackageAction {
    pub fn word(self) -> &'static str {
        match self {
            PackageAction::Install => "install",
            PackageAction::Latest => "latest",
            PackageAction::Keep => "keep",
            PackageAction::Remove => "remove",
            PackageAction::Purge => "purge",
            PackageAction::Avoid => "avoid",
        }
    }

    pub fn removes(self) -> bool {
        matches!(self, PackageAction::Remove | PackageAction::Purge | PackageAction::Avoid)
    }
}

impl PackageTransaction {
    pub fn new(tool: PackageTool, steps: Vec<PackageStep>) -> PackageTransaction {
        PackageTransaction { tool, steps, has_answers: false, pruned: None }
    }

    pub fn to_script(&self) -> String {
        let mut script = self.format_changes();
        if self.has_answers {
            script.insert_str(0, "apt_answer \"$@\"\n");
        }
        if let Some(pruned) = self.pruned.as_ref().filter(|pruned| !pruned.active_services.is_empty()) {
            script +=
                &format!("end_removed_programs {}\n", shell::join(pruned.active_services.iter().map(String::as_str)));
        }
        script
    }

    /// One call for each group of like steps, or one for all if some packages are removed and others installed: after a
    /// failed download, the node must not lack both.
    fn format_changes(&self) -> String {
        let removes = |step: &PackageStep| step.action.removes();
        if !self.steps.iter().any(removes) || self.steps.iter().all(removes) {
            return self.format_calls(|_| true);
        }
        format!("package_together {} {}\n", self.tool.rules().name, self.format_groups(|_| true).join(" -- "))
    }

    /// The script that prints all packages which this transaction and the `earlier` ones would install. `None` if it
    /// installs nothing, or if a package comes from a file or a chosen repository.
    pub fn to_preview_script(&self, earlier: &[&PackageTransaction]) -> Option<String> {
        let installs = |step: &&PackageStep| matches!(step.action, PackageAction::Install | PackageAction::Latest);
        let first = self.steps.iter().find(installs)?;
        let steps = earlier.iter().chain([&self]).flat_map(|transaction| &transaction.steps);
        let mut words = vec![self.tool.rules().name.to_owned(), format!("-,{}", first.allow.join(","))];
        for step in steps.filter(|step| step.action != PackageAction::Keep) {
            (!step.spec.contains('@')).then_some(())?;
            words.push(format!("{}{}", step.spec, if step.action.removes() { "-" } else { "" }));
        }
        Some(format!("package_preview {}\n", shell::join(words.iter().map(String::as_str))))
    }

    /// The script that installs the removed packages again, and marks the earlier dependencies as such.
    pub fn build_undo_script(&self) -> Option<UndoScript> {
        let tool = self.tool.rules().name;
        let list = |is_listed: fn(&PackageStep) -> bool| -> Vec<&str> {
            self.steps.iter().zip(self.list_names()).filter(|(step, _)| is_listed(step)).map(|(_, name)| name).collect()
        };
        let removed = list(|step| matches!(step.action, PackageAction::Remove | PackageAction::Purge));
        let dependencies = list(|step| step.was_dependency && step.action != PackageAction::Avoid);
        let (mut lines, mut titles) = (Vec::new(), Vec::new());
        if let Some(pruned) = &self.pruned {
            let named = list(|step| step.title.is_some() && step.action == PackageAction::Remove);
            return Some(pruned.build_script(tool, &named, &removed, &dependencies));
        }
        if !removed.is_empty() {
            // They may conflict with the packages that took their place.
            let allow = if self.steps.iter().all(|step| step.action.removes()) { "-" } else { "removals" };
            lines.push(format!("package_change {tool} install {allow} {}", removed.join(" ")));
            titles.push(format!("install {} again", removed.join(", ")));
        }
        if !dependencies.is_empty() {
            lines.push(format!("{tool}_mark_dependency {}", dependencies.join(" ")));
            titles.push(format!("mark {} as a dependency", dependencies.join(", ")));
        }
        let (code, title) = (lines.join(" &&\n"), Some(titles.join("; ")));
        (!lines.is_empty()).then_some(UndoScript { code, turn: ScriptTurn::OnlyInUndo, title })
    }

    /// The script that prints the units of the packages which it removes.
    pub fn to_units_script(&self) -> Option<String> {
        let removals =
            self.steps.iter().filter(|step| matches!(step.action, PackageAction::Remove | PackageAction::Purge));
        let names = shell::join(removals.map(|step| step.spec.as_str()));

        let is_known = !names.is_empty() && self.tool.records_installations();
        is_known.then(|| format!("list_package_units {} {names}\n", self.tool.rules().name))
    }

    /// The script that prints which of the packages to install are not in the node's lists.
    pub fn to_unknown_names_script(&self) -> String {
        let installing = self.steps.iter().filter(|step| step.action == PackageAction::Install);
        let specs = installing.map(|step| step.spec.as_str());
        format!("package_list_unknown {} {}\n", self.tool.rules().name, shell::join(specs))
    }

    /// The names of its packages.
    pub fn list_names(&self) -> impl Iterator<Item = &str> {
        self.steps.iter().filter_map(|step| step.spec.split(['=', '@']).next())
    }

    fn format_calls(&self, keep: impl Fn(&&PackageStep) -> bool) -> String {
        self.format_groups(keep)
            .iter()
            .map(|group| format!("package_change {} {group}\n", self.tool.rules().name))
            .collect()
    }

    fn format_groups(&self, keep: impl Fn(&&PackageStep) -> bool) -> Vec<String> {
        let head = |step: &PackageStep| {
            format!(
                "{} {}",
                step.action.word(),
                if step.allow.is_empty() { "-".to_owned() } else { step.allow.join(",") }
            )
        };
        join_groups(self.steps.iter().filter(keep).map(|step| (head(step), step.spec.as_str())), " ")
    }
}

impl PrunedState {
    fn build_script(&self, tool: &str, named: &[&str], removed: &[&str], dependencies: &[&str]) -> UndoScript {
        let to_spec = |name: &&str| match self.versions.get(*name) {
            Some(version) => shell::quote(&format!("{name}={version}")),
            None => shell::quote(name),
        };
        let specs = Vec::from_iter(removed.iter().map(to_spec)).join(" ");
        let allow = if self.was_replaced { "no-recommends,removals" } else { "no-recommends" };

        let mut lines = vec![format!("package_change {tool} install {allow} {specs}")];
        if !dependencies.is_empty() {
            lines.push(format!("{tool}_mark_dependency {}", dependencies.join(" ")));
        }
        if !self.idle_units.is_empty() {
            // Some of them may be masked, or not loaded.
            let units = shell::join(self.idle_units.iter().map(String::as_str));
            lines.push(format!("{{ systemctl stop -- {units} 2>/dev/null || :; }}"));
        }

        let mut title = format!("install {} again", named.join(", "));
        if removed.len() > named.len() {
            title += &format!(", with {}", format_count(removed.len() - named.len(), "further package"));
        }
        UndoScript { code: lines.join(" &&\n"), turn: ScriptTurn::OnlyInUndo, title: Some(title) }
    }
}

/// The guard of a transaction that only keeps these packages away.
pub fn build_avoid_guard<'a>(tool: PackageTool, names: impl IntoIterator<Item = &'a str>) -> CommandGuard {
    let words = shell::join([tool.rules().name].into_iter().chain(names));
    CommandGuard::only_if(&format!("has_any_package {words}"), "no package has brought it")
}

/// Joins the changes of several packages.
pub fn join_changes(changes: &[ResourceChange]) -> ResourceChange {
    fn list_steps(change: &ResourceChange) -> impl Iterator<Item = (PackageTool, &PackageStep)> {
        let own = if let ActionCode::Packages(own) = &change.action.code { Some(own) } else { None };
        own.into_iter().flat_map(|own| own.steps.iter().map(|step| (own.tool, step)))
    }
    // The transaction itself keeps such a package away. Nothing changes, so there is nothing to show.
    let is_shown = |change: &&ResourceChange| list_steps(change).any(|(_, step)| step.action != PackageAction::Avoid);
    let shown: Vec<&ResourceChange> = changes.iter().filter(is_shown).collect();
    let shown = if shown.is_empty() { changes.iter().collect() } else { shown };
    let titles = shown.iter().flat_map(|change| list_steps(change)).flat_map(|(_, step)| &step.title);
    let verb = shown.first().map(|first| first.verb).filter(|verb| shown.iter().all(|change| change.verb == *verb));
    let all = || changes.iter().flat_map(list_steps);
    let tool = all().next().map(|(tool, _)| tool).unwrap_or_default();
    let guard = all()
        .all(|(_, step)| step.action == PackageAction::Avoid)
        .then(|| build_avoid_guard(tool, all().map(|(_, step)| step.spec.as_str())));
    let pruned = changes.iter().find_map(|change| match &change.action.code {
        ActionCode::Packages(own) => own.pruned.clone(),
        _ => None,
    });
    let mut joined = ResourceChange {
        guard,
        verb: verb.unwrap_or(OperationVerb::Change),
        title: join_groups(titles.map(|(word, object)| ((*word).to_owned(), object.as_str())), ", ").join("; "),
        action: ActionCode::Packages(PackageTransaction {
            tool,
            steps: all().map(|(_, step)| step.clone()).collect(),
            has_answers: changes.iter().any(|change| !change.action.uploads.is_empty()),
            pruned,
        })
        .into(),
        guards_access: shown.iter().any(|change| change.guards_access),
        judged_then: shown.iter().find_map(|change| change.judged_then.clone()),
        remarks: shown.iter().flat_map(|change| change.remarks.clone()).collect(),
        brings: shown.iter().flat_map(|change| change.brings.clone()).collect(),
        ..ResourceChange::default()
    };
    joined.action.uploads = changes.iter().flat_map(|change| change.action.uploads.clone()).collect();
    changes.iter().for_each(|change| joined.undo.join(change.undo.clone()));
    if let ActionCode::Packages(transaction) = &joined.action.code {
        joined.undo.script = transaction.build_undo_script().or(joined.undo.script);
        joined.undo.stays.retain(|(_, why)| transaction.pruned.is_none() || *why != RETURNS_AS_NEW);
    }
    joined.diff.attributes = shown.iter().flat_map(|change| change.diff.attributes.clone()).collect();
    joined
}

/// Each head with its items, in the order in which the heads first occur.
fn join_groups<'a>(items: impl Iterator<Item = (String, &'a str)>, separator: &str) -> Vec<String> {
    let mut groups: indexmap::IndexMap<String, Vec<&str>> = indexmap::IndexMap::new();
    items.for_each(|(head, item)| groups.entry(head).or_default().push(item));
    groups.iter().map(|(head, items)| format!("{head} {}", items.join(separator))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_format_has_one_call_for_each_group() {
        let step = |action, allow: &[&str], spec: &str| PackageStep {
            action,
            allow: allow.iter().map(|word| (*word).to_owned()).collect(),
            spec: spec.to_owned(),
            title: None,
            was_dependency: false,
        };
        let steps = vec![
            step(PackageAction::Remove, &[], "docker.io"),
            step(PackageAction::Install, &["held"], "docker-ce=5"),
            step(PackageAction::Install, &["held"], "containerd.io"),
        ];
        let both = PackageTransaction::new(PackageTool::Apt, steps);
        assert_eq!(
            both.to_script(),
            "package_together apt remove - docker.io -- install held docker-ce=5 containerd.io\n"
        );
    }
}

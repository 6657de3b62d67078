//! The operations of an undo that restore accounts, rights and settings. `collector/undo/states.sh` describes such states.

use super::journal_report::{JournalRecord, SavedThing, StateLines};
use super::{UndoPlanner, UndoTurn};
use crate::resource::{NodeState, OperationAction, OperationVerb, ResourceChange, ResourceDiff, ResourceId, Undo};
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// Each type of state, with the kind of its resources and its name in a plan. A type whose key is `-` exists once.
const TYPES: [(&str, &str, &str); 16] = [
    ("acl", "acl", "the ACL of"),
    ("alternative", "alternative", "the alternative"),
    (NodeState::CHECKOUT, "checkout", "the checkout"),
    ("firewall", "command", "the rules of the firewall"),
    ("group", "group", "group"),
    ("hostname", "hostname", "the host name"),
    ("kernel_module", "kernel_module", "the kernel module"),
    ("mariadb_database", "database", "database"),
    ("mariadb_user", "database_user", "database user"),
    (NodeState::MOUNT_OPTIONS, "mount", "the options of"),
    ("postgresql_database", "database", "database"),
    ("postgresql_rights", "grant", "the rights of"),
    ("postgresql_user", "database_user", "database user"),
    ("swap", "swap", "the swap"),
    ("sysctl", "sysctl", "the kernel parameter"),
    ("user", "user", "user"),
];

/// The number of lines of a state that a plan shows.
const SHOWN_LINES: usize = 20;

/// A state that the run has saved, with its lines before the run, after it, and now.
pub(super) struct StateHistory<'a> {
    pub record: &'a JournalRecord,
    pub kind: &'a str,
    pub key: &'a str,
    file: &'a str,
    pub before: &'a StateLines,
    pub after: Option<&'a StateLines>,
    pub now: Option<&'a StateLines>,
}

/// The names of the lines that differ. Lines that only inform are left out.
fn list_differences<'a>(one: &'a StateLines, other: &'a StateLines) -> BTreeSet<&'a str> {
    let names = one.keys().chain(other.keys()).filter(|name| *name != "stays" && !name.starts_with('?'));
    names.filter(|name| one.get(*name) != other.get(*name)).map(String::as_str).collect()
}

impl<'a> UndoPlanner<'a> {
    /// The states of the run, each with its earliest record.
    pub(super) fn list_states(&self) -> Vec<StateHistory<'a>> {
        let report = self.report;
        let mut seen = BTreeSet::new();
        let read = |record: &'a JournalRecord| {
            let SavedThing::State { kind, key, file } = &record.saved else { return None };
            let name = format!("{kind}\t{key}");
            let (after, now) =
                (report.after.as_ref().and_then(|after| after.find_state(&name)), report.now.find_state(&name));
            let is_needed = seen.insert(name) && !self.kept_steps.contains(&record.step);
            is_needed.then_some(StateHistory {
                record,
                kind,
                key,
                file,
                before: report.before.find_state(file)?,
                after,
                now,
            })
        };
        report.records.iter().filter_map(read).collect()
    }

    pub(super) fn restore_states(&mut self) {
        for state in self.list_states() {
            let Some((_, kind, noun)) = TYPES.iter().find(|(name, ..)| *name == state.kind) else { continue };
            let key = state.key.strip_prefix("/proc/sys/").map_or(state.key.to_owned(), |key| key.replace('/', "."));
            let thing = if key == "-" { (*noun).to_owned() } else { format!("{noun} {key}") };
            let is_rolled_back = self.find_step(state.record.step).is_some_and(|step| step.is_undone);
            if !is_rolled_back && let Some((names, now)) = self.compare_state(&state, &thing) {
                self.add_state_operation(&state, ResourceId::new(kind, &key), &thing, &names, now);
            }
        }
    }

    /// Returns the names of the lines to restore, and the present lines.
    fn compare_state(&mut self, state: &StateHistory<'a>, thing: &str) -> Option<(BTreeSet<&'a str>, &'a StateLines)> {
        let (step, before) = (state.record.step, state.before);
        let changed = state.after.or(state.now).map(|after| list_differences(before, after));
        if changed.as_ref().is_some_and(BTreeSet::is_empty) {
            return None;
        }
        let Some((now, changed)) = state.now.zip(changed) else {
            self.leave(step, thing, "its present state cannot be read");
            return None;
        };
        if let Some(why) = now.get("stays").filter(|_| before.is_empty()) {
            self.leave(step, thing, why);
            return None;
        }
        self.mark_changed(step);
        let mut names = list_differences(before, now);
        names.retain(|name| now.is_empty() || changed.contains(name));
        let is_edited = |name: &&&str| state.after.is_none_or(|after| after.get(**name) != now.get(**name));
        let edited: Vec<&str> = names.iter().filter(is_edited).map(|name| name.trim_start_matches('!')).collect();
        if !edited.is_empty() && state.kind == "firewall" {
            // Programs such as fail2ban change them all the time. The services of the firewall still read their earlier files.
            return None;
        }
        if now.is_empty() && !edited.is_empty() {
            self.plan.conflicts.push(format!("{thing} was removed"));
        } else if !edited.is_empty() {
            self.plan.conflicts.push(format!("{thing} has changed: {}", edited.join(", ")));
        }
        self.check_numbers(state, thing, &names);
        (!names.is_empty()).then_some((names, now))
    }

    /// A uid or gid that returns may belong to a newer account by now. The accounts of the same run give theirs back.
    fn check_numbers(&mut self, state: &StateHistory<'a>, thing: &str, names: &BTreeSet<&str>) {
        let Some(numbers) = self.report.now.find_state("numbers\t-") else { return };
        for name in ["uid", "gid"].into_iter().filter(|name| names.contains(name)) {
            let Some(number) = state.before.get(name) else { continue };
            let Some(owner) = numbers.get(&format!("{name} {number}")) else { continue };
            if self.list_states().iter().all(|other| other.key != *owner) {
                self.plan.conflicts.push(format!("{thing} had the {name} {number}, which now belongs to {owner}"));
            }
        }
    }

    fn add_state_operation(
        &mut self,
        state: &StateHistory<'a>,
        id: ResourceId,
        thing: &str,
        names: &BTreeSet<&str>,
        now: &StateLines,
    ) {
        let (record, before) = (state.record, state.before);
        let is_new = match state.kind {
            NodeState::USER => !before.contains_key("uid"),
            kind => before.is_empty() && kind != "postgresql_rights",
        };
        let turn = match state.kind {
            "firewall" => UndoTurn::Firewall,
            "user" | "group" if is_new => UndoTurn::Accounts(Reverse((record.step, record.line))),
            // git refuses to overwrite the files that the same step has saved.
            NodeState::CHECKOUT => UndoTurn::Backwards(Reverse((record.step, usize::MAX))),
            _ => UndoTurn::reverse(record),
        };
        let mut diff = ResourceDiff::default();
        for name in names.iter().filter(|name| !is_new && (!now.is_empty() || !name.starts_with('!'))).take(SHOWN_LINES)
        {
            let show = |lines: &StateLines, hidden: &str| {
                lines.get(*name).map(|value| if name.starts_with('!') { hidden } else { value }.to_owned())
            };
            let present = show(now, "set").filter(|_| !name.starts_with('!') || !before.contains_key(*name));
            diff.add(name.trim_start_matches('!'), present.as_deref(), show(before, "as before the run").as_deref());
        }
        let joined = Vec::from_iter(names.iter().copied()).join("\n");
        let is_removed_user = is_new && state.kind == NodeState::USER;
        let change = ResourceChange {
            remarks: Vec::from_iter(
                is_removed_user.then(|| ("note", "this logs the user out and stops their processes".to_owned())),
            ),
            verb: match (is_new, now.is_empty()) {
                (true, _) => OperationVerb::Remove,
                (_, true) => OperationVerb::Create,
                _ => OperationVerb::Change,
            },
            title: format!("{} {thing}", if is_new { "remove" } else { "restore" }),
            diff,
            action: OperationAction::script(self.call_with_run([
                "journal_restore_state",
                state.kind,
                state.key,
                state.file,
                &joined,
            ])),
            undo: TYPES
                .iter()
                .find(|(name, ..)| *name == state.kind)
                .filter(|_| state.kind != "firewall")
                .map_or_else(Default::default, |(name, ..)| {
                    Undo::saves([NodeState::Value(name, state.key.to_owned())])
                }),
            guards_access: state.kind == "firewall" || state.kind == NodeState::USER && state.key == self.login_user,
            ..ResourceChange::default()
        };
        self.add_operation(record.step, turn, id, change);
    }
}

//! What else a changed unit file needs besides `daemon-reload`: a restart of the service, or new symlinks for its `[Install]` section.

use super::service::{UnitState, add_suffix, find_template, is_template, to_service_id};
use super::unit::{self, find_unit_of_path};
use crate::resource::shared::{
    Facts, NodeState, OperationVerb, Resource, ResourceChange, ResourceId, TextDiff, is_stock_place,
};
use std::collections::BTreeSet;
use suil_base::core::{PlainValue, shell};

/// systemd itself acts on these settings, so they apply to a running process too.
const SETTINGS_OF_MANAGER: &[&str] = &[
    "After",
    "Before",
    "Description",
    "Documentation",
    "ExecReload",
    "ExecStop",
    "ExecStopPost",
    "KillMode",
    "KillSignal",
    "OnFailure",
    "Restart",
    "RestartSec",
    "StartLimitBurst",
    "StartLimitIntervalSec",
    "SuccessExitStatus",
    "TimeoutStartSec",
    "TimeoutStopFailureMode",
    "TimeoutStopSec",
];
const INSTALL: &str = "[Install]";

#[derive(PartialEq, Eq)]
struct UnitSetting {
    section: String,
    key: String,
    value: String,
}

fn list_settings(text: &str) -> Vec<UnitSetting> {
    let lines = text.lines().map(str::trim).filter(|line| !line.starts_with(['#', ';']));
    let text = Vec::from_iter(lines).join("\n").replace("\\\n", " ");

    let mut settings = Vec::new();
    let mut section = "";
    for line in text.lines() {
        match line.split_once('=') {
            Some((key, value)) => settings.push(UnitSetting {
                section: section.to_owned(),
                key: key.trim().to_owned(),
                value: value.trim().to_owned(),
            }),
            None if line.starts_with('[') => section = line,
            None => {}
        }
    }
    settings
}

/// True if the change of a unit file takes effect only after a restart.
pub fn needs_restart(change: &ResourceChange) -> bool {
    let list_settings_of_process = |text: &str| {
        let mut settings = list_settings(text);
        settings.retain(|UnitSetting { section, key, .. }| {
            section != INSTALL && !SETTINGS_OF_MANAGER.contains(&key.as_str())
        });
        settings
    };

    // Without both whole texts, a restart is assumed to be needed.
    let text = change.diff.text.as_ref().filter(|text| !text.is_excerpt);
    text.is_none_or(|text| list_settings_of_process(&text.before) != list_settings_of_process(&text.after))
}

pub fn is_oneshot(text: &str) -> bool {
    list_settings(text).iter().any(|setting| setting.key == "Type" && setting.value == "oneshot")
}

/// The symlinks that `systemctl enable` makes for this unit.
fn list_boot_links(text: &str, unit: &str) -> BTreeSet<String> {
    let mut links = BTreeSet::new();
    for setting in list_settings(text).iter().filter(|setting| setting.section == INSTALL) {
        for name in setting.value.split_whitespace().filter(|name| !name.contains(['/', '%'])) {
            links.extend(match setting.key.as_str() {
                "WantedBy" => Some(format!("{name}.wants/{unit}")),
                "RequiredBy" => Some(format!("{name}.requires/{unit}")),
                "Alias" if !is_template(name) => Some(name.to_owned()),
                _ => None,
            });
        }
    }
    links.iter().map(|link| format!("{}/{link}", unit::FOLDER)).collect()
}

/// Completes a change if it rewrites a unit file or a drop-in.
pub fn complete_unit_change(
    change: &mut ResourceChange,
    is_of_stock_module: bool,
    is_declared: impl Fn(&ResourceId) -> bool,
    facts: &Facts,
) {
    let [file] = change.replaces.as_slice() else { return };
    let Some((unit, text)) = find_unit_of_path(&file.path).zip(change.diff.text.as_ref()) else { return };
    if change.verb == OperationVerb::Remove {
        return;
    }
    let (path, text) = (shell::quote(&file.path), text.clone());

    // A reworded unit keeps its modification time, because a unit file that is newer than its process would cause a restart later.
    let rewords_service = change.verb == OperationVerb::Change && unit.ends_with(".service") && !needs_restart(change);
    if rewords_service && (is_of_stock_module || is_declared(&to_service_id(&unit))) {
        // A new release of suil may reword the unit of a stock module, which should not restart the service.
        change.traits.triggers_nothing |= is_of_stock_module;

        // With the old time, nothing would show that a reload is still due.
        change.traits.unit_work = None;
        let keep_time = format!("touch -d \"@$unit_time\" -- {path}\nsystemctl daemon-reload\n");
        change.action.surround(&format!("unit_time=$(stat -c %Y -- {path})\n"), &keep_time);
    }

    let known_units =
        facts.iter().filter(|(request, _)| request.kind == "service").flat_map(|(request, _)| &request.args);
    let is_of_file = |known: &&String| **known == unit || find_template(known).as_ref() == Some(&unit);
    // The file may be a template, whose instances each have their own links. A new file has no links to move.
    if !text.before.is_empty() {
        known_units.filter(is_of_file).for_each(|unit| move_boot_links(change, unit, &text, facts));
    }
}

pub fn is_unit_of_user(resource: &dyn Resource) -> bool {
    resource.kind() == unit::KIND.name && !resource.place().is_some_and(is_stock_place)
}

/// True for a service of the user that restarts after a change of its unit, although no list names the unit.
pub fn follows_own_unit(service: &dyn Resource, facts: &Facts) -> bool {
    let declaration = service.declaration();
    let list = declaration.attributes.get("restart_on").and_then(PlainValue::as_list);
    let is_daemon = UnitState::read(facts, &add_suffix(service.name())).is_ok_and(|state| !state.runs_once());

    is_daemon && !list.is_some_and(<[PlainValue]>::is_empty) && !service.place().is_some_and(is_stock_place)
}

/// Says so if a running service keeps its old unit, because the data does not declare it.
pub fn note_undeclared_service(change: &mut ResourceChange, is_declared: impl Fn(&ResourceId) -> bool, facts: &Facts) {
    let [file] = change.replaces.as_slice() else { return };
    let Some(unit) = find_unit_of_path(&file.path).filter(|unit| unit.ends_with(".service")) else { return };

    let id = to_service_id(&unit);
    let is_running = UnitState::read(facts, &unit).is_ok_and(|state| state.is_up() && !state.runs_once());
    let keeps_old_unit = is_running && change.verb != OperationVerb::Remove && needs_restart(change);
    if keeps_old_unit && !is_declared(&id) {
        change.remarks.push(("in force", format!("at the next start; with `{id}:` in the data, suil restarts it")));
    }
}

/// Makes the symlinks of an enabled unit follow its new `[Install]` section. `systemctl reenable` would also delete links
/// that a person has added.
fn move_boot_links(change: &mut ResourceChange, unit: &str, text: &TextDiff, facts: &Facts) {
    let [before, after] = [&text.before, &text.after].map(|text| list_boot_links(text, unit));
    if before == after || !UnitState::read(facts, unit).is_ok_and(|state| state.has_boot_link()) {
        return;
    }

    let remove_link = |link: &String| format!("[ ! -L {0} ] || rm -- {0}\n", shell::quote(link));
    let mut script: String = before.difference(&after).map(remove_link).collect();
    script += &match after.is_empty() {
        true => "systemctl daemon-reload\n".to_owned(),
        false => format!("systemctl enable -q -- {}\n", shell::quote(unit)),
    };

    // An earlier operation may have disabled the unit.
    let tests = Vec::from_iter(before.iter().map(|link| format!("[ -L {} ]", shell::quote(link))));
    if !tests.is_empty() {
        script = format!("if {}; then\n{script}fi\n", tests.join(" || "));
    }

    change.action.surround("", &script);
    change.undo.states.extend((&before ^ &after).into_iter().map(NodeState::Entry));
    change.remarks.push(("at boot", format!("the links of {unit} follow its new [Install] section")));
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resource::shared::ResourceDiff;

    #[test]
    fn only_a_setting_of_the_process_needs_a_restart() {
        let before = "[Unit]\nDescription=a\n[Service]\nExecStart=app \\\n  --port 1\n[Install]\nWantedBy=a.target\n";

        for (old, new, is_needed) in [
            ("Description=a", "# new\nDescription = b", false),
            ("a.target", "b.target", false),
            ("[Service]", "[Service]\nRestart=always", false),
            ("--port 1", "--port 2", true),
            ("[Service]", "[Service]\nUser=app", true),
        ] {
            let text = TextDiff { before: before.to_owned(), after: before.replace(old, new), ..TextDiff::default() };
            let diff = ResourceDiff { text: Some(text), ..ResourceDiff::default() };
            assert_eq!(needs_restart(&ResourceChange { diff, ..ResourceChange::default() }), is_needed, "{new}");
        }
    }
}

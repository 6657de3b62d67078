//! Tests packages, services, accounts and machine settings: compares the whole text of the plan that follows from given
//! facts, and checks that a plan's result needs no second run.
//!
//! A file in `tests/resources/system_resources/` maps sentences to cases. A case has `family`, `user` (the login user), `facts`
//! (by the text of the request, or its beginning), `resources`, and `plan`, `problem`, `warning`, `lasting`, `fire` or `owed`
//! as text. Without a fact, a path is missing, a folder exists and a unit does not.

use std::path::Path;
use std::sync::Arc;
use suil_base::core::{PlainValue, Problem};
use suil_hosts::resource::{
    FactAnswer, FactFields, FactRequest, Facts, FileContent, PlannedChange, PlannedEffects, Resource, ResourceChange,
    TriggerAction, build_resource, plan_changes,
};

#[test]
fn every_case_is_planned_as_it_says() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/resources/system_resources");
    let mut files: Vec<_> =
        std::fs::read_dir(folder).expect("cases").map(|file| file.expect("a file").path()).collect();
    files.sort();
    let (mut count, mut wrong) = (0, String::new());
    for file in &files {
        let text = std::fs::read_to_string(file).expect("a file of cases");
        let cases = PlainValue::from_yaml(&text).unwrap_or_else(|words| panic!("{}: {words}", file.display()));
        for (sentence, case) in cases.as_map().expect("cases by sentence") {
            count += 1;
            let (key, wanted) = ["plan", "problem", "warning", "lasting", "fire", "owed"]
                .iter()
                .find_map(|key| case.get(key).and_then(PlainValue::as_str).map(|text| (*key, text)))
                .unwrap_or_else(|| panic!("{sentence}: nothing is expected"));
            let found = outcome(sentence, case, key);
            if found != wanted {
                wrong.push_str(&format!("--- {sentence}\n{found}"));
            }
        }
    }
    assert!(count > 30, "only {count} cases");
    assert_eq!(wrong, "");
}

fn outcome(sentence: &str, case: &PlainValue, key: &str) -> String {
    let resources = match resources(case) {
        Ok(resources) => resources,
        Err(problem) => return words(&[problem]),
    };
    let facts = facts(sentence, case, &resources);
    let force = case.get("force").and_then(PlainValue::as_bool).unwrap_or(false);
    let planned = match plan_changes(&resources, &facts, &mut PlannedEffects::default(), force) {
        Ok(planned) => planned,
        Err(problems) => return words(&problems),
    };
    match key {
        "fire" => fired(&resources, &facts, &planned),
        "warning" => {
            let warnings: Vec<Problem> = resources.iter().filter_map(|resource| resource.warn(&facts)).collect();
            planned.iter().map(|planned| shown(&planned.change)).chain([words(&warnings)]).collect()
        }
        "lasting" => {
            let differences = resources.iter().filter_map(|resource| resource.verify(&facts));
            words(&differences.map(|difference| difference.problem).collect::<Vec<_>>())
        }
        "owed" => owed(&resources, &facts),
        _ => {
            at_rest(sentence, &resources, &facts, &planned);
            planned.iter().map(|planned| shown(&planned.change)).collect()
        }
    }
}

fn resources(case: &PlainValue) -> Result<Vec<Arc<dyn Resource>>, Problem> {
    let declared = case.get("resources").and_then(PlainValue::as_list).expect("resources");
    let one = |declared: &PlainValue| {
        let mut attributes = declared.as_map().expect("a mapping").clone();
        let mut take = |key| match attributes.shift_remove(key) {
            Some(PlainValue::Str(text)) => text,
            other => panic!("{key} is {other:?}"),
        };
        let (kind, name) = (take("kind"), take("name"));
        build_resource(&kind, &name, &PlainValue::Map(attributes), None, None)
    };
    declared.iter().map(one).collect()
}

#[allow(clippy::field_reassign_with_default)]
fn facts(sentence: &str, case: &PlainValue, resources: &[Arc<dyn Resource>]) -> Facts {
    let text = |key: &str, default: &str| case.get(key).and_then(PlainValue::as_str).unwrap_or(default).to_owned();
    let mut facts = Facts::default();
    facts.family = text("family", "debian");
    facts.ssh_user = text("user", "root");
    let given = case.get("facts").and_then(PlainValue::as_map);
    for request in resources.iter().flat_map(|resource| resource.requests()) {
        let asked = format!("{} {} ", request.kind, request.args.join(" "));
        let given = given.and_then(|given| given.iter().find(|(key, _)| asked.starts_with(&format!("{key} "))));
        let answer = match given {
            Some((_, fields)) => answer(fields),
            None => unsaid(&request).unwrap_or_else(|| panic!("{sentence}: nothing is said of `{asked}`")),
        };
        facts.insert(request, answer);
    }
    facts
}

fn answer(fields: &PlainValue) -> FactAnswer {
    let text = |value: &PlainValue| match value {
        PlainValue::Str(text) => text.clone(),
        PlainValue::Int(number) => number.to_string(),
        other => panic!("a fact is {other:?}"),
    };
    match fields {
        PlainValue::Str(words) => FactAnswer::Unknown(words.clone()),
        fields => {
            let mut known = FactFields::default();
            for (name, value) in fields.as_map().expect("fields") {
                known.set(name, text(value));
            }
            FactAnswer::Known(known)
        }
    }
}

fn unsaid(request: &FactRequest) -> Option<FactAnswer> {
    let is_private_file = request.args.first().is_some_and(|path| {
        path.starts_with("/etc/suil-cron/")
            || [".labels", ".volumes", ".service.env"].iter().any(|end| path.ends_with(end))
    });
    let fields = match (request.kind, request.args.get(1).map(String::as_str)) {
        ("path", Some("-")) if !is_private_file => FactFields::from_pairs([("type", "directory")]),
        ("path", _) => FactFields::from_pairs([("type", "missing")]),
        ("service", _) => FactFields::from_pairs([("load", "not-found"), ("active", "inactive")]),
        ("mtime" | "user" | "group", _) => FactFields::from_pairs([("state", "absent")]),
        // The server runs, and has nothing but its own database.
        ("sql", Some("postgres" | "mysql")) => FactFields::default(),
        ("sql", _) => FactFields::from_pairs([("database", "missing")]),
        ("mounts_below" | "leaving_home", _) => FactFields::default(),
        ("archive_additions" | "folder_entries", _) => FactFields::from_pairs([("count", "0")]),
        ("machine", _) => FactFields::from_pairs([("machine", "m")]),
        ("account" | "ansible_jobs" | "cron_daemon" | "crontab_job" | "sudoers_after", _) => FactFields::default(),
        _ => return None,
    };
    Some(FactAnswer::Known(fields))
}

/// Checks that the state that a plan predicts for itself needs no further change.
fn at_rest(sentence: &str, resources: &[Arc<dyn Resource>], facts: &Facts, planned: &[PlannedChange]) {
    let mut settled = facts.clone();
    for planned in planned {
        for index in &planned.resources {
            resources[*index].simulate(&mut settled);
        }
    }
    let again = plan_changes(resources, &settled, &mut PlannedEffects::default(), false).expect("facts");
    let again: Vec<&str> = again.iter().map(|planned| planned.change.title.as_str()).collect();
    assert_eq!(again, Vec::<&str>::new(), "{sentence}: the second run");
    let owed: Vec<_> =
        resources.iter().filter_map(|resource| resource.as_triggered()?.pending_trigger(&settled)).collect();
    assert!(planned.is_empty() || owed.is_empty(), "{sentence}: {owed:?}");
}

fn fired(resources: &[Arc<dyn Resource>], facts: &Facts, planned: &[PlannedChange]) -> String {
    let mut out = String::new();
    for (index, resource) in resources.iter().enumerate() {
        let own = planned.iter().filter(|planned| planned.resources.contains(&index));
        let own: Vec<ResourceChange> = own.map(|planned| planned.change.clone()).collect();
        for trigger in resource.triggers() {
            let fired = resource.as_triggered().and_then(|triggered| triggered.fire(trigger.action, facts, &own));
            out.push_str(&format!("on {}: {}", trigger.on, fired.as_ref().map_or("nothing\n".to_owned(), shown)));
        }
    }
    out
}

fn owed(resources: &[Arc<dyn Resource>], facts: &Facts) -> String {
    let owed = resources.iter().filter_map(|resource| resource.as_triggered()?.pending_trigger(facts));
    owed.map(|(fire, why)| format!("{}: {why}\n", if fire == TriggerAction::Reload { "reload" } else { "restart" }))
        .collect()
}

/// Returns the whole of a change as text.
fn shown(change: &ResourceChange) -> String {
    let mut out = format!("{:?}: {}", change.verb, change.title);
    if change.guards_access {
        out.push_str(" (guards access)");
    }
    if let Some(judged) = &change.judged_then {
        out.push_str(&format!(" ({})", judged.as_str()));
    }
    out.push('\n');
    let word = |value: &Option<String>| value.clone().unwrap_or_else(|| "-".to_owned());
    for attribute in &change.diff.attributes {
        out.push_str(&format!("  {}: {} -> {}\n", attribute.name, word(&attribute.before), word(&attribute.after)));
    }
    if let Some(text) = &change.diff.text {
        out.extend(text.after.lines().map(|line| format!("  + {line}\n")));
    }
    out.extend(change.action.to_script().lines().map(|line| format!("  $ {line}\n")));
    for upload in &change.action.uploads {
        let content = match &upload.content {
            FileContent::Bytes(bytes) => format!("{} bytes", bytes.len()),
            FileContent::Download(_) => "a download".to_owned(),
            FileContent::File { .. } => panic!("no stream here"),
        };
        let place = upload.beside.as_deref().unwrap_or("the private folder");
        out.push_str(&format!("  > {content} to {place}\n"));
    }
    out
}

fn words(problems: &[Problem]) -> String {
    let one = |problem: &Problem| {
        let mut out = format!("{}\n", problem.what);
        let expected = problem.expected.iter().map(|text| format!("  {text}\n"));
        let notes = problem.notes.iter().map(|note| format!("  note: {}\n", note.text));
        let help = problem.help.iter().map(|text| format!("  help: {text}\n"));
        out.extend(expected.chain(notes).chain(help));
        out
    };
    problems.iter().map(one).collect()
}

//! The rows of the contract.

use super::example::read_text;
use super::trial::{Trial, Verdict, assign, ensure, has_operations};
use suil_base::core::{PlainValue, shell};
use suil_hosts::resource::FailedChange;

pub type Row = fn(&Trial<'_>) -> Verdict;

pub const ROWS: [(&str, Row); 7] = [
    ("twice", apply_twice),
    ("changes", change_each_attribute),
    ("texts", put_hard_texts),
    ("in_the_way", put_things_in_the_way),
    ("failure", make_it_fail),
    ("removal", remove_from_data),
    ("undo", undo_each_change),
];

const HARD_TEXT: &str = r#"it's "5%s" $(id>injected) \t #x"#;

/// The attributes after `with` of a case, and then its value of `name`.
fn change_attributes(attributes: &PlainValue, name: &str, case: &PlainValue) -> PlainValue {
    let mut changed = attributes.clone();
    case.get("with")
        .and_then(PlainValue::as_map)
        .into_iter()
        .flatten()
        .for_each(|(key, value)| changed.set(key, value.clone()));
    case.get("to").into_iter().for_each(|value| changed.set(name, value.clone()));
    changed
}

/// Applies the example to a node that suil has never changed.
fn start(trial: &Trial<'_>) -> Result<PlainValue, String> {
    let attributes = trial.example.attributes();
    trial.reset()?;
    trial.apply(Some(&attributes), &[])?;
    Ok(attributes)
}

fn apply_twice(trial: &Trial<'_>) -> Verdict {
    trial.reset()?;
    trial.check("the files were not read", "list_contents >/run/before")?;
    let output = trial.apply(Some(&trial.example.attributes()), &[])?;
    ensure(has_operations(&output), "the first plan is empty")?;
    trial.check("it is not in force", trial.example.text("holds"))?;
    for path in
        trial.read("list_replaced /run/before")?.lines().filter(|_| trial.example.text("no_originals").is_empty())
    {
        ensure(output.contains(&format!("the original of {path}")), &format!("the plan keeps no original of {path}"))?;
        trial.check("the original is lost", &format!("has_original /run/before {}", shell::quote(path)))?;
    }
    ensure(!trial.has_plan()?, "the second plan is not empty")
}

/// Each case starts from the attributes of the one before it.
fn change_each_attribute(trial: &Trial<'_>) -> Verdict {
    let mut attributes = start(trial)?;
    for (name, case) in trial.example.list_cases("changes") {
        attributes = change_attributes(&attributes, name, case);
        trial.record(&format!("`{name}`"), change_attribute(trial, name, &attributes, case));
    }
    Ok(())
}

fn change_attribute(trial: &Trial<'_>, name: &str, attributes: &PlainValue, case: &PlainValue) -> Verdict {
    trial.check("the node was not prepared", read_text(case, "before"))?;

    // The short plan says these only in its title, as "remove" or "stop".
    let flags: &[&str] = if matches!(name, "ensure" | "enabled" | "running") { &["--full"] } else { &[] };
    let output = trial.apply(Some(attributes), flags)?;
    ensure(has_operations(&output), "the change is not planned")?;
    let value =
        case.get("shown").or(case.get("to")).map(|value| value.as_list().and_then(<[_]>::last).unwrap_or(value));
    let shown = value.map(|value| value.as_str().map_or_else(|| value.to_json(), |text| text.trim().to_owned()));
    let shown = shown.unwrap_or_default();
    ensure(!shown.is_empty() && output.contains(&shown), &format!("the plan does not show `{shown}`:\n{output}"))?;
    trial.check("the change is not in force", read_text(case, "holds"))
}

/// A text without a case must be refused. One with a case must arrive, unless it has a line break.
fn put_hard_texts(trial: &Trial<'_>) -> Verdict {
    let example = trial.example;
    let attributes = start(trial)?;
    let names = ["name"].into_iter().chain(example.kind.attribute_names());
    for name in names.filter(|name| example.case("texts").is_some_and(|cases| cases.get(name).is_none())) {
        let change =
            example.fields.get("changes").and_then(|cases| cases.get(name)).filter(|case| case.as_map().is_some());
        let mut changed = change.map_or(attributes.clone(), |case| change_attributes(&attributes, name, case));
        if !changed.get(name).is_some_and(|value| value.as_str().is_some() || value.as_list().is_some()) {
            continue;
        }
        for text in [HARD_TEXT.to_owned(), format!("{HARD_TEXT}\nnext")] {
            changed.set(name, text);
            let verdict = apply_text(trial, &changed).and_then(|is_done| ensure(!is_done, "it is not refused"));
            trial.record(&format!("`{name}`"), verdict);
        }
    }
    trial.check("a refused text has changed the node", &format!("[ ! -e /injected ]\n{}", example.text("holds")))?;
    for (name, case) in example.list_cases("texts") {
        for text in [HARD_TEXT.to_owned(), format!("{HARD_TEXT}\nnext")] {
            trial.record(&format!("`{name}` = {text:?}"), put_text(trial, name, case, &text));
        }
    }
    Ok(())
}

/// False if suil refuses the attributes, and names their place.
fn apply_text(trial: &Trial<'_>, attributes: &PlainValue) -> Result<bool, String> {
    trial.declare(Some(attributes), "");
    let ran = trial.run_suil(&["--confirm"]);
    let has_place = ran.stderr.contains("--> modules/app/code/main.star:");
    ensure(ran.status == 0 || has_place, &format!("the refusal has no place:\n{}", ran.stderr))?;
    Ok(ran.status == 0)
}

fn put_text(trial: &Trial<'_>, name: &str, case: &PlainValue, text: &str) -> Verdict {
    let mut case = case.clone();
    if case.get("to").is_none() {
        case.set("to", "{text}");
    }
    let json = |text: &str| PlainValue::from(text).to_json();
    let inner = |text: &str| json(text).get(1..json(text).len() - 1).unwrap_or_default().to_owned();
    let filled = case.to_json().replace("{text}", &inner(text)).replace("{quoted}", &inner(&shell::quote(text)));
    let case = PlainValue::from_json(&filled).expect("JSON");
    let with_text = |key: &str| format!("{}:\n{}", assign("TEXT", text), read_text(&case, key));
    trial.check("the node was not prepared", &with_text("before"))?;
    let attributes = change_attributes(&trial.example.attributes(), name, &case);
    if text.contains('\n') {
        if !apply_text(trial, &attributes)? {
            return Ok(());
        }
    } else {
        trial.apply(Some(&attributes), &[])?;
    }
    trial.check(
        "the node has another value",
        &format!("{}\n[ $? = 0 ]\n[ ! -e /injected ]", with_text("holds").trim_end()),
    )
}

fn put_things_in_the_way(trial: &Trial<'_>) -> Verdict {
    let Some(case) = trial.example.case("in_the_way") else { return Ok(()) };
    for thing in ["file", "symlink", "folder_symlink", "mount"].into_iter().filter(|thing| case.get(thing).is_none()) {
        trial.record(thing, put_in_the_way(trial, read_text(case, "path"), thing));
    }
    Ok(())
}

fn put_in_the_way(trial: &Trial<'_>, path: &str, thing: &str) -> Verdict {
    trial.reset()?;
    trial.check("the node was not prepared", &format!("put_in_the_way {thing} {path}"))?;
    trial.declare(Some(&trial.example.attributes()), "");
    let ran = trial.run_suil(&["--confirm"]);
    let is_named = thing == "file" && ran.stdout.contains(&format!("backup: the original of {path}"));
    let test = if is_named {
        format!("is foreign cat /var/lib/suil/originals{path}")
    } else {
        format!("is_untouched {thing} {path}")
    };
    let verdict =
        trial.check("it was changed", &test).map_err(|fault| format!("{fault}\n{}{}", ran.stdout, ran.stderr));
    // A file with a right is revoked as a whole, and only the copy of the original stays.
    let is_revoked = is_named && trial.example.fields.get("revoked").is_some();
    let kept = if is_revoked { test.clone() } else { format!("[ -e {path} ]") };
    let pruned = trial.apply(None, &["--prune"]).and_then(|_| trial.check("`--prune` has removed it", &kept));
    trial.check("the node was not cleared", &format!("clear_the_way {path}"))?;
    verdict.and(pruned)
}

fn make_it_fail(trial: &Trial<'_>) -> Verdict {
    let Some(case) = trial.example.case("failure") else { return Ok(()) };
    let attributes = start(trial)?;
    trial.check("the node was not prepared", read_text(case, "before"))?;
    let verdict = check_failure(trial, &change_attributes(&attributes, "", case), case);
    trial.check("the node was not repaired", read_text(case, "after"))?;
    verdict?;
    trial.check("it has not its earlier state", trial.example.text("holds"))
}

fn check_failure(trial: &Trial<'_>, attributes: &PlainValue, case: &PlainValue) -> Verdict {
    let read_state = || trial.read(&format!("list_state\n{}", read_text(case, "state")));
    let before = read_state()?;
    trial.declare(Some(attributes), "command('reaction', run = 'touch /srv/c/reaction', triggered_by = it)");
    let ran = trial.run_suil(&["--confirm"]);
    ensure(
        ran.status == 1 && has_operations(&ran.stdout),
        &format!("no operation failed:\n{}{}", ran.stdout, ran.stderr),
    )?;
    compare_states(&before, &read_state()?, &ran.stderr)?;
    if trial.example.kind.failure != FailedChange::Partial {
        trial.check("a reaction is pending", "! grep reaction /var/lib/suil/owed")?;
    }
    trial.declare(Some(attributes), "");
    ensure(trial.has_plan()?, "the next plan does not show the change")
}

fn remove_from_data(trial: &Trial<'_>) -> Verdict {
    let example = trial.example;
    let attributes = start(trial)?;
    if example.fields.get("revoked").is_some() {
        trial.apply(None, &[])?;
        return trial.check("it was not revoked", example.text("gone"));
    }

    if example.kind.removal.is_some() {
        let output = trial.apply(None, &[])?;
        ensure(output.contains("not in the data"), &format!("it is not listed:\n{output}"))?;
        trial.check("it was removed without `--prune`", example.text("holds"))?;
    }
    trial.apply(None, &["--prune"])?;
    if !example.is_pruned() {
        return trial.check("`--prune` has removed it", example.text("holds"));
    }
    trial.check("`--prune` has not removed it", example.text("gone"))?;
    // Without the list, it is a thing of another person, which suil then changes.
    start(trial)?;
    trial.check("the list was not removed", "rm -r /var/lib/suil")?;
    let first = example.list_cases("changes").next().filter(|(_, case)| case.get("before").is_none());
    let changed = first.map_or(attributes.clone(), |(name, case)| change_attributes(&attributes, name, case));
    trial.apply(Some(&changed), &[])?;
    trial.apply(None, &["--prune"])?;
    let holds = first.map_or(example.text("holds"), |(_, case)| read_text(case, "holds"));
    trial.check("`--prune` has removed what suil did not make", holds)
}

/// Each change is applied, undone, and applied again for the next one.
fn undo_each_change(trial: &Trial<'_>) -> Verdict {
    let (example, mut attributes) = (trial.example, trial.example.attributes());
    trial.reset()?;
    let is_undone = apply_and_undo(trial, Some(&attributes), &[])?;
    ensure(
        is_undone == example.text("undo").is_empty(),
        "the example must say in `undo` why something stays, and only then",
    )?;
    if is_undone {
        trial.check("it is still there", example.text("gone"))?;
        ensure(trial.has_plan()?, "the next plan does not show the change")?;
    }
    trial.apply(Some(&attributes), &[])?;
    if example.is_pruned() && apply_and_undo(trial, None, &["--prune"])? {
        trial.check("it has not returned after `--prune`", example.text("holds"))?;
    }
    let mut holds = example.text("holds");
    for (name, case) in example.list_cases("changes") {
        trial.apply(Some(&attributes), &[])?;
        trial.check("the node was not prepared", read_text(case, "before"))?;
        attributes = change_attributes(&attributes, name, case);
        let is_checked = |is_undone| is_undone && case.get("before").is_none();
        let verdict = apply_and_undo(trial, Some(&attributes), &[]).and_then(|is_undone| {
            trial.check("it has not its earlier state", if is_checked(is_undone) { holds } else { "" })
        });
        trial.record(&format!("`{name}`"), verdict);
        holds = if case.get("before").is_none() { read_text(case, "holds") } else { "" };
    }
    Ok(())
}

/// The node must be as before, except for the paths that the undo has named. False if it has named the resource, or no path.
fn apply_and_undo(trial: &Trial<'_>, attributes: Option<&PlainValue>, flags: &[&str]) -> Result<bool, String> {
    let state = trial.example.case("failure").map(|case| read_text(case, "state")).unwrap_or_default();
    let state = Some(trial.example.text("undo_state")).filter(|own| !own.is_empty()).unwrap_or(state);
    let ignored =
        shell::quote(Some(trial.example.text("undo_ignores")).filter(|path| !path.is_empty()).unwrap_or("/nothing"));
    let read_state = || {
        trial.read(&format!(
            "{{ list_state; list_folders; list_attributes; }} | grep -vF {ignored}\n(set +e\n{state}\n:)"
        ))
    };

    trial.read("add_attributes")?;
    let before = read_state()?;
    let plans = trial.apply(attributes, flags)? + &trial.undo()?;
    let block =
        plans.split_once("\nstays on ").unwrap_or_default().1.lines().skip(1).take_while(|line| !line.is_empty());
    let named: Vec<&str> = block
        .filter_map(|line| line.trim().split("· ").next())
        .map(str::trim)
        .filter(|thing| !thing.is_empty())
        .collect();
    if !named.iter().all(|thing| thing.starts_with('/') && *thing != read_text(&trial.example.attributes(), "name")) {
        return Ok(false);
    }
    let keep_others = |state: &str| {
        Vec::from_iter(state.lines().filter(|line| !named.iter().any(|path| line.contains(path)))).join("\n")
    };
    compare_states(&keep_others(&before), &keep_others(&read_state()?), &plans).map(|()| true)
}

fn compare_states(before: &str, after: &str, output: &str) -> Verdict {
    let only = |one: &str, other: &str| {
        one.lines().filter(|line| !other.lines().any(|known| known == *line)).collect::<Vec<_>>().join("\n")
    };
    let (lost, new) = (only(before, after), only(after, before));
    ensure(
        lost.is_empty() && new.is_empty(),
        &format!("the node has not its earlier state; lost:\n{lost}\nnew:\n{new}\n{output}"),
    )
}

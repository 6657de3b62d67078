//! Runs one test: config, resources, plan, second plan.

use super::test_case::{ModuleTestCase, ModuleTestResource};
use crate::module::{Module, ModuleConfig};
use crate::plan::{desired_state::build_module_facts, module_input::ModuleInput, operation_order};
use crate::resource::{self, FactAnswer, Facts, FileContent, Resource, add_absent_facts};
use std::sync::Arc;
use std::time::Duration;
use suil_base::core::differences::LineDiff;
use suil_base::core::{CollectMap, Place, PlainValue, Problem, Problems, digest};

/// Runs a test, and returns every difference from its expected results. The warnings of the module's code are added to
/// `warnings`.
pub fn run_case(module: &Module, case: &ModuleTestCase, warnings: &mut Problems) -> Problems {
    let found = build_config(module, case).and_then(|config| {
        let found = run_stages(module, case, &config);
        warnings.extend(config.list_warnings());
        found
    });
    match (&case.fails, found) {
        (None, Ok(problems) | Err(problems)) => problems,
        (Some((words, _)), Err(problems)) if problems.iter().any(|p| has_text(p, words)) => Problems::new(),
        (Some((words, place)), found) => {
            let wanted =
                case.problem("it does not fail as expected").at(*place).expected(format!("expected `{words}`"));
            std::iter::once(wanted).chain(found.err().unwrap_or_default()).collect()
        }
    }
}

fn has_text(problem: &Problem, words: &str) -> bool {
    let notes = problem.notes.iter().map(|note| note.text.as_str());
    let texts = [Some(problem.what.as_str()), problem.expected.as_deref(), problem.help.as_deref()];
    texts.into_iter().flatten().chain(notes).any(|text| text.contains(words))
}

fn build_config(module: &Module, case: &ModuleTestCase) -> Result<Arc<ModuleConfig>, Problems> {
    let mut config = module.test_config(case.config.as_ref(), &case.header)?;
    let read = |name: &String| (name.clone(), case.others.get(name).cloned().unwrap_or_default());
    config.others = module.list_read_modules().iter().map(read).collect_map();
    if module.takes_facts() {
        let values = list_given_facts(module, case, &Arc::new(config.clone()))?;
        config = module.add_facts(config, Some(&values), &Default::default())?;
    }
    Ok(Arc::new(config))
}

/// A declared fact that the test does not give is that of a node on which nothing exists yet.
fn list_given_facts(
    module: &Module,
    case: &ModuleTestCase,
    config: &Arc<ModuleConfig>,
) -> Result<PlainValue, Problems> {
    let mut values = case.collected.clone().unwrap_or_else(PlainValue::map);
    for fact in module.declare_facts(config)? {
        if values.get(&fact.name).is_none() {
            values.set(&fact.name, fact.value_if_missing());
        }
    }
    Ok(values)
}

/// Runs all stages. Returns the differences from the test, or the problems of the stage that failed.
fn run_stages(module: &Module, case: &ModuleTestCase, config: &Arc<ModuleConfig>) -> Result<Problems, Problems> {
    let resources = module.resources(config)?;
    let values = list_given_facts(module, case, config)?;
    let mut problems = Problems::new();
    if let Some(wanted) = &case.resources {
        problems.extend(compare_resources(case, wanted, &resources));
    }
    let facts = build_facts(case, &case.facts, &resources)?;
    let (titles, left) = plan_module(module, case, config, &resources, (&facts, &values))?;
    if let Some(wanted) = &case.operations {
        problems.extend(compare_texts(case, "operation", wanted, &titles));
    }
    if let Some(wanted) = &case.check {
        let seen = build_module_facts(&resources, &left, Some(&values));
        let found: Vec<String> = module.check(config, &seen)?.into_iter().map(|p| p.what).collect();
        let prefix = format!("module `{}`: ", case.module);
        let found: Vec<String> =
            found.iter().map(|what| what.strip_prefix(&prefix).unwrap_or(what).to_owned()).collect();
        problems.extend(compare_texts(case, "problem of `check()`", wanted, &found));
    }
    problems.extend(check_second_run(case, &resources, left)?);
    Ok(problems)
}

/// Returns the titles of the operations, and the facts after them.
fn plan_module(
    module: &Module,
    case: &ModuleTestCase,
    config: &Arc<ModuleConfig>,
    resources: &[Arc<dyn Resource>],
    (facts, collected): (&Facts, &PlainValue),
) -> Result<(Vec<String>, Facts), Problems> {
    let seen = build_module_facts(resources, facts, Some(collected));
    let queued = module.deploy(config, &seen, case.force)?.into_iter().map(|queued| queued.change).collect();
    let want = ModuleInput {
        module: case.module.clone(),
        resources: resources.to_vec(),
        queued,
        force: case.force,
        ..ModuleInput::default()
    };
    let planned = operation_order::plan_node(&case.header.node, &[want], facts);
    if !planned.problems.is_empty() {
        return Err(planned.problems);
    }
    let mut left = facts.clone();
    for resource in resources {
        resource.simulate(&mut left);
    }
    Ok((planned.operations.into_iter().map(|op| op.change.title).collect(), left))
}

/// Checks that a second run has no operation left.
fn check_second_run(case: &ModuleTestCase, resources: &[Arc<dyn Resource>], left: Facts) -> Result<Problems, Problems> {
    let (left, place) = match &case.after {
        Some(after) => (build_facts(case, after, resources)?, after.first().map_or(case.place, |d| d.place)),
        None => (left, case.place),
    };
    let want = ModuleInput { module: case.module.clone(), resources: resources.to_vec(), ..ModuleInput::default() };
    let planned = operation_order::plan_node(&case.header.node, &[want], &left);
    let rest = planned.operations.iter().map(|op| {
        let problem = case.problem(&format!("a second run would again `{}`", op.change.title)).at(place);
        let attributes = op.change.diff.attributes.iter().map(|a| {
            let shown = |value: &Option<String>| value.clone().unwrap_or_else(|| "nothing".to_owned());
            format!("`{}` is {}, expected {}", a.name, shown(&a.before), shown(&a.after))
        });
        attributes.fold(problem, Problem::note)
    });
    Ok(planned.problems.iter().cloned().chain(rest).collect())
}

/// Returns the facts of a node that only has the resources in `described`.
fn build_facts(
    case: &ModuleTestCase,
    described: &[ModuleTestResource],
    resources: &[Arc<dyn Resource>],
) -> Result<Facts, Problems> {
    let mut facts = Facts {
        family: case.header.family.clone().unwrap_or_default(),
        ssh_user: case.header.ssh_user.clone(),
        ..Facts::default()
    };
    add_absent_facts(&mut facts, resources);
    let mut problems = Problems::new();
    for thing in described {
        if thing.unknown {
            let about = resources.iter().filter(|r| r.kind() == thing.kind && r.name() == thing.name);
            for request in about.flat_map(|resource| resource.requests()) {
                facts.insert(request, FactAnswer::Unknown("the test declares it unknown".to_owned()));
            }
            continue;
        }
        match build_resource(thing) {
            Ok(there) => {
                add_absent_facts(&mut facts, std::slice::from_ref(&there));
                there.simulate(&mut facts);
            }
            Err(problem) => problems.push(problem),
        }
    }
    if problems.is_empty() { Ok(facts) } else { Err(problems) }
}

/// Builds the resource that a test describes.
fn build_resource(thing: &ModuleTestResource) -> Result<Arc<dyn Resource>, Problem> {
    let content = thing.attributes.get("content").and_then(PlainValue::as_str);
    let content = content.map(|text| FileContent::Bytes(text.as_bytes().into()));
    let mut attributes = thing.attributes.clone();
    if let PlainValue::Map(map) = &mut attributes
        && content.is_some()
    {
        map.shift_remove("content");
    }
    resource::build_resource(&thing.kind, &thing.name, &attributes, content, Some(thing.place))
}

fn compare_resources(case: &ModuleTestCase, wanted: &[ModuleTestResource], found: &[Arc<dyn Resource>]) -> Problems {
    let mut problems = Problems::new();
    let ids: Vec<String> = found.iter().map(|resource| resource.id().to_string()).collect();
    let texts: Vec<(String, Place)> =
        wanted.iter().map(|d| (format!("{} {}", d.kind, d.name).trim().to_owned(), d.place)).collect();
    problems.extend(compare_texts(case, "resource", &texts, &ids));
    for (wanted, found) in wanted.iter().zip(found).filter(|(w, f)| w.kind == f.kind() && w.name == f.name()) {
        let state = found.wanted();
        for (name, value) in wanted.attributes.as_map().into_iter().flatten() {
            if let ("content", Some(text), Some(FileContent::Bytes(bytes))) =
                (name.as_str(), value.as_str(), &found.declaration().content)
            {
                if text.as_bytes() != &**bytes {
                    let problem = case.problem(&format!("`content` of `{}` is not as expected", found.id()));
                    problems.push(problem.at(wanted.place).note(format_diff(text, &String::from_utf8_lossy(bytes))));
                }
                continue;
            }
            let (name, value) = match (name.as_str(), value) {
                ("content", PlainValue::Str(text)) => ("sha256", PlainValue::from(digest::sha256(text.as_bytes()))),
                (name, value) => (name, value.clone()),
            };
            let there = state.get(name).cloned().unwrap_or_default();
            if format_value(&there) != format_value(&value) {
                let what = format!("`{name}` of `{}` is not as expected", found.id());
                let problem = case.problem(&what).at(wanted.place);
                problems.push(problem.expected(format!(
                    "expected {}, found {}",
                    format_value(&value),
                    format_value(&there)
                )));
            }
        }
    }
    problems
}

fn format_diff(expected: &str, found: &str) -> String {
    let diff = LineDiff::within(expected, found, Duration::from_secs(1)).format_unified();
    format!("--- expected\n+++ found\n{}", diff.trim_end_matches('\n'))
}

/// Returns a value as text, so that `0644` and `"0644"` are equal in a test.
fn format_value(value: &PlainValue) -> String {
    match value {
        PlainValue::Str(text) => text.clone(),
        PlainValue::Null => "nothing".to_owned(),
        other => other.to_json_line(),
    }
}

/// Returns a problem for the first difference between two lists.
fn compare_texts(case: &ModuleTestCase, noun: &str, wanted: &[(String, Place)], found: &[String]) -> Option<Problem> {
    let same = wanted.iter().zip(found).take_while(|((wanted, _), found)| wanted == *found).count();
    let number = same + 1;
    let problem = match (wanted.get(same), found.get(same)) {
        (None, None) => return None,
        (Some((text, place)), Some(found)) => case
            .problem(&format!("{noun} {number} is not as expected"))
            .at(*place)
            .expected(format!("expected `{text}`, found `{found}`")),
        (Some((text, place)), None) => {
            case.problem(&format!("{noun} {number} is missing")).at(*place).expected(format!("expected `{text}`"))
        }
        (None, Some(found)) => {
            let place = wanted.last().map_or(case.place, |(_, place)| *place);
            case.problem(&format!("{noun} {number}, `{found}`, is not expected"))
                .at(place)
                .expected("expected nothing after this")
        }
    };
    let all = if found.is_empty() {
        "none".to_owned()
    } else {
        found.iter().map(|f| format!("`{f}`")).collect::<Vec<_>>().join(", ")
    };
    Some(problem.note(format!("found: {all}")))
}

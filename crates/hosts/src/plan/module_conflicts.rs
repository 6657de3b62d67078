//! Resolves resources that two modules declare. If they agree, they share it; otherwise the plan fails. Attributes that
//! one of them does not set are no conflict.

use super::module_input::ModuleInput;
use crate::resource::merge_declarations::{DeclarationConflict, is_reaction_only, merge_declarations};
use crate::resource::{self, Resource, ResourceId, services::service};
use std::collections::BTreeMap;
use std::sync::Arc;
use suil_base::core::{PlainValue, Problem, Problems};

/// The place of a declaration: the indexes of the module and of the resource.
type DeclarationPosition = (usize, usize);

/// Keeps one declaration of each resource in `resources`, with all attributes that any module sets, and moves the
/// others to `triggering`.
///
/// # Errors
/// One problem for each conflict, with both places.
pub fn resolve_conflicts(node: &str, inputs: &mut [ModuleInput]) -> Result<(), Problems> {
    let mut problems = resource::find_conflicts(inputs.iter().flat_map(|want| &want.resources));
    let mut declared: BTreeMap<ResourceId, Vec<DeclarationPosition>> = BTreeMap::new();
    for (m, want) in inputs.iter().enumerate() {
        for (position, resource) in want.resources.iter().enumerate() {
            declared.entry(to_normal_id(&**resource)).or_default().push((m, position));
        }
    }
    for positions in declared.values() {
        problems.extend(start_if_bare(inputs, positions).err());
    }
    declared.retain(|_, positions| positions.len() > 1);
    // This comes before `share_resource`, which gives each declaration the state of all of them.
    let mut owners: BTreeMap<&ResourceId, DeclarationPosition> = BTreeMap::new();
    for (id, positions) in &declared {
        let says_state = |position: &&DeclarationPosition| {
            get_resource(inputs, **position).is_some_and(|resource| !is_reaction_only(&**resource))
        };
        owners.extend(positions.iter().find(says_state).or(positions.first()).map(|owner| (id, *owner)));
    }
    for positions in declared.values() {
        if let Err(problem) = share_resource(node, inputs, positions) {
            problems.push(problem);
        }
    }
    for (m, want) in inputs.iter_mut().enumerate() {
        for (position, resource) in std::mem::take(&mut want.resources).into_iter().enumerate() {
            match owners.get(&to_normal_id(&*resource)) {
                Some(owner) if *owner != (m, position) => want.triggering.push(resource),
                _ => want.resources.push(resource),
            }
        }
    }
    if problems.is_empty() { Ok(()) } else { Err(problems) }
}

/// A service of which the data gives only the name runs, unless another declaration says whether it does.
fn start_if_bare(inputs: &mut [ModuleInput], positions: &[DeclarationPosition]) -> Result<(), Problem> {
    let declarations = || positions.iter().filter_map(|position| Some((*position, get_resource(inputs, *position)?)));
    let Some(((module, position), bare)) = declarations().find(|(_, resource)| service::is_bare(&***resource)) else {
        return Ok(());
    };
    if !declarations().all(|(_, resource)| is_reaction_only(&**resource)) {
        return Ok(());
    }

    let started = service::start_bare_service(&**bare)?;
    if let Some(resource) = inputs.get_mut(module).and_then(|input| input.resources.get_mut(position)) {
        *resource = started;
    }
    Ok(())
}

fn to_normal_id(resource: &dyn Resource) -> ResourceId {
    ResourceId::new(resource.kind(), &resource.normal_name())
}

fn get_resource(inputs: &[ModuleInput], (m, position): DeclarationPosition) -> Option<&Arc<dyn Resource>> {
    inputs.get(m)?.resources.get(position)
}

/// Gives every declaration of one resource the state that all declarations together want.
///
/// # Errors
/// Two declarations differ.
fn share_resource(node: &str, inputs: &mut [ModuleInput], positions: &[DeclarationPosition]) -> Result<(), Problem> {
    let all: Vec<(String, Arc<dyn Resource>)> = positions
        .iter()
        .filter_map(|at| Some((inputs.get(at.0)?.module.clone(), get_resource(inputs, *at)?.clone())))
        .collect();
    let Some((first_module, first)) = all.first() else { return Ok(()) };
    if all.iter().all(|(_, resource)| read_state(&**resource) == read_state(&**first)) {
        return Ok(());
    }
    let conflict = |(module, second): &(String, Arc<dyn Resource>), why| {
        conflict_problem(node, first_module, &**first, module, &**second, why)
    };
    let mut whole = first.clone();
    for other in all.iter().skip(1) {
        [whole, _] = merge_declarations(&whole, &other.1).map_err(|why| conflict(other, why))?;
    }
    for (at, other) in positions.iter().zip(&all) {
        let [_, shared] = merge_declarations(&whole, &other.1).map_err(|why| conflict(other, why))?;
        if let Some(resource) = inputs.get_mut(at.0).and_then(|want| want.resources.get_mut(at.1)) {
            *resource = shared;
        }
    }
    Ok(())
}

/// The desired state without the triggers.
fn read_state(resource: &dyn Resource) -> (&'static str, PlainValue) {
    let mut wanted = resource.wanted();
    if let PlainValue::Map(map) = &mut wanted {
        for reaction in ["restart_on", "reload_on", "triggered_by", "needs"] {
            map.shift_remove(reaction);
        }
    }
    (resource.kind(), wanted)
}

fn conflict_problem(
    node: &str,
    first_module: &str,
    first: &dyn Resource,
    module: &str,
    second: &dyn Resource,
    why: DeclarationConflict,
) -> Problem {
    let id = if first.id() == second.id() { second.id() } else { to_normal_id(second) };
    let mut problem = Problem::new(if first_module == module {
        format!("node `{node}`: module `{module}` declares `{id}` twice, differently")
    } else {
        format!("node `{node}`: modules `{first_module}` and `{module}` declare `{id}` differently")
    });
    problem = problem.expected("expected one declaration, or two that agree");
    if let Some(place) = second.place() {
        problem = problem.at(place);
    }
    if let Some(place) = first.place() {
        problem = problem.note_at("the first is declared at", place);
    }
    let names = match why {
        DeclarationConflict::Together(together) => {
            problem = problem.note(format!("both combined: {}", together.what));
            None
        }
        DeclarationConflict::Attributes(names) => Some(names),
    };
    for (name, one, other) in compare_attributes(&read_state(first).1, &read_state(second).1) {
        // It is no conflict if one of them does not set the attribute.
        if names.as_ref().is_some_and(|names| names.is_empty() || names.contains(&name)) {
            problem = problem.note(format!("`{name}` is {one} in the first and {other} in the second"));
        }
    }

    if first_module == module && first.place() == second.place() {
        let help = format!(
            "`suil explain {node} {module}` shows the layers; to change an item of a list in a later one, use `!merge`"
        );
        return problem.help(help);
    }
    problem.help(format!("declare `{id}` in one module only"))
}

fn compare_attributes(a: &PlainValue, b: &PlainValue) -> Vec<(String, String, String)> {
    let (PlainValue::Map(a), PlainValue::Map(b)) = (a, b) else { return Vec::new() };
    let mut names: Vec<&String> = a.keys().chain(b.keys()).collect();
    names.sort();
    names.dedup();
    let show = |value: Option<&PlainValue>| value.map_or("not set".to_owned(), |v| format!("`{}`", v.to_json_line()));
    names
        .into_iter()
        .filter(|name| a.get(*name) != b.get(*name))
        .map(|name| (name.clone(), show(a.get(name)), show(b.get(name))))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resource::build_resource;

    fn resolve(declared: &[&[(&str, &str, &str)]]) -> Result<Vec<ModuleInput>, Problems> {
        let build = |(kind, name, yaml): &(&str, &str, &str)| {
            build_resource(kind, name, &PlainValue::from_yaml(yaml).expect("yaml"), None, None).expect("built")
        };
        let mut inputs: Vec<ModuleInput> = declared
            .iter()
            .enumerate()
            .map(|(n, resources)| ModuleInput {
                module: format!("m{n}"),
                resources: resources.iter().map(build).collect(),
                ..ModuleInput::default()
            })
            .collect();
        resolve_conflicts("n", &mut inputs).map(|()| inputs)
    }

    /// The module that owns the resource, and the state that all modules together want.
    fn owner(inputs: &[ModuleInput], id: &str) -> (String, String) {
        let mut owned = inputs.iter().flat_map(|want| want.resources.iter().map(move |resource| (want, resource)));
        let (want, resource) = owned.find(|(_, resource)| resource.id().as_str() == id).expect("an owner");
        (want.module.clone(), resource.wanted().to_json_line())
    }

    #[test]
    fn a_module_may_ask_for_a_reload_of_a_service_that_another_one_runs() {
        let certificate = ("service", "nginx", "reload_on: [file /a]");
        let server = ("service", "nginx", "{running: true, enabled: true, reload_on: [file /b]}");
        for (declared, module) in [(vec![certificate, server], "m1"), (vec![server, certificate], "m0")] {
            let each: Vec<&[(&str, &str, &str)]> = declared.iter().map(std::slice::from_ref).collect();
            let inputs = resolve(&each).expect("they agree");
            let want = r#"{"unit":"nginx.service","running":true,"enabled":true}"#;
            assert_eq!(owner(&inputs, "service nginx"), (module.to_owned(), want.to_owned()));
            let other = inputs.iter().flat_map(|want| &want.triggering).next().expect("the other");
            assert_eq!((other.triggers().len(), other.wanted().to_json_line()), (1, want.to_owned()));
        }
    }

    #[test]
    fn what_one_module_does_not_set_agrees_with_everything() {
        for (kind, name, first, second, want) in [
            ("service", "a", "running: true", "enabled: false", r#""running":true,"enabled":false"#),
            ("package", "a", "{}", "version: '1.2'", r#""version":"1.2""#),
            ("package", "a", "ensure: present", "ensure: latest", r#""ensure":"latest""#),
            ("directory", "/d", "owner: www", "mode: '0700'", r#""mode":"0700""#),
            ("file", "/f", "{content: x, mode: '644'}", "mode: '0644'", r#""mode":"0644""#),
            ("user", "a", "shell: /bin/sh", "comment: A", "/bin/sh"),
        ] {
            let inputs = resolve(&[&[(kind, name, first)], &[(kind, name, second)]]).expect(second);
            let (module, wanted) = owner(&inputs, &format!("{kind} {name}"));
            assert_eq!((module.as_str(), wanted.contains(want)), ("m0", true), "{wanted}");
        }
    }

    #[test]
    fn a_machine_has_one_zone_one_name_and_one_locale() {
        for (kind, first, second) in [("timezone", "UTC", "CET"), ("hostname", "a", "b"), ("locale", "C", "POSIX")] {
            resolve(&[&[(kind, first, "{}")], &[(kind, first, "{}")]]).expect("they agree");
            let problems = resolve(&[&[(kind, first, "{}")], &[(kind, second, "{}")]]).expect_err(kind);
            let want = format!("node `n`: modules `m0` and `m1` declare `{kind} of the machine` differently");
            assert_eq!(problems.iter().map(|problem| &problem.what).collect::<Vec<_>>(), [&want]);
        }
    }

    #[test]
    fn what_two_modules_set_differently_is_named_and_nothing_else() {
        for (kind, name, first, second, want) in [
            (
                "service",
                "a",
                "{running: true, enabled: true}",
                "running: false",
                "`running` is `true` in the first and `false` in the second",
            ),
            (
                "service",
                "a",
                "running: true",
                "masked: true",
                "both combined: service `a`: it is masked, but should run or be enabled",
            ),
            (
                "package",
                "a",
                "{}",
                "ensure: absent",
                "`ensure` is `\"present\"` in the first and `\"absent\"` in the second",
            ),
            (
                "directory",
                "/d",
                "{owner: www, mode: '0755'}",
                "mode: '0700'",
                "`mode` is `\"0755\"` in the first and `\"0700\"` in the second",
            ),
            ("command", "c", "{run: a, creates: /a}", "{run: b, creates: /a}", "in the second"),
        ] {
            let problems = resolve(&[&[(kind, name, first)], &[(kind, name, second)]]).expect_err(second);
            let notes: Vec<&str> =
                problems.iter().flat_map(|problem| &problem.notes).map(|note| note.text.as_str()).collect();
            assert!(matches!(notes.as_slice(), [note] if note.contains(want)), "{kind}: {notes:?}");
        }
    }
}

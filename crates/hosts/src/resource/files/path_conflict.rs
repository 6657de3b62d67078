//! Finds resources that would undo each other on every run, such as a `line` in a `file` whose content suil owns.

use super::directory::find_exclusive_folder;
use super::file_edit::is_edit;
use crate::resource::shared::{Mode, PathClaim, Resource, WantedPath, path};
use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;
use suil_base::core::{Problem, Problems};

/// Returns a problem for each resource that changes a path which another one owns as a whole: each run would undo one
/// of them. `resources` are those of one node, from all modules. Resources with the same id are not compared here.
pub fn find_conflicts<'a>(resources: impl IntoIterator<Item = &'a Arc<dyn Resource>>) -> Problems {
    let mut by_path = ResourcesByPath::new();
    let resources: Vec<&Arc<dyn Resource>> = resources.into_iter().collect();
    for resource in &resources {
        if let Some((path, claim)) = resource.claim() {
            by_path.entry(path).or_default().push((resource.as_ref(), claim));
        }
    }

    let mut problems = Problems::new();
    for claims in by_path.values() {
        let Some(&(whole, _)) = claims.iter().find(|(_, claim)| *claim == PathClaim::Whole) else { continue };
        let others = claims.iter().map(|(other, _)| *other).filter(|other| other.id() != whole.id());
        problems.extend(others.map(|other| conflict_problem(whole, other)));
    }
    problems.extend(find_access_conflicts(&by_path));

    // A folder with `only` must not remove the path of another resource.
    for directory in &resources {
        let Some(folder) = find_exclusive_folder(directory.as_ref()) else { continue };
        let is_lost = |other: &dyn Resource| other.id().footprint().paths.iter().any(|path| folder.removes(path));
        for other in resources.iter().filter(|other| other.is_wanted() && is_lost(other.as_ref())) {
            let what = format!("`{}` would remove the path of `{}`", directory.id(), other.id());
            let problem = Problem::new(what).expected("expected this resource in `only` of the folder");
            problems.push(path::add_place(directory.as_ref(), problem));
        }
    }
    problems
}

/// The resources by their path. The claim says what each one owns: the whole path, its owner and mode, or some lines.
type ResourcesByPath<'a> = BTreeMap<&'a str, Vec<(&'a dyn Resource, PathClaim)>>;

/// Resources in a folder with `recursive` that want another owner, group or mode than the folder.
fn find_access_conflicts(by_path: &ResourcesByPath<'_>) -> Problems {
    let mut problems = Problems::new();
    let all = by_path.iter().flat_map(|(path, claims)| claims.iter().map(move |(resource, _)| (path, *resource)));
    for (path, folder) in all {
        let wanted = folder.wanted_path();
        if !wanted.is_recursive {
            continue;
        }

        // The paths are sorted, so all paths in the folder follow each other.
        let start = format!("{path}/");
        let inside = by_path.range::<str, _>((Bound::Included(start.as_str()), Bound::Unbounded));
        let inside = inside.take_while(|(inner, _)| inner.starts_with(&start)).flat_map(|(_, claims)| claims);
        for (other, _) in inside.filter(|(other, _)| other.is_wanted()) {
            if let Some(key) = find_access_difference(&wanted, *other) {
                let problem = conflict_problem(folder, *other);
                problems.push(problem.note(format!("the directory sets another `{key}` for everything below it")));
            }
        }
    }
    problems
}

/// The first attribute for which `inner` wants another value than the recursive `folder` that contains it.
fn find_access_difference(folder: &WantedPath, inner: &dyn Resource) -> Option<&'static str> {
    let wanted = inner.wanted_path();
    let differ = |a: &Option<String>, b: &Option<String>| a.is_some() && b.is_some() && a != b;
    let has_other_mode = folder.mode.zip(wanted.mode).is_some_and(|(Mode(outer), Mode(mode))| match inner.kind() {
        "directory" => mode != outer,
        // A file has no special bits, and need not be executable.
        _ => ![outer & 0o777, outer & 0o666].contains(&mode),
    });

    if differ(&folder.owner, &wanted.owner) {
        Some("owner")
    } else if differ(&folder.group, &wanted.group) {
        Some("group")
    } else {
        has_other_mode.then_some("mode")
    }
}

fn conflict_problem(whole: &dyn Resource, other: &dyn Resource) -> Problem {
    let mut problem = Problem::new(format!("`{}` and `{}` would undo each other", whole.id(), other.id()))
        .expected("expected one resource that owns the path");
    if is_edit(other) {
        problem = problem.help("make this edit in the content or the template of the file instead");
    }
    if let Some(place) = whole.place() {
        problem = problem.note_at("the other one is declared at", place);
    }
    path::add_place(other, problem)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resource::shared::build_resource;
    use suil_base::core::PlainValue;

    #[test]
    fn a_line_in_a_file_that_is_owned_whole_is_found_and_beside_a_mode_is_fine() {
        let file = |yaml: &str| {
            build_resource("file", "/f", &PlainValue::from_yaml(yaml).expect("yaml"), None, None).expect("built")
        };
        let line =
            build_resource("line", "/f", &PlainValue::from_yaml("line: x").expect("yaml"), None, None).expect("built");
        let said = |resources: &[Arc<dyn Resource>]| {
            find_conflicts(resources).into_iter().map(|problem| problem.what).collect::<Vec<_>>()
        };
        assert_eq!(said(&[file("content: a"), file("content: a")]), Vec::<String>::new());
        assert_eq!(said(&[line.clone(), file("content: a")]), ["`file /f` and `line /f: x` would undo each other"]);
        assert_eq!(said(&[line.clone(), file("ensure: absent")]), ["`file /f` and `line /f: x` would undo each other"]);
        assert_eq!(said(&[line, file("mode: '0600'")]), Vec::<String>::new());
    }

    #[test]
    fn a_folder_whose_owner_holds_for_everything_below_it_contains_no_file_of_another_owner() {
        let built = |kind: &str, name: &str, yaml: &str| {
            build_resource(kind, name, &PlainValue::from_yaml(yaml).expect("yaml"), None, None).expect("built")
        };
        let folder = built("directory", "/srv/a", "{owner: app, mode: '0750', recursive: true}");
        let same = built("file", "/srv/a/b", "{owner: app, mode: '0640', content: x}");
        let free = built("directory", "/srv/a/c", "{}");
        let other = built("file", "/srv/a/d", "{mode: '0640', content: x}");
        let outside = built("file", "/srv/ab", "content: x");
        let found = find_conflicts(&[folder, same, free, other, outside]);
        let found: Vec<&str> = found.iter().map(|problem| problem.what.as_str()).collect();
        assert_eq!(found, ["`directory /srv/a` and `file /srv/a/d` would undo each other"]);
    }

    #[test]
    fn a_folder_that_would_lose_the_file_of_another_resource_is_found() {
        let built = |kind: &str, name: &str, yaml: &str| {
            build_resource(kind, name, &PlainValue::from_yaml(yaml).expect("yaml"), None, None).expect("built")
        };
        let folder = built("directory", "/etc/app", "only: [file /etc/app/conf.d/a]");
        let [kept, lost, gone] = [("/etc/app/conf.d/a", "{}"), ("/etc/app/b", "{}"), ("/etc/app/c", "ensure: absent")]
            .map(|(path, yaml)| built("file", path, yaml));
        let above = built("directory", "/etc/app/conf.d", "{}");
        let found = find_conflicts(&[folder, kept, lost, gone, above]);
        let found: Vec<&str> = found.iter().map(|problem| problem.what.as_str()).collect();
        assert_eq!(found, ["`directory /etc/app` would remove the path of `file /etc/app/b`"]);
    }

    #[test]
    fn a_folder_keeps_the_files_of_resources_that_are_named_otherwise() {
        let built = |kind: &str, name: &str, yaml: &str| {
            build_resource(kind, name, &PlainValue::from_yaml(yaml).expect("yaml"), None, None).expect("built")
        };
        let repository = |name: &str| built("repository", name, "{uris: 'https://example.com', trusted: true}");
        let sources = built("directory", "/etc/apt/sources.list.d", "only: [repository kept]");
        let units = built("directory", "/etc/systemd/system", "only: [unit app.service]");
        let timer = built("timer", "backup", "{command: 'true', every: 1h}");
        let found = find_conflicts(&[sources, units, repository("kept"), repository("lost"), timer]);
        let found: Vec<&str> = found.iter().map(|problem| problem.what.as_str()).collect();
        assert_eq!(
            found,
            [
                "`directory /etc/apt/sources.list.d` would remove the path of `repository lost`",
                "`directory /etc/systemd/system` would remove the path of `timer backup`"
            ]
        );
    }
}

//! Facts of a node on which nothing exists yet, for tests that have no node.

use crate::resource::shared::path::parent_folder;
use crate::resource::shared::{FactAnswer, FactFields, FactRequest, Facts, PackageTool, Resource};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Adds the facts of a node on which none of the resources exists yet. Their parent folders exist, unless they are
/// resources themselves.
pub fn add_absent_facts(facts: &mut Facts, resources: &[Arc<dyn Resource>]) {
    // The first request of a resource is about its own path.
    let own_paths: BTreeSet<String> =
        resources.iter().filter_map(|resource| find_requested_path(resource.requests().first()?)).collect();
    let requests: Vec<FactRequest> = resources.iter().flat_map(|resource| resource.requests()).collect();
    let parents: BTreeSet<String> =
        requests.iter().filter_map(find_requested_path).map(|path| parent_folder(&path).to_owned()).collect();

    // An `in_force` check is assumed to pass: the program uses the values that its files give it.
    for resource in resources.iter().filter(|resource| resource.kind() == "in_force") {
        resource.simulate(facts);
    }

    for request in requests {
        let is_folder =
            find_requested_path(&request).is_some_and(|path| parents.contains(&path) && !own_paths.contains(&path));
        let fields = if is_folder { build_folder_fields() } else { build_absent_fields(&request, &facts.family) };
        facts.answers.entry(request).or_insert(FactAnswer::Known(fields));
    }
}

fn find_requested_path(request: &FactRequest) -> Option<String> {
    if request.kind == "path" { request.args.first().cloned() } else { None }
}

/// A folder of root. `me_uid` and `me_gid` are the user and the group of suil's session on the node.
fn build_folder_fields() -> FactFields {
    let access = [("mode", "0755"), ("uid", "0"), ("gid", "0"), ("owner", "root"), ("group", "root")];
    FactFields::from_pairs(access.into_iter().chain([("type", "directory"), ("me_uid", "0"), ("me_gid", "0")]))
}

/// The answer that the node's shell code would give if the subject of the request did not exist.
fn build_absent_fields(request: &FactRequest, family: &str) -> FactFields {
    let tool = PackageTool::for_family(family).unwrap_or_default().rules().database;
    match request.kind {
        "path" => FactFields::from_pairs([("type", "missing"), ("me_uid", "0"), ("me_gid", "0")]),
        "package" => FactFields::from_pairs([("tool", tool), ("lines", "")]),
        "service" => {
            FactFields::from_pairs([("load", "not-found"), ("active", "inactive"), ("sub", "dead"), ("enabled", "")])
        }
        "access_below" | "archive_additions" | "strays" => FactFields::from_pairs([("count", "0"), ("list", "")]),
        // The node has the file of the wanted zone, but does not use it yet.
        "timezone" => FactFields::from_pairs([("zone", "yes")]),
        // The server runs, and has nothing but its own database.
        "sql" if request.args.get(1).is_some_and(|database| ["postgres", "mysql"].contains(&database.as_str())) => {
            FactFields::default()
        }
        "sql" => FactFields::from_pairs([("database", "missing")]),
        // Every shell test fails.
        "test" => FactFields::from_pairs([("status", "1")]),
        // The kernel knows the key, but it has no value, and no file has a line for it.
        "sysctl" => FactFields::from_pairs([("state", "present"), ("value", ""), ("lines", "")]),
        _ => FactFields::from_pairs([("state", "absent")]),
    }
}

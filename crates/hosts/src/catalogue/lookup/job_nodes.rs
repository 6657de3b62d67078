//! Chooses the node that runs each scheduled job of the module `apps`.
//!
//! It is the first node by name that has the job and shares a role and the environment with this node. Like a lookup, this reads all
//! nodes of the workspace, so the choice does not depend on what a run selects.

use super::LookupCache;
use super::node_values::NodeValues;
use crate::catalogue::Workspace;
use crate::catalogue::node_file::NodeFile;
use crate::library::APPS_MODULE;
use std::collections::BTreeMap;
use suil_base::core::{Place, Problem, Result};
use suil_base::data::{YamlKind, YamlValue};

/// The node of each job that runs on only one, by `APPLICATION/JOB`.
pub type JobNodes = BTreeMap<String, String>;

struct ScheduledJob {
    /// `APPLICATION/JOB`
    name: String,
    /// The value of `node`.
    named_node: Option<(String, Place)>,
}

pub(super) fn choose_job_nodes(values: &mut NodeValues<'_>, apps: &YamlValue) -> Result<JobNodes> {
    let (workspace, node_file) = (values.workspace, values.node_file);

    let mut job_nodes = JobNodes::new();
    for job in list_jobs(values, apps) {
        let node = match job.named_node {
            Some((node, _)) if node == "all" => continue,
            Some((node, _)) if *node == *node_file.name => node,
            Some((node, place)) => check_named_node(workspace, values.cache, &job.name, &node, place).map(|()| node)?,
            None => find_first_node(workspace, values.cache, node_file, &job.name)?,
        };
        job_nodes.insert(job.name, node);
    }
    Ok(job_nodes)
}

impl Workspace {
    /// The roles whose nodes share the jobs of this node. An included role, such as `common`, is one only if it has applications.
    pub fn list_job_roles<'a>(&self, node_file: &'a NodeFile) -> Vec<&'a str> {
        let has_apps =
            |role| self.role_layer_of(role).ok().flatten().is_some_and(|layer| layer.data.get(APPS_MODULE).is_some());
        let roles = node_file.roles.iter().enumerate();
        roles.filter(|(number, role)| *number < node_file.named_roles || has_apps(role)).map(|(_, role)| role).collect()
    }
}

fn find_first_node(workspace: &Workspace, cache: &mut LookupCache, own: &NodeFile, job: &str) -> Result<String> {
    if own.roles.is_empty() {
        return Ok(own.name.to_string());
    }
    let key = (own.environment.clone(), Vec::from_iter(own.roles.iter().map(str::to_owned)), job.to_owned());
    if let Some(known) = cache.job_nodes.get(&key) {
        return Ok(known.clone());
    }

    let job_roles = workspace.list_job_roles(own);
    let is_elsewhere =
        |node| workspace.find_environment(node).is_some_and(|name| own.environment.as_deref() != Some(&name));
    for name in workspace.node_names().filter(|node| !is_elsewhere(node)) {
        // A node whose file is broken may be the first one, so it cannot be skipped.
        let other = workspace.node_file(name)?;
        let is_peer = other.environment == own.environment && other.roles.iter().any(|role| job_roles.contains(&role));
        if is_peer && has_job(workspace, cache, &other, job)? {
            cache.job_nodes.insert(key, name.to_owned());
            return Ok(name.to_owned());
        }
    }
    Ok(own.name.to_string())
}

/// A job whose `node` is misspelt would never run.
fn check_named_node(workspace: &Workspace, cache: &mut LookupCache, job: &str, node: &str, place: Place) -> Result<()> {
    let is_known = workspace.node_names().any(|name| name == node);
    if is_known && has_job(workspace, cache, &*workspace.node_file(node)?, job)? {
        return Ok(());
    }

    let problem = Problem::new(format!("the job `{job}` would never run, because no node `{node}` has it"));
    Err(problem.at(place).expected("expected `all`, or a node that has this application").into())
}

fn has_job(workspace: &Workspace, cache: &mut LookupCache, node_file: &NodeFile, job: &str) -> Result<bool> {
    let layers = node_file.lookup_layers(workspace)?;
    if !layers.modules.iter().any(|module| module == APPS_MODULE) {
        return Ok(false);
    }

    let Some(apps) = layers.slice(workspace, &node_file.name, APPS_MODULE)? else { return Ok(false) };
    let jobs = list_jobs(&mut NodeValues::new(workspace, node_file, None, cache), &apps);
    Ok(jobs.iter().any(|other| other.name == job))
}

/// The module's schema reports values of the wrong type.
fn list_jobs(values: &mut NodeValues<'_>, apps: &YamlValue) -> Vec<ScheduledJob> {
    let mut jobs = Vec::new();
    let Some(apps) = resolve(values, apps) else { return jobs };
    for item in read_list(values, &apps, "items") {
        for job in read_list(values, &item, "jobs") {
            let [Some((application, _)), Some((name, _))] = [&item, &job].map(|one| read_text(values, one, "name"))
            else {
                continue;
            };
            jobs.push(ScheduledJob {
                name: format!("{application}/{name}"),
                named_node: read_text(values, &job, "node"),
            });
        }
    }
    jobs
}

fn read_list(values: &mut NodeValues<'_>, parent: &YamlValue, key: &str) -> Vec<YamlValue> {
    let list = parent.get(key).and_then(|value| resolve(values, value));
    let items = list.as_ref().and_then(YamlValue::list).into_iter().flatten();
    items.filter_map(|item| resolve(values, item)).collect()
}

fn read_text(values: &mut NodeValues<'_>, parent: &YamlValue, key: &str) -> Option<(String, Place)> {
    let value = resolve(values, parent.get(key)?)?;
    Some((value.scalar()?.text.to_string(), value.place))
}

/// Only the value itself is resolved, since the values inside it may need facts.
fn resolve(values: &mut NodeValues<'_>, value: &YamlValue) -> Option<YamlValue> {
    match value.kind {
        YamlKind::Lookup(_) => values.expand(value),
        _ => Some(value.clone()),
    }
}

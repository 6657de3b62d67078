//! The cached form of a graph. It also contains what the graph's JSON leaves out.

use crate::graph::{
    ComputedBlock, Edge, EnvVarValues, Graph, GraphHost, GraphWarning, HostRead, ModulePath, Stack, StackDiscovery,
    StackRunPolicy, StateBackend, StateBlock, TerraformInputs, TerraformModule, TreeSymlink,
};
use crate::store::PlannedReads;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::{BTreeMap, BTreeSet};

/// A graph to be written.
#[derive(Serialize)]
pub struct SerializedGraphRef<'a>(#[serde(with = "GraphFields")] pub &'a Graph);

/// A graph that was read.
#[derive(Deserialize)]
pub struct SerializedGraph(#[serde(with = "GraphFields")] pub Graph);

/// How each field of [`Graph`] is cached. It does not compile if a field is missing.
#[derive(Serialize, Deserialize)]
#[serde(remote = "Graph")]
struct GraphFields {
    repo: String,
    sha: Option<String>,
    tree_hash: String,
    #[serde(serialize_with = "serialize_stacks", deserialize_with = "deserialize_stacks")]
    stacks: Vec<Stack>,
    modules: Vec<TerraformModule>,
    nodes: Option<Vec<GraphHost>>,
    edges: Vec<Edge>,
    #[serde(serialize_with = "serialize_warnings", deserialize_with = "deserialize_warnings")]
    warnings: Vec<GraphWarning>,
    policy: StackRunPolicy,
    discovery: StackDiscovery,
    closed: BTreeMap<String, String>,
    state_blocks: Vec<StateBlock>,
    computed_blocks: Vec<ComputedBlock>,
    unordered_reads: Vec<Edge>,
    module_paths: Vec<ModulePath>,
    // These two are searched for in each run.
    #[serde(skip)]
    links: Vec<TreeSymlink>,
    #[serde(skip)]
    planned_reads: PlannedReads,
}

fn serialize_stacks<S: Serializer>(stacks: &[Stack], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(stacks.iter().cloned().map(SerializedStack::from))
}

fn deserialize_stacks<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Stack>, D::Error> {
    Ok(Vec::<SerializedStack>::deserialize(deserializer)?.into_iter().map(Stack::from).collect())
}

/// Writes each warning with its help.
fn serialize_warnings<S: Serializer>(warnings: &[GraphWarning], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(warnings.iter().map(|warning| (warning, &warning.help)))
}

fn deserialize_warnings<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<GraphWarning>, D::Error> {
    let warnings = Vec::<(GraphWarning, Option<String>)>::deserialize(deserializer)?;
    Ok(warnings.into_iter().map(|(warning, help)| GraphWarning { help, ..warning }).collect())
}

#[derive(Serialize, Deserialize)]
struct SerializedStack {
    key: String,
    path: String,
    instance: String,
    workspace: String,
    repo: String,
    backend: Option<(String, BTreeMap<String, String>)>,
    state: Option<String>,
    environment: String,
    tool: String,
    tool_version: String,
    plan_output: String,
    backend_config: Vec<String>,
    var_files: Vec<String>,
    env: BTreeMap<String, EnvVarValues>,
    allowed_teams: Vec<String>,
    instance_settings: BTreeSet<String>,
    external: bool,
    watch_paths: Vec<String>,
    layer: Option<String>,
    unmapped: bool,
    prevent_destroy: bool,
    watch_globs: Vec<String>,
    host_reads: Vec<HostRead>,
}

macro_rules! impl_stack_conversions {
    ($($field:ident),*) => {
        impl From<Stack> for SerializedStack {
            fn from(stack: Stack) -> SerializedStack {
                let Stack { backend, config, $($field),* } = stack;
                let TerraformInputs { backend_config, var_files, env, allowed_teams, instance_settings } = config;
                let backend = backend.map(|StateBackend { kind, settings }| (kind, settings));
                SerializedStack { backend, backend_config, var_files, env, allowed_teams, instance_settings, $($field),* }
            }
        }

        impl From<SerializedStack> for Stack {
            fn from(row: SerializedStack) -> Stack {
                let SerializedStack { backend, backend_config, var_files, env, allowed_teams, instance_settings, $($field),* } = row;
                let config = TerraformInputs { backend_config, var_files, env, allowed_teams, instance_settings };
                let backend = backend.map(|(kind, settings)| StateBackend { kind, settings });
                Stack { backend, config, $($field),* }
            }
        }
    };
}

impl_stack_conversions!(
    key,
    path,
    instance,
    workspace,
    repo,
    state,
    environment,
    tool,
    tool_version,
    plan_output,
    external,
    watch_paths,
    layer,
    unmapped,
    prevent_destroy,
    watch_globs,
    host_reads
);

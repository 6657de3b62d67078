//! Converts the `lookup()` calls in the graph of stacks to the lookups of the workspace.

use suil_base::data::{LookupQuery, yaml_value::LookupSource};
use suil_terraform::graph::HostRead;

/// The lookup with the options that decide which nodes and facts it reads.
pub fn to_lookup_query(read: &HostRead) -> LookupQuery {
    let source = if read.facts { LookupSource::Facts } else { LookupSource::Data };
    LookupQuery {
        nodes: read.nodes.clone(),
        roles: Vec::from_iter(read.role.clone()),
        modules: Vec::from_iter(read.module.clone()),
        groups: read.groups.clone(),
        environments: Vec::from_iter(read.environment.clone()),
        ..LookupQuery::of_own_node(source, read.field.clone())
    }
}

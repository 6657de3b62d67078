//! The routes for modules, their users and their versions.

use super::graph_cache::IndexedGraph;
use super::module_versions::ModuleVersions;
use super::server_state::ServerState;
use std::collections::HashMap;
use std::sync::Arc;
use suil_base::core::{OrderBy, PlainValue, clock};
use suil_github::http::api_response::{ApiError, ApiResponse, ApiResult};
use suil_github::http::pagination::{PageRequest, PathParams, QueryParams};
use suil_github::server::authentication::VisibleRepos;
use suil_terraform::graph::{TerraformModule, VertexKind};

/// The number of stacks and modules that use each module directly.
fn count_uses(indexed_graph: &IndexedGraph) -> HashMap<&str, (usize, usize)> {
    let mut uses: HashMap<&str, (usize, usize)> = HashMap::new();
    for edge in indexed_graph.graph.edges.iter().filter(|edge| edge.to.kind == VertexKind::Module) {
        let (stacks, modules) = uses.entry(edge.to.key.as_str()).or_default();
        match edge.from.kind {
            VertexKind::Stack => *stacks += 1,
            VertexKind::Module => *modules += 1,
            VertexKind::Node => {}
        }
    }
    uses
}

fn module_to_plain_value(
    module: &TerraformModule,
    (stacks, modules): (usize, usize),
    versions: &ModuleVersions,
) -> PlainValue {
    let mut row = PlainValue::from_serialize(module);
    let lag = versions.get(&module.path, &module.pin);
    let known = lag.filter(|lag| lag.latest.is_some());
    row.set("latest", lag.and_then(|lag| lag.latest.clone()));
    row.set("behind", known.map(|lag| lag.behind));
    row.set("standing", lag.map(|lag| lag.status.word().replace(' ', "_")));
    row.set("stacks", stacks);
    row.set("modules", modules);
    row
}

pub fn list_modules(server: &Arc<ServerState>, (visible, asked): (VisibleRepos, QueryParams)) -> ApiResult {
    let page = PageRequest::from_query(&asked, &["q", "kind"])?;
    let indexed_graph = server.tree.graph(&visible, None)?;
    let (uses, versions) = (count_uses(&indexed_graph), server.module_versions(&indexed_graph));
    let words = asked.get("q").map(|q| q.to_lowercase()).unwrap_or_default();
    let kind = asked.get_non_empty("kind");
    let fits = |module: &&TerraformModule| {
        let text = format!("{}\n{}", module.key, module.source).to_lowercase();
        words.split_whitespace().all(|word| text.contains(word))
            && kind.is_none_or(|kind| PlainValue::from_serialize(&module.kind).as_str() == Some(kind))
    };
    let mut found: Vec<&TerraformModule> = indexed_graph.graph.modules.iter().filter(fits).collect();
    found.order_by(|a, b| a.key.cmp(&b.key));
    let used = |module: &&TerraformModule| uses.get(module.key.as_str()).copied().unwrap_or_default();
    let listed = page.paginate(
        found,
        |module| module.key.clone(),
        |module| module_to_plain_value(module, used(module), &versions),
    );
    let ApiResponse(mut out) = listed.into_api_result("modules")?;
    out.set("looked_up", versions.at.map(clock::format_timestamp));
    out.set(
        "problems",
        versions.problems.iter().map(|problem| PlainValue::from(&problem.what)).collect::<PlainValue>(),
    );
    Ok(ApiResponse(out))
}

/// A module with its edges. Its id is its key.
pub fn get_module(
    server: &Arc<ServerState>,
    (visible, PathParams(id)): (VisibleRepos, PathParams<String>),
) -> ApiResult {
    let indexed_graph = server.tree.graph(&visible, None)?;
    let found = indexed_graph.graph.modules.iter().find(|module| module.key == id);
    let module = found.ok_or_else(|| ApiError::not_found(format!("module `{id}` does not exist")))?;
    let (needs, users) = indexed_graph.edges(VertexKind::Module, &id);
    let versions = server.module_versions(&indexed_graph);
    let mut out = module_to_plain_value(
        module,
        count_uses(&indexed_graph).get(id.as_str()).copied().unwrap_or_default(),
        &versions,
    );
    out.set("uses", PlainValue::from_serialize(&needs));
    out.set("used_by", PlainValue::from_serialize(&users));
    Ok(ApiResponse(out))
}

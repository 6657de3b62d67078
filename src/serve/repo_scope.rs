//! The parameter `repo`, which limits any request to a GitHub server to one repository.

use super::server_state::ServerState;
use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::Response;
use std::sync::Arc;
use suil_github::http::api_response::ApiError;
use suil_github::server::authentication::VisibleRepos;
use suil_github::server::served_graphs;

/// Hides all other repositories from the route, and takes the parameter out of its query.
///
/// # Errors
/// The caller may see no such repository.
pub async fn limit_to_repository(
    State(server): State<Arc<ServerState>>,
    visible: VisibleRepos,
    mut request: Request,
    next: Next,
) -> Result<Response, ApiError> {
    let pairs = request.uri().query().unwrap_or_default().split('&');
    let (own, others): (Vec<&str>, Vec<&str>) = pairs.partition(|pair| pair.starts_with("repo="));
    let (Some(github), Some(pair)) = (server.github().cloned(), own.last()) else { return Ok(next.run(request).await) };
    let name = percent_encoding::percent_decode_str(pair.trim_start_matches("repo=")).decode_utf8_lossy().into_owned();
    let rest = format!("{}?{}", request.uri().path(), others.join("&"));
    *request.uri_mut() = rest.parse().map_err(|_| ApiError::invalid("the query string after `?` is not valid"))?;
    let repo = server.run_blocking(move |_| served_graphs::find_visible(&github, &visible, Some(&name))).await?;
    request.extensions_mut().insert(VisibleRepos::only(&repo.name));
    Ok(next.run(request).await)
}

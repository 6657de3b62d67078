//! The state that the routes of a GitHub server share.

use super::runner_token::IssuerKeys;
use crate::http::api_response::ApiError;
use crate::http::blocking_pool::BlockingPool;
use crate::store::github_server::GithubServer;
use std::sync::Arc;

pub struct GithubApi {
    pub server: Arc<GithubServer>,
    /// The keys of the runners' tokens.
    pub issuer_keys: IssuerKeys,
    pool: BlockingPool,
}

impl GithubApi {
    pub fn new(server: Arc<GithubServer>, pool: BlockingPool) -> GithubApi {
        GithubApi { server, issuer_keys: IssuerKeys::default(), pool }
    }

    pub async fn run_blocking<T: Send + 'static>(
        self: Arc<GithubApi>,
        work: impl FnOnce(&GithubApi) -> Result<T, ApiError> + Send + 'static,
    ) -> Result<T, ApiError> {
        self.pool.clone().run(move || work(&self)).await
    }
}

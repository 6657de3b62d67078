//! Runs the blocking work of requests on separate threads, a few at a time.

use super::api_response::ApiError;
use std::sync::Arc;
use tokio::sync::Semaphore;

/// The largest number of requests that read files or the store at once.
const READERS: usize = 8;

/// Its clones share one limit.
#[derive(Clone)]
pub struct BlockingPool(Arc<Semaphore>);

impl Default for BlockingPool {
    fn default() -> BlockingPool {
        BlockingPool(Arc::new(Semaphore::new(READERS)))
    }
}

impl BlockingPool {
    pub async fn run<T: Send + 'static>(
        self,
        work: impl FnOnce() -> Result<T, ApiError> + Send + 'static,
    ) -> Result<T, ApiError> {
        // The semaphore is never closed.
        let _permit = self.0.acquire().await.map_err(|_| ApiError::internal("the server is shutting down"))?;
        // tokio compiles a task for each type of work, and the box gives all work with one result the same type.
        let work: Box<dyn FnOnce() -> Result<T, ApiError> + Send> = Box::new(work);
        let done = tokio::task::spawn_blocking(work).await;
        done.unwrap_or_else(|_| Err(ApiError::internal("the request failed unexpectedly")))
    }
}

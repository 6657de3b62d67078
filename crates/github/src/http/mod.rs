//! The parts that all routes share: responses and errors, queries and pages of results, headers, and threads for blocking work.

pub mod api_response;
pub mod blocking_pool;
pub mod headers;
pub mod pagination;

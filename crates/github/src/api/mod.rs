//! GitHub's API: the settings, the client with its rate limits, and the values that it sends.

pub mod api_client;
pub mod event_payload;
mod rate_limit;
pub mod repository;
pub mod repository_api;
pub mod server_settings;
pub mod work_error;

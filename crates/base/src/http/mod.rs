//! HTTP clients that trust the system's certificates and log their requests.

mod http_agent;
mod logged_request;

pub use http_agent::{create_agent, create_download_agent, trust_system_certificates};
pub use logged_request::log_request;

//! The server: webhooks, routes, sign-in, workers, and the workflow runs that it starts.

mod access_routes;
pub mod authentication;
pub mod dispatch_backend;
mod drift_schedule;
pub mod github_api;
pub mod github_routes;
mod manual_runs;
mod reconcile;
pub mod runner_api;
mod runner_token;
pub mod served_graphs;
pub mod server_threads;
pub mod sign_in;
mod webhooks;
mod workers;

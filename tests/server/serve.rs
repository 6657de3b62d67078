//! Tests the HTTP API of `suil serve`.

mod node_states;
mod serve_access;
mod serve_api;

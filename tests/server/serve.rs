//! Tests the HTTP API of `suil serve`.

mod serve_access;
mod serve_api;

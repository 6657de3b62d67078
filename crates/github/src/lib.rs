//! Plans, approves and applies pull requests at GitHub, with a server or in one job of GitHub Actions.
//!
//! Webhooks and the calls of runners only write to the store and to the queue. Workers take items from the queue, ask
//! GitHub for the current state, and do what is missing. So a repeated, late or lost event has no effect on the result.
//! The server never starts Terraform. This crate neither prints nor reads the environment.
//!
//! Each folder imports only those before it: [`api`], [`store`], [`pull`], [`work`], and then either [`actions`] or
//! [`server`]. These two implement [`store::run_backend::RunBackend`]. Begin reading at `work/event_work.rs`,
//! `work/pull_work.rs` and `pull/apply_gate.rs`.
//!
//! [`job`] has the messages of jobs, and [`http`] what the routes share with the other routes of `suil serve`.

#![deny(unsafe_code)]
#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "the folders of tests need not be private"))]

pub mod actions;
pub mod api;
pub mod http;
pub mod job;
pub mod pull;
pub mod server;
pub mod store;
pub mod work;

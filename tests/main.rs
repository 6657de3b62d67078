//! The integration tests of suil. They are one program, because each test program would link all of suil again.
//!
//! A test that needs more than Rust, a C compiler and git says so in `#[ignore]`. `.ci/test` runs the other tests,
//! and `.ci/long only NAME` runs an ignored one.

#![allow(clippy::disallowed_methods, reason = "tests start what they test")]

mod common; // sandboxes, servers, and how programs end

mod cli; // the command line
mod connections; // logins and sessions
mod data; // the data of nodes: loading, merging, lookups, and what a change affects
mod e2e; // whole runs on real nodes (tests/fleet)
mod manual; // links, index, generated parts and examples of docs/
mod modules; // stock modules, and modules of other repositories
mod repository; // the rules that this repository sets for its own code
mod resources; // the kinds of resources, and their shell code
mod runs; // runs on nodes, their records, and saved plans
mod secrets; // encrypted values, and that their plaintexts appear nowhere
mod server; // `suil serve`, and pull requests on GitHub
mod stacks; // Terraform and OpenTofu
mod virtual_machines; // what a run leaves for the next boot (tests/fleet/VM.md)

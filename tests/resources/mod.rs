//! Tests of the kinds of resources, and their shell code.

pub mod collector; // the shell code that runs on nodes, under each shell
mod fleet_resources; // packages, services, users on real nodes
pub mod kind_contract; // the promises of every kind of resource, with the real tools
mod system_resources; // packages, services, users: facts in, plan out

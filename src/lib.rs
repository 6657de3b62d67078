//! suil configures Linux hosts from layered data, over SSH, and runs Terraform stacks. This package is the program.
//!
//! - [`cli`]: arguments in, exit code out, one file per command;
//! - [`serve`]: the page and the HTTP API;
//! - `job`: the work of a job of GitHub Actions;
//! - [`commands`]: each checks its options, calls the other crates, asks and prints;
//! - [`project`]: opens the workspace and the tree of stacks; hosts and Terraform meet here;
//! - [`ui`]: all printing, and the web page;
//! - `embedded_folders`: the stock modules and the shell code for nodes, as a part of the binary.
//!
//! `suil-hosts` configures hosts, `suil-terraform` runs stacks, `suil-github` handles pull requests, `suil-import` converts
//! existing setups, and `suil-base` contains what all need. Begin reading at [`cli::main`], then [`commands`].

#![deny(unsafe_code)]
#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "the folders of tests need not be private"))]

pub mod cli;
pub mod commands;
mod embedded_folders;
mod job;
pub mod project;
pub mod serve;
pub mod ui;

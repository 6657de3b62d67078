//! Builds the crate again when a stock module or the collector gains or loses a file: the embedding macro sees only files that it knew.
#![allow(clippy::print_stdout, reason = "this is how a build script speaks to cargo")]

// `Cargo.toml` says why these are dependencies.
use {aho_corasick as _, regex_automata as _};

fn main() {
    println!("cargo:rerun-if-changed=modules");
    println!("cargo:rerun-if-changed=collector");
}

//! The integration tests of suil. They are one program, because each test program would link all of suil again.
//!
//! A test that needs more than Rust, a C compiler and git says so in `#[ignore]`. `.ci/test` runs the other tests,
//! and `.ci/long only NAME` runs an ignored one.

#![allow(clippy::disallowed_methods, reason = "tests start what they test")]

mod common; // sandboxes, servers, and how programs end

// The repository
mod ci_examples; // the pipelines in docs/automation/ci
mod import_rules; // which module of suil may import which
mod manual; // links, index, generated parts and examples of docs/
mod outside_references; // documents that pages and comments name are in the repository
mod readme_commands; // the commands that README.md shows
mod sleeping_tests; // no test sleeps or reads the clock
mod test_files; // every file below tests/ belongs to this program
mod test_parts; // every ignored test belongs to the core or to a part of `.ci/long`
mod user_cases; // tests/cases: what users will try

// Data and secrets
mod catalogue; // lookups, order, selection and explanations
mod data_corpus; // loading, merging and decrypting the shared corpora
mod editor_schemas; // the JSON Schemas that editors use
mod final_values; // `fields`, `same`, `!TEXT` and `!FILE`
mod merge_laws; // merging against a small model, with random layers
mod secret_digests; // keyed digests of secrets and of files with secrets
mod secret_files; // `suil rekey`, `suil edit`, `suil secrets`
mod secret_leaks; // known plaintexts, searched for in all that suil leaves
mod workspace_corpus; // tests/conformance/suil: the catalogue of each workspace

// Modules of other repositories
mod installed_modules; // `suil install`, `suil update`, and installed modules in other commands

// The command line
mod child_environment; // what the programs that suil starts find in their environment
mod json_keys; // every command's JSON against docs/reference/json-keys.md, and every exit code
mod manual_limits; // the numbers in docs/reference/limits.md
mod manual_pages; // `suil man`
mod offline_commands; // whole output of commands that need no node
mod panic_report; // a fault of suil itself
mod shell_completions; // what a shell is offered

// Nodes
mod affected_nodes; // `suil diff` and `--affected`
mod collector; // the shell code that runs on nodes, under each shell
mod kind_contract; // the promises of every kind of resource, with the real tools
mod local_runs; // whole runs on a node that is this machine
mod node_sessions; // sessions with this machine, under each shell
mod node_text_limits; // nodes that print for ever
mod outside_links; // links of a workspace or tree that lead elsewhere
mod run_records; // `.runs/`: list, show, diff, prune, report
mod saved_plans; // `suil plan --out` and `suil apply PLAN`
mod ssh_logins; // logins to an sshd on this machine, beside ssh
mod stock_line_breaks;
mod stock_modules; // the modules inside the binary, and data-example
mod strange_repositories; // programs that a cloned repository names
mod system_resources; // packages, services, users: facts in, plan out
mod verbose_log; // `-v` and `-vv`

// Terraform
mod graph_corpus; // tests/conformance/infra-graph: stacks, their order, what a change affects
mod hcl_values; // values of tfvars files as Terraform reads them
mod layer_corpus; // tests/conformance/stacks: each layer rendered, byte for byte
mod released_plans; // saved plans of released commits
mod render_layers; // `suil infra render`
mod run_store; // the store of stack runs, on SQLite and PostgreSQL
mod secret_envelopes; // encrypted values of tfvars files
mod stack_runs; // runs over stacks, with a script in place of Terraform
mod terraform_arguments; // TF_CLI_ARGS, and what suil adds to the environment of Terraform
mod terraform_layers; // `suil infra terraform`, and what templates read of hosts
mod tree_checks; // `suil infra` diff, lint, drift and versions
mod unconfigured_trees; // trees of Terraform code without a stackorder.yaml

// Terraform and OpenTofu themselves
mod with_opentofu; // runs with the real OpenTofu
mod with_terraform; // runs with the real Terraform

// The server
mod github_cases; // pull requests, against a stand-in for GitHub
mod serve; // the API of `suil serve`, and who may use it
mod web_pages; // the pages in a real browser

// A fleet of SSH nodes (tests/fleet): ignored unless asked for
mod e2e; // whole runs on real nodes
mod fleet_resources; // packages, services, users on real nodes
mod fleet_sessions; // sessions with real nodes
mod module_life_cycle; // each stock module on a server that is in use

// A virtual machine (tests/fleet/VM.md): ignored unless asked for
mod virtual_machines; // what a run leaves for the next boot

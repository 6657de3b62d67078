//! Tests of the command line.

mod child_environment; // what the programs that suil starts find in their environment
mod json_keys; // every command's JSON against docs/reference/json-keys.md, and every exit code
mod man_pages; // `suil man`
mod offline_commands; // whole output of commands that need no node
mod outside_links; // links of a workspace or tree that lead elsewhere
mod panic_report; // a fault of suil itself
mod shell_completions; // what a shell is offered
mod strange_repositories; // programs that a cloned repository names
mod verbose_log; // `-v` and `-vv`

//! Tests of runs on nodes, their records, and saved plans.
//!
//! `interruptions.py` and `shards` are programs of their own, which need the fleet.

mod local_runs; // whole runs on a node that is this machine
mod released_plans; // saved plans of released commits
mod run_records; // `.runs/`: list, show, diff, prune, report
mod saved_plans; // `suil plan --out` and `suil apply PLAN`

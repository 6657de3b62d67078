//! Tests the records of runs: `suil runs` lists, shows, compares, prunes and reports them.

mod past_runs;
mod pruned_records;
mod run_reports;

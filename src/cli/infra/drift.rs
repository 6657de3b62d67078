//! `suil infra drift`.

use crate::commands::{
    CliContext, CliResult,
    infra::{
        check_stack_drift::{self, CheckDriftOptions},
        stack_tree::StackTreeArgs,
    },
};
use chrono::TimeDelta;
use suil_base::core::duration::parse_duration;

/// Check whether real resources still match the states of stacks
///
/// Plans each stack with `-refresh-only`. Nothing is applied and nothing is locked. The results are stored, so that the
/// next check can show what is new.
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples: suil infra drift --all, suil infra drift stacks/kiln:harbor network, suil infra drift --all --max-age 24h
The exit code is 0 if all stacks are clean, 2 if one has drifted, 1 if one could not be checked.")]
pub struct Args {
    /// Check these stacks
    #[arg(value_name = "STACK", required_unless_present = "all")]
    stacks: Vec<String>,
    /// Check every stack of the tree
    #[arg(long, conflicts_with = "stacks")]
    all: bool,
    /// Reuse the result of the last check if it is younger than this: `90s`, `30m`, `24h`, `7d`
    #[arg(long, value_name = "AGE", value_parser = parse_age)]
    max_age: Option<TimeDelta>,
    /// Check this many stacks at once [default: `apply.max_parallel` of the tree, or 6]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    parallel: Option<u16>,
    #[command(flatten)]
    tree: StackTreeArgs,
}

pub fn run(args: Args, context: &CliContext) -> CliResult {
    let Args { stacks, all, max_age, parallel, tree } = args;
    check_stack_drift::check_stack_drift(CheckDriftOptions { stacks, all, max_age, parallel, tree }, context)
        .map(|(exit, _)| exit)
}

/// Parses a length of time such as `24h`.
fn parse_age(text: &str) -> Result<TimeDelta, String> {
    let age = parse_duration(text).and_then(|age| TimeDelta::from_std(age).ok());
    let age = age.filter(|age| u32::try_from(age.num_days()).is_ok());
    age.ok_or_else(|| "a number and `s`, `m`, `h` or `d`, such as `24h`".to_owned())
}

#[cfg(test)]
mod tests {
    use super::parse_age;

    #[test]
    fn an_age_has_a_unit() {
        let seconds = |text| parse_age(text).map(|age| age.num_seconds()).ok();
        assert_eq!(["90s", "30m", "24h", "7d", "0s"].map(seconds), [90, 1800, 86_400, 604_800, 0].map(Some));
        assert_eq!(["", "7", "d", "-1h", "1.5h", "9999999999d", "1w"].map(seconds), [None; 7]);
    }
}

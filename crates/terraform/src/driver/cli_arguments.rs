//! `TF_CLI_ARGS` and `TF_CLI_ARGS_<command>`: arguments that Terraform adds to each command.
//!
//! suil leaves them to Terraform, except those that would lead it to another state or plan than the one that suil
//! shows.

use suil_base::core::{Problem, problem::ProblemKind, shell};

/// Arguments that change where Terraform works, which state it uses, or the content of a plan file. Those that begin
/// with `state` are refused as well.
const REFUSED: [&str; 7] = ["chdir", "backend-config", "reconfigure", "migrate-state", "force-copy", "out", "destroy"];

/// Checks the value of one environment variable.
///
/// # Errors
/// It is one of these variables and contains an argument that suil sets itself. The problem is of the kind "refused".
pub fn check_cli_arguments(name: &str, value: &str) -> Result<(), Problem> {
    let of_terraform = name == "TF_CLI_ARGS" || name.starts_with("TF_CLI_ARGS_");
    let Some(argument) = find_refused_argument(value).filter(|_| of_terraform) else { return Ok(()) };
    let help = match argument.trim_start_matches('-') {
        "backend-config" => {
            "write `backend_config` in `stackorder.yaml` or `.stackorder.yaml`, or set SUIL_BACKEND_CONFIG"
        }
        "destroy" => "`suil infra destroy` destroys what stacks manage",
        _ => "remove it from the variable: suil sets the folder, the state and the plan file",
    };
    Err(Problem::new(format!("`{argument}` in {name} would change where Terraform works or what it plans"))
        .note("all other arguments in this variable are passed to Terraform")
        .help(help)
        .kind(ProblemKind::Refused))
}

/// Returns the arguments in the value of such a variable that leave a part of the stack out of a plan.
pub fn list_narrowing_arguments(text: &str) -> Vec<String> {
    let describe = |(name, value): (String, Option<String>)| match name.as_str() {
        "target" | "target-file" | "exclude" | "exclude-file" | "invoke" => {
            Some(format!("-{name}={}", value.unwrap_or_default()))
        }
        "refresh" if is_false(value.as_deref()) => Some("-refresh=false".to_owned()),
        "refresh-only" if !is_false(value.as_deref()) => Some("-refresh-only".to_owned()),
        _ => None,
    };
    list_options(text).into_iter().filter_map(describe).collect()
}

pub enum VariableArgument {
    /// A name and its value.
    Value(String, String),
    File(String),
}

/// Returns the arguments in the value of such a variable that set variables of the stack.
pub fn list_variable_arguments(text: &str) -> Vec<VariableArgument> {
    let read = |(name, value): (String, Option<String>)| match name.as_str() {
        "var" => value?.split_once('=').map(|(name, value)| VariableArgument::Value(name.to_owned(), value.to_owned())),
        "var-file" => value.map(VariableArgument::File),
        _ => None,
    };
    list_options(text).into_iter().filter_map(read).collect()
}

/// The name and the value of each option.
fn list_options(text: &str) -> Vec<(String, Option<String>)> {
    const WITH_VALUE: [&str; 7] = ["target", "target-file", "exclude", "exclude-file", "invoke", "var", "var-file"];

    let mut words = split_words(text).into_iter();
    let mut options = Vec::new();
    while let Some(word) = words.next() {
        let Some(option) = word.strip_prefix("--").or_else(|| word.strip_prefix('-')) else { continue };
        options.push(match option.split_once('=') {
            Some((name, value)) => (name.to_owned(), Some(value.to_owned())),
            None => (option.to_owned(), WITH_VALUE.contains(&option).then(|| words.next()).flatten()),
        });
    }
    options
}

fn is_false(value: Option<&str>) -> bool {
    value.is_some_and(|value| ["0", "f", "false"].contains(&value.to_ascii_lowercase().as_str()))
}

/// The first argument of a command line that suil refuses, without its value.
fn find_refused_argument(text: &str) -> Option<String> {
    split_words(text).into_iter().find_map(|word| {
        let name = word.strip_prefix("--").or_else(|| word.strip_prefix('-'))?;
        let (name, value) = name.split_once('=').map_or((name, None), |(name, value)| (name, Some(value)));
        // With `-backend=false`, `init` keeps the earlier backend, so Terraform could use another state.
        let off = matches!(name, "backend" | "cloud") && is_false(value);
        let refused = off || REFUSED.contains(&name) || name == "state" || name.starts_with("state-");
        refused.then(|| format!("-{name}"))
    })
}

/// Splits a command line as Terraform does: like a shell, but a backslash in double quotes escapes any character.
fn split_words(text: &str) -> Vec<String> {
    // Terraform itself refuses to start if a quote is not closed.
    shell::split_with_escapes(text, |_| true).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_arguments_that_change_the_place_or_the_plan_file_are_refused() {
        for (text, refused) in [
            ("-chdir=/x", Some("-chdir")),
            ("-lock=false --state=x", Some("-state")),
            ("-state-out x", Some("-state-out")),
            ("'-backend-config=a b'", Some("-backend-config")),
            ("-\"reconfigure\"", Some("-reconfigure")),
            ("-backend=false", Some("-backend")),
            ("\\-out=x", Some("-out")),
            (r#""-o\ut=x""#, Some("-out")),
            ("-destroy", Some("-destroy")),
            ("-backend=true", None),
            ("-generate-config-out=x -parallelism=2 -target=a.state", None),
            ("-var 'a=-destroy'", None),
            ("-var=\"out=-out\" -compact-warnings", None),
            ("", None),
        ] {
            assert_eq!(find_refused_argument(text).as_deref(), refused, "{text}");
        }
    }

    #[test]
    fn the_variable_and_the_argument_are_named() {
        let problem = check_cli_arguments("TF_CLI_ARGS_plan", "-out=x").expect_err("refused");
        assert_eq!(problem.kind, ProblemKind::Refused);
        assert!(problem.what.contains("`-out` in TF_CLI_ARGS_plan"), "{}", problem.what);
        assert!(check_cli_arguments("MY_TF_CLI_ARGS", "-out=x").is_ok());
    }
}

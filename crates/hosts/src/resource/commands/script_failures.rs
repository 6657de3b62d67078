//! Makes a script of the user fail where `set -e` alone would go on: in a pipe, before `&&`, and in `sh -c "$(…)"`.
//!
//! Debian 12's sh has no `pipefail`, and that option would also treat `grep` without a match as a failure. So the script is
//! parsed, and checks are inserted around such commands without changing the line numbers. Conditions, the functions that
//! conditions call, and scripts that cannot be parsed are left as they are.
//!
//! In this file, a "node" is a node of the syntax tree, not a host.

use suil_base::core::{OrderBy, shell};
use tree_sitter::{Node, Parser, Tree};

/// The shell functions that the checks call. A command in a pipe runs in its own process, so it reports a failure to the
/// script with SIGURG, which is harmless if the script has already ended.
///
/// - `suil_stop STATUS` ends the script if `set -e` is on.
/// - `suil_end_pipe` judges a command in a pipe. It accepts 0, 141 (the reader has closed the pipe), and 1 if
///   `suil_asks` is `yes`, which marks a program such as `grep`.
/// - `suil_fail TEXT STATUS` prints the failure and sends the signal.
const CHECK_FUNCTIONS: &str = concat!(
    r#"suil_script=$(exec sh -c 'echo "$PPID"'); trap 'exit 1' URG; "#,
    r#"suil_stop() { case $- in *e*) exit "$1" ;; esac; return "$1"; }; "#,
    r#"suil_end_pipe() { set -- "$?"; case $1:$suil_asks:$- in 0:* | 141:* | 1:yes:*) ;; *:*:*e*) "#,
    r#"suil_fail "$suil_program failed in a pipe" "$1" ;; esac; }; "#,
    r#"suil_fail() { echo "$1, with status $2" >&2; kill -URG "$suil_script"; }; "#,
);

/// Programs whose status 1 means "not found" or "different" rather than a failure.
const SEARCHES: &[&str] = &["cmp", "crontab", "diff", "egrep", "fgrep", "grep", "pgrep", "pidof", "rg", "zgrep"];
/// Programs that scripts run only for their status: to look something up, or to test a condition.
const LOOKUPS: &[&str] = &["command", "dpkg-query", "findmnt", "getent", "hash", "id", "type", "which"];
const TESTS: &[&str] = &["[", "mountpoint", "nc", "ping", "test"];
/// Programs that run another program.
const WRAPPERS: &[&str] = &["sudo", "xargs", "timeout", "env"];
/// With one of these arguments, a program answers a question.
const QUESTIONS: &[(&str, &[&str])] = &[
    ("docker", &["inspect"]),
    ("dpkg", &["-l", "-s", "--compare-versions"]),
    ("git", &["diff", "rev-parse", "show-ref"]),
    ("iptables", &["-C"]),
    ("kill", &["-0"]),
    ("podman", &["exists", "inspect"]),
    ("rpm", &["-q"]),
    ("systemctl", &["is-active", "is-enabled", "is-failed", "status"]),
];
/// In `COMMAND && exit`, and likewise with the other words, the command is a condition.
const JUMPS: &[&str] = &["break", "continue", "exit", "return"];
const SHELLS: &[&str] = &["ash", "bash", "dash", "sh"];

/// The program of a first line with `#!`, and its arguments. `None` for `/bin/sh`, which runs a script anyway.
pub fn find_interpreter(code: &str) -> Option<Vec<&str>> {
    let words = Vec::from_iter(code.strip_prefix("#!")?.lines().next()?.split_whitespace());
    (!words.is_empty() && words != ["/bin/sh"]).then_some(words)
}

/// Returns shell code that runs the script under `set -e`. The lines of a script for sh keep their numbers.
pub fn prepare_script(code: &str) -> String {
    let Some(interpreter) = find_interpreter(code) else { return add_failure_checks(code) };

    let is_shell = interpreter.iter().any(|word| SHELLS.contains(&to_file_name(word)));
    let code = if is_shell { format!("set -e; {}", add_failure_checks(code)) } else { code.to_owned() };

    // The interpreter reads the script from a pipe, as file 3, since the script may contain a secret.
    // All users can read the arguments of a process, but not its pipes.
    format!("printf '%s\\n' {} | {} /dev/fd/3 3<&0 </dev/null", shell::quote(&code), shell::join(interpreter))
}

/// True if the script has a test that only bash knows. sh would take it for a false one.
pub fn has_bash_test(code: &str) -> bool {
    let is_bash_test = |node: &Node<'_>| node.kind() == "[[";
    parse_script(code).is_some_and(|tree| list_nodes(tree.root_node()).iter().any(is_bash_test))
}

fn parse_script(code: &str) -> Option<Tree> {
    let mut parser = Parser::new();
    parser.set_language(&tree_sitter_bash::LANGUAGE.into()).ok()?;
    parser.parse(code, None).filter(|tree| !tree.root_node().has_error())
}

fn add_failure_checks(code: &str) -> String {
    let may_hide_failure = code.contains(['|', '&']) || code.contains("$(");
    let Some(tree) = may_hide_failure.then(|| parse_script(code)).flatten() else { return code.to_owned() };
    let nodes = list_nodes(tree.root_node());

    let mut unchecked_functions =
        Vec::from_iter(nodes.iter().copied().filter(|node| node.kind() == "function_definition"));
    let mut script = CheckedScript { code, functions: Vec::new(), insertions: Vec::new() };
    script.functions = unchecked_functions.iter().filter_map(|function| script.find_name(*function)).collect();

    // Visit all code that `set -e` applies to. `checked_calls` collects the names of the commands in that code.
    let mut blocks = vec![tree.root_node()];
    let mut checked_calls = Vec::new();
    while let Some(block) = blocks.pop() {
        checked_calls.extend(script.find_name(block).filter(|_| block.kind() == "command"));
        blocks.extend(script.check_block(block));

        // `set -e` applies inside a function only if no condition calls it. The extra mention is its definition.
        let has_only_checked_calls = |function: &mut Node<'_>| {
            let name = script.find_name(*function);
            let mentions = nodes.iter().filter(|node| node.kind() == "word" && Some(script.read(**node)) == name);
            mentions.count() == 1 + checked_calls.iter().filter(|call| Some(**call) == name).count()
        };
        // Functions come last, when the calls outside them are known.
        if blocks.is_empty() {
            let checked = unchecked_functions.extract_if(.., has_only_checked_calls);
            blocks.extend(checked.filter_map(|function| function.child_by_field_name("body")));
        }
    }
    script.finish()
}

fn to_file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

fn list_children(node: Node<'_>) -> Vec<Node<'_>> {
    node.children(&mut node.walk()).collect()
}

/// The node and all that it contains, in the order of the text.
fn list_nodes(node: Node<'_>) -> Vec<Node<'_>> {
    let (mut nodes, mut waiting) = (Vec::new(), vec![node]);
    while let Some(next) = waiting.pop() {
        nodes.push(next);
        waiting.extend(list_children(next).into_iter().rev());
    }
    nodes
}

/// One command of a statement, and the operator after it, if there is one.
#[derive(Clone, Copy)]
struct ChainLink<'tree> {
    node: Node<'tree>,
    /// The end of its redirections.
    end: usize,
    operator: &'tree str,
}

/// Flattens a statement into its commands. The parser attaches a redirection to all commands before it, so the nesting
/// of its pipes and lists differs from the shell's and cannot be used.
fn list_links(statement: Node<'_>) -> Vec<ChainLink<'_>> {
    let (mut links, mut waiting) = (Vec::<ChainLink<'_>>::new(), vec![statement]);
    while let Some(node) = waiting.pop() {
        let is_redirected = node.kind() == "redirected_statement" && node.child_by_field_name("body").is_some();
        let is_nested = is_redirected || ["list", "pipeline"].contains(&node.kind());

        match (node.kind(), links.last_mut()) {
            _ if is_nested => waiting.extend(list_children(node).into_iter().rev()),
            ("comment", _) => {}
            (operator @ ("&&" | "||" | "|" | "|&"), Some(last)) => last.operator = operator,
            ("file_redirect" | "herestring_redirect" | "heredoc_redirect", Some(last)) => {
                last.end = node.end_byte();
                // The rest of the line is inside the node of a here-document.
                last.operator = node.child_by_field_name("operator").map_or("", |operator| operator.kind());
            }
            _ => links.push(ChainLink { node, end: node.end_byte(), operator: "" }),
        }
    }
    links
}

struct CheckedScript<'a> {
    code: &'a str,
    /// The names of the functions that the script defines.
    functions: Vec<&'a str>,
    /// The texts to insert, each with its byte position in `code`.
    insertions: Vec<(usize, String)>,
}

impl<'a> CheckedScript<'a> {
    fn read(&self, node: Node<'_>) -> &'a str {
        self.code.get(node.byte_range()).unwrap_or_default()
    }

    fn find_name(&self, command: Node<'_>) -> Option<&'a str> {
        Some(to_file_name(self.read(command.child_by_field_name("name")?)))
    }

    /// Inserts checks into the statements of `block` that `set -e` applies to. Returns the inner blocks to check next.
    fn check_block<'tree>(&mut self, block: Node<'tree>) -> Vec<Node<'tree>> {
        let mut children = list_children(block);
        match block.kind() {
            // The conditions of `if` and of loops are left out.
            "if_statement" | "elif_clause" => {
                drop(children.drain(..children.iter().position(|child| child.kind() == "then").unwrap_or(0)))
            }
            "while_statement" | "for_statement" | "c_style_for_statement" => {
                children.retain(|child| child.kind() == "do_group")
            }
            "variable_assignment" | "string" => {
                // A substitution that discards its errors is expected to fail at times.
                let is_checked = |child| self.is_substitution(child) && !self.read(child).contains("/dev/null");
                children.retain(|child| child.kind() == "string" || is_checked(*child));
                return children;
            }
            "command" => {
                self.check_fetched_script(block);
                return Vec::new();
            }
            // All statements in these blocks are checked.
            "program"
            | "do_group"
            | "compound_statement"
            | "subshell"
            | "else_clause"
            | "case_statement"
            | "case_item"
            | "command_substitution" => {}
            _ => return Vec::new(),
        }

        // The script does not wait for a statement that `&` puts into the background.
        let is_waited_for = |statement: &Node<'_>| statement.next_sibling().is_none_or(|next| next.kind() != "&");
        let statements = children.into_iter().filter(|child| child.is_named()).filter(is_waited_for);
        statements.flat_map(|statement| self.check_statement(statement)).collect()
    }

    /// If the substitution in `sh -c "$(curl …)"` fails, the shell gets an empty script, and that succeeds.
    fn check_fetched_script(&mut self, command: Node<'_>) {
        let words = list_children(command);
        let is_shell = |word: &Node<'_>| SHELLS.contains(&to_file_name(self.read(*word)));
        let text = words.iter().skip_while(|word| !is_shell(word)).find(|word| word.kind() == "string");

        let only_part = text.filter(|text| text.named_child_count() == 1).and_then(|text| text.named_child(0));
        if let Some(node) = only_part.filter(|node| self.is_substitution(*node)) {
            let end = r#" ) || suil_fail 'the command in `$(…)` failed' "$?""#;
            self.insertions.push((node.start_byte() + "$(".len(), " ( ".to_owned()));
            self.insertions.push((node.end_byte() - ")".len(), end.to_owned()));
        }
    }

    /// True for `$(…)`, but not for backticks.
    fn is_substitution(&self, node: Node<'_>) -> bool {
        node.kind() == "command_substitution" && self.read(node).starts_with("$(")
    }

    /// Inserts checks into a chain such as `a | b && c`. Returns its last command, which may be a block.
    fn check_statement<'tree>(&mut self, statement: Node<'tree>) -> Option<Node<'tree>> {
        let links = list_links(statement);
        // Split the chain at `&&` and `||`. A single command counts as a pipe, too.
        let pipes = Vec::from_iter(links.split_inclusive(|link| !["|", "|&"].contains(&link.operator)));
        let (last, earlier) = pipes.split_last()?;
        // Only a here-document leaves an operator at the end. With `||` there, the script handles the failure itself.
        if links.last()?.operator == "||" {
            return None;
        }

        // `set -e` ignores a failure before `&&`, so the check stops the script there, unless an `||` handles it.
        if links.iter().all(|link| link.operator != "||") {
            for (pipe, next) in earlier.iter().zip(pipes.iter().skip(1)) {
                let (first, end) = (pipe.first()?, pipe.last()?);
                if !self.is_condition(pipe, next.first()?.node) {
                    self.insertions.push((first.node.start_byte(), "{ ".to_owned()));
                    self.check_pipe(pipe);
                    self.insertions.push((end.end, r#" || suil_stop "$?"; }"#.to_owned()));
                }
            }
        }

        self.check_pipe(last);
        last.last().map(|link| link.node)
    }

    /// True if `pipe` in `pipe && next` is a condition, whose failure only skips `next`.
    fn is_condition(&self, pipe: &[ChainLink<'_>], next: Node<'_>) -> bool {
        let is_consequence =
            next.kind() == "variable_assignment" || self.find_name(next).is_some_and(|name| JUMPS.contains(&name));
        is_consequence || is_negated(pipe) || pipe.last().is_some_and(|last| self.is_question(last.node))
    }

    /// True if a status other than 0 may be an answer of the command, as with `grep` or `test`, rather than a failure.
    fn is_question(&self, node: Node<'_>) -> bool {
        let answers_by_status = |node: &Node<'_>| {
            if node.kind() != "command" {
                return ["test_command", "(("].contains(&node.kind());
            }

            let words = Vec::from_iter(list_children(*node).into_iter().map(|word| to_file_name(self.read(word))));
            let name = self.find_name(*node).unwrap_or_default();
            let is_run = |program: &&str| *program == name || (WRAPPERS.contains(&name) && words.contains(program));
            let matches_question = |(program, arguments): &(&str, &[&str])| {
                is_run(program) && arguments.iter().any(|argument| words.contains(argument))
            };

            SEARCHES.iter().chain(LOOKUPS).chain(TESTS).any(is_run)
                || self.functions.contains(&name)
                || QUESTIONS.iter().any(matches_question)
        };
        list_nodes(node).iter().any(answers_by_status)
    }

    /// Inserts a check around each command that writes into the pipe. `set -e` already covers the last command.
    fn check_pipe(&mut self, pipe: &[ChainLink<'_>]) {
        // If a reader such as `head` stops early, the commands before it may fail in any way, so they are not checked.
        let reads_part = |link: &ChainLink<'_>| {
            let is_early_end = |word: &str| word == "head" || word.starts_with("-q") || word.starts_with("-m");
            let name = self.find_name(link.node).filter(|name| *name == "head" || SEARCHES.contains(name));
            name.is_some() && self.read(link.node).split_whitespace().any(is_early_end)
        };
        let first_checked = pipe.iter().rposition(reads_part).unwrap_or(0);
        let Some(writers) = pipe.get(first_checked..pipe.len().saturating_sub(1)).filter(|_| !is_negated(pipe)) else {
            return;
        };

        for link in writers {
            let name = list_nodes(link.node)
                .into_iter()
                .find_map(|node| self.find_name(node).filter(|_| node.kind() == "command"));
            // The program `yes` writes until its reader has ended, and then always fails.
            if name == Some("yes") {
                continue;
            }

            let program = shell::quote(&format!("`{}`", name.unwrap_or("(").replace('\n', " ")));
            let asks = if self.is_question(link.node) { "yes" } else { "no" };
            let start = format!(" ( suil_program={program} suil_asks={asks}; trap suil_end_pipe EXIT; ( ");
            self.insertions.extend([(link.node.start_byte(), start), (link.end, " ) )".to_owned())]);
        }
    }

    /// Returns the code with all insertions, after the functions that they call.
    fn finish(mut self) -> String {
        if self.insertions.is_empty() {
            return self.code.to_owned();
        }
        self.insertions.order_by_key(|(position, _)| *position);

        let (mut checked, mut copied) = (CHECK_FUNCTIONS.to_owned(), 0);
        for (position, text) in &self.insertions {
            checked.extend([self.code.get(copied..*position).unwrap_or_default(), text]);
            copied = *position;
        }
        checked + self.code.get(copied..).unwrap_or_default()
    }
}

fn is_negated(pipe: &[ChainLink<'_>]) -> bool {
    pipe.first().is_some_and(|first| first.node.kind() == "negated_command")
}

//! Commands in comments: `suil apply stacks/a, stacks/b`.

suil_terraform::words! {
    /// The actions that a comment can request.
    CommandVerb {
        Plan = "plan",
        Apply = "apply",
        Resume = "resume",
        Destroy = "destroy",
        Cancel = "cancel",
        Unlock = "unlock",
        Help = "help",
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CommentCommand {
    pub verb: CommandVerb,
    /// Keys of stacks, patterns and options. For help, the word that is no command.
    pub keys: Vec<String>,
}

/// The answer to `suil help`.
pub const HELP: &str = "| comment | what it does |
| --- | --- |
| `suil plan [STACK…]` | plans the affected stacks again |
| `suil apply [STACK…]` | applies the plans, in order |
| `suil resume` | applies what is left after a failure |
| `suil destroy STACK…` | destroys removed stacks, after `suil plan --destroy STACK…` |
| `suil cancel` | stops after what is running now |
| `suil unlock [STACK…]` | releases the locks of this pull request |

`STACK` is a key such as `stacks/prod/vpc`, or a pattern such as `stacks/prod/*`.
`suil plan` accepts `--target ADDRESS`, `--exclude ADDRESS` and `--replace ADDRESS`.
";

/// The first command of a comment. Lines in blocks of code and quotes do not count. An unknown verb asks for help if it
/// is the only line, since a sentence may begin like a command.
pub fn parse_command(comment: &str) -> Option<CommentCommand> {
    let lines: Vec<&str> = comment.lines().collect();
    let is_only_line = lines.iter().filter(|line| !line.trim().is_empty()).count() == 1;
    let mut fence: Option<String> = None;
    for line in lines {
        let text = line.trim();
        let indent = line.len() - line.trim_start().len();
        if let Some(open) = &fence {
            let rest = text.trim_start_matches(open.chars().next().unwrap_or('`'));
            if text.starts_with(open.as_str()) && rest.is_empty() {
                fence = None;
            }
            continue;
        }
        if indent >= 4 || line.starts_with('\t') || text.starts_with('>') {
            continue;
        }
        if let Some(mark) = ['`', '~'].into_iter().find(|mark| text.starts_with(&mark.to_string().repeat(3))) {
            fence = Some(text.chars().take_while(|c| c == &mark).collect());
            continue;
        }
        if let Some(command) = parse_line(text, is_only_line) {
            return Some(command);
        }
    }
    None
}

fn parse_line(line: &str, is_only_line: bool) -> Option<CommentCommand> {
    let mut words = line.split(|c: char| c.is_whitespace() || c == ',').filter(|word| !word.is_empty());
    let name = words.next()?;
    if !["suil", "stackorder"].iter().any(|own| own.eq_ignore_ascii_case(name)) {
        return None;
    }
    let word = words.next();
    let help = CommentCommand { verb: CommandVerb::Help, keys: word.map(str::to_owned).into_iter().collect() };
    match word.map(|word| CommandVerb::of(&word.to_ascii_lowercase())) {
        Some(Some(CommandVerb::Help)) => Some(CommentCommand { keys: Vec::new(), ..help }),
        Some(Some(verb)) => {
            let keys = words.map(|word| word.trim_matches('`').to_owned()).filter(|word| !word.is_empty());
            Some(CommentCommand { verb, keys: keys.collect() })
        }
        _ => is_only_line.then_some(help),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> String {
        parse_command(text).map_or_else(String::new, |command| {
            format!("{} {}", command.verb.word(), command.keys.join(" ")).trim().to_owned()
        })
    }

    #[test]
    fn a_command_is_told_from_what_looks_like_one() {
        for (text, want) in [
            ("suil apply", "apply"),
            ("fine by me\r\n  STACKORDER  Plan `stacks/a`, stacks/b:x\r\nthanks", "plan stacks/a stacks/b:x"),
            ("suil unlock stacks/*,stacks/b", "unlock stacks/* stacks/b"),
            ("suil frobnicate", "help frobnicate"),
            ("suil help me", "help"),
            ("suil", "help"),
            ("suil is great, and so\nis this change", ""),
            ("```\nsuil apply\n```\n> suil apply\n\n    suil apply\n\tsuil apply", ""),
            ("~~~~ text\n~~~\nsuil apply\n~~~~\nsuil plan", "plan"),
            ("```\nsuil apply", ""),
            ("please suil apply", ""),
            ("suilapply", ""),
            ("suil plan\nsuil apply", "plan"),
            ("", ""),
        ] {
            assert_eq!(parse(text), want, "{text:?}");
        }
    }
}

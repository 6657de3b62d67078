//! Renders templates in the configuration: texts with `{{ … }}`, a subset of Go's templates.
//!
//! The fields are `.Path .Name .Instance .Key`. Functions take the text as their last argument, as in `trimPrefix
//! "stacks/" .Path`.

mod functions;

use functions::{call_function, check_function};

/// The longest rendered text.
const LONGEST: usize = 4096;

/// The deepest nesting of parentheses and blocks.
const DEPTH: usize = 32;

/// The fields of a template.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct GoTemplateFields<'a> {
    pub path: &'a str,
    pub name: &'a str,
    pub instance: &'a str,
    pub key: &'a str,
}

/// True if a text must be rendered.
pub fn is_template(text: &str) -> bool {
    text.contains("{{")
}

/// Renders a text. A text without `{{` is returned unchanged.
///
/// # Errors
/// A message without a place: the template is invalid, uses an unknown name, or gives a text that is too long.
pub fn render(text: &str, fields: &GoTemplateFields) -> Result<String, String> {
    if !is_template(text) {
        return Ok(text.to_owned());
    }
    let body = parse(text)?;
    let mut out = String::new();
    render_nodes(&body, fields, &GoTemplateValue::Root, &mut out)?;
    Ok(out)
}

/// Checks a template without knowing its fields.
pub fn check(text: &str) -> Result<(), String> {
    if !is_template(text) {
        return Ok(());
    }
    parse(text).map(drop)
}

#[derive(Clone, Debug)]
enum GoTemplateNode {
    Text(String),
    Print(GoTemplatePipeline),
    If(Vec<(GoTemplatePipeline, Vec<GoTemplateNode>)>, Vec<GoTemplateNode>),
    With(GoTemplatePipeline, Vec<GoTemplateNode>, Vec<GoTemplateNode>),
}

/// A series of commands. Each gets the result of the one before as its last argument.
type GoTemplatePipeline = Vec<Vec<GoTemplateOperand>>;

#[derive(Clone, Debug)]
enum GoTemplateOperand {
    Dot,
    /// `$`
    Root,
    /// `.Name`; with `true`, a field of the root.
    Field(bool, String),
    Text(String),
    Int(i64),
    Bool(bool),
    Call(String),
    Group(GoTemplatePipeline),
}

#[derive(Clone, PartialEq, Debug)]
enum GoTemplateValue {
    Root,
    Text(String),
    Int(i64),
    Bool(bool),
}

impl GoTemplateValue {
    fn is_true(&self) -> bool {
        match self {
            GoTemplateValue::Root => true,
            GoTemplateValue::Text(text) => !text.is_empty(),
            GoTemplateValue::Int(n) => *n != 0,
            GoTemplateValue::Bool(b) => *b,
        }
    }

    fn to_text(&self) -> Result<String, String> {
        match self {
            GoTemplateValue::Root => Err("`.` is not text; use one of .Path, .Name, .Instance, .Key".to_owned()),
            GoTemplateValue::Text(text) => Ok(text.clone()),
            GoTemplateValue::Int(n) => Ok(n.to_string()),
            GoTemplateValue::Bool(b) => Ok(b.to_string()),
        }
    }
}

fn parse(text: &str) -> Result<Vec<GoTemplateNode>, String> {
    let mut reader = GoTemplateParser { parts: split_actions(text)?.into_iter().peekable(), depth: 0 };
    let (body, end) = reader.parse_body()?;
    match end {
        BlockEnd::Text => Ok(body),
        BlockEnd::Else(_) => Err("`{{ else }}` is outside a block".to_owned()),
        BlockEnd::Closed => Err("`{{ end }}` is outside a block".to_owned()),
    }
}

/// Text, or an action between `{{` and `}}`.
enum GoTemplateToken {
    Text(String),
    Action(String),
}

/// Splits a text at its actions. `{{-` and `-}}` remove the white space beside them.
fn split_actions(text: &str) -> Result<Vec<GoTemplateToken>, String> {
    let mut parts = Vec::new();
    let mut rest = text;
    let mut trim = false;
    while let Some((before, after)) = rest.split_once("{{") {
        let mut before = if trim { before.trim_start() } else { before };
        let mut inside = after;
        if let Some(cut) = after.strip_prefix('-').filter(|cut| cut.starts_with(char::is_whitespace)) {
            before = before.trim_end();
            inside = cut;
        }
        parts.push(GoTemplateToken::Text(before.to_owned()));
        let end = find_action_end(inside).ok_or_else(|| "a `{{` is not closed".to_owned())?;
        let (action, after) = (inside.get(..end).unwrap_or(""), inside.get(end + 2..).unwrap_or(""));
        let cut = action.strip_suffix('-').filter(|cut| cut.ends_with(char::is_whitespace) || cut.is_empty());
        trim = cut.is_some();
        let action = cut.unwrap_or(action).trim();
        if !(action.starts_with("/*") && action.ends_with("*/")) {
            parts.push(GoTemplateToken::Action(action.to_owned()));
        }
        rest = after;
    }
    parts.push(GoTemplateToken::Text(if trim { rest.trim_start() } else { rest }.to_owned()));
    Ok(parts)
}

/// The position of the `}}` of an action, skipping strings.
fn find_action_end(text: &str) -> Option<usize> {
    let mut quote = None;
    let mut escaped = false;
    for (at, c) in text.char_indices() {
        match quote {
            _ if std::mem::take(&mut escaped) => {}
            Some('"') if c == '\\' => escaped = true,
            Some(open) if open == c => quote = None,
            Some(_) => {}
            None if matches!(c, '"' | '`') => quote = Some(c),
            None if c == '}' && text.get(at..).is_some_and(|rest| rest.starts_with("}}")) => return Some(at),
            None => {}
        }
    }
    None
}

/// How a block ended.
enum BlockEnd {
    Text,
    /// The words after `else`.
    Else(String),
    Closed,
}

struct GoTemplateParser {
    parts: std::iter::Peekable<std::vec::IntoIter<GoTemplateToken>>,
    depth: usize,
}

impl GoTemplateParser {
    fn parse_body(&mut self) -> Result<(Vec<GoTemplateNode>, BlockEnd), String> {
        let mut body = Vec::new();
        while let Some(part) = self.parts.next() {
            let action = match part {
                GoTemplateToken::Text(text) => {
                    body.push(GoTemplateNode::Text(text));
                    continue;
                }
                GoTemplateToken::Action(action) => action,
            };
            let (word, rest) = action.split_once(char::is_whitespace).unwrap_or((&action, ""));
            match word {
                "end" => return Ok((body, BlockEnd::Closed)),
                "else" => return Ok((body, BlockEnd::Else(rest.trim().to_owned()))),
                "if" => body.push(self.parse_block(|reader| reader.parse_if(rest))?),
                "with" => body.push(self.parse_block(|reader| {
                    let pipe = parse_pipeline(rest)?;
                    let (yes, end) = reader.parse_body()?;
                    let no = match end {
                        BlockEnd::Else(words) if words.is_empty() => reader.parse_to_end()?,
                        BlockEnd::Else(_) => return Err("`{{ else }}` of `with` cannot have a condition".to_owned()),
                        BlockEnd::Closed => Vec::new(),
                        BlockEnd::Text => return Err("`{{ with }}` has no `{{ end }}`".to_owned()),
                    };
                    Ok(GoTemplateNode::With(pipe, yes, no))
                })?),
                "range" | "define" | "template" | "block" | "break" | "continue" => {
                    return Err(format!("`{word}` is not supported in these templates; use `if` or `with`"));
                }
                _ => body.push(GoTemplateNode::Print(parse_pipeline(&action)?)),
            }
        }
        Ok((body, BlockEnd::Text))
    }

    fn parse_block(
        &mut self,
        read: impl FnOnce(&mut GoTemplateParser) -> Result<GoTemplateNode, String>,
    ) -> Result<GoTemplateNode, String> {
        if self.depth >= DEPTH {
            return Err(format!("blocks are nested more than {DEPTH} levels deep"));
        }
        self.depth += 1;
        let node = read(self);
        self.depth -= 1;
        node
    }

    /// Parses the branches of an `if`, whose first condition is `words`.
    fn parse_if(&mut self, words: &str) -> Result<GoTemplateNode, String> {
        let mut branches = Vec::new();
        let mut condition = parse_pipeline(words)?;
        loop {
            let (body, end) = self.parse_body()?;
            branches.push((condition, body));
            match end {
                BlockEnd::Closed => return Ok(GoTemplateNode::If(branches, Vec::new())),
                BlockEnd::Else(words) if words.is_empty() => {
                    return Ok(GoTemplateNode::If(branches, self.parse_to_end()?));
                }
                BlockEnd::Else(words) => {
                    match words.strip_prefix("if").filter(|rest| rest.starts_with(char::is_whitespace)) {
                        Some(rest) => condition = parse_pipeline(rest)?,
                        None => return Err("`{{ else }}` can only be followed by `if`".to_owned()),
                    }
                }
                BlockEnd::Text => return Err("`{{ if }}` has no `{{ end }}`".to_owned()),
            }
        }
    }

    fn parse_to_end(&mut self) -> Result<Vec<GoTemplateNode>, String> {
        match self.parse_body()? {
            (body, BlockEnd::Closed) => Ok(body),
            _ => Err("`{{ else }}` has no `{{ end }}`".to_owned()),
        }
    }
}

/// Reads a pipeline.
fn parse_pipeline(text: &str) -> Result<GoTemplatePipeline, String> {
    let mut words = PipelineParser { chars: text.chars().peekable(), depth: 0 };
    let pipe = words.parse_pipeline(None)?;
    if pipe.iter().any(Vec::is_empty) {
        return Err("an action is empty".to_owned());
    }
    Ok(pipe)
}

struct PipelineParser<'a> {
    chars: std::iter::Peekable<std::str::Chars<'a>>,
    depth: usize,
}

impl PipelineParser<'_> {
    fn parse_pipeline(&mut self, close: Option<char>) -> Result<GoTemplatePipeline, String> {
        let mut pipe = vec![Vec::new()];
        loop {
            while self.chars.next_if(|c| c.is_whitespace()).is_some() {}
            let Some(c) = self.chars.next() else {
                return if close.is_none() { Ok(pipe) } else { Err("a `(` is not closed".to_owned()) };
            };
            let word = match c {
                c if Some(c) == close => return Ok(pipe),
                '|' => {
                    pipe.push(Vec::new());
                    continue;
                }
                '(' => {
                    if self.depth >= DEPTH {
                        return Err(format!("parentheses are nested more than {DEPTH} levels deep"));
                    }
                    self.depth += 1;
                    let inner = self.parse_pipeline(Some(')'))?;
                    self.depth -= 1;
                    if inner.iter().any(Vec::is_empty) {
                        return Err("parentheses are empty".to_owned());
                    }
                    GoTemplateOperand::Group(inner)
                }
                '"' => GoTemplateOperand::Text(self.read_string()?),
                '`' => {
                    let mut text = String::new();
                    loop {
                        match self.chars.next() {
                            Some('`') => break,
                            Some(c) => text.push(c),
                            None => return Err("a string is not closed".to_owned()),
                        }
                    }
                    GoTemplateOperand::Text(text)
                }
                '.' => match self.read_name() {
                    name if name.is_empty() => GoTemplateOperand::Dot,
                    name => GoTemplateOperand::Field(false, name),
                },
                '$' => match self.chars.next_if_eq(&'.') {
                    Some(_) => GoTemplateOperand::Field(true, self.read_name()),
                    None if self.chars.peek().is_none_or(|c| c.is_whitespace() || matches!(c, ')' | '|')) => {
                        GoTemplateOperand::Root
                    }
                    None => return Err("variables are not supported in these templates".to_owned()),
                },
                c if c.is_ascii_digit() || c == '-' => {
                    let text: String = std::iter::once(c).chain(self.read_name().chars()).collect();
                    GoTemplateOperand::Int(text.parse().map_err(|_| format!("`{text}` is not a whole number"))?)
                }
                c if c.is_alphabetic() || c == '_' => {
                    let text: String = std::iter::once(c).chain(self.read_name().chars()).collect();
                    match text.as_str() {
                        "true" => GoTemplateOperand::Bool(true),
                        "false" => GoTemplateOperand::Bool(false),
                        _ => {
                            check_function(&text)?;
                            GoTemplateOperand::Call(text)
                        }
                    }
                }
                c => return Err(format!("`{c}` has no meaning in a template")),
            };
            if let GoTemplateOperand::Field(_, name) = &word {
                get_field(name, &GoTemplateFields::default())?;
            }
            if let Some(command) = pipe.last_mut() {
                command.push(word);
            }
        }
    }

    fn read_name(&mut self) -> String {
        let mut name = String::new();
        while let Some(c) = self.chars.next_if(|c| c.is_alphanumeric() || *c == '_') {
            name.push(c);
        }
        name
    }

    fn read_string(&mut self) -> Result<String, String> {
        let mut text = String::new();
        loop {
            match self.chars.next() {
                Some('"') => return Ok(text),
                Some('\\') => text.push(match self.chars.next() {
                    Some('n') => '\n',
                    Some('t') => '\t',
                    Some('r') => '\r',
                    Some(c @ ('"' | '\\' | '\'')) => c,
                    _ => return Err("a string has an unknown escape".to_owned()),
                }),
                Some(c) => text.push(c),
                None => return Err("a string is not closed".to_owned()),
            }
        }
    }
}

fn get_field<'a>(name: &str, fields: &GoTemplateFields<'a>) -> Result<&'a str, String> {
    match name {
        "Path" => Ok(fields.path),
        "Name" => Ok(fields.name),
        "Instance" => Ok(fields.instance),
        "Key" => Ok(fields.key),
        name => Err(format!("unknown field `.{name}`; the fields are .Path, .Name, .Instance, .Key")),
    }
}

fn render_nodes(
    body: &[GoTemplateNode],
    fields: &GoTemplateFields,
    dot: &GoTemplateValue,
    out: &mut String,
) -> Result<(), String> {
    for node in body {
        match node {
            GoTemplateNode::Text(text) => out.push_str(text),
            GoTemplateNode::Print(pipe) => out.push_str(&evaluate_pipeline(pipe, fields, dot)?.to_text()?),
            GoTemplateNode::If(branches, otherwise) => {
                let mut taken = otherwise;
                for (condition, body) in branches {
                    if evaluate_pipeline(condition, fields, dot)?.is_true() {
                        taken = body;
                        break;
                    }
                }
                render_nodes(taken, fields, dot, out)?;
            }
            GoTemplateNode::With(pipe, yes, no) => {
                let found = evaluate_pipeline(pipe, fields, dot)?;
                match found.is_true() {
                    true => render_nodes(yes, fields, &found, out)?,
                    false => render_nodes(no, fields, dot, out)?,
                }
            }
        }
        if out.len() > LONGEST {
            return Err(format!("the result is longer than {LONGEST} bytes"));
        }
    }
    Ok(())
}

fn evaluate_pipeline(
    pipe: &GoTemplatePipeline,
    fields: &GoTemplateFields,
    dot: &GoTemplateValue,
) -> Result<GoTemplateValue, String> {
    let mut last = None;
    for command in pipe {
        last = Some(evaluate_command(command, last, fields, dot)?);
    }
    last.ok_or_else(|| "an action is empty".to_owned())
}

fn evaluate_command(
    command: &[GoTemplateOperand],
    piped: Option<GoTemplateValue>,
    fields: &GoTemplateFields,
    dot: &GoTemplateValue,
) -> Result<GoTemplateValue, String> {
    let one = |word: &GoTemplateOperand| match word {
        GoTemplateOperand::Dot => Ok(dot.clone()),
        GoTemplateOperand::Root => Ok(GoTemplateValue::Root),
        GoTemplateOperand::Field(root, name) => match dot {
            GoTemplateValue::Root => get_field(name, fields).map(|text| GoTemplateValue::Text(text.to_owned())),
            _ if *root => get_field(name, fields).map(|text| GoTemplateValue::Text(text.to_owned())),
            _ => Err(format!("a text has no field `.{name}`; write `$.{name}`")),
        },
        GoTemplateOperand::Text(text) => Ok(GoTemplateValue::Text(text.clone())),
        GoTemplateOperand::Int(n) => Ok(GoTemplateValue::Int(*n)),
        GoTemplateOperand::Bool(b) => Ok(GoTemplateValue::Bool(*b)),
        GoTemplateOperand::Call(name) => call_function(name, &[]),
        GoTemplateOperand::Group(pipe) => evaluate_pipeline(pipe, fields, dot),
    };
    match command {
        [GoTemplateOperand::Call(name), rest @ ..] => {
            let given: Result<Vec<GoTemplateValue>, String> = rest.iter().map(one).collect();
            let given: Vec<GoTemplateValue> = given?.into_iter().chain(piped).collect();
            call_function(name, &given)
        }
        [word] if piped.is_none() => one(word),
        _ => Err("only a function can have arguments".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIELDS: GoTemplateFields =
        GoTemplateFields { path: "stacks/prod/db", name: "db", instance: "eu", key: "stacks/prod/db:eu" };

    #[test]
    fn a_template_makes_a_text_of_what_a_stack_is_called() {
        for (text, want) in [
            ("plain", "plain"),
            (
                "key={{ .Path }}/{{ .Name }}{{ if .Instance }}-{{ .Instance }}{{ end }}.tfstate",
                "key=stacks/prod/db/db-eu.tfstate",
            ),
            ("{{ trimPrefix \"stacks/\" .Path }}", "prod/db"),
            ("{{ .Path | trimSuffix \"/db\" | upper }}", "STACKS/PROD"),
            ("{{ base (dir .Path) }}", "prod"),
            ("{{ replace \"/\" \"-\" .Key }}", "stacks-prod-db:eu"),
            ("{{ with .Instance }}<{{ . }}@{{ $.Name }}>{{ else }}none{{ end }}", "<eu@db>"),
            ("{{ if eq .Instance \"us\" \"eu\" }}a{{ else if .Name }}b{{ else }}c{{ end }}", "a"),
            ("{{ if and (not (eq .Name \"x\")) (gt .Name \"a\") }}y{{ end }}", "y"),
            ("a {{- /* note */ -}} b {{- .Name -}} c", "abdbc"),
            ("{{ or \"\" .Name }}{{ `}}` }}", "db}}"),
        ] {
            assert_eq!(render(text, &FIELDS).as_deref(), Ok(want), "{text}");
        }
    }

    #[test]
    fn what_is_no_template_of_these_is_refused_before_it_is_rendered() {
        for text in [
            "{{ range .Path }}x{{ end }}",
            "{{ define \"x\" }}{{ end }}",
            "{{ .Owner }}",
            "{{ $x := .Path }}",
            "{{ if .Path }}",
            "{{ end }}",
            "{{ else }}",
            "{{",
            "{{ }}",
            "{{ printf \"%s\" .Path }}",
            "{{ (.Path }}",
            "{{ \"x }}",
            "{{ .Path | }}",
        ] {
            assert!(check(text).is_err(), "{text}");
        }
        let deep = format!("{{{{ {}.Path{} }}}}", "(".repeat(5000), ")".repeat(5000));
        assert!(check(&deep).is_err());
        assert!(check(&"{{ if .Path }}".repeat(5000)).is_err());
    }

    #[test]
    fn a_text_does_not_grow_without_end() {
        let text = "{{ .Key }}".repeat(1000);
        assert!(render(&text, &FIELDS).is_err());
    }
}

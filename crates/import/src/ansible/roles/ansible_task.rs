//! A task as it is written: its module, arguments and keywords.

use crate::ansible::ansible_value::{AnsibleValue, AnsibleValueKind};
use std::rc::Rc;

/// The argument that has the text of a module with a free form, such as `command`.
pub const FREE_FORM: &str = "free form";

const KEYWORDS: &str = "always any_errors_fatal args async become become_exe become_flags become_method become_user block \
    changed_when check_mode collections connection debugger delay delegate_facts delegate_to diff environment failed_when \
    ignore_errors ignore_unreachable listen loop loop_control module_defaults name no_log notify poll port register remote_user \
    rescue retries run_once tags throttle timeout until vars when";

/// Collections whose modules are known by their short names.
const COLLECTIONS: [&str; 6] = [
    "ansible.builtin",
    "ansible.legacy",
    "ansible.posix",
    "community.general",
    "community.mysql",
    "community.postgresql",
];

const COMMAND_OPTIONS: [&str; 6] = ["chdir", "creates", "executable", "removes", "stdin", "warn"];

/// The number of lines that a `todo` quotes.
const QUOTED_LINES: usize = 16;

/// A YAML file of a role.
pub struct TaskFile {
    /// From the folder of the playbooks.
    pub shown: String,
    pub text: String,
}

#[derive(Clone)]
pub struct AnsibleTask {
    pub file: Rc<TaskFile>,
    pub line: usize,
    /// The short name of its module; empty for a block.
    pub action: String,
    pub arguments: Vec<(String, AnsibleValue)>,
    /// Its own keywords come first, and so take precedence over inherited ones.
    pub keywords: Vec<(String, AnsibleValue)>,
    pub own_keyword_count: usize,
}

impl AnsibleTask {
    pub fn parse_list(list: Option<&AnsibleValue>, file: &Rc<TaskFile>) -> Vec<AnsibleTask> {
        list.and_then(AnsibleValue::list)
            .unwrap_or_default()
            .iter()
            .map(|task| AnsibleTask::parse(task, file))
            .collect()
    }

    fn parse(value: &AnsibleValue, file: &Rc<TaskFile>) -> AnsibleTask {
        let entries = value.map().unwrap_or_default().iter().cloned();
        let (keywords, actions): (Vec<_>, Vec<_>) = entries.partition(|(key, _)| is_keyword(key));
        let to_short_name = |(name, _): &(String, AnsibleValue)| match name.rsplit_once('.') {
            Some((collection, short)) if COLLECTIONS.contains(&collection) => short.to_owned(),
            _ => name.clone(),
        };
        let action = actions.iter().map(to_short_name).collect::<Vec<_>>().join(" with ");
        let mut arguments = Vec::new();
        for given in value.get("args").into_iter().chain(actions.first().map(|(_, given)| given)) {
            match (given.map(), given.to_text()) {
                (Some(entries), _) => arguments.extend(entries.iter().cloned()),
                (_, Some(text)) => arguments.extend(parse_short_form(&text, &action, given.line)),
                _ => {}
            }
        }
        let arguments = AnsibleValue::from_entries(arguments, value.line).map().unwrap_or_default().to_vec();
        AnsibleTask {
            file: file.clone(),
            line: value.line,
            action,
            arguments,
            own_keyword_count: keywords.len(),
            keywords,
        }
    }

    pub fn keyword(&self, name: &str) -> Option<&AnsibleValue> {
        self.keywords.iter().find(|(key, value)| key == name && !value.is_null()).map(|(_, value)| value)
    }

    /// The values of a keyword that takes one value or a list.
    pub fn list_keyword(&self, name: &str) -> &[AnsibleValue] {
        self.keyword(name).map_or(&[], AnsibleValue::as_items)
    }

    pub fn flag_keyword(&self, name: &str) -> Option<bool> {
        self.keyword(name)?.to_flag()
    }

    pub fn argument(&self, names: &[&str]) -> Option<&AnsibleValue> {
        self.arguments.iter().find(|(key, _)| names.contains(&key.as_str())).map(|(_, value)| value)
    }

    /// Its name in one line.
    pub fn name(&self) -> Option<String> {
        Some(self.keyword("name")?.to_text()?.split_whitespace().collect::<Vec<_>>().join(" "))
    }

    pub fn place(&self) -> String {
        format!("{}:{}", self.file.shown, self.line)
    }

    /// Several tasks may share a line.
    pub fn identify(&self) -> (String, Option<String>) {
        (self.place(), self.name())
    }

    pub fn list_children(&self, keyword: &str) -> Vec<AnsibleTask> {
        AnsibleTask::parse_list(self.keyword(keyword), &self.file)
    }

    /// The task itself, or all tasks of a block.
    pub fn flatten(self) -> Vec<AnsibleTask> {
        if !self.action.is_empty() {
            return vec![self];
        }
        let children = ["block", "rescue", "always"].into_iter().flat_map(|keyword| self.list_children(keyword));
        children.flat_map(AnsibleTask::flatten).collect()
    }

    /// Its lines in the file, without their common indent.
    pub fn quote_source(&self) -> Vec<String> {
        let indent = |line: &str| line.len() - line.trim_start_matches(' ').len();
        let mut lines = self.file.text.lines().skip(self.line.saturating_sub(1)).filter(|line| !line.trim().is_empty());
        let first = lines.next().unwrap_or_default();
        let own = [first].into_iter().chain(lines.take_while(|line| indent(line) > indent(first)));
        let mut quoted: Vec<String> = own.map(|line| line.split_at(indent(first)).1.to_owned()).collect();
        if quoted.len() > QUOTED_LINES {
            quoted.splice(QUOTED_LINES - 1.., ["  …".to_owned()]);
        }
        quoted
    }
}

pub fn is_keyword(key: &str) -> bool {
    key.starts_with("with_") || KEYWORDS.split(' ').any(|keyword| keyword == key)
}

/// Reads `path=/etc/{{ name }} mode=0644`. All other words are the free form.
fn parse_short_form(text: &str, action: &str, line: usize) -> Vec<(String, AnsibleValue)> {
    let to_value = |text: String| AnsibleValue::new(AnsibleValueKind::Scalar(text.into()), line);
    let is_command = ["command", "shell", "raw", "script"].contains(&action);
    let is_name = |key: &str| match is_command {
        true => COMMAND_OPTIONS.contains(&key),
        false => !key.is_empty() && key.chars().all(|c| c.is_ascii_alphanumeric() || "_-".contains(c)),
    };
    let (mut arguments, mut free_form) = (Vec::new(), String::new());
    for word in split_words(text) {
        match word.trim_end().split_once('=').filter(|(key, _)| is_name(key)) {
            Some((key, value)) => arguments.push((key.to_owned(), to_value(unquote(value)))),
            None => free_form.push_str(word),
        }
    }
    arguments
        .extend((!free_form.trim().is_empty()).then(|| (FREE_FORM.to_owned(), to_value(free_form.trim().to_owned()))));
    arguments
}

/// Splits after white space that is outside of quotes and of Jinja's tags.
fn split_words(text: &str) -> impl Iterator<Item = &str> {
    let (mut quote, mut depth, mut previous) = (None, 0_usize, ' ');
    text.split_inclusive(move |c: char| {
        match (std::mem::replace(&mut previous, c), c) {
            ('{', '{' | '%' | '#') => (depth, previous) = (depth + 1, ' '),
            ('}' | '%' | '#', '}') => (depth, previous) = (depth.saturating_sub(1), ' '),
            ('\\', _) => {}
            (_, '"' | '\'') if quote.is_none_or(|open| open == c) => quote = quote.xor(Some(c)),
            _ => {}
        }
        c.is_whitespace() && quote.is_none() && depth == 0
    })
}

fn unquote(value: &str) -> String {
    let inside = ['"', '\''].into_iter().find_map(|quote| value.strip_prefix(quote)?.strip_suffix(quote));
    let decode = |part: &str| part.replace("\\n", "\n").replace("\\t", "\t").replace("\\\"", "\"").replace("\\'", "'");
    inside.unwrap_or(value).split("\\\\").map(decode).collect::<Vec<_>>().join("\\")
}

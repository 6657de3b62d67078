//! Values of Ansible's files, with their lines.

use std::rc::Rc;
use suil_base::core::PlainValue;

/// A value in an inventory or a file of variables.
#[derive(Clone, PartialEq, Debug)]
pub struct AnsibleValue {
    pub kind: AnsibleValueKind,
    /// From 1.
    pub line: usize,
    /// Set for a part that was merged in from another file than that of its variable.
    pub file: Option<Rc<str>>,
}

#[derive(Clone, PartialEq, Debug)]
pub enum AnsibleValueKind {
    /// A text in it may be an expression.
    Scalar(PlainValue),
    List(Vec<AnsibleValue>),
    /// In the order of the file. No key is there twice.
    Map(Vec<(String, AnsibleValue)>),
    /// A text that Ansible does not evaluate: `!unsafe`.
    Literal(String),
    /// `!vault`, with its ciphertext.
    Vault(String),
    /// A value of a vault as `!ENC[…]`.
    Secret {
        marker: String,
        is_number: bool,
    },
    /// A value of a vault that cannot be a secret of suil, with the reason.
    Withheld(&'static str),
}

impl AnsibleValue {
    pub fn new(kind: AnsibleValueKind, line: usize) -> AnsibleValue {
        AnsibleValue { kind, line, file: None }
    }

    /// This value over one of `lower_file`, with `hash_behaviour = merge`.
    pub fn merge_over(&self, lower: &AnsibleValue, lower_file: &Rc<str>) -> AnsibleValue {
        let lower_file = lower.file.as_ref().unwrap_or(lower_file);
        let (Some(below), Some(above)) = (lower.map(), self.map()) else {
            return self.clone();
        };
        let merge = |(key, value): &(String, AnsibleValue)| match self.get(key) {
            Some(own) => (key.clone(), own.merge_over(value, lower_file)),
            None => {
                let file = value.file.clone().or_else(|| Some(lower_file.clone()));
                (key.clone(), AnsibleValue { file, ..value.clone() })
            }
        };
        let added = above.iter().filter(|(key, _)| lower.get(key).is_none()).cloned();
        let kind = AnsibleValueKind::Map(below.iter().map(merge).chain(added).collect());
        AnsibleValue { kind, line: self.line, file: self.file.clone() }
    }

    pub fn map(&self) -> Option<&[(String, AnsibleValue)]> {
        match &self.kind {
            AnsibleValueKind::Map(entries) => Some(entries),
            _ => None,
        }
    }

    pub fn list(&self) -> Option<&[AnsibleValue]> {
        match &self.kind {
            AnsibleValueKind::List(items) => Some(items),
            _ => None,
        }
    }

    pub fn get(&self, key: &str) -> Option<&AnsibleValue> {
        self.map()?.iter().find(|(name, _)| name == key).map(|(_, value)| value)
    }

    /// The text of a string.
    pub fn text(&self) -> Option<&str> {
        match &self.kind {
            AnsibleValueKind::Scalar(PlainValue::Str(text)) => Some(text),
            _ => None,
        }
    }

    /// The text of any scalar but null, as Ansible would insert it.
    pub fn to_text(&self) -> Option<String> {
        match &self.kind {
            AnsibleValueKind::Scalar(PlainValue::Null) => None,
            AnsibleValueKind::Scalar(PlainValue::Str(text)) | AnsibleValueKind::Literal(text) => Some(text.clone()),
            AnsibleValueKind::Scalar(value) => Some(value.to_json_line()),
            _ => None,
        }
    }

    /// The value in one line; what is no plain data is named.
    #[cfg(test)]
    pub fn describe(&self) -> String {
        let join = |parts: Vec<String>| parts.join(",");
        match &self.kind {
            AnsibleValueKind::Scalar(value) => value.to_json_line(),
            AnsibleValueKind::List(items) => format!("[{}]", join(items.iter().map(Self::describe).collect())),
            AnsibleValueKind::Map(entries) => {
                format!("{{{}}}", join(entries.iter().map(|(key, v)| format!("{key:?}:{}", v.describe())).collect()))
            }
            other => format!("{other:?}"),
        }
    }
}

/// Reads a value of an INI inventory: a Python literal, or else text.
pub fn parse_python_literal(text: &str, line: usize) -> AnsibleValue {
    let mut reader = LiteralReader { rest: text.trim(), line, depth: 0 };
    let value = reader.value().filter(|_| {
        let rest = reader.rest.trim_start();
        rest.is_empty() || rest.starts_with('#')
    });
    let as_text = || AnsibleValueKind::Scalar(PlainValue::from(text));
    value.unwrap_or_else(|| AnsibleValue::new(as_text(), line))
}

struct LiteralReader<'a> {
    rest: &'a str,
    line: usize,
    depth: usize,
}

impl LiteralReader<'_> {
    fn take(&mut self, token: char) -> bool {
        self.rest = self.rest.trim_start();
        match self.rest.strip_prefix(token) {
            Some(rest) => {
                self.rest = rest;
                true
            }
            None => false,
        }
    }

    fn value(&mut self) -> Option<AnsibleValue> {
        self.depth += 1;
        if self.depth > 64 {
            return None;
        }
        let kind = if self.take('[') {
            AnsibleValueKind::List(self.items(']')?)
        } else if self.take('(') {
            AnsibleValueKind::List(self.items(')')?)
        } else if self.take('{') {
            AnsibleValueKind::Map(self.entries()?)
        } else {
            AnsibleValueKind::Scalar(self.scalar()?)
        };
        self.depth -= 1;
        Some(AnsibleValue::new(kind, self.line))
    }

    fn items(&mut self, end: char) -> Option<Vec<AnsibleValue>> {
        let mut items = Vec::new();
        while !self.take(end) {
            items.push(self.value()?);
            if !self.take(',') {
                return self.take(end).then_some(items);
            }
        }
        Some(items)
    }

    fn entries(&mut self) -> Option<Vec<(String, AnsibleValue)>> {
        let mut entries: Vec<(String, AnsibleValue)> = Vec::new();
        while !self.take('}') {
            let key = self.value()?.to_text()?;
            if !self.take(':') {
                return None;
            }
            let value = self.value()?;
            entries.retain(|(known, _)| *known != key);
            entries.push((key, value));
            if !self.take(',') {
                return self.take('}').then_some(entries);
            }
        }
        Some(entries)
    }

    fn scalar(&mut self) -> Option<PlainValue> {
        self.rest = self.rest.trim_start();
        if let Some(quote) = self.rest.chars().next().filter(|c| matches!(c, '"' | '\'')) {
            let body = self.rest.get(1..)?;
            let mut out = String::new();
            let mut chars = body.char_indices();
            while let Some((at, c)) = chars.next() {
                match c {
                    c if c == quote => {
                        self.rest = body.get(at + 1..)?;
                        return Some(PlainValue::Str(out));
                    }
                    '\\' => match chars.next()?.1 {
                        'n' => out.push('\n'),
                        't' => out.push('\t'),
                        c @ ('\\' | '\'' | '"') => out.push(c),
                        c => out.extend(['\\', c]),
                    },
                    c => out.push(c),
                }
            }
            return None;
        }
        let end = self.rest.find([',', ']', ')', '}', ':', '#', ' ']).unwrap_or(self.rest.len());
        let (word, rest) = self.rest.split_at(end);
        let digits = word.trim_start_matches(['-', '+']);
        // Python refuses numbers such as 0644, so they stay text.
        let is_octal = digits.len() > 1 && digits.starts_with('0') && !digits.starts_with("0.");
        let value = match word {
            "True" => PlainValue::Bool(true),
            "False" => PlainValue::Bool(false),
            "None" => PlainValue::Null,
            _ if is_octal || !digits.starts_with(|c: char| c.is_ascii_digit()) => return None,
            _ => match (word.parse::<i64>(), word.parse::<f64>()) {
                (Ok(number), _) => PlainValue::Int(number),
                (_, Ok(number)) => PlainValue::Float(number),
                _ => return None,
            },
        };
        self.rest = rest;
        Some(value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_python_literals_are_more_than_text() {
        let shown = |text: &str| parse_python_literal(text, 1).describe();
        for (text, want) in [
            ("80", "80"),
            ("yes", "\"yes\""),
            ("True", "true"),
            ("0644", "\"0644\""),
            ("1.5", "1.5"),
            ("'a b'", "\"a b\""),
            ("['a', 2,]", "[\"a\",2]"),
            ("{'a': [1], 'b': ()}", "{\"a\":[1],\"b\":[]}"),
            ("10.0.0.1", "\"10.0.0.1\""),
            ("12 # twelve", "12"),
            ("a, b", "\"a, b\""),
            ("['a'", "\"['a'\""),
            ("None", "null"),
            ("{{ x }}", "\"{{ x }}\""),
        ] {
            assert_eq!(shown(text), want, "{text}");
        }
    }
}

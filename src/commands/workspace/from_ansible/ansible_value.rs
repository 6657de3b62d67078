//! Values of Ansible's files, with their lines.

use suil_base::core::PlainValue;

/// A value in an inventory or a file of variables.
#[derive(Clone, PartialEq, Debug)]
pub struct AnsibleValue {
    pub kind: AnsibleValueKind,
    /// From 1.
    pub line: usize,
}

#[derive(Clone, PartialEq, Debug)]
pub enum AnsibleValueKind {
    /// Anything but a list, a mapping and a secret.
    Scalar(PlainValue),
    List(Vec<AnsibleValue>),
    /// In the order of the file. No key is there twice.
    Map(Vec<(String, AnsibleValue)>),
    /// `!vault`
    Secret,
}

/// Why suil cannot take over a value.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum UntakenValue {
    Expression(String),
    Secret,
    Null,
}

impl AnsibleValue {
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
            AnsibleValueKind::Scalar(PlainValue::Str(text)) => Some(text.clone()),
            AnsibleValueKind::Scalar(value) => Some(value.to_json_line()),
            _ => None,
        }
    }

    /// The variable `name`, if the whole value is `{{ name }}`.
    pub fn reference(&self) -> Option<&str> {
        let name = self.text()?.trim().strip_prefix("{{")?.strip_suffix("}}")?.trim();
        let is_name = name.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
            && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
        is_name.then_some(name)
    }

    /// The value without lines.
    ///
    /// # Errors
    /// It contains an expression, a secret or null.
    pub fn to_plain_value(&self) -> Result<PlainValue, UntakenValue> {
        match &self.kind {
            AnsibleValueKind::Scalar(PlainValue::Null) => Err(UntakenValue::Null),
            AnsibleValueKind::Scalar(PlainValue::Str(text)) if text.contains("{{") || text.contains("{%") => {
                Err(UntakenValue::Expression(text.split_whitespace().collect::<Vec<_>>().join(" ")))
            }
            AnsibleValueKind::Scalar(value) => Ok(value.clone()),
            AnsibleValueKind::List(items) => items.iter().map(AnsibleValue::to_plain_value).collect(),
            AnsibleValueKind::Map(entries) => {
                let entry =
                    |(key, value): &(String, AnsibleValue)| value.to_plain_value().map(|value| (key.clone(), value));
                entries.iter().map(entry).collect()
            }
            AnsibleValueKind::Secret => Err(UntakenValue::Secret),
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
    value.unwrap_or_else(|| AnsibleValue { kind: as_text(), line })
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
        Some(AnsibleValue { kind, line: self.line })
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
        let shown = |text: &str| {
            let value = parse_python_literal(text, 1);
            value.to_plain_value().map_or_else(|why| format!("{why:?}"), |value| value.to_json_line())
        };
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
            ("None", "Null"),
            ("{{ x }}", "Expression(\"{{ x }}\")"),
        ] {
            assert_eq!(shown(text), want, "{text}");
        }
    }
}

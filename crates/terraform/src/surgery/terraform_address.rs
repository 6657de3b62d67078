//! Parses and compares addresses in Terraform's format: `module.shop["eu"].aws_instance.web[0]`.

use std::cmp::Ordering;
use std::fmt;

/// The key of an instance: none, an index of `count`, or a key of `for_each`. The order is the same as in Terraform.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub enum TerraformInstanceKey {
    #[default]
    None,
    Number(u64),
    Text(String),
}

/// One module in an address.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct AddressModule {
    pub name: String,
    pub key: TerraformInstanceKey,
}

crate::words! {
    /// `managed` or `data`, as in states.
    TerraformResourceMode {
        Data = "data",
        Managed = "managed",
        Ephemeral = "ephemeral",
    }
}

/// A resource, or an instance of one, in its module.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct AddressResource {
    pub mode: TerraformResourceMode,
    pub kind: String,
    pub name: String,
    pub key: TerraformInstanceKey,
}

/// The address of a module, a resource or an instance.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct TerraformAddress {
    pub module: Vec<AddressModule>,
    /// `None` if the whole module is meant.
    pub resource: Option<AddressResource>,
}

impl TerraformAddress {
    /// Parses an address.
    ///
    /// # Errors
    /// The address is invalid. The text says what was expected.
    pub fn parse(text: &str) -> Result<TerraformAddress, String> {
        let mut reader = AddressParser { rest: text };
        let mut module = Vec::new();
        let mut word = reader.name()?;
        while word == "module" {
            reader.dot("the name of a module after `module`")?;
            let name = reader.name()?;
            module.push(AddressModule { name, key: reader.key()? });
            if reader.rest.is_empty() {
                return Ok(TerraformAddress { module, resource: None });
            }
            reader.dot("`.` and a resource, or the end")?;
            word = reader.name()?;
        }
        let mode = match word.as_str() {
            "data" => TerraformResourceMode::Data,
            "ephemeral" => TerraformResourceMode::Ephemeral,
            _ => TerraformResourceMode::Managed,
        };
        if mode != TerraformResourceMode::Managed {
            reader.dot("a type after it")?;
            word = reader.name()?;
        }
        reader.dot("`.` and a name after the type")?;
        let name = reader.name()?;
        let resource = AddressResource { mode, kind: word, name, key: reader.key()? };
        if !reader.rest.is_empty() {
            return Err(format!("expected nothing after `{}`", text.trim_end_matches(reader.rest)));
        }
        Ok(TerraformAddress { module, resource: Some(resource) })
    }

    /// Parses the address of a module in a state. An empty text is the root.
    ///
    /// # Errors
    /// The address is invalid. The text says what was expected.
    pub fn parse_module(text: &str) -> Result<Vec<AddressModule>, String> {
        if text.is_empty() {
            return Ok(Vec::new());
        }
        match TerraformAddress::parse(text)? {
            TerraformAddress { module, resource: None } => Ok(module),
            _ => Err("expected a module".to_owned()),
        }
    }

    /// True if `at` is this address, one of its instances, or inside it. A module or resource without a key includes
    /// all its instances.
    pub fn covers(&self, at: &TerraformAddress) -> bool {
        let Some(of) = &at.resource else { return false };
        let steps = |exact: usize| {
            let pairs = self.module.iter().zip(&at.module).enumerate();
            pairs.fold(true, |all, (n, (mine, other))| {
                let open = n >= exact && mine.key == TerraformInstanceKey::None;
                all && mine.name == other.name && (open || mine.key == other.key)
            })
        };
        match &self.resource {
            Some(mine) => {
                let same = (mine.mode, &mine.kind, &mine.name) == (of.mode, &of.kind, &of.name);
                let key = mine.key == TerraformInstanceKey::None || mine.key == of.key;
                same && key && self.module == at.module
            }
            None => self.module.len() <= at.module.len() && steps(self.module.len().saturating_sub(1)),
        }
    }
}

/// Terraform's order: modules near the root first, data sources before resources.
impl Ord for TerraformAddress {
    fn cmp(&self, other: &TerraformAddress) -> Ordering {
        let module = self.module.len().cmp(&other.module.len()).then_with(|| self.module.cmp(&other.module));
        module.then_with(|| self.resource.cmp(&other.resource))
    }
}

impl PartialOrd for TerraformAddress {
    fn partial_cmp(&self, other: &TerraformAddress) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl fmt::Display for TerraformInstanceKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            TerraformInstanceKey::None => Ok(()),
            TerraformInstanceKey::Number(n) => write!(f, "[{n}]"),
            TerraformInstanceKey::Text(text) => {
                let mut quoted = String::new();
                let mut chars = text.chars().peekable();
                while let Some(c) = chars.next() {
                    match c {
                        '"' => quoted.push_str("\\\""),
                        '\\' => quoted.push_str("\\\\"),
                        '\n' => quoted.push_str("\\n"),
                        '\r' => quoted.push_str("\\r"),
                        '\t' => quoted.push_str("\\t"),
                        '$' | '%' if chars.peek() == Some(&'{') => quoted.extend([c, c]),
                        c if c.is_control() => quoted.push_str(&format!("\\u{:04x}", u32::from(c))),
                        c => quoted.push(c),
                    }
                }
                write!(f, "[\"{quoted}\"]")
            }
        }
    }
}

impl fmt::Display for AddressResource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.mode {
            TerraformResourceMode::Managed => {}
            mode => write!(f, "{}.", mode.word())?,
        }
        write!(f, "{}.{}{}", self.kind, self.name, self.key)
    }
}

/// The address of a module; empty for the root.
pub fn format_module(steps: &[AddressModule]) -> String {
    steps.iter().map(|step| format!("module.{}{}", step.name, step.key)).collect::<Vec<_>>().join(".")
}

impl fmt::Display for TerraformAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&format_module(&self.module))?;
        match &self.resource {
            Some(resource) if self.module.is_empty() => write!(f, "{resource}"),
            Some(resource) => write!(f, ".{resource}"),
            None => Ok(()),
        }
    }
}

struct AddressParser<'a> {
    rest: &'a str,
}

impl AddressParser<'_> {
    fn dot(&mut self, expected: &str) -> Result<(), String> {
        match self.rest.strip_prefix('.') {
            Some(rest) => {
                self.rest = rest;
                Ok(())
            }
            None => Err(format!("expected {expected}")),
        }
    }

    fn name(&mut self) -> Result<String, String> {
        let length =
            self.rest.find(|c: char| !(c.is_alphanumeric() || c == '_' || c == '-')).unwrap_or(self.rest.len());
        let (name, rest) = self.rest.split_at(length);
        if name.is_empty() || name.starts_with(|c: char| c.is_ascii_digit() || c == '-') {
            return Err("expected a name, such as `aws_instance.web` or `module.shop`".to_owned());
        }
        self.rest = rest;
        Ok(name.to_owned())
    }

    fn key(&mut self) -> Result<TerraformInstanceKey, String> {
        let Some(inside) = self.rest.strip_prefix('[') else { return Ok(TerraformInstanceKey::None) };
        let wrong = || "expected a number, or a key in double quotes, and `]`".to_owned();
        if let Some(quoted) = inside.strip_prefix('"') {
            let (text, rest) = parse_quoted(quoted).ok_or_else(wrong)?;
            self.rest = rest.strip_prefix(']').ok_or_else(wrong)?;
            return Ok(TerraformInstanceKey::Text(text));
        }
        let (digits, rest) = inside.split_once(']').ok_or_else(wrong)?;
        if digits.is_empty() || !digits.bytes().all(|b| b.is_ascii_digit()) {
            return Err(format!("{}; the shell removes quotes: write 'x[\"key\"]'", wrong()));
        }
        self.rest = rest;
        digits.parse().map(TerraformInstanceKey::Number).map_err(|_| wrong())
    }
}

/// The text up to the closing quote, and the rest after it.
fn parse_quoted(quoted: &str) -> Option<(String, &str)> {
    let mut text = String::new();
    let mut chars = quoted.char_indices().peekable();
    while let Some((at, c)) = chars.next() {
        match c {
            '"' => return Some((text, quoted.get(at + 1..)?)),
            '\\' => match chars.next()?.1 {
                'n' => text.push('\n'),
                'r' => text.push('\r'),
                't' => text.push('\t'),
                c @ ('"' | '\\') => text.push(c),
                c @ ('u' | 'U') => {
                    let digits = if c == 'u' { 4 } else { 8 };
                    let mut code = 0_u32;
                    for _ in 0..digits {
                        code = code * 16 + chars.next()?.1.to_digit(16)?;
                    }
                    text.push(char::from_u32(code)?);
                }
                _ => return None,
            },
            '$' | '%' => {
                let twice = chars.peek().is_some_and(|(_, next)| *next == c)
                    && quoted.get(at + 2..).is_some_and(|rest| rest.starts_with('{'));
                if twice {
                    chars.next();
                }
                text.push(c);
            }
            c => text.push(c),
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn read(text: &str) -> TerraformAddress {
        TerraformAddress::parse(text).unwrap_or_else(|e| panic!("{text}: {e}"))
    }

    #[test]
    fn addresses_are_written_as_they_are_read() {
        for text in [
            "terraform_data.a",
            "data.aws_ami.x[3]",
            r#"terraform_data.m["y\"q\\.[0]"]"#,
            r#"module.k["e.f"].module.n[0].data.x.y["$${z}"]"#,
            "module.k",
            "module.data.data.data.data",
            "terraform_data.größe-1",
        ] {
            assert_eq!(read(text).to_string(), text);
        }
    }

    #[test]
    fn what_is_no_address_is_refused() {
        for text in [
            "",
            "a",
            "a.",
            ".a",
            "a.b.c",
            "a.b[",
            "a.b[x]",
            "a.b[-1]",
            "a.b[\"x]",
            "a.b[\"x\"",
            "module",
            "module.",
            "module.k.",
            "module.k[0",
            "data.a",
            "a.b[99999999999999999999]",
            "a.1b",
            "a b.c",
            "a.b[\"\\q\"]",
        ] {
            assert!(TerraformAddress::parse(text).is_err(), "{text}");
        }
    }

    #[test]
    fn a_name_without_a_key_covers_all_instances() {
        let covers = |a: &str, b: &str| read(a).covers(&read(b));
        assert!(covers("x.a", "x.a") && covers("x.a", "x.a[1]") && covers("x.a[1]", "x.a[1]"));
        assert!(!covers("x.a[1]", "x.a") && !covers("x.a", "data.x.a") && !covers("x.a", "module.k.x.a"));
        assert!(covers("module.k", r#"module.k["e"].x.a"#) && covers("module.k", "module.k.module.n[0].x.a"));
        assert!(covers("module.k[0]", "module.k[0].module.n.x.a") && !covers("module.k[0]", "module.k[1].x.a"));
        assert!(!covers("module.k.module.n", "module.k[0].module.n.x.a") && !covers("module.k", "module.kk.x.a"));
        assert!(covers("module.k[0].module.n", "module.k[0].module.n[5].x.a") && !covers("module.k", "x.a"));
    }

    #[test]
    fn addresses_sort_as_terraform_sorts_them() {
        let sorted = ["data.z.z", "x.a", "x.a[2]", "x.a[10]", r#"x.a["1"]"#, "y.a", "module.a.x.a", "module.b.a.a"];
        let mut all: Vec<TerraformAddress> = sorted.iter().rev().map(|text| read(text)).collect();
        all.sort();
        assert_eq!(all.iter().map(TerraformAddress::to_string).collect::<Vec<_>>(), sorted);
    }

    proptest! {
        #[test]
        fn every_key_comes_back(key in ".*") {
            let address = TerraformAddress {
                module: vec![AddressModule { name: "m".to_owned(), key: TerraformInstanceKey::Text(key.clone()) }],
                resource: Some(AddressResource {
                    mode: TerraformResourceMode::Managed, kind: "x".to_owned(), name: "a".to_owned(), key: TerraformInstanceKey::Text(key),
                }),
            };
            prop_assert_eq!(TerraformAddress::parse(&address.to_string()), Ok(address));
        }

        #[test]
        fn no_text_makes_the_reader_panic(text in "[a-b.\\[\\]\"\\\\0-9u$%{é]{0,20}") {
            let _ = TerraformAddress::parse(&text);
        }
    }
}

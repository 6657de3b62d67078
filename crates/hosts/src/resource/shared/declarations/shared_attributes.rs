//! The attributes that several kinds have, for `#[attribute(flatten)]`.

use crate::resource::shared::{AttributeValue, Attributes, GivenAttribute, Wanted, WantedValue};
use std::fmt;
use suil_base::core::{PlainValue, Problem};

/// The module reads these into the content of the resource.
#[derive(Clone, Debug, Attributes)]
pub struct ContentSource {
    /// The name of a file in `files/` to use as the content.
    pub source: Option<String>,
    #[attribute(flatten)]
    pub template: ContentTemplate,
}

#[derive(Clone, Debug, Attributes)]
pub struct ContentTemplate {
    /// The name of a Jinja template in `templates/` to render as the content.
    #[attribute(name = "template")]
    pub name: Option<String>,
}

#[derive(Clone, Debug, Default, Attributes, Wanted)]
pub struct Ownership {
    /// The owning user, as a name or number.
    #[attribute(read = GivenAttribute::account, if_omitted = "unchanged, or `root` if new")]
    pub owner: Option<String>,
    /// The owning group, as a name or number.
    #[attribute(read = GivenAttribute::account, if_omitted = "unchanged, or `root` if new")]
    pub group: Option<String>,
}

#[derive(Clone, Debug, Attributes)]
pub struct FilePermissions {
    /// The permissions in octal, such as `0640`.
    #[attribute(if_omitted = "unchanged, or `0644` if new")]
    pub mode: Option<Mode>,
}

/// The permission bits of a path. It is shown as `0644`, and as `02775` with a special bit.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Mode(pub u32);

impl Mode {
    pub fn parse(text: &str) -> Option<Mode> {
        let digits = text.strip_prefix("0o").or_else(|| text.strip_prefix("0O")).unwrap_or(text);
        let is_octal = (1..=5).contains(&digits.len()) && digits.bytes().all(|b| (b'0'..=b'7').contains(&b));
        u32::from_str_radix(digits, 8).ok().filter(|mode| is_octal && *mode <= 0o7777).map(Mode)
    }
}

impl fmt::Display for Mode {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "0{:03o}", self.0)
    }
}

/// It must be text: a bare number could be meant as octal or decimal.
impl AttributeValue for Mode {
    fn read(given: &GivenAttribute<'_>) -> Result<Mode, Problem> {
        let problem = match given.value {
            PlainValue::Str(text) => match Mode::parse(text) {
                Some(mode) => return Ok(mode),
                None => given.problem(&format!("is `{text}`, which is not octal")),
            },
            PlainValue::Int(number) => given.problem(&format!("is the bare number {number}")),
            other => given.problem(&format!("is {}", other.type_name())),
        };
        Err(problem.expected("expected an octal mode in quotes with a leading zero, such as \"0644\""))
    }
}

impl WantedValue for Mode {
    fn to_value(&self) -> PlainValue {
        self.to_string().into()
    }
}

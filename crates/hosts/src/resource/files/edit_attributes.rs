//! The attributes that `line`, `block`, `setting` and `replace` have in common.

use super::line_search::LinePattern;
use crate::resource::shared::{AttributeValue, Attributes, Choice, GivenAttribute};
use regex::bytes::{Regex, RegexBuilder};
use suil_base::core::Problem;

#[derive(Clone, Debug, Attributes)]
pub struct FileValidation {
    /// A command that checks the new file before it is installed, with `%s` for its path.
    #[attribute(name = "validate", shown_as = Code, read = read_validation)]
    pub command: Option<String>,
}

#[derive(Clone, Debug, Attributes)]
pub struct EditOptions {
    #[attribute(flatten)]
    pub validation: FileValidation,
    /// `yes` creates the file if it is missing.
    pub create: bool,
}

#[derive(Debug, Attributes)]
pub struct CommentSign {
    /// The sign that begins a comment in the file.
    #[attribute(name = "comment", default = "\"#\"", read = GivenAttribute::line)]
    pub given: Option<String>,
}

impl CommentSign {
    pub fn as_str(&self) -> &str {
        self.given.as_deref().unwrap_or("#")
    }
}

/// Where in a file new lines are added.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Choice)]
pub enum InsertAt {
    End,
    Start,
}

fn read_validation(given: &GivenAttribute<'_>) -> Result<String, Problem> {
    let command = given.text()?;
    if !command.contains("%s") {
        return Err(given
            .problem("does not contain `%s`")
            .expected("expected a command with `%s` for the path of the staged file"));
    }
    Ok(command)
}

impl AttributeValue for Regex {
    fn read(given: &GivenAttribute<'_>) -> Result<Regex, Problem> {
        build_regex(given, &RegexBuilder::new(&given.text()?))
    }
}

impl AttributeValue for LinePattern {
    fn read(given: &GivenAttribute<'_>) -> Result<LinePattern, Problem> {
        Regex::read(given).map(LinePattern::new)
    }
}

pub fn build_regex(given: &GivenAttribute<'_>, builder: &RegexBuilder) -> Result<Regex, Problem> {
    builder.build().map_err(|error| {
        let message = error.to_string();
        let reason = message.lines().last().unwrap_or_default().trim_start_matches("error: ");
        given.problem(&format!("is not a valid regular expression: {reason}")).expected("expected a regular expression")
    })
}

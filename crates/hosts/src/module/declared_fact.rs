//! A fact that `facts()` of a module declares: how a node is asked for it, and what its answer means.

use super::program_checks::insert_program_checks;
use super::shell_programs::list_programs;
use crate::resource::commands::in_force::InForceFact;
use crate::resource::{FactRequest, Facts, is_stock_place};
use suil_base::core::{Place, PlainValue, Problem, shell, source_text::trim_single_line};

/// The largest text of a fact, in bytes.
const LONGEST: usize = 1 << 20;

/// The status of `require_entry` for a path that does not exist.
const MISSING: &str = "100";

/// The status of a shell that does not find the command.
const NOT_FOUND: &str = "127";

/// The line on stderr if one of the command's own programs does not exist.
const NOT_INSTALLED: &str = "suil: a program of the command is not installed";

/// One entry of the result of `facts()`.
#[derive(Clone, Debug)]
pub struct DeclaredFact {
    pub name: String,
    pub reading: FactReading,
    pub is_secret: bool,
    pub place: Option<Place>,
}

/// The function that declares a fact, with its argument.
#[derive(Clone, Debug)]
pub enum FactReading {
    File(String),
    Exists(String),
    Output { command: String, may_fail: bool },
}

impl DeclaredFact {
    /// The path or the command.
    pub fn argument(&self) -> &str {
        match &self.reading {
            FactReading::File(text) | FactReading::Exists(text) | FactReading::Output { command: text, .. } => text,
        }
    }

    /// The user, if this is the fact with which a stock module reads a public SSH key.
    pub fn find_key_owner(&self) -> Option<&str> {
        self.name.strip_prefix("public_keys.").filter(|_| self.place.is_some_and(is_stock_place))
    }

    pub fn request(&self) -> FactRequest {
        let script = match &self.reading {
            FactReading::File(path) => format!("print_text_of_file {} {}", shell::quote(path), LONGEST + 1),
            FactReading::Exists(path) => format!("require_entry {}", shell::quote(path)),
            // A program that exists has the same status if it lacks a helper, a library or its interpreter. The trap
            // searches with the command's own folder and `PATH`.
            FactReading::Output { command, .. } => {
                let search = format!(
                    "[ $? != {NOT_FOUND} ] || for suil_name in {}; do command -v \"$suil_name\" >/dev/null || echo '{NOT_INSTALLED}' >&2; done",
                    list_programs(command).join(" ")
                );
                // The lines may redirect stderr, so the check has a copy of it.
                let check = format!(
                    "exec 9>&2; suil_check_programs() {{ for suil_name; do command -v \"$suil_name\" >/dev/null || echo '{NOT_INSTALLED}' >&9; done; }}"
                );
                let checked = insert_program_checks(command, "suil_check_programs");
                let lines = checked.map_or_else(|| command.clone(), |checked| format!("{check}; {checked}"));
                format!("trap {} EXIT; {lines}", shell::quote(&search))
            }
        };
        InForceFact::request(&script)
    }

    /// The value on a node that has neither the file nor the program.
    pub fn value_if_missing(&self) -> PlainValue {
        if matches!(self.reading, FactReading::Exists(_)) { false.into() } else { PlainValue::Null }
    }

    /// Returns the value. It is null for a missing file, and for a program that is not installed yet.
    ///
    /// # Errors
    /// The node could not read it, or it is no text.
    pub fn read(&self, facts: &Facts) -> Result<PlainValue, Problem> {
        let refuse = |why: String| Problem {
            place: self.place,
            ..Problem::new(format!("the fact `{}` cannot be read", self.name)).note(why)
        };
        let InForceFact { status, stdout, stderr } = facts.read(&self.request()).map_err(refuse)?;
        let is_output = matches!(self.reading, FactReading::Output { .. });
        match (&self.reading, status.as_str()) {
            (FactReading::Exists(_), "0" | MISSING) => return Ok((status == "0").into()),
            (FactReading::Output { .. }, _) if stderr.contains(NOT_INSTALLED) => return Ok(PlainValue::Null),
            (_, "0") => {}
            (FactReading::File(_), MISSING) | (FactReading::Output { may_fail: true, .. }, _) => {
                return Ok(PlainValue::Null);
            }
            _ if is_output => {
                // The message of a command may contain the secret.
                let words = Some(stderr.trim()).filter(|words| !self.is_secret && !words.is_empty());
                let why = format!(
                    "the command ended with status {status}{}",
                    words.map(|words| format!(": {words}")).unwrap_or_default()
                );
                return Err(refuse(why).help("with `may_fail = True`, the fact is `None` then"));
            }
            _ => return Err(refuse(stderr.trim().to_owned())),
        }
        match stdout.as_slice() {
            bytes if bytes.len() > LONGEST => Err(refuse("it is longer than 1 MiB".to_owned())),
            bytes => {
                match std::str::from_utf8(bytes) {
                    Ok(text) if is_output => Ok(text.trim_end_matches(['\n', '\r']).into()),
                    Ok(text) => Ok(trim_single_line(text).into()),
                    Err(_) => Err(refuse("it is not UTF-8".to_owned())
                        .help("encode it, for example with `output(\"base64 FILE\")`")),
                }
            }
        }
    }
}

//! The scripts that print the settings of a service, as they are now and with the files of a plan.

use super::Takeover;
use crate::plan::{NodePlan, Operation};
use crate::resource::{FileContent, FileUpload, OperationVerb, secret_content};
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::{Mask, shell};

/// Separates two readings. It is white space, so that the node still recognises a command that prints nothing.
const SEPARATOR: &str = "\n\x0b\x0c\n";

/// These scripts write files, so they may only run in isolation.
pub struct SettingsPreview {
    pub before: String,
    /// It cannot show what a command without `preview` does. `None` if the plan has no files for it.
    pub after: Option<String>,
    /// The same two for an ordinary user, who gets only what is public.
    pub public_readings: Vec<String>,
}

/// The settings that a program has printed.
#[derive(Clone, Debug, Default)]
pub struct SettingValues(pub(super) BTreeMap<String, Vec<String>>);

impl SettingValues {
    /// A name ends at the first tab of its line, or else at the first space. It may have several lines.
    pub fn parse(text: &str) -> SettingValues {
        let mut all = SettingValues::default();
        for line in text.lines().map(str::trim).filter(|line| !line.is_empty()) {
            let (name, value) = line.split_once('\t').unwrap_or_else(|| split_at_space(line));
            let values = all.0.entry(name.to_owned()).or_default();
            if !values.iter().any(|known| known == value.trim()) {
                values.push(value.trim().to_owned());
            }
        }
        all
    }

    /// Reads the output of [`Takeover::build_double_reading`]. A value that changes by itself, such as a process id, is no setting.
    pub fn parse_stable(text: &str) -> SettingValues {
        let (first, second) = text.split_once(SEPARATOR).unwrap_or((text, text));
        let second = SettingValues::parse(second);
        let sort = |values: &Vec<String>| BTreeSet::from_iter(values.clone());

        let mut stable = SettingValues::parse(first);
        stable.0.retain(|name, values| second.0.get(name).is_none_or(|again| sort(again) == sort(values)));
        stable
    }
}

impl Takeover {
    /// The script that prints the settings as they are now.
    pub fn build_reading(&self) -> Option<String> {
        Some(format!("(\nset +eu\ncd /\n{}\n) </dev/null", self.settings.read.as_ref()?))
    }

    pub fn build_double_reading(&self) -> Option<String> {
        let reading = self.build_reading()?;
        Some(format!("{reading} || exit\nprintf {}\n{reading} || :\n", shell::quote_for_printf(SEPARATOR.as_bytes())))
    }

    pub fn list_operations<'a>(&self, plan: &'a NodePlan) -> Vec<&'a Operation> {
        self.operations.iter().filter_map(|id| plan.find_operation(*id)).collect()
    }

    pub fn build_preview(&self, plan: &NodePlan, mask: &Mask) -> Option<SettingsPreview> {
        let reading = self.build_reading()?;
        let operations = self.list_operations(plan);
        let staging: String = operations.iter().map(|operation| build_staging(operation)).collect();

        // A command with a password may get private settings for any user.
        let mut public_readings = Vec::new();
        if !self.settings.public.are_all && !mask.is_in(reading.as_bytes()) {
            let closing: String = operations.iter().map(|operation| build_closing(operation, mask)).collect();
            let as_nobody = format!(
                "{closing}printf '%s\\n' {} | setpriv --reuid 65534 --regid 65534 --clear-groups sh -s\n",
                shell::quote(&reading)
            );
            public_readings = vec![format!("{staging}{as_nobody}"), as_nobody];
        }

        let after = (!staging.is_empty()).then(|| staging + &reading);
        Some(SettingsPreview { before: self.build_double_reading()?, after, public_readings })
    }
}

/// Splits `name value` or `name = value`.
fn split_at_space(line: &str) -> (&str, &str) {
    match line.split_once(' ').unwrap_or((line, "")) {
        (name, "=") => (name, "\"\""),
        (name, value) => (name, value.strip_prefix("= ").unwrap_or(value)),
    }
}

/// The script that writes or removes the file of an operation.
fn build_staging(operation: &Operation) -> String {
    let change = &operation.change;
    if let Some(script) = &change.preview {
        return format!("(\n:\n{script}\n) </dev/null >/dev/null || exit\n");
    }
    if let [FileUpload { content: FileContent::Bytes(bytes), beside: Some(path) }] = &change.action.uploads[..] {
        let (path, format) = (shell::quote(path), shell::quote_for_printf(bytes));
        return format!("file={path}; mkdir -p -- \"${{file%/*}}/\" && printf -- {format} >\"$file\" || exit\n");
    }
    if change.verb != OperationVerb::Remove || change.replaces.iter().any(|file| file.is_folder()) {
        return String::new();
    }

    let removed = operation.resources.iter().flat_map(|id| id.footprint().paths);
    removed
        .map(|path| format!("file={}; [ -d \"$file\" ] || rm -f -- \"$file\" || exit\n", shell::quote(&path)))
        .collect()
}

/// The script that makes the file of an operation private, if the plan does not show all of its text.
fn build_closing(operation: &Operation, mask: &Mask) -> String {
    let change = &operation.change;
    let is_shown = change.diff.text.as_ref().is_some_and(|text| !secret_content::has_secret(text, mask));

    let paths = change.action.uploads.iter().filter_map(|upload| upload.beside.as_ref()).filter(|_| !is_shown);
    paths
        .map(|path| format!("file={}; [ ! -e \"$file\" ] || chmod 0 -- \"$file\" || exit\n", shell::quote(path)))
        .collect()
}

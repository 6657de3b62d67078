//! Takeovers: a plan changes the configuration of a running service, and suil manages none of its files yet, or the plan
//! replaces a further file that was made by hand. The review judges what they change.

mod find_takeovers;
mod settings_preview;

pub use settings_preview::{SettingValues, SettingsPreview};

use crate::catalogue::NameGlob;
use crate::resource::node_text::{PublicWords, redact::HIDDEN};
use crate::resource::{AttributeDiff, ServiceSettings, cover_named_secrets};
use suil_base::core::plural::format_count;
use suil_base::core::secret_names::{ends_with_credential_name, is_switch_or_empty};
use suil_base::core::{PlainValue, Problem, shell};

/// The number of settings or files that a message names.
const NAMED: usize = 20;

#[derive(Clone, Debug, Default)]
pub struct Takeover {
    /// The name of the service, without `.service`.
    pub service: String,
    pub settings: ServiceSettings,
    /// The ids of the operations that change its configuration.
    pub operations: Vec<usize>,
    /// The files that these operations replace as a whole.
    pub replaced_files: Vec<String>,
    /// The files that they remove, if the settings of the service can be read.
    pub removed_files: Vec<String>,
    pub public_words: PublicWords,
    pub missing_preview: Option<MissingPreview>,
    /// The settings before the run, if the program has printed them.
    pub before: Option<SettingValues>,
    /// The settings that change although the data does not set them.
    pub changed_settings: Vec<AttributeDiff>,
    /// If the settings cannot be read or shown: the replaced and removed files that were made by hand.
    pub handmade_files: Vec<String>,
    /// True if `changed_settings` only counts some of the settings, because even their names are private.
    pub has_private_settings: bool,
}

/// The reason why a plan cannot compare the settings of a service.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MissingPreview {
    NoIsolation,
    FailsNow,
    FailsWithPlan,
}

impl MissingPreview {
    pub fn describe(self) -> &'static str {
        match self {
            MissingPreview::NoIsolation => {
                "a preview needs root, mount namespaces, overlayfs and `setpriv` on the node"
            }
            MissingPreview::FailsNow => "the command that prints its settings fails",
            MissingPreview::FailsWithPlan => "the command that prints its settings fails with the new files",
        }
    }
}

impl Takeover {
    /// True if it changes something that the data does not mention.
    pub fn has_losses(&self) -> bool {
        !self.changed_settings.is_empty() || !self.handmade_files.is_empty()
    }

    pub fn is_given(&self, name: &str) -> bool {
        self.settings.given.iter().any(|given| NameGlob::new(&given.to_lowercase()).matches(&name.to_lowercase()))
    }

    /// Records the earlier settings that differ in `after`, unless the data sets them.
    pub fn compare_settings(&mut self, after: &SettingValues) {
        let before = self.before.iter().flat_map(|before| &before.0);
        let changed = before.filter(|(name, values)| after.0.get(*name) != Some(values) && !self.is_given(name));
        let (public, private): (Vec<_>, Vec<_>) = changed.partition(|(name, _)| self.may_show(name));

        let describe = |(name, values): (&String, &Vec<String>)| AttributeDiff {
            name: cover_named_secrets(name, &|_| HIDDEN.to_owned()).into_owned(),
            before: Some(self.format_values(name, values)),
            after: after.0.get(name).map(|values| self.format_values(name, values)),
        };
        self.changed_settings = public.into_iter().map(describe).collect();

        self.has_private_settings = !private.is_empty();
        if self.has_private_settings {
            let name = self.describe_private_settings(&Vec::from_iter(private.iter().map(|(name, _)| name.as_str())));
            self.changed_settings.push(AttributeDiff { name, before: Some(HIDDEN.to_owned()), after: None });
        }
    }

    fn describe_private_settings(&self, names: &[&str]) -> String {
        let count = format_count(names.len(), "private setting");
        let is_lost = |public: &&str| names.iter().any(|name| name.split(' ').any(|word| word == *public));
        let lost: Vec<&str> = self.settings.public.names.iter().map(String::as_str).filter(is_lost).collect();

        if lost.is_empty() { count } else { format!("{count}, including {}", lost.join(", ")) }
    }

    fn may_show(&self, text: &str) -> bool {
        self.settings.public.are_all || self.public_words.covers(text)
    }

    fn format_values(&self, name: &str, values: &[String]) -> String {
        let format = |value: &String| {
            if !self.may_show(value) || ends_with_credential_name(name) && !is_switch_or_empty(value) {
                return HIDDEN.to_owned();
            }
            cover_named_secrets(value, &|_| HIDDEN.to_owned()).into_owned()
        };
        values.iter().map(format).collect::<Vec<_>>().join(", ")
    }

    /// The problem of settings that no preview has shown.
    pub fn explain_late_changes(&self, node: &str) -> Problem {
        self.explain(Problem::new(format!(
            "node `{node}`: the run has changed settings of {} that the data does not set",
            self.service
        )))
    }

    /// Adds the losses, and the way to accept them.
    pub(super) fn explain(&self, problem: Problem) -> Problem {
        let flag = format!("`--take-over {}`", shell::quote(&self.service));
        let advice = self.settings.help.as_deref().unwrap_or("write the values that you want into the data");

        self.list_losses(problem).help(if !self.changed_settings.is_empty() {
            format!("{advice}. To accept these changes, add {flag}")
        } else if !self.handmade_files.is_empty() {
            format!("make sure that the data has what you need from these files, and then add {flag}")
        } else {
            format!("look for a mistake in the plan. If it is right, add {flag}")
        })
    }

    pub(super) fn list_losses(&self, problem: Problem) -> Problem {
        let settings = self.changed_settings.iter().map(|AttributeDiff { name, before, after }| {
            format!("{name}: {} → {}", before.as_deref().unwrap_or_default(), after.as_deref().unwrap_or("nothing"))
        });
        let losses: Vec<String> = settings.chain(self.handmade_files.iter().cloned()).collect();
        let rest = losses.len().checked_sub(NAMED).filter(|rest| *rest > 0).map(|rest| format!("and {rest} more"));
        let reason = self.missing_preview.map(|reason| reason.describe().to_owned());
        losses.into_iter().take(NAMED).chain(rest).chain(reason).fold(problem, Problem::note)
    }

    pub fn to_plain_value(&self) -> PlainValue {
        let describe = |AttributeDiff { name, before, after }: &AttributeDiff| {
            let [before, after] = [before, after].map(|value| PlainValue::from(value.as_deref().map(PlainValue::from)));
            PlainValue::from_iter([("name", PlainValue::from(name)), ("before", before), ("after", after)])
        };
        PlainValue::from_iter([
            ("service", PlainValue::from(&self.service)),
            ("settings", self.changed_settings.iter().map(describe).collect()),
            ("files", self.handmade_files.iter().map(PlainValue::from).collect()),
        ])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_earlier_settings_that_the_data_does_not_set_are_listed() {
        let before = "same 1\nChanged = yes\ngiven a\nport 1\nport 2\nsite a root\t/a\nlost x\nrequirepass CANARY\n";
        let after = "same 1\nChanged = no\ngiven b\nport 1\nsite a root\t/b\nnew y\n";
        let settings = ServiceSettings { given: vec!["GIVEN".into(), "site * root".into()], ..Default::default() };
        let mut takeover = Takeover { settings, before: Some(SettingValues::parse(before)), ..Takeover::default() };
        takeover.public_words.add_text(before);
        takeover.compare_settings(&SettingValues::parse(after));
        let notes: Vec<String> = takeover.explain_late_changes("a").notes.into_iter().map(|note| note.text).collect();
        let hidden = format!("requirepass: {HIDDEN} → nothing");
        assert_eq!(notes, ["Changed: yes → no", "lost: x → nothing", "port: 1, 2 → 1", &hidden]);
    }
}

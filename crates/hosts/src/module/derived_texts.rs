//! The texts that module code derives from secrets in a form that the mask does not know.
//!
//! If the code rejects all trials, every text counts as derived, unless the code or the public config contains it.

use super::interpreter::StarlarkCall;
use super::secret_trials::{SecretTrials, split_words};
use super::{DeclaredFact, Module, ModuleConfig, ModuleInner, QueuedOperation};
use crate::resource::{
    Facts, Resource, ResourceId, SecretParts, add_secret_parts, list_private_keys, list_wanted_lines,
};
use std::cell::OnceCell;
use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;
use suil_base::core::{Mask, PlainValue, Problem, Problems, secret_digest::HIDDEN_SECRET};
use zeroize::Zeroizing;

/// Shorter secrets are never masked.
const SHORTEST_MASKED: usize = 3;

/// Shorter parts of a secret occur in other texts by chance.
const SHORTEST_PART: usize = 6;

/// The number of characters beside a masked secret that depend on it in base64.
const ENCODED_EDGE: usize = 2;

#[derive(Default)]
pub struct DerivedTexts {
    /// Lines of contents.
    lines: BTreeSet<String>,
    /// Names, lines of attributes and scripts, and the parts of secrets in any text.
    values: BTreeSet<String>,
    /// The resources that depend on a secret in any way.
    resources: BTreeSet<ResourceId>,
    /// Secrets that are too short for the mask. They are searched for in texts that were not part of a trial.
    short: Vec<Zeroizing<String>>,
}

impl DerivedTexts {
    pub fn contains(&self, line: &str) -> bool {
        let holds = |secret: &Zeroizing<String>| {
            let parts = line.split(|c: char| !c.is_alphanumeric() && !secret.contains(c));
            parts.into_iter().any(|part| part == secret.as_str())
        };
        self.lines.contains(line) || self.values.contains(line) || self.short.iter().any(holds)
    }

    pub fn affects(&self, resource: &ResourceId) -> bool {
        self.resources.contains(resource)
    }

    /// Masks the texts that may be in scripts, messages and the output of programs.
    pub fn mask_values(&self, mask: &Mask) {
        self.values.iter().for_each(|value| mask.add(value));
    }

    /// The same, and the lines of contents.
    pub fn mask_all(&self, mask: &Mask) {
        self.values.iter().chain(&self.lines).for_each(|text| mask.add(text));
    }
}

/// The lines of one resource, of the operations of `deploy()`, or of the declared facts.
#[derive(Default)]
struct WrittenLines {
    content: BTreeSet<String>,
    values: BTreeSet<String>,
}

impl WrittenLines {
    fn of_resource(resource: &dyn Resource, facts: &Facts) -> WrittenLines {
        let mut own = WrittenLines { content: list_wanted_lines(resource, facts), values: BTreeSet::new() };
        own.content.extend(resource.texts().iter().flat_map(|(_, text)| text.lines()).map(str::to_owned));
        own.add_values(&resource.declaration().attributes);
        own
    }

    fn of_operations(operations: &[QueuedOperation]) -> WrittenLines {
        let mut own = WrittenLines::default();
        for QueuedOperation { change, .. } in operations {
            own.content.extend(change.diff.text.iter().flat_map(|text| text.after.lines()).map(str::to_owned));
            own.values.extend(change.action.to_script().lines().chain([&*change.title]).map(str::to_owned));
        }
        own
    }

    fn of_facts(declared: &[DeclaredFact]) -> WrittenLines {
        let values = declared.iter().flat_map(|fact| fact.argument().lines()).map(str::to_owned).collect();
        WrittenLines { values, ..WrittenLines::default() }
    }

    fn add_values(&mut self, value: &PlainValue) {
        match value {
            PlainValue::Str(text) => self.values.extend(text.lines().map(str::to_owned)),
            PlainValue::Int(number) => drop(self.values.insert(number.to_string())),
            PlainValue::List(items) => items.iter().for_each(|item| self.add_values(item)),
            PlainValue::Map(map) => map.values().for_each(|item| self.add_values(item)),
            _ => {}
        }
    }
}

/// The comparison of a module's result with those of its trials.
struct DerivationSearch<'a> {
    module: &'a ModuleInner,
    mask: &'a Mask,
    secrets: Vec<Zeroizing<String>>,
    public: &'a PlainValue,
    /// The public config as text. Few searches need it, and it may list thousands of nodes.
    public_text: OnceCell<String>,
    found: DerivedTexts,
}

impl Module {
    /// Finds the derived texts in `resources`, which were made from `config`, and tells each resource which of its parts are
    /// secret. Of `facts`, only the system counts.
    pub fn find_derived_texts(
        &self,
        config: &ModuleConfig,
        resources: &mut [Arc<dyn Resource>],
        facts: &Facts,
    ) -> DerivedTexts {
        let mut found = self.compare_with_trials(config, resources, facts);

        for resource in resources {
            let keys = list_private_keys(resource.declaration());
            if !keys.is_empty() {
                found.values.extend(keys.into_iter().map(str::to_owned));
                found.resources.insert(resource.id());
                *resource = add_secret_parts(resource, &SecretParts::for_private_key());
            }
        }
        found
    }

    fn compare_with_trials(
        &self,
        config: &ModuleConfig,
        resources: &mut [Arc<dyn Resource>],
        facts: &Facts,
    ) -> DerivedTexts {
        let Some(mut search) = DerivationSearch::begin(&self.inner, config).filter(|_| !resources.is_empty()) else {
            return DerivedTexts::default();
        };
        let trials = self.run_secret_trials(config, |changed| self.resources(changed));
        let names: HashSet<String> =
            resources.iter().flat_map(|resource| [resource.id().to_string(), resource.name().to_owned()]).collect();
        let count = resources.len();
        for (at, resource) in resources.iter_mut().enumerate() {
            let (id, own) = (resource.id(), resource.declaration());
            let others = trials.map(|others| {
                let in_place = others.get(at).filter(|other| other.kind() == own.kind);
                let renamed = in_place.filter(|_| others.len() == count);
                let is_same = |other: &&Arc<dyn Resource>| other.id() == id;
                in_place.filter(is_same).or_else(|| others.iter().find(is_same)).or(renamed).cloned()
            });
            let is_equal = |other: &Option<Arc<dyn Resource>>| {
                other.as_ref().map(|other| other.declaration()).is_some_and(|other| {
                    other.name == own.name && other.attributes == own.attributes && other.content == own.content
                })
            };
            if others.shifted.is_some() && others.iter().all(is_equal) && !search.has_separators(&others, &**resource) {
                search.warn_if_guessable(config, resource.name());
                continue;
            }
            search.found.resources.insert(id);

            // A kind writes other texts once it knows its secrets.
            let parts = search.find_secret_parts(&**resource, &others);
            *resource = add_secret_parts(resource, &parts);
            let others = others.map(|other| other.as_ref().map(|other| add_secret_parts(other, &parts)));

            let is_renamed = others.iter().flatten().any(|other| other.name() != resource.name());
            let list_lines = |resource: &dyn Resource| {
                let mut lines = WrittenLines::of_resource(resource, facts);
                // References to other resources are judged with those.
                lines.values.retain(|value| !names.contains(value));
                // The name of a `line` ends with its text, and the rest of it stays readable.
                let is_judged =
                    lines.values.iter().any(|value| value.len() >= SHORTEST_PART && resource.name().ends_with(value));
                lines.values.extend((is_renamed && !is_judged).then(|| resource.name().to_owned()));
                lines
            };
            // A name that stays in a trial has its likeness to a secret by chance, and masking it would reveal that.
            if is_renamed || others.shifted.as_ref().is_none_or(Option::is_none) {
                search.add_parts([resource.name()]);
            }
            search.compare(&list_lines(&**resource), &others.map(|other| other.as_deref().map(&list_lines)));
        }
        search.finish()
    }

    /// The same for the operations that `deploy()` has queued with these arguments.
    pub fn find_derived_operations(
        &self,
        config: &ModuleConfig,
        operations: &[QueuedOperation],
        facts: &PlainValue,
        force: bool,
    ) -> DerivedTexts {
        let Some(mut search) = (!operations.is_empty()).then(|| DerivationSearch::begin(&self.inner, config)).flatten()
        else {
            return DerivedTexts::default();
        };
        // With other secrets, the code may queue more or less, so each trial has all of its operations.
        let trials = self.run_secret_trials(config, |changed| self.deploy(changed, facts, force));
        let others = trials.map(|others| Some(WrittenLines::of_operations(others)));
        search.compare(&WrittenLines::of_operations(operations), &others);
        search.finish()
    }
}

impl Module {
    /// The same for the commands and paths that `facts()` has declared.
    pub fn find_derived_facts(&self, config: &ModuleConfig, declared: &[DeclaredFact]) -> DerivedTexts {
        let Some(mut search) = (!declared.is_empty()).then(|| DerivationSearch::begin(&self.inner, config)).flatten()
        else {
            return DerivedTexts::default();
        };
        // The answer of a command may repeat a derived word, which does not make the word public.
        let data = config.public.as_map().into_iter().flatten().filter(|(key, _)| *key != "suil");
        search.public_text = data.map(|(_, value)| value.to_json_line()).collect::<String>().into();
        let trials = self.run_secret_trials(config, |changed| self.declare_facts(changed));
        search.compare(&WrittenLines::of_facts(declared), &trials.map(|others| Some(WrittenLines::of_facts(others))));
        search.finish()
    }

    /// Hides the derived words in errors of the code, which often quote a value. Whole secrets are masked already.
    pub(super) fn hide_derived_words(&self, mut problems: Problems, call: &StarlarkCall<'_>) -> Problems {
        let search = (!call.config.is_trial).then(|| DerivationSearch::begin(&self.inner, call.config));
        let Some(search) = search.flatten() else { return problems };
        // A trial counts if it fails at the same place.
        let place = problems.first().and_then(|problem| problem.place);
        let trials = self.run_secret_trials(call.config, |config| match self.call(&StarlarkCall { config, ..*call }) {
            Err(mut found) if found.iter().any(|problem| problem.place == place) => {
                Ok(found.iter_mut().flat_map(list_texts).map(|text| std::mem::take(text) + "\n").collect::<String>())
            }
            _ => Err(Problems::new()),
        });
        for text in problems.iter_mut().flat_map(list_texts) {
            for part in search.find_parts([text.as_str()]) {
                *text = text.replace(&part, HIDDEN_SECRET);
            }
            *text = search.hide_changing_words(text, &trials);
        }
        problems
    }
}

fn list_texts(problem: &mut Problem) -> impl Iterator<Item = &mut String> {
    let notes = problem.notes.iter_mut().map(|note| &mut note.text);
    notes.chain([&mut problem.what]).chain(&mut problem.expected).chain(&mut problem.help)
}

impl<T> SecretTrials<T> {
    fn map<U>(&self, convert: impl Fn(&T) -> U) -> SecretTrials<U> {
        SecretTrials { blanked: self.blanked.as_ref().map(&convert), shifted: self.shifted.as_ref().map(&convert) }
    }

    fn iter(&self) -> impl Iterator<Item = &T> {
        self.blanked.iter().chain(&self.shifted)
    }
}

impl<'a> DerivationSearch<'a> {
    /// Returns `None` for a config without secrets.
    fn begin(module: &'a ModuleInner, config: &'a ModuleConfig) -> Option<DerivationSearch<'a>> {
        let secrets = config.has_secrets().then(|| config.list_secrets()).filter(|secrets| !secrets.is_empty())?;
        Some(DerivationSearch {
            module,
            mask: &config.mask,
            secrets,
            public: &config.public,
            public_text: OnceCell::new(),
            found: DerivedTexts::default(),
        })
    }

    fn is_public(&self, text: &str) -> bool {
        self.public_text.get_or_init(|| self.public.to_json_line()).contains(text) || self.module.sources.has_text(text)
    }

    /// Without a trial, the parts are those that contain a secret, or a longer piece of one.
    fn find_secret_parts(
        &self,
        resource: &dyn Resource,
        trials: &SecretTrials<Option<Arc<dyn Resource>>>,
    ) -> SecretParts {
        let own = resource.declaration();
        let differences = trials.iter().flatten().map(|other| SecretParts::from_difference(own, other.declaration()));

        differences.reduce(|all, parts| all.join(&parts)).filter(|parts| !parts.is_empty()).unwrap_or_else(|| {
            let has_piece = |text: &[u8]| !self.find_parts([&*String::from_utf8_lossy(text)]).is_empty();
            SecretParts::from_texts(own, |text| self.mask.is_in(text) || has_piece(text))
        })
    }

    /// Warns if a name that does not depend on secrets contains one. The mask cannot tell the two apart.
    fn warn_if_guessable(&self, config: &ModuleConfig, name: &str) {
        let is_inside =
            |secret: &Zeroizing<String>| secret.trim().len() >= SHORTEST_MASKED && name.contains(secret.trim());
        if self.secrets.iter().any(is_inside) {
            let what = format!("module `{}`: one of its secrets can be guessed from the plan", self.module.name);
            let note = "it is also a part of a public name, such as a user or a package, which is then masked too";
            config.add_warnings(Problem::warning(what).note(note).help("replace it with a random value").into());
        }
    }

    /// True if no trial has changed the separators of the secrets, and the resource contains a long row of them.
    fn has_separators<T>(&self, trials: &SecretTrials<T>, resource: &dyn Resource) -> bool {
        let has_row = |text: &str| self.has_row_of_separators(text);
        trials.blanked.is_none()
            && (has_row(&resource.declaration().attributes.to_json_line())
                || resource.texts().iter().any(|(_, text)| has_row(text)))
    }

    fn has_row_of_separators(&self, text: &str) -> bool {
        let rows = self.secrets.iter().flat_map(|secret| secret.split(|c: char| !c.is_ascii_punctuation()));
        // The first and the last one may be those at which the code splits.
        let mut middles = rows.filter(|row| row.len() >= SHORTEST_PART).filter_map(|row| row.get(1..row.len() - 1));
        middles.any(|middle| text.contains(middle))
    }

    /// A trial has `None` if it lacks the resource.
    fn compare(&mut self, own: &WrittenLines, trials: &SecretTrials<Option<WrittenLines>>) {
        let select = |lines: fn(&WrittenLines) -> &BTreeSet<String>| -> Vec<String> {
            let is_derived = |line: &&String| {
                let masked = self.mask.apply(line);
                let may_be_derived = || !self.is_public(line) || self.secrets.iter().any(|one| one.contains(*line));
                let differs = |other: &Option<WrittenLines>| match other.as_ref().map(lines) {
                    Some(other) => !(other.contains(*line) || masked != **line && is_rest_in(&masked, other)),
                    None => may_be_derived(),
                };
                match (&trials.blanked, &trials.shifted) {
                    // Other separators are quoted differently, which says nothing about the rest of a masked line.
                    (_, Some(shifted)) if masked != **line => differs(shifted),
                    (None, Some(shifted)) => differs(shifted) || self.has_row_of_separators(line),
                    (None, None) => may_be_derived(),
                    _ => trials.iter().any(differs),
                }
            };
            lines(own).iter().filter(|line| !line.trim().is_empty()).filter(is_derived).cloned().collect()
        };
        let (content, values) = (select(|lines| &lines.content), select(|lines| &lines.values));
        self.add_parts(content.iter().chain(&values).map(String::as_str));
        let words: Vec<String> = values.iter().flat_map(|line| self.find_derived_words(line, trials)).collect();
        self.found.values.extend(words);
        self.found.lines.extend(content);
        self.found.values.extend(values);
    }

    /// The words of a derived attribute or script that a trial lacks. A program may print them alone.
    fn find_derived_words(&self, line: &str, trials: &SecretTrials<Option<WrittenLines>>) -> Vec<String> {
        let masked = self.mask.apply(line);
        let is_gap = |c: char| c.is_whitespace() || c == '"' || c == '\'';
        let words = split_at_placeholders(&masked).flat_map(|piece| piece.split(is_gap).chain(split_words(piece)));
        let is_derived = |word: &&str| {
            let has = |other: &WrittenLines| other.values.iter().any(|line| line.contains(*word));
            let is_kept = trials.blanked.is_some() || !self.has_row_of_separators(word);
            let is_in_trials = trials.iter().next().is_some() && trials.iter().all(|one| one.as_ref().is_some_and(has));
            !(is_in_trials && is_kept || self.is_public(word))
        };
        words.filter(|word| word.len() >= SHORTEST_PART).filter(is_derived).map(str::to_owned).collect()
    }

    /// Hides the words of a message that the message of a trial lacks. Without a trial, all quoted words may be derived.
    fn hide_changing_words(&self, message: &str, trials: &SecretTrials<String>) -> String {
        let is_gap = |c: char| c.is_whitespace() || "\"'`‹›".contains(c);
        let (mut out, mut quote) = (String::new(), None);
        let mut is_masked = false;
        for piece in message.split_inclusive(is_gap) {
            let word = piece.trim_end_matches(is_gap);
            let gap = piece.get(word.len()..).unwrap_or_default();
            let is_kept = match trials.iter().next() {
                Some(_) => trials.iter().all(|other| other.contains(word)),
                None => quote.is_none() || word == self.module.name || word.ends_with("()"),
            };
            let is_shown = is_masked || is_kept || self.is_public(word);
            out.extend([if is_shown { word } else { HIDDEN_SECRET }, gap]);
            is_masked = gap == "‹" || is_masked && gap != "›";
            if matches!(gap, "\"" | "`") && quote.is_none_or(|open| open == gap) {
                quote = quote.xor(Some(gap));
            }
        }
        out
    }

    fn add_parts<'t>(&mut self, texts: impl IntoIterator<Item = &'t str>) {
        for part in self.find_parts(texts) {
            let words = split_words(&part).filter(|word| word.len() >= SHORTEST_PART && !self.is_public(word));
            let words: Vec<String> = words.map(str::to_owned).collect();
            self.found.values.extend(words.into_iter().chain([part]));
        }
    }

    /// The parts of secrets that these texts contain besides whole secrets.
    fn find_parts<'t>(&self, texts: impl IntoIterator<Item = &'t str>) -> Vec<String> {
        let masked: Vec<String> = texts.into_iter().map(|text| self.mask.apply(text)).collect();
        let pieces = || masked.iter().flat_map(|text| split_at_placeholders(text));
        let asked: HashSet<&str> = pieces().flat_map(list_windows).map(|(_, window)| window).collect();
        let of_secrets = self.secrets.iter().filter(|_| !asked.is_empty()).flat_map(|secret| list_windows(secret));
        let shared: HashSet<&str> = of_secrets.filter_map(|(_, window)| asked.get(window).copied()).collect();
        let mut parts = Vec::new();
        for piece in pieces() {
            let mut ranges: Vec<std::ops::Range<usize>> = Vec::new();
            for (start, window) in list_windows(piece).filter(|(_, window)| shared.contains(window)) {
                match ranges.last_mut() {
                    Some(last) if start <= last.end => last.end = start + window.len(),
                    _ => ranges.push(start..start + window.len()),
                }
            }
            parts.extend(ranges.into_iter().filter_map(|range| piece.get(range)).map(str::trim));
        }
        parts.into_iter().filter(|part| !self.is_public(part)).map(str::to_owned).collect()
    }

    fn finish(mut self) -> DerivedTexts {
        self.secrets.retain(|secret| (1..SHORTEST_MASKED).contains(&secret.chars().count()));
        DerivedTexts { short: self.secrets, ..self.found }
    }
}

/// Each row of [`SHORTEST_PART`] characters, with its offset.
fn list_windows(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let starts = || text.char_indices().map(|(start, _)| start);
    let ends = starts().chain([text.len()]).skip(SHORTEST_PART);
    starts().zip(ends).filter_map(|(start, end)| Some((start, text.get(start..end)?)))
}

/// The pieces of a masked text between its placeholders.
fn split_at_placeholders(masked: &str) -> impl Iterator<Item = &str> {
    let pieces = masked.split("‹secret").enumerate();
    pieces.map(|(at, piece)| piece.split_once('›').filter(|_| at > 0).map_or(piece, |(_, rest)| rest))
}

/// True if a trial has all that a masked line shows besides its placeholders.
fn is_rest_in(masked: &str, trial: &BTreeSet<String>) -> bool {
    let last = split_at_placeholders(masked).count() - 1;
    split_at_placeholders(masked).enumerate().all(|(at, piece)| {
        let mut inner = piece.chars();
        for _ in 0..ENCODED_EDGE {
            (at > 0).then(|| inner.next());
            (at < last).then(|| inner.next_back());
        }
        inner.as_str().is_empty() || trial.iter().any(|line| line.contains(inner.as_str()))
    })
}

//! Decrypts the envelopes in variables.

use super::layer_variables::LayerVariables;
use crate::layer::envelope::{EnvelopeKeys, dedup_problems, is_age_marker, is_envelope};
use parking_lot::Mutex;
use std::collections::HashSet;
use std::sync::Arc;
use suil_base::core::{JsonValue, Mask, Problems, Result};

/// The private keys of a run, and the mask to which decrypted values are added.
pub struct EnvelopeOpener {
    keys: Arc<EnvelopeKeys>,
    mask: Mask,
    /// The envelopes that could not be decrypted, if the run continues without their keys.
    closed: Option<Mutex<HashSet<String>>>,
}

impl EnvelopeOpener {
    pub fn new(keys: impl Into<Arc<EnvelopeKeys>>, mask: Mask) -> EnvelopeOpener {
        EnvelopeOpener { keys: keys.into(), mask, closed: None }
    }

    /// The same keys for another run in which every envelope must be decrypted.
    #[must_use]
    pub fn strict(&self) -> EnvelopeOpener {
        EnvelopeOpener { keys: Arc::clone(&self.keys), mask: self.mask.clone(), closed: None }
    }

    /// The same keys for a run that continues if none of them decrypts an envelope. The envelope stays encrypted, and
    /// is masked like a secret.
    pub fn lenient(&self) -> EnvelopeOpener {
        EnvelopeOpener { keys: Arc::clone(&self.keys), mask: self.mask.clone(), closed: Some(Mutex::default()) }
    }

    /// Adds the texts of secret values to the mask, and numbers that are unlikely to occur elsewhere.
    pub fn mask_values<'a>(&self, values: impl IntoIterator<Item = &'a JsonValue>) {
        for value in values {
            match value {
                JsonValue::Null | JsonValue::Bool(_) => {}
                JsonValue::Str(text) => self.mask.add(text),
                JsonValue::Number(number) => {
                    let text = number.to_string();
                    if text.len() >= 6 {
                        self.mask.add(&text);
                    }
                }
                JsonValue::List(items) => self.mask_values(items),
                JsonValue::Map(map) => self.mask_values(map.values()),
            }
        }
    }

    /// Decrypts every envelope in `variables`, and returns whether there was one.
    ///
    /// # Errors
    /// An envelope cannot be decrypted. With `tolerant`, an envelope without a key stays encrypted, but an invalid one
    /// is still a problem.
    pub fn open(&self, variables: &mut LayerVariables, tolerant: bool) -> Result<bool> {
        let (mut any, mut problems) = (false, Problems::new());
        for (name, variable) in &mut variables.0 {
            let open = self.keys.open_all(&mut variable.value, tolerant || self.closed.is_some(), &self.mask, name);
            match open {
                Ok(opened) => {
                    variable.secret |= !opened.is_empty();
                    any |= !opened.is_empty();
                }
                Err(found) => problems.extend(found.into_iter().map(|mut problem| {
                    problem.place = problem.place.or(variable.place);
                    problem
                })),
            }
            if let Some(closed) = &self.closed {
                let mut left = Vec::new();
                collect_envelopes(&variable.value, &mut left);
                left.iter().for_each(|envelope| self.mask.add(envelope));
                if !tolerant {
                    closed.lock().extend(left.into_iter().map(str::to_owned));
                }
            }
        }
        dedup_problems(&mut problems);
        if problems.is_empty() { Ok(any) } else { Err(problems) }
    }

    /// The number of envelopes that stayed encrypted although a render needs their values.
    pub fn count_closed(&self) -> usize {
        self.closed.as_ref().map_or(0, |closed| closed.lock().len())
    }
}

/// Collects the strings in `value` that are envelopes.
fn collect_envelopes<'a>(value: &'a JsonValue, found: &mut Vec<&'a str>) {
    match value {
        JsonValue::Str(text) if is_envelope(text) || is_age_marker(text) => found.push(text.trim_end()),
        JsonValue::List(items) => items.iter().for_each(|item| collect_envelopes(item, found)),
        JsonValue::Map(map) => map.values().for_each(|item| collect_envelopes(item, found)),
        _ => {}
    }
}

//! Validates secrets, and values of any type.

use super::untyped_value::{NumberForm, convert_public_value};
use super::{CheckedValue, ConfigPathStep, DEPTH, SchemaValidator, add_rule_note};
use crate::module::{
    module_config::RevealedSecret,
    schema::{SchemaField, SchemaFields, SchemaType},
};
use suil_base::core::{Place, PlainValue, secret_digest};
use suil_base::data::{self, Ciphertext, YamlValue, secret::is_maskable_in_text, yaml_value::TextPart};
use zeroize::Zeroizing;

/// True if a module without a schema can have no problem with this data: a mapping without secrets.
pub fn is_plain_mapping(slice: &YamlValue) -> bool {
    slice.map().is_some_and(|map| !map.contains_key("suil")) && is_public(slice, DEPTH)
}

/// True if the value has at most this many levels and no secret, so it needs no check and is the same in both configs.
fn is_public(value: &YamlValue, levels: usize) -> bool {
    let Some(below) = levels.checked_sub(1) else { return false };
    match &value.kind {
        data::YamlKind::Scalar(_) | data::YamlKind::Lookup(_) => true,
        data::YamlKind::Secret(_) => false,
        data::YamlKind::List(items) => items.iter().all(|item| is_public(item, below)),
        data::YamlKind::Map(map) => map.values().all(|entry| is_public(&entry.value, below)),
    }
}

/// Marks the line of data that does not fit `field`, if it may have been meant as one of its secrets.
pub fn mark_intended_secret(field: &SchemaField, place: Place) {
    match &field.kind {
        SchemaType::Secret => place.mark_secret(),
        SchemaType::List { item, .. } => mark_intended_secret(item, place),
        SchemaType::Map { value, .. } => mark_intended_secret(value, place),
        SchemaType::Object(fields) => mark_named_secrets(fields, place),
        _ => {}
    }
}

/// The same for those of `fields` that the line names.
pub fn mark_named_secrets(fields: &SchemaFields, place: Place) {
    let line = place.source_line().unwrap_or_default();
    for (_, field) in fields.iter().filter(|(name, _)| line.contains(name.as_str())) {
        mark_intended_secret(field, place);
    }
}

impl SchemaValidator<'_, '_> {
    pub fn secret(&mut self, field: &SchemaField, value: &YamlValue) -> Option<CheckedValue> {
        match &value.kind {
            data::YamlKind::Secret(cipher) => Some(self.reveal(cipher, value.place)),
            data::YamlKind::Scalar(scalar) if self.lenient => {
                let plaintext = Zeroizing::new(scalar.text.to_string());
                Some(self.plaintext(&plaintext))
            }
            // The message does not quote the text: it may be the secret itself, in plain text by mistake.
            data::YamlKind::Scalar(_) => {
                value.place.mark_secret();
                let problem = self.problem("is a secret, but is written in plain text").at(value.place);
                let problem = problem.expected(format!("expected {}", field.kind.describe()));
                self.problems.push(add_rule_note(problem.help("encrypt it with `suil encrypt`"), field));
                None
            }
            _ => self.report_wrong_type(field, value),
        }
    }

    pub fn reveal(&mut self, cipher: &Ciphertext, place: Place) -> CheckedValue {
        let path = self.dotted_path();
        match (self.reveal)(cipher, place, &path) {
            Ok(RevealedSecret::Plaintext(plaintext)) => match self.reveal_pieces(cipher, place) {
                Some(pieces) => self.text_with_pieces(&plaintext, &pieces),
                None => self.plaintext(&plaintext),
            },
            Ok(RevealedSecret::Marker(marker)) => {
                self.revealed = false;
                CheckedValue { plain: PlainValue::Null, public: PlainValue::Str(marker) }
            }
            Err(problem) => {
                self.problems.push(match problem.place {
                    Some(_) => problem,
                    None => problem.at(place),
                });
                PlainValue::Null.into()
            }
        }
    }

    /// The secrets inside a `!TEXT`. `None` if the whole text must be masked. The vault must decide alike, because a text that only this
    /// mask hides would be taken for safe.
    fn reveal_pieces(&mut self, cipher: &Ciphertext, place: Place) -> Option<Vec<Zeroizing<String>>> {
        if cipher.parts.is_empty() {
            return cipher.is_written_in_clear.then(Vec::new);
        }

        let path = self.dotted_path();
        let mut pieces = Vec::new();
        for part in cipher.parts.iter().filter_map(TextPart::cipher) {
            let Ok(RevealedSecret::Plaintext(piece)) = (self.reveal)(part, place, &path) else { return None };
            if !is_maskable_in_text(&piece) {
                return None;
            }
            pieces.push(piece);
        }
        Some(pieces)
    }

    fn text_with_pieces(&mut self, text: &str, pieces: &[Zeroizing<String>]) -> CheckedValue {
        pieces.iter().for_each(|piece| self.mask.add(piece));

        let digest = secret_digest::digest_secret(text.as_bytes());
        // A command has its secrets in quotes.
        let find_written =
            |piece: &str| if text.contains(piece) { piece.to_owned() } else { piece.replace('\'', r"'\''") };
        let pieces = pieces.iter().map(|piece| PlainValue::from(find_written(piece.trim())));
        self.secret_pieces.0.set(digest.as_str(), pieces.collect::<PlainValue>());
        CheckedValue { plain: PlainValue::from(text), public: PlainValue::Str(digest) }
    }

    pub fn plaintext(&mut self, plaintext: &str) -> CheckedValue {
        self.mask.add(plaintext);
        let digest = secret_digest::digest_secret(plaintext.as_bytes());
        CheckedValue { plain: PlainValue::from(plaintext), public: PlainValue::Str(digest) }
    }

    /// Accepts a value unchanged. A secret in it is an error, unless `secrets` is set.
    pub fn raw(&mut self, value: &YamlValue, secrets: bool, numbers: NumberForm) -> CheckedValue {
        if self.path.len() >= DEPTH {
            let problem = self.problem("is nested too deep").at(value.place);
            self.problems.push(problem.expected(format!("expected at most {DEPTH} levels")));
            return PlainValue::Null.into();
        }
        if let Some(public) = convert_public_value(value, DEPTH - self.path.len(), numbers) {
            return public.into();
        }
        match &value.kind {
            data::YamlKind::Scalar(scalar) => numbers.convert(scalar).into(),
            data::YamlKind::Lookup(lookup) => PlainValue::Str(lookup.to_marker()).into(),
            data::YamlKind::Secret(cipher) if secrets => self.reveal(cipher, value.place),
            data::YamlKind::Secret(_) => {
                let problem = self.problem("is a secret inside a value of any type").at(value.place);
                let problem = problem.expected("expected a value in plain text");
                self.problems.push(problem.help("declare it as `t.secret()` or `t.any(secrets = True)` in the schema"));
                PlainValue::Null.into()
            }
            data::YamlKind::List(items) => {
                let (mut plain, mut public) = (Vec::new(), Vec::new());
                for (index, item) in items.iter().enumerate() {
                    let both = self.with_step(ConfigPathStep::Item { index, name: None }, |check| {
                        check.raw(item, secrets, numbers)
                    });
                    plain.push(both.plain);
                    public.push(both.public);
                }
                CheckedValue { plain: PlainValue::from(plain), public: PlainValue::from(public) }
            }
            data::YamlKind::Map(map) => {
                let mut both = CheckedValue { plain: PlainValue::map(), public: PlainValue::map() };
                for (key, entry) in map.iter() {
                    let found = self.with_step(ConfigPathStep::Key(key.to_string()), |check| {
                        check.raw(&entry.value, secrets, numbers)
                    });
                    both.plain.set(&**key, found.plain);
                    both.public.set(&**key, found.public);
                }
                both
            }
        }
    }
}

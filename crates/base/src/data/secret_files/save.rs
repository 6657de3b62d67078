//! From an edited view back to the file: what did not change keeps its ciphertext.

use super::super::secret::{self, Plaintext, Recipients};
use super::super::yaml::secret_span::{OPEN, SecretContent, SecretSpan, SecretStyle};
use super::super::yaml::{find_secrets, find_view_secrets, load_any_value};
use super::ciphertext_layout::format_like_old;
use super::decrypted_view::DecryptedView;
use super::{find_key_column, replace_ranges};
use crate::core::{FileId, Place, Problem, Problems, Result, problem};
use crate::data::{Ciphertext, TaggedContent, YamlKind};
use std::fmt::Display;
use std::path::Path;

/// The result of an edit.
#[derive(Debug, Default)]
pub struct SecretEditResult {
    pub bytes: Vec<u8>,
    /// The keys of the secrets whose plaintext has changed.
    pub changed: Vec<String>,
    pub added: Vec<String>,
    pub removed: Vec<String>,
    /// The keys of secrets that are now in the file in plain text.
    pub bare: Vec<String>,
}

/// The new text for a secret of the edited view.
struct SecretReplacement<'a> {
    span: &'a SecretSpan,
    /// The ciphertext, old or new.
    cipher: Ciphertext,
    /// The old secret whose position and layout it takes.
    old: Option<&'a SecretSpan>,
    /// True if the ciphertext is unchanged, byte for byte.
    kept: bool,
}

impl DecryptedView {
    /// Reads the edited view, and encrypts what is new in it.
    ///
    /// # Errors
    /// Everything that is wrong with it; no problem shows a line of it.
    pub fn save(&self, edited: &str, recipients: &dyn Fn() -> Result<Recipients>) -> Result<SecretEditResult> {
        let found = find_view_secrets(&self.path, edited)?;
        let new: Vec<(&SecretSpan, &Plaintext)> = found
            .iter()
            .filter_map(|span| match &span.secret {
                SecretContent::Open(plaintext) => Some((span, plaintext)),
                SecretContent::Sealed(_) => None,
            })
            .collect();
        let pairs = self.match_secrets(&new);
        let mut saved = SecretEditResult::default();
        let mut problems = Problems::new();
        let mut fates = Vec::with_capacity(new.len());
        let mut whom: Option<Recipients> = None;
        for ((span, plaintext), pair) in new.iter().zip(&pairs) {
            let old = pair.and_then(|at| self.open.get(at));
            if let Some((old, known)) = old
                && known.as_bytes() == plaintext.as_bytes()
                && let SecretContent::Sealed(cipher) = &old.secret
            {
                fates.push(SecretReplacement { span, cipher: cipher.clone(), old: Some(old), kept: true });
                continue;
            }
            match old {
                Some(_) => saved.changed.push(span.key.clone()),
                None => saved.added.push(span.key.clone()),
            }
            if whom.is_none() {
                whom = Some(recipients()?);
            }
            let sealed = whom.iter().map(|whom| secret::encrypt(plaintext.as_bytes(), whom)).next();
            match sealed {
                Some(Ok(cipher)) => {
                    fates.push(SecretReplacement { span, cipher, old: old.map(|(old, _)| old), kept: false })
                }
                Some(Err(problem)) => problems.push(problem.at(span.place)),
                None => {}
            }
        }
        if !problems.is_empty() {
            return Err(problems);
        }
        let used: Vec<usize> = pairs.iter().flatten().copied().collect();
        let gone = self.open.iter().enumerate().filter(|(at, _)| !used.contains(at));
        saved.removed = gone.map(|(_, (span, _))| span.key.clone()).collect();
        let text = self.write_secrets(edited, &found, &fates)?;
        self.check_leaks(&text)?;
        saved.bare = self.find_exposed(&text, &saved.removed);
        saved.bytes = text.into_bytes();
        Ok(saved)
    }

    /// Finds the old secret for each secret of the edited view: first one with the same key and text, then one with the
    /// same text elsewhere, then one with the same key and another text.
    fn match_secrets(&self, new: &[(&SecretSpan, &Plaintext)]) -> Vec<Option<usize>> {
        let mut pairs = vec![None; new.len()];
        let mut free: Vec<bool> = vec![true; self.open.len()];
        for (key, text) in [(true, true), (false, true), (true, false)] {
            for ((span, plaintext), pair) in new.iter().zip(&mut pairs).filter(|(_, pair)| pair.is_none()) {
                let fits = |(at, (old, known)): &(usize, &(SecretSpan, Plaintext))| {
                    free.get(*at) == Some(&true)
                        && (!key || old.key == span.key)
                        && (!text || known.as_bytes() == plaintext.as_bytes())
                };
                *pair = self.open.iter().enumerate().find(fits).map(|(at, _)| at);
                if let Some(taken) = pair.and_then(|at| free.get_mut(at)) {
                    *taken = false;
                }
            }
        }
        pairs
    }

    /// The new text of the file. Each secret keeps its layout, or is written inline if that no longer fits.
    fn write_secrets(
        &self,
        edited: &str,
        found: &[SecretSpan],
        fates: &[SecretReplacement],
    ) -> Result<String, Problem> {
        for inline in [false, true] {
            let values = fates.iter().map(|fate| (fate.span.value.clone(), self.value(edited, fate, inline)));
            let text = replace_ranges(edited, values);
            let mut sealed = fates.iter().map(|fate| &fate.cipher);
            let wanted = found.iter().filter_map(|span| match &span.secret {
                SecretContent::Sealed(cipher) => Some((&span.key, cipher)),
                SecretContent::Open(_) => Some((&span.key, sealed.next()?)),
            });
            let read = find_secrets(&self.path, text.as_bytes()).unwrap_or_default();
            let read = read.iter().filter_map(|span| match &span.secret {
                SecretContent::Sealed(cipher) => Some((&span.key, cipher)),
                SecretContent::Open(_) => None,
            });
            if wanted.eq(read) {
                return Ok(text);
            }
        }
        Err(Problem::new(format!("cannot write the secrets into `{}`", self.path.display()))
            .help(format!("write each as `key: {OPEN} \"…\"` on a line of its own")))
    }

    fn value(&self, edited: &str, fate: &SecretReplacement, inline: bool) -> String {
        let anchor = find_anchor(edited, fate.span);
        let marker = fate.cipher.marker();
        let fresh = if fate.span.tagged { format!("\"{marker}\"") } else { marker };
        let value = match fate.old.filter(|_| !inline) {
            Some(old) => self.value_in_old_layout(edited, fate, old).unwrap_or(fresh),
            None => fresh,
        };
        match anchor {
            Some(anchor) => format!("{anchor} {value}"),
            None => value,
        }
    }

    /// The value in its old layout, with its new ciphertext; `None` if the layout no longer fits.
    fn value_in_old_layout(&self, edited: &str, fate: &SecretReplacement, old: &SecretSpan) -> Option<String> {
        let fits = match old.style {
            SecretStyle::Inline => !fate.span.tagged,
            SecretStyle::Quoted => true,
            SecretStyle::Block => !fate.span.flow,
        };
        let value = self.source.get(old.value.clone()).filter(|_| fits)?;
        let value = match (&old.inside, fate.kept) {
            (_, true) => value.to_owned(),
            (Some(inside), false) => {
                let within = inside.start - old.value.start..inside.end - old.value.start;
                let filled = format_like_old(value.get(within.clone())?, &fate.cipher.base64);
                replace_ranges(value, [(within, filled)])
            }
            (None, false) => return None,
        };
        let (was, is) = (find_key_column(&self.source, old), find_key_column(edited, fate.span));
        (old.style != SecretStyle::Block || was == is)
            .then_some(value.clone())
            .or_else(|| reindent_block(&value, was, is))
    }

    /// Checks that no line contains a secret in plain text, for example in a comment.
    fn check_leaks(&self, text: &str) -> Result<()> {
        let file = FileId::new(&self.path, "");
        let mut problems = Problems::new();
        for (line, content) in (1..).zip(text.lines()) {
            let Some(at) = content.find(OPEN).filter(|_| !self.source.lines().any(|old| old == content)) else {
                continue;
            };
            let column = content.get(..at).unwrap_or_default().chars().count() as u32 + 1;
            problems.push(
                Problem::new(format!("`{OPEN}` is not before a value"))
                    .at(Place { file, line, column, width: 0 })
                    .expected("expected a value after it: elsewhere, such as in a comment, the secret would stay in plain text")
                    .help("remove it, or write it as a value"),
            );
        }
        problem::sort(&mut problems);
        if problems.is_empty() { Ok(()) } else { Err(problems) }
    }

    /// The keys of the former secrets that are in plain text now, also with a new value. `removed` have no secret any more.
    fn find_exposed(&self, text: &str, removed: &[String]) -> Vec<String> {
        // A short one is found by chance.
        const LEAST: usize = 6;
        let stands = |text: &str, word: &str| word.len() >= LEAST && text.contains(word);

        let (old_values, new_values) =
            (list_plain_values(&self.path, &self.source), list_plain_values(&self.path, text));
        let count = |values: &[(String, String)], text: &str| values.iter().filter(|(_, value)| value == text).count();
        let added = Vec::from_iter(
            new_values.iter().filter(|(_, value)| count(&new_values, value) > count(&old_values, value)),
        );

        let open = self.open.iter().filter(|(span, plaintext)| {
            let secret = plaintext.as_str().unwrap_or_default().trim();
            let has_lost_tag =
                removed.contains(&span.key) && added.iter().any(|(key, value)| *key == span.key || value == secret);
            has_lost_tag || secret.lines().any(|line| stands(text, line.trim()) && !stands(&self.source, line.trim()))
        });
        open.map(|(span, _)| span.key.clone()).collect()
    }
}

/// The dotted key and the trimmed text of each value that is not encrypted. The file has been read before, so it is valid.
fn list_plain_values(path: &Path, text: &str) -> Vec<(String, String)> {
    let root = load_any_value(path, text.as_bytes()).ok().flatten();
    let mut open = Vec::from_iter(root.map(|root| (String::new(), root)));

    let mut values = Vec::new();
    while let Some((key, value)) = open.pop() {
        let join = |step: &dyn Display| if key.is_empty() { step.to_string() } else { format!("{key}.{step}") };
        match value.content {
            TaggedContent::List(items) => {
                open.extend(items.iter().enumerate().map(|(at, item)| (join(&at), item.clone())))
            }
            TaggedContent::Map(map) => open.extend(map.iter().map(|(name, entry)| (join(name), entry.value.clone()))),
            TaggedContent::Plain(plain) => match &plain.kind {
                YamlKind::List(items) => {
                    open.extend(items.iter().enumerate().map(|(at, item)| (join(&at), item.clone().into())))
                }
                YamlKind::Map(map) => {
                    open.extend(map.iter().map(|(name, entry)| (join(name), entry.value.clone().into())))
                }
                YamlKind::Scalar(scalar) => values.push((key, scalar.text.trim().to_owned())),
                YamlKind::Secret(cipher) => {
                    let clear = cipher.known.as_ref().and_then(|known| known.as_str());
                    values.extend(clear.map(|text| (key, text.trim().to_owned())));
                }
                YamlKind::Lookup(_) => {}
            },
            TaggedContent::Nothing => {}
        }
    }
    values
}

/// The anchor between the tag of a secret and its value.
fn find_anchor<'a>(edited: &'a str, span: &SecretSpan) -> Option<&'a str> {
    let behind = edited.get(span.value.clone())?.strip_prefix(OPEN)?.trim_start();
    behind.starts_with('&').then(|| behind.split_whitespace().next())?
}

/// Moves the lines of a block from one column to another.
fn reindent_block(value: &str, was: usize, is: usize) -> Option<String> {
    let mut lines = value.split_inclusive('\n');
    let mut out = lines.next()?.to_owned();
    for line in lines {
        if is >= was {
            out.extend(std::iter::repeat_n(' ', is - was));
            out.push_str(line);
        } else {
            let shift = was - is;
            out.push_str(line.get(..shift).filter(|blanks| blanks.trim().is_empty()).and_then(|_| line.get(shift..))?);
        }
    }
    Some(out)
}

#[cfg(test)]
mod tests;

//! Hides secrets in diffs.
//!
//! A [`Mask`] replaces the secrets of this run by placeholders such as `‹secret 0123›`. A *cover* replaces a whole line.

use super::named_secrets::cover_named_secrets;
use crate::resource::shared::{AttributeDiff, ResourceDiff, TextDiff};
use similar::ChangeTag;
use std::collections::BTreeSet;
use suil_base::core::Mask;
use suil_base::core::differences::LineDiff;
use suil_base::core::secret_names::may_name_a_secret;

/// Replaces a line of the node's own text.
pub const HIDDEN: &str = "‹not shown: it may hold an earlier secret›";

/// Replaces a line that depends on a secret.
pub const MADE_FROM_SECRET: &str = "‹not shown: made from a secret›";

/// The largest number of wanted lines that each hidden line is compared with.
const COMPARED_LINES: usize = 200;

/// Attributes with few possible values, none of which is a secret.
const PUBLIC_ATTRIBUTES: &[&str] = &["owner", "group", "mode", "uid", "gid", "ensure", "mounted"];

impl TextDiff {
    /// Returns the old and the new text as they may be shown: with every known secret masked, and private lines covered.
    ///
    /// The mask knows the secrets of this run, but the node may still have earlier ones. If the file has or had a secret, a
    /// removed line is shown only as far as it is known to be public. In a file that others edit as well, the same is true
    /// of unchanged lines: a later edit of the plan may replace them.
    pub fn redacted(&self, mask: &Mask) -> (String, String) {
        let masked = mask.apply(&self.after);
        let has_secret =
            self.has_had_secret || masked != self.after || self.covers.values().any(|cover| cover == MADE_FROM_SECRET);
        if !has_secret && self.covers.is_empty() {
            return (mask.apply(&self.before), masked);
        }

        let lines = LineDiff::new(&self.before, &self.after).list_lines();
        let with_tag = |tag| lines.iter().filter(move |change| change.tag() == tag);
        // The unchanged lines are wanted lines too, unless others also edit the file.
        let wanted_lines = with_tag(ChangeTag::Insert).chain(with_tag(ChangeTag::Equal).filter(|_| !self.shared));
        let wanted_lines = wanted_lines.map(|change| change.value().trim_end_matches(['\n', '\r']));
        let wanted_lines = wanted_lines.filter(|line| !self.covers.contains_key(*line)).take(COMPARED_LINES);
        let wanted_lines: Vec<String> = wanted_lines.map(|line| mask.apply(line)).collect();
        let wanted_lines: Vec<Vec<&str>> = wanted_lines.iter().map(|line| split_words(line)).collect();

        let mut before = String::with_capacity(self.before.len());
        let mut after = String::with_capacity(self.after.len());
        for change in &lines {
            let (line, tag) = (change.value(), change.tag());
            let text = line.trim_end_matches(['\n', '\r']);
            let is_line_of_node = tag == ChangeTag::Delete || tag == ChangeTag::Equal && self.shared;
            // In a file with a secret, a line of the node in which the mask finds nothing may have an earlier secret.
            let cover = match self.covers.get(text) {
                _ if self.public_lines.contains(text) => None,
                Some(cover) => Some(cover.as_str()),
                None if is_line_of_node && has_secret && !text.trim().is_empty() && mask.apply(line) == line => {
                    Some(HIDDEN)
                }
                None => None,
            };

            // A removed line shows the words that it has in common with the line that replaces it.
            let is_removed = tag == ChangeTag::Delete;
            let cover = cover.map(|cover| match is_removed && cover == HIDDEN {
                true if !has_secret && is_ordinary_change(text, &wanted_lines) => text.to_owned(),
                true => hide_differing_part(&mask.apply(text), &wanted_lines),
                false => cover.to_owned(),
            });

            let shown = cover.map(|cover| format!("{cover}{}", if line.ends_with('\n') { "\n" } else { "" }));
            let shown = shown.as_deref().unwrap_or(line);
            if tag != ChangeTag::Insert {
                before.push_str(shown);
            }
            if tag != ChangeTag::Delete {
                after.push_str(shown);
            }
        }
        (mask.apply(&before), mask.apply(&after))
    }
}

/// Returns the line of `wanted_lines` that replaces `old`, with the numbers of words that both have at their start and
/// at their end.
fn find_successor<'a>(old: &[&str], wanted_lines: &'a [Vec<&str>]) -> Option<((usize, usize), &'a Vec<&'a str>)> {
    let count_common = |new: &Vec<&str>| {
        let start = old.iter().zip(new).take_while(|(a, b)| a == b).count();
        let ends = old.iter().skip(start).rev().zip(new.iter().skip(start).rev());
        (start, ends.take_while(|(a, b)| a == b).count())
    };

    // The two lines are about the same setting only if they begin with the same word.
    let has_name = |start: usize| old.iter().take(start).any(|word| word.contains(char::is_alphanumeric));
    let common = wanted_lines.iter().map(|new| (count_common(new), new)).filter(|((start, _), _)| has_name(*start));
    common.max_by_key(|((start, end), _)| start + end)
}

/// Hides a removed line, except the words at its start and end that a line of `wanted_lines` shows at the same positions.
fn hide_differing_part(line: &str, wanted_lines: &[Vec<&str>]) -> String {
    let old = split_words(line);
    let Some(((start, end), _)) = find_successor(&old, wanted_lines) else { return HIDDEN.to_owned() };

    let hidden = (start + end < old.len()).then_some(&HIDDEN);
    old.iter().take(start).chain(hidden).chain(old.iter().skip(old.len() - end)).copied().collect()
}

/// True if a removed line differs from a public line of `wanted_lines` only in a value that does not look like a secret.
fn is_ordinary_change(line: &str, wanted_lines: &[Vec<&str>]) -> bool {
    let old = split_words(line);
    let Some(((start, end), new)) = find_successor(&old, wanted_lines) else { return false };

    let is_public_now = !new.iter().any(|word| word.contains('‹'));
    let mut differing = old.iter().take(old.len() - end).skip(start);
    is_public_now && !may_name_a_secret(line) && differing.all(|word| is_ordinary_value(word))
}

/// True for a separator, a short word in lower case, an address, and a small number with its unit.
fn is_ordinary_value(word: &str) -> bool {
    let number = word.trim_end_matches(|c: char| c.is_ascii_alphabetic() || c == '%');
    let has_short_unit = word.len() - number.len() <= 3;
    let is_small = |digits: &str| digits.len() <= 5 && digits.bytes().all(|byte| byte.is_ascii_digit());
    match number {
        "" => word.len() <= 10 && !word.contains(char::is_uppercase),
        // An address such as `10.0.0.0/8` has five numbers.
        _ => word.len() == 1 || (has_short_unit && number.splitn(5, ['.', '/']).all(is_small)),
    }
}

/// The words of a line, and each separator between them.
fn split_words(line: &str) -> Vec<&str> {
    let is_separator = |c: char| c.is_whitespace() || "=:;,\"'".contains(c);
    let pieces = line.split_inclusive(is_separator).flat_map(|piece| {
        let word = piece.trim_end_matches(is_separator);
        [word, piece.strip_prefix(word).unwrap_or_default()]
    });
    pieces.filter(|piece| !piece.is_empty()).collect()
}

impl ResourceDiff {
    /// Returns the output of a program that has read the old file, without the lines that the diff does not show.
    pub fn redact_output(&self, output: &str, mask: &Mask) -> String {
        let mut output = output.to_owned();
        if let Some(text) = &self.text {
            let (shown, _) = text.redacted(mask);
            let shown: BTreeSet<&str> = shown.lines().collect();
            let hidden = text.before.lines().filter(|line| !shown.contains(mask.apply(line).as_str())).map(str::trim);
            // A short line, such as a bracket, is a part of many other texts.
            for line in hidden.filter(|line| line.len() > 3) {
                output = output.replace(line, HIDDEN);
            }
        }
        output
    }

    /// Returns the attributes, and hides each old value that may be an earlier secret: all old values of a diff with a secret,
    /// and any value with the name of a secret, such as `password=…`. The mask handles the secrets of this run.
    pub fn redacted_attributes(&self, mask: &Mask) -> Vec<AttributeDiff> {
        let has_secret = |text: &str| mask.apply(text) != text;
        let wants_secret = |attribute: &AttributeDiff| attribute.after.as_deref().is_some_and(has_secret);
        let diff_has_secret =
            self.attributes.iter().any(wants_secret) || self.text.as_ref().is_some_and(|text| has_secret(&text.after));

        let cover = |value: &str| if has_secret(value) { value } else { HIDDEN }.to_owned();
        let redact = |attribute: &AttributeDiff| {
            let is_public = attribute.name.split(' ').next_back().is_some_and(|name| PUBLIC_ATTRIBUTES.contains(&name));
            // An old value with a secret of this run is left to the mask.
            let may_be_earlier_secret = |before: &str| diff_has_secret && !is_public && !has_secret(before);
            let before = attribute.before.as_deref().map(|before| match may_be_earlier_secret(before) {
                true => HIDDEN.to_owned(),
                false => cover_named_secrets(before, &cover).into_owned(),
            });
            AttributeDiff { before, ..attribute.clone() }
        };
        self.attributes.iter().map(redact).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_of_an_earlier_run_is_not_shown_and_other_lines_are() {
        let mask = Mask::new();
        mask.add("new-secret");
        let text = |before: &str, after: &str| TextDiff {
            before: before.to_owned(),
            after: after.to_owned(),
            ..TextDiff::default()
        };
        let (before, after) = text("a\nkey=old\nb\n", "a\nkey=new-secret\nb\n").redacted(&mask);
        assert_eq!(before, format!("a\nkey={HIDDEN}\nb\n"));
        assert!(after.starts_with("a\nkey=‹secret ") && after.ends_with("\nb\n"));
        let (before, _) = text("a\nkey=new-secret\nb\n", "key=new-secret\n").redacted(&mask);
        assert!(before.starts_with(&format!("{HIDDEN}\nkey=‹secret ")), "{before}");
        let mut ports = text("Port 22\nPort 2222\nnew-secret\n", "Port 2222\nnew-secret\n");
        assert!(ports.redacted(&mask).0.starts_with(&format!("Port {HIDDEN}\n")));
        ports.public_lines.insert("Port 22".to_owned());
        assert!(ports.redacted(&mask).0.starts_with("Port 22\n"));
        assert_eq!(text("a\n", "b\n").redacted(&mask), ("a\n".to_owned(), "b\n".to_owned()));
    }

    #[test]
    fn a_hidden_line_shows_only_the_words_that_its_successor_shows() {
        let hide = |old: &str, new: &str| hide_differing_part(old, &[split_words("other line"), split_words(new)]);
        assert_eq!(
            hide("host app Anna7 10.0.0.0/8 md5", "host app ben 10.0.0.0/8 md5"),
            format!("host app {HIDDEN} 10.0.0.0/8 md5")
        );
        assert_eq!(hide("pass \"hunter2\"", "pass \"hunter3\""), format!("pass \"{HIDDEN}\""));
        assert_eq!(hide("save 1", "save 1 2"), "save 1");
        assert_eq!(hide("  old key", "  new key"), HIDDEN);
        assert_eq!(hide("a a A", "a a"), format!("a a{HIDDEN}"));
    }

    #[test]
    fn an_ordinary_old_value_is_shown_if_the_new_one_is_public() {
        let is_shown = |old: &str, new: &str| is_ordinary_change(old, &[split_words(new)]);
        assert!(is_shown("maxmemory 128mb", "maxmemory 256mb") && is_shown("LOG=info", "LOG=debug"));
        assert!(is_shown("AllowUsers anna deploy", "AllowUsers ben") && is_shown("bind 10.0.0.1", "bind ::"));
        for (old, new) in [
            ("login hunter", "login ‹secret 0123›"),
            ("pin 1234", "pin none"),
            ("requirepass hunter", "requirepass no"),
            ("login hunter2", "login none"),
            ("login 73519046", "login 0"),
            ("login correcthorse", "login none"),
        ] {
            assert!(!is_shown(old, new), "{old}");
        }
    }

    /// The block in the file has an old secret until the next operation; a line of the same file comes first.
    #[test]
    fn in_a_file_of_others_a_line_that_stays_is_not_shown_beside_a_secret() {
        let mask = Mask::new();
        mask.add("new-secret");
        let text = |after: &str| TextDiff {
            before: "old\n".to_owned(),
            after: after.to_owned(),
            shared: true,
            ..TextDiff::default()
        };
        let (before, after) = text("old\nkey=new-secret\n").redacted(&mask);
        assert_eq!(before, format!("{HIDDEN}\n"));
        assert!(after.starts_with(&format!("{HIDDEN}\nkey=‹secret ")), "{after}");
        assert_eq!(text("old\nno\n").redacted(&mask), ("old\n".to_owned(), "old\nno\n".to_owned()));
    }

    #[test]
    fn what_a_secret_replaces_or_stands_beside_is_not_shown() {
        let mask = Mask::new();
        mask.add("new-secret");
        let show = |attributes: &[(&str, &str, &str)]| -> Vec<String> {
            let mut diff = ResourceDiff::default();
            for (name, before, after) in attributes {
                diff.add(name, Some(before), Some(after));
            }
            diff.redacted_attributes(&mask).into_iter().filter_map(|attribute| attribute.before).collect()
        };
        let fstab = "//nas/x /x cifs pass-by=old 0 0";
        assert_eq!(show(&[("/etc/fstab", fstab, "//nas/x /x cifs password=new-secret 0 0")]), [HIDDEN]);
        assert_eq!(
            show(&[("mode", "0600", "0644"), ("a", "old", "b"), ("c", "x", "new-secret")]),
            ["0600", HIDDEN, HIDDEN]
        );
        assert_eq!(show(&[("/etc/fstab", fstab, "")]), [fstab]);
        let named = show(&[("/etc/fstab", "//nas/x /x cifs username=a,password=old 0 0", "")]);
        assert_eq!(named, [format!("//nas/x /x cifs username=a,password={HIDDEN}")]);
    }
}

//! Reads keys and recipients from the settings.

use crate::project::Settings;
use std::path::Path;
use suil_base::core::source_text::strip_byte_order_mark;
use suil_base::core::{FileId, Mask, Place, Problem, Problems};
use suil_base::data::{
    YamlValue,
    secret::{Recipients, SecretKeys, Vault},
};
use suil_hosts::catalogue::Workspace;
use zeroize::Zeroizing;

impl Settings {
    /// The identities of `SUIL_AGE_KEY`, then those of `SUIL_AGE_KEY_FILE`; `None` if neither is set.
    ///
    /// # Errors
    /// The file cannot be read, or a value is not an identity.
    pub fn keys(&self) -> Result<Option<SecretKeys>, Problem> {
        self.read_keys(&Mask::new())
    }

    /// The same. The identities are added to `mask`.
    fn read_keys(&self, mask: &Mask) -> Result<Option<SecretKeys>, Problem> {
        let parse = |text: &str, origin: &str| {
            text.lines().map(str::trim).filter(|line| !line.starts_with('#')).for_each(|line| mask.add_identity(line));
            SecretKeys::parse(text, origin)
        };
        let direct = self.age_key.as_ref().map(|text| parse(text, "SUIL_AGE_KEY")).transpose()?;
        let file = self.age_key_file.as_deref();
        let file = file.map(|path| parse(&read_key_file(path)?, &path.to_string_lossy())).transpose()?;
        Ok(match (direct, file) {
            (Some(direct), Some(file)) => Some(direct.join(file)),
            (direct, file) => direct.or(file),
        })
    }

    /// The vault of a run. The identities and all decrypted secrets are added to `mask`.
    ///
    /// # Errors
    /// As [`Settings::keys`].
    pub fn vault(&self, mask: &Mask) -> Result<Vault, Problems> {
        Ok(Vault::new(self.read_keys(mask)?, mask.clone()))
    }

    /// The recipients for encryption: `recipients` of `data/common.yaml`, or else `SUIL_AGE_RECIPIENT`.
    ///
    /// # Errors
    /// Neither is set, or a value is not a recipient.
    pub fn recipients(&self, workspace: Option<&Workspace>) -> Result<Recipients, Problem> {
        if let Some(value) = workspace.and_then(Workspace::recipients) {
            return read_recipients(value);
        }
        match &self.age_recipient {
            Some(text) => Recipients::parse(text, "SUIL_AGE_RECIPIENT"),
            None => Err(Problem::new("no recipient is set to encrypt for")
                .help("`suil keygen` makes a key and lists it in data/common.yaml; or set SUIL_AGE_RECIPIENT")),
        }
    }

    /// The public keys for which the workspace encrypts so far. Before `suil keygen` there are none.
    ///
    /// # Errors
    /// A value is not a recipient.
    pub fn list_recipients(&self, workspace: &Workspace) -> Result<Vec<String>, Problem> {
        let has_none = match workspace.recipients() {
            Some(value) => value.list().is_some_and(|items| items.is_empty()),
            None => self.age_recipient.is_none(),
        };
        if has_none { Ok(Vec::new()) } else { Ok(self.recipients(Some(workspace))?.names()) }
    }
}

/// The recipients in `data/common.yaml`: one or a list, each a key, or a key with the name of its owner.
fn read_recipients(value: &YamlValue) -> Result<Recipients, Problem> {
    const ORIGIN: &str = "data/common.yaml";
    let one = std::slice::from_ref(value);
    let items = value.list().unwrap_or(one);
    let mut recipients = Recipients::default();
    for item in items {
        let (word, name) = read_recipient(item)?;
        if word.starts_with("AGE-SECRET-KEY-") {
            // The line contains a private key, so the message has only its place.
            let place = Place { file: FileId::new(ORIGIN, ""), ..item.place };
            return Err(Problem::new("a recipient is a private key")
                .at(place)
                .expected("expected the public key, `age1…`")
                .help("remove it from the file, and create a new key: this one is no longer secret"));
        }
        let before = recipients.len();
        recipients.add(word, name, ORIGIN).map_err(|problem| problem.at(item.place))?;
        if name.is_some() && recipients.len() == before {
            let problem = Problem::new("a recipient is listed twice").at(item.place);
            return Err(problem.expected("expected each key once").help("remove one of them"));
        }
        Recipients::parse(word, ORIGIN).map_err(|problem| problem.at(item.place))?;
    }
    recipients.require_any(ORIGIN).map_err(|problem| problem.at(value.place))
}

/// The key and the name in an item.
fn read_recipient(item: &YamlValue) -> Result<(&str, Option<&str>), Problem> {
    let wrong = |what: String, place| {
        Problem::new(what).at(place).expected("expected a public key, `age1…`, or `{name: …, key: age1…}`")
    };
    let Some(map) = item.map() else {
        let word = item.as_str();
        return word
            .map(|word| (word, None))
            .ok_or_else(|| wrong(format!("a recipient is {}", item.type_name()), item.place));
    };
    if let Some((key, slot)) = map.iter().find(|(key, _)| !["name", "key"].contains(&&***key)) {
        return Err(wrong(format!("a recipient has an unknown key `{key}`"), slot.key));
    }
    let text = |key: &str| match map.get(key) {
        Some(slot) => slot.value.as_str().map(Some).ok_or_else(|| {
            wrong(format!("the `{key}` of a recipient is {}", slot.value.type_name()), slot.value.place)
        }),
        None => Ok(None),
    };
    let key = text("key")?.ok_or_else(|| wrong("a recipient has no `key`".to_owned(), item.place))?;
    if key.contains([',', ' ']) {
        return Err(wrong("the `key` of a recipient contains several keys".to_owned(), item.place));
    }
    Ok((key, text("name")?))
}

fn read_key_file(path: &Path) -> Result<Zeroizing<String>, Problem> {
    let text = std::fs::read_to_string(path).map(Zeroizing::new);
    let text = text.map_err(|e| Problem::io("read", path, &e).note("SUIL_AGE_KEY_FILE names this file"))?;
    Ok(Zeroizing::new(strip_byte_order_mark(&text).to_owned()))
}

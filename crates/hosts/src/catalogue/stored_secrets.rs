//! Finds the places of `!SECRET_FROM`, and keeps installed modules from using it: a personal store has more than the secrets of servers.

use super::workspace::Workspace;
use super::{Catalogue, NodeEntry};
use crate::library::{ModuleDir, ModuleOrigin};
use std::collections::BTreeSet;
use suil_base::core::{Place, Problem, Problems, Result, file};
use suil_base::data::yaml::load_any_value;
use suil_base::data::yaml_value::StoredSecret;
use suil_base::data::{TaggedContent, TaggedValue, Vault, YamlKind, YamlValue};

/// One `!SECRET_FROM` in a data file.
pub struct StoredSecretUse {
    /// The path of its value in the data, such as `app.password`.
    pub key: String,
    pub place: Place,
    pub secret: StoredSecret,
}

impl Workspace {
    /// The stored secrets in the data of the workspace and of the installed modules. Files that are no valid YAML are left out.
    pub fn list_stored_secrets(&self) -> Result<Vec<StoredSecretUse>> {
        let mut files = Vec::new();
        for source in self.sources()? {
            files.extend(file::read(&source.path).ok().map(|bytes| (source.shown, bytes)));
        }
        for module in self.library().iter().filter(|module| matches!(module.origin, ModuleOrigin::Remote { .. })) {
            for path in module.walk("data")?.iter().filter(|path| path.ends_with(".yaml")) {
                files.extend(module.read(path)?.map(|bytes| (module.display_path(path), bytes.to_vec())));
            }
        }

        let mut uses = Vec::new();
        for root in files.iter().filter_map(|(path, bytes)| load_any_value(path, bytes).ok()?) {
            find_in_file(&root, "", &mut uses);
        }
        Ok(uses)
    }

    /// Checks the merged data of a node, so that a value which the workspace overrides is no problem.
    pub(super) fn check_module_secrets(&self, data: &YamlValue) -> Result<()> {
        let mut uses = Vec::new();
        if !self.secret_stores().is_empty() {
            find_in_value(data, "", &mut uses);
        }

        let explain = |StoredSecretUse { key, place, secret }: &StoredSecretUse| {
            let module = &self.find_installed_module(*place)?.name;
            let what = format!(
                "the installed module `{module}` reads `{}` from your secret store `{}`",
                secret.key, secret.store
            );
            Some(
                Problem::new(what)
                    .at(*place)
                    .help(format!("if it may have this secret, set `{key}` to it in your own data")),
            )
        };
        let problems: Problems = uses.iter().filter_map(explain).collect();
        if problems.is_empty() { Ok(()) } else { Err(problems) }
    }

    fn find_installed_module(&self, place: Place) -> Option<&ModuleDir> {
        let path = place.path();
        let is_installed =
            |module: &&ModuleDir| matches!(module.origin, ModuleOrigin::Remote { installed: Some(_), .. });
        self.library().iter().filter(is_installed).find(|module| path.starts_with(module.display_path("data")))
    }
}

impl Catalogue {
    /// Asks the stores for the secrets below the top-level keys that `is_needed` accepts.
    pub fn fetch_stored_secrets(&self, vault: &Vault, is_needed: impl Fn(&NodeEntry, &str) -> bool) {
        let mut secrets = BTreeSet::new();
        for entry in self.entries.iter().filter(|entry| entry.has_secrets()) {
            let mut uses = Vec::new();
            for (_, slot) in entry.without_found_texts().data().iter().filter(|(key, _)| is_needed(entry, key)) {
                find_in_value(&slot.value, "", &mut uses);
            }
            secrets.extend(uses.into_iter().map(|found| found.secret));
        }
        vault.fetch_ahead(&secrets);
    }
}

fn join_key(parent: &str, name: &str) -> String {
    if parent.is_empty() { name.to_owned() } else { format!("{parent}.{name}") }
}

fn find_in_file(value: &TaggedValue, key: &str, uses: &mut Vec<StoredSecretUse>) {
    match &value.content {
        TaggedContent::Plain(plain) => find_in_value(plain, key, uses),
        TaggedContent::List(items) => {
            items.iter().enumerate().for_each(|(index, item)| find_in_file(item, &format!("{key}[{index}]"), uses));
        }
        TaggedContent::Map(map) => {
            map.iter().for_each(|(name, entry)| find_in_file(&entry.value, &join_key(key, name), uses))
        }
        TaggedContent::Nothing => {}
    }
}

fn find_in_value(value: &YamlValue, key: &str, uses: &mut Vec<StoredSecretUse>) {
    match &value.kind {
        YamlKind::Secret(cipher) => {
            uses.extend(cipher.list_stored().filter(|secret| !secret.is_output()).map(|secret| StoredSecretUse {
                key: key.to_owned(),
                place: value.place,
                secret: secret.clone(),
            }))
        }
        YamlKind::List(items) => {
            items.iter().enumerate().for_each(|(index, item)| find_in_value(item, &format!("{key}[{index}]"), uses));
        }
        YamlKind::Map(map) => {
            map.iter().for_each(|(name, entry)| find_in_value(&entry.value, &join_key(key, name), uses))
        }
        YamlKind::Lookup(marker) => marker.list_merged_parts().iter().for_each(|part| find_in_value(part, key, uses)),
        YamlKind::Scalar(_) => {}
    }
}

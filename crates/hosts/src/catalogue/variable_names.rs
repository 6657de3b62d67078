//! Tells an imported variable that a node lacks from a misspelt one. The module `vars` of an import has no schema that could.

use super::workspace::Workspace;
use crate::library::VARS_KEY;
use std::collections::BTreeSet;
use std::sync::Arc;
use suil_base::core::Place;
use suil_base::data::load_data_file;

impl Workspace {
    pub(super) fn has_variable_schema(&self) -> bool {
        self.library().get(VARS_KEY).is_some_and(|module| module.has("code/config.star"))
    }

    /// True if it is no error that a node lacks the variable which the tag at `place` reads: another layer sets it, or a module
    /// only offers it to override a default.
    pub(super) fn may_lack_variable(&self, name: &str, place: Place) -> bool {
        if self.library().get(VARS_KEY).is_none() || self.has_variable_schema() {
            return false;
        }

        let is_module_data = !place.path().starts_with(self.tree().display_path("data"));
        is_module_data || self.variable_names.get_or_init(|| self.list_variable_names()).contains(name)
    }

    /// A broken file is reported for the nodes that read it.
    fn list_variable_names(&self) -> BTreeSet<Arc<str>> {
        let mut names = BTreeSet::new();
        for path in self.data_files().unwrap_or_default() {
            let shown = self.tree().display_path(&format!("data/{path}"));
            let file = self.data_file(&path).and_then(|bytes| load_data_file(&shown, &bytes).ok()?);
            let variables = file.and_then(|file| file.get(VARS_KEY));
            names.extend(variables.into_iter().flat_map(|section| section.value.members().into_keys()));
        }
        names
    }
}

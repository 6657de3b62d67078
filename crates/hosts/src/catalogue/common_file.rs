//! `data/common.yaml`: the hierarchy, the connection defaults, the recipients and stores of secrets, how long runs are kept.

use super::batch_hooks::{self, BatchHooks};
use super::batch_sizes::{self, NodeCount};
use super::data_slips::{DataSlip, SlipScope};
use super::deployment::is_connection_setting;
use super::environments::Environments;
use super::hierarchy::Hierarchy;
use super::run_retention::RunRetention;
use super::secret_stores::SecretStores;
use super::yaml_layer::{YamlLayer, is_absent};
use crate::edition_line;
use crate::library::{ModuleLibrary, VARS_KEY};
use std::sync::Arc;
use suil_base::core::{
    FileId, Place, Problem, Result,
    file_tree::{FileTree, LINKED_FOLDERS},
    nearest::find_nearest,
};
use suil_base::data::yaml_value::ResolvedScalar;
use suil_base::data::{TaggedValue, YamlValue, load_data_file};

/// The file that makes a folder a workspace.
pub const COMMON: &str = "data/common.yaml";

const DEPLOYMENT: &str = "deployment";
const HIERARCHY: &str = "hierarchy";
const RUNS: &str = "runs";
pub const PRUNE: &str = "prune";
pub const RECIPIENTS: &str = "recipients";
pub const PROTECT_DRAFTS: &str = "protect_drafts";
pub const SYNC_LOGINS: &str = "sync_logins";

/// The content of `data/common.yaml`.
pub struct CommonFile {
    file: TaggedValue,
}

impl CommonFile {
    pub fn read(tree: &dyn FileTree) -> Result<CommonFile> {
        let shown = tree.display_path(COMMON);
        let bytes = tree.read(COMMON).map_err(|error| match is_absent(&error) {
            true => Problem::new(format!("`{}` does not exist", shown.display()))
                .help("change to a workspace folder, name one with `--workspace DIR`, or create one with `suil init`"),
            false => Problem::io("read", &shown, &error),
        })?;
        match load_data_file(&shown, &bytes)? {
            Some(file) if file.is_map() => Ok(CommonFile { file }),
            Some(file) => Err(Problem::new(format!("`{COMMON}` is not a mapping"))
                .at(file.place)
                .expected("expected settings such as `deployment` and `hierarchy`")
                .into()),
            None => Ok(CommonFile { file: TaggedValue::map(Default::default(), Place::start(FileId::new(shown, ""))) }),
        }
    }

    pub fn value(&self, key: &str) -> Option<YamlValue> {
        self.file.get(key)?.value.resolve_tags().ok().flatten()
    }

    pub fn check_edition_line(&self) -> Result<()> {
        self.resolve(edition_line::KEY)?.as_ref().map(edition_line::check_value).transpose()?;
        Ok(())
    }

    fn resolve(&self, key: &str) -> Result<Option<YamlValue>> {
        Ok(self.file.get(key).map(|member| member.value.resolve_tags()).transpose()?.flatten())
    }

    /// The value of a setting such as `prune`; `None` if the file does not have it.
    pub fn read_switch(&self, key: &str) -> Result<Option<bool>> {
        let Some(value) = self.resolve(key)? else { return Ok(None) };

        match value.scalar().map(|scalar| scalar.resolved) {
            Some(ResolvedScalar::Bool(is_on)) => Ok(Some(is_on)),
            _ => Err(Problem::new(format!("`{key}` is {}", value.type_name()))
                .at(value.place)
                .expected("expected `yes` or `no`")
                .into()),
        }
    }

    /// The value of `runs`, or the default.
    pub fn run_retention(&self) -> Result<RunRetention> {
        self.resolve(RUNS)?.map_or(Ok(RunRetention::default()), |value| RunRetention::read(&value))
    }

    pub fn secret_stores(&self) -> Result<SecretStores> {
        let written = self.resolve(SecretStores::KEY)?;
        Ok(written.as_ref().map(SecretStores::read).transpose()?.unwrap_or_default())
    }

    pub fn environments(&self) -> Result<Option<Environments>> {
        let written = self.resolve(Environments::KEY)?;
        written.as_ref().map(Environments::read).transpose()
    }

    pub fn hierarchy(&self) -> Result<Hierarchy> {
        if let Some(value) = self.resolve(HIERARCHY)? {
            return Hierarchy::read(&value);
        }

        // With the default in place of a misspelt hierarchy, the nodes would lose the data of its other layers.
        let is_misspelt = |key: &str| key != HIERARCHY && find_nearest(&key.to_lowercase(), [HIERARCHY]).is_some();
        if let Some((key, member)) = self.file.members().into_iter().find(|(key, _)| is_misspelt(key)) {
            let problem = Problem::new(format!("unknown key `{key}` in `{COMMON}`")).at(member.key);
            return Err(problem.help(format!("did you mean `{HIERARCHY}`?")).into());
        }
        Hierarchy::build_default(self.file.place)
    }

    /// Checks `linked_folders`, which is used when a symlink leads out of the workspace.
    pub fn check_linked_folders(&self) -> Result<()> {
        let Some(value) = self.resolve(LINKED_FOLDERS)? else {
            return Ok(());
        };
        let wrong = match value.list() {
            Some(items) => items.iter().find(|item| item.as_str().is_none()),
            None => Some(&value),
        };
        match wrong {
            Some(wrong) => {
                Err(Problem::new(format!("`{LINKED_FOLDERS}` in `{COMMON}` contains {}", wrong.type_name()))
                    .at(wrong.place)
                    .expected("expected a list of folders, such as `[../shared]`")
                    .into())
            }
            None => Ok(()),
        }
    }

    /// The hooks of all roles that have none of their own.
    pub fn hooks(&self) -> Result<BatchHooks> {
        BatchHooks::read(&self.file, BatchHooks::default())
    }

    /// The sizes of the batches of all roles that have none of their own.
    pub fn batch_sizes(&self) -> Result<Option<Vec<NodeCount>>> {
        batch_sizes::read_batch_sizes(&self.file)
    }

    pub fn deployment(&self) -> Option<Arc<YamlLayer>> {
        self.file.get(DEPLOYMENT)?;
        let data = self.file.filtered(|key| key == DEPLOYMENT);
        Some(Arc::new(YamlLayer {
            id: u32::MAX,
            shown: COMMON.to_owned(),
            whole: self.file.clone(),
            data,
            problems: Vec::new(),
        }))
    }

    /// Finds the keys that nothing reads.
    pub fn find_slips(&self, library: &ModuleLibrary) -> Vec<DataSlip> {
        // A command reads only the settings that it needs, so a `KeyReader` would not know all keys.
        const KNOWN: [&str; 13] = [
            DEPLOYMENT,
            Environments::KEY,
            HIERARCHY,
            PRUNE,
            RECIPIENTS,
            RUNS,
            batch_sizes::KEY,
            batch_hooks::KEYS[0],
            batch_hooks::KEYS[1],
            LINKED_FOLDERS,
            SecretStores::KEY,
            PROTECT_DRAFTS,
            SYNC_LOGINS,
        ];
        let mut slips = Vec::new();
        for (key, member) in self.file.members() {
            if KNOWN.contains(&&*key) || &*key == edition_line::KEY {
                continue;
            }

            let problem = Problem::new(format!("the key `{key}` in `{COMMON}` is not applied to any node"))
                .at(member.key)
                .expected(format!("expected one of `{}`", KNOWN.join("`, `")));
            let is_data = [VARS_KEY, "modules"].contains(&&*key) || library.get(&key).is_some();
            let move_it = "to set it for every node, use a layer of the `hierarchy`, such as `all.yaml`";

            match find_nearest(&key.to_lowercase(), KNOWN) {
                _ if is_data => slips.push(DataSlip::certain(problem.help(move_it), SlipScope::AllNodes)),
                Some(near) if strsim::osa_distance(&key.to_lowercase(), near) <= 2 => {
                    slips.push(DataSlip::certain(problem.help(format!("did you mean `{near}`?")), SlipScope::AllNodes));
                }
                _ if has_anchor(member.key) => {}
                _ if is_connection_setting(&key) => {
                    slips.push(DataSlip::certain(problem.help("put it under `deployment`"), SlipScope::AllNodes));
                }
                near => {
                    let help = near.map_or("delete it".to_owned(), |near| format!("did you mean `{near}`?"));
                    slips.push(DataSlip::unsure(problem.help(help), SlipScope::AllNodes));
                }
            }
        }
        slips
    }
}

/// True if the value of the top-level key at this place defines an anchor for other keys.
fn has_anchor(key: Place) -> bool {
    let text = key.file.text();
    let mut lines = text.lines().skip(key.line.saturating_sub(1) as usize);
    let first = lines.next();
    let below = lines.take_while(|line| line.is_empty() || line.starts_with([' ', '-', '#']));

    let is_anchor = |word: &str| word.strip_prefix('&').is_some_and(|name| name.starts_with(char::is_alphanumeric));
    first.into_iter().chain(below).any(|line| line.split([' ', '[', '{']).any(is_anchor))
}

#[cfg(test)]
mod tests {
    use super::*;
    use suil_base::core::file_tree::{EmptyTree, OverlayTree};

    fn read_hierarchy(text: &str) -> Result<Hierarchy> {
        let tree = OverlayTree { below: Arc::new(EmptyTree), files: [(COMMON.to_owned(), text.into())].into() };
        CommonFile::read(&tree)?.hierarchy()
    }

    #[test]
    fn the_hierarchy_has_a_default() {
        let hierarchy = read_hierarchy("prune: yes\n").expect("a hierarchy");
        assert_eq!([&*hierarchy.role().text, &hierarchy.node().text], ["roles/{role}.yaml", "nodes/{node}.yaml"]);
        assert_eq!(hierarchy.patterns.len(), 4);
    }

    #[test]
    fn a_misspelt_hierarchy_does_not_become_the_default() {
        for key in ["hierachy", "Hierarchy", "heirarchy", "hierarchies"] {
            let problems = read_hierarchy(&format!("{key}: [all.yaml]\n")).expect_err(key);
            assert_eq!(problems[0].help.as_deref(), Some("did you mean `hierarchy`?"));
        }
    }
}

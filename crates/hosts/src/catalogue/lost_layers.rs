//! Finds a layer that a node has read at its last apply, and that no node reads now, although the file is still there. A deleted file
//! is a decision. A file that was only renamed, or that the hierarchy has lost, may be a slip of any kind.

use super::data_slips::list_layer_paths;
use super::group_layers::list_read_paths;
use super::layer_pattern::{LayerPattern, PatternVariable};
use super::name_glob::NameGlob;
use super::{NodeEntry, Workspace};
use std::collections::BTreeMap;
use suil_base::core::source_text::decode_lossily;
use suil_base::core::{Problem, digest, file, source_text::normalize_source_text};

/// The digest of each layer, by its path below `data/`.
pub type LayerDigests = BTreeMap<String, String>;

impl Workspace {
    /// `suil init` writes it, because new workspaces often have the same node names, and no git history yet.
    pub const MARK_FILE: &str = ".workspace-id";

    /// A layer may have a password in clear, which a node must not be able to guess from the digest. So the digest has a key that
    /// only clones know, or else it covers no values.
    fn digest_layer(&self, text: &str) -> String {
        let text = normalize_source_text(text);
        let digest = match file::read_text(&self.root().join(Workspace::MARK_FILE)) {
            Ok(mark) => digest::hmac_sha256(mark.trim().as_bytes(), text.as_bytes()),
            Err(_) => digest::sha256(String::from_iter(text.lines().filter_map(find_key)).as_bytes()),
        };
        digest.chars().take(8).collect()
    }

    /// The layers of a node that it can lose without an error. The layer of a module is left out, since it goes with the module.
    pub fn digest_optional_layers(&self, entry: &NodeEntry) -> LayerDigests {
        let hierarchy = self.hierarchy();
        let is_optional = |pattern: &&LayerPattern| {
            !pattern.uses(PatternVariable::Module)
                && ![&hierarchy.node().text, &hierarchy.role().text].contains(&&pattern.text)
        };

        let mut digests = LayerDigests::new();
        for layer in self.list_layers(entry) {
            let Some(path) = layer.shown.strip_prefix("data/") else { continue };
            if hierarchy.patterns.iter().filter(is_optional).any(|pattern| pattern.matches(path)) {
                digests.insert(path.to_owned(), self.digest_layer(&layer.whole.place.file.text()));
            }
        }
        digests
    }

    /// Returns a problem for each lost layer. `before` are the layers of the node's last apply.
    pub fn find_lost_layers(&self, entry: &NodeEntry, before: &LayerDigests) -> Vec<Problem> {
        let now = self.digest_optional_layers(entry);
        let is_gone =
            |(path, digest): &(&String, &String)| !now.contains_key(*path) && now.values().all(|own| own != *digest);

        let mut problems = Vec::new();
        for (old_path, digest) in before.iter().filter(is_gone) {
            let paths = if self.has_file(old_path) { vec![old_path.clone()] } else { self.find_content(digest) };
            let Some(path) = paths.into_iter().find(|path| !self.is_in_use(path, path != old_path)) else { continue };

            // The node has moved to another group, which has a file. An empty one is enough.
            let mut new_paths =
                list_layer_paths(self, entry).into_iter().filter(|own| !before.contains_key(own) && self.has_file(own));
            let is_of_same_pattern =
                |own: &String| self.hierarchy().patterns.iter().any(|one| one.matches(&path) && one.matches(own));
            if new_paths.any(|own| is_of_same_pattern(&own)) {
                continue;
            }

            let what = match path == *old_path {
                true => format!("it has read `data/{path}` so far, but now no node does"),
                false => format!("its layer `data/{old_path}` is now `data/{path}`, which it does not read"),
            };
            let help = "correct the file's path, the node's groups or the `hierarchy`. If you mean the change, delete the file, or create one for the new group";
            problems.push(
                Problem::new(what)
                    .at(entry.place)
                    .note("until this is settled, suil prunes nothing on the node")
                    .help(help),
            );
        }
        problems
    }

    fn find_content(&self, digest: &str) -> Vec<String> {
        let has_content = |path: &String| {
            self.data_file(path).is_some_and(|bytes| self.digest_layer(&decode_lossily(&bytes)) == digest)
        };
        let is_backup = |path: &String| ["~", ".bak", ".orig"].iter().any(|ending| path.ends_with(ending));
        self.all_data_files().into_iter().flatten().filter(|path| !is_backup(path)).filter(has_content).collect()
    }

    /// The systems of other nodes are not known, so an OS layer counts as used unless it was renamed.
    fn is_in_use(&self, path: &str, was_renamed: bool) -> bool {
        let nodes = Vec::from_iter(self.node_names().filter_map(|node| self.node_file(node).ok()));
        let is_read = |pattern: &LayerPattern| {
            let is_of_system = pattern.uses(PatternVariable::Family) || pattern.uses(PatternVariable::Release);
            !(is_of_system && was_renamed)
                && list_read_paths(pattern, &nodes).iter().any(|glob| NameGlob::new(glob).matches(path))
        };
        self.hierarchy().patterns.iter().filter(|pattern| pattern.matches(path)).any(is_read)
    }
}

/// The text of a line up to its value, if it has a key.
fn find_key(line: &str) -> Option<&str> {
    line.split_once(": ").map(|(key, _)| key).or(line.strip_suffix(':'))
}

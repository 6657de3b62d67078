//! Finds the layer that a file in `data/` was meant to be.

use super::layer_keys::YamlLayerKind;
use super::layer_pattern::{LayerPattern, PatternVariable};
use super::unread_files::SYSTEM_FAMILIES;
use super::workspace::Workspace;
use suil_base::core::nearest::{is_misspelling, is_similar};

impl Workspace {
    /// Returns `None` if a node may read the file, or if it resembles no layer.
    pub(super) fn correct_layer_path(&self, path: &str) -> Option<String> {
        let patterns = &self.hierarchy().patterns;
        let matching = Vec::from_iter(patterns.iter().filter(|pattern| pattern.matches(path)));
        if !matching.is_empty() {
            let corrections: Option<Vec<String>> = matching.iter().map(|one| self.correct_name(one, path)).collect();
            return corrections?.into_iter().next();
        }

        let (pattern, right) = patterns.iter().find_map(|one| Some((one, correct_fixed_text(one, path)?)))?;
        if path.to_lowercase().ends_with(".yml") || path.eq_ignore_ascii_case(&right) {
            return Some(right);
        }

        // An editor's backup lies beside the layer, and a folder such as `notes/` has other content.
        let is_backup = self.has_file(&right) && !path.ends_with(".yaml");
        (!is_backup && self.has_layer_content(path, pattern)).then_some(right)
    }

    /// Corrects the name of a module, a role, a node or a family that does not exist.
    fn correct_name(&self, pattern: &LayerPattern, path: &str) -> Option<String> {
        let hierarchy = self.hierarchy();
        if [hierarchy.node(), hierarchy.role()].iter().any(|defining| defining.text == pattern.text) {
            return None;
        }

        pattern.find_variables(path).into_iter().find_map(|(variable, range)| {
            let name = path.get(range.clone())?;
            let known: Vec<&str> = match variable {
                PatternVariable::Module if self.library().absent(name).is_some() => return None,
                PatternVariable::Module => self.graph().names().collect(),
                PatternVariable::Role => self.role_names().ok()?.collect(),
                PatternVariable::Node if self.has_node(name) => return None,
                PatternVariable::Node => self.node_names().collect(),
                PatternVariable::Family => SYSTEM_FAMILIES.to_vec(),
                PatternVariable::Release => return None,
            };
            if known.contains(&name) {
                return None;
            }

            // Nothing can give a module's name another meaning, so a short one counts as well.
            let is_meant = if variable == PatternVariable::Module { is_similar } else { is_misspelling };
            let meant = known.into_iter().find(|known| is_meant(name, known))?;
            Some([path.get(..range.start)?, meant, path.get(range.end..)?].concat())
        })
    }

    fn has_layer_content(&self, path: &str, pattern: &LayerPattern) -> bool {
        let kind = match () {
            () if pattern.text == self.hierarchy().node().text => YamlLayerKind::Node,
            () if pattern.text == self.hierarchy().role().text => YamlLayerKind::Role,
            () if pattern.is_for_all_nodes() => YamlLayerKind::AllNodes,
            () => YamlLayerKind::Other,
        };
        matches!(self.layer(path, kind), Ok(Some(layer)) if layer.problems.is_empty())
    }
}

/// Corrects the folders and the ending that the pattern spells out.
fn correct_fixed_text(pattern: &LayerPattern, path: &str) -> Option<String> {
    if pattern.text.split('/').count() != path.split('/').count() {
        return None;
    }

    let mut parts = Vec::new();
    for (wanted, part) in pattern.text.split('/').zip(path.split('/')) {
        parts.push(match wanted.rsplit_once('}') {
            Some((_, ending)) if part.ends_with(ending) => part.to_owned(),
            Some((_, ending)) => correct_ending(part, ending)?,
            None if part == wanted || is_similar(part, wanted) && !part.contains(char::is_numeric) => wanted.to_owned(),
            None => return None,
        });
    }
    Some(parts.join("/")).filter(|right| pattern.matches(right))
}

fn correct_ending(name: &str, ending: &str) -> Option<String> {
    let at_dot = name.rfind('.').filter(|dot| *dot > 0);
    let starts = at_dot.into_iter().chain(name.len().checked_sub(ending.len() - 1));

    let mut splits = starts.filter_map(|start| name.split_at_checked(start));
    splits.find(|(stem, own)| !stem.is_empty() && is_similar(own, ending)).map(|(stem, _)| format!("{stem}{ending}"))
}

//! The sizes of batches: `batch` in role files and in `data/common.yaml`.

use super::workspace::Workspace;
use suil_base::core::{Problem, Result};
use suil_base::data::{ResolvedScalar, TaggedValue, YamlValue};

pub const KEY: &str = "batch";

/// A number of nodes, or a percentage.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum NodeCount {
    Nodes(usize),
    Percent(usize),
}

impl std::fmt::Display for NodeCount {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            NodeCount::Nodes(count) => write!(f, "{count}"),
            NodeCount::Percent(share) => write!(f, "{share}%"),
        }
    }
}

impl NodeCount {
    /// Reads `3` or `25%`.
    pub fn parse(text: &str) -> Option<NodeCount> {
        let number = |digits: &str| digits.bytes().all(|b| b.is_ascii_digit()).then(|| digits.parse().ok()).flatten();
        match text.strip_suffix('%') {
            Some(digits) => number(digits).filter(|percent| *percent <= 100).map(NodeCount::Percent),
            None => number(text).map(NodeCount::Nodes),
        }
    }

    /// How many of `total` nodes are in a batch: at least one; percentages are rounded up.
    pub fn batch_size(self, total: usize) -> usize {
        match self {
            NodeCount::Nodes(n) => n.max(1),
            NodeCount::Percent(percent) => total.saturating_mul(percent).div_ceil(100).max(1),
        }
    }

    /// How many of `total` nodes may be unreachable. Never all of them, since such a run has done nothing.
    pub fn allowed_unreachable(self, total: usize) -> usize {
        self.allowed_failures(total).min(total.saturating_sub(1))
    }

    /// How many of `total` nodes may fail; percentages are rounded down.
    pub fn allowed_failures(self, total: usize) -> usize {
        match self {
            NodeCount::Nodes(n) => n,
            NodeCount::Percent(percent) => total.saturating_mul(percent) / 100,
        }
    }
}

impl Workspace {
    /// The sizes of the batches of a role, or of the nodes without one. Without sizes, they change together. `None` if the
    /// data does not say.
    pub fn batch_sizes(&self, role: Option<&str>) -> Result<Option<Vec<NodeCount>>> {
        let own_sizes = role.map(|role| self.read_own_batch_sizes(role)).transpose()?.flatten();
        Ok(own_sizes.or_else(|| self.common_batch_sizes.clone()))
    }

    /// The roles whose sizes do not apply to the nodes of `role`, because `role` includes them and has sizes of its own.
    pub fn list_overridden_batch_roles(&self, role: &str) -> Vec<String> {
        let has_own_sizes = self.read_own_batch_sizes(role).is_ok_and(|sizes| sizes.is_some());
        if has_own_sizes { self.list_included_roles(role) } else { Vec::new() }
    }

    fn read_own_batch_sizes(&self, role: &str) -> Result<Option<Vec<NodeCount>>> {
        // If the workspace has a module of this name, the key is that module's data.
        match self.role_layer_of(role)?.filter(|layer| layer.data.get(KEY).is_none()) {
            Some(layer) => read_batch_sizes(&layer.whole),
            None => Ok(None),
        }
    }
}

/// Returns `None` if the file does not have the key.
pub(super) fn read_batch_sizes(file: &TaggedValue) -> Result<Option<Vec<NodeCount>>> {
    let Some(value) = file.get(KEY).map(|member| member.value.resolve_tags()).transpose()?.flatten() else {
        return Ok(None);
    };
    if value.scalar().is_some_and(|scalar| scalar.resolved == ResolvedScalar::Bool(false)) {
        return Ok(Some(Vec::new()));
    }

    let mut sizes = Vec::new();
    for item in value.list().unwrap_or(std::slice::from_ref(&value)) {
        sizes.extend(parse_sizes(item).ok_or_else(|| {
            Problem::new(format!("`{KEY}` has an invalid size"))
                .at(item.place)
                .expected("expected a number of nodes, a share such as `25%`, or a list such as `[1, 100%]`")
        })?);
    }
    Ok(Some(sizes))
}

/// A text may have several sizes, as `--batch` does.
fn parse_sizes(value: &YamlValue) -> Option<Vec<NodeCount>> {
    let is_valid = |size: &NodeCount| !matches!(size, NodeCount::Nodes(0) | NodeCount::Percent(0));
    value.scalar()?.text.split(',').map(|text| NodeCount::parse(text.trim()).filter(is_valid)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;
    use suil_base::data::load_data_file;

    #[test]
    fn sizes_are_written_as_for_the_flag_or_as_a_list() {
        for (text, wanted) in [
            ("batch: 2", "2"),
            ("batch: [1, 100%]", "1 100%"),
            ("batch: 1, 5%,25%", "1 5% 25%"),
            ("batch: no", ""),
            ("batch: 0", "column 8"),
            ("batch: yes", "column 8"),
            ("batch: [1, 101%]", "column 12"),
            ("batch: [[1]]", "column 9"),
        ] {
            let file = load_data_file(Path::new("web.yaml"), text.as_bytes()).expect("YAML").expect("a document");
            let found = match read_batch_sizes(&file) {
                Ok(sizes) => Vec::from_iter(sizes.expect("the key").iter().map(NodeCount::to_string)).join(" "),
                Err(problems) => format!("column {}", problems[0].place.expect("a place").column),
            };
            assert_eq!(found, wanted, "{text}");
        }
    }
}

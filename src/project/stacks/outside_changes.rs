//! Finds changes outside the tree, in the same repository, of files that the tree uses.

use std::collections::BTreeSet;
use std::path::Path;
use suil_base::core::Problem;
use suil_base::git::{GitChange, GitRepository};
use suil_terraform::graph::{Graph, RepositoryPaths, is_outside_tree, stack_key};

/// The paths outside the tree that its graph uses.
pub struct OutsidePaths {
    repository: RepositoryPaths,
    paths: BTreeSet<String>,
}

impl OutsidePaths {
    /// Returns `None` if the tree is the whole repository, or uses nothing outside it.
    pub fn find(root: &Path, graph: &Graph) -> Option<OutsidePaths> {
        let paths = graph.outside_paths();
        (!paths.is_empty()).then(|| OutsidePaths { repository: RepositoryPaths::find(root), paths })
    }

    /// Converts a path relative to the top of the repository to one of the tree, if the tree uses it.
    pub fn select(&self, from_top: &str) -> Option<String> {
        let path = self.repository.from_top(from_top).filter(|path| is_outside_tree(path))?;
        let within = stack_key::ancestors(&path).any(|above| self.paths.contains(above));
        let around = || {
            let from = format!("{path}/");
            self.paths.range(from.clone()..).next().is_some_and(|known| known.starts_with(&from))
        };
        (within || around()).then_some(path)
    }

    /// The changes at these paths since the merge base of `base` and HEAD.
    pub fn compare(&self, root: &Path, base: &str) -> Result<Vec<GitChange>, Problem> {
        let paths: Vec<&str> = self.paths.iter().map(String::as_str).collect();
        let changes = GitRepository::containing(root).changes_from_top(base, &paths)?;
        Ok(changes
            .into_iter()
            .filter_map(|change| Some(GitChange { path: self.select(&change.path)?, ..change }))
            .collect())
    }
}

//! `!FILE keys/deploy.pub`: the text of a file of the workspace.

use super::joined_text::LONGEST_TEXT;
use super::lookup_formatter::to_string_value;
use super::node_values::NodeValues;
use super::own_value::OwnValue;
use std::path::Path;
use suil_base::core::source_text::{decode_source_text, normalize_source_text, trim_single_line};
use suil_base::core::{FileId, Place, Problem, file_tree::FileTree};
use suil_base::data::{YamlValue, yaml::own_value_tags::is_visible_path};

impl NodeValues<'_> {
    pub(super) fn read_file(&mut self, path: &str, place: Place) -> OwnValue {
        let known = self.cache.files.get(path).cloned();
        match known.map_or_else(|| read_text(self.workspace.tree(), path), Ok) {
            Ok(value) => {
                self.cache.files.insert(path.to_owned(), value.clone());
                OwnValue {
                    parts: vec![(path.to_owned(), Some(value.place))],
                    value: Some(value),
                    ..OwnValue::default()
                }
            }
            Err(problem) => {
                self.problems.push(problem.at(place));
                OwnValue::default()
            }
        }
    }
}

/// The text becomes public data, so files that may hold the keys of the workspace are refused.
fn read_text(tree: &dyn FileTree, path: &str) -> Result<YamlValue, Problem> {
    let refuse = |what: &str| Problem::new(format!("`!FILE {path}` {what}"));
    let explain = |error: std::io::Error| match (error.kind(), Problem::io("read", Path::new(path), &error)) {
        (std::io::ErrorKind::NotFound, problem) => {
            problem.help("create the file, or write its path from the folder that contains `data/`")
        }
        (_, problem) => problem,
    };
    let real = tree.resolve_links(path).map_err(explain)?;
    if !is_visible_path(&real) || real.starts_with("facts/") {
        return Err(refuse("leads to a private file").expected("expected a file of the workspace that git can have"));
    }
    let size = tree.real_path(path).and_then(|real| real.metadata().ok()).map_or(0, |found| found.len());
    let bytes = (size <= LONGEST_TEXT as u64).then(|| tree.read(path)).transpose().map_err(explain)?;
    let Some(bytes) = bytes.filter(|bytes| bytes.len() <= LONGEST_TEXT) else {
        return Err(refuse("is too long").expected("expected up to 1 MiB").help("put it into `files/` of a module"));
    };
    let shown = tree.display_path(path);
    let decoded = decode_source_text(&shown, &bytes)?;
    let text = normalize_source_text(&decoded);
    if text.contains("AGE-SECRET-KEY-") || text.contains(" PRIVATE KEY-----") {
        return Err(refuse("contains a private key").help("encrypt it with `suil encrypt`"));
    }
    if text.trim_start().starts_with("$ANSIBLE_VAULT;") {
        return Err(refuse("is encrypted with Ansible Vault")
            .help("pass the text of `ansible-vault view` to `suil encrypt`, and use the result in place of `!FILE`"));
    }
    if text.starts_with("version https://git-lfs.github.com/spec/") {
        return Err(refuse("is a Git LFS pointer, not the file itself")
            .help("commit the file without Git LFS, or run `git lfs pull`"));
    }
    Ok(to_string_value(trim_single_line(&text), Place::start(FileId::new(shown, &*text))))
}

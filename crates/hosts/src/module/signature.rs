//! A module's signature: the digest of all files that affect its behaviour.

use super::source_files::{DiskFile, SourceFiles};
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::{Problem, digest};
use suil_base::template::{LoadScope, ModuleFiles, ModuleFinder, list_loaded_modules};

const FOLDERS: [&str; 6] = ["code", "data", "facts", "files", "scripts", "templates"];

/// The size and digest of each file that affects the module's behaviour, by path.
pub type ModuleFileDigests = BTreeMap<String, (u64, String)>;

/// Reads all files that affect the module's behaviour, with the code of other modules that it loads.
pub fn digest_files(
    files: &Arc<dyn ModuleFiles>,
    others: Option<&ModuleFinder>,
    sources: &SourceFiles,
) -> Result<ModuleFileDigests, Problem> {
    let mut paths = vec!["requires.yaml".to_owned()];
    for folder in FOLDERS {
        paths.extend(files.walk(folder)?);
    }
    let mut contents = digest_paths(&**files, &paths, sources)?;
    let mut open = vec![files.clone()];
    let mut seen = BTreeSet::new();
    while let (Some(files), Some(find)) = (open.pop(), others) {
        for name in list_loaded_modules(&*files)?.into_iter().filter(|name| seen.insert(name.clone())) {
            // If the module does not exist, `load()` fails.
            let Some(other) = find(LoadScope::Workspace, &name) else { continue };
            let code = digest_paths(&*other, &[other.walk("code")?, other.walk("scripts")?].concat(), sources)?;
            contents.extend(code.into_iter().map(|(path, found)| (format!("@modules//{name}/{path}"), found)));
            open.push(other);
        }
    }
    Ok(contents)
}

/// Returns `sha256:<hex>` over path, length and digest of every file, in the order of the paths.
pub fn compute_signature(contents: &ModuleFileDigests) -> String {
    let mut hash = Sha256::new();
    for (path, (size, sha256)) in contents {
        hash.update(format!("{path}\0{size}\0{sha256}\n").as_bytes());
    }
    format!("sha256:{}", hex::encode(hash.finalize()))
}

/// The digests of those `paths` that exist.
fn digest_paths(
    files: &dyn ModuleFiles,
    paths: &[String],
    sources: &SourceFiles,
) -> Result<ModuleFileDigests, Problem> {
    let digests = DiskFile::map_all(files, paths, |path, found| match found {
        Some(found) => {
            sources.digest(&found).map(Some).map_err(|error| Problem::io("read", &files.display_path(path), &error))
        }
        None => Ok(files.read(path)?.map(|bytes| (bytes.len() as u64, digest::sha256(&bytes)))),
    });
    let existing = paths.iter().zip(digests).filter_map(|(path, found)| Some((path, found.transpose()?)));
    existing.map(|(path, found)| Ok((path.clone(), found?))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::module::tests::Memory;

    #[test]
    fn every_file_that_decides_counts_and_no_other() {
        let others: ModuleFinder = Arc::new(|scope, name| {
            let code = if name == "b" { "load('@modules//a/code/x.star', 'x')" } else { "x = 1" };
            let files = Memory::of([("code/x.star", code), ("data/x.yaml", "")]) as Arc<dyn ModuleFiles>;
            (scope == LoadScope::Workspace && name != "none").then_some(files)
        });
        let base = [("code/main.star", "a"), ("data/main.yaml", "b"), ("requires.yaml", "c")];
        let of = |more: &[(&'static str, &'static str)]| {
            let files: Arc<dyn ModuleFiles> = Memory::of(base.iter().chain(more).copied());
            compute_signature(&digest_files(&files, Some(&others), &SourceFiles::default()).expect("contents"))
        };
        let plain = of(&[]);
        assert_eq!(plain.len(), "sha256:".len() + 64);
        assert_eq!(plain, of(&[("tests/a.yaml", "x"), ("README.md", "y")]));
        for path in [
            "code/lib.star",
            "data/os/debian/12.yaml",
            "files/a/b",
            "scripts/a.sh",
            "templates/t.j2",
            "facts/collector.sh",
        ] {
            assert_ne!(plain, of(&[(path, "")]), "{path}");
        }
        let loading = of(&[("code/lib.star", "load(\"@modules//b/code/x.star\", \"x\")")]);
        let missing = of(&[("code/lib.star", "load(\"@modules//none/code/x.star\", \"x\")")]);
        assert!(loading != plain && missing != plain && loading != missing);
        // The separation between path and text matters as well.
        assert_ne!(of(&[("files/ab", "c")]), of(&[("files/a", "bc")]));
    }
}

//! The cache of providers that stacks share.
//!
//! Unless the lock file has a matching `h1:` hash, `init` unpacks a provider again, over the copy that another stack may be
//! running. So each `init` gets a cache of its own, with links to the providers that it will not write. What it downloads is
//! moved to the shared cache afterwards, and no file there is ever replaced.

use crate::layer::lock_file::{LOCK_FILE, read_locked_providers};
use base64::Engine;
use std::fs;
use std::os::unix::fs::{MetadataExt, symlink};
use std::path::{Path, PathBuf};
use suil_base::core::{Problem, digest, file};

/// The parts of a provider's path: host, namespace, name, version and platform.
const DEPTH: usize = 5;

/// The shared cache.
#[derive(Clone, Debug)]
pub struct PluginCache {
    pub folder: PathBuf,
    /// A folder for the hashes of its providers, which take seconds to compute.
    pub hashes: PathBuf,
    /// True if the user lets Terraform take a provider from the cache without a lock file.
    pub is_trusted: bool,
}

impl PluginCache {
    /// Creates the cache for one `init` of the code in `folder`, inside its data folder, and returns its path.
    pub(super) fn lend(&self, folder: &Path, data: &Path) -> Result<PathBuf, Problem> {
        let own = to_own_cache(data);
        // Without the shared cache, each stack keeps its own providers.
        let _ = file::create_private_folder(&self.folder);
        // A killed `init` may have left a part of a provider.
        let _ = fs::remove_dir_all(&own);
        let lock_file = fs::read_to_string(folder.join(LOCK_FILE)).unwrap_or_default();
        let link_all = || {
            fs::create_dir_all(&own)?;
            for provider in list_providers(&self.folder).iter().filter(|path| self.is_accepted(path, &lock_file)) {
                put_link(&self.folder.join(provider), &own.join(provider))?;
            }
            Ok(())
        };
        link_all().map_err(|e| Problem::io("write", &own, &e))?;
        Ok(own)
    }

    /// Moves the providers that `init` has downloaded to the shared cache, and removes its own.
    ///
    /// # Errors
    /// A provider cannot be moved or linked.
    pub(super) fn take_back(&self, folder: &Path, data: &Path) -> Result<(), Problem> {
        let own = to_own_cache(data);
        let lock_file = fs::read_to_string(folder.join(LOCK_FILE)).unwrap_or_default();
        for provider in list_providers(&own) {
            let (lent, installed) = (own.join(&provider), data.join("providers").join(&provider));
            if installed.is_symlink() && installed.canonicalize().ok() == lent.canonicalize().ok() {
                self.install(&provider, &lent, &installed, &lock_file).map_err(|e| Problem::io("move", &lent, &e))?;
            }
        }
        fs::remove_dir_all(&own).map_err(|e| Problem::io("remove", &own, &e))
    }

    /// Makes the link `installed` independent of `lent`.
    fn install(&self, provider: &Path, lent: &Path, installed: &Path, lock_file: &str) -> std::io::Result<()> {
        let shared = self.folder.join(provider);
        if lent.is_symlink() {
            return put_link(&lent.canonicalize()?, installed);
        }
        if !shared.exists() && move_folder(lent, &shared).is_ok() || self.is_accepted(provider, lock_file) {
            return put_link(&shared, installed);
        }
        // The cache cannot be written, or has other files under this name.
        fs::remove_file(installed)?;
        fs::rename(lent, installed)
    }

    /// True if Terraform uses this provider of the shared cache as it is.
    fn is_accepted(&self, provider: &Path, lock_file: &str) -> bool {
        let locked = read_locked_providers(lock_file);
        let Some(locked) = locked.iter().find(|one| provider.starts_with(one.source)) else { return self.is_trusted };
        provider.starts_with(Path::new(locked.source).join(locked.version))
            && self.hash_provider(&self.folder.join(provider)).is_ok_and(|hash| locked.hashes.contains(&hash.as_str()))
    }

    /// The hash `h1:` of a folder, as Go computes it for modules.
    fn hash_provider(&self, folder: &Path) -> std::io::Result<String> {
        let mut files: Vec<String> = list_files(folder)?.iter().map(|name| name.display().to_string()).collect();
        files.sort();
        let mut identity = folder.display().to_string();
        for name in &files {
            let found = folder.join(name).metadata()?;
            identity += &format!("\0{name} {} {} {}", found.len(), found.mtime(), found.mtime_nsec());
        }
        let known = self.hashes.join(digest::sha256(identity.as_bytes()));
        if let Ok(hash) = fs::read_to_string(&known) {
            return Ok(hash);
        }
        let mut lines = String::new();
        for name in &files {
            lines += &format!("{}  {name}\n", digest::sha256_reader(fs::File::open(folder.join(name))?)?.1);
        }
        let bytes = hex::decode(digest::sha256(lines.as_bytes())).unwrap_or_default();
        let hash = format!("h1:{}", base64::engine::general_purpose::STANDARD.encode(bytes));
        // Without this file, the hash is computed again.
        let _ = file::create_private_folder(&self.hashes)
            .and_then(|()| file::write_unsynced(&known, hash.as_bytes(), 0o600));
        Ok(hash)
    }
}

/// False if a provider in a data folder is a link to one that was removed.
pub(super) fn has_all_providers(data: &Path) -> bool {
    let providers = data.join("providers");
    list_providers(&providers).iter().all(|provider| providers.join(provider).exists())
}

fn to_own_cache(data: &Path) -> PathBuf {
    data.join("suil-plugins")
}

/// The paths of the providers below a folder.
fn list_providers(folder: &Path) -> Vec<PathBuf> {
    let list = |path: PathBuf| {
        let entries = fs::read_dir(folder.join(&path)).into_iter().flatten().flatten();
        let entries = entries.filter(|entry| entry.file_type().is_ok_and(|kind| !kind.is_file()));
        entries.map(move |entry| path.join(entry.file_name()))
    };
    (0..DEPTH).fold(vec![PathBuf::new()], |paths, _| paths.into_iter().flat_map(list).collect())
}

/// The paths of all files below a folder.
fn list_files(folder: &Path) -> std::io::Result<Vec<PathBuf>> {
    let (mut files, mut open) = (Vec::new(), vec![PathBuf::new()]);
    while let Some(path) = open.pop() {
        for entry in fs::read_dir(folder.join(&path))? {
            let entry = entry?;
            if entry.file_type()?.is_dir() { &mut open } else { &mut files }.push(path.join(entry.file_name()));
        }
    }
    Ok(files)
}

/// Creates or replaces a symlink in one step.
fn put_link(target: &Path, link: &Path) -> std::io::Result<()> {
    let aside = link.with_extension("suil-new");
    fs::create_dir_all(link.parent().unwrap_or(link))?;
    let _ = fs::remove_file(&aside);
    symlink(target, &aside)?;
    fs::rename(&aside, link)
}

/// Gives a folder a new name in one step, also on another file system.
fn move_folder(from: &Path, to: &Path) -> std::io::Result<()> {
    let parent = to.parent().unwrap_or(to);
    fs::create_dir_all(parent)?;
    match fs::rename(from, to) {
        Err(e) if e.kind() == std::io::ErrorKind::CrossesDevices => {}
        moved => return moved,
    }
    let aside = file::create_temporary_folder(parent, ".suil-")?;
    let copy = aside.path().join("copy");
    for name in list_files(from)? {
        fs::create_dir_all(copy.join(&name).parent().unwrap_or(&copy))?;
        fs::copy(from.join(&name), copy.join(&name))?;
    }
    fs::rename(copy, to)
}

#[cfg(test)]
mod tests {
    use super::*;

    const PROVIDER: &str = "r/h/a/1.0/linux_amd64";

    #[test]
    fn an_init_never_gets_a_shared_provider_that_it_would_write() {
        let room = tempfile::tempdir().expect("a folder");
        let cache = PluginCache { folder: room.path().join("cache"), hashes: room.path().join("h"), is_trusted: false };
        // Does what Terraform does, and returns whether it downloaded the provider, and where that is in the end.
        let init = |name: &str, hashes: &str, content: &str| {
            let (folder, data) = (room.path().join(name), room.path().join(name).join(".terraform"));
            fs::create_dir_all(&folder).expect("a folder");
            let lock =
                |hashes: &str| format!("provider \"r/h/a\" {{\n  version = \"1.0\"\n  hashes = [\"{hashes}\"]\n}}\n");
            fs::write(folder.join(LOCK_FILE), lock(hashes)).expect("a lock file");
            let lent = cache.lend(&folder, &data).expect("a cache").join(PROVIDER);
            let downloads = !lent.exists();
            if downloads {
                fs::create_dir_all(&lent).and_then(|()| fs::write(lent.join("program"), content)).expect("a provider");
            }
            fs::write(folder.join(LOCK_FILE), lock(&cache.hash_provider(&lent).expect("a hash"))).expect("a lock file");
            let installed = data.join("providers").join(PROVIDER);
            put_link(&lent, &installed).expect("a link");
            cache.take_back(&folder, &data).expect("moved");
            assert_eq!(fs::read_to_string(installed.join("program")).expect("a provider"), content);
            (downloads, fs::read_link(installed).is_ok())
        };
        assert_eq!(init("first", "zh:1", "one"), (true, true));
        let shared = || cache.folder.join(PROVIDER).join("program").metadata().expect("a provider").ino();
        let (file, hash) = (shared(), cache.hash_provider(&cache.folder.join(PROVIDER)).expect("a hash"));
        assert_eq!(init("of another platform", "zh:1", "one"), (true, true));
        assert_eq!(init("locked", &hash, "one"), (false, true));
        assert_eq!(init("other build", "h1:x", "two"), (true, false));
        assert_eq!(shared(), file);
        fs::remove_dir_all(&cache.folder).expect("removed");
        assert!(!has_all_providers(&room.path().join("locked/.terraform")));
    }
}

//! Packs files of the workspace into a tar archive. The same files give the same bytes in every clone.

use crate::resource::FileContent;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::io::{Error, Result};
use suil_base::core::file;

/// The time of every file in the archive. `unpack_tree` in `collector/fetch/unpack.sh` replaces it by the present time.
const NO_TIME: u64 = 172_800;

pub struct PackedFile {
    /// Its path in the archive.
    pub path: String,
    pub content: FileContent,
    pub is_program: bool,
}

/// The archives that were packed so far, by the paths and digests of their files. All nodes share them.
#[derive(Default)]
pub struct PackedArchives(Mutex<HashMap<Vec<(String, String)>, FileContent>>);

impl PackedArchives {
    pub fn pack(&self, files: &[PackedFile]) -> Result<FileContent> {
        let key = Vec::from_iter(files.iter().map(|packed| (packed.path.clone(), packed.content.sha256())));
        let mut archives = self.0.lock();
        if let Some(known) = archives.get(&key) {
            return Ok(known.clone());
        }

        let archive = FileContent::Bytes(write_archive(files)?.into());
        archives.insert(key, archive.clone());
        Ok(archive)
    }
}

fn write_archive(files: &[PackedFile]) -> Result<Vec<u8>> {
    let mut builder = tar::Builder::new(Vec::new());
    for packed in files {
        let bytes = match &packed.content {
            FileContent::Bytes(bytes) => bytes.to_vec(),
            FileContent::File { path, .. } => file::read(path)?,
            FileContent::Download(_) => return Err(Error::other("a download cannot be packed")),
        };

        let mut header = tar::Header::new_gnu();
        header.set_entry_type(tar::EntryType::Regular);
        header.set_size(bytes.len() as u64);
        header.set_mode(if packed.is_program { 0o755 } else { 0o644 });
        header.set_uid(0);
        header.set_gid(0);
        header.set_mtime(NO_TIME);
        builder.append_data(&mut header, &packed.path, bytes.as_slice())?;
    }
    builder.into_inner()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_other_files_give_another_archive() {
        let shared = PackedArchives::default();
        let pack = |archives: &PackedArchives, path: &str, text: &str| {
            let content = FileContent::Bytes(text.as_bytes().into());
            let files = [PackedFile { path: path.to_owned(), content, is_program: false }];
            archives.pack(&files).expect("an archive").sha256()
        };

        let first = pack(&shared, "lib/shop.py", "one");
        assert_eq!(first, pack(&PackedArchives::default(), "lib/shop.py", "one"));
        assert_ne!(first, pack(&shared, "lib/shop.py", "two"));
        assert_ne!(first, pack(&shared, "lib/blog.py", "one"));
    }
}

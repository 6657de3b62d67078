//! Downloads and unpacks archives with modules: `.tar.gz`, `.tar.xz` and `.zip`.
//!
//! An archive comes from someone else. Nothing is written outside its own folder, and sizes are limited.

use crate::library::PortableNames;
use flate2::read::MultiGzDecoder;
use lzma_rust2::XzReader;
use percent_encoding::percent_decode_str;
use std::fs::{self, File};
use std::io::{self, Read, Seek, Write};
use std::os::unix::fs::symlink;
use std::path::{Component, Path, PathBuf};
use suil_base::core::{Problem, digest, file};
use suil_base::http::create_download_agent;
use tar::EntryType;
use zip::ZipArchive;

/// The largest archive, the most bytes and the most files and folders in it.
const MAX_ARCHIVE: u64 = 256 << 20;
const MAX_CONTENT: u64 = 1 << 30;
const MAX_ENTRIES: usize = 100_000;
/// The memory for reading a `.tar.xz`, in KiB. `xz -9` needs 65 MiB.
const XZ_MEMORY: u32 = 256 << 10;

/// An unpacked archive.
pub struct ModuleArchive {
    pub folder: PathBuf,
    /// Links that lead to no file of the archive. They are not written.
    pub outside_links: Vec<String>,
}

/// Downloads an archive into `room` and unpacks it there. `sha256` is the digest that it must have.
///
/// # Errors
/// The server does not send it, it has another digest, or it contains something that is not allowed.
pub fn download_archive(address: &str, sha256: Option<&str>, room: &Path) -> Result<ModuleArchive, Problem> {
    file::create_private_folder(room)?;
    let path = room.join("archive");
    let mut archive = File::options().read(true).write(true).create_new(true).open(&path);
    let archive = archive.as_mut().map_err(|e| Problem::io("write", &path, e))?;
    let mut content = open_address(address)?;
    let failed = |e: io::Error| Problem::new(format!("cannot download `{address}`: {e}"));
    let size = io::copy(&mut (&mut content).take(MAX_ARCHIVE + 1), archive).map_err(failed)?;
    if size > MAX_ARCHIVE {
        return Err(Problem::new(format!("the archive `{address}` is larger than {} MiB", MAX_ARCHIVE >> 20)));
    }
    archive.rewind().map_err(failed)?;
    if let Some(sha256) = sha256 {
        let (_, found) = digest::sha256_reader(&*archive).map_err(failed)?;
        if found != sha256 {
            return Err(Problem::new(format!("the archive `{address}` has another `sha256` than `modules.yaml` says"))
                .expected(format!("expected {sha256}, found {found}"))
                .help("compare it with the one that its authors publish"));
        }
        archive.rewind().map_err(failed)?;
    }
    let mut unpacked = ArchiveFolder {
        folder: room.join("files"),
        links: Vec::new(),
        bytes: 0,
        entries: 0,
        names: PortableNames::default(),
    };
    file::create_private_folder(&unpacked.folder)?;
    let path = address.split(['?', '#']).next().unwrap_or_default().to_ascii_lowercase();
    let done = match path.rsplit('.').next() {
        Some("zip") => unpacked.unpack_zip(archive),
        Some("xz" | "txz") => unpacked.unpack_tar(XzReader::new_mem_limit(archive, true, XZ_MEMORY)),
        _ => unpacked.unpack_tar(MultiGzDecoder::new(archive)),
    };
    let done = done.and_then(|()| unpacked.create_links());
    let outside_links = done.map_err(|e| Problem::new(format!("cannot unpack `{address}`: {e}")))?;
    Ok(ModuleArchive { folder: unpacked.folder, outside_links })
}

fn open_address(address: &str) -> Result<Box<dyn Read>, Problem> {
    if let Some(path) = address.strip_prefix("file://") {
        let path = PathBuf::from(percent_decode_str(path).decode_utf8_lossy().into_owned());
        let is_file = fs::metadata(&path).map_err(|e| Problem::io("read", &path, &e))?.is_file();
        if !is_file {
            return Err(Problem::new(format!("`{}` is not a file", path.display())));
        }
        return Ok(Box::new(File::open(&path).map_err(|e| Problem::io("read", &path, &e))?));
    }
    let response = create_download_agent(address.starts_with("http://"))?.get(address).call();
    let response = response.map_err(|e| Problem::new(format!("cannot download `{address}`: {e}")))?;
    match response.status().as_u16() {
        200 => Ok(Box::new(response.into_body().into_reader())),
        status => {
            let problem = Problem::new(format!("cannot download `{address}`: the server answers with status {status}"));
            Err(problem.help("check the address and the version; for a private archive, use its git repository"))
        }
    }
}

/// The folder into which an archive is unpacked.
struct ArchiveFolder {
    folder: PathBuf,
    /// The path of each link, and its target. They are created last, so that no file is written through one.
    links: Vec<(PathBuf, PathBuf)>,
    bytes: u64,
    entries: usize,
    /// On macOS, the second of two similar names would replace the first before the module is read.
    names: PortableNames,
}

impl ArchiveFolder {
    fn unpack_tar(&mut self, archive: impl Read) -> io::Result<()> {
        let mut archive = tar::Archive::new(archive);
        for entry in archive.entries()? {
            let mut entry = entry?;
            let kind = entry.header().entry_type();
            if kind.is_pax_global_extensions() {
                continue;
            }
            let path = entry.path()?.into_owned();
            let target = entry.link_name()?.map(|target| target.into_owned()).unwrap_or_default();
            match kind {
                EntryType::Directory => self.add_folder(&path)?,
                EntryType::Regular | EntryType::Continuous | EntryType::GNUSparse => {
                    self.add_file(&path, &mut entry)?
                }
                EntryType::Symlink => self.add_link(&path, target)?,
                EntryType::Link => {
                    let mut first = File::open(self.folder.join(to_inner_path(&target)?))?;
                    self.add_file(&path, &mut first)?;
                }
                _ => return Err(refuse(&path, "is neither a file nor a folder")),
            }
        }
        Ok(())
    }

    fn unpack_zip(&mut self, archive: impl Read + Seek) -> io::Result<()> {
        let mut archive = ZipArchive::new(archive)?;
        for at in 0..archive.len() {
            let mut entry = archive.by_index(at)?;
            let path = PathBuf::from(entry.name()?.into_owned());
            if entry.is_dir() {
                self.add_folder(&path)?;
            } else if entry.is_symlink() {
                let mut target = String::new();
                (&mut entry).take(4096).read_to_string(&mut target)?;
                self.add_link(&path, PathBuf::from(target))?;
            } else {
                self.add_file(&path, &mut entry)?;
            }
        }
        Ok(())
    }

    /// The place of an entry in the folder. Its parent exists afterwards.
    fn add_entry(&mut self, path: &Path) -> io::Result<PathBuf> {
        self.entries += 1;
        if self.entries > MAX_ENTRIES {
            return Err(io::Error::other(format!("it has more than {MAX_ENTRIES} files and folders")));
        }
        let path = to_inner_path(path)?;
        let inner = self.folder.join(&path);
        if let Some(parent) = inner.parent().filter(|_| inner != self.folder) {
            fs::create_dir_all(parent)?;
        }
        self.names.add(&path.to_string_lossy()).map_err(|what| io::Error::other(format!("it {what}")))?;
        Ok(inner)
    }

    fn add_folder(&mut self, path: &Path) -> io::Result<()> {
        let path = self.add_entry(path)?;
        fs::create_dir_all(path)
    }

    fn add_file(&mut self, path: &Path, content: &mut dyn Read) -> io::Result<()> {
        let inner = self.add_entry(path)?;
        let mut file = File::create(inner)?;
        self.bytes += io::copy(&mut content.take(MAX_CONTENT + 1 - self.bytes), &mut file)?;
        if self.bytes > MAX_CONTENT {
            return Err(io::Error::other(format!("it contains more than {} MiB", MAX_CONTENT >> 20)));
        }
        file.flush()
    }

    fn add_link(&mut self, path: &Path, target: PathBuf) -> io::Result<()> {
        let inner = self.add_entry(path)?;
        self.links.push((inner, target));
        Ok(())
    }

    /// Creates the links that lead to a file or folder of the archive, and returns the paths of the others.
    fn create_links(&mut self) -> io::Result<Vec<String>> {
        for (path, target) in &self.links {
            symlink(target, path)?;
        }
        let top = self.folder.canonicalize()?;
        // All links exist now, so each path is resolved as a reader would.
        let is_inside = |path: &PathBuf| path.canonicalize().is_ok_and(|real| real.starts_with(&top));
        let outside: Vec<&PathBuf> = self.links.iter().map(|(path, _)| path).filter(|path| !is_inside(path)).collect();
        let mut names = Vec::new();
        for path in outside {
            fs::remove_file(path)?;
            names.push(path.strip_prefix(&self.folder).unwrap_or(path).to_string_lossy().into_owned());
        }
        Ok(names)
    }
}

fn refuse(path: &Path, why: &str) -> io::Error {
    io::Error::other(format!("`{}` {why}", path.display()))
}

/// The path without `.`, if it does not lead out of its folder.
fn to_inner_path(path: &Path) -> io::Result<PathBuf> {
    if path.to_str().is_none_or(|text| text.contains('\0')) {
        return Err(refuse(path, "has a name that is not UTF-8"));
    }
    let mut inner = PathBuf::new();
    for part in path.components() {
        match part {
            Component::Normal(name) => inner.push(name),
            Component::CurDir => {}
            _ => return Err(refuse(path, "leads out of the archive")),
        }
    }
    Ok(inner)
}

#[cfg(test)]
mod tests {
    use super::*;
    use flate2::{Compression, write::GzEncoder};

    /// Packs entries of a kind, path, and content or target. A path is written as it is.
    fn pack(entries: &[(EntryType, &str, &str)]) -> Vec<u8> {
        let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
        for (kind, path, text) in entries {
            let mut header = tar::Header::new_gnu();
            header.set_entry_type(*kind);
            header.set_mode(0o644);
            let is_file = *kind == EntryType::Regular;
            header.as_old_mut().name[..path.len()].copy_from_slice(path.as_bytes());
            if !is_file {
                header.as_old_mut().linkname[..text.len()].copy_from_slice(text.as_bytes());
            }
            header.set_size(if is_file { text.len() as u64 } else { 0 });
            header.set_cksum();
            archive.append(&header, if is_file { text.as_bytes() } else { b"" }).expect("packed");
        }
        archive.into_inner().and_then(GzEncoder::finish).expect("packed")
    }

    fn unpack(entries: &[(EntryType, &str, &str)]) -> (tempfile::TempDir, Result<ModuleArchive, Problem>) {
        let room = tempfile::tempdir().expect("a folder");
        let path = room.path().join("a b.tar.gz");
        fs::write(&path, pack(entries)).expect("a file");
        let address = format!("file://{}/a%20b.tar.gz", room.path().display());
        let unpacked = download_archive(&address, None, &room.path().join("room"));
        (room, unpacked)
    }

    #[test]
    fn nothing_leads_out_of_the_folder_of_an_archive() {
        use EntryType::{Block, Fifo, Link, Regular, Symlink};
        for (kind, path, text, want) in [
            (Regular, "../x", "x", "`../x` leads out of the archive"),
            (Regular, "a/../../x", "x", "leads out of the archive"),
            (Regular, "/tmp/x", "x", "`/tmp/x` leads out of the archive"),
            (Symlink, "../x", "a", "leads out of the archive"),
            (Link, "x", "../archive", "leads out of the archive"),
            (Regular, "A/File", "2", "has both `a/file` and `A/File`"),
            (Fifo, "x", "", "neither a file nor a folder"),
            (Block, "x", "", "neither a file nor a folder"),
        ] {
            let (room, unpacked) = unpack(&[(Regular, "a/file", "1"), (kind, path, text)]);
            let found = unpacked.err().expect(path);
            assert!(found.what.contains(want), "{found:?}");
            assert!(!room.path().join("room/x").exists() && !room.path().join("x").exists());
        }
        // The second file would be written through the link.
        let (room, unpacked) = unpack(&[(Symlink, "out", ".."), (Regular, "out/x", "x")]);
        assert!(unpacked.is_err() && !room.path().join("room/x").exists());
    }

    #[test]
    fn links_inside_an_archive_work_and_others_are_left_out() {
        use EntryType::{Link, Regular, Symlink};
        let (_room, unpacked) = unpack(&[
            (Regular, "./top/a/file", "1"),
            (Link, "top/hard", "top/a/file"),
            (Symlink, "top/soft", "a/file"),
            (Symlink, "top/etc", "/etc"),
            (Symlink, "top/a/up", "../.."),
            // By its text it stays inside; through the other link it does not.
            (Symlink, "top/b", "a/up/.."),
            (Symlink, "top/none", "nothing"),
        ]);
        let unpacked = unpacked.expect("unpacked");
        let read = |path: &str| fs::read_to_string(unpacked.folder.join("top").join(path)).ok();
        assert_eq!((read("hard").as_deref(), read("soft").as_deref()), (Some("1"), Some("1")));
        assert_eq!(unpacked.outside_links, ["top/etc", "top/b", "top/none"]);
        assert!(!unpacked.folder.join("top/etc").is_symlink());
    }
}

//! A tree without files.

use super::FileTree;
use std::io::{self, ErrorKind};
use std::path::PathBuf;

#[derive(Debug)]
pub struct EmptyTree;

impl FileTree for EmptyTree {
    fn read(&self, _: &str) -> io::Result<Vec<u8>> {
        Err(ErrorKind::NotFound.into())
    }

    fn entries(&self, _: &str) -> io::Result<Vec<(String, bool)>> {
        Err(ErrorKind::NotFound.into())
    }

    fn is_file(&self, _: &str) -> bool {
        false
    }

    fn is_executable(&self, _: &str) -> bool {
        false
    }

    fn resolve_links(&self, _: &str) -> io::Result<String> {
        Err(ErrorKind::NotFound.into())
    }

    fn display_path(&self, path: &str) -> PathBuf {
        path.into()
    }

    fn real_path(&self, _: &str) -> Option<PathBuf> {
        None
    }
}

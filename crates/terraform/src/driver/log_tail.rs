//! Reads the output files of a program, while it runs and after it has ended.

use super::terraform_command::TerraformObserver;
use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::Path;
use suil_base::core::{Problem, Result};

/// The lines of a growing file.
pub struct LogTail {
    file: File,
    open: Vec<u8>,
}

impl LogTail {
    /// Longer lines are passed on in parts.
    const LONGEST: usize = 4096;

    pub fn new(path: &Path) -> Result<LogTail, Problem> {
        let file = File::open(path).map_err(|e| Problem::io("open", path, &e))?;
        Ok(LogTail { file, open: Vec::new() })
    }

    /// Passes on the new lines since the last call.
    pub fn read_new_lines(&mut self, observer: &dyn TerraformObserver) {
        let mut buffer = [0_u8; 8192];
        while let Ok(n @ 1..) = self.file.read(&mut buffer) {
            for part in buffer.get(..n).unwrap_or_default().split_inclusive(|byte| *byte == b'\n') {
                self.add(part, observer);
            }
        }
    }

    /// Adds a part of a line, or the rest of one with its end.
    fn add(&mut self, part: &[u8], observer: &dyn TerraformObserver) {
        let (mut part, ends) = part.strip_suffix(b"\n").map_or((part, false), |part| (part, true));
        while let Some((head, rest)) = part.split_at_checked(LogTail::LONGEST - self.open.len()) {
            self.open.extend_from_slice(head);
            self.emit_line(observer);
            part = rest;
        }
        self.open.extend_from_slice(part);
        if ends {
            self.emit_line(observer);
        }
    }

    fn emit_line(&mut self, observer: &dyn TerraformObserver) {
        observer.line(&String::from_utf8_lossy(&self.open));
        self.open.clear();
    }
}

/// The content of a file. Of a long one, only the beginning and the end, and how much is left out.
pub fn read_truncated(path: &Path, limit: usize) -> Result<Vec<u8>, Problem> {
    let read = || {
        let mut file = File::open(path)?;
        let length = file.metadata()?.len();
        let limit = limit as u64;
        let mut found = Vec::new();
        if length <= limit {
            file.read_to_end(&mut found)?;
            return Ok(found);
        }
        let half = limit / 2;
        (&mut file).take(half).read_to_end(&mut found)?;
        found.extend_from_slice(format!("\n… {} bytes are left out here …\n", length - 2 * half).as_bytes());
        file.seek(SeekFrom::Start(length - half))?;
        file.read_to_end(&mut found)?;
        Ok(found)
    };
    read().map_err(|e: std::io::Error| Problem::io("read", path, &e))
}

#[cfg(test)]
mod tests {
    use super::*;
    use parking_lot::Mutex;
    use std::fs::OpenOptions;

    #[test]
    fn lines_are_told_whole_and_long_ones_in_parts() {
        let room = tempfile::tempdir().expect("a folder");
        let path = room.path().join("out");
        let long = "x".repeat(LogTail::LONGEST);
        std::fs::write(&path, "").expect("a file");
        let (mut lines, heard) = (LogTail::new(&path).expect("open"), Mutex::default());
        for part in ["a\n\nb", "c\n", &long, "\n", &format!("{long}y\nend")] {
            let mut file = OpenOptions::new().append(true).open(&path).expect("open");
            std::io::Write::write_all(&mut file, part.as_bytes()).expect("written");
            lines.read_new_lines(&heard);
        }
        let heard = heard.into_inner();
        assert_eq!(heard, ["a", "", "bc", &long, "", &long, "y"]);
    }
}

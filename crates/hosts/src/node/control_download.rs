//! Downloads a file on the control machine, with the same shell code as on a node.

use super::session::{session_process, session_program};
use crate::resource::{ControlDownload, FileContent, PublicKeys};
use std::io::Read;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;
use suil_base::core::{Problem, digest, file, shell};
use tempfile::TempDir;
use tokio::io::AsyncWriteExt;
use tokio::time::timeout;

/// The timeout for a whole download.
const LIMIT: Duration = Duration::from_secs(1800);
/// Nodes report the content of files up to this size, and keys are much smaller.
const MOST_KEY_BYTES: u64 = 1024 * 1024;

/// Downloads to a private folder, which the caller keeps until the file was sent.
///
/// # Errors
/// No program can download, the server refuses, or the digest differs.
pub(super) async fn download_file(download: &ControlDownload) -> Result<(FileContent, TempDir), Problem> {
    let wrong = |words: String| {
        Problem::new(format!("the control machine cannot download `{}`", download.url)).note(words.trim().to_owned())
    };
    let io = |error: std::io::Error| wrong(error.to_string());
    let folder = file::create_temporary_folder(&std::env::temp_dir(), "suil-").map_err(io)?;
    let path = folder.path().join("download");
    let mut program = session_program::build_download_library();
    program.push_str(&format!("set -eu\nfetch_url {} {}", shell::quote(&download.url), quote_path(&path)));
    if !download.headers.is_empty() {
        let headers = folder.path().join("headers");
        file::write(&headers, (download.headers.join("\n") + "\n").as_bytes(), 0o600)?;
        program.push_str(&format!(" {}", quote_path(&headers)));
    }
    let mut child = session_process::build_command("/bin/sh")
        .args(["-c", "eval \"$(cat)\" </dev/null"])
        .env("LC_ALL", "C")
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .map_err(io)?;
    if let Some(mut input) = child.stdin.take() {
        input.write_all(program.as_bytes()).await.map_err(io)?;
    }
    let output = match timeout(LIMIT, child.wait_with_output()).await {
        Ok(output) => output.map_err(io)?,
        Err(_) => return Err(wrong(format!("it took longer than {} s", LIMIT.as_secs()))),
    };
    if !output.status.success() {
        return Err(wrong(String::from_utf8_lossy(&output.stderr).into_owned()));
    }
    if !download.fingerprints.is_empty() {
        let text = read_keys(&path, &download.fingerprints).map_err(wrong)?;
        return Ok((FileContent::Bytes(text.into_bytes().into()), folder));
    }
    let file = std::fs::File::open(&path).map_err(io)?;
    let (size, sha256) = digest::sha256_reader(file).map_err(io)?;
    match &download.sha256 {
        Some(wanted) if *wanted != sha256 => Err(wrong(format!("it has the sha256 {sha256}, expected {wanted}"))),
        _ => Ok((FileContent::File { path, size, sha256 }, folder)),
    }
}

/// The text form of the OpenPGP keys in a file.
///
/// # Errors
/// They have other fingerprints, or the file contains something else.
fn read_keys(path: &Path, fingerprints: &[String]) -> Result<String, String> {
    let mut bytes = Vec::new();
    let file = std::fs::File::open(path).map_err(|error| error.to_string())?;
    file.take(MOST_KEY_BYTES).read_to_end(&mut bytes).map_err(|error| error.to_string())?;
    let keys = PublicKeys::read(&bytes).map_err(|words| format!("it is refused as a key: {words}"))?;
    if !keys.have(fingerprints) {
        let (found, wanted) = (keys.fingerprints.join(", "), fingerprints.join(", "));
        return Err(format!("it has the fingerprint {found}, expected {wanted}"));
    }
    Ok(keys.to_armor())
}

fn quote_path(path: &Path) -> String {
    shell::quote(&path.display().to_string())
}

//! Secret settings of backends, kept out of the arguments of `terraform init`.

use super::secret_names;
use std::ffi::OsString;
use std::path::Path;
use suil_base::core::{Problem, file};

/// Moves secret backend settings from the arguments of a command, which all users of this machine can see, to private
/// files. The files are removed when the returned value is dropped.
pub fn hide_secret_settings<'a>(
    folder: &Path,
    words: impl Iterator<Item = &'a mut OsString>,
) -> Result<Vec<tempfile::TempPath>, Problem> {
    let mut covers = Vec::new();
    for word in words {
        let entry = word.to_str().and_then(|word| word.strip_prefix("-backend-config=")?.split_once('='));
        let Some((name, value)) = entry.filter(|(name, value)| secret_names::is_sensitive_setting(name, value)) else {
            continue;
        };
        file::ensure_private_folder(folder)?;
        let failed = |e: std::io::Error| Problem::io("write into", folder, &e);
        // In JSON, all characters are taken literally, as in an argument.
        let mut cover = tempfile::Builder::new().suffix(".tfbackend.json").tempfile_in(folder).map_err(failed)?;
        let text = serde_json::json!({ name.trim(): value }).to_string();
        std::io::Write::write_all(&mut cover, text.as_bytes()).map_err(failed)?;
        let cover = cover.into_temp_path();
        *word = format!("-backend-config={}", cover.display()).into();
        covers.push(cover);
    }
    Ok(covers)
}

//! Reads the keys from the settings.

use crate::project::Settings;
use std::path::Path;
use suil_base::core::source_text::strip_byte_order_mark;
use suil_base::core::{Mask, Problem, Problems};
use suil_base::data::secret::{SecretKeys, Vault};
use zeroize::Zeroizing;

impl Settings {
    /// The identities of `SUIL_AGE_KEY`, then those of `SUIL_AGE_KEY_FILE`; `None` if neither is set.
    ///
    /// # Errors
    /// The file cannot be read, or a value is not an identity.
    pub fn keys(&self) -> Result<Option<SecretKeys>, Problem> {
        self.read_keys(&Mask::new())
    }

    /// The same. The identities are added to `mask`.
    fn read_keys(&self, mask: &Mask) -> Result<Option<SecretKeys>, Problem> {
        let parse = |text: &str, origin: &str| {
            text.lines().map(str::trim).filter(|line| !line.starts_with('#')).for_each(|line| mask.add_identity(line));
            SecretKeys::parse(text, origin)
        };
        let direct = self.age_key.as_ref().map(|text| parse(text, "SUIL_AGE_KEY")).transpose()?;
        let file = self.age_key_file.as_deref();
        let file = file.map(|path| parse(&read_key_file(path)?, &path.to_string_lossy())).transpose()?;
        Ok(match (direct, file) {
            (Some(direct), Some(file)) => Some(direct.join(file)),
            (direct, file) => direct.or(file),
        })
    }

    /// The vault of a run. The identities and all decrypted secrets are added to `mask`.
    pub fn vault(&self, mask: &Mask) -> Result<Vault, Problems> {
        Ok(Vault::new(self.read_keys(mask)?, mask.clone()))
    }
}

fn read_key_file(path: &Path) -> Result<Zeroizing<String>, Problem> {
    let text = std::fs::read_to_string(path).map(Zeroizing::new);
    let text = text.map_err(|e| Problem::io("read", path, &e).note("SUIL_AGE_KEY_FILE names this file"))?;
    Ok(Zeroizing::new(strip_byte_order_mark(&text).to_owned()))
}

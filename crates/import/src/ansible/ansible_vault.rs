//! Decrypts the files and values of ansible-vault in memory, and encrypts their values for suil.
//!
//! No plaintext leaves this file, except the names of variables and the keys of mappings.

use super::ansible_value::{AnsibleValue, AnsibleValueKind};
use super::ansible_yaml::{find_comments, parse_yaml};
use super::expression::is_template;
use aws_lc_rs::cipher::{AES_256, DecryptingKey, DecryptionContext, UnboundCipherKey};
use aws_lc_rs::{hmac, iv::FixedLength, pbkdf2};
use std::cell::RefCell;
use std::collections::HashMap;
use std::num::NonZeroU32;
use std::path::{Path, PathBuf};
use suil_base::core::source_text::normalize_source_text;
use suil_base::core::{PlainValue, Problem, Problems, digest::sha256};
use suil_base::data::secret::{self, Recipients};
use zeroize::Zeroizing;

/// The start of everything that ansible-vault encrypts.
pub const VAULT_HEADER: &str = "$ANSIBLE_VAULT";

const ROUNDS: NonZeroU32 = NonZeroU32::MIN.saturating_add(9_999);

const DAMAGED: &str = "it is damaged, or not in the format AES256 of ansible-vault";

type SecretBytes = Zeroizing<Vec<u8>>;

/// Why a vault cannot be taken over: the line, or 0 for the whole file, and words without any of its content.
pub type VaultFailure = (usize, String);

pub struct AnsibleVault {
    passwords: Vec<SecretBytes>,
    pub recipients: Recipients,
    /// The results so far, by the sha256 of a value of an encrypted file, or of the ciphertext of a `!vault`.
    converted: RefCell<HashMap<String, AnsibleValueKind>>,
}

impl AnsibleVault {
    /// Reads the passwords, and then finds the recipients for the new workspace.
    ///
    /// # Errors
    /// A file has no password, or the user has no key.
    pub fn new(
        password_files: &[PathBuf],
        find_recipients: impl FnOnce() -> Result<Recipients, Problems>,
    ) -> Result<AnsibleVault, Problems> {
        let passwords = password_files.iter().map(|path| read_password(path)).collect::<Result<_, _>>()?;
        Ok(AnsibleVault { passwords, recipients: find_recipients()?, converted: RefCell::default() })
    }

    /// Returns the converted form of `text`, if an encrypted file has this value.
    pub fn find_converted(&self, text: &str) -> Option<AnsibleValueKind> {
        self.converted.borrow().get(&sha256(text.as_bytes())).cloned()
    }

    /// Reads an encrypted file of variables. Each of its values becomes a secret. Also returns the lines that have a comment.
    pub fn convert_file(&self, text: &str) -> Result<(Option<AnsibleValue>, Vec<usize>), VaultFailure> {
        let bytes = self.decrypt(text).map_err(|why| (0, why.to_owned()))?;
        let text = std::str::from_utf8(&bytes).map_err(|_| (0, "its content is not UTF-8".to_owned()))?;
        let text = Zeroizing::new(normalize_source_text(text).into_owned());
        // The words of the parser may quote the text.
        let mut root = parse_yaml(&text).map_err(|(line, _)| (line, "its content is not valid YAML".to_owned()))?;
        root.iter_mut().try_for_each(|root| self.convert_value(root, true))?;
        Ok((root, find_comments(&text).into_iter().map(|(line, _)| line).collect()))
    }

    /// Converts each `!vault` in a value. With `is_secret`, all other scalars become secrets too.
    pub fn convert_value(&self, value: &mut AnsibleValue, is_secret: bool) -> Result<(), VaultFailure> {
        let line = value.line;
        let encrypt = |bytes: &[u8], is_number| match std::str::from_utf8(bytes) {
            Ok("") => Ok(AnsibleValueKind::Literal(String::new())),
            Ok(_) => secret::encrypt(bytes, &self.recipients)
                .map(|cipher| AnsibleValueKind::Secret { marker: cipher.marker(), is_number })
                .map_err(|problem| (line, problem.what)),
            Err(_) => Ok(AnsibleValueKind::Withheld("encrypted, and not UTF-8: a secret of suil is a text")),
        };
        let digest = match &value.kind {
            AnsibleValueKind::Vault(text) => Some(sha256(text.trim().as_bytes())),
            _ => value.to_text().filter(|_| is_secret).map(|text| sha256(Zeroizing::new(text).as_bytes())),
        };
        value.kind = match &mut value.kind {
            AnsibleValueKind::List(items) => {
                return items.iter_mut().try_for_each(|item| self.convert_value(item, is_secret));
            }
            AnsibleValueKind::Map(entries) => {
                return entries.iter_mut().try_for_each(|(_, entry)| self.convert_value(entry, is_secret));
            }
            AnsibleValueKind::Vault(text) => match self.find_converted(text.trim()) {
                Some(known) => known,
                None => encrypt(&self.decrypt(text).map_err(|why| (line, why.to_owned()))?, false)?,
            },
            _ if !is_secret => return Ok(()),
            AnsibleValueKind::Scalar(PlainValue::Str(text)) if is_template(text) => {
                AnsibleValueKind::Withheld("an expression in an encrypted file: `ansible-vault view` shows it")
            }
            AnsibleValueKind::Scalar(PlainValue::Str(text)) | AnsibleValueKind::Literal(text) => {
                encrypt(Zeroizing::new(std::mem::take(text)).as_bytes(), false)?
            }
            AnsibleValueKind::Scalar(PlainValue::Int(number)) => encrypt(number.to_string().as_bytes(), true)?,
            AnsibleValueKind::Scalar(PlainValue::Null) => return Ok(()),
            AnsibleValueKind::Scalar(_) | AnsibleValueKind::Unsupported(_) => {
                AnsibleValueKind::Withheld("encrypted, and not a text: `ansible-vault view` shows it")
            }
            AnsibleValueKind::Secret { .. } | AnsibleValueKind::Withheld(_) => return Ok(()),
        };
        self.converted.borrow_mut().extend(digest.map(|digest| (digest, value.kind.clone())));
        Ok(())
    }

    fn decrypt(&self, text: &str) -> Result<SecretBytes, &'static str> {
        let [salt, tag, sealed] = split_envelope(text).ok_or(DAMAGED)?;
        for password in &self.passwords {
            let mut keys = Zeroizing::new([0; 80]);
            pbkdf2::derive(pbkdf2::PBKDF2_HMAC_SHA256, ROUNDS, &salt, password, keys.as_mut_slice());
            let (cipher_key, rest) = keys.split_at(32);
            let (tag_key, counter) = rest.split_at(32);
            if hmac::verify(&hmac::Key::new(hmac::HMAC_SHA256, tag_key), &sealed, &tag).is_ok() {
                return decrypt_blocks(cipher_key, counter, sealed).ok_or(DAMAGED);
            }
        }
        Err("the password is wrong")
    }
}

/// The salt, the authentication tag and the ciphertext.
fn split_envelope(text: &str) -> Option<[Vec<u8>; 3]> {
    // The vault ID at the end of the first line may contain spaces. A folded text has no line ends.
    let text = text.trim();
    let (header, body) = text.split_once(['\n', '\r']).or_else(|| text.split_once(char::is_whitespace))?;
    let ["$ANSIBLE_VAULT", "1.1" | "1.2", "AES256", ..] = header.split(';').map(str::trim).collect::<Vec<_>>()[..]
    else {
        return None;
    };
    let lines = hex::decode(body.split_whitespace().collect::<String>()).ok()?;
    lines.split(|byte| *byte == b'\n').map(|line| hex::decode(line).ok()).collect::<Option<Vec<_>>>()?.try_into().ok()
}

fn decrypt_blocks(key: &[u8], counter: &[u8], sealed: Vec<u8>) -> Option<SecretBytes> {
    let mut bytes = Zeroizing::new(sealed);
    let key = DecryptingKey::ctr(UnboundCipherKey::new(&AES_256, key).ok()?).ok()?;
    key.decrypt(&mut bytes, DecryptionContext::Iv128(FixedLength::try_from(counter).ok()?)).ok()?;
    // The last byte is the length of the padding.
    let length = bytes.len().checked_sub(usize::from(*bytes.last()?))?;
    bytes.truncate(length);
    Some(bytes)
}

fn read_password(path: &Path) -> Result<SecretBytes, Problem> {
    // It may be a pipe.
    let bytes = std::fs::read(path).map(Zeroizing::new).map_err(|error| Problem::io("read", path, &error))?;
    match bytes.trim_ascii() {
        [] => Err(Problem::new(format!("`{}` has no password", path.display()))),
        [b'#', b'!', b'/' | b' ', ..] => Err(Problem::new(format!("`{}` is a program", path.display()))
            .help("suil does not run it: pass its output, as in `--vault-password-file <(PROGRAM)`")),
        password => Ok(Zeroizing::new(password.to_vec())),
    }
}

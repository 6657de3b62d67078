//! Ansible's filters for digests and encodings.

use super::filter_call::{FilterCall, FilterDefinition, FilterResult};
use crate::core::password_hash::{CRYPT_DIGITS, ShaCrypt};
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE};
use minijinja::{Error, State};
use sha2::Digest;

pub const FILTERS: &[FilterDefinition] = &[
    ("hash", "hashtype", |_, call| digest_text(call, call.text("hashtype", "sha1")?)),
    ("md5", "", |_, call| digest_text(call, "md5")),
    ("sha1 checksum", "", |_, call| digest_text(call, "sha1")),
    ("password_hash", "hashtype salt salt_size rounds", hash_password),
    ("to_uuid", "", make_uuid),
    ("b64encode", "encoding urlsafe", |_, call| Ok(choose_alphabet(call)?.encode(call.input_text()?).into())),
    ("b64decode", "encoding urlsafe", |_, call| {
        let bytes = choose_alphabet(call)?.decode(call.input_text()?.split_whitespace().collect::<String>());
        let text = bytes.ok().and_then(|bytes| String::from_utf8(bytes).ok());
        Ok(text.ok_or_else(|| call.refuse("needs Base64 of a text in UTF-8"))?.into())
    }),
    ("urldecode", "", |_, call| {
        Ok(percent_encoding::percent_decode_str(&call.input_string()?.replace('+', " "))
            .decode_utf8_lossy()
            .to_string()
            .into())
    }),
];

/// More rounds of `password_hash` would take seconds for each node.
const MOST_ROUNDS: usize = 1_000_000;

fn choose_alphabet(call: &FilterCall) -> Result<base64::engine::GeneralPurpose, Error> {
    if !call.text("encoding", "utf-8")?.replace('-', "").eq_ignore_ascii_case("utf8") {
        return Err(call.refuse("has only the encoding `utf-8`"));
    }
    Ok(if call.flag("urlsafe", false) { URL_SAFE } else { STANDARD })
}

fn digest_text(call: &FilterCall, algorithm: &str) -> FilterResult {
    let text = call.input_text()?;
    let hex = match algorithm.to_lowercase().as_str() {
        "md5" => hex::encode(md5::compute(text).0),
        "sha1" => hex::encode(sha1::Sha1::digest(text)),
        "sha224" => hex::encode(sha2::Sha224::digest(text)),
        "sha256" => hex::encode(sha2::Sha256::digest(text)),
        "sha384" => hex::encode(sha2::Sha384::digest(text)),
        "sha512" => hex::encode(sha2::Sha512::digest(text)),
        _ => return Err(call.refuse("has only `md5`, `sha1`, `sha224`, `sha256`, `sha384` and `sha512`")),
    };
    Ok(hex.into())
}

/// A UUID of version 5 in Ansible's namespace.
fn make_uuid(_: &mut State, call: &FilterCall) -> FilterResult {
    const NAMESPACE: u128 = 0x361e6d51_faec_444a_9079_341386da8e2e;
    let digest = sha1::Sha1::new().chain_update(NAMESPACE.to_be_bytes()).chain_update(call.input_text()?).finalize();
    let bits = digest.iter().take(16).fold(0u128, |bits, byte| bits << 8 | u128::from(*byte));
    let mut hex = format!("{:032x}", bits & !(0xf << 76 | 0x3 << 62) | 0x5 << 76 | 0x2 << 62);
    [20, 16, 12, 8].into_iter().for_each(|at| hex.insert(at, '-'));
    Ok(hex.into())
}

/// SHA-crypt with a given salt. The default rounds are those of passlib, which Ansible calls.
fn hash_password(_: &mut State, call: &FilterCall) -> FilterResult {
    let salt = call.text("salt", "")?;
    if salt.is_empty() {
        return Err(super::refuse_impure("`password_hash` without a salt", "randomness"));
    }
    if salt.len() > 16 || !salt.bytes().all(|byte| CRYPT_DIGITS.contains(&byte)) {
        return Err(call.refuse("needs a salt of up to 16 letters, digits, `.` and `/`"));
    }
    let is_long = match call.text("hashtype", "sha512")? {
        "sha512" | "sha512_crypt" => true,
        "sha256" | "sha256_crypt" => false,
        _ => return Err(call.refuse("has only `sha512` and `sha256`")),
    };
    let rounds = call.count("rounds")?.unwrap_or(if is_long { 656_000 } else { 535_000 });
    let password = call.input_string()?;
    let variant = if is_long { ShaCrypt::Sha512 } else { ShaCrypt::Sha256 };
    let hash = (rounds <= MOST_ROUNDS).then(|| variant.hash(password, salt, rounds as u32)).flatten();
    Ok(hash.ok_or_else(|| call.refuse("needs 1,000 to 1,000,000 rounds"))?.into())
}

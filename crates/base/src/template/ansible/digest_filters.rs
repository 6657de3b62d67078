//! Ansible's filters for digests and encodings.

use super::filter_call::{FilterCall, FilterDefinition, FilterResult};
use crate::core::digest::to_hex;
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE};
use minijinja::{Error, State};
use sha2::Digest;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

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
        "md5" => to_hex(&md5::compute(text).0),
        "sha1" => to_hex(&sha1::Sha1::digest(text)),
        "sha224" => to_hex(&sha2::Sha224::digest(text)),
        "sha256" => to_hex(&sha2::Sha256::digest(text)),
        "sha384" => to_hex(&sha2::Sha384::digest(text)),
        "sha512" => to_hex(&sha2::Sha512::digest(text)),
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
    let params = (rounds <= MOST_ROUNDS).then(|| sha_crypt::Params::new(rounds as u32).ok()).flatten();
    let params = params.ok_or_else(|| call.refuse("needs 1,000 to 1,000,000 rounds"))?;
    let password = call.input_string()?.as_bytes();
    let rounds = if rounds == 5000 { String::new() } else { format!("rounds={rounds}$") };
    let head = format!("${}${rounds}{salt}$", if is_long { 6 } else { 5 });
    let known = find_hash(sha2::Sha256::new().chain_update(&head).chain_update(password).finalize().into());
    let hash = known.get_or_init(|| match is_long {
        true => encode_crypt(&sha_crypt::sha512_crypt(password, salt.as_bytes(), params)),
        false => encode_crypt(&sha_crypt::sha256_crypt(password, salt.as_bytes(), params)),
    });
    Ok(format!("{head}{hash}").into())
}

/// A hash is slow on purpose, and a template is rendered for each node and each trial. So each is computed once.
fn find_hash(inputs: [u8; 32]) -> Arc<OnceLock<String>> {
    const MOST_KEPT: usize = 10_000;
    static HASHES: Mutex<BTreeMap<[u8; 32], Arc<OnceLock<String>>>> = Mutex::new(BTreeMap::new());
    let mut hashes = HASHES.lock().unwrap_or_else(PoisonError::into_inner);
    if hashes.len() >= MOST_KEPT {
        hashes.clear();
    }
    Arc::clone(hashes.entry(inputs).or_default())
}

const CRYPT_DIGITS: &[u8; 64] = b"./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

/// The text of a SHA-crypt digest. The crate writes it only for salts that it encodes itself.
fn encode_crypt(digest: &[u8]) -> String {
    let third = digest.len() / 3;
    let groups = (0..third).map(|at| {
        let mut group = vec![at, at + third, at + 2 * third];
        if digest.len() == 64 {
            group.rotate_left(at % 3)
        } else {
            group.rotate_right(at % 3)
        }
        group
    });
    let mut text = String::new();
    for group in groups.chain([(3 * third..digest.len()).rev().collect()]) {
        let bits = group.iter().filter_map(|at| digest.get(*at)).fold(0, |bits, byte| bits << 8 | usize::from(*byte));
        text.extend((0..=group.len()).map(|digit| char::from(CRYPT_DIGITS[bits >> (6 * digit) & 63])));
    }
    text
}

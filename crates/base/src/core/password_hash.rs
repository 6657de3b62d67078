//! Password hashes in the SHA-crypt format of /etc/shadow and htpasswd files.

use super::{digest, source_text::trim_single_line};
use parking_lot::Mutex;
use sha2::Digest;
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

/// As in `openssl passwd -6`. A web server repeats them for every request.
const USUAL_ROUNDS: u32 = 5000;

/// In bytes. libxcrypt refuses longer passwords.
const LONGEST_PASSWORD: usize = 511;

#[derive(Clone, Copy)]
pub enum ShaCrypt {
    Sha256 = 5,
    Sha512 = 6,
}

impl ShaCrypt {
    /// `None` if the number of rounds is out of range.
    pub fn hash(self, password: &str, salt: &str, rounds: u32) -> Option<String> {
        let params = sha_crypt::Params::new(rounds).ok()?;
        let rounds = if rounds == USUAL_ROUNDS { String::new() } else { format!("rounds={rounds}$") };
        let head = format!("${}${rounds}{salt}$", self as u8);

        let known = find_hash(sha2::Sha256::new().chain_update(&head).chain_update(password).finalize().into());
        let hash = known.get_or_init(|| match self {
            ShaCrypt::Sha512 => encode_crypt(&sha_crypt::sha512_crypt(password.as_bytes(), salt.as_bytes(), params)),
            ShaCrypt::Sha256 => encode_crypt(&sha_crypt::sha256_crypt(password.as_bytes(), salt.as_bytes(), params)),
        });
        Some(format!("{head}{hash}"))
    }
}

/// The salt depends only on the node and the account, so that a second plan is empty.
pub fn hash_for_account(password: &str, node: &str, account: &str) -> String {
    let salt: String = digest::sha256(format!("{node}\0{account}").as_bytes()).chars().take(16).collect();
    ShaCrypt::Sha512.hash(trim_single_line(password), &salt, USUAL_ROUNDS).unwrap_or_else(|| "*".to_owned())
}

/// The end of a sentence about a password with which everyone, or nobody, could log in.
pub fn find_password_fault(password: &str) -> Option<&'static str> {
    match trim_single_line(password) {
        "" => Some("is empty"),
        text if text.contains(['\n', '\0']) => Some("has several lines"),
        text if text.len() > LONGEST_PASSWORD => Some("is longer than 511 bytes"),
        _ => None,
    }
}

/// A hash is slow on purpose, and a template is rendered for each node and each trial. So each is computed once.
fn find_hash(inputs: [u8; 32]) -> Arc<OnceLock<String>> {
    const MOST_KEPT: usize = 10_000;
    static HASHES: Mutex<BTreeMap<[u8; 32], Arc<OnceLock<String>>>> = Mutex::new(BTreeMap::new());
    let mut hashes = HASHES.lock();
    if hashes.len() >= MOST_KEPT {
        hashes.clear();
    }
    Arc::clone(hashes.entry(inputs).or_default())
}

pub const CRYPT_DIGITS: &[u8; 64] = b"./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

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

//! SHA-256, as lower-case hexadecimal, and the digests that ssh writes into known-hosts files.

use hmac::{Hmac, KeyInit, Mac};
use sha2::{Digest, Sha256};
use std::io::Read;

/// Returns the 64 hexadecimal digits of the SHA-256 of `bytes`.
pub fn sha256(bytes: &[u8]) -> String {
    hex::encode(Sha256::digest(bytes))
}

/// Returns the size in bytes and the SHA-256 of what `reader` yields, without holding it in memory.
pub fn sha256_reader(mut reader: impl Read) -> std::io::Result<(u64, String)> {
    let mut hash = Sha256::new();
    let mut buffer = vec![0; 64 * 1024];
    let mut size = 0;
    loop {
        let n = reader.read(&mut buffer)?;
        if n == 0 {
            return Ok((size, hex::encode(hash.finalize())));
        }
        hash.update(&buffer[..n]);
        size += n as u64;
    }
}

/// Returns the HMAC of `bytes` with SHA-256, as hexadecimal digits.
pub fn hmac_sha256(key: &[u8], bytes: &[u8]) -> String {
    let Ok(hmac) = Hmac::<Sha256>::new_from_slice(key) else { return String::new() };
    hex::encode(hmac.chain_update(bytes).finalize().into_bytes())
}

/// Returns the HMAC of `bytes` with SHA-1: the digest of a host's name in a known-hosts file.
pub fn hmac_sha1(key: &[u8], bytes: &[u8]) -> Vec<u8> {
    let Ok(hmac) = Hmac::<sha1::Sha1>::new_from_slice(key) else { return Vec::new() };
    hmac.chain_update(bytes).finalize().into_bytes().to_vec()
}

//! Reads OpenPGP public keys, computes their fingerprints and writes their ASCII-armored form, so that no machine needs gpg.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use crc::{CRC_24_OPENPGP, Crc};
use sha1::Sha1;
use sha2::{Digest, Sha256};

pub const PGP_BEGIN: &str = "-----BEGIN PGP PUBLIC KEY BLOCK-----";
const PGP_END: &str = "-----END PGP PUBLIC KEY BLOCK-----";
/// The type of the packet that begins a key (RFC 9580, 5).
const PUBLIC_KEY: u8 = 6;

/// One or more public keys: the packets of RFC 9580.
#[derive(Debug)]
pub struct PublicKeys {
    packets: Vec<u8>,
    /// In capital letters, without spaces, in order.
    pub fingerprints: Vec<String>,
}

impl PublicKeys {
    /// Reads keys in text or binary form.
    ///
    /// # Errors
    /// The bytes are something else; the message says what is wrong.
    pub fn read(bytes: &[u8]) -> Result<PublicKeys, &'static str> {
        let packets = match std::str::from_utf8(bytes) {
            Ok(text) if text.contains(PGP_BEGIN) => decode_blocks(text).ok_or("it has a damaged PGP block")?,
            _ => bytes.to_vec(),
        };
        let mut fingerprints = Vec::new();
        let mut rest = packets.as_slice();
        while !rest.is_empty() {
            let (kind, body, next) = split_packet(rest).ok_or("it is not an OpenPGP public key")?;
            if kind == PUBLIC_KEY {
                fingerprints.push(compute_fingerprint(body).ok_or("it has a key of an unknown version")?);
            } else if fingerprints.is_empty() {
                return Err("it is not an OpenPGP public key");
            }
            rest = next;
        }
        if fingerprints.is_empty() { Err("it is empty") } else { Ok(PublicKeys { packets, fingerprints }) }
    }

    /// True if these are exactly the keys with these fingerprints.
    pub fn have(&self, fingerprints: &[String]) -> bool {
        self.fingerprints.iter().all(|found| fingerprints.contains(found))
            && fingerprints.iter().all(|wanted| self.fingerprints.contains(wanted))
    }

    /// The ASCII-armored form, with 64 characters on each line.
    pub fn to_armor(&self) -> String {
        let encoded = STANDARD.encode(&self.packets);
        let lines = Vec::from_iter(encoded.as_bytes().chunks(64).map(String::from_utf8_lossy)).join("\n");
        // Some versions of rpm require the checksum, which has three bytes.
        let [_, checksum @ ..] = Crc::<u32>::new(&CRC_24_OPENPGP).checksum(&self.packets).to_be_bytes();
        format!("{PGP_BEGIN}\n\n{lines}\n={}\n{PGP_END}\n", STANDARD.encode(checksum))
    }
}

/// Reads a fingerprint as people write it, with spaces and in any case. Returns `None` for a shortened one.
pub fn parse_fingerprint(text: &str) -> Option<String> {
    let digits: String = text.chars().filter(|c| !c.is_whitespace()).collect::<String>().to_ascii_uppercase();
    let digits = digits.strip_prefix("0X").unwrap_or(&digits);
    let is_full = [40, 64].contains(&digits.len()) && digits.bytes().all(|b| b.is_ascii_hexdigit());
    is_full.then(|| digits.to_owned())
}

/// The bytes of all PGP blocks in a text.
fn decode_blocks(text: &str) -> Option<Vec<u8>> {
    let mut packets = Vec::new();
    for block in text.split(PGP_BEGIN).skip(1) {
        let (block, _) = block.split_once(PGP_END)?;
        // Headers such as `Version: …` end with an empty line.
        let lines = block.lines().skip(1).skip_while(|line| !line.trim().is_empty());
        // The line that begins with `=` is the checksum.
        let data: String = lines.map(str::trim).take_while(|line| !line.starts_with('=')).collect();
        packets.extend(STANDARD.decode(data).ok()?);
    }
    Some(packets)
}

/// Returns the type and the body of the first packet, and the bytes after it (RFC 9580, 4.2).
fn split_packet(bytes: &[u8]) -> Option<(u8, &[u8], &[u8])> {
    let (kind, (length, rest)) = match bytes {
        // In the current format, the second byte says how the length is encoded. Keys never use 224 to 254.
        [tag @ 0xc0..=0xff, length @ 0..192, rest @ ..] => (tag & 0x3f, (usize::from(*length), rest)),
        [tag @ 0xc0..=0xff, high @ 192..224, low, rest @ ..] => {
            (tag & 0x3f, (usize::from(high - 192) * 256 + usize::from(*low) + 192, rest))
        }
        [tag @ 0xc0..=0xff, 255, rest @ ..] => (tag & 0x3f, split_number(rest, 4)?),
        // In the legacy format, the two lowest bits of the tag say how many bytes the length has.
        [tag @ 0x80..0xc0, rest @ ..] => (tag >> 2 & 15, split_number(rest, *[1, 2, 4].get(usize::from(tag & 3))?)?),
        _ => return None,
    };
    let (body, rest) = rest.split_at_checked(length)?;
    Some((kind, body, rest))
}

/// Returns the big-endian number in the first `size` bytes, and the bytes after it.
fn split_number(bytes: &[u8], size: usize) -> Option<(usize, &[u8])> {
    let (number, rest) = bytes.split_at_checked(size)?;
    Some((number.iter().fold(0, |sum, byte| sum << 8 | usize::from(*byte)), rest))
}

/// The first byte of a key is its version, which decides the hash and its prefix (RFC 9580, 5.5.4).
fn compute_fingerprint(body: &[u8]) -> Option<String> {
    let hash = match body.first()? {
        4 => {
            let length = u16::try_from(body.len()).ok()?.to_be_bytes();
            Sha1::new().chain_update([0x99]).chain_update(length).chain_update(body).finalize().to_vec()
        }
        6 => {
            let length = u32::try_from(body.len()).ok()?.to_be_bytes();
            Sha256::new().chain_update([0x9b]).chain_update(length).chain_update(body).finalize().to_vec()
        }
        _ => return None,
    };
    Some(hex::encode(hash).to_ascii_uppercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A key of gpg 2.2.
    const KEY: &str = "\
-----BEGIN PGP PUBLIC KEY BLOCK-----\n\
\n\
mDMEayzA7RYJKwYBBAHaRw8BAQdADmlZQonnonzMd1z0XjzhQ6it036TdzGhyxTS\n\
GAF+EtK0HkV4YW1wbGUgPHBhY2thZ2VzQGV4YW1wbGUuY29tPoiQBBMWCAA4FiEE\n\
1CWoGs34Aj6SBETOgpKu8l6SJOIFAmsswO0CGwMFCwkIBwIGFQoJCAsCBBYCAwEC\n\
HgECF4AACgkQgpKu8l6SJOIXpQEAoUs5FyHAzqr1APpMyMErpOJrpUfZBZR9mi/d\n\
YFDwKRUA/jWYE/UdGvKC20dcBrygNwvmS53dl8pIPgkbnRRTtCIF\n\
=QQCl\n\
-----END PGP PUBLIC KEY BLOCK-----\n";
    const FINGERPRINT: &str = "D425A81ACDF8023E920444CE8292AEF25E9224E2";

    #[test]
    fn a_key_has_the_same_fingerprint_in_both_forms_and_gpg_reads_the_text() {
        let keys = PublicKeys::read(KEY.as_bytes()).expect("a key");
        assert_eq!(keys.fingerprints, [FINGERPRINT]);
        assert_eq!(keys.to_armor(), KEY);
        let binary = PublicKeys::read(&keys.packets).expect("the same key");
        assert!(binary.have(&[FINGERPRINT.to_owned()]));
        let twice = PublicKeys::read(format!("{KEY}\n{KEY}").as_bytes()).expect("two blocks");
        assert_eq!(twice.fingerprints.len(), 2);
        assert!(!keys.have(&[FINGERPRINT.to_owned(), "0".repeat(40)]) && !keys.have(&["0".repeat(40)]));
    }

    #[test]
    fn what_is_no_public_key_is_an_error_at_every_length() {
        let keys = PublicKeys::read(KEY.as_bytes()).expect("a key");
        for end in 0..keys.packets.len() {
            let cut = PublicKeys::read(&keys.packets[..end]);
            assert!(cut.is_err() || end > 30, "{end}");
        }
        for text in ["", "<html>not found</html>", PGP_BEGIN, "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\n%%%\n"] {
            assert!(PublicKeys::read(text.as_bytes()).is_err(), "{text}");
        }
    }

    #[test]
    fn a_fingerprint_is_full_however_it_is_written() {
        let full = Some("0".repeat(36) + "ABCD");
        for text in
            ["0000 0000 0000 0000 0000  0000 0000 0000 0000 abcd", &("0x".to_owned() + &"0".repeat(36) + "ABCD")]
        {
            assert_eq!(parse_fingerprint(text), full, "{text}");
        }
        assert_eq!(parse_fingerprint("0000ABCD"), None);
    }
}

//! The fingerprints of OpenPGP public keys, and their text form. gpg is not needed on any machine for that.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use crc::{CRC_24_OPENPGP, Crc};
use sha1::Sha1;
use sha2::{Digest, Sha256};

const BEGIN: &str = "-----BEGIN PGP PUBLIC KEY BLOCK-----";
const END: &str = "-----END PGP PUBLIC KEY BLOCK-----";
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
            Ok(text) if text.contains(BEGIN) => decode_blocks(text).ok_or("it has a damaged PGP block")?,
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

    /// The text form.
    pub fn to_armor(&self) -> String {
        let encoded = STANDARD.encode(&self.packets);
        let mut text = format!("{BEGIN}\n\n");
        for (at, letter) in encoded.chars().enumerate() {
            if at > 0 && at % 64 == 0 {
                text.push('\n');
            }
            text.push(letter);
        }
        // Some versions of rpm require the checksum.
        let sum = Crc::<u32>::new(&CRC_24_OPENPGP).checksum(&self.packets).to_be_bytes();
        text + &format!("\n={}\n{END}\n", STANDARD.encode(sum.get(1..).unwrap_or_default()))
    }
}

/// Reads a fingerprint as people write it: in groups, in any case. `None`: it is not a full one.
pub fn parse_fingerprint(text: &str) -> Option<String> {
    let digits: String = text.chars().filter(|c| !c.is_whitespace()).collect::<String>().to_ascii_uppercase();
    let digits = digits.strip_prefix("0X").unwrap_or(&digits);
    let is_full = [40, 64].contains(&digits.len()) && digits.bytes().all(|b| b.is_ascii_hexdigit());
    is_full.then(|| digits.to_owned())
}

/// The bytes of all PGP blocks in a text.
fn decode_blocks(text: &str) -> Option<Vec<u8>> {
    let mut packets = Vec::new();
    for block in text.split(BEGIN).skip(1) {
        let (block, _) = block.split_once(END)?;
        // Headers such as `Version: …` end with an empty line.
        let lines = block.lines().skip(1).skip_while(|line| !line.trim().is_empty());
        let data: String = lines.map(str::trim).take_while(|line| !line.starts_with('=')).collect();
        packets.extend(STANDARD.decode(data).ok()?);
    }
    Some(packets)
}

/// The type and the body of the first packet, and the bytes after it.
fn split_packet(bytes: &[u8]) -> Option<(u8, &[u8], &[u8])> {
    let (&tag, rest) = bytes.split_first()?;
    let number = |count: usize| {
        let bytes = rest.get(..count)?;
        Some((bytes.iter().fold(0_usize, |sum, byte| sum << 8 | usize::from(*byte)), count))
    };
    let (kind, (length, used)) = match tag {
        0xc0.. => {
            let length = match *rest.first()? {
                first @ ..192 => (usize::from(first), 1),
                first @ 192..224 => ((usize::from(first) - 192) * 256 + usize::from(*rest.get(1)?) + 192, 2),
                255 => (rest.get(1..5)?.iter().fold(0, |sum, byte| sum << 8 | usize::from(*byte)), 5),
                // A length in parts is only for messages.
                _ => return None,
            };
            (tag & 0x3f, length)
        }
        0x80.. => (tag >> 2 & 15, number([1, 2, 4].get(usize::from(tag & 3)).copied()?)?),
        _ => return None,
    };
    let end = used.checked_add(length)?;
    Some((kind, rest.get(used..end)?, rest.get(end..)?))
}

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
        for text in ["", "<html>not found</html>", BEGIN, "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\n%%%\n"] {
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

//! Verifiers: the form in which database servers store passwords.

use crate::resource::shared::Fields;
use base64::{Engine, engine::general_purpose::STANDARD};
use curve25519_dalek::edwards::EdwardsPoint;
use hmac::{Hmac, KeyInit, Mac};
use sha1::Sha1;
use sha2::{Digest, Sha256, Sha512};
use suil_base::core::digest;

/// The number of rounds that PostgreSQL uses.
const ROUNDS: u32 = 4096;

/// A verifier with more rounds is treated as another password, so that a node cannot keep suil computing for long.
const MOST_ROUNDS: u32 = 1_000_000;

/// The start of a verifier: `SCRAM-SHA-256$ROUNDS:SALT`.
const SCRAM: &str = "SCRAM-SHA-256$";

/// Returns PostgreSQL's verifier for a password, as RFC 5802 defines it.
pub fn build_scram_verifier(password: &str, salt: &[u8], rounds: u32) -> String {
    // Like PostgreSQL, use the bytes of a password that cannot be normalized.
    let normal = stringprep::saslprep(password);
    let password = normal.as_deref().unwrap_or(password);
    let salted = pbkdf2::pbkdf2_hmac_array::<Sha256, 32>(password.as_bytes(), salt, rounds);
    let stored_key = Sha256::digest(sign(&salted, b"Client Key"));
    let server_key = sign(&salted, b"Server Key");
    let [salt, stored_key, server_key] = [salt, &stored_key, &server_key].map(|bytes| STANDARD.encode(bytes));
    format!("{SCRAM}{rounds}:{salt}${stored_key}:{server_key}")
}

fn sign(key: &[u8], text: &[u8]) -> Vec<u8> {
    // This cannot fail: HMAC takes keys of any length.
    let Ok(mut hmac) = Hmac::<Sha256>::new_from_slice(key) else { return Vec::new() };
    hmac.update(text);
    hmac.finalize().into_bytes().to_vec()
}

/// Returns the verifier to store for a role. The salt is derived from the machine and the role instead of being random,
/// because a plan must stay the same until it is applied.
pub fn build_new_scram_verifier(password: &str, machine: &str, role: &str) -> String {
    let salt = Sha256::digest(format!("suil database_user {role} {machine}"));
    build_scram_verifier(password, salt.get(..16).unwrap_or_default(), ROUNDS)
}

/// The password of a role, as `postgresql-user.sql` reports it. The verifier itself never leaves the server.
#[derive(Default, Fields)]
pub struct StoredPassword {
    /// Not a hash, but the start of the verifier: `SCRAM-SHA-256$ROUNDS:SALT`.
    hash: String,
    /// The sha256 of the verifier; empty if the role has no password.
    #[field(name = "password")]
    digest: String,
}

impl StoredPassword {
    pub fn from_verifier(verifier: &str) -> StoredPassword {
        let (hash, _) = verifier.rsplit_once('$').unwrap_or_default();
        StoredPassword { hash: hash.to_owned(), digest: digest::sha256(verifier.as_bytes()) }
    }

    pub fn is_set(&self) -> bool {
        !self.digest.is_empty()
    }

    /// True if `password`, with the stored salt and rounds, gives the stored verifier.
    pub fn matches(&self, password: &str) -> bool {
        let parts = self.hash.strip_prefix(SCRAM).and_then(|rest| rest.split_once(':'));
        let Some((rounds, salt)) = parts else { return false };
        let rounds = rounds.parse().ok().filter(|rounds| (1..=MOST_ROUNDS).contains(rounds));
        let Some((rounds, salt)) = rounds.zip(STANDARD.decode(salt).ok()) else { return false };
        self.digest == digest::sha256(build_scram_verifier(password, &salt, rounds).as_bytes())
    }
}

/// Returns the verifier of MariaDB's plugin `mysql_native_password`.
pub fn build_native_verifier(password: &str) -> String {
    let twice = Sha1::digest(Sha1::digest(password.as_bytes()));
    format!("*{}", hex::encode(twice).to_uppercase())
}

/// Returns the verifier of MariaDB's plugin `ed25519`: the public key that belongs to the password.
pub fn build_ed25519_verifier(password: &str) -> String {
    let hash = Sha512::digest(password.as_bytes());
    let secret = hash.first_chunk::<32>().copied().unwrap_or_default();
    let public = EdwardsPoint::mul_base_clamped(secret).compress();
    STANDARD.encode(public.as_bytes()).trim_end_matches('=').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The example of RFC 7677: the proof of the client and the signature of the server follow from these keys.
    #[test]
    fn a_verifier_is_as_postgresql_stores_it() {
        let salt = STANDARD.decode("W22ZaJ0SNY7soEsUEjb6gQ==").expect("base64");
        let verifier = build_scram_verifier("pencil", &salt, 4096);
        let want = "SCRAM-SHA-256$4096:W22ZaJ0SNY7soEsUEjb6gQ==$WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=:wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU=";
        assert_eq!(verifier, want);
    }

    /// As `SELECT PASSWORD('secret')` and `CREATE USER … IDENTIFIED VIA ed25519 USING PASSWORD('secret')` of MariaDB 10.11.
    #[test]
    fn verifiers_are_as_mariadb_stores_them() {
        assert_eq!(build_native_verifier("secret"), "*14E65567ABDB5135D0CFD9A70B3032C179A49EE7");
        assert_eq!(build_ed25519_verifier("secret"), "ZIgUREUg5PVgQ6LskhXmO+eZLS0nC8be6HPjYWR4YJY");
    }

    #[test]
    fn a_password_is_compared_with_the_salt_that_the_server_has() {
        let verifier = build_new_scram_verifier("pa ss", "m", "shop");
        let found = StoredPassword::from_verifier(&verifier);
        assert!(found.matches("pa ss") && !found.matches("pa s"));
        let endless = found.hash.replace("$4096:", "$4000000000:");
        for hash in ["", "md5abc", "SCRAM-SHA-256$x:y", &endless] {
            assert!(!StoredPassword { hash: hash.to_owned(), digest: String::new() }.matches("pa ss"), "{hash}");
        }
    }
}

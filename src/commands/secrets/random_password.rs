//! The passwords of `suil encrypt --generate`.

use suil_base::core::Problem;
use zeroize::Zeroizing;

/// About 190 bits, and short enough for programs that cut a password off, as MySQL's replication does after 32 characters.
const LENGTH: usize = 32;

/// Returns letters and digits, which need no quoting in a URL, a shell or a configuration file. The first is a letter, so
/// that no program reads the password as a number.
pub(super) fn generate_password() -> Result<Zeroizing<Vec<u8>>, Problem> {
    let mut password = Zeroizing::new(Vec::with_capacity(LENGTH));
    let mut random_bytes = Zeroizing::new([0; 256]);

    while password.len() < LENGTH {
        getrandom::fill(&mut *random_bytes)
            .map_err(|error| Problem::new(format!("cannot get random numbers from the system: {error}")))?;

        // Skipping the other bytes keeps all characters equally likely.
        for byte in random_bytes.iter() {
            let fits = if password.is_empty() { byte.is_ascii_alphabetic() } else { byte.is_ascii_alphanumeric() };
            if fits && password.len() < LENGTH {
                password.push(*byte);
            }
        }
    }
    Ok(password)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn passwords_differ_begin_with_a_letter_and_use_all_letters_and_digits() {
        let passwords = BTreeSet::from_iter((0..500).map(|_| generate_password().expect("a password").to_vec()));
        assert_eq!(passwords.len(), 500);
        assert!(passwords.iter().all(|password| password.len() == 32 && password[0].is_ascii_alphabetic()));

        let used = BTreeSet::from_iter(passwords.into_iter().flatten());
        assert_eq!(used, (b'0'..=b'9').chain(b'A'..=b'Z').chain(b'a'..=b'z').collect::<BTreeSet<u8>>());
    }
}

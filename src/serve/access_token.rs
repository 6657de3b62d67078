//! Authenticates requests with a token, or with the session of a browser that sent it.

use crate::project::settings::find_user_folder;
use aws_lc_rs::constant_time::verify_slices_are_equal;
use parking_lot::Mutex;
use sha2::{Digest, Sha256};
use std::collections::HashMap;
use std::io::ErrorKind;
use std::path::PathBuf;
use std::time::{Duration, Instant};
use suil_base::core::{Problem, clock, file};

/// The shortest valid token, in characters.
pub const LEAST: usize = 16;
const OWN_TOKEN: &str = "give a token with `--token-file FILE` or SUIL_TOKEN";
/// How long a browser stays logged in.
const SESSION: Duration = Duration::from_secs(12 * 3600);
/// The largest number of sessions. The oldest is removed for a new one.
const MOST: usize = 1000;

/// The required token. Only its digest is stored, so that comparisons do not reveal its length.
pub struct AccessToken {
    digest: [u8; 32],
    /// The file or variable that has it.
    pub origin: String,
    /// Browsers do not keep cookies apart by port, so each process has a name of its own. Its sessions end with it anyway.
    pub cookie_name: String,
    /// The digest of the code in the login link, until a browser has used it.
    login_code: Mutex<Option<[u8; 32]>>,
    /// By the digest of the session's id, with the time when it ends.
    sessions: Mutex<HashMap<[u8; 32], Instant>>,
}

fn hash_text(text: &str) -> [u8; 32] {
    Sha256::digest(text.as_bytes()).into()
}

/// `None` if the system cannot provide random bytes.
fn create_random_text() -> Option<String> {
    let mut bytes = [0; 16];
    aws_lc_rs::rand::fill(&mut bytes).ok()?;
    Some(hex::encode(bytes))
}

/// Returns the file with the user's own token, and creates it on the first start. It stays, so that programs keep their access.
pub fn ensure_default_file() -> Result<PathBuf, Problem> {
    let Some(folder) = find_user_folder() else {
        return Err(Problem::new("cannot choose a file for the token: HOME is not set").help(OWN_TOKEN));
    };
    let path = folder.join("serve.token");
    if path.exists() {
        return Ok(path);
    }

    let token = create_random_text().ok_or_else(|| Problem::new("the system's random numbers failed"))?;
    file::create_private_folder(&folder).map_err(|problem| problem.help(OWN_TOKEN))?;
    match file::create_new(&path, format!("{token}\n").as_bytes(), 0o600) {
        // Another server has just created it.
        Err(error) if error.kind() != ErrorKind::AlreadyExists => {
            Err(Problem::io("write", &path, &error).help(OWN_TOKEN))
        }
        _ => Ok(path),
    }
}

impl AccessToken {
    /// `None` if the text is too short.
    pub fn new(text: &str, origin: &str) -> Option<AccessToken> {
        (text.chars().count() >= LEAST).then(|| AccessToken {
            digest: hash_text(text),
            origin: origin.to_owned(),
            cookie_name: format!("suil_{}", create_random_text().unwrap_or_default()),
            login_code: Mutex::default(),
            sessions: Mutex::default(),
        })
    }

    /// A link has a code in place of the token, because a browser's history and arguments are no place for the token.
    pub fn create_login_code(&self) -> Option<String> {
        let code = create_random_text()?;
        *self.login_code.lock() = Some(hash_text(&code));
        Some(code)
    }

    /// True for the first use of the right code.
    pub fn use_login_code(&self, code: &str) -> bool {
        let mut known = self.login_code.lock();
        known.take_if(|digest| *digest == hash_text(code)).is_some()
    }

    /// True for the token.
    pub fn matches(&self, text: &str) -> bool {
        verify_slices_are_equal(&hash_text(text), &self.digest).is_ok()
    }

    /// Begins a session and returns its id; `None` if the system cannot provide random bytes.
    pub fn begin_session(&self) -> Option<String> {
        let name = create_random_text()?;
        let now = clock::instant();
        let mut sessions = self.sessions.lock();
        sessions.retain(|_, until| *until > now);
        if sessions.len() >= MOST
            && let Some(oldest) = sessions.iter().min_by_key(|(_, until)| **until).map(|(name, _)| *name)
        {
            sessions.remove(&oldest);
        }
        sessions.insert(hash_text(&name), now + SESSION);
        Some(name)
    }

    /// True for the id of a valid session.
    pub fn has_session(&self, session: &str) -> bool {
        // The lookup uses the digest, so its duration reveals nothing about the id.
        let sessions = self.sessions.lock();
        sessions.get(&hash_text(session)).is_some_and(|until| *until > clock::instant())
    }

    pub fn end_session(&self, session: &str) {
        self.sessions.lock().remove(&hash_text(session));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_login_code_works_once() {
        let token = AccessToken::new("sixteen letters!", "a test").expect("a token");
        assert!(!token.use_login_code(""));

        let code = token.create_login_code().expect("a code");
        assert!(!token.use_login_code("another") && !token.matches(&code));
        assert!(token.use_login_code(&code) && !token.use_login_code(&code));
    }

    #[test]
    fn a_short_token_is_none_and_only_the_token_itself_is_it() {
        assert!(AccessToken::new("fifteen letters", "a test").is_none());
        let token = AccessToken::new("sixteen letters!", "a test").expect("a token");
        assert!(token.matches("sixteen letters!"));
        for other in ["", "sixteen letters", "sixteen letters!!", "Sixteen letters!"] {
            assert!(!token.matches(other), "{other}");
        }
    }

    #[test]
    fn a_session_is_good_until_it_ends() {
        let token = AccessToken::new("sixteen letters!", "a test").expect("a token");
        let session = token.begin_session().expect("a session");
        assert!(token.has_session(&session) && !token.has_session("sixteen letters!") && !token.has_session(""));
        token.end_session(&session);
        assert!(!token.has_session(&session));
    }

    #[test]
    fn sessions_do_not_pile_up() {
        let token = AccessToken::new("sixteen letters!", "a test").expect("a token");
        for _ in 0..MOST + 5 {
            token.begin_session().expect("a session");
        }
        assert!(token.sessions.lock().len() <= MOST);
    }
}

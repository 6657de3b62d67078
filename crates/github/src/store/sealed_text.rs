//! Texts that only this server can read, such as the tokens of users. They are encrypted with `session_key`.

use super::github_server::GithubServer;
use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use suil_base::core::Problem;

/// # Errors
/// The system has none.
pub fn random_bytes<const N: usize>() -> Result<[u8; N], Problem> {
    let mut bytes = [0; N];
    aws_lc_rs::rand::fill(&mut bytes).map_err(|_| Problem::new("the system's random numbers failed"))?;
    Ok(bytes)
}

/// The server's key: from the settings, or else one that all processes share through the store.
fn session_key(server: &GithubServer) -> Result<LessSafeKey, Problem> {
    let text = match &server.settings.session_key {
        Some(key) => key.to_string(),
        None => server.database.keep_first_value("session_key", || Ok(hex::encode(random_bytes::<32>()?)))?,
    };
    let bytes = hex::decode(text).unwrap_or_default();
    let key = UnboundKey::new(&AES_256_GCM, &bytes).map_err(|_| Problem::new("the session key is not valid"))?;
    Ok(LessSafeKey::new(key))
}

/// Encrypts a text.
pub fn seal(server: &GithubServer, text: &str) -> Result<String, Problem> {
    let nonce = random_bytes::<NONCE_LEN>()?;
    let mut content = text.as_bytes().to_vec();
    let sealed =
        session_key(server)?.seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::empty(), &mut content);
    sealed.map_err(|_| Problem::new("the session cannot be encrypted"))?;
    Ok(URL_SAFE_NO_PAD.encode([nonce.to_vec(), content].concat()))
}

/// Decrypts a text; `None` if it was changed, or encrypted with another key.
pub fn open(server: &GithubServer, sealed: &str) -> Result<Option<String>, Problem> {
    let Ok(bytes) = URL_SAFE_NO_PAD.decode(sealed) else { return Ok(None) };
    let Some((nonce, content)) = bytes.split_first_chunk::<NONCE_LEN>() else { return Ok(None) };
    let mut content = content.to_vec();
    let opened = session_key(server)?.open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::empty(), &mut content);
    Ok(opened.ok().map(|text| String::from_utf8_lossy(text).into_owned()))
}

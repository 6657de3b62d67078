//! The plan of a stack as an artifact: encrypted by the job that made it, downloaded and decrypted by the one that applies it.

use crate::project::settings::read_variable;
use age::x25519::Identity;
use serde_json::Value;
use std::io::{Cursor, Read};
use std::path::Path;
use suil_base::core::{Problem, file, problem::ProblemKind};
use suil_base::http::create_agent;
use ureq::Agent;
use ureq::http::header;
use zeroize::Zeroizing;

/// The start of every encrypted file.
const ENCRYPTED: &[u8] = b"age-encryption.org/";
/// The largest artifact that is read.
const MAX_ARTIFACT: u64 = 1 << 30;

/// Downloads the artifact with a plan.
///
/// # Errors
/// GitHub no longer has the artifact, or the job may not read it.
pub fn download_plan(workflow_run: i64, name: &str) -> Result<Vec<u8>, Problem> {
    if read_variable("GITHUB_TOKEN").is_none() {
        return Err(Problem::usage("`GITHUB_TOKEN` is not set")
            .help("add `GITHUB_TOKEN: ${{ github.token }}` to `env` of the step"));
    }
    download_artifact(workflow_run, name).map_err(|what| {
        Problem::new(format!("the plan `{name}` cannot be downloaded: {what}"))
            .help("comment `suil plan`, then `suil apply`; the job needs `permissions: {actions: read}`")
            .kind(ProblemKind::Refused)
    })
}

/// The content of the only file of an artifact, or the reason why it cannot be downloaded.
pub fn download_artifact(workflow_run: i64, name: &str) -> Result<Vec<u8>, String> {
    let api = read_variable("GITHUB_API_URL").unwrap_or_else(|| "https://api.github.com".to_owned());
    let repo = read_variable("GITHUB_REPOSITORY").unwrap_or_default();
    let token = read_variable("GITHUB_TOKEN").unwrap_or_default();
    let agent = create_agent(api.starts_with("http://")).map_err(|problem| problem.what)?;
    let escaped = percent_encoding::utf8_percent_encode(name, percent_encoding::NON_ALPHANUMERIC);
    let list = format!("{api}/repos/{repo}/actions/runs/{workflow_run}/artifacts?name={escaped}");
    let text = get(&agent, &list, Some(&token)).and_then(|answer| answer.into_text())?;
    let list: Value = serde_json::from_slice(&text).map_err(|_| "GitHub's answer is not JSON")?;
    let artifacts = list.get("artifacts").and_then(Value::as_array).into_iter().flatten();
    let newest = artifacts.filter_map(|one| one.get("id")?.as_i64()).max().ok_or("it no longer exists")?;
    let file = format!("{api}/repos/{repo}/actions/artifacts/{newest}/zip");
    let packed = match get(&agent, &file, Some(&token))? {
        Answer::Content(bytes) => bytes,
        // The storage is on another host, which refuses the token.
        Answer::Redirect(target) if target.starts_with("https://") || api.starts_with("http://") => {
            get(&agent, &target, None).and_then(Answer::into_text)?
        }
        Answer::Redirect(_) => return Err("GitHub redirects to an address without TLS".to_owned()),
    };
    unpack(packed)
}

enum Answer {
    Content(Vec<u8>),
    Redirect(String),
}

impl Answer {
    fn into_text(self) -> Result<Vec<u8>, String> {
        match self {
            Answer::Content(bytes) => Ok(bytes),
            Answer::Redirect(_) => Err("GitHub redirects unexpectedly".to_owned()),
        }
    }
}

fn get(agent: &Agent, address: &str, token: Option<&str>) -> Result<Answer, String> {
    let mut request = agent.get(address);
    if let Some(token) = token {
        request = request.header(header::AUTHORIZATION, format!("Bearer {token}"));
    }
    let mut response = request.call().map_err(|e| e.to_string())?;
    match response.status().as_u16() {
        200 => response
            .body_mut()
            .with_config()
            .limit(MAX_ARTIFACT)
            .read_to_vec()
            .map(Answer::Content)
            .map_err(|e| e.to_string()),
        301 | 302 | 307 | 308 => {
            let target = response.headers().get(header::LOCATION).and_then(|target| target.to_str().ok());
            Ok(Answer::Redirect(target.unwrap_or_default().to_owned()))
        }
        410 => Err("it no longer exists".to_owned()),
        status => Err(format!("GitHub answers with status {status}")),
    }
}

/// The first file of a zip archive.
fn unpack(packed: Vec<u8>) -> Result<Vec<u8>, String> {
    let mut archive = zip::ZipArchive::new(Cursor::new(packed)).map_err(|e| e.to_string())?;
    let file = archive.by_index(0).map_err(|e| e.to_string())?;
    let mut content = Vec::new();
    file.take(MAX_ARTIFACT).read_to_end(&mut content).map_err(|e| e.to_string())?;
    Ok(content)
}

/// Encrypts a file in its place, for the owner of `recipient`.
pub fn encrypt_plan(path: &Path, recipient: &str) -> Result<(), Problem> {
    let failed = |what: String| Problem::new(format!("the plan cannot be encrypted: {what}"));
    #[expect(deprecated, reason = "jobs and servers of every release use X25519")]
    let recipient: age::x25519::Recipient = recipient.parse().map_err(|e: &str| failed(e.to_owned()))?;
    let plain = Zeroizing::new(file::read(path).map_err(|e| Problem::io("read", path, &e))?);
    let sealed = age::encrypt(&recipient, &plain).map_err(|e| failed(e.to_string()))?;
    file::write(path, &sealed, 0o600)
}

/// Decrypts a plan. Those of other programs are not encrypted.
///
/// # Errors
/// The server has given no key, or another one.
pub fn decrypt_plan(bytes: Vec<u8>, key: Option<&str>) -> Result<Vec<u8>, Problem> {
    if !bytes.starts_with(ENCRYPTED) {
        return Ok(bytes);
    }
    let identity = key.and_then(|key| key.parse::<Identity>().ok());
    let plain = identity.and_then(|identity| age::decrypt(&identity, &bytes).ok());
    plain.ok_or_else(|| {
        Problem::new("the plan cannot be decrypted")
            .help("comment `suil plan`, then `suil apply`")
            .kind(ProblemKind::Refused)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use age::secrecy::ExposeSecret;

    #[test]
    fn only_its_key_opens_a_plan() {
        let room = tempfile::tempdir().expect("a folder");
        let path = room.path().join("plan");
        std::fs::write(&path, "password").expect("a plan");
        let [own, other] = [(), ()].map(|()| suil_base::data::generate_identity());
        encrypt_plan(&path, &own.to_public().to_string()).expect("encrypted");
        let sealed = std::fs::read(&path).expect("a file");
        assert!(!sealed.windows(8).any(|bytes| bytes == b"password"));
        let [own, other] = [own, other].map(|key| key.to_string().expose_secret().to_owned());
        assert_eq!(decrypt_plan(sealed.clone(), Some(&own)).expect("decrypted"), b"password");
        decrypt_plan(sealed.clone(), Some(&other)).expect_err("another key");
        decrypt_plan(sealed, None).expect_err("no key");
        assert_eq!(decrypt_plan(b"plain".to_vec(), None).expect("as it is"), b"plain");
    }
}

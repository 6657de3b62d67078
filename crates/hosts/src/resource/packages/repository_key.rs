//! The key of a `repository`: its text, or an address with the fingerprint.

use super::openpgp_key::{self, PGP_BEGIN, PublicKeys};
use crate::impl_declared;
use crate::resource::fetch::web_source;
use crate::resource::files::file::FileResource;
use crate::resource::files::file_access::DesiredAccess;
use crate::resource::shared::path::{self, ContentDetail, PathState};
use crate::resource::shared::*;

const RSA_BEGIN: &str = "-----BEGIN PUBLIC KEY-----";

#[derive(Debug)]
pub enum RepositoryKey {
    Text(String),
    /// The control machine, on which suil runs, downloads the key when it is needed.
    Address(String),
}

impl AttributeValue for RepositoryKey {
    fn read(given: &GivenAttribute<'_>) -> Result<RepositoryKey, Problem> {
        let key = given.text()?.trim_end().to_owned();
        if key.starts_with("https://") || key.starts_with("http://") {
            return web_source::check_url(given.from, given.key, key).map(RepositoryKey::Address);
        }
        if !key.contains(PGP_BEGIN) && !key.contains(RSA_BEGIN) {
            let expected = "expected its address, the text of an armored PGP public key, or an RSA key for apk";
            return Err(given.problem("is not a public key").expected(expected));
        }
        Ok(RepositoryKey::Text(key + "\n"))
    }
}

impl RepositoryKey {
    /// A key at an address is always a PGP key.
    pub fn is_pgp(&self) -> bool {
        if let RepositoryKey::Text(text) = self { text.contains(PGP_BEGIN) } else { true }
    }

    pub fn is_rsa(&self) -> bool {
        matches!(self, RepositoryKey::Text(text) if text.contains(RSA_BEGIN))
    }
}

pub fn read_fingerprints(given: &GivenAttribute<'_>) -> Result<Vec<String>, Problem> {
    let expected = "expected a full fingerprint: 40 hexadecimal digits, with or without spaces";
    let refuse = |text: &str| given.problem(&format!("is `{}`", text.escape_debug())).expected(expected);
    given.list()?.iter().map(|text| openpgp_key::parse_fingerprint(text).ok_or_else(|| refuse(text))).collect()
}

/// Checks that `key` and `fingerprint` agree.
pub fn check_fingerprints(
    from: &ResourceAttributes<'_>,
    key: Option<&RepositoryKey>,
    fingerprints: &[String],
) -> Result<(), Problem> {
    let refuse_key = |fault: &str| from.attribute_problem("key", fault);
    match (key, fingerprints) {
        (None, [_, ..]) => {
            Err(from.attribute_problem("fingerprint", "is set without `key`").expected("expected both, or none"))
        }
        (Some(RepositoryKey::Address(_)), []) => Err(refuse_key("is an address, but `fingerprint` is missing").expected(
            "expected the fingerprint that the owner of the repository publishes: all 40 digits, as `gpg --show-keys` prints them",
        )),
        (Some(RepositoryKey::Text(text)), [_, ..]) => {
            let keys = PublicKeys::read(text.as_bytes()).map_err(|why| refuse_key(&format!("cannot be read: {why}")))?;
            if keys.have(fingerprints) {
                return Ok(());
            }

            let problem = refuse_key(&format!("has the fingerprint {}", keys.fingerprints.join(", ")));
            Err(problem.expected(format!("expected {}", fingerprints.join(", "))))
        }
        _ => Ok(()),
    }
}

/// The file of a key that the control machine downloads. It is compared by its fingerprints.
#[derive(Debug)]
struct DownloadedKey {
    file: FileResource,
    source: Arc<ControlDownload>,
}

/// Builds the file of a key at an address.
pub fn build_downloaded_key(
    from: &ResourceAttributes<'_>,
    path: &str,
    url: &str,
    fingerprints: &[String],
) -> BuiltResource {
    let (url, fingerprints) = (url.to_owned(), fingerprints.to_vec());
    let source = Arc::new(ControlDownload { url, headers: Vec::new(), sha256: None, fingerprints });
    let file = FileResource {
        content: Some(FileContent::Download(Arc::clone(&source))),
        // The digest is not known before the download. `compare` decides it.
        sha256: Some(String::new()),
        shown: false,
        ..FileResource::new("file", from.common(path)?, path.to_owned(), DesiredAccess::root(0o644))
    };
    Ok(Arc::new(DownloadedKey { file, source }))
}

impl_declared!(DownloadedKey, "file", file.common);

impl Resource for DownloadedKey {
    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request(), path::request_path(path::parent_folder(&self.file.path), ContentDetail::Nothing)]
    }

    fn wanted(&self) -> PlainValue {
        let fingerprints = self.format_fingerprints();
        PlainValue::from_texts([("path", self.name()), ("url", &self.source.url), ("fingerprint", &fingerprints)])
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let found = facts.require::<PathState>(self, &self.request())?;
        let found_keys = PublicKeys::read(found.content.as_deref().unwrap_or_default()).ok();
        // After an earlier change of the same plan, the facts have only the fingerprints and not the content.
        let is_simulated = found.fingerprints == Some(self.format_fingerprints());
        let is_same = is_simulated || found_keys.as_ref().is_some_and(|keys| keys.have(&self.source.fingerprints));

        // The content is not known before the download. An empty digest never matches, so it makes the file change.
        let sha256 = if is_same { found.sha256.clone() } else { Some(String::new()) };
        let mut changes = FileResource { sha256, ..self.file.clone() }.compare_found(&found, facts, effects, force)?;

        // A repository shows only the attributes that had a value before, so a missing key is shown as `none`.
        let before = found_keys.map_or("none".to_owned(), |keys| keys.fingerprints.join(", "));
        let after = format!("{} from {}", self.format_fingerprints(), self.source.url);
        for attribute in changes.iter_mut().flat_map(|change| &mut change.diff.attributes) {
            if attribute.name == "content" {
                *attribute = AttributeDiff::new("fingerprint", Some(&before), Some(&after));
            }
        }
        Ok(changes)
    }

    fn claim(&self) -> Option<(&str, PathClaim)> {
        self.file.claim()
    }

    fn simulate(&self, facts: &mut Facts) {
        self.file.simulate(facts);
        path::simulate_state(facts, &self.request(), |state| state.fingerprints = Some(self.format_fingerprints()));
    }
}

impl DownloadedKey {
    fn format_fingerprints(&self) -> String {
        self.source.fingerprints.join(", ")
    }

    fn request(&self) -> FactRequest {
        path::request_path(&self.file.path, ContentDetail::Content)
    }
}

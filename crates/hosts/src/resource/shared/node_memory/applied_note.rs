//! A note records which run last changed a resource or its declaration, and the content that the run gave a file. With the
//! notes, suil recognises edits by hand, and notices when a plan comes from an outdated checkout.
//!
//! The node stores the notes. A plain digest of a secret could be guessed, so whatever has a secret gets a *keyed* digest: an
//! HMAC with the workspace's digest key.

use super::MemoryEntry;
use crate::resource::shared::path::{PATH_FACT, PathDigest};
use crate::resource::shared::{Facts, Resource};
use suil_base::core::secret_digest::{self, DigestForm, DigestKey};
use suil_base::core::{Mask, PlainValue, digest};

const KIND: &str = "applied";
const NO_DIGEST: &str = "-";
const DIGITS: usize = 16;

/// A note stays after its resource has left the data, because an outdated checkout would bring the resource back.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AppliedNote {
    /// The random word that identifies the run.
    pub run: String,
    /// The beginning of the content's sha256. For a content with a secret, it is `KEY:HMAC`, where KEY identifies the digest
    /// key. The node never gets that key.
    pub digest: Option<String>,
    /// The digest of the declaration, for as long as the data has the subject.
    pub declared: Option<String>,
    /// What the note is about: `path /etc/motd`, or the kind and name of a resource.
    pub subject: String,
}

/// A file whose whole content a resource decides.
pub struct WantedContent {
    pub path: String,
    pub sha256: String,
    /// True if the node has this content already.
    pub is_in_place: bool,
}

/// The subject of the notes about a resource. A path keeps its subject when another kind manages it.
pub fn name_subject(resource: &dyn Resource) -> String {
    match resource.claim() {
        Some((path, _)) if path == resource.name() => name_path_subject(path),
        _ => format!("{} {}", resource.kind(), resource.normal_name()),
    }
}

pub fn name_path_subject(path: &str) -> String {
    format!("path {path}")
}

/// The subject of the note that an edit has put a secret into `path`. It does not use the name of the edit, which may contain
/// the secret.
pub fn name_secret_edit_subject(path: &str) -> String {
    format!("secret-edit {path}")
}

fn shorten_digest(digest: &str) -> String {
    digest.chars().take(DIGITS).collect()
}

/// The digest key for the node, if a later run can have it too. That is so for a *sealed* key, which is stored encrypted.
pub(super) fn find_lasting_key(facts: &Facts) -> Option<DigestKey> {
    let own_key = secret_digest::find_environment_key(facts.environment.as_deref());
    Some(own_key.unwrap_or_else(|| secret_digest::key().clone())).filter(|key| key.sealed().is_some())
}

fn build_keyed_digest(sha256: &str, facts: &Facts) -> Option<String> {
    let key = find_lasting_key(facts)?;

    let key_name: String = key.digest(KIND).chars().take(4).collect();
    Some(format!("{key_name}:{}", shorten_digest(&key.digest(sha256))))
}

/// The digest of a declaration that has no secret.
pub fn digest_attributes(attributes: &PlainValue) -> String {
    shorten_digest(&hash_attributes(attributes))
}

fn hash_attributes(attributes: &PlainValue) -> String {
    digest::sha256(&serde_json::to_vec(attributes).unwrap_or_default())
}

/// The digest of a declaration. If it has a secret and there is no digest key, the result is only `true` or `false`: whether
/// the resource should exist.
pub fn digest_declaration(resource: &dyn Resource, has_secret: bool, facts: &Facts) -> String {
    let sha256 = hash_attributes(&resource.declaration().attributes);

    if has_secret {
        build_keyed_digest(&sha256, facts).unwrap_or_else(|| resource.is_wanted().to_string())
    } else {
        shorten_digest(&sha256)
    }
}

/// `RUN DIGEST DECLARED SUBJECT`
impl MemoryEntry for AppliedNote {
    const KIND: &str = KIND;

    fn encode(&self) -> String {
        let [digest, declared] = [&self.digest, &self.declared].map(|one| one.as_deref().unwrap_or(NO_DIGEST));
        format!("{} {digest} {declared} {}", self.run, self.subject)
    }

    fn decode(text: &str) -> Option<AppliedNote> {
        let (run, rest) = text.split_once(' ')?;
        let (digest, rest) = rest.split_once(' ')?;
        let (declared, subject) = rest.split_once(' ')?;

        let [digest, declared] = [digest, declared].map(|one| (one != NO_DIGEST).then(|| one.to_owned()));
        Some(AppliedNote { run: run.to_owned(), digest, declared, subject: subject.to_owned() })
    }
}

impl AppliedNote {
    /// True if the run has put a secret into the subject. Only then does the note have a keyed digest, or `true` or `false`.
    pub fn has_secret(&self) -> bool {
        self.digest.iter().chain(&self.declared).any(|digest| digest.contains(':') || digest.parse::<bool>().is_ok())
    }

    /// True if the run has left this content. `None` if the note has no digest, or one that was made with another key.
    pub fn has_content(&self, sha256: &str, facts: &Facts) -> Option<bool> {
        let digest = self.digest.as_deref()?;
        let Some((key_name, _)) = digest.split_once(':') else { return Some(digest == shorten_digest(sha256)) };

        let keyed = build_keyed_digest(sha256, facts).filter(|keyed| keyed.starts_with(key_name))?;
        Some(keyed == digest)
    }
}

impl WantedContent {
    /// The requests of a resource name the contents that it wants.
    pub fn list(resource: &dyn Resource, facts: &Facts) -> Vec<WantedContent> {
        let mut contents = Vec::new();
        for request in resource.requests().into_iter().filter(|request| request.kind == PATH_FACT) {
            let [path, detail] = request.args.as_slice() else { continue };
            // `detail` is the wanted sha256, with or without `=` before it, or a single sign if no content is wanted.
            let sha256 = detail.trim_start_matches('=');
            let is_sha256 = sha256.len() > DIGITS;

            if is_sha256 {
                let is_in_place = PathDigest::find(facts, &request).as_deref() == Some(sha256);
                contents.push(WantedContent { path: path.clone(), sha256: sha256.to_owned(), is_in_place });
            }
        }
        contents
    }

    /// The digest for its note. A content with a secret gets none if the workspace has no digest key.
    pub fn build_digest(&self, resource: &dyn Resource, facts: &Facts, mask: &Mask) -> Option<String> {
        let is_marked_as_secret = secret_digest::restate(&self.sha256, &DigestForm::Hidden).is_some();
        let has_secret = is_marked_as_secret
            || mask.has_secrets() && resource.hashed_contents().iter().any(|content| mask.is_in(content));

        if has_secret { build_keyed_digest(&self.sha256, facts) } else { Some(shorten_digest(&self.sha256)) }
    }
}

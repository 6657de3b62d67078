//! The attributes of a `repository`.

use super::repository_key::{RepositoryKey, read_fingerprints};
use crate::resource::shared::*;

#[derive(Attributes)]
pub struct RepositorySettings {
    /// `absent` removes the repository and its key.
    pub ensure: Ensure,
    /// The repository's addresses.
    #[attribute(required_when = "without `metalink` or `mirrorlist`", read = read_words)]
    pub uris: Vec<String>,
    /// For apt: the suites, such as `bookworm`.
    #[attribute(read = read_words)]
    pub suites: Vec<String>,
    /// For apt: the components, such as `main`.
    #[attribute(read = read_words)]
    pub components: Vec<String>,
    /// For apt: `deb`, `deb-src` or both.
    #[attribute(default = DEFAULT_TYPE, read = read_types)]
    pub types: Vec<String>,
    /// For apt: the architectures, such as `amd64`.
    #[attribute(read = read_words)]
    pub architectures: Vec<String>,
    /// The public signing key, as its URL or its ASCII-armored text.
    pub key: Option<RepositoryKey>,
    /// The key's full fingerprint.
    #[attribute(name = "fingerprint", required_when = "if `key` is a URL", read = read_fingerprints)]
    pub fingerprints: Vec<String>,
    /// For apk: the file name of the key.
    #[attribute(read = read_key_name)]
    pub key_name: Option<String>,
    /// `yes` accepts unsigned packages.
    pub trusted: bool,
    /// For dnf and zypper: the name to display.
    #[attribute(read = GivenAttribute::line)]
    pub description: Option<String>,
    /// For dnf and zypper: the address of a metalink file.
    #[attribute(read = GivenAttribute::line)]
    pub metalink: Option<String>,
    /// For dnf and zypper: the address of a list of mirrors.
    #[attribute(read = GivenAttribute::line)]
    pub mirrorlist: Option<String>,
    /// `no` keeps the repository, but disables it.
    #[attribute(default = "yes")]
    pub enabled: bool,
}

const DEFAULT_TYPE: &str = "deb";

fn read_words(given: &GivenAttribute<'_>) -> Result<Vec<String>, Problem> {
    let words = given.list()?;
    if let Some(word) = words.iter().find(|word| word.is_empty() || word.contains(char::is_whitespace)) {
        let problem = given.problem(&format!("contains `{}`", word.escape_debug()));
        return Err(problem.expected("expected words without spaces"));
    }
    Ok(words)
}

fn read_types(given: &GivenAttribute<'_>) -> Result<Vec<String>, Problem> {
    read_words(given).map(|types| if types.is_empty() { vec![DEFAULT_TYPE.to_owned()] } else { types })
}

/// apk finds a key by the file name that the signature gives, so that name can be set.
fn read_key_name(given: &GivenAttribute<'_>) -> Result<String, Problem> {
    let name = given.line()?;
    if name.starts_with(['.', '-']) || !name.chars().all(|c| c.is_ascii_alphanumeric() || "._-@".contains(c)) {
        let expected = "expected the name of a file, such as `packages@example.com-1a2b3c.rsa.pub`";
        return Err(given.problem("is not valid").expected(expected));
    }
    Ok(name)
}

impl RepositorySettings {
    /// For the tools that need a PGP key: the fault if `key` is an RSA key.
    pub fn find_pgp_key_fault(&self) -> Option<RepositoryFault> {
        (!self.key.as_ref()?.is_pgp()).then_some(RepositoryFault {
            what: "`key` is an RSA key, which only apk uses",
            expected: "expected the text of an armored PGP public key",
        })
    }
}

/// Why a package tool cannot use a repository as declared.
#[derive(Clone, Copy, Debug)]
pub struct RepositoryFault {
    pub what: &'static str,
    pub expected: &'static str,
}

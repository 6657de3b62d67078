//! The attributes of a `checkout`.

use crate::resource::shared::*;

#[derive(Debug, Attributes, Wanted)]
pub struct CheckoutAttributes {
    /// The repository's address, without a password.
    #[attribute(read = read_repo)]
    pub repo: String,
    /// A branch, a tag or a full commit id.
    #[attribute(if_omitted = "the default branch", read = read_revision, not_wanted)]
    revision: Option<String>,
    /// The user who owns the folder and runs git.
    #[attribute(default = "root", read = GivenAttribute::account)]
    pub owner: String,
    /// The text of a private SSH key, not its path; write it as a secret.
    #[attribute(not_wanted)]
    pub key: Option<PrivateKey>,
    /// The number of commits to fetch, or `0` for all.
    #[attribute(default = "1", read = read_depth)]
    pub depth: i64,
    /// `yes` also checks out the submodules.
    #[attribute(not_wanted)]
    pub submodules: bool,
}

impl CheckoutAttributes {
    pub fn revision(&self) -> &str {
        self.revision.as_deref().unwrap_or("HEAD")
    }

    /// The path of a repository on the node itself.
    pub fn find_local_path(&self) -> Option<&str> {
        let path = self.repo.strip_prefix("file://").unwrap_or(&self.repo);
        path.starts_with('/').then_some(path)
    }
}

/// The text of a private key. It ends with one line break, as ssh requires, and `Debug` does not show it.
pub struct PrivateKey(pub String);

impl AttributeValue for PrivateKey {
    fn read(given: &GivenAttribute<'_>) -> Result<PrivateKey, Problem> {
        Ok(PrivateKey(given.text()?.trim_end().to_owned() + "\n"))
    }
}

impl std::fmt::Debug for PrivateKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("PrivateKey")
    }
}

fn read_repo(given: &GivenAttribute<'_>) -> Result<String, Problem> {
    let repo = given.text()?;

    // A login is refused, apart from a user name for ssh: git stores the address in a file that all users can read.
    // This check comes first, because the message of the next check would print the password.
    if let Some((scheme, rest)) = repo.split_once("://")
        && let Some((login, _)) = rest.split('/').next().and_then(|server| server.rsplit_once('@'))
        && (login.contains(':') || !["ssh", "git+ssh", "ssh+git"].contains(&scheme))
    {
        let problem = given.problem(if login.contains(':') { "contains a password" } else { "contains a login" });
        return Err(problem.expected("expected an address for ssh, with the private key in `key`"));
    }

    // `::` would select a remote helper of git, and `ext::` runs any command.
    if repo.is_empty() || repo.starts_with('-') || repo.contains(char::is_whitespace) || repo.contains("::") {
        let problem = given.problem(&format!("is `{}`", repo.escape_debug()));
        return Err(problem.expected("expected the address of a git repository"));
    }
    Ok(repo)
}

fn read_revision(given: &GivenAttribute<'_>) -> Result<String, Problem> {
    let name = given.text()?;
    if name.is_empty() || name.starts_with('-') || name.contains([' ', '\n', '~', '^', ':', '*', '?', '[']) {
        let problem = given.problem(&format!("is `{}`", name.escape_debug()));
        return Err(problem.expected("expected a branch, a tag, or a commit with all its digits"));
    }
    Ok(name)
}

fn read_depth(given: &GivenAttribute<'_>) -> Result<i64, Problem> {
    match given.number()? {
        depth @ 0.. => Ok(depth),
        depth => Err(given.problem(&format!("is {depth}")).expected("expected a number of commits, or 0 for all")),
    }
}

//! The tags of the repositories, so that the page shows which modules have newer versions. GitHub sends no webhook if more
//! than three tags are pushed at once, so all tags are read again each time.

use crate::api::repository::Repository;
use crate::api::server_settings::remove_scheme;
use crate::api::work_error::WorkError;
use crate::store::github_server::GithubServer;
use crate::store::repositories::find_repository_by_name;
use suil_base::core::Problem;
use suil_base::git::GitRemoteRefs;
use suil_terraform::graph::stack_key::parse_repository;
use suil_terraform::versions::VersionSource;

/// The name of the stored value with the tags of a repository.
fn to_value_name(repo: i64) -> String {
    format!("tags {repo}")
}

/// Stores the tags of a repository.
pub fn learn_tags(server: &GithubServer, repo: &Repository) -> Result<(), WorkError> {
    let tags = server.api(repo).refs("tags/")?;
    let tags: Vec<&str> = tags.iter().map(|(name, _)| name.trim_start_matches("tags/")).collect();
    let text = serde_json::to_string(&tags).map_err(|e| Problem::new(e.to_string()))?;
    Ok(server.database.set_value(&to_value_name(repo.id), &text)?)
}

/// The stored tags as versions of modules. Other repositories are never contacted.
pub struct StoredTags<'a>(pub &'a GithubServer);

impl VersionSource for StoredTags<'_> {
    fn names(&self, address: &str) -> Result<GitRemoteRefs, Problem> {
        let host = remove_scheme(&self.0.settings.web_url);
        let name = parse_repository(address).filter(|_| address.contains(&host));
        let repo = name.map(|name| find_repository_by_name(&self.0.database, &name)).transpose()?.flatten();
        let tags = repo.map(|repo| self.0.database.value(&to_value_name(repo.id))).transpose()?.flatten();
        let tags = tags.and_then(|text| serde_json::from_str(&text).ok()).unwrap_or_default();
        Ok(GitRemoteRefs { tags, branches: Vec::new() })
    }

    fn versions(&self, _: &str) -> Result<Option<Vec<String>>, Problem> {
        Ok(None)
    }
}

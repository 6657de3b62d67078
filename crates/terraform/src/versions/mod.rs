//! Compares the versions of remote modules that stacks use with the newest ones.
//!
//! Input: a graph, and a source of version lists. Output: for each module and requested version, the newest version and
//! the number of versions in between. Requested versions are never changed.

mod https_client;
mod registry_client;

pub use registry_client::RegistryClient;

use crate::graph::{EdgeKind, Graph, TerraformModule, TerraformModuleOrigin, VertexKind};
use semver::{BuildMetadata, Version};
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::{CollectMap, OrderBy, Problem, parallel_map::parallel_map};
use suil_base::git::GitRemoteRefs;

/// A module in a version that some stacks use.
#[derive(Clone, Debug)]
pub struct TerraformModuleVersion {
    /// Its key without the version.
    pub module: String,
    pub kind: TerraformModuleOrigin,
    /// The requested version: a tag, a branch, a commit, a constraint; empty if the source names no version.
    pub pin: String,
    /// The newest version, in the spelling of its tag.
    pub latest: Option<String>,
    /// The number of newer versions.
    pub behind: usize,
    pub status: VersionStatus,
    /// The kind of ref that the version names in its repository, if it is known.
    pub named: Option<PinKind>,
    /// The stacks and modules that use it.
    pub used_by: Vec<String>,
}

crate::words! {
    /// The kind of ref that a requested version names.
    PinKind {
        Tag = "tag",
        Branch = "branch",
        /// No ref has this name, and it looks like a commit id.
        Commit = "commit",
    }
}

crate::words! {
    /// How the version of a module compares with the newest one.
    VersionStatus {
        Current = "current",
        Behind = "behind",
        /// No version is requested, so the newest commit is used.
        Unpinned = "unpinned",
        /// The requested version is not a version number, or does not exist.
        Unknown = "unknown",
        /// Its versions were not looked up.
        NotLookedUp = "not looked up",
        /// Its versions could not be listed.
        Failed = "failed",
    }
}

/// Lists versions.
pub trait VersionSource: Sync {
    /// The tags and branches of the repository at an address.
    fn names(&self, address: &str) -> Result<GitRemoteRefs, Problem>;

    /// The versions of the registry module in a `source`; `None` if registries are not used.
    fn versions(&self, source: &str) -> Result<Option<Vec<String>>, Problem>;
}

/// Compares the modules of a graph with their newest versions, by key. Also returns what could not be listed.
pub fn compare_module_versions(
    graph: &Graph,
    lists: &dyn VersionSource,
) -> (Vec<TerraformModuleVersion>, Vec<Problem>) {
    let mut modules: Vec<&TerraformModule> =
        graph.modules.iter().filter(|module| module.kind != TerraformModuleOrigin::Local).collect();
    modules.order_by(|a, b| (&a.path, &a.pin).cmp(&(&b.path, &b.pin)));
    modules.dedup_by(|a, b| a.path == b.path && a.pin == b.pin);
    // The folders of one repository share its tags, however its address is written.
    let is_opentofu = !graph.stacks.is_empty() && graph.stacks.iter().all(|stack| stack.tool == "tofu");
    let mut families: BTreeMap<(&str, TerraformModuleOrigin), BTreeSet<String>> = BTreeMap::new();
    for module in &modules {
        let source = graph.closed.get(&module.key).unwrap_or(&module.source);
        let address = match module.kind {
            TerraformModuleOrigin::Git => to_git_address(source),
            _ => to_registry_source(source, is_opentofu),
        };
        families.entry((to_repository_key(&module.path), module.kind)).or_default().insert(address);
    }
    let asked: Vec<((&str, TerraformModuleOrigin), BTreeSet<String>)> = families.into_iter().collect();
    let mut problems = Vec::new();
    let mut known: BTreeMap<&str, Option<GitRemoteRefs>> = BTreeMap::new();
    let ask = |((_, kind), addresses): &((&str, TerraformModuleOrigin), BTreeSet<String>)| match kind {
        TerraformModuleOrigin::Registry => query_addresses(addresses, |source| {
            Ok(lists.versions(source)?.map(|tags| GitRemoteRefs { tags, branches: Vec::new() }))
        }),
        _ => query_addresses(addresses, |address| lists.names(address).map(Some)),
    };
    for (((name, _), _), found) in asked.iter().zip(parallel_map(&asked, ask)) {
        match found {
            Ok(None) => {}
            Ok(Some(names)) => drop(known.insert(name, Some(names))),
            Err(problem) => {
                problems.push(Problem { what: format!("module `{name}`: {}", problem.what), ..problem });
                known.insert(name, None);
            }
        }
    }
    let lag = |module: &&TerraformModule| {
        let used_by = find_module_users(graph, &module.key);
        let base = TerraformModuleVersion {
            module: module.path.clone(),
            kind: module.kind,
            pin: module.pin.clone(),
            latest: None,
            behind: 0,
            status: VersionStatus::NotLookedUp,
            named: None,
            used_by,
        };
        match known.get(to_repository_key(&module.path)) {
            Some(Some(names)) => compare_with_tags(base, names),
            Some(None) => TerraformModuleVersion { status: VersionStatus::Failed, ..base },
            None => base,
        }
    };
    (modules.iter().map(lag).collect(), problems)
}

/// The result of the first address that answers, or else the error of the first one.
fn query_addresses<T>(addresses: &BTreeSet<String>, ask: impl Fn(&str) -> Result<T, Problem>) -> Result<T, Problem> {
    let mut failed = None;
    for address in addresses {
        match ask(address) {
            Ok(found) => return Ok(found),
            Err(problem) => failed = failed.or(Some(problem)),
        }
    }
    Err(failed.unwrap_or_else(|| Problem::new("its source is unknown")))
}

/// Compares a requested version with the existing tags.
fn compare_with_tags(lag: TerraformModuleVersion, names: &GitRemoteRefs) -> TerraformModuleVersion {
    let tags = &names.tags;
    let named = find_pin_kind(&lag, names);
    let lag = TerraformModuleVersion { named, ..lag };
    let (family, pin) = split_version_tag(&lag.pin);
    let own = tags.iter().filter_map(|tag| Some((tag.strip_prefix(family)?, tag)));
    let versions: BTreeMap<Version, &String> =
        own.filter_map(|(version, tag)| Some((parse_version(version)?, tag))).collect_map();
    let stable = versions.iter().rfind(|(version, _)| version.pre.is_empty());
    let latest = stable.or_else(|| versions.iter().next_back()).map(|(_, tag)| (*tag).clone());
    let Some(pin) = parse_version(pin) else {
        let status = if lag.pin.is_empty() { VersionStatus::Unpinned } else { VersionStatus::Unknown };
        return TerraformModuleVersion { latest, status, ..lag };
    };
    let counts = |version: &&Version| **version > pin && (version.pre.is_empty() || !pin.pre.is_empty());
    let behind = versions.keys().filter(counts).count();
    let is_made = match lag.kind {
        TerraformModuleOrigin::Git => named == Some(PinKind::Tag),
        _ => versions.contains_key(&pin),
    };
    let status = match behind {
        0 if is_made => VersionStatus::Current,
        0 => VersionStatus::Unknown,
        _ => VersionStatus::Behind,
    };
    TerraformModuleVersion { latest, behind, status, ..lag }
}

/// Splits a tag such as `vpc/v1.3.0` or `vpc-v1.3.0` before its version, since a repository with many modules has
/// versions for each. The first part is empty for other texts.
fn split_version_tag(tag: &str) -> (&str, &str) {
    let ends = tag.match_indices(['/', '-', '_', '@']).map(|(at, _)| tag.split_at(at + 1));
    let mut all = std::iter::once(("", tag)).chain(ends);
    all.find(|(_, version)| parse_version(version).is_some()).unwrap_or(("", tag))
}

/// Reads `1.2.3-rc.1+build`, with or without a `v` before it. The part after `+` is dropped, so that it does not count
/// when versions are compared.
fn parse_version(text: &str) -> Option<Version> {
    let version = Version::parse(text.strip_prefix(['v', 'V']).unwrap_or(text)).ok()?;
    Some(Version { build: BuildMetadata::EMPTY, ..version })
}

/// The kind of ref that the requested version of a git module names.
fn find_pin_kind(lag: &TerraformModuleVersion, names: &GitRemoteRefs) -> Option<PinKind> {
    let pin = &lag.pin;
    let is_digest = || (7..=64).contains(&pin.len()) && pin.bytes().all(|b| b.is_ascii_hexdigit());
    match lag.kind {
        TerraformModuleOrigin::Git if names.tags.contains(pin) => Some(PinKind::Tag),
        TerraformModuleOrigin::Git if names.branches.contains(pin) => Some(PinKind::Branch),
        TerraformModuleOrigin::Git if is_digest() => Some(PinKind::Commit),
        _ => None,
    }
}

/// The repository of a module: its key without the folder below it.
fn to_repository_key(path: &str) -> &str {
    path.split_once("//").map_or(path, |(repository, _)| repository)
}

/// The source of a module in a registry. Without a host, Terraform and OpenTofu each use a registry of their own.
fn to_registry_source(source: &str, is_opentofu: bool) -> String {
    let place = source.split_once("//").map_or(source, |(place, _)| place);
    if is_opentofu && place.split('/').count() == 3 {
        format!("registry.opentofu.org/{source}")
    } else {
        source.to_owned()
    }
}

/// The direct users of a module.
fn find_module_users(graph: &Graph, key: &str) -> Vec<String> {
    let uses = graph.edges.iter().filter(|edge| edge.kind == EdgeKind::UsesModule);
    let uses = uses.filter(|edge| edge.to.kind == VertexKind::Module && edge.to.key == key);
    uses.map(|edge| edge.from.key.clone()).collect::<BTreeSet<_>>().into_iter().collect()
}

/// The address of the repository in a source, in git's format.
pub fn to_git_address(source: &str) -> String {
    let source = source.split_once('?').map_or(source, |(source, _)| source);
    let (forced, address) = match source.strip_prefix("git::") {
        Some(address) => (true, address),
        None => (false, source),
    };
    // The folder in the repository comes after `//`, which also occurs after the scheme.
    let (scheme, rest) = match address.split_once("://") {
        Some((scheme, rest)) => (format!("{scheme}://"), rest),
        None => (String::new(), address),
    };
    let repository = rest.split_once("//").map_or(rest, |(repository, _)| repository).trim_end_matches('/');
    if !scheme.is_empty() || forced || repository.contains('@') {
        return match (scheme.is_empty(), repository.contains('@')) {
            // `git::github.com/a/b`
            (true, false) => format!("https://{repository}"),
            _ => format!("{scheme}{repository}"),
        };
    }
    // `github.com/owner/name/folder`
    let names: Vec<&str> = repository.splitn(4, '/').take(3).collect();
    format!("https://{}", names.join("/"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_address_is_what_git_takes() {
        for (source, want) in [
            ("git::https://git.example.net/a/b.git//fifo?ref=v2", "https://git.example.net/a/b.git"),
            ("git::ssh://git@git.example.net/plat/db.git?ref=v0.3.0", "ssh://git@git.example.net/plat/db.git"),
            ("git@git.example.net:a/b.git//x", "git@git.example.net:a/b.git"),
            ("git::git@git.example.net:a/b.git", "git@git.example.net:a/b.git"),
            ("github.com/a/b", "https://github.com/a/b"),
            ("github.com/a/b/parts/log?ref=main", "https://github.com/a/b"),
            ("github.com/a/b//parts/log", "https://github.com/a/b"),
            ("git::github.com/a/b.git//x", "https://github.com/a/b.git"),
        ] {
            assert_eq!(to_git_address(source), want, "{source}");
        }
    }

    #[test]
    fn each_tool_has_its_own_registry() {
        let (short, full) = ("a/b/aws//x", "registry.example.com/a/b/aws");
        assert_eq!([to_registry_source(short, false), to_registry_source(full, true)], [short, full]);
        assert_eq!(to_registry_source(short, true), "registry.opentofu.org/a/b/aws//x");
    }

    #[test]
    fn versions_are_compared_without_their_build() {
        assert_eq!(parse_version("1.0.0+a.1"), parse_version("v1.0.0+b"));
        let texts = ["0.9.9", "1.0.0-beta.2", "1.0.0-beta.11", "1.0.0", "v1.0.1", "V1.2.0", "1.10.0"];
        assert!(texts.map(|text| parse_version(text).expect(text)).is_sorted_by(|a, b| a < b));
    }

    #[test]
    fn other_texts_are_not_versions() {
        let texts = ["", "v", "1", "1.2", "1.2.3.4", "01.2.3", "1.2.x", "main", "1.2.3-", "1.2.3-a..b", "1.2.3-01"];
        for text in texts.into_iter().chain(["1.2.3+", "99999999999999999999.0.0", "release-1.2.3", "vv1.2.3"]) {
            assert_eq!(parse_version(text), None, "{text}");
        }
    }

    fn at(kind: TerraformModuleOrigin, pin: &str, tags: &[&str]) -> TerraformModuleVersion {
        let lag = TerraformModuleVersion {
            module: "a/b".to_owned(),
            kind,
            pin: pin.to_owned(),
            latest: None,
            behind: 0,
            status: VersionStatus::NotLookedUp,
            named: None,
            used_by: Vec::new(),
        };
        let owned = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect();
        compare_with_tags(lag, &GitRemoteRefs { tags: owned(tags), branches: owned(&["main", "v5.0.0"]) })
    }

    fn of(pin: &str, tags: &[&str]) -> (VersionStatus, usize, Option<String>) {
        let lag = at(TerraformModuleOrigin::Git, pin, tags);
        (lag.status, lag.behind, lag.latest)
    }

    #[test]
    fn newer_stable_versions_are_counted_once_each() {
        let tags = ["v1.0.0", "1.0.0", "v1.1.0", "v1.2.0", "1.2.0", "v2.0.0-rc.1", "nightly", "v1"];
        let latest = |text: &str| Some(text.to_owned());
        assert_eq!(of("v1.0.0", &tags), (VersionStatus::Behind, 2, latest("1.2.0")));
        assert_eq!(of("1.2.0", &tags), (VersionStatus::Current, 0, latest("1.2.0")));
        assert_eq!(of("v1.2.0-rc.1", &tags), (VersionStatus::Behind, 2, latest("1.2.0")));
        assert_eq!(of("main", &tags), (VersionStatus::Unknown, 0, latest("1.2.0")));
        assert_eq!(of("", &tags), (VersionStatus::Unpinned, 0, latest("1.2.0")));
        let early = ["v0.1.0", "v1.0.0-rc.1", "v1.0.0-rc.2"];
        assert_eq!(of("v0.1.0", &early), (VersionStatus::Current, 0, latest("v0.1.0")));
    }

    #[test]
    fn a_module_of_many_in_a_repository_is_compared_with_its_own_versions() {
        let tags = ["vpc/v1.3.0", "vpc/v1.4.0", "dns/v9.0.0", "vpc-v1.4.0-rc.1", "vpc-v1.4.0", "v2.0.0"];
        let latest = |text: &str| Some(text.to_owned());
        assert_eq!(of("vpc/v1.3.0", &tags), (VersionStatus::Behind, 1, latest("vpc/v1.4.0")));
        assert_eq!(of("vpc-v1.4.0-rc.1", &tags), (VersionStatus::Behind, 1, latest("vpc-v1.4.0")));
        assert_eq!(of("dns/v9.0.0", &tags), (VersionStatus::Current, 0, latest("dns/v9.0.0")));
        assert_eq!(of("v2.0.0", &tags), (VersionStatus::Current, 0, latest("v2.0.0")));
        assert_eq!(of("main", &tags), (VersionStatus::Unknown, 0, latest("v2.0.0")));
    }

    #[test]
    fn what_no_tag_has_is_not_current() {
        let tags = ["v1.2.0", "nightly", "abcdef1"];
        for (pin, status, named) in [
            ("v1.2.0", VersionStatus::Current, Some(PinKind::Tag)),
            ("nightly", VersionStatus::Unknown, Some(PinKind::Tag)),
            ("abcdef1", VersionStatus::Unknown, Some(PinKind::Tag)),
            ("v5.0.0", VersionStatus::Unknown, Some(PinKind::Branch)),
            ("main", VersionStatus::Unknown, Some(PinKind::Branch)),
            ("abcdef2", VersionStatus::Unknown, Some(PinKind::Commit)),
            ("v3.0.0", VersionStatus::Unknown, None),
            ("1.2.0", VersionStatus::Unknown, None),
            ("gone", VersionStatus::Unknown, None),
            ("v1.0.0", VersionStatus::Behind, None),
        ] {
            let lag = at(TerraformModuleOrigin::Git, pin, &tags);
            assert_eq!((lag.status, lag.named), (status, named), "{pin}");
        }
        for (pin, status) in
            [("1.2.0", VersionStatus::Current), ("1.3.0", VersionStatus::Unknown), ("~> 1.0", VersionStatus::Unknown)]
        {
            let lag = at(TerraformModuleOrigin::Registry, pin, &["1.2.0"]);
            assert_eq!((lag.status, lag.named), (status, None), "{pin}");
        }
    }
}

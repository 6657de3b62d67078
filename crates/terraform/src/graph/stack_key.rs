//! The format of paths, keys and names of stacks and modules.

use suil_base::core::digest::sha256;

/// The name that means no instance.
const NONE: &str = "default";

/// The longest name of an instance.
const LONGEST: usize = 64;

/// Normalises a path relative to the root: `/` between names, no `.`, no slash at the end; empty for the root itself.
/// `None` if it leads out of the root.
pub fn normalize_path(path: &str) -> Option<String> {
    normalize_changed_path(path).filter(|path| path != ".." && !path.starts_with("../"))
}

/// Normalises a changed path; one outside the tree begins with `../`. `None` for an absolute path.
pub fn normalize_changed_path(path: &str) -> Option<String> {
    let path = path.replace('\\', "/");
    if path.starts_with('/') {
        return None;
    }
    let mut names: Vec<&str> = Vec::new();
    for name in path.split('/') {
        match name {
            "" | "." => {}
            ".." if names.last().is_some_and(|last| *last != "..") => drop(names.pop()),
            name => names.push(name),
        }
    }
    Some(names.join("/"))
}

/// Resolves `path` relative to `folder`, which is normalised. `None` if it leads out of the root.
pub fn resolve_path(folder: &str, path: &str) -> Option<String> {
    if path.starts_with(['/', '\\']) {
        return None;
    }
    normalize_path(format!("{folder}/{path}").trim_start_matches('/'))
}

/// Resolves `path` relative to `folder`, which is normalised. It begins with `../` if it leads out of the root. An
/// absolute path is not changed.
pub fn resolve_beyond_root(folder: &str, path: &str) -> String {
    if path.starts_with(['/', '\\']) {
        return path.to_owned();
    }
    normalize_changed_path(format!("{folder}/{path}").trim_start_matches('/')).unwrap_or_else(|| path.to_owned())
}

/// `path` relative to `folder`; both are normalised.
pub fn relative_path(folder: &str, path: &str) -> String {
    let (from, to): (Vec<&str>, Vec<&str>) = (split_names(folder), split_names(path));
    let common = from.iter().zip(&to).take_while(|(one, other)| one == other).count();
    let up = std::iter::repeat_n("..", from.len() - common);
    up.chain(to.into_iter().skip(common)).collect::<Vec<_>>().join("/")
}

fn split_names(path: &str) -> Vec<&str> {
    path.split('/').filter(|name| !name.is_empty()).collect()
}

/// The folder that contains a path; empty for the root.
pub fn parent_folder(path: &str) -> &str {
    path.rsplit_once('/').map_or("", |(folder, _)| folder)
}

/// The last name of a path.
pub fn file_name(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, name)| name)
}

/// The path itself and every folder above it except the root, the nearest first.
pub fn ancestors(path: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(Some(path).filter(|path| !path.is_empty()), |path| {
        path.rsplit_once('/').map(|(folder, _)| folder).filter(|folder| !folder.is_empty())
    })
}

/// The path in keys for a stack in the root of the tree.
pub const ROOT: &str = ".";

/// `path`, or `path:instance`. The path of the root, which is empty, is [`ROOT`].
pub fn format_key(path: &str, instance: &str) -> String {
    let path = if path.is_empty() { ROOT } else { path };
    match instance {
        "" => path.to_owned(),
        instance => format!("{path}:{instance}"),
    }
}

/// Splits a key at its last `:`. The instance `default` means none.
pub fn split_key(key: &str) -> (&str, &str) {
    match key.rsplit_once(':') {
        Some((path, NONE)) => (path, ""),
        Some((path, instance)) => (path, instance),
        None => (key, ""),
    }
}

/// Splits the key of a stack in another repository into `owner/name` and the key there; `None` for a key of this
/// repository.
pub fn split_repository(key: &str) -> Option<(&str, &str)> {
    key.split_once("//")
}

/// True if both names refer to the same repository.
pub fn is_same_repository(one: &str, other: &str) -> bool {
    one.eq_ignore_ascii_case(other)
}

/// `owner/name` of a repository, from the address of a remote.
pub fn parse_repository(address: &str) -> Option<String> {
    let address = address.trim_end_matches('/');
    let address = address.strip_suffix(".git").unwrap_or(address);
    let path = match address.split_once("://") {
        Some((_, rest)) => rest.split_once('/').map(|(_, path)| path)?,
        None => address.split_once(':').map_or(address, |(_, path)| path),
    };
    let mut names = path.rsplit('/').filter(|name| !name.is_empty());
    let (name, owner) = (names.next()?, names.next()?);
    Some(format!("{owner}/{name}"))
}

/// Why a text is not a valid name of an instance.
pub fn check_instance_name(name: &str) -> Option<&'static str> {
    let ok = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
    if name.eq_ignore_ascii_case(NONE) {
        return Some("expected another name: `default` means a stack without instances");
    }
    let shape = name.starts_with(|c: char| c.is_ascii_alphanumeric()) && name.chars().all(ok);
    (!shape || name.len() > LONGEST)
        .then_some("expected at most 64 letters, digits, `.`, `_` and `-`, with a letter or digit first")
}

/// The key as a readable and unique part of a file name.
pub fn to_slug(key: &str) -> String {
    let digest = sha256(key.as_bytes());
    let plain = key.replace(['/', ':'], "-");
    // A file name can have 255 bytes. The digest keeps shortened keys distinct.
    let end = plain.char_indices().map(|(at, _)| at).find(|at| *at >= 150).unwrap_or(plain.len());
    format!("{}-{}", plain.get(..end).unwrap_or_default(), digest.get(..8).unwrap_or_default())
}

/// The name of the plan of a stack at a commit; `local` outside git.
pub fn format_artifact_name(key: &str, sha: Option<&str>) -> String {
    format!("stackorder-plan-{}-{}", to_slug(key), sha.unwrap_or("local"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_cleaned_and_never_leave_the_root() {
        for (path, want) in [
            ("./stacks/a/", Some("stacks/a")),
            ("stacks\\a", Some("stacks/a")),
            ("a/../b/./c", Some("b/c")),
            (".", Some("")),
            ("a/..", Some("")),
            ("../a", None),
            ("/a", None),
        ] {
            assert_eq!(normalize_path(path).as_deref(), want, "{path}");
        }
        assert_eq!(resolve_path("stacks/a", "../../modules/b").as_deref(), Some("modules/b"));
        assert_eq!(resolve_path("", "./b").as_deref(), Some("b"));
        assert_eq!(resolve_path("a", "../../b"), None);
        assert_eq!(ancestors("a/b/c").collect::<Vec<_>>(), ["a/b/c", "a/b", "a"]);
    }

    #[test]
    fn keys_are_cut_at_the_last_colon() {
        assert_eq!(split_key("x:default"), ("x", ""));
        assert_eq!(split_key("a:b:c"), ("a:b", "c"));
        assert_eq!(format_key("a", "b"), "a:b");
        assert_eq!(format_key("", ""), ".");
        assert_eq!(format_key("", "b"), ".:b");
    }

    #[test]
    fn the_names_of_plans_are_those_of_stackorder() {
        assert_eq!(to_slug("stacks/prod/vpc"), "stacks-prod-vpc-69df0ef0");
        assert_eq!(format_artifact_name("stacks/prod/apps", None), "stackorder-plan-stacks-prod-apps-4b32b4c4-local");
    }

    #[test]
    fn a_remote_names_its_owner_and_its_repository() {
        for (address, want) in [
            ("git@github.com:acme/infra.git", Some("acme/infra")),
            ("https://user@git.example.net:8443/group/sub/infra/", Some("sub/infra")),
            ("ssh://git@git.example.net/acme/infra.git", Some("acme/infra")),
            ("/srv/git/acme/infra.git", Some("acme/infra")),
            ("infra", None),
        ] {
            assert_eq!(parse_repository(address).as_deref(), want, "{address}");
        }
    }

    #[test]
    fn an_instance_is_a_plain_name() {
        for name in ["eu", "a.b-c_1", "0"] {
            assert_eq!(check_instance_name(name), None, "{name}");
        }
        for name in ["", "Default", "-a", "a b", "a:b", &"a".repeat(65)] {
            assert!(check_instance_name(name).is_some(), "{name}");
        }
    }
}

//! The other resources that a resource plainly uses, although its `needs` does not name them: its owner, its folder and its package.

use crate::resource::accounts::{authorized_key, group, user};
use crate::resource::databases::{database, database_user, grant};
use crate::resource::fetch::checkout;
use crate::resource::files::{acl, directory};
use crate::resource::packages::{package, repository};
use crate::resource::services::{container, service};
use crate::resource::shared::{Resource, ResourceId, path};

/// The kinds that need a program, with the packages that may bring it.
const PACKAGES_OF_KINDS: &[(&[&str], &[&str])] = &[
    (
        &[database::KIND.name, database_user::KIND.name, grant::KIND.name],
        &["postgresql", "postgresql-server", "mariadb-server"],
    ),
    (&[container::KIND.name], &["podman", "docker", "docker.io", "docker-ce"]),
    (&[checkout::KIND.name], &["git"]),
    (&[acl::KIND.name], &["acl"]),
];

/// The users and groups that must exist before the resource.
pub fn list_used_accounts(resource: &dyn Resource) -> Vec<ResourceId> {
    let mut accounts = resource.list_dependencies();
    accounts.retain(|id| [user::KIND.name, group::KIND.name].contains(&id.kind()));
    if resource.kind() == authorized_key::KIND.name {
        accounts.push(user::to_user_id(authorized_key::find_key_user(resource.name())));
    }
    accounts
}

/// The `directory` that would contain the resource. A `directory` creates its parents itself.
pub fn find_used_folder(resource: &dyn Resource) -> Option<ResourceId> {
    let (own_path, _) = resource.claim().filter(|_| resource.kind() != directory::KIND.name)?;
    Some(ResourceId::new(directory::KIND.name, path::parent_folder(own_path)))
}

/// True for a `directory` that changes or deletes what is in it. It may be declared after its files on purpose.
pub fn acts_on_content(folder: &dyn Resource) -> bool {
    folder.wanted_path().is_recursive || directory::find_exclusive_folder(folder).is_some()
}

/// The packages of which the resource needs one. `is_declared` is true for the resources that come before it.
pub fn list_used_packages(resource: &dyn Resource, is_declared: impl Fn(&ResourceId) -> bool) -> Vec<ResourceId> {
    if resource.kind() == service::KIND.name {
        // The package is assumed to have the name of the service: `postgresql` for `postgresql@16-main`.
        let unit = resource.name().trim_end_matches(".service");
        return vec![package::to_package_id(unit.split('@').next().unwrap_or(unit))];
    }
    if let Some((_, packages)) = PACKAGES_OF_KINDS.iter().find(|(kinds, _)| kinds.contains(&resource.kind())) {
        return packages.iter().map(|name| package::to_package_id(name)).collect();
    }

    // A file in /etc/nginx needs the package nginx, unless the data creates its folder, to configure nginx before it starts.
    let lacks_folder = find_used_folder(resource).is_some_and(|folder| !is_declared(&folder));
    let settings_folder = resource.claim().and_then(|(own_path, _)| own_path.strip_prefix("/etc/")?.split_once('/'));
    match settings_folder {
        Some((name, _)) if lacks_folder => vec![package::to_package_id(name)],
        _ => Vec::new(),
    }
}

pub fn is_package(resource: &dyn Resource) -> bool {
    resource.kind() == package::KIND.name
}

/// True for a resource that says where packages come from.
pub fn is_package_source(resource: &dyn Resource) -> bool {
    resource.kind() == repository::KIND.name
}

//! Remembers the address from which a file or an archive came, so that suil notices when the declared address changes.
//!
//! The list of managed resources on the node has an entry `address SHA256 PATH URL_DIGEST` for each. SHA256 and
//! URL_DIGEST are the first 12 digits of the digests of the file and of the address. SHA256 is `-` for a download that
//! has no checksum.

use crate::resource::shared::node_memory::NodeMemory;
use crate::resource::shared::*;
use suil_base::core::{digest, shell};

const ENTRY: &str = "address";
/// The beginnings of the parameters that sign an address. They change while the file stays the same.
const SIGNATURES: &[&str] = &[
    "awsaccesskeyid=",
    "expires=",
    "key-pair-id=",
    "policy=",
    "se=",
    "sig=",
    "signature=",
    "st=",
    "token=",
    "x-amz-",
    "x-goog-",
];

fn digest_address(url: &str) -> String {
    format!("{:.12}", digest::sha256(url.as_bytes()))
}

fn remove_signature(url: &str) -> String {
    let Some((start, query)) = url.split_once('?') else { return url.to_owned() };
    let is_signature = |parameter: &&str| SIGNATURES.iter().any(|name| parameter.to_lowercase().starts_with(name));
    format!("{start}?{}", Vec::from_iter(query.split('&').filter(|parameter| !is_signature(parameter))).join("&"))
}

/// The entry by which the node remembers the address of a resource.
pub fn to_address_entry(resource: &dyn Resource, url: &str, sha256: Option<&str>) -> ResourceId {
    let address = digest_address(&remove_signature(url));
    ResourceId::new(ENTRY, &format!("{:.12} {} {address}", sha256.unwrap_or("-"), resource.name()))
}

/// The addresses that the node remembers for the path of a resource.
pub struct KnownAddresses {
    /// True if the node remembers addresses, but not the declared one.
    pub has_changed: bool,
    outdated: Vec<ResourceId>,
}

impl KnownAddresses {
    pub fn read(resource: &dyn Resource, url: &str, facts: &Facts) -> KnownAddresses {
        let memory = NodeMemory::read(facts);
        let read_address = |entry: &ResourceId| {
            let (_sha256, path_and_address) = entry.name().split_once(' ')?;
            let (path, address) = path_and_address.rsplit_once(' ')?;
            (path == resource.name()).then(|| (entry.clone(), address.to_owned()))
        };
        let (mut entries, addresses): (Vec<_>, Vec<_>) =
            memory.managed.list_kind(ENTRY).filter_map(read_address).unzip();

        // An entry may have the digest of the address with or without its signature.
        let is_known = [url, &remove_signature(url)].iter().any(|url| addresses.contains(&digest_address(url)));
        // The entry for the declared address and checksum stays. All other entries for this path are outdated.
        // `scope_entry` returns the resource's result of `to_address_entry`.
        let wanted_entry = resource.as_scoped().and_then(ScopeRules::scope_entry);
        entries.retain(|entry| Some(entry) != wanted_entry.as_ref());
        KnownAddresses { has_changed: !addresses.is_empty() && !is_known, outdated: entries }
    }

    pub fn forget_outdated_addresses(&self, change: &mut ResourceChange) {
        change.removed_parts.extend(self.outdated.iter().cloned());
    }

    /// The change for a new address with the old checksum. The node checks that the address serves a file with that
    /// checksum. A mirror of the same file passes. The address of a new version fails, as its checksum was not updated.
    pub fn build_check(&self, resource: &dyn Resource, url: &str, action: OperationAction) -> ResourceChange {
        let mut change = ResourceChange {
            verb: OperationVerb::Run,
            title: format!("check the new address of {}", resource.name()),
            remarks: vec![("url", url.to_owned())],
            action,
            undo: Undo::needless(),
            ..ResourceChange::default()
        };
        // No file changes, so no service must restart. Only the remembered address shows that the check is needed.
        (change.traits.triggers_nothing, change.traits.follows_memory) = (true, true);
        self.forget_outdated_addresses(&mut change);
        change
    }
}

/// The shell command that tests an address. It has no line end, so that the caller can add an argument.
pub fn format_check_call(url: &str, sha256: &str) -> String {
    shell::join(["check_download", url, sha256])
}

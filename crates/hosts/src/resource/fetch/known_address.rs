//! The address from which a file or an archive came. The node cannot show it, so a new address would otherwise change nothing.
//!
//! The node's list has an entry `address SHA256 PATH URL`, with the starts of the digests of the file and of the address. SHA256 is
//! `-` for a trusted download.

use crate::resource::shared::node_memory::NodeMemory;
use crate::resource::shared::{
    Facts, OperationAction, OperationVerb, Resource, ResourceChange, ResourceId, ScopeRules, Undo,
};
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

/// The entry of a resource in the node's list.
pub fn to_address_entry(resource: &dyn Resource, url: &str, sha256: Option<&str>) -> ResourceId {
    let address = digest_address(&remove_signature(url));
    ResourceId::new(ENTRY, &format!("{:.12} {} {address}", sha256.unwrap_or("-"), resource.name()))
}

/// What the node's list says about the path of a resource.
pub struct KnownAddresses {
    /// True if it has addresses, and not the present one.
    pub has_changed: bool,
    outdated: Vec<ResourceId>,
}

impl KnownAddresses {
    pub fn read(resource: &dyn Resource, url: &str, facts: &Facts) -> KnownAddresses {
        let memory = NodeMemory::read(facts);
        let present = [digest_address(url), digest_address(&remove_signature(url))];

        let (mut entries, mut has_present) = (Vec::new(), false);
        for entry in memory.managed.list_kind(ENTRY) {
            let Some((path, address)) = entry.name().split_once(' ').and_then(|(_, rest)| rest.rsplit_once(' ')) else {
                continue;
            };
            if path == resource.name() {
                has_present |= present.iter().any(|digest| digest == address);
                entries.push(entry.clone());
            }
        }

        let has_changed = !entries.is_empty() && !has_present;
        entries.retain(|entry| Some(entry) != resource.as_scoped().and_then(ScopeRules::scope_entry).as_ref());
        KnownAddresses { has_changed, outdated: entries }
    }

    pub fn forget_others(&self, change: &mut ResourceChange) {
        change.removed_parts.extend(self.outdated.iter().cloned());
    }

    /// The change for a new address with the old checksum. A mirror passes, and a new release fails.
    pub fn build_check(&self, resource: &dyn Resource, url: &str, action: OperationAction) -> ResourceChange {
        let mut change = ResourceChange {
            verb: OperationVerb::Run,
            title: format!("check the new address of {}", resource.name()),
            remarks: vec![("url", url.to_owned())],
            action,
            undo: Undo::needless(),
            ..ResourceChange::default()
        };
        (change.traits.triggers_nothing, change.traits.follows_memory) = (true, true);
        self.forget_others(&mut change);
        change
    }
}

/// The call without its line end. A file with headers may follow.
pub fn format_check_call(url: &str, sha256: &str) -> String {
    shell::join(["check_download", url, sha256])
}

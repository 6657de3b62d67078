//! The address from which a file with a digest came. suil does not download a file that has the digest, so a new address
//! with the digest of the old release would change nothing.
//!
//! The node's list has an entry `address SHA256 PATH URL`, with the starts of the digests of the file and of the address.

use crate::resource::node_memory::NodeMemory;
use crate::resource::{Facts, Resource, ResourceId};
use suil_base::core::{Problem, digest};

const ENTRY: &str = "address";

/// The entry of a resource in the node's list.
pub fn to_address_entry(resource: &dyn Resource, url: &str, sha256: &str) -> ResourceId {
    let url = digest::sha256(url.as_bytes());
    let [sha256, url] = [sha256, &url].map(|digest| digest.get(..12).unwrap_or_default());
    ResourceId::new(ENTRY, &format!("{sha256} {} {url}", resource.name()))
}

/// Warns if the list has the path and the digest of the resource only with another address.
pub fn warn_of_new_address(resource: &dyn Resource, facts: &Facts) -> Option<Problem> {
    let entry = resource.scope_entry()?;
    let (start, _) = entry.as_str().rsplit_once(' ')?;
    let list = &NodeMemory::read(facts).managed;
    let is_other = |id: &ResourceId| id.as_str().rsplit_once(' ').is_some_and(|(known, _)| known == start);
    if list.contains(&entry) || !list.iter().any(|(id, _)| is_other(id)) {
        return None;
    }
    let what = format!("{} `{}`: `url` has changed, but `sha256` has not", resource.kind(), resource.name());
    let warning = Problem::warning(what)
        .note("suil downloads nothing while the node has the content of that digest")
        .help("for a new release, set its `sha256`; for a mirror, this warning disappears after the next change of the node");
    Some(warning)
}

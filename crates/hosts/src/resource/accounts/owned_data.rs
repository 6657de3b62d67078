//! The files that a system account owns. If the account were removed, a later account with the same number would own them.

use crate::resource::shared::{FactRequest, Fields, Resource};

#[derive(Fields)]
pub struct OwnedDataFact {
    /// The number of all its paths.
    count: u64,
    /// The first paths, relative to the root folder, such as `./var/lib/app`.
    list: Vec<String>,
}

impl OwnedDataFact {
    /// `account` is a `user` or a `group`.
    pub fn request(account: &dyn Resource) -> FactRequest {
        FactRequest::typed::<OwnedDataFact>("owned_data", [account.kind(), account.name()])
    }

    /// Returns the absolute paths. If the account owns many files, the node reports only the first ones.
    pub fn list_paths(&self) -> impl Iterator<Item = &str> {
        self.list.iter().map(|path| path.strip_prefix('.').unwrap_or(path))
    }
}

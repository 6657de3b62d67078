//! The files that a system account owns. The next account would get its number, and so its data.

use crate::resource::shared::{FactRequest, Fields, Resource};

#[derive(Fields)]
pub struct OwnedDataFact {
    count: u64,
    /// The first paths, each of which begins with `./`.
    list: Vec<String>,
}

impl OwnedDataFact {
    /// `account` is a `user` or a `group`.
    pub fn request(account: &dyn Resource) -> FactRequest {
        FactRequest::typed::<OwnedDataFact>("owned_data", [account.kind(), account.name()])
    }

    /// The absolute paths. If there are too many, some are missing.
    pub fn list_paths(&self) -> impl Iterator<Item = &str> {
        self.list.iter().map(|path| path.strip_prefix('.').unwrap_or(path))
    }
}

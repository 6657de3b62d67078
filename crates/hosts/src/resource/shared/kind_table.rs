//! Finds a kind by its name.
//!
//! The shared code imports no kind. The linker hands it the table of `kinds.rs`, so no program or test has to call anything first.

use super::ResourceKind;
use std::sync::LazyLock;

/// All kinds. `kinds.rs` provides them with `inventory::submit!`.
pub struct KindTable(pub &'static [ResourceKind]);

inventory::collect!(KindTable);

static TABLE: LazyLock<&[ResourceKind]> =
    LazyLock::new(|| inventory::iter::<KindTable>().next().expect("`kinds.rs` should submit its table").0);

/// Returns the names of all kinds, in the order of the documentation.
pub(super) fn list_kind_names() -> Vec<&'static str> {
    TABLE.iter().map(|kind| kind.name).collect()
}

/// Returns the kind of this name.
pub fn find_kind(name: &str) -> Option<&'static ResourceKind> {
    TABLE.iter().find(|kind| kind.name == name)
}

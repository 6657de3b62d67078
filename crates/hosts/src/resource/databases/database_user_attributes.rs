//! The attributes of a `database_user`, in PostgreSQL and in MariaDB.

use super::database_server::DatabaseServer;
use crate::resource::shared::{Attributes, Ensure, Wanted};
use std::collections::BTreeSet;
use suil_base::core::PlainValue;

#[derive(Attributes, Wanted)]
pub struct DatabaseUserAttributes {
    /// The database server on the node.
    #[attribute(required)]
    pub server: DatabaseServer,
    /// The password, as a secret; MariaDB requires it unless `options` has `unix_socket`.
    #[attribute(secret, if_omitted = "unchanged in PostgreSQL")]
    pub password: Option<String>,
    /// For MariaDB: where the user connects from, such as `10.20.0.%`.
    #[attribute(default = LOCALHOST)]
    pub host: Option<String>,
    /// The complete list of the user's options, such as `createdb` in PostgreSQL or `tls` in MariaDB.
    #[attribute(not_wanted)]
    pub options: Option<Vec<String>>,
    /// `absent` drops the user.
    pub ensure: Ensure,
}

pub const LOCALHOST: &str = "localhost";

impl DatabaseUserAttributes {
    pub fn list_options(&self) -> BTreeSet<&str> {
        self.options.iter().flatten().map(String::as_str).collect()
    }

    pub fn has_option(&self, option: &str) -> bool {
        self.list_options().contains(option)
    }

    /// The wanted state always has `options`, because omitting that attribute removes all options of the user.
    pub fn to_wanted_with_options(&self) -> PlainValue {
        let mut wanted = self.to_wanted();
        wanted.set("options", self.list_options().into_iter().map(PlainValue::from).collect::<PlainValue>());
        wanted
    }
}

//! A database server for several machines, from the environment.

use std::collections::BTreeMap;
use std::path::PathBuf;
use suil_base::core::CollectMap;
use zeroize::Zeroizing;

/// The environment variables of libpq that are used for settings missing in the address.
pub const VARIABLES: [&str; 14] = [
    "PGHOST",
    "PGHOSTADDR",
    "PGPORT",
    "PGDATABASE",
    "PGUSER",
    "PGPASSWORD",
    "PGPASSFILE",
    "PGSSLMODE",
    "PGSSLROOTCERT",
    "PGCONNECT_TIMEOUT",
    "PGAPPNAME",
    "PGOPTIONS",
    "PGTARGETSESSIONATTRS",
    "PGCHANNELBINDING",
];

/// The address of the server, with other settings for the connection.
#[derive(Clone)]
pub struct StoreServer {
    /// `postgres://…`; it may contain a password.
    pub url: Zeroizing<String>,
    /// The variables among [`VARIABLES`] that are set.
    pub variables: BTreeMap<&'static str, Zeroizing<String>>,
    /// The default password file: `.pgpass` in the home folder.
    pub passwords: Option<PathBuf>,
    /// True if the host comes from a file of the tree, which may have been written by someone else. Then a password is
    /// sent only if the password file names this host.
    pub is_untrusted: bool,
}

impl StoreServer {
    /// A server with a complete address.
    pub fn new(url: &str) -> StoreServer {
        StoreServer {
            url: Zeroizing::new(url.to_owned()),
            variables: BTreeMap::new(),
            passwords: None,
            is_untrusted: false,
        }
    }

    /// A server whose missing settings come from libpq's environment variables and from the password file.
    pub fn with_environment(url: &str, read_variable: impl Fn(&str) -> Option<Zeroizing<String>>) -> StoreServer {
        let variables = VARIABLES.into_iter().filter_map(|name| Some((name, read_variable(name)?)));
        let passwords = read_variable("HOME").map(|home| PathBuf::from(home.as_str()).join(".pgpass"));
        StoreServer { variables: variables.collect_map(), passwords, ..StoreServer::new(url) }
    }

    /// The same server with an address from a file of the tree, such as `.env`. If the address has no host, the missing
    /// settings come from the user's environment. Otherwise, only the path of the password file does.
    #[must_use]
    pub fn from_tree(mut self) -> StoreServer {
        let rest = self.url.split_once("://").map(|(_, rest)| rest);
        let leaves_host_open =
            rest.is_some_and(|rest| (rest.is_empty() || rest.starts_with('/')) && !rest.contains('?'));
        if !leaves_host_open {
            self.variables.retain(|name, _| *name == "PGPASSFILE");
            self.is_untrusted = true;
        }
        self
    }

    /// The value of a variable. An empty one counts as not set.
    pub fn variable(&self, name: &str) -> Option<&str> {
        self.variables.get(name).map(|value| value.as_str()).filter(|value| !value.is_empty())
    }
}

impl std::fmt::Debug for StoreServer {
    /// Never prints the address or a password.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Server")
    }
}

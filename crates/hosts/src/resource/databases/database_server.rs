//! Database servers on a node: the queries about their state, and the statements that change it. Both go through the
//! server's local socket, as the server's own user.

use crate::resource::shared::{Choice, FileContent, OperationAction, Resource, ResourceAttributes, ResourceId};
use suil_base::core::{Problem, digest, secret_digest};

/// The kind of request for the result of a query.
pub const SQL_FACT: &str = "sql";

#[derive(Clone, Copy, PartialEq, Eq, Debug, Choice)]
pub enum DatabaseServer {
    #[choice(word = "postgresql")]
    PostgreSql,
    #[choice(word = "mariadb")]
    MariaDb,
}

/// The systemd unit of the server that a database, a user or a grant is in. `None` for other resources.
pub fn find_server_unit(resource: &dyn Resource) -> Option<String> {
    let query = resource.requests().into_iter().find(|request| request.kind == SQL_FACT)?;
    // The first argument of a query is its server: `postgresql` or `mariadb`.
    Some(format!("{}.service", query.args.first()?))
}

/// True for a database, a user or a grant of PostgreSQL.
pub fn is_in_postgresql(resource: &dyn Resource) -> bool {
    find_server_unit(resource).as_deref() == Some("postgresql.service")
}

/// True for the file that the module `postgresql` declares for `replica_of`. Such a server accepts no statements that write.
pub fn is_replica_settings(id: &ResourceId) -> bool {
    id.name().ends_with("/conf.d/suil-replica.conf")
}

impl DatabaseServer {
    /// The name for people.
    pub fn title(self) -> &'static str {
        match self {
            DatabaseServer::PostgreSql => "PostgreSQL",
            DatabaseServer::MariaDb => "MariaDB",
        }
    }

    /// The database that every server has.
    pub fn main_database(self) -> &'static str {
        match self {
            DatabaseServer::PostgreSql => "postgres",
            DatabaseServer::MariaDb => "mysql",
        }
    }

    /// The remedy, if the message of the client says that the server runs and refuses the login.
    pub fn find_login_help(self, message: &str) -> Option<&'static str> {
        let (signs, help): (&[&str], _) = match self {
            DatabaseServer::PostgreSql => (
                &["authentication failed", "no password supplied", "pg_hba.conf"],
                "make `local all postgres peer` the first rule of pg_hba.conf on the node, and reload the server",
            ),
            DatabaseServer::MariaDb => (
                &["ERROR 1045", "ERROR 1698"],
                "give root its socket login: run `mariadb -p` on the node, and there \
                 `ALTER USER root@localhost IDENTIFIED VIA unix_socket OR mysql_native_password USING PASSWORD('…');`",
            ),
        };
        signs.iter().any(|sign| message.contains(sign)).then_some(help)
    }

    /// The refusal of an attribute that the server has no use for.
    pub fn foreign_attribute_problem(self, from: &ResourceAttributes<'_>, key: &str) -> Problem {
        from.attribute_problem(key, &format!("does not exist in {}", self.title()))
    }

    /// Like [`Self::run`], for statements that contain a verifier, which is the stored form of a password. The plan
    /// hides their sha256, since it would let others guess a weak password.
    pub fn run_secret(self, statements: &str) -> OperationAction {
        // The sha256 is replaced by a digest with a key. That needs a key which a later run has too.
        if secret_digest::has_lasting_key() {
            secret_digest::cover_sha256(&digest::sha256(statements.as_bytes()));
        }
        self.run(statements)
    }

    /// Runs statements in the main database.
    pub fn run(self, statements: &str) -> OperationAction {
        self.run_in(self.main_database(), statements)
    }

    /// The statements are uploaded as a private file, since they may contain a password's verifier.
    pub fn run_in(self, database: &str, statements: &str) -> OperationAction {
        let content = FileContent::Bytes(statements.as_bytes().into());
        OperationAction::script(format!("run_sql {} {database} <\"$1\"\n", self.word())).with_upload(content, None)
    }
}

/// Checks a name that becomes part of SQL statements. A name that passes needs no escaping.
pub fn check_sql_name(from: &ResourceAttributes<'_>, what: &str, name: &str) -> Result<(), Problem> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "_-.".contains(c);
    let may_be_first = |c: char| c.is_ascii_alphanumeric() || c == '_';
    if name.starts_with(may_be_first) && name.chars().all(is_allowed) && name.len() <= 63 {
        return Ok(());
    }
    Err(from
        .problem(&format!("{what} `{}` is not a valid name", name.escape_debug()))
        .about_value(name)
        .expected("expected at most 63 letters, digits, `_`, `-` and `.`, beginning with a letter, a digit or `_`"))
}

/// Checks the host part of a MariaDB user: a name, an address, a network or a pattern.
pub fn check_host(from: &ResourceAttributes<'_>, host: &str) -> Result<(), Problem> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "_-.%:/".contains(c);
    if !host.is_empty() && host.chars().all(is_allowed) && host.len() <= 255 {
        return Ok(());
    }
    Err(from
        .problem(&format!("`{}` is not a host", host.escape_debug()))
        .expected("expected a host as MariaDB knows it, such as `localhost`, `10.20.0.%` or `%`"))
}

/// Returns a query of the folder `sql/` on one line, without comments, and with values in place of its `:names`.
pub fn fill_query(query: &str, values: &[(&str, String)]) -> String {
    let lines = query.lines().map(str::trim).filter(|line| !line.starts_with("--"));
    let query = lines.flat_map(|line| [line, " "]).collect::<String>();
    values.iter().fold(query, |query, (name, value)| query.replace(&format!(":{name}"), value))
}

/// Returns names as SQL literals: `'a', 'b'`.
pub fn quote_names(names: impl IntoIterator<Item = impl std::fmt::Display>) -> String {
    Vec::from_iter(names.into_iter().map(|name| format!("'{name}'"))).join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_query_is_filled_and_has_no_comments() {
        let query = "-- about :name\nSELECT 1::text\n  -- more\nWHERE x = :name\n";
        assert_eq!(fill_query(query, &[("name", "'a'".to_owned())]), "SELECT 1::text WHERE x = 'a' ");
    }
}

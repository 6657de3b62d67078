//! The attributes of a `grant`, and what a server says about it. PostgreSQL and MariaDB share both.

use super::database_server::DatabaseServer;
use crate::resource::shared::declarations::attributes::add_suggestion;
use crate::resource::shared::*;

#[derive(Clone, Debug, Attributes, Wanted)]
pub struct GrantAttributes {
    /// The database server on the node.
    #[attribute(required)]
    pub server: DatabaseServer,
    /// `DATABASE`, `DATABASE.SCHEMA` or `DATABASE.SCHEMA.TABLE`; in MariaDB, `DATABASE` or `DATABASE.TABLE`; write the key as `"on"`,
    /// in quotes.
    pub on: String,
    /// The user; in MariaDB optionally with a host, as in `shop@10.20.0.%`; in PostgreSQL, `public` is everyone.
    pub to: String,
    /// What the user may do; `write` includes `read`, and only PostgreSQL has `connect` and `create`.
    #[attribute(required, choices = Right::WORDS)]
    pub rights: Vec<String>,
    /// `absent` revokes `rights`, or all rights if you name none.
    pub ensure: Ensure,
}

#[derive(Clone, Copy, PartialEq, Eq, Choice)]
pub enum Right {
    Connect,
    Read,
    Write,
    Create,
    All,
}

#[derive(Default, Fields)]
pub struct GrantFact {
    /// The `GRANT` and `REVOKE` statements that must still run; empty if the rights are as wanted.
    pub steps: String,
    /// Whether the user has any right there already.
    pub granted: SqlFlag,
    /// Set if the user who gets the rights does not exist.
    #[field(name = "role")]
    pub missing_user: Option<Lack>,
    /// For PostgreSQL: set if the schema or the table does not exist.
    #[field(name = "part")]
    pub missing_object: Option<Lack>,
    /// For a grant to everyone: the users who can no longer connect after the steps.
    pub shut_out: Option<Vec<String>>,
}

/// A boolean as SQL prints it.
#[derive(Clone, Copy, PartialEq, Eq, Default, Choice)]
pub enum SqlFlag {
    #[default]
    False,
    True,
}

/// The node prints `missing`, or nothing if the object exists.
#[derive(Clone, Copy, Choice)]
pub enum Lack {
    Missing,
}

impl GrantAttributes {
    pub fn list_rights(&self) -> impl Iterator<Item = Right> {
        self.rights.iter().filter_map(|word| Right::from_word(word))
    }

    /// The parts of `on` after the database.
    pub fn list_inner_parts(&self) -> Vec<&str> {
        self.on.split('.').skip(1).collect()
    }

    /// `known` are the rights that this kind of server supports.
    pub fn check_rights(&self, from: &ResourceAttributes<'_>, known: &[Right]) -> Result<(), Problem> {
        let known = Vec::from_iter(known.iter().map(|right| right.word()));
        if let Some(unknown) = self.rights.iter().find(|right| !known.contains(&right.as_str())) {
            let problem = from
                .attribute_problem("rights", &format!("contains `{}`", unknown.escape_debug()))
                .expected(format!("expected one of {}", known.join(", ")));
            return Err(add_suggestion(problem, unknown, &known));
        }
        if self.ensure.is_present() && self.rights.is_empty() {
            let expected = "expected `rights = \"read\"`, \"write\" or \"all\"";
            return Err(from.attribute_problem("rights", "is missing").expected(expected));
        }
        Ok(())
    }
}

/// A grant whose attributes are checked. `on` and `to` are in their normal form.
#[derive(Clone, Debug)]
pub struct Grant {
    pub attributes: GrantAttributes,
    pub database: String,
    /// Empty for all schemas.
    pub schema: String,
    /// Empty for all tables.
    pub table: String,
    /// Set when suil revokes a grant that has left the data: the remaining grants, whose rights must stay.
    pub spared: Option<Vec<GrantAttributes>>,
}

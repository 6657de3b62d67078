//! Databases, their users and their rights.

pub mod database;
pub mod database_server;
pub mod database_user;
pub(super) mod grant;
mod grant_entries;
mod mariadb_grant;
mod mariadb_user;
mod password_verifier;

//! Databases, their users and their rights.

pub mod database;
pub mod database_server;
pub mod database_user;
mod database_user_attributes;
pub(super) mod grant;
mod grant_attributes;
mod grant_entries;
mod mariadb_grant;
mod mariadb_user;
mod password_verifier;
mod postgresql_grant;
mod sql_answer;

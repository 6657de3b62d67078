//! Keys for programs. The store has only their digests.

use super::server_database::ServerDatabase;
use aws_lc_rs::constant_time::verify_slices_are_equal;
use base64::Engine;
use serde::Serialize;
use suil_base::core::{Problem, clock, digest::sha256};
use suil_terraform::store::new_id;
use suil_terraform::store::sql::{SqlRow, SqlValue, to_json_value};

/// The number of characters by which users recognise a key.
const START: usize = 10;

suil_terraform::words! {
    /// A permission of a key.
    Scope {
        Read = "read",
        Plan = "plan",
        Apply = "apply",
        Unlock = "unlock",
        Admin = "admin",
    }
}

/// A key without its secret.
#[derive(Clone, Debug, Serialize)]
pub struct ServerKey {
    pub id: String,
    pub name: String,
    /// The first characters of the key.
    pub start: String,
    pub scopes: Vec<String>,
    /// The repositories that it may use; empty for all.
    pub repos: Vec<String>,
    #[serde(serialize_with = "clock::serialize_timestamp")]
    pub created: chrono::DateTime<chrono::Utc>,
}

impl ServerKey {
    /// A key that may do everything.
    pub fn admin() -> ServerKey {
        ServerKey {
            id: "admin".to_owned(),
            name: "admin".to_owned(),
            start: String::new(),
            scopes: vec!["admin".to_owned()],
            repos: Vec::new(),
            created: clock::now(),
        }
    }

    /// True if it has this scope. `admin` includes all others, and every key may read.
    pub fn allows(&self, scope: Scope) -> bool {
        scope == Scope::Read || self.scopes.iter().any(|own| own == scope.word() || own == Scope::Admin.word())
    }
}

const COLUMNS: &str = "id, name, start, scopes, repos, created, digest";

fn read_key(row: &SqlRow) -> Result<ServerKey, Problem> {
    Ok(ServerKey {
        id: row.text(0)?,
        name: row.text(1)?,
        start: row.text(2)?,
        scopes: row.json(3)?,
        repos: row.json(4)?,
        created: row.time(5)?,
    })
}

/// Creates a key, and returns it with its secret, which is not stored.
///
/// # Errors
/// The store cannot be written, or the system has no random bytes.
pub fn create_key(
    database: &ServerDatabase,
    name: &str,
    scopes: &[Scope],
    repos: &[String],
) -> Result<(ServerKey, String), Problem> {
    let mut bytes = [0; 30];
    aws_lc_rs::rand::fill(&mut bytes).map_err(|_| Problem::new("the system's random numbers failed"))?;
    let secret = format!("sk_{}", base64::engine::general_purpose::URL_SAFE_NO_PAD.encode(bytes));
    let scopes: Vec<String> = match scopes {
        [] => vec![Scope::Read.word().to_owned()],
        some => some.iter().map(|scope| scope.word().to_owned()).collect(),
    };
    let start = secret.chars().take(START).collect();
    let key =
        ServerKey { id: new_id(), name: name.to_owned(), start, scopes, repos: repos.to_vec(), created: clock::now() };
    let fields = [
        SqlValue::from(&key.id),
        SqlValue::from(&key.name),
        SqlValue::from(&key.start),
        to_json_value(&key.scopes),
        to_json_value(&key.repos),
        key.created.into(),
        SqlValue::from(&sha256(secret.as_bytes())),
    ];
    let sql = format!(
        "INSERT INTO suil.server_keys ({COLUMNS}) VALUES ($1, $2, $3, $4, $5, $6, $7) ON CONFLICT (id) DO NOTHING"
    );
    database.execute(&sql, &fields)?;
    Ok((key, secret))
}

/// The keys that were not revoked, the oldest first.
pub fn list_keys(database: &ServerDatabase) -> Result<Vec<ServerKey>, Problem> {
    let sql = format!("SELECT {COLUMNS} FROM suil.server_keys WHERE revoked IS NULL ORDER BY created, id");
    database.read(|session| Ok(session.query(&sql, &[])?.iter().map(read_key).collect::<Result<Vec<_>, Problem>>()?))
}

/// Revokes a key. Returns false if there is no such key.
pub fn revoke_key(database: &ServerDatabase, id: &str) -> Result<bool, Problem> {
    let sql = "UPDATE suil.server_keys SET revoked = $1 WHERE id = $2 AND revoked IS NULL";
    Ok(database.execute(sql, &[clock::now().into(), id.into()])? > 0)
}

/// Finds the key with this secret. `admin` is a key from the settings.
pub fn find_key(database: &ServerDatabase, secret: &str, admin: Option<&str>) -> Result<Option<ServerKey>, Problem> {
    let digest = sha256(secret.as_bytes());
    if admin
        .is_some_and(|admin| verify_slices_are_equal(sha256(admin.as_bytes()).as_bytes(), digest.as_bytes()).is_ok())
    {
        return Ok(Some(ServerKey::admin()));
    }
    // The lookup uses the digest, so its duration reveals nothing about the key.
    let sql = format!("SELECT {COLUMNS} FROM suil.server_keys WHERE digest = $1 AND revoked IS NULL");
    database.read(|session| Ok(session.query(&sql, &[SqlValue::from(&digest)])?.first().map(read_key).transpose()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_reads_and_does_only_what_its_scopes_say() {
        let key =
            ServerKey { scopes: vec!["plan".to_owned()], repos: vec!["acme/infra".to_owned()], ..ServerKey::admin() };
        let allowed: Vec<bool> = Scope::ALL.iter().map(|scope| key.allows(*scope)).collect();
        assert_eq!(allowed, [true, true, false, false, false]);
        assert!(Scope::ALL.iter().all(|scope| ServerKey::admin().allows(*scope)));
    }
}

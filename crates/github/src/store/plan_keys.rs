//! The keys with which jobs encrypt the plan files of a run. Everyone who may read the repository can download these files.

use super::github_server::GithubServer;
use super::sealed_text::{open, seal};
use age::secrecy::ExposeSecret;
use age::x25519::Identity;
use chrono::{DateTime, Utc};
use suil_base::core::Problem;
use suil_base::data::generate_identity;
use suil_terraform::store::sql::SqlValue;
use zeroize::Zeroizing;

/// The start of the names of the stored values. The id of the run follows.
const NAME: &str = "plan key ";

/// The public key for the plans of a run.
pub fn find_recipient(server: &GithubServer, run: &str) -> Result<String, Problem> {
    let make = || seal(server, generate_identity().to_string().expose_secret());
    let kept = server.database.keep_first_value(&format!("{NAME}{run}"), make)?;
    let identity = open(server, &kept)?.and_then(|text| text.parse::<Identity>().ok());
    let lost =
        || Problem::new("the key for the plans of this run cannot be read").help("`session_key` must not change");
    Ok(identity.ok_or_else(lost)?.to_public().to_string())
}

/// The secret key for the plans of a run; `None` if they are not encrypted.
pub fn find_identity(server: &GithubServer, run: &str) -> Result<Option<Zeroizing<String>>, Problem> {
    let kept = server.database.value(&format!("{NAME}{run}"))?;
    Ok(kept.map(|kept| open(server, &kept)).transpose()?.flatten().map(Zeroizing::new))
}

/// Removes the keys and options of runs that began before `oldest`. The id of a run begins with its time.
pub fn remove_before(server: &GithubServer, oldest: DateTime<Utc>) -> Result<(), Problem> {
    let time = oldest.timestamp_millis();
    let sql = "DELETE FROM suil.server_values WHERE name LIKE $1 AND name < $2";
    [NAME, super::run_options::NAME].iter().try_for_each(|name| {
        let end = format!("{name}{:08x}-{:04x}", time >> 16, time & 0xffff);
        server.database.execute(sql, &[SqlValue::from(&format!("{name}%")), SqlValue::from(&end)]).map(drop)
    })
}

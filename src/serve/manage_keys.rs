//! `suil serve keys`: creates, lists and revokes the keys of a GitHub server.

use crate::commands::CliResult;
use crate::project::{CliContext, settings};
use crate::ui::{self, ExitKind};
use std::path::Path;
use suil_base::core::{CollectMap, PlainValue, Problem, Problems, clock};
use suil_github::api::server_settings::{ServerSettings, open_store_database};
use suil_github::store::server_database::ServerDatabase;
use suil_github::store::server_keys::{Scope, create_key, list_keys, revoke_key};

fn open(config: Option<&Path>) -> Result<ServerDatabase, Problems> {
    let environment = settings::read_environment().collect_map();
    let settings = ServerSettings::read(config, &environment, None)?;
    Ok(ServerDatabase::open(open_store_database(&settings.store)?)?)
}

/// Creates a key, and prints it. It cannot be shown again.
pub fn create(
    config: Option<&Path>,
    name: &str,
    scopes: &[String],
    repos: &[String],
    context: &CliContext,
) -> CliResult {
    let scopes = scopes.iter().map(|word| {
        Scope::of(word).ok_or_else(|| {
            Problem::usage(format!("`{word}` is not a scope")).expected("expected read, plan, apply, unlock or admin")
        })
    });
    let scopes = scopes.collect::<Result<Vec<_>, _>>()?;
    let (key, secret) = create_key(&open(config)?, name, &scopes, repos)?;
    let text = || format!("{secret}\nkey `{}` may {}; it is not shown again\n", key.name, key.scopes.join(", "));
    let value = || {
        let mut value = PlainValue::from_serialize(&key);
        value.set("key", secret.as_str());
        value
    };
    ui::print_result(context.output, text, value)?;
    Ok(ExitKind::Done)
}

pub fn list(config: Option<&Path>, context: &CliContext) -> CliResult {
    let keys = list_keys(&open(config)?)?;
    let line = |key: &suil_github::store::server_keys::ServerKey| {
        let repos = if key.repos.is_empty() { "all repositories".to_owned() } else { key.repos.join(", ") };
        let created = clock::format_timestamp(key.created);
        format!("{}  {}  {}…  {}  {repos}  {created}\n", key.id, key.name, key.start, key.scopes.join(","))
    };
    let text = || match keys.is_empty() {
        true => "no keys\n".to_owned(),
        false => keys.iter().map(line).collect(),
    };
    ui::print_result(context.output, text, || PlainValue::from_iter([("keys", PlainValue::from_serialize(&keys))]))?;
    Ok(ExitKind::Done)
}

pub fn revoke(config: Option<&Path>, id: &str, context: &CliContext) -> CliResult {
    if !revoke_key(&open(config)?, id)? {
        return Err(Problem::new(format!("there is no key `{id}`")).help("`suil serve keys list` shows all").into());
    }
    ui::print_result(
        context.output,
        || format!("revoked {id}\n"),
        || PlainValue::from_iter([("revoked", PlainValue::from(id))]),
    )?;
    Ok(ExitKind::Done)
}

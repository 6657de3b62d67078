//! Databases and their users, on the node's own server.

use super::super::starlark_code::StarlarkCode;
use super::{Calls, Converted, ResourceCall, TaskArguments};

pub fn convert_postgresql_database(task: &mut TaskArguments) -> Calls {
    let call = task.begin_call("database", "name db", "postgresql")?;
    task.ignore_if("state", "present");
    Ok(vec![task.pass(call, "owner encoding")?])
}

pub fn convert_postgresql_user(task: &mut TaskArguments) -> Calls {
    let call = task.begin_call("database_user", "name user", "postgresql")?;
    task.ignore_if("encrypted", "true");
    if task.task.argument(&["priv"]).is_none() {
        task.ignore("db login_db");
    }
    Ok(vec![task.pass(call, "password")?.with("ensure", task.take_ensure()?)])
}

pub fn convert_mysql_database(task: &mut TaskArguments) -> Calls {
    let call = task.begin_call("database", "name db", "mariadb")?;
    task.ignore_if("state", "present");
    Ok(vec![task.pass(call, "encoding collation")?])
}

pub fn convert_mysql_user(task: &mut TaskArguments) -> Calls {
    let (call, host) = (task.begin_call("database_user", "name user", "mariadb")?, task.take("host")?);
    task.ignore("column_case_sensitive");
    let call = task.pass(call, "password")?.with("host", host.clone()).with("ensure", task.take_ensure()?);
    let Some(rights) = task.take("priv")? else { return Ok(vec![call]) };
    let outline = rights.to_outline();
    if outline.strip_suffix(".*:ALL").is_none_or(|database| database.contains(['/', '*', '`', '%'])) {
        return Err("only `DATABASE.*:ALL` is converted: declare a `database_user` and a `grant`".to_owned());
    }
    let account = StarlarkCode::concat([call.name.clone(), "@".into(), host.unwrap_or("localhost".into())]);
    let database = rights.map_literals(|_, text| text.trim_end_matches(".*:ALL").to_owned());
    let grant = ResourceCall::new("grant", StarlarkCode::concat([account.clone(), " on ".into(), database.clone()]));
    let grant = grant.with("server", Some("mariadb".into())).with("on", database).with("to", account);
    Ok(vec![call, grant.with("rights", Some("all".into()))])
}

impl TaskArguments<'_, '_> {
    /// suil logs in at the local socket as the administrator, so a login to the same machine needs no settings.
    fn begin_call(&mut self, kind: &'static str, names: &str, server: &str) -> Converted<ResourceCall> {
        ["localhost", "127.0.0.1"].into_iter().for_each(|host| self.ignore_if("login_host", host));
        if self.rest.iter().any(|(name, _)| name == "login_host") {
            return Err("its server may be another machine, and suil manages only the node's own".to_owned());
        }
        self.ignore("login_user login_password login_unix_socket");
        self.user = self.user.take().filter(|user| user.as_str() != Some("postgres"));
        Ok(ResourceCall::new(kind, self.require(names)?).with("server", Some(server.into())))
    }
}

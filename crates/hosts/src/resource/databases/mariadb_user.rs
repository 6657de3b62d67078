//! Users of MariaDB: a name, the host that they connect from, and how they log in.

use super::database_server::{
    DatabaseServer, SqlAnswer, check_host, check_sql_name, expect_creation, fill_query, read_sql_answer,
};
use super::password_verifier::{build_ed25519_verifier, build_native_verifier};
use crate::common_methods;
use crate::resource::fact_simulation::simulate_answer;
use crate::resource::files::path::add_place;
use crate::resource::revocations::OLD_PASSWORD;
use crate::resource::*;
use std::collections::BTreeSet;
use suil_base::core::digest;

const QUERY: &str = include_str!("sql/mariadb-user.sql");
const DEFINER_QUERY: &str = include_str!("sql/mariadb-definer.sql");
const SERVER: DatabaseServer = DatabaseServer::MariaDb;

/// Plugins of MariaDB.
const NATIVE: &str = "mysql_native_password";
const ED25519: &str = "ed25519";
const SOCKET: &str = "unix_socket";
/// The option for users who must use TLS.
const TLS: &str = "tls";

/// The number of views, triggers, routines and events that a message names.
const NAMED: usize = 10;

struct MariaDbUser {
    common: CommonAttributes,
    present: bool,
    user: String,
    host: String,
    password: Option<String>,
    options: BTreeSet<String>,
}

impl std::fmt::Debug for MariaDbUser {
    /// Never prints the password.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "MariaDbUser({})", self.common.name)
    }
}

/// Builds a `database_user` whose server is MariaDB.
pub fn build(from: &ResourceAttributes<'_>) -> Result<Arc<dyn Resource>, Problem> {
    check_sql_name(from, "the name", from.name)?;
    let host = from.text("host")?.unwrap_or_else(|| "localhost".to_owned());
    check_host(from, &host)?;
    let mut options: BTreeSet<String> = from.list("options")?.unwrap_or_default().into_iter().collect();
    if let Some(unknown) = options.iter().find(|option| ![ED25519, SOCKET, TLS].contains(&option.as_str())) {
        return Err(from
            .problem(&format!("unknown option `{}`", unknown.escape_debug()))
            .expected(format!("expected {SOCKET}, {ED25519} or {TLS}")));
    }
    let (present, password) = (from.present()?, from.text("password")?.filter(|password| !password.is_empty()));
    if present && password.is_none() && !options.contains(SOCKET) {
        return Err(from.problem("everyone could log in as this user").expected(format!(
            "expected a `password`, or `options = \"{SOCKET}\"` for the system's user of that name"
        )));
    }
    if options.contains(ED25519) && password.is_none() {
        return Err(from
            .problem(&format!("the option {ED25519} needs a `password`"))
            .about_attribute("password")
            .expected("expected a password"));
    }
    let is_local = host.eq_ignore_ascii_case("localhost");
    // suil itself logs in as this user.
    if present && from.name == "root" && is_local {
        if options.contains(TLS) {
            return Err(from
                .problem("suil logs in as this user by the local socket, without TLS")
                .expected(format!("expected no `{TLS}` for root@localhost")));
        }
        options.insert(SOCKET.to_owned());
    }
    if !present && ["root", "mysql", "mariadb.sys"].contains(&from.name) && is_local {
        return Err(from.problem("the server needs this user").expected("expected another one"));
    }
    let common = from.common(format!("{}@{host}", from.name))?;
    Ok(Arc::new(MariaDbUser { common, present, user: from.name.to_owned(), host, password, options }))
}

impl Resource for MariaDbUser {
    common_methods!("database_user");

    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request()]
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = PlainValue::from_iter([
            ("server", PlainValue::from(SERVER.word())),
            ("ensure", PlainValue::from(if self.present { "present" } else { "absent" })),
            ("host", PlainValue::from(&self.host)),
            ("options", self.options.iter().map(PlainValue::from).collect::<PlainValue>()),
        ]);
        if let Some(password) = &self.password {
            wanted.set("password", format!("sha256:{}", digest::sha256(password.as_bytes())));
        }
        wanted
    }

    fn hashed_contents(&self) -> Vec<&[u8]> {
        self.password.iter().map(String::as_bytes).collect()
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let none = FactFields::default();
        let answer = read_sql_answer(self, SERVER, &self.request(), facts, effects)?;
        let (verb, word) = answer.verb();
        let (fields, later) = match answer {
            SqlAnswer::Known(fields) => (fields, None),
            SqlAnswer::Later(why) => (&none, Some(why)),
            SqlAnswer::Nowhere(_) if !self.present => return Ok(Vec::new()),
            SqlAnswer::Nowhere(why) => (&none, Some(expect_creation(self, &why, None, effects)?)),
        };
        let there = fields.text("state").as_deref() == Some("present");
        let (name, account) = (self.name(), self.account());
        if !self.present {
            self.check_nothing_depends(fields, effects)?;
            let change = ResourceChange {
                verb: OperationVerb::Remove,
                title: format!("remove database user {name}"),
                revokes: vec![Revocation::of_database_user("the account", name)],
                action: SERVER.run(SERVER.main_database(), &format!("DROP USER IF EXISTS {account};\n")),
                undo: Undo::saves([NodeState::Value("mariadb_user", name.to_owned())]),
                judged_then: later.clone().map(ChangeNote::Precondition),
                ..ResourceChange::default()
            };
            return Ok(if there || later.is_some() { vec![change] } else { Vec::new() });
        }
        let mut diff = ResourceDiff::default();
        let found = read_logins(fields);
        if self.password.is_some() && (!self.has_password(&found) || force) {
            let other = found.iter().any(|(plugin, _)| plugin != SOCKET);
            let before = (there && other).then(|| "another one".to_owned());
            diff = diff.attribute("password", before, Some("the one in the data".to_owned()));
        }
        let (before, after) = (describe_logins(&found, fields), self.describe());
        if before != after && (there || after != "password") {
            diff = diff.attribute("login", there.then_some(before), Some(after));
        }
        if there && diff.attributes.is_empty() {
            return Ok(Vec::new());
        }
        let tls = if self.options.contains(TLS) { "SSL" } else { "NONE" };
        let plugin = match self.options.contains(ED25519) {
            true => "INSTALL PLUGIN IF NOT EXISTS ed25519 SONAME 'auth_ed25519';\n",
            false => "",
        };
        let login = self.build_login();
        let statements = format!(
            "{plugin}CREATE USER IF NOT EXISTS {account} IDENTIFIED VIA {login};\n\
             ALTER USER {account} IDENTIFIED VIA {login} REQUIRE {tls};\n"
        );
        Ok(vec![ResourceChange {
            verb,
            title: format!("{word} database user {name}"),
            diff,
            revokes: self.list_lost_logins(&found),
            action: SERVER.run_secret(SERVER.main_database(), &statements),
            undo: Undo::saves([NodeState::Value("mariadb_user", name.to_owned())]),
            judged_then: later.map(ChangeNote::Precondition),
            ..ResourceChange::default()
        }])
    }

    fn simulate(&self, facts: &mut Facts) {
        simulate_answer(facts, &self.request(), &[], |fields| {
            if !self.present {
                *fields = FactFields::default();
                return;
            }
            let socket = self.options.contains(SOCKET).then_some((SOCKET, String::new()));
            let logins = self.password_login().into_iter().chain(socket);
            let logins = logins.map(|(plugin, text)| format!("{plugin}:{}", digest::sha256(text.as_bytes())));
            let tls = if self.options.contains(TLS) { TLS } else { "" };
            *fields = FactFields::from_pairs([("state", "present"), ("options", tls)]);
            fields.set("hash", logins.collect::<Vec<_>>().join(" "));
        });
    }
}

/// The ways in which a user may log in: plugins, each with the digest of its verifier.
fn read_logins(fields: &FactFields) -> BTreeSet<(String, String)> {
    let logins = fields.text("hash").unwrap_or_default();
    let logins = logins.split_whitespace().filter_map(|login| login.split_once(':'));
    // MariaDB gives root this verifier, which no password has.
    let nobody = digest::sha256(b"invalid");
    logins.filter(|(_, text)| *text != nobody).map(|(plugin, text)| (plugin.to_owned(), text.to_owned())).collect()
}

fn describe_logins(logins: &BTreeSet<(String, String)>, fields: &FactFields) -> String {
    let plugins = logins.iter().map(|(plugin, _)| if plugin == SOCKET { "socket" } else { "password" });
    let tls = (fields.text("options").as_deref() == Some(TLS)).then_some("with TLS only");
    plugins.chain(tls).collect::<Vec<_>>().join(", ")
}

impl MariaDbUser {
    /// The user in statements.
    fn account(&self) -> String {
        format!("'{}'@'{}'", self.user, self.host)
    }

    fn request(&self) -> FactRequest {
        let (user, host) = (format!("'{}'", self.user), format!("'{}'", self.host));
        let query = if self.present { QUERY } else { DEFINER_QUERY };
        SERVER.request(SERVER.main_database(), &fill_query(query, &[("user", &user), ("host", &host)]))
    }

    /// # Errors
    /// A view, trigger, routine or event has the user as its definer, and this plan does not remove its database.
    fn check_nothing_depends(&self, fields: &FactFields, effects: &PlannedEffects) -> Result<(), Problem> {
        let removed = effects.declared.iter().filter(|other| other.kind() == "database" && !other.is_wanted());
        let removed: Vec<String> = removed.map(|database| format!(" {}.", database.name())).collect();
        let defined = fields.text("defines").unwrap_or_default();
        let stays = |object: &&str| !object.is_empty() && !removed.iter().any(|database| object.contains(database));
        let staying: Vec<&str> = defined.split(", ").filter(stays).take(NAMED).collect();
        if staying.is_empty() {
            return Ok(());
        }
        let what = format!("database_user `{}`: it is not removed, because its rights are in use", self.name());
        let help = format!(
            "create them again with another `DEFINER`, or close the account instead: `ALTER USER {} ACCOUNT LOCK`",
            self.account()
        );
        Err(add_place(self, Problem::new(what))
            .note(format!("it is the definer of these, which would fail: {}", staying.join(", ")))
            .help(help))
    }

    /// The logins of `found` that stop working. The same password with another plugin still works.
    fn list_lost_logins(&self, found: &BTreeSet<(String, String)>) -> Vec<Revocation> {
        let verifiers =
            self.password.iter().flat_map(|text| [build_native_verifier(text), build_ed25519_verifier(text)]);
        let unrevoked: Vec<String> =
            verifiers.chain([String::new()]).map(|text| digest::sha256(text.as_bytes())).collect();

        let mut lost = Vec::new();
        if found.iter().any(|(plugin, digest)| plugin != SOCKET && !unrevoked.contains(digest)) {
            lost.push(Revocation::of_database_user(OLD_PASSWORD, self.name()));
        }
        if !self.options.contains(SOCKET) && found.iter().any(|(plugin, _)| plugin == SOCKET) {
            lost.push(Revocation::of_database_user("the socket login", self.name()));
        }
        lost
    }

    /// As [`describe_logins`].
    fn describe(&self) -> String {
        let words = [
            self.password.as_ref().map(|_| "password"),
            self.options.contains(SOCKET).then_some("socket"),
            self.options.contains(TLS).then_some("with TLS only"),
        ];
        words.into_iter().flatten().collect::<Vec<_>>().join(", ")
    }

    /// True if a user has this password. Without the option `ed25519`, both plugins are right.
    fn has_password(&self, found: &BTreeSet<(String, String)>) -> bool {
        let has = |plugin: &str, text: String| found.contains(&(plugin.to_owned(), digest::sha256(text.as_bytes())));
        self.password.as_ref().is_some_and(|password| {
            has(ED25519, build_ed25519_verifier(password))
                || !self.options.contains(ED25519) && has(NATIVE, build_native_verifier(password))
        })
    }

    fn password_login(&self) -> Option<(&'static str, String)> {
        let password = self.password.as_ref()?;
        Some(match self.options.contains(ED25519) {
            true => (ED25519, build_ed25519_verifier(password)),
            false => (NATIVE, build_native_verifier(password)),
        })
    }

    fn build_login(&self) -> String {
        let password = self.password_login().map(|(plugin, text)| format!("{plugin} USING '{text}'"));
        let socket = self.options.contains(SOCKET).then(|| SOCKET.to_owned());
        password.into_iter().chain(socket).collect::<Vec<_>>().join(" OR ")
    }
}

//! Users of MariaDB: a name, the host that they connect from, and how they log in. Each way to log in is a plugin of the
//! server with a verifier, which is the stored form of a password.

use super::database_server::{DatabaseServer, check_host, check_sql_name, fill_query, quote_names};
use super::database_user_attributes::{DatabaseUserAttributes, LOCALHOST};
use super::password_verifier::{build_ed25519_verifier, build_native_verifier};
use super::sql_answer::{SqlAnswer, SqlRow};
use crate::impl_declared;
use crate::resource::shared::changes::revocations::OLD_PASSWORD;
use crate::resource::shared::*;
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
const MOST_NAMED_OBJECTS: usize = 10;

/// The columns of [`QUERY`].
#[derive(Default, Fields)]
struct LoginFact {
    /// The ways to log in, each as `PLUGIN:DIGEST`, separated by spaces. DIGEST is the sha256 of the verifier.
    hash: String,
    /// `tls` or empty.
    options: String,
}

impl LoginFact {
    /// The ways in which a user may log in: plugins, each with the digest of its verifier.
    fn list_logins(&self) -> BTreeSet<(&str, &str)> {
        // MariaDB gives root this verifier, which no password has.
        let digest_without_password = digest::sha256(b"invalid");
        let logins = self.hash.split_whitespace().filter_map(|login| login.split_once(':'));
        logins.filter(|(_, digest)| *digest != digest_without_password).collect()
    }

    fn describe(&self) -> String {
        let plugins =
            self.list_logins().into_iter().map(|(plugin, _)| if plugin == SOCKET { "socket" } else { "password" });
        Vec::from_iter(plugins.chain((self.options == TLS).then_some("with TLS only"))).join(", ")
    }
}

/// The columns of [`DEFINER_QUERY`].
#[derive(Fields)]
struct DefinerFact {
    /// The views, triggers, routines and events that run with the rights of the user, separated by commas.
    defines: String,
}

struct MariaDbUser {
    common: CommonAttributes,
    user: String,
    host: String,
    attributes: DatabaseUserAttributes,
}

impl std::fmt::Debug for MariaDbUser {
    /// Never prints the password.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "MariaDbUser({})", self.common.name)
    }
}

/// Builds a `database_user` whose server is MariaDB.
pub fn build(from: &ResourceAttributes<'_>, mut attributes: DatabaseUserAttributes) -> BuiltResource {
    let host = attributes.host.get_or_insert_with(|| LOCALHOST.to_owned()).clone();
    // An empty password means no password.
    attributes.password.take_if(|password| password.is_empty());
    check_sql_name(from, "the name", from.name)?;
    check_host(from, &host)?;

    let (present, options) = (attributes.ensure.is_present(), attributes.list_options());
    if let Some(unknown) = options.iter().find(|option| ![ED25519, SOCKET, TLS].contains(option)) {
        return Err(from
            .problem(&format!("unknown option `{}`", unknown.escape_debug()))
            .expected(format!("expected {SOCKET}, {ED25519} or {TLS}")));
    }
    if present && attributes.password.is_none() && !options.contains(SOCKET) {
        return Err(from.problem("everyone could log in as this user").expected(format!(
            "expected a `password`, or `options = \"{SOCKET}\"` for the system's user of that name"
        )));
    }
    if options.contains(ED25519) && attributes.password.is_none() {
        return Err(from
            .problem(&format!("the option {ED25519} needs a `password`"))
            .about_attribute("password")
            .expected("expected a password"));
    }

    let is_local = host.eq_ignore_ascii_case(LOCALHOST);
    // suil itself logs in as root@localhost, so that user always keeps the socket login.
    if present && from.name == "root" && is_local {
        if options.contains(TLS) {
            return Err(from
                .problem("suil logs in as this user by the local socket, without TLS")
                .expected(format!("expected no `{TLS}` for root@localhost")));
        }
        attributes.options.get_or_insert_default().push(SOCKET.to_owned());
    }
    if !present && ["root", "mysql", "mariadb.sys"].contains(&from.name) && is_local {
        return Err(from.problem("the server needs this user").expected("expected another one"));
    }
    let common = from.common(format!("{}@{host}", from.name))?;
    Ok(Arc::new(MariaDbUser { common, user: from.name.to_owned(), host, attributes }))
}

impl_declared!(MariaDbUser, "database_user");

impl Resource for MariaDbUser {
    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request()]
    }

    fn wanted(&self) -> PlainValue {
        self.attributes.to_wanted_with_options()
    }

    fn hashed_contents(&self) -> Vec<&[u8]> {
        self.attributes.password.iter().map(String::as_bytes).collect()
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        if self.attributes.ensure.is_absent() {
            return self.remove(facts, effects).map(Vec::from_iter);
        }

        let answer: SqlAnswer<SqlRow<LoginFact>> = SERVER.read_answer(self, &self.request(), facts, effects)?;
        let found = answer.known().and_then(|row| row.0.as_ref());
        let Some(change) = answer.begin_change(self, found.is_some(), effects)? else { return Ok(Vec::new()) };
        let old_logins = found.map(LoginFact::list_logins).unwrap_or_default();

        let mut diff = ResourceDiff::default();
        if self.attributes.password.is_some() && (force || !self.has_password(&old_logins)) {
            let has_other = old_logins.iter().any(|(plugin, _)| *plugin != SOCKET);
            diff.add("password", has_other.then_some("another one"), Some("the one in the data"));
        }
        // For a new user, the plan shows the login only if it is more than a password.
        let (before, after) = (found.map(LoginFact::describe), self.to_wanted_fact().describe());
        if before.as_deref().unwrap_or("password") != after {
            diff.add("login", before.as_deref(), Some(&after));
        }
        if found.is_some() && diff.attributes.is_empty() {
            return Ok(Vec::new());
        }

        let (action, revokes) = (SERVER.run_secret(&self.build_statements()), self.list_lost_logins(&old_logins));
        Ok(vec![ResourceChange { diff, action, revokes, undo: self.build_undo(), ..change }])
    }

    fn simulate(&self, facts: &mut Facts) {
        facts.put(&self.request(), &SqlRow(self.attributes.ensure.is_present().then(|| self.to_wanted_fact())));
    }
}

impl MariaDbUser {
    /// The user as SQL names it: `'shop'@'localhost'`.
    fn account(&self) -> String {
        format!("'{}'@'{}'", self.user, self.host)
    }

    fn request(&self) -> FactRequest {
        let database = SERVER.main_database();
        let values = [("user", quote_names([&self.user])), ("host", quote_names([&self.host]))];
        match self.attributes.ensure {
            Ensure::Present => SERVER.request::<SqlRow<LoginFact>>(database, &fill_query(QUERY, &values)),
            Ensure::Absent => SERVER.request::<SqlRow<DefinerFact>>(database, &fill_query(DEFINER_QUERY, &values)),
        }
    }

    fn remove(&self, facts: &Facts, effects: &PlannedEffects) -> Result<Option<ResourceChange>, Problem> {
        let answer: SqlAnswer<SqlRow<DefinerFact>> = SERVER.read_answer(self, &self.request(), facts, effects)?;
        let found = answer.known().and_then(|row| row.0.as_ref());
        // There is no change if the user is already gone.
        let Some(change) = answer.begin_change(self, found.is_some(), effects)? else { return Ok(None) };
        if let Some(definer) = found {
            self.check_nothing_depends(definer, effects)?;
        }

        let action = SERVER.run(&format!("DROP USER IF EXISTS {};\n", self.account()));
        let revokes = vec![Revocation::of_database_user("the account", self.name())];
        Ok(Some(ResourceChange { action, revokes, undo: self.build_undo(), ..change }))
    }

    fn build_undo(&self) -> Undo {
        Undo::saves([NodeState::Value("mariadb_user", self.name().to_owned())])
    }

    /// Refuses to remove a user with whose rights a view, trigger, routine or event runs, unless the plan also removes
    /// the database of that object. MariaDB calls such a user the definer.
    fn check_nothing_depends(&self, found: &DefinerFact, effects: &PlannedEffects) -> Result<(), Problem> {
        let removed = effects.declared.iter().filter(|other| other.kind() == "database" && !other.is_wanted());
        // An object is listed as `view DATABASE.NAME`.
        let removed: Vec<String> = removed.map(|database| format!(" {}.", database.name())).collect();
        let stays = |object: &&str| !object.is_empty() && !removed.iter().any(|database| object.contains(database));
        let staying: Vec<&str> = found.defines.split(", ").filter(stays).take(MOST_NAMED_OBJECTS).collect();
        if staying.is_empty() {
            return Ok(());
        }

        let help = format!(
            "create them again with another `DEFINER`, or close the account instead: `ALTER USER {} ACCOUNT LOCK`",
            self.account()
        );
        Err(self
            .problem("it is not removed, because its rights are in use")
            .note(format!("it is the definer of these, which would fail: {}", staying.join(", ")))
            .help(help))
    }

    /// The logins of `found` that stop working. The same password with another plugin still works.
    fn list_lost_logins(&self, found: &BTreeSet<(&str, &str)>) -> Vec<Revocation> {
        let passwords = self.attributes.password.iter();
        let verifiers = passwords.flat_map(|text| [build_native_verifier(text), build_ed25519_verifier(text)]);
        // An empty verifier belongs to a login without a password, so no password is lost with it.
        let still_valid =
            BTreeSet::from_iter(verifiers.chain([String::new()]).map(|text| digest::sha256(text.as_bytes())));

        let mut lost = Vec::new();
        if found.iter().any(|(plugin, digest)| *plugin != SOCKET && !still_valid.contains(*digest)) {
            lost.push(Revocation::of_database_user(OLD_PASSWORD, self.name()));
        }
        if !self.attributes.has_option(SOCKET) && found.iter().any(|(plugin, _)| *plugin == SOCKET) {
            lost.push(Revocation::of_database_user("the socket login", self.name()));
        }
        lost
    }

    /// True if one of the current logins has the wanted password. Without the option `ed25519`, either plugin is accepted.
    fn has_password(&self, found: &BTreeSet<(&str, &str)>) -> bool {
        let Some(password) = &self.attributes.password else { return false };
        let has = |plugin: &str, verifier: String| found.contains(&(plugin, &*digest::sha256(verifier.as_bytes())));
        let accepts_native = !self.attributes.has_option(ED25519);
        has(ED25519, build_ed25519_verifier(password))
            || (accepts_native && has(NATIVE, build_native_verifier(password)))
    }

    /// The wanted ways to log in: plugins, each with its verifier. The socket has an empty one.
    fn list_wanted_logins(&self) -> Vec<(&'static str, String)> {
        let password = match &self.attributes.password {
            Some(password) if self.attributes.has_option(ED25519) => Some((ED25519, build_ed25519_verifier(password))),
            Some(password) => Some((NATIVE, build_native_verifier(password))),
            None => None,
        };
        password.into_iter().chain(self.attributes.has_option(SOCKET).then_some((SOCKET, String::new()))).collect()
    }

    /// What the server reports about the user after the change.
    fn to_wanted_fact(&self) -> LoginFact {
        let logins = self.list_wanted_logins().into_iter();
        let logins = logins.map(|(plugin, verifier)| format!("{plugin}:{}", digest::sha256(verifier.as_bytes())));
        let options = if self.attributes.has_option(TLS) { TLS } else { "" };
        LoginFact { hash: Vec::from_iter(logins).join(" "), options: options.to_owned() }
    }

    fn build_statements(&self) -> String {
        let logins = self.list_wanted_logins().into_iter().map(|(plugin, verifier)| {
            if plugin == SOCKET { plugin.to_owned() } else { format!("{plugin} USING '{verifier}'") }
        });
        let (account, login) = (self.account(), Vec::from_iter(logins).join(" OR "));
        let tls = if self.attributes.has_option(TLS) { "SSL" } else { "NONE" };
        let install = "INSTALL PLUGIN IF NOT EXISTS ed25519 SONAME 'auth_ed25519';\n";
        format!(
            "{}CREATE USER IF NOT EXISTS {account} IDENTIFIED VIA {login};\n\
             ALTER USER {account} IDENTIFIED VIA {login} REQUIRE {tls};\n",
            if self.attributes.has_option(ED25519) { install } else { "" }
        )
    }
}

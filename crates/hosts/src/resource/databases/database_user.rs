//! `database_user`: a role of PostgreSQL that may log in, its options and its password. Users of MariaDB are in
//! `mariadb_user.rs`.

use super::database::find_changed_database;
use super::database_server::{DatabaseServer, check_sql_name, fill_query, quote_names};
use super::database_user_attributes::DatabaseUserAttributes;
use super::grant_entries::{to_grant_entry, to_scope_entry};
use super::mariadb_user;
use super::password_verifier::{StoredPassword, build_new_scram_verifier};
use super::sql_answer::{SqlAnswer, SqlRow};
use crate::impl_declared;
use crate::resource::shared::changes::revocations::OLD_PASSWORD;
use crate::resource::shared::node_memory::NodeMemory;
use crate::resource::shared::*;
use std::collections::BTreeSet;
use std::fmt::Write;

pub const KIND: ResourceKind = ResourceKind {
    name: "database_user",
    purpose: "Creates a login in PostgreSQL or MariaDB.",
    naming: ResourceNaming { placeholder: "NAME", meaning: "the user's name in the database server" },
    attributes: DatabaseUserAttributes::TABLE,
    build,
    join: None,
    footprint: |_| Footprint::NODE,
    tools: &[],
    failure: FailedChange::Partial,
    undo: UndoRule::BY_CHANGE,
    // A user who has left the data can be pruned. If `remove` refuses that, the plan gives the reason below.
    removal: Some(RemovalRule {
        build: build_removal,
        ..RemovalRule::by_ensure(
            RemovalTurn::Logins,
            RemovalGuard::Refusal("a database needs it, so it keeps its login"),
        )
    }),
    mount_order: MountOrder::ByPath,
};

const QUERY: &str = include_str!("sql/postgresql-user.sql");
const SERVER: DatabaseServer = DatabaseServer::PostgreSql;

/// The options that `ALTER ROLE` sets. The attribute `options` may also have [`NO_LOGIN`], and built-in roles of
/// PostgreSQL such as `pg_monitor`, which are granted to the user.
const OPTIONS: &[&str] = &["superuser", "createdb", "createrole", "replication", "bypassrls"];

/// The option that a role has if it may not log in.
const NO_LOGIN: &str = "nologin";

/// The columns of [`QUERY`]. Its lists are separated by spaces.
#[derive(Default, Fields)]
struct Role {
    options: String,
    /// True for the superuser that was created with the cluster. Its options are never changed.
    #[field(name = "first")]
    is_first: bool,
    #[field(flatten)]
    password: StoredPassword,
    /// The databases that it owns.
    owns: String,
    /// The databases in which it has rights or tables.
    used_in: String,
}

impl Role {
    fn list_options(&self) -> BTreeSet<&str> {
        self.options.split_whitespace().collect()
    }
}

#[derive(Default, Fields)]
struct MachineFact {
    /// A text that is different on each machine, for the salts of passwords.
    machine: String,
}

fn request_machine() -> FactRequest {
    // The fact has no subject, so its argument is only a placeholder.
    FactRequest::typed::<MachineFact>("machine", ["-"])
}

pub(super) struct DatabaseUserResource {
    common: CommonAttributes,
    pub attributes: DatabaseUserAttributes,
}

impl std::fmt::Debug for DatabaseUserResource {
    /// Never prints the password.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "DatabaseUser({})", self.common.name)
    }
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let attributes = DatabaseUserAttributes::read(from)?;
    if attributes.server == DatabaseServer::MariaDb {
        return mariadb_user::build(from, attributes);
    }

    if attributes.host.is_some() {
        return Err(SERVER.foreign_attribute_problem(from, "host").expected("expected the network in `pg_hba.conf`"));
    }
    check_sql_name(from, "the name", from.name)?;
    if from.name.starts_with("pg_") || from.name == "public" {
        return Err(from.problem("PostgreSQL keeps this name for itself").expected("expected another one"));
    }
    for option in attributes.list_options() {
        let is_known = OPTIONS.contains(&option) || option == NO_LOGIN || option.starts_with("pg_");
        if !is_known {
            let expected = format!("expected {}, {NO_LOGIN}, or a role such as pg_monitor", OPTIONS.join(", "));
            return Err(from.problem(&format!("unknown option `{}`", option.escape_debug())).expected(expected));
        }
        check_sql_name(from, "the option", option)?;
    }
    if attributes.password.as_deref() == Some("") {
        return Err(from.attribute_problem("password", "is empty").expected("expected a password, or no `password`"));
    }
    if attributes.ensure.is_absent() && from.name == "postgres" {
        return Err(from.problem("the server needs this user").expected("expected another one"));
    }
    Ok(Arc::new(DatabaseUserResource { common: from.common(from.name)?, attributes }))
}

/// Returns the ids under which the node records a user's grants on the databases that the user owns.
/// Empty for a resource of another kind.
pub fn list_grants_of_owner(user: &dyn Resource, facts: &Facts) -> Vec<ResourceId> {
    let role = user.downcast::<DatabaseUserResource>().and_then(|user| user.read_role(facts)).unwrap_or_default();

    let to_entries = |database| [to_grant_entry(user.name(), database), to_scope_entry(user.name(), database)];
    role.owns.split_whitespace().flat_map(to_entries).collect()
}

/// Builds the absent user for an id that has left the data.
fn build_removal(id: &ResourceId) -> BuiltResource {
    // Only users of MariaDB have a host.
    match id.name().rsplit_once('@') {
        Some((user, host)) => build_absent(KIND.name, user, [("server", "mariadb"), ("host", host)]),
        None => build_absent(KIND.name, id.name(), [("server", "postgresql")]),
    }
}

impl_declared!(DatabaseUserResource, KIND.name);

impl Resource for DatabaseUserResource {
    fn requests(&self) -> Vec<FactRequest> {
        let machine = self.attributes.password.as_ref().map(|_| request_machine());
        [self.request()].into_iter().chain(machine).collect()
    }

    fn wanted(&self) -> PlainValue {
        self.attributes.to_wanted_with_options()
    }

    fn hashed_contents(&self) -> Vec<&[u8]> {
        self.attributes.password.iter().map(String::as_bytes).collect()
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let answer: SqlAnswer<SqlRow<Role>> = SERVER.read_answer(self, &self.request(), facts, effects)?;
        let (found, new_role) = (answer.known().and_then(|row| row.0.as_ref()), Role::default());
        let role = found.unwrap_or(&new_role);
        // There is no change if the user should be absent, and is.
        let Some(change) = answer.begin_change(self, found.is_some(), effects)? else { return Ok(Vec::new()) };
        if self.attributes.ensure.is_absent() {
            return Ok(vec![self.remove(change, role, effects)?]);
        }

        let mut diff = ResourceDiff::default();
        let old_options = role.list_options();
        let new_options = if role.is_first { role.list_options() } else { self.attributes.list_options() };
        if new_options != old_options {
            self.check_lost_options(&old_options, facts)?;
            let before = found.map(|_| join_options(&old_options));
            diff.add("options", before.as_deref(), Some(&join_options(&new_options)));
        }
        let password_to_set =
            self.attributes.password.as_ref().filter(|password| force || !role.password.matches(password));
        if password_to_set.is_some() {
            diff.add("password", role.password.is_set().then_some("another one"), Some("the one in the data"));
        }
        if found.is_some() && diff.attributes.is_empty() {
            return Ok(Vec::new());
        }

        let statements = self.build_role_statements(&old_options, &new_options);
        let action = match password_to_set {
            Some(password) => SERVER.run_secret(&(statements + &self.build_password_change(password, facts)?)),
            None => SERVER.run(&statements),
        };
        let revokes = found.map(|role| self.list_lost_access(role, &new_options)).unwrap_or_default();
        Ok(vec![ResourceChange { diff, action, revokes, undo: Undo::saves([self.to_node_state()]), ..change }])
    }

    fn simulate(&self, facts: &mut Facts) {
        if self.attributes.ensure.is_absent() {
            return facts.put(&self.request(), &SqlRow::<Role>(None));
        }

        let Role { is_first, mut password, .. } = self.read_role(facts).unwrap_or_default();
        if let Some(wanted) = self.attributes.password.as_ref().filter(|wanted| !password.matches(wanted)) {
            let MachineFact { machine } = facts.read(&request_machine()).unwrap_or_default();
            password = StoredPassword::from_verifier(&build_new_scram_verifier(wanted, &machine, self.name()));
        }
        let options = Vec::from_iter(self.attributes.list_options()).join(" ");
        facts.put(&self.request(), &SqlRow(Some(Role { options, is_first, password, ..Role::default() })));
    }
}

fn join_options(options: &BTreeSet<&str>) -> String {
    if options.is_empty() { "none".to_owned() } else { Vec::from_iter(options.iter().copied()).join(", ") }
}

impl DatabaseUserResource {
    fn request(&self) -> FactRequest {
        let query = fill_query(QUERY, &[("role", quote_names([self.name()]))]);
        SERVER.request::<SqlRow<Role>>(SERVER.main_database(), &query)
    }

    /// What the node saves before a change, so that the change can be undone.
    fn to_node_state(&self) -> NodeState {
        NodeState::Value("postgresql_user", self.name().to_owned())
    }

    fn read_role(&self, facts: &Facts) -> Option<Role> {
        facts.read::<SqlRow<Role>>(&self.request()).ok()?.0
    }

    /// The credentials that an existing role loses if it gets `options` and the password of the data.
    fn list_lost_access(&self, role: &Role, options: &BTreeSet<&str>) -> Vec<Revocation> {
        let old_options = role.list_options();
        let lost_options = old_options.difference(options).filter(|option| **option != NO_LOGIN);
        let mut lost = Vec::from_iter(lost_options.map(|option| format!("the option `{option}`")));
        if options.contains(NO_LOGIN) && !old_options.contains(NO_LOGIN) {
            lost.push("the login".to_owned());
        }
        if role.password.is_set() && self.attributes.password.as_ref().is_some_and(|new| !role.password.matches(new)) {
            lost.push(OLD_PASSWORD.to_owned());
        }
        lost.iter().map(|thing| Revocation::of_database_user(thing, self.name())).collect()
    }

    /// Refuses to take options away from a role that suil has not managed before, unless `options` is set explicitly.
    fn check_lost_options(&self, old_options: &BTreeSet<&str>, facts: &Facts) -> Result<(), Problem> {
        let is_managed = NodeMemory::read(facts).managed.contains(&self.id());
        if self.attributes.options.is_some() || is_managed || old_options.is_empty() {
            return Ok(());
        }
        let options = join_options(old_options);
        let problem = self.problem(&format!("it would lose its options {options}"));
        Err(problem.help(format!("write `options: [{options}]` to keep them, or `options: []`")))
    }

    /// Returns the statement that stores the verifier, which is the salted hash of the password. The statement compares
    /// the verifier itself, because the plan may have been made while the server was stopped.
    fn build_password_change(&self, password: &str, facts: &Facts) -> Result<String, Problem> {
        let MachineFact { machine } = facts.require(self, &request_machine())?;
        let (name, verifier) = (self.name(), build_new_scram_verifier(password, &machine, self.name()));
        Ok(format!(
            "SELECT 'ALTER ROLE \"{name}\" PASSWORD ''{verifier}''' FROM pg_authid\n\
             WHERE rolname = '{name}' AND rolpassword IS DISTINCT FROM '{verifier}' \\gexec\n"
        ))
    }

    /// The statements that create the role, and change its options. In psql, `\gexec` runs each row of a query as a
    /// statement.
    fn build_role_statements(&self, old_options: &BTreeSet<&str>, new_options: &BTreeSet<&str>) -> String {
        let name = self.name();
        let mut statements = format!(
            "SELECT 'CREATE ROLE \"{name}\" LOGIN' WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = '{name}') \\gexec\n"
        );
        if new_options == old_options {
            return statements;
        }

        let to_keyword = |option: &&str| format!("{}{option}", if new_options.contains(option) { "" } else { "no" });
        let keywords = Vec::from_iter(OPTIONS.iter().map(to_keyword)).join(" ").to_uppercase();
        let login = if new_options.contains(NO_LOGIN) { "NOLOGIN" } else { "LOGIN" };
        let _ = writeln!(statements, "ALTER ROLE \"{name}\" {login} {keywords};");
        for built_in_role in new_options.difference(old_options).filter(|option| option.starts_with("pg_")) {
            let _ = writeln!(statements, "GRANT \"{built_in_role}\" TO \"{name}\";");
        }
        for built_in_role in old_options.difference(new_options).filter(|option| option.starts_with("pg_")) {
            let _ = writeln!(statements, "REVOKE \"{built_in_role}\" FROM \"{name}\";");
        }
        statements
    }

    /// Removes the rights of the role in all databases, and then the role. The owner of a database gets the tables that
    /// the role has there.
    fn remove(&self, change: ResourceChange, role: &Role, effects: &PlannedEffects) -> Result<ResourceChange, Problem> {
        let (name, main, used_in) = (self.name(), SERVER.main_database(), &role.used_in);
        let is_dropped =
            |database: &str| find_changed_database(effects, database).is_some_and(|new| new.ensure.is_absent());
        let is_passed_on = |database: &str| {
            find_changed_database(effects, database)
                .is_some_and(|new| new.owner.as_deref().is_some_and(|owner| owner != name))
        };
        if let Some(owned) = role.owns.split_whitespace().find(|owned| !is_dropped(owned) && !is_passed_on(owned)) {
            let problem = self.problem(&format!("it is not removed, because the database `{owned}` belongs to it"));
            return Err(problem.help(format!("give `{owned}` another `owner` in the data, or remove the database")));
        }

        // `DROP OWNED` would delete the tables in a database of the role. The plan knows no owners if the server was stopped.
        let mut statements = format!(
            "SELECT EXISTS (SELECT FROM pg_roles WHERE rolname = '{name}') AS there \\gset\n\\if :there\n\
             DO $$BEGIN IF EXISTS (SELECT FROM pg_database WHERE pg_get_userbyid(datdba) = '{name}')\n\
             THEN RAISE 'the user {name} is not removed, because a database belongs to it'; END IF; END$$;\n"
        );
        for database in
            used_in.split_whitespace().filter(|database| *database != main && !is_dropped(database)).chain([main])
        {
            let _ = write!(
                statements,
                "\\connect \"{database}\"\n\
                 SELECT format('REASSIGN OWNED BY \"{name}\" TO %I', pg_get_userbyid(datdba))\n\
                 FROM pg_database WHERE datname = current_database() \\gexec\n\
                 DROP OWNED BY \"{name}\";\n"
            );
        }
        let _ = writeln!(statements, "DROP ROLE \"{name}\";\n\\endif");

        let (mut diff, mut undo) = (ResourceDiff::default(), Undo::default());
        if !used_in.is_empty() {
            diff.add("rights in", Some(&used_in.replace(' ', ", ")), None);
            undo = Undo::never("its rights and tables do not return");
        }
        undo.states = vec![self.to_node_state()];
        let revokes = vec![Revocation::of_database_user("the account", name)];
        Ok(ResourceChange { diff, action: SERVER.run(&statements), revokes, undo, ..change })
    }
}

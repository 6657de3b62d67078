//! `grant`: the rights of a user on a database, a schema or a table. The SQL is in [`postgresql_grant`] and
//! [`mariadb_grant`]. Their query returns the "steps": the `GRANT` and `REVOKE` statements that are still needed.
//!
//! The node records each grant as two entries, so that suil can revoke it after it has left the data. All grants of a
//! user in a database share the entry `USER on DATABASE`. The "scope entry" names exactly what the grant is `on`, such
//! as `USER on DATABASE.SCHEMA` or `USER on DATABASE.*`.

use super::database::DatabaseResource;
use super::database_server::DatabaseServer;
use super::database_user::DatabaseUserResource;
use super::grant_attributes::{Grant, GrantAttributes, GrantFact, Right, SqlFlag};
use super::grant_entries::{ON, WHOLE_DATABASE, to_grant_entry, to_scope_entry};
use super::mariadb_grant;
use super::postgresql_grant::{self, EVERYONE};
use super::sql_answer::{SqlAnswer, expect_creation, show_steps};
use crate::impl_declared;
use crate::resource::shared::*;

pub const KIND: ResourceKind = ResourceKind {
    name: "grant",
    purpose: "Sets a user's rights on a database, schema or table.",
    naming: ResourceNaming::TITLE,
    attributes: GrantAttributes::TABLE,
    build,
    join: None,
    footprint: |_| Footprint::NODE,
    tools: &[],
    failure: FailedChange::Partial,
    undo: UndoRule::BY_CHANGE,
    removal: Some(RemovalRule {
        build: build_removal,
        ..RemovalRule::by_ensure(RemovalTurn::Rights, RemovalGuard::Never)
    }),
    mount_order: MountOrder::ByPath,
};

#[derive(Debug)]
struct GrantResource {
    common: CommonAttributes,
    grant: Grant,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let attributes = GrantAttributes::read(from)?;
    let grant = match attributes.server {
        DatabaseServer::PostgreSql => postgresql_grant::check_grant(from, attributes)?,
        DatabaseServer::MariaDb => mariadb_grant::check_grant(from, attributes)?,
    };
    Ok(Arc::new(GrantResource { common: from.common(from.name)?, grant }))
}

/// Builds the absent grant for one of the two entries.
fn build_removal(id: &ResourceId) -> BuiltResource {
    let (to, on) = id.name().split_once(ON).unwrap_or_default();
    let on = on.strip_suffix(WHOLE_DATABASE).unwrap_or(on);
    // Only users of MariaDB have a host.
    let server = if id.name().contains('@') { "mariadb" } else { "postgresql" };
    build_absent(KIND.name, id.name(), [("server", server), ("to", to), ("on", on)])
}

impl_declared!(GrantResource, KIND.name);

impl Resource for GrantResource {
    fn list_entry(&self) -> ResourceId {
        to_grant_entry(&self.grant.attributes.to, &self.grant.attributes.on)
    }

    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request()]
    }

    fn wanted(&self) -> PlainValue {
        self.grant.attributes.to_wanted()
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let Grant { attributes: GrantAttributes { server, on, to, rights, ensure }, database, .. } = &self.grant;
        let answer = server.read_answer(self, &self.request(), facts, effects)?;
        let precondition = self.find_precondition(&answer, effects)?;
        let blank = GrantFact::default();
        let fact = answer.known().unwrap_or(&blank);

        if ensure.is_present() {
            self.check_nothing_is_missing(fact, effects)?;
        }
        if fact.steps.is_empty() && precondition.is_none() {
            return Ok(Vec::new());
        }

        let mut diff = ResourceDiff { text: show_steps(&fact.steps), ..ResourceDiff::default() };
        // The steps are not known before an earlier operation has run, so the plan shows the declared rights.
        if fact.steps.is_empty() && ensure.is_present() {
            diff.add("rights", None, Some(&rights.join(", ")));
        }

        let action = match server {
            DatabaseServer::PostgreSql => postgresql_grant::build_action(&self.grant),
            DatabaseServer::MariaDb => mariadb_grant::build_action(&self.grant),
        };
        let state = match server {
            DatabaseServer::PostgreSql => NodeState::Value("postgresql_rights", format!("{to} in {database}")),
            DatabaseServer::MariaDb => NodeState::Value("mariadb_user", to.clone()),
        };
        let verb = answer.choose_verb(fact.granted == SqlFlag::True);
        let has_revoke_step = fact.steps.split_whitespace().any(|word| word == "REVOKE");
        let lost_rights =
            has_revoke_step.then(|| Revocation::new(format!("the old rights of database user `{to}` on `{on}`")));
        Ok(vec![ResourceChange {
            verb: if ensure.is_present() { verb } else { OperationVerb::Remove },
            title: self.describe(),
            diff,
            revokes: Vec::from_iter(lost_rights),
            action,
            undo: Undo::saves([state]),
            judged_then: precondition,
            remarks: Vec::from_iter(self.list_shut_out(fact, effects).map(|users| ("shuts out", users))),
            ..ResourceChange::default()
        }])
    }

    fn simulate(&self, facts: &mut Facts) {
        let granted = if self.is_wanted() { SqlFlag::True } else { SqlFlag::False };
        facts.put(&self.request(), &GrantFact { granted, ..GrantFact::default() });
    }

    fn as_scoped(&self) -> Option<&dyn ScopeRules> {
        Some(self)
    }
}

impl ScopeRules for GrantResource {
    fn scope_entry(&self) -> Option<ResourceId> {
        let GrantAttributes { on, to, ensure, .. } = &self.grant.attributes;
        let removes_scope_entry = self.grant.spared.is_some();
        (ensure.is_present() || removes_scope_entry).then(|| to_scope_entry(to, on))
    }

    /// For the removal of a scope entry: returns the same removal, but it spares the rights that the user's remaining
    /// grants in this database give.
    fn spare_declared(&self, declared: &[(&str, &Arc<dyn Resource>)]) -> Option<Arc<dyn Resource>> {
        // The shared entry is removed only with the user's last grant in the database, so there is nothing to spare.
        let entry = self.list_entry();
        if entry == self.id() {
            return None;
        }

        let grants = declared.iter().filter_map(|(_, resource)| resource.downcast::<GrantResource>());
        let sharing = grants.filter(|other| other.is_wanted() && other.list_entry() == entry);

        let spared = Some(sharing.map(|other| other.grant.attributes.clone()).collect());
        Some(Arc::new(GrantResource { common: self.common.clone(), grant: Grant { spared, ..self.grant.clone() } }))
    }
}

impl GrantResource {
    fn request(&self) -> FactRequest {
        match self.grant.attributes.server {
            DatabaseServer::PostgreSql => postgresql_grant::request(&self.grant),
            DatabaseServer::MariaDb => mariadb_grant::request(&self.grant),
        }
    }

    /// The title of its operation.
    fn describe(&self) -> String {
        let GrantAttributes { on, to, rights, ensure, .. } = &self.grant.attributes;
        let rights = if rights.is_empty() { "all".to_owned() } else { rights.join(", ") };
        let to = if to == EVERYONE { "everyone" } else { to };
        let exception = if self.grant.spared.is_some() { ", except what the data grants" } else { "" };
        match ensure {
            Ensure::Present => format!("grant {rights} on {on} to {to}{exception}"),
            Ensure::Absent => format!("revoke {rights} on {on} from {to}{exception}"),
        }
    }

    /// Returns what the grant expects from earlier operations, as a line for the plan. A grant with such a precondition
    /// is planned even if nothing differs yet.
    fn find_precondition(
        &self,
        answer: &SqlAnswer<GrantFact>,
        effects: &PlannedEffects,
    ) -> Result<Option<ChangeNote>, Problem> {
        let Grant { attributes, database, table, .. } = &self.grant;
        match answer {
            _ if attributes.server == DatabaseServer::MariaDb => answer.find_precondition(self, effects),
            // Rights on future tables are set for each role that can create tables. `settled` has the resources that
            // the plan changes earlier, and one of them may add such a role.
            SqlAnswer::Known(_) if attributes.ensure.is_present() && table.is_empty() => {
                let creator = effects.settled.iter().find(|earlier| lets_others_make_tables(&***earlier, database));
                let note = creator.map(|creator| format!("covers the tables that `{}` lets others make", creator.id()));
                Ok(note.map(ChangeNote::Precondition))
            }
            SqlAnswer::Missing(reason) if attributes.ensure.is_present() => {
                expect_creation(self, reason, Some(database), effects).map(Some)
            }
            // A new database gives everyone some rights, so even an absent grant is planned if the plan creates it.
            SqlAnswer::Missing(reason) if attributes.to == EVERYONE => {
                Ok(expect_creation(self, reason, Some(database), effects).ok())
            }
            _ => answer.find_precondition(self, effects),
        }
    }

    /// Refuses a grant whose user, schema or table does not exist, unless the plan creates the user.
    fn check_nothing_is_missing(&self, fact: &GrantFact, effects: &PlannedEffects) -> Result<(), Problem> {
        let (GrantAttributes { server, on, to, .. }, database) = (&self.grant.attributes, &self.grant.database);
        if fact.missing_user.is_some() && !effects.changed.contains(&ResourceId::new("database_user", to)) {
            // For MariaDB, `shop@%` becomes the arguments `"shop", host = "%"`.
            let arguments = to.replace('@', "\", host = \"");
            let problem = self.problem(&format!("{} has no user `{to}`", server.title()));
            return Err(problem.help(format!("declare `database_user(\"{arguments}\", …)` before this resource")));
        }
        // This is about a schema or a table. `find_precondition` handles a missing database.
        if fact.missing_object.is_some() && on != database {
            let help = format!("create it first, or grant the rights on `{database}`, with all that is added later");
            return Err(self.problem(&format!("`{on}` does not exist")).help(help));
        }
        Ok(())
    }

    /// The users who may connect only because everyone may, and to whom the data gives no right of their own.
    fn list_shut_out(&self, fact: &GrantFact, effects: &PlannedEffects) -> Option<String> {
        // The node reports them for a grant that takes the right to connect from everyone.
        let mut users = fact.shut_out.clone()?;
        for other in effects.declared.iter().filter_map(|resource| resource.downcast::<GrantResource>()) {
            if other.is_wanted() && other.grant.database == self.grant.database {
                users.retain(|user| *user != other.grant.attributes.to);
            }
        }
        (!users.is_empty()).then(|| users.join(", "))
    }
}

/// True if another role can make tables in the database once `resource` is applied.
fn lets_others_make_tables(resource: &dyn Resource, database: &str) -> bool {
    let gives_right = if let Some(GrantResource { grant, .. }) = resource.downcast() {
        grant.database == database
            && grant.attributes.list_rights().any(|right| matches!(right, Right::All | Right::Create))
    } else if let Some(other) = resource.downcast::<DatabaseResource>() {
        other.name() == database && other.attributes.owner.is_some()
    } else {
        resource.downcast::<DatabaseUserResource>().is_some_and(|user| user.attributes.has_option("superuser"))
    };
    gives_right && resource.is_wanted()
}

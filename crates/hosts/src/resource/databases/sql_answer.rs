//! Queries to a database server, and what their answers mean for a plan.

use super::database_server::{DatabaseServer, SQL_FACT};
use crate::resource::shared::*;

/// The file that marks the PostgreSQL cluster which suil uses. If the plan creates this file, the facts were read from
/// the previous cluster.
const CLUSTER_MARK: &str = "/main/chosen-by-suil";

/// Whether a query has reached its database.
#[derive(PartialEq, Fields)]
pub enum QueryState {
    #[field(server = "absent")]
    NoServer,
    #[field(server = "stopped")]
    Stopped {
        /// The message of the client.
        said: String,
    },
    #[field(database = "missing")]
    NoDatabase,
    Answered,
}

/// The answer to a query. It has the columns `T` only if the query has reached its database.
struct SqlFact<T> {
    state: QueryState,
    columns: Option<T>,
}

impl<T: Fields> Fields for SqlFact<T> {
    fn read(reader: &mut FieldReader<'_>) -> SqlFact<T> {
        let state = QueryState::read(reader);
        SqlFact { columns: (state == QueryState::Answered).then(|| T::read(reader)), state }
    }

    fn write(&self, fields: &mut FactFields) {
        self.state.write(fields);
        self.columns.iter().for_each(|columns| columns.write(fields));
    }
}

/// The row of a database or a user, which has the column `state=present`. `None` if the server has no such row.
pub struct SqlRow<T>(pub Option<T>);

impl<T: Fields> Fields for SqlRow<T> {
    fn read(reader: &mut FieldReader<'_>) -> SqlRow<T> {
        let state: Option<Ensure> = reader.read("state");
        SqlRow(state.is_some_and(Ensure::is_present).then(|| T::read(reader)))
    }

    fn write(&self, fields: &mut FactFields) {
        if let Some(row) = &self.0 {
            fields.write("state", &Ensure::Present);
            row.write(fields);
        }
    }
}

/// What the plan knows about a database, a user or a grant. Each `String` is a reason for the plan to show.
pub enum SqlAnswer<T> {
    Known(T),
    /// It does not exist, because its server or database does not.
    Missing(String),
    /// It may exist: the server does not answer yet, and an earlier operation starts it. The statements check for themselves.
    Unknown(String),
}

impl DatabaseServer {
    /// `T` has the columns of the query, each of which is `NAME=VALUE`.
    pub fn request<T: Fields>(self, database: &str, query: &str) -> FactRequest {
        FactRequest::typed::<SqlFact<T>>(SQL_FACT, [self.word(), database, query])
    }

    /// Reads the answer to a [`Self::request`]. A server that does not answer is a problem, unless the plan may start it.
    pub fn read_answer<T: Fields>(
        self,
        resource: &dyn Resource,
        request: &FactRequest,
        facts: &Facts,
        effects: &PlannedEffects,
    ) -> Result<SqlAnswer<T>, Problem> {
        let chooses_cluster = |effect: &Effect| matches!(effect, Effect::Path(path) if path.ends_with(CLUSTER_MARK));
        if self == DatabaseServer::PostgreSql && effects.brought.iter().any(chooses_cluster) {
            let reason = "it is in another cluster then; the operation changes only what differs";
            return Ok(SqlAnswer::Unknown(reason.to_owned()));
        }

        let title = self.title();
        // A change of a service may start the server, and so may a command.
        let may_start = |id: &ResourceId| matches!(id.footprint().reach, Reach::Unit(_) | Reach::Program);
        match facts.require(resource, request)? {
            // The same fact is read again, now for its columns.
            QueryState::Answered => facts.require(resource, request).map(SqlAnswer::Known),
            QueryState::NoServer => Ok(SqlAnswer::Missing(format!("the node has no {title}"))),
            QueryState::NoDatabase => {
                // The arguments are the server, the database and the query.
                let database = request.args.get(1).map(String::as_str).unwrap_or_default();
                Ok(SqlAnswer::Missing(format!("{title} has no database `{database}`")))
            }
            QueryState::Stopped { .. } if effects.any_package() || effects.changed.iter().any(may_start) => {
                Ok(SqlAnswer::Unknown(format!("{title} must run then; the operation changes only what differs")))
            }
            QueryState::Stopped { said } => {
                let (state, help) = match self.find_login_help(&said) {
                    Some(help) => ("refuses the login of suil", help),
                    None => {
                        ("does not answer", "start its service, or declare a `service` that runs before this resource")
                    }
                };
                let problem = resource.problem(&format!("{title} {state}"));
                Err(problem.note(format!("the node reported: {}", said.trim())).help(help))
            }
        }
    }
}

impl<T> SqlAnswer<T> {
    pub fn known(&self) -> Option<&T> {
        if let SqlAnswer::Known(columns) = self { Some(columns) } else { None }
    }

    /// Returns what a change expects from earlier operations, such as that they install the server, as a line for the
    /// plan.
    pub fn find_precondition(
        &self,
        resource: &dyn Resource,
        effects: &PlannedEffects,
    ) -> Result<Option<ChangeNote>, Problem> {
        match self {
            SqlAnswer::Unknown(reason) => Ok(Some(ChangeNote::Precondition(reason.clone()))),
            SqlAnswer::Missing(reason) if resource.is_wanted() => {
                expect_creation(resource, reason, None, effects).map(Some)
            }
            SqlAnswer::Known(_) | SqlAnswer::Missing(_) => Ok(None),
        }
    }

    /// Chooses between creating and changing. If the object may already exist, suil must not record that it created it.
    pub fn choose_verb(&self, is_found: bool) -> OperationVerb {
        if is_found || matches!(self, SqlAnswer::Unknown(_)) { OperationVerb::Change } else { OperationVerb::Create }
    }

    /// Returns a change with the verb, the title and the precondition for a database or a user; the caller adds the rest.
    /// `None` if the resource should be absent, and is.
    pub fn begin_change(
        &self,
        resource: &dyn Resource,
        is_found: bool,
        effects: &PlannedEffects,
    ) -> Result<Option<ResourceChange>, Problem> {
        let judged_then = self.find_precondition(resource, effects)?;
        let (verb, word) = match (self.choose_verb(is_found), resource.is_wanted()) {
            // `Create` means here that the object is known not to exist.
            (OperationVerb::Create, true) => (OperationVerb::Create, "create"),
            (OperationVerb::Create, false) => return Ok(None),
            (_, true) => (OperationVerb::Change, "change"),
            (_, false) => (OperationVerb::Remove, "remove"),
        };
        let title = format!("{word} {} {}", resource.kind().replace('_', " "), resource.name());
        Ok(Some(ResourceChange { verb, title, judged_then, ..ResourceChange::default() }))
    }
}

/// Handles a missing server or database: returns a line for the plan if an earlier operation may create it, or else a
/// problem.
pub fn expect_creation(
    resource: &dyn Resource,
    reason: &str,
    database: Option<&str>,
    effects: &PlannedEffects,
) -> Result<ChangeNote, Problem> {
    let is_planned = |name: &str| effects.changed.contains(&ResourceId::new("database", name));
    if effects.any_package() || database.is_some_and(is_planned) {
        return Ok(ChangeNote::Precondition(format!("{reason} yet; an earlier operation must create it")));
    }
    Err(resource.problem(reason).help(match database {
        Some(name) => format!("declare `database(\"{name}\", …)` before this resource"),
        None => "declare the server's `package` and `service` before this resource".to_owned(),
    }))
}

/// Shows the statements that a query has found to be necessary. `None` if there are none.
pub fn show_steps(steps: &str) -> Option<TextDiff> {
    non_empty(steps).map(|steps| TextDiff { after: format!("{steps}\n"), ..TextDiff::default() })
}

//! Queries to a database server, and what their answers mean for a plan.

use super::database_server::{DatabaseServer, SQL_FACT};
use crate::resource::shared::*;

/// Marks the cluster that `postgresql_client` uses. The facts of the plan that creates it are about the previous cluster.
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

/// The state of something on a database server.
pub enum SqlAnswer<T> {
    Known(T),
    /// It does not exist, because its server or database does not.
    Nowhere(String),
    /// It may exist: the server does not answer, and an earlier operation starts it. The operation itself decides.
    Later(String),
}

impl DatabaseServer {
    /// `T` has the columns of the query, each of which is `NAME=VALUE`.
    pub fn request<T: Fields>(self, database: &str, query: &str) -> FactRequest {
        FactRequest::typed::<SqlFact<T>>(SQL_FACT, [self.word(), database, query])
    }

    /// Reads the answer to such a request.
    ///
    /// # Errors
    /// The state is unknown, and no earlier operation of the plan changes that.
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
            return Ok(SqlAnswer::Later(reason.to_owned()));
        }

        let title = self.title();
        let may_start = |id: &ResourceId| matches!(id.footprint().reach, Reach::Unit(_) | Reach::Program);
        match facts.require(resource, request)? {
            QueryState::Answered => facts.require(resource, request).map(SqlAnswer::Known),
            QueryState::NoServer => Ok(SqlAnswer::Nowhere(format!("the node has no {title}"))),
            QueryState::NoDatabase => {
                let database = request.args.get(1).map(String::as_str).unwrap_or_default();
                Ok(SqlAnswer::Nowhere(format!("{title} has no database `{database}`")))
            }
            QueryState::Stopped { .. } if effects.any_package() || effects.changed.iter().any(may_start) => {
                Ok(SqlAnswer::Later(format!("{title} must run then; the operation changes only what differs")))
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

    /// What a change expects from earlier operations. With a precondition, a change is planned even if no difference is known.
    pub fn find_precondition(
        &self,
        resource: &dyn Resource,
        effects: &PlannedEffects,
    ) -> Result<Option<ChangeNote>, Problem> {
        match self {
            SqlAnswer::Later(reason) => Ok(Some(ChangeNote::Precondition(reason.clone()))),
            SqlAnswer::Nowhere(reason) if resource.is_wanted() => {
                expect_creation(resource, reason, None, effects).map(Some)
            }
            SqlAnswer::Known(_) | SqlAnswer::Nowhere(_) => Ok(None),
        }
    }

    /// The verb for an operation, and its name in a title. What may exist does not count as created by suil.
    pub fn choose_verb(&self, is_found: bool) -> (OperationVerb, &'static str) {
        let may_exist = is_found || matches!(self, SqlAnswer::Later(_));
        if may_exist { (OperationVerb::Change, "change") } else { (OperationVerb::Create, "create") }
    }
}

/// Explains why a resource is planned although its server or database does not exist yet.
///
/// # Errors
/// No earlier operation of the plan creates it.
pub fn expect_creation(
    resource: &dyn Resource,
    reason: &str,
    database: Option<&str>,
    effects: &PlannedEffects,
) -> Result<ChangeNote, Problem> {
    let comes = |name: &str| effects.changed.contains(&ResourceId::new("database", name));
    if effects.any_package() || database.is_some_and(comes) {
        return Ok(ChangeNote::Precondition(format!("{reason} yet; an earlier operation must create it")));
    }
    Err(resource.problem(reason).help(match database {
        Some(name) => format!("declare `database(\"{name}\", …)` before this resource"),
        None => "declare the server's `package` and `service` before this resource".to_owned(),
    }))
}

/// Shows the statements that a server has planned; `None` if there are none.
pub fn show_steps(steps: &str) -> Option<TextDiff> {
    non_empty(steps).map(|steps| TextDiff { after: format!("{steps}\n"), ..TextDiff::default() })
}

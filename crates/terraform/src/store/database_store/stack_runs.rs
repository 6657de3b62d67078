//! Runs and their stacks.

use super::super::enums::{StackRunMode, StackRunState, StackRunTrigger, StackState};
use super::super::process_identity::{ProcessIdentity, ProcessLiveness};
use super::super::rows::{RetentionTimes, StackRunFilter, StackRunRow, StackStateCounts, StackStatusRow};
use super::super::sql::{SqlError, SqlRow, SqlTransaction, SqlValue, build_in_clauses, insert_rows, to_json_value};
use super::{audit, legacy_rows, normalize_repo};
use chrono::{DateTime, Utc};
use std::collections::BTreeMap;
use suil_base::core::{CollectMap, OrderBy, Problem, digest, problem::ProblemKind};

const COLUMNS: &[&str] = &[
    "id",
    "repo",
    "began_by",
    "mode",
    "state",
    "revision",
    "tree",
    "who",
    "reason",
    "host",
    "login",
    "pid",
    "start",
    "successor",
    "started",
    "ended",
    "change_request",
];

const STACK_COLUMNS: &[&str] =
    &["run", "stack", "wave", "reasons", "via", "environment", "state", "blocked_by", "started", "ended"];

pub fn insert_run(
    session: &mut dyn SqlTransaction,
    run: &StackRunRow,
    stacks: &[StackStatusRow],
    keep: RetentionTimes,
) -> Result<(), SqlError> {
    let set = digest_stacks(stacks);
    let mut fields = vec![
        SqlValue::from(&run.id),
        SqlValue::from(&normalize_repo(&run.repo)),
        SqlValue::from(run.trigger.word()),
        SqlValue::from(run.mode.word()),
        SqlValue::from(run.state.word()),
        SqlValue::from(&run.commit),
        SqlValue::from(&run.tree),
        SqlValue::from(&run.who),
        SqlValue::from(&run.reason),
    ];
    fields.extend(process_fields(&run.process));
    fields.extend([SqlValue::from(&run.successor), run.started.into(), run.ended.into()]);
    fields.extend([SqlValue::from(&run.change), SqlValue::from(&set)]);
    let columns: Vec<&str> = COLUMNS.iter().copied().chain(["stack_set"]).collect();
    if insert_rows(session, "runs", &columns, "ON CONFLICT (id) DO NOTHING", &[fields])? == 0 {
        return Ok(());
    }
    insert_rows(session, "run_stacks", STACK_COLUMNS, "ON CONFLICT (run, stack) DO NOTHING", &stack_rows(stacks))?;
    supersede_runs(session, run, &set)?;
    // Each run removes expired rows, so that no separate clean-up is needed.
    audit::prune_old_rows(session, keep, run.started, false)?;
    Ok(())
}

/// Marks earlier runs with the same change, mode and stacks as superseded: finished plans, and runs whose process has
/// ended before an apply.
fn supersede_runs(session: &mut dyn SqlTransaction, run: &StackRunRow, set: &str) -> Result<(), SqlError> {
    let sql = format!(
        "SELECT {} FROM suil.runs WHERE repo = $1 AND mode = $2 AND stack_set = $3 AND id < $4 \
         AND state IN ('pending', 'planning', 'planned')",
        COLUMNS.join(", ")
    );
    let of = [
        SqlValue::from(&normalize_repo(&run.repo)),
        run.mode.word().into(),
        SqlValue::from(set),
        SqlValue::from(&run.id),
    ];
    for row in session.query(&sql, &of)? {
        let old = read_run(&row)?;
        if old.change != run.change {
            continue;
        }
        let waits = old.state == StackRunState::Planned && old.mode == StackRunMode::Plan;
        if waits || old.process.liveness() == ProcessLiveness::Gone {
            session.execute(
                "UPDATE suil.runs SET state = 'superseded', successor = $1, ended = $2 WHERE id = $3",
                &[SqlValue::from(&run.id), run.started.into(), SqlValue::from(&old.id)],
            )?;
        }
    }
    Ok(())
}

/// A digest that does not depend on the order of the stacks.
fn digest_stacks(stacks: &[StackStatusRow]) -> String {
    let mut keys: Vec<&str> = stacks.iter().map(|stack| stack.stack.as_str()).collect();
    keys.sort_unstable();
    keys.dedup();
    digest::sha256(keys.join("\n").as_bytes())
}

pub fn advance_run(
    session: &mut dyn SqlTransaction,
    run: &str,
    state: StackRunState,
    now: DateTime<Utc>,
) -> Result<(), SqlError> {
    let before: Vec<String> =
        StackRunState::ALL.iter().filter(|old| old.may_become(state)).map(|old| format!("'{}'", old.word())).collect();
    let ends = state.is_final() || state == StackRunState::Planned;
    let sql = format!("UPDATE suil.runs SET state = $1, ended = $2 WHERE id = $3 AND state IN ({})", before.join(", "));
    let fields = [state.word().into(), SqlValue::from(ends.then_some(now)), SqlValue::from(run)];
    if session.execute(&sql, &fields)? > 0 {
        return Ok(());
    }
    let Some(found) = find_run(session, run)? else {
        return Err(Problem::new(format!("run `{run}` does not exist in the store")).into());
    };
    let mut problem =
        Problem::new(format!("run `{run}` is {} and cannot become {state}", found.state)).kind(ProblemKind::Refused);
    if let (StackRunState::Superseded, Some(by)) = (found.state, &found.successor) {
        problem = problem.note(format!("run `{by}` of the same stacks replaced it"));
    }
    Err(problem.into())
}

pub fn find_run(session: &mut dyn SqlTransaction, id: &str) -> Result<Option<StackRunRow>, SqlError> {
    let sql = format!("SELECT {} FROM suil.runs WHERE id = $1", COLUMNS.join(", "));
    Ok(session.query(&sql, &[SqlValue::from(id)])?.first().map(read_run).transpose()?)
}

pub fn list_runs(session: &mut dyn SqlTransaction, filter: &StackRunFilter) -> Result<Vec<StackRunRow>, SqlError> {
    let mut sql = format!("SELECT {} FROM suil.runs WHERE 1 = 1", COLUMNS.join(", "));
    let mut fields = Vec::new();
    if let Some(repo) = filter.repo.as_deref().map(normalize_repo) {
        let (old, more) = match legacy_rows::may_have_legacy_runs(session, &repo) {
            true => legacy_rows::build_legacy_clause("", &repo, 2),
            false => (String::new(), Vec::new()),
        };
        sql.push_str(&format!(" AND (repo = $1{old})"));
        fields.push(SqlValue::from(&repo));
        fields.extend(more);
    }
    if let Some(repos) = &filter.repos {
        // An empty list selects no run.
        let marks: Vec<String> = (1..=repos.len()).map(|n| format!("${}", fields.len() + n)).collect();
        sql.push_str(&format!(" AND repo IN ({})", if marks.is_empty() { "''".to_owned() } else { marks.join(", ") }));
        fields.extend(repos.iter().map(SqlValue::from));
    }
    let mut narrow = |text: &str, field: Option<SqlValue>| {
        if let Some(field) = field {
            fields.push(field);
            sql.push_str(&format!(" AND {text}${}", fields.len()));
        }
    };
    narrow("mode = ", filter.mode.map(|mode| mode.word().into()));
    narrow("state = ", filter.state.map(|state| state.word().into()));
    narrow("change_request = ", filter.change.as_deref().map(SqlValue::from));
    narrow("id < ", filter.before.as_deref().map(SqlValue::from));
    if let Some(prefix) = &filter.prefix {
        // Other text might be interpreted as a pattern.
        if !prefix.chars().all(|c| c.is_ascii_hexdigit() || c == '-') {
            return Ok(Vec::new());
        }
        fields.push(SqlValue::from(&format!("{}%", prefix.to_lowercase())));
        sql.push_str(&format!(" AND id LIKE ${}", fields.len()));
    }
    if let Some(stack) = &filter.stack {
        fields.push(SqlValue::from(stack));
        sql.push_str(&format!(" AND id IN (SELECT run FROM suil.run_stacks WHERE stack = ${})", fields.len()));
    }
    sql.push_str(" ORDER BY id DESC");
    if let Some(limit) = filter.limit {
        fields.push(limit.into());
        sql.push_str(&format!(" LIMIT ${}", fields.len()));
    }
    Ok(session.query(&sql, &fields)?.iter().map(read_run).collect::<Result<_, Problem>>()?)
}

pub fn count_stacks(
    session: &mut dyn SqlTransaction,
    runs: &[String],
) -> Result<BTreeMap<String, StackStateCounts>, SqlError> {
    let mut found: BTreeMap<String, StackStateCounts> = BTreeMap::new();
    for (among, values) in build_in_clauses("run", runs, 1) {
        let sql = format!("SELECT run, state, COUNT(*) FROM suil.run_stacks WHERE {among} GROUP BY run, state");
        for row in session.query(&sql, &values)? {
            found.entry(row.text(0)?).or_default().push((row.word(1, StackState::of)?, row.unsigned(2)?));
        }
    }
    found.values_mut().for_each(|counts| counts.sort());
    Ok(found)
}

pub fn list_stacks(session: &mut dyn SqlTransaction, run: &str) -> Result<Vec<StackStatusRow>, SqlError> {
    let sql = format!("SELECT {} FROM suil.run_stacks WHERE run = $1", STACK_COLUMNS.join(", "));
    let rows = session.query(&sql, &[SqlValue::from(run)])?;
    let mut found = rows.iter().map(read_stack).collect::<Result<Vec<_>, Problem>>()?;
    // Databases have their own rules for sorting text.
    found.order_by(|a, b| (a.wave, &a.stack).cmp(&(b.wave, &b.stack)));
    Ok(found)
}

pub fn put_stacks(session: &mut dyn SqlTransaction, stacks: &[StackStatusRow]) -> Result<(), SqlError> {
    let tail = "ON CONFLICT (run, stack) DO UPDATE SET wave = excluded.wave, reasons = excluded.reasons, \
                via = excluded.via, environment = excluded.environment, state = excluded.state, \
                blocked_by = excluded.blocked_by, started = excluded.started, ended = excluded.ended";
    insert_rows(session, "run_stacks", STACK_COLUMNS, tail, &stack_rows(stacks))?;
    Ok(())
}

/// One row per stack, in a fixed order: a statement cannot write a row twice, and parallel transactions must write rows
/// in the same order.
fn stack_rows(stacks: &[StackStatusRow]) -> Vec<Vec<SqlValue>> {
    let last: BTreeMap<(&str, &str), &StackStatusRow> =
        stacks.iter().map(|stack| ((stack.run.as_str(), stack.stack.as_str()), stack)).collect_map();
    let row = |stack: &StackStatusRow| {
        vec![
            SqlValue::from(&stack.run),
            SqlValue::from(&stack.stack),
            stack.wave.into(),
            to_json_value(&stack.reasons),
            to_json_value(&stack.via),
            SqlValue::from(&stack.environment),
            stack.state.word().into(),
            SqlValue::from(&stack.blocked_by),
            stack.started.into(),
            stack.ended.into(),
        ]
    };
    last.into_values().map(row).collect()
}

fn read_run(row: &SqlRow) -> Result<StackRunRow, Problem> {
    Ok(StackRunRow {
        id: row.text(0)?,
        repo: row.text(1)?,
        trigger: row.word(2, StackRunTrigger::of)?,
        mode: row.word(3, StackRunMode::of)?,
        state: row.word(4, StackRunState::of)?,
        commit: row.maybe_text(5)?,
        tree: row.maybe_text(6)?,
        who: row.text(7)?,
        reason: row.text(8)?,
        process: read_process(row, 9)?,
        successor: row.maybe_text(13)?,
        started: row.time(14)?,
        ended: row.maybe_time(15)?,
        change: row.maybe_text(16)?,
    })
}

fn read_stack(row: &SqlRow) -> Result<StackStatusRow, Problem> {
    Ok(StackStatusRow {
        run: row.text(0)?,
        stack: row.text(1)?,
        wave: row.unsigned(2)?,
        reasons: row.json(3)?,
        via: row.json(4)?,
        environment: row.maybe_text(5)?,
        state: row.word(6, StackState::of)?,
        blocked_by: row.maybe_text(7)?,
        started: row.maybe_time(8)?,
        ended: row.maybe_time(9)?,
    })
}

/// Reads `host, login, pid, start`, beginning with the column `at`.
pub fn read_process(row: &SqlRow, at: usize) -> Result<ProcessIdentity, Problem> {
    Ok(ProcessIdentity {
        host: row.text(at)?,
        user: row.text(at + 1)?,
        pid: row.unsigned(at + 2)?,
        start: row.text(at + 3)?,
    })
}

pub fn process_fields(process: &ProcessIdentity) -> [SqlValue; 4] {
    [SqlValue::from(&process.host), SqlValue::from(&process.user), process.pid.into(), SqlValue::from(&process.start)]
}

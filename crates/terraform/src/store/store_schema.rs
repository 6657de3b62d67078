//! The tables of the store, and the migration of older versions.

use super::sql::{SqlError, SqlTransaction};
use suil_base::core::{Problem, problem::ProblemKind};

/// One migration per version. A released migration never changes.
const STEPS: &[&[&str]] = &[
    &[
        "CREATE TABLE suil.runs (
        id TEXT PRIMARY KEY, repo TEXT NOT NULL, began_by TEXT NOT NULL, mode TEXT NOT NULL, state TEXT NOT NULL,
        revision TEXT, tree TEXT, who TEXT NOT NULL, reason TEXT NOT NULL, host TEXT NOT NULL, login TEXT NOT NULL,
        pid BIGINT NOT NULL, start TEXT NOT NULL, successor TEXT, started BIGINT NOT NULL, ended BIGINT,
        change_request TEXT, stack_set TEXT NOT NULL)",
        "CREATE INDEX runs_of_set ON suil.runs (repo, mode, stack_set)",
        "CREATE TABLE suil.run_stacks (
        run TEXT NOT NULL, stack TEXT NOT NULL, wave BIGINT NOT NULL, reasons TEXT NOT NULL, via TEXT NOT NULL,
        environment TEXT, state TEXT NOT NULL, blocked_by TEXT, started BIGINT, ended BIGINT,
        PRIMARY KEY (run, stack))",
        "CREATE INDEX run_stacks_of_stack ON suil.run_stacks (stack, run)",
        "CREATE TABLE suil.outcomes (
        run TEXT NOT NULL, stack TEXT NOT NULL, phase TEXT NOT NULL, summary TEXT NOT NULL, addresses TEXT NOT NULL,
        digest TEXT, file TEXT, error TEXT, unknown TEXT NOT NULL, started BIGINT NOT NULL, ended BIGINT NOT NULL,
        PRIMARY KEY (run, stack, phase))",
        "CREATE INDEX outcomes_of_stack ON suil.outcomes (stack, phase, ended)",
        "CREATE TABLE suil.plan_texts (
        run TEXT NOT NULL, stack TEXT NOT NULL, phase TEXT NOT NULL, words TEXT NOT NULL, at BIGINT NOT NULL,
        PRIMARY KEY (run, stack, phase))",
        "CREATE INDEX plan_texts_by_age ON suil.plan_texts (at)",
        "CREATE TABLE suil.checks (
        run TEXT NOT NULL, stack TEXT NOT NULL, name TEXT NOT NULL, state TEXT NOT NULL, summary TEXT NOT NULL,
        details TEXT NOT NULL, url TEXT, who TEXT NOT NULL, at BIGINT NOT NULL,
        PRIMARY KEY (run, stack, name))",
        "CREATE TABLE suil.locks (
        repo TEXT NOT NULL, stack TEXT NOT NULL, run TEXT NOT NULL, who TEXT NOT NULL, host TEXT NOT NULL,
        login TEXT NOT NULL, pid BIGINT NOT NULL, start TEXT NOT NULL, taken BIGINT NOT NULL, reason TEXT NOT NULL,
        PRIMARY KEY (repo, stack))",
        "CREATE INDEX locks_of_run ON suil.locks (run)",
        "CREATE TABLE suil.drift (
        repo TEXT NOT NULL, stack TEXT NOT NULL, id TEXT NOT NULL, state TEXT NOT NULL, summary TEXT NOT NULL,
        addresses TEXT NOT NULL, error TEXT, revision TEXT, run TEXT, at BIGINT NOT NULL, since BIGINT NOT NULL,
        PRIMARY KEY (repo, stack))",
        "CREATE TABLE suil.drift_history (
        id TEXT PRIMARY KEY, repo TEXT NOT NULL, stack TEXT NOT NULL, state TEXT NOT NULL, summary TEXT NOT NULL,
        addresses TEXT NOT NULL, error TEXT, revision TEXT, run TEXT, at BIGINT NOT NULL, since BIGINT NOT NULL)",
        "CREATE INDEX drift_history_of_stack ON suil.drift_history (repo, stack, at)",
        "CREATE INDEX drift_history_by_age ON suil.drift_history (at)",
        "CREATE TABLE suil.stacks (
        repo TEXT NOT NULL, stack TEXT NOT NULL, id TEXT NOT NULL, backend TEXT, state TEXT, revision TEXT,
        first_seen BIGINT NOT NULL, last_seen BIGINT NOT NULL, removed BIGINT,
        PRIMARY KEY (repo, stack))",
        "CREATE TABLE suil.audit (
        id TEXT PRIMARY KEY, at BIGINT NOT NULL, action TEXT NOT NULL, who TEXT NOT NULL, repo TEXT NOT NULL,
        stack TEXT NOT NULL, run TEXT, reason TEXT NOT NULL)",
        "CREATE INDEX audit_of_stack ON suil.audit (stack)",
        "CREATE INDEX audit_of_run ON suil.audit (run)",
    ],
    &[
        // Version 1 did not separate the trees of one repository. The values are: 1 for a row of version 1 or of an old
        // suil that still writes; 2 for such a row that a tree has claimed, because one of its stacks has this state; 0
        // for a row of this version.
        "ALTER TABLE suil.runs ADD COLUMN legacy BIGINT NOT NULL DEFAULT 1",
        "ALTER TABLE suil.locks ADD COLUMN legacy BIGINT NOT NULL DEFAULT 1",
        "ALTER TABLE suil.drift ADD COLUMN legacy BIGINT NOT NULL DEFAULT 1",
        "ALTER TABLE suil.drift_history ADD COLUMN legacy BIGINT NOT NULL DEFAULT 1",
        "ALTER TABLE suil.stacks ADD COLUMN legacy BIGINT NOT NULL DEFAULT 1",
        "ALTER TABLE suil.audit ADD COLUMN legacy BIGINT NOT NULL DEFAULT 1",
    ],
    &[
        "CREATE TABLE suil.last_applies (
        repo TEXT NOT NULL, stack TEXT NOT NULL, run TEXT NOT NULL, who TEXT NOT NULL, at BIGINT NOT NULL,
        ending TEXT NOT NULL, inputs TEXT, outputs_changed BIGINT,
        PRIMARY KEY (repo, stack))",
        "CREATE TABLE suil.planned_reads (repo TEXT NOT NULL, stack TEXT NOT NULL, blocks TEXT NOT NULL, PRIMARY KEY (repo, stack))",
        "CREATE TABLE suil.approvals (
        run TEXT NOT NULL, stack TEXT NOT NULL, may_take_back BIGINT NOT NULL, replaced_by TEXT,
        PRIMARY KEY (run, stack))",
        "CREATE INDEX approvals_of_stack ON suil.approvals (stack)",
        // An older run was approved for certain only if it has begun to apply a stack.
        "INSERT INTO suil.approvals (run, stack, may_take_back, replaced_by)
        SELECT s.run, s.stack, 0, (
            SELECT MIN(o.run) FROM suil.outcomes o JOIN suil.runs later ON later.id = o.run
            WHERE o.stack = s.stack AND o.phase <> 'plan' AND later.repo = r.repo AND o.run <> r.id AND o.ended > r.started)
        FROM suil.run_stacks s JOIN suil.runs r ON r.id = s.run
        WHERE r.began_by = 'manual' AND r.state IN ('applying', 'failed') AND s.state NOT IN ('applied', 'noop', 'skipped')
        AND EXISTS (SELECT 1 FROM suil.audit a WHERE a.run = r.id AND a.action IN ('apply', 'destroy'))",
    ],
];

/// The tables with the column `legacy`.
pub const TREE_TABLES: [&str; 6] = ["runs", "locks", "drift", "drift_history", "stacks", "audit"];

/// The version that this suil writes.
pub fn latest_version() -> i64 {
    STEPS.len() as i64
}

/// Migrates a store from version `from` to the latest one, within the open transaction.
pub fn migrate(session: &mut dyn SqlTransaction, from: i64) -> Result<(), SqlError> {
    for step in STEPS.iter().skip(usize::try_from(from).unwrap_or(0)) {
        for sql in *step {
            session.execute(sql, &[])?;
        }
    }
    Ok(())
}

/// The refusal to open a store of a newer suil.
pub fn newer_schema_problem(place: &str, found: i64) -> Problem {
    Problem::new(format!("the store `{place}` was created by a newer suil"))
        .note(format!("it has layout {found}, but this suil only supports layouts up to {}", latest_version()))
        .help("use the newer suil, which reads older stores as well")
        .kind(ProblemKind::Refused)
}

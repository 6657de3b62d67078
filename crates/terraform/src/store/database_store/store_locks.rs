//! Takes, moves, releases and removes locks, with an audit entry for each.

use super::super::enums::AuditAction;
use super::super::new_id;
use super::super::process_identity::{ProcessIdentity, ProcessLiveness};
use super::super::rows::{AuditEntry, StackRunRow};
use super::super::sql::{SqlError, SqlRow, SqlTransaction, SqlValue, build_in_clauses, insert_rows};
use super::super::store_lock::{LostStoreLock, StoreLock, StoreLockAttempt};
use super::{audit, legacy_rows, normalize_repo, stack_runs};
use chrono::{DateTime, Utc};
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::{CollectMap, OrderBy, Problem};

const COLUMNS: &[&str] = &["repo", "stack", "run", "who", "host", "login", "pid", "start", "taken", "reason"];

/// A change of locks, as the audit records it.
struct LockChange<'a> {
    run: &'a str,
    who: &'a str,
    reason: &'a str,
    at: DateTime<Utc>,
}

impl LockChange<'_> {
    /// Returns the audit entry for the lock of one stack.
    fn to_audit_entry(&self, action: AuditAction, repo: &str, stack: &str) -> AuditEntry {
        AuditEntry {
            id: new_id(),
            at: self.at,
            action,
            who: self.who.to_owned(),
            repo: repo.to_owned(),
            stack: stack.to_owned(),
            run: Some(self.run.to_owned()),
            reason: self.reason.to_owned(),
        }
    }
}

pub fn list_locks(session: &mut dyn SqlTransaction) -> Result<Vec<StoreLock>, SqlError> {
    let sql = format!("SELECT {} FROM suil.locks", COLUMNS.join(", "));
    let mut found = session.query(&sql, &[])?.iter().map(read_lock).collect::<Result<Vec<_>, Problem>>()?;
    legacy_rows::assign_locks(session, &mut found)?;
    found.order_by(|a, b| (&a.repo, &a.stack).cmp(&(&b.repo, &b.stack)));
    Ok(found)
}

pub fn take_locks(
    session: &mut dyn SqlTransaction,
    run: &StackRunRow,
    stacks: &[String],
    reason: &str,
    at: DateTime<Utc>,
) -> Result<StoreLockAttempt, SqlError> {
    let repo = normalize_repo(&run.repo);
    let mut wanted: BTreeSet<&str> = stacks.iter().map(String::as_str).collect();
    let (mut held, mut moved) = (Vec::new(), Vec::new());
    for lock in list_locks(session)?.into_iter().filter(|lock| lock.repo == repo) {
        match lock.run == run.id {
            true => drop(wanted.remove(lock.stack.as_str())),
            false if wanted.contains(lock.stack.as_str()) => match is_of_same_change(session, run, &lock)? {
                true => moved.push(lock),
                false => held.push(lock),
            },
            false => {}
        }
    }
    if !held.is_empty() {
        return Ok(StoreLockAttempt::Held(held));
    }
    for lock in &moved {
        wanted.remove(lock.stack.as_str());
        // The row of an old suil has another name for the tree.
        let mut fields = vec![SqlValue::from(&lock.stack), SqlValue::from(&lock.run)];
        fields.extend([SqlValue::from(&run.id), SqlValue::from(&run.who)]);
        fields.extend(stack_runs::process_fields(&run.process));
        fields.extend([at.into(), SqlValue::from(reason)]);
        let sql = "UPDATE suil.locks SET run = $3, who = $4, host = $5, login = $6, pid = $7, start = $8, taken = $9, \
                   reason = $10 WHERE stack = $1 AND run = $2";
        session.execute(sql, &fields)?;
    }
    let row = |stack: &&str| {
        let mut fields =
            vec![SqlValue::from(&repo), SqlValue::from(*stack), SqlValue::from(&run.id), SqlValue::from(&run.who)];
        fields.extend(stack_runs::process_fields(&run.process));
        fields.extend([at.into(), SqlValue::from(reason)]);
        fields
    };
    let rows: Vec<Vec<SqlValue>> = wanted.iter().map(row).collect();
    legacy_rows::set_aside_locks(session, &repo, &wanted.iter().map(|key| (*key).to_owned()).collect::<Vec<_>>())?;
    // If two runs find a lock free at the same time, the second insert fails, and with it the whole transaction.
    insert_rows(session, "locks", COLUMNS, "", &rows)?;
    let change = LockChange { run: &run.id, who: &run.who, reason, at };
    let entries: Vec<AuditEntry> =
        wanted.iter().map(|stack| change.to_audit_entry(AuditAction::Take, &repo, stack)).collect();
    audit::put_entries(session, &entries)?;
    let from = |lock: &StoreLock| {
        let reason = format!("from run {} of the same change", lock.run);
        LockChange { reason: &reason, ..change }.to_audit_entry(AuditAction::Move, &repo, &lock.stack)
    };
    audit::put_entries(session, &moved.iter().map(from).collect::<Vec<_>>())?;
    Ok(StoreLockAttempt::Taken { new: wanted.len() + moved.len() })
}

/// True if the lock belongs to an earlier run of the same change whose process is not known to be running.
fn is_of_same_change(session: &mut dyn SqlTransaction, run: &StackRunRow, lock: &StoreLock) -> Result<bool, SqlError> {
    if run.change.is_none() || lock.process.liveness() == ProcessLiveness::Alive {
        return Ok(false);
    }
    Ok(stack_runs::find_run(session, &lock.run)?.is_some_and(|other| other.change == run.change))
}

pub fn release_locks(
    session: &mut dyn SqlTransaction,
    run: &str,
    stacks: Option<&[String]>,
    who: &str,
    reason: &str,
    at: DateTime<Utc>,
) -> Result<Vec<String>, SqlError> {
    const DELETE: &str = "DELETE FROM suil.locks WHERE run = $1";
    let mut rows = Vec::new();
    match stacks {
        None => rows = session.query(&format!("{DELETE} RETURNING repo, stack"), &[SqlValue::from(run)])?,
        Some(stacks) => {
            for (among, values) in build_in_clauses("stack", stacks, 2) {
                let fields: Vec<SqlValue> = std::iter::once(SqlValue::from(run)).chain(values).collect();
                rows.extend(session.query(&format!("{DELETE} AND {among} RETURNING repo, stack"), &fields)?);
            }
        }
    }
    let mut gone = rows.iter().map(|row| Ok((row.text(0)?, row.text(1)?))).collect::<Result<Vec<_>, Problem>>()?;
    gone.sort();
    let change = LockChange { run, who, reason, at };
    let entries: Vec<AuditEntry> =
        gone.iter().map(|(repo, stack)| change.to_audit_entry(AuditAction::Release, repo, stack)).collect();
    audit::put_entries(session, &entries)?;
    Ok(gone.into_iter().map(|(_, stack)| stack).collect())
}

pub fn find_lost_locks(
    session: &mut dyn SqlTransaction,
    run: &StackRunRow,
    stacks: &[String],
) -> Result<Vec<LostStoreLock>, SqlError> {
    let repo = normalize_repo(&run.repo);
    let mut held: BTreeMap<String, StoreLock> = list_locks(session)?
        .into_iter()
        .filter(|lock| lock.repo == repo)
        .map(|lock| (lock.stack.clone(), lock))
        .collect_map();
    let mut lost = Vec::new();
    for stack in stacks.iter().collect::<BTreeSet<_>>() {
        let holder = held.remove(stack);
        if holder.as_ref().is_some_and(|lock| lock.run == run.id && lock.process == run.process) {
            continue;
        }
        let lines = audit::list_entries(session, Some(stack), Some(&run.id), 20)?;
        let away =
            lines.into_iter().find(|line| line.action == AuditAction::Unlock && normalize_repo(&line.repo) == repo);
        lost.push(LostStoreLock { stack: stack.clone(), away, holder });
    }
    Ok(lost)
}

pub fn remove_locks(
    session: &mut dyn SqlTransaction,
    locks: &[StoreLock],
    who: &str,
    reason: &str,
    at: DateTime<Utc>,
) -> Result<Vec<StoreLock>, SqlError> {
    let mut gone = Vec::new();
    for lock in locks {
        let mut fields = vec![SqlValue::from(&lock.stack), SqlValue::from(&lock.run)];
        fields.extend(stack_runs::process_fields(&lock.process));
        let same = "DELETE FROM suil.locks WHERE stack = $1 AND run = $2 AND host = $3 AND login = $4 AND pid = $5 \
                    AND start = $6";
        if session.execute(same, &fields)? > 0 {
            gone.push(lock.clone());
        }
    }
    let entry = |lock: &StoreLock| {
        LockChange { run: &lock.run, who, reason, at }.to_audit_entry(AuditAction::Unlock, &lock.repo, &lock.stack)
    };
    let entries: Vec<AuditEntry> = gone.iter().map(entry).collect();
    audit::put_entries(session, &entries)?;
    Ok(gone)
}

pub fn adopt_run(
    session: &mut dyn SqlTransaction,
    run: &str,
    was: &ProcessIdentity,
    now: &ProcessIdentity,
    who: &str,
    at: DateTime<Utc>,
) -> Result<bool, SqlError> {
    let mut fields = vec![SqlValue::from(run)];
    fields.extend(stack_runs::process_fields(now));
    let set = "SET host = $2, login = $3, pid = $4, start = $5";
    // Its end could not be written completely, so it continues with the states of its stacks.
    let state = "state = CASE state WHEN 'applied' THEN 'failed' ELSE state END";
    let mut both = fields.clone();
    both.extend(stack_runs::process_fields(was));
    let same = format!(
        "UPDATE suil.runs {set}, {state} WHERE id = $1 AND host = $6 AND login = $7 AND pid = $8 AND start = $9"
    );
    if session.execute(&same, &both)? == 0 {
        // It may be this process, if its first attempt succeeded and the answer was lost.
        return Ok(stack_runs::find_run(session, run)?.is_some_and(|run| run.process == *now));
    }
    fields.push(SqlValue::from(who));
    let sql = format!("UPDATE suil.locks {set}, who = $6 WHERE run = $1 RETURNING repo, stack");
    let rows = session.query(&sql, &fields)?;
    let mut moved = rows.iter().map(|row| Ok((row.text(0)?, row.text(1)?))).collect::<Result<Vec<_>, Problem>>()?;
    moved.sort();
    let reason = format!("from process {} on {} to process {} on {}", was.pid, was.host, now.pid, now.host);
    let change = LockChange { run, who, reason: &reason, at };
    let entries: Vec<AuditEntry> =
        moved.iter().map(|(repo, stack)| change.to_audit_entry(AuditAction::Move, repo, stack)).collect();
    audit::put_entries(session, &entries)?;
    Ok(true)
}

fn read_lock(row: &SqlRow) -> Result<StoreLock, Problem> {
    Ok(StoreLock {
        repo: row.text(0)?,
        stack: row.text(1)?,
        run: row.text(2)?,
        who: row.text(3)?,
        process: stack_runs::read_process(row, 4)?,
        taken: row.time(8)?,
        reason: row.text(9)?,
    })
}

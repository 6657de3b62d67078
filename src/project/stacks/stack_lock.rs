//! The lock of a stack for a command that is not a run, such as surgery or a Terraform command of the user.

use super::stack_context::StackContext;
use crate::project::invocation;
use std::sync::Arc;
use suil_base::core::Problem;
use suil_terraform::stacks::RunInfo;
use suil_terraform::store::{ProcessLiveness, StackRunMode, StackRunRow, Store};

/// The lock is released when this value is dropped. The store has no run for it, so `resume` finds nothing to continue.
pub struct StackLock {
    store: Arc<dyn Store>,
    run: StackRunRow,
}

impl StackLock {
    /// # Errors
    /// Another run holds the lock (refused), or the store cannot be written.
    pub fn take(context: &StackContext, key: &str, reason: &str) -> Result<StackLock, Problem> {
        let info = RunInfo { change: None, ..context.run_info(StackRunMode::Apply, Some(reason)) };
        let run = info.into_row(&context.environment, &context.graph, &*context.store);
        context.store.take_locks(&run, &[key.to_owned()], reason)?.or_refuse()?;
        Ok(StackLock { store: context.store.clone(), run })
    }
}

impl Drop for StackLock {
    fn drop(&mut self) {
        // If this fails, the next command releases the lock.
        let _ = self.store.release(&self.run.id, None, &self.run.who, "the command ended");
    }
}

/// Releases the locks of such commands that were killed.
pub fn release_abandoned_locks(store: &dyn Store) -> Result<(), Problem> {
    for lock in store.locks()?.into_iter().filter(|lock| lock.liveness() == ProcessLiveness::Gone) {
        if store.run(&lock.run)?.is_none() {
            store.unlock(&[lock], &invocation::format_user_at_host(), "its process is gone")?;
        }
    }
    Ok(())
}

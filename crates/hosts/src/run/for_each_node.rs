//! Runs the same function for many nodes in parallel, with a session for each.

use super::HostRunner;
use super::observer::HostRunEvent;
use crate::catalogue::BrokenNode;
use crate::node::{NodeFailure, NodeSession, NodeTarget};
use std::sync::{Arc, LazyLock};
use suil_base::core::{Problem, clock, problem::ProblemKind};
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};

tokio::task_local! {
    /// Is notified when the node of this task only watches its services.
    static ONLY_WATCHING: Arc<Notify>;
}

/// The result for one node.
pub struct NodeResult<T> {
    pub node: String,
    pub answer: Result<T, NodeFailure>,
    pub seconds: f64,
}

impl<T> From<BrokenNode> for NodeResult<T> {
    /// The first problem of the node, with the others as notes.
    fn from(BrokenNode { name, problems }: BrokenNode) -> NodeResult<T> {
        let mut problems = problems.into_iter();
        let first = problems.next().unwrap_or_else(|| Problem::new(format!("the data of node `{name}` is invalid")));
        let problem = problems.fold(first, |problem, more| match more.place {
            Some(place) => problem.note_at(more.what, place),
            None => problem.note(more.what),
        });
        NodeResult { node: name, answer: Err(NodeFailure::local(problem)), seconds: 0.0 }
    }
}

impl HostRunner {
    /// Opens a session with each of `targets` and calls `work` with it, for a limited number of nodes at once. The
    /// results are in the order of the targets. A failed node does not affect the others.
    pub(super) async fn for_each_node<T, W, F>(&self, targets: Vec<NodeTarget>, work: W) -> Vec<NodeResult<T>>
    where
        T: Send + 'static,
        W: FnOnce(HostRunner, NodeSession) -> F + Clone + Send + 'static,
        F: Future<Output = Result<T, NodeFailure>> + Send,
    {
        let targets = targets.into_iter().map(|target| (target.node.clone(), target)).collect();
        let work = move |runner: HostRunner, target: NodeTarget, _| async move {
            let started = clock::instant();
            let visit = async {
                let session = open_session(&runner, &target).await?;
                work(runner.clone(), session).await
            };
            let answer = runner.limit_reading(&target, visit).await;

            if let Err(failure) = &answer {
                runner.context.unreachable.add(&target, failure);
            }
            runner.observer.event(&HostRunEvent::Planned { node: &target.node, well: answer.is_ok() });
            (answer.map_err(|failure| complete_advice(&runner, failure)), started.elapsed().as_secs_f64())
        };

        let ended = self.run_tasks(targets, work).await.into_iter();
        let result = |(node, ended): (String, Result<_, Problem>)| {
            let (answer, seconds) = ended.unwrap_or_else(|problem| (Err(NodeFailure::local(problem)), 0.0));
            NodeResult { node, answer, seconds }
        };
        ended.map(result).collect()
    }

    /// Waits for a package tool that an earlier run has left running on the node.
    pub(super) async fn wait_for_earlier_run(&self, session: &mut NodeSession) -> Result<(), NodeFailure> {
        let Some(title) = session.unfinished_work() else { return Ok(()) };
        let phase = format!("waiting for `{title}` of an earlier run");
        self.observer.event(&HostRunEvent::Phase { node: session.node(), phase: &phase });
        session.wait_for_unfinished_work(self.options.operation_limit).await
    }

    /// Runs module code outside the threads that serve the sessions, on as many cores as there are.
    pub(super) async fn compute<T: Send + 'static>(
        &self,
        work: impl FnOnce(&HostRunner) -> T + Send + 'static,
    ) -> Result<T, Problem> {
        static CORES: LazyLock<Semaphore> =
            LazyLock::new(|| Semaphore::new(std::thread::available_parallelism().map_or(1, usize::from)));
        let (_core, runner) = (CORES.acquire().await, self.clone());
        let result = tokio::task::spawn_blocking(move || work(&runner)).await;
        result.map_err(|error| Problem::new(format!("suil itself failed: {error}")))
    }

    /// Does `work` for each node in a task of its own, `--parallel` of them at once. They begin in the order of `nodes`,
    /// and the results are in that order, too. `work` gets whether the node had to wait for its turn. A task that panics
    /// gives a problem.
    pub(super) async fn run_tasks<N, T, W, F>(
        &self,
        nodes: Vec<(String, N)>,
        work: W,
    ) -> Vec<(String, Result<T, Problem>)>
    where
        N: Send + 'static,
        T: Send + 'static,
        W: FnOnce(HostRunner, N, bool) -> F + Clone + Send + 'static,
        F: Future<Output = T> + Send,
    {
        let parallel = self.context.context.pool.limit_parallel(self.options.parallel);
        let (gate, watchers) = (Arc::new(Semaphore::new(parallel)), Arc::new(Semaphore::new(parallel)));
        let mut tasks = Vec::with_capacity(nodes.len());
        let mut waited = false;
        for (name, node) in nodes {
            // Taken here, not in the task: tasks begin in any order.
            let place = match gate.clone().try_acquire_owned() {
                Ok(place) => Some(place),
                Err(_) => {
                    waited = true;
                    gate.clone().acquire_owned().await.ok()
                }
            };
            let (runner, work) = (self.clone(), work.clone());
            let watchers = watchers.clone();
            let task = tokio::spawn(async move { work_in_place(place, &watchers, work(runner, node, waited)).await });
            tasks.push((name, task));
        }
        let mut results = Vec::with_capacity(tasks.len());
        for (name, task) in tasks {
            let failed = |error| Problem::new(format!("node `{name}`: suil itself failed: {error}"));
            let result = task.await.map_err(failed);
            results.push((name, result));
        }
        results
    }
}

/// Lets another node begin, since the node of this task has no operation left and only waits for the end of its watches.
pub(super) fn report_only_watching() {
    let _ = ONLY_WATCHING.try_with(|watching| watching.notify_one());
}

/// Keeps a place of `--parallel` during `work`. After [`report_only_watching`], it is exchanged for a place of `watchers` as
/// soon as one is free, so that the number of open connections stays limited.
async fn work_in_place<T>(
    place: Option<OwnedSemaphorePermit>,
    watchers: &Semaphore,
    work: impl Future<Output = T>,
) -> T {
    let watching = Arc::new(Notify::new());
    let exchange = async {
        watching.notified().await;
        let _watcher = watchers.acquire().await;
        drop(place);
        std::future::pending().await
    };
    tokio::select! {
        result = ONLY_WATCHING.scope(watching.clone(), Box::pin(work)) => result,
        never = exchange => never,
    }
}

async fn open_session(runner: &HostRunner, target: &NodeTarget) -> Result<NodeSession, NodeFailure> {
    let early = || explain_stop(&target.node, "before anything ran on it");
    if runner.cancellation.is_requested() {
        return Err(early());
    }
    if let Some(failure) = runner.context.unreachable.find(target) {
        return Err(failure);
    }
    runner.observer.event(&HostRunEvent::Phase { node: &target.node, phase: "connecting" });
    tokio::select! {
        opened = NodeSession::open(target, &runner.context.context) => opened,
        () = runner.cancellation.wait_for_request() => Err(early()),
    }
}

fn complete_advice(runner: &HostRunner, mut failure: NodeFailure) -> NodeFailure {
    failure.problem.change_advice(|advice| advice.set_original(&runner.options.original));
    failure
}

/// The failure of a node whose work was stopped on request.
pub fn explain_stop(node: &str, when: &str) -> NodeFailure {
    NodeFailure::local(Problem::new(format!("node `{node}`: stopped {when}")).kind(ProblemKind::Interrupted))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::pin::pin;
    use std::task::{Context, Waker};

    #[test]
    fn a_watching_node_frees_its_place_as_soon_as_a_place_for_watchers_is_free() {
        let (places, watchers) = (Arc::new(Semaphore::new(3)), Semaphore::new(1));
        let start = |is_watching: bool| {
            Box::pin(work_in_place(places.clone().try_acquire_owned().ok(), &watchers, async move {
                is_watching.then(report_only_watching);
                std::future::pending::<()>().await;
            }))
        };
        let count_free_after = |task: &mut (dyn Future<Output = ()> + Unpin)| {
            for _ in 0..2 {
                assert!(pin!(&mut *task).poll(&mut Context::from_waker(Waker::noop())).is_pending());
            }
            places.available_permits()
        };
        let (mut working, mut first, mut second) = (start(false), start(true), start(true));
        assert_eq!(count_free_after(&mut working), 0);
        assert_eq!(count_free_after(&mut first), 1);
        assert_eq!(count_free_after(&mut second), 1);
        drop(first);
        assert_eq!(count_free_after(&mut second), 2);
    }
}

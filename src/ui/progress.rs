//! Shows progress on a terminal: one line for each node that is being handled, the number of finished nodes, and the
//! node with the slowest step. Without a terminal, long work prints a line now and then.

use super::quiet_terminal::QuietTerminal;
use super::terminal_text::{self};
use super::verbose_log::{self, LogDelay};
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use parking_lot::{Condvar, Mutex};
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use suil_base::core::plural::format_count;
use suil_base::core::{Cancellation, OrderBy, clock};

/// Ten updates per second are enough, and the connection to the terminal may be slow.
const TICK: Duration = Duration::from_millis(100);
/// If a step takes longer than this, the last line names the node with the slowest one.
const PATIENCE: Duration = Duration::from_secs(2);

/// The time between two lines without a terminal, where silence looks like a hanging job.
const HEARTBEAT: Duration = Duration::from_secs(25);

/// The message after the first Ctrl-C.
const STOP_NOTE: &str = "Stopping when the current step is done. Press Ctrl-C again to stop at once.";

/// Prints the message after a request to stop, if no progress view shows it.
pub fn print_stop_note() {
    if !console::Term::stderr().is_term() {
        super::print_stderr(&format!("{STOP_NOTE}\n"));
    }
}

pub fn print_secret_progress(count: usize, total: usize) {
    super::print_stderr(&format!("reading secrets from their stores: {count} of {total}\n"));
}

/// The result of a node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum ProgressOutcome {
    Done,
    Nothing,
    Failed,
    /// The connection was lost during an operation.
    InDoubt,
    NotReached,
    /// There are planned operations, because of a dry run or because the user said no.
    Planned,
}

impl ProgressOutcome {
    fn is_bad(self) -> bool {
        !matches!(self, ProgressOutcome::Done | ProgressOutcome::Nothing | ProgressOutcome::Planned)
    }
}

/// The progress view of a run. Its methods may be called from any thread; dropping it removes it from the terminal.
pub struct ProgressView {
    shared: Arc<SharedProgress>,
    thread: Option<JoinHandle<()>>,
    live: Option<LiveProgress>,
}

type SharedProgress = (Mutex<ProgressState>, Condvar);

/// The parts of a view on a terminal.
struct LiveProgress {
    bar: ProgressBar,
    _quiet: Option<QuietTerminal>,
    _log: LogDelay,
}

#[derive(Default)]
struct ProgressState {
    title: String,
    /// The name of the counted things.
    noun: &'static str,
    total: usize,
    done: usize,
    bad: usize,
    running: Vec<RunningTask>,
    over: bool,
    /// True after the user requested a stop.
    stopping: bool,
}

struct RunningTask {
    node: String,
    phase: String,
    since: Instant,
}

impl ProgressView {
    /// Starts the progress view for `total` nodes.
    pub fn new(title: &str, total: usize, cancellation: &Cancellation) -> ProgressView {
        ProgressView::with_noun(title, total, "node", cancellation)
    }

    /// The same for other things than nodes, such as `stack`.
    pub fn with_noun(title: &str, total: usize, noun: &'static str, cancellation: &Cancellation) -> ProgressView {
        let state = ProgressState { title: title.to_owned(), noun, total, ..ProgressState::default() };
        let shared = Arc::new((Mutex::new(state), Condvar::new()));
        let live = console::Term::stderr().is_term().then(|| {
            let bar = ProgressBar::with_draw_target(None, ProgressDrawTarget::stderr());
            if let Ok(style) = ProgressStyle::with_template("{msg}") {
                bar.set_style(style);
            }
            LiveProgress { bar, _log: LogDelay::begin(), _quiet: QuietTerminal::new() }
        });
        let thread = std::thread::Builder::new().name("progress".to_owned()).spawn({
            let (shared, cancellation) = (shared.clone(), cancellation.clone());
            let bar = live.as_ref().map(|live| live.bar.clone());
            move || match bar {
                Some(bar) => draw_frames(&shared, &bar, &cancellation),
                None => print_heartbeats(&shared),
            }
        });
        ProgressView { shared, thread: thread.ok(), live }
    }

    /// Changes the title in the last line.
    pub fn title(&self, title: &str) {
        self.change(|state| state.title = title.to_owned());
    }

    /// True if there is a terminal to show it.
    pub fn is_live(&self) -> bool {
        self.live.is_some()
    }

    /// Work on `node` began.
    pub fn started(&self, node: &str) {
        self.phase(node, "");
    }

    /// Sets the current step of `node`.
    pub fn phase(&self, node: &str, what: &str) {
        self.change(|state| {
            let (phase, since) = (terminal_text::clean_line(what), clock::instant());
            match state.running.iter_mut().find(|r| r.node == node) {
                Some(running) => (running.phase, running.since) = (phase, since),
                None => state.running.push(RunningTask { node: node.to_owned(), phase, since }),
            }
        });
    }

    /// Work on `node` has ended.
    pub fn finished(&self, node: &str, ending: ProgressOutcome) {
        self.change(|state| {
            state.running.retain(|r| r.node != node);
            state.done += 1;
            state.bad += usize::from(ending.is_bad());
        });
    }

    /// Prints permanent lines above the progress view.
    pub fn print_above(&self, text: &str) {
        self.pause(|| super::print_stderr(text));
    }

    /// Hides the progress view while `talk` prompts the user.
    pub fn pause<T>(&self, talk: impl FnOnce() -> T) -> T {
        match &self.live {
            Some(live) => live.bar.suspend(|| {
                verbose_log::print_delayed_lines();
                talk()
            }),
            None => talk(),
        }
    }

    fn change(&self, change: impl FnOnce(&mut ProgressState)) {
        change(&mut self.shared.0.lock());
    }
}

impl Drop for ProgressView {
    fn drop(&mut self) {
        self.change(|state| state.over = true);
        self.shared.1.notify_all();
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
        self.live.iter().for_each(|live| live.bar.finish_and_clear());
    }
}

/// Prints a line after each [`HEARTBEAT`] until the run is over.
fn print_heartbeats((state, ended): &SharedProgress) {
    loop {
        let mut state = state.lock();
        ended.wait_while_for(&mut state, |state| !state.over, HEARTBEAT);
        if state.over {
            return;
        }
        let line = render_heartbeat(&state, clock::instant());
        drop(state);
        super::print_stderr(&line);
    }
}

/// `still working: applying: 0 of 1 node finished; web-1: 3/59 install nginx (25 s)`, with the slowest step.
fn render_heartbeat(state: &ProgressState, now: Instant) -> String {
    let slowest = state.running.iter().min_by_key(|task| (task.since, &task.node)).map(|task| {
        let step = if task.phase.is_empty() { String::new() } else { format!(": {}", task.phase) };
        format!("; {}{step} ({} s)", task.node, now.saturating_duration_since(task.since).as_secs())
    });
    let (title, total) = (&state.title, format_count(state.total, state.noun));
    format!("still working: {title}: {} of {total} finished{}\n", state.done, slowest.unwrap_or_default())
}

/// Updates the view until the run is over.
fn draw_frames(shared: &SharedProgress, bar: &ProgressBar, cancellation: &Cancellation) {
    let mut state = shared.0.lock();
    while !state.over {
        state.stopping = cancellation.is_requested();
        let (rows, columns) = console::Term::stderr().size();
        let frame = render_frame(&state, clock::instant(), rows.into(), columns.into());
        // The state is unlocked before the terminal is written to, which may be slow.
        drop(state);
        if verbose_log::has_delayed_lines() {
            bar.suspend(verbose_log::print_delayed_lines);
        }
        bar.set_message(frame.join("\n"));
        bar.tick();
        state = shared.0.lock();
        if !state.over {
            shared.1.wait_for(&mut state, TICK);
        }
    }
}

/// Renders the view: the active nodes by name, or those with the slowest steps if there is not enough space; then the
/// count.
fn render_frame(state: &ProgressState, now: Instant, rows: usize, columns: usize) -> Vec<String> {
    let columns = columns.saturating_sub(1).max(20);
    let mut running: Vec<&RunningTask> = state.running.iter().collect();
    running.order_by(|a, b| (a.since, &a.node).cmp(&(b.since, &b.node)));
    let room = rows.saturating_sub(3 + usize::from(state.stopping)).max(1);
    let shown = if running.len() > room { room - 1 } else { running.len() };
    let first = running.first().copied();
    let more = running.len() - shown;
    running.truncate(shown);
    running.order_by(|a, b| a.node.cmp(&b.node));
    let names = running.iter().map(|r| terminal_text::measure_width(&r.node)).max().unwrap_or(0).min(columns / 2);
    let mut lines: Vec<String> = running
        .iter()
        .map(|r| {
            let gap = " ".repeat(names.saturating_sub(terminal_text::measure_width(&r.node)) + 2);
            let time =
                format_seconds(now.saturating_duration_since(r.since)).map(|s| format!("{s}  ")).unwrap_or_default();
            terminal_text::cut_line(
                format!("  {}{gap}{time}{}", terminal_text::cut_line(&r.node, names), r.phase).trim_end(),
                columns,
            )
        })
        .collect();
    if more > 0 {
        lines.push(format!("  … and {} in progress", format_count(more, &format!("more {}", state.noun))));
    }
    let mut last = format!("{}: {} of {}", state.title, state.done, format_count(state.total, state.noun));
    if state.bad > 0 {
        last.push_str(&format!(", {} not done", state.bad));
    }
    if let Some(first) = first {
        let waited = now.saturating_duration_since(first.since);
        if waited >= PATIENCE {
            last.push_str(&format!(", waiting for {} ({} s)", first.node, waited.as_secs()));
        }
    }
    lines.push(terminal_text::cut_line(&last, columns));
    if state.stopping {
        lines.push(terminal_text::cut_line(STOP_NOTE, columns));
    }
    lines
}

fn format_seconds(time: Duration) -> Option<String> {
    (time.as_secs() > 0).then(|| format!("{} s", time.as_secs()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn state(now: Instant, nodes: usize) -> ProgressState {
        let running = (0..nodes)
            .map(|n| RunningTask {
                node: format!("web-{n:02}.example.com"),
                phase: "facts".to_owned(),
                since: now - Duration::from_secs(n as u64),
            })
            .collect();
        ProgressState {
            title: "facts".to_owned(),
            noun: "node",
            total: 50,
            done: 7,
            bad: 1,
            running,
            ..ProgressState::default()
        }
    }

    #[test]
    fn the_one_that_is_awaited_longest_is_named() {
        let now = clock::instant();
        let want = [
            "  web-00.example.com  facts",
            "  web-01.example.com  1 s  facts",
            "  web-02.example.com  2 s  facts",
            "  web-03.example.com  3 s  facts",
            "facts: 7 of 50 nodes, 1 not done, waiting for web-03.example.com (3 s)",
        ];
        assert_eq!(render_frame(&state(now, 4), now, 24, 80), want);
    }

    #[test]
    fn fifty_nodes_fit_the_screen() {
        let now = clock::instant();
        let lines = render_frame(&state(now, 43), now, 24, 60);
        assert_eq!(lines.len(), 22);
        assert_eq!(lines[20], "  … and 23 more nodes in progress");
        assert!(lines.iter().all(|line| terminal_text::measure_width(line) < 60), "{lines:?}");
    }

    #[test]
    fn a_heartbeat_names_the_slowest_step() {
        let now = clock::instant();
        let want = "still working: facts: 7 of 50 nodes finished; web-03.example.com: facts (3 s)\n";
        assert_eq!(render_heartbeat(&state(now, 4), now), want);
    }
}

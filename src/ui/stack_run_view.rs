//! The status of each stack of a run, during the run and at its end.

use super::{Paint, ProgressOutcome, ProgressView, TextTable, terminal_text};
use parking_lot::Mutex;
use suil_base::core::{Cancellation, Mask, OrderBy, PlainValue, Problem};
use suil_terraform::graph::stack_key;
use suil_terraform::stacks::{PlanSummary, RunObserver, StackStatus};
use suil_terraform::store::{StackRunMode, StackRunRow, StackState};

/// The progress view of a run over stacks; empty between stages.
pub struct StackProgressView {
    cancellation: Cancellation,
    progress: Mutex<Option<ProgressView>>,
}

impl StackProgressView {
    /// Shows nothing yet. As soon as `cancellation` is requested, the user gets a message.
    pub fn new(cancellation: &Cancellation) -> StackProgressView {
        StackProgressView { cancellation: cancellation.clone(), progress: Mutex::default() }
    }

    /// Begins a stage for `total` stacks.
    pub fn begin(&self, title: &str, total: usize) {
        self.set(Some(ProgressView::with_noun(title, total, "stack", &self.cancellation)));
    }

    /// Removes the progress view.
    pub fn end(&self) {
        self.set(None);
    }

    /// Work on a stack has ended.
    pub fn finished(&self, stack: &str, ending: ProgressOutcome) {
        self.update(|progress| progress.finished(stack, ending));
    }

    fn set(&self, next: Option<ProgressView>) {
        let mut progress = self.progress.lock();
        drop(progress.take());
        *progress = next;
    }

    fn update(&self, tell: impl FnOnce(&ProgressView)) {
        if let Some(progress) = &*self.progress.lock() {
            tell(progress);
        }
    }
}

impl RunObserver for StackProgressView {
    fn begun(&self, stack: &str) {
        self.update(|progress| progress.started(stack));
    }

    fn is_watched(&self) -> bool {
        let progress = self.progress.lock();
        progress.as_ref().is_some_and(ProgressView::is_live)
    }

    fn phase(&self, stack: &str, what: &str) {
        self.update(|progress| progress.phase(stack, what));
    }

    fn log(&self, stack: &str, line: &str) {
        if !self.is_watched() {
            super::print_stderr(&format!("{}\n", terminal_text::clean_line(&format!("[{stack}] {line}"))));
        }
    }

    fn ended(&self, status: &StackStatus) {
        let ending = match status.state() {
            StackState::Failed | StackState::Unknown | StackState::Applying => ProgressOutcome::Failed,
            StackState::Blocked => ProgressOutcome::NotReached,
            StackState::Planned => ProgressOutcome::Planned,
            StackState::Noop | StackState::Skipped => ProgressOutcome::Nothing,
            _ => ProgressOutcome::Done,
        };
        self.finished(&status.row.stack, ending);
    }
}

/// The name of a stack's status.
fn format_state(status: &StackStatus) -> &'static str {
    match status.state() {
        _ if status.left => "still running",
        _ if status.new_plan.is_some() => "needs approval",
        StackState::Planned if status.is_provisional() => "provisional",
        StackState::Noop => "nothing to do",
        StackState::Pending => "not started",
        state => state.word(),
    }
}

/// The table of a run: one line for each stack, by wave and name. Unknown inputs are listed below it.
pub fn render_table(statuses: &[StackStatus], columns: Option<usize>, mask: &Mask, paint: Paint) -> String {
    if statuses.is_empty() {
        return "no stacks\n".to_owned();
    }
    let mut sorted: Vec<&StackStatus> = statuses.iter().collect();
    sorted.order_by(|a, b| (a.row.wave, &a.row.stack).cmp(&(b.row.wave, &b.row.stack)));
    let mut table = TextTable::new(["WAVE", "STACK", "STATE", ""]);
    for status in &sorted {
        table.row([
            status.row.wave.to_string(),
            status.row.stack.clone(),
            format_state(status).to_owned(),
            mask.apply(&status.describe()),
        ]);
    }
    let mut out = table.render(columns, paint);
    let waits = |status: &&&StackStatus| status.is_provisional() && status.state() == StackState::Planned;
    let mut open = sorted.iter().filter(waits).peekable();
    if open.peek().is_some() {
        out.push_str("\nknown only after other stacks are applied:\n");
        for status in open {
            out.push_str(&format!("  {}\n", terminal_text::clean_line(&status.row.stack)));
            for value in &status.unknown {
                out.push_str(&format!("    {}\n", terminal_text::clean_line(&mask.apply(value))));
            }
        }
    }
    out
}

/// The texts of all plans, each below the key of its stack.
pub fn render_plans(statuses: &[StackStatus], mask: &Mask, paint: Paint) -> String {
    let mut sorted: Vec<&StackStatus> = statuses.iter().collect();
    sorted.order_by(|a, b| (a.row.wave, &a.row.stack).cmp(&(b.row.wave, &b.row.stack)));
    let mut out = String::new();
    for status in sorted {
        let Some(words) = status.text.as_deref().filter(|text| !text.trim().is_empty()) else { continue };
        out += &render_plan(&status.row.stack, words, mask, paint);
    }
    out
}

/// The plans that an apply has made for these stacks in place of the approved ones.
pub fn render_second_plans(statuses: &[StackStatus], mask: &Mask, paint: Paint) -> String {
    let render = |status: &StackStatus| {
        let title = match status.new_plan {
            Some(_) => "the new plan differs from the approved one",
            None => "planned again for its apply",
        };
        Some(render_plan(&format!("{}: {title}", status.row.stack), &status.describe_second_plan()?, mask, paint))
    };
    statuses.iter().filter_map(render).collect()
}

fn render_plan(heading: &str, text: &str, mask: &Mask, paint: Paint) -> String {
    let mut out = paint.heading(&terminal_text::clean_line(heading)) + "\n";
    for line in mask.apply(text).lines() {
        out.push_str(colour_line(&terminal_text::clean_line(line), paint).trim_end());
        out.push('\n');
    }
    out + "\n"
}

/// The addresses that the plans change, each list below the key of its stack.
pub fn render_addresses<'a>(statuses: impl Iterator<Item = &'a StackStatus>, mask: &Mask, paint: Paint) -> String {
    let mut sorted: Vec<&StackStatus> = statuses.collect();
    sorted.order_by(|a, b| (a.row.wave, &a.row.stack).cmp(&(b.row.wave, &b.row.stack)));
    let mut out = String::new();
    for (status, summary) in sorted.iter().filter_map(|status| Some((status, status.summary.as_ref()?))) {
        let outputs = summary.outputs.iter().map(|name| format!("~ output.{name}"));
        let lines = summary.addresses.list_signed().into_iter().chain(outputs);
        let lines: String = lines
            .map(|line| format!("  {}\n", colour_line(&terminal_text::clean_line(&mask.apply(&line)), paint)))
            .collect();
        if !lines.is_empty() {
            out += &format!("{}\n{lines}\n", paint.heading(&terminal_text::clean_line(&status.row.stack)));
        }
    }
    out
}

/// Colours a line of a plan by its sign.
pub fn colour_line(line: &str, paint: Paint) -> String {
    match line.trim_start().split(' ').next() {
        Some("+") => paint.added(line),
        Some("-") => paint.removed(line),
        Some("~" | "-/+" | "+/-") => paint.changed(line),
        _ => line.to_owned(),
    }
}

/// `{run, mode, state, commit, stacks}`.
pub fn run_to_plain_value(run: &StackRunRow, statuses: &[StackStatus], with_text: bool, mask: &Mask) -> PlainValue {
    PlainValue::from_iter([
        ("run", PlainValue::from(run.id.as_str())),
        ("mode", PlainValue::from(run.mode.word())),
        ("state", PlainValue::from(run.state.word())),
        ("commit", PlainValue::from(run.commit.clone())),
        ("stacks", statuses.iter().map(|status| stack_to_plain_value(run, status, with_text, mask)).collect()),
    ])
}

fn stack_to_plain_value(run: &StackRunRow, status: &StackStatus, with_text: bool, mask: &Mask) -> PlainValue {
    let row = &status.row;
    let list = |words: &[String]| words.iter().map(PlainValue::from).collect::<PlainValue>();
    let text = |text: &Option<String>| PlainValue::from(text.clone());
    let mut out = PlainValue::from_iter([
        ("stack", PlainValue::from(row.stack.as_str())),
        ("wave", PlainValue::Int(i64::from(row.wave))),
        ("state", PlainValue::from(row.state.word())),
        ("environment", text(&row.environment)),
        ("reasons", list(&row.reasons)),
        ("via", list(&row.via)),
        ("blocked_by", text(&row.blocked_by)),
        ("provisional", PlainValue::from(status.is_provisional())),
        ("needs_approval", PlainValue::from(status.new_plan.is_some())),
        ("unknown", list(&status.unknown)),
        ("partial", list(&status.details.partial)),
        ("artifact", artifact_to_plain_value(run, status)),
        ("summary", status.summary.as_ref().map_or(PlainValue::Null, summary_to_plain_value)),
        ("seconds", status.seconds().map_or(PlainValue::Null, PlainValue::Float)),
        (
            "problems",
            status
                .problems
                .iter()
                .map(|problem: &Problem| super::output::problem_to_plain_value(problem, mask))
                .collect(),
        ),
    ]);
    if with_text {
        out.set("text", text(&status.text));
    }
    mask.apply_to_plain_value(&out)
}

/// The name of the plan file without its extension.
fn artifact_to_plain_value(run: &StackRunRow, status: &StackStatus) -> PlainValue {
    let kept = run.mode == StackRunMode::Plan && status.state() == StackState::Planned && !status.is_provisional();
    PlainValue::from(kept.then(|| stack_key::format_artifact_name(&status.row.stack, run.commit.as_deref())))
}

/// The counts, with the addresses.
fn summary_to_plain_value(summary: &PlanSummary) -> PlainValue {
    let mut addresses = summary.addresses.to_plain_value();
    addresses.set("outputs", summary.outputs.iter().map(PlainValue::from).collect::<PlainValue>());
    let mut out = PlainValue::from_serialize(&summary.counts());
    out.set("addresses", addresses);
    out
}

//! The comment that the server keeps in a pull request: a table of the affected stacks, and their plans.

use super::markdown::{code_block, code_span, cut_lines, escape_html, format_run_url};
use super::pull_view::{ApplyStatus, CommitView, PlanStatus, StackView};
use crate::store::resolved_change::{HostChanges, ResolveFailure};
use suil_base::core::OrderBy;
use suil_base::core::plural::format_count;
use suil_terraform::driver::terraform_errors::extract_warnings;
use suil_terraform::store::ChangeCounts;

/// The first line, by which the comment is found.
pub const MARKER: &str = "<!-- stackorder:sticky -->";
/// GitHub accepts 65,536 characters.
const MOST: usize = 60_000;
/// The shortest part of a plan that is worth showing, in bytes.
const LEAST_PLAN: usize = 1000;
/// The number of addresses for each stack if plans do not fit.
const ADDRESSES: usize = 20;
/// The number of links to logs of failed jobs, and of notes about partial plans.
const LOGS: usize = 20;
/// The number of unchanged stacks whose warnings are shown, and the bytes for each.
const WARNED_STACKS: usize = 20;
const WARNING_BYTES: usize = 2000;
/// The number of rows if not all fit.
const ROWS: usize = 200;

/// The content of the comment, before it is written.
pub struct CommentWriter<'a> {
    pub view: &'a CommitView,
    /// Lines of Markdown.
    pub notes: &'a [String],
    pub commit: &'a str,
    /// The changes of hosts.
    pub hosts: Option<&'a HostChanges>,
    /// Why the stacks are not known.
    pub failure: Option<&'a ResolveFailure>,
    pub base_url: &'a str,
    /// False if the merge applies, or if the pull request is closed.
    pub can_apply: bool,
}

/// A stack whose plan is shown, with the text of the plan or its error.
struct PlanDetails<'a> {
    stack: &'a StackView,
    text: String,
}

impl CommentWriter<'_> {
    /// The whole comment, in the most detailed form that fits. `text` returns the text of a plan.
    pub fn write(&self, text: impl Fn(&StackView) -> Option<String>) -> String {
        let table = self.table(usize::MAX);
        let plans = self.list_details(&text);
        let shown = |most| plans.iter().map(|plan| self.write_details(plan, most)).collect::<String>();
        let details = shown(usize::MAX);
        let whole = self.compose(&table, &details);
        if whole.len() <= MOST {
            // Warnings get only the room that the plans leave.
            let warnings = self.write_warnings(&text, MOST - whole.len());
            return self.compose(&table, &(details + &warnings));
        }
        let room = MOST.saturating_sub(self.compose(&table, &shown(0)).len());
        let share = room / plans.len().max(1);
        if share >= LEAST_PLAN {
            let cut = self.compose(&table, &shown(share));
            if cut.len() <= MOST {
                return cut;
            }
        }
        let addresses: String = plans.iter().map(|plan| self.write_addresses(plan.stack)).collect();
        for short in [self.compose(&table, &addresses), self.compose(&table, "")] {
            if short.len() <= MOST {
                return short;
            }
        }
        self.compose(&self.table(ROWS), "")
    }

    fn compose(&self, table: &str, details: &str) -> String {
        let short = self.commit.get(..7).unwrap_or(self.commit);
        if let Some(ResolveFailure { title, details }) = self.failure {
            let details = code_block(&cut_lines(details, MOST / 2, self.base_url));
            return format!("{MARKER}\n## Not planned: {title}\n\n{details}\nCommit {short} · push a repair\n");
        }
        let count = self.view.affected().count();
        let hosts = self.hosts.filter(|hosts| !hosts.rows.is_empty());
        let title = match (count, hosts) {
            (0, Some(hosts)) => hosts.title.clone(),
            (0, None) => "No stacks affected".to_owned(),
            _ => format!("{} affected", format_count(count, "stack")),
        };
        let hosts = hosts.map(|hosts| format!("\n{}", hosts.table())).unwrap_or_default();
        let table = &format!("{table}{hosts}");
        let failed = self.view.stacks.iter().filter(|stack| stack.has_failed());
        let logs = failed
            .filter_map(|stack| Some(format!("{} failed: [log]({})", code_span(&stack.key), stack.job_url.as_ref()?)));
        let partial =
            self.view.stacks.iter().filter(|stack| !stack.partial.is_empty() && !stack.apply.is_done()).map(|stack| {
                let (key, reasons) = (code_span(&stack.key), code_span(&stack.partial.join(", ")));
                format!("the plan of {key} is partial ({reasons}); the apply check passes only after a full plan")
            });
        let notes: String = self
            .notes
            .iter()
            .cloned()
            .chain(partial.take(LOGS))
            .chain(logs.take(LOGS))
            .map(|note| format!("> {note}\n"))
            .collect();
        let notes = if notes.is_empty() { notes } else { format!("{notes}\n") };
        let run =
            self.view.stacks.iter().filter_map(|stack| stack.apply_run.as_ref().max(stack.plan_run.as_ref())).max();
        let run = run.map(|run| format!(" · [run]({})", self.run_url(run))).unwrap_or_default();
        let hint = if self.can_apply { self.choose_hint() } else { "" };
        let gap = if table.is_empty() { "" } else { "\n" };
        format!("{MARKER}\n## {title}\n{notes}{gap}{table}\n{details}\nCommit {short}{run}{hint}\n")
    }

    /// The command that the user can write next.
    fn choose_hint(&self) -> &'static str {
        let has = |is: fn(&StackView) -> bool| self.view.affected().any(is);
        if has(|stack| matches!(stack.plan, PlanStatus::Failed | PlanStatus::NoResult | PlanStatus::Outdated(_))) {
            " · to plan again, comment `suil plan`"
        } else if has(|stack| stack.apply.has_failed()) {
            " · to continue, comment `suil resume`"
        } else if has(StackView::is_left) {
            " · to apply, comment `suil apply`"
        } else {
            ""
        }
    }

    fn run_url(&self, run: &str) -> String {
        format_run_url(self.base_url, run)
    }

    /// The table of stacks, with up to `most` rows: failed ones first, then those with changes.
    pub fn table(&self, most: usize) -> String {
        let mut stacks: Vec<&StackView> = self.view.stacks.iter().collect();
        if stacks.is_empty() {
            return String::new();
        }
        let left_out = stacks.len().saturating_sub(most);
        if left_out > 0 {
            stacks.order_by_key(|stack| (!stack.has_failed(), stack.counts == ChangeCounts::default()));
            stacks.truncate(most);
        }
        let mut table = "| stack | wave | environment | plan | apply |\n| --- | --- | --- | --- | --- |\n".to_owned();
        for stack in stacks {
            let other = if stack.destroys { "removed" } else { "not affected" };
            let wave = if stack.is_affected { stack.wave.to_string() } else { other.to_owned() };
            table.push_str(&format!(
                "| {} | {wave} | {} | {} | {} |\n",
                code_span(&stack.key),
                escape_cell(&stack.environment),
                describe_plan(stack),
                describe_apply(stack)
            ));
        }
        if left_out > 0 {
            table.push_str(&format!("\nand {left_out} more: {}\n", self.base_url));
        }
        table
    }

    /// The stacks with changes or errors.
    fn list_details(&self, text: impl Fn(&StackView) -> Option<String>) -> Vec<PlanDetails<'_>> {
        let stacks = self.view.stacks.iter().filter(|stack| {
            stack.plan == PlanStatus::Failed
                || stack.apply_error.is_some()
                || stack.plan == PlanStatus::Planned && !stack.is_unchanged()
        });
        // With more plans, none of them fits.
        let has_room = stacks.clone().count() <= MOST / LEAST_PLAN;
        let details = stacks.map(|stack| {
            let said = stack.apply_error.clone().or_else(|| stack.error.clone());
            let said = said.or_else(|| (has_room && stack.plan_output != "summary").then(|| text(stack)).flatten());
            PlanDetails { stack, text: said.unwrap_or_default() }
        });
        details.collect()
    }

    /// Terraform's warnings for the unchanged stacks, whose plans are not shown, in up to `room` bytes.
    fn write_warnings(&self, text: impl Fn(&StackView) -> Option<String>, room: usize) -> String {
        let is_left_out = |stack: &&StackView| stack.is_unchanged() && stack.apply_error.is_none();
        let stacks = self.view.stacks.iter().filter(is_left_out);
        let stacks = stacks.filter(|stack| stack.warnings > 0 && stack.plan_output != "summary");

        let mut written = String::new();
        for stack in stacks.take(WARNED_STACKS) {
            let plan = text(stack).unwrap_or_default();
            let warnings = extract_warnings(&plan, usize::MAX).into_iter();
            let text = warnings.map(|lines| format!("Warning: {}\n\n", lines.join("\n"))).collect();
            let details = self.write_details(&PlanDetails { stack, text }, WARNING_BYTES);
            if written.len() + details.len() <= room {
                written.push_str(&details);
            }
        }
        written
    }

    fn write_details(&self, plan: &PlanDetails, most: usize) -> String {
        let stack = plan.stack;
        if plan.text.trim().is_empty() {
            return self.write_addresses(stack);
        }
        let address = stack.plan_run.as_ref().map_or_else(|| self.base_url.to_owned(), |run| self.run_url(run));
        let text = cut_lines(plan.text.trim_matches('\n'), most, &address);
        format!("{}\n\n{}\n</details>\n", open_details(stack), code_block(&text))
    }

    fn write_addresses(&self, stack: &StackView) -> String {
        let all: Vec<String> = stack.addresses.list_signed().into_iter().map(|line| line + "\n").collect();
        if all.is_empty() {
            return String::new();
        }
        let mut text: String = all.iter().take(ADDRESSES).map(String::as_str).collect();
        if all.len() > ADDRESSES {
            text.push_str(&format!("… {} more\n", all.len() - ADDRESSES));
        }
        format!("{}\n\n{}\n</details>\n", open_details(stack), code_block(&text))
    }
}

fn open_details(stack: &StackView) -> String {
    format!("<details><summary><code>{}</code>: {}</summary>", escape_html(&stack.key), describe_plan(stack))
}

/// Text for a cell that is not code: only letters, digits and a few signs stay.
fn escape_cell(text: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || matches!(c, '-' | '.' | ' ');
    if text.chars().all(is_plain) { text.to_owned() } else { code_span(text) }
}

pub fn describe_plan(stack: &StackView) -> String {
    let status = describe_plan_status(stack);
    if stack.is_unchanged() && stack.warnings > 0 {
        return format!("{status}, {}", format_count(stack.warnings, "warning"));
    }
    status
}

fn describe_plan_status(stack: &StackView) -> String {
    match stack.plan {
        PlanStatus::Waiting => "waits".to_owned(),
        PlanStatus::Planning => "planning".to_owned(),
        PlanStatus::Planned
            if stack.follows_change && !stack.awaits_render && stack.counts == ChangeCounts::default() =>
        {
            "no changes so far; planned again before its apply".to_owned()
        }
        PlanStatus::Planned => stack.describe_changes(),
        PlanStatus::Failed => "failed".to_owned(),
        PlanStatus::NoResult => "no result".to_owned(),
        PlanStatus::Outdated(cause) => format!("outdated: {}", cause.describe()),
    }
}

fn describe_apply(stack: &StackView) -> String {
    match &stack.apply {
        ApplyStatus::None => String::new(),
        ApplyStatus::Queued | ApplyStatus::Applying => "applying".to_owned(),
        ApplyStatus::Approval { url: Some(url) } => format!("[waits for approval]({url})"),
        ApplyStatus::Approval { url: None } => "waits for approval".to_owned(),
        ApplyStatus::Applied if stack.destroys => "destroyed".to_owned(),
        ApplyStatus::Applied => "applied".to_owned(),
        ApplyStatus::PartlyApplied => "partly applied".to_owned(),
        ApplyStatus::Nothing => "nothing to apply".to_owned(),
        ApplyStatus::Failed => "failed".to_owned(),
        ApplyStatus::NoResult => "unknown".to_owned(),
        ApplyStatus::NewPlan => "new plan waits for approval".to_owned(),
        ApplyStatus::Rejected => "not approved".to_owned(),
        ApplyStatus::Blocked { by } => format!("blocked by {}", code_span(by)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn view(count: usize) -> CommitView {
        let stack = |n: usize| StackView {
            key: format!("stacks/{n:04}"),
            environment: "production".to_owned(),
            plan_output: "full".to_owned(),
            is_affected: true,
            plan: PlanStatus::Planned,
            counts: ChangeCounts { adds: 1, ..ChangeCounts::default() },
            plan_run: Some("run".to_owned()),
            ..StackView::default()
        };
        CommitView { stacks: (0..count).map(stack).collect() }
    }

    fn write(view: &CommitView, text: &str) -> String {
        let writer = CommentWriter {
            failure: None,
            view,
            notes: &["`a` is locked by #41".to_owned()],
            commit: "1a2b3c4d5e",
            hosts: None,
            base_url: "https://s.example",
            can_apply: true,
        };
        writer.write(|_| Some(text.to_owned()))
    }

    #[test]
    fn the_comment_fits_whatever_the_plans_are() {
        let long = "  + resource \"x\" { # ``` }\n".repeat(9000);
        for (count, text) in
            [(1, "short"), (1, long.as_str()), (40, long.as_str()), (200, long.as_str()), (3000, "short")]
        {
            let comment = write(&view(count), text);
            assert!(comment.len() <= MOST, "{count}: {}", comment.len());
            assert!(comment.starts_with(MARKER) && comment.contains("> `a` is locked by #41"), "{count}");
            assert!(comment.contains(&format_count(count, "stack")), "{count}");
            assert!(comment.ends_with("to apply, comment `suil apply`\n"), "{count}");
        }
        assert!(write(&view(3000), "").contains("and 2800 more"));
    }

    #[test]
    fn warnings_of_unchanged_stacks_never_displace_a_plan() {
        let mut view = view(100);
        for stack in view.stacks.iter_mut().skip(1) {
            (stack.counts, stack.warnings) = (ChangeCounts::default(), 1);
        }

        for (lines, shown) in [(10, 1 + WARNED_STACKS), (4700, 1)] {
            let text = format!("{}\nWarning: Old\n\n{}\n", "+ resource\n".repeat(lines), "x".repeat(1500));
            let comment = write(&view, &text);
            assert!(comment.len() <= MOST, "{lines}: {}", comment.len());
            assert_eq!(comment.matches("+ resource").count(), lines);
            assert_eq!(comment.matches("Warning: Old").count(), shown, "{lines}");
            assert_eq!(comment.matches("| no changes, 1 warning |").count(), 99);
        }
    }

    #[test]
    fn an_environment_is_no_markdown() {
        assert_eq!(escape_cell("production"), "production");
        assert_eq!(escape_cell("[x](y)|@anna"), "`[x](y)¦@anna`");
    }
}

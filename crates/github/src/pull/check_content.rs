//! The content of check runs: names, titles and conclusions for the stacks of a commit.

use super::markdown::{code_block, cut_lines, format_run_url};
use super::pull_view::{ApplyStatus, CommitView, PlanStatus, StackView};
use crate::store::resolved_change::CheckAnnotation;
use serde_json::{Value, json};
use suil_base::core::plural::format_count;

/// The longest summary and text of a check, in bytes.
const MOST: usize = 60_000;
/// The longest description of a commit status, in characters.
const LONGEST_STATUS: usize = 140;
/// With more stacks, only failed ones get a check of their own, and not more of them than this.
const MOST_STACKS: usize = 50;

/// The largest number of annotations of a check, and of one request.
pub const MOST_ANNOTATIONS: usize = 200;
pub const ANNOTATIONS_AT_ONCE: usize = 50;

impl CheckAnnotation {
    pub fn to_json(&self) -> Value {
        let level = if self.is_error { "failure" } else { "warning" };
        json!({
            "path": self.path,
            "start_line": self.line,
            "end_line": self.line,
            "annotation_level": level,
            "message": self.message,
        })
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CheckStatus {
    Queued,
    InProgress,
    Success,
    Failure,
    Neutral,
    Cancelled,
    ActionRequired,
}

impl CheckStatus {
    pub fn is_open(self) -> bool {
        matches!(self, CheckStatus::Queued | CheckStatus::InProgress)
    }

    fn word(self) -> &'static str {
        match self {
            CheckStatus::Queued => "queued",
            CheckStatus::InProgress => "in_progress",
            CheckStatus::Success => "success",
            CheckStatus::Failure => "failure",
            CheckStatus::Neutral => "neutral",
            CheckStatus::Cancelled => "cancelled",
            CheckStatus::ActionRequired => "action_required",
        }
    }
}

/// One check run as it should be.
#[derive(Clone, PartialEq, Debug)]
pub struct CheckContent {
    pub name: String,
    /// The run that it is about. Another run gets a new check run.
    pub run: String,
    pub status: CheckStatus,
    pub title: String,
    pub summary: String,
    pub text: Option<String>,
    /// Identifiers, labels and descriptions.
    pub buttons: Vec<[&'static str; 3]>,
    pub annotations: Vec<CheckAnnotation>,
    pub url: String,
}

impl CheckContent {
    pub fn new(name: String, status: CheckStatus, title: impl Into<String>) -> CheckContent {
        let title = title.into();
        CheckContent {
            name,
            run: String::new(),
            status,
            summary: title.clone(),
            title,
            text: None,
            buttons: Vec::new(),
            annotations: Vec::new(),
            url: String::new(),
        }
    }

    /// The body of the request. Fields without a value are left out, since GitHub refuses `null` and an empty address.
    pub fn to_json(&self) -> Value {
        let mut output = json!({ "title": self.title, "summary": cut_lines(&self.summary, MOST, &self.url) });
        if let Some(text) = &self.text {
            output["text"] = json!(text);
        }
        if !self.annotations.is_empty() {
            output["annotations"] =
                self.annotations.iter().take(ANNOTATIONS_AT_ONCE).map(CheckAnnotation::to_json).collect();
        }
        let mut body = json!({ "name": self.name, "external_id": self.run, "output": output });
        if !self.url.is_empty() {
            body["details_url"] = json!(self.url);
        }
        match self.status.is_open() {
            true => body["status"] = json!(self.status.word()),
            false => {
                body["conclusion"] = json!(self.status.word());
                let buttons = self.buttons.iter().map(|[identifier, label, description]| {
                    json!({ "identifier": identifier, "label": label, "description": description })
                });
                body["actions"] = buttons.collect();
            }
        }
        body
    }

    /// The body of the request for a commit status that lets a merge pass exactly if the check does.
    pub fn to_status_json(&self) -> Value {
        let state = match self.status {
            CheckStatus::Queued | CheckStatus::InProgress => "pending",
            CheckStatus::Success | CheckStatus::Neutral => "success",
            CheckStatus::Failure | CheckStatus::ActionRequired => "failure",
            CheckStatus::Cancelled => "error",
        };
        let description: String = self.title.chars().take(LONGEST_STATUS).collect();

        let mut body = json!({ "context": self.name, "state": state, "description": description });
        if !self.url.is_empty() {
            body["target_url"] = json!(self.url);
        }
        body
    }
}

/// The checks of a commit.
pub struct CheckWriter<'a> {
    /// The first part of the names.
    pub prefix: &'a str,
    pub view: &'a CommitView,
    /// The table of the comment.
    pub table: &'a str,
    pub base_url: &'a str,
}

impl CheckWriter<'_> {
    fn name(&self, rest: &str) -> String {
        format!("{}/{rest}", self.prefix)
    }

    fn finish(&self, check: CheckContent, run: Option<&String>) -> CheckContent {
        let run = run.cloned().unwrap_or_default();
        let url = if run.is_empty() { self.base_url.to_owned() } else { format_run_url(self.base_url, &run) };
        CheckContent { run, url, ..check }
    }

    fn newest_run<'b>(&'b self, run: impl Fn(&'b StackView) -> Option<&'b String>) -> Option<&'b String> {
        self.view.affected().filter_map(run).max()
    }

    /// The check of all plans. `refusal` is the reason why GitHub started none.
    pub fn plan(&self, refusal: Option<&str>) -> CheckContent {
        let all = self.view.affected().count();
        let count = |status: PlanStatus| self.view.affected().filter(|stack| stack.plan == status).count();
        let (planned, failed) = (
            count(PlanStatus::Planned) + self.view.affected().filter_map(|stack| stack.plan.outdated_by()).count(),
            count(PlanStatus::Failed) + count(PlanStatus::NoResult),
        );
        let name = self.name("plan");
        let mut check = match refusal {
            Some(title) => CheckContent::new(name, CheckStatus::ActionRequired, title),
            None if all == 0 => CheckContent::new(name, CheckStatus::Success, "no stacks affected"),
            None if planned + failed < all => {
                CheckContent::new(name, CheckStatus::InProgress, format!("{planned} of {all} planned"))
            }
            None if failed > 0 => {
                CheckContent::new(name, CheckStatus::Failure, format!("{failed} of {all} plans failed"))
            }
            None => CheckContent::new(name, CheckStatus::Success, format!("{} planned", format_count(all, "stack"))),
        };
        check.buttons = vec![["plan", "Plan again", "Plan all affected stacks again"]];
        if check.status == CheckStatus::Success && all > 0 {
            check.buttons.push(["apply", "Apply", "Apply these plans"]);
        }
        if all > 0 {
            check.summary = self.table.to_owned();
        }
        self.finish(check, self.newest_run(|stack| stack.plan_run.as_ref()))
    }

    /// The check of all applies. `removed` are the stacks that the pull request has applied and still locks, but no longer has.
    pub fn apply(&self, removed: &[String]) -> CheckContent {
        let stacks: Vec<&StackView> = self.view.affected().collect();
        let count = |is: fn(&StackView) -> bool| stacks.iter().filter(|stack| is(stack)).count();
        let all = stacks.len();
        let done = count(|stack| stack.apply.is_done());
        let failed = count(|stack| stack.apply.has_failed());
        let new_plans = count(|stack| stack.apply == ApplyStatus::NewPlan);
        let blocked = count(|stack| matches!(stack.apply, ApplyStatus::Blocked { .. }));
        let name = self.name("apply");
        let new = |status, title: String| CheckContent::new(name.clone(), status, title);
        let waiting = stacks.iter().find(|stack| matches!(stack.apply, ApplyStatus::Approval { .. }));
        let mut check = if let Some(stack) = waiting {
            new(CheckStatus::InProgress, format!("waits for approval of {}", stack.environment))
        } else if let Some(wave) = stacks.iter().filter(|stack| stack.apply.is_running()).map(|stack| stack.wave).min()
        {
            let waves = stacks.iter().map(|stack| stack.wave + 1).max().unwrap_or(1);
            new(CheckStatus::InProgress, format!("wave {} of {waves}", wave + 1))
        } else if failed > 0 {
            let blocked = if blocked > 0 { format!(", {blocked} blocked") } else { String::new() };
            new(CheckStatus::Failure, format!("{failed} failed{blocked}"))
        } else if new_plans > 0 {
            new(CheckStatus::ActionRequired, format!("{} to approve", format_count(new_plans, "new plan")))
        } else if !removed.is_empty() {
            new(
                CheckStatus::ActionRequired,
                format!("{} applied, and then removed", format_count(removed.len(), "stack")),
            )
        } else if let Some(cause) = stacks.iter().find_map(|stack| stack.plan.outdated_by()) {
            new(CheckStatus::Queued, format!("{}: comment `suil plan`", cause.describe()))
        } else if all == 0
            || stacks.iter().all(|stack| stack.is_unchanged() && !matches!(stack.apply, ApplyStatus::Applied))
        {
            new(CheckStatus::Success, "nothing to apply".to_owned())
        } else if done == all {
            new(CheckStatus::Success, format!("{} applied", format_count(all, "stack")))
        } else if done > 0 {
            new(CheckStatus::Queued, format!("{done} of {all} applied"))
        } else {
            new(CheckStatus::Queued, "not applied yet".to_owned())
        };
        if matches!(check.status, CheckStatus::Failure | CheckStatus::ActionRequired) {
            check.buttons = vec![["resume", "Resume", "Apply what is left"]];
        }
        if all > 0 {
            check.summary = self.table.to_owned();
        }
        self.finish(check, self.newest_run(|stack| stack.apply_run.as_ref()))
    }

    /// The checks of single stacks that have a conclusion. `text` returns the text of a plan.
    pub fn stacks(&self, text: impl Fn(&StackView) -> Option<String>) -> Vec<CheckContent> {
        let few = self.view.affected().count() <= MOST_STACKS;
        let mut checks = Vec::new();
        for stack in &self.view.stacks {
            let plan = match stack.plan {
                PlanStatus::Planned => Some((CheckStatus::Success, stack.describe_changes())),
                PlanStatus::Failed => Some((CheckStatus::Failure, "plan failed".to_owned())),
                PlanStatus::NoResult => Some((CheckStatus::Failure, "no result".to_owned())),
                PlanStatus::Waiting | PlanStatus::Planning | PlanStatus::Outdated(_) => None,
            };
            if let Some((status, title)) = plan.filter(|(status, _)| few || *status == CheckStatus::Failure) {
                let check = CheckContent::new(self.name(&format!("plan: {}", stack.key)), status, title);
                let mut check = self.finish(check, stack.plan_run.as_ref());
                let said = stack.error.clone().or_else(|| text(stack)).filter(|said| !said.is_empty());
                link_log(&mut check, stack);
                check.text = said.map(|said| code_block(&cut_lines(&said, MOST, &check.url)));
                checks.push(check);
            }
            let apply = match &stack.apply {
                ApplyStatus::Applied => (CheckStatus::Success, "applied".to_owned()),
                ApplyStatus::PartlyApplied => (CheckStatus::ActionRequired, "partly applied".to_owned()),
                ApplyStatus::Nothing => (CheckStatus::Success, "nothing to apply".to_owned()),
                ApplyStatus::Failed => (CheckStatus::Failure, "apply failed".to_owned()),
                ApplyStatus::NoResult => (CheckStatus::Failure, "no result".to_owned()),
                ApplyStatus::NewPlan => (CheckStatus::ActionRequired, "new plan waits for approval".to_owned()),
                ApplyStatus::Rejected => (CheckStatus::Failure, "not approved".to_owned()),
                ApplyStatus::Blocked { by } => (CheckStatus::Cancelled, format!("blocked by {by}")),
                _ => continue,
            };
            if few || apply.0 == CheckStatus::Failure {
                let check = CheckContent::new(self.name(&format!("apply: {}", stack.key)), apply.0, apply.1);
                let mut check = self.finish(check, stack.apply_run.as_ref());
                link_log(&mut check, stack);
                check.text = stack.apply_error.as_ref().map(|said| code_block(&cut_lines(said, MOST, &check.url)));
                checks.push(check);
            }
        }
        if !few {
            checks.truncate(MOST_STACKS);
        }
        checks
    }
}

fn link_log(check: &mut CheckContent, stack: &StackView) {
    if let (CheckStatus::Failure, Some(url)) = (check.status, &stack.job_url) {
        check.summary = format!("{}: [log of the job]({url})", check.title);
    }
}

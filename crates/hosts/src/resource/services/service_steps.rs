//! The steps that give a unit the states which the data wants.

use super::service::{ServiceStates, UnitState};
use crate::resource::shared::{ResourceDiff, ServiceStep, format_flag};

/// The steps for the shell function `service_change`, with the title and the diff that the plan shows for them.
#[derive(Default)]
pub struct ServiceSteps {
    pub list: Vec<ServiceStep>,
    title_words: Vec<&'static str>,
    pub diff: ResourceDiff,
    /// True if a step enables a disabled unit or starts a stopped one. Restarting a failed unit is neither.
    pub turns_on: bool,
}

impl ServiceSteps {
    /// Plans the steps from `found` to `wanted`. `start` is the step that starts this service.
    ///
    /// Each call of `add` names the step, its word in the title, and then its line of the diff: the attribute, before and after.
    pub fn plan(wanted: ServiceStates, found: &UnitState, start: ServiceStep) -> ServiceSteps {
        let mut steps = ServiceSteps::default();
        let unmasks = wanted.masked == Some(false) && found.is_masked();
        if unmasks {
            steps.add(ServiceStep::Unmask, "unmask", "masked", "yes", "no");
        }

        let enables = wanted.enabled == Some(true);
        if enables && !found.is_enabled() {
            steps.add(ServiceStep::Enable, "enable", "enabled", found.enabled_word(), "yes");
        }
        // A masked unit does not show whether it is enabled, so it is disabled to be sure.
        if wanted.enabled == Some(false) && (found.can_be_disabled() || unmasks) {
            steps.add(ServiceStep::Disable, "disable", "enabled", found.enabled_word(), "no");
        }

        let running = if found.active == "failed" { "failed" } else { format_flag(found.is_up()) };
        let is_in_restart_loop = found.restarts.is_some() && !["failed", "inactive"].contains(&found.active.as_str());
        match wanted.running {
            // The state of such a unit changes all the time. The diff has a fixed text instead, or the plan would be outdated
            // before it is applied.
            Some(true) if is_in_restart_loop => {
                steps.add(ServiceStep::Restart, "restart", "running", "ends again and again", "yes");
            }
            // A oneshot service that has done its work is not started again.
            Some(true) if !found.is_up() && !found.has_done_its_work(enables) => {
                steps.add(start, "start", "running", running, "yes");
            }
            Some(false) if found.is_up() || found.active == "activating" => {
                steps.add(ServiceStep::Stop, "stop", "running", running, "no");
            }
            _ => {}
        }

        if wanted.masked == Some(true) && !found.is_masked() {
            steps.add(ServiceStep::Mask, "mask", "masked", "no", "yes");
        }
        steps
    }

    /// The steps as words, such as `enable and start`.
    pub fn title(&self) -> String {
        match self.title_words.split_last() {
            Some((last, first @ [_, ..])) => format!("{} and {last}", first.join(", ")),
            _ => self.title_words.concat(),
        }
    }

    fn add(&mut self, step: ServiceStep, word: &'static str, attribute: &str, before: &str, after: &str) {
        self.list.push(step);
        self.turns_on |= (before, after) == ("no", "yes") && step != ServiceStep::Mask;
        self.title_words.push(word);
        self.diff.add(attribute, Some(before), Some(after));
    }
}

//! A file with the secrets of a timer, a cron job or a container, which only its owner can read.

use super::unit::stage_on_node;
use crate::resource::shared::*;

#[derive(Clone, Debug)]
pub(super) struct PrivateFile(Arc<dyn Resource>);

impl PrivateFile {
    /// Without a text, the file is absent.
    pub fn build(
        from: &ResourceAttributes<'_>,
        path: &str,
        owner: &str,
        text: Option<String>,
    ) -> Result<PrivateFile, Problem> {
        let values = match &text {
            Some(text) => PlainValue::from_texts([("content", text.as_str()), ("owner", owner), ("mode", "0600")]),
            None => PlainValue::from_texts([("ensure", "absent")]),
        };
        build_resource("file", path, &values, None, from.place).map(PrivateFile)
    }

    /// The `file` resource, unless it should be absent.
    pub fn find_wanted(&self) -> Option<&Arc<dyn Resource>> {
        self.0.is_wanted().then_some(&self.0)
    }

    pub fn requests(&self) -> Vec<FactRequest> {
        self.0.requests()
    }

    pub fn simulate(&self, facts: &mut Facts) {
        self.0.simulate(facts);
    }

    /// The changes create the folder of the file. No package brings the file, and systemd need not reload for it.
    pub fn compare(
        &self,
        facts: &Facts,
        effects: &PlannedEffects,
        force: bool,
    ) -> Result<Vec<ResourceChange>, Problem> {
        if !self.0.is_wanted() {
            return self.0.compare(facts, &PlannedEffects::default(), false);
        }

        let mut effects = effects.clone();
        effects.brought.insert(Effect::Path(path::parent_folder(self.0.name()).to_owned()));

        let mut changes = self.0.compare(facts, &effects, force)?;
        for change in &mut changes {
            stage_on_node(&mut change.action);
            change.brings.clear();
        }
        Ok(changes)
    }

    /// Orders the changes so that the file is written before the unit or crontab that reads it, and removed after that
    /// reader has changed.
    pub fn order_changes(&self, of_file: Vec<ResourceChange>, of_reader: Vec<ResourceChange>) -> Vec<ResourceChange> {
        if self.0.is_wanted() { [of_file, of_reader].concat() } else { [of_reader, of_file].concat() }
    }
}

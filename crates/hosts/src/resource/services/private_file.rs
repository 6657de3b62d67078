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

    /// Returns the changes of the file, which also create its folder.
    pub fn compare(
        &self,
        facts: &Facts,
        effects: &PlannedEffects,
        force: bool,
    ) -> Result<Vec<ResourceChange>, Problem> {
        if !self.0.is_wanted() {
            // No package brings this file, so the earlier operations do not matter. A removal is never forced.
            let force = false;
            return self.0.compare(facts, &PlannedEffects::default(), force);
        }

        let mut effects = effects.clone();
        // `stage_on_node` below makes the operation create the folder.
        effects.brought.insert(Effect::Path(path::parent_folder(self.0.name()).to_owned()));

        let mut changes = self.0.compare(facts, &effects, force)?;
        for change in &mut changes {
            stage_on_node(&mut change.action);
            // If later resources saw the path, one of them might reload systemd for it.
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

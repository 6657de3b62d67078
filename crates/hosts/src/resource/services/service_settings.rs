//! The way in which the program of a service prints its settings, for the plan of a takeover.

use crate::resource::ResourceAttributes;
use suil_base::core::Problem;

#[derive(Clone, Debug, Default)]
pub struct ServiceSettings {
    /// A script that prints a name and a value on each line.
    pub read: Option<String>,
    /// Patterns for the names of the settings that the data sets.
    pub given: Vec<String>,
    /// The place in the data for the other settings.
    pub help: Option<String>,
    /// True if the module promises that `read` prints no secret, although only root can run it.
    pub are_public: bool,
}

impl ServiceSettings {
    /// In `given_settings`, it means that the data decides where the service listens.
    pub const PORTS: &str = "ports";

    pub fn is_declared(&self) -> bool {
        self.read.is_some() || !self.given.is_empty()
    }

    /// # Errors
    /// An attribute has the wrong type.
    pub fn read(from: &ResourceAttributes<'_>) -> Result<ServiceSettings, Problem> {
        let given = from.lines("given_settings")?;
        let are_public = from.boolean("public_settings")?.unwrap_or(false);
        Ok(ServiceSettings { are_public, read: from.text("settings")?, given, help: from.line("settings_help")? })
    }
}

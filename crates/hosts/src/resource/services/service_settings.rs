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
    /// Otherwise, the words that are no secret even in a private file, such as the names of directives.
    pub public_names: Vec<String>,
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
        let (are_public, public_names) = match from.boolean("public_settings") {
            Ok(are_public) => (are_public.unwrap_or(false), Vec::new()),
            Err(_) => (false, from.lines("public_settings")?),
        };
        Ok(ServiceSettings {
            are_public,
            public_names,
            read: from.text("settings")?,
            given,
            help: from.line("settings_help")?,
        })
    }
}

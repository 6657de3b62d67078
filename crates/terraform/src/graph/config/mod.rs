//! The configuration: `stackorder.yaml` at the root, `.stackorder.yaml` beside a stack's code.
//!
//! Input: the text of a file. Output: settings with their places and with templates not yet rendered, or all problems
//! of the file.

mod drift_schedule;
mod root_config;
mod stack_config;
mod text_reader;

pub use drift_schedule::{DriftSchedule, ScheduleError};
pub use root_config::{ConfigPurpose, RootConfig};
pub use stack_config::{StackConfig, check_workspace_name};

use super::TreePlace;
use serde::{Deserialize, Serialize};
use std::path::Path;
use suil_base::core::Result;

/// The name of the configuration file in the root.
pub const ROOT_FILE: &str = "stackorder.yaml";

/// The name of the configuration file beside a stack's code.
pub const STACK_FILE: &str = ".stackorder.yaml";

/// Refuses a root configuration that switches off a safeguard, which the scan of a revision accepts. Other problems are
/// left to that scan.
pub fn check_safeguards(text: &[u8]) -> Result<()> {
    let read = |purpose| RootConfig::read(Path::new(ROOT_FILE), text, purpose);
    if read(ConfigPurpose::Compare).is_ok() {
        read(ConfigPurpose::Run)?;
    }
    Ok(())
}

/// The environment that `environments` of a root configuration gives to a stack; `None` without one, and for a template.
pub fn find_configured_environment(text: &[u8], path: &str, instance: &str) -> Option<String> {
    let root = RootConfig::read(Path::new(ROOT_FILE), text, ConfigPurpose::Compare).ok()?;
    root.find_environment(path, instance).map(|found| found.text.clone()).filter(|found| !found.contains("{{"))
}

/// A text with its place; it may be a template.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct ConfigText {
    pub text: String,
    pub at: TreePlace,
}

//! The backend that `terraform init` has recorded in a data folder, with all its settings merged.

use super::WorkingFolder;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use suil_base::core::{Problem, file};

/// The name of Terraform's record in a data folder.
const RECORD: &str = "terraform.tfstate";

/// A backend and its settings, which may be secret.
#[derive(Deserialize)]
pub struct StoredBackend {
    #[serde(rename = "type")]
    pub kind: String,
    pub config: Map<String, Value>,
}

impl StoredBackend {
    /// Reads the backend of an initialised folder; `None` if its code has no backend.
    pub fn read(at: &WorkingFolder) -> Option<StoredBackend> {
        let record: Value = serde_json::from_slice(&file::read(&at.path.join(&at.data).join(RECORD)).ok()?).ok()?;
        StoredBackend::deserialize(record.get("backend")?).ok()
    }

    /// True if this backend has this type and these settings.
    pub fn is_at(&self, kind: &str, settings: &BTreeMap<String, String>) -> bool {
        let config = Value::Object(self.config.clone());
        let has = |(name, text): (&String, &String)| {
            let value = name.split('.').try_fold(&config, |map, key| map.get(key));
            value.is_some_and(|value| value.as_str().map_or_else(|| value.to_string(), str::to_owned) == *text)
        };
        self.kind == kind && settings.iter().all(has)
    }

    /// The file of the state in an initialised folder; `None` if its backend is not local.
    pub fn find_local_state(at: &WorkingFolder) -> Option<PathBuf> {
        let backend = StoredBackend::read(at);
        if backend.as_ref().is_some_and(|backend| backend.kind != "local") {
            return None;
        }
        let setting = |name: &str| backend.as_ref()?.config.get(name)?.as_str();
        Some(match at.named_workspace() {
            None => at.path.join(setting("path").unwrap_or("terraform.tfstate")),
            Some(name) => {
                let workspaces = at.path.join(setting("workspace_dir").unwrap_or("terraform.tfstate.d"));
                workspaces.join(name).join("terraform.tfstate")
            }
        })
    }

    /// Prepares the data folder `data` for a local backend with empty states. Returns the code of this backend.
    pub fn write_empty(data: &Path) -> Result<String, Problem> {
        // Writing the record saves an `init`, which would check all providers again.
        let states = data.join("states").display().to_string();
        let record = json!({"version": 3, "backend": {"type": "local", "config": {"workspace_dir": states}}});
        file::write_unsynced(&data.join(RECORD), record.to_string().as_bytes(), 0o600)?;
        Ok(json!({"terraform": {"backend": {"local": {"workspace_dir": states}}}}).to_string())
    }
}

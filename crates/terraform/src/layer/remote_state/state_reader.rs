//! Reads the state of one layer with Terraform.
//!
//! Outputs need no provider, so none is downloaded for them: Terraform is initialised without access to providers. It
//! reports that as an error, but only after it has set up the backend. Resources need their providers.

use super::{LayerChain, StateReadError, StateValue, backend_file, error_lines};
use crate::driver::{CapturedOutput, TerraformTool, WorkingFolder};
use crate::layer::{RenderContext, StackLayer, layer_resolver::ResolverNotes, render_layer::build_in_chain};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use suil_base::core::{JsonValue, file};
use suil_base::template::layer_template;

/// The backend of a layer, and the values that were read from it.
#[derive(Debug)]
pub struct RemoteStateReader {
    label: String,
    tool: TerraformTool,
    /// The names and texts of files: the backend, and what it depends on.
    files: Vec<(String, String)>,
    /// The folder without providers, with the layer's workspace and settings.
    at: WorkingFolder,
    bare: OnceLock<Result<InitFolder, StateReadError>>,
    whole: OnceLock<Result<InitFolder, StateReadError>>,
    outputs: OnceLock<Result<JsonValue, StateReadError>>,
    resources: OnceLock<Result<JsonValue, StateReadError>>,
}

/// A folder in which Terraform is initialised with the backend.
#[derive(Clone, Debug)]
struct InitFolder {
    folder: PathBuf,
    /// Terraform's error about missing providers.
    missing: Option<StateReadError>,
}

impl RemoteStateReader {
    /// Renders the layer in memory to find its backend.
    ///
    /// # Errors
    /// The layer cannot be rendered, or has no backend.
    pub fn new(
        context: &Arc<RenderContext>,
        layer: &StackLayer,
        chain: &LayerChain,
    ) -> Result<RemoteStateReader, StateReadError> {
        let label = layer.label();
        let notes = Arc::new(ResolverNotes::default());
        let built = build_in_chain(context, layer, chain, &notes).map_err(|problems| match notes.cycle() {
            Some(cycle) => StateReadError::Cycle(cycle),
            None => StateReadError::Message(
                format!("cannot render layer `{label}` to read its state"),
                problems.iter().flat_map(error_lines::from_problem).collect(),
            ),
        })?;
        let files = backend_file::build_backend_files(context, layer, &built.entries)?;
        let at = context.settings.working_folder_with(layer, &context.states.folder(layer)?, &files);
        let at = at.map_err(|problems| {
            let lines = problems.iter().flat_map(error_lines::from_problem).collect();
            StateReadError::Message(format!("the settings of layer `{label}` cannot be read"), lines)
        })?;
        Ok(RemoteStateReader::unread(label, TerraformTool::new(&context.options.terraform), files, at))
    }

    /// A state of which nothing has been read yet.
    pub(super) fn unread(
        label: String,
        tool: TerraformTool,
        files: Vec<(String, String)>,
        at: WorkingFolder,
    ) -> RemoteStateReader {
        let (bare, whole) = (OnceLock::new(), OnceLock::new());
        RemoteStateReader { label, tool, files, at, bare, whole, outputs: OnceLock::new(), resources: OnceLock::new() }
    }

    /// The output with this name.
    pub fn output(&self, name: &str) -> Result<StateValue, StateReadError> {
        Ok(StateValue::output(self.read_outputs()?, name, &self.label))
    }

    /// The result of `terraform output -json`.
    pub fn read_outputs(&self) -> Result<&JsonValue, StateReadError> {
        let read = || {
            let ready = match self.whole.get() {
                Some(Ok(whole)) => whole,
                _ => self.init_without_providers()?,
            };
            self.json(&ready.folder, &["output", "-json", "-no-color"]).map_err(|failure| {
                match (&ready.missing, failure) {
                    (Some(StateReadError::Message(_, more)), StateReadError::Message(what, notes)) => {
                        StateReadError::Message(what, [notes.as_slice(), more].concat())
                    }
                    (_, failure) => failure,
                }
            })
        };
        self.outputs.get_or_init(read).as_ref().map_err(StateReadError::clone)
    }

    /// The attributes of the resource at this address.
    pub fn resource(&self, address: &str) -> Result<StateValue, StateReadError> {
        let read = || {
            let ready = match self.bare.get() {
                Some(Ok(bare)) if bare.missing.is_none() => bare,
                _ => self.init_with_providers()?,
            };
            self.json(&ready.folder, &["show", "-json", "-no-color"])
        };
        Ok(StateValue::resource(
            self.resources.get_or_init(read).as_ref().map_err(StateReadError::clone)?,
            address,
            &self.label,
        ))
    }

    /// A folder without providers.
    fn init_without_providers(&self) -> Result<&InitFolder, StateReadError> {
        let begin = || {
            let none = self.at.path.join("none");
            self.make(&none)?;
            let missing = self.init(&self.at.path, Some(&none)).err();
            match missing {
                Some(failure) if self.at.is_uninitialised() => Err(failure),
                missing => Ok(InitFolder { folder: self.at.path.clone(), missing }),
            }
        };
        self.bare.get_or_init(begin).as_ref().map_err(StateReadError::clone)
    }

    /// A folder with all providers that the state needs. It has the same depth as the other one.
    fn init_with_providers(&self) -> Result<&InitFolder, StateReadError> {
        let begin = || {
            let name = self.at.path.file_name().unwrap_or_default().to_string_lossy();
            let folder = self.at.path.with_file_name(format!("{name}-whole"));
            self.make(&folder)?;
            self.init(&folder, None)?;
            Ok(InitFolder { folder, missing: None })
        };
        self.whole.get_or_init(begin).as_ref().map_err(StateReadError::clone)
    }

    fn init(&self, folder: &Path, providers: Option<&Path>) -> Result<(), StateReadError> {
        for (name, text) in &self.files {
            file::create_new(&folder.join(name), text.as_bytes(), 0o600).map_err(|e| {
                let what = format!("cannot write the backend of layer `{}`: {e}", self.label);
                StateReadError::Message(what, Vec::new())
            })?;
        }
        let providers = providers.map(|providers| format!("-plugin-dir={}", providers.display()));
        let words = ["init", "-input=false", "-no-color"].into_iter().chain(providers.as_deref());
        self.terraform(folder, &words.collect::<Vec<_>>()).map(drop)
    }

    fn make(&self, folder: &Path) -> Result<(), StateReadError> {
        file::ensure_private_folder(folder).map_err(|problem| StateReadError::Message(problem.what, Vec::new()))
    }

    fn json(&self, folder: &Path, arguments: &[&str]) -> Result<JsonValue, StateReadError> {
        let has_workspace = self.tool.has_workspace(&self.at.clone().with_path(folder));
        let said = if has_workspace { self.terraform(folder, arguments)? } else { b"{}".to_vec() };
        let text = String::from_utf8_lossy(&said);
        layer_template::decode_json(&text).map_err(|expected| {
            let what = format!("the output of `{} {}` is not JSON", self.tool.program.display(), arguments.join(" "));
            StateReadError::Message(what, vec![format!("expected {expected}")])
        })
    }

    fn terraform(&self, folder: &Path, arguments: &[&str]) -> Result<Vec<u8>, StateReadError> {
        let at = self.at.clone().with_path(folder);
        let ran = match arguments.first() {
            Some(&"init") => self.tool.capture_init(&at, arguments),
            _ => self.tool.capture(&at, arguments),
        };
        let CapturedOutput { status, stdout, stderr } = ran.map_err(|problem| {
            let help = problem.help.into_iter().collect();
            StateReadError::Message(problem.what, help)
        })?;
        if status.success() {
            return Ok(stdout);
        }
        let command = arguments.first().copied().unwrap_or_default();
        let what = format!("`{} {command}` fails for the state of layer `{}`", self.tool.program.display(), self.label);
        Err(StateReadError::Message(what, error_lines::from_terraform(&stderr)))
    }
}

//! Reads and replaces the state of a layer or of another stack.

use super::speculative_plan::SpeculativePlan;
use super::terraform_state::TerraformState;
use crate::driver::{TerraformTool, WorkingFolder};
use crate::layer::{self, RenderContext, StackLayer};
use std::path::PathBuf;
use std::sync::Arc;
use suil_base::core::{Cancellation, Problem, Problems, Result};

/// An initialised folder, in which Terraform can read a state.
#[derive(Debug)]
pub struct StateClient {
    /// The folder of a layer, or the key of another stack.
    pub label: String,
    /// The root of the tree.
    pub root: PathBuf,
    pub tool: TerraformTool,
    /// The folder, data and workspace for Terraform.
    pub at: WorkingFolder,
    /// The warnings of the rendering.
    pub warnings: Problems,
}

/// A state as returned by Terraform.
#[derive(Clone, Debug)]
pub struct PulledState {
    pub bytes: Vec<u8>,
    /// `None` if the layer has no state.
    pub state: Option<TerraformState>,
}

impl PulledState {
    /// The content of a backup, if there is a state.
    pub fn backup(&self) -> Option<&[u8]> {
        self.state.as_ref().map(|_| self.bytes.as_slice())
    }

    /// The digest of its content; `None` if there is no state.
    pub fn digest(&self) -> Option<String> {
        self.state.as_ref().map(TerraformState::digest)
    }

    pub fn serial(&self) -> u64 {
        self.state.as_ref().map(TerraformState::serial).unwrap_or_default()
    }
}

impl StateClient {
    /// Renders the layer to its own output folder, and initialises Terraform there if that was never done.
    pub fn open(context: &Arc<RenderContext>, layer: &StackLayer, tool: &TerraformTool) -> Result<StateClient> {
        let rendered = layer::render_layer(context, layer)?;
        let at = context.settings.working_folder(layer)?;
        let client = StateClient {
            label: layer.label(),
            root: layer.root.clone(),
            tool: tool.clone(),
            at,
            warnings: rendered.warnings,
        };
        if client.at.is_uninitialised() {
            if !rendered.refused.is_empty() {
                return Err(rendered.refused);
            }
            client.tool.initialise(&client.at, &layer.label())?;
        }
        Ok(client)
    }

    pub fn label(&self) -> String {
        self.label.clone()
    }

    /// Reads the current state.
    ///
    /// # Errors
    /// Terraform cannot read it, or its format is unknown.
    pub fn pull(&self) -> Result<PulledState, Problem> {
        let bytes = self.tool.pull(&self.at, &self.label())?;
        let state = TerraformState::parse(&bytes, &self.label())?;
        Ok(PulledState { bytes, state })
    }

    /// Replaces the state.
    ///
    /// # Errors
    /// Terraform refuses it, or `cancellation` was requested twice.
    pub fn push(&self, state: &TerraformState, cancellation: &Cancellation) -> Result<(), Problem> {
        self.tool.push(&self.at, state.text().as_bytes(), cancellation, &self.label())
    }

    /// Makes a plan with the current state.
    pub fn plan_speculatively(&self) -> Result<SpeculativePlan, Problem> {
        self.tool.read_plan_events(&self.at, &self.label()).map(|events| SpeculativePlan::read(&events))
    }
}

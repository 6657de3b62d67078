//! Reads outputs and resources from the states of other layers, for templates. Each state is read once in a run, even
//! if many templates on several threads need it.
//!
//! Input: a layer, and the chain of layers that are being rendered. Output: its outputs and resources, or an error.
//! Never writes to the layer's own folders, and never prints to stdout.

mod backend_file;
pub mod error_lines;
mod layer_chain;
mod state_folder;
mod state_reader;
mod state_value;
#[cfg(test)]
mod tests;

pub use layer_chain::LayerChain;
pub use state_reader::RemoteStateReader;
pub use state_value::StateValue;

use super::{RenderContext, StackLayer};
use parking_lot::{Condvar, Mutex, MutexGuard};
use state_folder::StateFolder;
use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

/// Why a state cannot be read.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum StateReadError {
    /// Layers read each other's states: their labels, with the first one again at the end.
    Cycle(Vec<String>),
    /// A message, and the lines below it.
    Message(String, Vec<String>),
}

/// The result for a state, shared by all templates that need it.
type StateReadResult = Result<Arc<RemoteStateReader>, StateReadError>;

/// The states of a run.
pub struct StateCache {
    slots: Mutex<StateCacheSlots>,
    ended: Condvar,
    folder: OnceLock<Result<StateFolder, StateReadError>>,
}

#[derive(Default)]
struct StateCacheSlots {
    /// By the layer's folder; `None` while a thread reads it.
    read: HashMap<PathBuf, Option<StateReadResult>>,
    /// For each layer that is being read, the layer that it waits for.
    needs: HashMap<PathBuf, StackLayer>,
}

impl Default for StateCache {
    fn default() -> StateCache {
        StateCache { slots: Mutex::default(), ended: Condvar::new(), folder: OnceLock::new() }
    }
}

impl StateCache {
    /// The state of `layer`. `chain` are the layers that this thread is rendering; the last one needs the state.
    ///
    /// # Errors
    /// The state cannot be read, or layers read each other's states.
    pub fn get(&self, context: &Arc<RenderContext>, layer: &StackLayer, chain: &LayerChain) -> StateReadResult {
        self.get_with(layer, chain, |chain| RemoteStateReader::new(context, layer, chain))
    }

    fn get_with(
        &self,
        layer: &StackLayer,
        chain: &LayerChain,
        read: impl FnOnce(&LayerChain) -> Result<RemoteStateReader, StateReadError>,
    ) -> StateReadResult {
        if let Some(cycle) = chain.find_cycle(layer) {
            return Err(StateReadError::Cycle(cycle));
        }
        let mut slots = self.slots();
        loop {
            match slots.read.get(&layer.path) {
                Some(Some(read)) => {
                    let read = read.clone();
                    slots.remove_dependency(chain);
                    return read;
                }
                // Another thread is reading it. If that thread waits for a layer of this one, both would wait forever.
                Some(None) => {
                    if let Some(cycle) = slots.find_cycle(layer, chain) {
                        slots.remove_dependency(chain);
                        return Err(StateReadError::Cycle(cycle));
                    }
                    slots.add_dependency(chain, layer);
                    self.ended.wait(&mut slots);
                }
                None => break,
            }
        }
        slots.add_dependency(chain, layer);
        slots.read.insert(layer.path.clone(), None);
        drop(slots);
        let reading = PendingStateRead { states: self, chain, path: &layer.path, read: None };
        reading.finish(read(&chain.with(layer)).map(Arc::new))
    }

    /// The folder in which a layer's state is read.
    fn folder(&self, layer: &StackLayer) -> Result<PathBuf, StateReadError> {
        let folder =
            self.folder.get_or_init(|| StateFolder::new(&layer.root)).as_ref().map_err(StateReadError::clone)?;
        folder.create_for(layer)
    }

    fn slots(&self) -> MutexGuard<'_, StateCacheSlots> {
        self.slots.lock()
    }
}

impl StateCacheSlots {
    /// Records that the last layer of `chain` waits for `layer`.
    fn add_dependency(&mut self, chain: &LayerChain, layer: &StackLayer) {
        if let Some(held) = chain.waiting_folder() {
            self.needs.insert(held.to_owned(), layer.clone());
        }
    }

    /// Records that it no longer waits.
    fn remove_dependency(&mut self, chain: &LayerChain) {
        if let Some(held) = chain.waiting_folder() {
            self.needs.remove(held);
        }
    }

    /// The cycle from one of `chain` through `layer` back to it, if other threads' dependencies close one.
    fn find_cycle(&self, layer: &StackLayer, chain: &LayerChain) -> Option<Vec<String>> {
        let mut way = chain.with(layer);
        let mut at = layer;
        while let Some(next) = self.needs.get(&at.path) {
            if let Some(cycle) = way.find_cycle(next) {
                return Some(cycle);
            }
            way = way.with(next);
            at = next;
        }
        None
    }
}

/// A state that is being read. When this is dropped, all threads that wait for it are notified.
struct PendingStateRead<'a> {
    states: &'a StateCache,
    chain: &'a LayerChain,
    path: &'a Path,
    read: Option<StateReadResult>,
}

impl PendingStateRead<'_> {
    fn finish(mut self, read: StateReadResult) -> StateReadResult {
        self.read = Some(read.clone());
        read
    }
}

impl Drop for PendingStateRead<'_> {
    fn drop(&mut self) {
        let lost = || {
            Err(StateReadError::Message(
                "the result of a layer is missing; this is a bug in suil".to_owned(),
                Vec::new(),
            ))
        };
        let read = self.read.take().unwrap_or_else(lost);
        let mut slots = self.states.slots();
        slots.remove_dependency(self.chain);
        slots.read.insert(self.path.to_owned(), Some(read));
        drop(slots);
        self.states.ended.notify_all();
    }
}

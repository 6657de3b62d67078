//! The layers of one node.

use super::role_conflicts::RoleConflict;
use super::run_order::ResourceTurns;
use super::yaml_layer::YamlLayer;
use std::sync::Arc;
use suil_base::core::Problems;
use suil_base::data::{YamlKind, YamlMap, YamlValue, merge_layer};

/// The layers of a node. An entry merges them again whenever its data is used: the merged data of thousands of nodes
/// would fill the memory.
#[derive(Clone, Debug, Default)]
pub struct NodeLayers {
    /// The merged value of the lower layers, which the node shares with others.
    pub shared: Option<YamlValue>,
    /// The layers above it.
    pub own: Vec<Arc<YamlLayer>>,
    /// Set if the roles give their `resources` different places among the modules.
    pub resource_turns: Option<Arc<ResourceTurns>>,
    pub role_conflicts: Arc<[RoleConflict]>,
}

/// A node's layers and their merged value, with lookups not resolved.
#[derive(Debug, Default)]
pub struct MergedNode {
    pub layers: NodeLayers,
    pub value: Option<YamlValue>,
}

impl NodeLayers {
    /// The merged value, with lookups not resolved.
    pub fn merge(&self, problems: &mut Problems) -> Option<YamlValue> {
        self.own.iter().fold(self.shared.clone(), |value, layer| merge_or_skip(value, layer, problems))
    }

    /// The merged value under the top-level key `top`. Merges nothing else.
    pub fn slice(&self, top: &str, problems: &mut Problems) -> Option<YamlValue> {
        let mut value = self.shared.as_ref().and_then(|shared| extract_key(shared, top));
        for layer in self.own.iter().filter(|layer| layer.data.get(top).is_some()) {
            match merge_layer(value.clone(), &layer.data.filtered(|key| key == top)) {
                Ok(merged) => value = merged,
                Err(more) => problems.extend(more),
            }
        }
        value?.get(top).cloned()
    }
}

impl From<Option<YamlValue>> for MergedNode {
    /// Merged data whose layers are not needed.
    fn from(value: Option<YamlValue>) -> MergedNode {
        MergedNode { layers: NodeLayers { shared: value.clone(), ..NodeLayers::default() }, value }
    }
}

/// Merges one more layer. A layer that cannot be merged is skipped, so that problems of higher layers are found as
/// well.
pub fn merge_or_skip(lower: Option<YamlValue>, layer: &YamlLayer, problems: &mut Problems) -> Option<YamlValue> {
    // Only a tag can fail to merge. Without tags, the lower value is not needed again and is changed in place.
    let kept = if layer.data.plain().is_some() { None } else { lower.clone() };
    merge_layer(lower, &layer.data).unwrap_or_else(|more| {
        problems.extend(more);
        kept
    })
}

/// A mapping with only this key, so that problems name the whole path.
fn extract_key(value: &YamlValue, key: &str) -> Option<YamlValue> {
    let (name, entry) = value.map()?.get_key_value(key)?;
    let map = YamlMap::from_iter([(name.clone(), entry.clone())]);
    Some(YamlValue { kind: YamlKind::Map(Arc::new(map)), place: value.place })
}

//! What a node remembers of a resource that edits a part of a file, such as a `line`, so that suil can revert it once it has left the data.

use super::{JsonEntry, build_node_key};
use crate::resource::shared::{BuiltResource, FactRequest, Fields, FileContent, Resource, ResourceId, build_resource};
use serde::{Deserialize, Serialize};
use suil_base::core::{PlainValue, Problem};

/// An edit with a secret is not remembered.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RememberedEdit {
    pub id: ResourceId,
    path: String,
    /// The attributes of its last declaration, as JSON.
    attributes: String,
    content: Option<String>,
    /// True if the node has a copy of the file from before the edit. Otherwise suil has not changed the file.
    pub has_copy: bool,
}

impl JsonEntry for RememberedEdit {
    const JSON_KIND: &str = "edit";
}

impl RememberedEdit {
    pub fn new(edit: &dyn Resource, has_copy: bool) -> RememberedEdit {
        let declaration = edit.declaration();
        let content = match &declaration.content {
            Some(FileContent::Bytes(bytes)) => Some(String::from_utf8_lossy(bytes).into_owned()),
            _ => None,
        };

        let (path, attributes) = (declaration.name.clone(), declaration.attributes.to_json_line());
        RememberedEdit { id: edit.id(), path, attributes, content, has_copy }
    }

    pub fn to_resource(&self) -> BuiltResource {
        let attributes = PlainValue::from_json(&self.attributes).map_err(|error| Problem::new(error.to_string()))?;
        let content = self.content.as_ref().map(|text| FileContent::Bytes(text.as_bytes().into()));
        build_resource(self.id.kind(), &self.path, &attributes, content, None)
    }

    /// The arguments of the shell function `keep_before_edit`: the name of the copy, and the file.
    pub(super) fn name_copy(&self) -> [String; 2] {
        // `build_node_key` makes a short file name from any text, not only from the name of a node.
        [build_node_key(self.id.as_str()), self.path.clone()]
    }

    pub fn request_copy(&self) -> FactRequest {
        let [name, _] = self.name_copy();
        FactRequest::typed::<FileBeforeEdit>("before_edit", [name.as_str()])
    }
}

/// The copy that a node has kept.
#[derive(PartialEq, Eq, Fields)]
pub enum FileBeforeEdit {
    /// The copy is lost.
    #[field(state = "missing")]
    Missing,
    /// The edit has created the file.
    #[field(state = "created")]
    Created,
    #[field(state = "present")]
    Present { content: Vec<u8> },
}

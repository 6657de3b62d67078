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
    /// The name of that copy, if it was made for several edits of one operation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    shared_copy: Option<String>,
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
        RememberedEdit { id: edit.id(), path, attributes, content, has_copy, shared_copy: None }
    }

    /// The entry for another declaration of the same edit. It keeps the copy.
    pub fn redeclare(&self, edit: &dyn Resource) -> RememberedEdit {
        RememberedEdit { shared_copy: self.shared_copy.clone(), ..RememberedEdit::new(edit, self.has_copy) }
    }

    /// Gives these edits of one file the same copy. None of them may have a copy yet, so no other entry needs an older copy of
    /// this name.
    pub fn share_copy(edits: &mut [&mut RememberedEdit]) {
        if edits.len() > 1 {
            let name = build_node_key(&Vec::from_iter(edits.iter().map(|edit| edit.id.as_str())).join("\n"));
            edits.iter_mut().for_each(|edit| edit.shared_copy = Some(name.clone()));
        }
    }

    pub fn to_resource(&self) -> BuiltResource {
        let attributes = PlainValue::from_json(&self.attributes).map_err(|error| Problem::new(error.to_string()))?;
        let content = self.content.as_ref().map(|text| FileContent::Bytes(text.as_bytes().into()));
        build_resource(self.id.kind(), &self.path, &attributes, content, None)
    }

    /// The arguments of the shell function `keep_before_edit`: the name of the copy, and the file.
    pub(super) fn name_copy(&self) -> [String; 2] {
        // `build_node_key` makes a short file name from any text, not only from the name of a node.
        [self.shared_copy.clone().unwrap_or_else(|| build_node_key(self.id.as_str())), self.path.clone()]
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

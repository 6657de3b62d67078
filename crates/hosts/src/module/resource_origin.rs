//! Finds where the resources of a module come from: the call that declares each, and the origin of each line of its
//! content.

use super::interpreter::{
    self, DeclaredResource, EvaluationTrace, RenderedTemplate, StarlarkCall, StarlarkReturnType, StarlarkReturnValue,
};
use super::{Module, ModuleConfig};
use crate::resource::{FileContent, Resource, ResourceId};
use std::path::PathBuf;
use std::sync::Arc;
use suil_base::core::{Place, Result};
use zeroize::Zeroizing;

/// The origin of one resource.
#[derive(Clone, Debug)]
pub struct ResourceOrigin {
    pub resource: Arc<dyn Resource>,
    /// The call that declares it, followed by its callers.
    pub steps: Vec<OriginCall>,
    /// `None` for a resource without content, or with one that is streamed.
    pub way: Option<ContentSource>,
    /// Empty if the content is not text.
    pub lines: Vec<ContentLine>,
    /// True if the module wants the content to be hidden.
    pub hidden: bool,
}

/// The resources of a module, with their origins.
#[derive(Default)]
pub struct TracedResources {
    /// In the order of the module's list.
    pub resources: Vec<Arc<dyn Resource>>,
    story: EvaluationTrace,
}

impl TracedResources {
    /// The index of the resource with this id.
    pub fn position(&self, id: &ResourceId) -> Option<usize> {
        self.resources.iter().position(|resource| has_id(&**resource, id))
    }

    /// The number of resources with this id.
    pub fn count(&self, id: &ResourceId) -> usize {
        self.resources.iter().filter(|resource| has_id(&***resource, id)).count()
    }
}

/// Compares without building an id for each.
fn has_id(resource: &dyn Resource, id: &ResourceId) -> bool {
    resource.kind() == id.kind() && resource.name() == id.name()
}

/// A call of module code.
#[derive(Clone, Debug)]
pub struct OriginCall {
    /// The called function.
    pub function: String,
    pub place: Place,
}

/// The source of a resource's content.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ContentSource {
    /// Rendered from this template; the path is for messages.
    Template(PathBuf),
    /// A file of the module; the path is for messages.
    File(PathBuf),
    /// Built by the code.
    Code,
}

/// One line of a content.
#[derive(Clone, PartialEq, Eq)]
pub struct ContentLine {
    /// The text without its line end. It may contain a secret.
    pub text: Zeroizing<String>,
    /// The places in templates that the line comes from, several if it is joined from several lines. Empty if they are
    /// not known; for a file of the module, the line number is the same.
    pub places: Vec<Place>,
}

impl std::fmt::Debug for ContentLine {
    /// Never prints the text: it may contain a secret.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Line({} bytes, {:?})", self.text.len(), self.places)
    }
}

impl Module {
    /// Makes the resources of [`Module::resources`] and records their origins.
    pub fn trace_resources(&self, config: &Arc<ModuleConfig>) -> Result<TracedResources> {
        let returns = StarlarkReturnType::Resources;
        Ok(match self.call(&StarlarkCall { function: "resources", config, more: &[], returns, is_traced: true })? {
            Some(interpreter::StarlarkCallResult {
                answer: StarlarkReturnValue::Resources(resources), story, ..
            }) => TracedResources { resources, story },
            _ => TracedResources::default(),
        })
    }

    /// The origin of the resource at index `at` of `traced`.
    pub fn origin_of(&self, traced: &TracedResources, at: usize) -> Option<ResourceOrigin> {
        let resource = traced.resources.get(at)?;
        let made = traced.story.made.iter().find(|made| Arc::ptr_eq(&made.resource, resource));
        Some(self.build_origin(Arc::clone(resource), made, &traced.story.rendered))
    }

    fn build_origin(
        &self,
        resource: Arc<dyn Resource>,
        made: Option<&DeclaredResource>,
        rendered: &[RenderedTemplate],
    ) -> ResourceOrigin {
        let steps = made.map_or(&[][..], |made| made.calls.as_slice()).iter();
        let step = |call: &interpreter::StarlarkFrame| {
            Some(OriginCall { function: call.function.clone(), place: call.place? })
        };
        let mut origin = ResourceOrigin {
            resource,
            steps: steps.filter_map(step).collect(),
            way: None,
            lines: Vec::new(),
            hidden: made.is_some_and(|made| made.hidden),
        };
        let Some((made, content)) = made.and_then(|made| Some((made, made.content.as_ref()?))) else { return origin };
        let source = made.source.as_ref().map(|path| self.inner.files.display_path(&format!("files/{path}")));
        let text = match content {
            FileContent::Bytes(bytes) => std::str::from_utf8(bytes).ok(),
            FileContent::File { .. } | FileContent::Download(_) => None,
        };
        let text = text.unwrap_or_default();
        if let Some(source) = source {
            origin.lines = split_lines(text).map(|(_, line)| line).collect();
            origin.way = Some(ContentSource::File(source));
            return origin;
        }
        let mut same = rendered.iter().filter(|rendered| rendered.text.as_str() == text && !text.is_empty());
        origin.way = Some(ContentSource::Code);
        let from = match (same.next(), same.next()) {
            (Some(one), None) => Some(one),
            // A template that was rendered twice with the same result counts once. Two templates with the same result
            // cannot be distinguished.
            (Some(one), Some(_)) if rendered.iter().all(|r| r.text != one.text || r.template == one.template) => {
                Some(one)
            }
            _ => None,
        };
        if let Some(from) = from {
            origin.way =
                Some(ContentSource::Template(self.inner.files.display_path(&format!("templates/{}", from.template))));
        }
        origin.lines = split_lines(text)
            .map(|(at, line)| {
                let places = from.map(|from| Module::places(from, at, line.text.len())).unwrap_or_default();
                line.with_places(places)
            })
            .collect();
        origin
    }

    /// The places in templates of the line at byte `at` with `length` bytes.
    fn places(from: &RenderedTemplate, at: usize, length: usize) -> Vec<Place> {
        // The origin of an empty line is that of its line end.
        let end = at + length.max(1);
        // The pieces are in the order of the text.
        let first = from.pieces.partition_point(|piece| piece.range.end <= at);
        let touching = from.pieces.iter().skip(first).take_while(|piece| piece.range.start < end);
        let mut places: Vec<Place> = Vec::new();
        for place in touching.filter_map(|piece| piece.find_place(at)) {
            if !places.iter().any(|known| (known.file, known.line) == (place.file, place.line)) {
                places.push(place);
            }
        }
        places
    }
}

impl ContentLine {
    fn with_places(self, places: Vec<Place>) -> ContentLine {
        ContentLine { places, ..self }
    }
}

/// The lines, each with the offset of its first byte.
fn split_lines(text: &str) -> impl Iterator<Item = (usize, ContentLine)> {
    let mut at = 0;
    text.split_inclusive('\n').map(move |line| {
        let begin = at;
        at += line.len();
        let line = line.strip_suffix('\n').unwrap_or(line);
        (begin, ContentLine { text: line.to_owned().into(), places: Vec::new() })
    })
}

#[cfg(test)]
mod tests;

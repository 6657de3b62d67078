//! Marks the sha256 of contents with secrets, so that only a keyed digest of them is shown and stored.
//!
//! If the template is known, a weak secret can be guessed from the sha256 of the whole file as easily as from its own.

use crate::resource::shared::path::{PATH_FACT, PathDigest};
use crate::resource::shared::{
    FactAnswer, Facts, Fields, FileContent, OperationAction, Resource, ResourceDiff, TextDiff,
};
use std::sync::Arc;
use suil_base::core::{Mask, digest, secret_digest};

/// Marks the contents that the resources of a module write to a node. `mask` has the secrets of the module.
pub fn cover_wanted(resources: &[Arc<dyn Resource>], mask: &Mask) {
    if mask.has_secrets() {
        resources.iter().flat_map(|resource| resource.hashed_contents()).for_each(|content| cover(content, mask));
    }
}

/// Marks the contents of one change. It may combine a secret with lines that are on the node.
pub fn cover_change(diff: &ResourceDiff, action: &OperationAction, mask: &Mask) {
    if mask.has_secrets() {
        list_contents(diff, action).for_each(|content| cover(content, mask));
    }
}

/// Marks all contents of a change that depends on a secret.
pub fn cover_contents(diff: &ResourceDiff, action: &OperationAction) {
    list_contents(diff, action).for_each(|content| secret_digest::cover_sha256(&digest::sha256(content)));
}

/// Marks the desired and the present contents of a resource that depends on a secret.
pub fn cover_resource(resource: &dyn Resource, facts: &Facts) {
    resource.hashed_contents().into_iter().for_each(|content| secret_digest::cover_sha256(&digest::sha256(content)));
    for request in resource.requests().iter().filter(|request| request.kind == PATH_FACT) {
        if let Ok(PathDigest { sha256: Some(sha256), .. }) = facts.read(request) {
            secret_digest::cover_sha256(&sha256);
        }
    }
}

/// True if one of the two texts has a secret of this run, or a line that is made from one.
pub fn has_secret(text: &TextDiff, mask: &Mask) -> bool {
    text.covers.values().any(|cover| cover == crate::resource::shared::node_text::redact::MADE_FROM_SECRET)
        || mask.has_secrets() && (mask.is_in(text.after.as_bytes()) || mask.is_in(text.before.as_bytes()))
}

fn list_contents<'a>(diff: &'a ResourceDiff, action: &'a OperationAction) -> impl Iterator<Item = &'a [u8]> {
    let uploads = action.uploads.iter().filter_map(|upload| match &upload.content {
        FileContent::Bytes(bytes) => Some(&**bytes),
        _ => None,
    });
    uploads.chain(diff.text.iter().flat_map(|text| [text.before.as_bytes(), text.after.as_bytes()]))
}

/// Marks contents on the node that differ from the desired ones: they may contain an earlier secret, which no run knows
/// any more.
pub fn cover_found(facts: &Facts) {
    for (request, answer) in facts.iter().filter(|(request, _)| request.kind == PATH_FACT) {
        let FactAnswer::Known(fields) = answer else { continue };
        let Some(sha256) = PathDigest::from_fields(fields).sha256 else { continue };
        let is_wanted = request.args.get(1).is_some_and(|wanted| wanted.trim_start_matches('=') == sha256);
        if !is_wanted && secret_digest::has_lasting_key() {
            secret_digest::cover_sha256(&sha256);
        }
    }
}

fn cover(content: &[u8], mask: &Mask) {
    if mask.is_in(content) && secret_digest::has_lasting_key() {
        secret_digest::cover_sha256(&digest::sha256(content));
    }
}

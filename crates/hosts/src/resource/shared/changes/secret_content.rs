//! Marks the sha256 of contents with secrets, so that only a keyed digest of them is shown and stored.
//!
//! If the template is known, a weak secret can be guessed from the sha256 of the whole file as easily as from its own.
//!
//! To *cover* a content means to mark its sha256. A [`Mask`] knows the secrets of the data. The key of the digests is *lasting*
//! if a later run has it too; the functions that test for that mark nothing otherwise.

use crate::resource::shared::path::{PATH_FACT, PathDigest};
use crate::resource::shared::{Facts, FileContent, OperationAction, Resource, ResourceDiff, TextDiff};
use std::sync::Arc;
use suil_base::core::{Mask, digest, secret_digest};

/// Marks the contents that the resources of a module write to a node, if they contain one of the module's secrets in `mask`.
pub fn cover_wanted(resources: &[Arc<dyn Resource>], mask: &Mask) {
    cover_each_with_secret(resources.iter().flat_map(|resource| resource.hashed_contents()), mask);
}

/// Marks the contents of one change that contain a secret. A change may combine a secret with lines that are on the node.
pub fn cover_change(diff: &ResourceDiff, action: &OperationAction, mask: &Mask) {
    cover_each_with_secret(list_contents(diff, action), mask);
}

/// Marks all contents of a change that is computed from a secret, even those in which no secret can be found.
pub fn cover_contents(diff: &ResourceDiff, action: &OperationAction) {
    list_contents(diff, action).for_each(cover_content);
}

/// Marks the desired and the present contents of a resource that depends on a secret.
pub fn cover_resource(resource: &dyn Resource, facts: &Facts) {
    resource.hashed_contents().into_iter().for_each(cover_content);

    let path_requests = resource.requests().into_iter().filter(|request| request.kind == PATH_FACT);
    for sha256 in path_requests.filter_map(|request| PathDigest::find(facts, &request)) {
        secret_digest::cover_sha256(&sha256);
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
    for (request, _) in facts.iter().filter(|(request, _)| request.kind == PATH_FACT) {
        let Some(sha256) = PathDigest::find(facts, request) else { continue };
        // The second argument of the request is the wanted sha256, with or without `=` before it.
        let is_wanted = request.args.get(1).is_some_and(|wanted| wanted.trim_start_matches('=') == sha256);
        if !is_wanted && secret_digest::has_lasting_key() {
            secret_digest::cover_sha256(&sha256);
        }
    }
}

fn cover_each_with_secret<'a>(contents: impl Iterator<Item = &'a [u8]>, mask: &Mask) {
    if mask.has_secrets() {
        contents.filter(|content| mask.is_in(content) && secret_digest::has_lasting_key()).for_each(cover_content);
    }
}

fn cover_content(content: &[u8]) {
    secret_digest::cover_sha256(&digest::sha256(content));
}

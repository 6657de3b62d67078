//! Marks the sha256 of contents with secrets, so that only a keyed digest of them is shown and stored.
//!
//! If the template is known, a weak secret can be guessed from the sha256 of the whole file as easily as from its own.

use super::{FactAnswer, Facts, FileContent, OperationAction, Resource, ResourceDiff};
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
    if !mask.has_secrets() {
        return;
    }
    for upload in &action.uploads {
        if let FileContent::Bytes(bytes) = &upload.content {
            cover(bytes, mask);
        }
    }
    for text in diff.text.iter().flat_map(|text| [&text.before, &text.after]) {
        cover(text.as_bytes(), mask);
    }
}

/// Marks contents on the node that differ from the desired ones: they may contain an earlier secret, which no run knows
/// any more.
pub fn cover_found(facts: &Facts) {
    for (request, answer) in facts.iter().filter(|(request, _)| request.kind == super::files::path::PATH_FACT) {
        let FactAnswer::Known(fields) = answer else { continue };
        let Some(sha256) = fields.bytes("sha256") else { continue };
        let is_wanted = request.args.get(1).is_some_and(|wanted| wanted.trim_start_matches('=').as_bytes() == sha256);
        if !is_wanted && secret_digest::has_lasting_key() {
            secret_digest::cover_sha256(&String::from_utf8_lossy(sha256));
        }
    }
}

fn cover(content: &[u8], mask: &Mask) {
    if mask.is_in(content) && secret_digest::has_lasting_key() {
        secret_digest::cover_sha256(&digest::sha256(content));
    }
}

//! Finds the references to blocks that read states, such as `data.terraform_remote_state.net.outputs.id`.

use super::hcl_source::HclSource;
use super::lexer::{HclTokenKind, read_tokens};
use super::state_references::RemoteStateRef;
use std::collections::BTreeSet;

const REMOTE_STATE: &str = "terraform_remote_state.";
const TFE_OUTPUTS: &str = "tfe_outputs.";

impl RemoteStateRef {
    /// The type and name by which code refers to the block: `terraform_remote_state.net`.
    pub fn address(&self) -> String {
        format!("{}{}", if self.provider.is_some() { TFE_OUTPUTS } else { REMOTE_STATE }, self.name)
    }
}

/// The addresses of the blocks that a file in HCL refers to. Comments and literal text do not count.
pub(super) fn find_state_uses(source: &HclSource) -> BTreeSet<String> {
    // Most files have no such reference, and need no second pass.
    let mut found = find_json_state_uses(source);
    if !found.is_empty() {
        let tokens = read_tokens(&source.text);
        let addresses = tokens.windows(3).filter_map(|tokens| match tokens {
            [kind, dot, name] if dot.kind == HclTokenKind::Dot => Some(source.slice(kind.span.to(name.span))),
            _ => None,
        });
        found = addresses.filter(|address| found.contains(*address)).map(str::to_owned).collect();
    }
    found
}

/// The addresses anywhere in the text of a file. In JSON, each string is a template.
pub(super) fn find_json_state_uses(source: &HclSource) -> BTreeSet<String> {
    let addresses = [REMOTE_STATE, TFE_OUTPUTS].into_iter().flat_map(|kind| {
        let names = source.text.split(kind).skip(1);
        let names = names.filter_map(|rest| rest.split(|c: char| !c.is_alphanumeric() && c != '_' && c != '-').next());
        names.map(move |name| format!("{kind}{name}"))
    });
    addresses.collect()
}

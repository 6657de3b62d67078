//! The `terraform_remote_state` blocks of a stack: which stacks each one reads, and which outputs.

use crate::graph::{EdgeKind, Graph, Stack, VertexKind};
use crate::hcl::RemoteStateCode;
use crate::stacks::init::InitRequirements;
use crate::stacks::{StackEnvironment, TerraformSession, TerraformStack};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use suil_base::core::file::normalize_path;

/// A block that reads a remote state: the folder of its code, and its name.
type RemoteStateBlock = (PathBuf, String);

/// A block, with what the graph and the code say about it.
pub struct StateReader<'a> {
    pub folder: PathBuf,
    pub code: &'a RemoteStateCode,
    /// The stacks whose states its instances read.
    pub sources: Vec<&'a Stack>,
    /// The outputs that the code uses; `*` stands for any.
    pub reads: BTreeSet<&'a str>,
    /// True if all its instances read the state of its only source.
    pub is_exact: bool,
}

/// Lists the blocks in the code of a stack and of its local modules.
pub fn list_state_readers<'a>(session: &TerraformSession<'a>, needs: &'a InitRequirements) -> Vec<StateReader<'a>> {
    let TerraformSession { environment, graph, stack, .. } = *session;
    if needs.states.is_empty() {
        return Vec::new();
    }
    let edges = graph.edges.iter().filter(|edge| edge.from.key == stack.key()).map(|edge| &edge.to.key);
    let blocks = graph.state_blocks.iter().filter(|block| block.from == stack.key()).map(|block| &block.to);
    let keys: BTreeSet<&String> = edges.chain(blocks).collect();
    let sources = graph.stacks.iter().filter(|other| keys.contains(&other.key) && other.key != stack.key());
    let sources: Vec<_> =
        sources.map(|other| (other, find_remote_states(environment, graph, stack, needs, other))).collect();
    let readers = needs.states.iter().map(|(path, code)| {
        let block = to_block(path, &code.name);
        let sources: Vec<&Stack> =
            sources.iter().filter(|(_, all)| all.contains(&block)).map(|(source, _)| *source).collect();
        let reads = needs.reads.iter().filter(|(folder, name, _)| (folder, name) == (&block.0, &block.1));
        // Each call of a module may give it another state.
        let may_vary = ["each.", "count.index"].iter().any(|word| code.text.contains(word))
            || block.0 != stack.folder && ["var.", "local."].iter().any(|word| code.text.contains(word));
        let is_known = graph.state_blocks.iter().any(|known| known.from == stack.key() && known.name == code.name);
        let is_only = needs.states.len() == 1;
        let reads = reads.map(|(_, _, output)| output.as_str()).collect();
        StateReader {
            is_exact: sources.len() == 1 && !may_vary && (is_known || is_only),
            folder: block.0,
            code,
            sources,
            reads,
        }
    });
    readers.collect()
}

/// The block with this name in a file.
fn to_block(file: &Path, name: &str) -> RemoteStateBlock {
    (file.parent().unwrap_or(file).to_owned(), name.to_owned())
}

/// The blocks of `terraform_stack` that read the state of `of`: those in the graph, or else those in its own code whose
/// settings contain the state's name.
fn find_remote_states(
    environment: &StackEnvironment,
    graph: &Graph,
    terraform_stack: &TerraformStack,
    needs: &InitRequirements,
    of: &Stack,
) -> BTreeSet<RemoteStateBlock> {
    let from = terraform_stack.key();
    let known = graph.state_blocks.iter().filter(|block| block.from == from && block.to == of.key);
    let known: BTreeSet<RemoteStateBlock> = known
        .map(|block| {
            let root = terraform_stack.root(environment);
            let folder = block
                .module
                .as_ref()
                .map_or_else(|| terraform_stack.folder.clone(), |path| normalize_path(&root.join(path)));
            (folder, block.name.clone())
        })
        .collect();
    let mut edges = graph.edges.iter().filter(|edge| {
        edge.kind.orders() && edge.from.kind == VertexKind::Stack && edge.from.key == from && edge.to.key == of.key
    });
    let edge = edges.next().filter(|_| known.is_empty());
    let Some(edge) = edge else { return known };
    let own = || needs.states.iter().filter(|(path, _)| path.parent() == Some(&terraform_stack.folder));
    let words = list_state_names(of);
    let named = own().filter(|(_, state)| words.iter().any(|word| has_quoted_suffix(&state.text, word)));
    let found: BTreeSet<RemoteStateBlock> = named.map(|(path, state)| to_block(path, &state.name)).collect();
    match found.is_empty() && edge.kind == EdgeKind::ReadsState {
        true => own().map(|(path, state)| to_block(path, &state.name)).collect(),
        false => found,
    }
}

/// The last parts of the names of a stack's state.
fn list_state_names(stack: &Stack) -> Vec<&str> {
    let settings = stack.backend.iter().flat_map(|backend| &backend.settings);
    let names = settings.filter(|(name, _)| ["key", "path", "prefix", "address"].contains(&name.as_str()));
    names.map(|(_, value)| value.trim_start_matches(['.', '/'])).filter(|value| !value.is_empty()).collect()
}

/// True if a quoted text is `word`, or ends with a slash and `word`.
fn has_quoted_suffix(text: &str, word: &str) -> bool {
    text.match_indices(word).any(|(at, _)| {
        let before = text.get(..at).and_then(|text| text.chars().next_back());
        let after = text.get(at + word.len()..).and_then(|text| text.chars().next());
        matches!(before, Some('"' | '/')) && after == Some('"')
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_state_is_known_by_the_end_of_its_name() {
        assert!(has_quoted_suffix(r#"path = "../../state/a.tfstate""#, "state/a.tfstate"));
        assert!(has_quoted_suffix(r#"key = "prod/vpc""#, "prod/vpc"));
        assert!(
            !has_quoted_suffix(r#"key = "preprod/vpc""#, "prod/vpc")
                && !has_quoted_suffix(r#"key = "prod/vpc2""#, "prod/vpc")
        );
    }
}

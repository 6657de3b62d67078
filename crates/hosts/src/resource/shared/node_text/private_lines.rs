//! Hides lines of the node's current files: they may contain a secret from an earlier run or another person.

use super::named_secrets::{cover_named_secrets, may_have_named_secret};
use super::redact::HIDDEN;
use crate::resource::shared::node_memory::{NodeMemory, name_path_subject};
use crate::resource::shared::path::{PATH_FACT, PathState, PathType, list_folders_above};
use crate::resource::shared::{FactRequest, Facts, Fields, Resource, ResourceChange};
use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::secret_shapes::{cover_possible_tokens, find_private_keys};
use suil_base::core::{CollectMap, digest};

/// Adds placeholders for the private lines in the texts that `changes` of `resource` replace.
///
/// `owners` are all resources that manage the file, and `found` are the facts before the run. A line may be shown if an owner
/// writes it. It may also be shown if all users of the node can read the file and suil has put no secret into it, but then all
/// that looks like a secret is replaced.
pub fn cover_private_lines(
    changes: &mut [ResourceChange],
    resource: &dyn Resource,
    found: &Facts,
    owners: &[Arc<dyn Resource>],
) {
    let has_old_text = |change: &ResourceChange| change.diff.text.as_ref().is_some_and(|text| !text.before.is_empty());
    if !changes.iter().any(has_old_text) {
        return;
    }

    let memory = NodeMemory::read(found);
    let is_open = is_readable_by_all(resource, found);
    let wanted: LazyCell<BTreeSet<String>, _> =
        LazyCell::new(|| owners.iter().flat_map(|owner| list_wanted_lines(&**owner, found)).collect());

    for change in changes {
        let Some(text) = &mut change.diff.text else { continue };
        let paths = change.replaces.iter().map(|file| file.path.as_str()).chain(resource.claim().map(|(path, _)| path));
        let is_public = is_open && !paths.clone().any(|path| memory.has_secret_in(path));
        let sha256 = digest::sha256(text.before.as_bytes());
        // The node notes the digest of each content that suil has written.
        let mut notes = paths.filter_map(|path| memory.find_note(&name_path_subject(path)));
        let is_own_text = notes.any(|note| note.has_content(&sha256, found) == Some(true));

        let mut covers = if is_public {
            cover_possible_secrets(&text.before, is_own_text)
        } else {
            let lines = text.before.lines().filter(|line| !line.trim().is_empty());
            lines.map(|line| (line.to_owned(), HIDDEN.to_owned())).collect_map()
        };
        // The lines of the new text come from the data, unless others edit the file too.
        let after: BTreeSet<&str> = if text.shared { BTreeSet::new() } else { text.after.lines().collect() };
        covers.retain(|line, _| !after.contains(line.as_str()) && !wanted.contains(line));
        text.covers.extend(covers);
    }
}

/// The lines of a public file that may have a secret all the same, each with its replacement. In a text that suil has written,
/// a word that only looks like a token is a checksum or a public key.
pub fn cover_possible_secrets(text: &str, is_own_text: bool) -> BTreeMap<String, String> {
    let keys = find_private_keys(text);

    // A large file has few such lines, so most of it is ruled out in whole pieces.
    let is_suspect = |piece: &&str| {
        !keys.is_empty()
            || may_have_named_secret(piece)
            || !is_own_text && cover_possible_tokens(piece, HIDDEN) != *piece
    };
    let lines = split_into_pieces(text).filter(is_suspect).flat_map(str::lines);

    let mut covers = BTreeMap::new();
    for line in lines.filter(|line| !line.trim().is_empty()) {
        let mut shown = cover_named_secrets(line, &|_| HIDDEN.to_owned()).into_owned();
        // A longer row of a key may also stand within other text, for example between quotes.
        let is_in_key =
            |key: &&str| key.contains(line.trim()) || key.lines().any(|row| line.contains(row) && row.len() > 16);
        if keys.iter().any(is_in_key) {
            HIDDEN.clone_into(&mut shown);
        } else if !is_own_text {
            shown = cover_possible_tokens(&shown, HIDDEN);
        }

        if shown != line {
            covers.insert(line.to_owned(), shown);
        }
    }
    covers
}

/// Splits a text after whole lines.
fn split_into_pieces(mut text: &str) -> impl Iterator<Item = &str> {
    const SHORTEST_PIECE: usize = 2048;

    std::iter::from_fn(move || {
        let line_end = text.as_bytes().get(SHORTEST_PIECE..).and_then(|rest| memchr::memchr(b'\n', rest));
        let (piece, rest) = text.split_at_checked(line_end.map_or(text.len(), |end| SHORTEST_PIECE + end + 1))?;
        text = rest;
        (!piece.is_empty()).then_some(piece)
    })
}

/// The part of any fact that has the text of a file.
#[derive(Fields)]
struct FileLines {
    content: Vec<String>,
}

/// The lines that a resource writes to a node, found by applying it to an empty file.
pub fn list_wanted_lines(resource: &dyn Resource, facts: &Facts) -> BTreeSet<String> {
    let mut empty = Facts { family: facts.family.clone(), ssh_user: facts.ssh_user.clone(), ..Facts::default() };
    resource.simulate(&mut empty);

    let files = empty.iter().filter_map(|(request, _)| empty.read::<FileLines>(request).ok());
    files.flat_map(|file| file.content).collect()
}

/// True if all users of the node can read the files of a resource. Folders without facts count as readable.
pub fn is_readable_by_all(resource: &dyn Resource, facts: &Facts) -> bool {
    let requests = resource.requests();
    let asked = requests.iter().filter(|request| request.kind == PATH_FACT);
    asked.clone().all(|request| is_open_to_all(request, facts))
        && asked.filter_map(|request| request.args.first()).all(|path| has_open_folders(path, facts))
}

/// True if the file exists, and all users of the node can read it.
pub fn is_open_file(path: &str, facts: &Facts) -> bool {
    let Some((request, _)) = facts.find(PATH_FACT, path) else { return false };
    let Ok(state) = facts.read::<PathState>(request) else { return false };

    let (followed_type, _) = state.follow_links();
    *followed_type == PathType::File && is_open_to_all(request, facts) && has_open_folders(path, facts)
}

fn has_open_folders(path: &str, facts: &Facts) -> bool {
    let mut folders = list_folders_above(path).filter_map(|folder| facts.find(PATH_FACT, folder));
    folders.all(|(request, _)| is_open_to_all(request, facts))
}

/// True if the path does not exist, or all users can enter the folder or read the file.
fn is_open_to_all(request: &FactRequest, facts: &Facts) -> bool {
    let Ok(state) = facts.read::<PathState>(request) else { return false };
    let (kind, access) = state.follow_links();
    let bit_for_others = match kind {
        PathType::Missing => return true,
        PathType::Directory => 0o001,
        _ => 0o004,
    };
    access.mode.is_some_and(|mode| mode & bit_for_others != 0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resource::compare::plan_changes;
    use crate::resource::shared::{FactAnswer, FactFields, PlannedEffects, build_resource};
    use suil_base::core::PlainValue;

    /// The diff of a file with two lines of the node; another resource contains the first one.
    fn show(file: &str, folder: &str, above: &str) -> String {
        let line = |line: &str| {
            let attributes = PlainValue::from_iter([("line", PlainValue::from(line))]);
            build_resource("line", "/srv/a/b/f", &attributes, None, None).expect("built")
        };
        let resources = [line("kept"), line("new")];
        let mut facts = Facts::default();
        let mut add = |path: &str, pairs: &[(&str, &str)]| {
            let asked = resources.iter().flat_map(|resource| resource.requests());
            let request = asked.into_iter().find(|request| request.args.first().is_some_and(|asked| asked == path));
            let request = request.unwrap_or_else(|| FactRequest::new(PATH_FACT, [path, "-"]));
            facts.insert(request, FactAnswer::Known(FactFields::from_pairs(pairs.iter().copied())));
        };
        add(
            "/srv/a/b/f",
            &[("type", "file"), ("mode", file), ("sha256", "x"), ("content", "kept\nfound\npassword=x\n")],
        );
        add("/srv/a/b", &[("type", "directory"), ("mode", folder)]);
        add("/srv/a", &[("type", "directory"), ("mode", above)]);
        let planned = plan_changes(&resources, &facts, &mut PlannedEffects::default(), false).expect("a plan");
        let [planned] = planned.as_slice() else { panic!("{planned:?}") };
        let text = planned.change.diff.text.as_ref().expect("a text");
        text.redacted(&suil_base::core::Mask::new()).1
    }

    #[test]
    fn a_possible_secret_is_found_at_any_place_of_a_long_text() {
        let lines = [
            "DB_PASSWORD=Canary71",
            "bindpw Canary71",
            "cli_auth: Canary71",
            "apiKey = Canary71",
            "rocommunity Canary71",
            "url = https://kim:Canary71@example.com/",
            "mysqldump -uroot -pCanary71 shop",
            "license 9f86d081884c7d659a2feaa0c55ad015",
        ];
        for (line, above) in lines.into_iter().flat_map(|line| [0, 511, 512, 513, 1500].map(|above| (line, above))) {
            let text = format!("{}{line}\n{}", "a b\n".repeat(above), "a b\n".repeat(1500 - above));
            assert_eq!(Vec::from_iter(cover_possible_secrets(&text, false).into_keys()), [line], "{above}");
        }
    }

    #[test]
    fn a_line_of_the_node_is_shown_if_everybody_there_may_read_it() {
        let private = format!("kept\n{HIDDEN}\n{HIDDEN}\nnew\n");
        let public = format!("kept\nfound\npassword={HIDDEN}\nnew\n");
        for (file, folder, above, want) in [
            ("0644", "0755", "0755", &public),
            ("0604", "0711", "0751", &public),
            ("0640", "0755", "0755", &private),
            ("0644", "0750", "0755", &private),
            ("0644", "0755", "0700", &private),
        ] {
            assert_eq!(show(file, folder, above), *want, "{file} {folder} {above}");
        }
    }
}

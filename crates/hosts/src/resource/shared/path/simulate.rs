//! Changes the facts about a path to the expected result of a run.

use super::{PATH_FACT, PathState};
use crate::resource::shared::{FactAnswer, FactFields, FactRequest, Facts};

/// Applies `change` to the answer to `request`, and to all other answers about its path. An unknown path begins as a missing one.
pub fn simulate_state(facts: &mut Facts, request: &FactRequest, change: impl Fn(&mut PathState)) {
    let Some(path) = request.args.first() else { return };

    // Make sure that `request` has an answer, and that each answer about the path is known. Blank fields mean "missing".
    facts.answers.entry(request.clone()).or_insert(FactAnswer::Unknown(String::new()));
    facts.update(PATH_FACT, path, |_, answer| {
        if let FactAnswer::Unknown(_) = answer {
            *answer = FactAnswer::Known(FactFields::default());
        }
    });

    simulate_known_state(facts, path, change);
}

/// Applies `change` only to the answers about `path` that are known.
pub fn simulate_known_state(facts: &mut Facts, path: &str, change: impl Fn(&mut PathState)) {
    facts.update(PATH_FACT, path, |_, answer| {
        if let FactAnswer::Known(fields) = answer {
            PathState::change_fields(fields, &change);
        }
    });
}

/// Drops the simulated content of a file if only one request is about it. Otherwise all files of a large folder would be in
/// memory twice.
pub fn forget_content(facts: &mut Facts, path: &str) {
    // This only reads. The second argument of a request is the wanted digest, if it is about a whole content.
    let mut details = Vec::new();
    facts.update(PATH_FACT, path, |arguments, _| details.push(arguments.get(1).cloned()));
    let [wanted_sha256] = details.as_slice() else { return };

    simulate_known_state(facts, path, |state| {
        if state.sha256 == *wanted_sha256 {
            state.content = None;
        }
    });
}

/// Makes all paths in `folder` missing.
pub fn simulate_emptied_folder(facts: &mut Facts, folder: &str) {
    // The paths in a folder are neighbours in the order of the requests, and `0` is the character after `/`.
    let [first, end] =
        ['/', '0'].map(|c| FactRequest::new(PATH_FACT, [&*format!("{}{c}", folder.trim_end_matches('/'))]));
    for (request, answer) in facts.answers.range_mut(first..end) {
        if let FactAnswer::Known(fields) = answer
            && request.args.first().is_some_and(|path| path != folder)
        {
            PathState::change_fields(fields, PathState::simulate_removal);
        }
    }
}

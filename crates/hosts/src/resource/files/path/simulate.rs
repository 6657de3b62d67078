//! Changes the facts about a path to the expected result of a run.

use super::PATH_FACT;
use crate::resource::{FactAnswer, FactFields, FactRequest, Facts, FileContent};

/// Applies `change` to all answers about `path`, whichever details were requested.
pub fn simulate_path(facts: &mut Facts, path: &str, asked: &FactRequest, change: impl Fn(&mut FactFields)) {
    if facts.get(asked).is_none() {
        facts.insert(asked.clone(), FactAnswer::Known(FactFields::from_pairs([("type", "missing")])));
    }
    facts.update(PATH_FACT, path, |_, answer| {
        let mut fields = match answer {
            FactAnswer::Known(fields) => std::mem::take(fields),
            FactAnswer::Unknown(_) => FactFields::from_pairs([("type", "missing")]),
        };
        change(&mut fields);
        *answer = FactAnswer::Known(fields);
    });
}

/// Frees the content of a file that only one resource asks about. A large folder would be in memory once more.
pub fn forget_content(facts: &mut Facts, path: &str) {
    let mut count = 0;
    facts.update(PATH_FACT, path, |_, _| count += 1);
    facts.update(PATH_FACT, path, |args, answer| {
        if let (1, FactAnswer::Known(fields)) = (count, answer)
            && fields.bytes("sha256") == args.get(1).map(String::as_bytes)
        {
            fields.0.remove("content");
        }
    });
}

/// Makes all paths in `folder` missing.
pub fn simulate_emptied_folder(facts: &mut Facts, folder: &str) {
    // The paths in a folder are neighbours in the order of the requests, and `0` is the character after `/`.
    let [first, end] =
        ['/', '0'].map(|c| FactRequest::new(PATH_FACT, [&*format!("{}{c}", folder.trim_end_matches('/'))]));
    for (request, answer) in facts.answers.range_mut(first..end) {
        if let (true, FactAnswer::Known(fields)) = (request.args.first().is_some_and(|path| path != folder), answer) {
            *fields = build_missing_fields(fields);
        }
    }
}

/// The fields of a path that was removed.
pub fn build_missing_fields(before: &FactFields) -> FactFields {
    let mut fields = FactFields::from_pairs([("type", "missing")]);
    for name in ["me_uid", "me_gid"] {
        if let Some(value) = before.bytes(name) {
            fields.set(name, value);
        }
    }
    fields
}

/// True if the path does not exist, with symlinks followed.
pub fn is_missing(fields: &FactFields) -> bool {
    let missing = Some(b"missing".as_slice());
    fields.bytes("type") == missing || fields.bytes("to_type") == missing
}

/// Sets the type after following all symlinks; returns the prefix of the fields that describe the target.
pub fn simulate_type(fields: &mut FactFields, kind: &str) -> &'static str {
    let prefix = if fields.bytes("type") == Some(b"link") { "to_" } else { "" };
    fields.set(&format!("{prefix}type"), kind);
    prefix
}

/// Sets size, digest and, if it can be shown, the content.
pub fn simulate_content(fields: &mut FactFields, prefix: &str, content: &FileContent) {
    fields.set(&format!("{prefix}size"), content.size().to_string());
    fields.set("sha256", content.sha256());
    fields.0.remove("other_links");
    match content {
        FileContent::Bytes(bytes) => fields.set("content", &bytes[..]),
        FileContent::File { .. } | FileContent::Download(_) => {
            fields.0.remove("content");
        }
    }
}

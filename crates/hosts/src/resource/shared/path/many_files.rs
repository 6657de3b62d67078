//! Speeds up reading many files by asking about hundreds of them in one request, a bundle. A bundle settles the two usual
//! cases: a regular file with the wanted digest, and a path in a missing folder. Every other file is requested by itself
//! afterwards.

use super::path_answer::Inode;
use super::{PATH_FACT, PathState, PathType, is_below, parent_folder, request_parent};
use crate::resource::shared::{FactRequest, Facts, Fields};
use std::collections::HashMap;
use suil_base::core::{OrderBy, digest};

/// Fewer files are not worth a possible second round trip.
const FEWEST_FILES: usize = 100;
/// The output of stat for this many files fits into a pipe, and their names into the kernel's limit for arguments.
const FILES_OF_A_BUNDLE: usize = 500;

/// The requests of a node, with those for many files bundled.
pub struct BundledRequests<'a> {
    /// The requests to send.
    pub requests: Vec<FactRequest>,
    bundles: Vec<FileBundle<'a>>,
}

struct FileBundle<'a> {
    /// A folder that contains all of its files.
    folder: &'a str,
    files: Vec<WantedFile<'a>>,
}

/// It has no fields if none of the files exists.
#[derive(Default, Fields)]
struct BundleFact {
    /// The line of `stat` for each regular file.
    stats: Option<String>,
    /// The lines of `sha256sum`, or `same` if all files have the wanted digests.
    sums: Option<String>,
}

#[derive(Clone, Copy)]
struct WantedFile<'a> {
    request: &'a FactRequest,
    path: &'a str,
    sha256: &'a str,
}

impl<'a> BundledRequests<'a> {
    pub fn new(all: &'a [FactRequest]) -> BundledRequests<'a> {
        let mut files: Vec<WantedFile<'_>> = all.iter().filter_map(WantedFile::read).collect();
        if files.len() < FEWEST_FILES {
            return BundledRequests { requests: all.to_vec(), bundles: Vec::new() };
        }
        files.order_by_key(|file| file.path);
        let bundles: Vec<FileBundle<'_>> = files.chunks(FILES_OF_A_BUNDLE).map(FileBundle::new).collect();
        let others = all.iter().filter(|request| WantedFile::read(request).is_none()).cloned();
        BundledRequests { requests: bundles.iter().map(FileBundle::to_request).chain(others).collect(), bundles }
    }

    /// Replaces the answers to the bundles by those about their files. Returns the requests that have no answer yet.
    pub fn unbundle(&self, facts: &mut Facts) -> Vec<FactRequest> {
        let mut unanswered = Vec::new();
        // The requests for the bundles come first, in the same order.
        for (bundle, request) in self.bundles.iter().zip(&self.requests) {
            let fact: BundleFact = facts.read(request).unwrap_or_default();
            facts.answers.remove(request);

            let all_digests_match = fact.sums.as_deref() == Some("same");
            // The lines are `STAT:./NAME` and `SHA256  ./NAME`.
            let stats = index_by_name(fact.stats.as_deref().unwrap_or_default(), ":./");
            let sums = index_by_name(fact.sums.as_deref().unwrap_or_default(), "  ./");
            for file in &bundle.files {
                let name = bundle.name(file);
                let stat = stats.get(name).filter(|_| all_digests_match || sums.get(name) == Some(&file.sha256));
                match file.find_state(stat.copied(), facts) {
                    Some(state) => facts.put(file.request, &state),
                    None => unanswered.push(file.request.clone()),
                }
            }
        }
        unanswered
    }
}

/// The beginning of each line, by the name after `separator`.
fn index_by_name<'t>(lines: &'t str, separator: &str) -> HashMap<&'t str, &'t str> {
    lines.lines().filter_map(|line| line.split_once(separator)).map(|(value, name)| (name, value)).collect()
}

impl<'a> FileBundle<'a> {
    fn new(files: &[WantedFile<'a>]) -> FileBundle<'a> {
        let mut folder = files.first().map_or("/", |file| parent_folder(file.path));
        while folder != "/" && !files.iter().all(|file| is_below(parent_folder(file.path), folder)) {
            folder = parent_folder(folder);
        }
        FileBundle { folder, files: files.to_vec() }
    }

    fn name(&self, file: &WantedFile<'a>) -> &'a str {
        file.path.strip_prefix(self.folder).unwrap_or(file.path).trim_start_matches('/')
    }

    fn to_request(&self) -> FactRequest {
        let names: Vec<String> = self.files.iter().map(|file| format!("./{}", self.name(file))).collect();
        let sums: String =
            self.files.iter().zip(&names).map(|(file, name)| format!("{}  {name}\n", file.sha256)).collect();
        // The last argument is the digest of what `sha256sum` should print. If it matches, the node answers only `same`.
        FactRequest::typed::<BundleFact>(
            "many_files",
            [self.folder, &names.join("\n"), &digest::sha256(sums.as_bytes())],
        )
    }
}

impl<'a> WantedFile<'a> {
    /// `None` unless the request asks whether a path has a certain digest. That is its second argument, with or without `=`.
    fn read(request: &'a FactRequest) -> Option<WantedFile<'a>> {
        let (PATH_FACT, [path, want]) = (request.kind, request.args.as_slice()) else { return None };
        let sha256 = want.trim_start_matches('=');
        // sha256sum escapes these characters.
        let is_plain = !path.contains(|c: char| c == '\\' || c.is_control());
        (sha256.len() == 64 && is_plain).then_some(WantedFile { request, path, sha256 })
    }

    /// Returns `None` if the file must be requested by itself. `stat` is its line, if it has the wanted digest.
    fn find_state(&self, stat: Option<&str>, facts: &Facts) -> Option<PathState> {
        let folder: PathState = facts.read(&request_parent(self.path)).ok()?;
        // `real` is set if a symlink leads to the folder, and a bundle does not settle that case.
        match (folder.kind, folder.real) {
            (PathType::Missing, None) => Some(PathState { me: folder.me, ..PathState::default() }),
            (PathType::Directory, None) => {
                let file = PathState::from_inodes(Inode::parse(stat?)?, None);
                (file.kind == PathType::File).then(|| PathState {
                    sha256: Some(self.sha256.to_owned()),
                    me: folder.me,
                    ..file
                })
            }
            _ => None,
        }
    }
}

//! The runs in the journal of a node. `collector/undo/facts/journal.sh` lists them.

use crate::resource::trigger_list::{escape_word, unescape_word};
use crate::resource::{FactRequest, Facts};
use suil_base::core::shell;

/// The version of the journal's format. It changes only if readers must change.
pub const JOURNAL_VERSION: &str = "1";

/// One run in the journal of a node.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct JournalRun {
    /// The name of its folder on the node.
    pub number: String,
    /// False if the node could not record what the run has left, for example after a power cut.
    pub is_sealed: bool,
    pub version: String,
    /// The id of its record in the workspace that has made it.
    pub id: String,
    /// In seconds since 1970.
    pub started: i64,
    /// The user, the machine and the command.
    pub purpose: String,
}

impl JournalRun {
    /// The first line of its log. `session` distinguishes the runs that two clones begin in the same second.
    pub fn format_head(&self, node: &str, session: &str) -> String {
        [JOURNAL_VERSION, node, &self.id, &self.started.to_string(), session, &self.purpose].map(escape_word).join("\t")
    }

    /// The script that prints the runs of the machine that the data calls `node`.
    pub fn build_listing_script(node: &str) -> String {
        format!("journal_list_runs {}\n", shell::quote(&escape_word(node)))
    }

    /// Reads the output of that script. The newest run comes first.
    pub fn parse_listing(text: &str) -> Vec<JournalRun> {
        let parse = |line: &str| match line.split('\t').map(unescape_word).collect::<Vec<_>>().as_slice() {
            [number, seal, version, _, id, started, _, purpose, ..] if number.bytes().all(|b| b.is_ascii_digit()) => {
                Some(JournalRun {
                    number: number.clone(),
                    is_sealed: seal == "sealed",
                    version: version.clone(),
                    id: id.clone(),
                    started: started.parse().ok()?,
                    purpose: purpose.clone(),
                })
            }
            _ => None,
        };
        text.lines().rev().filter_map(parse).collect()
    }

    /// The request for the same list, with the other facts of a node.
    pub fn request_listing(node: &str) -> FactRequest {
        FactRequest::new("journal", [escape_word(node).as_str()])
    }

    pub fn read_listing(node: &str, facts: &Facts) -> Vec<JournalRun> {
        let fields = facts.known_fields(&JournalRun::request_listing(node)).ok();
        JournalRun::parse_listing(&fields.and_then(|fields| fields.text("runs")).unwrap_or_default())
    }
}

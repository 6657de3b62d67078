//! The runs in the journal of a node, and the markers of the runs that it lacks. `collector/undo/facts/journal.sh` lists them.

use crate::resource::node_memory::{AppliedRun, NodeMemory, build_node_key, escape_word, unescape_word};
use crate::resource::{FactRequest, Facts, Fields};
use std::cmp::Reverse;
use suil_base::core::OrderBy;

/// The version of the journal's format. It changes only if readers must change.
pub const JOURNAL_VERSION: &str = "1";

/// The key in a marker whose node is not known.
const ANY_NODE: &str = "any";

/// One run in the journal of a node.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct JournalRun {
    /// The name of its folder on the node.
    pub number: u64,
    /// False if the node could not record what the run has left, for example after a power cut.
    pub is_sealed: bool,
    pub version: String,
    /// The name that the machine had in the data.
    pub node: String,
    /// The id of its record in the workspace that has made it.
    pub id: String,
    /// In seconds since 1970.
    pub started: i64,
    /// The user, the machine and the command.
    pub purpose: String,
    /// The age limit of its node, in seconds. Runs under other names respect it. Older journals lack it.
    pub time_limit: Option<i64>,
    /// The ids of the earlier rounds of the same command that have changed nodes, the oldest first.
    pub earlier_rounds: Vec<String>,
}

/// The trace of a run that cannot be undone.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RunMarker {
    pub number: u64,
    pub reason: MarkerReason,
    pub started: i64,
    pub id: String,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MarkerReason {
    /// The node had no room for the journal, or its limits allowed none.
    Unkept,
    /// The log no longer says which run it was.
    Damaged,
    /// The run has left no change, or was undone automatically.
    Reverted,
    /// `suil run` has changed the node.
    Command,
}

/// The journal of a machine, as one node sees it. Each list begins with the newest run.
#[derive(Default)]
pub struct JournalListing {
    pub runs: Vec<JournalRun>,
    pub markers: Vec<RunMarker>,
    /// The runs under earlier names, or of other nodes on the same machine.
    pub other_runs: Vec<JournalRun>,
    /// The numbers of the folders without a readable log.
    pub damaged: Vec<u64>,
}

impl JournalRun {
    /// The first line of its log. `session` distinguishes the runs that two clones begin in the same second.
    pub fn format_head(&self, session: &str) -> String {
        let (started, time_limit) = (self.started.to_string(), self.time_limit.unwrap_or_default().to_string());
        let purpose = if self.purpose.is_empty() { "-" } else { &self.purpose };
        let fields = [JOURNAL_VERSION, &self.node, &self.id, &started, session, purpose, &time_limit];

        let mut head = fields.map(escape_word).join("\t");
        if !self.earlier_rounds.is_empty() {
            head += &format!("\t{}", escape_word(&self.earlier_rounds.join(",")));
        }
        head
    }

    /// The end of the name of its marker, should it need one.
    pub fn format_marker(&self) -> String {
        format!("{}-{}-{}", self.started, build_node_key(&self.node), self.id)
    }

    fn parse(number: u64, fields: &str) -> Option<JournalRun> {
        let fields: Vec<String> = fields.split('\t').map(unescape_word).collect();
        let [seal, version, node, id, started, _, purpose, rest @ ..] = fields.as_slice() else { return None };

        Some(JournalRun {
            number,
            is_sealed: seal == "sealed",
            version: version.clone(),
            node: node.clone(),
            id: id.clone(),
            started: started.parse().ok()?,
            purpose: purpose.clone(),
            time_limit: rest.first().and_then(|seconds| seconds.parse().ok()),
            earlier_rounds: rest.get(1).iter().flat_map(|ids| ids.split(',')).map(str::to_owned).collect(),
        })
    }
}

impl RunMarker {
    /// Returns the marker with the key of its node.
    fn parse(name: &str) -> Option<(RunMarker, &str)> {
        let [number, reason, started, key, id] = name.strip_prefix(".marker-")?.splitn(5, '-').collect::<Vec<_>>()[..]
        else {
            return None;
        };
        let reason = match reason {
            "damaged" => MarkerReason::Damaged,
            "reverted" => MarkerReason::Reverted,
            "script" => MarkerReason::Command,
            _ => MarkerReason::Unkept,
        };
        Some((
            RunMarker { number: number.parse().ok()?, reason, started: started.parse().ok()?, id: id.to_owned() },
            key,
        ))
    }
}

impl MarkerReason {
    /// True if the node has changes of an apply that no undo can take back.
    pub fn has_lost_changes(self) -> bool {
        matches!(self, MarkerReason::Unkept | MarkerReason::Damaged)
    }
}

#[derive(Fields)]
struct JournalFact {
    /// As `journal_list_runs` prints them.
    runs: String,
}

impl JournalListing {
    pub const SCRIPT: &str = "journal_list_runs\n";

    /// Reads the output of that script.
    pub fn parse(node: &str, text: &str) -> JournalListing {
        let mut listing = JournalListing::default();
        for (number, fields) in text.lines().rev().filter_map(|line| line.split_once('\t')) {
            let Ok(number) = number.parse() else { continue };
            match JournalRun::parse(number, fields) {
                Some(run) if run.node == node => listing.runs.push(run),
                Some(run) => listing.other_runs.push(run),
                None => listing.damaged.push(number),
            }
        }

        let markers: Vec<(RunMarker, &str)> = text.lines().filter_map(RunMarker::parse).collect();
        for &number in
            listing.damaged.iter().filter(|number| markers.iter().all(|(marker, _)| marker.number != **number))
        {
            listing.markers.push(RunMarker { number, reason: MarkerReason::Damaged, started: 0, id: String::new() });
        }

        let own_key = build_node_key(node);
        listing.markers.extend(
            markers.into_iter().filter(|(_, key)| [&own_key, ANY_NODE].contains(key)).map(|(marker, _)| marker),
        );
        listing.markers.order_by_key(|marker| Reverse(marker.number));
        listing
    }

    /// The newest run after `since` that the node's memory lacks, because an older version of suil has made it.
    pub fn find_unrecorded_run(&self, memory: &NodeMemory, since: Option<&AppliedRun>) -> Option<&JournalRun> {
        let is_later = |run: &&JournalRun| since.is_none_or(|since| run.started >= since.started && run.id != since.id);
        self.runs.iter().take_while(is_later).find(|run| memory.list_runs().all(|known| known.id != run.id))
    }

    /// The request for the same list, with the other facts of a node.
    pub fn request(node: &str) -> FactRequest {
        FactRequest::typed::<JournalFact>("journal", [escape_word(node).as_str()])
    }

    pub fn read(node: &str, facts: &Facts) -> JournalListing {
        let runs = facts.read(&JournalListing::request(node)).map(|journal: JournalFact| journal.runs);
        JournalListing::parse(node, &runs.unwrap_or_default())
    }
}

//! Asks a node for its memory, and reads the answers.
//!
//! The memory is in three files: the *list* of what suil manages, the *pending triggers* (restarts and commands that have not run
//! yet), and the *unproven* runs, whose health checks have not passed. One machine may be managed under several node names.

use super::{
    ListState, ManagedList, ManagedOrigin, MemoryEntry, NodeMemory, OtherNames, PendingTrigger, TriggersByModule,
    WorkspaceIdentity, build_node_key, escape_word, unescape_word,
};
use crate::resource::shared::{Choice, FactAnswer, FactRequest, Facts, Fields, ResourceId};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;

const LIST_FACT: &str = "managed";
const TRIGGERS_FACT: &str = "owed";
const UNPROVEN_FACT: &str = "unproven";

#[derive(Clone, Copy, PartialEq, Eq, Choice)]
enum StoredFile {
    /// The file does not exist.
    Nothing,
    Something,
    /// The node has no folder in which it could be stored.
    Nowhere,
}

#[derive(Fields)]
struct ListFact {
    state: StoredFile,
    /// The lines of the node.
    managed: Option<String>,
    /// The lines that name the other nodes of the machine.
    others: Option<String>,
}

#[derive(Fields)]
struct TriggersFact {
    state: StoredFile,
    /// One pending trigger on each line.
    owed: Option<String>,
}

#[derive(Fields)]
struct UnprovenFact {
    /// JSON; empty without such runs.
    runs: String,
}

/// The request for the list of the machine that the data calls `node`.
pub fn request_managed_list(node: &str) -> FactRequest {
    FactRequest::typed::<ListFact>(LIST_FACT, [escape_word(node).as_str()])
}

/// All names of a machine share its pending triggers.
pub fn request_pending_triggers() -> FactRequest {
    FactRequest::typed::<TriggersFact>(TRIGGERS_FACT, ["-"])
}

pub fn request_unproven_runs(node: &str) -> FactRequest {
    FactRequest::typed::<UnprovenFact>(UNPROVEN_FACT, [build_node_key(node).as_str()])
}

/// The memory that was read last. Many resources ask for it, and its list may have thousands of lines.
#[derive(Clone, Debug, Default)]
pub struct MemoryCache(Arc<Mutex<Option<CachedMemory>>>);

#[derive(Debug)]
struct CachedMemory {
    answers: Vec<(FactRequest, FactAnswer)>,
    memory: Arc<NodeMemory>,
}

impl NodeMemory {
    /// Joins the answers for the node's name and its earlier names. Each of the three files can be unreadable by itself, so the
    /// errors are part of the value.
    pub fn read(facts: &Facts) -> Arc<NodeMemory> {
        let answers = [LIST_FACT, TRIGGERS_FACT, UNPROVEN_FACT].into_iter().flat_map(|kind| list_answers(facts, kind));
        let answers = Vec::from_iter(answers);

        let mut cache = facts.memory_cache.0.lock();
        if let Some(cached) = &*cache
            && cached.answers.iter().map(|(request, answer)| (request, answer)).eq(answers.iter().copied())
        {
            return Arc::clone(&cached.memory);
        }

        let memory = Arc::new(parse_memory(facts));
        let answers = answers.into_iter().map(|(request, answer)| (request.clone(), answer.clone())).collect();
        *cache = Some(CachedMemory { answers, memory: Arc::clone(&memory) });
        memory
    }
}

fn list_answers<'a>(facts: &'a Facts, kind: &'static str) -> impl Iterator<Item = (&'a FactRequest, &'a FactAnswer)> {
    facts.answers.range(FactRequest::new(kind, [])..).take_while(move |(request, _)| request.kind == kind)
}

fn parse_memory(facts: &Facts) -> NodeMemory {
    let mut memory = read_list(facts).unwrap_or_else(|list_state| {
        let mut empty = NodeMemory::from_lines(ManagedList::default());
        empty.list_state = list_state;
        empty
    });

    memory.pending_triggers = read_pending_triggers(facts);
    memory.unproven_runs = read_unproven_runs(facts);
    memory
}

/// The part of the memory that is in the list, or the reason why the node has no readable list.
fn read_list(facts: &Facts) -> Result<NodeMemory, ListState> {
    let requests: Vec<&FactRequest> = list_answers(facts, LIST_FACT).map(|(request, _)| request).collect();
    let answers: Result<Vec<ListFact>, String> = requests.iter().map(|request| facts.read(request)).collect();
    let answers = answers.map_err(ListState::Unreadable)?;

    let first = answers.first().ok_or_else(|| ListState::Unreadable("the list was never asked for".to_owned()))?;
    if first.state == StoredFile::Nowhere {
        return Err(ListState::Unstorable);
    }

    let text: String = answers.iter().filter_map(|answer| answer.managed.as_deref()).collect();
    let (mut list, mut broken_lines) = (ManagedList::default(), Vec::new());
    for line in text.lines() {
        match parse_list_line(line) {
            Some((id, origin)) => list.add(id, origin),
            None => broken_lines.push(line.to_owned()),
        }
    }

    let own_names: Vec<&String> = requests.iter().flat_map(|request| &request.args).collect();
    let mut memory = NodeMemory::from_lines(list);
    memory.broken_lines = broken_lines;
    memory.other_names = parse_other_names(first.others.as_deref().unwrap_or_default(), &own_names);
    Ok(memory)
}

/// Reads `KIND NAME ORIGIN`. The file has the node's name as a fourth word, which the answer leaves out.
fn parse_list_line(line: &str) -> Option<(ResourceId, ManagedOrigin)> {
    let words: Vec<String> = line.split('\t').map(unescape_word).collect();
    let [kind, name, origin] = words.as_slice() else { return None };
    Some((ResourceId::new(kind, name), ManagedOrigin::from_word(origin)?))
}

/// Reads lines of `KIND NAME ORIGIN NODE`. `own_names` are escaped like the words of these lines.
fn parse_other_names(text: &str, own_names: &[&String]) -> OtherNames {
    let mut other_names = OtherNames::new();
    for line in text.lines() {
        let [kind, name, _, node] = line.split('\t').collect::<Vec<_>>()[..] else { continue };
        if own_names.iter().any(|own_name| *own_name == node) {
            continue;
        }

        let workspace = other_names.entry(unescape_word(node)).or_default();
        if kind == WorkspaceIdentity::KIND
            && let Some(identity) = WorkspaceIdentity::decode(&unescape_word(name))
        {
            *workspace = Some(identity);
        }
    }
    other_names
}

/// Reads lines of `MODULE RESOURCE REASON ACTION`. Older versions of suil write no action.
fn read_pending_triggers(facts: &Facts) -> Result<Option<TriggersByModule>, String> {
    let TriggersFact { state, owed } = facts.read(&request_pending_triggers())?;
    if state == StoredFile::Nowhere {
        return Ok(None);
    }

    // The file exists only while there are pending triggers.
    let text = owed.unwrap_or_default();
    if text.is_empty() && state == StoredFile::Something {
        return Err("the list of pending triggers has lost its content".to_owned());
    }

    let mut triggers = TriggersByModule::new();
    for line in text.lines() {
        let mut words = line.split('\t').map(unescape_word);
        let (Some(module), Some(id), Some(why)) = (words.next(), words.next(), words.next()) else {
            return Err(format!("the list of pending triggers contains an invalid line: `{line}`"));
        };
        triggers.entry(module).or_default().insert(id, PendingTrigger::from_stored(why, words.next().as_deref()));
    }
    Ok(Some(triggers))
}

fn read_unproven_runs(facts: &Facts) -> BTreeMap<String, Result<String, String>> {
    let mut records = BTreeMap::new();
    for (request, _) in list_answers(facts, UNPROVEN_FACT) {
        let record = match facts.read(request) {
            Ok(UnprovenFact { runs }) => (!runs.is_empty()).then_some(Ok(runs)),
            Err(reason) => Some(Err(reason)),
        };
        records.extend(request.args.first().cloned().zip(record));
    }
    records
}

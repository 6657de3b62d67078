//! Facts: the requests to a node, and its answers.

use super::fact_protocol::{CUT_OFF, FactTurn, NO_ANSWER};
use crate::resource::shared::{FactFields, Fields, Resource};
use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use suil_base::core::{OrderBy, Problem};

pub use super::fact_protocol::{build_request_script, parse_facts, take_answer_records};

/// A request to a node: `path /etc/motd <sha256>`, `package nginx`, … Functions in `collector/` answer
/// it: one function for each kind, which gets all requests of that kind together.
///
/// Two requests are equal if `kind` and `args` are, whatever the other fields say.
#[derive(Clone, Debug)]
pub struct FactRequest {
    pub kind: &'static str,
    pub args: Vec<String>,
    /// The node answers in three turns: scripts of suil's stock modules, the functions of `collector/`, and then other scripts.
    pub(super) turn: FactTurn,
    /// False after [`FactRequest::outside_state`].
    pub(crate) is_state: bool,
    /// Says what is wrong with an answer.
    pub(super) check: fn(&FactFields) -> Result<(), String>,
}

impl FactRequest {
    pub fn new<'a>(kind: &'static str, args: impl IntoIterator<Item = &'a str>) -> FactRequest {
        let args = args.into_iter().map(str::to_owned).collect();
        FactRequest { kind, args, turn: FactTurn::of_kind(kind), is_state: true, check: |_| Ok(()) }
    }

    /// A request whose answer is unknown unless it is a complete `T`.
    pub fn typed<'a, T: Fields>(kind: &'static str, args: impl IntoIterator<Item = &'a str>) -> FactRequest {
        FactRequest { check: |fields| T::parse(fields).map(drop), ..FactRequest::new(kind, args) }
    }

    /// Marks a request that only shows what a removal would affect, or what a failed run has left. Its answer is not stored.
    pub fn outside_state(self) -> FactRequest {
        FactRequest { is_state: false, ..self }
    }

    /// True if the node runs a script of a module to answer it, and not only a function of `collector/`.
    pub fn is_script(&self) -> bool {
        self.turn != FactTurn::Collectors
    }

    /// Says that the script of this request is suil's own.
    pub fn mark_as_stock(&mut self) {
        self.turn = FactTurn::StockScripts;
    }

    fn is_about(&self, kind: &str, subject: &str) -> bool {
        self.kind == kind && self.args.first().is_some_and(|first| first == subject)
    }

    fn question(&self) -> (&str, &[String]) {
        (self.kind, &self.args)
    }
}

impl PartialEq for FactRequest {
    fn eq(&self, other: &FactRequest) -> bool {
        self.question() == other.question()
    }
}

impl Eq for FactRequest {}

impl PartialOrd for FactRequest {
    fn partial_cmp(&self, other: &FactRequest) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for FactRequest {
    fn cmp(&self, other: &FactRequest) -> Ordering {
        self.question().cmp(&other.question())
    }
}

impl Hash for FactRequest {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.question().hash(state);
    }
}

/// The answer of a node. An unknown fact is never replaced by a default, and no decision is based on it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum FactAnswer {
    Known(FactFields),
    /// The node's error message.
    Unknown(String),
}

/// All the answers of one node.
#[derive(Clone, Debug, Default)]
pub struct Facts {
    pub answers: BTreeMap<FactRequest, FactAnswer>,
    /// The family of the node's operating system, such as `debian` or `redhat`. It decides which tools a resource uses.
    pub family: String,
    /// The user that suil logs in as.
    pub ssh_user: String,
    /// The environment that the node belongs to, such as `production`. It chooses the key for the digests that the node stores.
    pub environment: Option<std::sync::Arc<str>>,
    /// The secrets of the run. Where the data wants a secret, the node's present value may be an earlier one.
    pub secrets: suil_base::core::Mask,
    pub memory_cache: crate::resource::shared::node_memory::MemoryCache,
    /// True if a time limit has ended the reading.
    pub is_late: bool,
}

fn is_missing_answer(message: &str) -> bool {
    message.starts_with(NO_ANSWER) || message == CUT_OFF
}

impl Facts {
    pub fn insert(&mut self, request: FactRequest, answer: FactAnswer) {
        self.answers.insert(request, answer);
    }

    /// Explains the missing answers after a time limit: the node was busy with the first of them, and did not begin the
    /// others. Within a turn, requests are sent in their order.
    pub fn explain_late_answers(&mut self, reason: &str) {
        self.is_late = true;
        let mut answers = Vec::from_iter(&mut self.answers);
        answers.order_by_key(|(request, _)| request.turn);

        let mut slow_request: Option<String> = None;
        for (request, answer) in answers {
            if let FactAnswer::Unknown(message) = answer
                && is_missing_answer(message)
            {
                *message = match &slow_request {
                    None => format!("{reason}: {message}"),
                    Some(slow_request) => format!("not read, because the node {reason} at {slow_request}"),
                };
                let name = request.args.first().map(String::as_str).unwrap_or_default();
                slow_request.get_or_insert_with(|| match request.is_script() {
                    true => "the script of a resource or a fact".to_owned(),
                    false => format!("{} `{name}`", request.kind),
                });
            }
        }
    }

    /// True if the node has not got to the end of the requests. Then an unknown fact says nothing about its subject.
    pub fn lacks_answers(&self) -> bool {
        let is_missing =
            |answer: &FactAnswer| matches!(answer, FactAnswer::Unknown(message) if is_missing_answer(message));
        self.is_late || self.answers.values().any(is_missing)
    }

    pub fn get(&self, request: &FactRequest) -> Option<&FactAnswer> {
        self.answers.get(request)
    }

    /// The fields of an answer, or the reason why it is unknown.
    pub fn known_fields(&self, request: &FactRequest) -> Result<&FactFields, String> {
        match self.answers.get(request) {
            Some(FactAnswer::Known(fields)) => Ok(fields),
            Some(FactAnswer::Unknown(message)) => Err(message.clone()),
            None => Err(format!("`{} {}` was never asked for", request.kind, request.args.join(" "))),
        }
    }

    /// The answer as its type, or the reason why it is unknown.
    pub fn read<T: Fields>(&self, request: &FactRequest) -> Result<T, String> {
        self.known_fields(request).map(T::from_fields)
    }

    /// Like [`Facts::read`], but an unknown answer becomes a problem of `resource`.
    pub fn require<T: Fields>(&self, resource: &dyn Resource, request: &FactRequest) -> Result<T, Problem> {
        self.read(request).map_err(|message| crate::resource::shared::path::unknown_state_problem(resource, &message))
    }

    /// Changes an answer to the expected result of a run. A missing or unknown answer begins as a blank one.
    pub fn simulate<T: Fields>(&mut self, request: &FactRequest, change: impl FnOnce(&mut T)) {
        let mut fact = self.read(request).unwrap_or_else(|_| T::from_fields(&FactFields::default()));
        change(&mut fact);
        self.put(request, &fact);
    }

    pub fn put(&mut self, request: &FactRequest, fact: &impl Fields) {
        self.insert(request.clone(), FactAnswer::Known(fact.to_fields()));
    }

    /// Changes each known answer to a request that `is_meant` accepts.
    pub fn simulate_each<T: Fields>(
        &mut self,
        is_meant: impl Fn(&FactRequest) -> bool,
        mut change: impl FnMut(&FactRequest, &mut T),
    ) {
        for (request, answer) in self.answers.iter_mut().filter(|(request, _)| is_meant(request)) {
            if let FactAnswer::Known(fields) = answer {
                let mut fact = T::from_fields(fields);
                let before = fact.to_fields();
                change(request, &mut fact);

                // An answer that is not changed may be stored, and then stays as the node has sent it.
                let after = fact.to_fields();
                if after != before {
                    *fields = after;
                }
            }
        }
    }

    /// Changes every answer of `kind` whose first argument is `subject`. Unlike [`Facts::simulate_each`], `change` gets the raw
    /// answer, even an unknown one, with the arguments of its request.
    pub fn update(&mut self, kind: &'static str, subject: &str, mut change: impl FnMut(&[String], &mut FactAnswer)) {
        // Requests are sorted by kind and arguments, so those about one subject are neighbours.
        let later = self.answers.range_mut(FactRequest::new(kind, [subject])..);
        for (request, answer) in later.take_while(|(request, _)| request.is_about(kind, subject)) {
            change(&request.args, answer);
        }
    }

    /// The first answer of `kind` whose first argument is `subject`.
    pub fn find(&self, kind: &'static str, subject: &str) -> Option<(&FactRequest, &FactAnswer)> {
        let next = self.answers.range(FactRequest::new(kind, [subject])..).next();
        next.filter(|(request, _)| request.is_about(kind, subject))
    }

    pub fn iter(&self) -> impl Iterator<Item = (&FactRequest, &FactAnswer)> {
        self.answers.iter()
    }
}

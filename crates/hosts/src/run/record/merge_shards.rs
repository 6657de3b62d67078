//! `suil runs merge`: joins the records of all shards into the record of one run.

use super::lookup_record::LOOKUPS_FILE;
use super::plan_details::PlanDetails;
use super::run_history::{RecordedOutcome, RunRecord};
use super::run_recorder::{
    RecordedConfigs, VERSION, find_next_id, link_latest, move_into_place, write_details, write_new_file,
};
use super::shard_records::{ShardRecord, open_shards};
use super::value_table::{NodeRecord, ValueTable};
use crate::catalogue::Workspace;
use crate::run::node_outcome::OUTCOME_NAMES;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use suil_base::core::{Mask, PlainValue, Problem, clock, file};

/// The exit codes of a run, the least serious first. Others count as a failure.
const EXIT_CODES: [i64; 5] = [0, 2, 3, 1, 130];

/// The records so far. They are masked already.
#[derive(Default)]
struct MergedRun {
    plans: BTreeMap<String, PlainValue>,
    details: PlanDetails,
    outcomes: BTreeMap<String, RecordedOutcome>,
    configs: BTreeMap<String, NodeRecord>,
    values: ValueTable,
    events: Vec<PlainValue>,
    lookups: BTreeMap<String, PlainValue>,
    problems: Vec<String>,
    ended: String,
    /// The duration of the slowest shard.
    seconds: f64,
    exit: i64,
}

/// Writes the merged record to `.runs/` of the workspace, and returns it.
///
/// # Errors
/// The folders do not have exactly the shards of one run, or a record cannot be read or written.
pub fn merge_shards(workspace: &Workspace, folders: &[PathBuf]) -> Result<RunRecord, Problem> {
    let (shards, mut merged) = (open_shards(folders)?, MergedRun::default());
    shards.iter().try_for_each(|shard| merged.add_shard(shard))?;
    merged.check_unreachable(&shards);

    let runs = workspace.root().join(".runs");
    file::ensure_private_folder(&runs)?;
    file::ignore_in_git(&runs)?;
    let aside =
        file::create_temporary_folder(&runs, ".new-").map_err(|e| Problem::io("make a folder in", &runs, &e))?;
    write_new_file(&aside.path().join("run.yaml"), &describe_run(&shards).to_yaml())?;
    merged.write(aside.path())?;
    let folder = move_into_place(&runs, aside, find_next_id(&runs, clock::now()), |_| Ok(()))?;
    link_latest(&runs, &folder)?;
    Ok(RunRecord::from_folder(&folder))
}

/// `run.yaml` of the first shard, with the ids of all records in place of its shard.
fn describe_run(shards: &[ShardRecord]) -> PlainValue {
    let without = |map: Option<&PlainValue>, name: &str| -> PlainValue {
        let keys = map.and_then(PlainValue::as_map).into_iter().flatten();
        keys.filter(|(key, _)| *key != name).map(|(key, value)| (key.clone(), value.clone())).collect()
    };
    let about = without(shards.first().map(|shard| &shard.about), "round");
    let mut about = without(Some(&about), "earlier_rounds");
    about.set("selection", without(about.get("selection"), "shard"));
    about.set("command", PlainValue::from(about.get("command").and_then(PlainValue::as_str).map(remove_shard_option)));
    about.set(
        "merged",
        shards.iter().flat_map(|shard| &shard.rounds).map(|run| PlainValue::from(&run.id)).collect::<PlainValue>(),
    );
    about
}

fn remove_shard_option(command: &str) -> String {
    let Some((before, rest)) = command.split_once(" --shard") else { return command.to_owned() };
    let after = rest.get(1..).and_then(|rest| rest.split_once(' '));
    after.map_or(before.to_owned(), |(_, after)| format!("{before} {after}"))
}

impl MergedRun {
    /// Each shard knows only its own unreachable nodes.
    fn check_unreachable(&mut self, shards: &[ShardRecord]) {
        let read_limit =
            |shard: &ShardRecord| shard.about.get_path(&["selection", "shard", "max_unreachable"])?.as_int();
        let Some(most) = shards.iter().filter_map(read_limit).max() else { return };

        let count = self.outcomes.values().filter(|outcome| outcome.outcome == "not reached").count();
        if matches!(self.exit, 0 | 2) && count as i64 > most {
            self.exit = 1;
            self.problems.push(format!(
                "too many nodes are unreachable: {count} in all shards, and `--max-unreachable` allows {most}"
            ));
        }
    }

    fn add_shard(&mut self, shard: &ShardRecord) -> Result<(), Problem> {
        let mut seconds = 0.0;
        for run in &shard.rounds {
            let summary = run.summary()?;
            // A shard that was killed has no exit code.
            let exit = summary.exit.filter(|exit| EXIT_CODES.contains(exit)).unwrap_or(1);
            self.exit = std::cmp::max_by_key(self.exit, exit, |exit| EXIT_CODES.iter().position(|code| code == exit));
            self.ended = summary.ended.unwrap_or_default().max(std::mem::take(&mut self.ended));
            self.problems.extend(summary.problems);
            seconds += summary.seconds.unwrap_or_default();
            self.add_round(run)?;
        }
        self.seconds = self.seconds.max(seconds);
        Ok(())
    }

    /// The operations of a later round follow the earlier operations of their node, with higher ids.
    fn add_round(&mut self, run: &RunRecord) -> Result<(), Problem> {
        let read_node =
            |value: &PlainValue| value.get("node").and_then(PlainValue::as_str).unwrap_or_default().to_owned();
        let list = |value: Option<&PlainValue>, key: &str| {
            value.and_then(|value| value.get(key)?.as_list()).unwrap_or_default().to_vec()
        };
        for mut event in run.events()? {
            let earlier = list(self.plans.get(&read_node(&event)), "operations").len();
            ["operation", "operations"].into_iter().for_each(|key| shift_ids(&mut event, key, earlier));
            if !matches!(event.get("event").and_then(PlainValue::as_str), Some("run" | "end")) {
                self.events.push(event);
            }
        }
        let (mut planned, details) = (Vec::new(), run.details()?);
        for mut plan in list(run.plan()?.as_ref(), "nodes") {
            let (node, mut own) = (read_node(&plan), list(Some(&plan), "operations"));
            let earlier = list(self.plans.get(&node), "operations");
            self.details.add_round(&node, earlier.len(), &details);
            own.iter_mut().for_each(|operation| shift_ids(operation, "id", earlier.len()));
            plan.set("operations", [earlier, own].concat());
            planned.push(node.clone());
            self.plans.insert(node, plan);
        }
        planned.sort();
        for (node, outcome) in run.outcomes()? {
            // A record repeats the failures of earlier rounds.
            let outcome = match self.outcomes.remove(&node) {
                Some(earlier) if planned.binary_search(&node).is_err() && earlier.is_failure() => earlier,
                Some(earlier) => outcome.with_earlier(&earlier),
                None => outcome,
            };
            self.outcomes.insert(node, outcome);
        }
        for node in run.nodes()? {
            let entry = self.values.add(&run.entry(&node)?.unwrap_or_default());
            let configs =
                run.configs(&node)?.into_iter().map(|(module, config)| (module, self.values.add_config(&config)));
            self.configs.insert(node.clone(), NodeRecord { node, entry, configs: configs.collect() });
        }
        let lookups = run.yaml(LOOKUPS_FILE)?.and_then(|file| file.get("lookups")?.as_map().cloned());
        self.lookups.extend(lookups.into_iter().flatten());
        Ok(())
    }

    fn write(mut self, folder: &Path) -> Result<(), Problem> {
        let nodes: Vec<NodeRecord> = self.configs.into_values().collect();
        RecordedConfigs { nodes: &nodes, values: &self.values }.write(folder, &Mask::new())?;
        let version = || ("version", PlainValue::Int(VERSION));
        // Each shard had batches and a limit of its own.
        let plan = [
            version(),
            ("nodes", self.plans.into_values().collect()),
            ("batches", PlainValue::from(Vec::new())),
            ("max_failures", PlainValue::Null),
        ];
        write_new_file(&folder.join("plan.json"), &(PlainValue::from_iter(plan).to_json() + "\n"))?;
        write_details(folder, &self.details)?;
        if !self.lookups.is_empty() {
            let lookups = PlainValue::from_iter([version(), ("lookups", self.lookups.into_iter().collect())]);
            write_new_file(&folder.join(LOOKUPS_FILE), &lookups.to_yaml())?;
        }
        self.events.sort_by_cached_key(|event| event.get("at").and_then(PlainValue::as_str).map(str::to_owned));
        let events: String = self.events.iter().map(|event| event.to_json_line() + "\n").collect();
        write_new_file(&folder.join("events.jsonl"), &events)?;
        let count =
            |word: &str| PlainValue::from(self.outcomes.values().filter(|outcome| outcome.outcome == word).count());
        let summary = PlainValue::from_iter([
            version(),
            ("ended", PlainValue::from(self.ended)),
            ("seconds", PlainValue::Float(self.seconds)),
            ("exit", PlainValue::Int(self.exit)),
            ("counts", OUTCOME_NAMES.into_iter().map(|word| (word, count(word))).collect()),
            ("problems", self.problems.iter().map(PlainValue::from).collect()),
            ("nodes", self.outcomes.iter().map(|(node, outcome)| (node.clone(), outcome.to_plain_value())).collect()),
        ]);
        write_new_file(&folder.join("summary.yaml"), &summary.to_yaml())
    }
}

/// Adds `offset` to the id or the ids of operations under `key`.
fn shift_ids(value: &mut PlainValue, key: &str, offset: usize) {
    let shift =
        |id: &PlainValue| id.as_int().map_or(id.clone(), |id| PlainValue::Int(id.saturating_add(offset as i64)));
    match value.get(key).filter(|_| offset > 0) {
        Some(PlainValue::List(ids)) => value.set(key, ids.iter().map(shift).collect::<PlainValue>()),
        Some(id) => value.set(key, shift(id)),
        None => {}
    }
}

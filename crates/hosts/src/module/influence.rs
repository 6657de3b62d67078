//! Finds the values of a config that affect a resource, by trial: each value is changed in turn, the module runs again,
//! and the results are compared. So every value found does affect the resource, however the code uses it; a value with
//! an effect only beyond a threshold can be missed.

use super::module_config::RevealedConfig;
use super::resource_origin::{ContentLine, ResourceOrigin, TracedResources};
use super::{Module, ModuleConfig};
use similar::DiffOp;
use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use suil_base::core::differences::diff_items;
use suil_base::core::{Place, PlainValue};

/// The largest number of runs of the module.
const TRIALS: usize = 2000;

/// Families to try if a module does not accept an invented one.
const FAMILIES: &[&str] = &["debian", "redhat", "suse", "alpine", "arch"];

/// The items of longer lists are first changed together.
const LONG: usize = 16;

/// The values that affect a resource.
#[derive(Clone, Debug, Default)]
pub struct ResourceInfluences {
    /// In the order of the config.
    pub found: Vec<ValueInfluence>,
    /// Values without a result: the module accepts no other value, or there are too many to try.
    pub unknown: Vec<Vec<String>>,
}

/// The effect of one value of the config on a resource.
#[derive(Clone, Debug)]
pub struct ValueInfluence {
    /// The path to the value, without the module's name.
    pub path: Vec<String>,
    /// True if the value decides whether the resource exists.
    pub existence: bool,
    /// The attributes that it changes, except the content; `name` if it changes the name.
    pub attributes: Vec<String>,
    /// The numbers of the lines that it changes, from 0 and in order, with the effect on each.
    pub lines: Vec<(usize, LineInfluence)>,
}

/// The effect of another value on a line.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum LineInfluence {
    /// The text of the line changes.
    Text,
    /// The line disappears.
    Presence,
    /// One of several equal lines disappears, and it is not known which.
    Perhaps,
}

impl ValueInfluence {
    fn new(path: &[String]) -> ValueInfluence {
        ValueInfluence { path: path.to_vec(), existence: false, attributes: Vec::new(), lines: Vec::new() }
    }

    /// The effect on the line with this number.
    pub fn find_line(&self, line: usize) -> Option<LineInfluence> {
        let at = self.lines.binary_search_by_key(&line, |(own, _)| *own).ok()?;
        self.lines.get(at).map(|(_, effect)| *effect)
    }

    fn is_empty(&self) -> bool {
        !self.existence && self.attributes.is_empty() && self.lines.is_empty()
    }

    /// Combines the results. Effects of values inside this one belong to them.
    fn exclude_nested(&mut self, found: &[ValueInfluence]) {
        self.lines.sort_unstable();
        self.lines.dedup_by_key(|(line, _)| *line);
        // The other attributes change with it.
        if let Some(at) = self.attributes.iter().position(|name| name == "ensure") {
            self.attributes = vec![self.attributes.swap_remove(at)];
        }
        for inner in found.iter().filter(|inner| inner.path.starts_with(&self.path)) {
            self.lines.retain(|(line, _)| inner.find_line(*line).is_none());
            self.attributes.retain(|name| !inner.attributes.contains(name));
            // A resource that has its name from an inner value exists because of that value, not because of this one.
            self.existence &= !inner.existence && inner.attributes.is_empty();
        }
    }
}

impl Module {
    /// Finds the values that affect the resource at index `at` of `traced`, which was made from `config`.
    pub fn influences(&self, config: &Arc<ModuleConfig>, traced: &TracedResources, at: usize) -> ResourceInfluences {
        let Some(mine) = self.origin_of(traced, at) else { return ResourceInfluences::default() };
        let trials = InfluenceTrials {
            module: self,
            config,
            traced,
            at,
            mine,
            left: TRIALS,
            all: ResourceInfluences::default(),
        };
        trials.run()
    }
}

/// The trials for one resource.
struct InfluenceTrials<'a> {
    module: &'a Module,
    config: &'a Arc<ModuleConfig>,
    traced: &'a TracedResources,
    at: usize,
    mine: ResourceOrigin,
    left: usize,
    all: ResourceInfluences,
}

impl InfluenceTrials<'_> {
    fn run(mut self) -> ResourceInfluences {
        let config = Arc::clone(self.config);
        self.walk(&config.plain, &mut Vec::new());
        self.all
    }

    /// Tries the values inside `value`, then `value` itself.
    fn walk(&mut self, value: &PlainValue, path: &mut Vec<String>) {
        match value {
            PlainValue::Map(map) => {
                for (key, item) in map {
                    path.push(key.clone());
                    self.walk(item, path);
                    path.pop();
                }
            }
            PlainValue::List(list) => self.try_items(list, 0..list.len(), path),
            _ => {}
        }
        if !path.is_empty() {
            self.try_value(value, path);
        }
    }

    /// Tries the items of a list. In a long list, most items do not affect a given resource: if changing all of them
    /// together has no effect, they are not tried one by one.
    fn try_items(&mut self, list: &[PlainValue], range: std::ops::Range<usize>, path: &mut Vec<String>) {
        let open = |at: usize| {
            let path: Vec<String> = path.iter().cloned().chain([at.to_string()]).collect();
            !self.is_secret(&path)
        };
        // The effect of each secret must be known.
        if list.len() > LONG && !range.is_empty() && range.clone().all(open) {
            let mut plain = PlainValue::clone(&self.config.plain);
            if let Some(PlainValue::List(items)) = find_value_mut(&mut plain, path) {
                items.iter_mut().take(range.end).skip(range.start).for_each(change_value);
            }
            let mut influence = ValueInfluence::new(path);
            if self.try_config(plain, &mut influence) && influence.is_empty() {
                return;
            }
        }
        if list.len() > LONG && range.len() > 1 {
            let middle = range.start + range.len() / 2;
            self.try_items(list, range.start..middle, path);
            self.try_items(list, middle..range.end, path);
            return;
        }
        for (at, item) in list.iter().enumerate().take(range.end).skip(range.start) {
            path.push(at.to_string());
            self.walk(item, path);
            path.pop();
        }
    }

    fn try_value(&mut self, value: &PlainValue, path: &[String]) {
        let mut influence = ValueInfluence::new(path);
        let mut answers = Vec::new();
        let secret = self.is_secret(path);
        let more: Vec<PlainValue> = match (path, value) {
            ([suil, family], _) if suil == "suil" && family == "family" => {
                FAMILIES.iter().copied().map(PlainValue::from).collect()
            }
            (_, PlainValue::Str(word)) if secret => vec![PlainValue::Str(replace_characters(word))],
            _ => Vec::new(),
        };
        for other in more.into_iter().filter(|other| other != value).chain(list_alternatives(value)) {
            let mut plain = PlainValue::clone(&self.config.plain);
            if let Some(place) = find_value_mut(&mut plain, path) {
                *place = other;
                answers.push(self.try_config(plain, &mut influence));
            }
        }
        // The result for a secret decides what may be shown, and one trial alone may not change the part that matters.
        let answered = match secret {
            true => matches!(answers.as_slice(), [true, ..] | [_, true, true, ..]),
            false => answers.contains(&true),
        };
        // A missing value, or one that contains others, has no result of its own.
        if !answered && !matches!(value, PlainValue::Null | PlainValue::List(_) | PlainValue::Map(_)) {
            self.all.unknown.push(path.to_vec());
        }
        influence.exclude_nested(&self.all.found);
        if !influence.is_empty() {
            self.all.found.push(influence);
        }
    }

    fn is_secret(&self, path: &[String]) -> bool {
        let keys: Vec<&str> = path.iter().map(String::as_str).collect();
        self.config.is_secret(&keys)
    }

    /// Records how the resource changes with another config; false if the module does not accept it.
    fn try_config(&mut self, plain: PlainValue, influence: &mut ValueInfluence) -> bool {
        let changed = ModuleConfig { plain: RevealedConfig(plain), ..self.config.to_trial() };
        if self.left == 0 {
            return false;
        }
        self.left -= 1;
        let Ok(then) = self.module.trace_resources(&Arc::new(changed)) else { return false };
        // Another resource has the same name now, so the two cannot be distinguished.
        if then.count(&self.mine.resource.id()) > 1 {
            return false;
        }
        let beside = || {
            // If only the name differs, it is the resource at the same index in an otherwise equal list.
            let other = then.resources.get(self.at)?;
            let same = then.resources.len() == self.traced.resources.len()
                && other.place() == self.mine.resource.place()
                && other.kind() == self.mine.resource.kind();
            same.then_some(self.at)
        };
        let other = then.position(&self.mine.resource.id()).or_else(beside);
        match other.and_then(|at| self.module.origin_of(&then, at)) {
            Some(other) => record_differences(&self.mine, &other, influence),
            None => influence.existence = true,
        }
        true
    }
}

/// Replaces every value inside `value`.
fn change_value(value: &mut PlainValue) {
    match value {
        PlainValue::Map(map) => map.values_mut().for_each(change_value),
        PlainValue::List(list) => list.iter_mut().for_each(change_value),
        PlainValue::Null => {}
        value => *value = list_alternatives(value).into_iter().next().unwrap_or_default(),
    }
}

/// Other values of the same type, and the one that counts as false.
fn list_alternatives(value: &PlainValue) -> Vec<PlainValue> {
    let text = |text: &str| PlainValue::Str(text.to_owned());
    match value {
        PlainValue::Null => vec![text("x"), PlainValue::Int(1)],
        PlainValue::Bool(b) => vec![PlainValue::Bool(!b)],
        PlainValue::Int(n) => vec![PlainValue::Int(n.saturating_add(1)), PlainValue::Int(0)],
        PlainValue::Float(x) => vec![PlainValue::Float(x + 1.0), PlainValue::Float(0.0)],
        PlainValue::Str(word) => vec![text(&shift_characters(word)), text(&change_ending(word)), text("")],
        PlainValue::List(list) if list.is_empty() => vec![PlainValue::from(vec![text("x")])],
        PlainValue::List(_) => vec![PlainValue::from(Vec::new())],
        PlainValue::Map(map) if map.is_empty() => vec![PlainValue::from_iter([("x", text("x"))])],
        PlainValue::Map(_) => vec![PlainValue::map()],
    }
}

/// A text of the same form with every letter and digit changed, so that each part of it differs.
fn shift_characters(word: &str) -> String {
    let next = |c: char| match c {
        'z' => 'a',
        'Z' => 'A',
        '9' => '0',
        c if c.is_ascii_alphanumeric() => char::from_u32(c as u32 + 1).unwrap_or(c),
        c if c.is_alphanumeric() => 'x',
        c => c,
    };
    word.chars().map(next).collect()
}

/// A text of the same length that differs from `word` in every character.
fn replace_characters(word: &str) -> String {
    word.chars().map(|c| if c == 'x' { 'y' } else { 'x' }).collect()
}

/// A mode, a port or an address stays valid; other texts get one more letter.
fn change_ending(word: &str) -> String {
    let mut chars = word.chars();
    match chars.next_back() {
        Some(last @ '0'..='9') if word.chars().all(|c| c.is_ascii_digit() || ".:/".contains(c)) => {
            format!("{}{}", chars.as_str(), if last == '0' { '1' } else { '0' })
        }
        _ => format!("{word}x"),
    }
}

fn find_value_mut<'a>(value: &'a mut PlainValue, path: &[String]) -> Option<&'a mut PlainValue> {
    path.iter().try_fold(value, |value, key| match value {
        PlainValue::Map(map) => map.get_mut(key),
        PlainValue::List(list) => list.get_mut(key.parse::<usize>().ok()?),
        _ => None,
    })
}

/// Records the differences between `other` and `mine`.
fn record_differences(mine: &ResourceOrigin, other: &ResourceOrigin, influence: &mut ValueInfluence) {
    let (before, after) = (mine.resource.wanted(), other.resource.wanted());
    let none = indexmap::IndexMap::new();
    let (before, after) = (before.as_map().unwrap_or(&none), after.as_map().unwrap_or(&none));
    let named = |name: &&String| before.get(*name).and_then(PlainValue::as_str) == Some(mine.resource.name());
    let of_its_own = |name: &&String| *name != "sha256" && !named(name);
    let mut names: Vec<&str> = before.keys().chain(after.keys()).filter(of_its_own).map(String::as_str).collect();
    names.retain(|name| before.get(*name) != after.get(*name));
    if other.resource.name() != mine.resource.name() {
        names.push("name");
    }
    if mine.lines.is_empty() && before.get("sha256") != after.get("sha256") {
        names.push("content");
    }
    for name in names {
        if !influence.attributes.iter().any(|known| known == name) {
            influence.attributes.push(name.to_owned());
        }
    }
    influence.lines.extend(compare_lines(&mine.lines, &other.lines));
}

/// The key for comparing lines: equal lines from different lines of a template are not the same.
type ContentLineKey<'a> = (&'a str, Vec<(suil_base::core::FileId, u32)>);

fn to_line_key(line: &ContentLine) -> ContentLineKey<'_> {
    (&line.text, line.places.iter().map(|place: &Place| (place.file, place.line)).collect())
}

/// The effect on each of the lines `now`, in no order. A line may occur several times.
fn compare_lines(now: &[ContentLine], then: &[ContentLine]) -> Vec<(usize, LineInfluence)> {
    let (before, after): (Vec<ContentLineKey>, Vec<ContentLineKey>) =
        (now.iter().map(to_line_key).collect(), then.iter().map(to_line_key).collect());
    let alike = |(a, b): (&ContentLineKey, &ContentLineKey)| a.1 == b.1;
    if before.len() == after.len() && before.iter().zip(&after).all(alike) {
        let pairs = before.iter().zip(&after).enumerate().filter(|(_, (a, b))| a != b);
        return pairs.map(|(at, _)| (at, LineInfluence::Text)).collect();
    }
    let left: HashSet<&ContentLineKey> = after.iter().collect();
    let mut equal: HashMap<&ContentLineKey, Vec<usize>> = HashMap::new();
    before.iter().enumerate().for_each(|(at, key)| equal.entry(key).or_default().push(at));
    let mut out = Vec::new();
    for op in diff_items(&before, &after) {
        let (old, new) = match op {
            DiffOp::Equal { .. } | DiffOp::Insert { .. } => continue,
            DiffOp::Delete { old_index, old_len, .. } => (old_index..old_index + old_len, 0..0),
            DiffOp::Replace { old_index, old_len, new_index, new_len } => {
                (old_index..old_index + old_len, new_index..new_index + new_len)
            }
        };
        let new = after.get(new).unwrap_or_default();
        let new_places: HashSet<_> = new.iter().map(|token| &token.1).collect();
        for (nth, (at, mine)) in before.iter().enumerate().skip(old.start).take(old.len()).enumerate() {
            let says_other = match mine.1.is_empty() {
                true => nth < new.len(),
                false => new_places.contains(&mine.1),
            };
            match (says_other, left.contains(mine)) {
                (true, _) => out.push((at, LineInfluence::Text)),
                (false, false) => out.push((at, LineInfluence::Presence)),
                // It is not known which of several equal lines disappeared.
                (false, true) => {
                    let equal = equal.remove(mine).unwrap_or_default();
                    out.extend(equal.into_iter().map(|at| (at, LineInfluence::Perhaps)));
                }
            }
        }
    }
    out
}

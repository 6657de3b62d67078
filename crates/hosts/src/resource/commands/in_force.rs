//! `in_force`: the values that a program really uses, read from the node in each plan and after each run.

use super::command_settings::ScriptGuard;
use super::exclusive_attributes::check_exclusive;
use crate::impl_declared;
use crate::resource::shared::path::add_place;
use crate::resource::shared::*;
use suil_base::core::{ProblemSubject, problem::ProblemKind, shell};

pub const KIND: ResourceKind = ResourceKind {
    name: "in_force",
    purpose: "Verifies that a program really uses the values that you configured.",
    naming: ResourceNaming::TITLE,
    attributes: InForceAttributes::TABLE,
    build,
    join: None,
    footprint: |_| Footprint::without_paths(Reach::Program),
    tools: &[],
    failure: FailedChange::Partial,
    undo: UndoRule::ByChange("its `repair` has no `undo`"),
    // suil does not know what a repair leaves on the node.
    removal: None,
    mount_order: MountOrder::ByPath,
};

#[derive(Debug, Attributes)]
struct InForceAttributes {
    /// A read-only script that prints one setting per line: its name, its value and optionally where it is set, separated by tabs.
    #[attribute(shown_as = Code)]
    read: String,
    /// The expected value for each name; the scripts get them in `$values`.
    values: Option<ExpectedValues>,
    /// A script, such as a reload, that runs if values differ and `read` does not say where they are set.
    #[attribute(shown_as = Code)]
    repair: Option<String>,
    /// `yes` tests a new login after `repair`.
    #[attribute(for_stock_modules)]
    guards_access: bool,
    /// A shell command that takes `repair` back.
    #[attribute(shown_as = Code)]
    undo: Option<String>,
    /// A text to show as a warning if a value differs, instead of failing.
    #[attribute(read = GivenAttribute::line)]
    warning: Option<String>,
    /// Resources that must not change while a value differs.
    blocks: Option<Vec<ResourceId>>,
    /// With `blocks`: the name for `--take-over`, with which the user accepts the difference.
    #[attribute(read = GivenAttribute::line, for_stock_modules)]
    consent: Option<String>,
    /// Advice to add to the message about a difference.
    #[attribute(read = GivenAttribute::line)]
    help: Option<String>,
}

/// Names and values. Without them, each line that `read` prints is a difference.
#[derive(Debug)]
struct ExpectedValues(Vec<(String, String)>);

/// The result of the script `read`.
#[derive(Fields)]
pub struct InForceFact {
    /// Its exit status.
    pub status: String,
    pub stdout: Vec<u8>,
    pub stderr: String,
}

impl InForceFact {
    pub fn request(script: &str) -> FactRequest {
        FactRequest::typed::<InForceFact>(KIND.name, [script])
    }
}

/// The largest number of differences that a message lists.
const MOST_NAMED: usize = 20;

#[derive(Debug)]
struct InForceResource {
    common: CommonAttributes,
    attributes: InForceAttributes,
}

/// A value that the program does not use.
struct ValueDifference {
    /// `before` is the value that the program uses, and `after` the wanted value.
    attribute: AttributeDiff,
    /// Where the overriding setting is, such as a file and line. `None` if the program has just not applied its files.
    source: Option<String>,
    /// True if the wanted value contains a secret.
    is_secret: bool,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let attributes = InForceAttributes::read(from)?;
    let repair = attributes.repair.is_some().then_some("repair");
    let warning = attributes.warning.is_some().then_some("warning");
    check_exclusive(from, &[repair, warning, attributes.blocks.is_some().then_some("blocks")])?;
    Ok(Arc::new(InForceResource { common: from.common(from.name)?, attributes }))
}

impl AttributeValue for ExpectedValues {
    const TYPE: AttributeType = AttributeType::Pairs;

    fn read(given: &GivenAttribute<'_>) -> Result<ExpectedValues, Problem> {
        let wrong =
            |what: &str| given.from.problem(what).expected("expected names and texts, such as `{\"port\": \"5432\"}`");
        let read_pair = |(name, value): (&String, &PlainValue)| match value.as_str() {
            _ if name.is_empty() || name.contains(char::is_control) => {
                Err(wrong(&format!("`values` contains the name `{}`", name.escape_debug())))
            }
            Some(text) if text.contains(['\n', '\0']) => Err(wrong(&format!("`{name}` in `values` is not one line"))),
            Some(text) => Ok((name.clone(), text.to_owned())),
            None => Err(wrong(&format!("`{name}` in `values` is {}", value.type_name()))),
        };

        let map = given.value.as_map().ok_or_else(|| wrong("`values` is no mapping"))?;
        map.iter().map(read_pair).collect::<Result<_, _>>().map(ExpectedValues)
    }
}

impl_declared!(InForceResource, KIND.name);

impl Resource for InForceResource {
    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request()]
    }

    /// The values are read again after a run only if a difference would fail that run.
    fn request_verification(&self) -> Option<FactRequest> {
        (self.attributes.warning.is_none() && self.attributes.consent.is_none()).then(|| self.request())
    }

    fn wanted(&self) -> PlainValue {
        self.list_values().map(|(name, value)| (format!("value of {name}"), PlainValue::from(value))).collect()
    }

    /// Plans the `repair`, if it can help. If a resource in `needs` changes first, the facts are outdated and nothing is planned.
    fn compare(&self, facts: &Facts, effects: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        if self.common.needs.iter().any(|need| effects.changed.contains(need)) {
            return Ok(Vec::new());
        }
        // If `read` has failed, `verify` reports that.
        let differences = self.list_differences(facts).unwrap_or_default();
        let Some(repair) = self.find_repair(&differences) else { return Ok(Vec::new()) };

        let protection =
            ScriptGuard { guards_access: self.attributes.guards_access, undo: self.attributes.undo.clone() };
        // A repair is usually a reload, so its undo must run after the files have been restored.
        let reads_files = true;
        // `build_undo` can wrap the undo code in the directory, environment and user of a script. A repair has none.
        let keep_unwrapped = str::to_owned;
        let attributes = differences.into_iter().map(|difference| difference.attribute).collect();
        Ok(vec![ResourceChange {
            title: format!("restore {}", self.name()),
            diff: ResourceDiff { attributes, text: None },
            action: OperationAction::script(format!("(\nset +u\n{}\n)\n", self.prepend_values_variable(repair))),
            shown_code: Some(repair.to_owned()),
            guards_access: protection.guards_access,
            undo: protection.build_undo(repair, reads_files, keep_unwrapped),
            ..ResourceChange::default()
        }])
    }

    /// Reports a failed `read`, or differences that neither `repair` nor `warning` deals with.
    fn verify(&self, facts: &Facts) -> Option<LastingDifference> {
        let InForceAttributes { warning, blocks, consent, .. } = &self.attributes;
        let differences = match self.list_differences(facts) {
            Ok(differences) => differences,
            Err(reason) => {
                let kind = if warning.is_some() { ProblemKind::Warning } else { ProblemKind::Failed };
                let subjects = ProblemSubject::read_program_output(&reason);
                let problem =
                    Problem::new(format!("cannot read `{}`", self.name())).about(subjects).note(reason).kind(kind);
                return Some(LastingDifference { problem: add_place(self, problem), ..LastingDifference::default() });
            }
        };
        // `warn` reports the differences of a resource with `warning`, and `compare` plans a repair that can help.
        if differences.is_empty() || warning.is_some() || self.find_repair(&differences).is_some() {
            return None;
        }

        // With `consent`, nothing has failed: the name of the resource says what the user is asked to accept.
        let what =
            if consent.is_some() { self.name().to_owned() } else { format!("the check `{}` failed", self.name()) };
        // The problem is about the settings as the program spells them. `subjects` has what to search for in the data.
        let named = differences.iter().take(MOST_NAMED);
        let problem = Problem::new(what).about(named.clone().flat_map(ValueDifference::list_settings));
        Some(LastingDifference {
            problem: add_place(self, self.explain(problem, &differences)),
            subjects: named.flat_map(ValueDifference::list_search_terms).collect(),
            blocks: blocks.clone().unwrap_or_default(),
            consent: consent.clone(),
            excused_by: Vec::new(),
        })
    }

    fn warn(&self, facts: &Facts) -> Option<Problem> {
        let warning = self.attributes.warning.as_ref()?;
        let differences = self.list_differences(facts).ok()?;
        let subjects = differences.first()?.list_search_terms().into_iter().map(ProblemSubject::Value);
        Some(self.explain(Problem::warning(warning).about(subjects), &differences))
    }

    fn simulate(&self, facts: &mut Facts) {
        let fact = InForceFact { status: "0".to_owned(), stdout: self.format_values().into(), stderr: String::new() };
        facts.put(&self.request(), &fact);
    }
}

impl InForceResource {
    fn request(&self) -> FactRequest {
        InForceFact::request(&self.prepend_values_variable(&self.attributes.read))
    }

    fn list_values(&self) -> impl Iterator<Item = &(String, String)> {
        self.attributes.values.iter().flat_map(|values| &values.0)
    }

    fn prepend_values_variable(&self, script: &str) -> String {
        format!("values={}\n{script}", shell::quote(self.format_values().trim_end_matches('\n')))
    }

    /// The wanted values as `read` prints them when nothing differs: name, tab, value, tab, and an empty source.
    fn format_values(&self) -> String {
        self.list_values().map(|(name, value)| format!("{name}\t{value}\t\n")).collect()
    }

    /// Compares the output of `read` with `values`. Fails with the message of the script, if the script has failed.
    fn list_differences(&self, facts: &Facts) -> Result<Vec<ValueDifference>, String> {
        let InForceFact { status, stdout, stderr } = facts.read(&self.request())?;
        if status != "0" {
            return Err(format!("the script ended with status {status}: {}", stderr.trim()));
        }

        let stdout = String::from_utf8_lossy(&stdout);
        let lines = stdout.split('\n').filter(|line| !line.is_empty());
        if self.attributes.values.is_none() {
            let to_difference = |attribute| ValueDifference { attribute, source: None, is_secret: false };
            return Ok(lines.map(|line| to_difference(AttributeDiff::new("found", Some(line), None))).collect());
        }

        let compare = |(name, wanted): &(String, String)| {
            // A line is `NAME<tab>VALUE`, and may end with `<tab>SOURCE`. Without a line for the name, `found` is `None`.
            let columns = lines.clone().find_map(|line| line.strip_prefix(name)?.strip_prefix('\t'));
            let (found, source) = columns.map(|columns| columns.rsplit_once('\t').unwrap_or((columns, ""))).unzip();
            (found != Some(wanted)).then(|| ValueDifference {
                is_secret: facts.secrets.is_in(wanted.as_bytes()),
                attribute: AttributeDiff::new(name, found, Some(wanted)),
                source: source.and_then(non_empty).map(str::to_owned),
            })
        };
        Ok(self.list_values().filter_map(compare).collect())
    }

    /// Returns the `repair` script if it can help. It cannot while another setting overrides one of the values.
    fn find_repair(&self, differences: &[ValueDifference]) -> Option<&str> {
        let can_help = !differences.is_empty() && differences.iter().all(|difference| difference.source.is_none());
        self.attributes.repair.as_deref().filter(|_| can_help)
    }

    /// Adds a note for each difference, up to `MOST_NAMED`, and the declared `help`.
    fn explain(&self, problem: Problem, differences: &[ValueDifference]) -> Problem {
        let omitted = differences.len().saturating_sub(MOST_NAMED);
        let notes = differences.iter().take(MOST_NAMED).map(ValueDifference::describe);
        let problem = notes.chain((omitted > 0).then(|| format!("and {omitted} more"))).fold(problem, Problem::note);
        self.attributes.help.iter().fold(problem, Problem::help)
    }
}

impl ValueDifference {
    /// Returns texts to search for in the data, to find the place that causes the difference. A value as short as `yes` is
    /// left out, because it could belong to any other key.
    fn list_search_terms(&self) -> Vec<String> {
        let AttributeDiff { name, before, after } = &self.attribute;
        // `after` is missing if the resource has no `values`. `before` is then a whole line that `read` has printed, and
        // the terms are the parts that it quotes in backticks.
        let Some(wanted) = after else {
            return before.iter().flat_map(|line| line.split('`').skip(1).step_by(2)).map(str::to_owned).collect();
        };
        let wanted = Some(wanted.as_str()).filter(|wanted| wanted.len() > 3);
        // A name may have several words, of which the data may have only the first.
        [Some(name.as_str()), wanted, name.split(' ').next()].into_iter().flatten().map(str::to_owned).collect()
    }

    /// Returns the options and ports that the difference mentions, as the program spells them.
    fn list_settings(&self) -> Vec<ProblemSubject> {
        let AttributeDiff { name, before, after } = &self.attribute;
        let values = before.iter().chain(after).filter(|_| !self.is_secret);
        let texts = [name].into_iter().chain(values).chain(&self.source);
        texts.flat_map(|text| ProblemSubject::read_program_output(text)).collect()
    }

    fn describe(&self) -> String {
        let AttributeDiff { name, before, after } = &self.attribute;
        let Some(wanted) = after else { return before.clone().unwrap_or_default() };
        let found = match before {
            None => "not set".to_owned(),
            Some(found) if self.is_secret && !found.is_empty() => "another value".to_owned(),
            Some(found) => format!("`{found}`"),
        };
        let source = self.source.as_ref().map(|source| format!(", because of {source}")).unwrap_or_default();
        format!("`{name}` is {found}, not `{wanted}`{source}")
    }
}

//! `in_force`: the values that a program really uses, read from the node in each plan and after each run.

use super::command_settings::ScriptGuard;
use crate::common_methods;
use crate::resource::AttributeType::{Code, Flag, Ids, Pairs, Text};
use crate::resource::files::path::add_place;
use crate::resource::*;
use suil_base::core::{ProblemSubject, problem::ProblemKind, shell};

pub const KIND: ResourceKind = ResourceKind {
    name: "in_force",
    purpose: "Verifies that a program really uses the values that you configured.",
    naming: ResourceNaming::TITLE,
    attributes: ATTRIBUTES,
    build,
    join: None,
    facts: &[("in_force", &["status stdout stderr"])],
    footprint: |_| Footprint::without_paths(Reach::Program),
    tools: &[],
    failure: FailedChange::Partial,
    undo: UndoRule::ByChange("its `repair` has no `undo`"),
    // It leaves nothing that suil knows.
    removal: None,
    mount_order: MountOrder::ByPath,
};

const ATTRIBUTES: &[Attribute] = &[
    Code.named(
        "read",
        "a read-only script that prints one setting per line: its name, its value and optionally where it is set, \
         separated by tabs",
    )
    .required(),
    Pairs.named("values", "the expected value for each name; the scripts get them in `$values`"),
    Code.named(
        "repair",
        "a script, such as a reload, that runs if values differ and `read` does not say where they are set",
    ),
    Flag.named("guards_access", "`yes` tests a new login after `repair`").defaults_to("no").for_stock_modules(),
    Code.named("undo", "a shell command that takes `repair` back"),
    Text.named("warning", "a text to show as a warning if a value differs, instead of failing"),
    Ids.named("blocks", "resources that must not change while a value differs"),
    Text.named("consent", "with `blocks`: the name for `--take-over`, with which the user accepts the difference")
        .for_stock_modules(),
    Text.named("help", "advice to add to the message about a difference"),
];

/// The number of differences that a message names.
const NAMED: usize = 20;

#[derive(Debug)]
struct InForceResource {
    common: CommonAttributes,
    read: String,
    /// `None`: each line that `read` prints is a difference.
    values: Option<Vec<(String, String)>>,
    repair: Option<String>,
    guard: ScriptGuard,
    warning: Option<String>,
    blocks: Vec<ResourceId>,
    consent: Option<String>,
    help: Option<String>,
}

/// A value that the program does not use.
struct ValueDifference {
    attribute: AttributeDiff,
    /// The place of the setting that wins. `None`: the program has only left its files, or has not read them.
    source: Option<String>,
    /// True if the wanted value contains a secret.
    is_secret: bool,
}

fn build(from: &ResourceAttributes<'_>) -> Result<Arc<dyn Resource>, Problem> {
    let resource = InForceResource {
        common: from.common(from.name)?,
        read: from.required("read")?,
        values: from.value("values").map(|values| read_values(from, values)).transpose()?,
        repair: from.text("repair")?,
        guard: ScriptGuard::read(from)?,
        warning: from.line("warning")?,
        blocks: from.ids("blocks")?,
        consent: from.line("consent")?,
        help: from.line("help")?,
    };
    let given = ["repair", "warning", "blocks"].into_iter().filter(|key| from.value(key).is_some());
    if let [first, second, ..] = given.collect::<Vec<_>>()[..] {
        return Err(from
            .problem(&format!("it has both `{first}` and `{second}`"))
            .about_attribute(first)
            .about_attribute(second)
            .expected("expected one of the two"));
    }
    Ok(Arc::new(resource))
}

fn read_values(from: &ResourceAttributes<'_>, values: &PlainValue) -> Result<Vec<(String, String)>, Problem> {
    let wrong = |what: &str| from.problem(what).expected("expected names and texts, such as `{\"port\": \"5432\"}`");
    let read = |(name, value): (&String, &PlainValue)| match value.as_str() {
        _ if name.is_empty() || name.contains(char::is_control) => {
            Err(wrong(&format!("`values` contains the name `{}`", name.escape_debug())))
        }
        Some(text) if text.contains(['\n', '\0']) => Err(wrong(&format!("`{name}` in `values` is not one line"))),
        Some(text) => Ok((name.clone(), text.to_owned())),
        None => Err(wrong(&format!("`{name}` in `values` is {}", value.type_name()))),
    };
    values.as_map().ok_or_else(|| wrong("`values` is no mapping"))?.iter().map(read).collect()
}

impl Resource for InForceResource {
    common_methods!("in_force");

    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request()]
    }

    fn request_verification(&self) -> Option<FactRequest> {
        (self.warning.is_none() && self.consent.is_none()).then(|| self.request())
    }

    fn wanted(&self) -> PlainValue {
        self.values
            .iter()
            .flatten()
            .map(|(name, value)| (format!("value of {name}"), PlainValue::from(value)))
            .collect()
    }

    /// Only a repair is an operation. After a change of what it needs, the facts of the plan say nothing.
    fn compare(&self, facts: &Facts, effects: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let is_outdated = self.common.needs.iter().any(|need| effects.changed.contains(need));
        let differences = self.list_differences(facts).unwrap_or_default();
        let Some(repair) = self.find_repair(&differences).filter(|_| !is_outdated) else { return Ok(Vec::new()) };
        let attributes = differences.into_iter().map(|difference| difference.attribute).collect();
        Ok(vec![ResourceChange {
            title: format!("restore {}", self.name()),
            diff: ResourceDiff { attributes, text: None },
            action: OperationAction::script(format!("(\nset +u\n{}\n)\n", self.add_values(repair))),
            shown_code: Some(repair.to_owned()),
            guards_access: self.guard.guards_access,
            undo: self.guard.build_undo(repair, true, str::to_owned),
            ..ResourceChange::default()
        }])
    }

    fn verify(&self, facts: &Facts) -> Option<LastingDifference> {
        match self.list_differences(facts) {
            Err(words) => {
                let kind = if self.warning.is_some() { ProblemKind::Warning } else { ProblemKind::Failed };
                let subjects = ProblemSubject::read_program_output(&words);
                let problem =
                    Problem::new(format!("cannot read `{}`", self.name())).about(subjects).note(words).kind(kind);
                Some(LastingDifference { problem: add_place(self, problem), ..LastingDifference::default() })
            }
            Ok(found) if found.is_empty() || self.warning.is_some() || self.find_repair(&found).is_some() => None,
            Ok(found) => {
                let settings = found.iter().take(NAMED).flat_map(ValueDifference::list_settings);
                // A question has no failed check, so its name says what would happen.
                let what = if self.consent.is_some() {
                    self.name().to_owned()
                } else {
                    format!("the check `{}` failed", self.name())
                };
                let problem = Problem::new(what).about(settings);
                Some(LastingDifference {
                    problem: add_place(self, self.explain(problem, &found)),
                    subjects: found.iter().take(NAMED).flat_map(ValueDifference::list_subjects).collect(),
                    blocks: self.blocks.clone(),
                    consent: self.consent.clone(),
                    excused_by: Vec::new(),
                })
            }
        }
    }

    fn warn(&self, facts: &Facts) -> Option<Problem> {
        let warning = self.warning.as_ref()?;
        let differences = self.list_differences(facts).ok().filter(|found| !found.is_empty())?;
        let subjects = differences.first()?.list_subjects().into_iter().map(ProblemSubject::Value);
        Some(self.explain(Problem::warning(warning).about(subjects), &differences))
    }

    fn simulate(&self, facts: &mut Facts) {
        let fields = FactFields::from_pairs([("status", "0"), ("stdout", &self.format_values()), ("stderr", "")]);
        facts.insert(self.request(), FactAnswer::Known(fields));
    }
}

impl InForceResource {
    fn request(&self) -> FactRequest {
        FactRequest::new(KIND.name, [self.add_values(&self.read).as_str()])
    }

    fn add_values(&self, script: &str) -> String {
        format!("values={}\n{script}", shell::quote(self.format_values().trim_end_matches('\n')))
    }

    fn format_values(&self) -> String {
        self.values.iter().flatten().map(|(name, value)| format!("{name}\t{value}\t\n")).collect()
    }

    /// # Errors
    /// The script has failed; the message is its own.
    fn list_differences(&self, facts: &Facts) -> Result<Vec<ValueDifference>, String> {
        let fields = facts.known_fields(&self.request())?;
        let [status, stdout, stderr] = ["status", "stdout", "stderr"].map(|name| fields.text(name).unwrap_or_default());
        if status != "0" {
            return Err(format!("the script ended with status {status}: {}", stderr.trim()));
        }
        let lines = stdout.split('\n').filter(|line| !line.is_empty());
        let Some(values) = &self.values else {
            let attribute = |line: &str| AttributeDiff { name: "found".into(), before: Some(line.into()), after: None };
            return Ok(lines
                .map(|line| ValueDifference { attribute: attribute(line), source: None, is_secret: false })
                .collect());
        };
        let compare = |(name, wanted): &(String, String)| {
            let rest = lines.clone().find_map(|line| line.strip_prefix(name)?.strip_prefix('\t'));
            let (found, source) = rest.map(|rest| rest.rsplit_once('\t').unwrap_or((rest, ""))).unzip();
            (found != Some(wanted)).then(|| ValueDifference {
                is_secret: facts.secrets.is_in(wanted.as_bytes()),
                attribute: AttributeDiff {
                    name: name.clone(),
                    before: found.map(str::to_owned),
                    after: Some(wanted.clone()),
                },
                source: source.filter(|source| !source.is_empty()).map(str::to_owned),
            })
        };
        Ok(values.iter().filter_map(compare).collect())
    }

    /// A repair cannot help while another setting wins.
    fn find_repair(&self, differences: &[ValueDifference]) -> Option<&str> {
        let can_help = !differences.is_empty() && differences.iter().all(|difference| difference.source.is_none());
        self.repair.as_deref().filter(|_| can_help)
    }

    fn explain(&self, problem: Problem, differences: &[ValueDifference]) -> Problem {
        let rest = differences.len().saturating_sub(NAMED);
        let notes = differences.iter().take(NAMED).map(ValueDifference::describe);
        let problem = notes.chain((rest > 0).then(|| format!("and {rest} more"))).fold(problem, Problem::note);
        self.help.iter().fold(problem, Problem::help)
    }
}

impl ValueDifference {
    /// The texts by which the data may name it. A value as short as `yes` could be that of any other key.
    fn list_subjects(&self) -> Vec<String> {
        let AttributeDiff { name, before, after } = &self.attribute;
        let Some(wanted) = after else {
            return before.iter().flat_map(|line| line.split('`').skip(1).step_by(2)).map(str::to_owned).collect();
        };
        let wanted = Some(wanted.as_str()).filter(|wanted| wanted.len() > 3);
        [Some(name.as_str()), wanted, name.split(' ').next()].into_iter().flatten().map(str::to_owned).collect()
    }

    /// The options and ports that it names, as the program spells them.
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

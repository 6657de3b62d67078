//! Takes over the cron jobs that Ansible's `cron` module has written, each after a line `#Ansible: NAME`.
//!
//! A *twin* is a job of Ansible that matches a `cron` resource. suil changes or removes the twin, so that the job does not run twice.

use super::cron_job::CronAttributes;
use crate::resource::shared::*;
use suil_base::core::shell;

#[derive(Fields)]
struct AnsibleJobsFact {
    /// The record of one [`AnsibleJob`] on each line.
    jobs: Vec<String>,
}

/// A job of Ansible, or a line of a file in `/etc/cron.d`.
#[derive(PartialEq)]
struct CronLine<'a> {
    schedule: Vec<&'a str>,
    user: &'a str,
    command: &'a str,
}

impl<'a> CronLine<'a> {
    /// `user` is the owner of a personal crontab, whose lines have no user. With `None`, the user is read from the line.
    fn parse(line: &'a str, user: Option<&'a str>) -> Option<CronLine<'a>> {
        let mut rest = line.trim();
        // A schedule is a word such as `@daily`, or five fields. Ansible puts `#` before a disabled job.
        let schedule_words = if rest.trim_start_matches('#').starts_with('@') { 1 } else { 5 };
        let mut take_word = || {
            let (word, after) = rest.split_once([' ', '\t'])?;
            rest = after.trim_start();
            Some(word)
        };
        let schedule = (0..schedule_words).map(|_| take_word()).collect::<Option<_>>()?;
        let user = user.or_else(take_word)?;
        Some(CronLine { schedule, user, command: rest })
    }

    /// The line as it is written in `file`. Only the files in `/etc` have a column for the user.
    fn format_for(&self, file: &str) -> String {
        let user = file.starts_with("/etc/").then_some(self.user);
        self.schedule.iter().copied().chain(user).chain([self.command]).collect::<Vec<_>>().join(" ")
    }
}

struct AnsibleJob<'a> {
    /// The line of the fact: the file, the name and the job, with tabs between them.
    record: &'a str,
    file: &'a str,
    name: &'a str,
    line: CronLine<'a>,
}

impl<'a> AnsibleJob<'a> {
    fn parse(record: &'a str) -> Option<AnsibleJob<'a>> {
        let (file, rest) = record.split_once('\t')?;
        let (name, text) = rest.split_once('\t')?;
        // A crontab outside `/etc` is named after its user.
        let owner = if file.starts_with("/etc/") { None } else { file.rsplit('/').next() };
        Some(AnsibleJob { record, file, name, line: CronLine::parse(text, owner)? })
    }

    /// Replaces the job in its file, or removes it. The old command is not shown, because a crontab is private.
    fn build_change(&self, wanted: Option<&CronLine>) -> ResourceChange {
        let schedule = |line: &CronLine| line.schedule.join(" ");
        let mut diff = ResourceDiff::default();
        if wanted.is_none_or(|line| line.schedule != self.line.schedule) {
            diff.add("schedule", Some(&schedule(&self.line)), wanted.map(schedule).as_deref());
        }
        if let Some(line) = wanted.filter(|line| line.command != self.line.command) {
            diff.add("command", Some("another one"), Some(line.command));
        }
        let text = wanted.map_or(String::new(), |line| line.format_for(self.file));
        let (verb, title) = match wanted {
            Some(_) => (OperationVerb::Change, format!("change Ansible's job {} in {}", self.name, self.file)),
            None => (OperationVerb::Remove, format!("remove Ansible's job {} from {}", self.name, self.file)),
        };
        let script = format!("ansible_job_set {}\n", shell::join([self.file, self.name, &text]));
        // The script saves the file for an undo itself.
        let undo = Undo::needless();
        ResourceChange { verb, title, undo, diff, action: OperationAction::script(script), ..ResourceChange::default() }
    }
}

/// The *place* of a job: the name and the file under which Ansible would look for it. If suil writes the job there, a
/// user can return to Ansible without getting a second copy.
#[derive(Debug)]
pub(super) struct AnsiblePlace {
    name: String,
    user: String,
    /// `None` for the crontab of the user.
    pub file: Option<String>,
}

impl AnsiblePlace {
    pub fn read(from: &ResourceAttributes<'_>, attributes: &CronAttributes) -> Result<Option<AnsiblePlace>, Problem> {
        let file = attributes.ansible_file.as_deref();
        let Some(name) = attributes.ansible_name.clone() else {
            return file.map_or(Ok(None), |_| Err(from.attribute_problem("ansible_name", "is missing")));
        };
        if from.content.is_some() || attributes.environment.is_some() {
            return Err(from
                .attribute_problem("ansible_name", "is for a single line")
                .expected("expected no `content` or `environment`"));
        }

        if attributes.command.as_ref().is_some_and(|command| shell::escape_for_cron(command) != *command) {
            let problem = from.attribute_problem("command", "has a `%`, at which cron cuts Ansible's job");
            return Err(problem.expected("expected `\\%`"));
        }

        let file = file.map(|file| file.strip_prefix("/etc/cron.d/").unwrap_or(file));
        if file.is_some_and(|file| file.contains('/') || file.starts_with('.') || file.is_empty()) {
            return Err(from.attribute_problem("ansible_file", "is not a file in /etc/cron.d"));
        }

        // The job is found by the name of the resource, which must not fit other jobs too.
        let vanishes_from_name = |word: &str| word.contains(char::is_alphabetic) && simplify_job_name(word).is_empty();
        if name.split_whitespace().any(vanishes_from_name) {
            return Err(from.attribute_problem("ansible_name", "has a word without Latin letters"));
        }
        let user = attributes.user.clone();
        let expected = name_ansible_job(file.unwrap_or(&user), &name);
        if from.name != expected {
            let problem = from.problem("its name does not match `ansible_name`");
            return Err(problem.expected(format!("expected `{expected}`")));
        }
        Ok(Some(AnsiblePlace { name, user, file: file.map(|file| format!("/etc/cron.d/{file}")) }))
    }

    /// The name under which the node lists the job as managed by suil: `anna-backup of anna: Backup`. A job in
    /// `/etc/cron.d` has its file in place of the user.
    pub fn name_entry(&self, resource_name: &str) -> String {
        format!("{resource_name} of {}: {}", self.file.as_ref().unwrap_or(&self.user), self.name)
    }

    /// Splits such a name into the name of the resource and the attributes of its place. `None` for a job without a place.
    pub fn parse_entry(entry: &str) -> Option<(&str, [(&str, &str); 2])> {
        let (resource_name, place) = entry.split_once(" of ")?;
        let (owner, name) = place.split_once(": ")?;

        let owner_key = if owner.starts_with('/') { "ansible_file" } else { "user" };
        Some((resource_name, [(owner_key, owner), ("ansible_name", name)]))
    }

    fn build_creation(&self, line: &CronLine) -> ResourceChange {
        // For the shell function, an empty file means the crontab of the user.
        let file = self.file.as_deref().unwrap_or_default();
        let shown = self.file.clone().unwrap_or_else(|| format!("the crontab of {}", line.user));
        let text = line.format_for(file);
        let script = format!("ansible_job_add {}\n", shell::join([file, &self.name, &text, line.user]));

        ResourceChange {
            verb: OperationVerb::Create,
            title: format!("add the job {} to {shown}", self.name),
            // The script saves the file for an undo itself.
            undo: Undo::needless(),
            action: OperationAction::script(script),
            diff: ResourceDiff::of("job", None, Some(&text)),
            ..ResourceChange::default()
        }
    }
}

/// The parts of a `cron` resource by which its twins are found.
#[derive(Debug)]
pub(super) struct WantedJobs {
    pub name: String,
    /// The content of its file in `/etc/cron.d`, with the command as it is declared; empty if the job should be absent.
    pub content: String,
    /// True if its command was moved to a private script, for example because of a secret, so that the job cannot stay
    /// in Ansible's line.
    pub has_script: bool,
    /// The user of a job that should be absent.
    pub absent_user: Option<String>,
    pub place: Option<AnsiblePlace>,
}

pub(super) fn request_ansible_jobs() -> FactRequest {
    FactRequest::typed::<AnsibleJobsFact>("ansible_jobs", ["-"]).outside_state()
}

impl WantedJobs {
    /// Adjusts the `changes` of the resource's file for its twins. A single job stays where Ansible has written it, because
    /// it may need the variables of that file. Otherwise the twins are removed.
    pub fn replace_twins(&self, facts: &Facts, mut changes: Vec<ResourceChange>) -> Vec<ResourceChange> {
        let records = read_records(facts);
        let twins = self.find_twins(&records);
        let is_own_file = |job: &AnsibleJob| job.file.strip_prefix("/etc/cron.d/") == Some(self.name.as_str());
        let is_new = changes.iter().any(|change| change.verb == OperationVerb::Create);
        let is_one_line = self.content.lines().count() == 1 && !self.has_script;
        let single_job = if is_one_line { CronLine::parse(&self.content, None) } else { None };

        match (single_job, twins.as_slice(), &self.place) {
            // The twin is updated where it is, and no file of suil is written.
            (Some(wanted), [twin], _) if is_new || is_own_file(twin) => {
                return (wanted != twin.line).then(|| twin.build_change(Some(&wanted))).into_iter().collect();
            }
            // A new job with a place is written as Ansible would write it.
            (Some(wanted), [], Some(place)) if is_new => return vec![place.build_creation(&wanted)],
            _ => {}
        }

        // A twin in the resource's own file is replaced with that file.
        changes.extend(twins.iter().filter(|job| !is_own_file(job)).map(|job| job.build_change(None)));
        changes
    }

    pub fn simulate(&self, facts: &mut Facts) {
        let records = read_records(facts);
        let twins = self.find_twins(&records);
        let kept = records.iter().filter(|record| twins.iter().all(|job| job.record != record.as_str()));
        facts.put(&request_ansible_jobs(), &AnsibleJobsFact { jobs: kept.cloned().collect() });
    }

    /// The jobs that equal a wanted one, or have its user and the name of the resource. With a place, only the name decides.
    fn find_twins<'r>(&self, records: &'r [String]) -> Vec<AnsibleJob<'r>> {
        let lines =
            self.content.lines().filter(|line| line.starts_with(|c: char| c.is_ascii_digit() || "*@".contains(c)));
        let wanted: Vec<CronLine> = lines.filter_map(|line| CronLine::parse(line, None)).collect();
        let is_twin = |job: &AnsibleJob| {
            let has_full_name = name_ansible_job(job.file, job.name) == simplify_job_name(&self.name);
            if self.place.is_some() {
                return has_full_name;
            }

            let has_user = self.absent_user.as_deref() == Some(job.line.user)
                || wanted.iter().any(|line| line.user == job.line.user);
            let has_name = has_full_name || simplify_job_name(job.name) == simplify_job_name(&self.name);
            wanted.contains(&job.line) || (has_user && has_name)
        };
        records.iter().filter_map(|record| AnsibleJob::parse(record)).filter(is_twin).collect()
    }
}

fn read_records(facts: &Facts) -> Vec<String> {
    facts.read(&request_ansible_jobs()).map(|fact: AnsibleJobsFact| fact.jobs).unwrap_or_default()
}

/// The name that means exactly one job of Ansible: `anna-backup` for "Backup" in the crontab or the file `anna`.
pub fn name_ansible_job(file: &str, name: &str) -> String {
    simplify_job_name(&format!("{} {name}", file.rsplit('/').next().unwrap_or_default()))
}

/// "Backup the DB" is the job `backup-the-db`.
fn simplify_job_name(name: &str) -> String {
    let words = name.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join("-").to_ascii_lowercase()
}

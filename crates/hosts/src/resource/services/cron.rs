//! `cron`: one job, as a file of its own in `/etc/cron.d`, or under BusyBox as a line in the file of its user.

use super::ansible_jobs::{self, AnsiblePlace, WantedJobs, request_ansible_jobs};
use super::cron_job::{CronJob, check_crontab, find_script_path};
use super::crontab_job::{CrontabJob, compare_crontab_job, request_crontab_job, simulate_crontab_job};
use super::job_user::{check_job_user, list_crontab_users, request_account};
use super::private_file::PrivateFile;
use crate::file_methods;
use crate::resource::AttributeType::{Code, Text, Texts};
use crate::resource::files::file::FileResource;
use crate::resource::files::file_access::DesiredAccess;
use crate::resource::files::path::{self, ContentDetail, PathState};
use crate::resource::*;

pub const KIND: ResourceKind = ResourceKind {
    name: "cron",
    purpose: "Runs a command on a schedule, with cron.",
    naming: ResourceNaming { placeholder: "NAME", meaning: "the file's name in `/etc/cron.d`, without dots" },
    attributes: ATTRIBUTES,
    build,
    join: None,
    facts: &[
        ("cron_daemon", &["daemon"]),
        ("crontab_job", &["lines"]),
        (ansible_jobs::FACT, &["jobs"]),
        ("account", &["account"]),
    ],
    footprint: find_footprint,
    tools: &[],
    failure: FailedChange::Unchanged,
    undo: UndoRule::BY_CHANGE,
    removal: Some(RemovalRule {
        build: build_removal,
        ..RemovalRule::by_ensure(RemovalTurn::Jobs, RemovalGuard::Never)
    }),
    mount_order: MountOrder::ByPath,
};

const ATTRIBUTES: &[Attribute] = &[
    Text.named("schedule", "five fields such as `\"30 3 * * *\"`, or a word such as `\"@daily\"`")
        .required_when("without a whole file"),
    Code.named("command", "a shell command on one line").required_when("without a whole file"),
    Text.named("user", "the user who runs the command").defaults_to("root"),
    Texts.named("environment", "variables as `NAME=value`, such as `MAILTO=ops@example.com`"),
    Text.named("content", "the text of the whole file, instead of `schedule` and `command`"),
    Attribute::SOURCE,
    Attribute::TEMPLATE,
    Attribute::ensure("`absent` removes the job"),
    Text.named("ansible_name", "writes the job as Ansible would for this `name`").for_stock_modules(),
    Text.named("ansible_file", "the job's `cron_file` in Ansible").for_stock_modules(),
];

/// The daemon on systems that call it `crond`.
const CROND: &str = "/usr/sbin/crond";

#[derive(Debug)]
struct CronResource {
    file: FileResource,
    /// Has the command and its variables if they do not fit in the crontab, and is absent otherwise.
    script: PrivateFile,
    /// The file as it would be without the script. Ansible's twins of the job are found by it.
    written_crontab: String,
    /// The users of the jobs, except root.
    users: Vec<String>,
    /// The user whose job should be absent.
    absent_user: Option<String>,
    ansible_place: Option<AnsiblePlace>,
    /// The same job for the cron of BusyBox, or why that cannot run it. `None` if it should be absent.
    crontab_job: Option<Result<CrontabJob, String>>,
}

fn build(from: &ResourceAttributes<'_>) -> Result<Arc<dyn Resource>, Problem> {
    let plain = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    if !from.name.chars().all(plain) {
        return Err(from
            .problem("cron does not read a file of this name")
            .expected("expected letters, digits, `-` and `_`"));
    }
    let present = from.present()?;
    let ansible_place = AnsiblePlace::read(from)?;

    let written = if present && from.content.is_none() { Some(CronJob::read(from)?) } else { None };
    let mut job = written.clone();
    // Ansible must find its own line again, so that line stays as it is.
    let script = job.as_mut().filter(|_| ansible_place.is_none()).and_then(|job| job.move_to_script(from));
    let script_owner = job.as_ref().map_or("root", |job| &job.user);
    let script = PrivateFile::build(from, &find_script_path(from.name), script_owner, script)?;

    let content = match (&from.content, &job) {
        (_, Some(job)) => Some(FileContent::Bytes(job.format_crontab().into_bytes().into())),
        _ if !present => None,
        // cron ignores a file without a line end after the last line.
        (Some(FileContent::Bytes(bytes)), _) if !bytes.ends_with(b"\n") => {
            Some(FileContent::Bytes([&bytes[..], b"\n"].concat().into()))
        }
        (content, _) => content.clone(),
    };
    if let Some(FileContent::Bytes(bytes)) = &content {
        check_crontab(from, &String::from_utf8_lossy(bytes))?;
    }

    let crontab_job = present.then(|| match &job {
        Some(job) => CrontabJob::new(&job.schedule, &job.user, &job.command, &job.list_settings()),
        None => Err("it has no files for several users: declare each job with `schedule` and `command`".to_owned()),
    });
    let written_crontab = match (&written, &content) {
        (Some(job), _) => job.format_crontab(),
        (_, Some(FileContent::Bytes(bytes))) => String::from_utf8_lossy(bytes).into_owned(),
        (_, Some(_)) => "?".to_owned(),
        (_, None) => String::new(),
    };

    // cron reads its files as root, and ignores those that others can write.
    let access = DesiredAccess::root(from.secrets.choose_file_mode(false));
    let file = FileResource {
        sha256: content.as_ref().map(FileContent::sha256),
        content,
        present,
        ..FileResource::new("cron", from.common(from.name)?, format!("/etc/cron.d/{}", from.name), access)
    };
    let absent_user = if present { None } else { Some(from.account("user")?.unwrap_or("root".to_owned())) };
    let users = list_crontab_users(&written_crontab);
    Ok(Arc::new(CronResource { file, script, written_crontab, users, absent_user, ansible_place, crontab_job }))
}

/// The place does not count, so a job that gains or loses `ansible_name` has not left the data.
fn find_footprint(entry: &str) -> Footprint {
    let name = AnsiblePlace::parse_entry(entry).map_or(entry, |(name, _)| name);
    let mut footprint = Footprint::of_path(&format!("/etc/cron.d/{name}"));
    footprint.paths.push(find_script_path(name));
    footprint
}

fn build_removal(entry: &ResourceId) -> BuiltResource {
    match AnsiblePlace::parse_entry(entry.name()) {
        Some((name, place)) => build_absent(KIND.name, name, place),
        None => build_absent(KIND.name, entry.name(), []),
    }
}

impl Resource for CronResource {
    file_methods!("cron");

    fn wanted(&self) -> PlainValue {
        let mut wanted = self.file.wanted();
        if let Some(script) = self.script.find_wanted() {
            wanted.set("script", script.wanted());
        }
        wanted
    }

    fn texts(&self) -> Vec<(String, String)> {
        self.script.find_wanted().into_iter().flat_map(|script| script.texts()).chain(self.file.texts()).collect()
    }

    fn hashed_contents(&self) -> Vec<&[u8]> {
        let of_script = self.script.find_wanted().into_iter().flat_map(|script| script.hashed_contents());
        of_script.chain(self.file.hashed_contents()).collect()
    }

    fn find_public_secret(&self, _facts: &Facts) -> Option<PublicSecret> {
        let declaration = self.declaration();
        let is_in_open_file =
            declaration.attributes.get("ansible_file").is_some() && declaration.secrets.has("command");

        is_in_open_file.then(|| PublicSecret {
            whereabouts: "in Ansible's `cron_file`, which all users can read".to_owned(),
            remedy: "remove `ansible_name` and `ansible_file`, and suil keeps the command in a private file".to_owned(),
        })
    }

    fn list_entry(&self) -> ResourceId {
        match &self.ansible_place {
            Some(place) => ResourceId::new(KIND.name, &place.name_entry(self.name())),
            None => self.id(),
        }
    }

    fn requests(&self) -> Vec<FactRequest> {
        let program = self.file.present.then(request_any_daemon);
        let users = self.users.iter().map(|user| request_account(user));
        let job = request_crontab_job(self.name());
        self.script
            .requests()
            .into_iter()
            .chain(self.file.requests())
            .chain([request_daemon(), job, request_ansible_jobs()])
            .chain(program)
            .chain(users)
            .collect()
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        // This package replaces the daemon.
        let cronie = Effect::Package("cronie".to_owned());
        if has_busybox_daemon(facts) && !effects.has(&cronie) && !effects.coming.contains(&cronie) {
            self.users.iter().try_for_each(|user| check_job_user(self, user, facts, effects))?;
            let job = self.crontab_job.as_ref().map(|job| job.as_ref().map_err(|why| self.build_busybox_problem(why)));
            return self.complete_changes(compare_crontab_job(self, job.transpose()?, facts)?, facts, effects, force);
        }
        let daemon = facts.known_fields(&request_any_daemon()).ok().and_then(|fields| fields.text("daemon"));
        let comes = effects.any_package()
            || effects.coming.iter().any(|coming| matches!(coming, Effect::Package(name) if name.contains("cron")));
        if self.file.present && daemon.as_deref() == Some("missing") && !comes {
            let what = format!("cron `{}`: the node has no cron daemon, so the job would never run", self.name());
            let package = if facts.family == "debian" { "cron" } else { "cronie" };
            return Err(path::add_place(self, Problem::new(what)).help(format!(
                "install one, for example with `packages.install: [{package}]`, or declare a timer instead"
            )));
        }
        self.users.iter().try_for_each(|user| check_job_user(self, user, facts, effects))?;
        self.complete_changes(self.file.compare(facts, effects, force)?, facts, effects, force)
    }

    fn request_verification(&self) -> Option<FactRequest> {
        self.file.present.then(request_any_daemon)
    }

    /// The daemon may be off on purpose, and its start would also run the jobs of others. So suil does not start it.
    fn verify(&self, facts: &Facts) -> Option<LastingDifference> {
        let fault =
            facts.known_fields(&self.request_verification()?).ok()?.text("fault").filter(|fault| !fault.is_empty())?;
        let problem = Problem::new(format!("cron jobs may not run: {fault}"))
            .help("list it in `services.units`: as `enabled`, or as `disabled` if no job should run");
        Some(LastingDifference {
            problem: path::add_place(self, problem),
            subjects: vec![self.name().to_owned()],
            excused_by: ["cron", "crond", "cronie"].map(|name| ResourceId::new(super::service::KIND.name, name)).into(),
            ..LastingDifference::default()
        })
    }

    fn claim(&self) -> Option<(&str, PathClaim)> {
        self.file.claim()
    }

    fn simulate(&self, facts: &mut Facts) {
        self.script.simulate(facts);
        self.file.simulate(facts);
        let job = self.crontab_job.as_ref().and_then(|job| job.as_ref().ok());
        simulate_crontab_job(self.name(), job, facts);
        self.wanted_jobs().simulate(facts);
    }
}

impl CronResource {
    /// Adds the changes of the script, and of Ansible's twins of the job.
    fn complete_changes(
        &self,
        changes: Vec<ResourceChange>,
        facts: &Facts,
        effects: &PlannedEffects,
        force: bool,
    ) -> Result<Vec<ResourceChange>, Problem> {
        let changes = self.wanted_jobs().replace_twins(facts, changes);
        Ok(self.script.order_changes(self.script.compare(facts, effects, force)?, changes))
    }

    fn wanted_jobs(&self) -> WantedJobs<'_> {
        WantedJobs {
            name: self.name(),
            content: &self.written_crontab,
            has_script: self.script.find_wanted().is_some(),
            absent_user: self.absent_user.as_deref(),
            place: self.ansible_place.as_ref(),
        }
    }

    fn build_busybox_problem(&self, why: &str) -> Problem {
        let what = format!("cron `{}`: the node has the cron of BusyBox, and {why}", self.name());
        path::add_place(self, Problem::new(what))
            .help("install the package `cronie` before the job, and start its service")
    }
}

/// Asks whether a program on the node reads /etc/cron.d, and whether it is switched on.
fn request_any_daemon() -> FactRequest {
    FactRequest::new("cron_daemon", ["-"])
}

fn request_daemon() -> FactRequest {
    path::request_path(CROND, ContentDetail::Nothing)
}

fn has_busybox_daemon(facts: &Facts) -> bool {
    let found = PathState::read(facts, &request_daemon()).ok();
    found.and_then(|found| found.real).is_some_and(|real| real.ends_with("/busybox"))
}

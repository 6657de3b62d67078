//! `cron`: one job, as a file of its own in `/etc/cron.d`, or under BusyBox as a line in the file of its user.

use super::ansible_jobs::{AnsiblePlace, WantedJobs, request_ansible_jobs};
use super::cron_job::{CronAttributes, CronJob, check_crontab, find_script_path};
use super::crontab_job::{CrontabJob, compare_crontab_job, request_crontab_job, simulate_crontab_job};
use super::private_file::PrivateFile;
use crate::impl_declared;
use crate::resource::files::file::FileResource;
use crate::resource::files::file_access::DesiredAccess;
use crate::resource::shared::facts::job_user::{Presence, check_job_user, list_crontab_users, request_account};
use crate::resource::shared::path::{self, ContentDetail, PathState};
use crate::resource::shared::*;
use lazy_regex::regex_is_match;

pub const KIND: ResourceKind = ResourceKind {
    name: "cron",
    purpose: "Runs a command on a schedule, with cron.",
    naming: ResourceNaming { placeholder: "NAME", meaning: "the file's name in `/etc/cron.d`, without dots" },
    attributes: CronAttributes::TABLE,
    build,
    join: None,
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

#[derive(Fields)]
struct CronDaemonFact {
    daemon: Presence,
    /// Why the daemon runs no jobs; empty if it does.
    fault: Option<String>,
}

#[derive(Debug)]
struct CronResource {
    file: FileResource,
    /// Has the command and its variables if they contain a secret or do not fit in the crontab, and is absent otherwise.
    script: PrivateFile,
    /// Finds the same jobs as Ansible has written them, so that they do not run twice.
    wanted_jobs: WantedJobs,
    /// The users of the jobs, except root.
    users: Vec<String>,
    /// The same job for the cron of BusyBox, or why that cannot run it. `None` if it should be absent.
    crontab_job: Option<Result<CrontabJob, String>>,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    if !regex_is_match!("^[A-Za-z0-9_-]+$", from.name) {
        return Err(from
            .problem("cron does not read a file of this name")
            .expected("expected letters, digits, `-` and `_`"));
    }

    let attributes = CronAttributes::read(from)?;
    let present = attributes.ensure.is_present();
    let ansible_place = AnsiblePlace::read(from, &attributes)?;

    // A whole file in `content` has no single job. `job` differs from `declared_job` once its command is moved to a script.
    let declared_job = if present && from.content.is_none() { Some(CronJob::read(from, &attributes)?) } else { None };
    let mut job = declared_job.clone();
    // With `ansible_name`, Ansible must find its own line again, so that line stays as it is.
    let script_text =
        if ansible_place.is_some() { None } else { job.as_mut().and_then(|job| job.move_to_script(from)) };
    let script_owner = job.as_ref().map_or("root", |job| &job.user);
    let script = PrivateFile::build(from, &find_script_path(from.name), script_owner, script_text)?;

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
    let declared_crontab = match (&declared_job, &content) {
        (Some(job), _) => job.format_crontab(),
        (_, Some(FileContent::Bytes(bytes))) => String::from_utf8_lossy(bytes).into_owned(),
        // The content is not in memory, so its text is not known here. `?` matches no job.
        (_, Some(_)) => "?".to_owned(),
        (_, None) => String::new(),
    };

    // cron reads its files as root, and ignores those that others can write.
    let has_group = false;
    let access = DesiredAccess::root(from.secrets.choose_file_mode(has_group));
    let file = FileResource {
        sha256: content.as_ref().map(FileContent::sha256),
        content,
        present,
        ..FileResource::new("cron", from.common(from.name)?, format!("/etc/cron.d/{}", from.name), access)
    };

    let users = list_crontab_users(&declared_crontab);
    let wanted_jobs = WantedJobs {
        name: from.name.to_owned(),
        content: declared_crontab,
        has_script: script.find_wanted().is_some(),
        absent_user: (!present).then_some(attributes.user),
        place: ansible_place,
    };
    Ok(Arc::new(CronResource { file, script, wanted_jobs, users, crontab_job }))
}

/// `entry` is the name under which the node lists the job: `NAME`, or `NAME of USER_OR_FILE: ANSIBLE_NAME`. Only `NAME`
/// counts, so that adding or removing `ansible_name` does not make it another job.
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

impl_declared!(CronResource, KIND.name, file.common);

impl Resource for CronResource {
    fn wanted(&self) -> PlainValue {
        let mut wanted = self.file.wanted();
        if let Some(script) = self.script.find_wanted() {
            wanted.set("script", script.wanted());
        }
        wanted
    }

    fn wanted_path(&self) -> WantedPath {
        self.file.wanted_path()
    }

    fn texts(&self) -> Vec<(String, String)> {
        self.script.find_wanted().into_iter().flat_map(|script| script.texts()).chain(self.file.texts()).collect()
    }

    fn hashed_contents(&self) -> Vec<&[u8]> {
        let of_script = self.script.find_wanted().into_iter().flat_map(|script| script.hashed_contents());
        of_script.chain(self.file.hashed_contents()).collect()
    }

    fn find_public_secret(&self, _facts: &Facts) -> Option<PublicSecret> {
        let is_in_open_file = self.wanted_jobs.place.as_ref().is_some_and(|place| place.file.is_some())
            && self.declaration().secrets.has("command");

        is_in_open_file.then(|| PublicSecret {
            whereabouts: "in Ansible's `cron_file`, which all users can read".to_owned(),
            remedy: "remove `ansible_name` and `ansible_file`, and suil keeps the command in a private file".to_owned(),
        })
    }

    fn list_entry(&self) -> ResourceId {
        match &self.wanted_jobs.place {
            Some(place) => ResourceId::new(KIND.name, &place.name_entry(self.name())),
            None => self.id(),
        }
    }

    fn requests(&self) -> Vec<FactRequest> {
        let mut requests = [self.script.requests(), self.file.requests()].concat();
        requests.extend([request_crond_path(), request_crontab_job(self.name()), request_ansible_jobs()]);
        requests.extend(self.request_verification());
        requests.extend(self.users.iter().map(|user| request_account(user)));
        requests
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        // The package cronie replaces the daemon of BusyBox.
        let cronie = Effect::Package("cronie".to_owned());
        let uses_busybox = has_busybox_daemon(facts) && !effects.has(&cronie) && !effects.coming.contains(&cronie);
        if self.file.present && !uses_busybox {
            self.check_daemon(facts, effects)?;
        }
        self.users.iter().try_for_each(|user| check_job_user(self, user, facts, effects))?;

        let changes = match &self.crontab_job {
            _ if !uses_busybox => self.file.compare(facts, effects, force)?,
            Some(Err(why)) => {
                let problem = self.problem(&format!("the node has the cron of BusyBox, and {why}"));
                return Err(problem.help("install the package `cronie` before the job, and start its service"));
            }
            Some(Ok(job)) => compare_crontab_job(self, Some(job), facts)?,
            None => compare_crontab_job(self, None, facts)?,
        };
        // A *twin* is the same job as Ansible has written it.
        let changes = self.wanted_jobs.replace_twins(facts, changes);
        Ok(self.script.order_changes(self.script.compare(facts, effects, force)?, changes))
    }

    fn request_verification(&self) -> Option<FactRequest> {
        self.file.present.then(request_daemon)
    }

    /// Reports a daemon that does not run. suil does not start it, because it may be off on purpose, and would also run
    /// jobs that suil does not manage.
    fn verify(&self, facts: &Facts) -> Option<LastingDifference> {
        let fact: CronDaemonFact = facts.read(&self.request_verification()?).ok()?;
        let fault = fact.fault.filter(|fault| !fault.is_empty())?;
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
        self.wanted_jobs.simulate(facts);
    }
}

impl CronResource {
    /// Refuses the job if the node has no daemon, and this plan cannot bring one.
    fn check_daemon(&self, facts: &Facts, effects: &PlannedEffects) -> Result<(), Problem> {
        let is_missing =
            facts.read(&request_daemon()).is_ok_and(|fact: CronDaemonFact| fact.daemon == Presence::Missing);
        let may_be_installed = effects.any_package()
            || effects.coming.iter().any(|coming| matches!(coming, Effect::Package(name) if name.contains("cron")));
        if !is_missing || may_be_installed {
            return Ok(());
        }

        let package = if facts.family == "debian" { "cron" } else { "cronie" };
        let help = format!("install one, for example with `packages.install: [{package}]`, or declare a timer instead");
        Err(self.problem("the node has no cron daemon, so the job would never run").help(help))
    }
}

/// Asks whether a program on the node reads /etc/cron.d, and whether it is switched on.
fn request_daemon() -> FactRequest {
    FactRequest::typed::<CronDaemonFact>("cron_daemon", ["-"])
}

fn request_crond_path() -> FactRequest {
    path::request_path("/usr/sbin/crond", ContentDetail::Nothing)
}

fn has_busybox_daemon(facts: &Facts) -> bool {
    let found = facts.read::<PathState>(&request_crond_path()).ok();
    found.and_then(|found| found.real).is_some_and(|real| real.ends_with("/busybox"))
}

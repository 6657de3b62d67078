//! A cron job for the cron of BusyBox (Alpine). It does not read `/etc/cron.d`, so the job is a marked line in the file of
//! its user.

use super::cron_job::format_export;
use crate::resource::shared::*;
use suil_base::core::shell;

/// The line of a job and its user.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct CrontabJob {
    pub user: String,
    pub line: String,
}

#[derive(Fields)]
struct CrontabFact {
    /// The lines of the job in the files of all users, each after its user and a tab.
    lines: String,
}

impl CrontabJob {
    /// Translates a job of `/etc/cron.d`.
    ///
    /// # Errors
    /// The cron of BusyBox cannot run it. The text continues "the node has the cron of BusyBox, and".
    pub fn new(schedule: &str, user: &str, command: &str, environment: &[String]) -> Result<CrontabJob, String> {
        let mut settings = String::new();
        for setting in environment {
            let (name, value) = setting.split_once('=').unwrap_or((setting, ""));
            if name.trim() == "MAILTO" {
                return Err("it has no `MAILTO`".to_owned());
            }
            settings += &(format_export(name, value) + "; ");
        }
        let line = format!("{} {settings}{command}\n", translate_schedule(schedule)?);
        Ok(CrontabJob { user: user.to_owned(), line })
    }

    fn to_fact(&self) -> String {
        format!("{}\t{}", self.user, self.line.trim_end())
    }
}

/// Writes a schedule with what BusyBox knows: numbers, names, ranges and steps.
fn translate_schedule(schedule: &str) -> Result<String, String> {
    let fields = match schedule.trim() {
        "@reboot" => return Err("it has no `@reboot`: use a script in /etc/local.d".to_owned()),
        "@yearly" | "@annually" => "0 0 1 1 *",
        "@monthly" => "0 0 1 * *",
        "@weekly" => "0 0 * * 0",
        "@daily" | "@midnight" => "0 0 * * *",
        "@hourly" => "0 * * * *",
        fields => fields,
    };
    if fields.contains('~') {
        return Err("it has no random times such as `0~30`".to_owned());
    }
    let mut fields: Vec<String> = fields.split_whitespace().map(str::to_owned).collect();
    if let [_, _, _, _, weekdays] = fields.as_mut_slice() {
        *weekdays = weekdays.split(',').map(translate_sunday).collect::<Result<Vec<_>, _>>()?.join(",");
    }
    Ok(fields.join(" "))
}

/// For BusyBox, Sunday is only 0, and not 7 as well. So `5-7` becomes `5-6,0`.
fn translate_sunday(part: &str) -> Result<String, String> {
    match part.split_once("-7") {
        _ if part == "7" => Ok("0".to_owned()),
        Some(("6", "")) => Ok("6,0".to_owned()),
        Some((first, "")) => Ok(format!("{first}-6,0")),
        Some(_) => Err(format!("it cannot run on `{part}`: write Sunday as 0")),
        None => Ok(part.to_owned()),
    }
}

pub(crate) fn request_crontab_job(name: &str) -> FactRequest {
    FactRequest::typed::<CrontabFact>("crontab_job", [name])
}

/// Compares the job with the crontabs of all users. `job` is `None` if it should be absent.
pub(crate) fn compare_crontab_job(
    resource: &dyn Resource,
    job: Option<&CrontabJob>,
    facts: &Facts,
) -> Result<Vec<ResourceChange>, Problem> {
    let name = resource.name();
    let fact: CrontabFact = facts.require(resource, &request_crontab_job(name))?;
    let found = non_empty(fact.lines.trim_end()).map(str::to_owned);
    let wanted = job.map(CrontabJob::to_fact);
    if found == wanted {
        return Ok(Vec::new());
    }

    let (verb, title, action) = match job {
        Some(job) => {
            let verb = if found.is_some() { OperationVerb::Change } else { OperationVerb::Create };
            let script = OperationAction::script(format!("crontab_set {name} {} \"$1\"\n", shell::quote(&job.user)));
            let action = script.with_upload(FileContent::Bytes(job.line.as_bytes().into()), None);
            (verb, format!("write the cron job {name} of {}", job.user), action)
        }
        None => {
            let action = OperationAction::script(format!("crontab_set {name}\n"));
            (OperationVerb::Remove, format!("remove the cron job {name}"), action)
        }
    };

    let [before, after] = [found, wanted].map(|lines| lines.map(|lines| lines.replace('\t', ": ")));
    let diff = ResourceDiff::of("crontab", before.as_deref(), after.as_deref());
    // The script saves the crontabs for an undo itself.
    Ok(vec![ResourceChange { verb, title, diff, action, undo: Undo::needless(), ..ResourceChange::default() }])
}

pub(crate) fn simulate_crontab_job(name: &str, job: Option<&CrontabJob>, facts: &mut Facts) {
    facts.put(&request_crontab_job(name), &CrontabFact { lines: job.map(CrontabJob::to_fact).unwrap_or_default() });
}

#[cfg(test)]
mod tests {
    use super::CrontabJob;

    #[test]
    fn a_job_is_written_with_what_busybox_knows() {
        let line = |schedule: &str| CrontabJob::new(schedule, "root", "date +%F", &[]).map(|job| job.line);
        for (schedule, fields) in [
            ("@daily", "0 0 * * *"),
            ("5  3 * * mon-fri", "5 3 * * mon-fri"),
            ("0 0 * * 7", "0 0 * * 0"),
            ("0 0 * * 1,5-7", "0 0 * * 1,5-6,0"),
        ] {
            assert_eq!(line(schedule), Ok(format!("{fields} date +%F\n")));
        }
        for schedule in ["@reboot", "0~30 * * * *", "0 0 * * 1-7/2"] {
            assert!(line(schedule).is_err(), "{schedule}");
        }
        let settings = ["A=\"two words\"".to_owned(), "B=1".to_owned()];
        let job = CrontabJob::new("@hourly", "app", "run", &settings).expect("a job");
        assert_eq!(job.line, "0 * * * * export A='two words'; export B=1; run\n");
        assert!(CrontabJob::new("@hourly", "app", "run", &["MAILTO=ops".to_owned()]).is_err());
    }
}

//! A cron job for the cron of BusyBox (Alpine). It does not read `/etc/cron.d`, so the job is a marked line in the file of
//! its user.

use crate::resource::fact_simulation::simulate_answer;
use crate::resource::*;
use suil_base::core::shell;

/// The line of a job and its user.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct CrontabJob {
    pub user: String,
    pub line: String,
}

impl CrontabJob {
    /// Translates a job of `/etc/cron.d`.
    ///
    /// # Errors
    /// The cron of BusyBox cannot run it. The text says why.
    pub fn new(schedule: &str, user: &str, command: &str, environment: &[String]) -> Result<CrontabJob, String> {
        let mut settings = String::new();
        for setting in environment {
            let (name, value) = setting.split_once('=').unwrap_or((setting, ""));
            let (name, value) = (name.trim(), value.trim());
            if name == "MAILTO" {
                return Err("it has no `MAILTO`".to_owned());
            }
            let quoted = ['"', '\''].into_iter().find_map(|quote| value.strip_prefix(quote)?.strip_suffix(quote));
            settings.push_str(&format!("export {name}={}; ", shell::quote(quoted.unwrap_or(value))));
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
    if let Some(day) = fields.get_mut(4) {
        let parts: Result<Vec<String>, String> = day.split(',').map(translate_sunday).collect();
        *day = parts?.join(",");
    }
    Ok(fields.join(" "))
}

/// For BusyBox, Sunday is only 0.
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
    FactRequest::new("crontab_job", [name])
}

/// Compares the job with the files of all users. `job`: `None` if there should be none.
///
/// # Errors
/// The node could not say which jobs it has.
pub(crate) fn compare_crontab_job(
    resource: &dyn Resource,
    job: Option<&CrontabJob>,
    facts: &Facts,
) -> Result<Vec<ResourceChange>, Problem> {
    let name = resource.name();
    let fields = facts
        .known_fields(&request_crontab_job(name))
        .map_err(|words| path::unknown_state_problem(resource, &words))?;
    let found = Some(fields.text("lines").unwrap_or_default().trim_end().to_owned()).filter(|lines| !lines.is_empty());
    let wanted = job.map(CrontabJob::to_fact);
    if found == wanted {
        return Ok(Vec::new());
    }
    let verb = match (&found, &wanted) {
        (None, _) => OperationVerb::Create,
        (_, None) => OperationVerb::Remove,
        _ => OperationVerb::Change,
    };
    let show = |lines: String| lines.replace('\t', ": ");
    let (title, script) = match job {
        Some(job) => (
            format!("write the cron job {name} of {}", job.user),
            format!("crontab_set {name} {} \"$1\"\n", shell::quote(&job.user)),
        ),
        None => (format!("remove the cron job {name}"), format!("crontab_set {name}\n")),
    };
    let content = job.map(|job| FileContent::Bytes(job.line.as_bytes().into()));
    Ok(vec![ResourceChange {
        verb,
        title,
        // The node finds the crontabs, and saves them.
        undo: Undo::needless(),
        diff: ResourceDiff::default().attribute("crontab", found.map(show), wanted.map(show)),
        action: OperationAction {
            uploads: content.into_iter().map(|content| FileUpload { content, beside: None }).collect(),
            ..OperationAction::script(script)
        },
        ..ResourceChange::default()
    }])
}

pub(crate) fn simulate_crontab_job(name: &str, job: Option<&CrontabJob>, facts: &mut Facts) {
    simulate_answer(facts, &request_crontab_job(name), &[], |fields| {
        fields.set("lines", job.map(CrontabJob::to_fact).unwrap_or_default());
    });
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

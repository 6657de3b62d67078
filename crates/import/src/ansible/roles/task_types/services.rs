//! Services and cron jobs.

use super::super::starlark_code::{CodeType, StarlarkCode};
use super::{Calls, ResourceCall, TaskArguments};

const SCHEDULE_FIELDS: [&str; 5] = ["minute", "hour", "day dom", "month", "weekday dow"];

pub fn convert_service(task: &mut TaskArguments) -> Calls {
    let reloads_units = task.take_switch("daemon_reload daemon-reload", false)?;
    task.ignore_if("scope", "system");
    task.ignore("no_block sleep use");
    let name = task.take("name service unit")?;
    let (state, enabled, masked) = (task.take("state")?, task.take_flag("enabled")?, task.take_flag("masked")?);
    // suil makes systemd read changed units before it starts a service, so only a task without a service needs this command.
    let Some(name) = name.filter(|_| state.is_some() || enabled.is_some() || masked.is_some()) else {
        let changes = task.guards.changes.take().or(task.list_earlier()).filter(|_| reloads_units);
        let call =
            ResourceCall::new("command", task.name_command()).with("run", Some("systemctl daemon-reload".into()));
        return changes
            .map(|changes| vec![call.with("triggered_by", changes).with("undo", Some("again".into()))])
            .ok_or_else(|| "it changes no service".to_owned());
    };
    let call = ResourceCall::new("service", name).with("enabled", enabled).with("masked", masked);
    let Some(state) = state else { return Ok(vec![call]) };

    // Ansible's restart and reload also start a stopped service.
    let sets_state = |other: &ResourceCall| {
        other.kind == call.kind && other.name == call.name && other.get("running").or(other.get("")).is_some()
    };
    let is_restart = task.guards.changes.is_some() && !matches!(state.as_str(), Some("started" | "stopped"));
    let starts = is_restart && !task.writer.declared.iter().any(|(_, other)| sets_state(other));
    let call = call.with("running", starts.then(|| true.into()));

    // If an earlier task declares the service too, the restart would come right after the change that triggers it.
    let call = call.with("needs", task.list_earlier().filter(|_| is_restart));

    Ok(vec![match state.as_str() {
        Some(word @ ("started" | "stopped")) => call.with("running", Some((word == "started").into())),
        Some(word @ ("restarted" | "reloaded")) => {
            let changes = task
                .guards
                .changes
                .take()
                .ok_or("it restarts the service in every run: name the reasons in `restart_on`")?;
            call.with(if word == "restarted" { "restart_on" } else { "reload_on" }, changes)
        }
        Some(other) => return Err(format!("the state `{other}` has no counterpart")),
        None => {
            task.accept_omit("state");
            let arguments: Vec<_> = [state].into_iter().chain(task.guards.changes.take()).collect();
            call.with("", StarlarkCode::call("service_state", &arguments, CodeType::Map))
        }
    }])
}

/// Ansible's names are unique only in one crontab or `cron_file`, so the name of the resource begins with that.
pub fn convert_cron(task: &mut TaskArguments) -> Calls {
    let (name, file) = (task.require("name")?, task.take("cron_file")?);
    task.ignore("backup");
    task.ignore_if("disabled env", "false");
    let user = task.take("user")?.or(task.user.take()).filter(|user| user.as_str() != Some("root"));
    let place = file.clone().or(user.clone()).unwrap_or("root".into());
    let full_name = match place.as_str().zip(name.as_str()) {
        Some((place, name)) => suil_hosts::resource::name_ansible_job(place, name).as_str().into(),
        None => StarlarkCode::call("job_name", &[place, name.clone()], CodeType::Text),
    };
    let mut fields = Vec::new();
    for names in SCHEDULE_FIELDS {
        let field = task.take(names)?.unwrap_or("*".into());
        let field = if let Some(argument) = &field.omitted_argument {
            task.accept_omit(argument);
            StarlarkCode::call("cron_field", &[field], CodeType::Text)
        } else {
            field
        };
        fields.extend([field, " ".into()]);
    }
    fields.pop();
    let schedule = StarlarkCode::concat(task.take("special_time")?.map_or(fields, |word| vec!["@".into(), word]));
    let (command, ensure) = (task.take("job value")?, task.take_ensure()?);
    if command.as_ref().is_some_and(|command| command.to_outline().replace("\\%", "").contains('%')) {
        return Err("cron ends its command at the `%`, and suil would escape it".to_owned());
    }
    let call = ResourceCall::new("cron", full_name).with("schedule", command.as_ref().map(|_| schedule));
    let call = call.with("command", command).with("user", user).with("ensure", ensure);
    Ok(vec![call.with("ansible_name", name.to_text()).with("ansible_file", file)])
}

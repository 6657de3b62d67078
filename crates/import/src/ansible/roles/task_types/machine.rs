//! Settings of the machine, and mounts.

use super::{Calls, ResourceCall, TaskArguments};

pub fn convert_name(task: &mut TaskArguments) -> Calls {
    task.ignore_if("use", "systemd");
    Ok(vec![ResourceCall::new(
        if task.task.action == "hostname" { "hostname" } else { "timezone" },
        task.require("name")?,
    )])
}

pub fn convert_sysctl(task: &mut TaskArguments) -> Calls {
    let call = ResourceCall::new("sysctl", task.require("name key")?)
        .with("value", task.take("value val")?.map(|value| value.to_text()));
    let is_set_now = task.take_switch("reload", true)? | task.take_switch("sysctl_set", false)?;
    let call = call.with("file", task.take("sysctl_file")?.unwrap_or("/etc/sysctl.conf".into()));
    Ok(vec![call.with("now", (!is_set_now).then(|| false.into())).with("ensure", task.take_ensure()?)])
}

pub fn convert_kernel_module(task: &mut TaskArguments) -> Calls {
    task.ignore_if("state", "present");
    match task.take_word("persistent", "disabled")?.as_str() {
        "present" => Ok(vec![ResourceCall::new("kernel_module", task.require("name")?)]),
        _ => Err("it loads the module only until the next boot, and `kernel_module` also at each boot".to_owned()),
    }
}

pub fn convert_mount(task: &mut TaskArguments) -> Calls {
    let call = ResourceCall::new("mount", task.require_path("path name")?).with("source", task.take("src")?);
    let call = call.with("type", task.take("fstype")?).with("options", task.take("opts")?);
    let call = call.with("dump", task.take_number("dump")?);
    task.ignore_if("passno", "0");
    match task.take_word("state", "")?.as_str() {
        "mounted" => Ok(vec![call]),
        state @ ("present" | "absent") => Ok(vec![call.with("ensure", Some(state.into()))]),
        other => Err(format!("the state `{other}` has no counterpart")),
    }
}

pub fn convert_reboot(task: &mut TaskArguments) -> Calls {
    let changes = task.guards.changes.take().ok_or("it restarts the machine without a reason that `reboot` knows")?;
    Ok(vec![ResourceCall::new("reboot", task.name_command()).with("triggered_by", changes)])
}

//! Packages, and software from other sources.

use super::super::starlark_code::{CodeForm, CodeType, Precedence, StarlarkCode};
use super::{Calls, ResourceCall, TaskArguments};

pub fn convert_package(task: &mut TaskArguments) -> Calls {
    // suil reads the lists of the repositories again when an installation needs that.
    task.ignore(
        "update_cache update-cache cache_valid_time force_apt_get lock_timeout use_backend update_cache_retries",
    );
    task.ignore_if("use", "auto");
    task.ignore_if("autoremove force upgrade", "false");
    let Some(names) = task.take_list("name pkg package")? else {
        task.ignore("state");
        return Ok(Vec::new());
    };
    let is_special = |name: &StarlarkCode| {
        name.to_outline().contains(['/', '*', '=', '<', '>', ' ']) || name.to_outline().starts_with('@')
    };
    let single = names.find_argument_of("to_list").cloned();
    if names.parts.iter().chain(&single).any(is_special) {
        return Err("it names a file, a group, a pattern or a version: `package` has `source` and `version`".to_owned());
    }

    // A variable may have several names with commas.
    let single = single.filter(|name| {
        name.kind == CodeType::Text
            && !name.to_outline().contains(',')
            && (name.form == CodeForm::LoopVariable || !name.parts.is_empty())
    });
    let call = match (single, names.parts.as_slice()) {
        (Some(name), _) => ResourceCall::new("package", name),
        (_, [name]) if name.kind == CodeType::Text => ResourceCall::new("package", name.clone()),
        _ => ResourceCall { is_list: true, ..ResourceCall::new("package", names) },
    };
    let (state, purges) = (task.take("state")?.unwrap_or("present".into()), task.take_switch("purge", false)?);
    let ensure = match state.as_str() {
        Some("present" | "installed") => None,
        Some("absent" | "removed") => Some(if purges { "purged" } else { "absent" }.into()),
        Some("latest") | None if !purges => Some(state),
        _ => return Err(format!("the state {state} has no counterpart")),
    };
    let call = call.with("ensure", ensure).with("recommends", task.take_flag("install_recommends install-recommends")?);
    // Without `needs`, it would join the transaction of an earlier package, before the resources in between.
    let mut after_first = task.writer.declared.iter().skip_while(|(_, call)| call.kind != "package");
    let needs = task.list_earlier().filter(|_| after_first.any(|(_, call)| call.kind != "package"));
    // For Ansible, an empty release is none.
    let or_none =
        |release: StarlarkCode| release.combine("or", Precedence::Or, &StarlarkCode::atom("None", CodeType::Unknown));
    let source = task
        .take("default_release")?
        .map(|release| if release.constant.is_some() { release } else { or_none(release) });
    task.accept_omit("default_release");
    Ok(vec![call.with("source", source).with("needs", needs)])
}

/// A `repository` would be a second source beside Ansible's file, so the draft keeps that file.
pub fn convert_apt_repository(task: &mut TaskArguments) -> Calls {
    let line = task.require("repo")?;
    let outline = line.to_outline();
    if !outline.starts_with("deb") {
        return Err("it is a PPA, or an expression: declare a `repository`".to_owned());
    }
    let address = outline
        .split(' ')
        .find_map(|word| Some(word.split_once("://")?.1))
        .filter(|address| !address.contains(['{', '@']));
    let words = address.map(|address| {
        address.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).collect::<Vec<_>>()
    });
    let name = task.take("filename")?.or(words.map(|words| words.join("_").as_str().into()));
    let name = name.ok_or("the name of its file depends on an expression: declare a `repository`")?;
    task.ignore("update_cache");
    task.ignore_if("state", "present");
    let path = StarlarkCode::concat(["/etc/apt/sources.list.d/".into(), name, ".list".into()]);
    Ok(vec![ResourceCall::new("line", path).with("line", line).with("create", Some(true.into()))])
}

pub fn convert_download(task: &mut TaskArguments) -> Calls {
    if task.task.argument(&["dest"]).and_then(|path| path.text()).is_some_and(|path| path.ends_with('/')) {
        return Err("the server chooses the name of the file".to_owned());
    }
    let call = ResourceCall::new("download", task.require_path("dest")?).with("url", task.require("url")?);
    task.ignore("timeout");
    let call = match task.take("checksum")? {
        Some(sum) if sum.to_outline().starts_with("sha256:") && !sum.to_outline().contains("://") => {
            task.ignore("force");
            call.with(
                "sha256",
                sum.map_literals(|at, text| if at == 0 { text.trim_start_matches("sha256:") } else { text }.to_owned()),
            )
        }
        Some(_) => {
            return Err("its `checksum` is an address or no sha256: `download` needs the sha256 itself".to_owned());
        }
        None => match task.take("sha256sum")? {
            Some(sum) => call.with("sha256", sum),
            None => call.with("trusted", Some(true.into())),
        },
    };
    task.ignore_if("force", "false");
    let call = task.pass(call, "headers")?;
    Ok(vec![task.add_access(call)?])
}

pub fn convert_git(task: &mut TaskArguments) -> Calls {
    let call = ResourceCall::new("checkout", task.require_path("dest")?).with("repo", task.require("repo name")?);
    let call = call.with(
        "revision",
        task.take("version")?.filter(|name| name.as_str() != Some("HEAD")).map(|name| name.to_text()),
    );
    task.ignore_if("update clone", "true");
    // suil never discards changes in a checkout: it reports them.
    task.ignore("force");
    let depth = task.take_number("depth")?.unwrap_or(StarlarkCode::from_scalar(0.into()));
    let call = call.with("depth", depth).with("submodules", task.take_flag("recursive")?.unwrap_or(true.into()));
    Ok(vec![call.with("owner", task.user.take())])
}

pub fn convert_pip(task: &mut TaskArguments) -> Calls {
    task.ignore_if("state", "present");
    if task.task.argument(&["virtualenv"]).is_none() {
        return convert_system_pip(task);
    }
    let call = ResourceCall::new("python_environment", task.require_path("virtualenv")?);
    ["python3 -m venv", "/usr/bin/python3 -m venv", "python -m venv", "/usr/bin/python -m venv"]
        .into_iter()
        .for_each(|line| task.ignore_if("virtualenv_command", line));
    Ok(vec![call.with("packages", task.take_list("name")?).with("owner", task.user.take())])
}

/// Outside of a virtual environment, each package is a command that pip itself guards.
fn convert_system_pip(task: &mut TaskArguments) -> Calls {
    let (names, program) =
        (task.take_list("name")?.ok_or("it has no `name`")?, task.take_word("executable", "python3 -m pip")?);
    let is_plain = |text: &str| text.chars().all(|c| c.is_ascii_alphanumeric() || "._-/".contains(c));
    let names: Option<Vec<&str>> = names
        .parts
        .iter()
        .map(|name| name.as_str().filter(|name| is_plain(&name.replacen("==", "", 1)) && !name.contains('/')))
        .collect();
    let names = names.filter(|names| !names.is_empty() && program.split(' ').all(is_plain));
    let names =
        names.ok_or("only plain names are converted for the system's Python: declare a `python_environment`")?;
    let (user, needs) = (task.user.take(), task.list_earlier());
    let to_call = |name: &str| {
        let line = StarlarkCode::from(format!("{program} install {name}").as_str());
        let test = match name.split_once("==") {
            Some((name, version)) => format!("{program} show {name} | grep -qxF 'Version: {version}'"),
            None => format!("{program} show {name}"),
        };
        let call = ResourceCall::new("command", line.clone())
            .with("run", line)
            .with("unless", StarlarkCode::from(test.as_str()));
        call.with("user", user.clone()).with("needs", needs.clone())
    };
    Ok(names.into_iter().map(to_call).collect())
}

pub fn convert_alternatives(task: &mut TaskArguments) -> Calls {
    task.ignore_if("state", "selected");
    let call = ResourceCall::new("alternative", task.require("name")?).with("priority", task.take_number("priority")?);
    Ok(vec![task.pass(call, "path link")?])
}

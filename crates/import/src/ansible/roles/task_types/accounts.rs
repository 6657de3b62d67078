//! Users, groups and their keys.

use super::super::starlark_code::{Precedence, StarlarkCode};
use super::{Calls, ResourceCall, TaskArguments};
use suil_base::core::PlainValue;

pub fn convert_user(task: &mut TaskArguments) -> Calls {
    let call = ResourceCall::new("user", task.require("name user")?).with("uid", task.take_number("uid")?);
    let mut call = task.pass(call, "group comment home shell password")?;
    let appends = task.take_flag("append")?.unwrap_or(false.into());
    task.accept_omit("append");
    if let Some(groups) = task.take_list("groups")? {
        // The list may be `omit`, and then the user keeps all groups.
        let is_exact = match groups.find_argument_of("to_list").is_some() && appends.as_bool() != Some(true) {
            true => appends.negate().combine(
                "and",
                Precedence::And,
                &groups.combine("!=", Precedence::Comparison, &StarlarkCode::from_scalar(PlainValue::Null)),
            ),
            false => appends.negate(),
        };
        call = call
            .with("groups", groups)
            .with("only_groups", Some(is_exact).filter(|flag| flag.as_bool() != Some(false)));
    }
    task.ignore_if("update_password", if call.get("password").is_some() { "always" } else { "on_create" });
    task.ignore_if("generate_ssh_key local non_unique force", "false");
    // Ansible gives a system user a home too.
    let system = task.take_flag("system")?;
    let has_home = system.as_ref().filter(|flag| flag.as_bool() != Some(false)).map(|_| true.into());
    let call = call.with("system", system).with("create_home", task.take_flag("create_home createhome")?.or(has_home));
    Ok(vec![call.with("remove_home", task.take_flag("remove")?).with("ensure", task.take_ensure()?)])
}

pub fn convert_group(task: &mut TaskArguments) -> Calls {
    let call = ResourceCall::new("group", task.require("name")?).with("gid", task.take_number("gid")?);
    Ok(vec![call.with("system", task.take_flag("system")?).with("ensure", task.take_ensure()?)])
}

pub fn convert_authorized_key(task: &mut TaskArguments) -> Calls {
    let (user, key) = (task.require("user")?, task.require("key")?);
    if key.to_outline().starts_with("http") || key.to_outline().trim().contains('\n') {
        return Err("its `key` is an address or has several keys: declare each key".to_owned());
    }
    task.ignore_if("manage_dir", "true");
    task.ignore_if("exclusive", "false");
    let key = match task.take("key_options")? {
        Some(options) if options.constant.is_some() => StarlarkCode::concat([options, " ".into(), key]),
        Some(options) => options.choose(StarlarkCode::concat([options.clone(), " ".into(), key.clone()]), key),
        None => key,
    };
    task.accept_omit("key_options");
    Ok(vec![ResourceCall::new("authorized_key", user).with("key", key).with("ensure", task.take_ensure()?)])
}

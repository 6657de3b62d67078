//! `edition` and `warn_of_edition`.

use super::arguments::StarlarkArguments;
use super::builtin::{StarlarkBuiltin, StarlarkCallContext};
use super::config_reads::{ConfigPath, ConfigRead};
use super::resource_value::ResourceValue;
use crate::edition::{Edition, EditionRule};
use starlark::environment::GlobalsBuilder;
use starlark::values::{Value, ValueLike};
use suil_base::core::Problems;

pub fn add_edition_functions(builder: &mut GlobalsBuilder) {
    builder.set("edition", StarlarkBuiltin { name: "edition", body: read_edition });
    builder.set("warn_of_edition", StarlarkBuiltin { name: "warn_of_edition", body: mark_resource });
}

/// `edition()`: the number of the workspace's edition.
fn read_edition<'v>(args: StarlarkArguments<'v>, call: StarlarkCallContext<'v, '_>) -> Result<Value<'v>, Problems> {
    let Some(context) = call.context else { return Err(args.problem("it is not known while the file loads").into()) };
    args.reject_unused()?;

    let config = context.config_for(ConfigRead::Value(ConfigPath::default().join("suil").join(Edition::KEY)));
    Ok(call.heap.alloc(Edition::from_config(&config.plain).number()))
}

/// `warn_of_edition(subject, resource)`: returns the resource. A plan that changes it gets the warning of that [`EditionRule`].
/// Only stock modules have such rules.
fn mark_resource<'v>(
    mut args: StarlarkArguments<'v>,
    call: StarlarkCallContext<'v, '_>,
) -> Result<Value<'v>, Problems> {
    let (subject, value) = (args.next("subject")?, args.next("resource")?);
    args.reject_unused()?;
    let rule = subject.unpack_str().and_then(EditionRule::find);
    let (Some(context), Some(rule), Some(declared)) = (call.context, rule, value.downcast_ref::<ResourceValue>())
    else {
        return Err(args.problem("it needs a difference of the editions and a resource").into());
    };
    context.config().add_edition_mark(rule, declared.resource.id());
    Ok(value)
}

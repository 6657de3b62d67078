//! `put`: a file that `deploy()` writes.

use super::arguments::StarlarkArguments;
use super::builtin::StarlarkCallContext;
use super::deploy::{QueuedOperation, require_deploy_context};
use super::resource_value::add_call_place;
use super::template_call::take_dialect;
use super::value_conversion::type_name;
use crate::module::schema::text_formats;
use crate::resource::{
    Effect, FileContent, OperationAction, OperationVerb, ReplacedFile, ResourceChange, ResourceDiff, SecretParts,
    TextDiff, files::file_access::format_new_mode,
};
use starlark::values::Value;
use suil_base::core::{PlainValue, Problem, Problems, shell};

/// Larger contents are not shown in the plan.
const SHOWN: u64 = 256 << 10;

/// `put(path, content | source = | template =, owner =, group =, mode =, title =)`
///
/// Always writes the file, since its current content is not known here. Without owner, group and mode, an existing file
/// keeps its own.
pub fn queue_file<'v>(
    mut args: StarlarkArguments<'v>,
    call: StarlarkCallContext<'v, '_>,
) -> Result<Value<'v>, Problems> {
    let context = require_deploy_context(&args, &call)?;
    let path = args.next("path")?;
    let Some(path) = path.unpack_str().filter(|path| text_formats::is_path(path)) else {
        let problem = args.problem(format_args!("{} is not an absolute path", path.to_repr()));
        return Err(problem.expected("expected a string like `/etc/motd`").into());
    };
    let content = take_content(&mut args, &call)?;
    let has_secret = matches!(&content, FileContent::Bytes(bytes) if context.config().mask().is_in(bytes));
    let (choice, access) = take_access(&mut args, has_secret)?;
    let title = args.text("title")?.unwrap_or_else(|| format!("write {path}"));
    args.reject_unused()?;
    let target = shell::quote(path);
    // If the path is a symlink, its target is written, as with the resource `file`.
    let script = format!(
        "trap 'rm -f -- \"$1\"' EXIT\ntrap 'exit 1' HUP INT TERM\n\
         target=$(end_of_links {target}) || exit 1\n{choice}put_file \"$1\" \"$target\" {access}\n"
    );
    let shown = match &content {
        FileContent::Bytes(bytes) if content.size() <= SHOWN => String::from_utf8(bytes.to_vec()).ok(),
        _ => None,
    };
    let change = ResourceChange {
        verb: OperationVerb::Change,
        title,
        diff: ResourceDiff {
            text: shown.map(|after| TextDiff { before: String::new(), after, ..TextDiff::default() }),
            ..ResourceDiff::default()
        },
        action: OperationAction::script(script).with_upload(content, Some(path)),
        brings: vec![Effect::Path(path.to_owned())],
        replaces: vec![ReplacedFile::unseen(path)],
        ..ResourceChange::default()
    };
    context.queued.borrow_mut().push(QueuedOperation { change, place: args.place });
    Ok(Value::new_none())
}

fn take_content<'v>(
    args: &mut StarlarkArguments<'v>,
    call: &StarlarkCallContext<'v, '_>,
) -> Result<FileContent, Problems> {
    let context = require_deploy_context(args, call)?;
    let given = args.next_or_none("content").filter(|v| !v.is_none());
    let (source, template) = (args.text("source")?, args.text("template")?);
    let text = match (given, source, template) {
        (Some(value), None, None) => match value.unpack_str() {
            Some(text) => text.to_owned(),
            None => {
                let problem = args.problem(format_args!("its content is {}", type_name(value)));
                return Err(problem.expected("expected a string").into());
            }
        },
        (None, Some(source), None) => return Ok(context.source(&source).map_err(|p| add_call_place(p, args))?),
        (None, None, Some(template)) => context
            .render(&template, PlainValue::clone(&context.config().plain), take_dialect(args)?)
            .map_err(|p| add_call_place(p, args))?,
        (None, None, None) => return Err(args.problem("its content is missing").into()),
        _ => {
            let problem = args.problem("its content is given twice");
            return Err(problem.expected("expected only one of `content`, `source`, `template`").into());
        }
    };
    Ok(FileContent::Bytes(text.as_bytes().into()))
}

/// The lines before `put_file`, and its arguments: owner, group and mode, or `-` to keep the values of an existing file.
fn take_access(args: &mut StarlarkArguments, has_secret: bool) -> Result<(String, String), Problem> {
    let owner = args.text("owner")?;
    let group = args.text("group")?;
    let mode = match args.take("mode").filter(|v| !v.is_none()) {
        None => None,
        Some(value) => Some(unpack_mode(value).ok_or_else(|| {
            args.problem(format_args!("mode {} is not octal", value.to_repr()))
                .expected("expected a mode like `\"0644\"`")
        })?),
    };
    let secrets = if has_secret { SecretParts::for_content() } else { SecretParts::default() };
    let new_mode = format_new_mode(secrets.choose_file_mode(group.is_some()));
    if owner.is_none() && group.is_none() && mode.is_none() {
        return Ok((new_mode, "-".to_owned()));
    }

    let accounts = shell::join([&owner, &group].map(|account| account.as_deref().unwrap_or("root")));
    Ok(match mode {
        Some(mode) => (String::new(), format!("{accounts} {mode}")),
        None if has_secret => {
            (format!("{new_mode}choose_access \"$target\" - - -\n"), format!("{accounts} \"$given_mode\""))
        }
        None => (String::new(), format!("{accounts} 0644")),
    })
}

/// A mode as octal digits. A number is taken by its value, so `0o644` is right, and `644` is a decimal number as in
/// Starlark.
fn unpack_mode(value: Value) -> Option<String> {
    match (value.unpack_str(), value.unpack_i32()) {
        (Some(text), _) => text_formats::normalize_mode(text),
        (None, Some(n)) if (0..=0o7777).contains(&n) => Some(format!("{n:04o}")),
        _ => None,
    }
}

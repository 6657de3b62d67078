//! `source_release`: a file or folder of `files/` as a release of the stock module `apps`.

use super::arguments::StarlarkArguments;
use super::builtin::StarlarkCallContext;
use super::call::ModuleContext;
use super::resource_value::{add_call_place, declare_with_content};
use super::tree::{is_finder_file, is_program};
use crate::module::packed_files::PackedFile;
use crate::resource::FileContent;
use indexmap::IndexMap;
use starlark::values::Value;
use starlark::values::list::AllocList;
use suil_base::core::{Problem, Problems};
use suil_base::template::check_relative_path;

/// `source_release(folder, source =, is_archive =, strip =)` returns the name of the release, which is the beginning of its
/// digest, and the `archive` that unpacks it in `folder`. A source that is no archive is packed into one.
pub fn declare_source_release<'v>(
    mut args: StarlarkArguments<'v>,
    call: StarlarkCallContext<'v, '_>,
) -> Result<Value<'v>, Problems> {
    let Some(context) = call.context else { return Err(args.problem("it cannot be read while the file loads").into()) };
    let folder = args.next("name")?;
    let folder = folder.unpack_str().ok_or_else(|| args.problem("the folder is not a string"))?;
    let source = args.text("source")?;
    let source = source.ok_or_else(|| args.problem("`source` is missing"))?;
    let is_archive = args.flag("is_archive")?;
    let strip = args.take("strip");
    args.reject_unused()?;

    let content = if is_archive { context.source(&source) } else { pack_source(context, source.trim_end_matches('/')) };
    let content = content.map_err(|problem| add_call_place(problem.about_value(&source), &args))?;
    let name = format!("{:.12}", content.sha256());

    let heap = call.heap;
    let mut named: IndexMap<String, Value<'v>> = IndexMap::new();
    named.insert("source".to_owned(), heap.alloc(source.as_str()));
    named.extend(strip.map(|strip| ("strip".to_owned(), strip)));
    let path = format!("{folder}/{name}");
    let arguments = StarlarkArguments::new("archive".to_owned(), vec![heap.alloc(path.as_str())], named, args.place);
    let archive = declare_with_content(arguments, call, Some(content))?;

    Ok(heap.alloc(AllocList([heap.alloc(name.as_str()), archive])))
}

/// The files of a folder are at the top of the archive, and so is a single file.
fn pack_source(context: &ModuleContext, source: &str) -> Result<FileContent, Problem> {
    let path = format!("files/{source}");
    let is_folder = check_relative_path(source).is_some() && !context.inner.files.walk(&path)?.is_empty();
    let files = if is_folder {
        context.read_source_folder(source)?
    } else {
        let name = source.rsplit_once('/').map_or(source, |(_, name)| name);
        vec![(name.to_owned(), context.source(source)?)]
    };

    let files = files.into_iter().filter(|(path, _)| !is_finder_file(path));
    let files = Vec::from_iter(files.map(|(path, content)| PackedFile {
        is_program: is_program(&path, &content),
        path,
        content,
    }));
    let archive = context.inner.source_files.packed.pack(&files);
    archive.map_err(|error| Problem::io("pack", &context.inner.files.display_path(&path), &error))
}

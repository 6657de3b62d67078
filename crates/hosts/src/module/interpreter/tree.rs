//! `tree`: a folder of the module with all of its files, as resources.

use super::arguments::StarlarkArguments;
use super::builtin::StarlarkCallContext;
use super::resource_value::{add_call_place, declare_with_content};
use crate::module::source_files::list_empty_folders;
use crate::resource::FileContent;
use crate::resource::files::folder_content::{OF_TREE, is_placeholder_file};
use crate::resource::path::{format_mode, is_below, parse_mode};
use indexmap::IndexMap;
use starlark::values::Value;
use starlark::values::list::AllocList;
use starlark::values::none::NoneOr;
use std::collections::BTreeSet;
use std::io::Read;
use suil_base::core::Problems;

/// `tree(folder, source, owner =, group =, mode =, only =, needs =)` returns a `directory` for each folder and a `file`
/// for each file. So a plan shows each difference, and a file that leaves the module leaves the node.
pub fn declare_tree<'v>(
    mut args: StarlarkArguments<'v>,
    call: StarlarkCallContext<'v, '_>,
) -> Result<Value<'v>, Problems> {
    let Some(context) = call.context else {
        return Err(args
            .problem("a resource cannot be declared while the file loads")
            .help("declare it inside a function that `resources()` calls")
            .into());
    };
    let folder = args.next("name")?;
    let Some(folder) = folder.unpack_str().map(|folder| folder.trim_end_matches('/').to_owned()) else {
        return Err(args.problem("the folder is not a string").expected("expected a path on the node").into());
    };
    let source = args.text("source")?;
    let source = source.ok_or_else(|| args.problem("`source` is missing").expected("expected a folder in `files/`"))?;
    let mode = args.text("mode")?;
    let bits = match &mode {
        None => 0o644,
        Some(text) => parse_mode(text).ok_or_else(|| {
            args.problem(format_args!("`mode` is `{text}`, which is not octal"))
                .expected("expected an octal mode in quotes with a leading zero, such as \"0644\"")
        })?,
    };
    let only = args.flag("only")?;
    let shared: Vec<(&str, Value<'v>)> =
        ["owner", "group", "needs"].into_iter().filter_map(|key| Some((key, args.take(key)?))).collect();
    args.reject_unused()?;
    // Users who may read a file may enter its folder, and run it if it is a script.
    let open = format_mode(bits | (bits & 0o444) >> 2);
    let mut files = context.read_source_folder(&source).map_err(|problem| add_call_place(problem, &args))?;
    let mut empty = list_empty_folders(&*context.inner.files, &format!("files/{source}"));
    if files.iter().any(|(file, _)| is_finder_file(file)) {
        leave_out_finder_files(&mut files, &mut empty);
        // With `only`, an empty source would delete everything.
        if files.is_empty() {
            let problem = args.problem(format_args!("folder `{source}` has only files that macOS has created"));
            return Err(problem.expected("expected a folder with at least one file").into());
        }
    }

    let heap = call.heap;
    let declare = |kind: &str, path: &str, own: &[(&str, Value<'v>)], content| {
        let named: IndexMap<String, Value<'v>> =
            shared.iter().chain(own).map(|(key, value)| ((*key).to_owned(), *value)).collect();
        let arguments = StarlarkArguments::new(kind.to_owned(), vec![heap.alloc(path)], named, args.place);
        declare_with_content(
            arguments,
            StarlarkCallContext { heap, context: call.context, calls: call.calls.clone() },
            content,
        )
    };
    let parents = |file: &str| {
        file.match_indices('/').filter_map(|(end, _)| file.get(..end).map(str::to_owned)).collect::<Vec<_>>()
    };
    let paths = files.iter().map(|(file, _)| file).chain(&empty);
    let folders: BTreeSet<String> = paths.flat_map(|path| parents(path)).chain(empty.iter().cloned()).collect();
    let folder_mode: Vec<(&str, Value<'v>)> = mode.iter().map(|_| ("mode", heap.alloc(open.as_str()))).collect();
    let mut own = folder_mode.clone();
    if only {
        let spared = empty.iter().map(String::as_str).chain(list_placeholder_folders(&files));
        let mut ids = Vec::from_iter(files.iter().map(|(file, _)| format!("file {folder}/{file}")));
        ids.extend(spared.map(|inner| format!("directory {folder}/{inner}")));
        ids.push(format!("{OF_TREE} {folder}"));
        own.push(("only", heap.alloc(AllocList(ids.iter().map(String::as_str)))));
    }
    let mut made = vec![declare("directory", &folder, &own, None)?];
    for inner in &folders {
        made.push(declare("directory", &format!("{folder}/{inner}"), &folder_mode, None)?);
    }
    for (file, content) in files {
        let path = format!("{source}/{file}");
        let mode =
            if is_program(&file, &content) { Some(open.clone()) } else { mode.as_ref().map(|_| format_mode(bits)) };
        let own = [
            ("source", heap.alloc(path.as_str())),
            ("mode", heap.alloc(mode.as_deref().map_or(NoneOr::None, NoneOr::Other))),
        ];
        made.push(declare("file", &format!("{folder}/{file}"), &own, Some(content))?);
    }
    Ok(heap.alloc(AllocList(made)))
}

/// The content decides, because the modes in a clone depend on its file system. A library needs no right to execute.
pub(super) fn is_program(file: &str, content: &FileContent) -> bool {
    const ELF: &[u8; 4] = b"\x7fELF";
    let is_library = file.contains(".so.") || [".so", ".o", ".ko", ".node"].iter().any(|suffix| file.ends_with(suffix));

    match content {
        FileContent::Bytes(bytes) => bytes.starts_with(b"#!") || bytes.starts_with(ELF) && !is_library,
        FileContent::File { path, .. } => {
            let mut start = [0; 4];
            let is_read = std::fs::File::open(path).and_then(|mut file| file.read_exact(&mut start)).is_ok();
            is_read && start == *ELF && !is_library
        }
        FileContent::Download(_) => false,
    }
}

/// The folders that git has only because of a file such as `.gitkeep`. They count as empty.
fn list_placeholder_folders(files: &[(String, FileContent)]) -> BTreeSet<&str> {
    let paths = files.iter().map(|(path, _)| path.as_str());
    let candidates =
        paths.clone().filter(|path| is_placeholder_file(path)).filter_map(|path| Some(path.rsplit_once('/')?.0));

    let has_content = |folder: &str| paths.clone().any(|path| is_below(path, folder) && !is_placeholder_file(path));
    candidates.filter(|folder| !has_content(folder)).collect()
}

/// True for the files in which macOS keeps the view of a folder, or the attributes of another file.
pub(super) fn is_finder_file(path: &str) -> bool {
    let name = path.rsplit_once('/').map_or(path, |(_, name)| name);
    name == ".DS_Store" || name.starts_with("._")
}

/// A folder that has nothing else becomes an empty folder, so it still protects its content on the node from `only`.
fn leave_out_finder_files(files: &mut Vec<(String, FileContent)>, empty_folders: &mut Vec<String>) {
    let finder_files = files.extract_if(.., |(file, _)| is_finder_file(file));
    let folders: BTreeSet<String> =
        finder_files.filter_map(|(file, _)| Some(file.rsplit_once('/')?.0.to_owned())).collect();

    // A folder comes after the folders inside it.
    for folder in folders.into_iter().rev() {
        let prefix = format!("{folder}/");
        if !files.iter().map(|(file, _)| file).chain(&*empty_folders).any(|path| path.starts_with(&prefix)) {
            empty_folders.push(folder);
        }
    }
    empty_folders.sort();
}

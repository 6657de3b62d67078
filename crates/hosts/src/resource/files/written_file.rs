//! Recognises operations that only write a file or create a folder, so that a node can run many of them as one script.
//! On its own, each would start about ten programs and cost a round trip.

use crate::resource::shared::path::{ContentDetail, PathState, parent_folder, request_path};
use crate::resource::shared::{ActionCode, Facts, FileContent, FileUpload, OperationAction, OperationVerb};
use suil_base::core::{digest, shell};

/// The longest content that is written into the script itself. Longer contents are sent as an upload.
const LONGEST_INLINE_CONTENT: usize = 64 * 1024;

/// A short file that an operation creates or replaces without doing anything else. [`build_writing_script`] writes many
/// of them at once.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct WrittenFile<'a> {
    pub folder: &'a str,
    pub name: &'a str,
    /// `OWNER GROUP MODE`, quoted for sh.
    pub access: &'a str,
    pub content: &'a [u8],
    /// True if the file exists already.
    pub is_changed: bool,
}

impl<'a> WrittenFile<'a> {
    /// Returns the file that `action` writes; `None` if the action does more, or if the file is not short or has no
    /// plain name.
    pub fn read(verb: OperationVerb, action: &'a OperationAction) -> Option<WrittenFile<'a>> {
        let is_changed = match verb {
            OperationVerb::Create => false,
            OperationVerb::Change => true,
            _ => return None,
        };
        let [FileUpload { content: FileContent::Bytes(bytes), beside: Some(path) }] = action.uploads.as_slice() else {
            return None;
        };
        let ActionCode::WriteFile { access, .. } = &action.code else { return None };
        let (folder, name) = path.rsplit_once('/')?;
        // The script has the name without quotes.
        let is_plain = !access.contains('\n') && !name.starts_with('-') && shell::quote(name) == name;
        let folder = if folder.is_empty() { "/" } else { folder };
        (is_plain && bytes.len() <= LONGEST_INLINE_CONTENT).then_some(WrittenFile {
            folder,
            name,
            access,
            content: bytes,
            is_changed,
        })
    }
}

/// A file or a folder that an operation creates without doing anything else. Many of them can be sent as one tar
/// archive.
#[derive(Clone, Copy)]
pub struct NewEntry<'a> {
    pub path: &'a str,
    /// `OWNER GROUP MODE`, quoted for sh.
    pub access: &'a str,
    /// `None` for a folder.
    pub content: Option<&'a [u8]>,
}

impl<'a> NewEntry<'a> {
    pub fn read(verb: OperationVerb, action: &'a OperationAction) -> Option<NewEntry<'a>> {
        match (&action.code, action.uploads.as_slice()) {
            _ if verb != OperationVerb::Create => None,
            (ActionCode::WriteFile { path, access }, [FileUpload { content: FileContent::Bytes(bytes), .. }]) => {
                Some(NewEntry { path, access, content: Some(bytes) })
            }
            // A user other than root can fill and move a folder only if the owner's digit of its mode is 7. `access`
            // ends with the mode, so that digit is the third from the end.
            (ActionCode::MakeDirectory { path, access }, []) if access.chars().nth_back(2) == Some('7') => {
                Some(NewEntry { path, access, content: None })
            }
            _ => None,
        }
    }

    pub fn folder(&self) -> &'a str {
        parent_folder(self.path)
    }

    /// The path of the entry, relative to `folder`.
    pub fn name_below(&self, folder: &str) -> &'a str {
        self.path.strip_prefix(folder).unwrap_or(self.path).trim_start_matches('/')
    }
}

/// True if the facts say that the path of `folder` contains no symlink.
pub fn is_plain_folder(facts: &Facts, folder: &str) -> bool {
    facts.read::<PathState>(&request_path(folder, ContentDetail::Nothing)).is_ok_and(|state| state.real.is_none())
}

/// The line that creates the private folder `staging` in `folder`, and changes to it.
pub fn build_staging_line(folder: &str, staging: &str) -> String {
    // Quoted twice: the node writes this path into a script that cleans up after a killed session.
    let staged = shell::quote(&shell::quote(&format!("{}/{staging}", folder.trim_end_matches('/'))));
    format!("write_files_in {} {staging} {staged}\n", shell::quote(folder))
}

/// The script that writes these files, which have the same folder and access. `staging` is the name of a folder that does
/// not exist yet. If the script fails, it has created no file, but may have replaced some.
pub fn build_writing_script(files: &[WrittenFile<'_>], staging: &str) -> String {
    let Some(first) = files.first() else { return String::new() };
    let mut script = build_staging_line(first.folder, staging);
    for file in files {
        let function = if file.is_changed { "changed_file" } else { "new_file" };
        script.push_str(&format!("{function} {} {}\n", file.name, shell::quote_for_printf(file.content)));
    }
    let sums = Vec::from_iter(files.iter().map(|file| format!("{}  {}", digest::sha256(file.content), file.name)));
    let names: Vec<&str> = files.iter().map(|file| file.name).collect();
    script.push_str(&format!("put_files '{}' {} {}\n", sums.join("\n"), first.access, names.join(" ")));
    script
}

/// The action that writes a new file.
#[cfg(test)]
pub fn build_test_action(path: &str, text: &str) -> OperationAction {
    let content = FileContent::Bytes(text.as_bytes().into());
    let code = ActionCode::WriteFile { path: path.to_owned(), access: "root root 0644".to_owned() };
    OperationAction::from(code).with_upload(content, Some(path))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn action(path: &str, text: &str, after: &str) -> OperationAction {
        let mut action = build_test_action(path, text);
        if !after.is_empty() {
            action.surround("", after);
        }
        action
    }

    #[test]
    fn only_an_operation_that_just_writes_a_short_file_can_be_joined() {
        let plain = action("/srv/a b/x.conf", "it's\n", "");
        let read = |action| WrittenFile::read(OperationVerb::Create, action);
        let file = read(&plain).expect("a file");
        let (folder, name, access) = ("/srv/a b", "x.conf", "root root 0644");
        assert_eq!(file, WrittenFile { folder, name, access, content: b"it's\n", is_changed: false });
        assert_eq!(WrittenFile::read(OperationVerb::Change, &plain).map(|file| file.is_changed), Some(true));
        assert_eq!(WrittenFile::read(OperationVerb::Remove, &plain), None);
        let root = action("/x", "", "");
        assert_eq!(read(&root).map(|file| file.folder), Some("/"));
        let mut checked = plain.clone();
        checked.surround("check\n", "");
        let others = [
            action("/srv/x", "a", "systemctl daemon-reload\n"),
            action("/srv/-x", "a", ""),
            action("/srv/x y", "a", ""),
            action("/srv/x", &"a".repeat(LONGEST_INLINE_CONTENT + 1), ""),
            checked,
            OperationAction::script("true\n"),
        ];
        assert_eq!(others.iter().filter_map(read).collect::<Vec<_>>(), []);
    }
}

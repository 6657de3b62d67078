//! Joins many edits of one file into one change, so that the file is shown, sent, checked and saved once. The change
//! has only the edits that alter the file, so each edit still fires its own triggers.

use super::edited_lines::EditedLines;
use super::file_edit::{ContentRewrite, FileEdit, find_edit};
use super::reverted_edit::{RevertedEdit, list_replaced_lines};
use crate::resource::shared::access_paths::is_access_path;
use crate::resource::shared::*;
use indexmap::IndexMap;

/// Fewer edits stay operations of their own, whose titles say more.
const FEWEST_JOINED: usize = 10;

/// An edit or its reversal, with its index among the compared resources.
#[derive(Clone, Copy)]
struct ListedEdit<'a> {
    index: usize,
    edit: &'a FileEdit,
    reverted: Option<&'a RevertedEdit>,
}

impl<'a> ListedEdit<'a> {
    fn find(resources: &'a [Arc<dyn Resource>], index: usize) -> Option<ListedEdit<'a>> {
        let resource = &**resources.get(index)?;
        let reverted = resource.downcast::<RevertedEdit>();
        let edit = reverted.map(RevertedEdit::as_edit).or_else(|| Some(find_edit(resource)?.0))?;
        Some(ListedEdit { index, edit, reverted })
    }

    /// True if nothing has to happen between the two edits.
    fn may_go_with(&self, next: &ListedEdit<'_>) -> bool {
        let edits = [self.edit, next.edit];
        let has_same_rules = self.edit.common.needs == next.edit.common.needs
            && edits.iter().all(|edit| edit.common.final_reason.is_none())
            && self.reverted.is_some() == next.reverted.is_some()
            && self.edit.validation() == next.edit.validation();

        // A `validate` or the test of the login may depend on the order of two files.
        let is_free = |edit: &&FileEdit| edit.validation().is_none() && !is_access_path(&edit.path);
        has_same_rules && (self.edit.path == next.edit.path || edits.iter().all(is_free))
    }
}

/// Divides the indexes in `order` into series: the edits of one file that may be joined, or else a single resource.
pub fn divide_into_series(resources: &[Arc<dyn Resource>], order: &[usize]) -> Vec<Vec<usize>> {
    let find = |index: &usize| ListedEdit::find(resources, *index);
    let go_together = |one: &usize, next: &usize| find(one).zip(find(next)).is_some_and(|(a, b)| a.may_go_with(&b));

    let mut series = Vec::new();
    for neighbours in order.chunk_by(go_together) {
        let mut by_file: IndexMap<Option<&str>, Vec<usize>> = IndexMap::new();
        for index in neighbours {
            by_file.entry(find(index).map(|listed| listed.edit.path.as_str())).or_default().push(*index);
        }

        if by_file.values().any(|edits| edits.len() >= FEWEST_JOINED) {
            series.extend(by_file.into_values());
        } else {
            series.extend(neighbours.iter().map(|index| vec![*index]));
        }
    }
    series
}

/// What to do with the first resources of a series.
pub enum SeriesStart<'a> {
    /// Compare each of these resources by itself.
    Single(Vec<usize>),
    Joined(Box<JoinedEdits<'a>>),
}

pub struct JoinedEdits<'a> {
    /// One edit with the effect of all parts.
    pub edit: FileEdit,
    parts: Vec<ListedEdit<'a>>,
}

impl JoinedEdits<'_> {
    pub fn list_indexes(&self) -> Vec<usize> {
        self.parts.iter().map(|part| part.index).collect()
    }

    /// Adds what each part would add to a change of its own.
    pub fn complete_change(&self, change: &mut ResourceChange, facts: &Facts) {
        self.parts.iter().filter_map(|part| part.reverted).for_each(|reverted| reverted.complete_change(change, facts));
    }
}

/// Takes at least one index from the start of `series`. Edits that change nothing are dropped.
pub fn take_series_start<'a>(
    series: &mut &[usize],
    resources: &'a [Arc<dyn Resource>],
    facts: &Facts,
    effects: &PlannedEffects,
    force: bool,
) -> SeriesStart<'a> {
    let first = series.first().and_then(|index| ListedEdit::find(resources, *index));
    let content = first.filter(|_| series.len() > 1).and_then(|first| first.edit.read_known_content(facts, effects));
    let mut trial = content.map(|before| EditTrial { after: before.clone(), before, parts: Vec::new() });

    let mut count = 0;
    if let Some(trial) = &mut trial {
        let edits = series.iter().map_while(|index| ListedEdit::find(resources, *index));
        count = edits.take_while(|listed| trial.try_to_add(*listed, force)).count();
    }

    match trial.filter(|_| count > 0) {
        Some(trial) => {
            *series = &series[count..];
            trial.finish()
        }
        None => SeriesStart::Single(Vec::from_iter(series.split_off_first().copied())),
    }
}

/// Applies edits to a content in memory.
struct EditTrial<'a> {
    before: Vec<u8>,
    after: Vec<u8>,
    /// The edits that have changed it.
    parts: Vec<ListedEdit<'a>>,
}

impl<'a> EditTrial<'a> {
    /// Returns false for an edit that fails, or that must not be joined with the earlier ones.
    fn try_to_add(&mut self, listed: ListedEdit<'a>, force: bool) -> bool {
        let Ok(edited) = listed.edit.rewrite.rewrite(&self.after) else { return false };
        let is_forced = force && listed.reverted.is_none();
        if edited == self.after && !is_forced {
            return true;
        }

        let fits = match listed.reverted {
            // It may remove the file.
            Some(_) => !edited.is_empty(),
            None => self.parts.is_empty() || self.is_independent(listed.edit, &edited),
        };
        if fits {
            self.after = edited;
            self.parts.push(listed);
        }
        fits
    }

    /// True if the edit can be taken back with the text from before all parts, which is the only copy that the node keeps. That is not
    /// so if it changes the lines of an earlier edit, or takes its place from them.
    fn is_independent(&self, edit: &FileEdit, edited: &[u8]) -> bool {
        let Ok(edited_alone) = edit.rewrite.rewrite(&self.before) else { return false };
        if !edit.rewrite.present() {
            return list_replaced_lines(&self.after, edited) == list_replaced_lines(&self.before, &edited_alone);
        }

        let places = EditedLines::list(&*edit.rewrite, &self.before, &edited_alone);
        EditedLines::revert(&places, &*edit.rewrite, edited).is_some_and(|reverted| reverted == self.after)
    }

    fn finish(self) -> SeriesStart<'a> {
        let EditTrial { before, after, parts } = self;
        let Some(first) = parts.first().filter(|_| parts.len() >= FEWEST_JOINED) else {
            return SeriesStart::Single(parts.iter().map(|part| part.index).collect());
        };

        let rewrites = parts.iter().map(|part| part.edit.rewrite.clone()).collect();
        let rewrite = JoinedRewrite { rewrites, before, after, is_reversal: first.reverted.is_some() };
        let mut edit = first.edit.clone();
        edit.rewrite = Arc::new(rewrite);
        SeriesStart::Joined(Box::new(JoinedEdits { edit, parts }))
    }
}

#[derive(Debug)]
struct JoinedRewrite {
    rewrites: Vec<Arc<dyn ContentRewrite>>,
    /// The content for which the result is known already, and that result.
    before: Vec<u8>,
    after: Vec<u8>,
    is_reversal: bool,
}

impl ContentRewrite for JoinedRewrite {
    fn rewrite(&self, before: &[u8]) -> Result<Vec<u8>, String> {
        if before == self.before {
            return Ok(self.after.clone());
        }
        self.rewrites.iter().try_fold(before.to_vec(), |content, edit| edit.rewrite(&content))
    }

    /// An edit may read its file several times, so the results pass through two files in the private folder of the session.
    fn to_shell_command(&self, path: &str) -> String {
        let files = ["\"$suil_folder/edited-0\"", "\"$suil_folder/edited-1\""];

        let (mut script, mut source) = (String::new(), path);
        for (edit, target) in self.rewrites.iter().zip(files.into_iter().cycle()) {
            script += &format!("{} >|{target}\n", edit.to_shell_command(source));
            source = target;
        }
        script + &format!("cat -- {source}\nrm -f -- {}", files.join(" "))
    }

    fn title(&self, path: &str) -> String {
        let count = self.rewrites.len();
        if self.is_reversal {
            format!("take back {count} edits of {path}")
        } else {
            format!("make {count} edits in {path}")
        }
    }

    fn present(&self) -> bool {
        self.rewrites.iter().any(|edit| edit.present())
    }

    /// Only the parts are resources of the node.
    fn add_wanted(&self, _wanted: &mut PlainValue) {}

    fn describe_search(&self) -> Vec<(&'static str, String)> {
        Vec::new()
    }
}

//! The answers in `debconf` have an effect only when apt first sets a package up. If they change afterwards, they are *late*.
//!
//! suil refuses an answer that is new. debconf forgets passwords, so suil can often not tell whether a password is new, and
//! then only warns.

use super::debconf_answers::DebconfAnswers;
use super::installed_package::{InstalledPackage, PackageState};
use super::package::PackageResource;
use crate::resource::shared::node_memory::{NodeMemory, digest_declaration, name_subject};
use crate::resource::shared::*;

/// The answers of a package that is set up already, and whose declaration has changed since it was last applied.
struct LateAnswers<'a> {
    answers: &'a DebconfAnswers,
    /// True if `debconf` is the only attribute, so that nothing else can have changed.
    have_certainly_changed: bool,
}

/// Builds the check on the node that refuses new answers.
pub fn find_debconf_obstacle(resource: &dyn Resource, facts: &Facts) -> Option<Obstacle> {
    let LateAnswers { answers, have_certainly_changed } =
        resource.downcast::<PackageResource>()?.find_late_answers(facts)?;

    // Each question is followed by the digest of its answer, or by `-` for a password.
    let mut arguments = Vec::from_iter(answers.public_answers.iter().flatten().map(String::as_str));
    if have_certainly_changed {
        arguments.extend(answers.password_questions.iter().flat_map(|question| [question.as_str(), "-"]));
    }
    if arguments.is_empty() {
        return None;
    }

    let what = "its settings are on the node already, so a new answer in `debconf` would have no effect";
    let help = "take that answer out of `debconf`, and set it in the package's own files. Or apply once with `ensure: purged`, \
                which deletes its settings and may delete its data";
    Some(Obstacle::new(["print_new_answers"].into_iter().chain(arguments), what, help))
}

impl PackageResource {
    /// Warns of a password that may be new. [`find_debconf_obstacle`] refuses one that is certainly new.
    pub(super) fn warn_of_late_password(&self, facts: &Facts) -> Option<Problem> {
        let LateAnswers { answers, have_certainly_changed } = self.find_late_answers(facts)?;
        if have_certainly_changed || answers.password_questions.is_empty() {
            return None;
        }

        let what =
            format!("package `{}` has been set up already, so a new password in `debconf` has no effect", self.name());
        Some(Problem::warning(what).help("set it with the package's own tools"))
    }

    fn find_late_answers(&self, facts: &Facts) -> Option<LateAnswers<'_>> {
        let answers = self.attributes.debconf.as_ref()?;
        let found = InstalledPackage::find(self.name(), facts).ok()?;
        let is_set_up = matches!(found.state, PackageState::Installed | PackageState::Leftovers);
        if !self.is_wanted() || found.tool != PackageTool::Apt || !is_set_up {
            return None;
        }

        // A declaration with a secret has another kind of digest. Whether it has one is not known here, so both are tried.
        let applied = NodeMemory::read(facts).find_note(&name_subject(self)).and_then(|note| note.declared.clone());
        let matches_applied = |has_secret| applied == Some(digest_declaration(self, has_secret, facts));
        if [false, true].into_iter().any(matches_applied) {
            return None;
        }

        let has_one_attribute = self.declaration().attributes.as_map().is_some_and(|attributes| attributes.len() == 1);
        Some(LateAnswers { answers, have_certainly_changed: has_one_attribute && applied.is_some() })
    }
}

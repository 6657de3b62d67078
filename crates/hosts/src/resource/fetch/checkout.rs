//! `checkout`: a folder with one commit of a git repository. So that the plan can name the commit, the control machine
//! (the one that runs suil) asks the repository which commit a branch or a tag points to.

use super::checkout_attributes::CheckoutAttributes;
use super::checkout_fact::{CheckoutFact, FolderState, Git, GitClone, LocalRefs};
use super::web_source::call_with_secret_file;
use crate::impl_declared;
use crate::resource::files::other_writer;
use crate::resource::shared::changes::originals;
use crate::resource::shared::*;
use crate::resource::storage::mounts_below;
use suil_base::core::shell;

pub const KIND: ResourceKind = ResourceKind {
    name: "checkout",
    purpose: "Checks out a git repository.",
    naming: ResourceNaming { placeholder: "PATH", meaning: "the absolute path of the folder to clone into" },
    attributes: CheckoutAttributes::TABLE,
    build,
    join: None,
    footprint: Footprint::of_tool,
    tools: &["awk", "find"],
    failure: FailedChange::Partial,
    undo: UndoRule::Saves(|name| vec![NodeState::Value(NodeState::CHECKOUT, name.to_owned())]),
    // Programs keep data in it.
    removal: None,
    mount_order: MountOrder::ByPath,
};

/// A checkout with more edited files is refused. The node reports up to one more, which shows that there are too many.
const MOST_EDITS: usize = 100;

/// The kind of an answer that the control machine adds to the facts.
pub const REMOTE_FACT: &str = "remote_revision";

#[derive(Debug)]
struct CheckoutResource {
    common: CommonAttributes,
    attributes: CheckoutAttributes,
}

/// A question to a repository: the commit of a branch or a tag.
#[derive(Clone)]
pub struct RemoteRevision {
    pub repo: String,
    pub revision: String,
    /// A private key for ssh.
    pub key: Option<String>,
}

/// The answer to a [`RemoteRevision`].
#[derive(Fields)]
pub struct RemoteRefs {
    /// The lines of `git ls-remote`.
    pub refs: String,
}

impl RemoteRevision {
    /// The question that a resource has for the control machine.
    pub fn of_resource(resource: &dyn Resource) -> Option<RemoteRevision> {
        let attributes = &resource.downcast::<CheckoutResource>()?.attributes;
        (attributes.find_local_path().is_none() && !is_commit(attributes.revision())).then(|| RemoteRevision {
            repo: attributes.repo.clone(),
            revision: attributes.revision().to_owned(),
            key: attributes.key.as_ref().map(|key| key.0.clone()),
        })
    }

    /// The request in the facts that has the answer.
    pub fn request(&self) -> FactRequest {
        FactRequest::typed::<RemoteRefs>(REMOTE_FACT, [self.repo.as_str(), self.revision.as_str()])
    }
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let path = from.absolute_path("path", from.name)?;
    Ok(Arc::new(CheckoutResource { attributes: CheckoutAttributes::read(from)?, common: from.common(path)? }))
}

impl_declared!(CheckoutResource, KIND.name);

impl Resource for CheckoutResource {
    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request(), mounts_below::request_inner_mounts(self.name())]
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = self.attributes.to_named_wanted("path", self.name());
        wanted.set("revision", self.attributes.revision());
        wanted.set("submodules", self.attributes.submodules);
        wanted
    }

    fn wanted_path(&self) -> WantedPath {
        WantedPath { owner: Some(self.attributes.owner.clone()), ..WantedPath::default() }
    }

    fn hashed_contents(&self) -> Vec<&[u8]> {
        self.attributes.key.iter().map(|key| key.0.as_bytes()).collect()
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let fact: CheckoutFact = facts.require(self, &self.request())?;
        let mut change = ResourceChange {
            title: format!("check out {} in {}", self.attributes.repo, self.name()),
            judged_then: self.check_folder(&fact, effects)?,
            brings: vec![Effect::Path(self.name().to_owned()), Effect::Filled(self.name().to_owned())],
            ..ResourceChange::default()
        };
        let allows_empty_refs = fact.git == Git::Missing;
        let commit = self.find_commit(facts, fact.find_local_refs(), allows_empty_refs)?;
        let after = format!("{} ({})", shorten_commit(&commit), self.attributes.revision());
        if fact.state != FolderState::Clone {
            change.diff.add("commit", None, Some(&after));
            let no_preparation = "";
            let action = self.build_action(no_preparation, &commit);
            return Ok(vec![ResourceChange { verb: OperationVerb::Create, action, ..change }]);
        }

        let clone = fact.read_clone();
        self.compare_settings(&mut change, &fact, &clone);
        if clone.head == commit && change.diff.attributes.is_empty() && !force {
            return Ok(Vec::new());
        }

        // `head` is `none` in a clone that has no commit yet.
        let before = (clone.head != "none").then(|| shorten_commit(&clone.head));
        if before != Some(shorten_commit(&commit)) {
            change.diff.add("commit", before, Some(&after));
        }
        // Only another commit would overwrite the files that were edited on the node.
        let edits = if clone.head == commit { Vec::new() } else { self.check_edits(&clone, facts, effects)? };

        let mut script = String::new();
        if !fact.owner.is_empty() && fact.owner != self.attributes.owner {
            mounts_below::reject_inner_mounts(self, facts, effects)?;
            change.undo.states.push(NodeState::OtherOwners(self.name().to_owned()));
            script += &format!("give_checkout {}\n", shell::join([self.attributes.owner.as_str(), self.name()]));
        }
        if !edits.is_empty() {
            script += &self.build_edits_script(&edits);
            change.undo.states.extend(edits.into_iter().map(|path| NodeState::File(path, FileCopy::Unknown)));
            change.remarks.push(("keeps", originals::EDITED_COPY.to_owned()));
        }
        Ok(vec![ResourceChange { action: self.build_action(&script, &commit), ..change }])
    }

    fn claim(&self) -> Option<(&str, PathClaim)> {
        Some((self.name(), PathClaim::Whole))
    }

    fn simulate(&self, facts: &mut Facts) {
        let CheckoutAttributes { repo, owner, .. } = &self.attributes;
        let refs = facts.read::<CheckoutFact>(&self.request()).ok().and_then(|fact| fact.find_local_refs());
        let allows_empty_refs = true;
        let commit =
            self.find_commit(facts, refs.clone(), allows_empty_refs).unwrap_or(self.attributes.revision().to_owned());

        // The first lines of git's output, as `CheckoutFact::read_clone` reads them.
        let (head, set_by_suil, url, remote_branch) = (commit.clone(), commit, repo.clone(), "origin".to_owned());
        let fact = CheckoutFact {
            state: FolderState::Clone,
            owner: owner.clone(),
            git: Git::Installed { refs: LocalRefs(refs) },
            git_output: Some(vec![head, set_by_suil, url, remote_branch]),
            lacks: None,
            writer: None,
        };
        facts.put(&self.request(), &fact);
    }

    fn as_checkout(&self) -> Option<&dyn CheckoutRules> {
        Some(self)
    }
}

impl CheckoutRules for CheckoutResource {
    fn find_wanted_commit(&self, facts: &Facts) -> Option<String> {
        let fact: CheckoutFact = facts.read(&self.request()).ok()?;
        let allows_empty_refs = false;
        self.find_commit(facts, fact.find_local_refs(), allows_empty_refs).ok()
    }

    fn list_edited_files(&self, facts: &Facts) -> Vec<String> {
        let Ok(fact) = facts.read::<CheckoutFact>(&self.request()) else { return Vec::new() };
        // A line of `git status` is, for example, ` M src/main.c`.
        let find_path = |change: &String| {
            let (state, name) = change.split_at_checked(3)?;
            // A plain edit has added, modified, deleted or changed the type of a file. A backslash marks an escaped
            // name.
            let is_edit = state.chars().all(|letter| " AMDT".contains(letter)) && !name.contains('\\');
            is_edit.then(|| format!("{}/{}", self.name(), name.trim_matches('"')))
        };
        fact.read_clone().changes.iter().take(MOST_EDITS).filter_map(find_path).collect()
    }
}

impl CheckoutResource {
    fn request(&self) -> FactRequest {
        let local_path = self.attributes.find_local_path().unwrap_or("-");
        let arguments = [self.name(), local_path, self.attributes.revision(), &self.attributes.owner];
        FactRequest::typed::<CheckoutFact>(KIND.name, arguments)
    }

    /// Checks that git can run in the folder. If that depends on an earlier operation, returns a line that says so in
    /// the plan.
    fn check_folder(&self, fact: &CheckoutFact, effects: &PlannedEffects) -> Result<Option<ChangeNote>, Problem> {
        if fact.state == FolderState::Other {
            let problem = self.problem("the path is not a folder");
            return Err(problem.expected("expected a folder, or nothing at this path"));
        }
        // A node without git reports a clone as `Full`, too.
        if fact.state == FolderState::Full && fact.git != Git::Missing {
            return Err(self
                .problem("the folder has files and is not a git checkout")
                .expected("expected an empty folder, or none")
                .help("move it away on the node, or use another path"));
        }

        // `writer` names another user who can change the folder. The node does not run git in such a clone, so its
        // state is unknown, and an earlier operation that repairs the access does not help.
        let earlier = if fact.state == FolderState::Clone { &PlannedEffects::default() } else { effects };
        let writer = fact.writer.as_deref().unwrap_or_default();
        let note = other_writer::check_other_writer(self, &self.attributes.owner, writer, earlier)?;
        match fact.git {
            Git::Installed { .. } => Ok(note),
            Git::Missing if effects.any_package() => {
                Ok(Some(ChangeNote::Precondition("a package must bring git".to_owned())))
            }
            Git::Missing => Err(self.problem("the node has no git").help("declare package(\"git\") before it")),
        }
    }

    /// Adds all differences of a clone, except for its commit.
    fn compare_settings(&self, change: &mut ResourceChange, fact: &CheckoutFact, clone: &GitClone) {
        let CheckoutAttributes { repo, owner, depth, submodules, .. } = &self.attributes;
        let ResourceChange { diff, undo, .. } = change;

        let lacks = fact.lacks.as_deref().unwrap_or_default();
        if *depth == 0 && lacks.contains("history") {
            diff.add("depth", Some("some commits"), Some("all commits"));
            undo.join(Undo::leaves(format!("the history of {}", self.name()), "fetched commits are not removed"));
        }
        if *submodules && lacks.contains("submodules") {
            diff.add("submodules", Some("no"), Some("yes"));
            undo.join(Undo::leaves(format!("the submodules of {}", self.name()), "a checkout may hold data"));
        }

        if clone.url != *repo {
            diff.add("repo", Some(&clone.url), Some(repo));
        }
        // The node reports `LOGIN` in place of a user and password in the address.
        if clone.url.contains("://LOGIN@") {
            undo.join(Undo::never("the earlier address returns without its login, which suil does not store"));
        }
        if fact.owner != *owner {
            diff.add("owner", non_empty(&fact.owner), Some(owner));
        }
    }

    /// Returns the edited files that another commit replaces, and refuses to lose any other work on the node.
    fn check_edits(&self, clone: &GitClone, facts: &Facts, effects: &PlannedEffects) -> Result<Vec<String>, Problem> {
        let edits = self.list_edited_files(facts);
        // `edits` leaves out what is no plain edit, and all after the first `MOST_EDITS`.
        let has_other_changes = edits.len() < clone.changes.len();

        // Only plain edits can be replaced: not a file that another resource declares, and not an unfinished merge.
        if edits.iter().any(|path| effects.declared_paths.contains(path)) || has_other_changes {
            let problem = self.problem("files of the checkout were changed on the node");
            let problem = clone.changes.iter().take(5).cloned().fold(problem, Problem::note);
            return Err(problem.help("commit and push the changes there, or undo them with `git reset --hard`"));
        }
        if clone.has_local_commit {
            let problem = self.problem(&format!("the commit {} was made on the node", shorten_commit(&clone.head)));
            return Err(problem.help("push it there, or move the folder away"));
        }
        Ok(edits)
    }

    /// Runs `script`, and then checks out the commit.
    fn build_action(&self, script: &str, commit: &str) -> OperationAction {
        let CheckoutAttributes { repo, owner, key, depth, submodules, .. } = &self.attributes;
        let arguments = shell::join([self.name(), owner, repo, commit, &depth.to_string(), format_flag(*submodules)]);
        call_with_secret_file(&format!("{script}check_out {arguments}"), key.as_ref().map(|key| key.0.as_str()))
    }

    /// Keeps copies of the edited files, and tells `check_out` to replace them.
    fn build_edits_script(&self, paths: &[String]) -> String {
        let names: String =
            paths.iter().filter_map(|path| path.strip_prefix(self.name())).flat_map(|name| [".", name, "\n"]).collect();
        let paths = shell::join(paths.iter().map(String::as_str));
        format!("keep_edits {paths}\nexport suil_edits={}\n", shell::quote(&names))
    }

    /// The commit that the revision means, or the revision itself if nobody could ask the repository. "Refs" are the
    /// lines of `git ls-remote`. `local_refs` come from the node, for a repository that is a path there.
    ///
    /// With `allows_empty_refs`, as for a node that has no git yet, an empty answer counts as not asked. Otherwise it
    /// means that the repository lacks the revision.
    fn find_commit(
        &self,
        facts: &Facts,
        local_refs: Option<String>,
        allows_empty_refs: bool,
    ) -> Result<String, Problem> {
        let revision = self.attributes.revision();
        let refs = match RemoteRevision::of_resource(self) {
            Some(remote) => self.read_remote_refs(facts, &remote.request())?,
            None if is_commit(revision) => None,
            None => local_refs,
        };
        let Some(refs) = refs else { return Ok(revision.to_owned()) };
        if refs.is_empty() && allows_empty_refs {
            return Ok(revision.to_owned());
        }

        find_commit_in_refs(&refs, revision).ok_or_else(|| {
            let problem = self.problem(&format!("{} has no `{revision}`", self.attributes.repo)).about_value(revision);
            let problem = refs.lines().find(|line| line.starts_with("fatal:")).into_iter().fold(problem, Problem::note);
            problem.expected("expected a branch, a tag, or a commit with all its digits")
        })
    }

    /// `None` in the tests of modules, which have no control machine.
    fn read_remote_refs(&self, facts: &Facts, request: &FactRequest) -> Result<Option<String>, Problem> {
        match facts.read(request) {
            Ok(RemoteRefs { refs }) => Ok(Some(refs)),
            Err(_) if facts.get(request).is_none() => Ok(None),
            Err(why) => Err(self
                .problem(&format!("the control machine cannot read {}", self.attributes.repo))
                .note(why)
                .help("with a commit as `revision`, only the node reads the repository")),
        }
    }
}

/// The commit in `folder`, if a checkout is declared there.
pub(super) fn read_commit(facts: &Facts, folder: &str) -> Option<String> {
    let (request, _) = facts.find(KIND.name, folder)?;
    let fact: CheckoutFact = facts.read(request).ok()?;
    fact.git_output.is_some().then(|| fact.read_clone().head)
}

/// The commit that `git ls-remote` prints for a branch or a tag. As in git, a branch comes before a tag.
fn find_commit_in_refs(refs: &str, revision: &str) -> Option<String> {
    // For an annotated tag, the line with `^{}` has the commit.
    let names = [
        format!("refs/heads/{revision}"),
        format!("refs/tags/{revision}^{{}}"),
        format!("refs/tags/{revision}"),
        revision.to_owned(),
    ];
    let find = |name: &String| refs.lines().find_map(|line| line.split_once('\t').filter(|(_, other)| other == name));
    let (commit, _) = names.iter().find_map(find)?;
    is_commit(commit).then(|| commit.to_owned())
}

/// True for a commit with all its digits.
fn is_commit(text: &str) -> bool {
    matches!(text.len(), 40 | 64) && text.bytes().all(|b| matches!(b, b'0'..=b'9' | b'a'..=b'f'))
}

fn shorten_commit(commit: &str) -> &str {
    if is_commit(commit) { &commit[..12] } else { commit }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_revision_is_a_branch_then_the_commit_of_a_tag_and_never_a_longer_name() {
        let id = |c: char| c.to_string().repeat(40);
        let refs = format!(
            "{}\tHEAD\n{}\trefs/heads/x/main\n{}\trefs/heads/main\n{}\trefs/tags/v1\n{}\trefs/tags/v1^{{}}\n",
            id('a'),
            id('b'),
            id('c'),
            id('d'),
            id('e')
        );
        for (revision, want) in [("HEAD", 'a'), ("main", 'c'), ("v1", 'e'), ("x/main", 'b')] {
            assert_eq!(find_commit_in_refs(&refs, revision), Some(id(want)), "{revision}");
        }
        assert_eq!(find_commit_in_refs(&refs, "x"), None);
        assert_eq!(find_commit_in_refs("fatal: no such repository\tmain", "main"), None);
    }
}

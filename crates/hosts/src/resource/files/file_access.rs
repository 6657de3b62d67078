//! The desired owner, group and mode of a path.

use super::file::format_attribute_names;
use crate::resource::shared::path::{self, PathAccess, PathState, PathType, format_mode};
use crate::resource::shared::{
    AttributeDiff, Facts, Mode, NodeState, OperationAction, Ownership, ResourceChange, ResourceDiff, Undo, WantedPath,
};
use suil_base::core::{PlainValue, shell};

/// The uid and the gid of root. They are the defaults where the facts of a node are not at hand.
const ROOT_ID: &str = "0";

/// The mode of a new file without a secret.
pub const USUAL_FILE_MODE: u32 = 0o644;

/// The wanted owner, group and mode of a path, which suil calls its access.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DesiredAccess {
    /// Default: the user of the session, which is root except on a transport without sudo.
    pub owner: Option<String>,
    pub group: Option<String>,
    pub mode: Option<u32>,
    /// For a file with a secret, this is 0600, or 0640 if the file has a `group`.
    pub default_mode: u32,
    /// True if the defaults for owner, group and mode also apply to an existing path. Otherwise, they apply only to a
    /// path that suil creates.
    pub whole: bool,
}

/// The owner, the group or the mode, with its desired value.
struct AccessPart {
    name: &'static str,
    wanted: String,
    /// False if an existing path keeps its own value.
    managed: bool,
}

impl AccessPart {
    fn to_diff(&self, before: Option<&str>) -> AttributeDiff {
        AttributeDiff::new(self.name, before, Some(&self.wanted))
    }
}

impl DesiredAccess {
    pub fn new(ownership: Ownership, mode: Option<Mode>, default_mode: u32, whole: bool) -> DesiredAccess {
        let Ownership { owner, group } = ownership;
        DesiredAccess { owner, group, mode: mode.map(|mode| mode.0), default_mode, whole }
    }

    /// The access that a new path gets if the data gives none.
    pub fn of_new_path(mode: u32) -> DesiredAccess {
        let (declared_mode, whole) = (None, false);
        DesiredAccess::new(Ownership::default(), declared_mode, mode, whole)
    }

    /// Owned by root and with exactly this mode, for files such as the rules of sudo.
    pub fn root(mode: u32) -> DesiredAccess {
        let root = || Some("root".to_owned());
        DesiredAccess { owner: root(), group: root(), mode: Some(mode), default_mode: mode, whole: true }
    }

    /// Returns this access with `whole` turned off, so that an existing file keeps the values that are not declared.
    ///
    /// `None` if the access stays as it is:
    /// - `whole` is off already;
    /// - owner, group and mode are all declared, so no default applies;
    /// - the file has a secret and a declared mode. The owner and group that it happens to have must not decide who
    ///   can read the secret.
    pub fn limit_to_given(&self, has_secret: bool) -> Option<DesiredAccess> {
        let has_owner_and_group = self.owner.is_some() && self.group.is_some();
        let needs_no_limit = self.mode.is_some() && (has_secret || has_owner_and_group);
        (self.whole && !needs_no_limit).then(|| DesiredAccess { whole: false, ..self.clone() })
    }

    /// If a file with a secret has the mode 0600 and gets a new group, returns the access that lets this group read it.
    pub fn admit_new_group(&self, state: &PathState) -> Option<DesiredAccess> {
        let (_, found) = state.follow_links();
        let has_secret_and_group = self.default_mode == 0o640;
        let is_closed = has_secret_and_group && self.mode.is_none() && found.mode == Some(0o600);

        let has_new_group = || self.differs(state).iter().any(|attribute| attribute.name == "group");
        (is_closed && has_new_group()).then(|| DesiredAccess { mode: Some(0o640), ..self.clone() })
    }

    /// True if a new file has a secret, and the data does not say who reads it.
    /// With `whole`, the default owner counts as declared. See [`give_to_folder_owner`] for what follows.
    pub fn lacks_reader(&self) -> bool {
        let has_secret_but_no_group = self.default_mode == 0o600;
        has_secret_but_no_group && self.owner.is_none() && self.mode.is_none() && !self.whole
    }

    /// The declared owner, group and mode, with `-` for a value that is not declared.
    pub fn list_given(&self) -> [String; 3] {
        [self.owner.clone(), self.group.clone(), self.mode.map(format_mode)].map(|word| word.unwrap_or("-".to_owned()))
    }

    /// [`DesiredAccess::list_given`] as shell words.
    pub fn format_given(&self) -> String {
        shell::join(self.list_given().iter().map(String::as_str))
    }

    /// `uid` and `gid` belong to the user that suil works as.
    fn parts(&self, uid: &str, gid: &str) -> [AccessPart; 3] {
        let part = |name, given: Option<String>, default: &str| AccessPart {
            name,
            managed: self.whole || given.is_some(),
            wanted: given.unwrap_or_else(|| default.to_owned()),
        };
        [
            part("owner", self.owner.clone(), to_account_name(uid)),
            part("group", self.group.clone(), to_account_name(gid)),
            part("mode", self.mode.map(format_mode), &format_mode(self.default_mode)),
        ]
    }

    fn parts_for(&self, state: &PathState) -> [AccessPart; 3] {
        let (session_uid, session_gid) = &state.me;
        self.parts(session_uid, session_gid)
    }

    /// The differences from the access of an existing path.
    pub fn differs(&self, state: &PathState) -> Vec<AttributeDiff> {
        let (_, found) = state.follow_links();
        let mut differences = Vec::new();
        for part in self.parts_for(state).iter().filter(|part| part.managed) {
            // The data may name an account by its name or by its number. For the mode, both are its text.
            let (name, number) = found.part(part.name);
            if name.as_ref() != Some(&part.wanted) && number.as_deref() != Some(to_account_number(&part.wanted)) {
                differences.push(part.to_diff(name.or(number).as_deref()));
            }
        }
        differences
    }

    /// Owner, group and mode as the diff of a new path.
    pub fn new_attributes(&self, state: &PathState) -> Vec<AttributeDiff> {
        self.parts_for(state).iter().map(|part| part.to_diff(None)).collect()
    }

    /// The managed values as a diff without old values.
    pub fn given(&self) -> Vec<AttributeDiff> {
        self.parts(ROOT_ID, ROOT_ID).iter().filter(|part| part.managed).map(|part| part.to_diff(None)).collect()
    }

    /// `OWNER GROUP MODE`, as arguments of shell functions. `present` is the access of an existing path, which keeps
    /// the values that are not managed.
    pub fn script_arguments(&self, state: &PathState, present: Option<&PathAccess>) -> String {
        let arguments = self.parts_for(state).map(|part| match present.map(|present| present.part(part.name)) {
            Some((_, Some(number))) if !part.managed => number,
            _ => part.wanted,
        });
        shell::join(arguments.iter().map(String::as_str))
    }

    /// The change that gives the existing `path` this access. The plan shows `path`, and the script uses `real`, which
    /// may be the same path with its symlinks resolved.
    pub fn build_change(&self, path: &str, real: &str, state: &PathState) -> ResourceChange {
        let attributes = self.differs(state);
        let (_, found) = state.follow_links();
        let arguments = self.script_arguments(state, Some(found));
        ResourceChange {
            title: format!("set {} of {path}{}", format_attribute_names(&attributes), state.format_through(path)),
            diff: ResourceDiff { attributes, text: None },
            action: OperationAction::script(format!("set_access {} {arguments}\n", shell::quote(real))),
            undo: Undo::saves([NodeState::Access(path.to_owned())]),
            guards_access: state.is_access_path(path),
            ..ResourceChange::default()
        }
    }

    /// Gives a path, or the target of its symlink, this access and the type `kind`.
    pub fn simulate(&self, state: &mut PathState, kind: PathType) {
        let is_new = state.is_missing();
        let [owner, group, mode] = self.parts_for(state).map(|part| (part.managed || is_new).then_some(part.wanted));

        let access = state.simulate_type(kind);
        if let Some(owner) = owner {
            access.uid = Some(to_account_number(&owner).to_owned());
            access.owner = Some(owner);
        }
        if let Some(group) = group {
            access.gid = Some(to_account_number(&group).to_owned());
            access.group = Some(group);
        }
        if let Some(mode) = mode {
            access.mode = path::parse_mode(&mode);
        }
    }

    /// The values that are managed, with their defaults.
    pub fn to_wanted_path(&self) -> WantedPath {
        let or_root = |name: &Option<String>| name.clone().or_else(|| self.whole.then(|| "root".to_owned()));
        let mode = self.mode.or(self.whole.then_some(self.default_mode)).map(Mode);
        WantedPath { owner: or_root(&self.owner), group: or_root(&self.group), mode, ..WantedPath::default() }
    }

    /// Adds the managed values to a wanted state.
    pub fn wanted(&self, into: &mut PlainValue) {
        for part in self.parts(ROOT_ID, ROOT_ID).into_iter().filter(|part| part.managed) {
            into.set(part.name, part.wanted);
        }
    }
}

/// Gives a new file with a secret to the owner of its folder, who most likely reads it. An earlier operation may create that folder, or
/// bring a file that keeps its owner, so only the node can tell.
pub fn give_to_folder_owner(change: &mut ResourceChange, path: &str, state: &PathState, facts: &Facts) {
    let Ok(folder) = facts.read::<PathState>(&path::request_parent(path)) else { return };
    let (session_uid, _) = &state.me;
    let (_, folder_access) = folder.follow_links();
    let owner = match folder_access.part("owner") {
        // The new file gets that owner anyway.
        (_, Some(number)) if number == *session_uid => return,
        // Only root can give a file away.
        _ if session_uid != ROOT_ID => return,
        (name, number) => name.or(number).unwrap_or_else(|| "the owner of its folder".to_owned()),
    };

    let path = shell::quote(path);
    change.action.surround(
        &format!("was_missing=$([ -e {path} ] || echo yes)\n"),
        &format!("[ -z \"$was_missing\" ] || give_to_folder_owner {path}\n"),
    );
    change.diff.attributes.retain(|attribute| attribute.name != "owner");
    change.diff.attributes.insert(0, AttributeDiff::new("owner", None, Some(&owner)));
}

/// The line that tells the functions of `common/base.sh` the mode of a new file; empty for the usual mode.
pub fn format_new_mode(mode: u32) -> String {
    if mode == USUAL_FILE_MODE { String::new() } else { format!("new_file_mode={}\n", format_mode(mode)) }
}

/// Only the number 0 has the same name on every system.
fn to_account_name(number: &str) -> &str {
    if number == "0" { "root" } else { number }
}

fn to_account_number(name: &str) -> &str {
    if name == "root" { "0" } else { name }
}

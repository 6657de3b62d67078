//! The desired owner, group and mode of a path.

use super::file::format_attribute_names;
use crate::resource::shared::path::{self, PathAccess, PathState, PathType, format_mode};
use crate::resource::shared::{
    AttributeDiff, Facts, Mode, NodeState, OperationAction, Ownership, ResourceChange, ResourceDiff, Undo,
};
use std::borrow::Cow;
use suil_base::core::{PlainValue, shell};

/// The wanted owner, group and mode.
///
/// With `whole`, all three are always set. Otherwise only the given ones are changed, and the defaults are for paths that suil
/// creates.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DesiredAccess {
    /// Default: the user of the session, which is root except on a transport without sudo.
    pub owner: Option<String>,
    pub group: Option<String>,
    pub mode: Option<u32>,
    pub default_mode: u32,
    pub whole: bool,
}

/// One of the three, with its desired value.
struct AccessPart<'a> {
    name: &'static str,
    wanted: Cow<'a, str>,
    /// False if it is not changed.
    managed: bool,
}

impl AccessPart<'_> {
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
        DesiredAccess::new(Ownership::default(), None, mode, false)
    }

    /// The access of a file in a place where the system allows no other.
    pub fn root(mode: u32) -> DesiredAccess {
        let root = || Some("root".to_owned());
        DesiredAccess { owner: root(), group: root(), mode: Some(mode), default_mode: mode, whole: true }
    }

    /// The access that leaves the other values of an existing file alone; `None` if all three values are managed.
    /// A given mode says who can read a secret only together with the owner and the group, so these two keep their defaults.
    pub fn limit_to_given(&self, has_secret: bool) -> Option<DesiredAccess> {
        let is_settled = self.mode.is_some() && (has_secret || self.owner.is_some() && self.group.is_some());
        (self.whole && !is_settled).then(|| DesiredAccess { whole: false, ..self.clone() })
    }

    /// For an existing file with a secret and without `mode`: the access that lets its new group read it.
    pub fn admit_new_group(&self, found: &PathState) -> Option<DesiredAccess> {
        let is_closed = self.default_mode == 0o640 && self.mode.is_none() && found.follow_links().1.mode == Some(0o600);

        let has_new_group = || self.differs(found).iter().any(|attribute| attribute.name == "group");
        (is_closed && has_new_group()).then(|| DesiredAccess { mode: Some(0o640), ..self.clone() })
    }

    /// True if a new file has a secret, and the data does not say who reads it.
    pub fn lacks_reader(&self) -> bool {
        self.default_mode == 0o600 && self.owner.is_none() && self.mode.is_none() && !self.whole
    }

    /// The given ones as `OWNER GROUP MODE`, with `-` for the others.
    pub fn format_given(&self) -> String {
        let mode = self.mode.map(format_mode);
        shell::join([&self.owner, &self.group, &mode].map(|word| word.as_deref().unwrap_or("-")))
    }

    fn parts<'a>(&'a self, me: (&'a str, &'a str)) -> [AccessPart<'a>; 3] {
        let part = |name, given: &'a Option<String>, me: &'a str| AccessPart {
            name,
            wanted: Cow::Borrowed(given.as_deref().unwrap_or_else(|| to_account_name(me))),
            managed: self.whole || given.is_some(),
        };
        let mode = format_mode(self.mode.unwrap_or(self.default_mode));
        let managed = self.whole || self.mode.is_some();
        [
            part("owner", &self.owner, me.0),
            part("group", &self.group, me.1),
            AccessPart { name: "mode", wanted: Cow::Owned(mode), managed },
        ]
    }

    fn parts_for<'a>(&'a self, found: &'a PathState) -> [AccessPart<'a>; 3] {
        self.parts((&found.me.0, &found.me.1))
    }

    /// The differences from the access of an existing path.
    pub fn differs(&self, found: &PathState) -> Vec<AttributeDiff> {
        let mut differences = Vec::new();
        for part in self.parts_for(found).iter().filter(|part| part.managed) {
            let (name, number) = found.follow_links().1.part(part.name);
            let is_same =
                name.as_deref() == Some(&part.wanted) || number.as_deref() == Some(to_account_number(&part.wanted));
            if !is_same {
                differences.push(part.to_diff(name.or(number).as_deref()));
            }
        }
        differences
    }

    /// All three as attributes of a new path.
    pub fn new_attributes(&self, found: &PathState) -> Vec<AttributeDiff> {
        self.parts_for(found).iter().map(|part| part.to_diff(None)).collect()
    }

    /// The given ones as attributes.
    pub fn given(&self) -> Vec<AttributeDiff> {
        self.parts(("0", "0")).iter().filter(|part| part.managed).map(|part| part.to_diff(None)).collect()
    }

    /// `OWNER GROUP MODE`, as arguments of functions in `common/base.sh`. `present` is the access of an existing path.
    pub fn script_arguments(&self, found: &PathState, present: Option<&PathAccess>) -> String {
        let arguments = self.parts_for(found).map(|part| match present.map(|present| present.part(part.name)) {
            Some((_, Some(number))) if !part.managed => number,
            _ => part.wanted.into_owned(),
        });
        shell::join(arguments.iter().map(String::as_str))
    }

    /// The change that gives the existing `path` this access. Its script names the path as `real`.
    pub fn build_change(&self, path: &str, real: &str, found: &PathState) -> ResourceChange {
        let attributes = self.differs(found);
        let arguments = self.script_arguments(found, Some(found.follow_links().1));
        ResourceChange {
            title: format!("set {} of {path}{}", format_attribute_names(&attributes), found.format_through(path)),
            diff: ResourceDiff { attributes, text: None },
            action: OperationAction::script(format!("set_access {} {arguments}\n", shell::quote(real))),
            undo: Undo::saves([NodeState::Access(path.to_owned())]),
            guards_access: found.is_access_path(path),
            ..ResourceChange::default()
        }
    }

    /// Gives a path, or the target of its symlink, this access and the type `kind`.
    pub fn simulate(&self, state: &mut PathState, kind: PathType) {
        let is_new = state.is_missing();
        let [owner, group, mode] =
            self.parts_for(state).map(|part| (part.managed || is_new).then(|| part.wanted.into_owned()));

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

    /// The managed values as data.
    pub fn wanted(&self, into: &mut PlainValue) {
        for part in self.parts(("0", "0")).into_iter().filter(|part| part.managed) {
            into.set(part.name, part.wanted.into_owned());
        }
    }
}

/// Gives a new file with a secret to the owner of its folder, who most likely reads it. An earlier operation may create that folder, or
/// bring a file that keeps its owner, so only the node can tell.
pub fn give_to_folder_owner(change: &mut ResourceChange, path: &str, found: &PathState, facts: &Facts) {
    let Ok(folder) = facts.read::<PathState>(&path::request_parent(path)) else { return };
    let owner = match folder.follow_links().1.part("owner") {
        (_, Some(number)) if number == found.me.0 => return,
        _ if found.me.0 != "0" => return,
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
    if mode == 0o644 { String::new() } else { format!("new_file_mode={}\n", format_mode(mode)) }
}

/// `root` for 0 on every system: no other number has a fixed name.
fn to_account_name(number: &str) -> &str {
    if number == "0" { "root" } else { number }
}

fn to_account_number(name: &str) -> &str {
    if name == "root" { "0" } else { name }
}

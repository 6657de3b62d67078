//! `acl`: the rights of one user or group in the access control list of a file or a folder. Other entries stay.

use super::path::{self, ContentDetail, PathState, PathType};
use crate::common_methods;
use crate::resource::AttributeType::{Flag, Text};
use crate::resource::fact_simulation::simulate_answer;
use crate::resource::node_memory::NodeMemory;
use crate::resource::*;

pub const KIND: ResourceKind = ResourceKind {
    name: "acl",
    purpose: "Manages one entry of an access control list.",
    naming: ResourceNaming {
        placeholder: "PATH",
        meaning: "the absolute path of a file or folder, optionally followed by `: USER`",
    },
    attributes: ATTRIBUTES,
    build,
    join: None,
    facts: &[("acl", &["tool account entries"])],
    // The file itself belongs to another resource, or to none.
    footprint: |_| Footprint::without_paths(Reach::Paths),
    tools: &["setfacl"],
    failure: FailedChange::Unchanged,
    undo: UndoRule::BY_CHANGE,
    removal: Some(RemovalRule {
        build: build_removal,
        ..RemovalRule::by_ensure(RemovalTurn::Rights, RemovalGuard::Never)
    }),
    mount_order: MountOrder::ByPath,
};

const ATTRIBUTES: &[Attribute] = &[
    Text.named("user", "the user who gets the rights").in_id().required_when("without `group`"),
    Text.named("group", "the group that gets the rights, instead of a user").in_id(),
    Text.named("rights", "any of `r`, `w` and `x`, or `\"-\"` for none").required(),
    Flag.named("default", "`yes` sets the entry that new files in the folder inherit").defaults_to("no"),
    Attribute::ensure("`absent` removes the entry"),
];

const LETTERS: [(char, u32); 3] = [('r', 4), ('w', 2), ('x', 1)];

/// Its name is `PATH: user:NAME`, or `PATH: default:group:NAME` and so on.
#[derive(Debug)]
struct AclResource {
    common: CommonAttributes,
    path: String,
    /// `default:` for the entry that new files in a folder get, or else empty.
    list: &'static str,
    /// `user` or `group`.
    tag: &'static str,
    account: String,
    /// `None`: absent.
    rights: Option<u32>,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let path = from.absolute_path("path", from.name)?;
    let (tag, account) = match (from.account("user")?, from.account("group")?) {
        (Some(name), None) => ("user", name),
        (None, Some(name)) => ("group", name),
        _ => return Err(from.problem("it needs exactly one account").expected("expected `user` or `group`")),
    };
    let rights = match from.present()? {
        true => Some(from.required("rights")?),
        false => None,
    };
    if let Some(text) = rights.as_ref().filter(|text| text.is_empty() || text.contains(|c| !"rwx-".contains(c))) {
        let what = format!("`rights` is `{}`", text.escape_debug());
        return Err(from
            .problem(&what)
            .about_attribute("rights")
            .expected("expected letters such as `rw` or `r-x`, or `-` for none"));
    }
    let list = if from.boolean("default")?.unwrap_or(false) { "default:" } else { "" };
    let common = from.common(format!("{path}: {list}{tag}:{account}"))?;
    Ok(Arc::new(AclResource { common, path, list, tag, account, rights: rights.as_deref().map(parse_rights) }))
}

fn build_removal(id: &ResourceId) -> BuiltResource {
    let (path, entry) = id.name().rsplit_once(": ").unwrap_or_default();
    let (tag, account) = entry.trim_start_matches("default:").split_once(':').unwrap_or_default();
    let is_default = PlainValue::Bool(entry.starts_with("default:"));
    let values = [(tag, account.into()), ("default", is_default), ("ensure", "absent".into())];
    build_resource(KIND.name, path, &PlainValue::from_iter(values), None, None)
}

fn parse_rights(text: &str) -> u32 {
    LETTERS.iter().filter(|(letter, _)| text.contains(*letter)).map(|(_, bit)| bit).sum()
}

fn format_rights(rights: u32) -> String {
    LETTERS.iter().map(|(letter, bit)| if rights & bit == 0 { '-' } else { *letter }).collect()
}

impl Resource for AclResource {
    common_methods!("acl");

    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request_path(), self.request()]
    }

    fn wanted(&self) -> PlainValue {
        let ensure = if self.rights.is_some() { "present" } else { "absent" };
        PlainValue::from_iter([("ensure", ensure.into()), ("rights", PlainValue::from(self.rights.map(format_rights)))])
    }

    fn list_dependencies(&self) -> Vec<ResourceId> {
        let all = [(self.tag, &self.account), ("file", &self.path), ("directory", &self.path)];
        all.into_iter().filter(|_| self.rights.is_some()).map(|(kind, name)| ResourceId::new(kind, name)).collect()
    }

    fn uses_path(&self, folder: &str) -> bool {
        path::is_below(&self.path, folder)
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let unknown = |words: String| path::unknown_state_problem(self, &words);
        let found = PathState::read(facts, &self.request_path()).map_err(unknown)?;
        path::reject_stray_link(self, &found)?;
        let fields = facts.known_fields(&self.request()).map_err(unknown)?;
        let (kind, access) = found.follow_links();
        let exists = *kind != PathType::Missing;
        let is_read = !exists || fields.bytes("tool") != Some(b"no");
        let entries = fields.text("entries").filter(|_| exists).unwrap_or_default();
        let read = |start: String| entries.lines().find_map(|line| line.strip_prefix(&start)).map(parse_rights);
        let account = fields.text("account").filter(|number| !number.is_empty());
        let before = account.as_ref().and_then(|number| read(format!("{}{}:{number}:", self.list, self.tag)));
        // The rights of the group in the mode are the mask, which limits all entries.
        let mask =
            if self.list.is_empty() { access.mode.map(|mode| mode >> 3 & 7) } else { read("default:mask::".into()) };
        let wider = mask.zip(self.rights).map(|(mask, rights)| (mask, mask | rights)).filter(|(old, new)| old != new);
        if before == self.rights && wider.is_none() && is_read && !(force && self.rights.is_some()) {
            return Ok(Vec::new());
        }
        let judged_then =
            self.check_target(kind, account.is_some(), wider.is_some(), effects)?.map(ChangeNote::Precondition);
        let mut diff =
            ResourceDiff::default().attribute("rights", before.map(format_rights), self.rights.map(format_rights));
        if let Some((old, new)) = wider {
            diff = diff.attribute("mask", Some(format_rights(old)), Some(format_rights(new)));
        }
        let (verb, word) = match (self.rights, before) {
            (None, _) => (OperationVerb::Remove, "remove"),
            (_, None) if is_read => (OperationVerb::Create, "set"),
            _ => (OperationVerb::Change, "set"),
        };
        let account = account.as_deref().filter(|_| self.rights.is_none()).unwrap_or(&self.account);
        let is_first_default = !self.list.is_empty() && verb == OperationVerb::Create && !entries.contains(self.list);
        let tidies = match self.list.is_empty() {
            true => !effects.has_declared_mode(&self.path),
            false => NodeMemory::read(facts).managed.is_made(&self.to_default_entry()),
        };
        let guards_access = found.is_access_path(&self.path);

        let mut action = self.build_action(account, self.rights, tidies);
        if verb == OperationVerb::Change && self.list.is_empty() && tidies && wider.is_none() {
            action.surround("", &(suil_base::core::shell::join(["acl_narrow_mask", &self.path]) + "\n"));
        }
        Ok(vec![ResourceChange {
            verb,
            title: format!("{word} the ACL {}", self.name()),
            diff,
            action,
            made_parts: is_first_default.then(|| self.to_default_entry()).into_iter().collect(),
            judged_then,
            guards_access,
            undo: Undo::saves([NodeState::Value("acl", self.path.clone())]),
            ..ResourceChange::default()
        }])
    }

    fn simulate(&self, facts: &mut Facts) {
        let mask = self.rights.filter(|_| self.list.is_empty()).unwrap_or(0) << 3;
        path::simulate_path(facts, &self.path, &self.request_path(), |fields| {
            if let Some(mode) = fields.text("mode").and_then(|mode| path::parse_mode(&mode)) {
                fields.set("mode", path::format_mode(mode | mask));
            }
        });
        let entry = self.rights.map(|rights| format!("{}{}:0:{}", self.list, self.tag, format_rights(rights)));
        simulate_answer(facts, &self.request(), &[], |fields| {
            *fields = FactFields::from_pairs([("account", "0"), ("entries", entry.as_deref().unwrap_or_default())]);
        });
    }
}

impl AclResource {
    fn request_path(&self) -> FactRequest {
        path::request_path(&self.path, ContentDetail::Nothing)
    }

    fn request(&self) -> FactRequest {
        FactRequest::new(KIND.name, [self.path.as_str(), self.list, self.tag, &self.account])
    }

    /// `account` is the number if it is known, since an earlier operation may remove the name.
    fn build_action(&self, account: &str, rights: Option<u32>, tidies: bool) -> OperationAction {
        let words = [self.path.as_str(), self.list, self.tag, account];
        match rights {
            Some(rights) => OperationAction::call("acl_set", words.into_iter().chain([rights.to_string().as_str()])),
            None => OperationAction::call("acl_remove", words.into_iter().chain(tidies.then_some("tidy"))),
        }
    }

    /// The entry in the node's list which says that the folder had no default ACL before.
    fn to_default_entry(&self) -> ResourceId {
        ResourceId::new("default_acl", &self.path)
    }

    /// Returns a note if the path or the account must come with an earlier operation.
    ///
    /// # Errors
    /// They do not, or the path cannot have the entry.
    fn check_target(
        &self,
        kind: &PathType,
        has_account: bool,
        widens_mask: bool,
        effects: &PlannedEffects,
    ) -> Result<Option<String>, Problem> {
        let problem = |what: String| path::add_place(self, Problem::new(format!("acl `{}`: {what}", self.name())));
        if self.rights.is_none() {
            return Ok(None);
        }
        if !matches!(kind, PathType::Missing | PathType::Directory)
            && (*kind != PathType::File || !self.list.is_empty())
        {
            let wanted = if self.list.is_empty() { "a file or a directory" } else { "a directory" };
            return Err(problem(format!("the path is {}", kind.noun())).expected(format!("expected {wanted}")));
        }
        if widens_mask && self.list.is_empty() && effects.has_declared_mode(&self.path) {
            return Err(problem("the mode of the path does not allow these rights".to_owned())
                .note("with an ACL, the rights of the group in a mode are the limit for all entries")
                .help("give the group these rights in `mode` of the file or directory"));
        }
        let name = self.account.clone();
        let brings_account = effects.has(&if self.tag == "user" { Effect::User(name) } else { Effect::Group(name) });
        let lacking = [
            (*kind == PathType::Missing)
                .then(|| (&self.path, effects.list_filled().any(|folder| self.uses_path(folder)))),
            (!has_account).then_some((&self.account, brings_account)),
        ];
        let mut note = None;
        for (name, comes) in lacking.into_iter().flatten() {
            if !comes && !effects.any_package() {
                return Err(problem(format!("`{name}` does not exist")).help("declare it before this resource"));
            }
            note = Some(format!("`{name}` must come with an earlier operation"));
        }
        Ok(note)
    }
}

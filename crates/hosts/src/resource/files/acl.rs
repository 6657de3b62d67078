//! `acl`: the rights of one user or group in the access control list of a file or a folder. Other entries stay.
//!
//! Each ACL has a mask, which limits the rights of all its entries, and appears as the rights of the group in the mode.

use crate::impl_declared;
use crate::resource::shared::node_memory::NodeMemory;
use crate::resource::shared::path::{self, ContentDetail, PathState, PathType};
use crate::resource::shared::*;
use suil_base::core::shell;

pub const KIND: ResourceKind = ResourceKind {
    name: "acl",
    purpose: "Manages one entry of an access control list.",
    naming: ResourceNaming {
        placeholder: "PATH",
        meaning: "the absolute path of a file or folder, optionally followed by `: USER`",
    },
    attributes: AclAttributes::TABLE,
    build,
    join: None,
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

#[derive(Attributes)]
struct AclAttributes {
    /// The user who gets the rights.
    #[attribute(in_id, required_when = "without `group`", read = GivenAttribute::account)]
    user: Option<String>,
    /// The group that gets the rights, instead of a user.
    #[attribute(in_id, read = GivenAttribute::account)]
    group: Option<String>,
    /// Any of `r`, `w` and `x`, or `"-"` for none.
    #[attribute(required)]
    rights: Option<String>,
    /// `yes` sets the entry that new files in the folder inherit.
    default: bool,
    /// `absent` removes the entry.
    ensure: Ensure,
}

#[derive(Fields)]
struct AclFact {
    tool: AclTool,
    /// The uid or gid of the account; empty if the account does not exist.
    account: String,
    /// All entries of the path, one per line, with numbers for the accounts, as in `default:user:1000:r-x`.
    entries: String,
}

/// Without `getfacl`, the entries are not known.
#[derive(Clone, Copy, PartialEq, Eq, Choice)]
enum AclTool {
    #[choice(word = "yes")]
    Installed,
    #[choice(word = "no")]
    Missing,
}

impl AclFact {
    /// The rights in the entry that begins with `start`.
    fn find_rights(&self, start: &str) -> Option<u32> {
        self.entries.lines().find_map(|line| line.strip_prefix(start)).map(parse_rights)
    }
}

const LETTERS: [(char, u32); 3] = [('r', 4), ('w', 2), ('x', 1)];

/// The name of the resource is `PATH: user:NAME`, `PATH: default:group:NAME`, and so on.
#[derive(Debug)]
struct AclResource {
    common: CommonAttributes,
    path: String,
    /// `default:` for the entry that new files in a folder get, or else empty.
    list: &'static str,
    /// `user` or `group`.
    tag: &'static str,
    account: String,
    /// `None` if the entry is to be removed.
    rights: Option<u32>,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let path = from.absolute_path("path", from.name)?;
    let attributes = AclAttributes::read(from)?;
    let (tag, account) = match (attributes.user, attributes.group) {
        (Some(name), None) => ("user", name),
        (None, Some(name)) => ("group", name),
        _ => return Err(from.problem("it needs exactly one account").expected("expected `user` or `group`")),
    };
    let rights = match attributes.rights {
        _ if attributes.ensure.is_absent() => None,
        None => return Err(from.missing_problem("rights")),
        Some(text) if text.is_empty() || text.contains(|c| !"rwx-".contains(c)) => {
            return Err(from
                .attribute_problem("rights", &format!("is `{}`", text.escape_debug()))
                .expected("expected letters such as `rw` or `r-x`, or `-` for none"));
        }
        Some(text) => Some(parse_rights(&text)),
    };

    let list = if attributes.default { "default:" } else { "" };
    let common = from.common(format!("{path}: {list}{tag}:{account}"))?;
    Ok(Arc::new(AclResource { common, path, list, tag, account, rights }))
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

impl_declared!(AclResource, KIND.name);

impl Resource for AclResource {
    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request_path(), self.request()]
    }

    fn wanted(&self) -> PlainValue {
        let ensure = if self.rights.is_some() { "present" } else { "absent" };
        PlainValue::from_iter([("ensure", ensure.into()), ("rights", PlainValue::from(self.rights.map(format_rights)))])
    }

    fn list_dependencies(&self) -> Vec<ResourceId> {
        let all = [(self.tag, &self.account), ("file", &self.path), ("directory", &self.path)];
        if self.rights.is_some() { all.map(|(kind, name)| ResourceId::new(kind, name)).into() } else { Vec::new() }
    }

    fn uses_path(&self, folder: &str) -> bool {
        path::is_below(&self.path, folder)
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let state: PathState = facts.require(self, &self.request_path())?;
        path::reject_stray_link(self, &state)?;
        let mut fact: AclFact = facts.require(self, &self.request())?;
        // An earlier operation of the plan may have removed the path since its entries were read.
        if state.is_missing() {
            fact.entries.clear();
        }

        let are_entries_known = state.is_missing() || fact.tool == AclTool::Installed;
        let account_number = non_empty(&fact.account);
        let before =
            account_number.and_then(|number| fact.find_rights(&format!("{}{}:{number}:", self.list, self.tag)));
        let wider_mask = self.find_wider_mask(&state, &fact);
        let is_in_place = are_entries_known && before == self.rights && wider_mask.is_none();
        let is_forced = force && self.rights.is_some();
        if is_in_place && !is_forced {
            return Ok(Vec::new());
        }

        let (path_type, _) = state.follow_links();
        let (has_account, widens_mask) = (account_number.is_some(), wider_mask.is_some());
        let precondition = self.check_target(path_type, has_account, widens_mask, effects)?;
        let [old_rights, new_rights] = [before, self.rights].map(|rights| rights.map(format_rights));
        let mut diff = ResourceDiff::of("rights", old_rights.as_deref(), new_rights.as_deref());
        if let Some((old, new)) = wider_mask {
            diff.add("mask", Some(&format_rights(old)), Some(&format_rights(new)));
        }
        let (verb, title) = match (self.rights, before) {
            (None, _) => (OperationVerb::Remove, "remove"),
            (_, None) if are_entries_known => (OperationVerb::Create, "set"),
            _ => (OperationVerb::Change, "set"),
        };

        let removes_unused = self.may_remove_unused(facts, effects);
        let mut action = self.build_action(account_number, removes_unused);
        // If an entry loses rights, the mask may have rights that no entry needs any more.
        let may_lose_rights = verb == OperationVerb::Change && !self.is_default() && !widens_mask;
        if may_lose_rights && removes_unused {
            action.surround("", &(shell::join(["acl_narrow_mask", &self.path]) + "\n"));
        }

        let is_first_default = self.is_default() && verb == OperationVerb::Create && !fact.entries.contains(self.list);
        Ok(vec![ResourceChange {
            verb,
            title: format!("{title} the ACL {}", self.name()),
            diff,
            action,
            made_parts: is_first_default.then(|| self.to_default_acl_record()).into_iter().collect(),
            judged_then: precondition.map(ChangeNote::Precondition),
            guards_access: state.is_access_path(&self.path),
            undo: Undo::saves([NodeState::Value("acl", self.path.clone())]),
            ..ResourceChange::default()
        }])
    }

    fn simulate(&self, facts: &mut Facts) {
        // The mask gains the rights, and with it the group's digit of the mode.
        let mask = self.rights.filter(|_| !self.is_default()).unwrap_or(0) << 3;
        path::simulate_state(facts, &self.request_path(), |state| {
            state.access.mode = state.access.mode.map(|mode| mode | mask)
        });

        // Any number will do for the account, as long as the entry has the same one.
        let entry = self.rights.map(|rights| format!("{}{}:0:{}", self.list, self.tag, format_rights(rights)));
        let fact = AclFact { tool: AclTool::Installed, account: "0".to_owned(), entries: entry.unwrap_or_default() };
        facts.put(&self.request(), &fact);
    }
}

impl AclResource {
    fn request_path(&self) -> FactRequest {
        path::request_path(&self.path, ContentDetail::Nothing)
    }

    fn request(&self) -> FactRequest {
        FactRequest::typed::<AclFact>(KIND.name, [self.path.as_str(), self.list, self.tag, &self.account])
    }

    fn is_default(&self) -> bool {
        !self.list.is_empty()
    }

    /// Returns the current and the needed mask, if the wanted rights exceed the current one.
    fn find_wider_mask(&self, state: &PathState, fact: &AclFact) -> Option<(u32, u32)> {
        let (_, access) = state.follow_links();
        let group_rights = access.mode.map(|mode| mode >> 3 & 7);
        let mask = if self.is_default() { fact.find_rights("default:mask::")? } else { group_rights? };
        let needed = mask | self.rights?;
        (needed != mask).then_some((mask, needed))
    }

    /// True if suil may also remove or narrow the mask, or the whole default ACL, once no entry needs it.
    fn may_remove_unused(&self, facts: &Facts, effects: &PlannedEffects) -> bool {
        if self.is_default() {
            NodeMemory::read(facts).managed.is_made(&self.to_default_acl_record())
        } else {
            !effects.has_declared_mode(&self.path)
        }
    }

    /// A removal uses the `number` of the account if it is known, since an earlier operation may remove the name.
    fn build_action(&self, number: Option<&str>, removes_unused: bool) -> OperationAction {
        let Some(rights) = self.rights else {
            let entry = [self.path.as_str(), self.list, self.tag, number.unwrap_or(&self.account)];
            return OperationAction::call("acl_remove", entry.into_iter().chain(removes_unused.then_some("tidy")));
        };
        OperationAction::call("acl_set", [self.path.as_str(), self.list, self.tag, &self.account, &rights.to_string()])
    }

    /// The id by which the node remembers that the folder had no default ACL before suil added one.
    fn to_default_acl_record(&self) -> ResourceId {
        ResourceId::new("default_acl", &self.path)
    }

    /// Checks that the path can have the entry, and that the path and the account exist. If an earlier operation has to
    /// create one of them, returns a line that says so in the plan.
    fn check_target(
        &self,
        kind: &PathType,
        has_account: bool,
        widens_mask: bool,
        effects: &PlannedEffects,
    ) -> Result<Option<String>, Problem> {
        if self.rights.is_none() {
            return Ok(None);
        }

        let is_allowed_file = *kind == PathType::File && !self.is_default();
        if !is_allowed_file && !matches!(kind, PathType::Missing | PathType::Directory) {
            let wanted = if self.is_default() { "a directory" } else { "a file or a directory" };
            return Err(self.problem(&format!("the path is {}", kind.noun())).expected(format!("expected {wanted}")));
        }
        if widens_mask && !self.is_default() && effects.has_declared_mode(&self.path) {
            return Err(self
                .problem("the mode of the path does not allow these rights")
                .note("with an ACL, the rights of the group in a mode are the limit for all entries")
                .help("give the group these rights in `mode` of the file or directory"));
        }

        let expect_earlier = |name: &str, is_planned: bool| {
            if !is_planned && !effects.any_package() {
                return Err(self.problem(&format!("`{name}` does not exist")).help("declare it before this resource"));
            }
            Ok(format!("`{name}` must come with an earlier operation"))
        };
        let mut precondition = None;
        if *kind == PathType::Missing {
            precondition =
                Some(expect_earlier(&self.path, effects.list_filled().any(|folder| self.uses_path(folder)))?);
        }
        if !has_account {
            let to_effect = if self.tag == "user" { Effect::User } else { Effect::Group };
            precondition = Some(expect_earlier(&self.account, effects.has(&to_effect(self.account.clone())))?);
        }
        Ok(precondition)
    }
}

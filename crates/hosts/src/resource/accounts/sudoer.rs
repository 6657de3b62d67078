//! `sudoer`: a file with rules in `/etc/sudoers.d`. sudo itself checks it before it is moved into place.

use crate::resource::AttributeType::{Flag, Text, Texts};
use crate::resource::files::file::FileResource;
use crate::resource::files::file_access::DesiredAccess;
use crate::resource::files::path;
use crate::resource::node_memory::{ListState, NodeMemory};
use crate::resource::*;
use crate::{file_content_methods, file_methods};

pub const KIND: ResourceKind = ResourceKind {
    name: "sudoer",
    purpose: "Writes rules for sudo, after checking them with visudo.",
    naming: ResourceNaming { placeholder: "NAME", meaning: "the file's name in `/etc/sudoers.d`, without dots" },
    attributes: ATTRIBUTES,
    build,
    join: None,
    facts: &[("sudoers_after", &["rules tool"])],
    footprint: |name| Footprint::of_path(&format!("/etc/sudoers.d/{name}")),
    tools: &[],
    failure: FailedChange::Unchanged,
    undo: UndoRule::BY_CHANGE,
    // Its content decides whether the login user needs it: see `plan/leftovers/login_sudo.rs`.
    removal: Some(RemovalRule::by_ensure(RemovalTurn::Rights, RemovalGuard::Never)),
    mount_order: MountOrder::ByPath,
};

const ATTRIBUTES: &[Attribute] = &[
    Texts.named("rule", "one or more rules, such as `anna ALL=(ALL) ALL`").required_when("without a whole file"),
    Text.named("content", "the text of the whole file, instead of `rule`"),
    Attribute::SOURCE,
    Attribute::TEMPLATE,
    Attribute::ensure("`absent` removes the file"),
    Flag.named("only_managed", "`yes` lets `ensure: absent` remove the file only if suil manages it")
        .defaults_to("no")
        .for_stock_modules(),
];

/// A file with rules. sudo uses the last rule that matches, so a rule for a group in a later file, such as `%sudo
/// ALL=(ALL:ALL) ALL`, can require a password again that an earlier file does not require.
#[derive(Debug)]
struct SudoerResource {
    file: FileResource,
    /// The same file for a node with such a later rule: it sets a default for the user, which does not depend on the
    /// order.
    firm: Option<FileResource>,
    /// True if the file is removed only if the node's list has it.
    only_managed: bool,
}

fn build(from: &ResourceAttributes<'_>) -> Result<Arc<dyn Resource>, Problem> {
    // sudo ignores files with a dot or a tilde in their names, so the rule would have no effect.
    if from.name.contains(['.', '~', '/']) || from.name.starts_with('-') || from.name.contains(char::is_control) {
        return Err(from
            .problem("sudo does not read a file of this name")
            .expected("expected a name without `.`, `~` and `/`"));
    }
    let present = from.present()?;
    let only_managed = from.boolean("only_managed")?.unwrap_or(false);
    if present && only_managed {
        return Err(from
            .attribute_problem("only_managed", "limits a removal")
            .expected("expected `ensure = \"absent\"` with it"));
    }
    let rules = from.list("rule")?;
    let content = match (present, rules) {
        (true, None) if from.content.is_some() => from.content.clone(),
        (true, Some(rules)) => {
            let text: String = rules.iter().map(|rule| format!("{}\n", rule.trim_end())).collect();
            Some(FileContent::Bytes(text.into_bytes().into()))
        }
        (true, None) => {
            return Err(from
                .attribute_problem("rule", "is missing")
                .expected("expected a rule such as `deploy ALL=(ALL:ALL) NOPASSWD: ALL`"));
        }
        (false, _) => None,
    };
    let build_file = |content: Option<FileContent>| -> Result<FileResource, Problem> {
        let path = format!("/etc/sudoers.d/{}", from.name);
        Ok(FileResource {
            sha256: content.as_ref().map(FileContent::sha256),
            content,
            present,
            validate: present.then(|| "visudo -c -f %s".to_owned()),
            ..FileResource::new("sudoer", from.common(from.name)?, path, DesiredAccess::root(0o440))
        })
    };
    let firm = match &content {
        Some(FileContent::Bytes(bytes)) => find_free_user(&String::from_utf8_lossy(bytes)).map(|user| {
            let text = [bytes.as_ref(), format!("Defaults:{user} !authenticate\n").as_bytes()].concat();
            build_file(Some(FileContent::Bytes(text.into())))
        }),
        _ => None,
    };
    Ok(Arc::new(SudoerResource { file: build_file(content)?, firm: firm.transpose()?, only_managed }))
}

/// The user whom the only rule of a file allows everything without a password.
fn find_free_user(rules: &str) -> Option<String> {
    let words: Vec<&str> = rules.split_whitespace().collect();
    match words.as_slice() {
        [user, "ALL=(ALL:ALL)" | "ALL=(ALL)", "NOPASSWD:", "ALL"] if !user.starts_with(['%', '#', '+']) => {
            Some((*user).to_owned())
        }
        _ => None,
    }
}

impl Resource for SudoerResource {
    file_methods!("sudoer");
    file_content_methods!();

    fn requests(&self) -> Vec<FactRequest> {
        let later = self.firm.iter().flat_map(|firm| [self.request_later_rules()].into_iter().chain(firm.requests()));
        self.file.requests().into_iter().chain(later).collect()
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        if self.is_of_others(facts) {
            return Ok(Vec::new());
        }
        let later = facts.known_fields(&self.request_later_rules()).ok();
        if self.firm.is_some() && later.is_some_and(|fields| fields.text("tool").as_deref() == Some("sudo-rs")) {
            let what = format!(
                "sudoer `{}`: a later file in /etc/sudoers.d requires a password from a whole group, also from this user",
                self.name()
            );
            return Err(path::add_place(self, Problem::new(what))
                .note("the node uses sudo-rs, which cannot make an exception for one user")
                .help(format!("give the rule a name that comes last, such as `zz-{}`", self.name())));
        }
        self.file_for(facts).compare(facts, effects, force)
    }

    fn claim(&self) -> Option<(&str, PathClaim)> {
        self.file.claim()
    }

    fn simulate(&self, facts: &mut Facts) {
        if !self.is_of_others(facts) {
            self.file_for(facts).simulate(facts);
        }
    }
}

impl SudoerResource {
    /// If the list cannot be read, the file counts as suil's: rights that left the data must not stay unnoticed.
    fn is_of_others(&self, facts: &Facts) -> bool {
        if !self.only_managed {
            return false;
        }
        let memory = NodeMemory::read(facts);
        !matches!(memory.list_state, ListState::Unreadable(_)) && !memory.managed.contains(&self.id())
    }

    fn request_later_rules(&self) -> FactRequest {
        FactRequest::new("sudoers_after", [self.name()])
    }

    /// The file with the desired effect on this node.
    fn file_for(&self, facts: &Facts) -> &FileResource {
        let later = facts.known_fields(&self.request_later_rules()).ok().and_then(|fields| fields.text("rules"));
        self.firm.as_ref().filter(|_| later.as_deref() == Some("yes")).unwrap_or(&self.file)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resource::FactFields;

    #[test]
    fn a_later_rule_for_a_group_does_not_ask_a_free_user_for_the_password() {
        for (rule, later, firm) in [
            ("anna ALL=(ALL:ALL) NOPASSWD: ALL", "yes", true),
            ("anna ALL=(ALL:ALL) NOPASSWD: ALL", "no", false),
            ("anna ALL=(ALL:ALL) ALL", "yes", false),
            ("anna ALL=(root) NOPASSWD: /bin/sh", "yes", false),
        ] {
            let attributes = PlainValue::from_iter([("rule", PlainValue::from(rule))]);
            let rules = build_resource("sudoer", "anna", &attributes, None, None).expect("rules");
            let mut facts = Facts::default();
            for request in rules.requests() {
                let is_folder = request.args.first().is_some_and(|path| path == "/etc/sudoers.d");
                let fields = [("type", if is_folder { "directory" } else { "missing" }), ("rules", later)];
                facts.insert(request, FactAnswer::Known(FactFields::from_pairs(fields)));
            }
            let changes = rules.compare(&facts, &PlannedEffects::default(), false).expect("known");
            let text = changes.first().and_then(|change| change.diff.text.clone()).expect("a text").after;
            assert_eq!(text.contains("Defaults:anna !authenticate"), firm, "{rule}: {text}");
            rules.simulate(&mut facts);
            assert_eq!(rules.compare(&facts, &PlannedEffects::default(), false).expect("known").len(), 0, "{rule}");
        }
    }
}

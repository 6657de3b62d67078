//! `hostname`: the current name in the kernel, and the name after the next boot.

use crate::impl_declared;
use crate::resource::shared::*;
use lazy_regex::regex_is_match;

pub const KIND: ResourceKind = ResourceKind {
    name: "hostname",
    purpose: "Sets the node's host name.",
    naming: ResourceNaming { placeholder: "NAME", meaning: "the host name that the node should have" },
    attributes: &[],
    build,
    join: None,
    footprint: |_| Footprint::NODE,
    tools: &["awk"],
    failure: FailedChange::Restored,
    // A node has only one host name, so the saved state needs no key: `-`.
    undo: UndoRule::Saves(|_| vec![NodeState::Value("hostname", "-".to_owned())]),
    // A node always has a host name, so there is nothing to remove.
    removal: None,
    mount_order: MountOrder::ByPath,
};

#[derive(Debug)]
struct HostnameResource {
    common: CommonAttributes,
}

#[derive(Fields)]
struct HostnameFact {
    /// The name in the kernel.
    now: String,
    /// The name in /etc/hostname.
    saved: String,
    /// The lines of /etc/hosts, without comments.
    hosts: Vec<String>,
}

fn request_hostname() -> FactRequest {
    FactRequest::typed::<HostnameFact>("hostname", [])
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let is_label = |label: &str| regex_is_match!("^[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?$", label);
    if from.name.len() > 64 || !from.name.split('.').all(is_label) {
        return Err(from
            .problem("this is not a valid hostname")
            .expected("expected letters, digits and `-`, separated by dots, at most 64 characters"));
    }
    Ok(Arc::new(HostnameResource { common: from.common(from.name)? }))
}

impl_declared!(HostnameResource, KIND.name);

impl Resource for HostnameResource {
    /// All declarations share one name, so that two different host names conflict.
    fn normal_name(&self) -> String {
        super::ONLY_ONE.to_owned()
    }

    fn requests(&self) -> Vec<FactRequest> {
        vec![request_hostname()]
    }

    fn wanted(&self) -> PlainValue {
        PlainValue::from_texts([("name", self.name())])
    }

    fn compare(&self, facts: &Facts, _effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let fact: HostnameFact = facts.require(self, &request_hostname())?;

        let mut diff = ResourceDiff::default();
        for (attribute, found) in [("now", &fact.now), ("saved", &fact.saved)] {
            if found != self.name() {
                diff.add(attribute, non_empty(found), Some(self.name()));
            }
        }
        if let Some(line) = self.find_old_line(&fact.hosts) {
            diff.add("/etc/hosts", Some(&line), Some(&self.format_hosts_line()));
        }
        if diff.attributes.is_empty() && !force {
            return Ok(Vec::new());
        }

        Ok(vec![ResourceChange {
            title: format!("set the hostname to {}", self.name()),
            diff,
            action: OperationAction::call("hostname_set", [self.name()]),
            replaces: ["/etc/hostname", "/etc/hosts"].map(ReplacedFile::unseen).into(),
            brings: vec![Effect::Path("/etc/hostname".to_owned())],
            ..ResourceChange::default()
        }])
    }

    fn simulate(&self, facts: &mut Facts) {
        let (now, saved) = (self.name().to_owned(), self.name().to_owned());
        facts.put(&request_hostname(), &HostnameFact { now, saved, hosts: vec![self.format_hosts_line()] });
    }
}

impl HostnameResource {
    fn format_hosts_line(&self) -> String {
        format!("127.0.1.1 {}", self.name())
    }

    /// Debian maps the host name to 127.0.1.1 in /etc/hosts. Returns that line if it needs the new name, because no line
    /// has the name yet.
    fn find_old_line(&self, hosts: &[String]) -> Option<String> {
        let is_known = hosts.iter().any(|line| line.split_whitespace().skip(1).any(|name| name == self.name()));
        let line = hosts.iter().find(|line| line.split_whitespace().next() == Some("127.0.1.1"))?;
        (!is_known).then(|| Vec::from_iter(line.split_whitespace()).join(" "))
    }
}

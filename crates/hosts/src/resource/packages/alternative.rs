//! `alternative`: the program that runs under a common name such as `editor`.

use crate::impl_declared;
use crate::resource::shared::*;
use lazy_regex::regex_is_match;

pub const KIND: ResourceKind = ResourceKind {
    name: "alternative",
    purpose: "Chooses the program behind a generic name, with update-alternatives.",
    naming: ResourceNaming { placeholder: "NAME", meaning: "the generic name, such as `editor`" },
    attributes: AlternativeAttributes::TABLE,
    build,
    join: None,
    footprint: |_| Footprint::NODE,
    tools: &["update-alternatives"],
    failure: FailedChange::Partial,
    undo: UndoRule::Saves(|name| vec![NodeState::Value("alternative", name.to_owned())]),
    // A generic name always points to some program, so there is nothing to remove.
    removal: None,
    mount_order: MountOrder::ByPath,
};

#[derive(Debug, Attributes, Wanted)]
struct AlternativeAttributes {
    /// The absolute path of the program to use.
    #[attribute(read = GivenAttribute::path)]
    path: String,
    /// The generic path, such as `/usr/bin/editor`; needed if no package has registered the program.
    #[attribute(read = read_link)]
    link: Option<String>,
    /// The priority with which `link` registers the program.
    #[attribute(default = "50", not_wanted)]
    priority: Option<i64>,
}

const DEFAULT_PRIORITY: i64 = 50;

/// What `update-alternatives` says about the name. A field is empty if the tool does not print it.
#[derive(Default, Fields)]
struct AlternativeFact {
    /// The program that runs under the name.
    path: String,
    /// True if the wanted program is registered.
    known: bool,
    priority: String,
    link: String,
}

#[derive(Debug)]
struct AlternativeResource {
    common: CommonAttributes,
    attributes: AlternativeAttributes,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    if !regex_is_match!("^[A-Za-z0-9_+][A-Za-z0-9._+-]*$", from.name) {
        return Err(from.problem("this is not a valid name").expected("expected a name such as `editor`"));
    }

    let attributes = AlternativeAttributes::read(from)?;
    if attributes.priority.is_some() && attributes.link.is_none() {
        return Err(from
            .attribute_problem("priority", "is set without `link`")
            .expected("expected the path of the common name, such as `link = \"/usr/bin/editor\"`"));
    }
    Ok(Arc::new(AlternativeResource { common: from.common(from.name)?, attributes }))
}

fn read_link(given: &GivenAttribute<'_>) -> Result<String, Problem> {
    given.check_path(&given.line()?)
}

impl_declared!(AlternativeResource, KIND.name);

impl Resource for AlternativeResource {
    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request()]
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = self.attributes.to_wanted();
        if self.attributes.link.is_some() {
            wanted.set("priority", self.attributes.priority.unwrap_or(DEFAULT_PRIORITY));
        }
        wanted
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let fact: AlternativeFact = facts.require(self, &self.request())?;
        let AlternativeAttributes { path, link, priority } = &self.attributes;
        let priority = priority.map(|number| number.to_string());

        let mut diff = ResourceDiff::of("path", non_empty(&fact.path), Some(path));
        for (name, found, wanted) in [("link", &fact.link, link), ("priority", &fact.priority, &priority)] {
            if !found.is_empty() && wanted.as_ref().is_some_and(|wanted| wanted != found) {
                diff.add(name, Some(found), wanted.as_deref());
            }
        }
        // The diff always begins with `path`. Any further difference means that the program must be registered again.
        let registers_again = diff.attributes.len() > 1;
        if fact.path == *path && !registers_again && !force {
            return Ok(Vec::new());
        }

        // With `link`, suil registers the program itself.
        let is_known = fact.known || link.is_some();
        if !is_known && !effects.any_package() {
            return Err(self
                .problem(&format!("no package has registered {path} for it"))
                .expected("expected a program that `update-alternatives --display` lists")
                .help("declare its package before it, or give `link`, such as `link = \"/usr/bin/editor\"`"));
        }

        // The arguments are `NAME PATH [LINK PRIORITY [again]]`.
        let default_priority = DEFAULT_PRIORITY.to_string();
        let mut arguments = vec![self.name(), path.as_str()];
        if let Some(link) = link.as_deref() {
            arguments.extend([link, priority.as_deref().or(non_empty(&fact.priority)).unwrap_or(&default_priority)]);
            arguments.extend(registers_again.then_some("again"));
        }
        Ok(vec![ResourceChange {
            title: format!("use {path} as {}", self.name()),
            diff,
            action: OperationAction::call("alternative_set", arguments),
            judged_then: (!is_known).then(|| ChangeNote::Precondition(format!("a package must register {path}"))),
            ..ResourceChange::default()
        }])
    }

    fn simulate(&self, facts: &mut Facts) {
        let path = self.attributes.path.clone();
        facts.put(&self.request(), &AlternativeFact { path, known: true, ..AlternativeFact::default() });
    }
}

impl AlternativeResource {
    fn request(&self) -> FactRequest {
        FactRequest::typed::<AlternativeFact>(KIND.name, [self.name(), &self.attributes.path])
    }
}

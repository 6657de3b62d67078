//! `alternative`: the program that runs under a common name such as `editor`.

use crate::common_methods;
use crate::resource::fact_simulation::simulate_answer;
use crate::resource::files::path;
use crate::resource::*;

pub const KIND: ResourceKind = ResourceKind {
    name: "alternative",
    attributes: &["path", "link", "priority"],
    build,
    join: None,
    facts: &[("alternative", &["path known"])],
    footprint: |_| Footprint::NODE,
    rollback: FileRollback::Never,
    // Each node has such a setting.
    removal: None,
    mount_order: MountOrder::ByPath,
};

#[derive(Debug)]
struct AlternativeResource {
    common: CommonAttributes,
    path: String,
    /// The path of the common name, and the priority, for a program that no package has registered.
    registration: Option<(String, i64)>,
}

fn build(from: &ResourceAttributes<'_>) -> Result<Arc<dyn Resource>, Problem> {
    let good = |c: char| c.is_ascii_alphanumeric() || "._+-".contains(c);
    if from.name.starts_with(['.', '-']) || !from.name.chars().all(good) {
        return Err(from.problem("this is not a valid name").expected("expected a name such as `editor`"));
    }
    let path = from.absolute_path("`path`", &from.required("path")?)?;
    let link = from.line("link")?.map(|link| from.absolute_path("`link`", &link)).transpose()?;
    let priority = from.number("priority")?;
    if priority.is_some() && link.is_none() {
        return Err(from
            .problem("`priority` is set without `link`")
            .expected("expected the path of the common name, such as `link = \"/usr/bin/editor\"`"));
    }
    let registration = link.map(|link| (link, priority.unwrap_or(50)));
    Ok(Arc::new(AlternativeResource { common: from.common(from.name)?, path, registration }))
}

impl Resource for AlternativeResource {
    common_methods!("alternative");

    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request()]
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = PlainValue::from_iter([("path", PlainValue::from(&self.path))]);
        if let Some((link, priority)) = &self.registration {
            wanted.set("link", link);
            wanted.set("priority", *priority);
        }
        wanted
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let fields = facts.known_fields(&self.request()).map_err(|words| path::unknown_state_problem(self, &words))?;
        let found = fields.text("path").filter(|path| !path.is_empty());
        if found.as_ref() == Some(&self.path) && !force {
            return Ok(Vec::new());
        }
        let is_known = fields.text("known").as_deref() == Some("yes") || self.registration.is_some();
        if !is_known && !effects.any_package() {
            let what = format!("alternative `{}`: no package has registered {} for it", self.name(), self.path);
            return Err(path::add_place(self, Problem::new(what))
                .expected("expected a program that `update-alternatives --display` lists")
                .help("declare its package before it, or give `link`, such as `link = \"/usr/bin/editor\"`"));
        }
        let mut words = vec![self.name().to_owned(), self.path.clone()];
        if let Some((link, priority)) = &self.registration {
            words.extend([link.clone(), priority.to_string()]);
        }
        Ok(vec![ResourceChange {
            title: format!("use {} as {}", self.path, self.name()),
            diff: ResourceDiff::default().attribute("path", found, Some(self.path.clone())),
            action: OperationAction::call("alternative_set", words),
            judged_then: (!is_known).then(|| format!("a package must register {}", self.path)),
            ..ResourceChange::default()
        }])
    }

    fn simulate(&self, facts: &mut Facts) {
        simulate_answer(facts, &self.request(), &[], |fields| fields.set("path", self.path.as_str()));
    }
}

impl AlternativeResource {
    fn request(&self) -> FactRequest {
        FactRequest::new("alternative", [self.name(), &self.path])
    }
}

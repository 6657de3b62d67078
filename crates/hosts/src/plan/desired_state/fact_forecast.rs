//! Predicts which facts of a node its plan can change, so that other nodes wait only for these.

use super::{DesiredState, ModuleState};
use crate::module::{DeclaredFact, FactReading, RESOURCE_FACTS};
use crate::plan::{NodePlan, Operation};
use crate::resource::links::find_link_target;
use crate::resource::path::is_below;
use crate::resource::{Facts, OperationVerb, Reach, ResourceId, find_home, to_user_id};
use suil_base::core::PlainValue;

/// The files in a home that `modules/lib/scripts/read-public-key.sh` reads.
const PUBLIC_KEY_FILES: [&str; 3] = [".ssh/id_ed25519.pub", ".ssh/id_ecdsa.pub", ".ssh/id_rsa.pub"];

/// The largest number of links that Linux follows in one path.
const MOST_LINKS: usize = 40;

/// What a plan does to a fact.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub enum FactOutlook {
    #[default]
    Stays,
    /// suil cannot see what an operation does, or what the fact is read from.
    MayChange,
    /// An operation changes what the fact is read from, or the fact is missing and an operation can create it.
    Changes,
}

/// The outlook of every fact of a node. By default, all facts stay.
#[derive(Default)]
pub struct FactForecast {
    /// The facts of `facts()`, each by its path, which begins with the module.
    declared: Vec<(String, FactOutlook)>,
    modules_without_collector: Vec<String>,
    others: FactOutlook,
}

/// What a declared fact is read from.
enum FactOrigin<'a> {
    Path(&'a str),
    PublicKey { user: ResourceId, home: String },
    Command,
}

impl DesiredState {
    pub fn forecast_facts(&self, plan: &NodePlan, facts: &Facts) -> FactForecast {
        if plan.operations.is_empty() {
            return FactForecast::default();
        }

        let mut forecast = FactForecast { others: FactOutlook::MayChange, ..FactForecast::default() };
        let links = self.list_links();
        for module in &self.parts {
            for fact in &module.declared {
                let is_missing = matches!(fact.read(facts), Ok(PlainValue::Null));
                let origin = self.find_origin(fact, facts);
                let mut outlook = origin.predict(&plan.operations, is_missing);

                if let FactOrigin::Path(path) = origin {
                    for target in follow_links(path, &links) {
                        outlook = outlook.max(FactOrigin::Path(&target).predict(&plan.operations, is_missing));
                    }
                }
                forecast.declared.push((format!("{}.{}", module.name, fact.name), outlook));
            }
        }

        let lacks_collector = |module: &&ModuleState| module.collector.is_none();
        forecast.modules_without_collector =
            self.parts.iter().filter(lacks_collector).map(|one| one.name.clone()).collect();
        forecast
    }

    /// The path and the target of each declared link.
    fn list_links(&self) -> Vec<(String, String)> {
        self.resources().filter_map(|link| Some((link.name().to_owned(), find_link_target(&**link)?))).collect()
    }

    fn find_origin<'a>(&self, fact: &'a DeclaredFact, facts: &Facts) -> FactOrigin<'a> {
        if let FactReading::File(path) | FactReading::Exists(path) = &fact.reading {
            return FactOrigin::Path(path);
        }

        let Some(user) = fact.find_key_owner().map(to_user_id) else { return FactOrigin::Command };
        let account = self.resources().find(|resource| resource.id() == user);
        match account.and_then(|account| find_home(&**account, facts)) {
            Some(home) => FactOrigin::PublicKey { user, home },
            None => FactOrigin::Command,
        }
    }
}

impl FactForecast {
    /// `field` is the dotted path of a lookup, which begins with the module.
    pub fn predict(&self, field: &str) -> FactOutlook {
        if let Some((_, outlook)) = self.declared.iter().find(|(path, _)| path == field) {
            return *outlook;
        }

        let mut keys = field.split('.');
        let has_no_collector =
            keys.next().is_some_and(|module| self.modules_without_collector.iter().any(|one| one == module));
        let has_only_declared_facts = has_no_collector && keys.next().is_some_and(|key| !RESOURCE_FACTS.contains(&key));
        let least = if has_only_declared_facts { FactOutlook::Stays } else { self.others };

        let is_in_field = |path: &str| path.strip_prefix(field).is_some_and(|rest| rest.starts_with('.'));
        self.declared.iter().filter(|(path, _)| is_in_field(path)).map(|(_, outlook)| *outlook).fold(least, Ord::max)
    }
}

impl FactOrigin<'_> {
    fn predict(&self, operations: &[Operation], is_missing: bool) -> FactOutlook {
        let outlook = operations.iter().map(|operation| self.predict_operation(operation, is_missing)).max();
        match (outlook.unwrap_or_default(), is_missing) {
            (outlook, false) => outlook,
            (FactOutlook::Stays, true) => FactOutlook::MayChange,
            (_, true) => FactOutlook::Changes,
        }
    }

    fn predict_operation(&self, operation: &Operation, is_missing: bool) -> FactOutlook {
        let change = &operation.change;
        let (outlook, has_side_effects) = match self {
            FactOrigin::Command => return FactOutlook::MayChange,
            // A service or a package may write any file.
            FactOrigin::Path(path) => {
                let only_writes_paths = operation.resources.iter().all(|id| id.footprint().reach == Reach::Paths);
                (predict_path(operation, path), !only_writes_paths || change.service.is_some())
            }
            FactOrigin::PublicKey { user, .. } if operation.resources.contains(user) => {
                let affects_key = change.diff.has("home") || change.diff.has("ssh_key");
                let keeps_key = !is_missing && change.verb == OperationVerb::Change && !affects_key;
                return if keeps_key { FactOutlook::Stays } else { FactOutlook::Changes };
            }
            // Neither packages, services nor the scripts of stock modules replace a user's key.
            FactOrigin::PublicKey { home, .. } => {
                let paths = PUBLIC_KEY_FILES.map(|file| format!("{}/{file}", home.trim_end_matches('/')));
                let outlook = paths.iter().map(|path| predict_path(operation, path)).max().unwrap_or_default();
                (outlook, change.has_code_of_data || operation.runs_program() && !operation.is_of_stock_module())
            }
        };
        if has_side_effects { outlook.max(FactOutlook::MayChange) } else { outlook }
    }
}

/// The other names that `path` has through `links`, which may also point to folders above it.
fn follow_links(path: &str, links: &[(String, String)]) -> Vec<String> {
    let follow = |path: &String| {
        let (link, target) = links.iter().find(|(link, _)| link == path || is_below(path, link))?;
        let folder = if target.starts_with('/') { "" } else { link.rsplit_once('/')?.0 };

        let mut parts = Vec::new();
        for part in [folder, target.as_str(), path.strip_prefix(link.as_str())?].iter().flat_map(|text| text.split('/'))
        {
            match part {
                "" | "." => {}
                ".." => parts.truncate(parts.len().saturating_sub(1)),
                name => parts.push(name),
            }
        }
        Some(format!("/{}", parts.join("/")))
    };
    std::iter::successors(Some(path.to_owned()), follow).skip(1).take(MOST_LINKS).collect()
}

/// An operation on a folder above the path may be a mount, a link or a removal, and one below it may create it.
fn predict_path(operation: &Operation, path: &str) -> FactOutlook {
    let mut touched: Vec<String> = operation.resources.iter().flat_map(|id| id.footprint().paths).collect();
    touched.extend(operation.change.replaces.iter().map(|file| file.path.clone()));

    if touched.iter().any(|own| own == path) {
        FactOutlook::Changes
    } else if touched.iter().any(|own| is_below(path, own) || is_below(own, path)) {
        FactOutlook::MayChange
    } else {
        FactOutlook::Stays
    }
}

#[cfg(test)]
mod tests {
    use super::FactOutlook::{Changes, MayChange, Stays};
    use super::*;
    use crate::resource::ResourceDiff;

    fn change(resource: &str) -> Operation {
        Operation { resources: vec![resource.into()], ..Operation::default() }
    }

    fn key_of_root() -> FactOrigin<'static> {
        FactOrigin::PublicKey { user: to_user_id("root"), home: "/root".to_owned() }
    }

    #[test]
    fn only_some_operations_can_change_a_key_or_a_file() {
        for (resource, of_key, of_file) in [
            ("file /etc/motd", Stays, Stays),
            ("setting /etc/postgresql/15/main/postgresql.conf: work_mem", Stays, Stays),
            ("file /root/.ssh/config", Stays, Stays),
            ("database_user shop", Stays, MayChange),
            ("service postgresql", Stays, MayChange),
            ("package curl", Stays, MayChange),
            ("user anna", Stays, MayChange),
            ("user root", Stays, MayChange),
            ("command rotate", MayChange, MayChange),
            ("deploy shop", MayChange, MayChange),
            ("mount /root", MayChange, MayChange),
            ("link /srv", Stays, MayChange),
            ("file /root/.ssh/id_ed25519.pub", Changes, Stays),
            ("line /srv/token: first", Stays, Changes),
        ] {
            let operations = [change(resource)];
            let found =
                [key_of_root(), FactOrigin::Path("/srv/token")].map(|origin| origin.predict(&operations, false));
            assert_eq!(found, [of_key, of_file], "{resource}");
            assert_eq!(FactOrigin::Command.predict(&operations, false), MayChange, "{resource}");
        }
    }

    #[test]
    fn a_key_changes_with_its_home_and_if_it_is_missing() {
        let mut moved = change("user root");
        moved.change.diff = ResourceDiff::of("home", Some("/root"), Some("/srv/root"));
        let mut generated = change("user root");
        generated.change.diff = ResourceDiff::of("ssh_key", Some("none"), Some("made on the node"));

        assert_eq!(key_of_root().predict(&[moved], false), Changes);
        assert_eq!(key_of_root().predict(&[generated], false), Changes);
        assert_eq!(key_of_root().predict(&[change("user root")], true), Changes);
        assert_eq!(key_of_root().predict(&[change("file /etc/motd")], true), MayChange);
    }

    #[test]
    fn a_path_is_followed_through_declared_links() {
        let links = [("/etc/token", "../srv/current/token"), ("/srv/current", "/srv/v2"), ("/loop", "loop")];
        let links = links.map(|(link, target)| (link.to_owned(), target.to_owned()));

        assert_eq!(follow_links("/etc/token", &links), ["/srv/current/token", "/srv/v2/token"]);
        assert!(follow_links("/etc/tokens", &links).is_empty());
        assert_eq!(follow_links("/loop", &links).len(), MOST_LINKS);
    }

    #[test]
    fn a_field_has_the_outlook_of_the_facts_in_it() {
        let forecast = FactForecast {
            declared: vec![
                ("accounts.public_keys.anna".to_owned(), Stays),
                ("accounts.public_keys.ben".to_owned(), Changes),
            ],
            modules_without_collector: vec!["accounts".to_owned()],
            others: MayChange,
        };
        for (field, outlook) in [
            ("accounts.public_keys.anna", Stays),
            ("accounts.public_keys.carl", Stays),
            ("accounts.public_keys", Changes),
            ("accounts.files", MayChange),
            ("collected.size", MayChange),
        ] {
            assert_eq!(forecast.predict(field), outlook, "{field}");
        }
    }
}

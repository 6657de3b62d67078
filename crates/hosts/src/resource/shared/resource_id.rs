//! The id of a resource.

use super::find_kind;
use super::kind::{Footprint, RemovalTurn, ResourceKind};

/// Identifies a resource on a node, in triggers, plans and messages. Its text is `kind name`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, serde::Serialize, serde::Deserialize)]
pub struct ResourceId(String);

impl ResourceId {
    pub fn new(kind: &str, name: &str) -> ResourceId {
        ResourceId([kind, " ", name].concat())
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    pub fn kind(&self) -> &str {
        self.0.split_once(' ').map_or(&self.0, |(kind, _)| kind)
    }

    pub fn name(&self) -> &str {
        self.0.split_once(' ').map_or("", |(_, name)| name)
    }

    /// The rules of its kind. `None` for a step that is no resource: one of `suil run`, or of a module's function `deploy()`.
    pub fn rules(&self) -> Option<&'static ResourceKind> {
        find_kind(self.kind())
    }

    /// True if `--prune` removes its kind in this stage, for example with the services.
    pub fn has_removal_turn(&self, turn: RemovalTurn) -> bool {
        self.rules().and_then(|kind| kind.removal).is_some_and(|rule| rule.turn == turn)
    }

    /// For a resource that is a part of a file, such as `line /etc/fstab: /data`: the path of that file.
    pub fn find_edited_file(&self) -> Option<&str> {
        let (path, _) = self.name().split_once(": ")?;
        // The path of a whole file may contain `: ` too.
        (self.footprint().paths == [path]).then_some(path)
    }

    /// True if it runs code of the user, which may change anything: a `command`, an `in_force`, or a step that is no resource.
    pub fn is_program(&self) -> bool {
        self.rules().is_none() || self.footprint().reach == super::Reach::Program
    }

    /// The parts of a node that the resource touches. A step without a kind may change anything.
    pub fn footprint(&self) -> Footprint {
        self.rules().map_or(Footprint::NODE, |kind| (kind.footprint)(self.name()))
    }

    /// The path that the resource touches, if there is exactly one.
    pub fn only_path(&self) -> Option<String> {
        <[String; 1]>::try_from(self.footprint().paths).ok().map(|[path]| path)
    }
}

impl From<&str> for ResourceId {
    /// Reads the text of an id.
    fn from(text: &str) -> ResourceId {
        ResourceId(text.to_owned())
    }
}

impl std::fmt::Display for ResourceId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_file_of_a_resource_is_found_by_its_id() {
        let paths = |id: &str| ResourceId::from(id).footprint().paths.join(" ");
        assert_eq!(paths("line /etc/fstab: /data"), "/etc/fstab");
        assert_eq!(paths("file /srv/a: b"), "/srv/a: b");
        assert_eq!(paths("unit web.container"), "/etc/containers/systemd/web.container");
        assert_eq!(
            paths("timer backup"),
            "/etc/systemd/system/backup.service /etc/systemd/system/backup.timer /etc/systemd/system/backup.service.env"
        );
        assert!(paths("repository docker").contains("/etc/apt/sources.list.d/docker.sources"));
        assert_eq!([paths("package vim"), paths("command /opt/setup")], ["", ""]);
    }
}

//! Roles that include other roles: `roles` in a role file. A node has the included roles too, and their layers come first.

use super::workspace::{Workspace, build_path};
use super::workspace_lists::read_names;
use suil_base::core::{Place, Problem, Result};

pub const KEY: &str = "roles";

/// The longest chain of roles of which each includes the next.
const DEEPEST: usize = 100;

/// A role, and the place where a node or another role names it.
pub type NamedRole = (String, Place);

impl Workspace {
    /// Returns these roles and all that they include, each once, in the order of their layers: a role follows the roles that
    /// it includes.
    pub(super) fn add_included_roles(&self, named_roles: &[NamedRole]) -> Result<Vec<NamedRole>> {
        let mut all_roles = Vec::with_capacity(named_roles.len());
        for named in named_roles {
            self.add_role(named, &mut Vec::new(), &mut all_roles)?;
        }
        Ok(all_roles)
    }

    /// Finds the mistakes in `roles` of a role, also if no node has that role.
    pub(super) fn check_included_roles(&self, role: &str) -> Result<()> {
        let included = self.add_included_roles(&self.read_included_roles(role)?)?;
        included.iter().try_for_each(|(name, place)| self.role_layer(name, *place).map(drop))
    }

    /// The roles that `role` includes, directly or indirectly, in the order of their layers. Mistakes are reported for its nodes.
    pub(super) fn list_included_roles(&self, role: &str) -> Vec<String> {
        let included = self.read_included_roles(role).and_then(|named| self.add_included_roles(&named));
        included.into_iter().flatten().map(|(name, _)| name).collect()
    }

    /// True if `role` is `other`, or includes it.
    pub(super) fn covers_role(&self, role: &str, other: &str) -> bool {
        role == other || self.list_included_roles(role).iter().any(|name| name == other)
    }

    /// `includers` are the roles that have led to this one.
    fn add_role(&self, named: &NamedRole, includers: &mut Vec<String>, all_roles: &mut Vec<NamedRole>) -> Result<()> {
        let (role, place) = named;
        if all_roles.iter().any(|(known, _)| known == role) {
            return Ok(());
        }
        if let Some(start) = includers.iter().position(|includer| includer == role) {
            let cycle = includers.split_off(start).join(" -> ");
            let problem = Problem::new(format!("roles include each other in a cycle: {cycle} -> {role}"));
            return Err(problem.at(*place).help(format!("remove one of these from its `{KEY}`")).into());
        }
        if includers.len() >= DEEPEST {
            return Err(Problem::new(format!("more than {DEEPEST} roles include each other")).at(*place).into());
        }

        includers.push(role.clone());
        for included in self.read_included_roles(role)? {
            self.add_role(&included, includers, all_roles)?;
        }
        includers.pop();

        all_roles.push(named.clone());
        Ok(())
    }

    fn read_included_roles(&self, role: &str) -> Result<Vec<NamedRole>> {
        // A wrong name, and a missing or broken file, are reported with the modules of a node.
        if super::inventory::check_name("role", role).is_err() {
            return Ok(Vec::new());
        }
        match self.role_layer_of(role) {
            Ok(layer) => match layer.and_then(|layer| layer.whole.get(KEY)) {
                Some(member) => read_names(KEY, &member.value),
                None => Ok(Vec::new()),
            },
            // Otherwise a lookup of an included role would miss the node in silence.
            Err(problems) if self.may_include_roles(role) => Err(problems),
            Err(_) => Ok(Vec::new()),
        }
    }

    /// Searches the text of a role file that cannot be parsed.
    fn may_include_roles(&self, role: &str) -> bool {
        let bytes = self.data_file(&build_path(self.hierarchy().role(), role)).unwrap_or_default();
        suil_base::core::source_text::decode_lossily(&bytes).lines().any(|line| line.starts_with("roles:"))
    }
}

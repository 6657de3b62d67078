//! Traits for what only some kinds have. A type that implements one must also return itself from the matching `as_…`
//! method of [`Resource`].

use super::{FactRequest, Facts, Resource, ResourceChange, ResourceId, ResourceTrigger, TriggerAction};
use std::sync::Arc;

/// A resource that reacts to changes of other resources, such as a service. See [`Resource::as_triggered`].
pub trait TriggerRules {
    /// The resources whose changes it reacts to, each with the action to take.
    fn triggers(&self) -> Vec<ResourceTrigger>;

    /// The change that a trigger requests: a restart, a reload, a command. `None` if the resource's own changes include
    /// it, for example if this plan starts the service anyway.
    fn fire(&self, what: TriggerAction, facts: &Facts, own_changes: &[ResourceChange]) -> Option<ResourceChange>;

    /// The reaction if [`TriggerRules::fire`] has none, but a new package comes before the trigger and may bring the resource.
    fn fire_after_install(
        &self,
        _what: TriggerAction,
        _facts: &Facts,
        _own_changes: &[ResourceChange],
    ) -> Option<ResourceChange> {
        None
    }

    /// A pending trigger of an earlier run, found from the facts: the process is older than a file that it depends on,
    /// or the unit needs a daemon-reload. Returns the action, and the reason in one line.
    fn pending_trigger(&self, _facts: &Facts) -> Option<(TriggerAction, String)> {
        None
    }

    /// The unit file of the service, or its folder of drop-ins, if it changed after the process started, and the reason
    /// for a restart. Only the caller knows whether a resource owns that path, or another person changed it.
    fn changed_unit_file(&self, _facts: &Facts) -> Option<(String, String)> {
        None
    }
}

/// A user or a group. See [`Resource::as_account`].
pub trait AccountRules {
    /// The request for the files that it owns on the node. The answer is a list of paths.
    fn request_owned_data(&self) -> FactRequest;

    /// The facts that [`AccountRules::list_parts`] needs; none if it has no parts.
    fn part_requests(&self) -> Vec<FactRequest> {
        Vec::new()
    }

    /// Its parts on the node that its own attributes do not name, such as the SSH keys and further groups of a user.
    fn list_parts(&self, _facts: &Facts) -> Vec<ResourceId> {
        Vec::new()
    }

    /// For the account that suil logs in as: the parts that this login is known to need.
    fn list_login_parts(&self, _facts: &Facts) -> Vec<ResourceId> {
        Vec::new()
    }

    /// True if only the keys in the data may log in.
    fn has_exclusive_keys(&self) -> bool {
        false
    }
}

/// A resource that brings the files of a git repository to the node. See [`Resource::as_checkout`].
pub trait CheckoutRules {
    /// The commit that its branch or tag means now.
    fn find_wanted_commit(&self, _facts: &Facts) -> Option<String> {
        None
    }

    /// The paths of the tracked files that were edited on the node.
    fn list_edited_files(&self, facts: &Facts) -> Vec<String>;
}

/// A resource that is a part of another one, such as the key of a user. See [`Resource::as_part`].
pub trait PartRules {
    /// The resource that this one is a part of. While that resource is still declared, a part that has left the data is
    /// removed even without `--prune`.
    fn part_of(&self) -> ResourceId;

    /// For the removal of a line: the file that has it, if only the facts show the path.
    fn find_containing_file(&self, _facts: &Facts) -> Option<String> {
        None
    }
}

/// A resource that has a second entry in the node's list of managed resources, such as the address of a download. See
/// [`Resource::as_scoped`].
pub trait ScopeRules {
    /// The second entry, called its *scope*. It records an attribute whose earlier value cannot be read from the node itself.
    fn scope_entry(&self) -> Option<ResourceId>;

    /// For the removal of such an entry: the same removal, but without what the resources in the data need. `None` for the
    /// removal of a first entry.
    fn spare_declared(&self, _declared: &[(&str, &Arc<dyn Resource>)]) -> Option<Arc<dyn Resource>> {
        None
    }
}

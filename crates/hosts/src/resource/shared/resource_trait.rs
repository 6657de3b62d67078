//! The traits that every resource implements.

use super::{
    AccountRules, CheckoutRules, Choice, CommonAttributes, FactRequest, Facts, LastingDifference, Mode, Ownership,
    PartRules, PlannedEffects, PublicSecret, ResourceChange, ResourceDeclaration, ResourceId, ScopeRules, TriggerRules,
    find_kind, path,
};
use std::any::Any;
use std::sync::Arc;
use suil_base::core::{Advice, Place, PlainValue, Problem};

/// What the declaration of a resource says, whatever its kind. [`crate::impl_declared`] implements it.
pub trait Declared {
    /// The kind, as in module code: `file`, `package`, …
    fn kind(&self) -> &'static str;

    fn common(&self) -> &CommonAttributes;

    /// The name that is unique within its kind, such as a path or a package's name.
    fn name(&self) -> &str {
        &self.common().name
    }

    /// The place of the declaration in the module's code.
    fn place(&self) -> Option<Place> {
        self.common().place
    }

    /// The declaration in the module's code.
    fn declaration(&self) -> &ResourceDeclaration {
        &self.common().declaration
    }

    /// Ids of resources that must be handled before this one, in addition to the order of the list.
    fn needs(&self) -> Vec<ResourceId> {
        self.common().needs.clone()
    }

    fn id(&self) -> ResourceId {
        ResourceId::new(self.kind(), self.name())
    }

    /// A problem with the resource, at its place.
    fn problem(&self, what: &str) -> Problem {
        Problem { place: self.place(), ..Problem::new(format!("{} `{}`: {what}", self.kind(), self.name())) }
    }
}

/// A thing on a node with a desired state. Each kind has its own file in the folder of its subject.
pub trait Resource: Declared + Any + Send + Sync + std::fmt::Debug {
    /// The one form of a name that has several spellings: `nginx` for the service `nginx.service`.
    fn normal_name(&self) -> String {
        self.name().to_owned()
    }

    /// The facts that [`Resource::compare`] needs.
    fn requests(&self) -> Vec<FactRequest>;

    /// The desired state as data: for tests, for `--output json`, and to compare the declarations of two modules. It
    /// has the sha256 of a content, never the text.
    fn wanted(&self) -> PlainValue;

    /// The texts that the resource writes to a node, each with its name, for example a path. Contents that must not be
    /// shown, are too large or are not text are left out.
    fn texts(&self) -> Vec<(String, String)> {
        Vec::new()
    }

    /// The contents whose sha256 is in [`Resource::wanted`] or may be in a change.
    fn hashed_contents(&self) -> Vec<&[u8]> {
        Vec::new()
    }

    /// Compares the desired state with the facts. Returns the changes that remove the difference, in order; none if
    /// nothing differs. With `force`, most kinds return a change even if nothing differs.
    ///
    /// # Errors
    /// A required fact is unknown, so no decision is possible.
    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem>;

    /// The path that the resource owns, and which part of it.
    fn claim(&self) -> Option<(&str, PathClaim)> {
        None
    }

    /// What it wants for its path. The default has only the declared `owner` and `group`.
    fn wanted_path(&self) -> WantedPath {
        let Ownership { owner, group } = self.declaration().read_ownership();
        WantedPath { owner, group, ..WantedPath::default() }
    }

    /// Changes `facts` to what a run would find after this resource's changes. The later resources of a plan are compared with
    /// the result. Comparing this resource with it must give no changes.
    fn simulate(&self, facts: &mut Facts);

    /// The programs that its changes run on a node; see [`super::ResourceKind::tools`].
    fn tools(&self) -> Vec<&'static str> {
        find_kind(self.kind()).map(|kind| kind.tools.to_vec()).unwrap_or_default()
    }

    /// A variant of this resource that leaves the owner, group and mode of an existing file alone unless the data sets them.
    /// `None` if the resource already behaves like that.
    fn spare_existing_access(&self) -> Option<Arc<dyn Resource>> {
        None
    }

    /// A secret of its declaration that all users of the node can read, whatever the modes of its files are.
    fn find_public_secret(&self, _facts: &Facts) -> Option<PublicSecret> {
        None
    }

    /// A warning about something on the node that the changes of this resource do not repair. The plan adds the place.
    fn warn(&self, _facts: &Facts) -> Option<Problem> {
        None
    }

    /// A difference that no operation removes. It fails a run after its last operation, or a plan that has none.
    fn verify(&self, _facts: &Facts) -> Option<LastingDifference> {
        None
    }

    /// The fact that [`Resource::verify`] needs. It is read again after any operation, also of another module.
    fn request_verification(&self) -> Option<FactRequest> {
        None
    }

    /// True if the data wants it to exist. False if it should be absent, or for a service, off.
    fn is_wanted(&self) -> bool {
        !matches!(self.wanted().get("ensure").and_then(PlainValue::as_str), Some("absent" | "purged"))
    }

    /// Its entry in the node's list of managed resources, from which [`super::RemovalRule::build`] can build its removal.
    fn list_entry(&self) -> ResourceId {
        self.id()
    }

    /// The resources that it belongs to, such as its owner. They are not removed while it is in the data.
    fn list_dependencies(&self) -> Vec<ResourceId> {
        let WantedPath { owner, group, .. } = self.wanted_path();
        let owner = owner.map(|name| ResourceId::new("user", &name));
        owner.into_iter().chain(group.map(|name| ResourceId::new("group", &name))).collect()
    }

    /// True if it needs `folder`, or something in it.
    fn uses_path(&self, folder: &str) -> bool {
        path::is_below(self.name(), folder)
    }

    /// Advice for a change that is still needed after a run. `is_done`: the run has performed it.
    fn explain_drift(&self, _remaining: &ResourceChange, _node: &str, _is_done: bool) -> Option<DriftAdvice> {
        None
    }

    /// Each type that implements [`TriggerRules`] returns itself.
    fn as_triggered(&self) -> Option<&dyn TriggerRules> {
        None
    }

    /// Each type that implements [`AccountRules`] returns itself.
    fn as_account(&self) -> Option<&dyn AccountRules> {
        None
    }

    /// Each type that implements [`CheckoutRules`] returns itself.
    fn as_checkout(&self) -> Option<&dyn CheckoutRules> {
        None
    }

    /// Each type that implements [`PartRules`] returns itself.
    fn as_part(&self) -> Option<&dyn PartRules> {
        None
    }

    /// Each type that implements [`ScopeRules`] returns itself.
    fn as_scoped(&self) -> Option<&dyn ScopeRules> {
        None
    }
}

impl dyn Resource {
    /// The resource as its own type, for code that asks about one kind.
    pub fn downcast<T: Resource>(&self) -> Option<&T> {
        (self as &dyn Any).downcast_ref()
    }

    /// The requests whose answers are stored: see [`FactRequest::outside_state`].
    pub fn state_requests(&self) -> Vec<FactRequest> {
        self.requests().into_iter().filter(|request| request.is_state).collect()
    }

    /// See [`TriggerRules::triggers`]. Most resources have none.
    pub fn triggers(&self) -> Vec<ResourceTrigger> {
        self.as_triggered().map(TriggerRules::triggers).unwrap_or_default()
    }
}

/// True for a declaration in a stock module, which is one that comes with suil.
pub fn is_stock_place(place: Place) -> bool {
    place.to_string().starts_with("stock:")
}

/// The explanation of a difference that an operation did not remove.
pub struct DriftAdvice {
    pub note: Option<String>,
    pub help: Advice,
}

/// What a resource wants for its path. A value that it does not manage is `None`.
#[derive(Default)]
pub struct WantedPath {
    pub owner: Option<String>,
    pub group: Option<String>,
    pub mode: Option<Mode>,
    /// True if the three values also apply to everything in the folder.
    pub is_recursive: bool,
    /// True for a file that must exist, but whose digest the data does not decide.
    pub accepts_any_content: bool,
}

/// Which part of a path a resource owns.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PathClaim {
    /// All of it: the next run undoes changes by others.
    Whole,
    /// Owner and mode, but not the content.
    Access,
    /// Some lines.
    Part,
}

/// A reaction of one resource to a change of another.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ResourceTrigger {
    pub on: ResourceId,
    pub action: TriggerAction,
}

/// In order of weight: a restart includes a reload.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Choice, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum TriggerAction {
    Reload,
    Restart,
    Run,
}

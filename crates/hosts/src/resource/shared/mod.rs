//! The code that all kinds share. It imports no kind, and a kind begins with `use crate::resource::shared::*`.
//!
//! | part | has |
//! | --- | --- |
//! | [`Resource`], [`ResourceKind`] | what a kind must answer; `optional_traits` has what only some kinds need |
//! | [`declarations`] | attributes, and how they are read |
//! | [`facts`], [`path`] | requests to a node, and its answers |
//! | [`changes`] | what a comparison returns |
//! | [`node_memory`] | what a node remembers for the next run |
//! | [`node_text`] | what may be shown of a node's text |

pub mod access_paths;
pub mod changes;
pub mod declarations;
pub mod facts;
mod kind;
pub(super) mod kind_table;
pub mod node_memory;
pub mod node_text;
mod optional_traits;
pub mod path;
mod public_key;
mod resource_id;
mod resource_trait;

pub use changes::action::{ActionCode, FileUpload, OperationAction, ServiceStep};
pub use changes::change::{
    AttributeDiff, ChangeNote, ChangeTraits, CommandGuard, LastingDifference, OperationAttempts, OperationVerb,
    ResourceChange, ResourceDiff, Revocation, SwitchPreparation, TextDiff, UnitWork,
};
pub use changes::effects::{Effect, PlannedEffects};
pub use changes::machine_restart::MachineRestart;
pub use changes::obstacle::Obstacle;
pub use changes::originals::{FoundFile, ReplacedFile};
pub use changes::package_tool::PackageTool;
pub use changes::probe::Probe;
pub use changes::saved_layer_plan::SavedLayerPlan;
pub use changes::service_guard::ServiceGuard;
pub use changes::service_readiness::ServiceReadiness;
pub use changes::undo::{
    FileCopy, NodeState, ScriptTurn, Undo, UndoLimit, UndoRule, UndoScript, complete_undo, find_final_reason,
    is_part_of_login,
};
pub use changes::wait_condition::WaitCondition;
pub use declarations::attribute_traits::{AttributeValue, Attributes, PlainAttribute, Wanted, WantedValue, to_digest};
pub use declarations::attribute_types::{Attribute, AttributeDefault, AttributeType};
pub use declarations::attributes::{CommonAttributes, ResourceAttributes, ResourceDeclaration};
pub use declarations::build_resource::{add_secret_parts, build_resource};
pub use declarations::choice::{Choice, Ensure};
pub use declarations::control_download::ControlDownload;
pub use declarations::file_content::FileContent;
pub use declarations::given_attribute::GivenAttribute;
pub use declarations::secret_parts::{PublicSecret, SecretParts, list_private_keys};
pub use declarations::shared_attributes::{ContentSource, ContentTemplate, FilePermissions, Mode, Ownership};
pub use facts::fact::{FactAnswer, FactRequest, Facts};
pub use facts::fact_fields::{FactFields, FieldReader, FieldValue, Fields, format_flag, non_empty};
pub use facts::test_fact::TestFact;
pub use kind::{
    BuiltResource, Creation, FailedChange, Footprint, MountOrder, Reach, RemovalGuard, RemovalRule, RemovalTurn,
    ResourceKind, ResourceNaming, build_absent,
};
pub use kind_table::find_kind;
pub use node_text::named_secrets::cover_named_secrets;
pub use node_text::private_lines::{cover_possible_secrets, is_open_file, is_readable_by_all, list_wanted_lines};
pub use optional_traits::{AccountRules, CheckoutRules, PartRules, ScopeRules, TriggerRules};
pub use public_key::parse_public_key;
pub use resource_id::ResourceId;
pub use resource_trait::{
    Declared, DriftAdvice, PathClaim, Resource, ResourceTrigger, TriggerAction, WantedPath, is_stock_place,
};
pub use suil_macros::{Attributes, Choice, Fields, Wanted};

// They are in the signatures that every kind implements.
pub(super) use std::sync::Arc;
pub(super) use suil_base::core::{PlainValue, Problem};

//! The parts of a graph. Its JSON is that of `suil infra graph --output json`.

use crate::driver::secret_names;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::{OrderBy, Place};

/// The stacks and modules of one tree, with their dependencies. All lists are sorted, so the same tree always gives the
/// same graph.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct Graph {
    /// `owner/name` of the repository.
    pub repo: String,
    /// The commit that is checked out; `None` outside git.
    pub sha: Option<String>,
    /// The SHA-256 over the names and contents of all files that affect the graph.
    pub tree_hash: String,
    pub stacks: Vec<Stack>,
    pub modules: Vec<TerraformModule>,
    /// The nodes of the workspace that have an edge; `None` if they were not requested.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub nodes: Option<Vec<GraphHost>>,
    pub edges: Vec<Edge>,
    pub warnings: Vec<GraphWarning>,
    #[serde(skip)]
    pub policy: StackRunPolicy,
    #[serde(skip)]
    pub discovery: super::StackDiscovery,
    /// The sources with a password, by the keys of their modules. Requests need the password; it never appears in
    /// output.
    #[serde(skip)]
    pub closed: BTreeMap<String, String>,
    /// The blocks `terraform_remote_state` that read the state of a stack of the tree, sorted.
    #[serde(skip)]
    pub state_blocks: Vec<StateBlock>,
    /// The blocks that may read another state than the code shows, sorted.
    #[serde(skip)]
    pub computed_blocks: Vec<ComputedBlock>,
    /// The reads of such blocks that plans have shown. They are among the edges.
    #[serde(skip)]
    pub planned_reads: crate::store::PlannedReads,
    /// The reads of states that would close a cycle in `edges`, sorted. They select their readers, but order nothing.
    #[serde(skip)]
    pub unordered_reads: Vec<Edge>,
    /// The symlinks of the tree, sorted.
    #[serde(skip)]
    pub links: Vec<super::TreeSymlink>,
    /// Paths in `module` blocks that differ from the modules' folders.
    #[serde(skip)]
    pub module_paths: Vec<ModulePath>,
}

/// A path in a `module` block that is not the module's folder: it does not exist, contains a symlink, or is only the
/// literal part of a computed path. A change at or below it counts as a change of the module.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct ModulePath {
    pub user: Vertex,
    /// The key of the module.
    pub module: String,
    pub path: String,
}

/// A block of code that reads the state of a stack.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct StateBlock {
    /// The key of the stack that runs the code.
    pub from: String,
    /// The key of the stack that has the state.
    pub to: String,
    /// The folder of the local module that contains the block; `None` for the stack's own code.
    pub module: Option<String>,
    pub name: String,
}

/// A block `terraform_remote_state` whose settings are computed, for example from a variable that the shell may set.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct ComputedBlock {
    /// As in [`StateBlock`].
    pub from: String,
    pub module: Option<String>,
    pub name: String,
    /// The stacks in `ignore_inferred`.
    pub ignored: Vec<String>,
}

impl Graph {
    /// The first syntax error in the files of a folder. With one, it is unknown whether the folder is a stack.
    pub fn find_syntax_error(&self, folder: &str) -> Option<&GraphWarning> {
        let mut errors = self.warnings.iter().filter(|warning| warning.code == WarningCode::HclSyntax);
        errors.find(|warning| super::stack_key::parent_folder(&warning.subject) == folder)
    }

    /// The same graph with the nodes of the workspace around its tree, and the edges between them and the stacks.
    #[must_use]
    pub fn with_nodes(mut self, nodes: Vec<GraphHost>, edges: impl IntoIterator<Item = Edge>) -> Graph {
        self.nodes = Some(nodes);
        self.edges.extend(edges);
        self.edges.order_by(|a, b| (&a.from, a.kind, &a.to).cmp(&(&b.from, b.kind, &b.to)));
        self
    }
}

/// A unit that is planned and applied by itself: a folder of Terraform code, an instance of one, or a layer.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct Stack {
    /// `path`, or `path:instance`.
    pub key: String,
    /// The folder relative to the root; for a layer, that of its stack.
    pub path: String,
    /// The name of the instance or layer; empty for a stack without instances and layers.
    pub instance: String,
    pub workspace: String,
    /// `owner/name` of its repository.
    pub repo: String,
    pub backend: Option<StateBackend>,
    /// The place of the state as a URI such as `s3://bucket/object`; `None` if the code does not determine it.
    pub state: Option<String>,
    pub environment: String,
    /// `terraform` or `tofu`.
    pub tool: String,
    pub tool_version: String,
    /// `full` or `summary`.
    pub plan_output: String,
    /// The inputs for Terraform.
    pub config: TerraformInputs,
    /// True if it is in another repository, and never runs from here.
    pub external: bool,
    /// The files in other folders that it reads.
    pub watch_paths: Vec<String>,
    /// The folder of the layer; `None` for a stack of plain Terraform code.
    pub layer: Option<String>,
    /// True if the environment is `default` because no other one is set.
    #[serde(skip)]
    pub unmapped: bool,
    #[serde(skip)]
    pub prevent_destroy: bool,
    /// Patterns of files that it would read if they existed.
    #[serde(skip)]
    pub watch_globs: Vec<String>,
    /// The host data that its templates read; only for layers.
    #[serde(skip)]
    pub host_reads: Vec<HostRead>,
}

/// A lookup of host data in a layer's template, with the arguments that select the data.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct HostRead {
    /// The dotted path.
    pub field: String,
    /// The pattern of the nodes' names.
    pub nodes: String,
    pub role: Option<String>,
    pub module: Option<String>,
    /// The keys of `where`, each with its values.
    pub groups: Vec<(String, Vec<String>)>,
    pub environment: Option<String>,
    /// True if it reads facts of nodes, not their data.
    pub facts: bool,
    /// Its place, if the line is known.
    pub at: Option<TreePlace>,
}

/// The literal settings of a backend. Possible secrets are left out.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct StateBackend {
    #[serde(rename = "type")]
    pub kind: String,
    #[serde(flatten)]
    pub settings: BTreeMap<String, String>,
}

/// The inputs for Terraform, in this order.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct TerraformInputs {
    /// `name=value`, or a file relative to the root. Secrets are masked in every output.
    #[serde(serialize_with = "serialize_redacted")]
    pub backend_config: Vec<String>,
    /// Files, relative to the stack's folder.
    pub var_files: Vec<String>,
    /// Environment variables. Their values may be secrets, so they never appear in output.
    #[serde(serialize_with = "serialize_names", skip_deserializing)]
    pub env: BTreeMap<String, EnvVarValues>,
    pub allowed_teams: Vec<String>,
    /// The entries of `var_files`, and the names in `env`, that are meant for this instance alone.
    #[serde(skip)]
    pub instance_settings: BTreeSet<String>,
}

/// The value of an environment variable in each mode; `None` means not set.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct EnvVarValues {
    pub plan: Option<String>,
    pub apply: Option<String>,
    /// The value of `plan`, if the file has none for `drift`.
    pub drift: Option<String>,
}

fn serialize_redacted<S: serde::Serializer>(entries: &[String], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(entries.iter().map(|entry| secret_names::mask_setting(entry)))
}

fn serialize_names<S: serde::Serializer>(
    env: &BTreeMap<String, EnvVarValues>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(env.keys())
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TerraformModule {
    pub key: String,
    pub kind: TerraformModuleOrigin,
    /// The folder of a local module, relative to the root; the source of another module without its version.
    pub path: String,
    /// The source in the code, with passwords masked; empty for a local module.
    pub source: String,
    /// The requested version; empty if the source names no version.
    #[serde(rename = "ref")]
    pub pin: String,
}

/// A node of the workspace: a host.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct GraphHost {
    /// Its name.
    pub key: String,
    pub role: String,
}

/// The origin of a module.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TerraformModuleOrigin {
    Local,
    Git,
    Registry,
}

/// One end of an edge.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Vertex {
    pub kind: VertexKind,
    pub key: String,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum VertexKind {
    Module,
    Stack,
    /// A host.
    Node,
}

/// `from` depends on `to`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Edge {
    pub from: Vertex,
    pub to: Vertex,
    #[serde(rename = "type")]
    pub kind: EdgeKind,
    /// True if it was found in the code, and the configuration does not contain it.
    pub inferred: bool,
    /// `ref` and `source` for a module; `state` for a state, with `bucket` and `key` in s3, and `by: template` if a
    /// template reads it; `fields` for the values that are read from a node or a layer, separated by spaces.
    pub meta: BTreeMap<String, String>,
    /// Its place in the tree; `None` if no line contains it.
    pub at: Option<TreePlace>,
}

/// The kinds of edges.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EdgeKind {
    DependsOn,
    ReadsState,
    UsesModule,
    /// The data of a node reads an output of a layer.
    ReadsOutput,
    /// The templates of a layer read the data or facts of a node.
    ReadsHostData,
}

impl EdgeKind {
    /// The name in every output.
    pub fn name(self) -> &'static str {
        match self {
            EdgeKind::DependsOn => "depends_on",
            EdgeKind::ReadsState => "reads_state",
            EdgeKind::UsesModule => "uses_module",
            EdgeKind::ReadsOutput => "reads_output",
            EdgeKind::ReadsHostData => "reads_host_data",
        }
    }

    /// True for an edge between stacks where `to` is applied before `from`.
    pub fn orders(self) -> bool {
        matches!(self, EdgeKind::DependsOn | EdgeKind::ReadsState)
    }
}

/// A place in a file of the tree. Unlike [`suil_base::core::Place`], it can be cached.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct TreePlace {
    /// The path relative to the root.
    pub file: String,
    /// From 1.
    pub line: u32,
    /// From 1, in characters.
    pub column: u32,
}

impl TreePlace {
    /// Reads the file, so that a message can show its line.
    pub fn to_place(&self, root: &std::path::Path) -> Place {
        let text = suil_base::core::file::read_text(&root.join(&self.file)).unwrap_or_default();
        Place { file: suil_base::core::FileId::new(&self.file, text), line: self.line, column: self.column, width: 0 }
    }
}

impl From<Place> for TreePlace {
    fn from(place: Place) -> TreePlace {
        TreePlace { file: place.path().display().to_string(), line: place.line, column: place.column }
    }
}

impl std::fmt::Display for TreePlace {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}:{}:{}", self.file, self.line, self.column)
    }
}

/// A warning about a tree, or about a query.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct GraphWarning {
    pub code: WarningCode,
    /// The subject: a folder, a key, `from -> to`.
    pub subject: String,
    /// The text for users.
    pub message: String,
    pub at: Option<TreePlace>,
    /// The remedy, for text output.
    #[serde(skip)]
    pub help: Option<String>,
}

impl GraphWarning {
    pub fn new(
        code: WarningCode,
        subject: impl Into<String>,
        message: impl Into<String>,
        at: Option<TreePlace>,
    ) -> GraphWarning {
        GraphWarning { code, subject: subject.into(), message: message.into(), at, help: None }
    }

    #[must_use]
    pub fn help(self, text: impl Into<String>) -> GraphWarning {
        GraphWarning { help: Some(text.into()), ..self }
    }
}

/// The kind of a warning.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WarningCode {
    BackendDynamic,
    BackendNotS3,
    BackendTwice,
    /// `apply.branches` has an invalid pattern.
    BranchGlob,
    DependencyCycle,
    /// `drift.schedule` cannot be followed.
    DriftSchedule,
    DuplicateKey,
    EnvFile,
    /// A stack reads a file with a computed path.
    FileDynamic,
    GitModuleIsLocal,
    HclSyntax,
    IgnoreGlob,
    IncludeExcluded,
    IncludeMissing,
    IncludeNoBackend,
    InferredSuppressed,
    InstanceFileAutoLoaded,
    InstanceFileUnlisted,
    LayerUnrendered,
    LinkOutside,
    ModuleCycle,
    ModuleDynamic,
    ModuleMissing,
    ModuleOutsideRepo,
    ModuleSelf,
    ModuleUnsupported,
    NotText,
    RemoteStateDynamic,
    RequestedExternal,
    RequestedUnknown,
    RootStack,
    SelfDependency,
    SharedStateObject,
    UnclaimedPath,
    UnknownDependency,
    /// `ignore_inferred` contains an unknown stack.
    UnknownIgnored,
    UnmappedEnvironment,
    VarFileMissing,
    VarFileOutside,
}

/// The settings for runs in the root configuration. They are the same for all stacks of a tree.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct StackRunPolicy {
    /// Changed paths that are ignored: globs for the whole path.
    pub ignore: Vec<String>,
    /// `propagate.dependents`.
    pub dependents: bool,
    /// `apply.mode`: `before_merge` or `on_merge`.
    pub mode: String,
    /// `apply.from_plan`.
    pub from_plan: bool,
    /// `apply.max_parallel`, at least 1.
    pub max_parallel: usize,
    /// `apply.require_approvals`.
    pub require_approvals: usize,
    /// `apply.require_codeowner_review`.
    pub require_codeowner_review: bool,
    /// `apply.four_eyes`.
    pub four_eyes: bool,
    /// `drift.schedule`. It has no times if the graph has the warning [`WarningCode::DriftSchedule`].
    pub drift_schedule: super::DriftSchedule,
    /// `drift.open_issue`.
    pub opens_drift_issues: bool,
    /// `apply.require_current`: refuse plans that would undo later changes of the base branch.
    pub require_current: bool,
    /// `apply.barrier`: a suil server begins a wave only when the one before it has ended.
    #[serde(default = "default_barrier")]
    pub barrier: bool,
    /// `propagate.cross_repo`: after an apply, a suil server plans the stacks of other repositories that depend on it.
    #[serde(default)]
    pub plans_other_repos: bool,
    /// `apply.allowed_teams`, for stacks without teams of their own.
    #[serde(default)]
    pub allowed_teams: Vec<String>,
    /// `apply.branches`: patterns of the branches, besides the default one, whose pull requests may be applied.
    #[serde(default)]
    pub branches: Vec<String>,
}

impl StackRunPolicy {
    /// True if a pull request into `base` may be applied.
    pub fn applies_into(&self, base: &str, default_branch: &str) -> bool {
        let matches = |pattern: &String| super::PathGlob::new(pattern).is_ok_and(|glob| glob.matches(base));
        base == default_branch || self.branches.iter().any(matches)
    }
}

fn default_barrier() -> bool {
    true
}

impl Default for StackRunPolicy {
    fn default() -> StackRunPolicy {
        StackRunPolicy {
            ignore: ["**/*.md", "**/README*"].map(str::to_owned).into(),
            dependents: true,
            mode: "before_merge".to_owned(),
            from_plan: true,
            max_parallel: 6,
            require_approvals: 0,
            require_codeowner_review: false,
            four_eyes: false,
            drift_schedule: super::DriftSchedule::default(),
            opens_drift_issues: false,
            require_current: true,
            barrier: true,
            plans_other_repos: false,
            allowed_teams: Vec::new(),
            branches: Vec::new(),
        }
    }
}

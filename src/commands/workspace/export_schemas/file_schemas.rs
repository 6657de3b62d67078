//! The JSON Schema of each kind of file in a workspace.

use crate::project::workspace::loaded_workspace::LoadedWorkspace;
use suil_base::core::{PlainValue, Problems, file_tree::LINKED_FOLDERS};
use suil_base::data::editor_schema;
use suil_hosts::catalogue::{Environments, PROTECT_DRAFTS, SYNC_LOGINS, SecretStores, Workspace, deployment_schema};
use suil_hosts::edition_line;
use suil_hosts::library::{FOR_ANSIBLE_KEY, STAYS_WITH_ANSIBLE, VARS_KEY};

/// A kind of file.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, clap::ValueEnum)]
pub enum WorkspaceFileKind {
    /// Layers: nodes, roles, and all that the hierarchy names
    #[default]
    Data,
    /// data/common.yaml
    Common,
    /// modules.yaml
    Modules,
    /// modules/MODULE/requires.yaml
    Requires,
}

impl WorkspaceFileKind {
    pub const ALL: [WorkspaceFileKind; 4] =
        [WorkspaceFileKind::Data, WorkspaceFileKind::Common, WorkspaceFileKind::Modules, WorkspaceFileKind::Requires];

    pub fn name(self) -> &'static str {
        match self {
            WorkspaceFileKind::Data => "data",
            WorkspaceFileKind::Common => "common",
            WorkspaceFileKind::Modules => "modules",
            WorkspaceFileKind::Requires => "requires",
        }
    }

    /// The globs of its files, relative to the workspace.
    pub fn globs(self, workspace: &Workspace) -> Vec<String> {
        match self {
            WorkspaceFileKind::Data => {
                let layers = workspace
                    .hierarchy()
                    .patterns
                    .iter()
                    .map(|pattern| format!("data/{}", pattern_to_glob(&pattern.text)));
                let own = ["modules/*/data/*.yaml", "modules/*/data/os/*/*.yaml"].map(str::to_owned);
                layers.chain(own).collect()
            }
            WorkspaceFileKind::Common => vec!["data/common.yaml".to_owned()],
            WorkspaceFileKind::Modules => vec!["modules.yaml".to_owned()],
            WorkspaceFileKind::Requires => vec!["modules/*/requires.yaml".to_owned()],
        }
    }

    /// Returns the JSON Schema.
    pub fn schema(self, loaded: &LoadedWorkspace) -> Result<PlainValue, Problems> {
        let (title, properties) = match self {
            WorkspaceFileKind::Data => ("a layer of suil", build_layer_schema(loaded)?),
            WorkspaceFileKind::Common => ("data/common.yaml of suil", build_common_schema()),
            WorkspaceFileKind::Modules => ("modules.yaml of suil", build_manifest_schema()),
            WorkspaceFileKind::Requires => ("requires.yaml of a suil module", build_requires_schema(loaded)),
        };
        let mut out = PlainValue::from_iter([
            ("type", PlainValue::from("object")),
            ("properties", properties),
            ("additionalProperties", PlainValue::from(false)),
        ]);
        out.set("$defs", editor_schema::build_definitions());
        Ok(add_title(title)(out))
    }
}

/// Turns `roles/{role}.yaml` into `roles/*.yaml`.
fn pattern_to_glob(pattern: &str) -> String {
    let mut parts = pattern.split('{');
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |glob, part| glob + "*" + part.split_once('}').map_or(part, |(_, after)| after))
}

/// Adds the dialect and a title at the start of a schema.
pub fn add_title(title: &str) -> impl Fn(PlainValue) -> PlainValue + use<> {
    let head = PlainValue::from_iter([
        ("$schema", PlainValue::from(editor_schema::DIALECT)),
        ("title", PlainValue::from(title)),
    ]);
    move |schema| {
        let both = [&head, &schema].into_iter().flat_map(|part| part.as_map().into_iter().flatten());
        both.map(|(key, value)| (key.clone(), value.clone())).collect()
    }
}

/// The keys of each module, and those that suil itself reads.
fn build_layer_schema(loaded: &LoadedWorkspace) -> Result<PlainValue, Problems> {
    let roles: Vec<&str> = loaded.workspace.role_names()?.collect();
    // Other role names are valid too, because a file may name a role before it exists.
    let role = || {
        editor_schema::any_of([
            PlainValue::from_iter([("enum", roles.iter().map(|r| PlainValue::from(*r)).collect())]),
            editor_schema::any_scalar(),
        ])
    };
    let names = build_module_names_schema(loaded);
    let mut slots = PlainValue::from_iter([
        ("role", editor_schema::with_description(role(), "the role of the node; only in node files")),
        (
            "roles",
            editor_schema::with_description(
                editor_schema::list(role()),
                "the roles of a node that has several, or the roles that a role includes; only in node and role files",
            ),
        ),
        (
            "modules",
            editor_schema::with_description(
                editor_schema::list(names),
                "the modules, in addition to those of lower layers; only in the files of roles and nodes, and in layers for all nodes",
            ),
        ),
        (
            "after",
            editor_schema::with_description(
                editor_schema::list(role()),
                "the roles that a rolling run finishes before this one; only in role files",
            ),
        ),
        ("batch", build_batch_schema()),
        ("before_batch", build_hook_schema("before")),
        ("after_batch", build_hook_schema("after")),
        ("deployment", editor_schema::with_description(deployment_schema(), "how suil connects to the nodes")),
    ]);
    for group in loaded.workspace.groups() {
        let doc = format!("the {group} of the node, for the layers that the hierarchy names; only in node files");
        slots.set(&**group, editor_schema::with_description(editor_schema::any_scalar(), &doc));
    }
    let mapping = PlainValue::from_iter([("type", PlainValue::from("object"))]);
    slots.set(FOR_ANSIBLE_KEY, editor_schema::with_description(mapping, "variables that only `suil inventory` prints"));
    if slots.get(VARS_KEY).is_none() {
        slots.set(
            VARS_KEY,
            editor_schema::with_description(PlainValue::map(), "your own variables, for templates and `!TEXT`"),
        );
    }

    let mut problems = Problems::new();
    for module in loaded.modules.iter() {
        match module.layer_schema() {
            Ok(schema) => slots.set(module.name(), schema.unwrap_or_else(PlainValue::map)),
            Err(found) => problems.extend(found),
        }
    }
    if problems.is_empty() { Ok(slots) } else { Err(problems) }
}

fn build_batch_schema() -> PlainValue {
    let sizes = editor_schema::any_of([editor_schema::any_scalar(), editor_schema::list(editor_schema::any_scalar())]);
    editor_schema::with_description(sizes, "how many nodes of a role change at once: `2`, `25%`, or `[1, 100%]`")
}

/// The value of `before_batch` or `after_batch`: a command on the control machine. False and an empty list mean no
/// command.
fn build_hook_schema(when: &str) -> PlainValue {
    let words = PlainValue::from_iter([("type", PlainValue::from("array")), ("items", editor_schema::any_scalar())]);
    let run = || editor_schema::any_of([editor_schema::any_scalar(), words.clone()]);
    let timed = PlainValue::from_iter([
        ("type", PlainValue::from("object")),
        ("properties", PlainValue::from_iter([("run", run()), ("timeout", editor_schema::any_scalar())])),
        ("required", PlainValue::from(vec![PlainValue::from("run")])),
        ("additionalProperties", PlainValue::from(false)),
    ]);
    let words = format!("runs on the control machine {when} a batch of a rolling run");
    editor_schema::with_description(editor_schema::any_of([run(), timed]), &words)
}

/// The value of `runs`: how many run records are kept.
fn build_retention_schema() -> PlainValue {
    let number = || PlainValue::from_iter([("type", PlainValue::from("integer")), ("minimum", PlainValue::from(0))]);
    let all = editor_schema::any_of([
        number(),
        PlainValue::from_iter([("enum", PlainValue::from(vec![PlainValue::from("all")]))]),
    ]);
    PlainValue::from_iter([
        ("type", PlainValue::from("object")),
        (
            "properties",
            PlainValue::from_iter([
                ("keep", editor_schema::with_description(all, "how many of the newest runs are kept, or `all`")),
                ("days", editor_schema::with_description(number(), "for how many days runs are kept")),
            ]),
        ),
        ("additionalProperties", PlainValue::from(false)),
    ])
}

fn build_module_names_schema(loaded: &LoadedWorkspace) -> PlainValue {
    PlainValue::from_iter([("enum", loaded.modules.iter().map(|module| PlainValue::from(module.name())).collect())])
}

fn build_common_schema() -> PlainValue {
    let strings = |doc: &str| {
        let list =
            PlainValue::from_iter([("type", PlainValue::from("array")), ("items", editor_schema::of_type("string"))]);
        editor_schema::with_description(list, doc)
    };
    let recipient = build_recipient_schema();
    let recipients = PlainValue::from_iter([("type", PlainValue::from("array")), ("items", recipient.clone())]);
    let one_or_more = editor_schema::any_of([recipient, recipients]);
    let only_value = PlainValue::from_iter([("const", PlainValue::from(edition_line::VALUE))]);
    PlainValue::from_iter([
        (
            "deployment",
            editor_schema::with_description(
                deployment_schema(),
                "how suil connects to the nodes, unless a layer overrides it",
            ),
        ),
        (edition_line::KEY, editor_schema::with_description(only_value, "has no effect; you can delete this line")),
        ("hierarchy", strings("the layers below data/, lowest first: `roles/{role}.yaml`, `nodes/{node}.yaml`")),
        (
            "prune",
            editor_schema::with_description(
                editor_schema::boolean(),
                "whether every run removes what has left the data",
            ),
        ),
        (
            PROTECT_DRAFTS,
            editor_schema::with_description(
                editor_schema::boolean(),
                "whether a plan needs consent to change what a draft declares that stays with Ansible; default: yes",
            ),
        ),
        (
            SYNC_LOGINS,
            editor_schema::with_description(
                editor_schema::boolean(),
                "`yes`: `suil nodes sync` takes SSH options too; `no`: it takes no user, key and sudo either",
            ),
        ),
        (Environments::KEY, build_environments_schema()),
        ("recipients", editor_schema::with_description(one_or_more, "who can decrypt the secrets: `age1…`")),
        ("runs", editor_schema::with_description(build_retention_schema(), "which records of runs are kept")),
        ("batch", build_batch_schema()),
        ("before_batch", build_hook_schema("before")),
        ("after_batch", build_hook_schema("after")),
        (
            SecretStores::KEY,
            editor_schema::with_description(
                editor_schema::of_type("object"),
                "the commands that print the secrets of `!SECRET_FROM`",
            ),
        ),
        (LINKED_FOLDERS, strings("folders outside the workspace that its links may point to")),
    ])
}

fn build_environments_schema() -> PlainValue {
    let describe = editor_schema::with_description;
    let settings = editor_schema::closed_mapping(PlainValue::from_iter([
        ("group", describe(editor_schema::of_type("string"), "the key of node files that names the environment")),
        ("order", describe(editor_schema::of_type("array"), "each is changed only if those before it have succeeded")),
        ("recipients", describe(editor_schema::of_type("object"), "who can decrypt the files of each environment")),
    ]));
    let schema = editor_schema::any_of([editor_schema::of_type("string"), settings]);
    describe(schema, "the group whose values, such as staging and production, are kept apart")
}

/// A key, or a key with the name of its owner.
fn build_recipient_schema() -> PlainValue {
    let named = PlainValue::from_iter([
        ("type", PlainValue::from("object")),
        (
            "properties",
            ["name", "key"].into_iter().map(|key| (key, editor_schema::of_type("string"))).collect::<PlainValue>(),
        ),
        ("required", PlainValue::from(vec![PlainValue::from("key")])),
        ("additionalProperties", PlainValue::from(false)),
    ]);
    editor_schema::any_of([editor_schema::of_type("string"), named])
}

fn build_manifest_schema() -> PlainValue {
    let version = editor_schema::any_scalar();
    let pinned = PlainValue::from_iter([
        ("type", PlainValue::from("object")),
        (
            "properties",
            PlainValue::from_iter([("version", version.clone()), ("sha256", editor_schema::of_type("string"))]),
        ),
        ("required", PlainValue::from(vec![PlainValue::from("version")])),
    ]);
    let versions = PlainValue::from_iter([
        ("type", PlainValue::from("object")),
        ("additionalProperties", editor_schema::any_of([version, pinned])),
    ]);
    let names =
        PlainValue::from_iter([("type", PlainValue::from("array")), ("items", editor_schema::of_type("string"))]);
    let properties = PlainValue::from_iter([
        (
            "repo",
            editor_schema::with_description(
                editor_schema::of_type("string"),
                "`local`, or the address of a git repository or of an archive",
            ),
        ),
        (
            "folder",
            editor_schema::with_description(
                editor_schema::of_type("string"),
                "the folder of the repository that contains the modules",
            ),
        ),
        (
            "modules",
            editor_schema::with_description(
                editor_schema::any_of([names, versions]),
                "names, for `local`; otherwise a tag, branch or commit for each name",
            ),
        ),
    ]);
    let repo = PlainValue::from_iter([
        ("type", PlainValue::from("object")),
        ("properties", properties),
        ("required", ["repo", "modules"].into_iter().map(PlainValue::from).collect()),
        ("additionalProperties", PlainValue::from(false)),
    ]);
    PlainValue::from_iter([("repos", PlainValue::from_iter([("type", PlainValue::from("array")), ("items", repo)]))])
}

fn build_requires_schema(loaded: &LoadedWorkspace) -> PlainValue {
    let list =
        PlainValue::from_iter([("type", PlainValue::from("array")), ("items", build_module_names_schema(loaded))]);
    let flag = PlainValue::from_iter([("type", PlainValue::from("boolean"))]);
    PlainValue::from_iter([
        ("requires", editor_schema::with_description(list, "the modules that run before this one")),
        (STAYS_WITH_ANSIBLE, editor_schema::with_description(flag, "runs skip the module unless `--module` names it")),
    ])
}

//! Turns `env/dev.tfvars` or `dev.s3.tfbackend` and its siblings into instances of their stack.

use super::create_stack_config::quote;
use crate::project::stacks::stack_tree::StackTree;
use std::path::Path;
use suil_base::core::{Problem, file};
use suil_terraform::graph::{STACK_FILE, Stack, stack_key};

/// The subfolders that have a variable file for each environment.
const VARIABLE_FOLDERS: [&str; 6] = ["env", "envs", "environments", "vars", "tfvars", "config"];
/// The names of the files beside them that all environments use.
const SHARED_NAMES: [&str; 7] = ["base", "common", "default", "defaults", "global", "shared", "terraform"];
/// The further subfolders, and the ends of the names, of files for `-backend-config`.
const BACKEND_FOLDERS: [&str; 3] = ["backend", "backends", "backend-config"];
const BACKEND_ENDS: [&str; 8] =
    ["tfbackend", "s3.tfbackend", "backend", "backend.hcl", "backend.tfvars", "hcl", "conf", "tfvars"];

const INSTANCE: &str = "{{ .Instance }}";

/// A new `.stackorder.yaml`.
pub struct InstanceFile {
    path: String,
    instances: Vec<String>,
    /// The entries of `var_files`.
    variable_files: Vec<String>,
    states: InstanceStates,
}

/// What gives each instance a state of its own.
enum InstanceStates {
    /// The entries of `backend_config`.
    BackendFiles(Vec<String>),
    Workspaces,
    /// The tree does not show it. Until the user says it, the instances share a state, so suil refuses to apply them.
    /// The text is the setting that names a state in its backend.
    Unknown(&'static str),
}

/// Writes the instances of each stack that has such files, and no settings of its own yet.
pub fn write_variable_instances(tree: &StackTree) -> Result<Vec<InstanceFile>, Problem> {
    let mut written = Vec::new();
    for stack in tree.graph.stacks.iter().filter(|stack| !stack.external && stack.instance.is_empty()) {
        let path = tree.root.join(&stack.path).join(STACK_FILE);
        if path.exists() {
            continue;
        }

        if let Some(instance_file) =
            find_variable_instances(tree, stack).or_else(|| find_backend_instances(tree, stack))
        {
            file::write(&path, instance_file.render().as_bytes(), 0o644)?;
            written.push(instance_file);
        }
    }
    Ok(written)
}

fn find_variable_instances(tree: &StackTree, stack: &Stack) -> Option<InstanceFile> {
    let folder = tree.root.join(&stack.path);
    let mut candidates = VARIABLE_FOLDERS.into_iter().map(|name| (name, list_names(&folder.join(name), "tfvars")));
    let (subfolder, names) = candidates.find(|(_, names)| names.iter().filter(|name| !is_shared(name)).count() > 1)?;

    let (shared, instances): (Vec<String>, Vec<String>) = names.into_iter().partition(|name| is_shared(name));
    let in_subfolder =
        shared.iter().map(String::as_str).chain([INSTANCE]).map(|name| format!("{subfolder}/{name}.tfvars"));
    let variable_files = list_shared_variable_files(&folder).chain(in_subfolder).collect();

    let states = find_states(tree, stack, subfolder, &instances);
    Some(InstanceFile { path: name_stack_file(stack), instances, variable_files, states })
}

fn find_backend_instances(tree: &StackTree, stack: &Stack) -> Option<InstanceFile> {
    let folder = tree.root.join(&stack.path);
    let ends = [format!("{}.tfbackend", stack.backend.as_ref()?.kind), "tfbackend".to_owned()];
    let subfolders = [""].into_iter().chain(BACKEND_FOLDERS).chain(VARIABLE_FOLDERS);

    let mut candidates = subfolders.flat_map(|subfolder| ends.iter().map(move |end| (subfolder, end)));
    let (subfolder, end, names) = candidates.find_map(|(subfolder, end)| {
        let names = list_names(&folder.join(subfolder), end);
        (names.iter().filter(|name| !is_shared(name)).count() > 1).then_some((subfolder, end, names))
    })?;

    let (shared, instances): (Vec<String>, Vec<String>) = names.into_iter().partition(|name| is_shared(name));
    let files =
        shared.iter().map(String::as_str).chain([INSTANCE]).map(|name| name_backend_file(stack, subfolder, name, end));
    let states = InstanceStates::BackendFiles(files.collect());

    let mut variable_files = Vec::from_iter(list_shared_variable_files(&folder));
    if instances.iter().all(|name| folder.join(format!("{name}.tfvars")).is_file()) {
        variable_files.push(format!("{INSTANCE}.tfvars"));
    }
    Some(InstanceFile { path: name_stack_file(stack), instances, variable_files, states })
}

fn name_stack_file(stack: &Stack) -> String {
    Path::new(&stack.path).join(STACK_FILE).display().to_string()
}

/// The entry for `backend_config`, whose paths begin at the root.
fn name_backend_file(stack: &Stack, subfolder: &str, name: &str, end: &str) -> String {
    let stack_folder = if stack.path == stack_key::ROOT { "" } else { "{{ .Path }}" };
    Path::new(stack_folder).join(subfolder).join(format!("{name}.{end}")).display().to_string()
}

/// The files beside the code that all environments use. Terraform reads `terraform.tfvars` by itself.
fn list_shared_variable_files(folder: &Path) -> impl Iterator<Item = String> {
    let names = list_names(folder, "tfvars").into_iter().filter(|name| is_shared(name) && name != "terraform");
    names.map(|name| format!("{name}.tfvars"))
}

fn is_shared(name: &str) -> bool {
    SHARED_NAMES.contains(&name)
}

/// The names of the files in a folder that have this end, without it; sorted.
fn list_names(folder: &Path, end: &str) -> Vec<String> {
    let files = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let names =
        files.filter_map(|entry| Some(entry.file_name().to_str()?.strip_suffix(end)?.strip_suffix('.')?.to_owned()));
    let is_usable =
        |name: &String| is_shared(name) || !name.contains('.') && stack_key::check_instance_name(name).is_none();

    let mut names = Vec::from_iter(names.filter(is_usable));
    names.sort();
    names
}

fn find_states(tree: &StackTree, stack: &Stack, variable_folder: &str, instances: &[String]) -> InstanceStates {
    let folder = tree.root.join(&stack.path);
    for subfolder in [variable_folder].into_iter().chain(BACKEND_FOLDERS).chain([""]) {
        let ends = BACKEND_ENDS.into_iter().filter(|end| *end != "tfvars" || BACKEND_FOLDERS.contains(&subfolder));
        for end in ends {
            if instances.iter().all(|name| folder.join(subfolder).join(format!("{name}.{end}")).is_file()) {
                return InstanceStates::BackendFiles(vec![name_backend_file(stack, subfolder, INSTANCE, end)]);
            }
        }
    }

    let has_local_workspaces = instances.iter().any(|name| folder.join("terraform.tfstate.d").join(name).is_dir());
    if has_local_workspaces || tree.graph.discovery.without_workspace.contains(&stack.key) {
        return InstanceStates::Workspaces;
    }
    InstanceStates::Unknown(match stack.backend.as_ref().map(|backend| backend.kind.as_str()) {
        Some("local" | "consul") => "path",
        Some("gcs") => "prefix",
        _ => "key",
    })
}

impl InstanceFile {
    fn render(&self) -> String {
        let render_list = |key: &str, entries: &[String]| match entries {
            [] => String::new(),
            entries => format!("{key}: [{}]\n", Vec::from_iter(entries.iter().map(|entry| quote(entry))).join(", ")),
        };

        let states = match &self.states {
            InstanceStates::BackendFiles(paths) => render_list("backend_config", paths),
            InstanceStates::Workspaces => "workspace: '{{ .Instance }}'\n".to_owned(),
            InstanceStates::Unknown(setting) => format!(
                "# Each instance needs a state of its own. Keep the line that leads to your states:\n\
                 # workspace: '{{{{ .Instance }}}}'\n\
                 # backend_config: ['{setting}={{{{ .Path }}}}/{{{{ .Instance }}}}.tfstate']\n"
            ),
        };
        render_list("instances", &self.instances) + &render_list("var_files", &self.variable_files) + &states
    }

    pub fn describe(&self) -> String {
        format!("wrote {}: {}\n", self.path, self.instances.join(", "))
    }

    pub fn warn_of_state(&self) -> Option<Problem> {
        let warning = match self.states {
            InstanceStates::BackendFiles(_) => return None,
            InstanceStates::Workspaces => {
                Problem::warning(format!("`{}` expects a workspace with the name of each instance", self.path))
                    .help("if your workspaces have other names, correct `workspace` there before you apply")
            }
            InstanceStates::Unknown(_) => {
                Problem::warning(format!("`{}` does not say yet where each instance has its state", self.path))
                    .help("if the states are in workspaces, run `suil infra init --workspaces`; otherwise set `backend_config` there")
            }
        };
        Some(warning)
    }
}

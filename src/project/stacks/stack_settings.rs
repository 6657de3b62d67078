//! Reads the settings for running stacks from the environment.

use super::{envelope_keys, layer_options, layer_run};
use crate::project::settings::{self, read_variable};
use crate::project::{CliContext, invocation};
use crate::ui::OutputFormat;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use suil_base::core::{Cancellation, Mask, Problems};
use suil_terraform::driver::{InstalledTools, TerraformTool, terraform_command};
use suil_terraform::graph::Graph;
use suil_terraform::layer::EnvelopeOpener;
use suil_terraform::stacks::{
    LayerRenderer, PluginCache, SecretRedactor, StackEnvironment, StackSecrets, StateLockTimeout,
};

/// How long to wait for Terraform's lock of a state, which a plan of another run may hold.
const STATE_PATIENCE: Duration = Duration::from_secs(60);

/// The value of a variable with suil's name, or else with the name in other tools.
pub fn read_variable_or_alias(name: &str) -> Option<String> {
    read_variable(&format!("SUIL_{name}")).or_else(|| read_variable(&format!("STACKORDER_{name}")))
}

/// The folder for the plan files of the tree at `root`.
pub fn find_plan_folder(root: &Path) -> PathBuf {
    root.join(read_variable_or_alias("PLAN_DIR").as_deref().unwrap_or(".suil/plans"))
}

/// The settings for the stacks of the tree at `root`. Secrets are added to `mask`.
pub fn read_stack_environment(
    root: &Path,
    graph: &Graph,
    mask: &Mask,
    cancellation: Cancellation,
    context: &CliContext,
) -> Result<StackEnvironment, Problems> {
    let redactor = SecretRedactor::new(mask.clone());
    let variables = settings::read_environment();
    redactor.add_environment(variables.iter().map(|(name, value)| (name.as_str(), value.as_str())));
    let terraform = read_variable_or_alias("TERRAFORM_BIN").or_else(|| read_variable("STACKS_TERRAFORM_PATH"));
    let tofu = read_variable_or_alias("TOFU_BIN");
    let named_tools = [("terraform", &terraform), ("tofu", &tofu)].into_iter().filter(|(_, program)| program.is_some());
    let installed_tools = Arc::new(find_installed_tools(named_tools.map(|(name, _)| name).collect()));
    let secrets = read_stack_secrets(context, mask);

    Ok(StackEnvironment {
        named_for_destroy: false,
        root: root.to_owned(),
        repo: graph.repo.clone(),
        sha: graph.sha.clone(),
        base: None,
        revisions: Default::default(),
        fetched_main: Default::default(),
        job: None,
        plan_options: Default::default(),
        plan_variables: ["TF_CLI_ARGS", "TF_CLI_ARGS_plan"].map(|name| (name, read_variable(name))),
        shell_variables: variables.into_iter().filter(|(name, _)| name.starts_with("TF_VAR_")).collect(),
        plans: find_plan_folder(root),
        plugins: choose_plugin_cache(root),
        terraform: TerraformTool::new(terraform.unwrap_or_else(|| "terraform".to_owned())),
        tofu: TerraformTool::new(tofu.unwrap_or_else(|| "tofu".to_owned())),
        installed_tools,
        tool: read_variable_or_alias("TOOL"),
        backend_config: read_backend_config(),
        layers: read_layer_settings(root, context, &secrets)?,
        secrets,
        upgrades: read_variable("TF_CLI_ARGS_init").is_some_and(|words| words.contains("-upgrade")),
        // Both are signs of a pipeline, which may give the JSON to a policy tool.
        needs_plan_json: context.output != OutputFormat::Text || read_variable_or_alias("PLAN_DIR").is_some(),
        redactor,
        cancellation,
        patience: terraform_command::PATIENCE,
        state_patience: choose_state_lock_timeouts(),
        user: invocation::read_login_name(),
    })
}

/// The folders of mise and tenv, where their manuals put them. `named_by_user` are the programs that need no search.
fn find_installed_tools(named_by_user: Vec<&'static str>) -> InstalledTools {
    let read_folder = |name: &str| read_variable(name).filter(|path| !path.is_empty()).map(PathBuf::from);
    let data = read_folder("XDG_DATA_HOME").unwrap_or_else(|| settings::expand_home("~/.local/share"));

    let mise = read_folder("MISE_DATA_DIR").unwrap_or_else(|| data.join("mise"));
    let tenv = read_folder("TENV_ROOT").unwrap_or_else(|| settings::expand_home("~/.tenv"));
    InstalledTools::new(named_by_user, &mise, &tenv)
}

fn read_stack_secrets(context: &CliContext, mask: &Mask) -> StackSecrets {
    let (context, keys) = (context.clone(), OnceLock::new());
    let find_keys = move || keys.get_or_init(|| envelope_keys::read_private_keys(&context, None).map(Arc::new)).clone();
    StackSecrets { find_keys: Arc::new(find_keys), mask: mask.clone(), memory_folders: settings::find_memory_folders() }
}

/// The settings of backends from outside the tree.
pub fn read_backend_config() -> Vec<String> {
    read_variable_or_alias("BACKEND_CONFIG").map(|text| split_entries(&text)).unwrap_or_default()
}

/// The entries of a variable, one per line or separated by commas.
fn split_entries(text: &str) -> Vec<String> {
    text.split(['\n', ',']).map(str::trim).filter(|entry| !entry.is_empty()).map(str::to_owned).collect()
}

/// How long Terraform waits for the lock of a state, unless the user has set that.
fn choose_state_lock_timeouts() -> StateLockTimeout {
    let told = |name| read_variable(name).is_some_and(|words| words.contains("-lock"));
    let of = |name| (!told("TF_CLI_ARGS") && !told(name)).then_some(STATE_PATIENCE);
    StateLockTimeout { plan: of("TF_CLI_ARGS_plan"), apply: of("TF_CLI_ARGS_apply") }
}

/// The plugin cache that the user has configured, or else that of the tree.
fn choose_plugin_cache(root: &Path) -> PluginCache {
    let config =
        read_variable("TF_CLI_CONFIG_FILE").map_or_else(|| settings::expand_home("~/.terraformrc"), PathBuf::from);
    let config = std::fs::read_to_string(config).unwrap_or_default();
    let read = |name: &str| {
        let in_file = || {
            let value =
                config.lines().find_map(|line| line.trim().strip_prefix(name)?.trim_start().strip_prefix('='))?;
            Some(value.split('"').nth(1).unwrap_or(value).trim().to_owned())
        };
        read_variable(&format!("TF_{}", name.to_uppercase())).or_else(in_file)
    };
    let expand = |path: String| settings::expand_home(&path.replacen("${HOME}", "~", 1).replacen("$HOME", "~", 1));
    let own =
        read("plugin_cache_dir").map(expand).filter(|path| path.is_absolute() && !path.to_string_lossy().contains('$'));
    PluginCache {
        folder: own.unwrap_or_else(|| root.join(".suil/plugins")),
        hashes: root.join(".suil/infra/plugin-hashes"),
        is_trusted: read("plugin_cache_may_break_dependency_lock_file")
            .is_some_and(|value| value != "0" && value != "false"),
    }
}

/// How the layers of the tree are rendered, including removed ones.
fn read_layer_settings(root: &Path, context: &CliContext, secrets: &StackSecrets) -> Result<LayerRenderer, Problems> {
    let options = layer_options::choose_tool(layer_options::read(false)?, root)?;
    let (root, secrets, of) = (root.to_owned(), secrets.clone(), options.clone());
    let context = context.clone();
    let begin = move || {
        let mut render_context = layer_run::begin(&context, &root, of.clone(), &secrets.mask)?;
        render_context.secrets = EnvelopeOpener::new((secrets.find_keys)()?, secrets.mask.clone());
        Ok(Arc::new(render_context))
    };
    Ok(LayerRenderer { options, begin: Arc::new(begin) })
}

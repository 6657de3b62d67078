//! The settings for Terraform of one stack: merges the levels of the configuration, and converts the result for the driver.

use super::config::{ConfigText, RootConfig, StackConfig};
use super::go_template::is_template;
use super::{EnvVarValues, Stack, TerraformInputs, TreePlace};
use crate::driver::{CommandInputs, check_cli_arguments};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use suil_base::core::file::normalize_path;
use suil_base::core::{CollectMap, Problem};

/// The levels of a stack's configuration, from general to specific.
pub struct ConfigLevels<'a> {
    pub root: &'a RootConfig,
    pub stack: &'a StackConfig,
    /// The instance or the layer.
    pub instance: &'a StackConfig,
    /// The variable file that defines the instance, relative to the stack's folder.
    pub instance_file: Option<String>,
}

/// The merged settings, with their places.
pub struct MergedSettings {
    pub backend_config: Vec<ConfigText>,
    pub var_files: Vec<ConfigText>,
    env: BTreeMap<String, EnvVarValues>,
    instance_settings: BTreeSet<String>,
}

impl ConfigLevels<'_> {
    pub fn workspace(&self) -> Option<&ConfigText> {
        self.instance.workspace.as_ref().or(self.stack.workspace.as_ref())
    }

    /// Concatenates the lists, without empty entries. Of an environment variable, the most specific value counts. `render`
    /// gets the name of a setting and a template, and reports its own failures.
    pub fn merge(&self, mut render: impl FnMut(&str, &ConfigText) -> Option<String>) -> MergedSettings {
        let ConfigLevels { root, stack, instance, instance_file } = self;
        let mut render_list = |setting: &str, levels: &[&Vec<ConfigText>]| -> Vec<ConfigText> {
            let texts = levels.iter().copied().flatten();
            let texts = texts.filter_map(|text| Some(ConfigText { text: render(setting, text)?, at: text.at.clone() }));
            texts.filter(|rendered| !rendered.text.trim().is_empty()).collect()
        };
        let backend_config =
            render_list("backend_config", &[&root.backend_config, &stack.backend_config, &instance.backend_config]);
        let mut var_files = render_list("var_files", &[&root.var_files, &stack.var_files]);
        let mut own_files =
            Vec::from_iter(instance_file.clone().map(|text| ConfigText { text, at: TreePlace::default() }));
        own_files.extend(render_list("var_files", &[&instance.var_files]));

        let variables = [&root.env, &stack.env, &instance.env].into_iter().flatten();
        let variables: BTreeMap<_, _> = variables.map(|variable| (&variable.name, variable)).collect_map();

        // A general level gives an instance a setting of its own through a template.
        let templates = root.var_files.iter().chain(&stack.var_files).filter(|text| names_instance(text));
        let templates = Vec::from_iter(templates.map(|text| &text.at));
        let files = var_files.iter().filter(|file| templates.contains(&&file.at)).chain(&own_files);
        let own_variables = variables.values().filter(|variable| variable.plan.as_ref().is_some_and(names_instance));
        let names = own_variables.copied().chain(&instance.env).map(|variable| variable.name.clone());
        let instance_settings = files.map(|file| file.text.clone()).chain(names).collect();
        var_files.extend(own_files);

        let env = variables.into_iter().map(|(name, variable)| {
            let [plan, apply, drift] =
                [&variable.plan, &variable.apply, &variable.drift].map(|text| render("env", text.as_ref()?));
            (name.clone(), EnvVarValues { plan, apply, drift })
        });
        MergedSettings { backend_config, var_files, env: env.collect_map(), instance_settings }
    }
}

fn names_instance(template: &ConfigText) -> bool {
    is_template(&template.text) && [".Instance", ".Key"].iter().any(|field| template.text.contains(field))
}

impl MergedSettings {
    pub fn to_inputs(&self) -> TerraformInputs {
        let list = |texts: &[ConfigText]| texts.iter().map(|text| text.text.clone()).collect();
        let (backend_config, var_files) = (list(&self.backend_config), list(&self.var_files));
        let (env, instance_settings) = (self.env.clone(), self.instance_settings.clone());
        TerraformInputs { backend_config, var_files, env, instance_settings, allowed_teams: Vec::new() }
    }
}

impl Stack {
    /// The settings for each start of Terraform in `folder`, in the tree at `root`. `outer` are settings of the backend
    /// from outside the tree.
    ///
    /// # Errors
    /// `env` has arguments that would change the state or the plan file.
    pub fn to_command_inputs(&self, root: &Path, folder: &Path, outer: &[String]) -> Result<CommandInputs, Problem> {
        let TerraformInputs { backend_config, var_files, env, .. } = &self.config;
        for (name, values) in env {
            for value in [&values.plan, &values.apply, &values.drift].into_iter().flatten() {
                check_cli_arguments(name, value)
                    .map_err(|problem| problem.note(format!("`env` of stack `{}` sets it", self.key)))?;
            }
        }
        let environment = env.iter().map(|(name, values)| (name.clone(), [values.plan.clone(), values.apply.clone()]));
        let backend = backend_config.iter().chain(outer).map(|entry| match entry.contains('=') {
            true => entry.clone(),
            false => root.join(entry).display().to_string(),
        });
        Ok(CommandInputs {
            environment: environment.collect(),
            backend: backend.collect(),
            variables: var_files.iter().map(|file| normalize_path(&folder.join(file))).collect(),
            ..CommandInputs::default()
        })
    }

    /// The name of its workspace: `workspace`, or else `TF_WORKSPACE` in the environment of `inputs`. It is empty if neither
    /// is set.
    pub fn choose_workspace(&self, inputs: &CommandInputs) -> String {
        let of_env = inputs.environment.iter().find(|(name, _)| name == "TF_WORKSPACE");
        let of_env = of_env.and_then(|(_, [reading, _])| reading.clone());
        if self.workspace.is_empty() { of_env.unwrap_or_default() } else { self.workspace.clone() }
    }
}

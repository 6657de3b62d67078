//! Loads the parts that commands need together: the workspace, the modules, a node's config.

use super::recipient_lists::{RecipientLists, has_several_lists};
use crate::project::{CliContext, Settings};
use suil_base::core::{Mask, Problem, Problems, nearest::find_nearest};
use suil_base::data::Ciphertext;
use suil_base::data::secret::{NO_KEY, Vault};
use suil_hosts::catalogue::{NodeEntry, Workspace};
use suil_hosts::module::{Module, ModuleConfig, RevealedSecret};
use suil_hosts::plan::{ModuleSet, find_schema_defaults};
use zeroize::Zeroizing;

/// The workspace with its settings and keys.
pub struct LoadedWorkspace {
    pub context: CliContext,
    pub workspace: Workspace,
    pub settings: Settings,
    pub vault: Vault,
    pub mask: Mask,
    pub modules: ModuleSet,
}

impl CliContext {
    /// Opens the workspace with everything that is needed to build configs.
    ///
    /// # Errors
    /// There is no workspace, or a setting is invalid.
    pub fn load_workspace(&self) -> Result<LoadedWorkspace, Problems> {
        self.load_with_vault(Settings::vault)
    }

    /// Opens the workspace as if no key were set, so that no secret is decrypted.
    pub fn load_workspace_without_keys(&self) -> Result<LoadedWorkspace, Problems> {
        self.load_with_vault(|_, mask| Ok(Vault::new(None, mask.clone())))
    }

    fn load_with_vault(
        &self,
        open_vault: impl FnOnce(&Settings, &Mask) -> Result<Vault, Problems>,
    ) -> Result<LoadedWorkspace, Problems> {
        let root = self.find_workspace_root()?;
        let settings = self.settings(&root)?;
        let mask = Mask::for_output();
        let mut vault = open_vault(&settings, &mask)?;
        let workspace = Workspace::open(&root)?.with_schemas(find_schema_defaults);
        if lacks_an_environment(&settings, &workspace) {
            vault = vault.with_partial_keys();
        }

        let modules = ModuleSet::open(workspace.library());
        Ok(LoadedWorkspace { context: self.clone(), workspace, settings, vault, mask, modules })
    }
}

/// True if the user is not meant to read the secrets of all environments. The commands that need the lists report their problems.
fn lacks_an_environment(settings: &Settings, workspace: &Workspace) -> bool {
    if has_several_lists(workspace)
        && let Ok(lists) = RecipientLists::read(settings, workspace)
        && let Ok(Some(keys)) = settings.keys()
    {
        return lists.iter().any(|list| !list.contains_any(&keys.recipients()));
    }
    false
}

/// The handling of secrets for which no key is set, and of secrets in stores.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MissingKeyPolicy {
    /// Show that there is no key; module code cannot run then.
    Mark,
    /// Use a placeholder for the secret, so that module code can run. The result must never reach a node.
    Pretend,
}

impl LoadedWorkspace {
    /// The config of one module on one node.
    ///
    /// # Errors
    /// Problems of the module's data, and secrets that the keys do not decrypt.
    pub fn config(
        &self,
        entry: &NodeEntry,
        module: &Module,
        closed: MissingKeyPolicy,
    ) -> Result<ModuleConfig, Problems> {
        let mut reveal = |cipher: &Ciphertext, place, path: &str| {
            let mut stores = cipher
                .list_stored()
                .filter(|secret| !secret.is_output())
                .map(|secret| self.workspace.secret_stores().find(secret));
            stores.try_for_each(|store| store.map(drop)).map_err(|problem| problem.at(place))?;
            match (self.vault.can_reveal(cipher), closed) {
                (false, MissingKeyPolicy::Mark) => Ok(RevealedSecret::Marker(cipher.to_placeholder())),
                (false, MissingKeyPolicy::Pretend) => Ok(RevealedSecret::Plaintext(Zeroizing::new(NO_KEY.to_owned()))),
                (true, _) => {
                    let plaintext = self.vault.reveal(cipher, path, place)?;
                    let text = plaintext.as_str().ok_or_else(|| {
                        Problem::new(format!("the secret `{path}` is not text"))
                            .at(place)
                            .expected("expected UTF-8")
                            .help("encode it, for example as base64, before you encrypt it")
                    })?;
                    Ok(RevealedSecret::Plaintext(Zeroizing::new(text.to_owned())))
                }
            }
        };
        let deployment = entry.deployment();
        let user = deployment.as_ref().and_then(|d| d.get("ssh_user")).and_then(|v| v.as_str()).unwrap_or_default();
        self.modules.build_config(entry, module, user, &mut reveal)
    }
}

/// The problem of a module that does not exist.
pub fn unknown_module_problem(name: &str, modules: &ModuleSet) -> Problem {
    let known: Vec<&str> = modules.iter().map(Module::name).collect();
    let problem = Problem::new(format!("unknown module `{name}`"));
    match find_nearest(name, known.iter().copied()) {
        Some(guess) => problem.help(format!("did you mean `{guess}`? `suil modules` lists all {}", known.len())),
        None => problem.help(format!("`suil modules` lists all {}", known.len())),
    }
}

//! Lists the versions of remote modules.

use crate::commands::CliResult;
use crate::project::CliContext;
use crate::project::settings::read_variable;
use crate::project::stacks::stack_tree::{self, StackTreeArgs};
use crate::ui::{self, ExitKind, Paint};
use std::path::Path;
use suil_base::core::{Mask, PlainValue, Problem};
use suil_base::git::{GitRemoteRefs, list_remote_refs};
use suil_terraform::versions::{self, RegistryClient, VersionSource, VersionStatus};

/// List external Terraform modules and their newest versions
///
/// Asks each git repository for its tags and branches, and each registry for its versions. Nothing is downloaded, and
/// no version is changed.
#[derive(clap::Args, Debug)]
#[command(after_help = "\
The token of a registry is read from TF_TOKEN_<host>, with `_` for each `.` in the host name and `__` for each `-`.

Example:
  suil infra versions --detailed-exitcode")]
pub struct ListVersionsOptions {
    /// Exit 2 if a module is behind
    #[arg(long)]
    detailed_exitcode: bool,
    /// Do not ask registries
    #[arg(long)]
    no_registry: bool,
    #[command(flatten)]
    tree: StackTreeArgs,
}

/// Prints each remote module with the version in use and the newest one. Exits with 2 if one is behind and
/// `detailed_exitcode` is set.
pub fn list_versions(options: &ListVersionsOptions, context: &CliContext) -> CliResult {
    let (tree, _) = stack_tree::open(&options.tree, None, context)?;
    let asked = OnlineVersionSource::new(&tree.root, !options.no_registry);
    let (lags, problems) = versions::compare_module_versions(&tree.graph, &asked);
    let text = || ui::version_table::render(&lags, ui::terminal_width(), Paint::ON);
    let value = || {
        PlainValue::from_iter([("modules", lags.iter().map(ui::version_table::to_plain_value).collect::<PlainValue>())])
    };
    ui::print_result(context.output, text, value)?;
    if !problems.is_empty() {
        return Ok(ui::print_problems(&problems, &Mask::new()));
    }
    let behind = lags.iter().any(|lag| lag.status == VersionStatus::Behind);
    Ok(if behind && options.detailed_exitcode { ExitKind::Differences } else { ExitKind::Done })
}

/// The token for a host, from Terraform's own environment variables.
fn read_registry_token(host: &str) -> Option<String> {
    let name = host.split(':').next().unwrap_or_default().replace('-', "__").replace('.', "_");
    read_variable(&format!("TF_TOKEN_{name}")).filter(|token| !token.is_empty())
}

/// Reads versions from git repositories and registries.
pub struct OnlineVersionSource<'a> {
    root: &'a Path,
    registries: Option<RegistryClient<'a>>,
}

impl<'a> OnlineVersionSource<'a> {
    /// Runs git in the folder `root`. Registries are only used if `registries` is true.
    pub fn new(root: &'a Path, registries: bool) -> OnlineVersionSource<'a> {
        OnlineVersionSource { root, registries: registries.then(|| RegistryClient::new(&read_registry_token)) }
    }
}

impl VersionSource for OnlineVersionSource<'_> {
    fn names(&self, address: &str) -> Result<GitRemoteRefs, Problem> {
        list_remote_refs(self.root, address)
    }

    fn versions(&self, source: &str) -> Result<Option<Vec<String>>, Problem> {
        self.registries.as_ref().map(|registries| registries.versions(source)).transpose()
    }
}

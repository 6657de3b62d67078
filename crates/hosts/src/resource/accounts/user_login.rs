//! Checks what a user needs to log in: a home folder and a login shell.

use crate::resource::files::path::add_place;
use crate::resource::{AttributeDiff, Effect, FactFields, Obstacle, PlannedEffects, Resource, ResourceDiff};
use suil_base::core::Problem;

/// The change of an existing user's home folder.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum HomeStep {
    /// The folder is moved to the new path with its content.
    Moves,
    /// The folder at the new path exists. The SSH keys of the old one are copied to it.
    Adopts,
    /// A new folder is created.
    Made,
}

/// The desired home of an existing user.
pub struct HomeWish<'a> {
    /// If it is not given, it does not change.
    pub home: Option<&'a str>,
    /// True if suil manages the folder, too, not only the account.
    pub folder: bool,
}

impl HomeWish<'_> {
    /// The step that is needed in addition to the change of the account.
    ///
    /// # Errors
    /// The user could not log in with the new home.
    pub fn plan(&self, resource: &dyn Resource, fields: &FactFields) -> Result<Option<HomeStep>, Problem> {
        let uid = fields.text("uid").and_then(|uid| uid.parse::<u32>().ok());
        // The homes of system users are folders of services, which are never moved.
        let is_person = uid.is_some_and(|uid| (1000..65_534).contains(&uid));
        let present = fields.text("home").unwrap_or_default();
        let has_folder = fields.text("home_folder");
        if !self.folder || !is_person || fields.text("source").as_deref() == Some("directory") {
            return Ok(None);
        }
        let Some(home) = self.home.filter(|home| *home != present) else {
            let is_lost =
                has_folder.as_deref() == Some("no") && !["", "/nonexistent", "/dev/null"].contains(&&*present);
            return Ok(is_lost.then_some(HomeStep::Made));
        };
        let refuse = |what: &str| {
            let what = format!("user `{}`: the new home `{home}` {what}", resource.name());
            add_place(resource, Problem::new(what)).note("nothing was changed")
        };
        let new_folder = fields.text("new_home").unwrap_or_default();
        match new_folder.as_str() {
            "missing" if has_folder.as_deref() == Some("yes") => Ok(Some(HomeStep::Moves)),
            "missing" => Ok(Some(HomeStep::Made)),
            "" => Ok(None),
            "other" => Err(refuse("is not a folder").help("use another path, or move it away on the node")),
            taken if taken.starts_with("home of ") => Err(refuse(&format!("is the {taken}"))
                .help("use another path: the SSH keys there also give access to the other account")),
            owner if owner == "0" || Some(owner) == fields.text("uid").as_deref() => Ok(Some(HomeStep::Adopts)),
            owner => Err(refuse(&format!("belongs to the user with uid {owner}"))
                .help(format!("try `chown -R {} {home}` on the node, or use another path", resource.name()))),
        }
    }
}

impl HomeStep {
    /// The line of the plan for this step.
    pub fn describe(self, before: &str, home: &str) -> AttributeDiff {
        let (before, after) = match self {
            HomeStep::Moves => (Some(before.to_owned()), format!("moved to {home} with its content")),
            HomeStep::Adopts => (None, format!("{home} exists, and gets the SSH keys of {before}")),
            HomeStep::Made => (None, format!("{home} is made")),
        };
        AttributeDiff { name: "home folder".to_owned(), before, after: Some(after) }
    }
}

/// usermod refuses a new home or number while the user has processes.
pub fn ask_for_services(account: &ResourceDiff, fields: &FactFields, effects: &PlannedEffects) -> Option<Obstacle> {
    let uid = fields.text("uid").filter(|_| !effects.follows_command)?;
    let changed = account.attributes.iter().find(|attribute| ["home", "uid"].contains(&attribute.name.as_str()))?;

    let stopped = effects
        .settled
        .iter()
        .filter(|resource| !resource.is_wanted() || resource.wanted().get("running") == Some(&false.into()));
    let stopped = Vec::from_iter(stopped.flat_map(|resource| resource.id().footprint().units));
    let call = ["print_services_of_user", &uid].into_iter().chain(stopped.iter().map(String::as_str));

    let help = "give that service `running: no`, and the user `needs: [service NAME]`, for one apply";
    Some(Obstacle::new(call, format!("its `{}` cannot change while it is in use", changed.name), help))
}

/// True for a shell that refuses every login on purpose.
pub fn refuses_logins(shell: &str) -> bool {
    shell.ends_with("/nologin") || shell.ends_with("/false")
}

/// When the login shell can be checked.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ShellState {
    Present,
    /// An earlier operation may install it, so the node checks again before it changes the account.
    Awaited,
    /// A later operation installs a package with its name.
    Later,
}

/// Checks that the node has the login shell of a user. sshd refuses a user whose shell is missing.
///
/// # Errors
/// The node does not have it, and nothing in the plan installs it.
pub fn check_login_shell(
    resource: &dyn Resource,
    shell: &str,
    fields: &FactFields,
    effects: &PlannedEffects,
) -> Result<ShellState, Problem> {
    let what = match fields.text("shell_file").as_deref() {
        None | Some("" | "program") => return Ok(ShellState::Present),
        _ if refuses_logins(shell) => return Ok(ShellState::Present),
        Some("missing") => format!("the node has no login shell `{shell}`"),
        Some(_) => format!("the login shell `{shell}` is not an executable program"),
    };
    if effects.any_package() || effects.has(&Effect::Path(shell.to_owned())) {
        return Ok(ShellState::Awaited);
    }
    let package = shell.rsplit('/').next().unwrap_or(shell);
    let brings_shell = |coming: &Effect| match coming {
        Effect::Package(name) => name.contains(package) || package.contains(name.as_str()),
        _ => false,
    };
    if effects.coming.iter().any(brings_shell) {
        return Ok(ShellState::Later);
    }
    let problem = add_place(resource, Problem::new(format!("user `{}`: {what}", resource.name())))
        .note("sshd refuses a user whose login shell cannot run");
    Err(match fields.text("shell_file").as_deref() {
        Some("missing") => problem.help(format!(
            "install the package that provides it, for example with `packages.install: [{package}]`, or use another shell"
        )),
        _ => problem.help("use another shell, such as `/bin/bash`"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resource::build_resource;
    use suil_base::core::PlainValue;

    #[test]
    fn only_a_later_package_of_its_name_brings_a_shell() {
        let user = build_resource("user", "anna", &PlainValue::map(), None, None).expect("a user");
        let missing = FactFields::from_pairs([("shell_file", "missing")]);
        let state = |package: &str, shell: &str| {
            let coming = [Effect::Package(package.to_owned())].into();
            let effects = PlannedEffects { coming, ..PlannedEffects::default() };
            check_login_shell(&*user, shell, &missing, &effects).ok()
        };
        assert_eq!(state("zsh", "/usr/bin/zsh"), Some(ShellState::Later));
        assert_eq!(state("git", "/usr/bin/git-shell"), Some(ShellState::Later));
        assert_eq!(state("nginx", "/usr/bin/zsh"), None);
        assert_eq!(state("nginx", "/usr/sbin/nologin"), Some(ShellState::Present));
    }
}

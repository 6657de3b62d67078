//! Checks what a user needs to log in: a home folder and a login shell.

use super::user_fact::{Account, PasswdEntry, ShellFile};
use crate::resource::services::wanted_states::find_wanted_states;
use crate::resource::shared::{AttributeDiff, Effect, Obstacle, PlannedEffects, Resource, ResourceDiff};
use suil_base::core::Problem;

/// The change of an existing user's home folder.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum HomeStep {
    /// The folder is moved to the new path with its content.
    Move,
    /// The folder at the new path exists. The SSH keys of the old one are copied to it.
    Adopt,
    /// A new folder is created.
    Create,
}

/// Decides what happens to the home folder of an existing user. `new_home` is the attribute `home`, if it is set.
/// A new home with which the user could not log in is refused.
pub fn plan_home(user: &dyn Resource, new_home: Option<&str>, account: &Account) -> Result<Option<HomeStep>, Problem> {
    let PasswdEntry { uid, home: old_home, .. } = &account.entry;

    // The home of a system account belongs to a service, and is never moved. 65534 is `nobody`.
    let is_person = uid.parse().is_ok_and(|uid: u32| (1000..65_534).contains(&uid));
    if !is_person {
        return Ok(None);
    }
    let Some(home) = new_home.filter(|home| home != old_home) else {
        let is_folder_missing = account.home_folder == Some(false);
        let has_no_home_on_purpose = ["", "/nonexistent", "/dev/null"].contains(&&**old_home);
        let is_lost = is_folder_missing && !has_no_home_on_purpose;
        return Ok(is_lost.then_some(HomeStep::Create));
    };

    let refuse = |what: &str| user.problem(&format!("the new home `{home}` {what}")).note("nothing was changed");
    // Unlike `new_home`, this is no path but the node's answer about that path: `missing`, `other` (not a folder),
    // `home of NAME`, the uid of the folder's owner, or empty if the node reports nothing.
    let found_at_new_home = account.new_home.as_str();
    match found_at_new_home {
        "missing" if account.home_folder == Some(true) => Ok(Some(HomeStep::Move)),
        "missing" => Ok(Some(HomeStep::Create)),
        "" => Ok(None),
        "other" => Err(refuse("is not a folder").help("use another path, or move it away on the node")),
        taken if taken.starts_with("home of ") => Err(refuse(&format!("is the {taken}"))
            .help("use another path: the SSH keys there also give access to the other account")),
        owner if owner == "0" || owner == uid => Ok(Some(HomeStep::Adopt)),
        owner => Err(refuse(&format!("belongs to the user with uid {owner}"))
            .help(format!("try `chown -R {} {home}` on the node, or use another path", user.name()))),
    }
}

impl HomeStep {
    /// The line of the plan for this step.
    pub fn describe(self, before: &str, home: &str) -> AttributeDiff {
        let (before, after) = match self {
            HomeStep::Move => (Some(before.to_owned()), format!("moved to {home} with its content")),
            HomeStep::Adopt => (None, format!("{home} exists, and gets the SSH keys of {before}")),
            HomeStep::Create => (None, format!("{home} is made")),
        };
        AttributeDiff { name: "home folder".to_owned(), before, after: Some(after) }
    }
}

/// usermod refuses a new home or uid while the user has processes. Returns a check on the node that names the services
/// which run as the user, apart from services that the plan stops earlier.
pub fn build_process_check(diff: &ResourceDiff, uid: &str, effects: &PlannedEffects) -> Option<Obstacle> {
    // An earlier command may stop the user's processes, so those that run now are no reason to refuse.
    if effects.follows_command {
        return None;
    }
    let changed = diff.attributes.iter().find(|attribute| ["home", "uid"].contains(&attribute.name.as_str()))?;

    // `settled` has the resources that the plan changes before this user.
    let stopped = effects
        .settled
        .iter()
        .filter(|resource| !resource.is_wanted() || find_wanted_states(&***resource).running == Some(false));
    let stopped = Vec::from_iter(stopped.flat_map(|resource| resource.id().footprint().units));
    let call = ["print_services_of_user", uid].into_iter().chain(stopped.iter().map(String::as_str));

    let help = "give that service `running: no`, and the user `needs: [service NAME]`, for one apply";
    Some(Obstacle::new(call, format!("its `{}` cannot change while it is in use", changed.name), help))
}

/// True for a shell that refuses every login on purpose.
pub fn refuses_logins(shell: &str) -> bool {
    shell.ends_with("/nologin") || shell.ends_with("/false")
}

/// When the node gets the login shell.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ShellState {
    Present,
    /// An earlier operation may install it, so the node checks again before it changes the account.
    InstalledEarlier,
    /// A later operation installs a package with its name.
    InstalledLater,
}

/// Checks that the node has the login shell, or that the plan installs it. sshd refuses a user whose shell is missing.
pub fn check_login_shell(
    resource: &dyn Resource,
    shell: Option<&str>,
    shell_file: Option<ShellFile>,
    effects: &PlannedEffects,
) -> Result<ShellState, Problem> {
    let Some(shell) = shell else { return Ok(ShellState::Present) };
    if matches!(shell_file, None | Some(ShellFile::Program)) || refuses_logins(shell) {
        return Ok(ShellState::Present);
    }
    if effects.any_package() || effects.has(&Effect::Path(shell.to_owned())) {
        return Ok(ShellState::InstalledEarlier);
    }
    let package = shell.rsplit('/').next().unwrap_or(shell);
    let is_similar = |name: &str| name.contains(package) || package.contains(name);
    if effects.coming.iter().any(|effect| matches!(effect, Effect::Package(name) if is_similar(name))) {
        return Ok(ShellState::InstalledLater);
    }

    let problem = match shell_file {
        Some(ShellFile::Missing) => resource.problem(&format!("the node has no login shell `{shell}`")).help(format!(
            "install the package that provides it, for example with `packages.install: [{package}]`, or use another shell"
        )),
        _ => resource
            .problem(&format!("the login shell `{shell}` is not an executable program"))
            .help("use another shell, such as `/bin/bash`"),
    };
    Err(problem.note("sshd refuses a user whose login shell cannot run"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resource::shared::build_resource;
    use suil_base::core::PlainValue;

    #[test]
    fn only_a_later_package_of_its_name_brings_a_shell() {
        let user = build_resource("user", "anna", &PlainValue::map(), None, None).expect("a user");
        let state = |package: &str, shell: &str| {
            let coming = [Effect::Package(package.to_owned())].into();
            let effects = PlannedEffects { coming, ..PlannedEffects::default() };
            check_login_shell(&*user, Some(shell), Some(ShellFile::Missing), &effects).ok()
        };
        assert_eq!(state("zsh", "/usr/bin/zsh"), Some(ShellState::InstalledLater));
        assert_eq!(state("git", "/usr/bin/git-shell"), Some(ShellState::InstalledLater));
        assert_eq!(state("nginx", "/usr/bin/zsh"), None);
        assert_eq!(state("nginx", "/usr/sbin/nologin"), Some(ShellState::Present));
    }
}

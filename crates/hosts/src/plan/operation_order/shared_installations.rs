//! Joins the installations of several modules, so that the package tool runs once. A package moves up only past steps that it
//! cannot rely on: those that set up other packages. A firewall, an account, a mount or a command still comes first.

use super::OperationDraft;
use crate::module::is_stock_place;
use crate::plan::module_input::ModuleInput;
use crate::resource::package_transaction::{PackageAction, PackageStep, join_changes};
use crate::resource::used_resources::list_used_packages;
use crate::resource::{ActionCode, ChangeNote, Effect, PackageTool, Reach, ResourceId};

/// These stock modules pass on the user's own files and services.
const MODULES_OF_USER: [&str; 2] = ["files", "services"];
/// The beginnings of the names of their packages and services. A package such as `roundcube` logs in while it is installed.
const DATABASE_SERVERS: [&str; 4] = ["postgresql", "mariadb", "mysql", "default-mysql"];

/// `steps` are in their final order.
pub(super) fn join_installations(steps: Vec<OperationDraft>, inputs: &[ModuleInput]) -> Vec<OperationDraft> {
    let mut joined: Vec<OperationDraft> = Vec::with_capacity(steps.len());

    for step in steps {
        let position = find_earlier_installation(&step, &joined, inputs);
        let Some(earlier) = position.and_then(|position| joined.get_mut(position)) else {
            joined.push(step);
            continue;
        };

        earlier.change = join_changes(&[std::mem::take(&mut earlier.change), step.change]);
        earlier.ids.extend(step.ids);
        earlier.created.extend(step.created);
        earlier.subjects.extend(step.subjects);
        earlier.further_modules.push(step.module);
    }
    joined
}

/// The position of the first of the `earlier` steps that can also install the packages of `step`.
fn find_earlier_installation(
    step: &OperationDraft,
    earlier: &[OperationDraft],
    inputs: &[ModuleInput],
) -> Option<usize> {
    let options = find_install_options(step)?;
    let input = inputs.get(step.module)?;
    let packages = Vec::from_iter(input.resources.iter().filter(|resource| step.ids.contains(&resource.id())));
    if input.is_prune() || packages.iter().any(|package| !package.needs().is_empty()) {
        return None;
    }

    let is_of_user = packages.iter().any(|package| !package.place().is_some_and(is_stock_place));
    let is_database = |id: &ResourceId| DATABASE_SERVERS.iter().any(|server| id.name().starts_with(server));

    let mut found = None;
    for (position, other) in earlier.iter().enumerate().rev() {
        // What a module puts before its package prepares the installation.
        let Some(other_input) = inputs.get(other.module).filter(|other| other.module != input.module) else { break };
        if other_input.is_prune() || is_of_user && other.ids.iter().any(is_database) {
            break;
        }

        match find_install_options(other) {
            Some(other_options) if other_options == options => found = Some(position),
            None if !only_sets_up_package(other, other_input) => break,
            _ => {}
        }
    }
    found
}

/// The options of a step that only installs new packages from the present repositories. One call of the tool has one set of them.
fn find_install_options(step: &OperationDraft) -> Option<&[String]> {
    let ActionCode::Packages(transaction) = &step.change.action.code else { return None };
    let adds_repository = step.change.brings.iter().any(|effect| matches!(effect, Effect::Repository(_)));
    if adds_repository || transaction.has_answers || step.change.guards_access || step.change.undo.limit.is_some() {
        return None;
    }

    let changing = || transaction.steps.iter().filter(|one| one.action != PackageAction::Keep);
    let options = &changing().next()?.allow;
    let is_plain =
        |one: &PackageStep| one.action == PackageAction::Install && one.allow == *options && !one.spec.contains('@');
    changing().all(is_plain).then_some(options)
}

/// True for a step that has no effect on the installation of other packages.
fn only_sets_up_package(step: &OperationDraft, input: &ModuleInput) -> bool {
    let Some(resource) = step.resource.as_deref().filter(|_| !step.change.guards_access) else { return false };
    if let ActionCode::Packages(transaction) = &step.change.action.code {
        return transaction.steps.iter().all(|one| one.action == PackageAction::Keep);
    }

    if !resource.place().is_some_and(is_stock_place) || MODULES_OF_USER.contains(&input.module.as_str()) {
        let is_declared = |package: &ResourceId| input.resources.iter().any(|other| other.id() == *package);
        let has_own_reach = matches!(resource.id().footprint().reach, Reach::Paths | Reach::Unit(_));
        return has_own_reach && !changes_tool(step) && list_used_packages(resource, |_| false).iter().any(is_declared);
    }

    match resource.id().footprint().reach {
        Reach::Paths | Reach::Unit(_) => !changes_tool(step),
        // A precaution for the data of a server.
        Reach::Program => {
            matches!(step.change.judged_then, Some(ChangeNote::Guards(_))) && step.change.service.is_none()
        }
        Reach::Accounts | Reach::Keys(_) | Reach::Node => false,
    }
}

fn changes_tool(step: &OperationDraft) -> bool {
    let folders = || PackageTool::ALL.iter().flat_map(|tool| tool.rules().settings).chain(&["/etc/dpkg/"]);
    let mut paths = step.ids.iter().flat_map(|id| id.footprint().paths);
    paths.any(|path| folders().any(|folder| path.starts_with(folder)))
}

#[cfg(test)]
mod tests {
    use crate::plan::module_input::build_new_node;
    use crate::plan::operation_order::plan_node;

    fn list_installations(modules: &[&[&str]]) -> String {
        let (inputs, facts) = build_new_node(modules);
        let plan = plan_node("n", &inputs, &facts);
        assert_eq!(plan.problems, []);
        assert_eq!(plan.modules().len(), modules.len());

        let titles = plan.operations.iter().filter_map(|operation| operation.change.title.strip_prefix("install "));
        Vec::from_iter(titles).join(" | ")
    }

    #[test]
    fn packages_pass_the_settings_and_services_of_other_packages() {
        let first = ["package a", "file /etc/a/conf {content: x}", "service a {running: true}"];
        assert_eq!(list_installations(&[&first, &["package b"], &["package c", "package d"]]), "a, b, c, d");
        assert_eq!(list_installations(&[&first, &["package b {recommends: false}"], &["package c"]]), "a, c | b");
    }

    #[test]
    fn packages_wait_for_whatever_they_may_rely_on() {
        for between in [
            "file /usr/sbin/policy-rc.d {content: x}",
            "file /etc/default/locale {content: x}",
            "file /etc/default/b {content: x}",
            "command prepare {run: prepare, creates: /srv/prepared}",
            "service nftables {running: true}",
        ] {
            assert_eq!(list_installations(&[&["package a", between], &["package b"]]), "a | b", "{between}");
        }

        let prepared = ["file /etc/b.conf {content: x}", "package b"];
        assert_eq!(list_installations(&[&["package a"], &prepared]), "a | b");
        assert_eq!(list_installations(&[&["package a"], &["package b {needs: [package a]}"]]), "a | b");
        assert_eq!(list_installations(&[&["package mariadb-server"], &["package b"]]), "mariadb-server | b");
    }
}

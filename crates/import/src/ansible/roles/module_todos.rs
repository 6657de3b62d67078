//! The todos of a draft that belong to no single task.

use super::ansible_role::{AnsibleRole, read_role_name};
use super::role_scope::RoleScope;
use super::role_uses::list_parameters;
use crate::ansible::ansible_inventory::AnsibleVariable;
use std::collections::BTreeSet;
use suil_base::core::secret_names::ends_with_secret_name;

/// The calls of `todo` for what the whole module lacks.
pub fn list_module_todos(scope: &RoleScope) -> BTreeSet<String> {
    let role = scope.role;
    let of_plays = scope.sources.layers.todos.iter().filter(|todo| todo.module == role.module);
    let mut todos: BTreeSet<String> = of_plays.map(|todo| scope.format_todo(&todo.place, &todo.why)).collect();
    todos.extend(
        role.unread_files
            .iter()
            .map(|path| scope.format_todo(path, "the file is encrypted or not valid, and was not imported")),
    );
    for entry in &role.dependencies {
        let name = read_role_name(entry).unwrap_or_default();
        let why = match scope.roles().find_beside(name, role) {
            None => "was not found",
            Some(_) if entry.get("when").is_some() => "has a condition: add its module to the nodes that need it",
            Some(_) if list_parameters(entry).next().is_some() => "has parameters: set them in the data",
            Some(_) => continue,
        };
        todos.insert(
            scope.format_todo(&format!("meta/main.yml:{}", entry.line), &format!("the dependency `{name}` {why}")),
        );
    }
    let is_parameter = |name: &String| scope.sources.list_parameters(&role.module).any(|parameter| parameter == name);
    for (name, field) in scope.fields.iter().filter(|(name, _)| scope.sources.has_closed_vault && !is_parameter(name)) {
        let is_secret = name.contains("vault") || name.contains("encrypted") || ends_with_secret_name(name);
        let has_data =
            if field.is_inherited { scope.sources.variables.contains_key(name) } else { field.data.is_some() };
        if is_secret && field.default.is_none() && !has_data && !role.set_names.contains(name) {
            todos.insert(scope.format_todo(
                "code/config.star",
                &format!("`{name}` has no value: it may be in a vault that stayed closed"),
            ));
        }
    }
    for name in scope.fields.iter().filter(|(_, field)| field.data.is_some()).map(|(name, _)| name) {
        let lost = scope.sources.variables.get(name).into_iter().flat_map(|variable| &variable.lost);
        todos.extend(lost.map(|place| {
            scope.format_todo(place, &format!("this value of `{name}` was not imported: set it in the data"))
        }));

        let fixed = scope.sources.variables.get(name).and_then(|variable| variable.fixed.first());
        todos.extend(fixed.map(|place| {
            scope.format_todo(place, &format!("`{name}` is a fixed value now, and no longer follows what it reads"))
        }));
    }

    for (name, reader) in list_facts_for_later_roles(scope) {
        let why = format!("the role `{reader}` reads its `{name}`, so move that role first");
        todos.insert(scope.format_todo("tasks/main.yml", &why));
    }

    for (variable, reader) in list_lent_variables(scope) {
        let why =
            format!("the role `{reader}` reads its `{}`: set it in the data, or move both together", variable.name);
        todos.insert(scope.format_todo(&format!("{}:{}", variable.file, variable.value.line), &why));
    }

    if scope.has_task_without_become
        && let Some(place) = scope.sources.layers.unprivileged_plays.get(&role.module)
    {
        todos.insert(
            scope.format_todo(place, "without `become`, its tasks run as the login user, but suil works as root"),
        );
    }
    todos
}

/// Each variable that a task of this role sets, with the name of a later role that would lose it if this role left the playbook.
fn list_facts_for_later_roles<'a>(scope: &RoleScope<'a>) -> Vec<(&'a String, &'a String)> {
    let (role, earlier_modules) = (scope.role, &scope.sources.layers.earlier_modules);
    let find_reader = |name: &'a String| {
        let reader = scope.roles().all.iter().find(|other| {
            let is_later = earlier_modules.get(&other.module).is_some_and(|earlier| earlier.contains(&role.module));
            is_later && other.read_names.contains(name) && !other.set_names.contains(name)
        })?;
        Some((name, &reader.name))
    };
    role.set_names.iter().filter_map(find_reader).collect()
}

/// All roles of a play see each other's `defaults/` and `vars/`. Returns the variables that another role would lose if this role left
/// the play, each with the name of that role.
fn list_lent_variables<'a>(scope: &RoleScope<'a>) -> Vec<(&'a AnsibleVariable, &'a String)> {
    let (roles, role) = (scope.roles(), scope.role);
    let loads_role = |other: &'a AnsibleRole| roles.list_used(other).any(|used| used.module == role.module);
    let readers: Vec<&AnsibleRole> = roles.list_companions(role).filter(|other| !loads_role(other)).collect();

    let mut lent = Vec::new();
    for folder in ["defaults", "vars"] {
        for variable in role.list_variables(folder) {
            let has_own = |other: &AnsibleRole| {
                other.find_variable("vars", &variable.name).or(other.find_variable(folder, &variable.name)).is_some()
                    || scope
                        .sources
                        .list_parameters(&other.module)
                        .any(|name| *name == variable.name && folder == "defaults")
            };
            let reader = readers.iter().find(|other| other.read_names.contains(&variable.name) && !has_own(other));
            lent.extend(reader.map(|other| (variable, &other.name)));
        }
    }
    lent
}

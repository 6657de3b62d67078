//! The order of mounts: a folder is mounted before anything is put into it, whichever modules declare the two.

use super::module_input::{ModuleInput, OrderEntry, list_entries, split_inputs};
use crate::resource::files::directory::sets_folder_access;
use crate::resource::path::is_below;
use crate::resource::{Facts, MountOrder, PlannedEffects, Resource, find_kind, is_mount};
use std::sync::Arc;

/// Moves each mount that changes before the first resource in its folder, together with the resources that it needs.
/// That may split a module into several inputs.
pub fn move_mounts_first(inputs: Vec<ModuleInput>, facts: &Facts) -> Vec<ModuleInput> {
    let changes = |mount: &dyn Resource| {
        !mount.compare(facts, &PlannedEffects::default(), false).is_ok_and(|changes| changes.is_empty())
    };
    let resources = inputs.iter().flat_map(|input| &input.resources);
    let mounts: Vec<_> = resources.filter(|resource| is_mount(&***resource) && changes(&***resource)).collect();
    if mounts.is_empty() {
        return inputs;
    }

    let mut entries = list_entries(&inputs);
    for mount in mounts {
        move_mount(&mut entries, mount);
    }
    split_inputs(&inputs, &entries)
}

/// Moves one mount. No resource passes one that it needs, so the results of earlier moves stay.
fn move_mount(entries: &mut Vec<OrderEntry<'_>>, mount: &Arc<dyn Resource>) {
    let find = |test: &dyn Fn(&Arc<dyn Resource>) -> bool| entries.iter().position(|e| e.resource.is_some_and(test));
    let first = find(&|resource| waits_for_mount(&**resource, &**mount));
    let own = find(&|resource| Arc::ptr_eq(resource, mount));
    let Some((first, own)) = first.zip(own).filter(|(first, own)| first < own) else { return };
    let (mut moved, mut passed): (Vec<OrderEntry<'_>>, Vec<_>) = (Vec::new(), Vec::new());
    for entry in entries.drain(first..=own).rev() {
        if moved.is_empty() || moved.iter().any(|later| later.needs(entry)) {
            moved.push(entry);
        } else {
            passed.push(entry);
        }
    }
    entries.splice(first..first, passed.into_iter().chain(moved).rev());
}

impl OrderEntry<'_> {
    /// True if this resource may not work without the earlier one.
    fn needs(self, earlier: OrderEntry<'_>) -> bool {
        let (Some(own), Some(other)) = (self.resource, earlier.resource) else { return false };
        let is_implied = match find_kind(other.kind()).map(|kind| kind.mount_order) {
            _ if is_mount(&**other) => waits_for_mount(&**own, &**other),
            _ if is_mount(&**own) && own.name() == other.name() && waits_for_mount(&**other, &**own) => return false,
            Some(MountOrder::Device) => true,
            Some(MountOrder::Tool) => self.module == earlier.module,
            Some(MountOrder::Owner) => !is_mount(&**own) && own.claim().is_some(),
            Some(MountOrder::ByPath) | None => {
                other.name().starts_with('/') && other.name() != "/" && own.uses_path(other.name())
            }
        };
        is_implied || own.needs().contains(&other.id())
    }
}

/// True if `resource` must come after `mount`. Folders are unmounted from the inside out.
fn waits_for_mount(resource: &dyn Resource, mount: &dyn Resource) -> bool {
    if resource.name() == mount.name() {
        // The mount would hide the owner and the mode of its folder.
        mount.is_wanted() && sets_folder_access(resource)
    } else if resource.uses_path(mount.name()) {
        mount.is_wanted() && resource.is_wanted()
    } else {
        is_mount(resource) && is_below(mount.name(), resource.name()) && !mount.is_wanted()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::operation_order::plan_node;
    use crate::resource::{FactAnswer, FactFields, build_resource};
    use suil_base::core::PlainValue;

    /// Plans modules of resources that are written `KIND NAME ATTRIBUTES`. Only the folders below /old are mounted.
    fn plan_titles(modules: &[&[&str]]) -> String {
        let build = |text: &&str| {
            let words: Vec<&str> = text.splitn(3, ' ').collect();
            let attributes = PlainValue::from_yaml(words.get(2).unwrap_or(&"{source: tmpfs, type: tmpfs}"));
            build_resource(words[0], words[1], &attributes.expect("yaml"), None, None).expect("built")
        };
        let input = |own: &&[&str]| ModuleInput { resources: own.iter().map(build).collect(), ..Default::default() };
        let inputs: Vec<ModuleInput> = modules.iter().map(input).collect();
        let mut facts = Facts::default();
        for request in inputs.iter().flat_map(|input| &input.resources).flat_map(|resource| resource.requests()) {
            let field = match request.kind {
                "filesystem" => ("device", "block"),
                "path" if request.args[0] == "/etc/systemd/system" => ("type", "directory"),
                "path" => ("type", "missing"),
                _ => ("now", if request.args[0].starts_with("/old") { "tmpfs /old tmpfs rw" } else { "" }),
            };
            facts.insert(request, FactAnswer::Known(FactFields::from_pairs([field])));
        }
        let plan = plan_node("n", &inputs, &facts);
        assert_eq!(plan.problems, []);
        plan.operations.iter().map(|operation| operation.change.title.as_str()).collect::<Vec<_>>().join(", ")
    }

    #[test]
    fn outer_folders_are_mounted_first_and_unmounted_last() {
        let [a, b, c] = ["mount /a", "mount /a/b", "mount /a/b/c"];
        for [x, y, z] in [[a, b, c], [a, c, b], [b, a, c], [b, c, a], [c, a, b], [c, b, a]] {
            assert_eq!(plan_titles(&[&[x, y, z]]), [a, b, c].join(", "));
            assert_eq!(plan_titles(&[&[x, y], &[z]]), [a, b, c].join(", "));
        }
        assert_eq!(plan_titles(&[&["mount /ab", a]]), "mount /ab, mount /a");
        let gone = ["mount /old ensure: absent", "mount /old/b ensure: absent"];
        assert_eq!(plan_titles(&[&gone]), "unmount /old/b, unmount /old");
    }

    #[test]
    fn a_folder_gets_its_mode_after_the_mount_and_nothing_else() {
        for written in [["directory /a mode: '0750'", "mount /a"], ["mount /a", "directory /a mode: '0750'"]] {
            assert_eq!(plan_titles(&[&written]), "mount /a, set mode of /a");
        }
        assert_eq!(plan_titles(&[&["mount /a", "directory /a {}"]]), "mount /a");
    }

    #[test]
    fn a_mount_and_its_filesystem_come_before_all_that_uses_the_folder() {
        let disk = ["filesystem /dev/sdb type: ext4", "mount /a {source: /dev/sdb, type: ext4, by_uuid: true}"];
        for (user, title) in [
            ("file /a/f {}", "write /a/f"),
            ("command it {run: mkdir /a/f, creates: /a/f}", "run it"),
            ("mount /b {source: /a, type: none, options: bind}", "mount /b"),
            ("mount none {source: /a/swap, type: swap}", "use the swap /a/swap"),
        ] {
            assert_eq!(plan_titles(&[&[user], &disk]), format!("format /dev/sdb with ext4, mount /a, {title}"));
        }
        let titles = plan_titles(&[&["container web {image: web, volumes: ['/a/web:/data']}"], &disk]);
        assert!(titles.starts_with("format /dev/sdb with ext4, mount /a, "), "{titles}");
    }
}

//! The table of all kinds.

use crate::resource::accounts::{authorized_key, group, sudoer, user};
use crate::resource::commands::{command, health_check, in_force, wait};
use crate::resource::databases::{database, database_user, grant};
use crate::resource::fetch::{archive, checkout, download, old_releases, release};
use crate::resource::files::{acl, block, directory, file, line, replace, setting};
use crate::resource::links::link;
use crate::resource::machine::{hostname, kernel_module, locale, reboot, sysctl, timezone};
use crate::resource::packages::{alternative, package, python_environment, repository};
use crate::resource::selinux::{selinux_boolean, selinux_label, selinux_port};
use crate::resource::services::{container, cron, service, timer, unit};
use crate::resource::shared::kind_table::KindTable;
use crate::resource::shared::*;
use crate::resource::storage::{filesystem, mount, swap_area, volume};

/// All kinds, in the order of the documentation. A new kind needs one line here.
pub const TABLE: &[ResourceKind] = &[
    file::KIND,
    directory::KIND,
    link::KIND,
    line::KIND,
    block::KIND,
    setting::KIND,
    replace::KIND,
    acl::KIND,
    download::KIND,
    archive::KIND,
    checkout::KIND,
    release::KIND,
    old_releases::KIND,
    authorized_key::KIND,
    sudoer::KIND,
    cron::KIND,
    command::KIND,
    wait::KIND,
    health_check::KIND,
    in_force::KIND,
    reboot::KIND,
    package::KIND,
    repository::KIND,
    alternative::KIND,
    python_environment::KIND,
    service::KIND,
    unit::KIND,
    timer::KIND,
    container::KIND,
    user::KIND,
    group::KIND,
    sysctl::KIND,
    hostname::KIND,
    timezone::KIND,
    locale::KIND,
    kernel_module::KIND,
    selinux_boolean::KIND,
    selinux_port::KIND,
    selinux_label::KIND,
    mount::KIND,
    volume::KIND,
    filesystem::KIND,
    swap_area::KIND,
    database::KIND,
    database_user::KIND,
    grant::KIND,
];

// `shared` must not import the kinds, so its `find_kind` gets the table through the linker.
inventory::submit!(KindTable(TABLE));

/// The names of all kinds.
pub const KINDS: &[&str] = &list_kind_names();

const fn list_kind_names() -> [&'static str; TABLE.len()] {
    let mut names = [""; TABLE.len()];
    let mut i = 0;
    while i < TABLE.len() {
        names[i] = TABLE[i].name;
        i += 1;
    }
    names
}

/// For a resource that has left the data: true if it is a setting that stays on the machine, such as its time zone. False
/// if one of the `declared` resources gives that setting a new value.
pub fn is_machine_setting(id: &ResourceId, declared: &[Arc<dyn Resource>]) -> bool {
    let exists_once = [hostname::KIND.name, timezone::KIND.name, locale::KIND.name].contains(&id.kind());
    let has_new_value = || declared.iter().any(|resource| resource.kind() == id.kind());
    id.kind() == alternative::KIND.name || (exists_once && !has_new_value())
}

//! `suil init --from-ansible`: makes a workspace from an Ansible inventory.

use super::create_workspace::{CreatedFile, create_files};
use super::sync_nodes::parse_host_list;
use crate::commands::CliResult;
use crate::project::{CliContext, Settings, settings::find_default_key_file};
use crate::ui::{self, ExitKind, untaken_items::render_untaken_items};
use std::path::Path;
use suil_base::core::plural::format_count;
use suil_base::core::{PlainValue, Problem, file, shell};
use suil_base::data::secret::Recipients;
use suil_hosts::catalogue::synced_nodes::{SYNCED_NODES_FILE, SyncTarget};
use suil_hosts::library::stock_modules;
use suil_import::ansible::{DraftModule, ImportOptions, ImportedWorkspace, LIST, PlaybookRole, import_inventory};
use suil_import::untaken::UntakenItem;

/// The number of items that are printed; the rest is in the file.
const SHOWN: usize = 20;

/// Makes a workspace in `root` from an inventory, and prints what it could not take over.
pub fn create_from_ansible(options: &ImportOptions, root: &Path, context: &CliContext) -> CliResult {
    let imported = import_inventory(options, || Ok(find_recipients(Settings::read(root)?)?))?;
    let ImportedWorkspace { repository, files, node_count, role_count, untaken, fixed, roles, drafts, has_recipients } =
        imported;

    // A second import of the same repository continues the work of the first.
    let files = files.into_iter().map(|(path, content)| CreatedFile { path, content }).collect();
    let paths = create_files(root, files, repository.as_os_str().as_encoded_bytes(), context)?;
    if let Some(text) = options.host_list {
        let listed = parse_host_list(text, &SyncTarget::read(root)?)?;
        file::write(&root.join("data").join(SYNCED_NODES_FILE), listed.to_yaml().as_bytes(), 0o644)?;
    }

    let counts = format!("{} and {}", format_count(node_count, "node"), format_count(role_count, "role"));
    let text = || {
        let folder = shell::quote(&root.to_string_lossy());
        let mut text = format!("created a workspace in {} with {counts}\n", root.display());
        text.extend(options.drafts_roles.then(|| summarize_drafts(&drafts)));
        if !drafts.is_empty() {
            text.push_str("all drafts stay with Ansible; see `suil modules --drafts`\n");
        }
        text.push_str(&render_hidden_modules(&drafts));
        text.push_str(&render_items(&untaken));
        if !fixed.is_empty() {
            let count = format_count(fixed.len(), "expression");
            text.push_str(&format!("taken over as fixed values: {count}, listed in {LIST}\n"));
        }
        let known: Vec<&PlaybookRole> =
            roles.iter().filter(|role| role.module.is_some() && !options.drafts_roles).collect();
        if !known.is_empty() {
            text.push_str("stock modules for roles of the playbooks:\n");
        }
        for role in known {
            let module = role.module.unwrap_or_default();
            text.push_str(&format!("  {}: {} -> {module}\n", role.hosts, role.role));
        }
        let keygen = if has_recipients { "suil keygen && " } else { "" };
        text + &format!("next: cd {folder} && {keygen}suil validate, then read {LIST}\n")
    };
    let value = || {
        let mut value = PlainValue::from_iter([
            ("folder", PlainValue::from(root.display().to_string())),
            ("files", paths.iter().map(PlainValue::from).collect()),
            ("nodes", PlainValue::from(node_count)),
            ("roles", PlainValue::from(role_count)),
            ("not_taken", untaken.iter().map(UntakenItem::to_plain_value).collect()),
            ("fixed", fixed.iter().map(UntakenItem::to_plain_value).collect()),
            ("playbook_roles", roles.iter().map(PlaybookRole::to_plain_value).collect()),
        ]);
        if options.drafts_roles {
            value.set("drafts", drafts.iter().map(DraftModule::to_plain_value).collect::<PlainValue>());
        }
        value
    };
    ui::print_result(context.output, text, value)?;
    Ok(ExitKind::Done)
}

fn summarize_drafts(drafts: &[DraftModule]) -> String {
    let sum = |count: fn(&DraftModule) -> usize| drafts.iter().map(count).sum::<usize>();
    let (modules, tasks) =
        (format_count(drafts.len(), "draft module"), format_count(sum(|draft| draft.task_count), "task"));
    let todos = format_count(sum(|draft| draft.todo_count), "todo");
    format!("{modules}: {} of {tasks} converted, {todos} left\n", sum(|draft| draft.converted_count))
}

fn render_hidden_modules(drafts: &[DraftModule]) -> String {
    let hidden =
        stock_modules().map(|module| module.name).filter(|name| drafts.iter().any(|draft| draft.name == *name));
    match Vec::from_iter(hidden).as_slice() {
        [] => String::new(),
        names => format!("these drafts hide a stock module until you delete them: {}\n", names.join(", ")),
    }
}

fn render_items(untaken: &[UntakenItem]) -> String {
    match untaken {
        [] => "everything in the inventory was taken over\n".to_owned(),
        _ => render_untaken_items(untaken, SHOWN, &format!("in {LIST}")),
    }
}

/// The recipients of `SUIL_AGE_RECIPIENT`, or else the user's own key.
fn find_recipients(mut settings: Settings) -> Result<Recipients, Problem> {
    if settings.age_recipient.is_some() {
        return settings.recipients(None);
    }
    if settings.age_key.is_none() && settings.age_key_file.is_none() {
        settings.age_key_file = find_default_key_file().ok().filter(|path| path.exists());
    }
    settings.keys()?.map(|keys| keys.recipients()).ok_or_else(|| {
        Problem::new("no key is set to encrypt the secrets for")
            .help("`suil keygen` makes yours; or set SUIL_AGE_RECIPIENT")
    })
}

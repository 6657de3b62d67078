//! Says how to write in `resources` what a newcomer has written in Ansible's form, or in the wrong place.

use super::resource_data::{list_data_kinds, split_key};
use suil_base::data::YamlValue;

/// Advice for a key that the resource `resource_key` does not have.
pub(super) fn advise_on_attribute(resource_key: &str, key: &str, value: &YamlValue) -> Option<String> {
    let (first_word, rest) = split_key(key);
    if !rest.is_empty() && list_data_kinds().any(|kind| kind == first_word) {
        return Some(format!("indent it only as far as `{resource_key}:`"));
    }

    if key == "state" {
        return Some(translate_state(resource_key, value.as_str().unwrap_or_default()));
    }
    translate_ansible_word(key).map(str::to_owned)
}

/// Advice for `resources` that is not a mapping.
pub(super) fn advise_on_shape(resources: &YamlValue) -> &'static str {
    if resources.list().is_some() {
        "write each resource as a key without `- `, such as `package nginx:`"
    } else {
        "end the line of each resource with a colon, as in `package nginx:`"
    }
}

fn translate_state(resource_key: &str, state: &str) -> String {
    let (kind, name) = split_key(resource_key);
    let advice = match state {
        "directory" | "link" if state != kind => {
            return format!("leave it out, and change the key to `{state} {name}:`");
        }
        "absent" | "removed" if kind != "service" => "write `ensure: absent`",
        "latest" => "write `ensure: latest`",
        "started" | "running" => "write `running: yes`",
        "stopped" => "write `running: no`",
        "restarted" => {
            "list the resources whose change restarts it in `restart_on`, or restart it once with `suil run`"
        }
        "reloaded" => "list the resources whose change reloads it in `reload_on`, or reload it once with `suil run`",
        "present" | "installed" | "directory" | "link" | "file" | "touch" | "mounted" => {
            return format!("leave out `state: {state}`");
        }
        _ => return format!("`suil modules resources.{kind}` explains the attributes"),
    };
    advice.to_owned()
}

/// Advice for a kind or an attribute of Ansible that has another form here.
pub(super) fn translate_ansible_word(word: &str) -> Option<&'static str> {
    Some(match word {
        "absent" | "remove" => "write `ensure: absent`",
        "chdir" => "write `cwd: FOLDER`",
        "cmd" => "write `run: COMMAND`",
        "become_user" => "a `command` takes `user: NAME`, and a `file` takes `owner: NAME`",
        "recurse" => "a `directory` takes `recursive: yes`",
        "dest" => "the path is part of the key, as in `file /etc/motd:`",
        "become" => "leave it out: suil works as root, through sudo if it logs in as another user",
        "update_cache" => "leave it out: suil refreshes the package lists when an installation needs it",
        "daemon_reload" => "leave it out: suil reloads systemd after it has changed a `unit`",
        "apt" | "dnf" | "yum" => "the kind is called `package`",
        "folder" | "dir" => "did you mean `directory`?",
        "lineinfile" => "the kind is called `line`",
        "blockinfile" => "the kind is called `block`",
        "systemd" => "a `service` starts and stops a unit, and a `unit` writes its file",
        "get_url" => "the kind is called `download`",
        "git" => "the kind is called `checkout`",
        "notify" | "restart" => "name this resource in `restart_on` of the service, or in `triggered_by` of a command",
        "regexp" => "did you mean `match`?",
        "template" | "copy" | "src" => "a `file` takes `template: NAME`, `source: NAME` or `content: TEXT`",
        "loop" | "with_items" => "write a loop as one entry: `tools: !CODE '[package(name) for name in vars.tools]'`",
        "when" => {
            "write a condition as one entry: `editor: !CODE 'package(\"vim\") if suil.family == \"debian\" else None'`"
        }
        _ => return None,
    })
}

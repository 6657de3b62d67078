//! Runs the pages with `<!-- examples: server -->` on new nodes of the fleet, or on a server of the user.
//!
//! Such a page begins where "Your first node" has left its reader: in the workspace of `suil init servers --host root@web-01`,
//! with a key for secrets. The other servers of [`SERVERS`] are started if a fence names them. `ssh` reaches no other host.

use super::server_login::OwnServer;
use super::{check_pages, check_pages_on, fences, run_in, shell_with_own_lock};
use crate::common::files::write_program;
use crate::common::fleet::{QUICK_EXCHANGE, fleet_dir, node_address};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use suil_base::core::OrderBy;

/// The name of each server in the pages, and its address there.
const SERVERS: [(&str, &str); 5] = [
    ("web-01", "192.0.2.10"),
    ("web-02", "192.0.2.11"),
    ("web-03", "192.0.2.12"),
    ("db-01", "192.0.2.20"),
    ("db-02", "192.0.2.21"),
];

#[test]
#[ignore = "needs the fleet"]
fn the_guides_show_what_happens_on_servers() {
    check_pages(|page| !page.starts_with("docs/recipes") && !page.starts_with("docs/reference"), &["server"]);
}

#[test]
#[ignore = "needs the fleet"]
fn the_recipes_work_on_servers() {
    check_pages(|page| page.starts_with("docs/recipes"), &["server"]);
}

#[test]
#[ignore = "needs the fleet"]
fn the_reference_shows_what_happens_on_servers() {
    check_pages(|page| page.starts_with("docs/reference"), &["server"]);
}

#[test]
#[ignore = "needs the fleet"]
fn the_recipes_work_on_cloud_servers() {
    check_pages_on("cloud", |page| page.starts_with("docs/recipes") && !page.ends_with("debian-13.md"), &["server"]);
}

/// Turns `ssh root@HOST COMMAND` into a command of `$user` with sudo. `ssh root@HOST true` tests root's login, and stays.
/// The text travels in a file, because sudo's log must not get it, and sudo-rs cannot keep the environment.
pub(super) const ROOT_BY_SUDO: &str = r#"[ "$2" != SendEnv=GIT_PROTOCOL ] || shift 2
if [[ $1 == root@* && $2 != true ]]; then
    command=${*:2}
    set -- "$user@${1#*@}" "file=\$(mktemp -p /dev/shm) && trap 'rm \$file' EXIT && printf %s ${command@Q} >\$file && sudo sh \$file"
fi
"#;

#[derive(Clone, Copy)]
pub enum ServerChoice<'a> {
    /// New nodes of this kind.
    Fleet(&'a str),
    Own(&'a OwnServer),
}

impl ServerChoice<'_> {
    /// Returns the shell for the commands of a page.
    pub(super) fn make_shell(self) -> Command {
        match self {
            ServerChoice::Fleet(_) => shell_with_own_lock(),
            // The user's SSH agent and the resolver may need the real /run.
            ServerChoice::Own(_) => Command::new("/bin/sh"),
        }
    }
}

/// How the commands of a page reach its servers.
struct ServerAccess {
    user: String,
    public_key: String,
    /// The address of each server in the page, with its real address.
    addresses: Vec<(String, String)>,
}

pub struct ExampleServers {
    pub workspace: PathBuf,
    /// Texts of the page, each with its real value: addresses, an SSH key and a secret.
    pub replacements: Vec<(String, String)>,
    /// The text of `/etc/os-release` on the first server.
    pub os_release: String,
}

impl ExampleServers {
    /// Starts the servers of a page, and adds an `ssh` that knows them to the folder `tools`.
    pub fn start(page: &str, tools: &Path, choice: ServerChoice<'_>) -> ExampleServers {
        let ServerAccess { user, public_key, addresses } = match choice {
            ServerChoice::Fleet(kind) => start_fleet_nodes(page, tools, kind),
            ServerChoice::Own(server) => {
                server.write_ssh(&tools.join("ssh"));
                let addresses = vec![(SERVERS[0].1.to_owned(), server.address.clone())];
                ServerAccess { user: server.user.clone(), public_key: server.public_keys.clone(), addresses }
            }
        };
        let run = |command: &str, here: &Path| run_in(choice.make_shell(), command, here, tools);

        let workspace = tools.with_file_name("servers");
        run(&format!("suil init {} --host {user}@web-01", workspace.display()), tools);
        let secret =
            run("suil keygen >/dev/null 2>&1 && printf staple-battery | suil encrypt --from-stdin", &workspace);
        assert!(secret.starts_with("!ENC["), "{secret}");

        let mut replacements = addresses;
        replacements.push(("!ENC[…]".to_owned(), secret.trim().to_owned()));
        replacements.push(("ssh-ed25519 AAAA…".to_owned(), public_key));
        replacements.extend(std::env::var("PYTHON_WHEELS").map(|folder| ("$PYTHON_WHEELS".to_owned(), folder)));
        replacements.push(("--user root".to_owned(), format!("--user {user}")));
        let os_release = run(&format!("ssh {user}@web-01 cat /etc/os-release"), tools);
        ExampleServers { workspace, replacements, os_release }
    }
}

pub fn count_servers(page: &str) -> usize {
    list_servers(page).len()
}

/// Returns the number, the name and the shown address of each server that a page uses.
fn list_servers(page: &str) -> Vec<(usize, (&'static str, &'static str))> {
    let code: String = fences(page).iter().map(|fence| format!("{} {}", fence.info, fence.body.join("\n"))).collect();
    (1..).zip(SERVERS).filter(|(number, (name, _))| *number == 1 || code.contains(name)).collect()
}

fn start_fleet_nodes(page: &str, tools: &Path, kind: &str) -> ServerAccess {
    let (mut config, mut addresses) = (String::new(), Vec::new());
    for (number, (name, shown)) in list_servers(page) {
        let address = node_address(&format!("{kind}{number}"));
        config += &format!("Host {name} {address}\nHostName {address}\nProxyCommand none\n");
        addresses.push((shown.to_owned(), address));
    }
    // One real address may be the beginning of another.
    addresses.order_by_key(|(_, address)| std::cmp::Reverse(address.len()));

    let fleet = fleet_dir().display().to_string();
    config += &format!(
        "Host *\nProxyCommand false\nIdentityFile {fleet}/key\nUserKnownHostsFile {fleet}/known_hosts\n{QUICK_EXCHANGE}\n"
    );
    let config_file = tools.with_file_name("ssh_config");
    fs::write(&config_file, config).expect("a file");

    let (user, prelude) =
        if matches!(kind, "cloud" | "noble" | "resolute") { ("deploy", ROOT_BY_SUDO) } else { ("root", "") };
    write_program(
        &tools.join("ssh"),
        &format!("#!/bin/bash\nuser={user}\n{prelude}exec /usr/bin/ssh -F {} \"$@\"\n", config_file.display()),
    );

    let public_key = fs::read_to_string(format!("{fleet}/key.pub")).expect("a key").trim().to_owned();
    ServerAccess { user: user.to_owned(), public_key, addresses }
}

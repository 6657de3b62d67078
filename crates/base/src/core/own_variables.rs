//! The names of suil's settings, and which of them no child process inherits.
//!
//! Everything that starts a process calls [`remove_private_variables`], so that a new variable is kept from all child
//! processes.

use std::process::Command;

/// The rule for child processes: they inherit a variable, or do not.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Inheritance {
    Inherited,
    /// It is a secret, or leads to one.
    Private,
}

use Inheritance::{Inherited, Private};

/// The settings that the environment and `.env` may contain.
pub const SETTINGS: [(&str, Inheritance); 10] = [
    ("SUIL_AGE_KEY", Private),
    ("SUIL_AGE_KEY_FILE", Private),
    ("SUIL_AGE_RECIPIENT", Inherited),
    ("SUIL_KEY_PASSPHRASE", Private),
    ("SUIL_SUDO_PASSWORD", Private),
    ("SUIL_STORE", Private),
    ("SUIL_TOKEN", Private),
    ("SUIL_REVEAL_GROUPS", Inherited),
    ("SUIL_LOG_COLOR", Inherited),
    ("NO_COLOR", Inherited),
];

/// The private keys of layers. This variable cannot be set in `.env`.
pub const LAYER_KEYS: &str = "STACKS_PRIVATE_KEY_PATH";

/// The key with which jobs without a server encrypt an unsaved state.
pub const STATE_KEY: &str = "SUIL_STATE_KEY";

/// The secrets of a GitHub server, which only come from the environment or its own file.
const SERVER_SECRETS: [&str; 12] = [
    "SUIL_ADMIN_KEY",
    "STACKORDER_ADMIN_KEY",
    "SUIL_SESSION_KEY",
    "STACKORDER_SESSION_KEY",
    "SUIL_METRICS_TOKEN",
    "STACKORDER_METRICS_TOKEN",
    "STACKORDER_STORE",
    "STACKORDER_TOKEN",
    "DATABASE_URL",
    "GITHUB_APP_PRIVATE_KEY",
    "GITHUB_WEBHOOK_SECRET",
    "GITHUB_OAUTH_CLIENT_SECRET",
];

/// The variables that no child process inherits.
pub fn private_variables() -> impl Iterator<Item = &'static str> {
    let private = SETTINGS.into_iter().filter(|(_, inheritance)| *inheritance == Private);
    private.map(|(name, _)| name).chain([LAYER_KEYS, STATE_KEY]).chain(SERVER_SECRETS)
}

/// Keeps the private variables of suil's environment from `command`.
pub fn remove_private_variables(command: &mut Command) {
    for name in private_variables() {
        command.env_remove(name);
    }
}

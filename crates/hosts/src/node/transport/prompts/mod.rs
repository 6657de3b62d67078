//! Logins that need a person: a passphrase, a password, the host key of a jump host.
//!
//! ssh runs in a background process group, where it cannot use the terminal. So it gets suil as its `SSH_ASKPASS`, and
//! the ssh processes for jump hosts inherit that. `askpass.rs` carries each question to the run, and
//! `login_dialogue.rs` answers it.

mod askpass;
mod login_dialogue;
mod login_question;

pub use askpass::{AskpassSettings, SOCKET_VARIABLE, forward_question, run_user_askpass};
pub(crate) use login_dialogue::LoginDialogue;
pub use login_dialogue::{LoginPrompts, QuestionPrompt};
pub use login_question::{LoginQuestion, QuestionKind};

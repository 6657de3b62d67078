//! Tests `suil rekey`, `suil edit` and `suil secrets` on files with secrets in every layout.

mod edit_secrets;
mod list_secrets;
mod rekey_secrets;
mod secret_workspace;

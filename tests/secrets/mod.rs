//! Tests of encrypted values, and that their plaintexts appear nowhere.

mod canary_sweep; // a secret in every attribute, searched for by another user of the node
mod secret_digests; // keyed digests of secrets and of files with secrets
mod secret_files; // `suil rekey`, `suil edit`, `suil secrets`
mod secret_leaks; // known plaintexts, searched for in all that suil leaves

//! Commands for keys and encrypted values.

pub mod decrypt_value;
pub mod edit_secrets;
pub mod encrypt_value;
pub mod generate_key;
pub mod key_settings;
pub mod list_secrets;
mod new_readers;
mod random_password;
pub mod rekey_secrets;

//! The age key with which tests encrypt and decrypt. It is the demo key of `data-example`, and protects nothing.

pub const IDENTITY: &str = "AGE-SECRET-KEY-12GYFDP8EJUL8X9LYVLFEDFMTRPFRA8EF9U5LW70KL0UJL3R60FPSCTX67M";
pub const RECIPIENT: &str = "age1t2k99x76e30vpcas8he2mc7ezaplyc400ap32l83zjthzwp469fsfyqpv2";
/// The path of a file that contains `IDENTITY`.
pub const KEY_FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/data-example/demo-key.txt");
pub const KEY_FILE_TEXT: &str = include_str!("../../data-example/demo-key.txt");

/// The two other keys for which the recorded secrets of `tests/cases` were encrypted.
pub const CASE_IDENTITIES: &str = include_str!("../cases/keys/test-identities.txt");
/// The first key of `CASE_IDENTITIES`.
pub const CASE_IDENTITY: &str = "AGE-SECRET-KEY-1U67VX4CYGTL2CLPA5LC57J92VJ7WU68LT4XXWUU643GKTKM772JSTS49MX";
pub const CASE_RECIPIENT: &str = "age14vvv59s6rhnr6h7lpt2ketmmn9fa738nh25lpl98r0zqhrzutsvs0vx5tk";

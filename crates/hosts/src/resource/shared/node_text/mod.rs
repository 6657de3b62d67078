//! Decides what may be shown of a node's text. Masking the secrets of today's data is not enough, because a node also has earlier
//! secrets and those of other people.
//!
//! The rule: a text is shown only if every user of the node can read it, or if the plan shows it as a part of the data. Even then, all
//! that looks like a secret is hidden. The records in `.runs/` get the same text as the terminal.
//!
//! | part | applies the rule to |
//! | --- | --- |
//! | `private_lines`, [`redact`] | the lines of a diff |
//! | [`PublicWords`] | the settings that a program prints before suil first replaces its configuration |
//! | [`OutputFilter`] | logs and other output of programs |
//! | `named_secrets` | whatever these let through |

pub mod named_secrets;
mod output_filter;
pub(crate) mod private_lines;
mod public_words;
pub mod redact;

pub use output_filter::OutputFilter;
pub use public_words::PublicWords;

/// The words of a text, without the punctuation that a program may add or drop when it repeats them.
fn list_words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| c.is_whitespace() || "\"'`=:;,@/&?()<>{}".contains(c)).filter(|word| !word.is_empty())
}

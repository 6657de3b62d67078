//! One answer of a node, and the JSON of a module's collector.

use super::text_limit::ResponseMemoryShare;
use suil_base::core::{Mask, PlainValue};

/// One answer of a node.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct SessionResponse {
    pub stdout: Vec<u8>,
    pub stderr: Vec<u8>,
    /// A number, or a word of the session such as `upload`.
    pub status: String,
    /// True if the marker at the end was read.
    pub ended: bool,
    /// True if it exceeded its timeout and was terminated.
    pub late: bool,
    /// True if it exceeded its length limit: the rest is missing.
    pub too_long: bool,
    /// The memory that is reserved for the text.
    pub memory: ResponseMemoryShare,
}

/// Reads the JSON document of an answer.
///
/// # Errors
/// A message: the status, the invalid line, several documents, or none.
pub(crate) fn parse_json_output(raw: &SessionResponse, mask: &Mask) -> Result<PlainValue, String> {
    let stderr = mask.apply(&String::from_utf8_lossy(&raw.stderr));
    if !raw.ended {
        return Err("connection closed in the middle of the answer".to_owned());
    }
    if raw.status != "0" {
        let last = crate::node::node_failure::last_line(&stderr).map(|line| format!(": {line}")).unwrap_or_default();
        return Err(format!("ended with status {}{last}", raw.status));
    }
    let text = std::str::from_utf8(&raw.stdout).map_err(|_| "printed bytes that are not UTF-8".to_owned())?;
    if text.trim().is_empty() {
        return Err("printed nothing, expected a JSON document".to_owned());
    }
    let mut documents = serde_json::Deserializer::from_str(text).into_iter::<PlainValue>();
    let first = documents.next();
    let Some(Ok(mut value)) = first else {
        let reason = first.and_then(Result::err).map(|error| error.to_string()).unwrap_or_default();
        let odd = text.lines().find(|line| !line.trim().is_empty()).unwrap_or_default();
        let odd: String = odd.chars().take(200).collect();
        return Err(format!("did not print valid JSON: {}; its output begins with `{}`", reason, mask.apply(&odd)));
    };
    let rest = text.get(documents.byte_offset()..).unwrap_or_default().trim();
    if !rest.is_empty() {
        return Err(match serde_json::from_str::<PlainValue>(rest) {
            Ok(_) => "printed more than one document".to_owned(),
            Err(_) => {
                let odd: String = rest.lines().next().unwrap_or_default().chars().take(200).collect();
                format!("printed more than one document: `{}`", mask.apply(&odd))
            }
        });
    }
    mask_strings(&mut value, mask);
    Ok(value)
}

/// Masks every string of a value.
fn mask_strings(value: &mut PlainValue, mask: &Mask) {
    match value {
        PlainValue::Str(text) => *text = mask.apply(text),
        PlainValue::List(list) => list.iter_mut().for_each(|item| mask_strings(item, mask)),
        PlainValue::Map(map) => map.values_mut().for_each(|item| mask_strings(item, mask)),
        _ => {}
    }
}

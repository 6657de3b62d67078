//! Lists unknown host keys.

use super::Paint;
use super::terminal_text::clean_lines;
use suil_base::core::plural::format_count;
use suil_hosts::node::transport::host_key::HostKey;

/// Two lines for each host: the node and its address, then the key's kind and fingerprint as ssh prints them. Nothing is
/// cut to the width of the terminal.
pub fn render(keys: &[HostKey], paint: Paint) -> String {
    let describe = |key: &HostKey| format!("{} ({})\n  {} {}\n", key.node, key.address, key.kind, key.fingerprint);
    let title = format!("{} not known yet", format_count(keys.len(), "host key"));
    format!("{}\n{}", paint.heading(&title), clean_lines(&keys.iter().map(describe).collect::<String>()))
}

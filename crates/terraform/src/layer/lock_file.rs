//! Terraform's lock file for providers.

/// The name of the file.
pub const LOCK_FILE: &str = ".terraform.lock.hcl";

/// The block of one provider.
pub struct LockedProvider<'a> {
    /// `registry.terraform.io/hashicorp/random`.
    pub source: &'a str,
    pub version: &'a str,
    pub hashes: Vec<&'a str>,
    /// The whole block.
    text: &'a str,
}

/// Reads the providers of a lock file, as Terraform writes it.
pub fn read_locked_providers(text: &str) -> Vec<LockedProvider<'_>> {
    let starts =
        text.match_indices("provider \"").filter(|(at, _)| *at == 0 || text.as_bytes().get(at - 1) == Some(&b'\n'));
    let blocks = starts.filter_map(|(start, _)| {
        let rest = text.get(start..)?;
        let text = rest.get(..=rest.find("\n}")? + 1)?;
        let version = text.lines().find(|line| line.trim_start().starts_with("version"))?.split('"').nth(1)?;
        let mut strings = text.split('"').skip(1).step_by(2);
        let source = strings.next()?;
        Some(LockedProvider { source, version, hashes: strings.filter(|word| word.contains(':')).collect(), text })
    });
    blocks.collect()
}

/// Returns the lock file `rendered` with what `init` has added in `completed`: hashes for this platform, and providers that
/// `rendered` does not name. Versions are always those of `rendered`.
pub(super) fn keep_completions(rendered: &str, completed: &str) -> String {
    let wanted = read_locked_providers(rendered);
    let mut text = rendered.to_owned();
    let mut is_whole = true;
    let known = read_locked_providers(completed);
    for provider in &known {
        match wanted.iter().find(|own| own.source == provider.source) {
            Some(own) if own.version == provider.version && own.hashes.iter().all(|h| provider.hashes.contains(h)) => {
                text = text.replacen(own.text, provider.text, 1);
            }
            Some(_) => is_whole = false,
            None => text.push_str(&format!("\n{}\n", provider.text)),
        }
    }
    // The same bytes as before make another `init` needless.
    is_whole &= !known.is_empty() && wanted.iter().all(|own| known.iter().any(|other| other.source == own.source));
    if is_whole { completed.to_owned() } else { text }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn block(name: &str, version: &str, hashes: &str) -> String {
        format!(
            "provider \"r/h/{name}\" {{\n  version     = \"{version}\"\n  constraints = \"~> 1\"\n  hashes = [{hashes}]\n}}\n"
        )
    }

    #[test]
    fn hashes_of_an_init_are_kept_while_the_version_and_its_hashes_are_the_same() {
        let (pinned, completed) = (block("a", "1.0", r#""zh:1""#), block("a", "1.0", r#""h1:x", "zh:1""#));
        let (newer, rehashed) = (block("a", "1.1", r#""zh:2""#), block("a", "1.0", r#""zh:3""#));
        let (added, more) = (block("b", "2.0", r#""h1:y""#), block("c", "3.0", r#""zh:4""#));
        assert_eq!(keep_completions(&pinned, &(added.clone() + &completed)), added.clone() + &completed);
        assert_eq!(keep_completions(&(pinned.clone() + &more), &completed), completed.clone() + &more);
        assert_eq!(keep_completions(&newer, &(completed.clone() + &added)), format!("{newer}\n{added}"));
        assert_eq!(keep_completions(&rehashed, &completed), rehashed);
        assert_eq!(keep_completions("# nothing\n", "old"), "# nothing\n");
    }
}

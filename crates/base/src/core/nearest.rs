//! Finds the known word that is nearest to a misspelt one, for "did you mean".

use strsim::osa_distance;

/// Returns the candidate nearest to `word`, if one is near enough. Otherwise the only one that is longer or shorter by
/// whole parts: `ssh_host` for `host`.
///
/// Ties are broken by name, so the same input gives the same result.
pub fn find_nearest<'a>(word: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let limit = (word.chars().count() / 3).clamp(1, 3);
    let candidates: Vec<&str> = candidates.into_iter().collect();
    let near = candidates.iter().map(|candidate| (osa_distance(word, candidate), *candidate));
    let nearest = near.filter(|(distance, _)| *distance <= limit).min();
    nearest.map(|(_, candidate)| candidate).or_else(|| {
        let mut related = candidates.iter().filter(|candidate| has_part(candidate, word) || has_part(word, candidate));
        related.next().filter(|_| related.next().is_none()).copied()
    })
}

/// True if `part` is one of the words that `name` consists of. Words of one or two letters say too little.
fn has_part(name: &str, part: &str) -> bool {
    part.len() > 2 && name.split(['_', '-']).any(|word| word == part)
}

/// True if one typing error, or two in a long name, turn one name into the other.
pub fn is_similar(name: &str, other: &str) -> bool {
    let most_edits = if name.len() < 12 { 1 } else { 2 };
    name != other
        && name.len().abs_diff(other.len()) <= most_edits
        && osa_distance(&name.to_lowercase(), &other.to_lowercase()) <= most_edits
}

/// Short names, and names that differ only in a number or a letter by itself, are often meant to differ: `dns1` and `dns2`, `zone-a`
/// and `zone-b`.
pub fn is_misspelling(name: &str, other: &str) -> bool {
    let list_words = |text: &str| -> Vec<String> {
        let words = text.split(|c: char| !c.is_alphabetic()).filter(|word| word.len() > 1);
        words.map(str::to_owned).collect()
    };
    let list_signs = |text: &str| text.replace(char::is_alphanumeric, "");

    let is_series = list_words(name) == list_words(other) && list_signs(name) == list_signs(other);
    name.len().max(other.len()) >= 4 && is_similar(name, other) && !is_series
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_swap_is_one_step_and_a_stranger_is_nobody() {
        assert_eq!(find_nearest("nignx", ["nginx", "motd"]), Some("nginx"));
        assert_eq!(find_nearest("postgers", ["nginx", "motd"]), None);
    }

    #[test]
    fn a_part_of_a_name_finds_the_only_name_that_has_it() {
        let names = ["ssh_host", "ssh_port", "sudo", "connect_timeout", "accept_timeout"];
        assert_eq!(find_nearest("host", names), Some("ssh_host"));
        assert_eq!(find_nearest("use_sudo", names), Some("sudo"));
        assert_eq!(find_nearest("timeout", names), None);
    }

    #[test]
    fn a_series_of_names_is_no_misspelling() {
        for (name, other, wanted) in [
            ("berln", "berlin", true),
            ("Berlin", "berlin", true),
            ("prd", "prod", true),
            ("db-host", "db_host", true),
            ("rack12", "rack13", false),
            ("zone-a", "zone-b", false),
            ("eu-west-1a", "eu-west-1b", false),
            ("fra", "ams", false),
            ("eu", "us", false),
        ] {
            assert_eq!(is_misspelling(name, other), wanted, "{name}");
        }
    }
}

//! Checks that the code for nodes uses no data as a format. The `echo` of dash reads backslashes, and `printf` reads a leading dash.

use regex::Regex;
use std::fs;
use std::path::Path;

fn find_formats(path: &Path, pattern: &Regex, found: &mut Vec<String>) {
    if let Ok(entries) = fs::read_dir(path) {
        return entries.flatten().for_each(|entry| find_formats(&entry.path(), pattern, found));
    }

    let text = fs::read_to_string(path).unwrap_or_default();
    let lines = text.lines().filter(|line| pattern.is_match(line) && !line.contains("-exec echo"));
    found.extend(lines.map(|line| format!("{}: {line}", path.display())));
}

#[test]
fn no_variable_is_a_format() {
    let pattern = Regex::new(r#"^[^#]*\b(echo|printf) ("[^"]*)?\$[^(]"#).expect("a pattern");
    for line in [r#"printf "$2" >a"#, r#"a || echo "told $1""#, "echo $name"] {
        assert!(pattern.is_match(line), "{line}");
    }

    let mut found = Vec::new();
    find_formats(&Path::new(env!("CARGO_MANIFEST_DIR")).join("collector"), &pattern, &mut found);
    assert_eq!(found, Vec::<String>::new(), "use printf '%s\\n', or `printf --` for a format that suil has escaped");
}

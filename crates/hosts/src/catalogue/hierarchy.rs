//! The hierarchy: the ordered layer patterns of `data/common.yaml`.

use super::layer_pattern::{LayerPattern, PatternVariable};
use std::sync::Arc;
use suil_base::core::{Place, PlainValue, Problem, Problems, Result};
use suil_base::data::YamlValue;

const EXAMPLE: &str = "expected a list of layer patterns such as `roles/{role}.yaml` and `nodes/{node}.yaml`";

const DEFAULT_PATTERNS: [&str; 4] =
    ["os/{family}/{release}.yaml", "modules/{module}.yaml", "roles/{role}.yaml", "nodes/{node}.yaml"];

/// The layer patterns, lowest first.
#[derive(Clone, Debug)]
pub struct Hierarchy {
    pub patterns: Vec<LayerPattern>,
    /// The index of the pattern for roles.
    role: usize,
    /// The index of the pattern for nodes.
    node: usize,
}

impl Hierarchy {
    /// Reads the value of `hierarchy:`.
    ///
    /// # Errors
    /// All invalid patterns, and a missing `{role}` or `{node}` layer.
    pub fn read(value: &YamlValue) -> Result<Hierarchy> {
        let Some(list) = value.list() else {
            let what = format!("`hierarchy` is {}", value.type_name());
            return Err(Problem::new(what).at(value.place).expected(EXAMPLE).into());
        };
        let mut problems = Problems::new();
        let mut patterns: Vec<LayerPattern> = Vec::new();
        for item in list {
            match LayerPattern::read(item) {
                Ok(pattern) => match patterns.iter().find(|other| other.text == pattern.text) {
                    Some(first) => problems.push(
                        Problem::new(format!("layer `{}` is in the `hierarchy` twice", pattern.text))
                            .at(pattern.place)
                            .note_at("first named at", first.place)
                            .help("remove one: a layer that is merged twice doubles its lists"),
                    ),
                    None => patterns.push(pattern),
                },
                Err(problem) => problems.push(problem),
            }
        }
        let role = patterns.iter().position(|p| p.uses_only(PatternVariable::Role));
        let node = patterns.iter().position(|p| p.uses_only(PatternVariable::Node));
        if problems.is_empty() {
            for (found, name, what) in [(role, "role", "roles"), (node, "node", "nodes")] {
                if found.is_none() {
                    let problem = Problem::new(format!("the `hierarchy` has no `{{{name}}}` layer")).at(value.place);
                    let expected =
                        format!("expected a pattern for the files of {what}, such as `{what}/{{{name}}}.yaml`");
                    problems.push(problem.expected(expected));
                }
            }
        }
        match (role, node) {
            (Some(role), Some(node)) if problems.is_empty() => Ok(Hierarchy { patterns, role, node }),
            _ => Err(problems),
        }
    }

    /// The hierarchy of a workspace that has written none. `place` is the start of the file that could have it.
    pub(super) fn build_default(place: Place) -> Result<Hierarchy> {
        let patterns = DEFAULT_PATTERNS.into_iter().map(|text| LayerPattern::parse(text, place));
        Ok(Hierarchy { patterns: patterns.collect::<Result<_, Problem>>()?, role: 2, node: 3 })
    }

    /// The keys of node files that a pattern contains, each once.
    pub fn groups(&self) -> Vec<Arc<str>> {
        let mut groups: Vec<Arc<str>> = Vec::new();
        for key in self.patterns.iter().flat_map(LayerPattern::groups) {
            if !groups.iter().any(|known| **known == *key) {
                groups.push(key.into());
            }
        }
        groups
    }

    /// The index of the pattern for roles, from 0.
    pub fn role_number(&self) -> usize {
        self.role
    }

    /// The index of the pattern for nodes, from 0.
    pub fn node_number(&self) -> usize {
        self.node
    }

    /// The pattern of the files of roles.
    pub fn role(&self) -> &LayerPattern {
        &self.patterns[self.role]
    }

    /// The pattern of the files of nodes.
    pub fn node(&self) -> &LayerPattern {
        &self.patterns[self.node]
    }
}

/// The text of a release in a path: `12`, `9.1`.
pub fn format_release(release: &PlainValue) -> String {
    match release {
        PlainValue::Str(text) => text.clone(),
        PlainValue::Float(x) if x.fract() == 0.0 => format!("{x:.1}"),
        PlainValue::Float(x) => x.to_string(),
        other => other.to_json_line(),
    }
}

#[cfg(test)]
mod tests {
    use super::super::layer_pattern::PatternValues;
    use super::*;
    use std::path::Path;
    use suil_base::data::load_data_file;

    fn read(list: &str) -> Result<Hierarchy> {
        let file = load_data_file(Path::new("data/common.yaml"), format!("hierarchy: {list}\n").as_bytes())?;
        let value = file
            .and_then(|file| file.get("hierarchy"))
            .map(|member| member.value.resolve_tags())
            .transpose()?
            .flatten();
        Hierarchy::read(&value.expect("a value"))
    }

    #[test]
    fn a_pattern_is_skipped_while_a_variable_is_unknown() {
        let hierarchy = read("['os/{family}/{release}.yaml', 'r/{role}.yaml', 'n/{node}.yaml']").expect("hierarchy");
        let known =
            PatternValues { node: Some("n"), role: Some("r"), family: Some("debian"), ..PatternValues::default() };
        let paths: Vec<Option<String>> = hierarchy.patterns.iter().map(|pattern| pattern.path(known)).collect();
        assert_eq!(paths, [None, Some("r/r.yaml".to_owned()), Some("n/n.yaml".to_owned())]);
        assert_eq!(
            (hierarchy.role().text.as_str(), hierarchy.node().text.as_str()),
            ("r/{role}.yaml", "n/{node}.yaml")
        );
        assert!(hierarchy.patterns.first().is_some_and(LayerPattern::is_os));
    }

    #[test]
    fn every_wrong_pattern_is_reported() {
        let problems = read("['x/{mod ule}.yaml', '{role', '/etc/{role}.yaml', '../../{node}.yaml', 5, a, a]")
            .err()
            .unwrap_or_default();
        let found: Vec<String> =
            problems.into_iter().map(|p| format!("{} {}", p.what, p.help.unwrap_or_default())).collect();
        for want in [
            "has an unclosed `{`",
            "`/etc/{role}.yaml` is outside",
            "`../../{node}.yaml` is outside",
            "a whole number",
            "twice",
            "unknown variable `{mod ule}` did you mean `{module}`?",
        ] {
            assert!(found.iter().any(|text| text.contains(want)), "{want} is not in {found:#?}");
        }
        assert_eq!(found.len(), 6, "{found:#?}");
        assert!(read("['../x.yaml', '{role}', '{node}']").is_ok());
    }

    #[test]
    fn a_pattern_says_where_its_names_are() {
        let hierarchy = read("['roles/{role}.yaml', 'hosts/h-{node}/main.yaml', '{node}/x.yaml']").expect("hierarchy");
        let split: Vec<_> = hierarchy.patterns.iter().map(LayerPattern::split).collect();
        let words = |folder: &str, prefix: &str, after: &str| (folder.to_owned(), prefix.to_owned(), after.to_owned());
        assert_eq!(split, [words("roles", "", ".yaml"), words("hosts", "h-", "/main.yaml"), words("", "", "/x.yaml")]);
    }
}

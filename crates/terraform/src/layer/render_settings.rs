//! The rendering settings of a tree, from the file `stacks.yaml` in the root. The defaults are the behaviour of the
//! original.

use crate::hcl::HclDialect;
use crate::layer::settings_reader::{self, SettingsReader};
use std::path::Path;
use suil_base::core::{Problems, Result, problem};

/// The name of the file.
pub const FILE: &str = "stacks.yaml";

/// The settings of a tree.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct RenderSettings {
    /// `hcl`: how `*.tfvars` are interpreted.
    pub dialect: HclDialect,
    /// `markers`: `!replace` and `!delete` in values control how levels are merged.
    pub markers: bool,
    /// `stacks_path: real`: the variable contains the layer's path in the tree.
    pub real_path: bool,
    /// `stacks_environments: closed`: secrets of environments stay encrypted in it.
    pub closed: bool,
    /// `declare: all`: all variables in the variable files of base are declared.
    pub declare_all: bool,
    /// `sensitive`: a variable that contains a secret is declared as sensitive.
    pub sensitive: bool,
}

impl RenderSettings {
    /// Reads the content of the file; an empty one has no settings.
    pub fn read(shown: &Path, bytes: &[u8]) -> Result<RenderSettings> {
        let Some(value) = settings_reader::load_mapping(shown, bytes)? else { return Ok(RenderSettings::default()) };
        let mut problems = Problems::new();
        let settings = SettingsReader::read(&value, FILE, &mut problems, |reader| RenderSettings {
            dialect: match is_second_choice(reader, "hcl", ["terraform", "hcl2-7.2"]) {
                true => HclDialect::PythonHcl2,
                false => HclDialect::Terraform,
            },
            markers: reader.bool("markers", false),
            real_path: is_second_choice(reader, "stacks_path", ["original", "real"]),
            closed: is_second_choice(reader, "stacks_environments", ["open", "closed"]),
            declare_all: is_second_choice(reader, "declare", ["original", "all"]),
            sensitive: reader.bool("sensitive", false),
        });

        problem::sort(&mut problems);
        if problems.is_empty() { Ok(settings) } else { Err(problems) }
    }
}

fn is_second_choice(reader: &mut SettingsReader, key: &str, [default, other]: [&str; 2]) -> bool {
    reader.choice(key, &[default, other]).is_some_and(|word| word == other)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<RenderSettings> {
        RenderSettings::read(Path::new(FILE), text.as_bytes())
    }

    #[test]
    fn every_key_is_read_and_an_empty_file_is_the_default() {
        let text = "hcl: hcl2-7.2\nmarkers: true\nstacks_path: real\nstacks_environments: closed\ndeclare: all\n\
                    sensitive: true\n";
        let all = RenderSettings {
            dialect: HclDialect::PythonHcl2,
            markers: true,
            real_path: true,
            closed: true,
            declare_all: true,
            sensitive: true,
        };
        assert_eq!(read(text).expect("settings"), all);
        assert_eq!(read("# nothing\n").expect("settings"), RenderSettings::default());
        assert_eq!(read("hcl: terraform\nmarkers: false\n").expect("settings"), RenderSettings::default());
    }

    #[test]
    fn everything_wrong_is_told_at_once() {
        let problems = read("hcl: hcl2\nmarker: true\nsensitive: [a]\n").expect_err("problems");
        let told: Vec<_> = problems.iter().map(|p| (p.what.as_str(), p.place.map(|at| at.line))).collect();
        let want = [
            ("`hcl` is `hcl2`", Some(1)),
            ("unknown key `marker` in `stacks.yaml`", Some(2)),
            ("`sensitive` is a list", Some(3)),
        ];
        assert_eq!(told, want);
    }
}

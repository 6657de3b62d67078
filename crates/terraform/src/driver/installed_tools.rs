//! Selects a version of Terraform or OpenTofu among those that are installed: in `PATH`, by mise, or by tenv. Nothing is downloaded.

use super::TerraformTool;
use super::logged_start::log_start;
use parking_lot::Mutex;
use semver::{Version, VersionReq};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::OnceLock;
use suil_base::core::{CollectMap, Problem};

pub struct InstalledTools {
    /// The names of the programs whose path the user has set.
    named_by_user: Vec<&'static str>,
    programs: [InstalledProgram; 2],
}

struct InstalledProgram {
    name: &'static str,
    /// Each has a subfolder for each version.
    folders: [PathBuf; 2],
    versions: OnceLock<BTreeMap<Version, TerraformTool>>,
    /// The version of the program in `PATH`, by the folder in which it was asked.
    versions_in_path: Mutex<BTreeMap<PathBuf, Option<Version>>>,
}

impl InstalledTools {
    /// `mise` and `tenv` are the folders in which these tools keep their data.
    pub fn new(named_by_user: Vec<&'static str>, mise: &Path, tenv: &Path) -> InstalledTools {
        let program = |name, in_mise: &str, in_tenv: &str| InstalledProgram {
            name,
            folders: [mise.join("installs").join(in_mise), tenv.join(in_tenv)],
            versions: OnceLock::new(),
            versions_in_path: Mutex::default(),
        };
        InstalledTools {
            named_by_user,
            programs: [program("terraform", "terraform", "Terraform"), program("tofu", "opentofu", "OpenTofu")],
        }
    }

    /// Returns the newest installed version of `usual` that fits `wanted`, unless the user has named the program. It will
    /// run in `folder`.
    ///
    /// # Errors
    /// `wanted` is invalid, or no installed version fits.
    pub fn select(&self, usual: TerraformTool, wanted: &str, folder: &Path) -> Result<TerraformTool, Problem> {
        let program = self.programs.iter().find(|program| usual.program == Path::new(program.name));
        let Some(program) = program.filter(|program| !self.named_by_user.contains(&program.name)) else {
            return Ok(usual);
        };

        let constraint = VersionConstraint::parse(wanted).ok_or_else(|| {
            Problem::new(format!("`{wanted}` is not a version"))
                .expected("expected one such as `1.9.8`, `1.9`, `~> 1.9` or `latest`")
        })?;
        let mut versions = program.ask_version_in(folder).map(|version| (version, usual)).collect_map();
        versions.extend(program.versions.get_or_init(|| program.find_versions()).clone());
        if let Some((_, tool)) = versions.iter().rev().find(|(version, _)| constraint.allows(version)) {
            return Ok(tool.clone());
        }

        let name = program.name;
        let found = Vec::from_iter(versions.keys().map(Version::to_string)).join(", ");
        Err(Problem::new(format!("version `{wanted}` of `{name}` is not installed"))
            .note(if found.is_empty() {
                "suil has found no version".to_owned()
            } else {
                format!("suil has found {found}")
            })
            .help(format!(
                "install it, for example with mise or tenv, or set SUIL_{}_BIN to its program",
                name.to_uppercase()
            )))
    }
}

impl InstalledProgram {
    /// The program in `PATH` may be a launcher, which selects a version by the folder.
    fn ask_version_in(&self, folder: &Path) -> Option<Version> {
        // The output folder of a layer may not exist yet.
        let folder = folder.ancestors().find(|folder| folder.is_dir())?;
        let mut known = self.versions_in_path.lock();
        known.entry(folder.to_owned()).or_insert_with(|| ask_version(&TerraformTool::new(self.name), folder)).clone()
    }

    fn find_versions(&self) -> BTreeMap<Version, TerraformTool> {
        let mut versions = BTreeMap::new();
        for entry in self.folders.iter().filter_map(|folder| folder.read_dir().ok()).flatten().flatten() {
            // mise also has links such as `1.9` and `latest`.
            let Some(version) = entry.file_name().to_str().and_then(|name| Version::parse(name).ok()) else { continue };
            let places = [entry.path().join(self.name), entry.path().join("bin").join(self.name)];
            versions
                .extend(places.into_iter().find(|path| path.is_file()).map(|path| (version, TerraformTool::new(path))));
        }
        versions
    }
}

/// Returns `None` if the program is missing or fails.
fn ask_version(tool: &TerraformTool, folder: &Path) -> Option<Version> {
    let mut command = tool.unattended_command();
    // A launcher of tfenv, tenv or mise would download a missing version.
    command
        .env("TFENV_AUTO_INSTALL", "false")
        .env("TENV_AUTO_INSTALL", "false")
        .env("MISE_NOT_FOUND_AUTO_INSTALL", "false")
        .env("MISE_AUTO_INSTALL", "false");
    command.arg(format!("-chdir={}", folder.display())).args(["version", "-json"]).stdin(Stdio::null());

    let step = log_start(&command);
    let output = command.output().ok()?;
    step.finish(output.status);

    let answer: serde_json::Value = serde_json::from_slice(&output.stdout).ok()?;
    Version::parse(answer.get("terraform_version")?.as_str()?).ok()
}

/// A constraint as in `required_version`. Beyond that, `1.9` means any `1.9.x`, as in mise.
struct VersionConstraint(Vec<(VersionReq, bool)>);

impl VersionConstraint {
    fn parse(text: &str) -> Option<VersionConstraint> {
        if text == "latest" {
            return Some(VersionConstraint(vec![(VersionReq::STAR, true)]));
        }

        let parse_part = |part: &str| {
            let (operator, number) = part.split_at(part.find(|c: char| c.is_ascii_digit())?);
            let number = number.trim();
            let (requirement, is_wanted) = match operator.trim().trim_end_matches('v').trim_end() {
                "" | "=" => (format!("={number}"), true),
                "!=" => (format!("={number}"), false),
                "~>" if number.split('.').count() > 2 => (format!("~{number}"), true),
                "~>" => {
                    (format!(">={number}, <{}", number.split('.').next()?.parse::<u64>().ok()?.checked_add(1)?), true)
                }
                operator @ (">" | ">=" | "<" | "<=") => (
                    format!("{operator}{number}{}", ".0".repeat(3_usize.saturating_sub(number.split('.').count()))),
                    true,
                ),
                _ => return None,
            };
            Some((VersionReq::parse(&requirement).ok()?, is_wanted))
        };
        text.split(',').map(parse_part).collect::<Option<_>>().map(VersionConstraint)
    }

    fn allows(&self, version: &Version) -> bool {
        self.0.iter().all(|(requirement, is_wanted)| requirement.matches(version) == *is_wanted)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_constraint_allows_what_terraform_allows() {
        let versions = ["1.5.7", "1.9.0", "1.9.8", "1.10.0-rc1", "1.10.2", "2.0.0"];
        for (text, allowed) in [
            ("1.9.8", "1.9.8"),
            ("v1.9", "1.9.0 1.9.8"),
            ("1.10.0-rc1", "1.10.0-rc1"),
            ("~> 1.9", "1.9.0 1.9.8 1.10.2"),
            ("~> 1.9.1", "1.9.8"),
            ("> 1.9, < 2, != 1.10.2", "1.9.8"),
            ("latest", "1.5.7 1.9.0 1.9.8 1.10.2 2.0.0"),
        ] {
            let constraint = VersionConstraint::parse(text).expect(text);
            let is_allowed = |version: &&str| constraint.allows(&Version::parse(version).expect("a version"));
            assert_eq!(Vec::from_iter(versions.into_iter().filter(is_allowed)).join(" "), allowed, "{text}");
        }
        assert!(["", "newest", "^1.9", "1.9,"].into_iter().all(|text| VersionConstraint::parse(text).is_none()));
    }
}

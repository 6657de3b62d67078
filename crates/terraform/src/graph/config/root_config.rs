//! Reads `stackorder.yaml`.

use super::super::path_glob::PathGlob;
use super::super::{GraphWarning, StackRunPolicy, WarningCode, stack_key};
use super::stack_config::{EnvVarConfig, read_env_vars};
use super::{ConfigText, DriftSchedule, ScheduleError};
use crate::layer::settings_reader::{self, SettingsReader};
use std::path::Path;
use suil_base::core::{Place, Problem, Problems, Result};

/// The configuration for all stacks.
#[derive(Clone, Debug)]
pub struct RootConfig {
    /// True if `stackorder.yaml` exists.
    pub is_written: bool,
    /// Folders that may be stacks.
    pub discover: Vec<PathGlob>,
    /// Folders that are stacks.
    pub include: Vec<ConfigText>,
    /// Folders that are not stacks.
    pub exclude: Vec<PathGlob>,
    /// Each file that matches defines an instance. The pattern starts at the stack's folder, or at the parent with this
    /// distance.
    pub from_var_files: Option<(usize, PathGlob)>,
    /// True if every backend makes a stack, not only `s3`.
    pub every_backend: bool,
    /// Folders of modules.
    pub modules: Vec<PathGlob>,
    pub tool: Option<String>,
    pub tool_version: String,
    pub environments: Vec<EnvironmentSelector>,
    pub backend_config: Vec<ConfigText>,
    /// Settings of backends from outside the tree. They come after those of all files.
    pub outer_backend_config: Vec<ConfigText>,
    pub var_files: Vec<ConfigText>,
    /// Patterns of files that every stack reads.
    pub watch: Vec<ConfigText>,
    pub env: Vec<EnvVarConfig>,
    pub allowed_teams: Vec<String>,
    pub plan_output: String,
    pub policy: StackRunPolicy,
    /// The settings that have no effect. They do not stop a plan or an apply.
    pub warnings: Vec<GraphWarning>,
}

/// What a root configuration is read for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ConfigPurpose {
    /// Stacks are planned or applied with it.
    Run,
    /// It is only compared with, like the base of a pull request. It may still switch off a safeguard, so that the change
    /// that removes this setting passes.
    Compare,
}

/// An entry of `environments`.
#[derive(Clone, Debug)]
pub struct EnvironmentSelector {
    /// The folder for which it is valid, with everything below; empty for every path.
    pub prefix: String,
    /// Empty for every instance.
    pub instance: String,
    pub environment: ConfigText,
}

const LOCKFILE: &str = "**/.terraform.lock.hcl";

impl Default for RootConfig {
    fn default() -> RootConfig {
        RootConfig {
            is_written: false,
            discover: parse_globs(&["stacks/**"]),
            include: Vec::new(),
            exclude: Vec::new(),
            from_var_files: None,
            every_backend: true,
            modules: parse_globs(&["modules/**"]),
            tool: None,
            tool_version: String::new(),
            environments: Vec::new(),
            backend_config: Vec::new(),
            outer_backend_config: Vec::new(),
            var_files: Vec::new(),
            watch: Vec::new(),
            env: Vec::new(),
            allowed_teams: Vec::new(),
            plan_output: "full".to_owned(),
            policy: StackRunPolicy::default(),
            warnings: Vec::new(),
        }
    }
}

fn parse_globs(patterns: &[&str]) -> Vec<PathGlob> {
    patterns.iter().filter_map(|pattern| PathGlob::new(pattern).ok()).collect()
}

impl RootConfig {
    /// Adds settings of backends from outside the tree. A file must be below the root.
    pub fn add_outer_backend_config(&mut self, entries: &[String]) {
        let entries = entries.iter().filter(|entry| entry.contains('=') || !entry.starts_with('/'));
        let text = |entry: &String| ConfigText { text: entry.clone(), ..ConfigText::default() };
        self.outer_backend_config.extend(entries.map(text));
    }

    /// Makes a stack of every folder that has a backend, regardless of the file.
    pub fn include_every_backend(&mut self) {
        (self.discover, self.include) = (parse_globs(&["**"]), Vec::new());
        (self.exclude, self.modules, self.every_backend) = (Vec::new(), Vec::new(), true);
    }

    /// Reads the file.
    ///
    /// # Errors
    /// All problems in the file; an empty file has no version.
    pub fn read(shown: &Path, bytes: &[u8], purpose: ConfigPurpose) -> Result<RootConfig> {
        let Some(value) = settings_reader::load_mapping(shown, bytes)? else {
            return Err(report_missing_version(settings_reader::to_file_start(shown, bytes)).into());
        };
        let mut problems = Problems::new();
        let mut root = RootConfig { is_written: true, every_backend: false, ..RootConfig::default() };
        SettingsReader::read(&value, super::ROOT_FILE, &mut problems, |reader| {
            reader.check_version(report_missing_version(value.place));
            root.read_settings(reader, purpose);
        });
        if problems.is_empty() { Ok(root) } else { Err(problems) }
    }

    fn read_settings(&mut self, reader: &mut SettingsReader, purpose: ConfigPurpose) {
        check_safeguard(reader, "strict", purpose);
        reader.within("stacks", |reader| self.read_stacks(reader));
        let modules = reader.within("modules", |reader| read_globs(reader, "paths"));
        if let Some(modules) = modules.flatten().filter(|globs| !globs.is_empty()) {
            self.modules = modules;
        }

        self.tool = reader.choice("tool", &["terraform", "tofu"]);
        self.tool_version = reader.text("tool_version").map(|text| text.text).unwrap_or_default();
        self.environments = read_environments(reader);
        self.backend_config = reader.templates("backend_config");
        self.var_files = reader.templates("var_files");
        self.env = read_env_vars(reader);

        reader.within("apply", |reader| self.read_apply(reader, purpose));
        reader.within("propagate", |reader| {
            self.policy.dependents = reader.bool("dependents", true);
            self.policy.plans_other_repos =
                reader.choice("cross_repo", &["off", "plan"]).is_some_and(|word| word == "plan");
        });
        reader.within("drift", |reader| self.read_drift(reader));
        if let Some(word) = reader.choice("plan_output", &["full", "summary"]) {
            self.plan_output = word;
        }
        self.watch = reader.pattern_templates("watch");
    }

    fn read_stacks(&mut self, reader: &mut SettingsReader) {
        if let Some(globs) = read_globs(reader, "discover").filter(|globs| !globs.is_empty()) {
            self.discover = globs;
        }
        let include = reader.texts("include").unwrap_or_default();
        let list = reader.value("include").and_then(|value| value.list()).unwrap_or_default();
        for (text, value) in include.into_iter().zip(list) {
            match stack_key::normalize_path(&text.text) {
                Some(path) => self.include.push(ConfigText { text: path, ..text }),
                None => reader.reject_value("include", value, "expected a folder below the root"),
            }
        }
        self.exclude = read_globs(reader, "exclude").unwrap_or_default();
        reader.reject_negations("ignore");
        // An invalid glob ignores nothing; the scan warns about it.
        if let Some(ignore) = reader.texts("ignore") {
            self.policy.ignore = ignore.into_iter().map(|text| text.text).collect();
        }
        if reader.bool("ignore_lockfile", false) {
            self.policy.ignore.push(LOCKFILE.to_owned());
        }
        reader.within("instances", |reader| {
            let text = reader.text("from_var_files").filter(|text| !text.text.is_empty());
            let (Some(text), Some(value)) = (text, reader.value("from_var_files")) else { return };
            let below = text.text.trim_start_matches("../");
            let up = (text.text.len() - below.len()) / 3;
            match (PathGlob::new(below), is_below_folder(below)) {
                (Ok(glob), true) => self.from_var_files = Some((up, glob)),
                (Err(words), _) => reader.add_problem(
                    "from_var_files",
                    format!("is not a valid pattern: {words}"),
                    value.place,
                    "expected one such as `env/*.tfvars`",
                ),
                (_, false) => reader.reject_value(
                    "from_var_files",
                    value,
                    "expected a pattern relative to the folder of the stack",
                ),
            }
        });
        self.every_backend = reader.choice("backends", &["s3", "all"]).is_some_and(|word| word == "all");
    }

    fn read_apply(&mut self, reader: &mut SettingsReader, purpose: ConfigPurpose) {
        let policy = &mut self.policy;
        if let Some(mode) = reader.choice("mode", &["before_merge", "on_merge"]) {
            policy.mode = mode;
        }
        policy.require_approvals = reader.number("require_approvals", 0, 0);
        policy.require_codeowner_review = reader.bool("require_codeowner_review", false);
        policy.four_eyes = reader.bool("four_eyes", false);
        self.allowed_teams = reader.texts("allowed_teams").unwrap_or_default().into_iter().map(|t| t.text).collect();
        policy.allowed_teams.clone_from(&self.allowed_teams);
        policy.from_plan = reader.bool("from_plan", true);
        policy.max_parallel = reader.number("max_parallel", 1, policy.max_parallel);
        policy.require_current = reader.bool("require_current", true);
        policy.barrier = reader.bool("barrier", true);

        for ConfigText { text: pattern, at } in reader.texts("branches").unwrap_or_default() {
            if let Err(reason) = PathGlob::new(&pattern) {
                let message =
                    format!("`apply.branches` has the invalid pattern `{pattern}`: {reason}; it matches no branch");
                self.warnings.push(GraphWarning::new(WarningCode::BranchGlob, &pattern, message, Some(at)));
            }
            self.policy.branches.push(pattern);
        }
        check_safeguard(reader, "only_shown", purpose);
    }

    fn read_drift(&mut self, reader: &mut SettingsReader) {
        let schedule = reader.text("schedule").zip(reader.value("schedule"));
        self.policy.opens_drift_issues = reader.bool("open_issue", false);
        let Some((schedule, value)) = schedule else { return };

        match DriftSchedule::parse(&schedule.text) {
            Ok(parsed) => self.policy.drift_schedule = parsed,
            Err(ScheduleError::Malformed) => reader.reject_value("schedule", value, ScheduleError::EXPECTED),
            // Released versions plan and apply a tree with such a schedule, so only `suil infra validate` fails.
            Err(error) => {
                let message = format!("`drift.schedule` {error}, so no drift check is started");
                let warning = GraphWarning::new(WarningCode::DriftSchedule, schedule.text, message, Some(schedule.at));
                self.warnings.push(warning.help(error.advise()));
            }
        }
    }

    /// The best entry of `environments` for a path: one with an instance before one without, then the longest prefix.
    pub fn find_environment(&self, path: &str, instance: &str) -> Option<&ConfigText> {
        let fits = |selector: &&EnvironmentSelector| {
            let within = selector.prefix.is_empty() || stack_key::ancestors(path).any(|above| above == selector.prefix);
            within && (selector.instance.is_empty() || selector.instance == instance)
        };
        let best = |selector: &&EnvironmentSelector| (!selector.instance.is_empty(), selector.prefix.len());
        self.environments.iter().filter(fits).max_by_key(best).map(|selector| &selector.environment)
    }
}

/// Checks the setting of a safeguard that is always on, so that `true` has no effect.
fn check_safeguard(reader: &mut SettingsReader, key: &str, purpose: ConfigPurpose) {
    let is_switched_off = !reader.bool(key, true);
    if is_switched_off
        && purpose == ConfigPurpose::Run
        && let Some(value) = reader.value(key)
    {
        // A pull request shows only this line of a problem.
        let what = "can no longer be `false`; suil's CHANGELOG.md has the upgrade steps";
        reader.add_problem(key, what, value.place, "remove this setting");
    }
}

fn report_missing_version(place: Place) -> Problem {
    Problem::new(format!("`{}` has no `version`", super::ROOT_FILE)).at(place).expected("expected `version: 1`")
}

/// True for a relative path that does not leave its folder.
fn is_below_folder(path: &str) -> bool {
    !path.starts_with('/') && path.split('/').all(|name| name != "..")
}

fn read_globs(reader: &mut SettingsReader, key: &str) -> Option<Vec<PathGlob>> {
    reader.reject_negations(key);
    let texts = reader.texts(key)?;
    let list = reader.value(key).and_then(|value| value.list()).unwrap_or_default();
    let mut globs = Vec::new();
    for (text, value) in texts.iter().zip(list) {
        match PathGlob::new(text.text.trim_start_matches("./")) {
            _ if !is_below_folder(&text.text) => reader.reject_value(key, value, "expected a pattern below the root"),
            Ok(glob) => globs.push(glob),
            Err(words) => {
                let what = format!("has `{}`, which is not a valid pattern: {words}", text.text);
                reader.add_problem(key, what, value.place, "expected one such as `stacks/**`");
            }
        }
    }
    Some(globs)
}

fn read_environments(reader: &mut SettingsReader) -> Vec<EnvironmentSelector> {
    let mut found: Vec<(EnvironmentSelector, Place)> = Vec::new();
    for (name, place, value) in reader.entries("environments") {
        let (path, instance) = stack_key::split_key(name);
        let (Some(prefix), instance) = (stack_key::normalize_path(path), instance.to_owned()) else {
            reader.add_problem("environments", format!("names `{name}`"), place, "expected a folder below the root");
            continue;
        };
        let expected = "expected the name of an environment";
        let Some(environment) = reader.template_of("environments", value, expected) else { continue };
        if let Some((_, first)) = found.iter().find(|(own, _)| own.prefix == prefix && own.instance == instance) {
            let what = format!("`environments` names `{}` twice", stack_key::format_key(&prefix, &instance));
            let problem = Problem::new(what).at(place).expected("expected each selector once");
            reader.problems.push(problem.note_at("first at", *first));
            continue;
        }
        found.push((EnvironmentSelector { prefix, instance, environment }, place));
    }
    found.into_iter().map(|(selector, _)| selector).collect()
}

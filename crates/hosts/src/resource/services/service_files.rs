//! Decides whether a changed file belongs to a service, from what its unit names and from the files of the package that has the unit.

use crate::resource::shared::path::{is_below, list_folders_above, parent_folder};
use crate::resource::shared::{TextDiff, TriggerAction};
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::shell;

/// Folders in which many packages each keep a file with their own settings. In other shared folders, such as
/// /etc/logrotate.d, the file of a package is for another program.
const SHARED_FOLDERS: [&str; 3] = ["/etc", "/etc/default", "/etc/sysconfig"];
/// All services that read this folder come from one package, so their names must decide: `systemd-journald` reads
/// `journald.conf`.
const SYSTEMD_FOLDER: &str = "/etc/systemd";
/// These units notice new files by themselves, and need no restart.
const WATCHING_UNITS: [&str; 3] = ["cron.service", "crond.service", "cronie.service"];

/// A file that gets another content or is removed, or a folder whose files are exchanged.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ChangedPath {
    pub path: String,
    /// True for such a folder.
    pub is_tree: bool,
    /// The first word of each line that comes or goes, as far as the plan shows the text.
    pub settings: BTreeSet<String>,
}

impl ChangedPath {
    pub fn new(path: String) -> ChangedPath {
        ChangedPath { path, ..ChangedPath::default() }
    }
}

/// The names of the settings whose lines differ.
pub fn list_changed_settings(text: &TextDiff) -> BTreeSet<String> {
    let [before, after] = [&text.before, &text.after].map(|text| BTreeSet::from_iter(text.lines().map(str::trim)));
    let names = before.symmetric_difference(&after).filter_map(|line| line.split([' ', '\t', '=', ':']).next());
    names.map(str::to_lowercase).collect()
}

/// The answer of `describe_services` in `collector/services/own-files.sh`. It names *source* packages, because one program is
/// often split into several packages, such as `nginx` and `nginx-common`.
#[derive(Default, Debug)]
pub struct ServiceFiles {
    units: Vec<UnitFiles>,
    /// The source packages that have each path.
    packaged: BTreeMap<String, BTreeSet<String>>,
    /// For each unit, the settings that its reload ignores. `*` means all of them.
    start_settings: BTreeMap<String, BTreeSet<String>>,
}

#[derive(Default, Debug)]
struct UnitFiles {
    names: Vec<String>,
    can_reload: bool,
    /// The unit file, and the init script that it may be generated from.
    unit_files: Vec<String>,
    environment_files: Vec<String>,
    /// The words of each `ExecStart`.
    commands: Vec<Vec<String>>,
    working_directory: Option<String>,
    configuration_folders: Vec<String>,
}

impl ServiceFiles {
    pub fn build_script<'a>(
        units: impl IntoIterator<Item = &'a str>,
        changed: impl IntoIterator<Item = &'a ChangedPath>,
    ) -> String {
        let folders = BTreeSet::from_iter(changed.into_iter().filter_map(|changed| find_top_entry(&changed.path)));
        let folders = Vec::from_iter(folders).join(" ");
        format!("describe_services {} {}\n", shell::quote(&folders), shell::join(units))
    }

    /// Ignores lines of another form.
    pub fn parse(text: &str) -> ServiceFiles {
        let mut files = ServiceFiles::default();
        let mut unit = UnitFiles::default();

        for line in text.lines() {
            match line.split_once('=') {
                Some(("Packaged", value)) => {
                    let Some((source, path)) = value.split_once(' ') else { continue };
                    // Debian's packages and systemd may name the same unit with and without `/usr`.
                    let path = path.trim_start_matches("/usr").to_owned();
                    files.packaged.entry(path).or_default().insert(source.to_owned());
                }
                Some(("StartSettings", value)) => {
                    let mut words = value.split_whitespace().map(str::to_owned);
                    files.start_settings.extend(words.next().map(|unit| (unit, words.collect())));
                }
                Some((property, value)) if !value.is_empty() => unit.add_property(property, value),
                Some(_) => {}
                // An empty line ends the properties of a unit.
                None => files.units.push(std::mem::take(&mut unit)),
            }
        }
        files
    }

    /// What makes the service use the changed path. `None` if the path does not belong to it.
    pub fn find_reaction(&self, unit: &str, changed: &ChangedPath) -> Option<TriggerAction> {
        let files = self.find_unit(unit).filter(|_| !WATCHING_UNITS.contains(&unit))?;
        if files.starts_from(changed) {
            return Some(TriggerAction::Restart);
        }

        let is_setting = files.names_setting(&changed.path) || self.is_of_package(unit, files, &changed.path);
        is_setting.then_some(if files.can_reload { TriggerAction::Reload } else { TriggerAction::Restart })
    }

    /// True if a reload would succeed, but leave this change without effect.
    pub fn ignores_on_reload(&self, unit: &str, changed: &ChangedPath) -> bool {
        self.start_settings.get(unit).is_some_and(|names| names.contains("*") || !names.is_disjoint(&changed.settings))
    }

    /// True if the unit itself names the path, as its program, an argument or a setting. Its package does not count.
    pub fn is_named_by_unit(&self, unit: &str, changed: &ChangedPath) -> bool {
        self.find_unit(unit).is_some_and(|files| files.starts_from(changed) || files.names_setting(&changed.path))
    }

    fn find_unit(&self, unit: &str) -> Option<&UnitFiles> {
        self.units.iter().find(|files| files.names.iter().any(|name| name == unit))
    }

    fn is_of_package(&self, unit: &str, files: &UnitFiles, path: &str) -> bool {
        if is_below(path, SYSTEMD_FOLDER) {
            let name = unit.strip_prefix("systemd-").and_then(|name| name.strip_suffix(".service"));
            return name.is_some_and(|name| path.starts_with(&format!("{SYSTEMD_FOLDER}/{name}.conf")));
        }

        // The package systemd has many services and many files, which says nothing about who reads which.
        if unit.starts_with("systemd-") {
            return false;
        }
        let sources = files.unit_files.iter().find_map(|file| self.packaged.get(file.trim_start_matches("/usr")));
        let Some(source) = sources.and_then(BTreeSet::first) else { return false };

        let is_own_file = SHARED_FOLDERS.contains(&parent_folder(path))
            && self.packaged.get(path).is_some_and(|owners| owners.contains(source));
        let is_specific = |folder: &&str| is_below(folder, "/etc") && !SHARED_FOLDERS.contains(folder);
        let mut folders = list_folders_above(path).filter(is_specific);
        is_own_file || folders.any(|folder| self.find_main_source(folder) == Some(source))
    }

    /// The source package with the most paths in `folder`, which is taken to own it; `None` for a tie.
    fn find_main_source(&self, folder: &str) -> Option<&String> {
        let mut counts: BTreeMap<&String, usize> = BTreeMap::new();
        for (_, sources) in self.packaged.iter().filter(|(path, _)| is_below(path, folder)) {
            sources.iter().for_each(|source| *counts.entry(source).or_default() += 1);
        }

        let most = counts.values().max()?;
        let leading = Vec::from_iter(counts.iter().filter(|(_, count)| *count == most));
        if let [(source, _)] = leading[..] { Some(*source) } else { None }
    }
}

impl UnitFiles {
    fn add_property(&mut self, property: &str, value: &str) {
        match property {
            "Id" | "Names" => self.names.extend(value.split(' ').map(str::to_owned)),
            "CanReload" => self.can_reload = value == "yes",
            "FragmentPath" | "SourcePath" => self.unit_files.push(value.to_owned()),
            // The value is `PATH (ignore_errors=yes)`.
            "EnvironmentFiles" => self.environment_files.extend(value.split(" (").next().map(str::to_owned)),
            "WorkingDirectory" => self.working_directory = Some(value.trim_start_matches('!').to_owned()),
            "ConfigurationDirectory" => {
                self.configuration_folders.extend(value.split(' ').map(|name| format!("/etc/{name}")));
            }
            "ExecStart" => {
                // The value is `{ path=… ; argv[]=COMMAND ; ignore_errors=no … }`.
                let Some((_, rest)) = value.split_once("argv[]=") else { return };
                let (command, _) = rest.rsplit_once(" ; ignore_errors=").unwrap_or((rest, ""));
                let words = command.split([' ', '=', '"', '\'', ';']).filter(|word| !word.is_empty());
                self.commands.push(words.map(str::to_owned).collect());
            }
            _ => {}
        }
    }

    /// True if only a new process would see the change: it is in the environment, the program, or the script that an
    /// interpreter runs.
    fn starts_from(&self, ChangedPath { path, is_tree, .. }: &ChangedPath) -> bool {
        let is_changed = |named: &str| named == path || (*is_tree && is_below(named, path));
        let mut used_paths = self.working_directory.iter().cloned().chain(self.list_arguments());
        if *is_tree && used_paths.any(|used| is_changed(&used)) {
            return true;
        }

        let is_code = |named: &String| !is_below(named, "/etc") && !has_settings_suffix(named);
        let programs = self.commands.iter().filter_map(|words| words.first());
        self.environment_files.iter().chain(programs).any(|named| is_changed(named))
            || self.list_arguments().filter(is_code).any(|named| is_changed(&named))
    }

    /// True if the unit names the path, or a folder in /etc above it. Elsewhere, a folder is more likely to have data than
    /// settings.
    fn names_setting(&self, path: &str) -> bool {
        let mut named = self.list_arguments().chain(self.configuration_folders.iter().cloned());
        named.any(|named| named == path || (named.starts_with("/etc/") && is_below(path, &named)))
    }

    /// The words of the commands as absolute paths.
    fn list_arguments(&self) -> impl Iterator<Item = String> {
        self.commands.iter().flatten().filter_map(|word| {
            let word = word.trim_end_matches('/');
            if word.starts_with('/') {
                return Some(word.to_owned());
            }
            let folder = self.working_directory.as_ref()?.trim_end_matches('/');
            Some(format!("{folder}/{}", word.trim_start_matches("./")))
        })
    }
}

fn has_settings_suffix(path: &str) -> bool {
    let suffixes = ["conf", "cfg", "cnf", "ini", "json", "toml", "xml", "yaml", "yml"];
    path.rsplit_once('.').is_some_and(|(_, suffix)| suffixes.contains(&suffix))
}

/// `/etc/nginx` for a path at or below it.
pub fn find_top_entry(path: &str) -> Option<&str> {
    let name = path.strip_prefix("/etc/")?.split('/').next()?;
    path.get(.."/etc/".len() + name.len())
}

#[cfg(test)]
mod tests {
    use super::*;
    use TriggerAction::{Reload, Restart};

    const ANSWER: &str = "Names=web.service www.service\nCanReload=yes\nFragmentPath=/lib/systemd/system/web.service\n\
        EnvironmentFiles=/etc/default/web (ignore_errors=yes)\n\n\
        Names=app.service\nCanReload=yes\nWorkingDirectory=/srv/app\n\
        ExecStart={ path=/usr/bin/node ; argv[]=/usr/bin/node main.js --config=/srv/app/a.yml --rules /etc/rules --data /srv/data ; ignore_errors=no }\n\n\
        Names=cache.service\nCanReload=no\nFragmentPath=/lib/systemd/system/cache.service\n\n\
        Packaged=web /usr/lib/systemd/system/web.service\nPackaged=cache /lib/systemd/system/cache.service\n\
        Packaged=web /etc/web\nPackaged=cache /etc/web\nPackaged=web /etc/web/a\nPackaged=web /etc/web/b\nPackaged=cache /etc/web/cache\n\
        Packaged=web /etc/logrotate.d/web\nPackaged=cache /etc/logrotate.d/cache\nPackaged=cache /etc/cache.conf\n";

    #[test]
    fn a_file_belongs_to_the_service_whose_unit_or_package_says_so() {
        let files = ServiceFiles::parse(ANSWER);

        for (unit, path, reaction) in [
            ("web", "/etc/web/sites/new", Some(Reload)),
            ("www", "/etc/web/sites/new", Some(Reload)),
            ("web", "/etc/default/web", Some(Restart)),
            ("web", "/etc/logrotate.d/web", None),
            ("web", "/etc/web.conf", None),
            ("cache", "/etc/web/sites/new", None),
            ("cache", "/etc/cache.conf", Some(Restart)),
            ("app", "/srv/app/main.js", Some(Restart)),
            ("app", "/srv/app/a.yml", Some(Reload)),
            ("app", "/etc/rules/one", Some(Reload)),
            ("app", "/srv/data/one", None),
            ("app", "/etc/app/settings", None),
            ("app", "/srv/app/", Some(Restart)),
            ("app", "/srv/other/", None),
        ] {
            let name = path.trim_end_matches('/').to_owned();
            let changed = ChangedPath { is_tree: path.ends_with('/'), ..ChangedPath::new(name) };
            assert_eq!(files.find_reaction(&format!("{unit}.service"), &changed), reaction, "{unit}: {path}");
        }
    }
}

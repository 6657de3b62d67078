//! Finds data files that look like layers but are never read, because of their names.

use super::data_slips::{DataSlip, SlipScope};
use super::layer_pattern::PatternValues;
use super::os_layers::{MODULE_OS_LAYER, read_system};
use super::workspace::Workspace;
use crate::library::{ModuleDir, ModuleOrigin};
use suil_base::core::nearest::find_nearest;
use suil_base::core::{Problem, Problems};
use suil_base::data::load_data_file;

/// The operating system families that a probe can return.
pub const SYSTEM_FAMILIES: [&str; 5] = ["debian", "redhat", "suse", "alpine", "arch"];

impl Workspace {
    /// The files in `data/` and in the workspace's own modules that would be layers if they had other names.
    pub(super) fn find_unread_files(&self) -> Vec<DataSlip> {
        // An unreadable folder is reported when its files are needed.
        let files = self.all_data_files().unwrap_or_default();
        let layers = files.iter().filter(|path| super::validate::is_layer_file(path));
        let mut slips = Vec::from_iter(layers.filter_map(|path| self.check_layer_path(path)));

        for module in self.library().iter().filter(|module| module.origin == ModuleOrigin::Workspace) {
            let problems = find_unread_module_files(module).into_iter().chain(find_misspelt_requires(module));
            slips.extend(problems.map(|one| DataSlip::certain(one, SlipScope::NodesWithModule(module.name.clone()))));
        }
        slips
    }

    fn check_layer_path(&self, path: &str) -> Option<DataSlip> {
        let shown = self.tree().display_path(&format!("data/{path}")).display().to_string();
        if let Some(right) = self.correct_layer_path(path) {
            let problem = explain_wrong_name(&shown, path, &right, self.has_file(&right)).about_value(path);
            let pattern = self.hierarchy().patterns.iter().find(|pattern| pattern.matches(&right));
            let problem = pattern
                .into_iter()
                .fold(problem, |problem, one| problem.note_at("or correct its pattern at", one.place));

            // The lookups of all nodes would miss such a node.
            let is_of_node = self.hierarchy().node().matches(&right);
            return Some(DataSlip::certain(
                problem,
                if is_of_node { SlipScope::AllNodes } else { SlipScope::ReadersOf(right) },
            ));
        }

        // It is no slip if a node may read the file by one of the patterns.
        let matching = Vec::from_iter(self.hierarchy().patterns.iter().filter(|pattern| pattern.matches(path)));
        let faults: Option<Vec<_>> = matching.iter().map(|pattern| find_unknown_system(&pattern.text, path)).collect();
        let (fault, pattern) = (faults?.into_iter().next()?, matching.first()?);

        let (family, _) = read_system(&pattern.text, path)?;
        let family = if SYSTEM_FAMILIES.contains(&family.as_str()) { &family } else { "*" };
        let readers = pattern.path(PatternValues { family: Some(family), release: Some("*"), ..Default::default() });
        Some(DataSlip::certain(
            explain_system(&shown, fault).about_value(path),
            readers.map_or(SlipScope::AllNodes, SlipScope::ReadersOf),
        ))
    }

    /// A workspace may share its folder with Ansible, whose files are then meant for Ansible.
    pub(super) fn find_ansible_variables(&self) -> Option<Problem> {
        let entries = self.tree().entries("").ok()?;
        let mut names = entries.iter().map(|(name, _)| name.as_str());
        let folder = names.clone().find(|name| ["group_vars", "host_vars"].contains(name))?;

        let is_of_ansible = |name: &str| {
            ["ansible", "roles", "playbook", "inventor", "hosts"].iter().any(|start| name.starts_with(start))
                || !name.starts_with('.') && [".yml", ".yaml", ".ini"].iter().any(|ending| name.ends_with(ending))
        };
        let warning = Problem::warning(format!("`{folder}/` is not read"))
            .help("write variables under `vars`, in the file of a role or a node in data/");
        (!names.any(is_of_ansible)).then_some(warning)
    }
}

fn find_unread_module_files(module: &ModuleDir) -> Problems {
    let mut files = module.walk("data").unwrap_or_default();
    files.extend(module.list("").unwrap_or_default().into_iter().filter(|name| name.starts_with("requires.")));
    let check = |path: &String| {
        let shown = module.display_path(path).display().to_string();
        match correct_ending(path) {
            // suil does not read deeper files itself; the module's code may.
            Some(right) if is_module_layer(&right) => {
                Some(explain_wrong_name(&shown, path, &right, module.has(&right)))
            }
            _ => find_unknown_system(MODULE_OS_LAYER, path).map(|fault| explain_system(&shown, fault)),
        }
    };
    files.iter().filter_map(check).collect()
}

/// The problem of a key of `requires.yaml` that is almost `requires`. Other keys are allowed and ignored.
fn find_misspelt_requires(module: &ModuleDir) -> Option<Problem> {
    const FILE: &str = "requires.yaml";
    let shown = module.display_path(FILE);
    // A broken file is reported when the modules are ordered.
    let file = load_data_file(&shown, &module.read(FILE).ok()??).ok()??;
    let members = file.members();
    let (key, member) =
        members.iter().find(|(key, _)| &***key != "requires" && find_nearest(key, ["requires"]).is_some())?;
    let problem = Problem::new(format!("the key `{key}` in `{}` is not read", shown.display()));
    Some(problem.at(member.key).expected("expected `requires`").help("did you mean `requires`?"))
}

fn is_module_layer(path: &str) -> bool {
    path == "requires.yaml" || path.split('/').count() == 2 || read_system(MODULE_OS_LAYER, path).is_some()
}

/// The path with the ending `.yaml`, if its ending is another spelling of that.
fn correct_ending(path: &str) -> Option<String> {
    let (stem, ending) = path.rsplit_once('.')?;
    let is_yaml = ending.eq_ignore_ascii_case("yaml") || ending.eq_ignore_ascii_case("yml");
    (is_yaml && ending != "yaml" && !stem.is_empty() && !stem.ends_with('/')).then(|| format!("{stem}.yaml"))
}

/// `exists` is true if there is a file at the `right` path too.
fn explain_wrong_name(shown: &str, path: &str, right: &str, exists: bool) -> Problem {
    let (folder, name) = right.rsplit_once('/').unwrap_or(("", right));
    let is_in_same_folder = path.rsplit_once('/').map_or("", |(own, _)| own) == folder;
    let target = if is_in_same_folder { name.to_owned() } else { format!("data/{right}") };

    let problem = Problem::new(match path.rsplit_once('.') {
        Some((_, ending)) if correct_ending(path).is_some() => {
            format!("`{shown}` is not read: its name ends in `.{ending}`")
        }
        _ => format!("`{shown}` is not read: its path is misspelt"),
    });
    match (exists, is_in_same_folder) {
        (true, true) => problem.help(format!("move its content to `{target}` in the same folder")),
        (true, false) => problem.help(format!("move its content to `{target}`")),
        (false, _) => problem.help(format!("rename it to `{target}`")),
    }
}

/// Why no node reads the OS layer at `path`, and the remedy.
fn find_unknown_system(pattern: &str, path: &str) -> Option<(String, String)> {
    let (family, release) = read_system(pattern, path)?;
    if !SYSTEM_FAMILIES.contains(&family.as_str()) {
        let known = SYSTEM_FAMILIES.map(|family| format!("`{family}`")).join(", ");
        return Some((format!("the family `{family}` is not known"), format!("use one of {known}")));
    }
    let release = release?;
    let is_release = release == "rolling" || !release.is_empty() && release.bytes().all(|b| b.is_ascii_digit());
    let help = "use the major version, such as `12`, or `rolling`".to_owned();
    (!is_release).then(|| (format!("the release `{release}` is not a major version"), help))
}

fn explain_system(shown: &str, (why, help): (String, String)) -> Problem {
    Problem::new(format!("`{shown}` is not read: {why}")).help(help)
}

//! Reads an inventory: INI or YAML, a file or a folder of them, with `group_vars` and `host_vars`.

use super::ansible_inventory::{ALL, AnsibleInventory, AnsibleVariable, AnsibleVariables, UNGROUPED};
use super::ansible_value::{AnsibleValue, AnsibleValueKind};
use super::ansible_vault::{AnsibleVault, VAULT_HEADER, VaultFailure};
use super::ansible_yaml::parse_yaml;
use super::host_range::{expand_hosts, split_port};
use super::python_literal::parse_python_literal;
use crate::untaken::{UntakenItem, UntakenItems};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use suil_base::core::hidden_characters::name_invisible_character;
use suil_base::core::source_text::{decode_source_text, normalize_source_text};
use suil_base::core::{PlainValue, Problem, Problems, file, shell};

/// The endings of files with variables, in Ansible's order.
const ENDINGS: [&str; 4] = ["", ".yml", ".yaml", ".json"];

/// The endings of files that Ansible skips in the folder of an inventory.
const IGNORED: [&str; 11] = [".bak", ".cfg", ".md", ".orig", ".pyc", ".pyo", ".retry", ".rpm", ".rst", ".swp", ".txt"];

const SOPS: &str = "encrypted: `sops --decrypt` shows it, `suil encrypt` encrypts each value again";

/// The variables of files in `group_vars` and `host_vars`, by group or host.
#[derive(Default)]
pub struct VariableFiles {
    pub groups: BTreeMap<String, AnsibleVariables>,
    pub hosts: BTreeMap<String, AnsibleVariables>,
}

pub struct InventoryReader<'a> {
    /// Paths in messages begin here.
    pub root: &'a Path,
    pub inventory: AnsibleInventory,
    pub untaken: &'a mut UntakenItems,
    /// True for `hash_behaviour = merge`.
    pub merges: bool,
    /// `None` without a password.
    pub vault: Option<&'a AnsibleVault>,
    /// The vaults that could not be converted.
    pub vault_problems: Problems,
    /// True if an encrypted file was skipped, because there is no password.
    pub has_closed_vault: bool,
    /// True if an inventory is YAML or JSON. `ansible-inventory --list` writes no INI.
    pub may_be_saved: bool,
    /// True if hosts may come later, from `suil nodes sync`. Then a program or a plugin is skipped.
    pub accepts_dynamic: bool,
    /// True if one was skipped.
    pub is_dynamic: bool,
}

impl InventoryReader<'_> {
    pub fn show(&self, path: &Path) -> Rc<str> {
        let real = find_real_folder(path.parent().unwrap_or(path)).join(path.file_name().unwrap_or_default());
        let below = path.strip_prefix(self.root).or_else(|_| real.strip_prefix(find_real_folder(self.root)));
        below.unwrap_or(path).display().to_string().into()
    }

    fn to_variable(&self, name: &str, value: AnsibleValue, shown: &Rc<str>) -> AnsibleVariable {
        AnsibleVariable { merges: self.merges, ..AnsibleVariable::new(name, value, shown) }
    }

    /// Parses a file, and converts its `!vault` values if there is a password.
    pub fn parse_yaml(&mut self, text: &str, shown: &str) -> Result<Option<AnsibleValue>, (usize, String)> {
        let mut root = parse_yaml(text)?;
        root.iter_mut().for_each(|root| self.convert_vaults(root, shown));
        Ok(root)
    }

    pub fn convert_vaults(&mut self, value: &mut AnsibleValue, shown: &str) {
        if let Some(Err(failure)) = self.vault.map(|vault| vault.convert_value(value, false)) {
            self.report_vault(shown, failure);
        }
    }

    fn report_vault(&mut self, shown: &str, (line, why): VaultFailure) {
        let place = UntakenItem::new(shown, line, "", "").place();
        let problem = Problem::new(format!("cannot take over the vault `{place}`: {why}")).note("nothing was written");
        self.vault_problems.push(problem.help("if the vaults have several passwords, repeat `--vault-password-file`"));
    }

    pub fn report_other_inventory(&mut self, path: &Path) {
        let (shown, why) = (self.show(path), "it may be an inventory too: `inventory` in ansible.cfg can name several");
        self.untaken.add(&shown, 0, shown.rsplit('/').next().unwrap_or_default(), why);
    }

    /// Reads an inventory file, or all files of a folder and its subfolders. As Ansible does, it goes on after a file
    /// of a folder that is no inventory; that file is listed.
    pub fn read(&mut self, path: &Path) -> Result<(), Problem> {
        if !path.is_dir() {
            return self.read_file(path);
        }
        let mut first = None;
        for file in self.list_inventory_files(path, 0)? {
            let before = self.inventory.clone();
            if let Err(problem) = self.read_file(&file) {
                self.inventory = before;
                let shown = self.show(&file);
                self.untaken.add(&shown, 0, shown.rsplit('/').next().unwrap_or_default(), &problem.what);
                first.get_or_insert(problem);
            }
        }
        first.filter(|_| self.inventory.hosts.is_empty()).map_or(Ok(()), Err)
    }

    fn list_inventory_files(&mut self, folder: &Path, depth: usize) -> Result<Vec<PathBuf>, Problem> {
        let mut files = Vec::new();
        for path in list_folder(folder)? {
            let name = path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
            let why = match name.as_str() {
                "group_vars" | "host_vars" if depth == 0 => continue,
                "group_vars" | "host_vars" => "Ansible does not read it in a subfolder of an inventory either",
                "vars_plugins" => "plugins may add variables or change them, and suil runs none",
                _ if IGNORED.iter().any(|end| name.ends_with(end)) => continue,
                _ if path.is_dir() && depth >= 8 => "the folders are nested too deeply",
                _ => {
                    files.extend(if path.is_dir() { self.list_inventory_files(&path, depth + 1)? } else { vec![path] });
                    continue;
                }
            };
            self.untaken.add(&self.show(&path), 0, &name, why);
        }
        Ok(files)
    }

    fn read_file(&mut self, path: &Path) -> Result<(), Problem> {
        let shown = self.show(path);
        let text = read_source_text(path, &shown)?;
        let is_plugin = || parse_yaml(&text).is_ok_and(|root| root.is_some_and(|root| root.get("plugin").is_some()));
        if self.accepts_dynamic && (text.starts_with("#!") || is_plugin()) {
            self.is_dynamic = true;
            let why = format!("its hosts come from `ansible-inventory -i {shown} --list | suil nodes sync -`");
            self.untaken.add(&shown, 1, "hosts", &why);
            return Ok(());
        }
        if text.starts_with("#!") {
            let what = format!("`{shown}` is a program that makes an inventory");
            return Err(Problem::new(what).help(describe_export(shown.as_ref())));
        }
        if text.starts_with(VAULT_HEADER) {
            return Err(Problem::new(format!("`{shown}` is an encrypted inventory"))
                .help("the names of hosts are no secrets in suil: move the secrets to `group_vars`, and decrypt it"));
        }
        let ending = path.extension().map(|end| end.to_string_lossy().to_lowercase()).unwrap_or_default();
        let looks_like_yaml =
            text.lines().map(str::trim).find(|line| !line.is_empty() && !line.starts_with(['#', ';']));
        let is_yaml = matches!(ending.as_str(), "yml" | "yaml" | "json")
            || looks_like_yaml.is_some_and(|line| line == "---" || line.ends_with(':') && !line.contains(' '));
        self.may_be_saved |= is_yaml;
        match is_yaml {
            true => self.read_yaml(&text, &shown).map_err(|problem| add_invisible_character(problem, &text))?,
            false => self.read_ini(&text, &shown)?,
        }
        match self.inventory.groups.keys().find(|name| !is_file_name(name)) {
            Some(name) => Err(Problem::new(format!("`{shown}`: the group `{name}` cannot be the name of a role"))),
            None => Ok(()),
        }
    }

    fn read_yaml(&mut self, text: &str, shown: &Rc<str>) -> Result<(), Problem> {
        let wrong =
            |line: usize, words: &str| Problem::new(format!("`{shown}` is not an inventory: line {line}: {words}"));
        let root = self.parse_yaml(text, shown).map_err(|(line, words)| wrong(line, &words))?;
        self.inventory.comments.add_yaml(shown, text, root.as_ref());
        let Some(root) = root else { return Ok(()) };
        let Some(groups) = root.map() else {
            return Err(wrong(root.line, "expected groups, such as `web: {hosts: {…}}`"));
        };
        if let Some(plugin) = root.get("plugin") {
            return Err(
                wrong(plugin.line, "it names a plugin that asks for the hosts").help(describe_export(shown.as_ref()))
            );
        }
        for (name, group) in groups {
            self.read_yaml_group(name, group, shown, 0)?;
        }
        Ok(())
    }

    fn read_yaml_group(
        &mut self,
        name: &str,
        group: &AnsibleValue,
        shown: &Rc<str>,
        depth: usize,
    ) -> Result<(), Problem> {
        let wrong =
            |line: usize, words: String| Problem::new(format!("`{shown}` is not an inventory: line {line}: {words}"));
        self.inventory.group(name);
        let Some(parts) = group.map() else {
            let is_empty = matches!(group.kind, AnsibleValueKind::Scalar(PlainValue::Null));
            return if is_empty {
                Ok(())
            } else {
                Err(wrong(group.line, format!("the group `{name}` is not a mapping")))
            };
        };
        if depth > 32 {
            return Err(wrong(group.line, "the groups are nested too deeply".to_owned()));
        }
        for (key, part) in parts {
            let entries = part.map().unwrap_or_default();
            match key.as_str() {
                "vars" => {
                    for (variable, value) in entries {
                        let variable = self.to_variable(variable, value.clone(), shown);
                        self.inventory.group(name).variables.set(variable);
                    }
                }
                "children" => {
                    for (child, group) in entries {
                        self.inventory.group(name).children.push(child.clone());
                        self.read_yaml_group(child, group, shown, depth + 1)?;
                    }
                }
                "hosts" => {
                    let one = part.text().map(|host| (host.to_owned(), part.clone()));
                    for (pattern, variables) in entries.iter().chain(&one) {
                        for host in self.add_hosts(name, pattern, shown, part.line)? {
                            for (variable, value) in variables.map().unwrap_or_default() {
                                let variable = self.to_variable(variable, value.clone(), shown);
                                self.inventory.add_host(name, &host).set(variable);
                            }
                        }
                    }
                }
                _ => self.untaken.add(shown, part.line, key, "no part of a group; Ansible ignores it, too"),
            }
        }
        Ok(())
    }

    /// Adds the hosts that a pattern names to a group.
    fn add_hosts(&mut self, group: &str, pattern: &str, shown: &Rc<str>, line: usize) -> Result<Vec<String>, Problem> {
        let (pattern, port) = split_port(pattern);
        let Some(hosts) = expand_hosts(pattern) else {
            let what = format!("`{shown}`, line {line}: `{pattern}` is not a valid range of hosts");
            return Err(Problem::new(what).help("write it as `web[01:20]` or `db-[a:f]`"));
        };
        if let Some(host) = hosts.iter().find(|host| !is_file_name(host)) {
            return Err(Problem::new(format!("`{shown}`, line {line}: `{host}` cannot be the name of a node")));
        }
        for host in &hosts {
            let own = self.inventory.add_host(group, host);
            if let Some(port) = port {
                own.set(AnsibleVariable::new("ansible_port", parse_python_literal(port, line), shown));
            }
        }
        Ok(hosts)
    }

    fn read_ini(&mut self, text: &str, shown: &Rc<str>) -> Result<(), Problem> {
        self.inventory.comments.add_ini(shown, text);
        let (mut group, mut kind) = ("ungrouped".to_owned(), String::new());
        for (number, line) in (1..).zip(text.lines()) {
            let line = line.trim();
            if line.is_empty() || line.starts_with(['#', ';']) {
                continue;
            }
            let wrong = |words: &str| {
                let what = format!("`{shown}` is not an inventory: line {number}: {words}");
                Problem::new(what).help("name the inventory: `suil init --from-ansible FILE NEW-FOLDER`")
            };
            if let Some(section) =
                line.strip_prefix('[').and_then(|rest| rest.split('#').next()?.trim().strip_suffix(']'))
                && !section.contains('[')
            {
                let (name, what) = section.split_once(':').unwrap_or((section, ""));
                if !matches!(what, "" | "vars" | "children") {
                    return Err(wrong("expected `[group]`, `[group:vars]` or `[group:children]`"));
                }
                (group, kind) = (name.to_owned(), what.to_owned());
                self.inventory.group(&group);
                continue;
            }
            match kind.as_str() {
                "vars" => {
                    let (name, value) = line.split_once('=').ok_or_else(|| wrong("expected `name=value`"))?;
                    let variable = self.to_variable(name.trim(), parse_python_literal(value.trim(), number), shown);
                    self.inventory.group(&group).variables.set(variable);
                }
                "children" => {
                    let child = line.split('#').next().unwrap_or_default().trim().to_owned();
                    self.inventory.group(&child);
                    self.inventory.group(&group).children.push(child);
                }
                _ => {
                    let words = split_host_line(line).ok_or_else(|| wrong("a quote is not closed"))?;
                    let Some((pattern, variables)) = words.split_first() else { continue };
                    let hosts = self.add_hosts(&group, pattern, shown, number)?;
                    for word in variables {
                        let (name, value) = word.split_once('=').ok_or_else(|| wrong("expected `host name=value`"))?;
                        for host in &hosts {
                            let variable = self.to_variable(name, parse_python_literal(value, number), shown);
                            self.inventory.add_host(&group, host).set(variable);
                        }
                    }
                }
            }
        }
        Ok(())
    }

    /// Reads `group_vars` and `host_vars` of a folder. Files of unknown groups and hosts are listed as not taken over.
    pub fn read_variable_files(&mut self, folder: &Path) -> Result<VariableFiles, Problem> {
        let mut found = VariableFiles::default();
        for path in list_folder(&folder.join("group_vars")).unwrap_or_default().iter().filter(|_| self.is_dynamic) {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            self.inventory.group(ENDINGS.iter().rev().find_map(|ending| name.strip_suffix(ending)).unwrap_or(&name));
        }
        let groups: BTreeSet<String> =
            self.inventory.groups.keys().cloned().chain([ALL, UNGROUPED].map(str::to_owned)).collect();
        let hosts: BTreeSet<String> = self.inventory.hosts.keys().cloned().collect();
        found.groups = self.read_variable_folder(&folder.join("group_vars"), &groups, "group")?;
        found.hosts = self.read_variable_folder(&folder.join("host_vars"), &hosts, "host")?;
        Ok(found)
    }

    fn read_variable_folder(
        &mut self,
        folder: &Path,
        names: &BTreeSet<String>,
        kind: &str,
    ) -> Result<BTreeMap<String, AnsibleVariables>, Problem> {
        let mut all = BTreeMap::new();
        if !folder.is_dir() {
            return Ok(all);
        }
        let mut read: Vec<PathBuf> = Vec::new();
        for name in names {
            // The first that exists counts.
            let paths = ENDINGS.map(|ending| folder.join(format!("{name}{ending}")));
            let Some(path) = paths.into_iter().find(|path| path.exists()) else { continue };
            let files = if path.is_dir() { list_variable_files(&path, 0)? } else { vec![path.clone()] };
            read.push(path);
            let mut variables = AnsibleVariables::default();
            for file in files {
                self.read_variables(&file, &mut variables);
            }
            all.insert(name.clone(), variables);
        }
        for path in list_folder(folder)?.into_iter().filter(|path| !read.contains(path)) {
            let shown = self.show(&path);
            let name = shown.rsplit('/').next().unwrap_or_default().to_owned();
            if name.contains(".sops.") {
                self.untaken.add_secret(&shown, &name, SOPS);
                continue;
            }
            let why = format!("the inventory has no {kind} of this name, or another file counts");
            self.untaken.add(&shown, 0, &name, &why);
        }
        Ok(all)
    }

    /// Returns false if the file is listed as not taken over.
    pub fn read_variables(&mut self, path: &Path, variables: &mut AnsibleVariables) -> bool {
        let count = self.untaken.count();
        self.add_variables(path, variables);
        self.untaken.count() == count
    }

    fn add_variables(&mut self, path: &Path, variables: &mut AnsibleVariables) {
        let shown = self.show(path);
        let name = shown.rsplit('/').next().unwrap_or_default().to_owned();
        let text = match read_source_text(path, &shown) {
            Ok(text) => text,
            Err(problem) => {
                let line = problem.place.map_or(0, |place| place.line as usize);
                let why = format!("cannot be read: {}", problem.expected.unwrap_or(problem.what));
                return self.untaken.add(&shown, line, &name, &why);
            }
        };
        let parsed = match (text.starts_with(VAULT_HEADER), self.vault) {
            (false, _) => {
                let parsed = self.parse_yaml(&text, &shown);
                parsed.inspect(|root| self.inventory.comments.add_yaml(&shown, &text, root.as_ref()))
            }
            (true, Some(vault)) => match vault.convert_file(&text) {
                Ok((root, comment_lines)) => {
                    self.inventory.comments.add_unplaced(&shown, comment_lines);
                    Ok(root)
                }
                Err(failure) => return self.report_vault(&shown, failure),
            },
            (true, None) => {
                self.has_closed_vault = true;
                let why = "encrypted: `--vault-password-file` takes it over";
                return self.untaken.add_secret(&shown, &name, why);
            }
        };
        match parsed {
            Ok(None) => {}
            Ok(Some(root)) => match root.map() {
                Some(_) if root.get("sops").is_some() => {
                    self.untaken.add_secret(&shown, &name, SOPS);
                }
                Some(entries) => {
                    entries.iter().for_each(|(key, value)| variables.set(self.to_variable(key, value.clone(), &shown)))
                }
                None if matches!(root.kind, AnsibleValueKind::Scalar(PlainValue::Null)) => {}
                None => self.untaken.add(&shown, root.line, &name, "not a mapping of variables"),
            },
            Err((line, words)) => self.untaken.add(&shown, line, &name, &format!("not valid YAML: {words}")),
        }
    }
}

/// With a no-break space after a key, the text is still YAML, but has another structure.
fn add_invisible_character(problem: Problem, text: &str) -> Problem {
    let found = (1..).zip(text.lines()).find_map(|(number, line)| Some((number, name_invisible_character(line)?)));
    match found.filter(|(_, name)| !problem.what.contains(name)) {
        Some((number, name)) => problem.note(format!("line {number}: unexpected {name}: type the line again")),
        None => problem,
    }
}

/// Without its plugins for variables, Ansible does not copy `group_vars` and decrypted vaults into the result.
fn describe_export(inventory: &str) -> String {
    let command = format!("ansible-inventory -i {inventory} --list --yaml --export >inventory.yaml");
    format!("save its result, and convert that: `ANSIBLE_VARS_ENABLED= {command}`")
}

fn is_file_name(name: &str) -> bool {
    !name.is_empty() && !name.starts_with('.') && !name.contains('/')
}

/// Splits as Python's `shlex` does: any `#` outside of quotes begins a comment, and `"\$"` keeps its backslash.
fn split_host_line(line: &str) -> Option<Vec<String>> {
    let (mut kept, mut quote, mut chars) = (String::new(), None, line.chars());
    while let Some(c) = chars.next() {
        match (quote, c) {
            (None, '#') => break,
            (None, '"' | '\'') => quote = Some(c),
            (Some(open), _) if c == open => quote = None,
            (None | Some('"'), '\\') => {
                let next = chars.next()?;
                kept.push_str(if quote.is_some() && matches!(next, '$' | '`') { r"\\" } else { r"\" });
                kept.push(next);
                continue;
            }
            _ => {}
        }
        kept.push(c);
    }
    shell::split(&kept)
}

/// Reads a file that a person wrote; `shown` is its path in messages.
pub fn read_source_text(path: &Path, shown: &str) -> Result<String, Problem> {
    let bytes = file::read(path).map_err(|error| Problem::io("read", path, &error))?;
    decode_source_text(Path::new(shown), &bytes).map(|text| normalize_source_text(&text).into_owned())
}

/// The path of a folder without links and dots. An empty path is the current folder.
pub fn find_real_folder(folder: &Path) -> PathBuf {
    Path::new(".").join(folder).canonicalize().unwrap_or_else(|_| folder.to_owned())
}

/// The files and folders in a folder by name, without hidden ones.
pub fn list_folder(folder: &Path) -> Result<Vec<PathBuf>, Problem> {
    let failed = |error: &std::io::Error| Problem::io("read the folder", folder, error);
    let mut paths = Vec::new();
    for entry in fs::read_dir(folder).map_err(|error| failed(&error))? {
        let path = entry.map_err(|error| failed(&error))?.path();
        let name = path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
        if !name.starts_with('.') && !name.ends_with('~') {
            paths.push(path);
        }
    }
    paths.sort();
    Ok(paths)
}

fn list_variable_files(folder: &Path, depth: usize) -> Result<Vec<PathBuf>, Problem> {
    let mut files = Vec::new();
    for path in list_folder(folder)? {
        let ending = path.extension().map(|end| format!(".{}", end.to_string_lossy())).unwrap_or_default();
        if path.is_dir() && ending.is_empty() && depth < 8 {
            files.extend(list_variable_files(&path, depth + 1)?);
        } else if path.is_file() && ENDINGS.contains(&ending.as_str()) {
            files.push(path);
        }
    }
    Ok(files)
}

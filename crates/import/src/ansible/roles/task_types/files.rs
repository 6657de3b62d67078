//! `file`, `copy` and `template`.

use super::super::included_files::strip_role_path;
use super::super::role_files::FoundSource;
use super::super::starlark_code::{CodeType, StarlarkCode, to_identifier};
use super::super::task_conditions::find_loop;
use super::{Calls, Converted, ResourceCall, TaskArguments, clean_path};
use crate::ansible::ansible_value::{AnsibleValue, AnsibleValueKind};
use crate::ansible::expression::is_template;
use regex::Regex;
use std::collections::BTreeSet;
use suil_base::core::PlainValue;

/// Folders that tasks name as `dest` without a last slash.
const KNOWN_FOLDERS: [&str; 6] = ["/etc", "/etc/systemd/system", "/opt", "/tmp", "/usr/local/bin", "/usr/local/sbin"];

pub fn convert_file(task: &mut TaskArguments) -> Calls {
    let path = task.require_path("path dest name")?;
    let is_recursive = task.take_switch("recurse", false)?;
    let state = task.take_word("state", if is_recursive || task.is_folder(&path) { "directory" } else { "file" })?;
    task.ignore_if("follow", "true");
    let call = match state.as_str() {
        "absent" => {
            task.ignore("owner group mode force");
            return Ok(vec![
                ResourceCall::new("file", path)
                    .with("ensure", Some("absent".into()))
                    .with("or_directory", Some(true.into())),
            ]);
        }
        "link" => {
            task.ignore("force follow");
            task.ignore_if("owner group", "root");
            if task.task.argument(&["mode"]).is_some() {
                return Err("its `mode` changes the target of the link: declare a `link` and that `file`".to_owned());
            }
            return Ok(vec![ResourceCall::new("link", path).with("target", task.require("src")?)]);
        }
        "directory" if is_recursive && task.task.argument(&["mode"]).is_some() => {
            return Err("with `recursive`, suil would give plain files the mode without its execute bits".to_owned());
        }
        "directory" => return task.make_folder(path, is_recursive),
        "file" => ResourceCall::new("file", path)
            .with("or_directory", task.task.argument(&["state"]).is_none().then(|| true.into())),
        "touch" => {
            task.ignore("access_time modification_time");
            ResourceCall::new("file", path)
        }
        other => return Err(format!("the state `{other}` has no counterpart")),
    };
    Ok(vec![task.add_access(call)?])
}

pub fn convert_copy(task: &mut TaskArguments) -> Calls {
    let (destination, is_template_task) = (task.require("dest")?, task.task.action == "template");
    let mut path = clean_path(&destination)?;
    let is_into_folder = destination.to_outline().ends_with('/') || task.is_folder(&path);
    let source = task.take_raw("src").and_then(|source| source.to_text());
    let name = source.as_deref().map(|source| task.writer.scope.translate_text(strip_role_path(source))).transpose()?;
    if let Some(name) = name.as_ref().filter(|name| is_into_folder && !name.to_outline().ends_with('/')) {
        let base = name
            .as_str()
            .map_or(StarlarkCode::call("ansible.basename", std::slice::from_ref(name), CodeType::Text), |name| {
                name.rsplit('/').next().unwrap_or(name).into()
            });
        path = StarlarkCode::concat([path, "/".into(), base]);
    }
    let call = ResourceCall::new("file", path.clone());
    let call = match (name, task.take_raw("content")) {
        (None, Some(content)) => task.add_content(call, &content)?,
        (Some(name), None) if task.take_switch("remote_src", false)? => call.with("source", clean_path(&name)?),
        (Some(name), None) => match task.find_source(if is_template_task { "templates" } else { "files" }, &name)? {
            (FoundSource::File(_), name, candidates) if is_template_task => {
                task.add_template(call, name, candidates)?
            }
            (FoundSource::File(_), name, _) => call.with("source", name),
            _ if is_template_task => return Err("its template is encrypted, or a folder".to_owned()),
            (FoundSource::Vault(text), ..) => call.with("content", task.convert_vault(&name, text)?),
            (FoundSource::Folder(folder), ..) => {
                let inner = folder.rsplit('/').next().filter(|_| !is_into_folder && !name.to_outline().ends_with('/'));
                let path = inner.map_or(path.clone(), |inner| StarlarkCode::concat([path, "/".into(), inner.into()]));
                return task.copy_folder(&folder, &path, !name.to_outline().ends_with('/'));
            }
        },
        _ => return Err("it needs either `src` or `content`".to_owned()),
    };
    let is_hidden = task.task.flag_keyword("no_log") == Some(true) || task.task.flag_keyword("diff") == Some(false);
    task.ignore("directory_mode");
    let call = task
        .add_access(call)?
        .with("validate", task.take("validate")?)
        .with("backup", task.take_flag("backup")?.filter(|flag| flag.as_bool() != Some(false)));
    let keep = task.take_flag("force")?.map(|force| force.negate()).filter(|keep| keep.as_bool() != Some(false));

    let is_remote = task.task.argument(&["remote_src"]).and_then(AnsibleValue::to_flag) == Some(true);
    let replaces_link = !task.take_switch("follow", false)? && !is_remote && keep.is_none();
    Ok(vec![
        call.with("keep", keep)
            .with("replace_link", replaces_link.then(|| true.into()))
            .with("diff", is_hidden.then(|| false.into())),
    ])
}

impl TaskArguments<'_, '_> {
    fn is_folder(&self, path: &StarlarkCode) -> bool {
        let is_declared = self
            .writer
            .declared
            .iter()
            .any(|(_, call)| call.kind == "directory" && call.name.text == path.text && path.to_outline() != "{}");
        is_declared
            || path.as_str().is_some_and(|path| KNOWN_FOLDERS.contains(&path))
            || path.to_outline().ends_with(".d")
    }

    /// Ansible gives the parent folders that it creates the same owner and mode.
    fn make_folder(&mut self, path: StarlarkCode, is_recursive: bool) -> Calls {
        let parent = path.as_str().and_then(|path| path.rsplit_once('/')).map(|(start, _)| start);
        let is_there = |parent: &str| {
            let is_declared = |(_, call): &(_, ResourceCall)| call.name.as_str() == Some(parent);
            parent.matches('/').count() < 2 || self.writer.declared.iter().any(is_declared)
        };
        let has_parent = parent.is_some_and(is_there);
        let call = self.add_access(ResourceCall::new("directory", path))?;
        let is_usual = call.attributes.iter().all(|(_, value)| matches!(value.as_str(), Some("root" | "0755")));
        let call = call.with("parents", (!has_parent && !is_usual).then(|| true.into()));
        Ok(vec![call.with("recursive", is_recursive.then(|| true.into()))])
    }

    /// Adds `owner`, `group` and `mode`. With an owner and a group, it does not matter which user Ansible has become.
    pub(super) fn add_access(&mut self, call: ResourceCall) -> Converted<ResourceCall> {
        let call = self.pass(call, "owner group")?;
        if call.get("owner").is_some() && call.get("group").is_some() {
            self.user = None;
        }
        Ok(call.with("mode", self.take("mode")?.map(|mode| convert_mode(&mode)).transpose()?))
    }

    /// A short text stays in the code, and a longer one becomes a template.
    pub(super) fn add_content(&mut self, call: ResourceCall, content: &AnsibleValue) -> Converted<ResourceCall> {
        let is_long = |text: &&str| text.lines().count() > 2 || text.contains("{%") || text.contains("}}\n");
        // In a variable, a backslash in an expression is no escape. In a template it is one.
        let has_escape = |text: &&str| {
            text.split("{{").skip(1).any(|rest| rest.split("}}").next().is_some_and(|tag| tag.contains('\\')))
        };
        let Some(text) = content.text().filter(is_long).filter(|text| !has_escape(text)) else {
            let code = self.writer.scope.translate_value(content)?;
            return match code.kind {
                CodeType::List | CodeType::Map => Err("Ansible would write its content as JSON".to_owned()),
                CodeType::Unknown | CodeType::Int if code.constant.is_none() && self.task.action == "copy" => {
                    Ok(call.with("content", code.convert_unless_omitted("to_content", CodeType::Text)))
                }
                _ => Ok(call.with("content", if code.constant.is_some() { code.to_text() } else { code })),
            };
        };
        let outline = call.name.to_outline();
        let base = outline.rsplit('/').next().unwrap_or_default().replace("{}", "");
        let base = Some(base.trim_matches(['.', '-', '_'])).filter(|base| !base.is_empty()).unwrap_or("content");
        if !is_template(text) {
            return Ok(call.with("source", Some(self.writer.files.add_as("files", base, text.into()).as_str().into())));
        }
        let name = self.writer.files.add_as("templates", &format!("{base}.j2"), text.into());
        self.add_template(call, name.as_str().into(), vec![name])
    }

    /// Returns what was found, its name in the module, and all files that this name may mean.
    fn find_source(
        &mut self,
        folder: &str,
        name: &StarlarkCode,
    ) -> Converted<(FoundSource, StarlarkCode, Vec<String>)> {
        if let Some(source) = name.as_str() {
            let found = self.writer.files.find_source(folder, source)?;
            let own = if let FoundSource::File(own) = &found { own.clone() } else { source.to_owned() };
            return Ok((found, own.as_str().into(), vec![own]));
        }
        let name = name.map_literals(|at, text| {
            if at == 0 { text.trim_start_matches("./").trim_start_matches(&format!("{folder}/")) } else { text }
                .to_owned()
        });
        let pattern = name.to_outline().split("{}").map(regex::escape).collect::<Vec<_>>().join("(.+)");
        let pattern = Regex::new(&format!("^{pattern}$")).map_err(|_| "its `src` is too long")?;
        let matching: Vec<String> =
            self.writer.files.list_names(folder).into_iter().filter(|own| pattern.is_match(own)).collect();
        // A loop over a literal list names the files.
        let items = find_loop(self.task).map(|(_, items)| items.list_texts()).unwrap_or_default();
        let is_named = |own: &&String| {
            pattern
                .captures(own)
                .is_some_and(|found| found.iter().skip(1).flatten().all(|part| items.contains(&part.as_str())))
        };
        let named: Vec<String> = matching.iter().filter(is_named).cloned().collect();
        match matching.is_empty() || self.writer.scope.is_in_included_role() {
            true => Err(format!("its `src` is an expression that means no file in `{folder}/` of the role")),
            false => Ok((FoundSource::File(String::new()), name, if named.is_empty() { matching } else { named })),
        }
    }

    fn add_template(
        &mut self,
        call: ResourceCall,
        name: StarlarkCode,
        candidates: Vec<String>,
    ) -> Converted<ResourceCall> {
        let mut passed = Vec::new();
        for variable in self.writer.files.list_template_variables(candidates)? {
            let value = self
                .writer
                .scope
                .read_for_template(&variable)
                .map_err(|why| why.replacen("it reads", "its template reads", 1))?;
            passed.extend(value.map(|value| (variable, value)));
        }
        let vars = match passed.is_empty() {
            true => self.writer.has_changed_config.then(|| StarlarkCode::atom("config", CodeType::Map)),
            false => Some(StarlarkCode::mapping(Some("config"), &passed)),
        };
        Ok(call.with("template", name).with("vars", vars))
    }

    fn convert_vault(&mut self, name: &StarlarkCode, text: String) -> Converted<StarlarkCode> {
        let mut value = AnsibleValue::new(AnsibleValueKind::Vault(text), 0);
        self.writer
            .scope
            .sources
            .vault
            .map_or(Ok(()), |vault| vault.convert_value(&mut value, false))
            .map_err(|(_, why)| why)?;
        self.writer.scope.translate_as(&to_identifier(&name.to_outline(), "file"), &value)
    }

    /// `tree` would give the top folder the owner of the files, and make scripts executable. So each file is a resource.
    fn copy_folder(&mut self, folder: &str, path: &StarlarkCode, owns_top: bool) -> Calls {
        let names = self.writer.files.list_names(&format!("files/{folder}"));
        let file = self.add_access(ResourceCall::new("file", path.clone()))?;
        if names.is_empty() || names.len() > 40 {
            return Err(
                "it copies a large or empty folder: declare a `tree`, which chooses other modes for scripts".to_owned()
            );
        }
        let below = |start: &StarlarkCode, name: StarlarkCode| StarlarkCode::concat([start.clone(), "/".into(), name]);
        let inner: BTreeSet<&str> =
            names.iter().flat_map(|name| name.match_indices('/').map(|(at, _)| name.split_at(at).0)).collect();
        let owners: Vec<_> = file.attributes.iter().filter(|(attribute, _)| *attribute != "mode").cloned().collect();
        let to_folder = |name: &str| ResourceCall {
            attributes: owners.clone(),
            ..ResourceCall::new("directory", below(path, name.into()))
        };
        let name = StarlarkCode::atom("name", CodeType::Text);
        let files = ResourceCall {
            name: below(path, name.clone()),
            attributes: [vec![("source", below(&folder.into(), name))], file.attributes.clone()].concat(),
            is_list: true,
            each: Some(StarlarkCode::list(names.iter().map(|name| name.as_str().into()).collect())),
            ..file
        };
        let top = ResourceCall {
            attributes: if owns_top { owners.clone() } else { Vec::new() },
            ..ResourceCall::new("directory", path.clone())
        };
        Ok([top].into_iter().chain(inner.into_iter().map(to_folder)).chain([files]).collect())
    }
}

fn convert_mode(mode: &StarlarkCode) -> Converted<StarlarkCode> {
    let bits = match &mode.constant {
        None if mode.kind == CodeType::Text => return Ok(mode.clone()),
        None => return Ok(mode.clone().convert_unless_omitted("to_mode", CodeType::Unknown)),
        Some(PlainValue::Null) => return Ok(mode.clone()),
        Some(PlainValue::Int(bits)) => Some(*bits),
        Some(PlainValue::Str(text)) => {
            i64::from_str_radix(text.trim_start_matches("0o"), 8).ok().or_else(|| parse_symbolic_mode(text))
        }
        Some(_) => None,
    };
    let bits = bits.filter(|bits| (0..=0o7777).contains(bits));
    bits.map(|bits| format!("{bits:04o}").as_str().into())
        .ok_or_else(|| format!("the mode {mode} does not say all of its bits"))
}

/// Reads a mode such as `u=rw,go=r`, which must set the rights of all three classes.
fn parse_symbolic_mode(text: &str) -> Option<i64> {
    let mut classes = [None; 3];
    for clause in text.split(',') {
        let (names, rights) = clause.split_once('=')?;
        let bits = rights.chars().try_fold(0, |bits, right| Some(bits | 4 >> "rwx".find(right)?))?;
        for name in names.replace('a', "ugo").chars() {
            *classes.get_mut("ugo".find(name)?)? = Some(bits);
        }
    }
    classes.into_iter().try_fold(0, |mode, bits| Some(mode * 8 + bits?))
}

//! Shared by the tests of this module: a suil module in memory, and resources that only store their arguments.

use crate::module::{Module, ModuleConfig, ModuleConfigHeader, RevealedSecret};
use crate::resource::{
    CommonAttributes, Declared, FactRequest, Facts, FileContent, PlannedEffects, Resource, ResourceChange,
    ResourceDeclaration,
};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use suil_base::core::{Place, PlainValue, Problem, Problems};
use suil_base::template::ModuleFiles;

/// A module's folder in memory.
#[derive(Default)]
pub struct Memory(BTreeMap<String, Vec<u8>>);

impl Memory {
    pub fn of<'a>(files: impl IntoIterator<Item = (&'a str, &'a str)>) -> Arc<Memory> {
        Arc::new(Memory(files.into_iter().map(|(path, text)| (path.to_owned(), text.as_bytes().to_vec())).collect()))
    }

    pub fn of_bytes<const N: usize>(files: [(&str, Vec<u8>); N]) -> Arc<Memory> {
        Arc::new(Memory(files.into_iter().map(|(path, bytes)| (path.to_owned(), bytes)).collect()))
    }
}

impl ModuleFiles for Memory {
    fn read(&self, path: &str) -> Result<Option<Arc<[u8]>>, Problem> {
        Ok(self.0.get(path).map(|bytes| Arc::from(bytes.as_slice())))
    }

    fn walk(&self, folder: &str) -> Result<Vec<String>, Problem> {
        let prefix = format!("{folder}/");
        Ok(self.0.keys().filter(|path| path.starts_with(&prefix)).cloned().collect())
    }

    fn display_path(&self, path: &str) -> PathBuf {
        PathBuf::from(format!("modules/app/{path}"))
    }

    fn real_path(&self, _path: &str) -> Option<PathBuf> {
        None
    }
}

/// A resource that stores its arguments.
#[derive(Debug)]
struct Recalled {
    common: CommonAttributes,
    wanted: PlainValue,
}

impl Declared for Recalled {
    fn kind(&self) -> &'static str {
        self.common.declaration.kind
    }

    fn common(&self) -> &CommonAttributes {
        &self.common
    }
}

impl Resource for Recalled {
    fn requests(&self) -> Vec<FactRequest> {
        Vec::new()
    }
    fn wanted(&self) -> PlainValue {
        self.wanted.clone()
    }
    fn compare(&self, _: &Facts, _: &PlannedEffects, _: bool) -> Result<Vec<ResourceChange>, Problem> {
        Ok(Vec::new())
    }
    fn simulate(&self, _: &mut Facts) {}
}

fn build(
    kind: &str,
    name: &str,
    attributes: &PlainValue,
    content: Option<FileContent>,
    place: Option<Place>,
) -> Result<Arc<dyn Resource>, Problem> {
    let kind =
        crate::resource::KINDS.iter().find(|known| **known == kind).ok_or_else(|| Problem::new("unknown kind"))?;
    let mut wanted = attributes.clone();
    match content {
        Some(FileContent::Bytes(bytes)) => wanted.set("content", String::from_utf8_lossy(&bytes).into_owned()),
        Some(FileContent::File { size, .. }) => wanted.set("size", size),
        Some(FileContent::Download(_)) | None => {}
    }
    let declaration = ResourceDeclaration::new(kind, name, attributes.clone());
    let common = CommonAttributes::new(declaration, place);
    Ok(Arc::new(Recalled { common, wanted }))
}

pub fn module(files: Arc<Memory>) -> Module {
    Module::with_builder("app", files, None, build)
}

pub fn header() -> ModuleConfigHeader {
    ModuleConfigHeader {
        os_layer_note: None,
        node: "n1.example.net".to_owned(),
        role: "solo".to_owned(),
        roles: vec!["solo".to_owned()],
        identity: PlainValue::map(),
        job_nodes: PlainValue::map(),
        family: Some("debian".to_owned()),
        release: PlainValue::Int(12),
        id: Some("debian".to_owned()),
        architecture: Some("x86_64".to_owned()),
        cpus: Some(2),
        is_container: Some(false),
        memory: Some(2048),
        ssh_user: "deploy".to_owned(),
        ssh_port: 22,
    }
}

/// Validates YAML as the module's data, in the file `data/n1.yaml`. Each `!ENC[…]` is decrypted to `plain-<its text>`.
pub fn config(module: &Module, yaml: &str) -> Result<Arc<ModuleConfig>, Problems> {
    let slice = slice(yaml)?;
    let mut reveal = |cipher: &suil_base::data::Ciphertext, _: Place, _: &str| {
        Ok(RevealedSecret::Plaintext(format!("plain-{}", cipher.base64).into()))
    };
    module.config(slice.as_ref(), &header(), &mut reveal).map(Arc::new)
}

pub fn slice(yaml: &str) -> Result<Option<suil_base::data::YamlValue>, Problems> {
    let loaded = suil_base::data::load_data_file(std::path::Path::new("data/n1.yaml"), yaml.as_bytes())?;
    Ok(match loaded {
        Some(tagged) => tagged.resolve_tags()?,
        None => None,
    })
}

/// The fields of each problem on lines of their own: what, place, expected, notes, help.
pub fn told(problems: &Problems) -> String {
    let mut out = String::new();
    for problem in problems {
        out += &format!("{}\n", problem.what);
        if let Some(place) = problem.place {
            out += &format!("  at {place}\n");
        }
        if let Some(expected) = &problem.expected {
            out += &format!("  {expected}\n");
        }
        for note in &problem.notes {
            match note.place {
                Some(place) => out += &format!("  note: {} {place}\n", note.text),
                None => out += &format!("  note: {}\n", note.text),
            }
        }
        if let Some(help) = &problem.help {
            out += &format!("  help: {help}\n");
        }
    }
    out
}

//! One file with a plan, its JSON, its metadata and the files that it wrote, so that another machine can apply it: a tar archive.

use super::plan_files::{PlanFiles, PlanMetadata};
use std::io::{Read, Write};
use std::path::Path;
use suil_base::core::{Problem, digest, file};

/// The names in the archive.
const PLAN: &str = "plan.tfplan";
const JSON: &str = "plan.json";
const WRITTEN: &str = "files.tar";
const METADATA: &str = "metadata.json";
/// The largest archive that is read.
const MAX_BUNDLE: u64 = 1 << 30;

/// Writes the files of a plan as one archive.
///
/// # Errors
/// There is no plan, or a file cannot be read or written.
pub fn write_plan_bundle(plan: &PlanFiles, to: &Path) -> Result<(), Problem> {
    let missing = || Problem::new("there is no plan to bundle");
    let metadata = plan.read()?.ok_or_else(missing)?;
    let text = serde_json::to_vec(&metadata).map_err(|e| Problem::new(e.to_string()))?;
    let read = |path: &Path| file::read(path).map_err(|e| Problem::io("read", path, &e));
    let mut members = vec![(METADATA, text), (JSON, read(&plan.json())?)];
    if !metadata.is_provisional() {
        members.push((PLAN, read(&plan.plan())?));
    }
    if plan.written().exists() {
        members.push((WRITTEN, read(&plan.written())?));
    }
    let mut archive = tar::Builder::new(Vec::new());
    for (name, content) in members {
        let mut header = tar::Header::new_gnu();
        header.set_size(content.len() as u64);
        header.set_mode(0o600);
        let added = archive.append_data(&mut header, name, content.as_slice());
        added.map_err(|e| Problem::io("write", to, &e))?;
    }
    let bytes = archive.into_inner().map_err(|e| Problem::io("write", to, &e))?;
    file::write(to, &bytes, 0o600)
}

/// Reads an archive into the files of a plan. `sha` is the commit for which it will be applied.
pub fn read_plan_bundle(from: impl Read, plan: &PlanFiles, stack: &str, sha: &str) -> Result<(), Problem> {
    let damaged =
        |what: &str| Problem::new(format!("the plan of stack `{stack}` is damaged: {what}")).help("plan it again");
    let (mut metadata, mut json, mut written, mut content) = (None, Vec::new(), Vec::new(), None);
    let mut archive = tar::Archive::new(from.take(MAX_BUNDLE));
    for member in archive.entries().map_err(|e| damaged(&e.to_string()))? {
        let mut member = member.map_err(|e| damaged(&e.to_string()))?;
        let name = member.path().map(|path| path.display().to_string()).unwrap_or_default();
        let mut bytes = Vec::new();
        member.read_to_end(&mut bytes).map_err(|e| damaged(&e.to_string()))?;
        match name.as_str() {
            METADATA => metadata = serde_json::from_slice::<PlanMetadata>(&bytes).ok(),
            JSON => json = bytes,
            WRITTEN => written = bytes,
            PLAN => content = Some(bytes),
            _ => {}
        }
    }
    let metadata = metadata.ok_or_else(|| damaged("it has no metadata"))?;
    if metadata.stack != stack {
        return Err(damaged(&format!("it belongs to `{}`", metadata.stack)));
    }
    let is_whole = content.as_ref().map_or(metadata.is_provisional(), |bytes| digest::sha256(bytes) == metadata.plan);
    if !is_whole {
        return Err(damaged("its content does not match its digest"));
    }
    plan.prepare()?;
    if let Some(bytes) = content {
        let path = plan.temporary_plan();
        let written = std::fs::File::create(&path).and_then(|mut file| file.write_all(&bytes));
        written.map_err(|e| Problem::io("write", &path, &e))?;
    }
    plan.commit(&mut PlanMetadata { sha: sha.to_owned(), ..metadata }, &json, &written)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plan_arrives_as_it_was_sent_or_not_at_all() {
        let room = tempfile::tempdir().expect("a folder");
        let [here, there] = ["here", "there"].map(|name| PlanFiles::new(&room.path().join(name), "stacks/a", "1a2b"));
        here.prepare().expect("prepared");
        std::fs::write(here.temporary_plan(), "PLAN").expect("a plan");
        let mut metadata = PlanMetadata {
            version: 1,
            stack: "stacks/a".to_owned(),
            sha: "1a2b".to_owned(),
            tree: "t".to_owned(),
            plan: String::new(),
            run: "r".to_owned(),
            made: "2026-12-24T00:00:00Z".to_owned(),
            destroys: false,
            unknown: Vec::new(),
            planned: true,
            ..PlanMetadata::default()
        };
        here.commit(&mut metadata, b"{}", b"FILES").expect("a plan");
        let bundle = room.path().join("bundle");
        write_plan_bundle(&here, &bundle).expect("a bundle");
        let bytes = std::fs::read(&bundle).expect("a bundle");
        read_plan_bundle(bytes.as_slice(), &there, "stacks/a", "1a2b").expect("read");
        assert_eq!(there.read().expect("metadata"), Some(metadata.clone()));
        assert!(there.is_whole(&metadata).expect("read"));
        assert_eq!(std::fs::read(there.written()).expect("the files"), b"FILES");
        there.remove().expect("removed");
        let changed = String::from_utf8_lossy(&bytes).replace("PLAN", "PLAM");
        for (bytes, stack) in
            [(changed.as_bytes(), "stacks/a"), (&bytes[..700], "stacks/a"), (&bytes[..], "stacks/b"), (b"", "stacks/a")]
        {
            read_plan_bundle(bytes, &there, stack, "1a2b").expect_err("refused");
            assert_eq!(there.read().expect("nothing"), None);
        }
    }
}

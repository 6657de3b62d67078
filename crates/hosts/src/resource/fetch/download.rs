//! `download`: a file from a web server.

use super::known_address::{KnownAddresses, build_check_script, to_address_entry};
use super::web_source::{self, ControlDownload};
use crate::file_methods;
use crate::resource::AttributeType::{Flag, Pairs, Text};
use crate::resource::files::file::FileResource;
use crate::resource::files::file_access::DesiredAccess;
use crate::resource::files::path::{self, PathState, PathType};
use crate::resource::*;
use suil_base::core::shell;

pub const KIND: ResourceKind = ResourceKind {
    name: "download",
    purpose: "Downloads a file.",
    naming: ResourceNaming { placeholder: "PATH", meaning: "the file's absolute path on the node" },
    attributes: ATTRIBUTES,
    build,
    join: None,
    facts: &[("downloader", &["tool"])],
    footprint: Footprint::of_path,
    tools: &[],
    failure: FailedChange::Unchanged,
    undo: UndoRule::BY_CHANGE,
    removal: Some(RemovalRule::by_ensure(RemovalTurn::Files, RemovalGuard::ForeignContent)),
    mount_order: MountOrder::ByPath,
};

const ATTRIBUTES: &[Attribute] = &[
    Text.named("url", "the HTTP or HTTPS address of the file").required(),
    Text.named("sha256", "the file's checksum, as `sha256sum` prints it").required_when("without `trusted`"),
    Flag.named(
        "trusted",
        "`yes` accepts the file without a checksum, and downloads it if it is missing or has a new `url`",
    )
    .defaults_to("no"),
    Attribute::OWNER,
    Attribute::GROUP,
    Attribute::FILE_MODE,
    Pairs.named("headers", "HTTP headers such as `Authorization`, which suil treats as secret"),
    Text.named("via", "`control` downloads the file on your machine and uploads it to the node")
        .one_of(&["node", "control"]),
    Attribute::ensure("`absent` removes the file"),
];

#[derive(Debug)]
struct DownloadResource {
    /// The file at the path. Its content is the download.
    file: FileResource,
    source: Option<Arc<ControlDownload>>,
    /// True if the node itself downloads.
    by_node: bool,
}

fn build(from: &ResourceAttributes<'_>) -> Result<Arc<dyn Resource>, Problem> {
    let path = from.absolute_path("path", from.name)?;
    let present = from.present()?;
    let sha256 = web_source::read_sha256(from)?;
    if present && sha256.is_none() && from.boolean("trusted")? != Some(true) {
        return Err(from
            .attribute_problem("sha256", "is missing")
            .expected("expected the digest of the file, or `trusted = True` to accept whatever the server sends"));
    }
    let by_node = from.choice("via")? == "node";
    let source = match present {
        true => Some(Arc::new(ControlDownload {
            url: web_source::read_url(from)?,
            headers: web_source::read_headers(from)?,
            sha256: sha256.clone(),
            fingerprints: Vec::new(),
        })),
        false => None,
    };
    let file = FileResource {
        content: source.clone().map(FileContent::Download),
        sha256,
        present,
        shown: false,
        write_words: "download".to_owned(),
        ..FileResource::new("download", from.common(path.clone())?, path, DesiredAccess::read(from, 0o644, present)?)
    };
    Ok(Arc::new(DownloadResource { file, source, by_node }))
}

impl Resource for DownloadResource {
    file_methods!("download");

    fn requests(&self) -> Vec<FactRequest> {
        let mut requests = self.file.requests();
        requests.extend((self.by_node && self.source.is_some()).then(web_source::request_downloader));
        requests
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = self.file.wanted();
        if let Some(source) = &self.source {
            wanted.set("url", &source.url);
            wanted.set("via", if self.by_node { "node" } else { "control" });
        }
        wanted
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let Some(source) = &self.source else { return self.file.compare(facts, effects, false) };
        let addresses = KnownAddresses::read(self, &source.url, facts);

        // Without a digest, an existing file is downloaded again only from a new address.
        let force = if source.sha256.is_some() { force } else { addresses.has_changed };
        let mut changes = self.file.compare(facts, effects, force)?;
        if addresses.has_changed && changes.iter().all(|change| change.action.uploads.is_empty()) {
            changes.insert(0, addresses.build_check(self, &source.url, self.check_address(source)));
            return Ok(changes);
        }

        for change in changes.iter_mut().filter(|change| !change.action.uploads.is_empty()) {
            addresses.forget_others(change);
            change.traits.follows_memory = force && addresses.has_changed && change.verb != OperationVerb::Create;
            if change.diff.attributes.iter().all(|attribute| attribute.name != "content") && addresses.has_changed {
                change.remarks.push(("url", source.url.clone()));
            }
            let content = change.diff.attributes.iter_mut().find(|attribute| attribute.name == "content");
            if let Some(content) = content {
                let digest = source.sha256.as_ref().and_then(|sha256| sha256.get(..12));
                let digest = digest.map_or(String::new(), |digest| format!(", sha256 {digest}"));
                content.after = Some(format!("{}{digest}", source.url));
            }
            if self.by_node {
                let expected = web_source::check_downloader(self, facts, effects)?.map(ChangeNote::Precondition);
                change.judged_then = expected.or(change.judged_then.take());
                change.action = self.download_on_node(source, facts)?;
            }
        }
        Ok(changes)
    }

    fn spare_existing_access(&self) -> Option<Arc<dyn Resource>> {
        let file = self.file.limit_access()?;
        Some(Arc::new(DownloadResource { file, source: self.source.clone(), by_node: self.by_node }))
    }

    fn scope_entry(&self) -> Option<ResourceId> {
        let source = self.source.as_ref()?;
        Some(to_address_entry(self, &source.url, source.sha256.as_deref()))
    }

    fn claim(&self) -> Option<(&str, PathClaim)> {
        self.file.claim()
    }

    fn simulate(&self, facts: &mut Facts) {
        self.file.simulate(facts);
    }
}

impl DownloadResource {
    fn check_address(&self, source: &Arc<ControlDownload>) -> OperationAction {
        if !self.by_node {
            // The control machine compares the digest before it uploads anything.
            let script = OperationAction::script("rm -f -- \"$1\"\n");
            return script.with_upload(FileContent::Download(source.clone()), Some("/var/tmp/download"));
        }

        let headers = if source.headers.is_empty() { "" } else { " \"$1\"" };
        let script = build_check_script(&source.url, source.sha256.as_deref().unwrap_or("-"), headers);
        OperationAction { uploads: upload_headers(&source.headers), ..OperationAction::script(script) }
    }

    fn download_on_node(&self, source: &ControlDownload, facts: &Facts) -> Result<OperationAction, Problem> {
        let found =
            PathState::read(facts, &self.file.request()).map_err(|words| path::unknown_state_problem(self, &words))?;
        let (kind, there) = found.follow_links();
        let real = path::resolve_links(self, self.name(), &found)?;
        let access = self.file.access.script_arguments(&found, (*kind != PathType::Missing).then_some(there));
        let words = shell::join([source.url.as_str(), source.sha256.as_deref().unwrap_or("-")]);
        let headers = if source.headers.is_empty() { "" } else { " \"$1\"" };
        let script = format!("download_file {} {access} {words}{headers}\n", shell::quote(real));
        Ok(OperationAction { uploads: upload_headers(&source.headers), ..OperationAction::script(script) })
    }
}

/// The headers as a file in the session's private folder, since the script of an operation is part of the plan.
fn upload_headers(headers: &[String]) -> Vec<FileUpload> {
    if headers.is_empty() {
        return Vec::new();
    }
    let text = headers.join("\n") + "\n";
    vec![FileUpload { content: FileContent::Bytes(text.into_bytes().into()), beside: None }]
}

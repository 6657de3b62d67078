//! The source of a `package`: a suite, a repository, or a package file on the node.

use crate::resource::shared::*;

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum PackageSource {
    /// A suite of apt, or the name of a repository of dnf or zypper.
    Repository(String),
    /// The path of a package file.
    File(String),
}

/// The state of a package file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum PackageFile {
    Missing,
    /// An earlier operation writes it.
    Coming,
    Version(String),
}

#[derive(Fields)]
enum PackageFileFact {
    #[field(state = "file")]
    File { name: String, version: String },
    #[field(state = "missing")]
    Missing,
}

impl AttributeValue for PackageSource {
    fn read(given: &GivenAttribute<'_>) -> Result<PackageSource, Problem> {
        let source = given.line()?;
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || "._+~/-".contains(c);
        if source.starts_with('-') || source.is_empty() || !source.chars().all(is_allowed) {
            return Err(given.problem(&format!("is `{}`", source.escape_debug())).expected(
                "expected a suite such as `bookworm-backports`, the name of a repository, or the path of a package file",
            ));
        }

        if source.starts_with('/') {
            return given.check_path(&source).map(PackageSource::File);
        }
        Ok(PackageSource::Repository(source))
    }
}

impl WantedValue for PackageSource {
    fn to_value(&self) -> PlainValue {
        self.text().into()
    }
}

impl PackageSource {
    pub fn text(&self) -> &str {
        match self {
            PackageSource::Repository(text) | PackageSource::File(text) => text,
        }
    }

    /// The request for the name and version of a package file.
    pub fn request(&self) -> Option<FactRequest> {
        match self {
            PackageSource::Repository(_) => None,
            PackageSource::File(path) => Some(request_package_file(path)),
        }
    }

    /// The version in the package file, if it is known.
    pub fn find_version(&self, facts: &Facts) -> Option<String> {
        let PackageFileFact::File { version, .. } = facts.read(&self.request()?).ok()? else { return None };
        (!version.is_empty()).then_some(version)
    }

    /// Reads the state of the package file; `None` for a repository.
    ///
    /// # Errors
    /// The file is no package, or another one than `resource`.
    pub fn read_file(
        &self,
        resource: &dyn Resource,
        facts: &Facts,
        effects: &PlannedEffects,
    ) -> Result<Option<PackageFile>, Problem> {
        let Some(request) = self.request() else { return Ok(None) };
        let path = self.text();
        if effects.has(&Effect::Path(path.to_owned())) {
            return Ok(Some(PackageFile::Coming));
        }

        let PackageFileFact::File { name, version } = facts.require(resource, &request)? else {
            return Ok(Some(PackageFile::Missing));
        };
        if name != resource.name() {
            let problem = resource.problem(&format!("{path} contains the package `{name}`"));
            return Err(problem.expected("expected the package of that name"));
        }
        Ok(Some(PackageFile::Version(version)))
    }
}

/// Asks for the name and version in a package file.
pub fn request_package_file(path: &str) -> FactRequest {
    FactRequest::typed::<PackageFileFact>("package_file", [path])
}

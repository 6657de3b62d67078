//! The source of a `package`: a suite, a repository, or a package file on the node.

use crate::resource::shared::*;
use lazy_regex::regex_is_match;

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
        if !regex_is_match!("^[A-Za-z0-9._+~/][A-Za-z0-9._+~/-]*$", &source) {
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
        if let PackageSource::File(path) = self { Some(request_package_file(path)) } else { None }
    }

    /// The version in the package file, if it is known.
    pub fn find_version(&self, facts: &Facts) -> Option<String> {
        let PackageFileFact::File { version, .. } = facts.read(&self.request()?).ok()? else { return None };
        (!version.is_empty()).then_some(version)
    }
}

impl PackageFile {
    /// Fails if the file at `path` is not the package that `resource` names.
    pub fn read(path: &str, resource: &dyn Resource, facts: &Facts, effects: &PlannedEffects) -> Result<Self, Problem> {
        if effects.has(&Effect::Path(path.to_owned())) {
            return Ok(PackageFile::Coming);
        }

        match facts.require(resource, &request_package_file(path))? {
            PackageFileFact::Missing => Ok(PackageFile::Missing),
            PackageFileFact::File { name, version } if name == resource.name() => Ok(PackageFile::Version(version)),
            PackageFileFact::File { name, .. } => Err(resource
                .problem(&format!("{path} contains the package `{name}`"))
                .expected("expected the package of that name")),
        }
    }
}

/// Asks for the name and version in a package file.
pub fn request_package_file(path: &str) -> FactRequest {
    FactRequest::typed::<PackageFileFact>("package_file", [path])
}

//! The attributes of a `package`.

use super::debconf_answers::DebconfAnswers;
use super::package_source::PackageSource;
use crate::resource::shared::declarations::attributes;
use crate::resource::shared::*;

#[derive(Debug, Attributes, Wanted)]
pub struct PackageAttributes {
    /// `latest` also upgrades the package, `absent` removes it, and `purged` removes its configuration too.
    pub ensure: PackageEnsure,
    /// An exact version, or a prefix such as `1.2*`.
    #[attribute(if_omitted = "any version")]
    pub version: Option<String>,
    /// A suite such as `bookworm-backports`, a repository's name, or the path of a `.deb` or `.rpm` file on the node.
    pub source: Option<PackageSource>,
    /// `no` leaves out the packages that this package recommends.
    #[attribute(if_omitted = "the node's setting")]
    recommends: Option<bool>,
    /// Side effects to permit, which suil refuses otherwise.
    #[attribute(not_wanted)]
    pub allow: Vec<SideEffect>,
    /// Other packages; if the node has one of them, this package is not installed.
    pub instead: Vec<String>,
    /// Answers for the installation on Debian, each as `QUESTION TYPE: ANSWER`.
    pub debconf: Option<DebconfAnswers>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Choice)]
pub enum PackageEnsure {
    Present,
    Absent,
    Latest,
    /// Removed, with its configuration files.
    Purged,
}

impl PackageEnsure {
    pub fn removes(self) -> bool {
        matches!(self, PackageEnsure::Absent | PackageEnsure::Purged)
    }
}

/// An additional change that a transaction may make.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Choice)]
pub enum SideEffect {
    Removals,
    Downgrades,
    Held,
    Repair,
}

impl AttributeValue for Vec<SideEffect> {
    const TYPE: AttributeType = AttributeType::Texts;
    const CHOICES: &'static [&'static str] = SideEffect::WORDS;
    const DEFAULT: AttributeDefault = AttributeDefault::Nothing;
    const EMPTY: Option<Self> = Some(Vec::new());

    fn read(given: &GivenAttribute<'_>) -> Result<Self, Problem> {
        let refuse = |word: &str| {
            let expected = format!("expected some of {}", SideEffect::WORDS.join(", "));
            let problem = given.problem(&format!("contains `{word}`")).expected(expected);
            attributes::add_suggestion(problem, word, SideEffect::WORDS)
        };
        given.list()?.iter().map(|word| SideEffect::from_word(word).ok_or_else(|| refuse(word))).collect()
    }
}

impl PackageAttributes {
    /// Reads the attributes, and checks the name of the package and that no attributes contradict each other.
    pub fn read_checked(from: &ResourceAttributes<'_>) -> Result<PackageAttributes, Problem> {
        if let Err(problem) = check_name(from, from.name) {
            // A common slip is to write several packages as one name, such as `git, curl`.
            let mut names = from.name.split([' ', ',']).filter(|name| !name.is_empty());
            let is_list = names.all(|name| check_name(from, name).is_ok());
            let help = "write one entry for each package, or `tools: !CODE package(\"git\", \"curl\")`; suil installs them together";
            return Err(if is_list { problem.help(help) } else { problem });
        }

        let mut attributes = PackageAttributes::read(from)?;
        if let Some(version) = &attributes.version {
            check_word(from, "`version`", version, Some('*'))?;
        }
        if let Some(problem) = attributes.find_contradiction(from) {
            return Err(problem.expected("expected one of the two"));
        }
        attributes.instead.iter().try_for_each(|name| check_name(from, name))?;

        // These values do the same as an omitted attribute, so they are not part of the wanted state.
        attributes.recommends.take_if(|recommends| *recommends);
        attributes.debconf.take_if(|answers| answers.questions.is_empty());
        Ok(attributes)
    }

    fn find_contradiction(&self, from: &ResourceAttributes<'_>) -> Option<Problem> {
        if self.version.is_some() && self.ensure != PackageEnsure::Present {
            let problem = from.problem("it has a `version`, but `ensure` is not `present`");
            return Some(problem.about_attribute("version").about_attribute("ensure"));
        }

        let source = self.source.as_ref()?;
        if self.version.is_some() {
            let problem = from.problem("it has a `source` and a `version`");
            return Some(problem.about_attribute("source").about_attribute("version"));
        }
        if self.ensure.removes() {
            let problem = from.problem(&format!("it is {}, but has a `source`", self.ensure.word()));
            return Some(problem.about_attribute("source"));
        }

        let upgrades_file = self.ensure == PackageEnsure::Latest && matches!(source, PackageSource::File(_));
        upgrades_file.then(|| from.attribute_problem("ensure", "is `latest`, but `source` is a file"))
    }

    /// The options for the shell function `package_change`.
    pub fn list_options(&self) -> Vec<String> {
        let no_recommends = (self.recommends == Some(false)).then_some("no-recommends");
        self.allow.iter().map(|effect| effect.word()).chain(no_recommends).map(str::to_owned).collect()
    }
}

fn check_name(from: &ResourceAttributes<'_>, name: &str) -> Result<(), Problem> {
    check_word(from, "the name", name, None)
}

/// Allows only characters that are safe in a shell, because scripts do not quote names and versions.
fn check_word(from: &ResourceAttributes<'_>, what: &str, word: &str, wildcard: Option<char>) -> Result<(), Problem> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "+._:~^/-".contains(c) || Some(c) == wildcard;
    if !word.is_empty() && !word.starts_with('-') && word.chars().all(is_allowed) {
        return Ok(());
    }

    let problem = from.problem(&format!("{what} `{}` is not valid for a package", word.escape_debug()));
    Err(problem.about_value(word).expected("expected letters, digits and `+._:~^/-`"))
}

//! `package`: installed, removed, purged, the latest or a given version, with the node's own package tool.

use super::debconf_answers::DebconfAnswers;
use super::installed_package::{InstalledPackage, PackageState, version_fits};
use super::package_source::{PackageFile, PackageSource};
use super::package_transaction::{PackageAction, PackageStep, PackageTransaction, RETURNS_AS_NEW, STAYS, join_changes};
use crate::common_methods;
use crate::resource::AttributeType::{Flag, Pairs, Text, Texts};
use crate::resource::fact_simulation::simulate_answer;
use crate::resource::files::{file_access, path};
use crate::resource::node_memory::{NodeMemory, digest_declaration, name_subject};
use crate::resource::*;

pub const KIND: ResourceKind = ResourceKind {
    name: "package",
    purpose: "Installs or removes a package.",
    naming: ResourceNaming { placeholder: "NAME", meaning: "the name of one package" },
    attributes: ATTRIBUTES,
    build,
    join: Some(join_changes),
    facts: &[
        ("package", &["tool lines provided_by"]),
        ("candidate", &["version"]),
        ("package_file", &["state=missing", "state=file name version"]),
    ],
    footprint: |_| Footprint::NODE,
    tools: &[],
    failure: FailedChange::Partial,
    undo: UndoRule::BY_CHANGE,
    removal: Some(RemovalRule::by_ensure(
        RemovalTurn::Packages,
        RemovalGuard::Login(|name, _| file_access::PACKAGES.contains(&name)),
    )),
    mount_order: MountOrder::Tool,
};

const ATTRIBUTES: &[Attribute] = &[
    Text.named(
        "ensure",
        "`latest` also upgrades the package, `absent` removes it, and `purged` removes its configuration too",
    )
    .one_of(&["present", "absent", "latest", "purged"]),
    Text.named("version", "an exact version, or a prefix such as `1.2*`").if_omitted("any version"),
    Text.named(
        "source",
        "a suite such as `bookworm-backports`, a repository's name, or the path of a `.deb` or `.rpm` file on the node",
    ),
    Flag.named("recommends", "`no` leaves out the packages that this package recommends")
        .if_omitted("the node's setting"),
    Texts.named("allow", "side effects to permit, which suil refuses otherwise").some_of(ALLOW),
    Texts.named("instead", "other packages; if the node has one of them, this package is not installed"),
    Pairs.named("debconf", "answers for the installation on Debian, each as `QUESTION TYPE: ANSWER`"),
];

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum PackageEnsure {
    Present,
    Latest,
    Absent,
    /// Removed, with its configuration files.
    Purged,
}

/// The additional changes that a transaction may make.
const ALLOW: &[&str] = &["removals", "downgrades", "held", "repair"];

#[derive(Debug)]
struct PackageResource {
    common: CommonAttributes,
    ensure: PackageEnsure,
    version: Option<String>,
    source: Option<PackageSource>,
    /// With [`NO_RECOMMENDS`] if the packages that it recommends are not wanted.
    allow: Vec<String>,
    /// Other packages that do the same job. If the node has one of them, this one is not installed.
    instead: Vec<String>,
    answers: Option<DebconfAnswers>,
}

/// The word for the scripts that leaves out recommended packages.
const NO_RECOMMENDS: &str = "no-recommends";

fn build(from: &ResourceAttributes<'_>) -> Result<Arc<dyn Resource>, Problem> {
    if let Err(problem) = check_word(from, "the name", from.name, None) {
        let mut names = from.name.split([' ', ',']).filter(|name| !name.is_empty());
        let is_list = names.all(|name| check_word(from, "the name", name, None).is_ok());
        let help = is_list.then(|| "write one entry for each package; suil still installs them together".to_owned());
        return Err(Problem { help, ..problem });
    }

    let version = from.text("version")?;
    if let Some(version) = &version {
        check_word(from, "`version`", version, Some('*'))?;
    }
    let ensure = match from.choice("ensure")? {
        "absent" => PackageEnsure::Absent,
        "purged" => PackageEnsure::Purged,
        "latest" => PackageEnsure::Latest,
        _ => PackageEnsure::Present,
    };
    if version.is_some() && ensure != PackageEnsure::Present {
        return Err(from
            .problem("it has a `version`, but `ensure` is not `present`")
            .about_attribute("version")
            .about_attribute("ensure")
            .expected("expected one of the two"));
    }
    let mut allow = from.list("allow")?.unwrap_or_default();
    if let Some(unknown) = allow.iter().find(|word| !ALLOW.contains(&word.as_str())) {
        let problem = from
            .attribute_problem("allow", &format!("contains `{unknown}`"))
            .expected(format!("expected some of {}", ALLOW.join(", ")));
        return Err(attributes::add_suggestion(problem, unknown, ALLOW));
    }
    if from.boolean("recommends")? == Some(false) {
        allow.push(NO_RECOMMENDS.to_owned());
    }
    let source = PackageSource::read(from)?;
    let instead = from.list("instead")?.unwrap_or_default();
    instead.iter().try_for_each(|name| check_word(from, "the name", name, None))?;
    Ok(Arc::new(PackageResource {
        common: from.common(from.name)?,
        ensure,
        version,
        source,
        allow,
        instead,
        answers: DebconfAnswers::read(from)?,
    }))
}

pub fn request_package(name: &str) -> FactRequest {
    FactRequest::new("package", [name])
}

pub fn to_package_id(name: &str) -> ResourceId {
    ResourceId::new(KIND.name, name)
}

fn list_effects_of_installation(name: &str) -> Vec<Effect> {
    let mut effects = vec![Effect::Package(name.to_owned()), Effect::NewPackage(name.to_owned())];
    if adds_repository(name) {
        effects.push(Effect::Repository(name.to_owned()));
    }
    effects
}

/// True for names such as `epel-release`, `centos-release-ceph` and `pgdg-redhat-repo`. Only the name can tell, since the
/// package may be a file that is not on the node yet.
pub fn adds_repository(name: &str) -> bool {
    name != "lsb-release" && name.split('-').skip(1).any(|word| ["release", "repo", "repos"].contains(&word))
}

/// Names and versions are not quoted in scripts.
fn check_word(from: &ResourceAttributes<'_>, what: &str, word: &str, wildcard: Option<char>) -> Result<(), Problem> {
    let good = |c: char| c.is_ascii_alphanumeric() || "+._:~^/-".contains(c) || Some(c) == wildcard;
    if !word.is_empty() && !word.starts_with('-') && word.chars().all(good) {
        return Ok(());
    }
    Err(from
        .problem(&format!("{what} `{}` is not valid for a package", word.escape_debug()))
        .about_value(word)
        .expected("expected letters, digits and `+._:~^/-`"))
}

impl PackageResource {
    /// The answers of a new declaration for a package that was set up before, and prefers its own files.
    fn find_late_answers(&self, facts: &Facts) -> Option<&DebconfAnswers> {
        let answers = self.answers.as_ref().filter(|_| self.is_wanted())?;
        let found = InstalledPackage::find(self.name(), facts).ok().filter(|found| found.tool == PackageTool::Apt)?;

        let applied = self.read_applied_digest(facts);
        let is_unchanged =
            [false, true].iter().any(|has_secret| applied == Some(digest_declaration(self, *has_secret, facts)));
        (!is_unchanged && matches!(found.state, PackageState::Installed | PackageState::Leftovers)).then_some(answers)
    }

    fn read_applied_digest(&self, facts: &Facts) -> Option<String> {
        NodeMemory::read(facts).find_note(&name_subject(self))?.declared.clone()
    }

    /// debconf forgets passwords. But if a changed declaration has nothing except answers, then its answers have changed.
    fn has_only_new_answers(&self, facts: &Facts) -> bool {
        self.declaration().attributes.as_map().is_some_and(|attributes| attributes.len() == 1)
            && self.read_applied_digest(facts).is_some()
    }
}

impl Resource for PackageResource {
    common_methods!("package");

    fn requests(&self) -> Vec<FactRequest> {
        // The last answer is stored as its state.
        let mut requests: Vec<FactRequest> = self.request_others().chain([self.request()]).collect();
        if self.ensure == PackageEnsure::Latest {
            requests.push(self.candidate_request());
        }
        requests.extend(self.source.as_ref().and_then(PackageSource::request));
        requests
    }

    fn wanted(&self) -> PlainValue {
        let ensure = match self.ensure {
            PackageEnsure::Present => "present",
            PackageEnsure::Latest => "latest",
            PackageEnsure::Absent => "absent",
            PackageEnsure::Purged => "purged",
        };
        let mut wanted =
            PlainValue::from_iter([("name", PlainValue::from(self.name())), ("ensure", PlainValue::from(ensure))]);
        if let Some(version) = &self.version {
            wanted.set("version", version);
        }
        if let Some(source) = &self.source {
            wanted.set("source", source.text());
        }
        if self.allows(NO_RECOMMENDS) {
            wanted.set("recommends", false);
        }
        if !self.instead.is_empty() {
            wanted.set("instead", self.instead.iter().map(PlainValue::from).collect::<PlainValue>());
        }
        if let Some(answers) = &self.answers {
            wanted.set("debconf", suil_base::core::digest::sha256(answers.selections.as_bytes()));
        }
        wanted
    }

    fn hashed_contents(&self) -> Vec<&[u8]> {
        self.answers.iter().map(|answers| answers.selections.as_bytes()).collect()
    }

    /// The answers never reach a package that others have installed.
    fn find_public_secret(&self, facts: &Facts) -> Option<PublicSecret> {
        let question = self.answers.as_ref()?.public_question.as_ref()?;
        let found = InstalledPackage::find(self.name(), facts).ok()?;
        let gets_answers =
            found.state != PackageState::Installed || NodeMemory::read(facts).managed.is_made(&self.id());

        (found.tool == PackageTool::Apt && gets_answers).then(|| PublicSecret {
            whereabouts: format!("in the answer to `{question}`, which all users can read in /var/cache/debconf"),
            remedy: "give the answer the type `password`, or write the secret with a `file`".to_owned(),
        })
    }

    /// Once a package is installed, its own files decide, and it may have erased a password.
    /// debconf forgets most passwords, so the node cannot tell whether one is new.
    fn warn(&self, facts: &Facts) -> Option<Problem> {
        let answers = self.find_late_answers(facts)?;
        let what =
            format!("package `{}` has been set up already, so a new password in `debconf` has no effect", self.name());
        (!answers.password_questions.is_empty() && !self.has_only_new_answers(facts))
            .then(|| Problem::warning(what).help("set it with the package's own tools"))
    }

    fn find_obstacle(&self, facts: &Facts) -> Option<Obstacle> {
        let answers = self.find_late_answers(facts)?;
        let mut words = Vec::from_iter(answers.public_answers.iter().flatten().map(String::as_str));
        if self.has_only_new_answers(facts) {
            words.extend(answers.password_questions.iter().flat_map(|question| [question.as_str(), "-"]));
        }
        if words.is_empty() {
            return None;
        }

        let what = "its settings are on the node already, so a new answer in `debconf` would have no effect";
        let help = "take that answer out of `debconf`, and set it in the package's own files. Or apply once with `ensure: purged`, \
                    which deletes its settings and may delete its data";
        Some(Obstacle::new(["print_new_answers"].into_iter().chain(words), what, help))
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let read =
            |name: &String| InstalledPackage::find(name, facts).map_err(|words| self.unknown_state_problem(&words));
        let found = read(&self.common.name)?;
        let others: Vec<InstalledPackage> = self.instead.iter().map(read).collect::<Result<_, _>>()?;
        let has_other = others.iter().any(|other| other.state == PackageState::Installed);
        match self.ensure {
            PackageEnsure::Present | PackageEnsure::Latest if has_other => Ok(Vec::new()),
            PackageEnsure::Present | PackageEnsure::Latest => {
                let file = match &self.source {
                    Some(source) => source.read_file(self, facts, effects)?,
                    None => None,
                };
                self.install(facts, &found, file.as_ref(), force)
            }
            PackageEnsure::Absent | PackageEnsure::Purged => self.remove(&found, effects),
        }
    }

    fn simulate(&self, facts: &mut Facts) {
        let candidate = facts.known_fields(&self.candidate_request()).ok().and_then(|fields| fields.text("version"));
        let file = self.source.as_ref().and_then(PackageSource::request);
        let file = file.and_then(|request| facts.known_fields(&request).ok()?.text("version"));
        let wanted = self.version.clone().or(file).or(candidate).filter(|version| !version.is_empty());
        let family = facts.family.clone();
        let database = PackageTool::for_family(&family).unwrap_or_default().rules().database;
        simulate_answer(facts, &self.request(), &[("tool", database)], |fields| {
            let absent = matches!(self.ensure, PackageEnsure::Absent | PackageEnsure::Purged);
            let found = InstalledPackage::read(fields, &family).unwrap_or_default();
            let there = found.versions.first().filter(|_| found.state == PackageState::Installed);
            let version = wanted.as_ref().or(there).map_or("0", String::as_str).replace('*', "");
            let line =
                if absent { String::new() } else { (found.tool.rules().format_installed)(self.name(), &version) };
            fields.set("lines", line);
            fields.0.remove("there");
        });
    }
}

/// A change of one package, and the arguments of `package_change` on the node.
struct PackageChange<'a> {
    verb: OperationVerb,
    /// The verb of the title, and its object.
    title: (&'static str, String),
    /// The new state in the diff.
    after: Option<String>,
    action: PackageAction,
    allow: &'a [String],
    /// The name, or `NAME=VERSION`.
    spec: &'a str,
}

/// The version to install. `None`: any.
struct VersionChoice {
    version: Option<String>,
    /// True if the installed version fits.
    fits: bool,
    /// True if `version` is newer than the installed one, for `latest`.
    newer: bool,
}

impl PackageResource {
    fn request(&self) -> FactRequest {
        request_package(self.name())
    }

    fn request_others(&self) -> impl Iterator<Item = FactRequest> {
        self.instead.iter().map(|name| request_package(name))
    }

    fn candidate_request(&self) -> FactRequest {
        FactRequest::new("candidate", [self.common.name.as_str()])
    }

    fn problem(&self, what: &str) -> Problem {
        let problem = Problem::new(format!("package `{}`: {what}", self.name()));
        match self.common.place {
            Some(place) => problem.at(place),
            None => problem,
        }
    }

    fn unknown_state_problem(&self, words: &str) -> Problem {
        self.problem("it is not known whether it is installed").note(format!("the node reported: {}", words.trim()))
    }

    fn install(
        &self,
        facts: &Facts,
        found: &InstalledPackage,
        file: Option<&PackageFile>,
        force: bool,
    ) -> Result<Vec<ResourceChange>, Problem> {
        let tool = found.tool.rules();
        let VersionChoice { version, fits, newer } = self.choose_version(facts, found, file)?;
        if fits && !newer && !force {
            let is_dependency = found.is_dependency && found.state == PackageState::Installed;
            return Ok(is_dependency.then(|| self.keep(found)).into_iter().collect());
        }
        let changes = !fits || newer;
        if found.held && changes && !self.allows("held") {
            return Err(self.held_problem(found, &format!("cannot become {}", version.as_deref().unwrap_or("present"))));
        }
        let mut allow = self.allow.clone();
        if matches!(found.state, PackageState::Broken(_)) && !self.allows("repair") {
            allow.push("repair".to_owned());
        }
        let star = version.as_deref().and_then(|version| version.split_once('*'));
        if !tool.has_inner_star && star.is_some_and(|(_, behind)| !behind.is_empty()) {
            return Err(self
                .problem(&format!("{} allows `*` only at the end of `version`", tool.name))
                .help("write it like `1.26*`"));
        }
        let spec = match &version {
            Some(_) if newer && !tool.upgrades_by_version => self.name().to_owned(),
            Some(version) if newer || self.source.is_none() => format!("{}={version}", self.name()),
            _ => self.build_source_spec(found, file)?,
        };
        let shown = match &self.source {
            Some(source) if !newer => format!(" from {}", source.text()),
            _ => version.as_ref().map(|version| format!(" {version}")).unwrap_or_default(),
        };
        let (verb, word) = match found.state {
            PackageState::Absent | PackageState::Leftovers => (OperationVerb::Create, "install"),
            PackageState::Installed => (OperationVerb::Change, "install"),
            PackageState::Broken(_) => (OperationVerb::Change, "repair"),
        };
        let after = match file {
            Some(PackageFile::Coming) => "the version in the file".to_owned(),
            _ => version.unwrap_or_else(|| "installed".to_owned()),
        };
        let change = PackageChange {
            verb,
            title: (word, format!("{}{shown}", self.name())),
            after: Some(after),
            action: if newer && !tool.upgrades_by_version { PackageAction::Latest } else { PackageAction::Install },
            allow: &allow,
            spec: &spec,
        };
        let judged_then = (file == Some(&PackageFile::Coming))
            .then(|| ChangeNote::Precondition("the version is known only then".to_owned()));

        let mut change = ResourceChange { judged_then, ..self.change(found, change) };
        if found.tool == PackageTool::Apt
            && let Some(answers) = &self.answers
        {
            answers.add_to(&mut change);
        }
        Ok(vec![change])
    }

    /// Decides which version is wanted, and whether the installed one fits.
    fn choose_version(
        &self,
        facts: &Facts,
        found: &InstalledPackage,
        file: Option<&PackageFile>,
    ) -> Result<VersionChoice, Problem> {
        let mut version = match file {
            Some(PackageFile::Version(version)) => Some(version.clone()),
            _ => self.version.clone(),
        };
        let fits = match (&found.state, &version) {
            _ if file == Some(&PackageFile::Coming) => false,
            (PackageState::Installed, Some(wanted)) => {
                found.versions.iter().any(|there| version_fits(found.tool, wanted, there))
            }
            (PackageState::Installed, None) => true,
            (PackageState::Absent | PackageState::Leftovers, None) => !found.provided_by.is_empty(),
            _ => false,
        };
        let mut newer = false;
        if self.ensure == PackageEnsure::Latest && found.state == PackageState::Installed {
            let fields =
                facts.known_fields(&self.candidate_request()).map_err(|words| self.unknown_state_problem(&words))?;
            let offered = fields.text("version").filter(|offered| !offered.is_empty());
            if let Some(offered) = offered.filter(|offered| !found.versions.contains(offered)) {
                newer = true;
                version = Some(offered);
            }
        }
        Ok(VersionChoice { version, fits, newer })
    }

    /// The argument of `package_change` for the newest version of the source, or of any repository.
    ///
    /// # Errors
    /// The package file does not exist, or the tool cannot choose a source.
    fn build_source_spec(&self, found: &InstalledPackage, file: Option<&PackageFile>) -> Result<String, Problem> {
        let Some(source) = &self.source else { return Ok(self.name().to_owned()) };
        if !found.tool.rules().takes_source {
            let what = format!("`source` is not supported with {}", found.tool.rules().name);
            return Err(self.problem(&what).expected("expected apt, dnf or zypper on the node"));
        }
        if file == Some(&PackageFile::Missing) {
            return Err(self
                .problem(&format!("{} does not exist on the node", source.text()))
                .help("declare a `download` of it before the package"));
        }
        Ok(format!("{}@{}", self.name(), source.text()))
    }

    /// Marks a package that was installed as a dependency as manually installed, so that it stays without the other
    /// package.
    fn keep(&self, found: &InstalledPackage) -> ResourceChange {
        let change = PackageChange { allow: &[], ..self.named_change(OperationVerb::Change, PackageAction::Keep) };
        let change = self.change(found, change);
        let before = format!("{}, only as a dependency", found.versions.join(", "));
        let diff =
            ResourceDiff::default().attribute(self.name(), Some(before), Some("installed for itself".to_owned()));
        let remarks = vec![("note", "nothing is installed; the package is only protected from autoremove".to_owned())];
        ResourceChange { diff, remarks, brings: Vec::new(), guards_access: false, ..change }
    }

    fn remove(&self, found: &InstalledPackage, effects: &PlannedEffects) -> Result<Vec<ResourceChange>, Problem> {
        let purge = self.ensure == PackageEnsure::Purged && found.tool.rules().purges;
        let is_absent = found.state == PackageState::Absent || (found.state == PackageState::Leftovers && !purge);
        if is_absent && effects.any_new_package_but(self.name()) {
            // Another package may depend on it, or recommend it.
            let after = Some("absent".to_owned());
            let change = PackageChange { after, ..self.named_change(OperationVerb::Remove, PackageAction::Avoid) };
            let change = self.change(found, change);
            let judged_then = Some(ChangeNote::Precondition(path::AFTER_INSTALL.to_owned()));
            let guard = Some(super::package_transaction::build_avoid_guard(found.tool, [self.name()]));
            return Ok(vec![ResourceChange { brings: Vec::new(), judged_then, guard, ..change }]);
        }
        match found.state {
            PackageState::Absent => return Ok(Vec::new()),
            PackageState::Leftovers if !purge => return Ok(Vec::new()),
            _ => {}
        }
        if found.held && !self.allows("held") {
            return Err(self.held_problem(found, "cannot be removed"));
        }
        let action = if purge { PackageAction::Purge } else { PackageAction::Remove };
        let change = self.change(found, self.named_change(OperationVerb::Remove, action));
        Ok(vec![ResourceChange { brings: Vec::new(), ..change }])
    }

    /// A change whose action is the first word of its title, for any version of the package.
    fn named_change(&self, verb: OperationVerb, action: PackageAction) -> PackageChange<'_> {
        let title = (action.word(), self.name().to_owned());
        PackageChange { verb, title, after: None, action, allow: &self.allow, spec: self.name() }
    }

    fn change(&self, found: &InstalledPackage, change: PackageChange<'_>) -> ResourceChange {
        let PackageChange { verb, title, after, action, allow, spec } = change;
        let was_dependency = found.is_dependency && verb != OperationVerb::Create;
        let step = PackageStep {
            action,
            allow: allow.to_vec(),
            spec: spec.to_owned(),
            title: Some(title.clone()),
            was_dependency,
        };
        let title = format!("{} {}", title.0, title.1);
        let transaction = PackageTransaction::new(found.tool, vec![step]);
        let undo = match (action, verb) {
            _ if allow.iter().any(|word| word == "removals" || word == "downgrades") => {
                Undo::never("other packages that it removes or downgrades do not return")
            }
            (PackageAction::Purge, _) => Undo::never("a purge deletes the settings and data of a package"),
            (PackageAction::Install | PackageAction::Latest, OperationVerb::Change) => Undo::never(UndoLimit::UPGRADE),
            _ => Undo::needless(),
        };
        let is_new = verb == OperationVerb::Create;
        let state = match action {
            _ if is_new => Some(NodeState::NewUnits),
            PackageAction::Install | PackageAction::Latest => Some(NodeState::Version(self.name().to_owned())),
            _ => None,
        };
        let version =
            action.removes().then(|| (format!("the version and the services of {}", self.name()), RETURNS_AS_NEW));
        ResourceChange {
            verb,
            title,
            undo: Undo {
                states: Vec::from_iter(state),
                stays: Vec::from_iter(is_new.then(|| (self.id().to_string(), STAYS)).or(version)),
                script: transaction.build_undo_script().or(undo.script),
                ..undo
            },
            diff: ResourceDiff::default().attribute(self.name(), found.describe(), after),
            action: ActionCode::Packages(transaction).into(),
            brings: match verb {
                OperationVerb::Create => list_effects_of_installation(self.name()),
                _ => vec![Effect::Package(self.name().to_owned())],
            },
            guards_access: file_access::PACKAGES.contains(&self.name()),
            ..ResourceChange::default()
        }
    }

    fn allows(&self, word: &str) -> bool {
        self.allow.iter().any(|allowed| allowed == word)
    }

    fn held_problem(&self, found: &InstalledPackage, what: &str) -> Problem {
        let release = found.tool.rules().release_hold;
        self.problem(&format!("it is held at {} on the node and {what}", found.versions.join(", ")))
            .help(format!("release it on the node ({release}), or set `allow = [\"held\"]`"))
    }
}

//! A node for the checks: a real module and its real plan, with facts and evidence that a test writes by hand.

use crate::catalogue::{Catalogue, NodeSelection, Workspace};
use crate::plan::review::evidence::{NodeEvidence, PlanEvidence, PlanPurpose, ReviewInput};
use crate::plan::{
    CollectedFacts, DeclaredResources, DesiredState, FactAnswer, FactFields, FactRequest, Facts, ForceReason,
    Leftovers, ModuleFilter, ModuleHistory, ModuleSet, NodePlan, Vault, node_memory::NodeMemory,
};
use crate::resource::add_absent_facts;
use std::fs;
use suil_base::core::Mask;
use suil_base::data::{SecretKeys, secret::encrypt};

pub const NODE: &str = "web";

pub struct ReviewCase {
    pub desired: DesiredState,
    pub facts: Facts,
    pub collected: CollectedFacts,
    pub plan: NodePlan,
    pub node_evidence: NodeEvidence,
    pub plan_evidence: PlanEvidence,
    pub purpose: PlanPurpose,
}

impl ReviewCase {
    /// A node whose only module returns these resources. None of them exists yet.
    pub fn new(resources: &str) -> ReviewCase {
        ReviewCase::with_modules(&[resources])
    }

    pub fn with_modules(resources: &[&str]) -> ReviewCase {
        let names = Vec::from_iter((0..resources.len()).map(|number| format!("m{number}")));

        let mut files = Vec::new();
        for (name, resources) in names.iter().zip(resources) {
            let main = format!("todo_scope = 'node'\ndef resources(config):\n    return [{resources}]\n");
            files.push((format!("modules/{name}/code/main.star"), main));
            files.push((format!("modules/{name}/code/config.star"), "Config = schema()\n".to_owned()));
        }
        ReviewCase::open(&format!("modules: [{}]\n", names.join(", ")), files)
    }

    /// A node with this data for stock modules. `SECRET` in it becomes an encrypted value, and so does `ESCAPED`, which has a backslash.
    pub fn with_data(data: &str) -> ReviewCase {
        ReviewCase::open(data, Vec::new())
    }

    fn open(data: &str, mut files: Vec<(String, String)>) -> ReviewCase {
        let keys = SecretKeys::parse(&SecretKeys::generate_file_text(), "a test").expect("a key");
        let [secret, escaped] = ["open-sesame-4711", "open\\%sesame"]
            .map(|text| encrypt(text.as_bytes(), &keys.recipients()).expect("a secret").marker());

        files.push(("data/common.yaml".to_owned(), String::new()));
        files.push(("data/roles/site.yaml".to_owned(), data.replace("SECRET", &secret).replace("ESCAPED", &escaped)));
        let node = "role: site\ndeployment: {transport: local}\n";
        files.push((format!("data/nodes/{NODE}.yaml"), node.to_owned()));
        files.push((format!("facts/{NODE}/suil.yaml"), "facts: {family: debian, release: 12}\n".to_owned()));

        let folder = tempfile::tempdir().expect("a folder");
        for (path, text) in files {
            let path = folder.path().join(path);
            fs::create_dir_all(path.parent().expect("a parent")).and_then(|()| fs::write(&path, text)).expect("a file");
        }

        let workspace = Workspace::open(folder.path()).expect("a workspace");
        let catalogue = Catalogue::build(&workspace, &NodeSelection::node(NODE)).expect("a catalogue");
        let modules = ModuleSet::open(workspace.library());
        let vault = Vault::new(Some(keys), Mask::new());
        let desired = DesiredState::evaluate(&catalogue.entries[0], &modules, &vault, "deploy", &ModuleFilter::new());

        let mut case = ReviewCase {
            desired: desired.expect("valid modules"),
            facts: Facts { family: "debian".to_owned(), ssh_user: "deploy".to_owned(), ..Facts::default() },
            collected: CollectedFacts::new(),
            plan: NodePlan::default(),
            node_evidence: NodeEvidence::default(),
            plan_evidence: PlanEvidence::default(),
            purpose: PlanPurpose::Apply,
        };
        add_absent_facts(&mut case.facts, &Vec::from_iter(case.desired.resources().cloned()));
        case.answer(FactRequest::new("owed", ["-"]), &[("state", "nothing")]).remember("")
    }

    pub fn answer(mut self, request: FactRequest, fields: &[(&str, &str)]) -> ReviewCase {
        self.facts.insert(request, FactAnswer::Known(FactFields::from_pairs(fields.iter().copied())));
        self.plan_again()
    }

    /// Sets these fields in each answer of this kind. With a subject, only in the answers about it.
    pub fn change(mut self, kind: &str, subject: Option<&str>, fields: &[(&str, &str)]) -> ReviewCase {
        for (request, answer) in &mut self.facts.answers {
            let is_meant = subject.is_none_or(|subject| request.args.first().is_some_and(|first| first == subject));
            if let (true, FactAnswer::Known(known)) = (request.kind == kind && is_meant, answer) {
                fields.iter().for_each(|(name, value)| known.set(name, *value));
            }
        }
        self.plan_again()
    }

    /// Makes the node have a file of root with this text.
    pub fn with_file(self, path: &str, mode: &str, text: &str) -> ReviewCase {
        let owner = [("uid", "0"), ("gid", "0"), ("owner", "root"), ("group", "root"), ("links", "1")];
        let (size, sha256) = (text.len().to_string(), suil_base::core::digest::sha256(text.as_bytes()));
        let file = [("type", "file"), ("mode", mode), ("content", text), ("size", &size), ("sha256", &sha256)];
        self.change("path", Some(path), &[owner, file].concat())
    }

    /// Gives the node this list of managed resources, and prunes what the data lacks.
    pub fn remember(mut self, list: &str) -> ReviewCase {
        self = self.answer(FactRequest::new("managed", [NODE]), &[("state", "something"), ("managed", list)]);
        let memory = NodeMemory::read(&self.facts);

        let resources = Vec::from_iter(self.desired.resources().cloned());
        let modules = Vec::from_iter(resources.iter().map(|resource| ("m0", resource)));
        let mut leftovers =
            Leftovers::find(&memory.managed, DeclaredResources::new(&resources), &modules, false, "deploy");
        leftovers.prune = true;
        add_absent_facts(&mut self.facts, &leftovers.removals());
        leftovers.revoke_listed_keys(&memory, &self.facts);

        self.desired.set_leftovers(leftovers, &memory, &self.facts);
        self.plan_again()
    }

    /// Changes the plan or the evidence. The plan is not made again afterwards.
    pub fn edit(mut self, change: impl FnOnce(&mut ReviewCase)) -> ReviewCase {
        change(&mut self);
        self
    }

    fn plan_again(mut self) -> ReviewCase {
        let history = ModuleHistory { force: ForceReason::No, owed: Default::default() };
        self.plan = self.desired.plan(&self.facts, &self.collected, &|_| history.clone());
        self
    }

    pub fn to_input(&self) -> ReviewInput<'_> {
        let ReviewCase { desired, facts, collected, plan, node_evidence, plan_evidence, purpose } = self;
        ReviewInput { plan, desired, facts, collected, node_evidence, plan_evidence, purpose: *purpose }
    }
}

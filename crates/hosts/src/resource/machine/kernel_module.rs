//! `kernel_module`: loads a kernel module now, and at every boot through a file in /etc/modules-load.d.
//!
//! This is the example to copy for a new kind. It has one type each for the attributes that a user declares, for the *fact* that the
//! node reports, and for the resource that compares the two. The shell functions that it names are in `collector/machine/`.

use crate::impl_declared;
use crate::resource::shared::*;
use lazy_regex::regex_is_match;

pub const KIND: ResourceKind = ResourceKind {
    name: "kernel_module",
    purpose: "Loads a kernel module, immediately and at every boot.",
    naming: ResourceNaming { placeholder: "NAME", meaning: "the module's name, as for `modprobe`" },
    attributes: KernelModuleAttributes::TABLE,
    build,
    join: None,
    footprint: |_| Footprint::NODE,
    tools: &[],
    failure: FailedChange::Restored,
    undo: UndoRule::Saves(|name| vec![NodeState::Value("kernel_module", name.to_owned())]),
    removal: Some(RemovalRule {
        // `--prune` removes a module that has left the data only if its change had set `creates`. `RemovalGuard::Never`
        // means that no further condition can keep it.
        creation: Creation::Stated,
        ..RemovalRule::by_ensure(RemovalTurn::Kernel, RemovalGuard::Never)
    }),
    // A mount may need the module, so the module stays before it in the plan.
    mount_order: MountOrder::Tool,
};

#[derive(Debug, Attributes, Wanted)]
struct KernelModuleAttributes {
    /// `absent` unloads the module, and stops loading it at boot.
    ensure: Ensure,
    /// `no` leaves the running kernel alone until the next boot.
    #[attribute(not_wanted, default = "yes")]
    now: bool,
}

/// The answer of the shell function `facts_kernel_module`.
#[derive(Fields)]
struct KernelModuleFact {
    loaded: LoadState,
    /// True if the module is loaded at boot.
    saved: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Choice)]
enum LoadState {
    No,
    Yes,
    #[choice(word = "built-in")]
    BuiltIn,
}

#[derive(Debug)]
struct KernelModuleResource {
    common: CommonAttributes,
    attributes: KernelModuleAttributes,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    if !regex_is_match!("^[A-Za-z0-9_][A-Za-z0-9_-]*$", from.name) {
        return Err(from
            .problem("this is not a valid name of a kernel module")
            .expected("expected letters, digits, `_` and `-`"));
    }
    Ok(Arc::new(KernelModuleResource { common: from.common(from.name)?, attributes: Attributes::read(from)? }))
}

impl_declared!(KernelModuleResource, KIND.name);

impl Resource for KernelModuleResource {
    /// The kernel treats `-` and `_` in a name as the same character.
    fn normal_name(&self) -> String {
        self.name().replace('-', "_")
    }

    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request()]
    }

    fn wanted(&self) -> PlainValue {
        self.attributes.to_named_wanted("name", self.name())
    }

    fn compare(&self, facts: &Facts, _effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let fact: KernelModuleFact = facts.require(self, &self.request())?;
        let (is_wanted, now) = (self.attributes.ensure.is_present(), self.attributes.now);
        let unloads_now = now && !is_wanted;
        if unloads_now && fact.loaded == LoadState::BuiltIn {
            return Err(self
                .problem("it is built into the node's kernel and cannot be unloaded")
                .help("remove it from the data, or set `now = False` to remove only its file"));
        }

        let mut diff = ResourceDiff::default();
        let is_loaded = fact.loaded != LoadState::No;
        if now && is_loaded != is_wanted {
            diff.add("loaded", Some(format_flag(is_loaded)), Some(format_flag(is_wanted)));
        }
        if fact.saved != is_wanted {
            diff.add("saved", Some(format_flag(fact.saved)), Some(format_flag(is_wanted)));
        }
        let is_forced = force && is_wanted;
        if diff.attributes.is_empty() && !is_forced {
            return Ok(Vec::new());
        }

        let (verb, title_verb, function) = match self.attributes.ensure {
            Ensure::Present => (OperationVerb::Change, "load", "kernel_module_load"),
            Ensure::Absent => (OperationVerb::Remove, "unload", "kernel_module_unload"),
        };
        let file = format!("/etc/modules-load.d/{}.conf", self.name());
        // The node keeps a copy of an existing file. The size only decides whether it is too large for that, and this
        // one is tiny.
        let old_file = if fact.saved { FoundFile::Size(0) } else { FoundFile::Missing };
        Ok(vec![ResourceChange {
            verb,
            creates: !fact.saved,
            replaces: vec![ReplacedFile::new(&file, old_file)],
            title: format!("{title_verb} the kernel module {}", self.name()),
            diff,
            action: OperationAction::call(function, [self.name(), if now { "now" } else { "later" }]),
            ..ResourceChange::default()
        }])
    }

    /// Changes the fact to what the node would report after the change.
    fn simulate(&self, facts: &mut Facts) {
        facts.simulate(&self.request(), |fact: &mut KernelModuleFact| {
            fact.saved = self.attributes.ensure.is_present();
            if self.attributes.now {
                fact.loaded = if fact.saved { LoadState::Yes } else { LoadState::No };
            }
        });
    }
}

impl KernelModuleResource {
    fn request(&self) -> FactRequest {
        FactRequest::typed::<KernelModuleFact>("kernel_module", [self.name()])
    }
}

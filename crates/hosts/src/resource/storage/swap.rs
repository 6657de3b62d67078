//! A `mount` with `type = "swap"`: keeps the line of /etc/fstab, and turns the swap on or off. Unlike the kind `swap`,
//! it does not create the swap area.

use super::mount_attributes::{MountAttributes, MountEnsure};
use super::mount_source::{self, FstabEntry, SourceKind, escape_fstab, unescape_fstab};
use crate::impl_declared;
use crate::resource::shared::*;
use suil_base::core::shell;

#[derive(Debug)]
pub struct SwapResource {
    common: CommonAttributes,
    /// The source as written in /etc/fstab.
    source: String,
    /// The wanted line of /etc/fstab; empty if the swap is absent.
    pub line: String,
    pub ensure: MountEnsure,
}

#[derive(Fields)]
pub struct SwapFact {
    /// True if the kernel uses the swap now.
    pub now: bool,
    /// The line that /etc/fstab has for the swap; empty if it has none.
    pub saved: String,
}

/// The start of the resource's name. It is followed by the source, which distinguishes several swaps.
pub const NAME_START: &str = "none: ";

pub fn build(from: &ResourceAttributes<'_>, attributes: &MountAttributes) -> BuiltResource {
    if !["none", "swap"].contains(&from.name) {
        return Err(from
            .problem("swap does not have a path")
            .expected("expected `mount(\"none\", type = \"swap\", source = …)`"));
    }

    let source = attributes.source.as_deref().and_then(non_empty).ok_or_else(|| from.missing_problem("source"))?;
    let common = from.common(format!("{NAME_START}{source}"))?;
    let (source, ensure) = (escape_fstab(source), attributes.ensure);
    let options = escape_fstab(attributes.options.as_deref().unwrap_or("sw"));

    let line = if ensure == MountEnsure::Absent { String::new() } else { format!("{source} none swap {options} 0 0") };
    Ok(Arc::new(SwapResource { common, source, line, ensure }))
}

impl_declared!(SwapResource, "mount");

impl Resource for SwapResource {
    fn uses_path(&self, folder: &str) -> bool {
        mount_source::names_path(&self.line, folder)
    }

    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request()]
    }

    fn wanted(&self) -> PlainValue {
        PlainValue::from_texts([("source", &*self.source), ("ensure", self.ensure.word()), ("fstab", &self.line)])
    }

    fn compare(&self, facts: &Facts, _effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let fact: SwapFact = facts.require(self, &self.request())?;
        let (saved, wanted) = (non_empty(&fact.saved), non_empty(&self.line));
        let is_wanted = wanted.is_some();

        // Only the options are compared, because the path and the two numbers have no meaning for swap.
        let read_options = |line| FstabEntry::parse(line).options;
        let mut diff = ResourceDiff::default();
        if saved.map(read_options) != wanted.map(read_options) {
            diff.add("/etc/fstab", saved, wanted);
        }
        // `present` only writes the line, and neither turns the swap on nor off.
        if self.ensure != MountEnsure::Present && fact.now != is_wanted {
            diff.add("used", Some(format_flag(fact.now)), Some(format_flag(is_wanted)));
        }
        let is_forced = force && is_wanted;
        if diff.attributes.is_empty() && !is_forced {
            return Ok(Vec::new());
        }

        let device = shell::quote(&self.device());
        // Without a wanted line, `swap_save` removes the line of this source.
        let save = format!("swap_save {}\n", shell::join([self.source.as_str()].into_iter().chain(wanted)));
        let (verb, title, script) = match self.ensure {
            MountEnsure::Absent => (OperationVerb::Remove, "remove the swap", format!("swap_off {device}\n{save}")),
            MountEnsure::Mounted => (OperationVerb::Change, "use the swap", format!("swap_on {device}\n{save}")),
            MountEnsure::Present => (OperationVerb::Change, "enter the swap", save),
        };
        let remark = (fact.now && is_wanted).then(|| ("options", "they take effect at the next boot".to_owned()));
        Ok(vec![ResourceChange {
            verb: if is_wanted && saved.is_none() { OperationVerb::Create } else { verb },
            title: format!("{title} {}", unescape_fstab(&self.source)),
            diff,
            action: OperationAction::script(script),
            remarks: Vec::from_iter(remark),
            replaces: vec![ReplacedFile::unseen("/etc/fstab")],
            undo: Undo::saves([NodeState::Value("swap", self.device())]),
            ..ResourceChange::default()
        }])
    }

    fn simulate(&self, facts: &mut Facts) {
        facts.simulate(&self.request(), |fact: &mut SwapFact| {
            fact.saved.clone_from(&self.line);
            if self.ensure != MountEnsure::Present {
                fact.now = self.ensure == MountEnsure::Mounted;
            }
        });
    }
}

impl SwapResource {
    fn request(&self) -> FactRequest {
        FactRequest::typed::<SwapFact>("swap", [self.source.as_str(), &self.device()])
    }

    /// The path of the device or the file.
    fn device(&self) -> String {
        let (kind, device) = FstabEntry { source: &self.source, ..FstabEntry::default() }.locate_source();
        if kind == SourceKind::Device { device } else { unescape_fstab(&self.source) }
    }
}

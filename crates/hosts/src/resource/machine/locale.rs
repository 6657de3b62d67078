//! `locale`: the system's LANG. The locale is generated if the node's libc needs that.

use crate::impl_declared;
use crate::resource::shared::*;

pub const KIND: ResourceKind = ResourceKind {
    name: "locale",
    purpose: "Sets the system's locale, and generates it if necessary.",
    naming: ResourceNaming { placeholder: "LOCALE", meaning: "a locale such as `en_US.UTF-8`" },
    attributes: &[],
    build,
    join: None,
    footprint: |_| Footprint::NODE,
    tools: &[],
    failure: FailedChange::Restored,
    undo: UndoRule::BY_CHANGE,
    // A node always has a locale, so there is nothing to remove.
    removal: None,
    mount_order: MountOrder::ByPath,
};

#[derive(Debug)]
struct LocaleResource {
    common: CommonAttributes,
}

#[derive(Fields)]
struct LocaleFact {
    /// The value of LANG as it is written in `file`.
    lang: String,
    /// The file in which the node has found its settings; empty if it has none.
    file: String,
    /// The locales that `locale -a` lists.
    have: Vec<String>,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    if from.name.starts_with('-') || !from.name.bytes().all(|b| b.is_ascii_alphanumeric() || b"_-.@".contains(&b)) {
        return Err(from.problem("this is not a valid locale").expected("expected a name such as `en_US.UTF-8`"));
    }
    Ok(Arc::new(LocaleResource { common: from.common(from.name)? }))
}

impl_declared!(LocaleResource, KIND.name);

impl Resource for LocaleResource {
    /// All declarations share one name, so that two different locales conflict.
    fn normal_name(&self) -> String {
        super::ONLY_ONE.to_owned()
    }

    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request()]
    }

    fn wanted(&self) -> PlainValue {
        PlainValue::from_texts([("name", self.name())])
    }

    fn compare(&self, facts: &Facts, _effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let file = match facts.family.as_str() {
            "debian" => "/etc/default/locale",
            // Read by login shells, before Alpine's own file sets a default.
            "alpine" => "/etc/profile.d/10-locale.sh",
            "redhat" | "suse" | "arch" => "/etc/locale.conf",
            family => return Err(self.problem(&format!("locales are not supported on family `{family}`"))),
        };

        let fact: LocaleFact = facts.require(self, &self.request())?;
        let (found, wanted) = (non_empty(fact.lang.trim_matches('"')), normalize_locale(self.name()));
        // Alpine's libc, musl, always has C.UTF-8, but no program that lists it.
        let is_built_in = facts.family == "alpine" && wanted == "c.utf8";
        let is_generated = is_built_in || fact.have.iter().any(|locale| normalize_locale(locale) == wanted);

        let mut diff = ResourceDiff::default();
        let mut replaces = vec![ReplacedFile::unseen(file)];
        if !is_generated {
            diff.add("generated", Some("no"), Some("yes"));
            replaces.push(ReplacedFile::unseen("/etc/locale.gen"));
        }
        if found.is_none_or(|found| normalize_locale(found) != wanted) {
            diff.add("LANG", found, Some(self.name()));
        }
        if diff.attributes.is_empty() && !force {
            return Ok(Vec::new());
        }

        Ok(vec![ResourceChange {
            title: format!("set the locale to {}", self.name()),
            diff,
            action: OperationAction::call("locale_set", [&spell_charset(self.name()), file]),
            replaces,
            brings: vec![Effect::Path(file.to_owned())],
            ..ResourceChange::default()
        }])
    }

    fn simulate(&self, facts: &mut Facts) {
        facts.simulate(&self.request(), |fact: &mut LocaleFact| {
            fact.lang = self.name().to_owned();
            fact.have = vec![self.name().to_owned()];
        });
    }
}

impl LocaleResource {
    fn request(&self) -> FactRequest {
        FactRequest::typed::<LocaleFact>("locale", [self.name()])
    }
}

/// The name in the spelling of the system's files: `en_US.utf8` becomes `en_US.UTF-8`.
fn spell_charset(name: &str) -> String {
    let Some((language, rest)) = name.split_once('.') else { return name.to_owned() };
    let (charset, variant) = rest.split_at(rest.find('@').unwrap_or(rest.len()));
    let plain = normalize_locale(charset);
    let charset = match plain.strip_prefix("iso8859") {
        _ if plain == "utf8" => "UTF-8".to_owned(),
        Some(part) if !part.is_empty() => format!("ISO-8859-{part}"),
        _ => charset.to_owned(),
    };
    format!("{language}.{charset}{variant}")
}

/// The form in which names are compared, because `locale -a` writes `en_US.utf8` for `en_US.UTF-8`.
fn normalize_locale(name: &str) -> String {
    name.to_ascii_lowercase().replace('-', "")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_locale_is_generated_by_the_name_that_the_system_knows() {
        for (written, known) in [
            ("en_US.utf8", "en_US.UTF-8"),
            ("en_US.UTF-8", "en_US.UTF-8"),
            ("de_DE.iso885915@euro", "de_DE.ISO-8859-15@euro"),
            ("ja_JP.EUC-JP", "ja_JP.EUC-JP"),
            ("C", "C"),
        ] {
            assert_eq!(spell_charset(written), known);
        }
    }
}

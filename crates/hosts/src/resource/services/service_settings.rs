//! The way in which the program of a service prints its settings, for the plan of a takeover.

use crate::resource::shared::*;

#[derive(Clone, Debug, Default)]
pub struct ServiceSettings {
    /// A script that prints a name and a value on each line.
    pub read: Option<String>,
    /// Patterns for the names of the settings that the data sets.
    pub given: Vec<String>,
    /// The place in the data for the other settings.
    pub help: Option<String>,
    /// True if the module promises that `read` prints no secret, although only root can run it.
    pub are_public: bool,
    /// Otherwise, the words that are no secret even in a private file, such as the names of directives.
    pub public_names: Vec<String>,
}

impl ServiceSettings {
    /// In `given_settings`, it means that the data decides where the service listens.
    pub const PORTS: &str = "ports";

    pub fn is_declared(&self) -> bool {
        self.read.is_some() || !self.given.is_empty()
    }
}

#[derive(Attributes)]
struct SettingsAttributes {
    /// A script that prints one setting's name and value per line, for the preview of a takeover.
    #[attribute(shown_as = Code, for_stock_modules)]
    settings: Option<String>,
    /// The settings that the data sets; `*` is a wildcard, and `ports` covers the listening ports.
    #[attribute(read = GivenAttribute::lines, for_stock_modules)]
    given_settings: Vec<String>,
    /// Advice to show when a takeover needs consent.
    #[attribute(read = GivenAttribute::line, for_stock_modules)]
    settings_help: Option<String>,
    /// `yes` if `settings` prints no secret, or a list of the settings that a plan may name.
    #[attribute(shown_as = Any, default = "no", for_stock_modules)]
    public_settings: Option<PublicSettings>,
}

#[derive(Default)]
struct PublicSettings {
    are_all: bool,
    names: Vec<String>,
}

impl AttributeValue for PublicSettings {
    fn read(given: &GivenAttribute<'_>) -> Result<PublicSettings, Problem> {
        Ok(match given.value.as_bool() {
            Some(are_all) => PublicSettings { are_all, names: Vec::new() },
            None => PublicSettings { are_all: false, names: given.lines()? },
        })
    }
}

impl Attributes for ServiceSettings {
    const TABLE: &'static [Attribute] = SettingsAttributes::TABLE;

    fn read(from: &ResourceAttributes<'_>) -> Result<ServiceSettings, Problem> {
        let SettingsAttributes { settings, given_settings, settings_help, public_settings } = Attributes::read(from)?;
        let PublicSettings { are_all: are_public, names: public_names } = public_settings.unwrap_or_default();
        Ok(ServiceSettings { read: settings, given: given_settings, help: settings_help, are_public, public_names })
    }
}

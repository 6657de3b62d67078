//! How a stock module tells suil to read the settings of a running service.
//!
//! During a *takeover*, when suil first replaces a configuration that it did not write, the plan shows which of these settings change.

use crate::resource::shared::*;

#[derive(Clone, Debug, Default, Attributes)]
pub struct ServiceSettings {
    /// A script that prints one setting's name and value per line, for the preview of a takeover.
    #[attribute(name = "settings", shown_as = Code, for_stock_modules)]
    pub read: Option<String>,
    /// The settings that the data sets; `*` is a wildcard, and `ports` covers the listening ports.
    #[attribute(name = "given_settings", read = GivenAttribute::lines, for_stock_modules)]
    pub given: Vec<String>,
    /// Advice to show when a takeover needs consent.
    #[attribute(name = "settings_help", read = GivenAttribute::line, for_stock_modules)]
    pub help: Option<String>,
    /// `yes` if `settings` prints no secret, or a list of the settings that a plan may name.
    #[attribute(name = "public_settings", shown_as = Any, default = "no", for_stock_modules)]
    pub public: PublicSettings,
}

impl ServiceSettings {
    /// In `given_settings`, it means that the data decides where the service listens.
    pub const PORTS: &str = "ports";

    pub fn is_declared(&self) -> bool {
        self.read.is_some() || !self.given.is_empty()
    }
}

#[derive(Clone, Debug, Default)]
pub struct PublicSettings {
    /// True if the module promises that its script prints no secret, although only root can run it.
    pub are_all: bool,
    /// Otherwise, the words that are no secret even in a private file, such as the names of directives.
    pub names: Vec<String>,
}

impl AttributeValue for PublicSettings {
    /// The default `no` is read as a flag.
    const TYPE: AttributeType = AttributeType::Flag;

    fn read(given: &GivenAttribute<'_>) -> Result<PublicSettings, Problem> {
        Ok(match given.value.as_bool() {
            Some(are_all) => PublicSettings { are_all, names: Vec::new() },
            None => PublicSettings { are_all: false, names: given.lines()? },
        })
    }
}

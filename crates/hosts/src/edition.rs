//! Editions. A safer behaviour that would stop or change a working run applies only to workspaces that ask for it with `edition` in
//! `data/common.yaml`. Editions have no order, so that no code compares them: ask a [`Rule`](crate::rules::Rule) instead.

use suil_base::core::{PlainValue, Problem};
use suil_base::data::YamlValue;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Edition {
    /// A workspace without the key.
    #[default]
    First = 1,
    Second = 2,
    Third = 3,
}

impl Edition {
    pub const KEY: &str = "edition";
    pub const ALL: [Edition; 3] = [Edition::First, Edition::Second, Edition::Third];

    /// Reads the value of `edition`.
    ///
    /// # Errors
    /// This suil has no such edition.
    pub fn read(value: &YamlValue) -> Result<Edition, Problem> {
        let text = value.scalar().map(|scalar| &*scalar.text);
        let number = text.and_then(|text| text.parse().ok());
        number.and_then(Edition::from_number).ok_or_else(|| {
            let what = match text {
                Some(text) => format!("unknown edition `{}`", text.escape_debug()),
                None => format!("`edition` is {}", value.type_name()),
            };
            let help = number.filter(|number| *number > 3).map(|_| "this workspace needs a newer suil".to_owned());
            Problem { help, ..Problem::new(what).at(value.place).expected("expected 1, 2 or 3") }
        })
    }

    fn from_number(number: i64) -> Option<Edition> {
        Edition::ALL.into_iter().find(|edition| edition.number() == number)
    }

    /// The edition of a module's config. The key is missing in edition 1, so that templates and collectors get the same config as before.
    pub fn from_config(config: &PlainValue) -> Edition {
        let number = config.get_path(&["suil", Edition::KEY]).and_then(PlainValue::as_int);
        number.and_then(Edition::from_number).unwrap_or_default()
    }

    pub fn number(self) -> i64 {
        self as i64
    }

    /// The number of nodes up to which a record has a folder for each node. Scripts may read the folders, so the first edition keeps
    /// them for as many nodes as its releases could run.
    pub fn max_record_folders(self) -> usize {
        match self {
            Edition::First => 2600,
            Edition::Second | Edition::Third => 100,
        }
    }
}

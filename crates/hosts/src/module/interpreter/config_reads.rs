//! Records the parts of a config that a call of module code reads. Another config that agrees in these parts gives the same result.

use super::template_call::list_null_keys;
use crate::module::ModuleConfig;
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::sync::Arc;
use suil_base::core::PlainValue;

pub const HEADER_KEY: &str = "suil";

/// A place in the config of this module, or in the config of `other_module`.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct ConfigPath {
    pub other_module: Option<String>,
    pub keys: Vec<String>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum ConfigRead {
    /// Anything else that the call reads or changes, such as a file or the node's warnings. Its result is not shared.
    Untracked,
    /// The whole value, or the fact that it is missing.
    Value(ConfigPath),
    /// All values of a config except its header, which records its reads itself.
    Fields(ConfigPath),
    /// The keys of a mapping, or the fact that it is no mapping.
    Keys(ConfigPath),
    /// The names of the fields without a value.
    NullKeys,
    /// The answer of `is_given`.
    IsGiven { path: Vec<String>, by_user: bool },
}

#[derive(Clone, Default, Debug)]
pub struct ConfigReads(Arc<Mutex<BTreeSet<ConfigRead>>>);

impl ConfigReads {
    pub fn add(&self, read: ConfigRead) {
        self.0.lock().insert(read);
    }

    /// Adds a value of the module's own config.
    pub fn add_value(&self, keys: &[&str]) {
        self.add(ConfigRead::Value(keys.iter().fold(ConfigPath::default(), |path, key| path.join(key))));
    }

    /// Runs `action`, and forgets what it has read.
    pub fn ignore<T>(&self, action: impl FnOnce() -> T) -> T {
        let earlier = self.take();
        let result = action();
        *self.0.lock() = earlier;
        result
    }

    pub fn take(&self) -> BTreeSet<ConfigRead> {
        std::mem::take(&mut self.0.lock())
    }
}

impl ConfigPath {
    pub fn join(&self, key: &str) -> ConfigPath {
        let mut path = self.clone();
        path.keys.push(key.to_owned());
        path
    }

    pub fn find<'c>(&self, config: &'c ModuleConfig) -> Option<&'c PlainValue> {
        let top = self.other_module.as_ref().map_or(Some(&*config.plain), |module| config.others.get(module))?;
        self.keys.iter().try_fold(top, |value, key| value.get(key))
    }
}

impl ConfigRead {
    /// True if this read has the same answer in both configs of `module`.
    pub fn agrees(&self, module: &str, configs: [&ModuleConfig; 2]) -> bool {
        let [one, other] = configs;
        match self {
            ConfigRead::Untracked => false,
            ConfigRead::Value(path) => match configs.map(|config| path.find(config)) {
                [Some(one), Some(other)] => is_identical(one, other),
                [one, other] => one == other,
            },
            ConfigRead::Fields(path) => match configs.map(|config| path.find(config)) {
                [Some(PlainValue::Map(one)), Some(other)] => one.iter().all(|(key, value)| {
                    key == HEADER_KEY || other.get(key).is_some_and(|other| is_identical(value, other))
                }),
                _ => false,
            },
            ConfigRead::Keys(path) => match configs.map(|config| path.find(config)) {
                [Some(PlainValue::Map(one)), Some(PlainValue::Map(other))] => one.keys().eq(other.keys()),
                [one, other] => one == other,
            },
            ConfigRead::NullKeys => list_null_keys(&one.plain) == list_null_keys(&other.plain),
            ConfigRead::IsGiven { path, by_user } => {
                one.is_given(module, path, *by_user) == other.is_given(module, path, *by_user)
            }
        }
    }
}

/// Unlike `==`, this also compares what only shows in a text: the order of keys, and the sign of a zero.
pub(super) fn is_identical(one: &PlainValue, other: &PlainValue) -> bool {
    match (one, other) {
        (PlainValue::Float(one), PlainValue::Float(other)) => one.to_bits() == other.to_bits(),
        (PlainValue::List(one), PlainValue::List(other)) => {
            std::ptr::eq(&**one, &**other)
                || one.len() == other.len() && one.iter().zip(other).all(|(one, other)| is_identical(one, other))
        }
        (PlainValue::Map(one), PlainValue::Map(other)) => {
            one.keys().eq(other.keys()) && one.values().zip(other.values()).all(|(one, other)| is_identical(one, other))
        }
        _ => one == other,
    }
}

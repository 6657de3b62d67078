//! The key for the digests of a plan's values. Stores and pull requests keep these digests, and must not let their readers guess a secret.
//!
//! The key is the lineage of the state: a random id that both plans know, and that only the readers of the state can see. A stack
//! without a state uses a key of the checkout.

use super::KeyedValues;
use crate::stacks::{TerraformPlan, TerraformSession};
use crate::store::ShownValues;
use std::collections::BTreeMap;
use std::path::PathBuf;
use suil_base::core::{digest, file};

fn find_lineage(planned: &TerraformPlan) -> Option<&str> {
    planned.state.as_ref().map(|state| state.lineage.as_str()).filter(|lineage| !lineage.is_empty())
}

impl TerraformSession<'_> {
    pub(in crate::stacks) fn record_values(&self, planned: &TerraformPlan) -> ShownValues {
        if planned.summary.is_empty() {
            return ShownValues::default();
        }
        if let Some(lineage) = find_lineage(planned) {
            return planned.values().record(Some(lineage), KeyedValues::All);
        }

        // Another checkout lacks this key, and can still compare the values that the plan shows.
        let hides_values = planned.is_encrypted || self.stack.stack.plan_output == "summary";
        let keyed = if hides_values { KeyedValues::All } else { KeyedValues::Secrets };
        planned.values().record(self.create_checkout_key().as_deref(), keyed)
    }

    /// A secret gets no digest, because it may be a token that differs in each job.
    pub(in crate::stacks) fn record_given_variables(&self, planned: &TerraformPlan) -> BTreeMap<String, String> {
        let record = |(name, value): (String, String)| {
            let key = find_lineage(planned).filter(|_| self.environment.redactor.redact_text(&value) == value);
            (name, key.map(|key| digest::hmac_sha256(key.as_bytes(), value.as_bytes())).unwrap_or_default())
        };
        self.list_given_values().into_iter().map(record).collect()
    }

    /// The keys that the approved plan may have used.
    pub(super) fn list_digest_keys(&self, planned: &TerraformPlan) -> Vec<String> {
        let checkout_key = file::read_text(&self.checkout_key_path()).ok();
        find_lineage(planned).map(str::to_owned).into_iter().chain(checkout_key).collect()
    }

    fn checkout_key_path(&self) -> PathBuf {
        self.environment.work_folder().join("digest-key")
    }

    pub(in crate::stacks) fn create_checkout_key(&self) -> Option<String> {
        let path = self.checkout_key_path();
        if !path.exists() {
            let mut key = [0; 32];
            getrandom::fill(&mut key).ok()?;
            // Another stack of the run may be faster.
            let _ = file::create_new(&path, hex::encode(key).as_bytes(), 0o600);
        }
        file::read_text(&path).ok()
    }
}

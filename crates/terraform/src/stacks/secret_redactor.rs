//! Redacts secrets in Terraform's output before it is stored or shown: known values, and texts that look like secrets.

mod replaced_secrets;
mod secret_blocks;
mod secret_values;

pub(super) use replaced_secrets::list_texts;

use super::plan_json::list_changes;
use crate::driver::secret_names::{ADDRESS, COVER};
use lazy_regex::{Captures, Lazy, Regex, lazy_regex};
use parking_lot::RwLock;
use serde_json::Value;
use std::collections::HashSet;
use std::sync::{Arc, LazyLock};
use suil_base::core::secret_names::{compile_with_secret_names, is_secret_variable, names_secrets};
use suil_base::core::secret_shapes::{TOKEN_HEADS, cover_tokens};
use suil_base::core::{Mask, SubstringSet, secret_forms::list_secret_forms};

/// Shorter values are not redacted: that would hide nothing and spoil every text.
const SHORTEST: usize = 4;
/// The largest number of values: a plan may mark everything as sensitive.
const MOST: usize = 4096;

/// The secret values of a run, shared by threads.
#[derive(Clone, Default)]
pub struct SecretRedactor {
    mask: Mask,
    known: Arc<RwLock<KnownSecrets>>,
}

#[derive(Default)]
struct KnownSecrets {
    values: HashSet<String>,
    /// All forms of all values.
    forms: Vec<String>,
    substrings: SubstringSet,
}

impl std::fmt::Debug for SecretRedactor {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Redactor")
    }
}

/// Every text in which a pattern below or in `secret_blocks` finds something also matches this one. Most lines do not
/// match.
static SUSPECT: LazyLock<Regex> =
    LazyLock::new(|| compile_with_secret_names(&format!("-----BEGIN|{TOKEN_HEADS}|(?i:{{names}})")));

/// If the end is missing, the text was cut.
static ARMORED: Lazy<Regex> =
    lazy_regex!(r"-----BEGIN [A-Z0-9 ]{1,40}-----(?s:.*?)(?:-----END [A-Z0-9 ]{1,40}-----|\z)");

/// `password = "x"`, `"db_token": "x"`, and the second value of a change. Values that Terraform hides are in
/// parentheses.
static ASSIGNED: LazyLock<Regex> = LazyLock::new(|| {
    let value = r#"(?:"(?:[^"\\\n]|\\.)*"|[^\s"',}(\[{]+)"#;
    compile_with_secret_names(&format!(r#"(?i)({{names}}"?[ \t]*(?:=|:)[ \t]*){value}(?:([ \t]*->[ \t]*){value})?"#))
});

impl SecretRedactor {
    /// A redactor for all secrets that `mask` knows, including later ones.
    pub fn new(mask: Mask) -> SecretRedactor {
        SecretRedactor { mask, known: Arc::default() }
    }

    /// Adds a value in all its forms. If it has several lines, each line is added as well.
    pub fn add(&self, value: &str) {
        let text = value.trim();
        let plain = ["true", "false", "null", "none", "default"].iter().any(|word| text.eq_ignore_ascii_case(word));
        let mut known = self.known.write();
        let KnownSecrets { values, forms, substrings } = &mut *known;
        if plain || text.chars().count() < SHORTEST || values.len() >= MOST || !values.insert(text.to_owned()) {
            return;
        }
        for form in list_secret_forms(text) {
            substrings.insert(forms, form, String::as_str);
        }
    }

    /// Adds every text and number in a value, also in texts that are JSON: Terraform shows those member by member.
    pub fn add_all(&self, value: &Value) {
        match value {
            Value::String(text) => {
                self.add(text);
                let inner = serde_json::from_str::<Value>(text).ok();
                inner
                    .iter()
                    .filter(|inner| inner.is_object() || inner.is_array())
                    .for_each(|inner| self.add_all(inner));
            }
            Value::Array(items) => items.iter().for_each(|item| self.add_all(item)),
            Value::Object(map) => map.values().for_each(|member| self.add_all(member)),
            _ => self.learn_marked(value, &Value::Bool(true)),
        }
    }

    /// Adds the values of variables whose names are names of secrets.
    pub fn add_environment<'a>(&self, variables: impl IntoIterator<Item = (&'a str, &'a str)>) {
        for (name, value) in variables {
            if is_secret_variable(name) {
                self.add(value);
            }
        }
    }

    /// True if the text has a secret that suil itself has read, such as a decrypted value.
    pub(super) fn is_masked(&self, text: &str) -> bool {
        self.mask.apply(text) != text
    }

    /// Redacts all secrets in a text.
    pub fn redact_text(&self, text: &str) -> String {
        let mut out = self.mask.apply(text);
        // The replacement of a known value never makes other text look like a secret.
        let suspect = SUSPECT.is_match(&out);
        if suspect {
            out = secret_blocks::redact_blocks(out);
        }
        let known = self.known.read();
        if let Some(covered) = known.substrings.replace(&out, &known.forms, String::as_str, |_| COVER) {
            out = covered;
        }
        drop(known);
        if !suspect {
            return out;
        }

        out = cover_tokens(&ARMORED.replace_all(&out, COVER), COVER);
        if out.contains("://") {
            out = ADDRESS.replace_all(&out, format!("${{1}}{COVER}@")).into_owned();
        }

        let cover = |found: &Captures<'_>| {
            let part = |at| found.get(at).map_or("", |part| part.as_str());
            let second = if part(2).is_empty() { "" } else { COVER };
            format!("{}{COVER}{}{second}", part(1), part(2))
        };
        if ASSIGNED.is_match(&out) {
            out = ASSIGNED.replace_all(&out, cover).into_owned();
        }
        out
    }

    /// Redacts all secrets in the JSON of a plan. Values that it marks as sensitive are added first.
    pub fn redact_plan(&self, plan: &mut Value) {
        self.learn_variables(plan);
        self.learn(plan);
        self.list_replaced_lines(plan).iter().for_each(|line| self.add(line));
        self.redact_json(plan);
    }

    /// True if a secret that suil has read replaces another value.
    pub(super) fn sets_new_secret(&self, plan: &Value) -> bool {
        !self.list_replaced_lines(plan).is_empty()
    }

    fn list_replaced_lines(&self, plan: &Value) -> Vec<String> {
        let changes = list_changes(plan).filter_map(|change| change.get("before").zip(change.get("after")));
        changes.flat_map(|(before, after)| replaced_secrets::list_replaced_lines(before, after, &self.mask)).collect()
    }

    /// Adds the values that the JSON of a plan or a state marks as sensitive.
    pub fn learn(&self, value: &Value) {
        match value {
            Value::Object(map) => {
                let pairs = [
                    ("before", "before_sensitive"),
                    ("after", "after_sensitive"),
                    ("values", "sensitive_values"),
                    ("config_values", "config_sensitive"),
                ];
                for (values, marks) in pairs {
                    if let (Some(values), Some(marks)) = (map.get(values), map.get(marks)) {
                        self.learn_marked(values, marks);
                    }
                }
                if map.get("sensitive") == Some(&Value::Bool(true))
                    && let Some(value) = map.get("value")
                {
                    self.learn_marked(value, &Value::Bool(true));
                }
                map.values().for_each(|value| self.learn(value));
            }
            Value::Array(items) => items.iter().for_each(|item| self.learn(item)),
            _ => {}
        }
    }

    /// Adds variables that are secret by their declaration or name, since other values may be computed from them.
    fn learn_variables(&self, plan: &Value) {
        let declared = plan.pointer("/configuration/root_module/variables");
        for (name, variable) in plan.get("variables").and_then(Value::as_object).into_iter().flatten() {
            let marked = declared.and_then(|all| all.get(name)?.get("sensitive")) == Some(&Value::Bool(true));
            if let Some(value) = variable.get("value").filter(|_| marked || names_secrets(name)) {
                self.learn_marked(value, &Value::Bool(true));
            }
        }
    }

    fn learn_marked(&self, value: &Value, marks: &Value) {
        match (value, marks) {
            (Value::String(text), Value::Bool(true)) => self.add(text),
            (Value::Number(number), Value::Bool(true)) => self.add(&number.to_string()),
            (Value::Array(items), Value::Bool(true)) => items.iter().for_each(|item| self.learn_marked(item, marks)),
            (Value::Object(map), Value::Bool(true)) => map.values().for_each(|value| self.learn_marked(value, marks)),
            (Value::Array(items), Value::Array(marks)) => {
                items.iter().zip(marks).for_each(|(item, marks)| self.learn_marked(item, marks));
            }
            (Value::Object(map), Value::Object(marks)) => {
                for (key, marks) in marks {
                    if let Some(value) = map.get(key) {
                        self.learn_marked(value, marks);
                    }
                }
            }
            _ => {}
        }
    }

    fn redact_json(&self, value: &mut Value) {
        match value {
            Value::String(text) => {
                let covered = self.redact_text(text);
                if covered != *text {
                    *text = covered;
                }
            }
            Value::Number(number) => {
                let text = number.to_string();
                let known = self.known.read();
                if known.values.contains(&text) {
                    *value = Value::String(COVER.to_owned());
                }
            }
            Value::Array(items) => items.iter_mut().for_each(|item| self.redact_json(item)),
            Value::Object(map) => {
                map.iter_mut()
                    .filter(|(key, _)| names_secrets(key))
                    .for_each(|(_, value)| secret_values::redact_value(value));
                let odd: Vec<String> = map.keys().filter(|key| self.redact_text(key) != **key).cloned().collect();
                for key in odd {
                    if let Some(value) = map.shift_remove(&key) {
                        map.insert(self.redact_text(&key), value);
                    }
                }
                map.values_mut().for_each(|value| self.redact_json(value));
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn what_looks_like_a_secret_is_covered() {
        let redactor = SecretRedactor::default();
        // Joined here, so that secret scanners find no token in this file.
        let token = |head: &str| format!("{head}{}", "a1".repeat(20));
        for secret in [
            format!("-----BEGIN RSA {0} KEY-----\nMIIE\nabc\n-----END RSA {0} KEY-----", "PRIVATE"),
            format!("-----BEGIN {} KEY-----\nMIIE cut off", "PRIVATE"),
            format!("ey{}.eyJzdWIiOiIx.c2lnbmF0dXJl", "JhbGciOiJIUzI1NiJ9"),
            format!("AKIA{}", "ABCDEFGHIJKLMNOP"),
            token("ghp_"),
            token("github_pat_"),
            token("xoxb-"),
            format!("https://hooks.slack.com/services/{}", "T0/B0/xyz"),
            token("xapp-"),
            token("gho_"),
            token("ghs_"),
            format!("ghs_123456_ey{}.{}.{}-_x", "JhbGciOiJSUzI1NiJ9", "eyJpc3M-".repeat(40), "s1_-".repeat(20)),
            format!("ghu_{}.{}", "a-1_".repeat(60), "b2".repeat(130)),
            format!("ASIA{}", "ABCDEFGHIJKLMNOP"),
            format!("AIPA{}", "ABCDEFGHIJKLMNOP"),
        ] {
            let text = redactor.redact_text(&format!("before {secret}"));
            assert_eq!(text, "before ***", "{secret}");
        }
        for (text, want) in [
            (r#"  + db_password = "a \" b""#, "  + db_password = ***"),
            (r#"  ~ token = "old" -> "new""#, "  ~ token = *** -> ***"),
            ("  + password = (sensitive value)", "  + password = (sensitive value)"),
            ("SECRET=hunter2, next", "SECRET=***, next"),
            (r#"  + secret_key = "a""#, "  + secret_key = ***"),
            (r#"  + api-key = "a""#, "  + api-key = ***"),
            ("db_passwd: a", "db_passwd: ***"),
            ("passphrase = a", "passphrase = ***"),
            (r#"  + public_key = "a""#, r#"  + public_key = "a""#),
            ("postgres://bob:pa55@db/x, https://h:8443/y", "postgres://bob:***@db/x, https://h:8443/y"),
            ("Bearer abcdefghijklmnop1234", "***"),
            ("TO\u{212a}EN = \"x\"", "TO\u{212a}EN = ***"),
            ("the bearer of this", "the bearer of this"),
            (r#"{"api_token": "x", "a": 1}"#, r#"{"api_token": ***, "a": 1}"#),
            ("secret_name = \"public\"", "secret_name = \"public\""),
            ("no secret here", "no secret here"),
        ] {
            assert_eq!(redactor.redact_text(text), want);
        }
    }

    /// `user_data = base64encode("root:${var.pw}")` is common code.
    #[test]
    fn what_a_plan_makes_of_a_secret_is_covered() {
        let redactor = SecretRedactor::default();
        let mut plan = json!({
            "variables": {"pw": {"value": "CANARY-Zebra-4711"}, "api_token": {"value": "t0ken&more"}, "user": {"value": "root"}},
            "configuration": {"root_module": {"variables": {"pw": {"sensitive": true}, "user": {}}}},
            "resource_changes": [{"change": {"after": {"user_data": "cm9vdDpDQU5BUlktWmVicmEtNDcxMQ==", "user": "root"}}}],
        });
        redactor.redact_plan(&mut plan);
        let change = &plan["resource_changes"][0]["change"]["after"];
        assert_eq!(*change, json!({"user_data": "cm9vdDp***Q==", "user": "root"}));
        for (text, want) in [
            ("  + user_data = \"cm9vdDpDQU5BUlktWmVicmEtNDcxMQ==\"", "  + user_data = \"cm9vdDp***Q==\""),
            ("  + page = \"t0ken&amp;more\"", "  + page = \"***\""),
            ("      + cm9vdDpDQU5BUlkt\n      + WmVicmEtNDcxMQ==\n", "      + cm9vdDp***Q==\n"),
        ] {
            assert_eq!(redactor.redact_text(text), want);
        }
    }

    #[test]
    fn known_values_are_covered_wherever_they_stand() {
        let mask = Mask::new();
        let redactor = SecretRedactor::new(mask.clone());
        mask.add("opened-envelope");
        redactor.add_environment([("MYSQL_PWD", "hunter2x"), ("HOME", "/root"), ("AWS_ACCESS_KEY_ID", "idididid")]);
        let text = redactor.redact_text("hunter2x in /root by idididid: opened-envelope");
        assert!(text.starts_with("*** in /root by ***: ‹secret "), "{text}");
        let mut plan = json!({
            "resource_changes": [{"change": {
                "before": null, "after": {"input": {"pin": 123456, "user": "bob"}, "list": ["abcd-1", "plain"], "on": true},
                "after_sensitive": {"input": {"pin": true}, "list": [true, false], "on": true},
            }}],
            "output_changes": {"o": {"after": "output-value", "after_sensitive": true}},
            "planned_values": {"outputs": {"o": {"sensitive": true, "value": "output-value"}}},
            "variables": {"db_password": {"value": "by-its-name"}},
            "echo": ["abcd-1 and output-value", {"k-output-value": 1}, true],
        });
        redactor.redact_plan(&mut plan);
        let text = plan.to_string();
        for secret in ["123456", "abcd-1", "output-value", "by-its-name"] {
            assert!(!text.contains(secret), "{text}");
        }
        assert!(text.contains("bob") && text.contains("plain") && text.contains("true"), "{text}");
    }
}

//! `debconf` of a package: the answers to the questions that its installation asks on Debian.

use crate::resource::shared::*;
use suil_base::core::digest;

const TYPES: [&str; 5] = ["string", "password", "boolean", "select", "multiselect"];
const EXPECTED: &str =
    "expected a question and its type for each answer, such as `postfix/mailname string: example.com`";

#[derive(Debug, Default)]
pub struct DebconfAnswers {
    pub questions: Vec<String>,
    /// The input of `debconf-set-selections`. It may contain secrets, so it is uploaded and never shown.
    pub selections: String,
    /// Pairs of a question and the sha256 of its answer, for all questions except passwords. debconf stores these answers where
    /// all users can read them.
    pub public_answers: Vec<[String; 2]>,
    pub password_questions: Vec<String>,
    /// One of those questions whose answer is a secret in the data, and so would be exposed.
    pub public_question: Option<String>,
}

impl AttributeValue for DebconfAnswers {
    const TYPE: AttributeType = AttributeType::Pairs;

    fn read(given: &GivenAttribute<'_>) -> Result<DebconfAnswers, Problem> {
        let GivenAttribute { from, value, .. } = given;
        let refuse = |fault: &str| given.problem(fault).expected(EXPECTED);
        let pairs = value.as_map().ok_or_else(|| refuse(&format!("is {}", value.type_name())))?;

        let mut answers = DebconfAnswers::default();
        for (key, value) in pairs {
            let [question, kind] = key.split_whitespace().collect::<Vec<_>>()[..] else {
                return Err(refuse(&format!("has no type for `{}`", key.escape_debug())));
            };
            if !TYPES.contains(&kind) {
                let expected = format!("expected one of {}", TYPES.join(", "));
                return Err(refuse(&format!("has the type `{kind}`")).expected(expected));
            }

            let answer = format_answer(kind, value).map_err(|expected| {
                refuse(&format!("has an answer for `{question}` that debconf cannot take")).expected(expected)
            })?;
            answers.selections += &format!("{} {question} {kind} {answer}\n", from.name);
            if kind == "password" {
                answers.password_questions.push(question.to_owned());
            } else {
                answers.public_answers.push([question.to_owned(), digest::sha256(answer.as_bytes())]);
                if from.secrets.has_item(given.key, key) {
                    answers.public_question = Some(question.to_owned());
                }
            }
            answers.questions.push(question.to_owned());
        }
        Ok(answers)
    }
}

impl WantedValue for DebconfAnswers {
    fn to_value(&self) -> PlainValue {
        digest::sha256(self.selections.as_bytes()).into()
    }
}

impl DebconfAnswers {
    /// Makes the installation in `change` use these answers.
    pub fn add_to(&self, change: &mut ResourceChange) {
        if let ActionCode::Packages(transaction) = &mut change.action.code {
            transaction.has_answers = true;
        }

        let content = FileContent::Bytes(self.selections.as_bytes().into());
        change.action = std::mem::take(&mut change.action).with_upload(content, None);
        change.remarks.push(("answers", self.questions.join(", ")));
    }
}

/// Returns the answer as debconf reads it. The error says which form was expected.
fn format_answer(kind: &str, value: &PlainValue) -> Result<String, &'static str> {
    let text = match value {
        PlainValue::Str(text) => text.clone(),
        PlainValue::Int(number) => number.to_string(),
        PlainValue::Bool(flag) => flag.to_string(),
        _ => return Err("expected a text"),
    };

    match (kind, text.to_lowercase().as_str()) {
        ("boolean", "yes" | "true") => Ok("true".to_owned()),
        ("boolean", "no" | "false") => Ok("false".to_owned()),
        ("boolean", _) => Err("expected `yes` or `no`"),
        _ if text.contains(char::is_control) || text.ends_with('\\') => {
            Err("expected one line that does not end with a backslash")
        }
        _ => Ok(text),
    }
}

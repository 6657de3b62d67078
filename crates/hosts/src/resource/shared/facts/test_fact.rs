//! Runs a line of shell code on a node as a test, while its facts are read.

use crate::resource::shared::{FactRequest, Facts, Fields};

pub const TEST: &str = "test";

#[derive(Default, Fields)]
pub struct TestFact {
    /// Its exit status.
    pub status: String,
    /// The end of its output.
    pub said: String,
    /// True if it could not give an answer, for example because a program is missing.
    pub unsure: bool,
}

impl TestFact {
    pub fn request(script: &str) -> FactRequest {
        FactRequest::typed::<TestFact>(TEST, [script])
    }

    pub fn has_passed(&self) -> bool {
        self.status == "0"
    }

    /// Looks up the answer to `request`, and calls [`TestFact::has_passed`]. False also if the answer is unknown.
    pub fn is_passed(facts: &Facts, request: &FactRequest) -> bool {
        facts.read(request).is_ok_and(|test: TestFact| test.has_passed())
    }
}

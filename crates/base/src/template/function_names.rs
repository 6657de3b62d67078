//! Keeps the names of built-in functions free for variables. Otherwise `debug | default(false)` would be true.
//!
//! The engine has one space for both. So the functions get hidden names, and their calls are rewritten.

use super::jinja_tags::{JinjaToken, visit_tags};
use super::missing_values::starts_expression;
use super::rewritten_template::TemplateEdit;
use minijinja::Environment;
use minijinja::syntax::SyntaxConfig;

const HIDDEN: &str = "__";

#[derive(Clone)]
pub struct FunctionNames(Vec<String>);

impl FunctionNames {
    /// Renames all functions that a template may call.
    pub fn hide(environment: &mut Environment<'static>) -> FunctionNames {
        let public = environment.globals().filter(|(name, _)| !name.starts_with(HIDDEN));
        let functions = Vec::from_iter(public.map(|(name, function)| (name.to_owned(), function)));

        for (name, function) in &functions {
            environment.remove_global(name);
            environment.add_global(format!("{HIDDEN}{name}"), function.clone());
        }
        FunctionNames(functions.into_iter().map(|(name, _)| name).collect())
    }

    /// A template may define or import a macro with the name of a function. Then its calls stay as they are.
    pub fn collect_edits(&self, text: &str, syntax: &SyntaxConfig) -> Vec<TemplateEdit> {
        let (mut calls, mut macros): (Vec<JinjaToken>, Vec<&str>) = (Vec::new(), Vec::new());
        visit_tags(text, syntax, |tag| {
            let mut words = tag.tokens.iter().skip_while(|token| token.is("-") || token.is("+"));
            match words.next().filter(|_| tag.block).map(|word| word.text) {
                Some("macro") => macros.extend(words.next().map(|name| name.text)),
                Some("from") => macros.extend(words.map(|word| word.text)),
                _ => {}
            }

            for (at, pair) in tag.tokens.windows(2).enumerate() {
                if let [name, next] = pair
                    && next.is("(")
                    && starts_expression(&tag.tokens, at)
                {
                    calls.push(*name);
                }
            }
        });

        calls.retain(|call| self.0.iter().any(|name| name == call.text) && !macros.contains(&call.text));
        calls
            .iter()
            .map(|call| TemplateEdit { at: call.at, away: call.text.len(), words: [HIDDEN, call.text].concat() })
            .collect()
    }
}

//! Reads options such as `#[attribute(required, read = read_path)]`.

use proc_macro2::TokenStream;
use quote::ToTokens;
use syn::ext::IdentExt;
use syn::{Attribute, Expr, Ident};

/// Each option with its value, which is `true` for a flag.
pub struct Options(pub Vec<(Ident, TokenStream)>);

impl Options {
    pub fn parse(attributes: &[Attribute], marker: &str) -> syn::Result<Options> {
        let mut options = Vec::new();
        for attribute in attributes.iter().filter(|attribute| attribute.path().is_ident(marker)) {
            attribute.parse_nested_meta(|option| {
                let value = match option.input.peek(syn::Token![=]) {
                    true => option.value()?.parse::<Expr>()?.into_token_stream(),
                    false => true.into_token_stream(),
                };
                options.push((option.path.require_ident()?.clone(), value));
                Ok(())
            })?;
        }
        Ok(Options(options))
    }

    pub fn allow_only(self, known: &[&str]) -> syn::Result<Options> {
        match self.0.iter().find(|(name, _)| known.iter().all(|known| name != known)) {
            Some((name, _)) => Err(syn::Error::new(name.span(), format!("expected one of {}", known.join(", ")))),
            None => Ok(self),
        }
    }

    pub fn get(&self, name: &str) -> Option<TokenStream> {
        self.0.iter().find(|(option, _)| option == name).map(|(_, value)| value.clone())
    }

    pub fn has(&self, name: &str) -> bool {
        self.get(name).is_some()
    }

    /// The name of a field outside Rust.
    pub fn choose_name(&self, field: &Ident) -> TokenStream {
        self.get("name").unwrap_or_else(|| field.unraw().to_string().into_token_stream())
    }
}

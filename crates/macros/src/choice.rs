//! `#[derive(Choice)]`.

use crate::options::Options;
use heck::ToSnakeCase;
use proc_macro2::TokenStream;
use quote::{ToTokens, quote};
use syn::{Data, DeriveInput};

pub fn derive_choice(input: &DeriveInput) -> syn::Result<TokenStream> {
    let Data::Enum(data) = &input.data else { return Err(syn::Error::new_spanned(input, "expected an enum")) };

    let mut words = Vec::new();
    for variant in &data.variants {
        let word = Options::parse(&variant.attrs, "choice")?.allow_only(&["word"])?.get("word");
        words.push(word.unwrap_or_else(|| variant.ident.to_string().to_snake_case().into_token_stream()));
    }

    let name = &input.ident;
    let variants = Vec::from_iter(data.variants.iter().map(|variant| &variant.ident));
    Ok(quote! {
        impl crate::resource::shared::Choice for #name {
            const ALL: &'static [Self] = &[#(Self::#variants),*];
            const WORDS: &'static [&'static str] = &[#(#words),*];

            fn word(self) -> &'static str {
                match self { #(Self::#variants => #words),* }
            }
        }
    })
}

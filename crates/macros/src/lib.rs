//! The derive macros of `suil-hosts`. Each one implements the trait of the same name in its module `resource`, which describes the
//! options.

mod attributes;
mod choice;
mod fields;
mod options;

use proc_macro::TokenStream;
use syn::DeriveInput;

#[proc_macro_derive(Attributes, attributes(attribute))]
pub fn derive_attributes(input: TokenStream) -> TokenStream {
    expand(input, attributes::derive_attributes)
}

#[proc_macro_derive(Wanted, attributes(attribute))]
pub fn derive_wanted(input: TokenStream) -> TokenStream {
    expand(input, attributes::derive_wanted)
}

#[proc_macro_derive(Choice, attributes(choice))]
pub fn derive_choice(input: TokenStream) -> TokenStream {
    expand(input, choice::derive_choice)
}

#[proc_macro_derive(Fields, attributes(field))]
pub fn derive_fields(input: TokenStream) -> TokenStream {
    expand(input, fields::derive_fields)
}

fn expand(input: TokenStream, derive: fn(&DeriveInput) -> syn::Result<proc_macro2::TokenStream>) -> TokenStream {
    syn::parse(input).and_then(|input| derive(&input)).unwrap_or_else(syn::Error::into_compile_error).into()
}

//! `#[derive(Fields)]`.

use crate::options::Options;
use proc_macro2::TokenStream;
use quote::{format_ident, quote};
use syn::{Data, DeriveInput, Fields};

/// The code for a struct, or for one variant of an enum.
struct Form {
    /// The names and values of the fields that select it.
    selectors: TokenStream,
    /// An expression that reads it.
    read: TokenStream,
    /// An arm of `match self` that writes it.
    write: TokenStream,
}

pub fn derive_fields(input: &DeriveInput) -> syn::Result<TokenStream> {
    let mut forms = Vec::new();
    match &input.data {
        Data::Struct(data) => forms.push(build_form(&quote!(Self), &data.fields, &Options(Vec::new()))?),
        Data::Enum(data) => {
            for variant in &data.variants {
                let name = &variant.ident;
                forms.push(build_form(
                    &quote!(Self::#name),
                    &variant.fields,
                    &Options::parse(&variant.attrs, "field")?,
                )?);
            }
        }
        Data::Union(_) => {}
    }
    let Some((first, others)) = forms.split_first() else {
        return Err(syn::Error::new_spanned(input, "expected a struct, or an enum with variants"));
    };

    let name = &input.ident;
    let selectors = forms.iter().map(|form| &form.selectors);
    let first_read = &first.read;
    let other_reads = (1usize..).zip(others).map(|(number, Form { read, .. })| quote!(#number => #read,));
    let writes = forms.iter().map(|form| &form.write);
    Ok(quote! {
        #[automatically_derived]
        impl crate::resource::shared::Fields for #name {
            fn read(reader: &mut crate::resource::shared::FieldReader<'_>) -> Self {
                match reader.choose_form(&[#(#selectors),*]) { #(#other_reads)* _ => #first_read }
            }

            fn write(&self, fields: &mut crate::resource::shared::FactFields) {
                match self { #(#writes)* }
            }
        }
    })
}

fn build_form(path: &TokenStream, fields: &Fields, selectors: &Options) -> syn::Result<Form> {
    let (mut reads, mut bindings, mut writes) = (Vec::new(), Vec::new(), Vec::new());
    for (number, (field, member)) in fields.iter().zip(fields.members()).enumerate() {
        let options = Options::parse(&field.attrs, "field")?.allow_only(&["flatten", "name"])?;
        let binding = format_ident!("field_{number}");
        bindings.push(quote!(#member: #binding));

        match &field.ident {
            Some(ident) if !options.has("flatten") => {
                let name = options.choose_name(ident);
                reads.push(quote!(#member: reader.read(#name)));
                writes.push(quote!(fields.write(#name, #binding);));
            }
            _ => {
                reads.push(quote!(#member: crate::resource::shared::Fields::read(reader)));
                writes.push(quote!(crate::resource::shared::Fields::write(#binding, fields);));
            }
        }
    }

    let (names, values): (Vec<_>, Vec<_>) = selectors.0.iter().map(|(name, value)| (name.to_string(), value)).unzip();
    Ok(Form {
        selectors: quote!(&[#((#names, #values)),*]),
        read: quote!(#path { #(#reads),* }),
        write: quote!(#path { #(#bindings),* } => { #(fields.set(#names, #values);)* #(#writes)* }),
    })
}

//! `#[derive(Attributes)]` and `#[derive(Wanted)]`.

use crate::options::Options;
use proc_macro2::TokenStream;
use quote::quote;
use syn::{Data, DeriveInput, Expr, ExprLit, Field, GenericArgument, Ident, Lit, PathArguments, Type};

const OPTIONS: &[&str] = &[
    "name",
    "read",
    "shown_as",
    "choices",
    "default",
    "if_omitted",
    "required",
    "required_when",
    "in_id",
    "for_stock_modules",
    "flatten",
    "plain",
    "not_wanted",
    "secret",
];

struct AttributeField<'a> {
    field: &'a Field,
    ident: &'a Ident,
    options: Options,
}

pub fn derive_attributes(input: &DeriveInput) -> syn::Result<TokenStream> {
    let fields = list_fields(input)?;
    let tables = fields.iter().map(AttributeField::describe).collect::<syn::Result<Vec<_>>>()?;
    let reads = fields.iter().map(AttributeField::read);
    let plain_attributes = list_plain_attributes(input, &fields)?;

    let name = &input.ident;
    Ok(quote! {
        impl crate::resource::shared::Attributes for #name {
            const TABLE: &'static [crate::resource::shared::Attribute] = {
                const TABLES: &[&[crate::resource::shared::Attribute]] = &[#(#tables),*];
                &crate::resource::shared::Attribute::join::<{ crate::resource::shared::Attribute::count(TABLES) }>(TABLES)
            };

            fn read(from: &crate::resource::shared::ResourceAttributes<'_>) -> Result<Self, suil_base::core::Problem> {
                Ok(Self { #(#reads),* })
            }
        }
        #plain_attributes
    })
}

pub fn derive_wanted(input: &DeriveInput) -> syn::Result<TokenStream> {
    let fields = list_fields(input)?;
    let additions = fields.iter().filter(|field| !field.options.has("not_wanted")).map(AttributeField::add_wanted);

    let name = &input.ident;
    Ok(quote! {
        impl crate::resource::shared::Wanted for #name {
            fn add_wanted(&self, wanted: &mut suil_base::core::PlainValue) { #(#additions)* }
        }
    })
}

fn list_fields(input: &DeriveInput) -> syn::Result<Vec<AttributeField<'_>>> {
    let refuse = || syn::Error::new_spanned(input, "expected a struct with named fields");
    let Data::Struct(data) = &input.data else { return Err(refuse()) };

    let mut fields = Vec::new();
    for field in &data.fields {
        let options = Options::parse(&field.attrs, "attribute")?.allow_only(OPTIONS)?;
        fields.push(AttributeField { field, ident: field.ident.as_ref().ok_or_else(refuse)?, options });
    }
    Ok(fields)
}

/// The method `list_plain`, if the struct names its fact.
fn list_plain_attributes(input: &DeriveInput, fields: &[AttributeField<'_>]) -> syn::Result<TokenStream> {
    let mut plain = fields.iter().filter(|field| field.options.has("plain"));
    let Some(fact) = Options::parse(&input.attrs, "attribute")?.allow_only(&["fact"])?.get("fact") else {
        let refuse = |field: &AttributeField<'_>| syn::Error::new(field.ident.span(), "the struct names no `fact`");
        return plain.next().map_or(Ok(TokenStream::new()), |field| Err(refuse(field)));
    };

    let entries = plain.map(|AttributeField { ident, options, .. }| {
        let name = options.choose_name(ident);
        quote!(crate::resource::shared::PlainAttribute {
            name: #name,
            wanted: self.#ident.as_deref(),
            read: |fact: &#fact| &fact.#ident,
            write: |fact, value| fact.#ident = value.to_owned(),
        })
    });
    let name = &input.ident;
    Ok(quote! {
        impl #name {
            pub fn list_plain(&self) -> Vec<crate::resource::shared::PlainAttribute<'_, #fact>> { vec![#(#entries),*] }
        }
    })
}

impl AttributeField<'_> {
    /// Its rows of the table.
    fn describe(&self) -> syn::Result<TokenStream> {
        let (options, value) = (&self.options, self.value_trait());
        if options.has("flatten") {
            let group = &self.field.ty;
            return Ok(quote!(<#group as crate::resource::shared::Attributes>::TABLE));
        }

        let (name, meaning, default) = (options.choose_name(self.ident), self.read_meaning()?, self.describe_default());
        let shown_as = options.get("shown_as");
        let kind = shown_as.map_or(quote!(#value::TYPE), |kind| quote!(crate::resource::shared::AttributeType::#kind));
        let choices = options.get("choices").unwrap_or(quote!(#value::CHOICES));
        let (is_in_id, is_for_stock_modules) = (options.has("in_id"), options.has("for_stock_modules"));
        Ok(quote!(&[crate::resource::shared::Attribute {
            name: #name,
            meaning: #meaning,
            kind: #kind,
            choices: #choices,
            default: #default,
            is_in_id: #is_in_id,
            is_for_stock_modules: #is_for_stock_modules,
        }]))
    }

    fn describe_default(&self) -> TokenStream {
        let variants =
            [("default", quote!(Value)), ("if_omitted", quote!(Behaviour)), ("required_when", quote!(RequiredWhen))];
        for (option, variant) in variants {
            if let Some(text) = self.options.get(option) {
                return quote!(crate::resource::shared::AttributeDefault::#variant(#text));
            }
        }

        let value = self.value_trait();
        if self.options.has("required") {
            quote!(crate::resource::shared::AttributeDefault::Required)
        } else if self.find_optional_type().is_some() {
            quote!(crate::resource::shared::AttributeDefault::Nothing)
        } else {
            quote!(#value::DEFAULT)
        }
    }

    fn read(&self) -> TokenStream {
        let (ident, value) = (self.ident, self.value_trait());
        let name = self.options.choose_name(ident);
        let read = self.options.get("read").unwrap_or(quote!(#value::read));

        if self.options.has("flatten") {
            quote!(#ident: crate::resource::shared::Attributes::read(from)?)
        } else if self.find_optional_type().is_some() {
            quote!(#ident: from.read_optional(#name, |given| #read(given))?)
        } else {
            let default = self.describe_default();
            quote!(#ident: from.read_or_default(#name, #default, |given| #read(given))?)
        }
    }

    fn add_wanted(&self) -> TokenStream {
        let (ident, name) = (self.ident, self.options.choose_name(self.ident));
        if self.options.has("flatten") {
            quote!(crate::resource::shared::Wanted::add_wanted(&self.#ident, wanted);)
        } else if self.options.has("secret") {
            quote!(crate::resource::shared::WantedValue::add_to(&self.#ident.as_deref().map(crate::resource::shared::to_digest), wanted, #name);)
        } else {
            quote!(crate::resource::shared::WantedValue::add_to(&self.#ident, wanted, #name);)
        }
    }

    /// The doc comment, as the tables of the manual have it: in lower case, and without a full stop.
    fn read_meaning(&self) -> syn::Result<String> {
        let mut lines = Vec::new();
        for comment in self.field.attrs.iter().filter(|attribute| attribute.path().is_ident("doc")) {
            if let Expr::Lit(ExprLit { lit: Lit::Str(line), .. }) = &comment.meta.require_name_value()?.value {
                lines.push(line.value().trim().to_owned());
            }
        }

        let text = lines.join(" ");
        let Some((first, rest)) = text.strip_suffix('.').and_then(|sentence| sentence.split_at_checked(1)) else {
            return Err(syn::Error::new(
                self.ident.span(),
                "expected a doc comment for users that ends with a full stop",
            ));
        };
        let is_acronym = rest.starts_with(char::is_uppercase);
        Ok(if is_acronym { first.to_owned() } else { first.to_lowercase() } + rest)
    }

    /// `<T as AttributeValue>` for a field of the type `T` or `Option<T>`.
    fn value_trait(&self) -> TokenStream {
        let value = self.find_optional_type().unwrap_or(&self.field.ty);
        quote!(<#value as crate::resource::shared::AttributeValue>)
    }

    fn find_optional_type(&self) -> Option<&Type> {
        let Type::Path(path) = &self.field.ty else { return None };
        let option = path.path.segments.last().filter(|segment| segment.ident == "Option")?;
        let PathArguments::AngleBracketed(arguments) = &option.arguments else { return None };
        let GenericArgument::Type(inner) = arguments.args.first()? else { return None };
        Some(inner)
    }
}

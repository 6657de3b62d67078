//! A kind of resource as the manual, `suil modules` and editors explain it.

use super::resource_data::{NAME, list_attributes, list_data_kinds};
use crate::resource::build_resource::SHARED;
use crate::resource::{Attribute, AttributeDefault, AttributeType, ResourceNaming, find_kind};
use suil_base::core::OrderBy;

/// A kind that the data can declare.
#[derive(Clone, Copy, Debug)]
pub struct KindDescription {
    pub name: &'static str,
    pub purpose: &'static str,
    pub naming: ResourceNaming,
}

/// The lists in which attributes are shown, in their order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum AttributeGroup {
    Own,
    /// All kinds have them.
    Shared,
    StockModules,
}

#[derive(Clone, Debug)]
pub struct ListedAttribute {
    /// The name, or `ready.port` for a nested attribute.
    pub path: String,
    pub group: AttributeGroup,
    pub attribute: Attribute,
}

/// It becomes files and folders, so it is not in the table of kinds.
const TREE: KindDescription = KindDescription {
    name: "tree",
    purpose: "Copies a folder with all its files to the node.",
    naming: ResourceNaming { placeholder: "PATH", meaning: "the folder's absolute path on the node" },
};

impl KindDescription {
    pub fn find(name: &str) -> Option<KindDescription> {
        if name == TREE.name {
            return Some(TREE);
        }
        find_kind(name).map(|kind| KindDescription { name: kind.name, purpose: kind.purpose, naming: kind.naming })
    }

    pub fn list_all() -> impl Iterator<Item = KindDescription> {
        list_data_kinds().filter_map(KindDescription::find)
    }

    /// Returns the sentence that says how the key of a resource is written.
    pub fn describe_key(&self) -> String {
        let ResourceNaming { placeholder, meaning } = self.naming;
        format!("In `{} {placeholder}`, {placeholder} is {meaning}.", self.name)
    }

    /// Returns the attributes by group. Within a group, the required ones come first.
    pub fn list_attributes(&self) -> Vec<ListedAttribute> {
        let mut attributes = list_attributes(self.name);
        attributes.order_by_key(|attribute| {
            let is_required =
                matches!(attribute.default, AttributeDefault::Required | AttributeDefault::RequiredWhen(_));
            (find_group(attribute), !is_required)
        });

        let mut listed = Vec::new();
        for attribute in attributes {
            let group = find_group(&attribute);
            listed.push(ListedAttribute { path: attribute.name.to_owned(), group, attribute });

            let AttributeType::Nested(nested) = attribute.kind else { continue };
            for inner in nested {
                listed.push(ListedAttribute {
                    path: format!("{}.{}", attribute.name, inner.name),
                    group,
                    attribute: *inner,
                });
            }
        }
        listed
    }
}

fn find_group(attribute: &Attribute) -> AttributeGroup {
    if attribute.is_for_stock_modules {
        AttributeGroup::StockModules
    } else if *attribute == NAME || SHARED.contains(attribute) {
        AttributeGroup::Shared
    } else {
        AttributeGroup::Own
    }
}

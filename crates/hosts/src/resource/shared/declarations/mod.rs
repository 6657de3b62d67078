//! How a kind declares its attributes, and how a resource is built from their values.

pub(crate) mod attribute_traits;
pub(crate) mod attribute_types;
pub(crate) mod attributes;
pub mod build_resource;
pub(crate) mod choice;
pub(crate) mod control_download;
pub(crate) mod file_content;
pub(crate) mod given_attribute;
pub(crate) mod secret_parts;
pub(crate) mod shared_attributes;

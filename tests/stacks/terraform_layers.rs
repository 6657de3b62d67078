//! Tests how the templates of layers read host data, and `suil infra terraform` with a script in place of Terraform.

mod host_lookups;
mod terraform_command;

//! Tests of stock modules, and modules of other repositories.

mod fail2ban_defaults;
mod installed_modules; // `suil install`, `suil update`, and installed modules in other commands
mod module_life_cycle; // each stock module on a server that is in use
mod stock_line_breaks;
mod stock_modules; // the modules inside the binary, and data-example

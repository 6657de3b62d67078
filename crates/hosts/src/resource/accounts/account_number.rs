//! The numbers of users and groups: `uid` and `gid`.

use crate::resource::shared::{GivenAttribute, Resource};
use suil_base::core::Problem;

pub fn read_account_id(given: &GivenAttribute<'_>) -> Result<i64, Problem> {
    match given.number()? {
        number @ 0..=4_294_967_294 => Ok(number),
        number => Err(given
            .problem("is out of range")
            .expected(format!("expected a whole number from 0 to 4294967294, found {number}"))),
    }
}

/// Warns that an existing account gets another number; `key` is `uid` or `gid`. Its files keep the old number, so a later
/// account with that number would own them.
pub fn warn_of_new_number(account: &dyn Resource, key: &str, old: &str, new: i64) -> Option<Problem> {
    // `old` is empty for an account that an earlier operation of the plan creates.
    let changes_number = !old.is_empty() && old != new.to_string();
    if !changes_number || !account.is_wanted() {
        return None;
    }

    let (files, tool) = if key == "uid" { ("its files outside its home", "chown") } else { ("its files", "chgrp") };
    let what = format!("{} `{}`: {files} keep the old {key} {old}", account.kind(), account.name());
    let help =
        format!("after the run, use `find FOLDER -{key} {old} -exec {tool} -h {new} {{}} +` for each folder with data");
    Some(Problem::warning(what).help(help))
}

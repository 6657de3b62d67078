//! The limits of an account in `/etc/shadow`: the day on which it expires, and the maximum age of its password.

use super::user_fact::Account;
use crate::resource::shared::{AttributeDiff, Attributes, GivenAttribute, Wanted};
use chrono::{Days, NaiveDate};
use suil_base::core::{PlainValue, Problem};

/// The expiry day of an account that never expires.
const NEVER: i64 = -1;
/// The accepted expiry days: from 1971 on.
const EXPIRY_DAYS: std::ops::Range<i64> = 365..3_000_000;
/// The maximum age that account tools write for a password that never expires.
const NO_AGE_LIMIT: i64 = 99_999;

/// `expires` is stored in days since 1970, as in `/etc/shadow`.
#[derive(Clone, Attributes)]
pub struct AccountLimits {
    /// The date from which the account is disabled, such as `2030-12-31`, or `never`.
    #[attribute(read = read_expiry_day, shown_as = Text)]
    expires: Option<i64>,
    /// The password's maximum age in days; `99999` means no limit.
    #[attribute(read = read_age)]
    password_days: Option<i64>,
}

/// One of the two attributes, if it is set.
struct Limit {
    name: &'static str,
    wanted: i64,
    /// Reads the account's current value. Returns `None` if `/etc/shadow` could not be read.
    find: fn(&Account) -> Option<i64>,
    describe: fn(i64) -> String,
}

impl Wanted for AccountLimits {
    fn add_wanted(&self, wanted: &mut PlainValue) {
        self.list_given().for_each(|limit| wanted.set(limit.name, (limit.describe)(limit.wanted)));
    }
}

impl AccountLimits {
    fn list_given(&self) -> impl Iterator<Item = Limit> {
        let expiry = |wanted| Limit { name: "expires", wanted, find: find_expiry_day, describe: describe_expiry_day };
        let age = |wanted| Limit { name: "password_days", wanted, find: find_age, describe: describe_age };
        self.expires.map(expiry).into_iter().chain(self.password_days.map(age))
    }

    /// The differences from the account; all limits for a new account. `None` if /etc/shadow could not be read.
    pub fn diff(&self, account: Option<&Account>) -> Option<Vec<AttributeDiff>> {
        let mut diff = Vec::new();
        for Limit { name, wanted, find, describe } in self.list_given() {
            let current = match account {
                Some(account) => Some(find(account)?),
                None => None,
            };
            if current != Some(wanted) {
                diff.push(AttributeDiff::new(name, current.map(describe).as_deref(), Some(&describe(wanted))));
            }
        }
        Some(diff)
    }

    /// True if the change makes the account expire earlier than before.
    pub fn expires_earlier(&self, account: &Account) -> bool {
        let old_day = find_expiry_day(account).filter(|day| *day != NEVER);
        self.expires.is_some_and(|day| day != NEVER && old_day.is_none_or(|old_day| day < old_day))
    }

    /// The limits as arguments of the shell function `user_set`, which changes the account.
    pub fn list_arguments(&self) -> impl Iterator<Item = (&'static str, String)> {
        self.list_given().map(|limit| (limit.name, limit.wanted.to_string()))
    }

    pub fn simulate(&self, account: &mut Account) {
        if let Some(day) = self.expires {
            account.expires = day.to_string();
        }
        if let Some(days) = self.password_days {
            account.password_days = days.to_string();
        }
    }
}

/// Dates in 1970 are refused, because suil marks a locked account with such a date.
fn read_expiry_day(given: &GivenAttribute<'_>) -> Result<i64, Problem> {
    let text = given.line()?;
    if text == "never" {
        return Ok(NEVER);
    }

    let date = NaiveDate::parse_from_str(&text, "%Y-%m-%d").ok();
    // The default date is 1970-01-01.
    let days = date.map(|date| date.signed_duration_since(NaiveDate::default()).num_days());
    days.filter(|days| EXPIRY_DAYS.contains(days)).ok_or_else(|| {
        given
            .problem(&format!("is `{}`", text.escape_debug()))
            .expected("expected a date such as `2030-12-31`, or `never`")
    })
}

fn read_age(given: &GivenAttribute<'_>) -> Result<i64, Problem> {
    match given.number()? {
        days @ 1..=NO_AGE_LIMIT => Ok(days),
        days => Err(given
            .problem(&format!("is {days}"))
            .expected(format!("expected a number from 1 to {NO_AGE_LIMIT}, which means no limit"))),
    }
}

fn find_expiry_day(account: &Account) -> Option<i64> {
    if account.expires.is_empty() { Some(NEVER) } else { account.expires.parse().ok() }
}

fn find_age(account: &Account) -> Option<i64> {
    match account.password_days.as_str() {
        "" | "-1" => Some(NO_AGE_LIMIT),
        days => days.parse().ok(),
    }
}

fn describe_expiry_day(day: i64) -> String {
    let date = u64::try_from(day).ok().and_then(|days| NaiveDate::default().checked_add_days(Days::new(days)));
    date.map_or_else(|| "never".to_owned(), |date| date.to_string())
}

fn describe_age(days: i64) -> String {
    if days == NO_AGE_LIMIT { "no limit".to_owned() } else { days.to_string() }
}

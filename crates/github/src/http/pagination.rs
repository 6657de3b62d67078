//! Lists in pages, with a limit and a cursor for the next page.

use super::api_response::{ApiError, ApiResponse, ApiResult};
use axum::extract::{self, FromRequestParts};
use axum::http::request::Parts;
use serde::de::DeserializeOwned;
use std::collections::HashMap;
use std::ops::Deref;
use suil_base::core::PlainValue;

/// The default number of items on a page.
const USUAL: usize = 50;
/// The largest number of items on a page.
const MOST: usize = 500;

/// The query parameters of a request.
pub struct QueryParams(HashMap<String, String>);

impl QueryParams {
    /// The value of a parameter. An empty one is treated as not given.
    pub fn get_non_empty(&self, name: &str) -> Option<&str> {
        self.get(name).map(String::as_str).filter(|text| !text.is_empty())
    }
}

impl Deref for QueryParams {
    type Target = HashMap<String, String>;

    fn deref(&self) -> &HashMap<String, String> {
        &self.0
    }
}

impl<S: Send + Sync> FromRequestParts<S> for QueryParams {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<QueryParams, ApiError> {
        let query = extract::Query::from_request_parts(parts, state).await;
        query
            .map(|extract::Query(found)| QueryParams(found))
            .map_err(|_| ApiError::invalid("the query string after `?` is not valid"))
    }
}

/// The parameters in the path of a request.
pub struct PathParams<T>(pub T);

impl<S: Send + Sync, T: DeserializeOwned + Send> FromRequestParts<S> for PathParams<T> {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<PathParams<T>, ApiError> {
        let path = extract::Path::from_request_parts(parts, state).await;
        path.map(|extract::Path(found)| PathParams(found))
            .map_err(|_| ApiError::invalid("a name in the path is not UTF-8"))
    }
}

/// The requested page.
#[derive(Debug)]
pub struct PageRequest {
    pub limit: usize,
    /// The name of the last item on the previous page.
    pub after: Option<String>,
}

impl PageRequest {
    /// Reads `limit` and `cursor`. `fields` are the list's other parameters.
    ///
    /// # Errors
    /// There is an unknown parameter, or the limit is not a number from 1 to 500.
    pub fn from_query(asked: &QueryParams, fields: &[&str]) -> Result<PageRequest, ApiError> {
        check_fields(asked, &[fields, &["limit", "cursor"]].concat())?;
        let limit = match asked.get("limit") {
            None => USUAL,
            Some(text) => text
                .parse()
                .ok()
                .filter(|limit| (1..=MOST).contains(limit))
                .ok_or_else(|| ApiError::invalid(format!("`limit` is not a whole number from 1 to {MOST}")))?,
        };
        Ok(PageRequest { limit, after: asked.get_non_empty("cursor").map(str::to_owned) })
    }

    /// A page of a list that is sorted by name: the items after the cursor.
    pub fn paginate<T>(
        &self,
        sorted: Vec<T>,
        name: impl Fn(&T) -> String,
        told: impl FnMut(&T) -> PlainValue,
    ) -> ResultPage {
        let all = sorted.len();
        let rest = sorted.into_iter().filter(|item| self.after.as_ref().is_none_or(|after| name(item) > *after));
        let mut items: Vec<T> = rest.take(self.limit + 1).collect();
        let more = items.len() > self.limit;
        items.truncate(self.limit);
        let next = items.last().filter(|_| more).map(name);
        ResultPage { items: items.iter().map(told).collect(), next, total: Some(all) }
    }
}

/// Refuses unknown parameters, since a misspelt filter must not return the whole list.
///
/// # Errors
/// There is an unknown parameter.
pub fn check_fields(asked: &QueryParams, fields: &[&str]) -> Result<(), ApiError> {
    let mut strange: Vec<&str> = asked.keys().map(String::as_str).filter(|name| !fields.contains(name)).collect();
    strange.sort_unstable();
    match strange.first() {
        None => Ok(()),
        Some(name) => {
            Err(ApiError::invalid(format!("unknown field `{name}`: this list accepts {}", fields.join(", "))))
        }
    }
}

/// The items of a page.
#[derive(Default)]
pub struct ResultPage {
    pub items: Vec<PlainValue>,
    pub next: Option<String>,
    pub total: Option<usize>,
}

impl ResultPage {
    /// `{KEY: items, next, total}`; `total` only if it is known.
    pub fn into_api_result(self, key: &str) -> ApiResult {
        let mut out =
            PlainValue::from_iter([(key, PlainValue::from(self.items)), ("next", PlainValue::from(self.next))]);
        if let Some(total) = self.total {
            out.set("total", total);
        }
        Ok(ApiResponse(out))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn asked(pairs: &[(&str, &str)]) -> QueryParams {
        QueryParams(pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect())
    }

    #[test]
    fn pages_follow_each_other_without_a_gap_and_end() {
        let names: Vec<String> = (0..7).map(|n| n.to_string()).collect();
        let (mut seen, mut cursor, mut pages) = (Vec::new(), String::new(), 0);
        loop {
            let page = PageRequest::from_query(&asked(&[("limit", "3"), ("cursor", &cursor)]), &[]).expect("a page");
            let listed = page.paginate(names.clone(), |name| name.clone(), |name| PlainValue::from(name.as_str()));
            seen.extend(listed.items.iter().filter_map(|item| item.as_str().map(str::to_owned)));
            pages += 1;
            match listed.next {
                Some(next) => cursor = next,
                None => break,
            }
        }
        assert_eq!((seen, pages), (names, 3));
    }

    #[test]
    fn a_limit_out_of_range_and_a_strange_field_are_refused() {
        for limit in ["0", "501", "-1", "x", ""] {
            PageRequest::from_query(&asked(&[("limit", limit)]), &[]).expect_err(limit);
        }
        assert_eq!(PageRequest::from_query(&asked(&[("limit", "500")]), &[]).expect("a page").limit, 500);
        assert_eq!(PageRequest::from_query(&asked(&[]), &[]).expect("a page").limit, 50);
        PageRequest::from_query(&asked(&[("sate", "failed")]), &["state"]).expect_err("misspelt");
    }
}

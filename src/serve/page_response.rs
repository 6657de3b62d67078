//! A page as a response, with its content security policy.

use crate::ui::page;
use axum::http::{HeaderValue, header};
use axum::response::{Html, IntoResponse, Response};

pub fn respond_with_page(page: &page::HtmlPage) -> Response {
    let mut response = Html(page.html.clone()).into_response();
    // The policy contains only words and digests, so this cannot fail.
    if let Ok(policy) = HeaderValue::from_str(&page.policy) {
        response.headers_mut().insert(header::CONTENT_SECURITY_POLICY, policy);
    }
    response
}

//! Tests of `suil serve`, and pull requests on GitHub.

pub mod github_cases; // pull requests, against a stand-in for GitHub
mod serve; // the API of `suil serve`, and who may use it
mod web_pages; // the pages in a real browser

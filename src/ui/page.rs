//! Web pages, each as one complete document.
//!
//! A page loads nothing: its content security policy contains the digests of its own script and style, and forbids
//! everything else. Data is included as JSON that cannot end its `<script>` element.

use base64::prelude::{BASE64_STANDARD, Engine};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Serialize;
use sha2::{Digest, Sha256};
use suil_base::core::hidden_characters::is_hidden;
use suil_base::core::{clock, mask::mask_url_passwords};
use suil_terraform::graph::{AffectedSet, Graph};

const STYLE: &str = include_str!("page/style.css");
const DRAWING: [&str; 6] = [
    include_str!("page/dom.js"),
    include_str!("page/layout.js"),
    include_str!("page/model.js"),
    include_str!("page/draw.js"),
    include_str!("page/details.js"),
    include_str!("page/graph.js"),
];
const EXPORT: &str = include_str!("page/export.js");
/// The last one starts the page.
const APP: [&str; 11] = [
    include_str!("page/api.js"),
    include_str!("page/address.js"),
    include_str!("page/pieces.js"),
    include_str!("page/lists.js"),
    include_str!("page/overview_view.js"),
    include_str!("page/stack_views.js"),
    include_str!("page/stack_run_views.js"),
    include_str!("page/node_views.js"),
    include_str!("page/node_run_views.js"),
    include_str!("page/access_view.js"),
    include_str!("page/app.js"),
];
const ICON: &str = "data:image/svg+xml,%3Csvg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 16'%3E%3Ccircle cx='8' cy='8' \
                    r='6.5' fill='none' stroke='%231f6feb' stroke-width='2'/%3E%3Ccircle cx='8' cy='8' r='2.6' fill='%231f6feb'/%3E%3C/svg%3E";

/// A document, with the policy for its response header.
pub struct HtmlPage {
    pub html: String,
    pub policy: String,
}

#[derive(Serialize)]
struct GraphPageContent<'a> {
    graph: &'a Graph,
    affected: Option<&'a AffectedSet>,
    /// When the page was created.
    made: String,
    version: String,
}

/// The page for a graph and the stacks that a change affects. It is self-contained, for a file or an attachment.
pub fn render_graph_page(graph: &Graph, affected: Option<&AffectedSet>) -> String {
    let version = concat!("suil ", env!("CARGO_PKG_VERSION")).to_owned();
    let data = GraphPageContent { graph, affected, made: clock::format_timestamp(clock::now()), version };
    // The data consists of strings, numbers, lists and maps with text keys, so this cannot fail.
    let data = serde_json::to_string(&data).unwrap_or_default();
    let data = mask_url_passwords(&data);
    let script = join_scripts(&[&DRAWING[..], &[EXPORT]].concat());
    let title = if graph.repo.is_empty() { "Stack graph".to_owned() } else { format!("{}: stack graph", graph.repo) };
    let rest = "default-src 'none'; img-src data:; form-action 'none'; base-uri 'none'";
    let policy = build_policy(rest, &script);
    let meta = format!("<meta http-equiv=\"Content-Security-Policy\" content=\"{policy}\">\n");
    let body = format!(
        "<noscript>This page needs JavaScript. It works offline.</noscript>\n<div id=\"page\"></div>\n<script \
         type=\"application/json\" id=\"data\">{}</script>\n<script>{script}</script>",
        escape_json(&data)
    );
    render_document(&title, &meta, &body)
}

/// The page of `suil serve`, which connects only to its own server. Without a session, it goes to `login_path`.
pub fn render_app_page(login_path: &str) -> HtmlPage {
    let script = join_scripts(&[&DRAWING[..], &APP].concat());
    let rest = "default-src 'none'; connect-src 'self'; img-src data:; form-action 'self'; base-uri 'none'; \
                frame-ancestors 'none'";
    let body = format!(
        "<noscript>This page needs JavaScript; /v1/overview has the same data as JSON.</noscript>\n<div \
         id=\"page\" data-login=\"{login_path}\"></div>\n<script>{script}</script>"
    );
    HtmlPage { html: render_document("suil", "", &body), policy: build_policy(rest, &script) }
}

/// The ways to log in that a server offers.
#[derive(Clone, Copy)]
pub struct LoginChoices {
    pub has_github: bool,
    pub has_token: bool,
    /// True after a wrong token.
    pub is_wrong: bool,
}

/// The login page, which leads on to the path `next`.
pub fn render_login_page(choices: LoginChoices, next: &str) -> HtmlPage {
    let query = format!("?next={}", utf8_percent_encode(next, NON_ALPHANUMERIC));
    let github_link = format!("<a class=\"main\" href=\"/auth/login{query}\">Sign in with GitHub</a>");
    let rest = "default-src 'none'; img-src data:; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";
    let parts = [
        // A link, since the policy does not let a form lead to GitHub.
        (choices.has_github, github_link.as_str()),
        (choices.is_wrong, "<p class=\"warning\" role=\"alert\">The token is wrong.</p>"),
        (
            choices.has_token,
            "<input name=\"username\" value=\"suil\" autocomplete=\"username\" hidden><label for=\"token\">Token</label><input \
             id=\"token\" name=\"token\" type=\"password\" required autofocus autocomplete=\"current-password\"><button \
             class=\"main\">Log in</button>",
        ),
    ];
    let parts: String = parts.into_iter().filter_map(|(is_shown, html)| is_shown.then_some(html)).collect();
    let body = format!(
        "<div id=\"page\"><form class=\"login\" method=\"post\" action=\"/login{query}\"><span class=\"brand\">suil</span>{parts}</form></div>"
    );
    HtmlPage { html: render_document("Log in to suil", "", &body), policy: build_policy(rest, "") }
}

/// The page that sends the manifest of the App to GitHub at `web`.
pub fn render_setup_page(action: &str, web: &str, manifest: &str) -> HtmlPage {
    let rest = format!("default-src 'none'; img-src data:; form-action {web}; base-uri 'none'; frame-ancestors 'none'");
    let body = format!(
        "<div id=\"page\"><form class=\"login\" method=\"post\" action=\"{}\"><span class=\"brand\">suil</span><p>GitHub creates \
         an App for this server. You choose its name, and later the repositories that it may use.</p><input \
         type=\"hidden\" name=\"manifest\" value=\"{}\"><button class=\"main\">Create the App at GitHub</button></form></div>",
        escape_html(action),
        escape_html(manifest)
    );
    HtmlPage { html: render_document("Set up suil", "", &body), policy: build_policy(&rest, "") }
}

/// The page with the settings of a new App, which is shown once.
pub fn render_app_settings_page(settings: &str, install: &str) -> HtmlPage {
    render_message_page(
        "The App exists",
        &format!(
            "<p>Copy these settings now, they are not shown again. Put them into the environment of <code>suil serve</code>, and \
             start it again.</p><pre class=\"plan\">{}</pre>{}",
            escape_html(settings),
            link_installation(install)
        ),
    )
}

/// The page after the settings of a new App were written to a file.
pub fn render_app_page_with_file(path: &str, install: &str) -> HtmlPage {
    let text = format!("<p>Its settings are in <code>{}</code>.</p>{}", escape_html(path), link_installation(install));
    render_message_page("The App exists", &text)
}

fn link_installation(address: &str) -> String {
    format!("<p><a href=\"{}\">Install the App in your repositories</a></p>", escape_html(address))
}

/// The page after the App was installed in repositories.
pub fn render_installed_page() -> HtmlPage {
    let text = "<p>Now start <code>suil serve</code> again with the settings of the App, and add the workflow file to your \
                repositories.</p>";
    render_message_page("The App is installed", text)
}

/// A page of text without scripts and forms. `body` is HTML.
fn render_message_page(title: &str, body: &str) -> HtmlPage {
    let rest = "default-src 'none'; img-src data:; form-action 'none'; base-uri 'none'; frame-ancestors 'none'";
    let body = format!("<div id=\"page\"><main class=\"view\"><h1>{title}</h1>{body}</main></div>");
    HtmlPage { html: render_document(title, "", &body), policy: build_policy(rest, "") }
}

fn join_scripts(parts: &[&str]) -> String {
    format!("\"use strict\";\n(() => {{\n{}}})();\n", parts.concat())
}

/// The policy `rest`, with the digests of the page's own script and style.
fn build_policy(rest: &str, script: &str) -> String {
    let digest = |text: &str| BASE64_STANDARD.encode(Sha256::digest(text.as_bytes()));
    let script = match script {
        "" => "'none'".to_owned(),
        script => format!("'sha256-{}'", digest(script)),
    };
    format!("{rest}; script-src {script}; style-src 'sha256-{}'", digest(STYLE))
}

fn render_document(title: &str, meta: &str, body: &str) -> String {
    let title = escape_html(title);
    format!(
        "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n<meta name=\"viewport\" \
         content=\"width=device-width, initial-scale=1\">\n{meta}<meta name=\"referrer\" content=\"no-referrer\">\n\
         <title>{title}</title>\n<link rel=\"icon\" href=\"{ICON}\">\n<style>{STYLE}</style>\n</head>\n<body>\n{body}\n\
         </body>\n</html>\n"
    )
}

/// JSON in which no character can end a `<script>`, begin a comment in it, or end a line of JavaScript.
fn escape_json(json: &str) -> String {
    let mut out = String::with_capacity(json.len());
    for c in json.chars() {
        match c {
            c if "<>&".contains(c) || is_hidden(c) => out.push_str(&format!("\\u{:04x}", u32::from(c))),
            c => out.push(c),
        }
    }
    out
}

/// Escapes text for HTML.
fn escape_html(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            '\'' => out.push_str("&#39;"),
            c if is_hidden(c) => out.push('\u{fffd}'),
            c => out.push(c),
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;
    use suil_terraform::graph::Stack;

    fn hostile() -> Graph {
        let key = "stacks/</script><script>alert(1)</script><!--\u{2028}\u{202e}&\"'".to_owned();
        let stack = Stack { key: key.clone(), path: key, ..Stack::default() };
        Graph { repo: "a/<b>".to_owned(), stacks: vec![stack], ..Graph::default() }
    }

    #[test]
    fn no_name_ends_the_element_that_it_stands_in() {
        let page = render_graph_page(&hostile(), None);
        assert_eq!(page.matches("</script>").count(), 2, "that of the data and that of the script");
        assert!(
            !page.contains("<!--")
                && !page.contains(is_hidden)
                && page.contains("<title>a/&lt;b&gt;: stack graph</title>")
        );
        let data = page.split("id=\"data\">").nth(1).and_then(|rest| rest.split("</script>").next()).expect("data");
        let read: serde_json::Value = serde_json::from_str(data).expect("JSON");
        assert_eq!(read["graph"]["stacks"][0]["key"], hostile().stacks[0].key.as_str());
    }

    #[test]
    fn a_page_names_no_address_and_allows_none() {
        let page = render_graph_page(&Graph::default(), None);
        let strange = page.replace("http://www.w3.org/2000/svg", "");
        assert!(!strange.contains("http:") && !strange.contains("https:") && !strange.contains("src=\"//"));
        assert!(
            page.contains("default-src 'none'") && !page.contains("unsafe-inline") && !page.contains("connect-src")
        );
    }

    #[test]
    fn the_policy_names_the_very_script_and_style() {
        let page = render_graph_page(&hostile(), None);
        let between =
            |from: &str, to: &str| page.split(from).nth(1).and_then(|rest| rest.split(to).next()).unwrap_or_default();
        for (what, text) in [("script", between("\n<script>", "</script>")), ("style", between("<style>", "</style>"))]
        {
            let digest = BASE64_STANDARD.encode(Sha256::digest(text.as_bytes()));
            assert!(!text.is_empty() && page.contains(&format!("{what}-src 'sha256-{digest}'")), "{what}");
        }
    }
}

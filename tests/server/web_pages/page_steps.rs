//! The steps that the tests of the page of `suil serve` share.

use super::web_driver::{Browser, Look};
use crate::common::web_server::WebServer;
use serde_json::json;

pub const TAB: &str = "\u{e004}";
pub const ENTER: &str = "\u{e007}";
pub const ESCAPE: &str = "\u{e00c}";

/// Checks that the page wrote nothing to the console, and sent requests only to the server.
#[track_caller]
pub fn is_quiet(browser: &Browser, server: &WebServer) {
    assert_eq!(browser.said(), [""; 0]);
    let home = server.url("");
    let strange: Vec<String> = browser
        .asked()
        .into_iter()
        .filter(|url| !url.starts_with(&home) && !url.starts_with("data:") && url != "about:blank")
        .collect();
    assert_eq!(strange, [""; 0]);
}

pub fn sign_in(server: &WebServer, look: Look) -> Browser {
    let browser = Browser::start(look);
    browser.open(&server.url("login"));
    type_token(&browser, server);
    browser
}

/// Waits for the login page, and signs in there.
pub fn type_token(browser: &Browser, server: &WebServer) {
    browser.until("return document.activeElement.id === 'token'");
    browser.keys(&format!("{}{ENTER}", server.own_token.as_deref().expect("a token")));
    browser.until("return location.pathname === '/' && document.readyState === 'complete'");
}

/// Opens a view, and waits until it shows these words.
#[track_caller]
pub fn see(browser: &Browser, server: &WebServer, view: &str, words: &[&str]) {
    browser.open(&server.url(&format!("#/{view}")));
    wait_for_words(browser, words);
}

#[track_caller]
pub fn wait_for_words(browser: &Browser, words: &[&str]) {
    for word in words {
        browser.until(&format!(
            "return document.querySelector('main')?.innerText.toLowerCase().includes({})",
            json!(word.to_lowercase())
        ));
    }
}

/// Presses Tab until the element with the focus has this text.
#[track_caller]
pub fn tab_to(browser: &Browser, text: &str) {
    let has_focus = format!(
        "return document.activeElement.matches('a, button, summary') && document.activeElement.innerText.includes({})",
        json!(text)
    );
    let is_reached = (0..80).any(|_| {
        browser.keys(TAB);
        browser.run(&has_focus) == true
    });
    assert!(is_reached, "the keyboard does not reach `{text}`");
}

/// Saves a picture, and checks that nothing is wider than the screen.
#[track_caller]
pub fn look_at(browser: &Browser, name: &str) {
    browser.shot(name);
    let excess = "const main = document.querySelector('main'); return Math.max(document.documentElement.scrollWidth - innerWidth, main.scrollWidth - main.clientWidth)";
    assert_eq!(browser.run(excess), 0, "`{name}` is wider than the screen");
}

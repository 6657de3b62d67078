//! Receives GitHub's webhooks: checks the signature, stores them, and answers at once.

use crate::api::event_payload::EventPayload;
use crate::http::api_response::ApiError;
use crate::store::github_server::GithubServer;
use crate::store::work_queue::Stored;
use crate::work::event_work::{EventInterest, choose_interest, choose_subject};
use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;
use std::sync::atomic::Ordering;
use suil_base::core::{Problem, clock};
use zeroize::Zeroizing;

/// The largest webhook that GitHub sends.
pub const MAX_BODY: usize = 25 * 1024 * 1024;

/// The headers of a webhook that the server reads.
pub struct WebhookHeaders {
    pub event: Option<String>,
    pub delivery: Option<String>,
    pub signature: Option<String>,
}

/// The answer to a webhook.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum WebhookAnswer {
    Ping,
    /// True if it will be handled; false if it is known, or not of interest.
    Queued(bool),
}

/// True if one of the secrets made this signature of the body. The comparison takes the same time for all signatures.
fn is_signed(secrets: &[Zeroizing<String>], signature: &str, body: &[u8]) -> bool {
    let Some(digest) = signature.strip_prefix("sha256=").and_then(|digits| hex::decode(digits).ok()) else {
        return false;
    };
    secrets.iter().any(|secret| {
        Hmac::<Sha256>::new_from_slice(secret.as_bytes()).is_ok_and(|mut mac| {
            mac.update(body);
            mac.verify_slice(&digest).is_ok()
        })
    })
}

/// Tells the operator once a minute that webhooks are refused, since the server looks healthy without them.
fn note_refused(server: &GithubServer) {
    let minute = clock::now().timestamp() / 60;
    if server.refused_minute.swap(minute, Ordering::Relaxed) != minute {
        let name = "`github.webhook_secret` (GITHUB_WEBHOOK_SECRET)";
        server.log(&format!("a webhook is refused: its signature does not fit {name}"));
    }
}

/// Stores a webhook. Nothing is parsed before the signature was checked.
///
/// # Errors
/// The signature is wrong, a header is missing, the body is no JSON, or the store cannot be written.
pub fn receive_webhook(
    server: &GithubServer,
    headers: &WebhookHeaders,
    body: &[u8],
) -> Result<WebhookAnswer, ApiError> {
    let secrets = server.settings.app.as_ref().map(|app| app.webhook_secrets.as_slice()).unwrap_or_default();
    if !is_signed(secrets, headers.signature.as_deref().unwrap_or_default(), body) {
        note_refused(server);
        return Err(ApiError::unauthorized_because("the signature of the webhook is missing or wrong"));
    }
    let (Some(event), Some(delivery)) = (&headers.event, &headers.delivery) else {
        return Err(ApiError::invalid("`X-GitHub-Event` or `X-GitHub-Delivery` is missing"));
    };
    let payload =
        EventPayload::parse(event, body).map_err(|e| ApiError::invalid(format!("the body is not a webhook: {e}")))?;
    if event == "ping" {
        return Ok(WebhookAnswer::Ping);
    }
    let interest = choose_interest(event, &payload);
    if interest == EventInterest::Dropped {
        return Ok(WebhookAnswer::Queued(false));
    }
    let text = serde_json::to_string(&payload).map_err(|e| Problem::new(e.to_string()))?;
    let is_ignored = interest == EventInterest::Ignored;
    let stored = server.queue.add_event(delivery, event, &choose_subject(event, &payload), &text, is_ignored)?;
    match stored {
        // GitHub's names have only letters and `_`; others come from nobody with the secret.
        Stored::New => server.add_to_count("webhooks_total", format!("event=\"{}\"", event.escape_default())),
        Stored::Known => server.add_to_count("webhook_duplicates_total", String::new()),
    }
    Ok(WebhookAnswer::Queued(stored == Stored::New && !is_ignored))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn either_secret_signs_and_no_other() {
        // From GitHub's documentation of webhook signatures.
        let signature = "sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17";
        let [secret, other] = ["It's a Secret to Everybody", "other"].map(|text| Zeroizing::new(text.to_owned()));
        let body = b"Hello, World!";
        assert!(is_signed(&[other.clone(), secret.clone()], signature, body));
        assert!(!is_signed(&[other], signature, body));
        for wrong in ["", "sha256=", "757107", &signature[..70], &signature.replace("sha256", "sha1")] {
            assert!(!is_signed(std::slice::from_ref(&secret), wrong, body), "{wrong}");
        }
        assert!(!is_signed(&[secret], signature, b"Hello, World"));
    }
}

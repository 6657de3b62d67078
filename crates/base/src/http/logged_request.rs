//! HTTP requests in the log of `-v`. Headers, bodies, logins and queries are left out, since they carry credentials.

use crate::core::LoggedStep;
use ureq::http::{Request, Response, Uri};
use ureq::middleware::MiddlewareNext;
use ureq::{Body, Error, SendBody};

/// The middleware that logs each request of an agent.
pub fn log_request(request: Request<SendBody>, next: MiddlewareNext) -> Result<Response<Body>, Error> {
    let step = LoggedStep::start(format_args!("{} {}", request.method(), format_public_address(request.uri())));
    next.handle(request).inspect(|response| step.finish(response.status()))
}

fn format_public_address(address: &Uri) -> String {
    let server = address.authority().and_then(|authority| authority.as_str().rsplit('@').next());
    // GitHub exchanges the code in this path for the private key of a new App.
    let path = match address.path().split_once("/app-manifests/") {
        Some((before, _)) => &format!("{before}/app-manifests/***"),
        None => address.path(),
    };
    format!("{}://{}{path}", address.scheme_str().unwrap_or_default(), server.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_logged_without_its_credentials() {
        for (address, want) in [
            ("https://token@example.com:8443/a/b?sig=1", "https://example.com:8443/a/b"),
            ("https://example.com/v3/app-manifests/c0de/conversions", "https://example.com/v3/app-manifests/***"),
        ] {
            assert_eq!(format_public_address(&Uri::from_static(address)), want);
        }
    }
}

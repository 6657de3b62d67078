//! HTTP requests to GitHub, to suil's own server, and to those that publish modules.

use super::log_request;
use crate::core::Problem;
use rustls::crypto::aws_lc_rs;
use std::sync::Arc;
use std::time::Duration;
use ureq::Agent;
use ureq::tls::{Certificate, RootCerts, TlsConfig};

/// The timeout for a response.
const TIMEOUT: Duration = Duration::from_secs(60);
/// The timeout for a whole file.
const DOWNLOAD_TIMEOUT: Duration = Duration::from_secs(600);

/// Creates an agent that follows no redirects. Certificates are needed only for `https`.
///
/// # Errors
/// The system has no root certificates.
pub fn create_agent(is_plain: bool) -> Result<Agent, Problem> {
    let tls = if is_plain { TlsConfig::default() } else { trust_system_certificates()? };
    let config = Agent::config_builder()
        .tls_config(tls)
        .http_status_as_error(false)
        .middleware(log_request)
        .max_redirects(0)
        .max_redirects_will_error(false)
        .timeout_global(Some(TIMEOUT))
        .timeout_connect(Some(Duration::from_secs(10)))
        .user_agent(concat!("suil/", env!("CARGO_PKG_VERSION")));
    Ok(config.build().new_agent())
}

/// Creates an agent for downloads. It follows redirects, but none from `https` to `http`.
///
/// # Errors
/// The system has no root certificates.
pub fn create_download_agent(is_plain: bool) -> Result<Agent, Problem> {
    // A redirect may lead from `http` to `https`.
    let config = Agent::config_builder()
        .tls_config(
            trust_system_certificates()
                .or_else(|problem| if is_plain { Ok(TlsConfig::default()) } else { Err(problem) })?,
        )
        .http_status_as_error(false)
        .middleware(log_request)
        .https_only(!is_plain)
        .max_redirects(5)
        .timeout_global(Some(DOWNLOAD_TIMEOUT))
        .timeout_connect(Some(Duration::from_secs(10)))
        .user_agent(concat!("suil/", env!("CARGO_PKG_VERSION")));
    Ok(config.build().new_agent())
}

/// The settings of TLS for servers whose certificates the system trusts.
///
/// # Errors
/// The system has no root certificates.
pub fn trust_system_certificates() -> Result<TlsConfig, Problem> {
    let found = rustls_native_certs::load_native_certs().certs;
    if found.is_empty() {
        return Err(Problem::new("this system has no root certificates").help("install the package ca-certificates"));
    }
    let roots: Vec<Certificate> = found.iter().map(|found| Certificate::from_der(found).to_owned()).collect();
    let tls = TlsConfig::builder()
        .root_certs(RootCerts::new_with_certs(&roots))
        .unversioned_rustls_crypto_provider(Arc::new(aws_lc_rs::default_provider()));
    Ok(tls.build())
}

//! Verifies the certificates of servers.

use super::server_certificate::ServerCertificate;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{
    CryptoProvider, WebPkiSupportedAlgorithms, aws_lc_rs, verify_tls12_signature, verify_tls13_signature,
};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use suil_base::core::Problem;
use tokio_postgres_rustls::MakeRustlsConnect;

/// Which servers are trusted. The file contains the trusted certificates; without one, those of the system are used.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum TlsVerification {
    /// Encrypted, but every server is accepted.
    Anybody,
    /// A trusted authority must have signed the certificate.
    Signed(Option<PathBuf>),
    /// The same, and the certificate must be for the requested host.
    Named(Option<PathBuf>),
}

impl TlsVerification {
    /// The connector for encrypted connections.
    pub fn connector(&self) -> Result<MakeRustlsConnect, Problem> {
        let provider = Arc::new(aws_lc_rs::default_provider());
        let builder = ClientConfig::builder_with_provider(provider.clone())
            .with_safe_default_protocol_versions()
            .map_err(|e| Problem::new(format!("cannot set up TLS: {e}")))?;
        let trusted = match self {
            TlsVerification::Anybody => None,
            TlsVerification::Signed(file) | TlsVerification::Named(file) => {
                Some(TrustedCertificates::load(file.as_deref())?)
            }
        };
        let is_named = matches!(self, TlsVerification::Named(_));
        let verifier = Arc::new(LibpqVerifier { provider, trusted, is_named });
        let config = builder.dangerous().with_custom_certificate_verifier(verifier).with_no_client_auth();
        Ok(MakeRustlsConnect::new(config))
    }
}

/// The trusted certificates.
#[derive(Debug)]
struct TrustedCertificates {
    roots: RootCertStore,
    /// Those of `sslrootcert`. Then the ones of the system are not used.
    named: Vec<CertificateDer<'static>>,
}

impl TrustedCertificates {
    fn load(file: Option<&Path>) -> Result<TrustedCertificates, Problem> {
        let (mut roots, mut named) = (RootCertStore::empty(), Vec::new());
        match file {
            Some(path) => {
                let wrong =
                    |why: String| Problem::new(format!("cannot read the certificates of `{}`: {why}", path.display()));
                let text = suil_base::core::file::read(path).map_err(|e| Problem::io("read", path, &e))?;
                for certificate in CertificateDer::pem_slice_iter(&text) {
                    let certificate = certificate.map_err(|e| wrong(e.to_string()))?;
                    roots.add(certificate.clone()).map_err(|e| wrong(e.to_string()))?;
                    named.push(certificate);
                }
                if roots.is_empty() {
                    return Err(wrong("it contains none".to_owned()).help("the file must be in PEM format"));
                }
            }
            None => {
                let found = rustls_native_certs::load_native_certs();
                roots.add_parsable_certificates(found.certs);
                if roots.is_empty() {
                    return Err(Problem::new("this system has no certificates of certificate authorities")
                        .help("install the package ca-certificates, or name a file with `sslrootcert`"));
                }
            }
        }
        Ok(TrustedCertificates { roots, named })
    }

    /// Verifies the signature of a certificate.
    fn check_signer(
        &self,
        certificate: &CertificateDer<'_>,
        between: &[CertificateDer<'_>],
        now: UnixTime,
        algorithms: &WebPkiSupportedAlgorithms,
    ) -> Result<(), Error> {
        // A certificate that the user trusts needs no other signature.
        if self.named.iter().any(|named| named == certificate) {
            return ServerCertificate::parse(certificate)?.check_time(now);
        }
        let refused = match ParsedCertificate::try_from(certificate) {
            Ok(parsed) => {
                return verify_server_cert_signed_by_trust_anchor(&parsed, &self.roots, between, now, algorithms.all);
            }
            Err(refused) => refused,
        };
        let read = ServerCertificate::parse(certificate)?;
        if !read.is_version_1() {
            return Err(refused);
        }
        read.check_time(now)?;
        let authorities = self.named.iter().filter_map(|named| ServerCertificate::parse(named).ok());
        let mut authorities = authorities.filter(|authority| authority.check_time(now).is_ok());
        match authorities.any(|authority| read.check_issuer(&authority, algorithms).is_ok()) {
            true => Ok(()),
            false => Err(refused),
        }
    }
}

/// Verifies certificates as libpq does: the signature if there are trusted certificates, and the name if `is_named`.
#[derive(Debug)]
struct LibpqVerifier {
    provider: Arc<CryptoProvider>,
    trusted: Option<TrustedCertificates>,
    is_named: bool,
}

impl ServerCertVerifier for LibpqVerifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        between: &[CertificateDer<'_>],
        host: &ServerName<'_>,
        _: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        if let Some(trusted) = &self.trusted {
            trusted.check_signer(certificate, between, now, &self.provider.signature_verification_algorithms)?;
        }
        if self.is_named {
            let named = ParsedCertificate::try_from(certificate).and_then(|parsed| verify_server_name(&parsed, host));
            if let Err(refused) = named
                && !ServerCertificate::parse(certificate)?.has_common_name(host)
            {
                return Err(refused);
            }
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        verify_tls12_signature(message, certificate, signed, algorithms)
            .or_else(|refused| verify_version_1(message, certificate, signed, algorithms).ok_or(refused))
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        use SignatureScheme::{RSA_PKCS1_SHA256, RSA_PKCS1_SHA384, RSA_PKCS1_SHA512};
        let algorithms = &self.provider.signature_verification_algorithms;
        verify_tls13_signature(message, certificate, signed, algorithms).or_else(|refused| match signed.scheme {
            // TLS 1.3 no longer supports these.
            RSA_PKCS1_SHA256 | RSA_PKCS1_SHA384 | RSA_PKCS1_SHA512 => Err(refused),
            _ => verify_version_1(message, certificate, signed, algorithms).ok_or(refused),
        })
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}

/// Verifies a handshake signature by a certificate of version 1, which rustls does not support.
fn verify_version_1(
    message: &[u8],
    certificate: &CertificateDer<'_>,
    signed: &DigitallySignedStruct,
    algorithms: &WebPkiSupportedAlgorithms,
) -> Option<HandshakeSignatureValid> {
    let read = ServerCertificate::parse(certificate).ok().filter(ServerCertificate::is_version_1)?;
    read.verify_handshake(message, signed, algorithms).ok()
}

//! Verifies certificates that libpq accepts and rustls does not support: those of X.509 version 1, self-signed ones
//! that are also an authority, and those with the host's name only in the common name.
//!
//! The PostgreSQL manual creates such certificates (section "Creating Certificates").
//!
//! A version 1 certificate must be signed directly by a certificate in `sslrootcert`. If an intermediate certificate
//! signed it, the user has to add the intermediate certificate to that file.

use rustls::client::danger::HandshakeSignatureValid;
use rustls::crypto::WebPkiSupportedAlgorithms;
use rustls::pki_types::{CertificateDer, ServerName, SignatureVerificationAlgorithm, UnixTime};
use rustls::{CertificateError, DigitallySignedStruct, Error, PeerMisbehaved};
use x509_cert::certificate::{Certificate, Version};
use x509_cert::der::asn1::AnyRef;
use x509_cert::der::{Decode, Encode};
use x509_cert::ext::pkix::{BasicConstraints, SubjectAltName, name::GeneralName};
use x509_cert::spki::AlgorithmIdentifierOwned;

/// The certificate of a server, or one from `sslrootcert`.
pub struct ServerCertificate(Certificate);

fn bad_encoding() -> Error {
    CertificateError::BadEncoding.into()
}

/// The content of an algorithm identifier, in the format of rustls.
fn encode_algorithm(algorithm: &AlgorithmIdentifierOwned) -> Result<Vec<u8>, Error> {
    let whole = algorithm.to_der().map_err(|_| bad_encoding())?;
    Ok(AnyRef::from_der(&whole).map_err(|_| bad_encoding())?.value().to_vec())
}

impl ServerCertificate {
    /// Reads a certificate of any version.
    ///
    /// # Errors
    /// It is not a valid certificate.
    pub fn parse(certificate: &CertificateDer<'_>) -> Result<ServerCertificate, Error> {
        Certificate::from_der(certificate).map(ServerCertificate).map_err(|_| bad_encoding())
    }

    /// Verifies a signature of the TLS handshake with the certificate's key, and nothing else.
    ///
    /// # Errors
    /// The signature does not match the key.
    pub fn verify_handshake(
        &self,
        message: &[u8],
        signed: &DigitallySignedStruct,
        algorithms: &WebPkiSupportedAlgorithms,
    ) -> Result<HandshakeSignatureValid, Error> {
        let known = algorithms.mapping.iter().find(|(scheme, _)| *scheme == signed.scheme);
        let (_, known) = known.ok_or(PeerMisbehaved::SignedHandshakeWithUnadvertisedSigScheme)?;
        self.verify_signature(known, message, signed.signature())?;
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_signature(
        &self,
        algorithms: &[&dyn SignatureVerificationAlgorithm],
        message: &[u8],
        signature: &[u8],
    ) -> Result<(), Error> {
        let key = self.0.tbs_certificate().subject_public_key_info();
        let kind = encode_algorithm(&key.algorithm)?;
        let bits = key.subject_public_key.as_bytes().ok_or_else(bad_encoding)?;
        let mut fitting = algorithms.iter().filter(|one| one.public_key_alg_id().as_ref() == kind);
        match fitting.any(|one| one.verify_signature(bits, message, signature).is_ok()) {
            true => Ok(()),
            false => Err(CertificateError::BadSignature.into()),
        }
    }

    /// Checks that the certificate is valid at this time.
    ///
    /// # Errors
    /// The certificate is not valid yet, or has expired.
    pub fn check_time(&self, now: UnixTime) -> Result<(), Error> {
        let validity = self.0.tbs_certificate().validity();
        let now = now.as_secs();
        if now < validity.not_before.to_unix_duration().as_secs() {
            return Err(CertificateError::NotValidYet.into());
        }
        match now > validity.not_after.to_unix_duration().as_secs() {
            true => Err(CertificateError::Expired.into()),
            false => Ok(()),
        }
    }

    /// True for a certificate of version 1, which does not contain its permitted uses.
    pub fn is_version_1(&self) -> bool {
        self.0.tbs_certificate().version() == Version::V1
    }

    /// True if it may sign other certificates: an authority, or a certificate of version 1 that the user trusts.
    fn is_authority(&self) -> bool {
        let constraints = self.0.tbs_certificate().get_extension::<BasicConstraints>();
        self.is_version_1() || matches!(constraints, Ok(Some((_, constraints))) if constraints.ca)
    }

    /// Checks that `authority` signed this certificate itself.
    ///
    /// # Errors
    /// The signature does not match, or the certificate may not sign others.
    pub fn check_issuer(
        &self,
        authority: &ServerCertificate,
        algorithms: &WebPkiSupportedAlgorithms,
    ) -> Result<(), Error> {
        if self.0.tbs_certificate().issuer() != authority.0.tbs_certificate().subject() || !authority.is_authority() {
            return Err(CertificateError::UnknownIssuer.into());
        }
        let kind = encode_algorithm(self.0.signature_algorithm())?;
        let fitting: Vec<&dyn SignatureVerificationAlgorithm> =
            algorithms.all.iter().copied().filter(|one| one.signature_alg_id().as_ref() == kind).collect();
        let signed = self.0.tbs_certificate().to_der().map_err(|_| bad_encoding())?;
        let signature = self.0.signature().as_bytes().ok_or_else(bad_encoding)?;
        authority.verify_signature(&fitting, &signed, signature)
    }

    /// True if the common name is that of the host. For a DNS name, it counts only if the certificate has no other DNS
    /// names; for an IP address, only if it has no other names at all.
    pub fn has_common_name(&self, host: &ServerName<'_>) -> bool {
        let names = match self.0.tbs_certificate().get_extension::<SubjectAltName>() {
            Ok(names) => names.map(|(_, names)| names.0).unwrap_or_default(),
            Err(_) => return false,
        };
        let host = match host {
            ServerName::DnsName(_) if names.iter().any(|name| matches!(name, GeneralName::DnsName(_))) => return false,
            ServerName::DnsName(name) => name.as_ref().trim_end_matches('.').to_owned(),
            ServerName::IpAddress(_) if !names.is_empty() => return false,
            ServerName::IpAddress(address) => std::net::IpAddr::from(*address).to_string(),
            _ => return false,
        };
        self.common_names().any(|name| is_name_of_host(&name, &host))
    }

    fn common_names(&self) -> impl Iterator<Item = String> + '_ {
        let parts = self.0.tbs_certificate().subject().iter();
        let common = parts.filter(|part| part.oid == x509_cert::der::oid::db::rfc4519::CN);
        common.filter_map(|part| std::str::from_utf8(part.value.value()).ok().map(str::to_owned))
    }
}

/// True if a name in a certificate matches a host. `*` matches only the first part of a name.
fn is_name_of_host(name: &str, host: &str) -> bool {
    if name.contains('\0') {
        return false;
    }
    match name.strip_prefix("*.") {
        Some(domain) if host.parse::<std::net::IpAddr>().is_err() => {
            host.split_once('.').is_some_and(|(_, rest)| rest.eq_ignore_ascii_case(domain) && domain.contains('.'))
        }
        _ => name.eq_ignore_ascii_case(host),
    }
}

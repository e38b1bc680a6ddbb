//! A certificate for clients that do not verify it, such as miners.

use super::CertificateError;

/// Generates a key and a self-signed certificate for `name`. Returns the certificate and the key, as
/// PEM.
///
/// # Errors
///
/// Fails if the name is invalid or the system provides no randomness.
pub fn self_signed(name: &str) -> Result<(String, String), CertificateError> {
    let generated = rcgen::generate_simple_self_signed([name.to_owned()]);
    let generated = generated.map_err(CertificateError::generate("a self-signed certificate"))?;
    Ok((generated.cert.pem(), generated.signing_key.serialize_pem()))
}

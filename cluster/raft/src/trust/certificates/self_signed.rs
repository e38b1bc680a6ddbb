//! A certificate for clients that do not verify it, such as miners.

use rcgen::CertificateParams;

use super::CertificateError;
use super::authority::generate_key;

/// Generates a key and a self-signed certificate for `name`. Returns the certificate and the key, as
/// PEM.
///
/// # Errors
///
/// Fails if the name is invalid or the system provides no randomness.
pub fn self_signed(name: &str) -> Result<(String, String), CertificateError> {
    let key = generate_key().map_err(CertificateError::generate("a key"))?;
    let signed = CertificateParams::new([name.to_owned()]).and_then(|it| it.self_signed(&key));
    let signed = signed.map_err(CertificateError::generate("a self-signed certificate"))?;
    Ok((signed.pem(), key.serialize_pem()))
}

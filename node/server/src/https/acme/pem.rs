//! Parses a PEM bundle of certificate chain and key, and checks its names and validity period.

use anyhow::{Context, ensure};
use raftpool_net::tls::{crypto_provider, validity_ms};
use tokio_rustls::rustls::client::verify_server_name;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use tokio_rustls::rustls::server::ParsedCertificate;
use tokio_rustls::rustls::sign::CertifiedKey;

pub(super) struct IssuedCertificate {
    pub(super) certificate: CertificateDer<'static>,
    pub(super) from_ms: u64,
    pub(super) until_ms: u64,
}

impl IssuedCertificate {
    /// Parses a PEM bundle. Fails unless it has a certificate and the matching key.
    pub(super) fn read(pem: &str) -> anyhow::Result<Self> {
        let chain = CertificateDer::pem_slice_iter(pem.as_bytes());
        let chain: Vec<_> = chain.collect::<Result<_, _>>().context("invalid certificate")?;
        let key =
            PrivateKeyDer::from_pem_slice(pem.as_bytes()).context("cannot read the private key")?;
        let certificate = chain.first().context("no certificate found")?.clone();
        CertifiedKey::from_der(chain, key, &crypto_provider())
            .context("invalid private key for this certificate")?;
        let (from_ms, until_ms) =
            validity_ms(&certificate).context("cannot read the certificate's validity period")?;
        ensure!(from_ms < until_ms, "the certificate expires before it becomes valid");
        Ok(Self { certificate, from_ms, until_ms })
    }

    /// Returns whether the certificate is valid for all of `names`.
    pub(super) fn covers(&self, names: &[String]) -> bool {
        let Ok(certificate) = ParsedCertificate::try_from(&self.certificate) else {
            return false;
        };
        names.iter().all(|name| {
            // A wildcard is checked through one sample name that it matches.
            let name = ServerName::try_from(name.replacen('*', "any", 1));
            name.is_ok_and(|name| verify_server_name(&certificate, &name).is_ok())
        })
    }

    /// Returns the time at which a third of the lifetime remains.
    pub(super) fn renew_by_ms(&self) -> u64 {
        self.until_ms - (self.until_ms - self.from_ms) / 3
    }
}

#[cfg(test)]
pub(super) mod tests {
    use rcgen::{CertificateParams, KeyPair, date_time_ymd};

    use super::*;

    /// Creates a bundle that is valid for three years from January 1 of `year`.
    pub(in super::super) fn self_signed_pem(names: &[&str], year: i32) -> String {
        let names: Vec<_> = names.iter().map(|name| (*name).to_owned()).collect();
        let mut params = CertificateParams::new(names).unwrap();
        params.not_before = date_time_ymd(year, 1, 1);
        params.not_after = date_time_ymd(year + 3, 1, 1);
        let key = KeyPair::generate().unwrap();
        params.self_signed(&key).unwrap().pem() + &key.serialize_pem()
    }

    #[test]
    fn certificate_reports_renewal_time_and_covered_names() {
        let pem = self_signed_pem(&["pool.example", "eu.pool.example"], 2027);
        let issued = IssuedCertificate::read(&pem).unwrap();
        let year_ms = 365 * 86_400_000;
        let left_ms = issued.until_ms - issued.renew_by_ms();
        assert!(left_ms.abs_diff(year_ms) < 2 * 86_400_000, "{left_ms}");
        let covers = |names: &[&str]| {
            let names: Vec<_> = names.iter().map(|name| (*name).to_owned()).collect();
            issued.covers(&names)
        };
        assert!(covers(&["pool.example", "eu.pool.example"]));
        assert!(!covers(&["*.pool.example"]));
        assert!(!covers(&["pool.example", "us.pool.example"]));
        let (certificate, _) = pem.split_once("-----BEGIN PRIVATE").unwrap();
        assert!(IssuedCertificate::read(certificate).is_err(), "without its key");
    }
}

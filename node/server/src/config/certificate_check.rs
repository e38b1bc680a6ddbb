//! Checks the API's certificate and key files, and describes their problems for operators.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use raftpool_base::pem::normalize_pem;
use raftpool_net::tls::ServerCertificate;
use tokio_rustls::rustls::client::verify_server_name;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::server::ParsedCertificate;

/// The read permission bit for users other than the owner and the group.
pub(super) const WORLD_READABLE: u32 = 0o004;

/// A problem with the certificate or its key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CertificateProblem {
    pub description: String,
    /// The recommended fix.
    pub advice: &'static str,
}

/// Returns all problems. `api_url` is the URL at which browsers reach this API. Performs blocking
/// I/O.
pub(crate) fn check(
    certificate: &Path,
    key: &Path,
    api_url: Option<&str>,
    now_ms: u64,
) -> Vec<CertificateProblem> {
    let mut problems = Vec::new();
    match ServerCertificate::open(certificate, key) {
        Err(error) => problems.push(CertificateProblem {
            description: format!("{:#}", anyhow::Error::from(error)),
            advice: "install a certificate and its matching private key; the node cannot start \
                     without them",
        }),
        Ok(found) if found.expires_at_ms() <= now_ms => problems.push(CertificateProblem {
            description: format!("{} has expired", certificate.display()),
            advice: "renew the certificate; a running node reloads the files automatically",
        }),
        Ok(_) => {}
    }
    problems.extend(non_fatal_problems(certificate, key, api_url));
    problems
}

/// Returns the problems that do not prevent the node from serving TLS. Performs blocking I/O.
pub fn non_fatal_problems(
    certificate: &Path,
    key: &Path,
    api_url: Option<&str>,
) -> Vec<CertificateProblem> {
    let mut problems = Vec::new();
    let mode = key.metadata().map(|found| found.permissions().mode());
    if mode.is_ok_and(|mode| mode & WORLD_READABLE != 0) {
        problems.push(CertificateProblem {
            description: format!("{} is world-readable", key.display()),
            advice: "restrict access (`chmod o-r`), and generate a new key if other users have \
                     had access to this host",
        });
    }
    match api_url.map(|url| (url, url.strip_prefix("https://"))) {
        Some((url, None)) => problems.push(CertificateProblem {
            description: format!(
                "public.api_url is {url}, which browsers block as mixed content on HTTPS pages"
            ),
            advice: "use an https:// URL",
        }),
        Some((_, Some(rest))) if is_valid_for(certificate, host_of(rest)) == Some(false) => {
            problems.push(CertificateProblem {
                description: format!(
                    "{} is not valid for {}, the host name in public.api_url",
                    certificate.display(),
                    host_of(rest)
                ),
                advice: "obtain a certificate for that name, or correct the URL; otherwise \
                         browsers reject the connection",
            });
        }
        _ => {}
    }
    problems
}

/// Extracts the host from the part of a URL after `https://`.
fn host_of(rest: &str) -> &str {
    let authority = rest.split('/').next().unwrap_or_default();
    match authority.strip_prefix('[') {
        Some(ip) => ip.split(']').next().unwrap_or_default(),
        None => authority.split(':').next().unwrap_or_default(),
    }
}

/// Returns whether the certificate is valid for `host`, or `None` if either cannot be parsed.
fn is_valid_for(certificate: &Path, host: &str) -> Option<bool> {
    let pem = normalize_pem(&std::fs::read(certificate).ok()?);
    let certificate = CertificateDer::from_pem_slice(&pem).ok()?;
    let certificate = ParsedCertificate::try_from(&certificate).ok()?;
    let host = ServerName::try_from(host).ok()?;
    Some(verify_server_name(&certificate, &host).is_ok())
}

#[cfg(test)]
mod tests {
    use std::fs::{Permissions, set_permissions, write};

    use rcgen::{CertificateParams, KeyPair};

    use super::*;

    #[test]
    fn each_certificate_problem_is_reported() {
        let directory = tempfile::tempdir().unwrap();
        let [certificate, key] = ["a.crt", "a.key"].map(|name| directory.path().join(name));
        let pair = KeyPair::generate().unwrap();
        let mut params = CertificateParams::new(vec!["pool.example".to_owned()]).unwrap();
        params.not_after = rcgen::date_time_ymd(2030, 1, 1);
        write(&certificate, params.self_signed(&pair).unwrap().pem()).unwrap();
        write(&key, pair.serialize_pem()).unwrap();
        set_permissions(&key, Permissions::from_mode(0o640)).unwrap();
        let found = |url: Option<&str>, now_ms| {
            let problems = check(&certificate, &key, url, now_ms);
            let description: Vec<_> =
                problems.into_iter().map(|problem| problem.description).collect();
            description.join("; ")
        };
        let (before, after) = (1_800_000_000_000, 2_000_000_000_000);
        let good = Some("https://pool.example:8443/x");
        assert_eq!(found(good, before), "");
        assert_eq!(found(None, before), "");
        assert!(found(good, after).contains("a.crt has expired"));
        let wrong_name = found(Some("https://other.example"), before);
        assert!(wrong_name.contains("is not valid for other.example"), "{wrong_name}");
        assert!(
            found(Some("https://[2001:db8::1]:1"), before).contains("not valid for 2001:db8::1")
        );
        assert!(found(Some("http://pool.example"), before).contains("mixed content"));

        set_permissions(&key, Permissions::from_mode(0o644)).unwrap();
        assert!(found(good, before).contains("a.key is world-readable"));
        write(&key, KeyPair::generate().unwrap().serialize_pem()).unwrap();
        assert!(found(good, before).contains("does not match the certificate"));
        std::fs::remove_file(&key).unwrap();
        assert!(found(good, before).contains("a.key"));
    }
}

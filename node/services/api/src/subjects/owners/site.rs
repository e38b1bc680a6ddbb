//! The pool's site names, which come from its configuration and certificate. A request only chooses
//! among them.
//!
//! A third-party page can ask a user to sign one of the pool's challenges, but the text still names
//! the pool's site. The pool rejects a challenge that names the third party's site.

use axum::http::HeaderMap;

use super::Owners;
use crate::foundation::transport::{Transport, header_text, host_of};
use crate::foundation::{Problem, problem};

/// Maximum length of a site in a challenge. Longer names lose their leading labels.
const SITE_BYTES_MAX: usize = 64;
/// The site of a pool that has no name, for clients on the same machine.
const LOCAL_SITE: &str = "localhost";

/// The sites that a challenge may name, with the preferred one first. Never empty.
pub(super) struct Sites(Vec<String>);

impl Sites {
    /// Returns the pool's sites. Fails if it has none and the client is on another machine.
    pub(super) fn of(owners: &Owners, transport: Transport) -> Result<Self, Problem> {
        let accounts = owners.accounts.as_ref();
        let node_urls = owners.nodes.api_urls();
        let mut sites: Vec<String> = accounts
            .and_then(|accounts| accounts.site_url())
            .into_iter()
            .chain(owners.main_site_url.as_deref())
            .chain(node_urls.iter().map(String::as_str))
            .chain(owners.origins.explicit())
            .filter_map(site_of_url)
            .collect();
        if let Some(names) = &owners.certificate_names {
            sites.extend(names.borrow().iter().filter_map(|name| site(name)));
        }
        match (sites.is_empty(), transport) {
            (false, _) => Ok(Self(sites)),
            (true, Transport::Loopback) => Ok(Self(vec![LOCAL_SITE.to_owned()])),
            (true, Transport::Encrypted | Transport::Onion) => Err(Problem::new(
                problem::SITE_URL_REQUIRED,
                "a signed message must name the pool's site; its operator must set accounts.url or \
                 public.main_site_url, because a proxy or a wildcard certificate provides no name",
            )),
        }
    }

    pub(super) fn names(&self) -> &[String] {
        &self.0
    }

    /// Returns the site to name in a challenge for this request: the request's origin or host if it
    /// is one of the pool's sites, or else the preferred site.
    pub(super) fn choose(&self, headers: &HeaderMap) -> &str {
        let origin = header_text(headers, "origin").and_then(site_of_url);
        let host = header_text(headers, "host").and_then(site);
        let known = [origin, host].iter().flatten().find_map(|site| self.find(site));
        known.unwrap_or(&self.0[0])
    }

    /// A certificate's names have no port, so a site also matches without its own.
    fn find(&self, site: &str) -> Option<&String> {
        let named = |wanted: &str| self.0.iter().find(|name| *name == wanted);
        named(site).or_else(|| named(&host_of(site)?))
    }
}

/// Checks that a link may lead to a request's origin.
pub(crate) fn check_origin(
    owners: &Owners,
    transport: Transport,
    origin: &str,
) -> Result<(), Problem> {
    let sites = Sites::of(owners, transport)?;
    let is_known = site_of_url(origin).is_some_and(|site| sites.find(&site).is_some());
    if is_known || transport == Transport::Loopback {
        return Ok(());
    }
    let detail = format!("the page is not on one of the pool's sites; open {}", sites.0[0]);
    Err(Problem::new(problem::CROSS_SITE, detail))
}

fn site_of_url(url: &str) -> Option<String> {
    let (scheme, rest) = url.split_once("://")?;
    let host = rest.split(['/', '?', '#']).next()?;
    let default_port = match scheme {
        "https" => ":443",
        _ => ":80",
    };
    site(host.strip_suffix(default_port).unwrap_or(host))
}

/// Normalizes a host for use in a challenge. Returns `None` if it is not a valid host name.
fn site(host: &str) -> Option<String> {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b".-:[]_".contains(&byte);
    let host = host.trim_end_matches('.').to_ascii_lowercase();
    if host.is_empty() || !host.bytes().all(is_plain) {
        return None;
    }
    let mut suffix = host.as_str();
    while suffix.len() > SITE_BYTES_MAX {
        suffix = suffix.split_once('.')?.1;
    }
    Some(suffix.to_owned())
}

#[cfg(test)]
mod tests {
    use axum::http::{HeaderValue, header};

    use super::*;

    #[test]
    fn challenge_always_names_a_pool_site() {
        let (one, two, other_port) =
            ("one.pool.example", "two.pool.example", "two.pool.example:81");
        let sites = Sites([one, two, other_port].map(str::to_owned).into());
        for (origin, host, expected) in [
            (None, two, two),
            (None, "Two.Pool.Example.", two),
            (None, other_port, other_port),
            (None, "two.pool.example:8443", two),
            // One node's page may call another node. The user sees the page's site.
            (Some("https://one.pool.example"), two, one),
            (Some("https://evil.example"), two, two),
            (Some("https://evil.example"), "evil.example", one),
            (None, "evil.two.pool.example", one),
            (None, "127.0.0.1:8000", one),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert(header::HOST, HeaderValue::from_static(host));
            headers.extend(origin.map(|origin| (header::ORIGIN, HeaderValue::from_static(origin))));
            assert_eq!(sites.choose(&headers), expected, "{origin:?} {host}");
        }
    }

    #[test]
    fn long_host_name_is_shortened_to_its_suffix() {
        let long = format!("{}.{}.pool.example", "a".repeat(60), "b".repeat(40));
        let end = format!("{}.pool.example", "b".repeat(40));
        assert_eq!(site(&long), Some(end));
        assert_eq!(site(&"a".repeat(65)), None);
    }
}

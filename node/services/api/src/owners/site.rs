//! The pool's site names, for use in challenges.
//!
//! A third-party page can ask a user to sign one of the pool's challenges, but the text still names
//! the pool's site. The pool rejects a challenge that names the third party's site.

use axum::http::{HeaderMap, HeaderValue, header};

use crate::http::app::App;

/// Maximum length of a site in a challenge. Longer names lose their leading labels.
const SITE_BYTES_MAX: usize = 64;

/// Returns the pool's sites, from the nodes' published URLs and the configuration.
///
/// Empty if the operator has published none, in which case the pool's site cannot be determined.
pub(super) fn sites_of(app: &App) -> Vec<String> {
    let urls = app.hub.api_urls();
    let named = urls.iter().map(String::as_str).chain(app.origins.explicit());
    let accounts_url = app.account_service.as_ref().and_then(|service| service.accounts.site_url());
    let mut sites: Vec<String> = named.chain(accounts_url).filter_map(site_of_url).collect();
    sites.sort_unstable();
    sites.dedup();
    sites
}

/// Returns the site to name in a challenge for this request: the request's origin or host if it is
/// one of the pool's sites, or else the first of those sites.
pub(super) fn site_for(headers: &HeaderMap, sites: &[String]) -> String {
    let text = |value: &HeaderValue| value.to_str().map(str::to_owned).ok();
    let origin = headers.get(header::ORIGIN).and_then(text);
    let host = headers.get(header::HOST).and_then(text);
    let requested = [origin.as_deref().and_then(site_of_url), host.as_deref().and_then(site)];
    let mut requested = requested.into_iter().flatten();
    let known = requested.clone().find(|site| sites.contains(site));
    let first = || sites.first().cloned();
    let site = known.or_else(first).or_else(|| requested.next());
    site.unwrap_or_else(|| "this pool".to_owned())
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
    use super::*;

    fn named(origin: Option<&'static str>, host: &'static str, sites: &[&str]) -> String {
        let mut headers = HeaderMap::new();
        headers.insert(header::HOST, HeaderValue::from_static(host));
        if let Some(origin) = origin {
            headers.insert(header::ORIGIN, HeaderValue::from_static(origin));
        }
        let sites: Vec<String> = sites.iter().map(|site| (*site).to_owned()).collect();
        site_for(&headers, &sites)
    }

    #[test]
    fn challenge_always_names_a_pool_site() {
        let sites = ["one.pool.example", "two.pool.example"];
        let (one, two) = ("one.pool.example", "two.pool.example");
        assert_eq!(named(None, two, &sites), two);
        assert_eq!(named(None, "Two.Pool.Example.", &sites), two);
        // One node's page may call another node. The user sees the page's site.
        assert_eq!(named(Some("https://one.pool.example"), two, &sites), one);
        assert_eq!(named(Some("https://evil.example"), two, &sites), two);
        assert_eq!(named(Some("https://evil.example"), "evil.example", &sites), one);
        assert_eq!(named(None, "127.0.0.1:8000", &sites), one);
    }

    #[test]
    fn requested_site_is_used_if_none_is_published() {
        assert_eq!(named(None, "127.0.0.1:8000", &[]), "127.0.0.1:8000");
        let elsewhere = Some("https://evil.example:443");
        assert_eq!(named(elsewhere, "pool.example", &[]), "evil.example");
        assert_eq!(named(None, "no name", &[]), "this pool");
    }

    #[test]
    fn long_host_name_is_shortened_to_its_suffix() {
        let long = format!("{}.{}.pool.example", "a".repeat(60), "b".repeat(40));
        let end = format!("{}.pool.example", "b".repeat(40));
        assert_eq!(site(&long), Some(end));
        assert_eq!(site(&"a".repeat(65)), None);
    }
}

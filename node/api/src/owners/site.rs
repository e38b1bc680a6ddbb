//! Under which names the pool is known, so that a signed text can name its site.
//!
//! A page elsewhere can have a text of the pool signed. It cannot help that the text names the pool,
//! and a text that names the other page is none that the pool takes.

use axum::http::{HeaderMap, HeaderValue, header};

use crate::app::App;

/// Most bytes of a site in a text; of a longer name the end is given, without its first labels.
const SITE_BYTES_MAX: usize = 64;

/// The sites of the pool: of the nodes' published addresses, and those that the configuration names.
/// None when the operator has published none: then nobody can say which site is the pool's.
pub(super) fn sites_of(app: &App) -> Vec<String> {
    let urls = app.hub.api_urls();
    let named = urls.iter().map(String::as_str).chain(app.origins.named());
    let of_accounts = app.desk.as_ref().and_then(|desk| desk.accounts.site_url());
    let mut sites: Vec<String> = named.chain(of_accounts).filter_map(site_of_url).collect();
    sites.sort_unstable();
    sites.dedup();
    sites
}

/// The site that a text for this request names: where the page is that asks, or the node, or else the
/// first of the pool's own.
pub(super) fn site_for(headers: &HeaderMap, sites: &[String]) -> String {
    let text = |value: &HeaderValue| value.to_str().map(str::to_owned).ok();
    let origin = headers.get(header::ORIGIN).and_then(text);
    let host = headers.get(header::HOST).and_then(text);
    let asked = [origin.as_deref().and_then(site_of_url), host.as_deref().and_then(site)];
    let mut asked = asked.into_iter().flatten();
    let known = asked.clone().find(|site| sites.contains(site));
    let first = || sites.first().cloned();
    let site = known.or_else(first).or_else(|| asked.next());
    site.unwrap_or_else(|| "this pool".to_owned())
}

fn site_of_url(url: &str) -> Option<String> {
    let (scheme, rest) = url.split_once("://")?;
    let host = rest.split(['/', '?', '#']).next()?;
    let usual = match scheme {
        "https" => ":443",
        _ => ":80",
    };
    site(host.strip_suffix(usual).unwrap_or(host))
}

/// A host as texts name it; none when it is no name of one.
fn site(host: &str) -> Option<String> {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b".-:[]_".contains(&byte);
    let host = host.trim_end_matches('.').to_ascii_lowercase();
    if host.is_empty() || !host.bytes().all(is_plain) {
        return None;
    }
    let mut shown = host.as_str();
    while shown.len() > SITE_BYTES_MAX {
        shown = shown.split_once('.')?.1;
    }
    Some(shown.to_owned())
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
    fn a_text_names_a_site_of_the_pool_whoever_asks() {
        let sites = ["one.pool.example", "two.pool.example"];
        let (one, two) = ("one.pool.example", "two.pool.example");
        assert_eq!(named(None, two, &sites), two);
        assert_eq!(named(None, "Two.Pool.Example.", &sites), two);
        // The page of one node may ask another one: its reader sees the page.
        assert_eq!(named(Some("https://one.pool.example"), two, &sites), one);
        assert_eq!(named(Some("https://evil.example"), two, &sites), two);
        assert_eq!(named(Some("https://evil.example"), "evil.example", &sites), one);
        assert_eq!(named(None, "127.0.0.1:8000", &sites), one);
    }

    #[test]
    fn where_no_site_is_published_it_is_the_one_that_was_asked() {
        assert_eq!(named(None, "127.0.0.1:8000", &[]), "127.0.0.1:8000");
        let elsewhere = Some("https://evil.example:443");
        assert_eq!(named(elsewhere, "pool.example", &[]), "evil.example");
        assert_eq!(named(None, "no name", &[]), "this pool");
    }

    #[test]
    fn of_a_long_name_the_end_is_given() {
        let long = format!("{}.{}.pool.example", "a".repeat(60), "b".repeat(40));
        let end = format!("{}.pool.example", "b".repeat(40));
        assert_eq!(site(&long), Some(end));
        assert_eq!(site(&"a".repeat(65)), None);
    }
}

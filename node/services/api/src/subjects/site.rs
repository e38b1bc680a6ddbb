//! Serves the dashboard's prebuilt files, and its page for each of its routes.
//!
//! A binary built without the dashboard serves a small placeholder page instead.

use std::collections::HashMap;
use std::io::Write;
use std::sync::{Arc, OnceLock};

use axum::body::Bytes;
use axum::extract::{OriginalUri, State};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use flate2::Compression;
use flate2::write::GzEncoder;
use raftpool_ledger::coin::{Coin, CoinId};
use sha2::{Digest, Sha256};

use crate::branding::page::{data_block, with_branding};
use crate::branding::types::Branding;
use crate::cluster::known_nodes::KnownNodes;
use crate::coins::types::CoinSummary;
use crate::compatibility::is_root_endpoint;
use crate::foundation::paths::split_page;
use crate::foundation::{App, entity_tag, unknown_path};

const UNBUILT: &str = include_str!("site/unbuilt.html");

/// Files under this prefix have content hashes in their names.
const HASHED_PREFIX: &str = "/assets/";

const NON_PAGE_PREFIXES: [&str; 7] =
    ["/admin/", "/api/", "/assets/", "/getwork", "/livez", "/metrics", "/readyz"];

/// The first path segments of the routes in `dashboard/src/routes`, other than `/` and `/api`.
const SECTIONS: [&str; 11] = [
    "account",
    "blocks",
    "bonus",
    "calculator",
    "miner",
    "panel",
    "payouts",
    "rules",
    "start",
    "status",
    "terms",
];

/// The endpoints of nodejs-pool under `/miner/ADDRESS`, where the dashboard has a worker's page.
const NODEJS_POOL_ENDPOINTS: [&str; 5] =
    ["block_payments", "chart", "identifiers", "payments", "stats"];

/// The signing endpoint of a wallet on the user's own machine.
const XSWD: &str = "ws://127.0.0.1:44325";

/// Smaller files are not worth compressing.
const COMPRESSED_BYTES_MIN: usize = 1_024;

/// A file of the dashboard.
#[derive(Debug, Clone, Copy)]
pub struct SiteFile {
    /// The file's path, such as `assets/index-D3x.js`.
    pub path: &'static str,
    pub bytes: &'static [u8],
}

/// The dashboard's files, prepared for serving.
pub(crate) struct Site {
    files: HashMap<String, Asset>,
    page: Asset,
    /// The part of the content security policy that is the same on all nodes.
    policy: String,
}

struct Asset {
    bytes: Bytes,
    /// Compressed on first use: most files belong to other pages or languages.
    gzipped: OnceLock<Option<Bytes>>,
    content_type: HeaderValue,
    /// Computed on first use, so that a file that nobody requests is never read into memory.
    etag: OnceLock<HeaderValue>,
}

impl Site {
    /// Prepares the files and derives the content security policy from the page.
    pub(crate) fn new(files: Vec<SiteFile>, default_coin: &Coin) -> Self {
        let page = files.iter().find(|file| file.path == "index.html");
        let html = page.map_or(UNBUILT.as_bytes(), |page| page.bytes);
        let text = String::from_utf8_lossy(html).into_owned();
        let own = if page.is_some() { "'self' " } else { "" };
        let policy = format!(
            "default-src 'none'; script-src {own}{}; style-src {own}{}; img-src 'self' data:; \
             font-src 'self'; manifest-src 'self'; base-uri 'none'; form-action 'none'; \
             frame-ancestors 'none'; connect-src 'self' {XSWD}",
            inline_hashes(&text, "script"),
            inline_hashes(&text, "style"),
        );
        let asset =
            |file: &SiteFile| (format!("/{}", file.path), Asset::new(file.path, file.bytes.into()));
        Self {
            files: files.iter().map(asset).collect(),
            page: Asset::new("index.html", with_default_coin(text, default_coin).into()),
            policy,
        }
    }

    /// Responds with a file, the page or an error. The page's policy also allows connections to the
    /// nodes at `urls`.
    pub(crate) async fn respond(
        &self,
        method: &Method,
        uri: Uri,
        headers: &HeaderMap,
        urls: &[String],
        branding: Option<&Branding>,
    ) -> Response {
        let path = uri.path();
        let is_read = method == Method::GET || method == Method::HEAD;
        if !is_read {
            return unknown_path(uri).await.into_response();
        }
        if let Some(file) = self.files.get(path).filter(|_| path != "/index.html") {
            let lifetime = if path.starts_with(HASHED_PREFIX) {
                "public, max-age=31536000, immutable"
            } else {
                "no-cache"
            };
            return file.respond(headers, HeaderValue::from_static(lifetime));
        }
        // A browser shows the site's own "not found" page.
        let is_for_any_client = is_route(path) && !is_nodejs_pool_endpoint(path);
        if !is_page(&uri) || !(is_for_any_client || accepts_pages(headers)) {
            return unknown_path(uri).await.into_response();
        }
        let branded = branding.and_then(|branding| self.branded_page(branding));
        let page = branded.as_ref().unwrap_or(&self.page);
        let mut page = page.respond(headers, HeaderValue::from_static("no-cache"));
        if !is_route(path) {
            *page.status_mut() = StatusCode::NOT_FOUND;
        }
        let mut policy = self.policy.clone();
        for url in urls {
            policy.push(' ');
            policy.push_str(url);
        }
        if let Ok(policy) = HeaderValue::try_from(policy) {
            let headers = page.headers_mut();
            headers.insert(header::CONTENT_SECURITY_POLICY, policy);
        }
        page
    }

    fn branded_page(&self, branding: &Branding) -> Option<Asset> {
        let html = with_branding(str::from_utf8(&self.page.bytes).ok()?, branding)?;
        Some(Asset::new("index.html", html.into()))
    }

    /// Returns an identifier that changes whenever the page does.
    pub(crate) fn version(&self) -> String {
        let etag = self.page.etag().to_str().unwrap_or_default();
        etag.chars().filter(char::is_ascii_hexdigit).take(12).collect()
    }
}

/// Embeds the default coin in the page, which otherwise assumes XELIS.
fn with_default_coin(html: String, coin: &Coin) -> String {
    if coin.params.is_implicit() {
        return html;
    }
    let block = data_block("default-coin", &CoinSummary::from(coin.clone())).unwrap_or_default();
    html.replacen("</title>", &format!("</title>{block}"), 1)
}

/// Fallback handler that responds with a file, the page or an error.
pub(crate) async fn show(
    app: App,
    State(site): State<Arc<Site>>,
    State(nodes): State<Arc<KnownNodes>>,
    method: Method,
    OriginalUri(uri): OriginalUri,
    headers: HeaderMap,
) -> Response {
    let stored = if is_page(&uri) { app.branding_if_readable().await } else { None };
    let name = split_page(uri.path()).map(|(name, _)| name);
    let coin = name.map_or(Some(CoinId::DEFAULT), |name| app.coins.cached_id(name));
    let branding = stored.map(|stored| {
        let configured_name = app.about.pool_name.as_deref();
        let mut branding = Branding::new(stored, coin.unwrap_or_default(), configured_name);
        branding.headline = branding.headline.filter(|_| coin.is_some());
        branding
    });
    let urls = nodes.api_urls();
    site.respond(&method, uri, &headers, &urls, branding.as_ref()).await
}

/// Returns whether the path serves the page, rather than a file, an API response or an error.
pub(crate) fn is_page(uri: &Uri) -> bool {
    let path = uri.path();
    !NON_PAGE_PREFIXES.iter().any(|start| path.starts_with(start))
        && !is_file(path)
        && !is_root_endpoint(path)
}

/// Returns whether a request comes from a browser that opens a page.
pub(crate) fn accepts_pages(headers: &HeaderMap) -> bool {
    let accepted = headers.get_all(header::ACCEPT).iter();
    let mut accepted = accepted.filter_map(|value| value.to_str().ok());
    accepted.any(|kinds| kinds.to_ascii_lowercase().contains("text/html"))
}

/// Returns whether the path is in a section of the dashboard.
fn is_route(path: &str) -> bool {
    let path = split_page(path).map_or(path, |(_, rest)| rest);
    matches!(path, "" | "/" | "/index.html" | "/api")
        || path.split('/').nth(1).is_some_and(|section| SECTIONS.contains(&section))
}

fn is_nodejs_pool_endpoint(path: &str) -> bool {
    let path = split_page(path).map_or(path, |(_, rest)| rest);
    let name = path.strip_prefix("/miner/").and_then(|rest| rest.split('/').nth(1));
    name.is_some_and(|name| NODEJS_POOL_ENDPOINTS.contains(&name))
}

/// Returns whether the last path segment looks like a file name, which no page's does.
fn is_file(path: &str) -> bool {
    let last = path.rsplit('/').next().unwrap_or_default();
    last.contains('.') && path != "/index.html"
}

impl Asset {
    fn new(path: &str, bytes: Bytes) -> Self {
        let content_type = content_type_of(path);
        let is_text = !content_type.starts_with("image/") || content_type.starts_with("image/svg");
        let gzipped = if is_text && bytes.len() >= COMPRESSED_BYTES_MIN {
            OnceLock::new()
        } else {
            OnceLock::from(None)
        };
        Self {
            etag: OnceLock::new(),
            bytes,
            gzipped,
            content_type: HeaderValue::from_static(content_type),
        }
    }

    fn etag(&self) -> &HeaderValue {
        self.etag.get_or_init(|| entity_tag(&self.bytes))
    }

    fn respond(&self, request_headers: &HeaderMap, cache_control: HeaderValue) -> Response {
        let takes_gzip = request_headers
            .get_all(header::ACCEPT_ENCODING)
            .iter()
            .filter_map(|value| value.to_str().ok())
            .any(is_gzip_accepted);
        let mut headers = HeaderMap::new();
        headers.insert(header::CONTENT_TYPE, self.content_type.clone());
        headers.insert(header::CACHE_CONTROL, cache_control);
        headers.insert(header::ETAG, self.etag().clone());
        headers.insert(header::VARY, HeaderValue::from_static("accept-encoding"));
        let gzipped = takes_gzip.then(|| self.gzipped.get_or_init(|| gzip(&self.bytes)));
        let body = match gzipped.and_then(Option::as_ref) {
            Some(gzipped) => {
                headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"));
                gzipped.clone()
            }
            None => self.bytes.clone(),
        };
        (headers, body).into_response()
    }
}

/// Returns whether an `Accept-Encoding` value lists gzip with a non-zero weight.
fn is_gzip_accepted(encodings: &str) -> bool {
    encodings.split(',').any(|encoding| {
        let (name, weight) = encoding.split_once(';').unwrap_or((encoding, ""));
        let is_excluded = matches!(weight.trim(), "q=0" | "q=0.0" | "q=0.00" | "q=0.000");
        name.trim().eq_ignore_ascii_case("gzip") && !is_excluded
    })
}

fn gzip(bytes: &[u8]) -> Option<Bytes> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(bytes).ok()?;
    Some(encoder.finish().ok()?.into())
}

fn content_type_of(path: &str) -> &'static str {
    match path.rsplit('.').next().unwrap_or_default() {
        "html" => "text/html; charset=utf-8",
        "js" | "mjs" => "text/javascript; charset=utf-8",
        "css" => "text/css; charset=utf-8",
        "json" | "map" => "application/json",
        "webmanifest" => "application/manifest+json",
        "svg" => "image/svg+xml",
        "png" => "image/png",
        "ico" => "image/x-icon",
        "webp" => "image/webp",
        "woff2" => "font/woff2",
        "txt" => "text/plain; charset=utf-8",
        _ => "application/octet-stream",
    }
}

/// Returns the hash sources that allow the page's inline `name` elements and no others. Elements
/// that only reference a file are empty and are skipped.
fn inline_hashes(html: &str, name: &str) -> String {
    let (open, close) = (format!("<{name}"), format!("</{name}>"));
    let mut hashes = Vec::new();
    let mut rest = html;
    while let Some((_, after)) = rest.split_once(open.as_str()) {
        let Some((_, inside)) = after.split_once('>') else {
            break;
        };
        let Some((text, behind)) = inside.split_once(close.as_str()) else {
            break;
        };
        if !text.trim().is_empty() {
            let digest = STANDARD.encode(Sha256::digest(text));
            hashes.push(format!("'sha256-{digest}'"));
        }
        rest = behind;
    }
    hashes.join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn placeholder_page_is_self_contained_and_explains_the_build() {
        assert!(UNBUILT.contains("make dashboard"));
        for attribute in ["src=", "http://", "https://", "style=", "onclick", "innerHTML"] {
            assert!(!UNBUILT.contains(attribute), "{attribute} in the page");
        }
        let site = Site::new(Vec::new(), &Coin::default());
        assert!(!site.policy.contains("script-src 'self'"), "{}", site.policy);
        assert_eq!(site.policy.matches("'sha256-").count(), 2, "{}", site.policy);
    }

    #[test]
    fn embedded_files_are_neither_copied_nor_read_at_startup() {
        let file = SiteFile { path: "assets/a.js", bytes: b"a()" };
        let site = Site::new(vec![file], &Coin::default());
        let asset = &site.files["/assets/a.js"];
        assert_eq!((asset.bytes.as_ptr(), asset.etag.get()), (file.bytes.as_ptr(), None));
    }

    #[test]
    fn only_inline_elements_are_hashed() {
        let html = "<script>a()</script><script type=\"module\" src=\"/assets/x.js\"></script>\
                    <style>b{}</style>";
        let script = format!("'sha256-{}'", STANDARD.encode(Sha256::digest("a()")));
        assert_eq!(inline_hashes(html, "script"), script);
        assert_eq!(inline_hashes("<script", "script"), "");
        assert_eq!(inline_hashes("<script>never closed", "script"), "");
    }

    #[test]
    fn accept_encoding_is_checked_for_gzip() {
        for (encodings, accepts) in [
            ("gzip", true),
            ("br, GZIP;q=0.5", true),
            ("br", false),
            ("gzip;q=0", false),
            ("", false),
        ] {
            assert_eq!(is_gzip_accepted(encodings), accepts, "{encodings}");
        }
    }
}

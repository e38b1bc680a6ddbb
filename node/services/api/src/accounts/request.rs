//! Checks that apply to every account request: the connection must be confidential, and changes
//! must not be cross-site.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use axum::extract::{ConnectInfo, FromRequestParts, Request};
use axum::http::request::Parts;
use axum::http::uri::{Scheme, Uri};
use axum::http::{HeaderMap, HeaderValue, header};
use raftpool_secrets::passkey::RelyingParty;

use super::{ListenerKind, UserService};
use crate::http::client_ip::is_in_networks;
use crate::http::problem::{self, Problem};
use crate::http::server::https::PROXY_HEADERS;

/// An account request, not necessarily authenticated.
#[derive(Clone)]
pub(crate) struct AccountRequest {
    pub(crate) service: UserService,
    pub(crate) ip: IpAddr,
    transport: Transport,
    headers: HeaderMap,
}

/// Security of the connection from the browser.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Transport {
    Encrypted,
    /// Unencrypted, but local to the machine.
    Loopback,
    Plaintext,
}

impl UserService {
    /// Adds the extensions that the account extractors need. The request must still have its direct
    /// peer's address.
    pub(crate) fn admit(&self, request: &mut Request) {
        let transport = self.transport_of(request);
        request.extensions_mut().insert(transport);
        request.extensions_mut().insert(self.clone());
    }

    fn transport_of(&self, request: &Request) -> Transport {
        let headers = request.headers();
        let peer = request.extensions().get::<ConnectInfo<SocketAddr>>();
        let peer = peer.map(|peer| peer.ip().to_canonical());
        let is_from_proxy = peer.is_some_and(|peer| is_in_networks(&self.proxies, peer));
        let is_encrypted = match forwarded_as_https(headers) {
            Some(is_https) if is_from_proxy => is_https,
            _ => request.extensions().get() == Some(&Scheme::HTTPS),
        };
        if is_encrypted {
            return Transport::Encrypted;
        }
        // A local proxy also delivers remote clients from the loopback address. A bare nginx
        // `proxy_pass` adds no header and rewrites `Host`, but it uses HTTP/1.0, which no browser
        // does.
        let is_local = peer.is_some_and(|peer| peer.is_loopback())
            && !is_from_proxy
            && request.version() != axum::http::Version::HTTP_10
            && !PROXY_HEADERS.iter().any(|name| headers.contains_key(name))
            && text(headers, "host").and_then(host_of).is_some_and(|host| is_loopback(&host));
        if is_local { Transport::Loopback } else { Transport::Plaintext }
    }

    fn of(parts: &Parts) -> Result<Self, Problem> {
        parts.extensions.get().cloned().ok_or_else(|| {
            let detail = "mining and payouts do not require an account; the operator can enable \
                          accounts by setting accounts.key_file";
            Problem::new(problem::ACCOUNTS_OFF, detail)
        })
    }
}

impl<S: Sync> FromRequestParts<S> for UserService {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        Self::of(parts)
    }
}

impl<S: Sync> FromRequestParts<S> for AccountRequest {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        let request = Self::of(parts)?;
        request.service.check_ready().await?;
        Ok(request)
    }
}

impl AccountRequest {
    pub(super) fn of(parts: &Parts) -> Result<Self, Problem> {
        let peer = parts.extensions.get::<ConnectInfo<SocketAddr>>();
        let transport = parts.extensions.get().copied();
        let request = Self {
            service: UserService::of(parts)?,
            ip: peer.map_or(Ipv4Addr::UNSPECIFIED.into(), |peer| peer.ip().to_canonical()),
            transport: transport.unwrap_or(Transport::Plaintext),
            headers: parts.headers.clone(),
        };
        if request.transport == Transport::Plaintext {
            let detail = "use the pool's https:// URL; a proxy that terminates TLS must be listed \
                          in proxied_from and send X-Forwarded-Proto";
            return Err(Problem::new(problem::TLS_REQUIRED, detail));
        }
        if !parts.method.is_safe() && !request.is_same_origin() {
            let detail = "only the pool's own site can change an account; other clients must use \
                          an API token, or send Sec-Fetch-Site: same-origin with the session \
                          cookie";
            return Err(Problem::new(problem::CROSS_SITE, detail));
        }
        Ok(request)
    }

    /// Counts an attempt that costs a hash or could guess a secret. Fails if the client's network
    /// exceeds its rate limit.
    pub(super) fn count_attempt(&self) -> Result<(), Problem> {
        let attempts = self.service.attempts.as_ref();
        let rejection = attempts.and_then(|attempts| attempts.count(self.ip).1);
        rejection.map_or(Ok(()), Err)
    }

    pub(super) fn header(&self, name: &str) -> Option<&str> {
        text(&self.headers, name)
    }

    /// Returns the session secret from this listener's cookie.
    pub(super) fn cookie(&self) -> Option<&str> {
        let lines = self.headers.get_all(header::COOKIE).iter();
        // Other applications on the same host may have set non-ASCII cookies.
        let pairs = lines.flat_map(|line| line.as_bytes().split(|byte| *byte == b';'));
        let mut pairs = pairs.filter_map(|pair| str::from_utf8(pair).ok()?.trim().split_once('='));
        pairs.find_map(|(name, value)| (name == self.cookie_name()).then_some(value))
    }

    /// Returns a `Set-Cookie` value that stores a session for `time_ms`. Zero deletes the cookie.
    pub(super) fn set_cookie(&self, session: &str, time_ms: u64) -> HeaderValue {
        let secure = match self.transport {
            Transport::Loopback => "",
            _ => "; Secure",
        };
        let (name, seconds) = (self.cookie_name(), time_ms / 1_000);
        let text = format!(
            "{name}={session}; Path=/; Max-Age={seconds}; HttpOnly; SameSite=Strict{secure}"
        );
        let mut cookie = HeaderValue::try_from(text).expect("sessions are base64url");
        cookie.set_sensitive(true);
        cookie
    }

    /// Returns the relying party as the browser sees it. Forging it gains nothing, because a
    /// passkey is stored with the site for which it was created.
    pub(super) fn site(&self) -> RelyingParty {
        let origin = self.header("origin");
        let origin = origin.map_or_else(|| self.own_origin(), str::to_owned);
        let id = host_of(&origin).unwrap_or_default();
        RelyingParty { id, origin }
    }

    /// Returns the pool's name for authenticators.
    pub(super) async fn pool_name(&self) -> String {
        let name = self.service.branding_name().await;
        let name = name.or_else(|| self.service.accounts.deps.pool_name.clone());
        name.unwrap_or_else(|| self.site().id)
    }

    /// Cookies are not scoped by port, so each listener needs its own name. Loopback names omit
    /// `__Host-`, because it requires `Secure`, which some browsers reject from `http://localhost`.
    fn cookie_name(&self) -> &'static str {
        match (self.service.listener, self.transport) {
            (ListenerKind::Public, Transport::Loopback) => "raftpool",
            (ListenerKind::Public, _) => "__Host-raftpool",
            (ListenerKind::Panel, Transport::Loopback) => "raftpool-panel",
            (ListenerKind::Panel, _) => "__Host-raftpool-panel",
        }
    }

    /// `SameSite` alone would admit other ports, and other hosts of the same domain.
    fn is_same_origin(&self) -> bool {
        match (self.header("sec-fetch-site"), self.header("origin")) {
            (Some(site), _) => site == "same-origin",
            (None, Some(origin)) => origin.eq_ignore_ascii_case(&self.own_origin()),
            (None, None) => self.cookie().is_none(),
        }
    }

    fn own_origin(&self) -> String {
        let host = self.header("host").unwrap_or_default();
        match self.transport {
            Transport::Encrypted => format!("https://{host}"),
            _ => format!("http://{host}"),
        }
    }
}

fn text<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name)?.to_str().ok()
}

/// Returns whether the browser used TLS according to `X-Forwarded-Proto`. The first value describes
/// the browser's connection. A client that forges it exposes only its own secrets.
fn forwarded_as_https(headers: &HeaderMap) -> Option<bool> {
    let first = text(headers, "x-forwarded-proto")?.split(',').next()?;
    Some(first.trim().eq_ignore_ascii_case("https"))
}

/// Returns the host of an origin or of a `host:port` string.
fn host_of(text: &str) -> Option<String> {
    Some(text.parse::<Uri>().ok()?.host()?.to_ascii_lowercase())
}

fn is_loopback(host: &str) -> bool {
    let ip = host.trim_matches(['[', ']']).parse::<IpAddr>();
    host == "localhost" || host.ends_with(".localhost") || ip.is_ok_and(|ip| ip.is_loopback())
}

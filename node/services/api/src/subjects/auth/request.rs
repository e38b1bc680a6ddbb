//! Checks that apply to every account request: the connection must be confidential, and changes
//! must not be cross-site.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use axum::extract::{ConnectInfo, FromRequestParts};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, header};
use raftpool_secrets::passkey::RelyingParty;

use super::{ListenerKind, UserService};
use crate::foundation::operation::Extractor;
use crate::foundation::transport::{Transport, header_text, host_of};
use crate::foundation::{Problem, problem};

/// An account request, not necessarily authenticated.
#[derive(Clone)]
pub(crate) struct AccountRequest {
    pub(crate) service: UserService,
    pub(crate) ip: IpAddr,
    pub(crate) transport: Transport,
    headers: HeaderMap,
}

impl UserService {
    fn of(parts: &Parts) -> Result<Self, Problem> {
        parts.extensions.get().cloned().ok_or_else(|| {
            let detail = "mining and payouts do not require an account; the operator can enable \
                          accounts by setting accounts.key_file";
            Problem::new(problem::ACCOUNTS_OFF, detail)
        })
    }
}

impl Extractor for UserService {}
impl Extractor for AccountRequest {}
impl Extractor for Result<AccountRequest, Problem> {}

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
    pub(crate) fn of(parts: &Parts) -> Result<Self, Problem> {
        let peer = parts.extensions.get::<ConnectInfo<SocketAddr>>();
        let request = Self {
            service: UserService::of(parts)?,
            ip: peer.map_or(Ipv4Addr::UNSPECIFIED.into(), |peer| peer.ip().to_canonical()),
            transport: Transport::of(parts)?,
            headers: parts.headers.clone(),
        };
        if !parts.method.is_safe() && !request.is_same_origin() {
            let detail = "only the pool's own site can change an account; other clients must use \
                          an API token, or send Sec-Fetch-Site: same-origin with the session \
                          cookie";
            return Err(Problem::new(problem::CROSS_SITE, detail));
        }
        Ok(request)
    }

    /// Counts an attempt that costs a hash or could guess a secret. Fails if the client's network
    /// exceeds its rate limit. A private address has none; the account's locks bound its guesses.
    pub(crate) fn count_attempt(&self) -> Result<(), Problem> {
        let attempts = self.service.attempts.as_ref();
        let rejection = attempts.and_then(|attempts| attempts.count_public(self.ip).1);
        rejection.map_or(Ok(()), Err)
    }

    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        header_text(&self.headers, name)
    }

    /// Returns the session secret from this listener's cookie.
    pub(crate) fn cookie(&self) -> Option<&str> {
        let lines = self.headers.get_all(header::COOKIE).iter();
        // Other applications on the same host may have set non-ASCII cookies.
        let pairs = lines.flat_map(|line| line.as_bytes().split(|byte| *byte == b';'));
        let mut pairs = pairs.filter_map(|pair| str::from_utf8(pair).ok()?.trim().split_once('='));
        pairs.find_map(|(name, value)| (name == self.cookie_name()).then_some(value))
    }

    /// Returns a `Set-Cookie` value that stores a session for `time_ms`. Zero deletes the cookie.
    pub(crate) fn set_cookie(&self, session: &str, time_ms: u64) -> HeaderValue {
        let secure = match self.transport {
            Transport::Loopback | Transport::Onion => "",
            Transport::Encrypted => "; Secure",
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
    pub(crate) fn site(&self) -> RelyingParty {
        let origin = self.header("origin");
        let origin = origin.map_or_else(|| self.own_origin(), str::to_owned);
        let id = host_of(&origin).unwrap_or_default();
        RelyingParty { id, origin }
    }

    /// Returns the pool's name for authenticators.
    pub(crate) async fn pool_name(&self) -> String {
        let name = self.service.branding_name().await;
        let name = name.or_else(|| self.service.accounts.deps.pool_name.clone());
        name.unwrap_or_else(|| self.site().id)
    }

    /// Cookies are not scoped by port, so each listener needs its own name. Names for plain HTTP
    /// omit `__Host-`, because it requires `Secure`, which some browsers reject even from
    /// `http://localhost`.
    fn cookie_name(&self) -> &'static str {
        match (self.service.listener, self.transport) {
            (ListenerKind::Public, Transport::Encrypted) => "__Host-raftpool",
            (ListenerKind::Public, _) => "raftpool",
            (ListenerKind::Panel, Transport::Encrypted) => "__Host-raftpool-panel",
            (ListenerKind::Panel, _) => "raftpool-panel",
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
            Transport::Loopback | Transport::Onion => format!("http://{host}"),
        }
    }
}

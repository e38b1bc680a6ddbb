//! HTTP digest authentication (RFC 2617) with MD5 and `qop=auth`, as offered by Monero's servers.

use md5::{Digest, Md5};

use super::Login;

/// A server challenge. Monero tracks the nonce and its count per connection, and requires the count
/// to increase by exactly one.
#[derive(Clone)]
pub(super) struct Challenge {
    realm: String,
    nonce: String,
    opaque: Option<String>,
    count: u32,
}

impl Challenge {
    /// Parses a `WWW-Authenticate` header. Returns `None` if it requires an unsupported method.
    pub(super) fn parse(header: &str) -> Option<Self> {
        let (scheme, rest) = header.trim().split_once(' ')?;
        let mut is_quoted = false;
        let fields: Vec<_> = rest
            .split(|c: char| {
                is_quoted ^= c == '"';
                c == ',' && !is_quoted
            })
            .filter_map(|field| field.split_once('='))
            .collect();
        let field = |name: &str| {
            let mut fields = fields.iter();
            let found = fields.find(|(key, _)| key.trim().eq_ignore_ascii_case(name));
            found.map(|(_, value)| value.trim().trim_matches('"').to_owned())
        };
        let is_supported = scheme.eq_ignore_ascii_case("digest")
            && field("algorithm").is_none_or(|name| name.eq_ignore_ascii_case("md5"))
            && field("qop")?.split(',').any(|qop| qop.trim() == "auth");
        is_supported.then_some(Self {
            realm: field("realm")?,
            nonce: field("nonce")?,
            opaque: field("opaque"),
            count: 0,
        })
    }

    /// Returns the `Authorization` header for the next POST request.
    pub(super) fn authorization(&mut self, login: &Login, path: &str) -> String {
        self.count = self.count.wrapping_add(1);
        let (realm, nonce, username) = (&self.realm, &self.nonce, &login.username);
        let count = format!("{:08x}", self.count);
        let secret = md5(&[username, realm, &login.password]);
        // Including the secret makes the client nonce unpredictable without a source of randomness.
        let cnonce = md5(&[nonce, &count, &secret]);
        let request = md5(&["POST", path]);
        let response = md5(&[&secret, nonce, &count, &cnonce, "auth", &request]);
        let opaque = self.opaque.as_ref();
        let opaque = opaque.map_or(String::new(), |value| format!(", opaque=\"{value}\""));
        format!(
            "Digest username=\"{username}\", realm=\"{realm}\", nonce=\"{nonce}\", uri=\"{path}\", \
             algorithm=MD5, qop=auth, nc={count}, cnonce=\"{cnonce}\", response=\"{response}\"{opaque}"
        )
    }
}

fn md5(parts: &[&str]) -> String {
    hex::encode(Md5::digest(parts.join(":")))
}

//! HTTP digest authentication (RFC 7616) with `qop=auth`. Monero's servers offer MD5, and from 0.19
//! on SHA-256 before or instead of it.

use md5::{Digest, Md5};
use sha2::Sha256;

use super::Login;

/// The name of a hash function, and the function with a hexadecimal result.
type Algorithm = (&'static str, fn(&str) -> String);

const ALGORITHMS: [Algorithm; 2] = [
    ("MD5", |text| hex::encode(Md5::digest(text))),
    ("SHA-256", |text| hex::encode(Sha256::digest(text))),
];

/// A server challenge. Monero tracks the nonce and its count per connection, and requires the count
/// to increase by exactly one.
#[derive(Clone)]
pub(super) struct Challenge {
    algorithm: Algorithm,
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
        let name = field("algorithm").unwrap_or_else(|| "MD5".to_owned());
        let algorithm = ALGORITHMS.into_iter().find(|(it, _)| it.eq_ignore_ascii_case(&name))?;
        let is_supported = scheme.eq_ignore_ascii_case("digest")
            && field("qop")?.split(',').any(|qop| qop.trim() == "auth");
        is_supported.then_some(Self {
            algorithm,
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
        let (algorithm, digest) = self.algorithm;
        let hash = |parts: &[&str]| digest(&parts.join(":"));
        let count = format!("{:08x}", self.count);
        let secret = hash(&[username, realm, &login.password]);
        // Including the secret makes the client nonce unpredictable without a source of randomness.
        let cnonce = hash(&[nonce, &count, &secret]);
        let request = hash(&["POST", path]);
        let response = hash(&[&secret, nonce, &count, &cnonce, "auth", &request]);
        let opaque = self.opaque.as_ref();
        let opaque = opaque.map_or(String::new(), |value| format!(", opaque=\"{value}\""));
        format!(
            "Digest username=\"{username}\", realm=\"{realm}\", nonce=\"{nonce}\", uri=\"{path}\", \
             algorithm={algorithm}, qop=auth, nc={count}, cnonce=\"{cnonce}\", \
             response=\"{response}\"{opaque}"
        )
    }
}

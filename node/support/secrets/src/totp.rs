//! TOTP codes (RFC 6238) with the settings that all authenticator apps support: SHA-1, six digits
//! and a 30-second step.

use data_encoding::BASE32_NOPAD;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use totp_rs::{Algorithm, Builder, Totp};

/// Secret length: the 160 bits that RFC 4226 recommends.
pub const SECRET_BYTES: usize = 20;
/// Length of one time step.
pub const STEP_MS: u64 = STEP_SECONDS * 1_000;

const STEP_SECONDS: u64 = 30;
/// Everything but the unreserved characters of RFC 3986.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// Returns the time step that contains `now_ms`.
pub fn step_at(now_ms: u64) -> u64 {
    now_ms / STEP_MS
}

/// Returns the six-digit code for a time step.
pub fn code(secret: &[u8], step: u64) -> String {
    generator(secret).generate(step * STEP_SECONDS).to_string()
}

/// Returns the time step whose code matches the input.
///
/// The current step and its neighbours are accepted, to allow for clock skew and typing delay.
/// Whitespace and hyphens are ignored. The caller must ensure that each step is used only once.
pub fn matching_step(secret: &[u8], typed: &str, now_ms: u64) -> Option<u64> {
    let (generator, typed) = (generator(secret), without_separators(typed));
    let now = step_at(now_ms);
    // If two steps have the same code, the later one counts, so that the code cannot be used twice.
    let mut steps = (now.saturating_sub(1)..=now + 1).rev();
    steps.find_map(|step| generator.check(&typed, step * STEP_SECONDS))
}

/// Encodes a secret in Base32 for manual entry into an app.
pub fn encode_secret(secret: &[u8]) -> String {
    BASE32_NOPAD.encode(secret)
}

/// Decodes a Base32 secret, ignoring case and grouping. Returns `None` if it is malformed or has
/// the wrong length.
pub fn decode_secret(text: &str) -> Option<Vec<u8>> {
    let text = without_separators(text).to_ascii_uppercase();
    let secret = BASE32_NOPAD.decode(text.as_bytes()).ok()?;
    (secret.len() == SECRET_BYTES).then_some(secret)
}

/// Returns the `otpauth://` URI for an app's QR code.
pub fn uri(secret: &[u8], issuer: &str, name: &str) -> String {
    // Apps split the issuer from the name at the first colon, even an escaped one.
    let issuer = issuer.replace(':', " ");
    let [issuer, name] = [issuer.as_str(), name].map(|text| utf8_percent_encode(text, ESCAPED));
    let secret = encode_secret(secret);
    format!("otpauth://totp/{issuer}:{name}?secret={secret}&issuer={issuer}")
}

pub(crate) fn without_separators(typed: &str) -> String {
    let is_significant = |character: &char| !character.is_whitespace() && *character != '-';
    typed.chars().filter(is_significant).collect()
}

/// Returns a generator that checks one step at a time, in constant time.
fn generator(secret: &[u8]) -> Totp {
    Builder::new()
        .with_algorithm(Algorithm::SHA1)
        .with_digits(6)
        .with_step_duration(STEP_SECONDS)
        .with_skew(0)
        .with_secret(secret)
        .build_noncompliant()
}

//! TOTP codes (RFC 6238) with the settings that all authenticator apps support: SHA-1, six digits
//! and a 30-second step.

use data_encoding::BASE32_NOPAD;
use ring::hmac;
use subtle::ConstantTimeEq;

/// Secret length: the 160 bits that RFC 4226 recommends.
pub const SECRET_BYTES: usize = 20;
/// Length of one time step.
pub const STEP_MS: u64 = 30_000;

/// Returns the time step that contains `now_ms`.
pub fn step_at(now_ms: u64) -> u64 {
    now_ms / STEP_MS
}

/// Returns the six-digit code for a time step.
pub fn code(secret: &[u8], step: u64) -> String {
    let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, secret);
    let tag = hmac::sign(&key, &step.to_be_bytes());
    let tag = tag.as_ref();
    let at = usize::from(tag[19] & 0xf);
    let number = u32::from_be_bytes([tag[at] & 0x7f, tag[at + 1], tag[at + 2], tag[at + 3]]);
    format!("{:06}", number % 1_000_000)
}

/// Returns the time step whose code matches the input.
///
/// The current step and its neighbours are accepted, to allow for clock skew and typing delay.
/// Whitespace and hyphens are ignored. The caller must ensure that each step is used only once.
pub fn matching_step(secret: &[u8], typed: &str, now_ms: u64) -> Option<u64> {
    let typed = without_separators(typed);
    let now = step_at(now_ms);
    let steps = now.saturating_sub(1)..=now + 1;
    let is_typed = |step: &u64| code(secret, *step).as_bytes().ct_eq(typed.as_bytes()).into();
    steps.filter(is_typed).max()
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
    let (issuer, name) = (percent_encode(&issuer.replace(':', " ")), percent_encode(name));
    let secret = encode_secret(secret);
    format!("otpauth://totp/{issuer}:{name}?secret={secret}&issuer={issuer}")
}

pub(crate) fn without_separators(typed: &str) -> String {
    let is_significant = |character: &char| !character.is_whitespace() && *character != '-';
    typed.chars().filter(is_significant).collect()
}

fn percent_encode(text: &str) -> String {
    let escape = |byte: u8| {
        if byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) {
            char::from(byte).to_string()
        } else {
            format!("%{byte:02X}")
        }
    };
    text.bytes().map(escape).collect()
}

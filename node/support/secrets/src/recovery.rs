//! Single-use recovery codes that replace a lost second factor.
//!
//! With 80 bits of entropy they need no slow hash. The hash is also unkeyed, so that the codes
//! survive a key rotation.

use data_encoding::BASE32_NOPAD;
use ring::digest::{SHA256, digest};

use crate::totp::without_separators;

/// Number of codes per account.
pub const CODES: usize = 10;

const CODE_BYTES: usize = 10;

/// Returns a new code for an account, such as `k3vq-7mzd-x2ha-p5rt`, and its hash.
pub fn generate(user: &[u8], random: [u8; 32]) -> (String, [u8; 32]) {
    let bytes = &random[random.len() - CODE_BYTES..];
    let text = BASE32_NOPAD.encode(bytes).to_ascii_lowercase();
    let groups = [&text[..4], &text[4..8], &text[8..12], &text[12..]];
    (groups.join("-"), hash(user, bytes))
}

/// Returns the hash of a code entered by the user, or `None` if the input is not a well-formed
/// code.
pub fn hash_input(user: &[u8], typed: &str) -> Option<[u8; 32]> {
    // Base32 has no 0 or 1, so read them as the letters they resemble.
    let text = without_separators(typed).to_ascii_uppercase();
    let text = text.replace('0', "O").replace('1', "L");
    let bytes = BASE32_NOPAD.decode(text.as_bytes()).ok()?;
    (bytes.len() == CODE_BYTES).then(|| hash(user, &bytes))
}

fn hash(user: &[u8], code: &[u8]) -> [u8; 32] {
    let mut hash = [0; 32];
    hash.copy_from_slice(digest(&SHA256, &[b"recovery code", user, code].concat()).as_ref());
    hash
}

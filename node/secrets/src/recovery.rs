//! Recovery codes, each of which stands in for a lost second factor once.
//!
//! Their 80 bits need no slow hash. The hash has no key either, so that codes in a drawer outlive a
//! change of keys.

use data_encoding::BASE32_NOPAD;
use ring::digest::{SHA256, digest};

use crate::totp::without_separators;

/// How many an account gets.
pub const CODES: usize = 10;

const CODE_BYTES: usize = 10;

/// A new code of an account, such as `k3vq-7mzd-x2ha-p5rt`, and its hash.
pub fn make(user: &[u8], random: [u8; 32]) -> (String, [u8; 32]) {
    let bytes = &random[random.len() - CODE_BYTES..];
    let text = BASE32_NOPAD.encode(bytes).to_ascii_lowercase();
    let groups = [&text[..4], &text[4..8], &text[8..12], &text[12..]];
    (groups.join("-"), hash(user, bytes))
}

/// The hash of a code as it was typed from paper; none when the text cannot be one.
pub fn hash_of(user: &[u8], typed: &str) -> Option<[u8; 32]> {
    // No code has these digits, so the letters that look like them are meant.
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

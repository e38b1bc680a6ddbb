//! PEM text as operators supply it.

use crate::text::decode_lossy;

/// Normalizes PEM text for strict parsers. A chain is often several files joined with `cat`, so a
/// byte-order mark may precede each certificate, and the line break between two may be missing.
pub fn normalize_pem(pem: &[u8]) -> Vec<u8> {
    let text = decode_lossy(pem).replace("\u{feff}-----", "-----");
    text.replace("----------BEGIN ", "-----\n-----BEGIN ").into()
}

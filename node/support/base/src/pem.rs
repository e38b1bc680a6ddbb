//! PEM text as operators supply it.

/// Normalizes PEM text for strict parsers. Removes byte-order marks, and inserts the missing line
/// break between concatenated files.
pub fn normalize_pem(pem: &[u8]) -> Vec<u8> {
    let text = String::from_utf8_lossy(pem).replace('\u{feff}', "");
    text.replace("----------BEGIN ", "-----\n-----BEGIN ").into()
}

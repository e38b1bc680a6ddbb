//! Replaces wallet addresses, IP addresses, email addresses and logged worker names in a support
//! archive.
//!
//! A pseudonym is a keyed hash, so a value has the same one in every file. The key is random and is
//! never stored, so a reader cannot find the value by hashing candidates.

use std::net::IpAddr;

use regex::bytes::{Captures, Regex};

/// Length of a pseudonym's hash. Among 100,000 values, two share one in about 1 of 50,000 archives.
const HASH_BYTES: usize = 6;

/// Splits a file at JSON, terminal and URL escapes, whose last character would otherwise seem to
/// begin the value that follows.
const TEXT: &str = r"(?x-u)
    \\u[[:xdigit:]]{4} | \\. | \x1b\[[0-9;]*m | %[[:xdigit:]]{2} | (?<text> [^\\\x1b%]+ )";

/// A word is an address of any coin and network if it is long enough, so that mistyped and
/// truncated addresses also match. The word boundaries keep `store::db` from being an IPv6 address.
/// A worker's name may be the password that its rig sent.
const VALUE: &str = r#"(?x-u)
    (?<field> \b worker="? | "worker":\x20?" ) (?<worker> [\w.:@\-]+ )
  | (?<email> [\w.+\-\x80-\xff]+ @ (?: [\w\-\x80-\xff]+ \. )+ [[:alpha:]\x80-\xff][\w\-\x80-\xff]+ )
  | (?<word> [[:alnum:]]{24,} )
  | (?<ip> \d{1,3} (?: \.\d{1,3} ){3}
      | \b (?: [[:xdigit:]]{1,4} : ){7} [[:xdigit:]]{1,4} \b
      | (?: \b [[:xdigit:]]{1,4} (?: : [[:xdigit:]]{1,4} )* | \B ) ::
        (?: (?: [[:xdigit:]]{1,4} : )* (?: \d{1,3} (?: \.\d{1,3} ){3} | [[:xdigit:]]{1,4} \b ) | \B ) )"#;

/// The pseudonyms of one archive.
pub(super) struct Pseudonyms {
    key: [u8; blake3::KEY_LEN],
    text: Regex,
    value: Regex,
}

impl Pseudonyms {
    pub(super) fn new() -> Self {
        let compile = |pattern| Regex::new(pattern).expect("the patterns are valid constants");
        Self { key: rand::random(), text: compile(TEXT), value: compile(VALUE) }
    }

    /// Returns the content with a pseudonym in place of each address.
    pub(super) fn apply(&self, content: &[u8]) -> Vec<u8> {
        let replace_value = |found: &Captures<'_>| {
            self.pseudonym(found).map_or_else(|| found[0].to_vec(), String::into_bytes)
        };
        let replace_text = |found: &Captures<'_>| match found.name("text") {
            Some(text) => self.value.replace_all(text.as_bytes(), replace_value).into_owned(),
            None => found[0].to_vec(),
        };
        self.text.replace_all(content, replace_text).into_owned()
    }

    /// Returns `None` if the match identifies nobody.
    fn pseudonym(&self, found: &Captures<'_>) -> Option<String> {
        let group = |name| found.name(name).map(|it| String::from_utf8_lossy(it.as_bytes()));
        let text = String::from_utf8_lossy(&found[0]);
        let (kind, value) = if let Some(name) = group("worker") {
            ("worker", name.into_owned())
        } else if found.name("email").is_some() {
            ("email", text.to_lowercase())
        } else if found.name("word").is_some() {
            ("address", is_address(&text).then(|| text.to_lowercase())?)
        } else {
            match text.parse().map(|ip: IpAddr| ip.to_canonical()) {
                Ok(ip) if ip.is_loopback() || ip.is_unspecified() => return None,
                // No host is in 0.0.0.0/8, but Monero's version numbers are.
                Ok(IpAddr::V4(ip)) if ip.octets()[0] == 0 => return None,
                Ok(ip) => ("ip", ip.to_string()),
                Err(_) => ("ip", text.into_owned()),
            }
        };
        let hash = blake3::keyed_hash(&self.key, value.as_bytes());
        let field = group("field").unwrap_or_default();
        Some(format!("{field}{kind}-{}", hex::encode(&hash.as_bytes()[..HASH_BYTES])))
    }
}

/// Distinguishes an address from the other long words: hashes, numbers and names in camel case.
fn is_address(word: &str) -> bool {
    /// No name is this long, and no whole address is shorter.
    const WHOLE_CHARS_MIN: usize = 48;
    let has_digit = word.bytes().any(|byte| byte.is_ascii_digit());
    let is_hexadecimal = word.bytes().all(|byte| byte.is_ascii_hexdigit());
    !is_hexadecimal && (has_digit || word.len() >= WHOLE_CHARS_MIN)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    const XELIS: &str = "ys3a8z5gfjmfgt2d9ld95zm6zfkzzkfejpv3ku0780wmpvsefefqqflt9ue";
    const MONERO: &str = "47Amm36YGKF8dtWAKNyyjMcSPoxvgZ25G31FjDCJKU2nBCDanRzuJTtNaRqVQMAKdDDRzSy3X7B4RjkuX3VRDMY7TPhUXC6";
    const INTEGRATED: &str = "4GsSmqv2sam8dtWAKNyyjMcSPoxvgZ25G31FjDCJKU2nBCDanRzuJTtNaRqVQMAKdDDRzSy3X7B4RjkuX3VRDMY7fz3PSfL2A4nGPVXRSS";

    fn apply(pseudonyms: &Pseudonyms, text: &str) -> String {
        String::from_utf8(pseudonyms.apply(text.as_bytes())).unwrap()
    }

    #[test]
    fn each_value_has_its_own_pseudonym_in_every_context_of_one_archive() {
        let (pseudonyms, other_archive) = (Pseudonyms::new(), Pseudonyms::new());
        let values = [
            ("address-", XELIS),
            ("address-", MONERO),
            ("address-", INTEGRATED),
            ("address-", &MONERO[..30]),
            ("ip-", "203.0.113.7"),
            ("ip-", "10.0.0.1"),
            ("ip-", "2001:db8::7"),
            ("ip-", "2001:db8:1:2::"),
            ("ip-", "2001:db8:1:2:a:b:c:d"),
            ("email-", "carol+rig@mail.example"),
            ("email-", "юля@почта.example"),
        ];
        let contexts = [
            "miner=xel:{} index=7",
            "\"xet:{}\",",
            "\"failed:\\n{}\\t\"",
            "\x1b[2m=\x1b[0m{}",
            "/miners/xel%3A{}/workers",
            "[{}]:5077",
            "{}/64",
            "cannot reach {}: refused.",
        ];
        let mut seen = BTreeSet::new();
        for (kind, value) in values {
            let pseudonym = apply(&pseudonyms, value);
            assert!(
                pseudonym.starts_with(kind) && pseudonym.len() == kind.len() + 12,
                "{pseudonym}"
            );
            assert_ne!(apply(&other_archive, value), pseudonym);
            for context in contexts {
                let found = apply(&pseudonyms, &context.replace("{}", value));
                assert_eq!(found, context.replace("{}", &pseudonym));
            }
            assert!(seen.insert(pseudonym), "{value}");
        }
    }

    #[test]
    fn spellings_of_one_value_share_a_pseudonym() {
        let pseudonyms = Pseudonyms::new();
        for (one, other) in [
            ("::ffff:203.0.113.7", "203.0.113.7"),
            ("2001:DB8:0:0:0:0:0:7", "2001:db8::7"),
            (&XELIS.to_uppercase(), XELIS),
        ] {
            assert_eq!(apply(&pseudonyms, one), apply(&pseudonyms, other));
        }
    }

    #[test]
    fn worker_field_has_a_pseudonym_in_both_log_formats() {
        let pseudonyms = Pseudonyms::new();
        let pseudonym = apply(&pseudonyms, "worker=Tr0ub4dor-2024").replace("worker=", "");
        assert!(pseudonym.starts_with("worker-"), "{pseudonym}");
        for context in [r#"worker="{}" index=7"#, r#"{"worker":"{}","last":{"worker": null}}"#] {
            let found = apply(&pseudonyms, &context.replace("{}", "Tr0ub4dor-2024"));
            assert_eq!(found, context.replace("{}", &pseudonym));
        }
    }

    #[test]
    fn values_that_identify_nobody_are_kept() {
        let text = "2027-01-05T15:20:43.123Z INFO raftpool_store::db: raftpool_api::accounts::add \
                    127.0.0.1:8000 [::1]:8000 0.0.0.0:5077 [::]:443 monerod 0.18.4.4 0.10.0 100% \
                    raftpool@1 NotificationChannelUnavailable 340282366920938463463374607431768211456 \
                    418015bb9ae982a1975da7d79277c2705727a56894ba0fb246adaabb1f4632e3";
        assert_eq!(apply(&Pseudonyms::new(), text), text);
    }
}

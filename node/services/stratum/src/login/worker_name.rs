//! Normalizes rig names to the worker names that are recorded and displayed.
//!
//! Rig names can be long and contain any script or punctuation, while worker names must be safe to
//! display without escaping. A name that loses characters gets a suffix hashed from the full name,
//! so that two rigs never share a record, a difficulty or a ban because they normalize to the same
//! text. What follows a slash is a secret at other pools, so it affects neither the name nor that
//! suffix, against which anyone could test guesses.

use std::borrow::Cow;

use raftpool_ledger::command::NameSource;
use raftpool_ledger::password_names::{SUFFIX_ALPHABET, SUFFIX_CHARS, masked};
use raftpool_ledger::text::{is_hidden, is_worker_char};

pub(crate) use raftpool_ledger::text::WORKER_CHARS_MAX as CHARS_MAX;

/// Maximum number of input characters that are read. Longer input was not typed by hand.
const TEXT_CHARS_MAX: usize = 512;

/// Separators between a rig name and an email address. A dot or a plus may also act as one.
const SEPARATORS: &[char] = &['/', '\\', ',', ';', '|', ':', '#', '&', '?', '='];
/// Top-level domains of local networks, which never occur in email addresses.
const LOCAL_DOMAINS: [&str; 6] = ["local", "localdomain", "lan", "home", "internal", "corp"];

/// Normalizes a rig name to at most 32 letters, digits and any of `-_.:@`.
///
/// A name that already has this form is unchanged, unless it has only dots, which a URL cannot
/// name. Whitespace, invisible characters, email addresses and the text from a slash onwards are
/// removed. The result is empty if nothing else remains.
pub fn worker_name(raw: &str) -> String {
    normalize(clean(raw).split('/').next().unwrap_or_default())
}

/// Returns the name under which earlier versions recorded a rig whose name has a slash.
pub(crate) fn name_with_secret(raw: &str) -> String {
    normalize(&clean(raw))
}

fn clean(raw: &str) -> String {
    let is_visible = |c: &char| c.is_whitespace() || !is_hidden(*c);
    let raw: String = raw.chars().take(TEXT_CHARS_MAX).filter(is_visible).collect();
    // Whitespace, which URLs encode as a plus, can precede an email address but also occur within
    // it, so strip addresses both before and after removing it.
    let is_blank = |c: char| c.is_whitespace() || c == '+';
    let raw = strip_emails(&raw).replace(is_blank, "");
    strip_emails(&raw).trim_matches(['/', '\\', ',', ';', '|']).to_owned()
}

fn normalize(raw: &str) -> String {
    let name: String = raw.chars().filter(is_allowed).collect();
    let is_dots = !name.is_empty() && name.bytes().all(|byte| byte == b'.');
    if name.len() == raw.len() && name.len() <= CHARS_MAX && !is_dots {
        return name;
    }
    let name = strip_emails(&name);
    let kept = &name[..name.len().min(CHARS_MAX - SUFFIX_CHARS - 1)];
    let kept = match kept.trim_end_matches(|c: char| !c.is_ascii_alphanumeric()) {
        "" => "rig",
        kept => kept,
    };
    format!("{kept}-{}", hash_suffix(raw))
}

/// Returns the form of a worker name for logs and messages, which must not repeat a password.
pub(crate) fn public_name(name: &str, source: NameSource) -> Cow<'_, str> {
    if source == NameSource::Password { masked(name).into() } else { name.into() }
}

/// Returns the legacy form of a name, without a hash suffix. Older workers are recorded under it.
pub(crate) fn former_name(raw: &str) -> String {
    let allowed = raw.trim().chars().filter(is_allowed);
    allowed.take(CHARS_MAX).collect()
}

/// Removes email addresses and their separators. Other pools accept an email address after the rig
/// name, but here it would be public.
///
/// Text that begins with a separator, as it does after the payout address, still does afterwards,
/// unless the result is empty.
pub(crate) fn strip_emails(text: &str) -> Cow<'_, str> {
    const AT_SIGNS: [&str; 4] = ["@", "%40", "\u{ff20}", "\u{fe6b}"];
    if !AT_SIGNS.iter().any(|sign| text.contains(sign)) {
        return text.into();
    }
    let mut rest: String = text.chars().take(TEXT_CHARS_MAX).collect();
    for sign in &AT_SIGNS[1..] {
        rest = rest.replace(sign, AT_SIGNS[0]);
    }
    while let Some(email) = rest.match_indices('@').find_map(|(at, _)| email_range(&rest, at)) {
        // A secret may only begin like an email address, so its rest stays behind the slash.
        let is_followed = rest[email.end..].starts_with(|c: char| c != '+');
        let keeps_slash = is_followed && rest[email.start..].starts_with('/');
        rest.replace_range(email, if keeps_slash { "/" } else { "" });
    }
    rest.into()
}

/// Returns the range of the email address whose `@` is at `at`, including the preceding separator.
fn email_range(text: &str, at: usize) -> Option<std::ops::Range<usize>> {
    let is_domain_char = |c: char| c.is_alphanumeric() || c == '-' || c == '.';
    let after = &text[at + 1..];
    let domain = &after[..after.find(|c| !is_domain_char(c)).unwrap_or(after.len())];
    let (host, tld) = domain.trim_end_matches('.').rsplit_once('.')?;
    let is_alphabetic = tld.chars().count() >= 2 && tld.chars().all(char::is_alphabetic);
    let is_tld = is_alphabetic || tld.starts_with("xn--");
    if host.is_empty() || !is_tld || LOCAL_DOMAINS.contains(&&*tld.to_ascii_lowercase()) {
        return None;
    }
    let before = &text[..at];
    // A separator at the very start may be the one before the rig name.
    let is_after_name = |found: &usize| *found > 0;
    let is_separator = |c: char| c.is_whitespace() || SEPARATORS.contains(&c);
    let start = (before.rfind(is_separator).filter(is_after_name))
        .or_else(|| before.rfind('.').filter(is_after_name))
        .or_else(|| before.rfind('+').filter(is_after_name))
        .unwrap_or(0);
    Some(start..at + 1 + domain.len())
}

fn is_allowed(c: &char) -> bool {
    is_worker_char(*c)
}

/// Returns a 30-bit hash of a name, which is enough to distinguish one miner's rigs.
fn hash_suffix(name: &str) -> String {
    let hash = blake3::hash(name.as_bytes());
    let bytes = hash.as_bytes().iter().take(SUFFIX_CHARS);
    bytes.map(|byte| char::from(SUFFIX_ALPHABET[usize::from(byte % 32)])).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::*;

    #[test]
    fn valid_names_are_unchanged() {
        for name in ["rig1", "Rig.1-a_b:c", "root@rig1", "root@rig1.lan", "5", &"w".repeat(32)] {
            assert_eq!(worker_name(name), name);
            assert_eq!(former_name(name), name);
        }
        // Names that the official proxy uses, and names pasted from web pages.
        for (raw, name) in [
            ("rig v1.1.0", "rigv1.1.0"),
            ("rig+v1.1.0", "rigv1.1.0"),
            (" rig\t1 ", "rig1"),
            ("\u{200e}rig\u{200b}1\u{202e}\u{feff}", "rig1"),
            ("rig\u{0}\u{7}1", "rig1"),
            ("/rig1/", "rig1"),
            ("", ""),
            (" \u{202e}\u{2066} ", ""),
        ] {
            assert_eq!(worker_name(raw), name, "{raw:?}");
        }
    }

    #[test]
    fn distinct_names_stay_distinct() {
        let long = "ip-10-0-0-1.eu-central-1.compute.internal";
        let names = [
            "Гараж",
            "Чердак",
            "rig#5",
            "rig(5)",
            "rig5",
            "räch",
            "rach",
            "rch",
            "车库",
            "rig",
            "🚀",
            "🚀🚀",
            long,
            &long[1..],
            &long[..32],
        ];
        let normalized: HashSet<_> = names.iter().map(|name| worker_name(name)).collect();
        assert_eq!(normalized.len(), names.len(), "{normalized:?}");
        for name in normalized {
            assert!((1..=CHARS_MAX).contains(&name.len()) && name.chars().all(|c| is_allowed(&c)));
            assert_eq!(worker_name(&name), name, "it can be said as it is shown");
        }
        assert!(worker_name("rig#5").starts_with("rig5-"));
        assert!(worker_name("Гараж").starts_with("rig-"));
        assert!(worker_name(long).starts_with("ip-10-0-0-1.eu-central-1-"));
    }

    #[test]
    fn name_of_dots_gets_a_suffix() {
        let names = [".", "..", "..."].map(worker_name);
        assert!(names.iter().all(|name| name.starts_with("rig-")), "{names:?}");
        assert_eq!(HashSet::<_>::from_iter(&names).len(), names.len());
        assert_eq!(worker_name("/. ./"), names[1]);
        assert_eq!(worker_name("..a"), "..a");
        assert_eq!(former_name(".."), "..");
    }

    #[test]
    fn email_address_is_removed_with_any_separator() {
        for separator in ["/", ".", ":", ",", ";", "|", "#", " ", "+", "\\", "&", "?", " / "] {
            for email in ["anna@mail.example", "anna%40mail.example", "anna\u{ff20}mail.co.example"]
            {
                let raw = format!("rig1{separator}{email}");
                assert_eq!(worker_name(&raw), "rig1", "{raw}");
            }
        }
        for (raw, name) in [
            ("rig1/anna.b+x@mail.example", "rig1"),
            ("anna@mail.example/rig1", "rig1"),
            ("anna@mail.example", ""),
            ("rig1/anna @ mail.example", "rig1"),
            ("rig1/anna@ma\u{200b}il.example", "rig1"),
            ("a@mail.example b@mail.example", ""),
            ("rig1/анна@почта.рф", "rig1"),
        ] {
            assert_eq!(worker_name(raw), name, "{raw}");
        }
        for (suffix, rest) in [
            (".rig1/anna@mail.example+5000", ".rig1+5000"),
            ("/rig1/anna@mail.example", "/rig1"),
            (".rig1.anna+x@mail.example", ".rig1"),
            (".rig1+5000/anna+x@mail.example", ".rig1+5000"),
            ("/rig1.anna@mail.example", "/rig1"),
            (".anna@mail.example/rig1", "/rig1"),
            (".rig@home", ".rig@home"),
        ] {
            assert_eq!(strip_emails(suffix), rest, "{suffix}");
        }
    }
}
